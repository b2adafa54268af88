//! Names that the merchant gives, in the OpenAPI document.

use utoipa::ToSchema;

/// A code, region, tax category, collection or tag in the OpenAPI document.
#[derive(ToSchema)]
#[schema(
    min_length = 1,
    max_length = 64,
    pattern = r"^[^\x00-\x1f\x7f-\x9f]*[^\s\x00-\x1f\x7f-\x9f][^\x00-\x1f\x7f-\x9f]*$"
)]
pub(crate) struct Name(#[expect(dead_code, reason = "only the document uses the type")] String);

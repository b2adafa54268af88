//! The products that shoppers buy.

use catalog_api::{Product, paths};
use storefront_types::Sku;

use super::shopper::{ShopperError, TIMEOUT};

#[derive(Clone, Debug)]
pub(crate) struct Offer {
    pub(super) handle: String,
    pub(super) sku: Sku,
    /// The product's path in the admin API.
    pub(super) admin_path: String,
    /// It sells out during the run.
    pub(super) is_scarce: bool,
}

pub(super) async fn product(
    http: &reqwest::Client,
    edge: &str,
    handle: &str,
) -> Result<Product, ShopperError> {
    let path = paths::PRODUCT.replace("{id_or_handle}", handle);
    let no_answer = |source| ShopperError::NoAnswer {
        edge: edge.to_owned(),
        source,
    };
    let answer = http
        .get(format!("http://{edge}{path}"))
        .timeout(TIMEOUT)
        .send()
        .await
        .map_err(no_answer)?;
    let status = answer.status().as_u16();
    if status == 200 {
        return answer.json().await.map_err(no_answer);
    }
    let body = answer.text().await.unwrap_or_default();
    Err(ShopperError::Refused {
        edge: edge.to_owned(),
        path: "/v1/products",
        status,
        body,
    })
}

//! The parts of the OpenAPI document that routes share.

use inventory_api::{Consistency, OutcomeCode, OutcomeLine, Refusal, StockChange, paths};
use storefront_service::{
    CompleteDocument,
    openapi::{add_header, add_problem_members, add_refusal, operations},
};
use storefront_types::Problem;
use utoipa::{Modify, OpenApi, ToSchema};
use uuid::Uuid;

#[derive(OpenApi)]
#[openapi(
    info(
        title = "Inventory",
        description = "Linearizable stock reservations over a Raft cluster."
    ),
    components(schemas(Consistency, Problem, Refusal, StockChange))
)]
struct Document;

#[derive(ToSchema)]
#[expect(dead_code, reason = "only the OpenAPI document uses it")]
struct InventoryMembers {
    /// The id of a refused command.
    id: Uuid,
    outcome: OutcomeCode,
    /// The SKUs of a refused command.
    lines: Vec<OutcomeLine>,
}

pub(super) fn complete(routes: utoipa::openapi::OpenApi) -> utoipa::openapi::OpenApi {
    let mut document = Document::openapi().merge_from(routes);
    for (method, path, operation) in operations(&mut document) {
        // Every node serves these from its own state.
        if path == paths::CLUSTER || path == paths::CHANGES {
            continue;
        }
        let not_leader = "Nothing was executed. Repeat the request at `Inventory-Leader`";
        add_refusal(operation, "421", not_leader);
        add_header(operation, "421", "Inventory-Leader", "`HOST:PORT`");
        add_refusal(operation, "429", "Nothing was executed. Too many wait");
        if method == "post" {
            let refused =
                "The id is too old, or was used for another command, or a limit is exceeded";
            add_refusal(operation, "422", refused);
        }
    }
    add_problem_members::<InventoryMembers>(&mut document);
    CompleteDocument.modify(&mut document);
    document
}

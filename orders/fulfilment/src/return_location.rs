//! Checks the locations to which staff return units.

use orders_records::{OrderCommand, TransitionRequest};
use orders_stock::StockHistory;
use storefront_service::ProblemResponse;

use crate::app::App;

impl App {
    pub(crate) async fn check_return_locations(
        &self,
        request: &TransitionRequest,
    ) -> Result<(), ProblemResponse> {
        let OrderCommand::Return { lines, .. } = request.command.plain() else {
            return Ok(());
        };
        let stock = StockHistory {
            sql: self.sql.clone(),
            inventory: self.inventory.clone(),
        };
        for (nth, line) in lines.iter().enumerate() {
            if let Some(location) = line.location.as_ref().filter(|_| line.restock) {
                let field = format!("lines[{nth}].location");
                stock
                    .check_known_location(&field, &line.sku, location)
                    .await?;
            }
        }
        Ok(())
    }
}

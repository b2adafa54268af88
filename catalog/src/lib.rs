//! The catalog service. This crate has the command line, and wires the feature crates beside it.

mod config;
pub mod program;
mod routes;
mod serve;

use catalog_products::{database, store};
pub use config::{Command, Config, ServeArgs};
pub use routes::{admin_openapi, openapi};
pub use serve::serve;

/// Runs a subcommand other than `serve`, and returns the exit code.
pub async fn run_tool(command: Command) -> anyhow::Result<u8> {
    match command {
        Command::Import(args) => catalog_import::run(args).await,
        Command::Export(args) => catalog_export::run(args).await,
        Command::Generate(args) => catalog_import::generate(&args),
        Command::SetShop(args) => {
            catalog_editor::set_shop(&args).await?;
            Ok(0)
        }
        Command::Count(args) => {
            let pool = database::pool(&args.database.url)?;
            database::migrate(&pool).await?;
            println!("{}", store::count(&pool).await?);
            Ok(0)
        }
        Command::Recommend(args) => {
            let products =
                catalog_recommendations::refresh(&database::pool(&args.database.url)?).await?;
            println!("{products} products have others that shoppers buy with them");
            Ok(0)
        }
        Command::EvaluateRecommendations(args) => catalog_recommendations::evaluate(&args),
        Command::Serve(_) => Ok(0),
    }
}

//! The catalog: products, prices and search.

mod admin;
mod answer;
mod category_addresses;
mod config;
mod database;
mod documents;
mod draft;
mod export;
mod extras;
mod feed;
mod generate;
mod html;
mod http;
mod image;
mod import;
mod in_advance;
mod index;
mod option_words;
mod picture;
mod price_history;
mod price_rules;
pub mod program;
mod purchases;
mod recommendation;
mod review;
mod routes;
mod rules;
mod search;
mod seller;
mod seller_routes;
mod serve;
mod shopper;
mod sitemap;
mod staff_search;
mod state;
mod stock;
mod stock_feed;
mod store;
mod view;

pub use admin::openapi as admin_openapi;
pub use config::{Command, Config, GenerateArgs, ImportArgs, ServeArgs};
pub use routes::openapi;
pub use serve::serve;

/// Runs a subcommand other than `serve`, and returns the exit code.
pub async fn run_tool(command: Command) -> anyhow::Result<u8> {
    match command {
        Command::Import(args) => import::run(args).await,
        Command::Export(args) => export::run(args).await,
        Command::Generate(args) => generate::run(&args),
        Command::SetShop(args) => {
            admin::set_shop(&args).await?;
            Ok(0)
        }
        Command::Count(args) => {
            let pool = database::pool(&args.database.url)?;
            database::migrate(&pool).await?;
            println!("{}", store::count(&pool).await?);
            Ok(0)
        }
        Command::Recommend(args) => {
            let products = recommendation::refresh(&database::pool(&args.database.url)?).await?;
            println!("{products} products have others that shoppers buy with them");
            Ok(0)
        }
        Command::EvaluateRecommendations(args) => recommendation::evaluation::run(&args),
        Command::Serve(_) => Ok(0),
    }
}

//! Asks `orders` what the shipping of a product costs. Shoppers choose a variant without a new page,
//! so the promise holds for all of them.

use bytes::Bytes;
use catalog_api::{PageDetails, Product};
use http::{HeaderMap, Method};
use orders_api::{Delivery, paths};
use storefront_edge_traffic::upstream::Answer;
use storefront_types::{CallContext, Problem, ProblemType};

use super::fragments::{Fragment, Fragments};
use crate::Shop;

/// The requests for the dearest shipping that a variant can have, and for the cheapest. `None` if no
/// variant is shipped.
fn requests(product: &Product, details: &PageDetails) -> Option<[String; 2]> {
    let mut weights = Vec::new();
    let mut prices = Vec::new();
    for variant in &product.variants {
        if !variant.supply.is_digital() && !variant.no_shipping {
            weights.push(details.weights_g.get(&variant.sku).copied().unwrap_or(0));
            prices.push(variant.sale_price.unwrap_or(variant.price).amount());
        }
    }
    let currency = product.variants.first()?.price.currency();
    let seller = product.owner.as_ref();
    let seller = seller.map_or(String::new(), |owner| format!("&seller={owner}"));
    let request = |weight_g: &u32, unit_price: &i64| {
        let item = format!("weight_g={weight_g}&unit_price={unit_price}");
        format!("{}?currency={currency}{seller}&{item}", paths::DELIVERY)
    };
    Some([
        request(weights.iter().max()?, prices.iter().min()?),
        request(weights.iter().min()?, prices.iter().max()?),
    ])
}

/// `None` if `orders` refuses the request.
async fn ask(shop: &Shop, context: &CallContext, path: &str) -> Result<Option<Delivery>, Problem> {
    let headers = HeaderMap::new();
    let answer = shop.ask_orders(context, (Method::GET, path), &headers, Bytes::new());
    let answer = answer.await?;
    if answer.status.is_server_error() {
        return Err(Problem::new(ProblemType::Unavailable));
    }
    Ok(serde_json::from_slice(&answer.body).ok())
}

/// Starts to ask. `product` is the catalog's response.
pub(super) fn fetch(
    fragments: &mut Fragments,
    shop: &Shop,
    context: &CallContext,
    product: &Answer,
) {
    let details = serde_json::from_slice(&product.body).unwrap_or_default();
    let product = serde_json::from_slice::<Product>(&product.body).ok();
    let Some([dearest, cheapest]) = product.and_then(|product| requests(&product, &details)) else {
        return;
    };
    let shop = shop.clone();
    let context = context.clone();
    let promise = async move {
        let cheapest = async {
            match cheapest == dearest {
                true => Ok(None),
                false => ask(&shop, &context, &cheapest).await,
            }
        };
        let (dearest, cheapest) = tokio::try_join!(ask(&shop, &context, &dearest), cheapest)?;
        let price = |found: &Delivery| {
            let first = found.methods.first();
            first.map(|first| first.offer.price)
        };
        Ok::<_, Problem>(dearest.map(|dearest| {
            let varies = cheapest.is_some_and(|cheapest| price(&cheapest) != price(&dearest));
            (dearest, varies)
        }))
    };
    fragments.fetch(Fragment::Delivery, promise, |extras, (delivery, varies)| {
        extras.delivery = Some(delivery);
        extras.delivery_varies = varies;
    });
}

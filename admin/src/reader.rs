//! Reads the admin APIs with the token of the signed-in staff member.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use accounts_api::StaffToken;
use bytes::Bytes;
use futures_util::future::join_all;
use http::{HeaderMap, Method, StatusCode, header};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value as Json;
use storefront_service::{ProblemResponse, invalid};
use storefront_types::CallContext;
use texts::zone::Zone;
use time::OffsetDateTime;

use crate::{
    forward::{Call, HAS_SELLERS, Services},
    goods,
    pages::routes::STOCK,
    picking::{self, Place},
    words::t,
};

/// Longest wait for the secondary parts of a page. Afterwards, the page shows a link that loads
/// them.
const PATIENCE: Duration = Duration::from_millis(1_500);

/// Orders, or parts of a long list of SKUs, that a page reads at the same time.
const AT_ONCE: usize = 8;

/// Staff can work on this many orders at once. `orders` accepts no more, and a page with them has
/// about 1 MB.
const MAX_SELECTED: usize = 1_000;

/// `accounts` finds this many customers at once.
const MAX_CUSTOMERS: usize = 50;

/// Fills in the values of a path, such as `orders/{id}`.
fn filled(path: &str, values: &BTreeMap<String, String>) -> String {
    values.iter().fold(path.to_owned(), |path, (name, value)| {
        path.replace(&format!("{{{name}}}"), value)
    })
}

pub(crate) struct Reader<'a> {
    pub(crate) services: &'a Services,
    pub(crate) context: &'a CallContext,
    pub(crate) staff: Arc<StaffToken>,
    pub(crate) values: BTreeMap<String, String>,
}

impl Reader<'_> {
    /// Reads an admin API. A name before the path, such as `catalog:`, chooses this service instead
    /// of the owner of the path.
    pub(crate) async fn get(&self, path: &str) -> Result<(StatusCode, Json), ProblemResponse> {
        let Services {
            accounts,
            catalog,
            notifications,
            ..
        } = self.services;
        let named = [
            ("accounts:", accounts),
            ("catalog:", catalog),
            ("notifications:", notifications),
        ];
        let chosen = named
            .into_iter()
            .find_map(|(name, service)| Some((service, path.strip_prefix(name)?)));
        let path = format!(
            "/admin/v1/{}",
            filled(chosen.map_or(path, |(_, path)| path), &self.values)
        );
        let service = chosen.map_or_else(|| self.services.owner_of(&path), |(service, _)| service);
        let token = Some(self.staff.token.clone());
        let call = Call {
            method: Method::GET,
            path: &path,
            headers: HeaderMap::new(),
            body: Bytes::new(),
            token,
        };
        let answer = self.services.ask(service, self.context, &call).await?;
        let mut body: Json = serde_json::from_slice(&answer.body).unwrap_or_default();
        // Some objects have their version only in the `ETag`, and a form needs it.
        let version = answer
            .headers
            .get(header::ETAG)
            .and_then(|etag| etag.to_str().ok()?.trim_matches('"').parse::<i64>().ok());
        if let (Json::Object(fields), Some(version)) = (&mut body, version) {
            fields.insert("version".to_owned(), version.into());
            if answer.headers.contains_key(HAS_SELLERS) {
                fields.insert("has_sellers".to_owned(), true.into());
            }
        }
        Ok((answer.status, body))
    }

    /// Reads the pages of a list, up to [`MAX_SELECTED`] objects. `next_cursor` says whether more
    /// fit.
    pub(crate) async fn all(&self, path: &str) -> Result<(StatusCode, Json), ProblemResponse> {
        let mut items = Vec::new();
        let mut cursor = String::new();
        loop {
            let (status, mut page) = self.get(&format!("{path}&limit=200{cursor}")).await?;
            if !status.is_success() {
                return Ok((status, page));
            }
            if let Some(found) = page.get_mut("items").and_then(Json::as_array_mut) {
                items.append(found);
            }
            let next = page["next_cursor"].as_str().map(str::to_owned);
            match next {
                Some(next) if items.len() < MAX_SELECTED => cursor = format!("&cursor={next}"),
                _ => {
                    if let Json::Object(fields) = &mut page {
                        fields.insert("items".to_owned(), Json::Array(items));
                    }
                    return Ok((status, page));
                }
            }
        }
    }

    /// Reads the orders that staff selected in the list. Fails if it cannot read one of them,
    /// because staff may not notice a missing slip.
    pub(crate) async fn selected(
        &self,
        query: &[(String, String)],
    ) -> Result<(StatusCode, Json), ProblemResponse> {
        let ids = query.iter().filter(|(name, _)| name.starts_with("items"));
        let paths: Vec<_> = ids
            .map(|(_, id)| format!("orders/{}", utf8_percent_encode(id, NON_ALPHANUMERIC)))
            .collect();
        if paths.len() > MAX_SELECTED {
            return Err(invalid(
                "items",
                &t!("refused-too-many-orders", most = MAX_SELECTED),
            ));
        }
        let mut orders = Vec::new();
        for paths in paths.chunks(AT_ONCE) {
            for answer in join_all(paths.iter().map(|path| self.get(path))).await {
                match answer? {
                    (status, order) if status.is_success() => orders.push(order),
                    refused => return Ok(refused),
                }
            }
        }
        Ok((StatusCode::OK, Json::Array(orders)))
    }

    /// Returns an order's number, and what it still needs from the stock.
    pub(crate) async fn needs(&self, order: &Json) -> Option<(String, Json)> {
        let order = &order["order"];
        let path = format!("orders/{}/places", order["id"].as_str()?);
        let (status, lines) = self.get(&path).await.ok()?;
        let number = order["number"].as_str()?.to_owned();
        status.is_success().then_some((number, lines))
    }

    /// Returns what to fetch for several orders. `None` if a part is not known now, because a list
    /// that lacks goods is worse than none.
    pub(crate) async fn picking(&self, orders: &Json) -> Option<Vec<Place>> {
        let orders = orders.as_array().filter(|orders| orders.len() > 1)?;
        let mut needed = Vec::new();
        for orders in orders.chunks(AT_ONCE) {
            for needs in join_all(orders.iter().map(|order| self.needs(order))).await {
                needed.push(needs?);
            }
        }
        Some(picking::list(&needed))
    }

    /// `None`: the colleague may not see the part, or its service does not answer in time.
    pub(crate) async fn part(&self, path: &str) -> Option<Json> {
        let answer = tokio::time::timeout(PATIENCE, self.get(path))
            .await
            .ok()?
            .ok()?;
        Some(answer.1).filter(|_| answer.0.is_success())
    }

    /// The time zone of the shop, or UTC if `orders` does not answer.
    pub(crate) async fn zone(&self) -> Zone {
        let business = self.part("business").await;
        let zone = business.and_then(|business| business["zone"].as_str()?.parse().ok());
        zone.unwrap_or_default()
    }

    /// The time on the clocks of the shop, whose day can be another one than that of UTC.
    pub(crate) async fn now(&self) -> OffsetDateTime {
        self.zone().await.local(OffsetDateTime::now_utc())
    }

    /// Reads what a list has about the SKUs. `None` if a part is missing, because its SKUs would
    /// look like new ones.
    pub(crate) async fn of_skus(&self, list: &str, skus: &[&str]) -> Option<Json> {
        let paths: Vec<String> = goods::queries(skus)
            .iter()
            .map(|query| format!("{list}?{query}"))
            .collect();
        let mut items = Vec::new();
        for paths in paths.chunks(AT_ONCE) {
            for found in join_all(paths.iter().map(|path| self.part(path))).await {
                items.extend_from_slice(found?["items"].as_array()?);
            }
        }
        Some(goods::by_sku(&items))
    }

    /// Keeps the buyers who have no account. `None` if `accounts` does not say who has one.
    pub(crate) async fn guests(&self, mut buyers: Json) -> Option<Json> {
        let people = buyers["items"].as_array()?;
        let ids: BTreeSet<&str> = people
            .iter()
            .filter_map(|buyer| buyer["shopper_id"].as_str())
            .collect();
        let ids: Vec<String> = ids.into_iter().map(|id| format!("&id={id}")).collect();
        let paths: Vec<String> = ids
            .chunks(MAX_CUSTOMERS)
            .map(|ids| format!("customers?limit={MAX_CUSTOMERS}{}", ids.concat()))
            .collect();
        let mut accounts = BTreeSet::new();
        for found in join_all(paths.iter().map(|path| self.part(path))).await {
            let found = found?;
            let known = found["items"].as_array()?;
            let known = known.iter().filter_map(|account| account["id"].as_str());
            accounts.extend(known.map(str::to_owned));
        }
        let is_guest = |buyer: &Json| {
            let id = buyer["shopper_id"].as_str();
            id.is_some_and(|id| !accounts.contains(id))
        };
        buyers["items"].as_array_mut()?.retain(is_guest);
        Some(buyers)
    }

    /// Reads the names of the SKUs on a page, and their stock. The main request has one of them.
    pub(crate) async fn goods(&self, page: &str, main: &Json) -> [(&'static str, Option<Json>); 2] {
        let skus = goods::skus(main);
        let items = main["items"].as_array().map_or(&[][..], Vec::as_slice);
        let own = Some(goods::by_sku(items));
        // Only the list of the inventory has locations.
        let is_stock = page == STOCK && !items.iter().any(|item| item["product_id"].is_string());
        let (names, stock) = match is_stock {
            true => (self.of_skus("products/variants", &skus).await, own),
            false => (own, self.of_skus("stock", &skus).await),
        };
        [("goods", names), ("stock", stock)]
    }
}

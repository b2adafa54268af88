//! Counts visits, carts, and the pages that shoppers open on the way to an order. The counters know
//! nothing about a person.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use catalog_api::TEST_HANDLE_PREFIX;
use orders_api::VisitCounts;
use serde::Deserialize;
use storefront_types::Sku;

/// Returns whether a browser opens a page from another site, a bookmark or its address bar. Most
/// robots do not say where they come from.
pub fn is_arrival<'a>(header: impl Fn(&'static str) -> Option<&'a [u8]>) -> bool {
    match header("sec-fetch-site") {
        // A typed address passes the shop's service worker, and then differs from a link only here.
        Some(b"same-origin") => header("referer").is_none(),
        site => site.is_some(),
    }
}

/// A kind of page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PageKind {
    Home,
    List,
    Product,
    Cart,
    Checkout,
}

impl PageKind {
    /// Takes the target of a request, with or without a language such as `/de`.
    #[inline]
    pub fn at(target: &str) -> Option<Self> {
        let path = target.split_once('?').map_or(target, |(path, _)| path);
        let path = match path.as_bytes() {
            [b'/', a, b, b'/', ..] | [b'/', a, b]
                if a.is_ascii_lowercase() && b.is_ascii_lowercase() =>
            {
                &path[3..]
            }
            _ => path,
        };
        match path {
            "" | "/" => Some(Self::Home),
            "/products" => Some(Self::List),
            _ if path.starts_with("/collections/") => Some(Self::List),
            "/cart" => Some(Self::Cart),
            "/checkout" => Some(Self::Checkout),
            _ => {
                let handle = path.strip_prefix("/products/")?;
                let is_product = !handle.is_empty()
                    && !handle.contains('/')
                    && !handle.starts_with(TEST_HANDLE_PREFIX);
                is_product.then_some(Self::Product)
            }
        }
    }
}

/// What has happened since the last [`Visits::move_to`]. A cached page has no time for a lock or a
/// clock.
#[derive(Debug, Default)]
pub struct Visits {
    /// In the order of [`Opened`].
    pages: [AtomicU64; 5],
    arrivals: AtomicU64,
    carts: AtomicU64,
}

#[derive(Deserialize)]
struct Line {
    sku: Option<Sku>,
    quantity: u32,
}

/// A cart with exactly one line.
#[derive(Deserialize)]
struct SmallCart {
    lines: [Line; 1],
}

impl Visits {
    #[inline]
    pub fn opened(&self, page: PageKind, is_arrival: bool) {
        self.pages[page as usize].fetch_add(1, Relaxed);
        if is_arrival {
            self.arrivals.fetch_add(1, Relaxed);
        }
    }

    /// Counts a cart if it has nothing but what a request has just added, unless it is that of a drill.
    pub(crate) fn added(&self, request: &[u8], cart: &[u8]) {
        if let Ok(SmallCart { lines: [line] }) = serde_json::from_slice(cart)
            && serde_json::from_slice::<Line>(request)
                .is_ok_and(|added| added.quantity == line.quantity)
            && !line.sku.is_some_and(|sku| sku.is_test())
        {
            self.carts.fetch_add(1, Relaxed);
        }
    }

    /// Empties the counters into `counts` and the metrics.
    pub(crate) fn move_to(&self, counts: &mut VisitCounts) {
        for (page, name, count) in [
            (PageKind::Home, "home", &mut counts.home),
            (PageKind::List, "list", &mut counts.list),
            (PageKind::Product, "product", &mut counts.product),
            (PageKind::Cart, "cart", &mut counts.cart),
            (PageKind::Checkout, "checkout", &mut counts.checkout),
        ] {
            let views = self.pages[page as usize].swap(0, Relaxed);
            metrics::counter!("edge_page_views_total", "page" => name).increment(views);
            *count += views;
        }
        counts.visits += self.arrivals.swap(0, Relaxed);
        counts.filled_carts += self.carts.swap(0, Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_on_the_way_to_an_order_have_a_kind() {
        for (target, opened) in [
            ("/", Some(PageKind::Home)),
            ("/de", Some(PageKind::Home)),
            ("/de/", Some(PageKind::Home)),
            ("/products?q=lamp", Some(PageKind::List)),
            ("/de/collections/sale", Some(PageKind::List)),
            ("/de/products/lamp?size=s", Some(PageKind::Product)),
            ("/products/lamp/reviews", None),
            ("/products/chaos-drill-1", None),
            ("/cart", Some(PageKind::Cart)),
            ("/en/checkout", Some(PageKind::Checkout)),
            ("/v1/products/lamp", None),
            ("/assets/shop.css", None),
            ("*", None),
        ] {
            assert_eq!(PageKind::at(target), opened, "{target}");
        }
    }

    #[test]
    fn a_visit_begins_with_a_page_that_a_browser_opens_from_outside() {
        let visits = Visits::default();
        for (site, referer) in [
            (Some("none"), None),
            (Some("cross-site"), Some("https://search.example/")),
            (Some("same-origin"), None),
            (Some("same-origin"), Some("https://shop.example/")),
            (None, None),
        ] {
            let header = |name: &str| if name == "referer" { referer } else { site };
            let is_arrival = is_arrival(|name| header(name).map(str::as_bytes));
            visits.opened(PageKind::Product, is_arrival);
        }
        let mut counts = VisitCounts::default();
        visits.move_to(&mut counts);
        visits.move_to(&mut counts);
        assert_eq!(counts.visits, 3);
        assert_eq!(counts.product, 5);
    }

    #[test]
    fn a_cart_counts_with_its_first_product() {
        let visits = Visits::default();
        let request = br#"{"sku": "LAMP", "quantity": 2}"#;
        visits.added(request, br#"{"lines": [{"quantity": 2}]}"#);
        visits.added(request, br#"{"lines": [{"quantity": 4}]}"#);
        visits.added(
            request,
            br#"{"lines": [{"sku": "chaos-test:1", "quantity": 2}]}"#,
        );
        visits.added(request, br#"{"lines": [{"quantity": 2}, {"quantity": 2}]}"#);
        let mut counts = VisitCounts::default();
        visits.move_to(&mut counts);
        assert_eq!(counts.filled_carts, 1);
    }
}

//! The internal routes that fail now. Other services repeat their requests to them every second, so
//! only the first failure and the next success get lines in the log. Metrics count the others.

use std::{
    collections::BTreeSet,
    sync::{Mutex, MutexGuard, PoisonError},
};

use http::StatusCode;

/// Has at most one entry for each route of the service.
static FAILING: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

fn failing_if_internal(route: &str) -> Option<MutexGuard<'static, BTreeSet<String>>> {
    let lock = || FAILING.lock().unwrap_or_else(PoisonError::into_inner);
    route.starts_with("/internal/").then(lock)
}

pub(crate) fn contains(route: &str) -> bool {
    failing_if_internal(route).is_some_and(|failing| failing.contains(route))
}

/// Notes the status of a response. Returns whether it repeats a failure that the log has already.
pub(crate) fn note(route: &str, status: StatusCode) -> bool {
    let Some(mut failing) = failing_if_internal(route) else {
        return false;
    };
    if [StatusCode::SERVICE_UNAVAILABLE, StatusCode::GATEWAY_TIMEOUT].contains(&status) {
        return !failing.insert(route.to_owned());
    }
    if !status.is_server_error() && failing.remove(route) {
        tracing::info!(route, "requests succeed again");
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_outage_of_an_internal_route_counts_as_repeated() {
        let internal = "/internal/v1/polled";
        for (route, status, is_repeated) in [
            (internal, 503, false),
            (internal, 503, true),
            (internal, 500, false),
            (internal, 504, true),
            (internal, 200, false),
            (internal, 503, false),
            ("/v1/cart", 503, false),
            ("/v1/cart", 503, false),
        ] {
            let status = StatusCode::from_u16(status).unwrap();
            assert_eq!(note(route, status), is_repeated, "{route} {status}");
        }
    }
}

//! What a platform cannot do.

use reqwest::Method;
use serde_json::json;
use test_support::{Client, until};
use uuid::Uuid;

use super::{
    market::{Market, checkout},
    platform::{Platform, codes, line_items, send, text},
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_name_without_a_proof_gives_nothing() {
    let market = Market::open("proofs").await;
    let platform = &market.platform;
    let wish = checkout(&[("VASE", 1)], "standard", &[]);
    let (_, made) = platform.post("/checkout-sessions", &wish).await;
    let path = format!("/checkout-sessions/{}", text(&made["id"]));
    let mut wrong_key = platform.clone();
    wrong_key.key = Some("ucp_0".to_owned());
    let mut other_name = platform.clone();
    other_name.profile = "http://127.0.0.1/profile".to_owned();
    for (caller, status, code) in [
        (platform.without_key(), 401, "signature_missing"),
        (wrong_key, 401, "unauthorized"),
        (other_name.without_key(), 400, "invalid_profile_url"),
        (other_name, 403, "profile_not_trusted"),
    ] {
        let refused = caller.get(&path).await;
        assert_eq!(refused.0, status, "{code}");
        assert_eq!(refused.1["code"], code);
    }
    let as_cart = path.replace("checkout-sessions/co_", "carts/ct_");
    assert_eq!(codes(&platform.get(&as_cart).await.1), ["not_found"]);

    let profile = || Client::new(&platform.edge).get("/.well-known/ucp");
    assert_eq!(send(profile()).await.0, 200);
    Market::set(&market.running, &json!({"is_on": false})).await;
    until("the end of the profile", async || {
        send(profile()).await.0 == 404
    })
    .await;
    assert_eq!(platform.get(&path).await.0, 404);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_shop_fetches_no_profile_from_its_own_network() {
    let market = Market::open("fetches").await;
    let server = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    server.set_nonblocking(true).unwrap();
    let port = server.local_addr().unwrap().port();
    for host in ["127.0.0.1", "localhost"] {
        let stranger = Platform {
            profile: format!("https://{host}:{port}/profile"),
            ..market.platform.without_key()
        };
        let (status, refused) = stranger.get("/carts/1").await;
        assert_eq!(status, 424, "{refused}");
    }
    assert!(server.accept().is_err(), "the edge has connected");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn wrong_codes_count_for_the_checkout_and_for_the_platform() {
    let market = Market::open(&Uuid::new_v4().simple().to_string()).await;
    let platform = &market.platform;
    let wish = |codes: &[String]| json!({"line_items": line_items(&[("VASE", 1)]), "discounts": {"codes": codes}});
    let wrong: Vec<String> = (0..10).map(|nth| format!("WRONG{nth}")).collect();
    let right = wish(&["TULIP10".to_owned()]);
    let (_, cart) = platform.post("/carts", &wish(&wrong[..5])).await;
    let path = format!("/carts/{}", text(&cart["id"]));
    // A platform sends all codes with each change, and each of them counts once.
    for _ in 0..3 {
        let (_, cart) = platform.put(&path, &wish(&wrong[..5])).await;
        assert_eq!(codes(&cart), ["discount_code_invalid"; 5]);
    }
    assert_eq!(codes(&platform.put(&path, &right).await.1), [""; 0]);
    platform.put(&path, &wish(&wrong)).await;
    let (_, cart) = platform.put(&path, &right).await;
    assert_eq!(cart["discounts"]["applied"], json!([]));
    assert!(text(&cart["messages"][0]["content"]).contains("Too many codes"));

    assert_eq!(codes(&platform.post("/carts", &right).await.1), [""; 0]);
    for _ in 0..10 {
        platform.post("/carts", &wish(&wrong)).await;
    }
    let (_, cart) = platform.post("/carts", &right).await;
    assert_eq!(codes(&cart), ["discount_code_invalid"]);
    // Others at the same network address have their own guesses.
    let (_, cart) = platform.without_key().post("/carts", &right).await;
    assert_eq!(codes(&cart), [""; 0]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_checkout_holds_no_stock_and_bad_requests_say_what_is_wrong() {
    let market = Market::open("bounds").await;
    let platform = &market.platform;
    let greedy = checkout(&[("TULIP-white-s", 10_000)], "standard", &[]);
    let (_, first) = platform.post("/checkout-sessions", &greedy).await;
    assert_eq!(first["line_items"][0]["quantity"], 10_000);
    assert_eq!(codes(&first), ["out_of_stock"]);
    let (_, second) = platform.post("/checkout-sessions", &greedy).await;
    assert_eq!(second["messages"], first["messages"]);

    let lines = line_items(&[("VASE", 1), ("TULIP-red-s", u32::MAX)]);
    let (status, cart) = platform.post("/carts", &json!({"line_items": lines})).await;
    assert_eq!(status, 201, "{cart}");
    assert_eq!(codes(&cart), ["item_unavailable"]);

    let many: Vec<String> = (0..51).map(|nth| nth.to_string()).collect();
    let lines: Vec<(&str, u32)> = many.iter().map(|sku| (sku.as_str(), 1)).collect();
    let mut elsewhere = greedy.clone();
    let method = &mut elsewhere["fulfillment"]["methods"][0];
    method["destinations"][0]["id"] = json!("home");
    method["selected_destination_id"] = json!("office");
    for (path, body, advice) in [
        ("/checkout-sessions", elsewhere, "selected_destination_id"),
        (
            "/carts",
            json!({"line_items": line_items(&lines)}),
            "at most 50",
        ),
        (
            "/carts",
            json!({"line_items": line_items(&[("VASE", 0)])}),
            "line_items[0].quantity",
        ),
        (
            "/carts",
            json!({"line_items": [{"item": {"id": 5}}]}),
            "line_items[0].item.id",
        ),
        ("/carts", json!([]), "JSON object"),
        ("/catalog/lookup", json!({"ids": many}), "at most 50"),
        (
            "/catalog/search",
            json!({"query": "vase", "pagination": {"cursor": "?"}}),
            "cursor",
        ),
    ] {
        let (status, refused) = platform.post(path, &body).await;
        assert_eq!(status, 400, "{refused}");
        assert!(text(&refused["content"]).contains(advice), "{refused}");
    }
    let (status, unknown) = send(platform.request(Method::GET, "/orders/1")).await;
    assert_eq!(status, 404);
    assert_eq!(unknown["code"], "not_found");
}

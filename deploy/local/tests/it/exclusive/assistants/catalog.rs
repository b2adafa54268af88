//! Assistants search the shop and check its stock.

use serde_json::{Value, json};

use super::{
    market::Market,
    platform::{codes, line_items, text, totals},
};

fn each<'a>(list: &'a Value, member: &str) -> Vec<&'a str> {
    let list = list
        .as_array()
        .unwrap_or_else(|| panic!("{list} is no list"));
    list.iter().map(|one| text(&one[member])).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_assistant_finds_products_with_their_stock_and_no_hidden_ones() {
    let market = Market::open("catalog").await;
    let platform = market.platform.without_key();
    let mut search = json!({"query": "zanthe", "pagination": {"limit": 3}});
    let mut handles = Vec::new();
    loop {
        let (status, page) = platform.post("/catalog/search", &search).await;
        assert_eq!(status, 200, "{page}");
        handles.extend(
            each(&page["products"], "handle")
                .into_iter()
                .map(str::to_owned),
        );
        if page["pagination"]["has_next_page"] == false {
            break;
        }
        search["pagination"]["cursor"] = page["pagination"]["cursor"].clone();
    }
    handles.sort();
    assert_eq!(handles, ["ucp-gardenia", "ucp-tulips", "ucp-vase"]);

    let filters = json!({"categories": ["Zanthe > Cut"], "price": {"max": 1_300}});
    let (_, found) = platform
        .post("/catalog/search", &json!({"filters": filters}))
        .await;
    assert_eq!(each(&found["products"], "handle"), ["ucp-tulips"]);
    let tulips = &found["products"][0];
    assert_eq!(tulips["description"], json!({"plain": "Fresh & bright"}));
    assert_eq!(each(&tulips["variants"], "id"), ["TULIP-red-s"]);

    let ids = json!({"ids": ["TULIP-red-l", tulips["id"], "TULIP-red-l", "SHEARS", "../shop"]});
    let (_, found) = platform.post("/catalog/lookup", &ids).await;
    assert_eq!(each(&found["products"], "handle"), ["ucp-tulips"]);
    assert_eq!(codes(&found), ["not_found", "not_found"]);
    let variants = &found["products"][0]["variants"];
    assert_eq!(each(variants, "id"), ["TULIP-red-s", "TULIP-red-l"]);
    assert_eq!(variants[0]["inputs"][0]["match"], "featured");
    assert_eq!(variants[1]["availability"]["available"], false);

    // There are no large white ones, and the color matters more.
    let selected = json!([{"name": "Size", "label": "Large"}, {"name": "Color", "label": "White"}]);
    let wanted =
        json!({"id": "ucp-tulips", "selected": selected, "preferences": ["Color", "Size"]});
    let (_, found) = platform.post("/catalog/product", &wanted).await;
    assert_eq!(each(&found["product"]["selected"], "label"), ["White"]);
    assert_eq!(each(&found["product"]["variants"], "id"), ["TULIP-white-s"]);
    let large = json!({"label": "Large", "exists": false, "available": false});
    assert_eq!(found["product"]["options"][1]["values"][1], large);

    let hidden = json!({"line_items": line_items(&[("SHEARS", 1)])});
    let (_, refused) = platform.post("/carts", &hidden).await;
    assert_eq!(refused["ucp"]["status"], "error");
    assert_eq!(codes(&refused), ["item_unavailable"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_model_gets_from_a_search_to_a_checkout_over_mcp() {
    let market = Market::open("mcp").await;
    let platform = &market.platform;
    let (_, hello) = platform
        .rpc("initialize", &json!({"protocolVersion": "2025-06-18"}))
        .await;
    assert_eq!(hello["result"]["protocolVersion"], "2025-06-18");
    let (_, listed) = platform.rpc("tools/list", &json!({})).await;
    assert!(each(&listed["result"]["tools"], "name").contains(&"create_cart"));

    let search = json!({"catalog": {"query": "zanthe tulips"}});
    let found = platform.tool("search_catalog", search).await;
    let sku = text(&found["products"][0]["variants"][0]["id"]);
    let wish = json!({"line_items": line_items(&[(sku, 2)]), "context": {"language": "de-AT"}});
    let cart = platform.tool("create_cart", json!({"cart": wish})).await;
    assert_eq!(totals(&cart), [("subtotal", 2_400), ("total", 2_400)]);
    assert_eq!(cart["totals"][0]["display_text"], "Zwischensumme");
    assert!(text(&cart["continue_url"]).contains("/de/continue/ct_"));
    let wish = json!({"checkout": {"cart_id": cart["id"], "line_items": []}});
    let checkout = platform.tool("create_checkout", wish).await;
    assert_eq!(checkout["status"], "incomplete");
    assert_eq!(checkout["line_items"], cart["line_items"]);
    let canceled = platform
        .tool("cancel_checkout", json!({"id": checkout["id"]}))
        .await;
    assert_eq!(canceled["status"], "canceled");

    let nameless = json!({"name": "get_cart", "arguments": {"id": cart["id"]}});
    let (status, refused) = platform.rpc("tools/call", &nameless).await;
    assert_eq!(status, 400);
    assert_eq!(refused["id"], 7);
    assert_eq!(refused["error"]["code"], -32001);
}

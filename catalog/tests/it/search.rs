//! Facets, paging and the help for searches without results.

use std::sync::Arc;

use serde_json::{Value, json};
use test_support::{eventually, until};

use super::setup::{Database, Server};

const HEADER: &str =
    "Handle,Title,Vendor,Type,Option1 Name,Option1 Value,Variant SKU,Variant Price\n";

/// A shop with lamps and mugs of two brands and three colours.
async fn shop(products: usize) -> (Database, Server) {
    let database = Database::create().await;
    let folder = tempfile::tempdir().unwrap();
    let mut csv = HEADER.to_owned();
    for nth in 0..products {
        let (kind, category) = if nth % 2 == 0 {
            ("Lamp", "Home > Lamps")
        } else {
            ("Mug", "Kitchen")
        };
        let brand = ["Askja", "Maro"][nth / 2 % 2];
        let color = ["Moss", "Ink", "Clay"][nth % 3];
        csv += &format!(
            "p{nth:03},{kind} {nth:03},{brand},{category},Color,{color},SKU-{nth:03},{}\n",
            10 + nth % 7
        );
    }
    let file = folder.path().join("shop.csv");
    std::fs::write(&file, csv).unwrap();
    database.import(&file, &[]);
    let server = Server::start(&database).await;
    until("all products", async || {
        server.read("/v1/products").await["facets"]["total"] == products
    })
    .await;
    (database, server)
}

fn counts(facet: &Value) -> Vec<(String, u64)> {
    let values = facet.as_array().unwrap().iter();
    let mut counts: Vec<_> = values
        .map(|value| {
            (
                value["value"]
                    .as_str()
                    .or(value["slug"].as_str())
                    .unwrap()
                    .to_owned(),
                value["count"].as_u64().unwrap(),
            )
        })
        .collect();
    counts.sort();
    counts
}

fn expected(counts: &[(&str, u64)]) -> Vec<(String, u64)> {
    counts
        .iter()
        .map(|(value, count)| ((*value).to_owned(), *count))
        .collect()
}

#[tokio::test]
async fn a_facet_counts_its_own_values_as_if_none_was_selected() {
    let (_, server) = shop(60).await;
    let facets = server
        .read("/v1/products?q=lamp&option=Color:Moss&option=Color:Ink")
        .await["facets"]
        .clone();
    assert_eq!(facets["total"].as_u64(), Some(20));
    assert_eq!(facets["is_estimate"].as_bool(), Some(false));
    assert_eq!(
        counts(&facets["options"][0]["values"]),
        expected(&[("Clay", 10), ("Ink", 10), ("Moss", 10)])
    );
    // Other facets count only the selected colours.
    assert_eq!(
        counts(&facets["brands"])
            .iter()
            .map(|(_, count)| count)
            .sum::<u64>(),
        20
    );

    let facets = server
        .read("/v1/products?category=home&brand=Askja&max_price=1200")
        .await["facets"]
        .clone();
    assert_eq!(counts(&facets["subcategories"]).len(), 1);
    assert_eq!(
        counts(&facets["categories"]).len(),
        2,
        "the shopper can change the category: {facets}"
    );
    assert_eq!(
        facets["price"]["max"]["amount"], 1600,
        "the shopper can raise the price"
    );
    assert_eq!(counts(&facets["brands"]).len(), 2);
    assert_eq!(
        server.read("/v1/products?brand=Nobody").await["facets"]["total"],
        0
    );
    server.get("/v1/products?min_rating=6").await.expect(400);
}

#[tokio::test]
async fn a_search_without_results_offers_a_next_step() {
    let (_, server) = shop(10).await;
    let page = server.read("/v1/products?q=lamp+zeppelin").await;
    assert_eq!(page["items"], json!([]), "{page}");
    assert_eq!(page["next_steps"][0]["q"], json!("lamp"), "{page}");
    assert!(
        page["next_steps"]
            .as_array()
            .unwrap()
            .iter()
            .any(|step| step["category"]["slug"] == "home")
    );
    let page = server.read("/v1/products?q=lamp&max_price=5").await;
    assert_eq!(
        page["next_steps"][0],
        json!({"q": "lamp", "category": null, "products": 5}),
        "without the filter"
    );
    assert_eq!(
        server.read("/v1/products?q=sku-003").await["items"][0]["handle"],
        "p003"
    );
    let typing = async |text: &str| {
        server
            .read(&format!("/v1/products?typing=true&q={text}"))
            .await["facets"]["total"]
            .clone()
    };
    assert_eq!(typing("la").await, json!(5));
    assert_eq!(typing("mu").await, json!(5));
    assert_eq!(typing("mug").await, json!(5));
    assert_eq!(
        server.read("/v1/products?q=lamb+002").await["matched"],
        "words",
        "four letters have no typo"
    );
    let ids: Vec<Value> = server.read("/v1/products?limit=2&sort=title").await["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|item| item["id"].clone())
        .collect();
    let path = format!(
        "/v1/products?id={}&id={}",
        ids[1].as_str().unwrap(),
        ids[0].as_str().unwrap()
    );
    assert_eq!(
        server.read(&path).await["items"][0]["id"],
        ids[1],
        "in the order of the request"
    );
}

/// A shop whose products have these titles. Each row may have more columns after the SKU.
async fn titled(language: &str, header: &str, rows: &[&str]) -> (Database, Server) {
    let database = Database::create().await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("titles.csv");
    let columns = format!("Handle,Title,Variant Price,Variant SKU{header}");
    std::fs::write(&file, format!("{columns}\n{}\n", rows.join("\n"))).unwrap();
    database.import(&file, &[]);
    let data = Arc::new(tempfile::tempdir().unwrap());
    let server = Server::start_with(data, &database.url, &["--language", language]).await;
    server.ready().await;
    until("the products", async || {
        server.read("/v1/products").await["facets"]["total"] != 0
    })
    .await;
    (database, server)
}

/// The handles that a search finds, in order.
pub(crate) async fn found(server: &Server, query: &[(&str, &str)]) -> Vec<String> {
    let mut text = form_urlencoded::Serializer::new(String::new());
    let path = format!("/v1/products?{}", text.extend_pairs(query).finish());
    let page = server.read(&path).await;
    let items = page["items"].as_array().unwrap().iter();
    items
        .map(|item| item["handle"].as_str().unwrap().to_owned())
        .collect()
}

#[tokio::test]
async fn a_description_is_searched_as_its_reader_sees_it() {
    let row = "mill,Mill,5,MILL,<p>Salt&nbsp;&amp; <b>p</b>epper</p>";
    let (_database, server) = titled("en", ",Body (HTML)", &[row]).await;
    assert_eq!(found(&server, &[("q", "pepper")]).await, ["mill"]);
    assert!(found(&server, &[("q", "nbsp")]).await.is_empty());
}

#[tokio::test]
async fn a_search_of_which_no_word_remains_finds_nothing() {
    let (_, server) = shop(4).await;
    for text in ["🎁", "??", "-", "%", "\u{200b}", "...", "''"] {
        assert!(found(&server, &[("q", text)]).await.is_empty(), "{text:?}");
    }
    let long = "Donaudampfschifffahrtselektrizitätenhauptbetriebswerkbauunterbeamtengesellschaft";
    assert!(found(&server, &[("q", long)]).await.is_empty());
    assert_eq!(found(&server, &[("q", " ")]).await.len(), 4, "no search");
}

#[tokio::test]
async fn a_text_is_a_word_first_and_also_a_sku() {
    let rows = [
        "one,T-Shirt plain,30,t-shirt",
        "two,Long T-Shirt,10,A-2",
        "three,Tshirt with print,20,A-3",
        "jeans,501 Jeans,90,J-1",
        "other-jeans,501 Jeans black,80,501",
        "bowl,Bowl,5,fc–60",
        "belt,Belt,5,jeans:black",
    ];
    let (_, server) = titled("en", "", &rows).await;
    for text in ["t-shirt", "T-Shirts", "t shirt", "tshirt"] {
        let mut found = found(&server, &[("q", text)]).await;
        found.sort();
        assert_eq!(found, ["one", "three", "two"], "{text}");
    }
    assert_eq!(
        found(&server, &[("q", "501")]).await,
        ["other-jeans", "jeans"],
        "the exact SKU first"
    );
    assert_eq!(
        found(&server, &[("q", "501"), ("sort", "price_desc")]).await,
        ["jeans", "other-jeans"]
    );
    assert_eq!(found(&server, &[("q", "jeans:black")]).await[0], "belt");
    assert_eq!(found(&server, &[("q", "a-2")]).await, ["two"]);
    assert_eq!(found(&server, &[("q", "ＦＣ-60")]).await, ["bowl"]);
    let cheap = [("q", "501"), ("max_price", "8500")];
    assert_eq!(found(&server, &cheap).await, ["other-jeans"]);
    assert!(
        found(&server, &[("q", "a-2"), ("min_price", "5000")])
            .await
            .is_empty()
    );
}

#[tokio::test]
async fn lists_filter_and_sort_by_the_prices_that_they_show() {
    let rows = [
        "a,Lamp A,10,A,EUR 40",
        "b,Lamp B,20,B,EUR 30",
        "c,Lamp C,30,C,EUR 20",
        "dollars,Lamp without euros,25,D,",
    ];
    let (database, server) = titled("en", ",Variant Prices In Other Currencies", &rows).await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("shop.json");
    std::fs::write(&file, r#"{"currencies": {"de": "EUR"}}"#).unwrap();
    database.set_shop(&file);
    let german = eventually("prices in euros", async || {
        let page = server
            .read("/v1/products?language=de&sort=price_asc&limit=1")
            .await;
        Some(page).filter(|page| page["items"][0]["price"]["currency"] == "EUR")
    });
    let german = german.await;
    assert_eq!(german["items"][0]["handle"], "c");
    let euros = |amount: u32| json!({"amount": amount, "currency": "EUR"});
    assert_eq!(german["facets"]["price"]["min"], euros(2_000));
    assert_eq!(german["facets"]["price"]["max"], euros(4_000));

    let sorted = async |language: &str, order: &str, most: &str| {
        let query = [("language", language), ("sort", order), ("max_price", most)];
        found(&server, &query).await
    };
    assert_eq!(
        sorted("de", "price_asc", "9999").await,
        ["c", "dollars", "b", "a"]
    );
    assert_eq!(
        sorted("de", "price_desc", "3000").await,
        ["b", "dollars", "c"]
    );
    assert_eq!(sorted("en", "price_asc", "2000").await, ["a", "b"]);
}

#[tokio::test]
async fn compounds_come_after_the_word_itself_on_all_pages() {
    let mut rows: Vec<String> = (0..9)
        .map(|nth| format!("compound-{nth},Tischlampe {nth},10,C-{nth}"))
        .collect();
    rows.insert(4, "word-a,Lampe rot,10,W-1".to_owned());
    rows.insert(0, "word-b,Lampe blau,10,W-2".to_owned());
    rows.push("dresser,Kommode,10,K-1".to_owned());
    let rows: Vec<&str> = rows.iter().map(String::as_str).collect();
    let (_, server) = titled("de", "", &rows).await;
    let mut seen = Vec::new();
    let mut cursor = String::new();
    loop {
        let page = server
            .read(&format!("/v1/products?q=lampen&limit=3{cursor}"))
            .await;
        assert_eq!(page["facets"]["total"], 11);
        let items = page["items"].as_array().unwrap().iter();
        seen.extend(items.map(|item| item["handle"].as_str().unwrap().to_owned()));
        let Some(next) = page["next_cursor"].as_str() else {
            break;
        };
        cursor = format!("&cursor={next}");
    }
    assert_eq!(seen[..2], ["word-a", "word-b"]);
    let mut distinct = seen.clone();
    distinct.sort();
    distinct.dedup();
    assert_eq!(distinct.len(), 11);
    assert_eq!(seen.len(), 11);
    assert!(found(&server, &[("q", "Mode")]).await.is_empty());
}

#[tokio::test]
async fn options_keep_their_signs_and_the_order_of_the_merchant() {
    let row = |handle: &str, size: &str| format!("{handle},Shirt,10,{handle}-{size},Size:,{size}");
    let rows = [
        row("a", "M"),
        row("a", "L"),
        row("b", "L"),
        row("b", "XL"),
        row("c", "S"),
        row("c", "M"),
        row("c", "L"),
    ];
    let rows: Vec<&str> = rows.iter().map(String::as_str).collect();
    let (_, server) = titled("en", ",Option1 Name,Option1 Value", &rows).await;
    let page = server.read("/v1/products?q=shirt").await;
    let option = &page["facets"]["options"][0];
    let sizes: Vec<&str> = option["values"]
        .as_array()
        .unwrap()
        .iter()
        .map(|value| value["value"].as_str().unwrap())
        .collect();
    assert_eq!(sizes, ["S", "M", "L", "XL"]);
    assert_eq!(option["name"], "Size:");
    assert_eq!(found(&server, &[("option", "Size::S")]).await, ["c"]);
}

#[tokio::test]
async fn searches_are_understood_as_people_type_them() {
    let rows = [
        "c,C for Beginners,30,B-1",
        "cpp,C++ for Beginners,30,B-2",
        "csharp,C# for Beginners,30,B-3",
        "cable,USB-C Cable,9,U-1",
        "oil,Olive Oil 500 ml,9,O-1",
        "mill,Salt & Pepper Mill,25,M-1",
        "lamp,Lamp with Shade,40,L-1",
        "bare-lamp,Bare Lamp,20,L-2",
        "case,iPhone用ケース,12,I-1",
        "poster,The Who,15,P-1",
        "vitamin-a,Vitamin A,8,V-1",
        "vitamin-d,Vitamin D,8,V-2",
    ];
    let (_, server) = titled("en", "", &rows).await;
    let long = format!("lamp with a shade {}", "that is ".repeat(200));
    for (text, expected) in [
        ("C++", &["cpp"][..]),
        ("c#", &["csharp"]),
        ("USB C", &["cable"]),
        ("usb-c cable", &["cable"]),
        ("olive oil 0.5l", &["oil"]),
        ("\"olive oil\"", &["oil"]),
        ("salt&pepper", &["mill"]),
        ("salt and pepper", &["mill"]),
        ("lamp*", &["lamp", "bare-lamp"]),
        ("a lamp with the shade", &["lamp"]),
        (&long, &["lamp"]),
        ("lamp for a shade?", &["lamp"]),
        ("iPhone ケース", &["case"]),
        ("the who", &["poster"]),
        ("vitamin a", &["vitamin-a"]),
        ("vitamin with", &["vitamin-a", "vitamin-d"]),
        ("%", &[]),
    ] {
        let mut found = found(&server, &[("q", text)]).await;
        found.sort();
        let mut expected = expected.to_vec();
        expected.sort_unstable();
        assert_eq!(found, expected, "{text:?}");
    }
}

#[tokio::test]
async fn titles_can_have_another_language_than_the_shop() {
    let rows = [
        "cup,Kaffeetasse,5,A",
        "clock,Küchenuhr,5,B",
        "lamp,Tischlampe,5,C",
        "desk,Desk lamp,5,D",
        "case,Boekenkast,5,E",
        "book,الكتاب الأحمر,5,F",
        "radio,Portable radio,5,G",
        "cupboard,Cupboard,5,H",
        "board,Cutting board,5,I",
        "cover,iPhone15 cover,5,J",
        "rug,Rug 120×180,5,K",
    ];
    let (_database, server) = titled("en", "", &rows).await;
    for (text, expected) in [
        ("Tassen", &["cup"][..]),
        ("Uhr", &["clock"]),
        ("Lampe", &["desk", "lamp"]),
        ("kast", &["case"]),
        ("كتاب", &["book"]),
        ("table", &[]),
        ("boards", &["board"]),
        ("iphone 15", &["cover"]),
        ("120x180", &["rug"]),
    ] {
        assert_eq!(found(&server, &[("q", text)]).await, expected, "{text}");
    }
}

mod nightly {
    use super::*;

    #[tokio::test]
    async fn paging_neither_skips_nor_repeats_products_while_the_catalog_changes() {
        let (database, server) = shop(40).await;
        let folder = tempfile::tempdir().unwrap();
        for sort in [
            "relevance",
            "price_asc",
            "price_desc",
            "title",
            "newest",
            "rating",
        ] {
            let mut seen = Vec::new();
            let mut cursor = String::new();
            for nth in 0.. {
                let page = server
                    .read(&format!("/v1/products?sort={sort}&limit=7{cursor}"))
                    .await;
                seen.extend(
                    page["items"]
                        .as_array()
                        .unwrap()
                        .iter()
                        .map(|item| item["handle"].as_str().unwrap().to_owned()),
                );
                let Some(next) = page["next_cursor"].as_str() else {
                    break;
                };
                cursor = format!("&cursor={next}");
                // A new product appears, and the last seen one goes off sale.
                let file = folder.path().join("change.csv");
                let last = seen.last().unwrap();
                let text = format!(
                    "Handle,Title,Status,Variant SKU,Variant Price\nnew-{sort}-{nth},Lamp 000,active,NEW-{sort}-{nth},1\n{last},Gone,draft,,\n"
                );
                std::fs::write(&file, text).unwrap();
                database.import(&file, &[]);
                let gone = last.clone();
                until("the change", async || {
                    server.get(&format!("/v1/products/{gone}")).await.status == 404
                })
                .await;
                std::fs::write(
                    &file,
                    format!(
                        "Handle,Title,Status,Variant SKU,Variant Price\nnew-{sort}-{nth},Lamp,draft,,\n"
                    ),
                )
                .unwrap();
                database.import(&file, &[]);
            }
            let old: Vec<&String> = seen
                .iter()
                .filter(|handle| !handle.starts_with("new-"))
                .collect();
            let mut unique = old.clone();
            unique.sort();
            unique.dedup();
            assert_eq!(unique.len(), old.len(), "{sort} repeats a product");
            // Put the removed products back for the next order.
            let mut csv = format!("Status,{HEADER}");
            for nth in 0..40 {
                csv += &format!(
                    "active,p{nth:03},Lamp {nth:03},Askja,Home,Color,Moss,SKU-{nth:03},{}\n",
                    10 + nth % 7
                );
            }
            let file = folder.path().join("all.csv");
            std::fs::write(&file, csv).unwrap();
            database.import(&file, &["--archive-missing"]);
            until("all products", async || {
                server.read("/v1/products").await["facets"]["total"] == 40
            })
            .await;
            assert_eq!(unique.len(), 40, "{sort} skipped a product");
        }
    }
}

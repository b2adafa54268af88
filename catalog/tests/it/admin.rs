//! Staff create, change and delete products, and shoppers see it.

use std::time::Duration;

use reqwest::{Method, RequestBuilder, Response, StatusCode};
use serde_json::{Value, json};

use storefront_token::Permission;
use time::{OffsetDateTime, format_description::well_known::Rfc3339};

use super::setup::{Database, KEYS, Server, eventually, fixture, report};

const PRODUCTS: &str = "/admin/v1/products";

struct Staff {
    database: Database,
    server: Server,
}

impl Staff {
    async fn start() -> Self {
        let database = Database::create().await;
        let server = Server::start(&database).await;
        Self { database, server }
    }

    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        self.server
            .http
            .request(method, format!("{}{path}", self.server.base))
            .bearer_auth(KEYS.staff_token(Permission::ALL))
    }

    async fn json(&self, path: &str) -> Value {
        self.request(Method::GET, path)
            .send()
            .await
            .unwrap()
            .json()
            .await
            .unwrap()
    }

    async fn create(&self, product: &Value) -> Response {
        self.request(Method::POST, PRODUCTS)
            .json(product)
            .send()
            .await
            .unwrap()
    }

    async fn patch(&self, product: &Value, version: &Value, patch: &Value) -> Response {
        let path = format!("{PRODUCTS}/{}", product["id"].as_str().unwrap());
        self.request(Method::PATCH, &path)
            .header("if-match", format!("\"{version}\""))
            .json(patch)
            .send()
            .await
            .unwrap()
    }

    /// Waits until shoppers see this price. `None` means that they do not see the product.
    async fn sells(&self, handle: &str, amount: Option<u64>) {
        eventually("the change to reach shoppers", async || {
            let response = self.server.get(&format!("/v1/products/{handle}")).await;
            let product: Value = response.json().await.unwrap();
            (product["variants"][0]["price"]["amount"].as_u64() == amount).then_some(())
        })
        .await;
    }
}

fn lamp() -> Value {
    json!({"title": "Desk Lamp", "variants": {"LAMP": {"price": {"amount": 900, "currency": "USD"}}}})
}

async fn refused(response: Response) -> (u16, String, Value) {
    assert_eq!(
        response.headers()["content-type"],
        "application/problem+json"
    );
    let status = response.status().as_u16();
    let problem = response.json::<Value>().await.unwrap();
    (
        status,
        problem["type"]
            .as_str()
            .unwrap()
            .rsplit('/')
            .next()
            .unwrap()
            .to_owned(),
        problem,
    )
}

#[tokio::test]
async fn a_product_is_created_published_repriced_archived_and_deleted() {
    let staff = Staff::start().await;
    let created = staff.create(&lamp()).await;
    assert_eq!(created.status(), StatusCode::CREATED);
    assert_eq!(created.headers()["etag"].to_str().unwrap(), "\"1\"");
    let location = created.headers()["location"].to_str().unwrap().to_owned();
    let product: Value = created.json().await.unwrap();
    assert_eq!(product["handle"], json!("desk-lamp"));
    assert_eq!(product["state"], json!("draft"));
    assert_eq!(staff.json(&location).await, product);
    staff.sells("desk-lamp", None).await;

    let published: Value = staff
        .patch(&product, &json!(1), &json!({"state": "published"}))
        .await
        .json()
        .await
        .unwrap();
    staff.sells("desk-lamp", Some(900)).await;
    let reprice = json!({"variants": {"LAMP": {"price": {"amount": 1200}}}});
    let repriced: Value = staff
        .patch(&product, &published["version"], &reprice)
        .await
        .json()
        .await
        .unwrap();
    assert_eq!(repriced["version"], json!(3));
    assert_eq!(repriced["title"], json!("Desk Lamp"));
    staff.sells("desk-lamp", Some(1200)).await;
    let archived = staff
        .patch(&product, &json!(3), &json!({"state": "archived"}))
        .await;
    assert_eq!(archived.status(), StatusCode::OK);
    staff.sells("desk-lamp", None).await;

    let delete = |version: &str| {
        staff
            .request(Method::DELETE, &location)
            .header("if-match", version.to_owned())
            .send()
    };
    assert_eq!(
        refused(delete("\"3\"").await.unwrap()).await.1,
        "version-conflict"
    );
    assert_eq!(
        delete("\"4\"").await.unwrap().status(),
        StatusCode::NO_CONTENT
    );
    assert_eq!(refused(delete("\"4\"").await.unwrap()).await.0, 404);
}

#[tokio::test]
async fn a_name_in_other_letters_is_found() {
    let staff = Staff::start().await;
    let mut lamp = lamp();
    lamp["tags"] = json!(["oak, oiled", "Sale"]);
    lamp["category"] = json!("Home > Kitchen");
    let created = staff.create(&lamp).await;
    assert_eq!(created.status(), StatusCode::CREATED);
    let typed = json!({"skus": ["lamp", "LMAP desk", "LAM"], "tags": ["sale", "oak, oiled", "sales"], "categories": ["Kitchen", "Kichen"]});
    let request = staff.request(Method::POST, "/admin/v1/products/names");
    let names: Value = request
        .json(&typed)
        .send()
        .await
        .unwrap()
        .json()
        .await
        .unwrap();
    for (kind, typed, name) in [
        ("skus", "lamp", json!("LAMP")),
        ("skus", "LMAP desk", json!(null)),
        ("tags", "sale", json!("Sale")),
        ("tags", "oak, oiled", json!("oak, oiled")),
        ("tags", "sales", json!(null)),
        ("categories", "Kitchen", json!("home/kitchen")),
        ("categories", "Kichen", json!(null)),
    ] {
        assert_eq!(names[kind][typed]["name"], name, "{typed}: {names}");
    }
    assert_eq!(names["tags"]["sales"]["like"], json!(["Sale"]));
    assert_eq!(names["skus"]["LAM"]["like"], json!(["LAMP"]));
    let tags = staff.request(Method::GET, "/admin/v1/products/tags");
    let tags: Value = tags.send().await.unwrap().json().await.unwrap();
    assert_eq!(tags["items"], json!(["Sale", "oak, oiled"]));
    assert_eq!(names["categories"]["Kichen"]["like"][0], "Home > Kitchen");

    // The same category in other letters is no second one.
    let stool = json!({"title": "Stool", "category": "home >  KITCHEN"});
    let created: Value = staff.create(&stool).await.json().await.unwrap();
    assert_eq!(created["category"], "Home > Kitchen");
}

#[tokio::test]
async fn an_old_product_is_found_by_its_tag_and_by_single_letters() {
    let staff = Staff::start().await;
    let old = json!({"title": "Quince \u{dc}bertopf", "tags": ["Autumn 2019"]});
    assert_eq!(staff.create(&old).await.status(), StatusCode::CREATED);
    let sql = sqlx::PgPool::connect(&staff.database.url).await.unwrap();
    let newer = "insert into product (id, content_hash, content)
        select gen_random_uuid(), '', content || jsonb_build_object('handle', 'pot-' || nth, 'title', 'Pot', 'tags', '[]'::jsonb)
        from product, generate_series(1, 5001) nth";
    sqlx::query(newer).execute(&sql).await.unwrap();

    let request = staff.request(Method::POST, "/admin/v1/products/names");
    let request = request.json(&json!({"tags": ["autumn 2019", "winter"]}));
    let names: Value = request.send().await.unwrap().json().await.unwrap();
    assert_eq!(names["tags"]["autumn 2019"]["name"], "Autumn 2019");
    assert_eq!(names["tags"]["winter"]["name"], Value::Null);
    for (typed, count) in [("Q+%C3%9C", 1), ("qui+%C3%9C", 1), ("q+p", 0)] {
        let found = staff.json(&format!("{PRODUCTS}?q={typed}")).await;
        assert_eq!(found["items"].as_array().unwrap().len(), count, "{typed}");
    }
}

#[tokio::test]
async fn variants_are_found_by_words_and_by_skus() {
    let staff = Staff::start().await;
    let variant = |position: u32, size: &str| json!({"position": position, "options": [size], "price": {"amount": 900, "currency": "USD"}});
    let shirt = json!({
        "title": "Linen Shirt", "options": ["Size"], "images": [{"src": "/images/shirt.jpg"}],
        "variants": {"SHIRT-S": variant(0, "S"), "SHIRT-M": variant(1, "M"), "SHIRT-L": variant(2, "L")},
    });
    for product in [&shirt, &json!({"title": "Linen"}), &lamp()] {
        assert_eq!(staff.create(product).await.status(), StatusCode::CREATED);
    }
    let path = format!("{PRODUCTS}/variants");
    let skus = |page: &Value| -> Vec<String> {
        let items = page["items"].as_array().unwrap().iter();
        items
            .map(|item| item["sku"].as_str().unwrap().to_owned())
            .collect()
    };
    let first = staff.json(&format!("{path}?q=linen&limit=2")).await;
    assert_eq!(skus(&first), ["SHIRT-S", "SHIRT-M"]);
    assert_eq!(first["items"][0]["title"], "Linen Shirt");
    assert_eq!(first["items"][0]["variant"], "S");
    assert_eq!(first["items"][0]["image"]["src"], "/images/shirt.jpg");
    let cursor = first["next_cursor"].as_str().unwrap();
    let rest = staff
        .json(&format!("{path}?q=linen&limit=2&cursor={cursor}"))
        .await;
    assert_eq!(skus(&rest), ["SHIRT-L"]);
    assert_eq!(rest["next_cursor"], Value::Null);
    let all = staff.json(&path).await;
    assert_eq!(skus(&all), ["LAMP", "SHIRT-S", "SHIRT-M", "SHIRT-L"]);
    let named = staff
        .json(&format!("{path}?sku=SHIRT-M&sku=LAMP&sku=NONE"))
        .await;
    assert_eq!(skus(&named), ["LAMP", "SHIRT-M"]);
    assert_eq!(named["items"][0]["variant"], "");
    let wrong = staff.request(Method::GET, &format!("{path}?cursor=x"));
    assert_eq!(wrong.send().await.unwrap().status(), 400);

    // An exact SKU comes before newer products and earlier variants that contain it, on no page twice.
    let old = json!({"title": "Old", "options": ["Size"], "variants": {"CAP-XL": variant(0, "XL"), "CAP-X": variant(1, "X")}});
    let new =
        json!({"title": "New", "options": ["Size"], "variants": {"RED-CAP-X": variant(0, "X")}});
    for product in [&old, &new] {
        assert_eq!(staff.create(product).await.status(), StatusCode::CREATED);
    }
    for (list, field, expected) in [
        (path.as_str(), "sku", &["CAP-X", "CAP-XL", "RED-CAP-X"][..]),
        (PRODUCTS, "title", &["Old", "New"]),
    ] {
        let mut found = Vec::new();
        let mut cursor = Some(String::new());
        while let Some(after) = cursor {
            let page = staff.json(&format!("{list}?q=cap-x&limit=1{after}")).await;
            found.push(page["items"][0][field].clone());
            assert!(found.len() <= expected.len(), "{found:?}");
            let next = page["next_cursor"].as_str();
            cursor = next.map(|next| format!("&cursor={next}"));
        }
        assert_eq!(found, expected);
    }
}

#[tokio::test]
async fn a_repeated_upload_adds_no_second_picture() {
    let staff = Staff::start().await;
    let product: Value = staff.create(&lamp()).await.json().await.unwrap();
    let path = format!("{PRODUCTS}/{}/pictures", product["id"].as_str().unwrap());
    let mut png = std::io::Cursor::new(Vec::new());
    image::DynamicImage::new_rgb8(20, 10)
        .write_to(&mut png, image::ImageFormat::Png)
        .unwrap();
    for _ in 0..2 {
        let upload = staff
            .request(Method::POST, &path)
            .header("content-type", "image/png")
            .body(png.get_ref().clone());
        let answer = upload.send().await.unwrap();
        assert_eq!(answer.status(), StatusCode::CREATED);
        let product: Value = answer.json().await.unwrap();
        assert_eq!(product["images"].as_array().unwrap().len(), 1);
    }
}

#[tokio::test]
async fn a_scheduled_product_appears_everywhere_at_its_time() {
    let staff = Staff::start().await;
    let elsewhere = Server::start(&staff.database).await;
    let mut lamp = lamp();
    lamp["state"] = json!("scheduled");
    assert_eq!(
        refused(staff.create(&lamp).await).await.2["invalid_params"][0]["name"],
        "publish_at"
    );
    lamp["publish_at"] = json!(
        (OffsetDateTime::now_utc() + Duration::from_secs(5))
            .format(&Rfc3339)
            .unwrap()
    );
    let product: Value = staff.create(&lamp).await.json().await.unwrap();
    // For an export, it is a draft. The import changes the price, and keeps the time.
    let file = tempfile::NamedTempFile::with_suffix(".csv").unwrap();
    std::fs::write(
        &file,
        "Handle,Title,Status,Variant SKU,Variant Price\ndesk-lamp,Desk Lamp,draft,LAMP,10\n",
    )
    .unwrap();
    assert_eq!(
        report(&staff.database.import(file.path(), &[]))["changed"],
        1
    );
    assert_eq!(
        staff.json(&format!("{PRODUCTS}?state=scheduled")).await["items"][0]["id"],
        product["id"]
    );
    let hidden = elsewhere.get("/v1/products/desk-lamp").await;
    // Edges drop the cached 404 when any product appears.
    assert_eq!(hidden.status().as_u16(), 404);
    assert_eq!(
        hidden.headers()["surrogate-key"].to_str().unwrap(),
        "listing"
    );
    assert_eq!(
        staff.server.json("/internal/v1/sitemaps/0").await["products"],
        json!([])
    );

    staff.sells("desk-lamp", Some(1_000)).await;
    let found = async || {
        (elsewhere.json("/v1/products?q=lamp").await["items"][0]["id"] == product["id"])
            .then_some(())
    };
    eventually("the product in the other region", found).await;
    assert_eq!(
        staff.server.json("/internal/v1/sitemaps/0").await["products"][0]["handle"],
        "desk-lamp"
    );
    let log = staff
        .json(&format!(
            "/admin/v1/audit?object=product:{}",
            product["id"].as_str().unwrap()
        ))
        .await;
    assert_eq!(log["items"][0]["actor"]["kind"], "system");
}

#[tokio::test]
async fn many_products_are_changed_at_once_and_each_refusal_has_a_reason() {
    let staff = Staff::start().await;
    let lamp: Value = staff.create(&lamp()).await.json().await.unwrap();
    let gift: Value = staff
        .create(&json!({"title": "Gift", "tags": ["new"]}))
        .await
        .json()
        .await
        .unwrap();
    let batch = async |action: &str, tags: &[&str]| {
        let body = json!({"action": action, "items": [{"id": gift["id"]}, {"id": lamp["id"]}], "values": {"tags": tags}});
        staff
            .request(Method::POST, &format!("{PRODUCTS}/batch"))
            .json(&body)
            .send()
            .await
            .unwrap()
    };
    assert_eq!(
        batch("tag", &["sale", "new"]).await.status(),
        StatusCode::OK
    );
    let tagged = staff
        .json(&format!("{PRODUCTS}/{}", gift["id"].as_str().unwrap()))
        .await;
    assert_eq!(tagged["tags"], json!(["new", "sale"]));
    let (status, _, problem) = refused(batch("publish", &[]).await).await;
    let reason = "1 of 2 products were not changed. Gift: state: a published product needs a variant with a price";
    assert_eq!(status, 400);
    assert_eq!(problem["detail"], json!(reason));
    assert_eq!(problem["outcomes"][1]["status"], json!(200));
    staff.sells("desk-lamp", Some(900)).await;
}

#[tokio::test]
async fn nobody_overwrites_a_change_that_they_have_not_seen() {
    let staff = Staff::start().await;
    let product: Value = staff.create(&lamp()).await.json().await.unwrap();
    let path = format!("{PRODUCTS}/{}", product["id"].as_str().unwrap());
    let without = staff
        .request(Method::PATCH, &path)
        .json(&json!({"title": "A"}))
        .send()
        .await
        .unwrap();
    assert_eq!(refused(without).await.1, "missing-version");
    let first = json!(1);
    let ada = json!({"title": "Ada"});
    let bob = json!({"title": "Bob"});
    let (ada, bob) = tokio::join!(
        staff.patch(&product, &first, &ada),
        staff.patch(&product, &first, &bob)
    );
    let (won, lost) = if ada.status() == StatusCode::OK {
        (ada, bob)
    } else {
        (bob, ada)
    };
    assert_eq!(won.status(), StatusCode::OK);
    let (status, kind, problem) = refused(lost).await;
    assert_eq!(status, 412);
    assert_eq!(kind.as_str(), "version-conflict");
    assert_eq!(problem["version"], json!(2));
    assert_eq!(
        staff.json(&path).await["title"],
        won.json::<Value>().await.unwrap()["title"]
    );
}

#[tokio::test]
async fn staff_see_who_changed_a_product_and_what_they_missed() {
    let staff = Staff::start().await;
    let product: Value = staff.create(&lamp()).await.json().await.unwrap();
    let id = product["id"].as_str().unwrap();
    let reprice = json!({"title": "Lamp", "variants": {"LAMP": {"price": {"amount": 1200}}}});
    assert_eq!(
        staff.patch(&product, &json!(1), &reprice).await.status(),
        StatusCode::OK
    );
    let (status, _, conflict) = refused(
        staff
            .patch(&product, &json!(1), &json!({"title": "Light"}))
            .await,
    )
    .await;
    let missed = conflict["changes"].as_array().unwrap().iter();
    let mut missed: Vec<_> = missed
        .map(|change| {
            (
                change["field"].as_str().unwrap(),
                &change["from"],
                &change["to"],
            )
        })
        .collect();
    missed.sort_unstable_by_key(|(field, ..)| *field);
    let expected = [
        ("title", &json!("Desk Lamp"), &json!("Lamp")),
        ("variants.LAMP.price.amount", &json!(900), &json!(1200)),
    ];
    assert_eq!(status, 412);
    assert_eq!(conflict["version"], json!(2));
    assert_eq!(missed[..], expected[..]);

    let log = staff
        .json(&format!("/admin/v1/audit?object=product:{id}"))
        .await;
    let entries = log["items"].as_array().unwrap().iter();
    let entries: Vec<_> = entries
        .map(|entry| (entry["action"].as_str().unwrap(), &entry["version"]))
        .collect();
    assert_eq!(entries, [("change", &json!(2)), ("create", &json!(1))]);

    // The entry of an import names no product, so the log lacks a change after one.
    let file = tempfile::NamedTempFile::with_suffix(".csv").unwrap();
    std::fs::write(
        &file,
        "Handle,Title,Variant SKU,Variant Price\ndesk-lamp,Imported,LAMP,10\n",
    )
    .unwrap();
    assert_eq!(
        report(&staff.database.import(file.path(), &[]))["changed"],
        1
    );
    let (_, _, conflict) = refused(
        staff
            .patch(&product, &json!(2), &json!({"title": "Light"}))
            .await,
    )
    .await;
    assert_eq!(conflict["version"], json!(3));
    assert_eq!(conflict.get("changes"), None);
}

#[tokio::test]
async fn wrong_input_and_values_of_other_products_are_named() {
    let staff = Staff::start().await;
    let names = |problem: &Value| {
        let params = problem["invalid_params"].as_array().unwrap().iter();
        params
            .map(|param| param["name"].as_str().unwrap().to_owned())
            .collect::<Vec<_>>()
    };
    let (status, _, problem) = refused(
        staff
            .create(&json!({"title": 3, "price": 1, "state": "open"}))
            .await,
    )
    .await;
    assert_eq!(status, 400, "{problem}");
    assert_eq!(names(&problem).len(), 3, "{problem}");
    let (status, _, problem) = refused(
        staff
            .create(&json!({"title": "A", "variants": {"B": null}}))
            .await,
    )
    .await;
    assert_eq!(status, 400);
    assert_eq!(names(&problem), vec!["variants.B".to_owned()]);
    let mut on_sale = lamp();
    on_sale["state"] = json!("published");
    let first: Value = staff.create(&on_sale).await.json().await.unwrap();
    let (status, kind, problem) = refused(staff.create(&on_sale).await).await;
    assert_eq!(status, 409);
    assert_eq!(kind.as_str(), "already-taken");
    assert_eq!(names(&problem), vec!["handle".to_owned()]);
    on_sale["handle"] = json!("other");
    assert_eq!(
        names(&refused(staff.create(&on_sale).await).await.2),
        ["variants.LAMP"]
    );
    assert_eq!(
        staff.json(PRODUCTS).await["items"]
            .as_array()
            .unwrap()
            .len(),
        1,
        "a refused product was stored"
    );
    let emptied = staff
        .patch(&first, &json!(1), &json!({"variants": {"LAMP": null}}))
        .await;
    assert_eq!(names(&refused(emptied).await.2), ["state"]);
    let stranger = staff
        .server
        .http
        .get(format!("{}{PRODUCTS}", staff.server.base))
        .send()
        .await
        .unwrap();
    assert_eq!(refused(stranger).await.0, 401);
}

#[tokio::test]
async fn prices_say_what_discounts_taxes_and_shipping_need() {
    let staff = Staff::start().await;
    let folder = tempfile::tempdir().unwrap();
    let import = |title: &str| {
        let file = folder.path().join("export.csv");
        let header = "Handle,Title,Type,Tags,Variant SKU,Variant Price,Variant Grams,Variant Taxable,Variant Tax Code";
        std::fs::write(
            &file,
            format!("{header}\nnovel,{title},Books > Novels,new,NOVEL,12,340,true,books\n"),
        )
        .unwrap();
        report(&staff.database.import(&file, &[]))
    };
    let quoted = async |title: &str, attributes: Value| {
        eventually("the attributes to reach the prices", async || {
            let request = staff
                .server
                .http
                .post(format!("{}/v1/prices", staff.server.base))
                .json(&json!({"skus": ["NOVEL"]}));
            let prices: Value = request.send().await.unwrap().json().await.unwrap();
            let quote = &prices["quotes"][0];
            (quote["title"] == title && quote["attributes"] == attributes).then_some(())
        })
        .await;
    };
    let attributes = |tax_category: &str, weight_g: u32, discountable: bool| {
        json!({"tax_category": tax_category, "weight_g": weight_g, "collections": ["books", "books/novels"], "tags": ["new"],
            "discountable": discountable})
    };
    import("Novel");
    quoted("Novel", attributes("books", 340, true)).await;
    let novel = &staff.json(PRODUCTS).await["items"][0];
    let patch = json!({"tax_category": "exempt", "discountable": false, "variants": {"NOVEL": {"weight_g": 360}}});
    assert_eq!(
        staff.patch(novel, &json!(1), &patch).await.status(),
        StatusCode::OK
    );
    quoted("Novel", attributes("exempt", 360, false)).await;
    // Exports do not say whether a product is discountable, so an import keeps it.
    assert_eq!(import("A Novel")["changed"], 1);
    quoted("A Novel", attributes("books", 340, false)).await;
}

#[tokio::test]
async fn staff_find_imported_products_and_the_next_import_wins_over_their_changes() {
    let staff = Staff::start().await;
    report(&staff.database.import(fixture(), &[]));
    let first = staff.json(&format!("{PRODUCTS}?limit=2")).await;
    let rest = staff
        .json(&format!(
            "{PRODUCTS}?limit=2&cursor={}",
            first["next_cursor"].as_str().unwrap()
        ))
        .await;
    assert_eq!(first["items"].as_array().unwrap().len(), 2);
    assert_eq!(rest["items"].as_array().unwrap().len(), 1);
    assert_eq!(rest["next_cursor"], Value::Null);
    assert_eq!(
        staff.json(&format!("{PRODUCTS}?state=draft")).await["items"],
        json!([])
    );
    for (query, name) in [
        ("limit=201", "limit"),
        ("cursor=x", "cursor"),
        ("state=open", "state"),
        ("q=%00", "q"),
        ("page=2", "page"),
    ] {
        let response = staff
            .request(Method::GET, &format!("{PRODUCTS}?{query}"))
            .send()
            .await
            .unwrap();
        assert_eq!(refused(response).await.2["invalid_params"][0]["name"], name);
    }
    for (q, handles) in [
        ("1%20lam", &["lamp"][..]),
        ("halden", &["varsity-top", "ocean-shirt"]),
        ("amp", &[]),
        ("%27", &[]),
    ] {
        let found = staff.json(&format!("{PRODUCTS}?q={q}")).await;
        assert_eq!(
            found["items"]
                .as_array()
                .unwrap()
                .iter()
                .map(|item| &item["handle"])
                .collect::<Vec<_>>(),
            handles,
            "{q}"
        );
    }
    let found = staff
        .json(&format!("{PRODUCTS}?q=lamp-1&state=published"))
        .await;
    let lamp = &found["items"][0];
    assert_eq!(lamp["handle"], "lamp");
    // Saving a product unchanged does not make the import write it again.
    staff.patch(lamp, &lamp["version"], &json!({})).await;
    assert_eq!(
        report(&staff.database.import(fixture(), &[]))["unchanged"],
        3
    );
    let renamed: Value = staff
        .patch(lamp, &json!(2), &json!({"title": "Other"}))
        .await
        .json()
        .await
        .unwrap();
    assert_eq!(report(&staff.database.import(fixture(), &[]))["changed"], 1);
    let now = staff
        .json(&format!("{PRODUCTS}/{}", renamed["id"].as_str().unwrap()))
        .await;
    assert_eq!(now["title"], json!("Lamp"));
    assert_eq!(now["version"], json!(4));
}

#[tokio::test]
async fn staff_name_sort_and_move_categories_with_their_products() {
    let staff = Staff::start().await;
    let path = "/admin/v1/categories";
    report(&staff.database.import(fixture(), &[]));
    let created = staff
        .request(Method::POST, path)
        .json(&json!({"path": "Garden>Hoses"}))
        .send()
        .await
        .unwrap();
    assert_eq!(
        created.json::<Value>().await.unwrap()["slug"],
        "garden/hoses"
    );
    let patch = async |category: &str, version: &str, patch: Value| {
        let list = staff.json(path).await;
        let found = list["items"]
            .as_array()
            .unwrap()
            .iter()
            .find(|item| item["path"] == category)
            .unwrap();
        let request = staff.request(
            Method::PATCH,
            &format!("{path}/{}", found["id"].as_str().unwrap()),
        );
        request
            .header("if-match", version)
            .json(&patch)
            .send()
            .await
            .unwrap()
            .status()
            .as_u16()
    };
    assert_eq!(
        patch(
            "Home > Lighting",
            "\"0\"",
            json!({"names": {"de": "Leuchten"}, "position": -1})
        )
        .await,
        200
    );
    assert_eq!(patch("Home", "\"0\"", json!({"position": 1})).await, 412);
    assert_eq!(
        patch("Home", "\"1\"", json!({"path": "Garden > Indoors"})).await,
        200
    );
    let is_first = async || {
        (staff.server.json("/v1/categories").await[0]["slug"] == "garden/indoors/lighting")
            .then_some(())
    };
    eventually("the category in the shop", is_first).await;
    assert_eq!(
        staff.server.json("/v1/products/lamp").await["category"],
        "Garden > Indoors > Lighting"
    );
    assert_eq!(
        staff.server.json("/v1/shop").await["categories"]["garden/indoors/lighting"]["de"],
        "Leuchten"
    );
    // The pages of the shop lead from the former address to the current one.
    assert_eq!(
        staff.server.json("/v1/shop").await["moved_categories"]["home"],
        "garden/indoors"
    );
    let list = staff.json(path).await;
    let paths: Vec<_> = list["items"].as_array().unwrap()[3..]
        .iter()
        .map(|item| item["path"].as_str().unwrap())
        .collect();
    assert_eq!(
        paths,
        [
            "Garden",
            "Garden > Hoses",
            "Garden > Indoors",
            "Garden > Indoors > Lighting"
        ]
    );
    // The file still names the old category.
    assert_eq!(
        report(&staff.database.import(fixture(), &[]))["unchanged"],
        3
    );
}

#[tokio::test]
async fn a_category_keeps_its_names_and_position_under_a_new_address() {
    let database = Database::create().await;
    let folder = tempfile::tempdir().unwrap();
    let products = folder.path().join("products.csv");
    let rows = "Handle,Title,Type,Variant SKU,Variant Price\nscope,Scope,R&D,SCOPE,90\n";
    std::fs::write(&products, rows).unwrap();
    database.import(&products, &[]);
    let shop = folder.path().join("shop.json");
    let settings = json!({"categories": {"r-d": {"de": "Labor"}}, "category_order": {"r-d": 3}});
    std::fs::write(&shop, settings.to_string()).unwrap();
    database.set_shop(&shop);
    // The first released version stored them.
    let sql = sqlx::PgPool::connect(&database.url).await.unwrap();
    sqlx::query("update search_setting set has_current_addresses = false")
        .execute(&sql)
        .await
        .unwrap();
    let server = Server::start(&database).await;
    let shop = eventually("the new address", async || {
        let shop = server.json("/v1/shop").await;
        (shop["categories"]["r-and-d"]["de"] == "Labor").then_some(shop)
    });
    assert_eq!(shop.await["category_order"]["r-and-d"], 3);
}

#[tokio::test]
async fn the_merchant_chooses_name_pages_and_the_currency_of_each_language() {
    let staff = Staff::start().await;
    let mut lamp = lamp();
    lamp["state"] = "published".into();
    lamp["variants"]["LAMP"]["prices"] = json!({"EUR": 850});
    assert_eq!(staff.create(&lamp).await.status(), 201);
    staff.sells("desk-lamp", Some(900)).await;
    let patch = async |version: &str, patch: Value| {
        staff
            .request(Method::PATCH, "/admin/v1/shop")
            .header("if-match", version)
            .json(&patch)
            .send()
            .await
            .unwrap()
    };
    let terms =
        json!({"title": {"en": "Terms"}, "text": {"en": "<p>Fair<script>x()</script></p>"}});
    let changed = patch(
        "\"0\"",
        json!({"name": "The Shed", "currencies": {"de": "EUR"}, "pages": {"terms": terms}}),
    )
    .await;
    assert_eq!(changed.status().as_u16(), 200);
    assert_eq!(changed.headers()["etag"].to_str().unwrap(), "\"1\"");
    assert_eq!(patch("\"0\"", json!({"name": "Late"})).await.status(), 412);
    let (status, kind, problem) = refused(patch("\"1\"", json!({"color": "red"})).await).await;
    assert_eq!(status, 400);
    assert_eq!(kind.as_str(), "invalid-request");
    assert_eq!(problem["invalid_params"][0]["name"], json!("color"));
    let shop = eventually("the new name", async || {
        Some(staff.server.json("/v1/shop").await).filter(|shop| shop["name"] == "The Shed")
    });
    assert_eq!(shop.await["pages"]["terms"]["text"]["en"], "<p>Fair</p>");
    let price = async |path: &str| {
        let found = staff.server.json(path).await;
        found
            .pointer("/variants/0/price")
            .or_else(|| found.pointer("/items/0/price"))
            .cloned()
            .unwrap_or_default()
    };
    let euros = json!({"amount": 850, "currency": "EUR"});
    for path in [
        "/v1/products/desk-lamp?language=de",
        "/v1/products?language=de",
        "/v1/products?q=lamp&language=de",
    ] {
        assert_eq!(price(path).await, euros, "{path}");
    }
    assert_eq!(
        price("/v1/products?language=en").await,
        json!({"amount": 900, "currency": "USD"})
    );
    let request = staff
        .server
        .http
        .post(format!("{}/v1/prices", staff.server.base))
        .json(&json!({"skus": ["LAMP"]}));
    let quotes: Value = request.send().await.unwrap().json().await.unwrap();
    assert_eq!(quotes["quotes"][0]["other_prices"], json!([euros]));
    let sitemap = staff.server.json("/internal/v1/sitemaps/0").await;
    assert_eq!(sitemap["parts"], json!(1));
    assert_eq!(sitemap["products"][0]["handle"], json!("desk-lamp"));
}

#[tokio::test]
async fn the_merchant_shows_a_picture_on_the_home_page() {
    let staff = Staff::start().await;
    staff.database.import(fixture(), &[]);
    let mut png = std::io::Cursor::new(Vec::new());
    image::DynamicImage::new_rgb8(40, 20)
        .write_to(&mut png, image::ImageFormat::Png)
        .unwrap();
    let upload = staff.request(Method::POST, "/admin/v1/shop/pictures");
    let stored = upload.body(png.into_inner()).send().await.unwrap();
    assert_eq!(stored.status().as_u16(), 201);
    let stored: Value = stored.json().await.unwrap();
    let src = stored["src"].as_str().unwrap();
    assert_eq!(staff.server.get(src).await.status().as_u16(), 200);
    let block = json!({"kind": "collage", "parts": [{"image": src}]});
    let change = staff
        .request(Method::PATCH, "/admin/v1/shop")
        .header("if-match", "\"0\"")
        .json(&json!({"blocks": [block], "newsletter_in_footer": true}));
    assert_eq!(change.send().await.unwrap().status().as_u16(), 200);
    let shop = eventually("the block", async || {
        let shop = staff.server.json("/v1/shop").await;
        (shop["newsletter_in_footer"] == true).then_some(shop)
    });
    assert_eq!(shop.await["blocks"][0]["parts"][0]["image"], src);
}

#[tokio::test]
async fn deep_html_is_refused_at_every_entrance() {
    let staff = Staff::start().await;
    let deep = "<div></span>".repeat(600);
    let product = json!({"title": "Lamp", "description": deep, "translations": {"de": {"description": deep}}});
    let (_, _, problem) = refused(staff.create(&product).await).await;
    assert_eq!(problem["invalid_params"][0]["name"], "description");
    assert_eq!(
        problem["invalid_params"][1]["name"],
        "translations.de.description"
    );

    let shop = staff
        .request(Method::GET, "/admin/v1/shop")
        .send()
        .await
        .unwrap();
    let pages = json!({"pages": {"terms": {"title": {"en": "Terms"}, "text": {"en": deep}}}});
    let change = staff
        .request(Method::PATCH, "/admin/v1/shop")
        .header("if-match", &shop.headers()["etag"]);
    let (_, _, problem) = refused(change.json(&pages).send().await.unwrap()).await;
    assert_eq!(problem["invalid_params"][0]["name"], "pages.terms.text.en");

    let file = tempfile::NamedTempFile::new().unwrap();
    let rows =
        format!("Handle,Title,Body (HTML),Price\na,A,{deep},5\nb,B{deep},,5\nc,C,<p>Fine,5\n");
    std::fs::write(&file, rows).unwrap();
    let report = report(&staff.database.import(file.path(), &[]));
    assert_eq!(report["new"], 1, "{report}");
    assert_eq!(report["refused"][0]["column"], "Body (HTML)");
    assert!(report["refused"][0].to_string().contains("close its tags"));
    assert_eq!(report["refused"][1]["column"], "Title");
}

//! A merchant moves customers and past orders from Shopify.

use deploy_api::ProcessKind;
use serde_json::json;
use storefront_token::{
    Permission::{self, Customers, Import, Orders, Sales},
    testing::staff_token,
};
use test_support::{Staff, until};
use uuid::Uuid;

use crate::{
    forms::{assert_has, with_session},
    mailbox::inbox,
    running::Running,
    sign_in::sign_in_as,
    staff::Dashboard,
    stores::sql,
};

const CUSTOMERS: &str = include_str!("../../../../../shopify/fixtures/customers.csv");
const ORDERS: &str = include_str!("../../../../../shopify/fixtures/orders.csv");

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn customers_find_their_address_and_their_orders_until_they_are_erased() {
    let running = Running::shared().await;
    let dashboard = Dashboard::open(&running).await;
    // Other tests share the shop.
    let tag = Uuid::new_v4().simple().to_string();
    let domain = format!("{tag}.example.org");
    let own = |export: &str| {
        let export = export.replace("@Example.org", "@example.org");
        let export = export.replace("@example.org", &format!("@{domain}"));
        export.replace("\n#", &format!("\n#{tag}-"))
    };
    let import = async |target: &str, export: &str, typed: &[(&str, &str)]| {
        let (page, _) = dashboard.preview_export(target, &own(export)).await;
        dashboard.apply_export(&page, typed).await
    };
    let zoe = format!("zoe@{domain}");
    let number = format!("#{tag}-1001");

    let form = "/customers/import";
    let wrong = dashboard.send_file(form, form, ("export.csv", "text/csv"), ORDERS.as_bytes());
    assert_has(&wrong.await.text, &["choose the customer export"]);
    let (page, preview) = dashboard.preview_export(form, &own(CUSTOMERS)).await;
    assert_has(&preview, &["Default Address City", "Tax Exempt, Tags"]);
    let account = format!("select account_id from contact where address = '{zoe}'");
    assert_eq!(sql(&running, "accounts", &account), "");
    assert_has(&dashboard.page(form).await, &["export.csv", "Preview"]);
    let proof = [("has_consent_proof:flag", "true")];
    assert_has(
        &dashboard.apply_export(&page, &proof).await,
        &["customers imported"],
    );
    until("the subscriber", async || {
        dashboard.page("/newsletter.csv").await.contains(&zoe)
    })
    .await;

    let misaddressed = ORDERS.replace("Zoe@", "somebody@");
    let report = import("/imported-orders/import", &misaddressed, &[]).await;
    assert_has(
        &report,
        &["3 orders imported", "Lineitem price", "is not a number"],
    );
    let report = import("/imported-orders/import", ORDERS, &[]).await;
    assert_has(&report, &["0 orders imported", "Corrected</dt><dd>1<"]);
    let mailbox = running.client(ProcessKind::Mailbox);
    assert_eq!(json!(inbox(&mailbox, &zoe).await), json!([]));
    let live = dashboard.page(&format!("/admin/v1/orders?q={zoe}")).await;
    assert_has(&live, &["\"items\":[]"]);

    for search in [
        format!("/search?q={tag}-1001"),
        format!("/orders?q=%23{tag}-1001"),
        format!("/orders/imported?q=ZOE@{domain}"),
    ] {
        assert_has(&dashboard.page(&search).await, &[&number, "$64.50"]);
    }
    let account = sql(&running, "accounts", &account);
    let customer = dashboard.page(&format!("/customers/{account}")).await;
    assert_has(&customer, &["1 Harbor St", &number]);
    let (_, link) = customer.split_once("href=\"/orders/imported/").unwrap();
    let order = format!("/orders/imported/{}", link.split('"').next().unwrap());
    assert_has(
        &dashboard.page(&order).await,
        &["Mug &lt;b&gt;", "Harbor", &zoe],
    );

    let browser = with_session(&sign_in_as(&running, &zoe).await);
    assert_has(
        &browser.get("/account/addresses").await.text,
        &["1 Harbor St"],
    );
    for path in ["/account", "/orders", "/account/data"] {
        let page = browser.get(path).await.text;
        assert_has(&page, &[&number, "House Blend", "02134"]);
        assert!(!page.contains("Filter papers"), "{page}");
    }
    let export = format!("/admin/v1/customers/{account}/export");
    assert_has(&dashboard.page(&export).await, &[&number]);

    let orders = running.address(ProcessKind::Orders);
    let keys = running.keys("staff");
    let roles: [(&[Permission], u16); 4] = [
        (&[Orders, Sales, Customers], 200),
        (&[Orders, Sales, Import], 403),
        (&[Orders, Customers], 403),
        (&[Sales, Customers], 403),
    ];
    for (role, status) in roles {
        let request = Staff::new(&orders, staff_token(&keys, role)).get("imported-orders");
        assert_eq!(request.await.status, status, "{role:?}");
    }

    browser.form("/account/delete", [("sure", "1")]).await;
    until("the erasure", async || {
        let page = dashboard.page(&order).await;
        page.contains("Personal data erased")
    })
    .await;
    import("/imported-orders/import", ORDERS, &[]).await;
    let erased = dashboard
        .page(&format!("/admin/v1/imported-orders?q={tag}-1001"))
        .await;
    assert_has(&erased, &[&number]);
    for personal in ["Adler", "Harbor", &zoe] {
        assert!(!erased.contains(personal), "{erased}");
    }
}

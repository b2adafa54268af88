//! A merchant's day in Chromium: a new product, its sale, the parcel and a return. A packer sees
//! less.

use std::fs;

use chaos::{
    check::{Outcome, Verdict},
    report,
    run::Run,
};
use deploy_api::ProcessKind;
use serde_json::json;
use test_support::Page;

use crate::{
    accessibility::check,
    running::Running,
    screenshots,
    sign_in::{owner_link, sign_in_with_chromium},
};

/// Types into fields, and clicks a button.
pub(super) fn submit(page: &mut Page, fields: &[(&str, &str)], button: &str) {
    for (field, text) in fields {
        let typed = format!(
            "(() => {{const field = document.querySelector({field:?}); field.value = {text:?};
                field.dispatchEvent(new Event('input', {{bubbles: true}})); return true}})()"
        );
        assert_eq!(
            page.run(&typed),
            true,
            "no {field} on {}",
            page.run("location.href")
        );
    }
    // The click may remove the button.
    let click =
        format!("((button) => (button?.click(), !!button))(document.querySelector({button:?}))");
    assert_eq!(page.run(&click), true, "{button}");
}

fn end_the_delay(page: &mut Page) {
    page.wait_for("[data-work]");
    submit(page, &[], "form[action$='/start'] button");
}

fn add_image(page: &mut Page) {
    let image = "new Promise((done) => {const canvas = document.createElement('canvas'); canvas.width = canvas.height = 400;
        canvas.getContext('2d').fillRect(50, 50, 300, 300);
        canvas.toBlob((blob) => {const files = new DataTransfer(); files.items.add(new File([blob], 'ladder.png', {type: 'image/png'}));
            const input = document.querySelector('#drop input'); input.files = files.files; input.dispatchEvent(new Event('change')); done(true)})})";
    assert_eq!(page.run(image), true);
    page.wait(
        "the picture",
        "!!document.querySelector('[data-picture] img')?.naturalWidth",
    );
}

fn print_packing_slips(page: &mut Page, dashboard: &str) {
    page.visit(&format!("{dashboard}/orders"));
    page.wait_for("#list .pick input");
    // The button opens another tab, which the test does not see. The shop has one order, so the
    // test selects it twice.
    page.run(
        "(() => {const form = document.querySelector('#list'), order = form.querySelector('.pick input'); order.checked = true;
            const selected = `${new URLSearchParams(new FormData(form))}&items=${order.value}`;
            location.assign(`${form.querySelector('[formtarget]').formAction}?${selected}`)})()",
    );
    let slips = "[...document.querySelectorAll('.slip')].filter((slip) => slip.innerText.includes('LADDER')).length == 2";
    page.wait("a packing slip for each order", slips);
}

fn import_products_with_their_stock(page: &mut Page, dashboard: &str) {
    page.visit(&format!("{dashboard}/products/import"));
    page.wait_for("#file");
    let choose =
        "(() => {const rows = ['Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Qty,Variant Price',
            'stool,Stool,Title,Default Title,STOOL,6,30'];
        const files = new DataTransfer(); files.items.add(new File([rows.join('\\n')], 'products.csv', {type: 'text/csv'}));
        document.querySelector('#file').files = files.files; return true})()";
    assert_eq!(page.run(choose), true);
    submit(page, &[], "form[data-plain] .primary");
    page.wait_for("form[action$=apply]");
    submit(page, &[], "form[action$=apply] .primary");
    page.wait_for("form[action$=stock]");
    check(page);
    submit(
        page,
        &[("#location", "eu-1")],
        "form[action$=stock] .primary",
    );
    page.wait("the stock", "location.search.includes('done=counted')");
    page.visit(&format!("{dashboard}/settings/changes"));
    page.wait(
        "the import in the log",
        "document.querySelector('#product-log')?.closest('section').innerText.includes('imported products')",
    );
    page.visit(&format!("{dashboard}/stock/STOOL"));
    page.wait("the units", "[...document.querySelectorAll('td[data-label=Available]')].some((cell) => cell.innerText == '6')");
}

fn see_regions_and_the_last_drill(page: &mut Page, dashboard: &str) {
    let folder = deploy::target_directory().join("chaos/seen-in-the-dashboard");
    let checks = vec![Verdict::new(
        "no_oversell",
        Outcome::Pass,
        String::new(),
        Vec::new(),
    )];
    let run = Run {
        name: "leader-loss".to_owned(),
        began_at: "2026-12-21T12:00:00Z".to_owned(),
        checks,
        ..Run::default()
    };
    fs::create_dir_all(&folder).unwrap();
    fs::write(folder.join("run.json"), serde_json::to_vec(&run).unwrap()).unwrap();
    fs::write(folder.join("report.html"), report::html(&run).unwrap()).unwrap();
    page.visit(&format!("{dashboard}/operations"));
    page.wait_for("a[href$=seen-in-the-dashboard]");
    check(page);
    let seen = page.run("document.querySelector('main').innerText");
    assert!(
        ["Leader", "up to date", "Passed"]
            .iter()
            .all(|part| seen.as_str().unwrap().contains(part)),
        "{seen}"
    );
    assert_eq!(
        page.run("Number(document.querySelector('.stats dd').innerText) > 0"),
        true,
        "no edge counted the checkout"
    );
    page.run("document.querySelector('a[href$=seen-in-the-dashboard]').click()");
    page.wait(
        "the report",
        "location.pathname.startsWith('/operations/drills/') && document.body.innerText.includes('leader-loss')",
    );
    fs::remove_dir_all(&folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_merchant_adds_a_product_sells_it_ships_it_and_takes_back_half() {
    let running = Running::start(deploy::Spec::read(None).unwrap()).await;
    let [dashboard, shop] =
        [ProcessKind::Admin, ProcessKind::Edge].map(|kind| running.on_localhost(kind));
    let mut page = Page::open();
    let accept = |page: &mut Page, link: &str| {
        page.visit(link);
        page.click("[data-secret]");
        page.wait_for_path("/");
    };
    accept(&mut page, &owner_link(&running, &dashboard));
    check(&mut page);

    page.visit(&format!("{dashboard}/products/new"));
    page.wait_for("#sku");
    submit(
        &mut page,
        &[
            ("#title", "Tall Ladder"),
            ("#sku", "LADDER"),
            ("#price", "80"),
        ],
        "main form .primary",
    );
    page.wait_for("#drop");
    add_image(&mut page);
    page.wait("the page", "document.readyState == 'complete'");
    submit(&mut page, &[], "[name=state][value=published]");
    page.run("document.querySelector('#product').requestSubmit()");
    page.wait_loaded("document.querySelector('.head .badge')?.innerText == 'Published'");
    check(&mut page);
    screenshots::take(&mut page, "products");
    page.visit(&format!("{dashboard}/stock"));
    page.wait_for("#units");
    submit(
        &mut page,
        &[("#sku", "LADDER"), ("#location", "eu-1"), ("#units", "5")],
        "main form .primary",
    );
    page.wait("the receipt", "location.search.includes('done=received')");
    screenshots::take(&mut page, "stock");

    page.visit(&format!("{shop}/products?q=ladder"));
    page.wait(
        "the product in the search",
        "document.body.innerText.includes('Tall Ladder') || (setTimeout(() => location.reload(), 300), false)",
    );
    page.visit(&format!("{shop}/products/tall-ladder"));
    page.wait_for(".buy button:not([disabled])");
    page.run("document.querySelector('.buy [name=quantity]') && (document.querySelector('.buy [name=quantity]').value = 2)");
    submit(&mut page, &[], ".buy button");
    page.wait(
        "the cart",
        "document.cookie.includes('items=') || location.pathname == '/cart'",
    );
    page.visit(&format!("{shop}/checkout"));
    page.wait_for("#sum .button");
    let typed = [
        ("[name=contact]", "ada@example.com"),
        ("[name=name]", "Ada Moreno"),
        ("[name=line1]", "1 Main St"),
        ("[name=city]", "Berlin"),
        ("[name=postal_code]", "10115"),
    ];
    submit(&mut page, &typed, "main");
    page.run(
        "(() => {const country = document.querySelector('[name=country]'); country.value = 'DE';
            country.dispatchEvent(new Event('change', {bubbles: true}))})()",
    );
    page.wait(
        "the form of German addresses",
        "/Postal[^]*City/.test(document.querySelector('#address').innerText)",
    );
    submit(&mut page, &[], "#sum .button");
    page.wait_loaded("location.pathname.includes('/orders/')");
    let order = page.run("location.pathname");
    let order = format!("{dashboard}{}", order.as_str().unwrap());

    page.visit(&order);
    page.wait_for("#tracking");
    check(&mut page);
    screenshots::take(&mut page, "orders");
    submit(
        &mut page,
        &[("#tracking", "JD01")],
        "form[action$='/ship'] .primary",
    );
    end_the_delay(&mut page);
    page.wait(
        "the parcel",
        "location.search.includes('done=shipping') && !!document.querySelector('#refund')",
    );
    submit(
        &mut page,
        &[("#refund input[type=number]", "1")],
        "#refund .primary",
    );
    page.wait("the preview", "!!document.querySelector('#refund .sums')");
    submit(&mut page, &[], "#refund [name=_confirmed]");
    end_the_delay(&mut page);
    page.wait_loaded("document.body.innerText.includes('received the return of 1 × Tall Ladder')");
    check(&mut page);
    screenshots::take(&mut page, "refunds");
    print_packing_slips(&mut page, &dashboard);
    import_products_with_their_stock(&mut page, &dashboard);
    see_regions_and_the_last_drill(&mut page, &dashboard);

    page.visit(&format!("{dashboard}/settings/messages?open=order-shipped"));
    page.wait_for("#order-shipped-lead");
    submit(
        &mut page,
        &[("#order-shipped-lead", "Hello,\n{ $nummer }")],
        "#order-shipped .primary",
    );
    page.wait(
        "the reason",
        "document.body.innerText.includes('line 2: Unknown variable: $nummer')",
    );
    submit(
        &mut page,
        &[("#order-shipped-lead", "Your ladder left.")],
        "#order-shipped .primary",
    );
    page.wait("the new text", "location.search.includes('done=saved') && !!document.querySelector('#order-shipped .badge')");
    check(&mut page);

    sign_in_with_chromium(&mut page, &running, "ada@example.com").await;
    page.visit(&format!("{dashboard}/customers"));
    page.wait_for("main .list tbody a");
    submit(&mut page, &[], "main .list tbody a");
    page.wait_for("#export");
    let data = "fetch(document.querySelector('#export').href).then((answer) => answer.text())
        .then((data) => ['ada@example.com', 'LADDER', '1 Main St', 'order-shipped'].every((part) => data.includes(part)))";
    page.wait("the complete data", data);

    page.visit(&format!("{dashboard}/settings/staff"));
    page.wait_for("#email");
    submit(
        &mut page,
        &[
            ("#name", "Pat"),
            ("#email", "pat@example.org"),
            ("#role", "packer"),
        ],
        "form[data-plain] .primary",
    );
    page.wait("the invitation", "!!document.querySelector('#secret')");
    let link = page.run("document.querySelector('#secret').innerText");
    accept(&mut page, link.as_str().unwrap());
    page.visit(&order);
    page.wait_loaded("document.querySelector('.name')?.innerText == 'Pat'");
    let seen = page.run("document.documentElement.outerHTML");
    let seen = seen.as_str().unwrap();
    assert!(
        seen.contains("Tall Ladder")
            && !seen.contains("80.00")
            && !seen.contains("/refund")
            && !seen.contains("/cancel"),
        "{seen}"
    );
    assert_eq!(page.run("fetch('/admin/v1/discounts', {method: 'POST', headers: {'Content-Type': 'application/json'}, body: '{}'}).then((a) => a.json())")["permission"], json!("discounts"));
}

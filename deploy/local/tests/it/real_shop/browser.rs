//! What the merchant and the first shopper do in Chromium.

use serde_json::json;
use test_support::Page;

use super::{NAME, assert_own};

pub(super) struct Browser {
    page: Page,
    shop: String,
    dashboard: String,
}

impl Browser {
    pub(super) fn open(shop: &str, dashboard: &str) -> Self {
        let mut page = Page::open();
        // Chromium has its own list of authorities. `doctor` verifies the certificate.
        let ignore = json!({"ignore": true});
        page.send("Security.setIgnoreCertificateErrors", ignore);
        Self {
            page,
            shop: shop.to_owned(),
            dashboard: dashboard.to_owned(),
        }
    }

    /// Waits for a loaded page on which the condition holds. No page may show the demo.
    fn see(&mut self, condition: &str) {
        self.page.wait_loaded(condition);
        let html = self.page.run("document.documentElement.outerHTML");
        assert_own(html.as_str().unwrap_or_default());
    }

    fn find(&mut self, selector: &str) {
        self.see(&format!("document.querySelector({selector:?})"));
    }

    /// Reloads the page until it has this text.
    fn read(&mut self, url: &str, text: &str) {
        self.page.visit(url);
        self.see(&format!(
            "location.href == {url:?} && (document.body.innerText.includes({text:?})
                || (window.again ??= setTimeout(() => location.reload(), 300), false))"
        ));
    }

    fn submit(&mut self, fields: &[(&str, &str)], button: &str) {
        self.find(button);
        for (field, text) in fields {
            self.find(field);
            self.page.run(&format!(
                "{{const field = document.querySelector({field:?}); field.value = {text:?};
                    field.dispatchEvent(new Event('input', {{bubbles: true}}))}}"
            ));
        }
        let click = format!("document.querySelector({button:?}).click()");
        self.page.run(&click);
    }

    pub(super) fn become_owner(&mut self, link: &str) {
        self.page.visit(link);
        self.submit(&[], "[data-secret]");
        self.see("location.pathname == '/'");
    }

    /// Noise does not compress, so the image has the 2 MB of a photo.
    pub(super) fn upload_banner(&mut self) {
        let status = self.page.run(
            "(async () => {const canvas = new OffscreenCanvas(800, 700), image = new ImageData(800, 700);
                image.data.set(image.data.map((_, nth) => nth % 4 == 3 ? 255 : Math.random() * 256));
                canvas.getContext('2d').putImageData(image, 0, 0);
                const body = await canvas.convertToBlob(), headers = {'idempotency-key': crypto.randomUUID()};
                const answer = await fetch('/admin/v1/shop/images/banner', {method: 'POST', body, headers});
                return answer.ok ? 'stored' : answer.text()})()",
        );
        assert_eq!(status, "stored");
    }

    pub(super) fn add_product(&mut self) {
        let dashboard = self.dashboard.clone();
        self.page.visit(&format!("{dashboard}/products/new"));
        let product = [
            ("#title", "House Blend"),
            ("#sku", "BLEND"),
            ("#price", "12"),
        ];
        self.submit(&product, "main form .primary");
        self.find("#drop");
        self.page.run(
            "document.querySelector('[name=state][value=published]').click();
            document.querySelector('#product').requestSubmit()",
        );
        self.see("document.querySelector('.head .badge')?.innerText == 'Published'");
        self.page.visit(&format!("{dashboard}/stock"));
        self.find("#units");
        let receipt = [("#sku", "BLEND"), ("#location", "eu-1"), ("#units", "5")];
        self.submit(&receipt, "main form .primary");
        self.see("location.search.includes('done=received')");
    }

    /// Pays by card. Returns the path of the order.
    pub(super) fn buy(&mut self, email: &str) -> String {
        let shop = self.shop.clone();
        self.read(&format!("{shop}/"), NAME);
        self.read(&format!("{shop}/products/house-blend"), "House Blend");
        self.submit(&[], ".buy button:not([disabled])");
        self.see("document.cookie.includes('items=') || location.pathname == '/cart'");
        self.page.visit(&format!("{shop}/checkout"));
        self.find("[name=country]");
        self.page.run(
            "{const country = document.querySelector('[name=country]'); country.value = 'DE';
                country.dispatchEvent(new Event('change', {bubbles: true}))}",
        );
        // The new country's layout comes with its quote.
        self.see("/Postal[^]*City/.test(document.querySelector('#address').innerText)");
        let typed = [
            ("[name=contact]", email),
            ("[name=name]", "Ada Moreno"),
            ("[name=line1]", "1 Main St"),
            ("[name=city]", "Berlin"),
            ("[name=postal_code]", "10115"),
        ];
        self.submit(&typed, "#sum .button");
        self.find("[name=choice]");
        self.submit(&[], "form button");
        self.see(&format!(
            "location.origin == {shop:?} && /^\\/orders\\/[^/]+$/.test(location.pathname)"
        ));
        let path = self.page.run("location.pathname");
        path.as_str().unwrap().to_owned()
    }

    pub(super) fn ship(&mut self, order: &str) {
        self.read(&format!("{}{order}", self.dashboard), "Paid");
        self.submit(&[("#tracking", "JD01")], "form[action$='/ship'] .primary");
        self.submit(&[], "form[action$='/start'] button");
        // The page reloads itself when the shipment is done, which would abort a navigation.
        self.see("location.search.includes('done=shipping')");
        self.see("!document.querySelector('[data-work]')");
        let invoice = format!("{}/admin/v1{order}/documents/invoice", self.dashboard);
        self.read(&invoice, NAME);
    }

    /// The shop has the order, and has sold one of five units.
    pub(super) fn finds_the_sale(&mut self, order: &str) {
        self.read(&format!("{}{order}", self.dashboard), "JD01");
        self.page.visit(&self.shop);
        self.see("document.querySelector('.hero img')?.naturalWidth");
        self.read(&format!("{}/stock/BLEND", self.dashboard), "BLEND");
        self.see("[...document.querySelectorAll('td[data-label=Available]')].some((cell) => cell.innerText == '4')");
    }

    fn sign_in(&mut self) {
        self.page.send("Network.clearBrowserCookies", json!({}));
        self.page.visit(&format!("{}/sign-in", self.dashboard));
        self.submit(&[], "[data-secret]");
    }

    pub(super) fn is_closed_out(&mut self) {
        self.sign_in();
        self.see("document.body.innerText.includes('restored from a backup')");
    }

    pub(super) fn sign_in_again(&mut self) {
        self.sign_in();
        self.see("location.pathname == '/'");
    }
}

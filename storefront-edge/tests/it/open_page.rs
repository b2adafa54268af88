//! The script of an open product page, in Chromium.

/// The script waits five seconds before it reports a lost connection.
mod nightly {
    use test_support::Page;

    use crate::{inventory::Inventory, shop::Shop};

    #[tokio::test(flavor = "multi_thread")]
    async fn an_open_page_without_events_shows_the_time_of_its_stock() {
        let inventory = Inventory::start().await;
        inventory.receive("LAMP-S", 9).await;
        // The edge has no free slot for the stream, so the page tries again later.
        let shop = Shop::start(
            &format!("eu={}", inventory.address()),
            &["--max-stock-streams", "0"],
        )
        .await;
        shop.until_available(9).await;
        tokio::task::block_in_place(|| {
            let mut page = Page::open();
            page.visit(&format!("{}/products/lamp", shop.base));
            page.wait(
                "the note",
                "document.querySelector('[data-stock] .note')?.innerText.startsWith('No updates since ')",
            );
            // A short loss is not worth a message.
            assert_eq!(page.run("performance.now() > 5000"), true);
        });
    }
}

//! The shop's pages in Chromium, from the first look to the parcel.

mod nightly;
mod screen;
mod tour;
mod two_tabs;

use screen::{DESKTOP, PHONE, Screen};

use crate::running::Running;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_page_fits_is_light_and_stays_still_on_a_phone_and_a_desktop() {
    let running = Running::shared().await;
    for width in [PHONE, DESKTOP] {
        tour::take(&running, &mut Screen::open(&running, width, "")).await;
    }
}

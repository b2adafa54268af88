//! The shop's pages in Chromium, from the first look to the parcel.

mod nightly;
mod two_tabs;

use crate::{
    running::Running,
    screen::{PHONE, Screen},
    tour,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_page_fits_is_light_and_stays_still_on_a_phone() {
    let running = Running::exclusive().await;
    tour::take(&running, &mut Screen::open(&running, PHONE, "")).await;
}

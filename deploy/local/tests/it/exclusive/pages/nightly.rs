//! The tour with axe-core, in other widths and languages, and on a slow line.

use crate::{
    running::Running,
    screen::{DESKTOP, PHONE, Screen, TABLET},
    tour,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_page_is_accessible_on_a_phone_and_a_desktop() {
    let running = Running::exclusive().await;
    for width in [PHONE, DESKTOP] {
        tour::take(&running, &mut Screen::open(&running, width, "").with_axe()).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn german_pages_fit_a_phone_and_a_tablet() {
    let running = Running::exclusive().await;
    tour::take(&running, &mut Screen::open(&running, PHONE, "/de")).await;
    let mut tablet = Screen::open(&running, TABLET, "/de").with_axe();
    tour::take(&running, &mut tablet).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_purchase_on_a_slow_line_loses_no_letter() {
    let running = Running::exclusive().await;
    let mut screen = Screen::open(&running, PHONE, "").on_slow_line();
    tour::take(&running, &mut screen).await;
}

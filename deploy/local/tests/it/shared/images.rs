//! Regions share no folder for images.

use deploy_api::ProcessKind;
use reqwest::Method;
use test_support::{Staff, until};

use crate::{running::Running, shop::Api};

const IMAGE: &[u8] = include_bytes!("../../../../contract/picture.png");

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_image_that_one_region_accepts_is_served_by_every_edge() {
    let running = Running::shared().await;
    let catalogs = running.topology().http_of(ProcessKind::Catalog);
    let staff = Staff::new(catalogs.last().unwrap(), running.staff_token());
    let upload = staff.request(Method::POST, "shop/pictures");
    let upload = upload.header("content-type", "image/png").body(IMAGE);
    let stored = upload.await.expect(201).json();
    let src = stored["src"].as_str().unwrap();

    let api = Api::new(&running);
    for edge in 0..api.edges.len() {
        let visitor = api.at(edge);
        until(&format!("the image at edge {edge}"), async || {
            let image = visitor.follow(visitor.get(src)).await;
            image.header("content-type") == "image/jpeg"
        })
        .await;
    }
}

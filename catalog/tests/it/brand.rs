//! The shop's name, logo, icon, banner and theme settings.

use std::{io::Cursor, sync::Arc};

use image::{DynamicImage, ImageFormat, Rgba, RgbaImage};
use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::{eventually, until};

use super::setup::{Database, Server, upload};

const BRAND: &str = "/internal/v1/brand";

/// Red on the left, and transparent on the right.
fn half_transparent() -> Vec<u8> {
    let pixel = |x, _| Rgba(if x < 200 { [200, 0, 0, 255] } else { [0; 4] });
    let mut png = Cursor::new(Vec::new());
    let image = DynamicImage::from(RgbaImage::from_fn(400, 200, pixel));
    image.write_to(&mut png, ImageFormat::Png).unwrap();
    png.into_inner()
}

#[tokio::test]
async fn the_first_name_counts_until_staff_choose_one() {
    let database = Database::create().await;
    let data = Arc::new(tempfile::tempdir().unwrap());
    let server = Server::start_with(data, &database.url, &["--shop-name", "Bean There"]).await;
    server.ready().await;
    assert_eq!(server.read("/v1/shop").await["name"], "Bean There");
    assert_eq!(server.read(BRAND).await["name"], "Bean There");
    let staff = server.staff(Permission::ALL);
    assert_eq!(staff.read("shop").await["name"], "Bean There");

    let change = staff.patch("shop", json!({"name": "Roast"}));
    change.if_match(0).await.expect(200);
    until("the new name", async || {
        server.read(BRAND).await["name"] == "Roast"
    })
    .await;
}

#[tokio::test]
async fn uploaded_images_become_the_brand_and_a_logo_stays_transparent() {
    let database = Database::create().await;
    let server = Server::start(&database).await;
    let staff = server.staff(Permission::ALL);
    let set = |kind: &str, file: &[u8]| upload(&staff, &format!("shop/images/{kind}"), file);
    set("logo", b"<svg/>").await.expect(400);
    set("mascot", &half_transparent()).await.expect(404);
    for kind in ["logo", "icon", "banner"] {
        set(kind, &half_transparent()).await.expect(201);
    }
    let brand = eventually("the banner", async || {
        Some(server.read(BRAND).await).filter(|brand| brand["images"]["banner"].is_string())
    })
    .await;
    let load = async |src: &Value| {
        let file = server.get(src.as_str().unwrap()).await;
        assert_eq!(file.header("content-type"), "image/png");
        let image = image::load_from_memory(&file.bytes);
        image.unwrap().into_rgba8()
    };
    let logo = load(&brand["logo"]).await;
    assert_eq!(logo.dimensions(), (352, 176));
    assert_eq!(logo[(0, 0)], Rgba([200, 0, 0, 255]));
    assert_eq!(logo[(351, 0)][3], 0);
    assert!(logo[(175, 0)][0] > 195, "the edge is darker");
    let icon = load(&brand["images"]["icon"]).await;
    assert_eq!(icon.dimensions(), (512, 512));
    assert_eq!(icon[(0, 0)][3], 0);

    let metadata = async |src: &Value| {
        server
            .read(&format!("/internal/v1{}", src.as_str().unwrap()))
            .await
    };
    assert_eq!(
        metadata(&brand["logo"]).await,
        json!({"width": 352, "height": 176})
    );
    assert_eq!(
        metadata(&brand["images"]["banner"]).await,
        json!({"width": 400, "height": 200})
    );
    server
        .get("/internal/v1/images/none-1600.jpg")
        .await
        .expect(404);

    let theme = |version: i64, fields: Value| staff.patch("shop/theme", fields).if_match(version);
    let wrong = json!({"image_ratio": "round", "font": "x", "seo_title": {"en": "a".repeat(501), "english": "a"}});
    let refused = theme(0, wrong).await.expect(400);
    for name in ["image_ratio", "font", "seo_title.en", "seo_title.english"] {
        refused.has(&format!("\"{name}\""));
    }
    theme(0, json!({"image_ratio": "portrait"}))
        .await
        .expect(200);
    theme(0, json!({"image_ratio": "square"})).await.expect(412);
    let texts = json!({"seo_title": {"en": " Fresh\nbeans ", "de": ""}});
    theme(1, texts).await.expect(200);
    let expected = json!({"image_ratio": "portrait", "color_scheme": "automatic", "seo_title": {"en": "Fresh beans"}, "seo_description": {}});
    until("the theme", async || {
        server.read(BRAND).await["theme"] == expected
    })
    .await;

    // The profile has only the logo.
    let profile = server.read("/v1/shop").await;
    assert_eq!(profile["logo"], brand["logo"]);
    assert!(profile.get("icon").is_none() && profile.get("banner").is_none());

    staff.delete("shop/images/banner").await.expect(204);
    assert_eq!(
        staff.read("shop/images").await,
        json!({"icon": brand["images"]["icon"], "banner": null})
    );
}

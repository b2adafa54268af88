//! The origins of front ends and scripts, and the server key.

use catalog_api::{FrontEndSettings, ShopProfile, paths};
use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::{eventually, until};

use super::setup::{Database, Server};

const ORIGIN: &str = "https://www.shop.example";

async fn settings(server: &Server) -> FrontEndSettings {
    server.get(paths::FRONT_END).await.expect(200).parse()
}

#[tokio::test]
async fn origins_need_the_permission_for_keys_and_stay_out_of_the_profile() {
    let database = Database::create().await;
    let server = Server::start(&database).await;
    let editor = server.staff(&[Permission::Content]);
    let developer = server.staff(&[Permission::ApiKeys]);
    let typed = json!({"front_end_origins": ["https://WWW.shop.example/", ORIGIN]});
    let both = json!({"name": "Shed", "script_origins": [ORIGIN]});
    for (staff, patch, missing) in [
        (&editor, &typed, "api-keys"),
        (&editor, &both, "api-keys"),
        (&developer, &both, "content"),
        (&developer, &json!({}), "content"),
    ] {
        let refused = staff.patch("shop", patch).if_match(0).await.expect(403);
        assert_eq!(refused.json()["permission"], missing, "{patch}");
    }
    let saved = developer.patch("shop", &typed).if_match(0).await;
    assert_eq!(
        saved.expect(200).json()["front_end_origins"],
        json!([ORIGIN])
    );
    developer
        .patch("shop", &typed)
        .if_match(0)
        .await
        .expect(412);

    let mut read = editor.read("shop").await;
    assert_eq!(read["front_end_origins"], json!([ORIGIN]));
    read["name"] = "Shed".into();
    editor.patch("shop", read).if_match(1).await.expect(200);
    let profile = eventually("the name", async || {
        let profile: ShopProfile = server.get(paths::SHOP).await.parse();
        (profile.name == "Shed").then_some(profile)
    });
    assert_eq!(profile.await.languages, ["en", "de"]);
    assert!(settings(&server).await.lists_front_end(ORIGIN));

    let removal = json!({"front_end_origins": null});
    developer
        .patch("shop", removal)
        .if_match(2)
        .await
        .expect(200);
    until("the removal", async || {
        !settings(&server).await.lists_front_end(ORIGIN)
    })
    .await;
}

#[tokio::test]
async fn each_wrong_origin_is_named() {
    let database = Database::create().await;
    let server = Server::start(&database).await;
    let staff = server.staff(Permission::ALL);
    let many: Vec<String> = (0..21)
        .map(|nth| format!("https://{nth}.example"))
        .collect();
    for (patch, expected) in [
        (
            json!({"front_end_origins": [ORIGIN, "http://shop.example"], "script_origins": ["https://*.example"]}),
            json!(["front_end_origins[1]", "script_origins[0]"]),
        ),
        (json!({"script_origins": many}), json!(["script_origins"])),
        (json!({"script_origins": ORIGIN}), json!(["script_origins"])),
    ] {
        let refused = staff.patch("shop", patch).if_match(0).await.expect(400);
        let refused = refused.json();
        let wrong = refused["invalid_params"].as_array().unwrap().iter();
        let names: Value = wrong.map(|param| param["name"].clone()).collect();
        assert_eq!(names, expected);
    }
}

#[tokio::test]
async fn a_new_key_replaces_the_former_one_and_survives_other_changes() {
    let database = Database::create().await;
    let server = Server::start(&database).await;
    let editor = server.staff(&[Permission::Content]);
    let staff = server.staff(&[Permission::ApiKeys]);
    let path = "shop/front-end-key";
    editor.post(path, json!({})).await.expect(403);
    let create = async || {
        let created = staff.post(path, json!({})).await.expect(201).json();
        created["secret"].as_str().unwrap().to_owned()
    };
    let former = create().await;
    let key = create().await;
    let patch = json!({"front_end_origins": [ORIGIN]});
    staff.patch("shop", patch).if_match(0).await.expect(200);
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, json!({"script_origins": [ORIGIN]}).to_string()).unwrap();
    database.set_shop(file.path());
    let settings = eventually("the file's origin", async || {
        Some(settings(&server).await).filter(|settings| settings.script_origins == [ORIGIN])
    })
    .await;
    assert!(settings.lists_front_end(ORIGIN));
    assert!(settings.has_key(key.as_bytes()));
    assert!(!settings.has_key(former.as_bytes()));
    assert!(!json!(settings).to_string().contains(&key));
}

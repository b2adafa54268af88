//! The demo catalog: `catalog generate`, and the images of its products.

use std::{
    collections::HashSet,
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use super::setup::{Database, Server, report};

pub(crate) fn generate(folder: &Path, name: &str, more: &[&str]) -> PathBuf {
    let file = folder.join(name);
    let status = Command::new(env!("CARGO_BIN_EXE_catalog"))
        .arg("generate")
        .args(more)
        .arg("--out")
        .arg(&file)
        .status();
    assert!(status.unwrap().success());
    file
}

#[test]
fn a_closed_pipe_ends_a_command_quietly() {
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let mut generate = Command::new(env!("CARGO_BIN_EXE_catalog"));
    let ended = generate.arg("generate").stdout(writer).output().unwrap();
    assert!(ended.status.success(), "{ended:?}");
    assert!(ended.stderr.is_empty(), "{ended:?}");
}

fn count(database: &Database) -> String {
    let mut command = Command::new(env!("CARGO_BIN_EXE_catalog"));
    command.args(["count", "--database-url", &database.url]);
    String::from_utf8(command.output().unwrap().stdout).unwrap()
}

#[tokio::test]
async fn each_product_has_a_maker_a_category_and_images_that_exist() {
    let folder = tempfile::tempdir().unwrap();
    let database = Database::create().await;
    assert_eq!(count(&database), "0\n");
    let taken = report(&database.import(&generate(folder.path(), "demo.csv", &[]), &[]));
    assert_eq!(taken["new"], 300, "{taken}");
    assert_eq!(count(&database), "300\n");
    assert_eq!(taken["refused_total"], 0, "{taken}");
    let server = Server::start(&database).await;
    let categories = server.read("/v1/categories").await;
    let top = categories
        .as_array()
        .unwrap()
        .iter()
        .filter(|category| category["parent"].is_null());
    let names: Vec<_> = top
        .map(|category| category["name"].as_str().unwrap())
        .collect();
    assert_eq!(names, ["Clothing", "Garden", "Home", "Kitchen", "Travel"]);

    let page = server.read("/v1/products?sort=newest&limit=100").await;
    let mut images = HashSet::new();
    for item in page["items"].as_array().unwrap() {
        let product = server
            .read(&format!(
                "/v1/products/{}",
                item["handle"].as_str().unwrap()
            ))
            .await;
        assert!(
            product["vendor"].is_string() && product["category"].as_str().unwrap().contains(" > "),
            "{product}"
        );
        for variant in product["variants"].as_array().unwrap() {
            images.insert(variant["image"]["src"].as_str().unwrap().to_owned());
        }
    }
    assert!(images.len() > 50);
    for path in &images {
        let image = server.get(path).await.expect(200);
        assert_eq!(image.header("content-type"), "image/svg+xml", "{path}");
        let svg = image.text;
        assert!(
            svg.len() < 3_000
                && svg.contains("prefers-color-scheme:dark")
                && svg.ends_with("</svg>"),
            "{path}: {svg}"
        );
    }
    for unknown in [
        "/images/jacket-none.svg",
        "/images/none-moss.svg",
        "/images/jacket.svg",
        "/images/jacket-moss.png",
    ] {
        assert_eq!(server.get(unknown).await.status, 404, "{unknown}");
    }
}

#[tokio::test]
async fn set_shop_names_the_pages_that_it_deletes() {
    let database = Database::create().await;
    let demo = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../deploy/local/assets/demo-shop.json"
    );
    assert_eq!(database.set_shop(demo.as_ref()), "");
    let empty = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&empty, "{}").unwrap();
    let told = database.set_shop(empty.path());
    assert!(told.contains("so they are deleted: "), "{told}");
}

mod nightly {
    use super::*;

    #[test]
    fn a_seed_always_writes_the_same_catalog() {
        let folder = tempfile::tempdir().unwrap();
        let bytes = |name: &str, seed: &str| {
            fs::read(generate(
                folder.path(),
                name,
                &["--products", "120", "--seed", seed],
            ))
            .unwrap()
        };
        assert_eq!(bytes("a.csv", "7"), bytes("b.csv", "7"));
        assert_ne!(bytes("a.csv", "7"), bytes("c.csv", "8"));
    }

    #[test]
    fn handles_differ_also_when_all_titles_are_used_up() {
        let folder = tempfile::tempdir().unwrap();
        for products in [25_000, 3] {
            let file = generate(
                folder.path(),
                "many.csv",
                &["--products", &products.to_string()],
            );
            let handles: Vec<String> = csv::Reader::from_path(file)
                .unwrap()
                .records()
                .map(|row| row.unwrap()[0].to_owned())
                .collect();
            let mut groups = handles.clone();
            groups.dedup();
            assert_eq!(groups.len(), products);
            assert_eq!(groups.into_iter().collect::<HashSet<_>>().len(), products);
        }
    }
}

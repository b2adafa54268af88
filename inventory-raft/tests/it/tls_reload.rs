//! Replaces certificates and the certificate authority on disk under load.

use std::{fs, path::Path, time::Duration};

use dev_ca::DevCa;
use inventory_api::InventoryClient;
use storefront_tls::{Tls, TlsPaths};
use test_support::until;

use super::{
    cluster::{Cluster, context},
    durability::Buyers,
    identities::{issue, knock},
};

/// A request on a connection that the server closes after the response.
const LOOK: &[u8] = b"GET /v1/cluster HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n";

/// Replaces a file atomically.
fn replace(path: &Path, with: &[u8]) {
    let temporary = path.with_extension("next");
    fs::write(&temporary, with).unwrap();
    fs::rename(&temporary, path).unwrap();
}

fn replace_pair(files: &TlsPaths, with: &TlsPaths) {
    replace(&files.key, &fs::read(&with.key).unwrap());
    replace(&files.cert, &fs::read(&with.cert).unwrap());
}

async fn on_every_node(what: &str, holds: impl AsyncFn(usize) -> bool) {
    for at in 0..3 {
        until(&format!("{what} at node {}", at + 1), async || {
            holds(at).await
        })
        .await;
    }
}

/// Slow tests.
mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn a_new_authority_and_new_certificates_are_taken_up_under_load_and_nothing_is_lost() {
        let mut cluster = Cluster::over_tls().await;
        let buyers = Buyers::start(&cluster).await;
        buyers.buy(20).await;
        let (nodes, files) = {
            let identities = cluster.identities.as_ref().unwrap();
            (identities.nodes.clone(), identities.client_files.clone())
        };
        let folder = tempfile::tempdir().unwrap();
        let old_client = TlsPaths {
            cert: folder.path().join("old.pem"),
            key: folder.path().join("old.key"),
            ..files.clone()
        };
        fs::copy(&files.cert, &old_client.cert).unwrap();
        fs::copy(&files.key, &old_client.key).unwrap();

        // The node logs an unusable file and keeps the previous certificate.
        let certificate = fs::read(&nodes[0].cert).unwrap();
        replace(&nodes[0].cert, b"no certificate");
        until("the damaged file to be refused", async || {
            cluster
                .counted(0, "tls_reloads_total{result=\"failed\"}")
                .await
        })
        .await;
        assert!(
            cluster
                .log_of(0)
                .contains("node-1.pem contains no certificate in PEM")
        );
        replace(&nodes[0].cert, &certificate);
        buyers.buy(20).await;

        // First trust both CAs, then replace the certificates, then stop trusting the old CA.
        let next = DevCa::open(&folder.path().join("next")).unwrap();
        let new_client = issue(&next, "client", "storefront://test/client");
        let old_ca = fs::read(&files.ca).unwrap();
        let new_ca = fs::read(&new_client.ca).unwrap();
        replace(&files.ca, &[old_ca, new_ca.clone()].concat());
        on_every_node("both authorities", async |at| {
            knock(&cluster.nodes[at].client, Some(&new_client), LOOK)
                .await
                .is_ok()
        })
        .await;
        for (at, paths) in nodes.iter().enumerate() {
            replace_pair(
                paths,
                &issue(
                    &next,
                    &format!("node-{}", at + 1),
                    &format!("storefront://test/node/{}", at + 1),
                ),
            );
        }
        replace_pair(&files, &new_client);
        let trusting = Tls::open(new_client).unwrap();
        on_every_node("the new certificate", async |at| {
            let client = InventoryClient::new(vec![cluster.nodes[at].client.clone()])
                .with_tls(Some(&trusting));
            client
                .with_deadline(Duration::from_millis(500))
                .cluster(&context())
                .await
                .is_ok()
        })
        .await;
        buyers.buy(20).await;
        replace(&files.ca, &new_ca);
        on_every_node("the end of the old authority", async |at| {
            let heard = knock(&cluster.nodes[at].client, Some(&old_client), LOOK).await;
            let counted = cluster
                .counted(
                    at,
                    "tls_refused_total{port=\"client\",reason=\"unknown_ca\"}",
                )
                .await;
            counted && heard.is_err_and(|error| error.contains("received fatal alert"))
        })
        .await;

        // A restarted node joins with the new files.
        let leader = cluster.leader().await;
        cluster.kill(leader);
        buyers.buy(20).await;
        cluster.start_node(leader);
        buyers.buy(20).await;
        assert_eq!(
            buyers.check(&cluster).await,
            0,
            "purchases without an outcome"
        );
    }
}

//! Whole runs on a shop that only a site file describes, over HTTPS and mutual TLS.

use std::{
    collections::BTreeMap,
    fs,
    io::{BufRead, BufReader},
    path::Path,
    process::{Command, Stdio},
};

use deploy::Spec;
use deploy_api::ProcessKind;
use storefront_tls::PublicTls;
use test_support::tools::succeed;
use tokio::{
    io::copy_bidirectional,
    net::{TcpListener, TcpStream},
    task::spawn_blocking,
};
use tokio_rustls::TlsAcceptor;

use crate::{running::Running, site::Site, stores::sql};

const EXPERIMENT: &str = r#"
experiment = { name = "site-loss", hypothesis = "no order is lost" }
load = { rate = 3, inventory_rate = 2 }
steady = { window = "3s", checkout_success = ">= 99%", replicas_in_sync = true }
step = [{ at = "0s", fault = "process.kill", target = "region:us", for = "8s" }]
abort = { lease = "30s" }
expect = { invariants = ["no_oversell", "no_lost_ack", "conservation", "exactly_once", "as_confirmed"] }

[[probe]]
name = "lost-edge"
url = "LOST/health/region"
success = ">= 0%"

[[probe]]
name = "site-file"
command = "test -e site.toml"
"#;

fn create_certificate(folder: &Path) {
    let new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc";
    let script = format!(
        "{new} -keyout ca.key -out ca.pem -subj /CN=ca
         {new} -keyout key.pem -out cert.pem -subj /CN=shop -CA ca.pem -CAkey ca.key \
            -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE"
    );
    let mut command = Command::new("sh");
    succeed(command.args(["-ec", &script]).current_dir(folder));
}

/// Terminates TLS in front of an edge, and returns its URL.
async fn with_https(edge: String, folder: &Path) -> String {
    let tls = PublicTls::open(&folder.join("cert.pem"), &folder.join("key.pem")).unwrap();
    let acceptor = TlsAcceptor::from(tls.server_config(&[b"http/1.1"], None).unwrap());
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("https://{}", listener.local_addr().unwrap());
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let accepted = acceptor.accept(stream);
            let connected = TcpStream::connect(edge.clone());
            tokio::spawn(async move {
                let (mut client, mut edge) = tokio::try_join!(accepted, connected)?;
                copy_bidirectional(&mut client, &mut edge).await
            });
        }
    });
    url
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_site_passes_the_loss_of_a_region_and_fails_a_deleted_order() {
    let running = Running::start(Spec::read(None).unwrap().with_service_tls()).await;
    let topology = running.topology();
    let certificates = tempfile::tempdir().unwrap();
    create_certificate(certificates.path());
    let mut edges = BTreeMap::new();
    for process in &topology.processes {
        if process.kind == ProcessKind::Edge {
            let url = with_https(process.http.clone(), certificates.path()).await;
            edges.insert(process.region.clone(), url);
        }
    }
    let credentials = format!(
        "https_ca = {:?}\nservice_tls = {}",
        certificates.path().join("ca.pem"),
        toml::Value::try_from(&topology.inventory_tls).unwrap()
    );
    let site = Site::of(&running, &edges, &credentials);
    let lost = format!("http://{}", topology.process("edge-us").unwrap().http);
    let experiment = EXPERIMENT.replace("LOST", &lost);
    fs::write(site.folder.path().join("loss.toml"), experiment).unwrap();

    let ran = site.run("run loss.toml --out .", 0).await;
    for said in [
        "process.kill at region us took effect",
        "probe:lost-edge",
        "probe:site-file",
        "run.json --site site.toml",
    ] {
        assert!(ran.contains(said), "{said}: {ran}");
    }
    site.run("audit", 0).await;

    // Commands that only claim success prove nothing.
    let site = Site::of(&running, &edges, &credentials);
    let file = site.folder.path().join("site.toml");
    let idle = fs::read_to_string(&file).unwrap();
    let idle = idle
        .replace("'kill -STOP", "': ")
        .replace("'grep -q", "': ");
    fs::write(file, idle).unwrap();
    let claimed = site.run("inject process.pause --target leader --for 1ms", 5);
    let claimed = claimed.await;
    assert!(claimed.contains("still responds"), "{claimed}");

    let mut watch = site.chaos("watch --for 10s --rate 2 --out .");
    let mut watch = watch.stdout(Stdio::piped()).spawn().unwrap();
    let (failed, printed) = spawn_blocking(move || {
        let mut lines = BufReader::new(watch.stdout.take().unwrap()).lines();
        assert!(lines.any(|line| line.unwrap().contains("steady; watching")));
        let oldest = "delete from shop_order where id = (select id from shop_order order by id limit 1) returning 'deleted'";
        assert_eq!(sql(&running, "orders", oldest), "deleted");
        let printed = Vec::from_iter(lines.map(Result::unwrap)).join("\n");
        (watch.wait().unwrap(), printed)
    })
    .await
    .unwrap();
    assert_eq!(failed.code(), Some(4), "{printed}");
    assert!(printed.contains("Failed checks: conservation"), "{printed}");
}

//! The running shop that a test uses.
//!
//! `cargo deploy test` starts one topology and names it in `STOREFRONT_TEST_TOPOLOGY`. Shared and
//! exclusive tests use it, so each of them sells products of its own. Without that variable, each
//! starts a topology for itself.

use std::{
    env, fs,
    net::TcpStream,
    path::PathBuf,
    process::{Command, Output, Stdio},
};

use chaos::gateway::staff_address;
use deploy::{Programs, Spec, Supervisor, TopologyDir};
use deploy_api::{Control, Process, ProcessKind, Topology};
use serde_json::Value;
use storefront_token::{Permission, SigningKeys, testing::staff_token};
use test_support::{
    Client, Staff, Warnings, built_program, eventually, other_programs, saw, settle_clients,
    tools::succeed, until,
};
use tokio::{
    sync::{Semaphore, SemaphorePermit},
    task::spawn_blocking,
};
use uuid::Uuid;

use crate::stores::{receive, sql};

/// On two processors, two topologies would run into each other's timeouts. `.config/nextest.toml`
/// has the same limit for tests in separate processes.
pub(crate) static ONE_AT_A_TIME: Semaphore = Semaphore::const_new(1);

const SHARED_TOPOLOGY: &str = "STOREFRONT_TEST_TOPOLOGY";

/// A part of a name that no other test has.
pub(crate) fn new_tag() -> String {
    Uuid::new_v4().simple().to_string()[..8].to_owned()
}

/// An export with two products: `SALE-{tag}` has no stock, and `CALM-{tag}` has 30 units. Each test
/// on a shared topology has its own tag.
pub(crate) fn lamps(tag: &str) -> String {
    format!(
        "Handle,Title,Type,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Qty,Variant Price\n\
         sale-{tag},Sale Lamp,Home > Lighting,Title,Default Title,SALE-{tag},0,19.99\n\
         calm-{tag},Calm Lamp,Home > Lighting,Title,Default Title,CALM-{tag},30,9.50\n"
    )
}

pub(crate) struct Running {
    /// `topology.json` of the running topology.
    pub(crate) file: PathBuf,
    pub(crate) control: Control,
    /// Before `own`, which deletes the logs.
    _warnings: Warnings,
    /// Stops the topology at the end of the test. `None` if tests share the topology.
    own: Option<Own>,
    _turn: Option<SemaphorePermit<'static>>,
}

/// A topology that ends with its test.
struct Own {
    supervisor: Supervisor,
    directory: PathBuf,
}

impl Drop for Own {
    fn drop(&mut self) {
        self.supervisor.stop();
        let _ = fs::remove_dir_all(&self.directory);
    }
}

impl Running {
    /// Three regions with links and fault points, which other tests use at the same time.
    pub(crate) async fn shared() -> Self {
        match env::var_os(SHARED_TOPOLOGY) {
            Some(file) => Self::open(file.into(), None),
            None => Self::start_like_shared().await,
        }
    }

    /// The shared shop, for this test alone. Repairs what an earlier test may have left broken.
    pub(crate) async fn exclusive() -> Self {
        let Some(file) = env::var_os(SHARED_TOPOLOGY) else {
            return Self::start_like_shared().await;
        };
        let running = Self::at(file.into()).await;
        // After a restart of PostgreSQL, shipments, restocks and invoices wait for some seconds.
        until("the orders to be compared with the inventory", async || {
            sql(&running, "orders", "select is_compared_with_inventory()") == "t"
        })
        .await;
        running
    }

    async fn start_like_shared() -> Self {
        Self::start(Spec::read(None).unwrap().with_links().with_fault_points()).await
    }

    /// The topology of this `topology.json`, which somebody else starts and stops.
    pub(crate) async fn at(file: PathBuf) -> Self {
        let running = Self::attach(file).await;
        running.repair().await;
        running
    }

    /// Like [`Self::at`], without a repair, which would leave traces in the shop.
    pub(crate) async fn attach(file: PathBuf) -> Self {
        Self::open(file, Some(ONE_AT_A_TIME.acquire().await.unwrap()))
    }

    /// `turn` is of [`ONE_AT_A_TIME`], unless tests share the topology.
    pub(crate) fn open(file: PathBuf, turn: Option<SemaphorePermit<'static>>) -> Self {
        let control = Control::open(&Control::file_beside(&file), "test").unwrap();
        Self {
            _warnings: Warnings::in_folder(&file.with_file_name("logs")),
            file,
            control,
            own: None,
            _turn: turn,
        }
    }

    /// A separate topology for this test. It sells `SALE-1` and `CALM-1`.
    pub(crate) async fn of(spec: Spec) -> Self {
        let running = Self::start(spec).await;
        running.sell(&lamps("1")).await;
        running
    }

    pub(crate) async fn start(spec: Spec) -> Self {
        Self::start_as(&format!("test-{}", new_tag()), spec).await
    }

    /// Starts a topology with this name, on the data that it has.
    pub(crate) async fn start_as(name: &str, spec: Spec) -> Self {
        let turn = ONE_AT_A_TIME.acquire().await.unwrap();
        let dir = TopologyDir::of(name).unwrap().with_any_ports();
        let file = dir.topology_file();
        let directory = file.parent().unwrap().to_owned();
        let at = dir.clone();
        let programs = match other_programs() {
            Some(folder) => {
                let mut names = spec.programs();
                names.push("chaos");
                Programs::linked_to(&folder, &names).unwrap()
            }
            None => Programs::built(false),
        };
        let supervisor = spawn_blocking(move || Supervisor::start(at, &spec, programs).unwrap())
            .await
            .unwrap();
        let own = Some(Own {
            supervisor,
            directory,
        });
        Self {
            _warnings: Warnings::in_folder(&file.with_file_name("logs")),
            file,
            control: dir.control().unwrap(),
            own,
            _turn: Some(turn),
        }
    }

    /// Heals all faults and starts all processes that do not run.
    async fn repair(&self) {
        succeed(&mut self.chaos(&["heal"]));
        let stopped = self
            .topology()
            .processes
            .into_iter()
            .filter(|process| process.pid.is_none());
        self.start_all_of(stopped.map(|process| process.name).collect())
            .await;
        self.leader().await;
        for edge in self.edges() {
            eventually(
                &format!("the edge {edge} to register shoppers"),
                async || {
                    chaos::workload::Shopper::register(reqwest::Client::new(), &edge)
                        .await
                        .ok()
                },
            )
            .await;
        }
    }

    /// Imports an export of the catalog and receives its stock. Returns when every catalog sells
    /// it.
    pub(crate) async fn sell(&self, csv: &str) {
        for product in self.import(csv).await {
            let units = u32::try_from(product["quantity"].as_u64().unwrap()).unwrap();
            if units > 0 {
                receive(self, product["sku"].as_str().unwrap(), units).await;
            }
        }
        let handle = csv.lines().last().unwrap().split(',').next().unwrap();
        for catalog in self.addresses(ProcessKind::Catalog) {
            until(
                &format!("the catalog {catalog} to sell {handle}"),
                async || {
                    let product = Client::new(&catalog).get(&format!("/v1/products/{handle}"));
                    product
                        .try_send()
                        .await
                        .is_ok_and(|reply| reply.is_success())
                },
            )
            .await;
        }
    }

    /// Imports an export of the catalog. Returns the stock in that export, which the inventory does
    /// not have yet.
    pub(crate) async fn import(&self, csv: &str) -> Vec<Value> {
        let folder = tempfile::tempdir().unwrap();
        let export = folder.path().join("export.csv");
        let stock = folder.path().join("stock.jsonl");
        fs::write(&export, csv).unwrap();
        let mut command = program("catalog");
        command
            .arg("import")
            .arg(&export)
            .arg("--stock-out")
            .arg(&stock)
            // Otherwise, the prices have the currency of the newest product of another test.
            .args(["--currency", "USD"]);
        command.env("DATABASE_URL", &self.topology().databases["catalog"]);
        let imported = spawn_blocking(move || command.output().unwrap())
            .await
            .unwrap();
        assert!(imported.status.success(), "{}", text(&imported));
        fs::read_to_string(stock)
            .unwrap()
            .lines()
            .map(|line| serde_json::from_str(line).unwrap())
            .collect()
    }

    /// `chaos` with these arguments, for this topology.
    pub(crate) fn chaos(&self, arguments: &[&str]) -> Command {
        let mut command = program("chaos");
        command.args(arguments).arg("--topology").arg(&self.file);
        command
    }

    /// Runs a command of the launcher that must end with this exit code. Returns its output.
    pub(crate) async fn deploy(&self, arguments: &[&str], code: i32) -> String {
        let mut command = program("deploy");
        command
            .args(arguments)
            .args(["--name", &self.topology().name]);
        let done = spawn_blocking(move || command.output().unwrap())
            .await
            .unwrap();
        assert_eq!(
            done.status.code(),
            Some(code),
            "{arguments:?}: {}",
            text(&done)
        );
        text(&done)
    }

    pub(crate) fn topology(&self) -> Topology {
        self.control.status().unwrap()
    }

    /// Only a test with its own topology has one.
    pub(crate) fn supervisor(&self) -> &Supervisor {
        &self.own.as_ref().unwrap().supervisor
    }

    /// A file in the shop's data folder.
    pub(crate) fn data(&self, name: &str) -> PathBuf {
        self.file.with_file_name("data").join(name)
    }

    /// The keys that sign the tokens of `staff`, a `shopper` or a `guest`.
    pub(crate) fn keys(&self, kind: &str) -> SigningKeys {
        SigningKeys::open(&self.data(&format!("{kind}-keys.json"))).unwrap()
    }

    /// A token of a colleague with all permissions.
    pub(crate) fn staff_token(&self) -> String {
        staff_token(&self.keys("staff"), Permission::ALL)
    }

    /// That colleague at the first instance of a service.
    pub(crate) fn staff(&self, service: ProcessKind) -> Staff {
        Staff::new(self.address(service), self.staff_token())
    }

    /// Opens a new real shop with the markets of the demo. A country replaces only untouched presets.
    pub(crate) async fn sell_worldwide(&self) {
        let staff = self.staff(ProcessKind::Orders);
        for (path, change) in [
            (
                "shipping/standard",
                serde_json::json!({"days": {"from": 1, "to": 3}}),
            ),
            ("business", serde_json::json!({"country": "DE"})),
        ] {
            let seen = staff.read(path).await;
            let patch = staff.patch(path, change).if_match(&seen["version"]);
            patch.await.expect(200);
        }
    }

    /// `HOST:PORT` of each process of a kind. In a real shop, the internal routes are not there.
    fn addresses(&self, kind: ProcessKind) -> Vec<String> {
        let topology = self.topology();
        let processes = topology.processes.iter().filter(|of| of.kind == kind);
        let address = |process| staff_address(&topology, process).unwrap();
        processes.map(address).collect()
    }

    pub(crate) fn address(&self, kind: ProcessKind) -> String {
        self.addresses(kind).remove(0)
    }

    pub(crate) fn client(&self, kind: ProcessKind) -> Client {
        Client::new(self.address(kind))
    }

    /// Plaintext gets no response from the ports with internal routes, or from the inventory.
    pub(crate) async fn assert_refuses_strangers(&self) {
        use ProcessKind::{Accounts, Catalog, Inventory, Notifications, Orders};
        for kind in [Accounts, Catalog, Inventory, Notifications, Orders] {
            let address = self.topology().http_of(kind).remove(0);
            TcpStream::connect(&address).unwrap();
            let stranger = Client::new(address).get("/openapi.json").try_send().await;
            assert!(stranger.is_err(), "{kind:?} needs no certificate");
        }
    }

    /// A URL for Chromium. Passkeys belong to a domain, and an IP address has none.
    pub(crate) fn on_localhost(&self, kind: ProcessKind) -> String {
        self.address(kind).replace("127.0.0.1", "http://localhost")
    }

    /// `name` includes the labels.
    pub(crate) async fn counter(&self, process: &str, name: &str) -> u64 {
        let admin = self.topology().process(process).unwrap().admin.clone();
        let metrics = Client::new(admin.unwrap()).get("/metrics").await.text;
        let count = metrics.lines().find_map(|line| line.strip_prefix(name));
        saw(count.map_or(0, |count| count.trim().parse().unwrap()))
    }

    /// Runs the jobs of all running processes until none has work. Beside other tests or a drill,
    /// the work would never end.
    pub(crate) async fn settle(&self) {
        use ProcessKind::{Accounts, Catalog, Edge, Inventory, Notifications, Orders};
        let with_jobs = [Accounts, Catalog, Edge, Inventory, Notifications, Orders];
        let mut processes = self.topology().processes;
        processes.retain(|process| process.pid.is_some() && with_jobs.contains(&process.kind));
        self.settle_only(&processes).await;
    }

    /// Makes each instance of `orders` read its settings now.
    pub(crate) async fn reload_settings(&self) {
        for process in self.topology().processes {
            if process.kind == ProcessKind::Orders {
                let jobs = self.admin_port(&process);
                let run = jobs.request(reqwest::Method::POST, "/jobs/settings/run");
                run.await.expect(200);
            }
        }
    }

    pub(crate) async fn settle_only(&self, processes: &[Process]) {
        settle_clients(processes.iter().map(|of| self.admin_port(of)).collect()).await;
    }

    /// A client with the token.
    pub(crate) fn admin_port(&self, process: &Process) -> Client {
        let token = std::fs::read_to_string(self.data("admin-token.key")).unwrap();
        Client::new(process.admin.as_ref().unwrap()).with_token(token)
    }

    /// A client with the password.
    pub(crate) fn redis(&self, name: &str) -> redis::Client {
        let password = std::fs::read_to_string(self.data("redis.key")).unwrap();
        let address = self.topology().process(name).unwrap().http.clone();
        redis::Client::open(format!("redis://:{password}@{address}")).unwrap()
    }

    pub(crate) fn edges(&self) -> Vec<String> {
        self.topology().http_of(ProcessKind::Edge)
    }

    pub(crate) async fn kill(&self, name: &str) {
        self.kill_all(vec![name.to_owned()]).await;
    }

    pub(crate) async fn kill_all(&self, names: Vec<String>) {
        let control = self.control.clone();
        spawn_blocking(move || control.kill(&names))
            .await
            .unwrap()
            .unwrap();
    }

    /// Returns the processes that run but are not ready, because others that they need do not run.
    pub(crate) async fn start_all_of(&self, names: Vec<String>) -> Vec<String> {
        let control = self.control.clone();
        spawn_blocking(move || control.start(&names))
            .await
            .unwrap()
            .unwrap()
    }

    pub(crate) async fn start_process(&self, name: &str) {
        self.start_all_of(vec![name.to_owned()]).await;
    }

    /// The name of the inventory's leader.
    pub(crate) async fn leader(&self) -> String {
        let topology = self.topology();
        let client = topology.inventory().unwrap();
        eventually("a leader", async || {
            let view = client
                .cluster(&storefront_types::CallContext::background(Uuid::new_v4()))
                .await
                .ok()?;
            let leader = view.leader?.address;
            topology
                .processes
                .iter()
                .find(|process| process.http == leader)
                .map(|process| process.name.clone())
        })
        .await
    }
}

/// A program of the workspace.
pub(crate) fn program(name: &str) -> Command {
    let mut command = Command::new(built_program(env!("CARGO_BIN_EXE_deploy"), name));
    command.stdin(Stdio::null());
    command
}

/// Exit code and output of a program, for messages.
pub(crate) fn text(output: &Output) -> String {
    format!(
        "{:?} {}{}",
        output.status.code(),
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    )
}

//! Injects and heals faults that consist of commands, with a guard for each instance of each target.

use std::{
    collections::{BTreeMap, BTreeSet},
    convert::Infallible,
    fs,
    net::IpAddr,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use anyhow::{Context, ensure};
use futures_util::future::{join_all, try_join_all};
use tokio::time::sleep;
use uuid::Uuid;

use super::{
    driver::{COMMAND, Commands, Driver, ENDING, ISOLATE, Script},
    guard::{Guard, LIMIT, Record},
};
use crate::{
    shell::{self, Vars},
    usage::Usage,
};

/// Limit for the instances of one fault. Each needs a shell and a few files.
const MAX_INSTANCES: usize = 200;

#[derive(Debug)]
pub(crate) struct Faults {
    driver: Driver,
    /// The variables of each process that a fault can hit.
    targets: BTreeMap<String, Vars>,
    /// Has the records of all programs on this machine.
    folder: PathBuf,
    /// The faults of this program, by id.
    held: Mutex<BTreeMap<String, Vec<Arc<Guard>>>>,
}

/// Waits for all, even after a failure.
async fn all<T: Future<Output = anyhow::Result<()>>>(
    work: impl Iterator<Item = T>,
) -> anyhow::Result<()> {
    join_all(work).await.into_iter().collect()
}

impl Faults {
    pub(super) fn new(driver: Driver, targets: BTreeMap<String, Vars>, folder: PathBuf) -> Self {
        Self {
            driver,
            targets,
            folder,
            held: Mutex::default(),
        }
    }

    /// For the commands of steps alone.
    pub(crate) fn without_driver(folder: PathBuf) -> Self {
        Self::new(Driver::default(), BTreeMap::new(), folder)
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.driver.faults.keys().map(String::as_str)
    }

    pub(crate) fn folder(&self) -> &Path {
        &self.folder
    }

    fn held(&self) -> MutexGuard<'_, BTreeMap<String, Vec<Arc<Guard>>>> {
        self.held.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn guards(&self, id: &str) -> Vec<Arc<Guard>> {
        self.held().get(id).cloned().unwrap_or_default()
    }

    /// The faults that are not known to be healed.
    fn records(&self) -> Vec<(PathBuf, Record)> {
        let paths = fs::read_dir(&self.folder).into_iter().flatten().flatten();
        let paths = paths.map(|entry| entry.path());
        let paths = paths.filter(|path| path.extension().is_some_and(|ending| ending == "json"));
        let read = |path: PathBuf| {
            let record = serde_json::from_slice(&fs::read(&path).ok()?).ok()?;
            Some((path, record))
        };
        paths.filter_map(read).collect()
    }

    /// The number of instances with a fault.
    pub(crate) fn active(&self) -> usize {
        self.records().len()
    }

    /// The processes that a fault has ended.
    pub(super) fn down(&self) -> BTreeSet<String> {
        let records = self.records().into_iter().map(|(_, record)| record);
        let down = records.filter(|of| ENDING.contains(&of.fault.as_str()));
        down.map(|record| record.process).collect()
    }

    /// Fails if the driver lacks the fault, or if one of the processes cannot get it now.
    pub(crate) fn find(&self, fault: &str, processes: &[String]) -> anyhow::Result<&Commands> {
        let faults = &self.driver.faults;
        ensure!(!faults.is_empty(), "the site file has no [driver]");
        let commands = faults.get(fault).with_context(|| {
            let names = Vec::from_iter(self.names());
            format!("the site's driver has only {}", names.join(", "))
        })?;
        // Healing one of two such faults would end the other.
        let collides =
            |other: &str| other == fault || [other, fault].iter().all(|of| ENDING.contains(of));
        let records = self.records();
        for process in processes {
            ensure!(
                self.targets.contains_key(process),
                "{process} has no region in the site file, so it is no target of faults"
            );
            ensure!(
                records
                    .iter()
                    .all(|(_, of)| of.process != *process || !collides(&of.fault)),
                "{process} already has a fault of this kind; `{} heal` ends it",
                crate::command_name()
            );
        }
        Ok(commands)
    }

    fn vars(&self, process: &str) -> Vars {
        let mut vars = self.driver.vars.clone();
        vars.extend(self.targets.get(process).cloned().unwrap_or_default());
        vars
    }

    async fn words(&self, command: &str, process: &str) -> anyhow::Result<Vec<String>> {
        let printed = shell::output(command, &self.vars(process), LIMIT).await?;
        let words = Vec::from_iter(printed.split_whitespace().map(str::to_owned));
        ensure!(!words.is_empty(), "it printed nothing");
        Ok(words)
    }

    /// Each instance with its process. This changes nothing.
    pub(crate) async fn instances(
        &self,
        processes: &[String],
    ) -> anyhow::Result<Vec<(String, String)>> {
        let found = processes.iter().map(async |process| {
            let instances = match &self.driver.instances {
                Some(command) => self.words(command, process).await,
                None => Ok(vec![process.clone()]),
            };
            let instances = instances.with_context(|| format!("{process}: `instances` failed"))?;
            let with_process = instances.into_iter().map(|of| (process.clone(), of));
            anyhow::Ok(Vec::from_iter(with_process))
        });
        let found = try_join_all(found).await?.concat();
        ensure!(
            found.len() <= MAX_INSTANCES,
            "a fault can hit at most {MAX_INSTANCES} instances"
        );
        Ok(found)
    }

    /// The sum over the instances of a process. `None` if the driver cannot measure it.
    pub(crate) async fn usage(&self, process: &str) -> anyhow::Result<Option<Usage>> {
        let Some(commands) = &self.driver.usage else {
            return Ok(None);
        };
        let mut sum = Usage::default();
        for (_, instance) in self.instances(&[process.to_owned()]).await? {
            let mut vars = self.vars(process);
            vars.insert("INSTANCE".to_owned(), instance);
            let usage = commands.read(vars).await?;
            sum.memory_mib += usage.memory_mib;
            sum.sockets += usage.sockets;
        }
        Ok(Some(sum))
    }

    async fn addresses(&self, processes: &[String]) -> anyhow::Result<String> {
        let Some(command) = &self.driver.addresses else {
            return Ok(String::new());
        };
        let found = processes.iter().map(async |process| {
            let words = self.words(command, process).await;
            words.with_context(|| format!("{process}: `addresses` failed"))
        });
        let mut found = try_join_all(found).await?.concat();
        // A headless service of Kubernetes has the address "None".
        found.retain(|word| word.parse::<IpAddr>().is_ok());
        found.sort();
        found.dedup();
        Ok(found.join(" "))
    }

    /// Starts the guards. That can take seconds, after which all instances break at the same time.
    pub(crate) async fn prepare(
        &self,
        id: &str,
        script: &Script,
        lease: Duration,
    ) -> anyhow::Result<()> {
        let Script {
            fault,
            processes,
            commands,
            ..
        } = script;
        let inside = match fault.as_str() {
            ISOLATE => self.addresses(processes).await?,
            _ => String::new(),
        };
        let mut instances = vec![(COMMAND.to_owned(), String::new())];
        if fault != COMMAND {
            instances = self.instances(processes).await?;
            self.find(fault, processes)?;
        }
        let created = fs::create_dir_all(&self.folder);
        created.with_context(|| format!("cannot create {}", self.folder.display()))?;
        for (process, instance) in instances {
            let mut vars = self.vars(&process);
            vars.extend(script.vars.clone());
            vars.insert("INSTANCE".to_owned(), instance);
            vars.insert("TARGETS".to_owned(), processes.join(" "));
            vars.insert("INSIDE".to_owned(), inside.clone());
            let name = format!("{process}-{}.json", Uuid::new_v4().simple());
            let path = self.folder.join(name);
            let record = Record {
                process,
                fault: fault.clone(),
                commands: commands.clone(),
                vars,
                lease,
            };
            fs::write(&path, serde_json::to_vec_pretty(&record)?)
                .with_context(|| format!("cannot write {}", path.display()))?;
            let guard = Arc::new(Guard::start(record, &path)?);
            self.held().entry(id.to_owned()).or_default().push(guard);
        }
        all(self.guards(id).iter().map(|guard| guard.ready())).await
    }

    /// Renews the leases after each `pause`, because one instance can take longer than a lease.
    pub(crate) async fn begin(&self, id: &str, pause: Duration) -> anyhow::Result<()> {
        let guards = self.guards(id);
        tokio::select! {
            biased;
            injected = all(guards.iter().map(|guard| guard.inject())) => injected?,
            never = self.keep_renewing(id, pause) => match never {},
        }
        self.renew(id);
        Ok(())
    }

    async fn keep_renewing(&self, id: &str, pause: Duration) -> Infallible {
        loop {
            sleep(pause).await;
            self.renew(id);
        }
    }

    /// Returns the number of instances.
    pub(crate) async fn verify(&self, id: &str) -> anyhow::Result<usize> {
        let guards = self.guards(id);
        ensure!(!guards.is_empty(), "it was healed");
        all(guards.iter().map(|guard| guard.verified())).await?;
        Ok(guards.len())
    }

    /// Returns false if the fault has ended at any instance.
    pub(crate) fn renew(&self, id: &str) -> bool {
        let renewed = Vec::from_iter(self.guards(id).iter().map(|guard| guard.renew()));
        !renewed.is_empty() && !renewed.contains(&false)
    }

    pub(crate) async fn end(&self, id: &str) -> anyhow::Result<()> {
        let ended = all(self.guards(id).iter().map(|guard| guard.end())).await;
        self.held().remove(id);
        ended
    }

    /// Also heals the faults of other programs on this machine, and those that a guard could not heal.
    pub(crate) async fn heal_all(&self) -> anyhow::Result<()> {
        let ids = Vec::from_iter(self.held().keys().cloned());
        // The records of its failures remain.
        let _ = all(ids.iter().map(|id| self.end(id))).await;
        let records = self.records().into_iter();
        let healed = all(records.map(async |(path, record)| Guard::heal(record, &path).await));
        let healed = healed.await;
        healed.with_context(|| format!("see the faults in {}", self.folder.display()))
    }
}

#[cfg(test)]
mod tests {
    use tempfile::TempDir;

    use super::*;

    const LONG: Duration = Duration::from_secs(60);

    /// Its fault is a file for each of the two instances of `a`.
    const DRIVER: &str = r#"
instances = "echo one two"
[faults."process.kill"]
shell = "env -i PATH=$PATH sh"
inject = 'touch "$FOLDER/$INSTANCE"'
verify = 'test -e "$FOLDER/$INSTANCE"'
heal = 'test ! -e "$FOLDER/stuck" || { echo it is stuck; exit 1; }; rm -f "$FOLDER/$INSTANCE"'
"#;

    fn open(folder: &TempDir, driver: &str) -> Faults {
        let vars = Vars::from([("FOLDER".to_owned(), folder.path().display().to_string())]);
        let driver = Driver::of(driver.parse().unwrap()).unwrap();
        let targets = BTreeMap::from([("a".to_owned(), vars)]);
        Faults::new(driver, targets, folder.path().join("faults"))
    }

    fn broken(folder: &TempDir) -> usize {
        let exists = |name: &&&str| folder.path().join(name).exists();
        ["one", "two"].iter().filter(exists).count()
    }

    fn kill(faults: &Faults) -> anyhow::Result<Script> {
        let processes = vec!["a".to_owned()];
        Ok(Script {
            fault: ENDING[0].to_owned(),
            commands: faults.find(ENDING[0], &processes)?.clone(),
            processes,
            vars: Vars::new(),
        })
    }

    async fn inject(faults: &Faults, lease: Duration) -> anyhow::Result<()> {
        faults.prepare("id", &kill(faults)?, lease).await?;
        faults.begin("id", lease / 3).await
    }

    async fn until_healed(faults: &Faults) {
        let healed = async {
            while faults.active() > 0 {
                sleep(Duration::from_millis(20)).await;
            }
        };
        tokio::time::timeout(LONG / 2, healed).await.unwrap();
    }

    #[tokio::test]
    async fn a_fault_heals_when_its_program_is_gone() {
        let folder = TempDir::new().unwrap();
        let faults = open(&folder, DRIVER);
        inject(&faults, LONG).await.unwrap();
        assert_eq!(faults.verify("id").await.unwrap(), 2);
        assert!(faults.renew("id"));
        assert_eq!(broken(&folder), 2);
        assert!(kill(&faults).is_err());
        drop(faults);
        until_healed(&open(&folder, DRIVER)).await;
        assert_eq!(broken(&folder), 0);
    }

    #[tokio::test]
    async fn a_fault_heals_when_its_program_hangs() {
        let folder = TempDir::new().unwrap();
        let faults = open(&folder, DRIVER);
        let script = kill(&faults).unwrap();
        let lease = Duration::from_millis(100);
        faults.prepare("id", &script, lease).await.unwrap();
        // On a busy machine, the lease expires before `begin` sees the fault.
        let _ = faults.begin("id", LONG).await;
        until_healed(&faults).await;
        assert_eq!(broken(&folder), 0);
        assert!(!faults.renew("id"));
    }

    #[tokio::test]
    async fn another_program_heals_what_a_guard_could_not() {
        let folder = TempDir::new().unwrap();
        let faults = open(&folder, DRIVER);
        inject(&faults, LONG).await.unwrap();
        let stuck = folder.path().join("stuck");
        fs::write(&stuck, "").unwrap();
        let why = faults.end("id").await.unwrap_err().to_string();
        assert_eq!(why, "a: `heal` failed: it is stuck");
        assert_eq!(faults.active(), 2);
        fs::remove_file(stuck).unwrap();
        open(&folder, "").heal_all().await.unwrap();
        assert_eq!(broken(&folder), 0);
        assert_eq!(faults.active(), 0);
    }

    #[tokio::test]
    async fn a_failed_injection_leaves_nothing_behind() {
        for (from, to, said) in [
            ("env -i", "echo no route; exit;", "the shell did not start"),
            ("INSTANCE\"'\nv", "INSTANCE\"; false'\nv", "`inject` failed"),
            ("echo one two", ":", "`instances` failed"),
        ] {
            let folder = TempDir::new().unwrap();
            let faults = open(&folder, &DRIVER.replace(from, to));
            let why = inject(&faults, LONG).await.unwrap_err().to_string();
            assert!(why.contains(said), "{why}");
            faults.end("id").await.unwrap();
            assert_eq!(broken(&folder), 0);
            assert_eq!(faults.active(), 0);
        }
    }
}

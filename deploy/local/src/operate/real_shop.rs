//! Finds the settings of a real shop, and checks them against this machine and the shop's data.

use std::{
    env, fs, io,
    net::{Ipv4Addr, SocketAddr, TcpListener},
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
    sync::Arc,
};

use anyhow::{Context, bail, ensure};
use deploy_api::installation::launcher;

use crate::{
    config::{
        packaged,
        secrets::write_private,
        settings::{self, Https, Mistakes, Platform, SECRET, Settings},
        topology::{Payments, Spec},
        topology_dir::TopologyDir,
    },
    launcher::{
        seed,
        show::step,
        stores::{self, Found, RESTORING},
    },
    operate::{
        archive,
        backup::{self, encryption},
        init,
    },
};

/// Marks the data of a real shop, and has the path of its settings. So the demo, with its test
/// orders and its buttons for faults, never starts on that data.
pub(crate) const MARK: &str = "settings-file";

/// Also true if the data of a real shop is moved or not mounted.
pub(crate) fn is_real(dir: &TopologyDir) -> bool {
    let marks = [
        dir.data_of(MARK),
        dir.data_of(RESTORING),
        dir.last_data_file(),
    ];
    marks.iter().any(|mark| mark.exists())
}

/// True if somebody has saved the settings since the last start.
pub(crate) fn has_new_settings(dir: &TopologyDir, settings: &Settings) -> bool {
    let changed = |file: &Path| file.metadata().and_then(|found| found.modified()).ok();
    changed(&settings.path) > changed(&dir.data_of(MARK))
}

/// The given settings, else those of the last start, else the default file. `None` means the demo.
pub(crate) fn find(dir: &TopologyDir, given: Option<&Path>) -> Result<Option<Settings>, Mistakes> {
    let last = || {
        fs::read_to_string(dir.data_of(MARK))
            .ok()
            .map(PathBuf::from)
    };
    let default = || Some(init::default_file()).filter(|at| dir.name == "default" && at.exists());
    let file = given.map(Path::to_owned).or_else(last).or_else(default);
    file.map(|file| Settings::read(&file, Platform::Launcher))
        .transpose()
}

/// Gives older settings their secret. If that fails, `orders` lists the problem.
pub(crate) fn with_secret(settings: Settings) -> Result<Settings, Mistakes> {
    let has_none = settings.secret_variable().is_none() && settings.machines.is_empty();
    if !has_none || settings.add_random(SECRET).is_err() {
        return Ok(settings);
    }
    let path = settings.path.display();
    step(
        "Added",
        format_args!(
            "{SECRET} to {path}. A restore needs it, so keep a copy of that file elsewhere"
        ),
    );
    Settings::read(&settings.path, Platform::Launcher)
}

pub(crate) fn spec(settings: Settings) -> Result<Spec, Mistakes> {
    let wrong = |error| settings.mistake("TOPOLOGY", format_args!("is wrong: {error}"));
    let mut spec = Spec::read(Some(&settings.topology)).map_err(wrong)?;
    if spec.has_links()
        || spec.fault_points
        || spec.inventory.plaintext
        || spec.payments != Payments::None
    {
        let what = "is only for tests: it has latencies, faults, plaintext or test payments";
        return Err(settings.mistake("TOPOLOGY", what));
    }
    if spec.postgres.is_some() && settings.backups.off_site.bucket().is_some() {
        let what = "has standbys on one machine, which are only for practice, and have no archive. Set BACKUP_BUCKET=none";
        return Err(settings.mistake("TOPOLOGY", what));
    }
    spec.settings = Some(Arc::new(settings));
    // Otherwise, every user of the machine could call the internal routes.
    Ok(spec.with_service_tls())
}

/// Names the variables of the environment that look like settings, but do not count.
pub(crate) fn warn_of_variables(settings: Option<&Settings>) {
    let of_demo = ["SHOP_URL", "ADMIN_URL", "SMTP_URL"];
    let is_ignored = |name: &&str| settings.is_some() || of_demo.contains(name);
    let is_set = |name: &&str| env::var_os(name).is_some();
    for name in settings::names().filter(is_ignored).filter(is_set) {
        let advice = match settings {
            Some(settings) => format!("Only {} counts", settings.path.display()),
            None => format!("For a real shop, run `{} init`", launcher()),
        };
        step(
            "Warning",
            format_args!("ignoring {name} in the environment. {advice}"),
        );
    }
}

/// Gives a demo that does not run another name, so that a real shop can have its own.
pub(crate) fn rename_demo(dir: &TopologyDir) -> anyhow::Result<()> {
    let export = dir.data_of(seed::DEMO_EXPORT);
    if !export.exists() || !export.starts_with(dir.root()) {
        return Ok(());
    }
    let _lock = dir.lock()?;
    let numbered = (2..).map(|number| format!("demo-{number}"));
    let mut names = ["demo".to_owned()].into_iter().chain(numbered);
    let free = names.find(|name| !dir.root().with_file_name(name).exists());
    let aside = dir.root().with_file_name(free.unwrap_or_default());
    fs::rename(dir.root(), &aside)
        .with_context(|| format!("cannot move the demo to {}", aside.display()))?;
    step(
        "Keeping",
        format_args!("the demo's data in {}. You can delete it", aside.display()),
    );
    Ok(())
}

/// Fails unless the shop can start on the data in `dir`.
pub(crate) fn check_data(
    dir: &TopologyDir,
    spec: &Spec,
    settings: &Settings,
) -> anyhow::Result<Found> {
    let export = dir.data_of(seed::DEMO_EXPORT);
    ensure!(
        !export.exists(),
        "{} has the demo's data. Restart the shop, or with --data, name another folder. To sell with the demo's products and orders, remove only {}",
        dir.data_of("").display(),
        export.display()
    );
    let found = stores::check_for(dir, spec)?;
    if !found.is_created {
        check_new(dir, settings)?;
    }
    Ok(found)
}

/// Backups show that there is a shop, even if the disk with all its other files is not mounted.
pub(crate) fn check_new(dir: &TopologyDir, settings: &Settings) -> anyhow::Result<()> {
    let folder = &settings.backups.folder;
    ensure!(
        backup::list(folder).is_empty(),
        "{} has backups of a shop, but its data is not in {}. Put the data back, mount its disk, or name it with --data. If it is lost, run `{} restore`. To start an empty shop, choose another BACKUP_DIR",
        folder.display(),
        dir.data_of("").display(),
        launcher()
    );
    Ok(())
}

/// Fails unless the ports are free and backups can be written.
pub(crate) fn check_machine(settings: &Settings) -> anyhow::Result<()> {
    let local = |port: u16| SocketAddr::from((Ipv4Addr::LOCALHOST, port));
    let addresses = match settings.https {
        Https::Acme {
            listen, plaintext, ..
        } => vec![("HTTPS_LISTEN", listen), ("HTTP_LISTEN", plaintext)],
        Https::Files { listen, .. } => vec![("HTTPS_LISTEN", listen)],
        Https::Proxy {
            shop_port,
            admin_port,
        } => vec![
            ("SHOP_PORT", local(shop_port)),
            ("ADMIN_PORT", local(admin_port)),
        ],
    };
    for (name, address) in addresses {
        let Err(error) = TcpListener::bind(address) else {
            continue;
        };
        let advice = match error.kind() {
            io::ErrorKind::PermissionDenied if packaged::is_home() => {
                "Start the shop with `systemctl restart storefront`"
            }
            io::ErrorKind::PermissionDenied => {
                "Use the systemd unit, or run `sudo sysctl net.ipv4.ip_unprivileged_port_start=80`"
            }
            io::ErrorKind::AddrInUse => {
                "Stop the server that has it, or choose another port. Behind a web server, set HTTPS=proxy"
            }
            _ => "Choose an address of this machine",
        };
        // This is no `Mistakes`, after which systemd would not try again.
        bail!(
            "{}",
            settings.mistake(name, format!("is {address}: {error}. {advice}"))
        );
    }
    archive::check_settings(settings)?;
    check_backups(settings)
}

/// Creates the folder of the backups.
pub(crate) fn check_backups(settings: &Settings) -> anyhow::Result<()> {
    if let Err(error) = encryption::check(&settings.backups.recipients) {
        let what = format!("does not work: {error:#}");
        return Err(settings.mistake("BACKUP_AGE_KEY", what).into());
    }
    let folder = &settings.backups.folder;
    let mut private = fs::DirBuilder::new();
    let writable = private
        .recursive(true)
        .mode(0o700)
        .create(folder)
        .and_then(|()| Ok(rustix::fs::access(folder, rustix::fs::Access::WRITE_OK)?));
    if let Err(error) = writable {
        let what = format!(
            "is {}, where the shop cannot write: {error}. Under systemd, add the folder to ReadWritePaths of the unit",
            folder.display()
        );
        bail!("{}", settings.mistake("BACKUP_DIR", what));
    }
    Ok(())
}

/// Marks the data as that of a real shop.
pub(crate) fn claim(dir: &TopologyDir, settings: &Settings) -> anyhow::Result<()> {
    dir.make()?;
    write_private(
        &dir.data_of(MARK),
        settings.path.as_os_str().as_encoded_bytes(),
    )?;
    // The data may come from a demo, whose live page offers faults.
    seed::never(dir)
}

//! Brings PostgreSQL's data from `/var/tmp` into the data directory. Releases up to `2eb37e8e` kept it
//! there if they ran as root in a private home, and systems delete old files there.

use std::{
    collections::BTreeSet,
    fs::{self, File},
    io,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};

use crate::{
    config::{secrets::Secrets, topology_dir::TopologyDir},
    launcher::{
        postgres_data::wait_until_unused,
        show::step,
        stores::folders::{has_database, names_in},
    },
};

/// A link to the secrets of the shop that used the folder last.
const OWNER: &str = "secrets.json";

/// The extension of a copy on its way into the data directory.
const COPY: &str = "moving-in";

/// The extension that the original gets once its copy is complete and on disk.
const COPIED: &str = "copied";

pub(in crate::launcher::stores) fn old_folder(
    dir: &TopologyDir,
) -> anyhow::Result<Option<OldFolder>> {
    let data = dir.data_of("");
    let secrets = Secrets::load(&data)?;
    Ok(secrets.and_then(|secrets| OldFolder::find(&data, &secrets.topology_id)))
}

pub(in crate::launcher::stores) fn left_in_var_tmp(dir: &TopologyDir) -> Option<PathBuf> {
    Some(old_folder(dir).ok()??.path)
}

pub(crate) fn leave_var_tmp(dir: &TopologyDir) -> anyhow::Result<()> {
    old_folder(dir)?.map_or(Ok(()), |old| old.move_in())
}

/// The folder of one shop in `/var/tmp`.
pub(in crate::launcher::stores) struct OldFolder {
    path: PathBuf,
    data: PathBuf,
}

impl OldFolder {
    fn find(data: &Path, id: &str) -> Option<Self> {
        let path = Path::new("/var/tmp").join(format!("storefront-{id}"));
        // Every user can create folders there.
        let is_roots = path.symlink_metadata().is_ok_and(|found| found.uid() == 0);
        is_roots.then(|| Self {
            path,
            data: data.to_owned(),
        })
    }

    fn servers(&self) -> anyhow::Result<BTreeSet<String>> {
        let names = names_in(&self.path)?.into_iter();
        let servers = names.filter(|name| name.starts_with("postgres"));
        Ok(servers
            .map(|name| name.trim_end_matches(&format!(".{COPIED}")).to_owned())
            .collect())
    }

    fn move_of(&self, server: &str) -> Move {
        Move {
            from: self.path.join(server),
            copied: self.path.join(format!("{server}.{COPIED}")),
            copy: self.data.join(format!("{server}.{COPY}")),
            to: self.data.join(server),
        }
    }

    /// Name and folder of each server that has not arrived yet.
    pub(in crate::launcher::stores) fn waiting(&self) -> anyhow::Result<Vec<(String, PathBuf)>> {
        let mut waiting = Vec::new();
        for server in self.servers()? {
            let paths = self.move_of(&server);
            waiting.extend(paths.copied.exists().then(|| (server.clone(), paths.copy)));
            waiting.push((server, paths.from));
        }
        Ok(waiting)
    }

    /// Fails if the data directory is a copy, and the original still needs the folder.
    pub(in crate::launcher::stores) fn ensure_own(&self) -> anyhow::Result<()> {
        let Ok(owner) = self.path.join(OWNER).canonicalize() else {
            return Ok(());
        };
        let own = Secrets::file(&self.data).canonicalize()?;
        let other = owner.parent().unwrap_or(&owner);
        ensure!(
            owner == own || fs::read(&owner)? != fs::read(&own)?,
            "{} is a copy of {}, and both have their database in {}. Start the original once, which moves the database into it, and copy it again. Or, if the copy replaces the original, rename the original",
            self.data.display(),
            other.display(),
            self.path.display()
        );
        Ok(())
    }

    fn move_in(&self) -> anyhow::Result<()> {
        self.ensure_own()?;
        for server in self.servers()? {
            let paths = self.move_of(&server);
            wait_until_unused(&paths.from)?;
            let what = format!("{} to {}", paths.from.display(), paths.to.display());
            step("Moving", &what);
            let failed =
                || format!("cannot move {what}. Nothing is lost; fix the cause, and repeat");
            while paths.advance().with_context(failed)? {}
        }
        // Whatever else somebody has put there stays, and so does the folder then.
        let _ = fs::remove_file(self.path.join(OWNER));
        let _ = fs::remove_dir(&self.path);
        Ok(())
    }

    pub(in crate::launcher::stores) fn delete(&self) -> anyhow::Result<()> {
        if self.ensure_own().is_ok() {
            let failed = || format!("cannot delete {}", self.path.display());
            fs::remove_dir_all(&self.path).with_context(failed)?;
        }
        Ok(())
    }
}

/// The move of one server's folder. At any moment, the names tell which folder is complete.
struct Move {
    from: PathBuf,
    copied: PathBuf,
    copy: PathBuf,
    to: PathBuf,
}

impl Move {
    /// Takes the next step. Returns false if there is none.
    fn advance(&self) -> anyhow::Result<bool> {
        if self.copied.exists() && self.copy.exists() {
            rename(&self.copy, &self.to)?;
        } else if self.copied.exists() && has_database(&self.to)? {
            fs::remove_dir_all(&self.copied)?;
        } else if self.from.exists() {
            match rename(&self.from, &self.to) {
                Err(error) if error.kind() == io::ErrorKind::CrossesDevices => self.copy()?,
                renamed => renamed?,
            }
        } else {
            return Ok(false);
        }
        Ok(true)
    }

    fn copy(&self) -> anyhow::Result<()> {
        if self.copy.exists() {
            fs::remove_dir_all(&self.copy)?;
        }
        // If it outlived the launcher, it would write into the copy of the next attempt.
        let mut cp = local_servers::guarded(Path::new("cp"), None, "KILL");
        let output = cp.arg("-aT").args([&self.from, &self.copy]).output()?;
        if !output.status.success() {
            // The disk may be full.
            let _ = fs::remove_dir_all(&self.copy);
        }
        let said = String::from_utf8_lossy(&output.stderr);
        ensure!(
            output.status.success(),
            "{}",
            said.lines().next().unwrap_or("cp failed")
        );
        rustix::fs::syncfs(File::open(&self.copy)?)?;
        Ok(rename(&self.from, &self.copied)?)
    }
}

/// Returns when the new name is on disk.
fn rename(from: &Path, to: &Path) -> io::Result<()> {
    fs::rename(from, to)?;
    let mut folders = [to, from].into_iter().filter_map(Path::parent);
    folders.try_for_each(|folder| File::open(folder)?.sync_all())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    const FILES: [&str; 2] = ["data/PG_VERSION", "data/base/orders"];

    fn shop(base: &Path, data: &Path) -> OldFolder {
        let old = OldFolder {
            path: base.join("storefront-id"),
            data: data.to_owned(),
        };
        fs::create_dir_all(old.path.join("postgres/data/base")).unwrap();
        for file in FILES {
            fs::write(old.path.join("postgres").join(file), file).unwrap();
        }
        fs::write(Secrets::file(data), "secrets").unwrap();
        symlink(Secrets::file(data), old.path.join(OWNER)).unwrap();
        old
    }

    fn is_complete(server: &Path) -> bool {
        let is_there = |file| fs::read_to_string(server.join(file)).is_ok_and(|text| text == file);
        FILES.into_iter().all(is_there)
    }

    #[test]
    fn a_move_continues_after_each_step_also_across_file_systems() {
        for base in [std::env::temp_dir(), "/dev/shm".into()] {
            for steps in 0..4 {
                let base = tempfile::tempdir_in(&base).unwrap();
                let data = tempfile::tempdir().unwrap();
                let old = shop(base.path(), data.path());
                let paths = old.move_of("postgres");
                if base.path().metadata().unwrap().dev() != data.path().metadata().unwrap().dev() {
                    // An earlier copy ended halfway.
                    fs::create_dir_all(paths.copy.join("data")).unwrap();
                    fs::write(paths.copy.join(FILES[0]), "half").unwrap();
                }
                for _ in 0..steps {
                    paths.advance().unwrap();
                }
                let waiting = old.waiting().unwrap().into_iter().map(|(_, path)| path);
                let mut found: Vec<_> = waiting.chain([paths.to.clone()]).collect();
                found.retain(|path| has_database(path).unwrap());
                assert_eq!(found.len(), 1, "after {steps} steps: {found:?}");
                assert!(is_complete(&found[0]), "after {steps} steps");

                old.move_in().unwrap();
                old.move_in().unwrap();
                assert!(is_complete(&paths.to));
                assert!(!old.path.exists());
                assert_eq!(names_in(data.path()).unwrap(), ["postgres", "secrets.json"]);
            }
        }
    }

    #[test]
    fn a_move_overwrites_no_database() {
        for base in [std::env::temp_dir(), "/dev/shm".into()] {
            let base = tempfile::tempdir_in(&base).unwrap();
            let data = tempfile::tempdir().unwrap();
            let old = shop(base.path(), data.path());
            let paths = old.move_of("postgres");
            fs::create_dir_all(paths.to.join("data")).unwrap();
            fs::write(paths.to.join(FILES[0]), "other").unwrap();
            for _ in 0..2 {
                assert!(old.move_in().is_err());
            }
            assert!(is_complete(&paths.from) || is_complete(&paths.copied));
            assert_eq!(fs::read(paths.to.join(FILES[0])).unwrap(), b"other");
        }
    }

    #[test]
    fn a_copy_of_a_shop_leaves_the_database_to_the_original() {
        let [base, data, other] = [(); 3].map(|()| tempfile::tempdir().unwrap());
        let original = shop(base.path(), data.path());
        fs::copy(Secrets::file(data.path()), Secrets::file(other.path())).unwrap();
        let copy = OldFolder {
            path: original.path.clone(),
            data: other.path().to_owned(),
        };
        assert!(copy.move_in().is_err());
        copy.delete().unwrap();
        assert!(is_complete(&original.path.join("postgres")));
        drop(data);
        copy.move_in().unwrap();
        assert!(is_complete(&other.path().join("postgres")));
    }
}

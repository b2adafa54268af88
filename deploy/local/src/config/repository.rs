//! Configures pgBackRest, which keeps the shop's archive in a bucket.

use std::{fmt::Write, path::Path};

use local_servers::Packaged;
use ring::digest::{SHA256, digest};

use super::settings::Bucket;

pub(crate) const PGBACKREST: Packaged = Packaged {
    program: "/usr/bin/pgbackrest",
    name: "pgBackRest",
    package: "pgbackrest",
};

/// The name of the file that PostgreSQL's `archive_command` reads.
pub(crate) const CONFIGURATION: &str = "pgbackrest.conf";

/// PostgreSQL archives a segment of WAL when it is full, or this old.
pub(crate) const ARCHIVE_TIMEOUT_S: u64 = 60;

/// pgBackRest drops WAL beyond this, so that a bucket that is gone fills no disk. It is half of the
/// space that `doctor` wants free, and lasts an hour in a quiet shop. With `archive-async`, Debian's
/// versions would not keep it while single uploads hang.
const MAX_QUEUE: &str = "1GiB";

/// The longest silence of the bucket. pgBackRest then tries again, for more than a minute.
const PUSH_TIMEOUT_S: &str = "4";

/// PostgreSQL serves nobody while it stops, and waits for its archiver. So a stop or a switchover ends the
/// upload after this time. WAL that stays behind is a gap, after which a new backup begins.
const MAX_STOP_WAIT_S: u64 = 10;

/// The archive of one key in a bucket.
#[derive(Clone)]
pub(crate) struct Repository(pub(crate) Bucket);

impl Repository {
    /// Each key has its own folder, so that shops can share a bucket, and a new key begins anew.
    fn folder(&self) -> String {
        let hash = digest(&SHA256, self.0.cipher_key.as_bytes());
        let bytes = hash.as_ref()[..6].iter();
        let id: String = bytes.map(|byte| format!("{byte:02x}")).collect();
        format!("{}/storefront-{id}", self.0.folder)
    }

    pub(crate) fn options(&self) -> Vec<(&'static str, String)> {
        let bucket = &self.0;
        let fixed = [
            ("repo1-type", "s3"),
            ("repo1-s3-uri-style", "path"),
            ("repo1-s3-endpoint", &bucket.host),
            ("repo1-s3-bucket", &bucket.name),
            ("repo1-s3-region", &bucket.region),
            ("repo1-s3-key", &bucket.key_id),
            ("repo1-s3-key-secret", &bucket.secret),
            ("repo1-cipher-type", "aes-256-cbc"),
            ("repo1-cipher-pass", &bucket.cipher_key),
            ("compress-type", "zst"),
            ("log-level-file", "off"),
        ];
        let mut options = Vec::from(fixed.map(|(name, value)| (name, value.to_owned())));
        options.push(("repo1-storage-port", bucket.port.to_string()));
        options.push(("repo1-path", self.folder()));
        options
    }

    /// The text of [`CONFIGURATION`], for the server whose folder has its data in `data`.
    pub(crate) fn configuration(&self, stanza: &str, server: &Path) -> String {
        let mut text = "[global]\n".to_owned();
        for (name, value) in self.options() {
            let _ = writeln!(text, "{name}={value}");
        }
        let server = server.display();
        let _ = write!(
            text,
            "lock-path={server}/pgbackrest\n\
             [global:archive-push]\nio-timeout={PUSH_TIMEOUT_S}\narchive-push-queue-max={MAX_QUEUE}\n\
             [{stanza}]\npg1-path={server}/data\n"
        );
        text
    }
}

/// The parameters with which PostgreSQL archives its WAL. `file` has the [`CONFIGURATION`].
pub(crate) fn postgres_parameters(stanza: &str, file: &Path) -> [(&'static str, String); 3] {
    let file = file.to_string_lossy();
    let file = file.replace('\'', r"'\''").replace('%', "%%");
    let program = PGBACKREST.program;
    [
        ("archive_mode", "on".to_owned()),
        ("archive_timeout", ARCHIVE_TIMEOUT_S.to_string()),
        (
            "archive_command",
            until_stop(&format!(
                "{program} --config='{file}' --stanza={stanza} archive-push %p"
            )),
        ),
    ]
}

/// The command runs in the data directory, where `postmaster.pid` says since when the server stops. After a
/// kill, the archiver does not try again.
fn until_stop(command: &str) -> String {
    let is_late = format!(
        "grep -q ^stopping postmaster.pid && test -z \"$(find postmaster.pid -newermt '-{MAX_STOP_WAIT_S} seconds')\""
    );
    format!(
        "{command} & push=$!; while sleep 1 && kill -0 $push; do {is_late} && kill -KILL $push; done >/dev/null 2>&1 & wait $push"
    )
}

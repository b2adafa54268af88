//! Reads the memory and the sockets of a server from `/proc`, here or on its machine.

use std::time::Duration;

use anyhow::Context;
use serde::Deserialize;

use crate::shell::{self, Vars};

/// The shell may have to connect to another continent.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Prints KiB and sockets. Mapped files and shared buffers do not count, because they are caches. A
/// process can end meanwhile.
const SCRIPT: &str = r#"
for pid in $PIDS; do cat "/proc/$pid/status"; ls -l "/proc/$pid/fd"; done 2>/dev/null |
    awk '/^RssAnon:/ { kib += $2 } / socket:/ { sockets++ } END { print kib + 0, sockets + 0 }'
"#;

/// The sum over all processes of a server.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Usage {
    pub(crate) memory_mib: u64,
    pub(crate) sockets: u64,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct UsageCommands {
    /// Starts a shell on the server's machine.
    #[serde(default = "shell::local")]
    pub(crate) shell: String,
    /// Prints the ids of the server's processes there.
    pub(crate) pids: String,
}

impl UsageCommands {
    pub(crate) async fn read(&self, mut vars: Vars) -> anyhow::Result<Usage> {
        let exports = shell::exports(&vars);
        let script = format!("{exports}PIDS=$(\n{}\n){SCRIPT}", self.pids);
        vars.insert("CHAOS_SCRIPT".to_owned(), script);
        vars.insert("CHAOS_SHELL".to_owned(), self.shell.clone());
        let command = r#"printf %s "$CHAOS_SCRIPT" | sh -c "$CHAOS_SHELL""#;
        let printed = shell::output(command, &vars, TIMEOUT).await?;
        parse(&printed).context("none of its processes runs")
    }
}

/// A remote shell may print a greeting first.
fn parse(printed: &str) -> Option<Usage> {
    let (kib, sockets) = printed.lines().next_back()?.split_once(' ')?;
    let kib: u64 = kib.parse().ok()?;
    (kib > 0).then_some(Usage {
        memory_mib: kib.div_ceil(1_024),
        sockets: sockets.parse().ok()?,
    })
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn finds_the_sockets_of_a_process_and_refuses_one_that_has_ended() {
        let commands = UsageCommands {
            shell: "env -i PATH=\"$PATH\" sh".to_owned(),
            pids: "echo $OWN".to_owned(),
        };
        let of = |pid: u32| Vars::from([("OWN".to_owned(), pid.to_string())]);
        let listeners = [(); 3].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
        let usage = commands.read(of(std::process::id())).await.unwrap();
        assert!(usage.sockets >= listeners.len() as u64, "{usage:?}");
        let ended = commands.read(of(u32::MAX)).await.unwrap_err();
        assert_eq!(ended.to_string(), "none of its processes runs");
    }
}

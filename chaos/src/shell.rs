//! Runs the shell commands of site files and probes.

use std::{collections::BTreeMap, process::Stdio, time::Duration};

use anyhow::{Context, bail};
use tokio::{
    io::{AsyncRead, AsyncReadExt, copy, sink},
    process::Command,
    time::timeout,
};

/// Environment variables.
pub(crate) type Vars = BTreeMap<String, String>;

/// The rest of an output is ignored. A list of a thousand pods fits.
pub(crate) const MAX_OUTPUT_BYTES: u64 = 64 * 1024;

/// The exit code of `timeout` for a command that took too long.
const TIMED_OUT: i32 = 124;

/// Longer than `timeout` waits between SIGTERM and SIGKILL.
const GRACE: Duration = Duration::from_secs(2);

/// Lines of a command's output in an error message.
const QUOTED_LINES: usize = 3;

/// The command that starts a shell on this machine.
pub(crate) fn local() -> String {
    "sh".to_owned()
}

/// Returns the standard output of a command that must succeed.
pub(crate) async fn output(command: &str, vars: &Vars, limit: Duration) -> anyhow::Result<String> {
    // `timeout` also ends the command's children, and does so even if this program is killed.
    let mut child = Command::new("timeout")
        .args(["-k", "1", &seconds(limit), "sh", "-ec", command])
        .envs(vars)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .context("cannot run `timeout`; install coreutils")?;
    let printed = read(child.stdout.take());
    let errors = read(child.stderr.take());
    let ended = async { tokio::try_join!(printed, errors, child.wait()) };
    match timeout(limit + GRACE, ended).await.ok().transpose()? {
        Some((printed, _, status)) if status.success() => Ok(printed),
        Some((_, errors, status)) if status.code() != Some(TIMED_OUT) => {
            bail!("{status}: {}", last_lines(errors.lines()))
        }
        _ => bail!("it did not end within {limit:?}"),
    }
}

async fn read(pipe: Option<impl AsyncRead + Unpin>) -> std::io::Result<String> {
    let mut bytes = Vec::new();
    if let Some(mut pipe) = pipe {
        let mut start = (&mut pipe).take(MAX_OUTPUT_BYTES);
        start.read_to_end(&mut bytes).await?;
        copy(&mut pipe, &mut sink()).await?;
    }
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// A duration as `timeout` reads it.
pub(crate) fn seconds(time: Duration) -> String {
    format!("{:.3}", time.as_secs_f64())
}

/// The end of an output, for an error message.
pub(crate) fn last_lines<'a>(lines: impl Iterator<Item = &'a str>) -> String {
    let mut lines: Vec<&str> = lines.filter(|line| !line.trim().is_empty()).collect();
    lines.dedup();
    match &lines[lines.len().saturating_sub(QUOTED_LINES)..] {
        [] => "it printed no reason".to_owned(),
        last => last.join("; "),
    }
}

/// Commands that set these variables in a shell that does not inherit them.
pub(crate) fn exports(vars: &Vars) -> String {
    let export = |(name, value): (&String, &String)| {
        format!("export {name}='{}'\n", value.replace('\'', r"'\''"))
    };
    vars.iter().map(export).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT: Duration = Duration::from_secs(60);

    #[tokio::test]
    async fn exported_values_stay_text() {
        let value = "it's \"$HOME\" `id` \\\n; exit 1";
        let vars = Vars::from([("TEXT".to_owned(), value.to_owned())]);
        let command = format!("{}printf %s \"$TEXT\"", exports(&vars));
        assert_eq!(output(&command, &Vars::new(), LIMIT).await.unwrap(), value);
    }

    #[tokio::test]
    async fn errors_say_why_a_command_failed() {
        let why = async |command, limit| {
            let error = output(command, &Vars::new(), limit).await.unwrap_err();
            error.to_string()
        };
        assert_eq!(
            why("echo no route >&2; exit 3", LIMIT).await,
            "exit status: 3: no route"
        );
        assert_eq!(
            why("sleep 60", Duration::from_millis(10)).await,
            "it did not end within 10ms"
        );
    }
}

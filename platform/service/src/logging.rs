//! Writes the log as JSON lines to standard output.

use std::{env, fmt::Result, fs, os::unix::fs::MetadataExt, process};

use tracing::{Event, Level, Subscriber};
use tracing_subscriber::{
    EnvFilter, fmt,
    fmt::{
        FmtContext, FormatEvent, FormatFields,
        format::{Format, Json, JsonFields, Writer},
    },
    prelude::*,
    registry::LookupSpan,
};

use crate::{
    TraceArgs, context,
    spans::{self, BoxedLayer},
};

/// Names a process in its logs and traces.
#[derive(Clone, Copy, Debug)]
pub struct Instance<'a> {
    pub service: &'static str,
    pub name: &'a str,
    pub region: &'a str,
}

/// Starts logging: one JSON object per line, filtered by `RUST_LOG` (default `info`). Lines of a
/// request start with its ids. Also sends traces if `traces` names a collector. A second call has
/// no effect, because tests start several services in one process.
pub fn init_logging(instance: Instance<'_>, traces: &TraceArgs) {
    let Instance {
        service,
        name,
        region,
    } = instance;
    // At the level "info", sled and raft-log write a line for each sync. A purchase would wait for
    // those of raft-log.
    let filter = EnvFilter::try_from_default_env()
        .unwrap_or_else(|_| "info,sled=warn,raft_log=warn,openraft=error".into());
    let lines = fmt::format()
        .json()
        .flatten_event(true)
        .with_current_span(true)
        .with_span_list(false);
    let lines = fmt::layer()
        .fmt_fields(JsonFields::new())
        .event_format(Line {
            json: lines,
            has_priority: writes_to_journal(),
        })
        .with_filter(filter);
    let host = fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    let id = instance_id(&host, process::id());
    let resource = [
        ("service.name", service),
        ("service.instance.id", id.as_str()),
        ("cloud.region", region),
    ];
    // A list without this layer costs nothing. With `None`, tracing would ask the filter again for
    // each disabled event.
    let mut layers: Vec<BoxedLayer> = vec![lines.boxed()];
    let spans = spans::layer(traces, resource).map(|spans| layers.extend(spans));
    if tracing_subscriber::registry()
        .with(layers)
        .try_init()
        .is_ok()
    {
        tracing::info!(
            service,
            instance = name,
            region,
            pid = process::id(),
            "process starts"
        );
    }
    if let Err(error) = spans {
        tracing::error!(%error, "cannot send traces; check the variables OTEL_EXPORTER_OTLP_*");
    }
}

/// Identifies one process, as OpenTelemetry requires. In a container, this is the name of the pod.
fn instance_id(host: &str, pid: u32) -> String {
    let host = host.trim();
    match pid {
        1 => host.to_owned(),
        _ => format!("{host}-{pid}"),
    }
}

/// A child of a systemd unit inherits the variable also if its output goes to a file.
fn writes_to_journal() -> bool {
    let Ok(output) = fs::metadata("/proc/self/fd/1") else {
        return false;
    };
    let own = format!("{}:{}", output.dev(), output.ino());
    env::var("JOURNAL_STREAM").is_ok_and(|stream| stream == own)
}

/// The prefix of sd-daemon(3), which journald removes from the message.
fn priority(level: Level) -> &'static str {
    match level {
        Level::ERROR => "<3>",
        Level::WARN => "<4>",
        Level::INFO => "<6>",
        _ => "<7>",
    }
}

/// Formats a JSON line, and puts the ids of the current request first.
struct Line {
    json: Format<Json>,
    has_priority: bool,
}

impl<S, N> FormatEvent<S, N> for Line
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
{
    fn format_event(
        &self,
        scope: &FmtContext<'_, S, N>,
        mut out: Writer<'_>,
        event: &Event<'_>,
    ) -> Result {
        let level = *event.metadata().level();
        let request = context::current();
        if request.is_some() && level == Level::WARN && context::repeats_a_failure() {
            return Ok(());
        }
        if self.has_priority {
            out.write_str(priority(level))?;
        }
        let Some(request) = request else {
            return self.json.format_event(scope, out, event);
        };
        let mut line = String::new();
        self.json
            .format_event(scope, Writer::new(&mut line), event)?;
        let fields = line.strip_prefix('{').unwrap_or(&line);
        // Both ids consist of letters, digits, '-', '_' and '.', so they need no escaping.
        write!(
            out,
            r#"{{"request_id":"{}","trace_id":"{}",{fields}"#,
            request.request_id,
            request.trace.trace_id()
        )
    }
}

#[cfg(test)]
mod tests {
    use super::instance_id;

    #[test]
    fn traces_name_the_pod() {
        assert_eq!(instance_id("orders-7d4b-x2x\n", 1), "orders-7d4b-x2x");
        assert_eq!(instance_id("laptop\n", 4711), "laptop-4711");
    }
}

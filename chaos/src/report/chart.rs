//! Draws the timeline as SVG: successes, errors, latency, regions, leaders and primaries. Faults are shaded.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write,
};

use texts::xml::escape;

use super::{
    headlines::checkouts,
    regions::{Regions, Response},
};
use crate::run::Run;

const WIDTH: f64 = 1_000.0;
const LEFT: f64 = 76.0;
const RIGHT: f64 = 12.0;
const PANEL: f64 = 130.0;
const REGION: f64 = 44.0;
const GAP: f64 = 34.0;
const STRIP: f64 = 26.0;

/// Number of colours for errors. All further kinds share the last one.
pub(super) const SHADES: usize = 5;

/// Limit for the points of the chart. In longer runs, a point has several seconds.
const MOST_POINTS: u64 = 900;

struct Second {
    ok: u64,
    errors: BTreeMap<String, u64>,
    p50_us: u64,
    p99_us: u64,
}

struct Axis {
    /// Length of the run in milliseconds.
    length_ms: f64,
    /// Seconds in one point.
    step: u64,
}

impl Axis {
    fn x(&self, ms: f64) -> f64 {
        LEFT + (WIDTH - LEFT - RIGHT) * (ms / self.length_ms).clamp(0.0, 1.0)
    }
}

/// Kinds of errors of checkouts, the most frequent first.
pub(super) fn kinds(run: &Run) -> Vec<String> {
    let mut of: BTreeMap<&String, u64> = BTreeMap::new();
    for (kind, count) in checkouts(run).flat_map(|sample| &sample.errors) {
        *of.entry(kind).or_default() += count;
    }
    let mut all: Vec<(&String, u64)> = of.into_iter().collect();
    all.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    all.into_iter().map(|(kind, _)| kind.clone()).collect()
}

/// Returns the SVG. All text in it is escaped.
pub(super) fn timeline(run: &Run, regions: &Regions) -> String {
    let seconds = run.length_ms.div_ceil(1_000).max(1);
    let axis = Axis {
        length_ms: (seconds * 1_000) as f64,
        step: seconds.div_ceil(MOST_POINTS),
    };
    let points = points(run, &axis);
    let mut panels = String::new();
    throughput(&mut panels, &points, &axis, &kinds(run), GAP);
    latency(&mut panels, &points, &axis, GAP * 2.0 + PANEL);
    let mut top = GAP * 3.0 + PANEL * 2.0;
    for (name, responses) in &regions.responses {
        region(&mut panels, name, responses, &axis, top);
        top += REGION + GAP;
    }
    let leaders = run.leader_terms.iter().map(|of| Tenure {
        from_ms: of.at_ms,
        holder: of.leader.as_ref(),
        text: of.leader.as_ref().map_or("no leader".to_owned(), |leader| {
            format!("{leader}, term {}", of.term)
        }),
    });
    strip(
        &mut panels,
        "Leader and term",
        &Vec::from_iter(leaders),
        &axis,
        top,
    );
    if !run.primaries.is_empty() {
        top += STRIP + GAP;
        let primaries = run.primaries.iter().map(|of| Tenure {
            from_ms: of.at_ms,
            holder: of.primary.as_ref(),
            text: of
                .primary
                .clone()
                .unwrap_or_else(|| "no primary".to_owned()),
        });
        strip(
            &mut panels,
            "PostgreSQL primary",
            &Vec::from_iter(primaries),
            &axis,
            top,
        );
    }
    let height = top + STRIP + 20.0;
    let mut svg = format!(
        "<svg viewBox=\"0 0 {WIDTH} {height}\" role=\"img\" aria-labelledby=\"timeline-title\">"
    );
    let _ = write!(
        svg,
        "<title id=\"timeline-title\">Checkouts, latency and leader over {seconds} seconds; faults are shaded</title>"
    );
    for (nth, fault) in run.faults.iter().enumerate() {
        let from = axis.x(fault.from_ms as f64);
        let to = axis.x(fault.to_ms.unwrap_or(run.length_ms) as f64);
        let width = (to - from).max(2.0);
        let bottom = height - 20.0;
        let _ = write!(
            svg,
            "<rect class=\"fault\" x=\"{from:.1}\" y=\"16\" width=\"{width:.1}\" height=\"{:.1}\"><title>{}</title></rect>",
            bottom - 16.0,
            escape(&fault.label())
        );
        let next = run.faults.get(nth + 1);
        let room = next.map_or(WIDTH, |next| axis.x(next.from_ms as f64)) - from;
        let labels = [fault.label(), fault.name.clone()];
        let Some(label) = labels.into_iter().find(|label| fits(label, room)) else {
            continue;
        };
        let _ = write!(
            svg,
            "<text class=\"fault-name\" x=\"{:.1}\" y=\"12\">{}</text>",
            from + 2.0,
            escape(&label)
        );
    }
    svg.push_str(&panels);
    ticks(&mut svg, &axis, height - 4.0);
    svg.push_str("</svg>");
    svg
}

/// A letter needs about 7 units.
fn fits(text: &str, width: f64) -> bool {
    width > 6.0 + text.len() as f64 * 7.0
}

fn points(run: &Run, axis: &Axis) -> BTreeMap<u64, Second> {
    let mut points: BTreeMap<u64, Second> = BTreeMap::new();
    let last = run.length_ms / 1_000;
    for second in (0..=last).step_by(usize::try_from(axis.step).unwrap_or(1)) {
        points.insert(
            second,
            Second {
                ok: 0,
                errors: BTreeMap::new(),
                p50_us: 0,
                p99_us: 0,
            },
        );
    }
    for sample in checkouts(run) {
        let Some(point) = points.get_mut(&(sample.second / axis.step * axis.step)) else {
            continue;
        };
        point.ok += sample.ok;
        point.p50_us = point.p50_us.max(sample.p50_us);
        point.p99_us = point.p99_us.max(sample.p99_us);
        sample
            .errors
            .iter()
            .for_each(|(kind, count)| *point.errors.entry(kind.clone()).or_default() += count);
    }
    points
}

fn frame(svg: &mut String, (top, height): (f64, f64), title: &str, most: &str) {
    let right = WIDTH - RIGHT;
    let bottom = top + height;
    let _ = write!(
        svg,
        "<text class=\"panel\" x=\"{LEFT}\" y=\"{:.1}\">{title}</text>",
        top - 6.0
    );
    let _ = write!(
        svg,
        "<line class=\"axis\" x1=\"{LEFT}\" y1=\"{bottom:.1}\" x2=\"{right}\" y2=\"{bottom:.1}\"/>"
    );
    let _ = write!(
        svg,
        "<line class=\"grid\" x1=\"{LEFT}\" y1=\"{top:.1}\" x2=\"{right}\" y2=\"{top:.1}\"/>"
    );
    for (y, text) in [(top + 4.0, most), (bottom + 4.0, "0")] {
        let _ = write!(
            svg,
            "<text class=\"number\" x=\"{:.1}\" y=\"{y:.1}\">{text}</text>",
            LEFT - 6.0
        );
    }
}

/// A bar for each second, with the successes below and the errors above.
fn throughput(
    svg: &mut String,
    points: &BTreeMap<u64, Second>,
    axis: &Axis,
    kinds: &[String],
    top: f64,
) {
    let total = |point: &Second| point.ok + point.errors.values().sum::<u64>();
    let most = points.values().map(total).max().unwrap_or_default().max(1);
    frame(
        svg,
        (top, PANEL),
        "Checkouts a second: successes, and errors by kind",
        &format!("{}/s", most.div_ceil(axis.step)),
    );
    let scale = PANEL / most as f64;
    for (second, point) in points {
        let mut bar = Bar::at(axis, *second, top + PANEL);
        bar.stack(svg, "ok", point.ok as f64 * scale);
        for (shade, kind) in kinds.iter().enumerate() {
            let class = format!("error shade-{}", shade.min(SHADES - 1));
            let count = point.errors.get(kind).copied().unwrap_or_default();
            bar.stack(svg, &class, count as f64 * scale);
        }
    }
}

struct Bar {
    x: f64,
    y: f64,
    width: f64,
}

impl Bar {
    fn at(axis: &Axis, second: u64, bottom: f64) -> Self {
        let x = axis.x(second as f64 * 1e3);
        let width = (axis.x((second + axis.step) as f64 * 1e3) - x - 0.6).max(0.6);
        Self {
            x,
            y: bottom,
            width,
        }
    }

    fn stack(&mut self, svg: &mut String, class: &str, height: f64) {
        self.y -= height;
        let Self { x, y, width } = self;
        if height > 0.0 {
            let _ = write!(
                svg,
                "<rect class=\"{class}\" x=\"{x:.1}\" y=\"{y:.1}\" width=\"{width:.1}\" height=\"{height:.1}\"/>"
            );
        }
    }
}

fn region(
    svg: &mut String,
    name: &str,
    responses: &BTreeMap<(u64, Response), u64>,
    axis: &Axis,
    top: f64,
) {
    let mut points: BTreeMap<u64, BTreeMap<Response, u64>> = BTreeMap::new();
    for ((second, response), count) in responses {
        let point = points.entry(second / axis.step * axis.step).or_default();
        *point.entry(*response).or_default() += count;
    }
    let most: u64 = points
        .values()
        .map(|point| point.values().sum())
        .max()
        .unwrap_or(1);
    let title = format!("Responses in {}, with retries", escape(name));
    frame(
        svg,
        (top, REGION),
        &title,
        &format!("{}/s", most.div_ceil(axis.step)),
    );
    for (second, point) in points {
        let mut bar = Bar::at(axis, second, top + REGION);
        for (response, count) in point {
            bar.stack(svg, response.class(), REGION * count as f64 / most as f64);
        }
    }
}

/// Lines through the middle of each second. They are interrupted where no checkout succeeded.
fn latency(svg: &mut String, points: &BTreeMap<u64, Second>, axis: &Axis, top: f64) {
    let most = points
        .values()
        .map(|point| point.p99_us)
        .max()
        .unwrap_or_default()
        .max(1_000);
    frame(
        svg,
        (top, PANEL),
        "Latency of checkouts, from their due time: p50 and p99",
        &format!("{} ms", most / 1_000),
    );
    for (class, of) in [
        ("p99", (|point| point.p99_us) as fn(&Second) -> u64),
        ("p50", |point| point.p50_us),
    ] {
        let mut path = String::new();
        let mut pen_is_down = false;
        for (second, point) in points {
            if point.ok == 0 {
                pen_is_down = false;
                continue;
            }
            let x = axis.x((*second as f64 + axis.step as f64 / 2.0) * 1e3);
            let y = top + PANEL - PANEL * of(point) as f64 / most as f64;
            let _ = write!(path, "{}{x:.1} {y:.1}", if pen_is_down { "L" } else { "M" });
            pen_is_down = true;
        }
        let _ = write!(svg, "<path class=\"line {class}\" d=\"{path}\"/>");
    }
}

/// Who has a role, from this time until the next tenure.
struct Tenure<'a> {
    from_ms: u64,
    holder: Option<&'a String>,
    text: String,
}

fn strip(svg: &mut String, title: &str, tenures: &[Tenure<'_>], axis: &Axis, top: f64) {
    let _ = write!(
        svg,
        "<text class=\"panel\" x=\"{LEFT}\" y=\"{:.1}\">{title}</text>",
        top - 6.0
    );
    let names: BTreeSet<&String> = tenures.iter().filter_map(|tenure| tenure.holder).collect();
    for (
        at,
        Tenure {
            from_ms,
            holder,
            text,
        },
    ) in tenures.iter().enumerate()
    {
        let from = axis.x(*from_ms as f64);
        let to = axis.x(tenures
            .get(at + 1)
            .map_or(axis.length_ms, |next| next.from_ms as f64));
        let place = names.iter().position(|name| Some(*name) == *holder);
        let class = place.map_or("no-leader".to_owned(), |place| {
            format!("leader-{}", place % 4)
        });
        let width = (to - from).max(1.0);
        let _ = write!(
            svg,
            "<rect class=\"leader {class}\" x=\"{from:.1}\" y=\"{top:.1}\" width=\"{width:.1}\" height=\"{STRIP}\">"
        );
        let _ = write!(svg, "<title>{}</title></rect>", escape(text));
        let short = holder.and_then(|name| name.rsplit('-').next());
        let mut labels = [Some(text.as_str()), short].into_iter().flatten();
        if let Some(text) = labels.find(|text| fits(text, width)) {
            let _ = write!(
                svg,
                "<text class=\"leader-name\" x=\"{:.1}\" y=\"{:.1}\">{}</text>",
                from + 6.0,
                top + 17.0,
                escape(text)
            );
        }
    }
}

fn ticks(svg: &mut String, axis: &Axis, y: f64) {
    let seconds = axis.length_ms / 1e3;
    let step = [1.0, 2.0, 5.0, 10.0, 30.0, 60.0, 300.0, 600.0]
        .into_iter()
        .find(|step| seconds / step <= 12.0)
        .unwrap_or(1_200.0);
    let mut at = 0.0;
    while at <= seconds {
        let _ = write!(
            svg,
            "<text class=\"tick\" x=\"{:.1}\" y=\"{y:.1}\">{at} s</text>",
            axis.x(at * 1e3)
        );
        at += step;
    }
}

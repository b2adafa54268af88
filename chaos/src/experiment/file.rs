//! Reads experiment files. Unknown fields are errors.

use std::{collections::BTreeMap, num::NonZeroU8, path::Path, time::Duration};

use serde::Deserialize;
use toml::Spanned;

use super::{
    bound::{abort, at_most, did_you_mean, invariant, share},
    error::ExperimentError,
    model::{
        Abort, AbortWhen, Condition, Expect, Experiment, Invariant, LONGEST_RUN, Load, Probe,
        ProbeKind, Random, Sale, Steady, Step,
    },
    time::{length, show, time},
    write::{with_parameters, with_value, with_wan_limits},
};
use crate::{
    fault::{CATALOG, Entry, Fault, Pick, Target},
    shell,
    site::Commands,
};

type Text = Spanned<String>;

/// Limits for an experiment file. A longer one would not be readable.
const MAX_FILE_BYTES: usize = 256 * 1024;
const MAX_STEPS: usize = 500;
const MAX_PROBES: usize = 20;

/// Defaults for a debug build on a busy machine.
const DEFAULT_RATE: f64 = 4.0;
const DEFAULT_INVENTORY_RATE: f64 = 8.0;
const DEFAULT_LEASE: Duration = Duration::from_secs(5);
const DEFAULT_AGAIN_WITHIN: Duration = Duration::from_secs(60);
const DEFAULT_CONDITION_WITHIN: Duration = Duration::from_secs(120);
const DEFAULT_PROBE_INTERVAL: Duration = Duration::from_secs(1);
const DEFAULT_PROBE_TIMEOUT: Duration = Duration::from_secs(5);

/// Limit for the requests a second of one generator.
const MOST_RATE: f64 = 10_000.0;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    experiment: Head,
    #[serde(default)]
    parameters: BTreeMap<String, String>,
    #[serde(default)]
    topology: TopologyPart,
    #[serde(default)]
    load: LoadPart,
    steady: SteadyPart,
    #[serde(default, rename = "probe")]
    probes: Vec<ProbePart>,
    #[serde(default, rename = "step")]
    steps: Vec<Spanned<StepPart>>,
    random: Option<RandomPart>,
    #[serde(default)]
    abort: AbortPart,
    expect: ExpectPart,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Head {
    name: Text,
    hypothesis: String,
    #[serde(default)]
    seed: u64,
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct TopologyPart {
    orders_instances: Option<NonZeroU8>,
    #[serde(default)]
    sandbox: bool,
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct LoadPart {
    #[serde(rename = "for")]
    time: Option<Text>,
    rate: Option<Spanned<f64>>,
    inventory_rate: Option<Spanned<f64>>,
    node_reads: Option<Spanned<f64>>,
    sale: Option<Spanned<SalePart>>,
    #[serde(default)]
    seller: bool,
    trials: Option<bool>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SalePart {
    units: u32,
    shoppers: u32,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SteadyPart {
    window: Text,
    checkout_success: Option<Text>,
    p99: Option<Text>,
    #[serde(default)]
    replicas_in_sync: bool,
    again_within: Option<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ProbePart {
    name: Text,
    url: Option<Text>,
    /// Has no parameters, because shells use braces too.
    command: Option<String>,
    every: Option<Text>,
    timeout: Option<Text>,
    success: Option<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct StepPart {
    at: Option<Text>,
    /// Like the three commands below, it has no parameters.
    when: Option<Text>,
    within: Option<Text>,
    #[serde(default)]
    optional: bool,
    fault: Text,
    target: Option<Text>,
    peer: Option<Text>,
    inject: Option<String>,
    verify: Option<String>,
    heal: Option<String>,
    #[serde(rename = "for")]
    time: Option<Text>,
    #[serde(default)]
    set: BTreeMap<String, toml::Value>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RandomPart {
    #[serde(rename = "for")]
    time: Text,
    every: Text,
    #[serde(default)]
    shuffle: bool,
    pick: Vec<Spanned<StepPart>>,
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct AbortPart {
    any: Option<Vec<Text>>,
    lease: Option<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ExpectPart {
    checkout_success: Option<Text>,
    rto: Option<Text>,
    #[serde(default)]
    rpo_ops: u64,
    max_unavailable: Option<Text>,
    #[serde(default)]
    wan: WanPart,
    invariants: Option<Vec<Text>>,
    settles_within: Option<Text>,
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct WanPart {
    rto: Option<Text>,
    max_unavailable: Option<Text>,
}

/// Reads a file. `given` replaces the defaults of its parameters.
pub fn read(path: &Path, given: &BTreeMap<String, String>) -> Result<Experiment, ExperimentError> {
    let unreadable = |source| ExperimentError::Unreadable {
        file: path.to_owned(),
        source,
    };
    let text = std::fs::read_to_string(path).map_err(unreadable)?;
    parse(&path.display().to_string(), &text, given)
}

/// `name`: the name of the file, for error messages.
pub fn parse(
    name: &str,
    text: &str,
    given: &BTreeMap<String, String>,
) -> Result<Experiment, ExperimentError> {
    if text.len() > MAX_FILE_BYTES {
        return Err(ExperimentError::at(
            name,
            "",
            &(0..0),
            format!("an experiment must have at most {MAX_FILE_BYTES} bytes"),
        ));
    }
    let file: File =
        toml::from_str(text).map_err(|error| ExperimentError::of_parser(name, text, &error))?;
    let mut parameters = file.parameters.clone();
    for (parameter, value) in given {
        let Some(known) = parameters.get_mut(parameter) else {
            let allowed = file.parameters.keys().cloned().collect();
            return Err(ExperimentError::NoParameter {
                file: name.to_owned(),
                name: parameter.clone(),
                allowed,
            });
        };
        known.clone_from(value);
    }
    Reader {
        name,
        text,
        given,
        parameters,
    }
    .experiment(file)
}

impl Experiment {
    /// The same experiment with `rate` shoppers a second.
    ///
    /// # Errors
    /// When the rate is out of bounds.
    pub fn at_rate(&self, rate: f64) -> Result<Self, ExperimentError> {
        parse(
            "--rate",
            &with_value(&self.text, "load", "rate", rate),
            &BTreeMap::new(),
        )
    }

    /// Like [`Self::at_rate`], and the direct clients of the inventory change by the same factor.
    pub(crate) fn scaled_to(&self, rate: f64) -> Result<Self, ExperimentError> {
        let direct = (self.load.inventory_rate * rate / self.load.rate).ceil();
        let text = with_value(&self.text, "load", "inventory_rate", direct);
        parse(&self.name, &text, &BTreeMap::new())?.at_rate(rate)
    }

    /// The same experiment with its limits for distant regions.
    pub(crate) fn over_wan(&self) -> Result<Self, ExperimentError> {
        parse(&self.name, &with_wan_limits(&self.text), &BTreeMap::new())
    }
}

struct Reader<'a> {
    name: &'a str,
    text: &'a str,
    given: &'a BTreeMap<String, String>,
    /// The given values, and the defaults of the other parameters.
    parameters: BTreeMap<String, String>,
}

type Read<T> = Result<T, ExperimentError>;

/// Parses `4s`, or a range such as `500ms..4s`.
fn durations(text: &str) -> Result<(Duration, Option<Duration>), String> {
    let one = |text: &str| length(text.trim()).map_err(|error| error.to_string());
    let Some((shortest, longest)) = text.split_once("..") else {
        return Ok((one(text)?, None));
    };
    match (one(shortest)?, one(longest)?) {
        (shortest, longest) if shortest <= longest => Ok((shortest, Some(longest))),
        _ => Err("a range begins with the shorter time, such as \"500ms..4s\"".to_owned()),
    }
}

fn plain_name(name: &str) -> Result<String, &'static str> {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    let fine = !name.is_empty() && name.len() <= 60 && name.bytes().all(plain);
    fine.then(|| name.to_owned())
        .ok_or("a name has up to 60 letters, digits, '-' and '_'")
}

fn url(text: &str) -> Result<ProbeKind, &'static str> {
    let uri = text.parse::<http::Uri>();
    let fine = uri.is_ok_and(|uri| matches!(uri.scheme_str(), Some("http" | "https")));
    fine.then(|| ProbeKind::Url(text.to_owned()))
        .ok_or("a url begins with http:// or https://")
}

/// Those of the fault `command`, which alone needs no target.
fn commands(step: &StepPart, pick: &Pick) -> Result<Option<Commands>, &'static str> {
    match (pick.fault, &step.inject, &step.verify, &step.heal) {
        (Fault::Command, Some(inject), Some(verify), heal) => Ok(Some(Commands {
            shell: shell::local(),
            inject: inject.clone(),
            verify: verify.clone(),
            heal: heal.clone().unwrap_or_else(|| ":".to_owned()),
        })),
        (Fault::Command, ..) => {
            Err("a command needs `inject`, and a `verify` that proves its effect")
        }
        (_, None, None, None) if pick.target == Target::Nothing => {
            Err("a step needs a target, such as target = \"leader\"")
        }
        (_, None, None, None) => Ok(None),
        _ => Err("only fault = \"command\" has `inject`, `verify` and `heal`"),
    }
}

impl Reader<'_> {
    fn wrong(&self, span: std::ops::Range<usize>, what: impl ToString) -> ExperimentError {
        ExperimentError::at(self.name, self.text, &span, what)
    }

    /// Replaces the parameters in a text, and parses it. Errors have the position of the text.
    fn of<T, E: ToString>(&self, text: &Text, read: impl FnOnce(&str) -> Result<T, E>) -> Read<T> {
        let filled = self
            .filled(text.get_ref())
            .map_err(|what| self.wrong(text.span(), what))?;
        read(&filled).map_err(|error| self.wrong(text.span(), error.to_string()))
    }

    fn time(&self, text: Option<&Text>, default: Duration) -> Read<Duration> {
        text.map_or(Ok(default), |text| self.of(text, time))
    }

    fn experiment(&self, file: File) -> Read<Experiment> {
        let name = self.of(&file.experiment.name, plain_name)?;
        if file.steps.len() > MAX_STEPS {
            return Err(self.wrong(
                file.steps[MAX_STEPS].span(),
                format!("an experiment must have at most {MAX_STEPS} steps"),
            ));
        }
        let steps = file
            .steps
            .iter()
            .map(|step| self.step(step))
            .collect::<Read<Vec<Step>>>()?;
        let random = file
            .random
            .as_ref()
            .map(|random| self.random(random))
            .transpose()?;
        if steps.is_empty() && random.is_none() && file.load.time.is_none() {
            return Err(self.wrong(
                0..0,
                "the experiment has no faults; add a [[step]] or [random]",
            ));
        }
        let load = self.load(&file.load)?;
        let steady = self.steady(&file.steady)?;
        self.fits(&file, &steps, random.as_ref(), (&load, &steady))?;
        let mut steps = steps;
        steps.sort_by_key(|step| step.at);
        Ok(Experiment {
            name,
            hypothesis: file.experiment.hypothesis.clone(),
            seed: file.experiment.seed,
            orders_instances: file.topology.orders_instances.map(NonZeroU8::get),
            sandbox: file.topology.sandbox,
            load,
            steady,
            probes: self.probes(&file.probes)?,
            steps,
            random,
            abort: self.abort(&file.abort)?,
            expect: self.expect(&file.expect)?,
            text: with_parameters(self.text, self.given),
        })
    }

    /// The load ends after `LONGEST_RUN`. The whole run must fit, including the gate and the
    /// recovery.
    fn fits(
        &self,
        file: &File,
        steps: &[Step],
        random: Option<&Random>,
        (load, steady): (&Load, &Steady),
    ) -> Read<()> {
        let around = steady.gate_within() + steady.recovery_within();
        let check = |span: std::ops::Range<usize>, takes: Duration| {
            match around + takes <= LONGEST_RUN {
            true => Ok(()),
            false => Err(self.wrong(
                span,
                format!(
                    "a run takes at most {}, but with the gate and the recovery, this one may take {}",
                    show(LONGEST_RUN),
                    show(Duration::from_secs((around + takes).as_secs()))
                ),
            )),
        }
        };
        check(file.steady.window.span(), Duration::ZERO)?;
        if let Some(time) = &file.load.time {
            check(time.span(), load.time)?;
        }
        for (part, step) in file.steps.iter().zip(steps) {
            let wait = step
                .when
                .as_ref()
                .map_or(Duration::ZERO, |when| when.within);
            check(part.span(), step.at + wait + step.pick.time)?;
        }
        if let (Some(part), Some(random)) = (&file.random, random) {
            check(part.time.span(), random.time)?;
        }
        file.load
            .sale
            .as_ref()
            .map_or(Ok(()), |sale| check(sale.span(), load.sale_time()))
    }

    fn load(&self, of: &LoadPart) -> Read<Load> {
        let rate = |given: Option<&Spanned<f64>>, default: f64, least: f64| {
            let Some(given) = given else {
                return Ok(default);
            };
            let is_fine = (least..=MOST_RATE).contains(given.get_ref());
            is_fine.then_some(*given.get_ref()).ok_or_else(|| {
                self.wrong(
                    given.span(),
                    format!("must be {least} to {MOST_RATE} a second"),
                )
            })
        };
        let sale = of.sale.as_ref().map(|sale| {
            let SalePart { units, shoppers } = *sale.get_ref();
            let fine = units > 0 && shoppers > 0;
            fine.then_some(Sale { units, shoppers }).ok_or_else(|| {
                self.wrong(
                    sale.span(),
                    "a sale needs at least one unit and one shopper",
                )
            })
        });
        Ok(Load {
            time: self.time(of.time.as_ref(), Duration::ZERO)?,
            rate: rate(of.rate.as_ref(), DEFAULT_RATE, 0.1)?,
            inventory_rate: rate(of.inventory_rate.as_ref(), DEFAULT_INVENTORY_RATE, 0.1)?,
            node_reads: rate(of.node_reads.as_ref(), 0.0, 0.0)?,
            sale: sale.transpose()?,
            seller: of.seller,
            trials: of.trials.unwrap_or(true),
        })
    }

    fn steady(&self, of: &SteadyPart) -> Read<Steady> {
        Ok(Steady {
            window: self.of(&of.window, length)?,
            checkout_success_ppm: of
                .checkout_success
                .as_ref()
                .map(|text| self.of(text, share))
                .transpose()?,
            p99: of
                .p99
                .as_ref()
                .map(|text| self.of(text, at_most))
                .transpose()?,
            replicas_in_sync: of.replicas_in_sync,
            again_within: self.time(of.again_within.as_ref(), DEFAULT_AGAIN_WITHIN)?,
        })
    }

    fn probes(&self, parts: &[ProbePart]) -> Read<Vec<Probe>> {
        let mut probes: Vec<Probe> = Vec::new();
        for part in parts {
            let wrong = |what: &str| Err(self.wrong(part.name.span(), what));
            let name = self.of(&part.name, plain_name)?;
            if probes.len() == MAX_PROBES {
                return wrong(&format!("an experiment has at most {MAX_PROBES} probes"));
            }
            if probes.iter().any(|other| other.name == name) {
                return wrong("another probe has this name");
            }
            let kind = match (&part.url, &part.command) {
                (Some(text), None) => self.of(text, url)?,
                (None, Some(command)) => ProbeKind::Command(command.clone()),
                _ => return wrong("a probe needs either a url or a command"),
            };
            let length_or = |text: Option<&Text>, default| {
                text.map_or(Ok(default), |text| self.of(text, length))
            };
            let success = part.success.as_ref();
            probes.push(Probe {
                name,
                kind,
                every: length_or(part.every.as_ref(), DEFAULT_PROBE_INTERVAL)?,
                timeout: length_or(part.timeout.as_ref(), DEFAULT_PROBE_TIMEOUT)?,
                success_ppm: success.map_or(Ok(1_000_000), |text| self.of(text, share))?,
            });
        }
        Ok(probes)
    }

    fn step(&self, of: &Spanned<StepPart>) -> Read<Step> {
        let part = of.get_ref();
        if part.at.is_none() && part.when.is_none() {
            return Err(self.wrong(of.span(), "a step needs a begin, such as at = \"10s\""));
        }
        if let (None, Some(within)) = (&part.when, &part.within) {
            return Err(self.wrong(within.span(), "`within` limits the wait for `when`"));
        }
        let at = self.time(part.at.as_ref(), Duration::ZERO)?;
        let within = self.time(part.within.as_ref(), DEFAULT_CONDITION_WITHIN)?;
        let when = part.when.as_ref().map(|command| Condition {
            command: command.get_ref().clone(),
            within,
        });
        let pick = self.pick(of)?;
        match (&part.time, pick.longest) {
            (Some(range), Some(_)) => Err(self.wrong(
                range.span(),
                "a step has one duration; only [[random.pick]] takes a range",
            )),
            _ => Ok(Step {
                at,
                pick,
                when,
                is_optional: part.optional,
            }),
        }
    }

    fn pick(&self, of: &Spanned<StepPart>) -> Read<Pick> {
        let StepPart {
            fault: name,
            target,
            peer,
            time,
            set,
            ..
        } = of.get_ref();
        let suggestion =
            |word: &str| did_you_mean(word, &CATALOG.map(|entry| entry.name).join(", "));
        let entry = self.of(name, |word| {
            Entry::named(word).map_err(|error| format!("{error}{}", suggestion(word)))
        })?;
        let text = |value: &toml::Value| {
            value
                .as_str()
                .map_or_else(|| value.to_string(), str::to_owned)
        };
        let set = set
            .iter()
            .map(|(name, value)| (name.clone(), text(value)))
            .collect();
        let parse = |text: &Text| self.of(text, |text| text.parse::<Target>());
        let target = target
            .as_ref()
            .map(parse)
            .transpose()?
            .unwrap_or(Target::Nothing);
        let peer = peer.as_ref().map(parse).transpose()?;
        let pick = Pick::new(entry, &set, target, peer);
        let mut pick = pick.map_err(|error| self.wrong(of.span(), error))?;
        pick.commands = commands(of.get_ref(), &pick).map_err(|why| self.wrong(of.span(), why))?;
        (pick.time, pick.longest) = match (time, entry.lasts()) {
            (Some(time), true) => self.of(time, durations)?,
            (Some(time), false) => {
                return Err(self.wrong(
                    time.span(),
                    format!("{} ends by itself; remove `for`", entry.name),
                ));
            }
            (None, true) if pick.commands.is_none() => {
                return Err(self.wrong(
                    of.span(),
                    format!("{} needs a duration, such as for = \"10s\"", entry.name),
                ));
            }
            (None, _) => (Duration::ZERO, None),
        };
        Ok(pick)
    }

    /// Replaces each `{parameter}` with its value.
    fn filled(&self, text: &str) -> Result<String, String> {
        let mut filled = text.to_owned();
        for (name, value) in &self.parameters {
            filled = filled.replace(&format!("{{{name}}}"), value);
        }
        let known = || {
            self.parameters
                .keys()
                .map(String::as_str)
                .collect::<Vec<_>>()
                .join(", ")
        };
        if filled.contains(['{', '}']) {
            Err(format!(
                "{text:?} has an unknown parameter; [parameters] has {}",
                known()
            ))
        } else {
            Ok(filled)
        }
    }

    fn random(&self, of: &RandomPart) -> Read<Random> {
        let picks = of.pick.iter().map(|pick| match pick.get_ref() {
            StepPart { at: Some(at), .. } => {
                Err(self.wrong(at.span(), "the seed chooses the time; remove `at`"))
            }
            StepPart { when: Some(_), .. }
            | StepPart {
                within: Some(_), ..
            }
            | StepPart { optional: true, .. } => Err(self.wrong(
                pick.span(),
                "only a [[step]] has `when`, `within` and `optional`",
            )),
            _ => self.pick(pick),
        });
        let time = self.of(&of.time, length)?;
        let every = self.of(&of.every, length)?;
        if time.as_millis() / every.as_millis() > MAX_STEPS as u128 {
            return Err(self.wrong(
                of.every.span(),
                format!("this gives more than {MAX_STEPS} faults in {}", show(time)),
            ));
        }
        let picks = picks.collect::<Read<Vec<Pick>>>()?;
        if picks.is_empty() {
            Err(self.wrong(
                of.time.span(),
                "[random] needs at least one [[random.pick]]",
            ))
        } else {
            Ok(Random {
                time,
                every,
                picks,
                shuffle: of.shuffle,
            })
        }
    }

    fn abort(&self, of: &AbortPart) -> Read<Abort> {
        let any = match &of.any {
            Some(any) => any
                .iter()
                .map(|text| self.of(text, abort))
                .collect::<Read<Vec<AbortWhen>>>()?,
            None => vec![AbortWhen::InvariantViolated, AbortWhen::Operator],
        };
        let lease = self.time(of.lease.as_ref(), DEFAULT_LEASE)?;
        let longest = deploy_api::MAX_LEASE;
        match &of.lease {
            Some(text) if lease.is_zero() || lease > longest => Err(self.wrong(
                text.span(),
                format!("a lease must be at most {}", show(longest)),
            )),
            _ => Ok(Abort { any, lease }),
        }
    }

    fn expect(&self, of: &ExpectPart) -> Read<Expect> {
        let ms = |text: &Text| {
            self.of(text, time)
                .map(|time| u64::try_from(time.as_millis()).unwrap_or(u64::MAX))
        };
        for limit in of.wan.rto.iter().chain(&of.wan.max_unavailable) {
            ms(limit)?;
        }
        Ok(Expect {
            checkout_success_ppm: of
                .checkout_success
                .as_ref()
                .map(|text| self.of(text, share))
                .transpose()?,
            rto_ms: of.rto.as_ref().map(ms).transpose()?,
            rpo_ops: of.rpo_ops,
            max_unavailable_ms: of.max_unavailable.as_ref().map(ms).transpose()?,
            invariants: match &of.invariants {
                Some(listed) => listed
                    .iter()
                    .map(|text| self.of(text, invariant))
                    .collect::<Read<_>>()?,
                None => Invariant::all(),
            },
            settles_within: of
                .settles_within
                .as_ref()
                .map(|text| self.of(text, time))
                .transpose()?,
        })
    }
}

#[cfg(test)]
#[path = "file_tests.rs"]
mod tests;

//! Tests of valid and invalid experiment files.

use super::*;
use crate::experiment::AbortWhen;

const WHOLE: &str = r#"
[experiment]
name = "region-cut-leader"
hypothesis = "checkouts resume in under 2 s, nothing acknowledged is lost"
seed = 7
[parameters]
whom = "leader"
[steady]
window = "30s"
checkout_success = ">= 99.9%"
p99 = "<= 150ms"
replicas_in_sync = true
[[step]]
at = "1s"
fault = "link.latency"
target = "region-of({whom})"
for = "60s"
set = { latency = "80ms" }
[[step]]
at = "0s"
fault = "leader.transfer"
target = "follower"
[abort]
any = ["invariant.violated", "error_rate > 50% for 30s", "operator"]
lease = "5s"
[expect]
rto = "2s"
rpo_ops = 0
max_unavailable = "2500ms"
invariants = ["no_oversell", "no_lost_ack", "conservation", "exactly_once", "linearizable", "stale <= 2s"]
"#;

fn read_it(text: &str) -> Result<Experiment, ExperimentError> {
    parse("x.toml", text, &BTreeMap::new())
}

#[test]
fn distance_replaces_only_the_limits_that_name_it() {
    let near = read_it(&format!("{WHOLE}wan = {{ rto = \"3s\" }}")).unwrap();
    assert_eq!(near.expect.rto_ms, Some(2_000));
    let replayed = read_it(&near.over_wan().unwrap().text).unwrap();
    assert_eq!(replayed.expect.rto_ms, Some(3_000));
    assert_eq!(replayed.expect.max_unavailable_ms, Some(2_500));
    assert!(read_it(&format!("{WHOLE}wan = {{ rto = \"soon\" }}")).is_err());
}

#[test]
fn reads_all_parts_of_a_file() {
    let found = read_it(WHOLE).unwrap();
    assert_eq!(found.name.as_str(), "region-cut-leader");
    assert_eq!(found.seed, 7);
    assert_eq!(found.steady.checkout_success_ppm, Some(999_000));
    assert_eq!(found.steady.p99, Some(Duration::from_millis(150)));
    let steps: Vec<(&str, String)> = found
        .steps
        .iter()
        .map(|step| (step.pick.entry.name, step.pick.target.to_string()))
        .collect();
    assert_eq!(
        steps,
        [
            ("leader.transfer", "follower".to_owned()),
            ("link.latency", "region-of(leader)".to_owned())
        ]
    );
    assert_eq!(found.expect.rto_ms, Some(2_000));
    assert_eq!(found.expect.max_unavailable_ms, Some(2_500));
    assert!(found.abort.any.contains(&AbortWhen::ErrorRate {
        above_ppm: 500_000,
        time: Duration::from_secs(30)
    }));
    let given = BTreeMap::from([("whom".to_owned(), "redis:eu".to_owned())]);
    assert_eq!(
        parse("x.toml", WHOLE, &given).unwrap().steps[1]
            .pick
            .target
            .to_string(),
        "region-of(redis:eu)"
    );
}

#[test]
fn errors_have_a_position_and_the_valid_values() {
    let cases = [
        (
            "fault = \"link.latency\"",
            "fault = \"link.latancy\"",
            ":15:9: ",
            "did you mean \"link.latency\"?",
        ),
        (
            "fault = \"link.latency\"",
            "fault = \"process.kill\"",
            ":13:1: ",
            "no parameter \"latency\". Its parameters: none",
        ),
        ("for = \"60s\"\n", "", ":13:1: ", "needs a duration"),
        (
            "for = \"60s\"",
            "for = \"60\"",
            ":17:7: ",
            "500ms, 10s, 5m or 1h",
        ),
        ("at = \"1s\"\n", "", ":13:1: ", "needs a begin"),
        ("target = \"follower\"", "", ":19:1: ", "needs a target"),
        (
            "\"leader.transfer\"",
            "\"command\"\ninject = \":\"",
            ":19:1: ",
            "`verify`",
        ),
        (
            "\"leader.transfer\"",
            "\"leader.transfer\"\npeer = \"edge\"",
            ":19:1: ",
            "takes no peer",
        ),
        (
            "target = \"follower\"",
            "target = \"follower\"\nfor = \"1s\"",
            ":23:7: ",
            "ends by itself",
        ),
        (
            "target = \"follower\"",
            "target = \"edge:\"",
            ":22:10: ",
            "invalid target",
        ),
        (
            "target = \"follower\"",
            "target = \"{who}\"",
            ":22:10: ",
            "[parameters] has whom",
        ),
        (
            "\"80ms\"",
            "80",
            ":13:1: ",
            "latency must be 1ms to 60000ms",
        ),
        (
            "p99 = \"<= 150ms\"",
            "p99 = 150",
            ":11:7: ",
            "expected a string",
        ),
        (
            "checkout_success",
            "checkout_sucess",
            ":10:1: ",
            "did you mean \"checkout_success\"?",
        ),
        ("[steady]", "[stedy]", ":8:2: ", "did you mean \"steady\"?"),
        (
            "\"linearizable\"",
            "\"linearisable\"",
            "",
            "did you mean \"linearizable\"?",
        ),
        (
            "\"operator\"",
            "\"operators\"",
            ":24:",
            "Available: invariant.violated",
        ),
        (
            "lease = \"5s\"",
            "lease = \"5m\"",
            ":25:9: ",
            "a lease must be at most 1m",
        ),
        (
            "rto = \"2s\"",
            "rto_s = 2",
            ":27:1: ",
            "did you mean \"rto\"?",
        ),
        ("seed = 7", "seed = 7 7", ":5:8: ", "expected"),
        (
            "name = \"region-cut-leader\"",
            "name = \"a b\"",
            ":3:8: ",
            "letters, digits",
        ),
    ];
    for (from, to, place, what) in cases {
        assert!(WHOLE.contains(from), "{from}");
        let error = read_it(&WHOLE.replacen(from, to, 1))
            .unwrap_err()
            .to_string();
        assert!(
            error.starts_with("x.toml:") && error.contains(place) && error.contains(what),
            "{to}: {error}"
        );
    }
    let unknown = parse(
        "x.toml",
        WHOLE,
        &BTreeMap::from([("region".to_owned(), "eu".to_owned())]),
    )
    .unwrap_err()
    .to_string();
    assert!(
        unknown.contains("no parameter \"region\"") && unknown.contains("Its parameters: whom"),
        "{unknown}"
    );
    let nothing =
        WHOLE.split("[[step]]").next().unwrap().to_owned() + "[expect]\ninvariants = []\n";
    assert!(
        read_it(&nothing)
            .unwrap_err()
            .to_string()
            .contains("has no faults")
    );
}

/// Everything that defines what an experiment does.
fn meaning(of: &Experiment) -> impl PartialEq + std::fmt::Debug {
    (
        of.schedule(),
        of.seed,
        of.load.clone(),
        of.steady.clone(),
        of.abort.clone(),
        of.expect.clone(),
    )
}

#[test]
fn the_text_of_an_experiment_parses_to_the_same_experiment() {
    let random = "[random]\nfor = \"{time}\"\nevery = \"20s\"\n[[random.pick]]\nfault = \"process.kill\"\ntarget = \"{whom}\"\nfor = \"5s\"\n\
        [[random.pick]]\nfault = \"clock.skew\"\ntarget = \"random(follower)\"\nfor = \"5s\"\nset = { offset = \"-300ms\" }\n";
    let text = WHOLE
        .split("[[step]]")
        .next()
        .unwrap()
        .replace("[parameters]", "[parameters]\ntime = \"1m\"")
        + random;
    let text = text + "[expect]\ninvariants = [\"linearizable\"]\n";
    let given = BTreeMap::from([
        ("time".to_owned(), "5m".to_owned()),
        ("whom".to_owned(), "redis:eu".to_owned()),
    ]);
    let found = parse("x.toml", &text, &given).unwrap();
    let steps = found.schedule();
    assert!(
        steps.len() >= 13 && steps.windows(2).all(|pair| pair[0].at < pair[1].at),
        "{}",
        steps.len()
    );
    assert!(
        steps
            .iter()
            .any(|step| step.pick.target.to_string() == "redis:eu")
    );
    assert_eq!(meaning(&read_it(&found.text).unwrap()), meaning(&found));

    let busier = found.at_rate(60.0).unwrap();
    assert_eq!(busier.load.rate, 60.0);
    assert_eq!(busier.schedule(), steps.clone());
    assert_eq!(meaning(&read_it(&busier.text).unwrap()), meaning(&busier));
    assert!(
        found
            .at_rate(1e9)
            .unwrap_err()
            .to_string()
            .starts_with("--rate:")
    );
}

#[test]
fn rejects_runs_that_are_too_long() {
    let error = |from: &str, to: &str| {
        read_it(&WHOLE.replacen(from, to, 1))
            .unwrap_err()
            .to_string()
    };
    let step = error("for = \"60s\"", "for = \"3h\"");
    assert!(
        step.starts_with("x.toml:13:1: a run takes at most 3h, but with the gate and the recovery, this one may take "),
        "{step}"
    );
    let window = error("window = \"30s\"", "window = \"1h\"");
    assert!(
        window.starts_with("x.toml:9:10: a run takes at most 3h"),
        "{window}"
    );
    let load = "[load]\nrate = 0.5\nsale = { units = 5, shoppers = 10000 }\n[steady]";
    let sale = error("[steady]", load);
    assert!(
        sale.starts_with("x.toml:10:8: a run takes at most 3h"),
        "{sale}"
    );
    assert!(read_it(&WHOLE.replacen("[steady]", &load.replace("0.5", "5"), 1)).is_ok());
    let drawn = "[random]\nfor = \"179m\"\nevery = \"5m\"\n[[random.pick]]\nfault = \"leader.transfer\"\ntarget = \"follower\"\n[abort]";
    let random = error("[abort]", drawn);
    assert!(random.contains(": a run takes at most 3h"), "{random}");
}

#[test]
fn the_seed_draws_the_duration_of_a_stall() {
    let random = "[random]\nfor = \"10m\"\nevery = \"8s\"\n[[random.pick]]\nfault = \"process.pause\"\ntarget = \"postgres\"\nfor = \"500ms..4s\"\n[abort]";
    let text = WHOLE.replacen("[abort]", random, 1);
    let steps = read_it(&text).unwrap().schedule();
    let stalls = steps
        .iter()
        .filter(|step| step.pick.entry.name == "process.pause");
    let ms = stalls.map(|step| step.pick.time.as_millis());
    assert!((500..1_000).contains(&ms.clone().min().unwrap()));
    assert!((3_500..=4_000).contains(&ms.max().unwrap()));
    let error = |text: String| read_it(&text).unwrap_err().to_string();
    assert!(error(text.replace("500ms..4s", "4s..1s")).contains("begins with the shorter"));
    assert!(error(WHOLE.replace("60s", "1s..4s")).contains("a step has one duration"));
}

#[test]
fn a_probe_has_a_url_or_a_command() {
    let read = |probe: &str| {
        let text = format!("{WHOLE}\n[[probe]]\nname = 'own'\n{probe}");
        parse("x.toml", &text, &BTreeMap::new()).map(|read| read.probes[0].kind.clone())
    };
    assert_eq!(
        read("url = 'http://127.0.0.1/{whom}'").unwrap(),
        ProbeKind::Url("http://127.0.0.1/leader".to_owned())
    );
    assert_eq!(
        read("command = 'test ${A}'").unwrap(),
        ProbeKind::Command("test ${A}".to_owned())
    );
    for (probe, said) in [
        ("", "either a url or a command"),
        ("url = '127.0.0.1'", "begins with http://"),
        ("command = ':'\nevery = '0s'", "too short"),
        ("command = ':'\n[[probe]]\nname = 'own'", "another probe"),
    ] {
        let why = read(probe).unwrap_err().to_string();
        assert!(why.contains(said), "{why}");
    }
}

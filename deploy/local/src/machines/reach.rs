//! Which machines answer, and which of them sell. A machine that is down explains most other failures.

use std::{
    io,
    net::{SocketAddr, TcpStream},
    time::Duration,
};

use anyhow::bail;
use deploy_api::ProcessKind::Edge;
use local_servers::readiness;
use serde_json::Value;

use super::{
    layout::{self, WIREGUARD_PORT},
    machine::Machine,
    shared::Region,
};
use crate::{
    config::wiring::Port,
    launcher::parallel::{ask_all, both},
    operate::findings::{Finding, Seen},
};

/// Across continents, with one lost packet.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Status {
    Down,
    /// Only its public address answers.
    CutOff,
    Answers,
    Sells,
}

/// The status of each region's machine.
pub(super) struct Reach(Vec<(String, Status)>);

/// A refusal also shows that the machine runs.
fn answers(address: SocketAddr) -> bool {
    match TcpStream::connect_timeout(&address, CONNECT_TIMEOUT) {
        Ok(_) => true,
        Err(error) => error.kind() == io::ErrorKind::ConnectionRefused,
    }
}

fn sells(region: &Region) -> bool {
    let health = readiness::get(&region.at(Edge, Port::Main), "/health/region");
    let health = serde_json::from_str::<Value>(&health.unwrap_or_default());
    health.is_ok_and(|health| health["status"] == "sells")
}

fn status(region: &Region, public_port: u16) -> Status {
    let port = layout::port(Edge, Port::Main).unwrap_or_default();
    let (is_public, is_private) = both(
        || answers((region.address, public_port).into()),
        || answers((region.private(), port).into()),
    );
    match (is_private, is_public) {
        (true, _) if sells(region) => Status::Sells,
        (true, _) => Status::Answers,
        (false, true) => Status::CutOff,
        (false, false) => Status::Down,
    }
}

/// Such as "eu, us and ap".
fn listed(names: &[&str]) -> String {
    match names {
        [before @ .., last] if !before.is_empty() => format!("{} and {last}", before.join(", ")),
        _ => names.concat(),
    }
}

/// Such as "machine us is down".
fn machines_are(names: &[&str], what: &str) -> Option<String> {
    match names {
        [] => None,
        [one] => Some(format!("machine {one} is {what}")),
        _ => Some(format!("machines {} are {what}", listed(names))),
    }
}

impl Reach {
    pub(super) fn probe(machine: &Machine, public_port: u16) -> Self {
        Self(ask_all(&machine.shared.regions, |region| {
            (region.name.clone(), status(region, public_port))
        }))
    }

    fn with(&self, wanted: &[Status]) -> Vec<&str> {
        let found = self.0.iter().filter(|(_, status)| wanted.contains(status));
        found.map(|(name, _)| name.as_str()).collect()
    }

    fn silent(&self) -> Vec<&str> {
        self.with(&[Status::Down, Status::CutOff])
    }

    /// Whether it answers in the tunnel.
    pub(super) fn answers(&self, region: &str) -> bool {
        !self.silent().contains(&region)
    }

    pub(super) fn is_down(&self, region: &str) -> bool {
        self.with(&[Status::Down]).contains(&region)
    }

    /// The result of a check that needs all machines, if one is silent.
    pub(super) fn unknown(&self) -> Option<Seen> {
        let silent = self.silent();
        let text = format!("not checked without {}", listed(&silent));
        (!silent.is_empty()).then_some(Seen::Unknown(text))
    }

    pub(super) fn finding(&self) -> Finding<Seen> {
        let selling = match &self.with(&[Status::Sells])[..] {
            [] => "no machine that answers sells".to_owned(),
            [one] => format!("{one} sells"),
            several => format!("{} sell", listed(several)),
        };
        let down = machines_are(&self.with(&[Status::Down]), "down");
        let cut_off = machines_are(&self.with(&[Status::CutOff]), "cut off from this one");
        let advice = match (&down, &cut_off) {
            (None, None) if self.with(&[Status::Answers]).is_empty() => {
                return Ok(Seen::Fine(selling));
            }
            (None, None) => {
                let others = listed(&self.with(&[Status::Answers]));
                return Ok(Seen::Warning(format!("{selling}. No sales in {others}")));
            }
            (Some(_), _) => "See docs/runbooks/region-loss.md".to_owned(),
            (None, Some(_)) => {
                format!("Check that it has joined, and that UDP port {WIREGUARD_PORT} is open")
            }
        };
        let causes = Vec::from_iter(down.into_iter().chain(cut_off));
        bail!("{}; {selling}. {advice}", causes.join(", and "))
    }
}

#[cfg(test)]
mod tests {
    use super::{Status::*, *};

    fn reach(statuses: [Status; 3]) -> Reach {
        let names = ["us", "eu", "ap"].map(str::to_owned);
        Reach(names.into_iter().zip(statuses).collect())
    }

    #[test]
    fn the_cause_comes_first_and_then_who_sells() {
        for (statuses, start) in [
            ([Down, Sells, Sells], "machine us is down; eu and ap sell. "),
            (
                [Down, Down, Answers],
                "machines us and eu are down; no machine that answers sells. ",
            ),
            (
                [Sells, CutOff, Down],
                "machine ap is down, and machine eu is cut off from this one; us sells. ",
            ),
        ] {
            let said = reach(statuses).finding().unwrap_err().to_string();
            assert!(said.starts_with(start), "{said}");
            assert!(reach(statuses).unknown().is_some());
        }
        let whole = reach([Sells; 3]);
        let all_sell = Seen::Fine("us, eu and ap sell".to_owned());
        assert_eq!(whole.finding().unwrap(), all_sell);
        assert_eq!(whole.unknown(), None);
        let partly = reach([Answers, Sells, Sells]).finding().unwrap();
        assert!(matches!(partly, Seen::Warning(_)), "{partly:?}");
    }
}

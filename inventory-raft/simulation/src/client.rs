//! A simulated client. It runs one operation at a time, and retries commands until their outcome is
//! known.

use std::{io, time::Duration};

use inventory_api::OutcomeCode;
use inventory_raft::ledger::{Command, Outcome, SkuStock};
use storefront_types::Sku;
use tokio::time::{sleep, timeout};
use turmoil::net::UdpSocket;

use crate::{
    check::{CommandKey, key},
    protocol::{CLIENT_PORT, DATAGRAM_BYTES, Reply, Request, host},
    rng::Rng,
    workload::{Operation, Workload},
    world::World,
};

/// Earlier commands that a client may repeat.
const MAX_PAST: usize = 60;

/// Attempts before a client may give up a read, or a command that every node refused.
const MIN_ATTEMPTS: u32 = 4;

/// Sends requests to nodes.
pub(crate) struct Caller {
    world: World,
    name: String,
    socket: UdpSocket,
    rng: Rng,
    number: u64,
    /// Gets the next request.
    pub(crate) leader: Option<u64>,
}

impl Caller {
    pub(crate) async fn bind(world: World, name: String, rng: Rng) -> io::Result<Self> {
        let socket = UdpSocket::bind(("0.0.0.0", CLIENT_PORT)).await?;
        Ok(Self {
            world,
            name,
            socket,
            rng,
            number: 0,
            leader: None,
        })
    }

    /// Sends a request to one node. Returns `None` if there is no reply in time.
    pub(crate) async fn once(
        &mut self,
        ask: &Request,
        patience: Duration,
    ) -> io::Result<Option<Reply>> {
        self.number += 1;
        let hosts = self.world.plan.hosts();
        let to = self
            .leader
            .take()
            .unwrap_or_else(|| self.rng.between(1, hosts));
        let question = postcard::to_vec(&(self.number, ask)).map_err(io::Error::other)?;
        // A node that is down does not reply.
        let _ = self
            .socket
            .send_to(&question, (host(to), CLIENT_PORT))
            .await;
        let Ok(reply) = timeout(patience, self.answer()).await else {
            return Ok(None);
        };
        let reply = reply?;
        self.leader = if let Reply::Refused { leader } = &reply {
            leader.filter(|leader| *leader != to)
        } else {
            Some(to)
        };
        Ok(Some(reply))
    }

    async fn answer(&self) -> io::Result<Reply> {
        let mut buffer = vec![0; DATAGRAM_BYTES];
        loop {
            let (length, _) = self.socket.recv_from(&mut buffer).await?;
            match postcard::from_bytes::<(u64, Reply)>(&buffer[..length]) {
                Ok((number, reply)) if number == self.number => return Ok(reply),
                _ => {}
            }
        }
    }

    async fn pause(&mut self) {
        sleep(self.rng.ms(1, 60)).await;
    }
}

/// The result of all attempts.
enum Final {
    Reply(Reply),
    /// Every node refused the request.
    NotExecuted,
}

pub(crate) struct Client {
    caller: Caller,
    workload: Workload,
    /// Commands with an outcome, for repetitions.
    past: Vec<Command>,
}

/// Runs until the faults are over and every outcome is known.
pub(crate) async fn run(world: World, number: u64, mut rng: Rng) -> turmoil::Result {
    let workload = Workload::new(rng.fork(), world.plan.memo_bytes);
    let caller = Caller::bind(world.clone(), format!("c{number}"), rng).await?;
    let mut client = Client {
        caller,
        workload,
        past: Vec::new(),
    };
    if number == 1 {
        let first = client.workload.first_stock();
        client.command(first, true).await?;
        world.state().is_stocked = true;
    }
    while !world.state().is_stocked {
        client.caller.pause().await;
    }
    while !world.state().is_calm {
        client.next().await?;
    }
    client.finish().await?;
    Ok(())
}

impl Client {
    async fn next(&mut self) -> io::Result<()> {
        if self.caller.rng.percent(60) {
            self.caller.pause().await;
        }
        if !self.past.is_empty() && self.caller.rng.percent(12) {
            let again = self.caller.rng.pick(&self.past).clone();
            return self.command(vec![again], false).await;
        }
        match self.workload.next() {
            Operation::Read(sku) => self.read(sku, false).await,
            Operation::Commands(commands) => self.command(commands, false).await,
        }
    }

    /// Repeats all earlier commands, and reads all stock.
    async fn finish(&mut self) -> io::Result<()> {
        for command in std::mem::take(&mut self.past) {
            self.command(vec![command], true).await?;
        }
        for sku in self.workload.skus() {
            self.read(sku, true).await?;
        }
        Ok(())
    }

    async fn ask(&mut self, ask: &Request, must: bool) -> io::Result<Final> {
        let mut attempts = 0;
        let mut is_certain = true;
        let changes = matches!(ask, Request::Submit(_));
        loop {
            let patience = self.caller.rng.ms(150, 1_500);
            match self.caller.once(ask, patience).await? {
                Some(Reply::Refused { .. }) => {}
                Some(Reply::Unknown) | None => is_certain = false,
                Some(reply) => return Ok(Final::Reply(reply)),
            }
            attempts += 1;
            let may_give_up = !must && attempts >= MIN_ATTEMPTS && (is_certain || !changes);
            if may_give_up && self.caller.rng.percent(25) {
                return Ok(Final::NotExecuted);
            }
            self.caller.pause().await;
        }
    }

    async fn read(&mut self, sku: Sku, must: bool) -> io::Result<()> {
        let known = self.caller.world.state().history.known;
        let ask = Request::Read(sku.clone());
        let Final::Reply(Reply::Stock(index, stock)) = self.ask(&ask, must).await? else {
            return Ok(());
        };
        self.noted(&format_args!(
            "reads {sku} after entry {index}: {}",
            summary(stock.as_ref())
        ));
        self.caller.world.state().read(known, index);
        Ok(())
    }

    async fn command(&mut self, commands: Vec<Command>, must: bool) -> io::Result<()> {
        match self.ask(&Request::Submit(commands.clone()), must).await? {
            Final::Reply(Reply::Outcomes(outcomes)) if outcomes.len() == commands.len() => {
                for (command, outcome) in commands.into_iter().zip(outcomes) {
                    self.noted(&format_args!("{outcome:?} for {command:?}"));
                    self.caller.world.state().decided(&command, &outcome);
                    self.decided(&command, &outcome);
                }
            }
            Final::Reply(other) => {
                let name = &self.caller.name;
                let count = commands.len();
                self.caller
                    .world
                    .state()
                    .violated(format!("{name} sent {count} commands and got {other:?}"));
            }
            Final::NotExecuted => {
                for command in commands {
                    self.noted(&format_args!("gives up {command:?}"));
                    self.caller.world.state().history.given_up(&command);
                }
            }
        }
        Ok(())
    }

    fn decided(&mut self, command: &Command, outcome: &Outcome) {
        if let Command::Reserve { id, .. }
        | Command::Sell {
            id,
            ttl_ms: Some(_),
            ..
        }
        | Command::Replace {
            id,
            ttl_ms: Some(_),
            ..
        } = command
            && outcome.code == OutcomeCode::Ok
            && !outcome.replayed
        {
            self.workload.made(*id);
        }
        let again = key(command).is_some_and(CommandKey::is_once);
        if again && !outcome.replayed && self.past.len() < MAX_PAST {
            self.past.push(command.clone());
        }
    }

    fn noted(&self, line: &std::fmt::Arguments<'_>) {
        self.caller
            .world
            .note(&format_args!("{} {line}", self.caller.name));
    }
}

fn summary(stock: Option<&SkuStock>) -> String {
    stock.map_or_else(
        || "nothing".to_owned(),
        |stock| {
            format!(
                "version {}, {} on hand, {} reserved",
                stock.version,
                stock.on_hand(),
                stock.reserved()
            )
        },
    )
}

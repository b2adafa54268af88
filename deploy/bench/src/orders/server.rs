//! Sends commands over a pool of connections, and retries them as a client of the API should.

use std::{cell::RefCell, io, time::Duration};

use anyhow::{Context, ensure};
use tokio::{
    sync::Semaphore,
    time::{Instant, sleep, timeout},
};
use uuid::Uuid;

use crate::{
    checkout::request::{PAUSE, post, ticket_of},
    wire::Wire,
};

/// An edge keeps a checkout in the waiting room for up to 15 s, and then needs up to 15 s for it.
const TIMEOUT: Duration = Duration::from_secs(35);

/// An edge sends shoppers away for up to five minutes.
const MAX_WAIT: Duration = Duration::from_secs(360);

/// Staff get `404` for an order that is accepted, but not yet recorded.
const RETRIED: [u16; 5] = [404, 429, 502, 503, 504];

pub(super) struct Reply {
    status: u16,
    pub(super) body: String,
    /// The token of a new guest.
    pub(super) session: Option<String>,
    retry_after: Duration,
}

pub(super) struct Server {
    address: String,
    idle: RefCell<Vec<Wire>>,
    connections: Semaphore,
}

impl Server {
    pub(super) fn new(address: String, connections: usize) -> Self {
        Self {
            address,
            idle: RefCell::default(),
            connections: Semaphore::new(connections),
        }
    }

    /// Returns the response once it is a success.
    pub(super) async fn command(
        &self,
        path: &str,
        token: Option<&str>,
        body: &str,
    ) -> anyhow::Result<Reply> {
        let began = Instant::now();
        let key = format!("Idempotency-Key: {}\r\n", Uuid::new_v4());
        let mut headers = key.clone();
        loop {
            let (failure, pause) = match self.send(&post(path, token, &headers, body)).await {
                Ok(reply) if reply.status < 300 => return Ok(reply),
                Ok(reply) => {
                    let failure = format!("{path} returned {}: {}", reply.status, reply.body);
                    ensure!(RETRIED.contains(&reply.status), failure);
                    if let Some(ticket) = ticket_of(&reply.body) {
                        headers = format!("{key}Waiting-Ticket: {ticket}\r\n");
                    }
                    (failure, reply.retry_after)
                }
                Err(error) => (format!("{path}: {error:#}"), PAUSE),
            };
            ensure!(began.elapsed() + pause < MAX_WAIT, failure);
            sleep(pause).await;
        }
    }

    async fn send(&self, request: &[u8]) -> anyhow::Result<Reply> {
        let _permit = self.connections.acquire().await?;
        let idle = self.idle.borrow_mut().pop();
        // The server may have closed an idle connection.
        if let Some(wire) = idle
            && let Ok(reply) = self.exchange(wire, request).await
        {
            return Ok(reply);
        }
        let wire = Wire::open(&self.address).await.context("cannot connect")?;
        Ok(self.exchange(wire, request).await?)
    }

    async fn exchange(&self, mut wire: Wire, request: &[u8]) -> io::Result<Reply> {
        let (status, body) = timeout(TIMEOUT, wire.exchange(request)).await??;
        let body = String::from_utf8_lossy(body).into_owned();
        let seconds = wire.header("retry-after").and_then(|s| s.parse().ok());
        let reply = Reply {
            status,
            body,
            session: wire.header("session-token").map(str::to_owned),
            retry_after: seconds.map_or(PAUSE, Duration::from_secs),
        };
        self.idle.borrow_mut().push(wire);
        Ok(reply)
    }
}

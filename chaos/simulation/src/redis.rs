//! The Redis of a region. `contract.rs` compares it with the real one.

use std::{
    collections::{BTreeMap, BTreeSet},
    io,
    sync::atomic::{AtomicU64, Ordering},
};

use async_trait::async_trait;
use orders_checkout::{CachedCart, CartCache, CartWrite};
use redis::{RedisResult, ScriptInvocation, Value};
use storefront_types::ShopperId;

use crate::{
    process::{Connection, Lost},
    world::World,
};

#[derive(Clone, Default)]
pub(crate) struct Data {
    carts: BTreeMap<ShopperId, CachedCart>,
    unsaved: BTreeSet<ShopperId>,
}

#[derive(Default)]
pub(crate) struct Redis {
    pub(crate) data: Data,
    started_at: u64,
    has_evicted: bool,
}

impl Redis {
    /// Starts again with what was on its disk.
    pub(crate) fn restart(&mut self, data: Data, now: u64) {
        self.data = data;
        self.started_at = now;
        self.has_evicted = false;
    }

    /// Unsaved carts have no TTL, so they stay.
    pub(crate) fn evict(&mut self, is_chosen: impl Fn(ShopperId) -> bool) {
        let Data { carts, unsaved } = &mut self.data;
        let before = carts.len();
        carts.retain(|shopper, _| unsaved.contains(shopper) || !is_chosen(*shopper));
        self.has_evicted |= carts.len() < before;
    }
}

pub(crate) struct RedisClient {
    connection: Connection<Redis>,
    connected_at: AtomicU64,
}

impl RedisClient {
    pub(crate) fn new(connection: Connection<Redis>) -> Self {
        Self {
            connected_at: connection.process.world.elapsed().into(),
            connection,
        }
    }

    async fn call<T: Send + 'static>(
        &self,
        effect: impl FnOnce(&mut Redis, &World) -> T + Send + 'static,
    ) -> RedisResult<T> {
        let connected_at = self.connected_at.load(Ordering::Relaxed);
        // A restart breaks the connection, and the next call finds that out.
        let call = self.connection.call(move |redis, world| {
            (redis.started_at <= connected_at).then(|| effect(redis, world))
        });
        let error = match call.await {
            Ok(Some(result)) => return Ok(result),
            Err(Lost::NoAnswer) => io::ErrorKind::TimedOut,
            Ok(None) | Err(Lost::Refused) => {
                let now = self.connection.process.world.elapsed();
                self.connected_at.store(now, Ordering::Relaxed);
                io::ErrorKind::BrokenPipe
            }
        };
        Err(io::Error::from(error).into())
    }
}

impl Data {
    fn write(&mut self, write: CartWrite) -> bool {
        let old = self.carts.get(&write.shopper);
        let stamps = old.map_or(&[][..], |old| &old.stamps);
        let has_stamp =
            write.expected_stamp.is_none() || stamps.first().copied() == write.expected_stamp;
        if old.map_or(0, |old| old.version) != write.expected || !has_stamp {
            return false;
        }
        let stamps = stamps.iter().copied().take(8);
        let new = CachedCart {
            version: write.version,
            json: write.json,
            base: write.base.or(old.map(|old| old.base)).unwrap_or(0),
            stamps: std::iter::once(write.stamp).chain(stamps).collect(),
        };
        self.carts.insert(write.shopper, new);
        match write.base == Some(write.version) {
            true => self.unsaved.remove(&write.shopper),
            false => self.unsaved.insert(write.shopper),
        };
        true
    }

    fn saved(&mut self, shopper: ShopperId, version: i64) {
        let cart = self.carts.get_mut(&shopper);
        if cart.as_ref().is_none_or(|cart| cart.version == version) {
            self.unsaved.remove(&shopper);
        }
        if let Some(cart) = cart {
            cart.base = version;
        }
    }

    fn forget(&mut self, shopper: ShopperId, version: i64) {
        if self.carts.get(&shopper).map(|cart| cart.version) == Some(version) {
            self.carts.remove(&shopper);
            self.unsaved.remove(&shopper);
        }
    }
}

#[async_trait]
impl CartCache for RedisClient {
    async fn read(&self, shopper: ShopperId) -> RedisResult<Option<CachedCart>> {
        self.call(move |redis, _| redis.data.carts.get(&shopper).cloned())
            .await
    }

    async fn write(&self, write: CartWrite) -> RedisResult<bool> {
        self.call(|redis, _| redis.data.write(write)).await
    }

    async fn unsaved(&self, limit: usize) -> RedisResult<Vec<ShopperId>> {
        self.call(move |redis, _| redis.data.unsaved.iter().copied().take(limit).collect())
            .await
    }

    async fn saved(&self, carts: &[(ShopperId, i64)]) -> RedisResult<()> {
        let carts = carts.to_vec();
        self.call(|redis, _| {
            for (shopper, version) in carts {
                redis.data.saved(shopper, version);
            }
        })
        .await
    }

    async fn forget(&self, shopper: ShopperId, version: i64) -> RedisResult<()> {
        self.call(move |redis, _| redis.data.forget(shopper, version))
            .await
    }

    async fn probe(&self) -> RedisResult<()> {
        self.call(|_, _| ()).await
    }

    async fn uptime_s(&self) -> RedisResult<Option<i64>> {
        self.call(|redis, world| i64::try_from((world.elapsed() - redis.started_at) / 1_000).ok())
            .await
    }

    async fn has_evicted(&self) -> RedisResult<bool> {
        self.call(|redis, _| redis.has_evicted).await
    }

    /// Limits no unpaid order.
    async fn run(&self, _: &ScriptInvocation<'_>) -> RedisResult<Value> {
        self.call(|_, _| Value::Array(Vec::new())).await
    }
}

//! Runs private PostgreSQL and Redis servers for the launcher.
//!
//! Patroni, etcd and HAProxy replicate PostgreSQL over two regions. Each instance has its own data
//! directory and ports, so servers that already run on the machine stay untouched.

mod etcd;
mod haproxy;
mod http_router;
mod install;
mod patroni;
mod postgres;
mod programs;
pub mod readiness;
mod redis;
mod spawn;

pub use etcd::Etcd;
pub use haproxy::{Haproxy, Upstream};
pub use http_router::HttpRouter;
pub use install::{
    InstallError, Packaged, ensure_installed, ensure_packages, ensure_replication_installed,
};
pub use patroni::{Location, Passwords, Patroni};
pub use postgres::{
    Postgres, PostgresPrograms, move_old_data, password_hash, path_for_postgres, postgres_client,
    postmaster, share_with_postgres,
};
pub use programs::is_reachable_for_all;
pub use redis::{REPAIR_REDIS, Redis};
pub use spawn::{
    Environment, ServerError, free_listener, free_port, guarded, serve, write_private,
};

//! The released paths of `local-servers` and `test-support`. New code depends on those.

pub use local_servers::{
    Etcd, Haproxy, HttpRouter, InstallError, Location, Packaged, Passwords, Patroni, Postgres,
    PostgresPrograms, Redis, ServerError, Upstream, ensure_installed, ensure_packages,
    ensure_replication_installed, free_listener, free_port, guarded, is_reachable_for_all,
    move_old_data, password_hash, postgres_client, postmaster, readiness, serve, write_private,
};
pub use test_support::{
    Page, Pebble, ServiceProcess, TestRedis, TestServer, database, database_from_template,
    free_address, new_database, postgres_url, redis_url, single_node, tools,
};

//! Counts the SQL statements of the services with `pg_stat_statements`, for benchmarks and tests.

use std::{collections::BTreeMap, net::SocketAddr};

use anyhow::Context;
use deploy_api::ProcessKind;
use local_servers::Postgres;

use super::{Starting, Supervisor};
use crate::launcher::process_runner::Until;

/// With `BEGIN` and `COMMIT`, and without the statements of triggers and of the superuser.
const COUNTS: &str = r"
    select coalesce(json_object_agg(statement, calls), '{}') from (
        select datname || ': ' || regexp_replace(query, '\s+', ' ', 'g') as statement, sum(calls) as calls
        from pg_stat_statements join pg_database on oid = dbid
        where toplevel and userid <> 'postgres'::regrole group by 1) as counted";

impl Supervisor {
    /// Restarts PostgreSQL, so no service may run yet.
    pub(super) fn load_statement_counts(&self) -> anyhow::Result<()> {
        self.run_as_superuser(
            "alter system set shared_preload_libraries = 'pg_stat_statements';
             create extension if not exists pg_stat_statements",
        )?;
        let layout = self.layout();
        let postgres = layout.managed("postgres")?;
        postgres.runner.stop().recv()?.map_err(anyhow::Error::msg)?;
        Starting::begin(postgres, Until::Ready).wait()
    }

    /// How often the services have sent each statement, by its database and text. Needs
    /// [`crate::Spec::with_statement_counts`].
    pub fn statements(&self) -> anyhow::Result<BTreeMap<String, u64>> {
        Ok(serde_json::from_str(&self.run_as_superuser(COUNTS)?)?)
    }

    /// The URL of a database for statements that [`Self::statements`] leaves out.
    pub fn superuser_url(&self, database: &str) -> anyhow::Result<String> {
        let password = &self.secrets().postgres;
        let address = self.postgres_address()?;
        Ok(format!(
            "postgres://postgres:{password}@{address}/{database}"
        ))
    }

    fn run_as_superuser(&self, sql: &str) -> anyhow::Result<String> {
        let port = self.postgres_address()?.port();
        Ok(Postgres::query(port, &self.secrets().postgres, sql)?)
    }

    fn postgres_address(&self) -> anyhow::Result<SocketAddr> {
        let address = self.topology().http_of(ProcessKind::Postgres).pop();
        Ok(address.context("the topology has no PostgreSQL")?.parse()?)
    }
}

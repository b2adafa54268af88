//! Opens and corrects the accounts of the customers of a former shop.
//!
//! Nobody has proved their contacts here. An e-mail address gets its proof with the first sign-in. A
//! phone number may have a new owner, so it starts as one that was not used for too long.

mod plan;

use std::collections::BTreeSet;

use shopify::{ImportReport, customers::CustomerRecord};
use shopify_import::Mode;
use sqlx::{PgConnection, types::Json};
use storefront_service::database::Pool;
use storefront_types::Region;

use self::plan::{Account, Erased, Plan};
use super::store::{self, NUMBER_IS_DOUBTFUL};
use crate::{consent, erasure};

pub(crate) async fn import_customers(
    pool: &Pool,
    records: &[CustomerRecord],
    mode: Mode,
    home: &Region,
) -> Result<ImportReport, sqlx::Error> {
    let contacts = contacts(records);
    let origins = Vec::from_iter(records.iter().filter_map(plan::origin));
    let mut sql = pool.begin().await?;
    // PostgreSQL would plan to read the small tables of a new shop whole, and keep these plans while
    // the import fills them.
    let settings =
        "select set_config('enable_seqscan', 'off', true), set_config('jit', 'off', true)";
    sqlx::query(settings).execute(&mut *sql).await?;
    store::lock_all(&mut sql, &contacts).await?;
    let known = lock_accounts(&mut sql, &contacts, &origins).await?;
    let erased = Erased {
        contacts: erasure::erased_among(&mut sql, &contacts).await?,
        origins: erased_origins(&mut sql, &origins).await?,
    };
    let plan = Plan::new(records, known, &erased, mode.has_consent_proof);
    if !mode.is_preview {
        save(&mut sql, &plan, home).await?;
    }
    sql.commit().await?;
    Ok(plan.report)
}

/// Sorted.
fn contacts(records: &[CustomerRecord]) -> Vec<&str> {
    let mut all = BTreeSet::new();
    for CustomerRecord { customer, .. } in records {
        all.extend(customer.email.as_deref());
        all.extend(customer.phone_number.as_deref());
    }
    Vec::from_iter(all)
}

async fn lock_accounts(
    sql: &mut PgConnection,
    contacts: &[&str],
    origins: &[i64],
) -> Result<Vec<Account>, sqlx::Error> {
    let read = sqlx::query_as(
        "select id, name, addresses, wants_news, imported,
                array(select fingerprint from imported_customer where account_id = account.id) as origins,
                array(select address from contact where account_id = account.id) as contacts,
                array(select address from contact where account_id = account.id and last_used_at < proved_at) as unused_contacts
         from account where id = any(array(select account_id from contact where address = any($1)
             union all select account_id from imported_customer where fingerprint = any($2)))
         order by id for no key update",
    );
    read.bind(contacts).bind(origins).fetch_all(sql).await
}

/// Only an erasure deletes an account.
async fn erased_origins(sql: &mut PgConnection, origins: &[i64]) -> Result<Vec<i64>, sqlx::Error> {
    let read = sqlx::query_scalar(
        "select fingerprint from imported_customer
         where fingerprint = any($1) and (select id from account where id = account_id) is null",
    );
    read.bind(origins).fetch_all(sql).await
}

async fn save(sql: &mut PgConnection, plan: &Plan<'_>, home: &Region) -> Result<(), sqlx::Error> {
    let accounts = sqlx::query(
        "insert into account (id, home, name, addresses, imported)
         select id, $2, name, addresses, imported from jsonb_to_recordset($1) as new (id uuid, name text, addresses jsonb, imported jsonb)
         on conflict (id) do update set name = excluded.name, addresses = excluded.addresses, imported = excluded.imported",
    );
    let accounts = accounts.bind(Json(&plan.accounts)).bind(home.as_str());
    accounts.execute(&mut *sql).await?;
    if !plan.removed_contacts.is_empty() {
        sqlx::query("delete from contact where address = any($1) and last_used_at < proved_at")
            .bind(&plan.removed_contacts)
            .execute(&mut *sql)
            .await?;
    }
    let contacts = sqlx::query(
        "insert into contact (address, account_id, last_used_at)
         select one ->> 0, (one ->> 1)::uuid, now() - $2::interval - interval '1 day' from jsonb_array_elements($1) one",
    );
    let contacts = contacts
        .bind(Json(&plan.added_contacts))
        .bind(NUMBER_IS_DOUBTFUL);
    contacts.execute(&mut *sql).await?;
    if !plan.origins.is_empty() {
        let origins = sqlx::query(
            "insert into imported_customer (account_id, fingerprint)
             select (one ->> 0)::uuid, (one ->> 1)::bigint from jsonb_array_elements($1) one
             on conflict do nothing",
        );
        origins.bind(Json(&plan.origins)).execute(&mut *sql).await?;
    }
    let consents = plan.consents();
    consent::queue_imported(sql, &consents).await
}

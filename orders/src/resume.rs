//! `orders resume`: says what PostgreSQL has lost, and ends the holds that wait for an operator.

use std::process::ExitCode;

use anyhow::Context;
use orders_api::Hold;
use orders_records::Loss;
use orders_stock::KEY_RECEIPT_SUFFIX;
use sqlx::{Connection, Executor, PgConnection};
use storefront_types::RestoreCheck;
use uuid::Uuid;

use crate::{config::ResumeArgs, schema::migrate_for_command};

const ON_HOLD: u8 = 4;

const HELD_ORDERS: &str = "
    select id from shop_order where tags <> '{}' and tags && array[$1, $2] and status <> 'cancelled'
    union select order_id from order_to_hold union select order_id from restored_order order by 1";

/// Those of uploaded keys end with the digits `$1`, and the shop deducts them by itself. What a restored
/// inventory has received after `unknown_from`, `orders reconcile` has repeated from PostgreSQL.
const LOST_RECEIPTS: &str = "
    select format('%s of %s at %s, %s', units, sku, location, to_char(at at time zone 'UTC', 'YYYY-MM-DD HH24:MI:SS UTC'))
    from uncertain_receipt receipt
    where order_id is null and right(id::text, 8) <> $1 and not starts_with(sku, 'giftcard:')
        and exists (select from database_loss where resumed_at is null
                        and at between lost_from and coalesce(unknown_from, lost_until + interval '1 second'))
        and not exists (select from incoming_receipt where command = receipt.id)
    order by at";

/// A seller's first invoice may be lost, and its series with it.
const BEGIN_SERIES: &str = "insert into seller_document_number (seller) select distinct seller from seller_part on conflict do nothing";

const SKIP: [&str; 2] = [
    "update document_number set last = last + $1, skipped = skipped + $1",
    "update seller_document_number set last_invoice = last_invoice + $1, last_credit_note = last_credit_note + $1, skipped = skipped + $1",
];

const SUM_OF_SERIES: &str = "
    select ((select coalesce(sum(last), 0) from document_number)
        + (select coalesce(sum(last_invoice + last_credit_note), 0) from seller_document_number))::bigint";

/// The shop sells the keys of a product in the order of their ids. Skipped ones belong to the nil id.
const SKIP_KEYS: &str = "
    with free as (select id, row_number() over (partition by sku order by id) as nth from licence_key where order_id is null),
    skipped as (
        update licence_key set order_id = '00000000-0000-0000-0000-000000000000'
        from free where free.id = licence_key.id and nth <= $1 returning sku)
    insert into licence_key_receipt (command, sku, units) select gen_random_uuid(), sku, -count(*) from skipped group by sku";

const BLOCK_CARDS: &str = "
    insert into setting (kind, id, value) select 'blocked_card', id, jsonb_build_object('id', id) from gift_card on conflict do nothing";

/// The free licence keys, and the gift cards that can pay.
const GRANTED: &str = "
    select (select count(*) from licence_key where order_id is null),
        (select count(*) from gift_card
         where id not like 'test-%' and not exists (select from setting where kind = 'blocked_card' and setting.id = gift_card.id))";

pub(crate) async fn resume(args: ResumeArgs) -> anyhow::Result<ExitCode> {
    migrate_for_command(&args.database.url).await?;
    let mut sql = PgConnection::connect(&args.database.url)
        .await
        .context("cannot connect to PostgreSQL")?;
    let mut transaction = sql.begin().await?;
    let is_compared =
        sqlx::query_scalar("select is_compared_with_inventory() from rewind_guard for update");
    let is_compared: bool = is_compared.fetch_one(&mut *transaction).await?;
    if !is_compared {
        eprintln!(
            "The shop has not compared its orders with the inventory yet. Start `orders` and the inventory, and try again in 10 s."
        );
        return Ok(ExitCode::from(ON_HOLD));
    }
    let loss = Loss::unresumed(&mut transaction).await?;
    let is_unknown = loss.is_some_and(|loss| loss.unknown_from.is_some());
    let mut undecided = Vec::new();
    if loss.is_some() && args.skip_numbers.is_none() {
        undecided.push(
            "invoices: Shoppers may have invoices with the next numbers. Use --skip-numbers with at least the number of invoices of the lost time."
                .to_owned(),
        );
    }
    if is_unknown {
        undecided.extend(undecided_grants(&mut transaction, &args).await?);
    }
    if let Some(loss) = loss.filter(|_| !undecided.is_empty()) {
        eprintln!("{loss}.");
    }
    report_held_orders(&mut transaction, args.list_orders).await?;
    let receipts = sqlx::query_scalar::<_, String>(LOST_RECEIPTS);
    let receipts = receipts.bind(format!("{KEY_RECEIPT_SUFFIX:08x}"));
    for receipt in receipts.fetch_all(&mut *transaction).await? {
        eprintln!(
            "Received in the lost time, and in stock, so do not enter it as a delivery again: {receipt}"
        );
    }
    if !undecided.is_empty() {
        eprintln!("{}", undecided.join("\n"));
        if is_unknown {
            eprintln!(
                "Sales stay closed until one command has --skip-numbers and the answers for stock, gift cards and licence keys."
            );
        }
        return Ok(ExitCode::from(ON_HOLD));
    }
    let Some(numbers) = args.skip_numbers else {
        eprintln!("No invoice numbers are on hold.");
        return Ok(ExitCode::SUCCESS);
    };
    if is_unknown {
        let keys = sqlx::query(SKIP_KEYS).bind(args.skip_keys.unwrap_or(0));
        keys.execute(&mut *transaction).await?;
        if args.block_gift_cards {
            transaction.execute(BLOCK_CARDS).await?;
        }
    } else if args.skip_keys.is_some() || args.block_gift_cards {
        eprintln!("No licence keys or gift cards are on hold, so they stay as they are.");
    }
    skip_numbers(&mut transaction, numbers, loss.is_some()).await?;
    transaction.execute("delete from restored_order").await?;
    let end_holds = "update database_loss set resumed_at = now() where resumed_at is null";
    transaction.execute(end_holds).await?;
    let opens = sqlx::query("select from database_loss where reconciled_inventory is not null");
    let opens = opens.fetch_optional(&mut *transaction).await?.is_some();
    transaction.commit().await?;
    eprintln!("Invoices get numbers again. Each series has a gap of {numbers}.");
    match (is_unknown, opens) {
        (true, true) => eprintln!("A running shop sells again in a few seconds."),
        (true, false) => eprintln!("The shop sells again after `orders reconcile`."),
        (false, _) => {}
    }
    Ok(ExitCode::SUCCESS)
}

/// A line for each decision that `args` lacks after an interval of which no store knows.
async fn undecided_grants(sql: &mut PgConnection, args: &ResumeArgs) -> sqlx::Result<Vec<String>> {
    let (keys, cards): (i64, i64) = sqlx::query_as(GRANTED).fetch_one(sql).await?;
    let mut lines = Vec::new();
    let mut ask = |check: RestoreCheck, count: &str| {
        if !check.is_among(&args.checked) {
            let name = check.as_str();
            let advice = check.advice();
            lines.push(format!(
                "{name}{count}: {advice}, and add --checked {name}."
            ));
        }
    };
    ask(RestoreCheck::Stock, "");
    if cards > 0 && !args.block_gift_cards {
        ask(RestoreCheck::GiftCards, &format!(" ({cards})"));
    }
    if keys > 0 && args.skip_keys.is_none() {
        lines.push(format!(
            "licence keys ({keys}): Shoppers may have the next ones. Add --skip-keys with at least the number of keys of one product that were sold in the lost time."
        ));
    }
    Ok(lines)
}

async fn report_held_orders(sql: &mut PgConnection, lists_ids: bool) -> sqlx::Result<()> {
    let held = sqlx::query_scalar(HELD_ORDERS).bind(Hold::CheckShipment.tag());
    let held: Vec<Uuid> = held.bind(Hold::RepeatChange.tag()).fetch_all(sql).await?;
    if lists_ids {
        held.iter().for_each(|order| println!("{order}"));
    }
    if !held.is_empty() {
        eprintln!(
            "orders ({}): They may have changed in the lost time. The dashboard has those that cannot ship at /orders?hold=check_shipment \
             and /orders?hold=repeat_change, and --list-orders prints all ids.",
            held.len()
        );
    }
    Ok(())
}

/// A repeated command only widens its gap to `numbers`, unless a document or a loss came since.
async fn skip_numbers(sql: &mut PgConnection, numbers: i64, is_new: bool) -> sqlx::Result<()> {
    sql.execute(BEGIN_SERIES).await?;
    let sum = || sqlx::query_scalar::<_, i64>(SUM_OF_SERIES);
    let before = sum().fetch_one(&mut *sql).await?;
    let gap = sqlx::query_scalar::<_, i64>(
        "select case when numbers_after_skip = $1 and not $2 then last_skip else 0 end from rewind_guard",
    );
    let gap = gap.bind(before).bind(is_new).fetch_one(&mut *sql).await?;
    for statement in SKIP {
        let skip = sqlx::query(statement).bind((numbers - gap).max(0));
        skip.execute(&mut *sql).await?;
    }
    let after = sum().fetch_one(&mut *sql).await?;
    let note = sqlx::query("update rewind_guard set last_skip = $1, numbers_after_skip = $2");
    let note = note.bind(numbers.max(gap)).bind(after);
    note.execute(sql).await.map(drop)
}

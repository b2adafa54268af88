//! Changes each column of each table of `orders`, and deletes and duplicates a row. The audit or a
//! constraint must notice, unless the table or the column is listed here.

mod mixed_orders;

use std::{fs, process::Command, time::Duration};

use audit::{conservation, read, read_sale};
use deploy::{Payments, Spec};
use deploy_api::ProcessKind::Orders;
use futures_util::{StreamExt, stream};
use serde_json::{Value, json};
use url::Url;

use super::{
    MAX_CONCURRENCY,
    sales::{Sale, Shop, member},
    settled,
};
use crate::running::{Running, text};

/// A name is a table, `table.column`, `*.column`, `table:delete` or `table:duplicate`.
const UNCHECKED: &[(&str, &str)] = &[
    (
        "staff enter it, and nothing else has it",
        "assistants business business_details checkout_settings discount_name draft_order imported_order local_tax_rates order_limit order_note order_own_fields quote_hook reorder_point return_window seller_terms setting shipping_name vat_scheme \
         shop_provider stock_command stock_location digital_file digital_file_part licence_key.content \
         gift_card.created_at incoming_delivery.location incoming_delivery.quantity incoming_delivery.expected_on incoming_delivery.note \
         incoming_delivery.version incoming_receipt.location *.reason *.actor",
    ),
    (
        "it keeps what a setting, a name or the clock said at that time",
        "awaited_payment.way awaited_payment.until awaited_payment.cancel_at booking.at booking.tax_ppm booking.shipped_at booking.version \
         document.seller document.address seller_document.address seller_document.taxed_at *.issued_at order_transition.at \
         payment.capture_at payment.created_at payment.updated_at shop_order.recorded_at seller_part.name seller_part.number seller_part.title \
         seller_part.expects_return seller_part.shop_ships sold_goods.title",
    ),
    (
        "it notes a job's progress or a request's key, and the audit checks the result",
        "*.attempts *.due_at *.done_at *.next_attempt_at *.last_error *.command *.command_key order_transition.fingerprint \
         order_effect.id order_effect.result category_move coupon_stock discount_use licence_key.receipt provision:delete gift_card.sold_in gift_card.issued_for gift_card.credit_number gift_card.credit_version gift_card.is_active gift_card.suspended_by gift_card.withheld gift_card.claimed \
         gift_card.claimed_until gift_card.adjustment gift_card.adjustment_units gift_card.adjusted_at incoming_delivery.is_unconfirmed \
         incoming_receipt.request incoming_receipt.settled incoming_receipt.answered_at ledger_account.invoiced_until \
         ledger_account.invoiced_month ledger_account.invoice_after ledger_account.next_transfer_at",
    ),
    ("the catalog announces it, and stays the source", "sku_kind"),
    (
        "it is a copy of the inventory's ledger, which stays the source",
        "stock_movement order_origin.known_at order_origin:delete",
    ),
    (
        "it moves neither money nor units",
        "accepted_finding applied_migration shop_format shop_key shop_mark audit_entry cart cart_failover contact_hash_key erased_contact guest_link idempotent_request late_write link_guess opened_download order_browser \
         missed_webhook payment_event postcode_guess provider_event provider_event_cursor gift_card.is_from_staff visits_of_quarter",
    ),
    (
        "a queue or a guard that is empty or idle in a settled shop",
        "balance_due standing_due commitment_backfill database_loss debt_check document_due hold_contact licence_key_receipt order_batch order_batch_item order_to_hold \
         export_import export_import_part \
         outbox outbox_delivered outbox_forgotten outbox_parked outbox_sink payout_guard restored_order rewind_guard uncertain_receipt",
    ),
    (
        "this shop has no such row: it has no archive, contact, dispute, test order, withdrawal or payout",
        "booking.payout_id order_standing payment.disputes order_transition.withdrawal shop_order.contact shop_order.contact_version \
         archive archived_buyer archived_units bank_account bank_file payout released_hold stripe_account test_booking test_event",
    ),
];

fn is_unchecked(table: &str, change: &str) -> bool {
    let names = UNCHECKED.iter().flat_map(|(_, names)| names.split(' '));
    let own = [
        table.to_owned(),
        format!("{table}{change}"),
        format!("*{change}"),
    ];
    names
        .into_iter()
        .any(|name| own.iter().any(|own| own == name))
}

/// Another value of the same type. In JSON, the quantity, or else the first number or text changes.
fn mutated(column: &str, kind: &str) -> String {
    let value = format!("\"{column}\"");
    match kind {
        "bigint" | "integer" | "date" => format!("{value} + 1"),
        "boolean" => format!("not {value}"),
        "uuid" => "gen_random_uuid()".to_owned(),
        "character" => "'JPY'".to_owned(),
        "timestamp with time zone" => format!("{value} - interval '2 days'"),
        "text[]" => format!("{value} || '{{x}}'"),
        "bytea" => format!("{value} || 'x'"),
        "jsonb" => format!(
            "case when {value} ? 'quantity' then jsonb_set({value}, '{{quantity}}', to_jsonb(({value} ->> 'quantity')::bigint + 1))::text \
             when {value}::text ~ '\": [1-9]' then regexp_replace({value}::text, '(\": )([1-9])', '\\11\\2') \
             else regexp_replace({value}::text, '(\": \"|^\")', '\\1x') end::jsonb"
        ),
        _ => format!("{value} || 'x'"),
    }
}

/// The superuser, for whom no trigger repairs a mutation.
struct Database(Url);

impl Database {
    fn of(running: &Running) -> Self {
        let secrets = fs::read(running.data("secrets.json")).unwrap();
        let secrets: Value = serde_json::from_slice(&secrets).unwrap();
        let mut url = Url::parse(&running.topology().databases["orders"]).unwrap();
        url.set_username("postgres").unwrap();
        url.set_password(secrets["postgres"].as_str()).unwrap();
        Self(url)
    }

    fn attempt(&self, statement: &str) -> Result<String, String> {
        let mut psql = Command::new(local_servers::postgres_client("psql"));
        psql.arg(self.0.as_str())
            .args(["-v", "ON_ERROR_STOP=1", "-qAtc"]);
        psql.arg(format!(
            "set session_replication_role = replica; {statement}"
        ));
        let done = psql.output().unwrap();
        match done.status.success() {
            true => Ok(String::from_utf8(done.stdout).unwrap()),
            false => Err(text(&done)),
        }
    }

    fn run(&self, statement: &str) -> String {
        self.attempt(statement).unwrap()
    }
}

/// An audit that cannot read a row has noticed it too.
async fn agrees(running: &Running) -> Result<(), String> {
    let topology = running.topology();
    let sale = read_sale(&topology, Duration::ZERO).await;
    let violations = sale.map_err(|error| format!("{error:#}"))?.violations;
    if !violations.is_empty() {
        return Err(format!("{violations:?}"));
    }
    let totals = read(&topology)
        .await
        .map_err(|error| format!("{error:#}"))?;
    let differences = conservation(&totals);
    differences
        .is_empty()
        .then_some(())
        .ok_or(format!("{differences:?}"))
}

async fn fill(shop: &Shop<'_>) {
    use Sale::*;
    let sales = [
        Paid,
        Cancelled,
        Unpaid,
        PartlyByGiftCard,
        Credited,
        WithCoupon,
        Key,
        SpentCard,
        WithSeller,
    ];
    let sales = stream::iter(sales.into_iter().chain(Sale::SOUND)).map(|sale| shop.sell(sale));
    sales.buffered(MAX_CONCURRENCY).collect::<Vec<_>>().await;
    let (shopper, order) = shop.buy(&[("LAMP", 2)], None, Some("pm_card_visa")).await;
    shop.command(&order, "ship", json!({"carrier": "DHL"}))
        .await;
    let lines = json!({"lines": [{"sku": "LAMP", "quantity": 1}]});
    let request = shopper.post(&format!("/v1/orders/{order}/returns"), lines);
    request.new_key().await.expect_success();
    let delivery =
        json!({"sku": "LAMP", "location": "eu-1", "quantity": 9, "expected_on": "2100-01-05"});
    let delivery = shop.post(Orders, "deliveries", delivery).await;
    let path = format!("deliveries/{}/receive", member(&delivery, "id"));
    let receive = shop
        .running
        .staff(Orders)
        .post(&path, json!({"quantity": 4}));
    let receive = receive.new_key().if_match(&delivery["version"]);
    receive.await.expect_success();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_audit_or_a_constraint_notices_each_mutation() {
    let spec = Spec::one_region().unwrap().with_payments(Payments::Sandbox);
    let running = Running::start(spec).await;
    fill(&Shop::open(&running).await).await;
    settled(&running).await;
    running.kill("orders-eu").await;
    agrees(&running).await.unwrap();

    let database = Database::of(&running);
    let tables = database.run(
        "select relname, string_agg(attname || ':' || format_type(atttypid, null), ',' order by attnum)
         from pg_class join pg_attribute on attrelid = pg_class.oid and attnum > 0 and not attisdropped
         where relnamespace = 'public'::regnamespace and relkind in ('r', 'p') and not relispartition group by 1 order by 1",
    );
    let mut unnoticed = Vec::new();
    for (table, columns) in tables.lines().filter_map(|line| line.split_once('|')) {
        // Gift cards and coupons have no title, and an empty restock moves nothing.
        let typical = match table {
            "order_item" => "position > 0",
            "order_effect" => "body ->> 'quantity' is distinct from '0'",
            _ => "true",
        };
        let row = |filter: &str| {
            format!(
                "(tableoid, ctid) = (select tableoid, ctid from {table} first where {filter} and {typical} order by first::text limit 1)"
            )
        };
        let columns = columns
            .split(',')
            .filter_map(|column| column.split_once(':'));
        let changes = columns.map(|(column, kind)| {
            let value = mutated(column, kind);
            let row = row(&format!("\"{column}\" is not null"));
            let update = format!("update {table} set \"{column}\" = {value} where {row}");
            (format!(".{column}"), update)
        });
        let any = row("true");
        let rows = [
            (
                ":delete".to_owned(),
                format!("delete from {table} where {any}"),
            ),
            (
                ":duplicate".to_owned(),
                format!(
                    "insert into {table} overriding system value select * from {table} where {any}"
                ),
            ),
        ];
        // Effects are of several kinds, and their ids would choose one at random.
        let effects = database.run(&format!(
            "select id from order_effect where '{table}' = 'order_effect' and body ->> 'quantity' is distinct from '0'"
        ));
        let effects = effects.lines().flat_map(|id| {
            let delete = format!("delete from order_effect where id = '{id}'");
            let shift = format!("update order_effect set version = version + 1 where id = '{id}'");
            [
                (":delete".to_owned(), delete),
                (".version".to_owned(), shift),
            ]
        });
        database.run(&format!(
            "drop table if exists saved; create table saved as table {table}"
        ));
        for (change, statement) in changes.chain(rows).chain(effects) {
            if is_unchecked(table, &change) {
                continue;
            }
            match database.attempt(&format!("{statement} returning {table}::text")) {
                Err(error)
                    if error.contains("violates")
                        || error.contains("can only be updated to DEFAULT") => {}
                Err(error) => panic!("{statement}: {error}"),
                Ok(changed) if changed.is_empty() => {
                    unnoticed.push(format!("{table}{change} (no row)"))
                }
                Ok(row) => {
                    if agrees(&running).await.is_ok() {
                        unnoticed.push(format!("{table}{change} of {row}"));
                    }
                    database.run(&format!("delete from {table}; insert into {table} overriding system value table saved"));
                    // A deleted order takes its commitments along.
                    database.run("select refresh_commitments(array(select id from shop_order))");
                }
            }
        }
    }
    agrees(&running).await.unwrap();
    assert!(unnoticed.is_empty(), "{}", unnoticed.join(" "));
}

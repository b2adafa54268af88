//! `orders ledger`: compares the bookings of each order with its shares, and the payouts with the
//! transfers at Stripe.

use std::{collections::BTreeMap, process::ExitCode};

use anyhow::Context;
use orders_payments::{Connect, PaymentArgs, Transfer};
use orders_records::{Amounts, OrderLinks, Output, StateStore, read_aggregate, unbooked};
use serde::Serialize;
use sqlx::{Connection, Executor, PgConnection};
use storefront_service::database::DatabaseArgs;
use storefront_types::{OrderId, SellerId};
use uuid::Uuid;

use super::payout::{Payout, PayoutState};

/// Exit code if something differs.
const DIFFERS: u8 = 4;

/// Orders of one query.
const BATCH_SIZE: i64 = 1_000;

/// The report lists this many differences, and then ends.
const MAX_DIFFERENCES: usize = 10_000;

/// An order that gift cards have paid is booked with its invoice, and a test order with its first change.
const ORDERS: &str = "
    select id from shop_order
    where id > $1 and price -> 'quote' ? 'parts'
        and not (version = 1 and (is_test or exists (select from document_due where order_id = shop_order.id)))
    order by id limit $2";

#[derive(Clone, Debug, clap::Args)]
pub struct LedgerArgs {
    #[command(flatten)]
    pub database: DatabaseArgs,
    #[command(flatten)]
    pub payment: PaymentArgs,
    /// The same as for `serve`; it tells the shop's transfers from those of other shops
    #[arg(long, env = "SHOP_URL", default_value = "http://localhost")]
    pub shop_url: String,
    /// Book what the orders lack
    #[arg(long)]
    pub repair: bool,
    #[arg(long, value_enum, default_value_t = Output::Table)]
    pub output: Output,
}

#[derive(Debug, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
enum Difference {
    WrongShares {
        order: OrderId,
        seller: Option<SellerId>,
        /// What the bookings lack.
        missing: Amounts,
    },
    /// A payout does not have exactly the transfer that its state says.
    WrongTransfers {
        payout: Uuid,
        transfers: Vec<String>,
    },
    /// A restore may have lost the payout.
    TransferWithoutPayout {
        transfer: String,
        account: String,
        amount: String,
    },
}

#[derive(Debug, Default, Serialize)]
struct Report {
    orders: u64,
    /// `None` without Stripe.
    transfers: Option<usize>,
    differences: Vec<Difference>,
}

async fn compare_orders(sql: &mut PgConnection, report: &mut Report) -> sqlx::Result<()> {
    let mut last = Uuid::nil();
    while report.differences.len() < MAX_DIFFERENCES {
        // An order and its bookings change together, so one snapshot has both or neither.
        let mut snapshot = sql.begin().await?;
        snapshot
            .execute("set transaction isolation level repeatable read, read only")
            .await?;
        let ids = sqlx::query_scalar::<_, Uuid>(ORDERS)
            .bind(last)
            .bind(BATCH_SIZE);
        let ids = ids.fetch_all(&mut *snapshot).await?;
        for id in &ids {
            let Some(order) = read_aggregate(&mut snapshot, OrderId::new(*id)).await? else {
                continue;
            };
            report.orders += 1;
            for share in unbooked(&mut snapshot, &order).await? {
                report.differences.push(Difference::WrongShares {
                    order: order.id,
                    seller: share.seller,
                    missing: share.amounts,
                });
            }
        }
        snapshot.commit().await?;
        let Some(end) = ids.last() else { break };
        last = *end;
    }
    Ok(())
}

fn agrees(payout: &Payout, transfers: &[Transfer]) -> bool {
    match transfers {
        [] => payout.state != PayoutState::Paid && payout.reference.is_none(),
        [only] => {
            let is_open = payout.state < PayoutState::Paid;
            only.amount == payout.amount
                && only.account == payout.destination
                && (is_open || only.reversed == payout.returned)
        }
        _ => false,
    }
}

async fn compare_transfers(
    sql: &mut PgConnection,
    connect: &Connect,
    report: &mut Report,
) -> anyhow::Result<()> {
    // A payout is in PostgreSQL before its transfer exists, and is paid only afterwards.
    let payouts = sqlx::query("select * from payout where way = 'stripe'")
        .fetch_all(&mut *sql)
        .await?;
    let mut transfers: BTreeMap<Uuid, Vec<Transfer>> = BTreeMap::new();
    let mut after: Option<String> = None;
    loop {
        let (page, next) = connect.all_transfers(after.as_deref()).await?;
        for transfer in page {
            transfers.entry(transfer.payout).or_default().push(transfer);
        }
        after = next;
        if after.is_none() {
            break;
        }
    }
    report.transfers = Some(transfers.values().map(Vec::len).sum());
    for row in &payouts {
        let payout = Payout::read(row)?;
        let own = transfers.remove(&payout.id).unwrap_or_default();
        if !agrees(&payout, &own) {
            report.differences.push(Difference::WrongTransfers {
                payout: payout.id,
                transfers: own.into_iter().map(|transfer| transfer.id).collect(),
            });
        }
    }
    let unknown = transfers.into_values().flatten();
    for transfer in unknown.filter(|transfer| transfer.is_marked) {
        let is_new =
            sqlx::query_scalar::<_, bool>("select exists (select from payout where id = $1)");
        if !is_new.bind(transfer.payout).fetch_one(&mut *sql).await? {
            report.differences.push(Difference::TransferWithoutPayout {
                transfer: transfer.id,
                account: transfer.account,
                amount: transfer.amount.to_string(),
            });
        }
    }
    Ok(())
}

fn print(report: &Report) {
    println!("{} orders with goods of sellers", report.orders);
    match report.transfers {
        Some(transfers) => println!("{transfers} transfers at Stripe"),
        None => println!("no transfers were compared, because --payments is not stripe"),
    }
    for difference in &report.differences {
        match difference {
            Difference::WrongShares {
                order,
                seller,
                missing,
            } => {
                let part = seller.as_ref().map_or("the shop", SellerId::as_str);
                println!(
                    "order {order}: the bookings of {part} lack {missing:?}; --repair books it"
                );
            }
            Difference::WrongTransfers { payout, transfers } => {
                println!(
                    "payout {payout}: its state or amount does not fit its transfers {transfers:?}"
                );
            }
            Difference::TransferWithoutPayout {
                transfer,
                account,
                amount,
            } => {
                println!(
                    "transfer {transfer} of {amount} to {account}: the shop has no such payout; record it by hand"
                );
            }
        }
    }
    if report.differences.is_empty() {
        println!("the ledger agrees");
    }
}

pub async fn compare_ledger(args: LedgerArgs) -> anyhow::Result<ExitCode> {
    let url = &args.database.url;
    let mut sql = PgConnection::connect(url)
        .await
        .context("cannot connect to PostgreSQL")?;
    let pool = orders_db::pool(url)?;
    let mut report = Report::default();
    compare_orders(&mut sql, &mut report).await?;
    if args.repair {
        let states = StateStore::new(pool.clone());
        for difference in &report.differences {
            if let Difference::WrongShares { order, .. } = difference {
                states.book(*order).await?;
            }
        }
        report = Report::default();
        compare_orders(&mut sql, &mut report).await?;
    }
    let links = OrderLinks::new(pool, &args.shop_url);
    if let Some(connect) = args.payment.connect(links.mark_source())? {
        links.load().await?;
        compare_transfers(&mut sql, &connect, &mut report).await?;
    }
    match args.output {
        Output::Json => println!("{}", serde_json::to_string(&report)?),
        Output::Table => print(&report),
    }
    Ok(if report.differences.is_empty() {
        ExitCode::SUCCESS
    } else {
        ExitCode::from(DIFFERS)
    })
}

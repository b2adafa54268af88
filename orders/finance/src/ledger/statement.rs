//! A seller's month: its sums, and its bookings as a file for spreadsheets.

use csv::WriterBuilder;
use serde::Serialize;
use sqlx::postgres::PgRow;
use storefront_types::{Money, SellerId};
use texts::{
    spreadsheet::{self, Dialect},
    zone::Zone,
};
use time::OffsetDateTime;
use utoipa::ToSchema;

use super::{
    balance::ShownBooking,
    state::{Ledger, Outcome, in_time, money_of},
};

const SUMS: &str = "
    select currency, opening, during.*, opening + change as closing
    from ledger_account account,
        lateral (select coalesce(sum(open + due), 0)::bigint as opening from booking
                 where seller = account.seller and currency = account.currency and at < $2) earlier,
        lateral (select coalesce(-sum(payment) filter (where payment < 0), 0)::bigint as sales,
                     coalesce(-sum(payment) filter (where payment > 0), 0)::bigint as refunds,
                     coalesce(-sum(commission), 0)::bigint as commission, coalesce(-sum(commission_tax), 0)::bigint as commission_tax,
                     coalesce(-sum(shop), 0)::bigint as charges,
                     coalesce(-sum(paid_out) filter (where kind <> 'debt_paid'), 0)::bigint as payouts,
                     coalesce(-sum(paid_out) filter (where kind = 'debt_paid'), 0)::bigint as debt_payments,
                     coalesce(sum(open + due), 0)::bigint as change
                 from booking where seller = account.seller and currency = account.currency and at >= $2 and at < $3) during
    where seller = $1 order by currency";

/// A month in one currency. `closing` is the sum of the other amounts, which are below zero if they
/// lower the balance.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct StatementSums {
    /// What the shop owed the seller when the month began.
    pub(crate) opening: Money,
    /// What shoppers paid for the seller's parts, with delivery and tax.
    sales: Money,
    refunds: Money,
    commission: Money,
    commission_tax: Money,
    charges: Money,
    /// Without those that came back.
    payouts: Money,
    debt_payments: Money,
    closing: Money,
    /// The number of the shop's invoice or credit note for the commission. It comes after the end of
    /// the month.
    pub invoice: Option<String>,
}

impl StatementSums {
    fn read(row: &PgRow) -> sqlx::Result<Self> {
        Ok(Self {
            opening: money_of(row, "opening")?,
            sales: money_of(row, "sales")?,
            refunds: money_of(row, "refunds")?,
            commission: money_of(row, "commission")?,
            commission_tax: money_of(row, "commission_tax")?,
            charges: money_of(row, "charges")?,
            payouts: money_of(row, "payouts")?,
            debt_payments: money_of(row, "debt_payments")?,
            closing: money_of(row, "closing")?,
            invoice: None,
        })
    }
}

impl Ledger {
    /// Returns the sums without their invoices.
    pub async fn statement(
        &self,
        seller: &SellerId,
        (from, to): (OffsetDateTime, OffsetDateTime),
    ) -> Outcome<Vec<StatementSums>> {
        let sums = sqlx::query(SUMS).bind(seller.as_str()).bind(from).bind(to);
        let rows = in_time(async { Ok(sums.fetch_all(&self.sql).await?) }).await?;
        Ok(rows
            .iter()
            .map(StatementSums::read)
            .collect::<sqlx::Result<_>>()?)
    }
}

/// Writes rows as the spreadsheets of a language read them.
pub(super) fn written(dialect: Dialect, rows: impl IntoIterator<Item = Vec<String>>) -> Vec<u8> {
    let mut file = WriterBuilder::new()
        .delimiter(dialect.separator())
        .from_writer(Vec::new());
    for row in rows {
        // A `Vec` accepts every row.
        let _ = file.write_record(row);
    }
    file.into_inner().unwrap_or_default()
}

const COLUMNS: [&str; 12] = [
    "Time",
    "Booking",
    "Order",
    "Payout",
    "Reason",
    "Paid by the shopper",
    "Commission",
    "Tax on the commission",
    "Charged",
    "Paid out",
    "Change of the balance",
    "Currency",
];

#[derive(Clone)]
pub(crate) struct StatementTable {
    pub(crate) dialect: Dialect,
    pub(crate) zone: Zone,
}

impl StatementTable {
    pub(crate) fn head(&self) -> Vec<u8> {
        let names = written(self.dialect, [COLUMNS.map(str::to_owned).to_vec()]);
        [spreadsheet::MARK, &names].concat()
    }

    pub(crate) fn rows(&self, bookings: &[ShownBooking]) -> Vec<u8> {
        written(
            self.dialect,
            bookings.iter().map(|booking| self.row(booking)),
        )
    }

    fn row(&self, booking: &ShownBooking) -> Vec<String> {
        let amounts = booking.amounts;
        let amount = |amount: i64| self.dialect.amount(Money::new(amount, booking.currency));
        vec![
            spreadsheet::moment(self.zone.local(booking.at)),
            booking.kind.as_str().to_owned(),
            booking.order_number.clone().unwrap_or_default(),
            booking
                .payout_id
                .map(|id| id.to_string())
                .unwrap_or_default(),
            spreadsheet::text(booking.reason.as_deref().unwrap_or_default()),
            amount(-amounts.payment),
            amount(-amounts.commission),
            amount(-amounts.commission_tax),
            amount(-amounts.shop),
            amount(-amounts.paid_out),
            amount(amounts.open + amounts.due),
            booking.currency.to_string(),
        ]
    }
}

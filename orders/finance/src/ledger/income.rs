//! The yearly report of the sellers' income, with the facts that Directive 2021/514 (DAC7) asks for
//! in Annex V, Section III.

use std::collections::BTreeMap;

use catalog_api::SellerDetails;
use sqlx::Row;
use storefront_types::{Currency, Money, SellerId};
use texts::{
    spreadsheet::{self, Dialect},
    zone::Zone,
};
use time::{Date, Month, OffsetDateTime};

use super::{
    bank_account::BankAccount,
    state::{Ledger, LedgerError, Outcome, currency_of, in_time},
    statement::written,
};

/// A seller of goods with fewer sales and at most this many cents in a year is not reported.
const FEW_SALES: i64 = 30;
const LITTLE_MONEY: i64 = 200_000;

const COLUMNS: [&str; 12] = [
    "Seller",
    "Name",
    "Address",
    "Country",
    "Tax number",
    "Register number",
    "IBAN",
    "Account holder",
    "Stripe account",
    "Must be reported",
    "Missing",
    "Currency",
];

/// The consideration is what the seller was credited with, after refunds and after what the shop
/// kept.
const QUARTERS: &str = "
    select currency, width_bucket(at, $4::timestamptz[]) as quarter, (-sum(payment + commission + commission_tax + shop))::bigint as consideration,
        sum(commission + commission_tax)::bigint as fees, count(distinct order_id) filter (where kind = 'paid') as sales
    from booking where seller = $1 and at >= $2 and at < $3 and kind in ('paid', 'refunded', 'charged') group by 1, 2";

#[derive(Clone, Copy, Debug, Default)]
struct Quarter {
    consideration: i64,
    fees: i64,
    sales: i64,
}

type Income = BTreeMap<Currency, [Quarter; 4]>;

/// The shop knows no rates of exchange, so it reports each seller with sales in another currency.
fn is_reportable(income: &Income) -> bool {
    let quarters = || income.values().flatten();
    income.keys().any(|currency| *currency != Currency::EUR)
        || quarters().map(|quarter| quarter.sales).sum::<i64>() >= FEW_SALES
        || quarters().map(|quarter| quarter.consideration).sum::<i64>() > LITTLE_MONEY
}

#[derive(Clone, Debug)]
pub(crate) struct IncomeTable {
    dialect: Dialect,
    /// The beginning of each quarter, and the end of the year.
    bounds: [OffsetDateTime; 5],
}

impl IncomeTable {
    /// `None`: the calendar has no such year.
    pub(crate) fn new(year: i32, language: &str, zone: &Zone) -> Option<Self> {
        let start = |year: i32, month: Month| {
            Some(zone.start_of(Date::from_calendar_date(year, month, 1).ok()?))
        };
        Some(Self {
            dialect: Dialect::of(language),
            bounds: [
                start(year, Month::January)?,
                start(year, Month::April)?,
                start(year, Month::July)?,
                start(year, Month::October)?,
                start(year + 1, Month::January)?,
            ],
        })
    }

    pub(crate) fn head(&self) -> Vec<u8> {
        let mut names = COLUMNS.map(str::to_owned).to_vec();
        for quarter in 1..=4 {
            names.extend(
                ["Consideration", "Fees", "Sales"].map(|name| format!("{name} Q{quarter}")),
            );
        }
        [spreadsheet::MARK, &written(self.dialect, [names])].concat()
    }

    fn row(&self, facts: &[String], currency: Currency, quarters: &[Quarter; 4]) -> Vec<String> {
        let amount = |amount: i64| self.dialect.amount(Money::new(amount, currency));
        let mut row = facts.to_vec();
        row.push(currency.to_string());
        for quarter in quarters {
            row.extend([
                amount(quarter.consideration),
                amount(quarter.fees),
                quarter.sales.to_string(),
            ]);
        }
        row
    }
}

/// The cells about the seller.
fn facts(
    seller: &SellerId,
    details: &SellerDetails,
    (bank, stripe): (Option<BankAccount>, Option<String>),
    income: &Income,
) -> Vec<String> {
    let country = details
        .country
        .as_ref()
        .map_or("", |country| country.as_str());
    let needed = [
        ("name", details.name.as_str()),
        ("address", details.address.as_str()),
        ("country", country),
        ("tax number", details.tax_number.as_str()),
        ("register number", details.register_number.as_str()),
    ];
    let missing = needed.iter().filter(|(_, text)| text.is_empty());
    let missing: Vec<&str> = missing.map(|(name, _)| *name).collect();
    let (iban, holder) = bank
        .map(|bank| (bank.iban, bank.holder))
        .unwrap_or_default();
    let mut cells = vec![seller.to_string()];
    cells.extend(needed.map(|(_, text)| spreadsheet::text(&text.replace('\n', ", "))));
    cells.extend([
        iban,
        spreadsheet::text(&holder),
        stripe.unwrap_or_default(),
        if is_reportable(income) { "yes" } else { "no" }.to_owned(),
        missing.join(", "),
    ]);
    cells
}

impl Ledger {
    /// Returns a row for each currency in which the seller has sold in the year.
    pub(crate) async fn income_rows(
        &self,
        table: &IncomeTable,
        seller: &SellerId,
    ) -> Outcome<Vec<u8>> {
        let [first, .., end] = table.bounds;
        let read = sqlx::query(QUARTERS)
            .bind(seller.as_str())
            .bind(first)
            .bind(end);
        let read = read.bind(table.bounds.to_vec());
        let mut income = Income::new();
        for row in in_time(async { Ok(read.fetch_all(&self.sql).await?) }).await? {
            let number = usize::try_from(row.try_get::<i32, _>("quarter")? - 1).unwrap_or_default();
            if let Some(quarter) = income
                .entry(currency_of(&row)?)
                .or_default()
                .get_mut(number)
            {
                *quarter = Quarter {
                    consideration: row.try_get("consideration")?,
                    fees: row.try_get("fees")?,
                    sales: row.try_get("sales")?,
                };
            }
        }
        if income.is_empty() {
            return Ok(Vec::new());
        }
        let details = match self.seller(seller).await {
            Err(LedgerError::NotFound) => SellerDetails::default(),
            found => found?.details,
        };
        let bank = self.bank_account(Some(seller)).await?;
        let stripe = self.stripe_account(seller).await?.map(|(id, _)| id);
        let facts = facts(seller, &details, (bank, stripe), &income);
        let rows = income
            .iter()
            .map(|(currency, quarters)| table.row(&facts, *currency, quarters));
        Ok(written(table.dialect, rows))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_small_sellers_are_left_out() {
        for (currency, sales, consideration, expected) in [
            (Currency::EUR, 29, 200_000, false),
            (Currency::EUR, 30, 100, true),
            (Currency::EUR, 1, 200_001, true),
            (Currency::USD, 1, 100, true),
        ] {
            let mut quarters = [Quarter::default(); 4];
            quarters[0].sales = sales;
            quarters[3].consideration = consideration;
            let income = Income::from([(currency, quarters)]);
            assert_eq!(is_reportable(&income), expected, "{income:?}");
        }
    }
}

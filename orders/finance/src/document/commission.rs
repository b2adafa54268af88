//! The shop's monthly invoice to each seller for the commission.
//!
//! The commission is a sale of the shop. So the invoice has one of the shop's numbers, and counts in
//! its accounting. A month in which refunds gave back more commission than sales brought gets a credit
//! note.

use catalog_api::SellerDetails;
use orders_api::Address;
use orders_db::{Connections, DatabaseError, within};
use orders_pricing::is_in_vat_area;
use orders_settings::Known;
use sha2::{Digest, Sha256};
use sqlx::{Connection, types::Json};
use storefront_types::{Currency, OrderId, SellerId};
use texts::zone::Zone;
use time::{Date, Duration, OffsetDateTime};
use uuid::Uuid;

use super::{
    content::{CommissionOf, Content, Row, Seller, Taxed, What},
    numbers::{self, Issued, Kind},
    particulars::Particulars,
};

/// A booking has the time at which its transaction began, and no transaction lasts this long.
const SETTLED_AFTER: Duration = Duration::minutes(5);

/// A seller without a tax number is asked again after this time.
pub(super) const RETRY: Duration = Duration::minutes(10);

/// The next month of a seller that needs an invoice.
#[derive(Clone, Debug)]
pub(super) struct SellerMonth {
    pub(super) seller: SellerId,
    currency: Currency,
    first_day: Date,
    from: OffsetDateTime,
    until: OffsetDateTime,
}

fn next_month(first: Date) -> Date {
    let later = first.saturating_add(Duration::days(31));
    later.replace_day(1).unwrap_or(later)
}

/// Stands for the order that this invoice does not have.
fn name(seller: &SellerId, currency: Currency, first_day: Date) -> OrderId {
    let hash = Sha256::digest(format!("commission {seller} {currency} {first_day}"));
    let mut short = [0; 16];
    short.copy_from_slice(&hash[..16]);
    OrderId::new(Uuid::new_v8(short))
}

pub(super) async fn find(
    sql: &Connections,
    seller: &SellerId,
    currency: Currency,
    first_day: Date,
) -> Result<Option<Issued>, DatabaseError> {
    let name = name(seller, currency, first_day);
    match numbers::find(sql, name, Kind::Invoice, 1).await? {
        None => numbers::find(sql, name, Kind::CreditNote, 1).await,
        found => Ok(found),
    }
}

pub(super) async fn next(
    sql: &Connections,
    zone: &Zone,
) -> Result<Option<SellerMonth>, DatabaseError> {
    let next = sqlx::query_as::<_, (String, String, OffsetDateTime, Option<Date>)>(
        "select seller, currency, invoiced_until, invoiced_month from ledger_account where invoice_after <= now() order by invoice_after limit 1",
    );
    let found = within(next.fetch_optional(sql)).await?;
    Ok(found.and_then(|(seller, currency, from, invoiced)| {
        let first_day = match invoiced {
            Some(invoiced) => next_month(invoiced),
            None => zone.local(from).date().replace_day(1).ok()?,
        };
        Some(SellerMonth {
            seller: seller.parse().ok()?,
            currency: currency.parse().ok()?,
            first_day,
            from,
            until: zone.start_of(next_month(first_day)),
        })
    }))
}

impl SellerMonth {
    /// From this time on, the month gets no more bookings.
    pub(super) fn settled_at(&self) -> OffsetDateTime {
        self.until + SETTLED_AFTER
    }

    pub(super) async fn postpone(
        &self,
        sql: &Connections,
        until: OffsetDateTime,
    ) -> Result<(), DatabaseError> {
        let later = sqlx::query(
            "update ledger_account set invoice_after = $3 where seller = $1 and currency = $2 and invoiced_until = $4",
        );
        let later = later
            .bind(self.seller.as_str())
            .bind(self.currency.to_string());
        within(later.bind(until).bind(self.from).execute(sql))
            .await
            .map(drop)
    }

    /// The commission for each rate of tax.
    async fn taxes(&self, sql: &Connections) -> Result<Vec<Taxed>, DatabaseError> {
        let sums = sqlx::query_as::<_, (i32, i64, i64)>(
            "select tax_ppm, sum(commission)::bigint, sum(commission_tax)::bigint from booking
             where seller = $1 and currency = $2 and at >= $3 and at < $4
             group by 1 having sum(commission) <> 0 or sum(commission_tax) <> 0 order by 1",
        );
        let sums = sums
            .bind(self.seller.as_str())
            .bind(self.currency.to_string());
        let sums = within(sums.bind(self.from).bind(self.until).fetch_all(sql)).await?;
        let taxed = |(ppm, net, tax): (i32, i64, i64)| Taxed {
            ppm: ppm.unsigned_abs(),
            net,
            tax,
        };
        Ok(sums.into_iter().map(taxed).collect())
    }

    fn content(
        &self,
        mut taxes: Vec<Taxed>,
        shop: (Seller, &Known),
        to: &SellerDetails,
    ) -> (Kind, Content) {
        let (seller, known) = shop;
        let total: i64 = taxes.iter().map(|taxed| taxed.net + taxed.tax).sum();
        let kind = if total < 0 {
            Kind::CreditNote
        } else {
            Kind::Invoice
        };
        if kind == Kind::CreditNote {
            for taxed in &mut taxes {
                taxed.net = -taxed.net;
                taxed.tax = -taxed.tax;
            }
        }
        let row = |taxed: &Taxed| Row {
            what: What::Commission,
            quantity: None,
            unit_price: None,
            discount: 0,
            net: taxed.net,
            tax: taxed.tax,
            ppm: Some(taxed.ppm),
        };
        let is_abroad = to
            .country
            .is_some_and(|country| country.as_str() != known.country);
        let is_german = to.language.split('-').next() == Some("de");
        let content = Content {
            language: if is_german { "de" } else { "en" }.to_owned(),
            time_zone: known.zone.to_string(),
            has_country_layout: true,
            particulars: Particulars::default(),
            seller,
            currency: self.currency,
            ordered_at: known.zone.start_of(self.first_day),
            paid_at: None,
            shipped_at: None,
            rows: taxes.iter().map(row).collect(),
            total: total.abs(),
            by_gift_card: 0,
            for_gift_cards: 0,
            picked_up_in: None,
            terms: String::new(),
            on_behalf: None,
            commission: Some(CommissionOf {
                seller: self.seller.clone(),
                tax_number: to.tax_number.clone(),
                is_reverse_charge: is_abroad
                    && is_in_vat_area(&known.country, "")
                    && taxes.iter().any(|taxed| taxed.ppm == 0),
            }),
            taxes,
        };
        (kind, content)
    }

    /// Issues the invoice once. A month without commission gets none.
    pub(super) async fn issue(
        &self,
        sql: &Connections,
        shop: (Seller, &Known),
        to: &SellerDetails,
    ) -> Result<(), DatabaseError> {
        let (kind, content) = self.content(self.taxes(sql).await?, shop, to);
        let address = Address {
            name: to.name.clone(),
            line1: to.address.clone(),
            line2: None,
            city: String::new(),
            region: None,
            postal_code: String::new(),
            country: to
                .country
                .map(|country| country.as_str().to_owned())
                .unwrap_or_default(),
        };
        within(async {
            let mut connection = sql.acquire().await?;
            let mut transaction = connection.begin().await?;
            let close = sqlx::query(
                "update ledger_account set invoiced_until = $4, invoiced_month = $5 where seller = $1 and currency = $2 and invoiced_until = $3",
            );
            let close = close.bind(self.seller.as_str()).bind(self.currency.to_string());
            let close = close.bind(self.from).bind(self.until).bind(self.first_day);
            // Another instance may have been faster.
            let is_first = close.execute(&mut *transaction).await?.rows_affected() > 0;
            if is_first && !content.rows.is_empty() {
                sqlx::query(
                    "with counted as (update document_number set last = last + 1 where kind = $1 returning last)
                     insert into document (kind, number, order_id, version, seller, address, content, taxed_at, currency, total, tax)
                     select $1, last, $2, 1, $3, $4, $5, $6, $7, $8, $9 from counted",
                )
                .bind(kind.as_str())
                .bind(name(&self.seller, self.currency, self.first_day).uuid())
                .bind(content.seller.in_lines())
                .bind(Json(&address))
                .bind(Json(&content))
                .bind(self.until - Duration::SECOND)
                .bind(self.currency.to_string())
                .bind(content.total)
                .bind(content.tax())
                .execute(&mut *transaction)
                .await?;
            }
            transaction.commit().await
        })
        .await
    }
}

//! A form that refunds money first shows what would go back, and waits for a confirmation.

use std::{
    collections::BTreeMap,
    hash::{DefaultHasher, Hash, Hasher},
};

use axum::response::Response;
use http::{Method, StatusCode};
use minijinja::{context, value::Serde};
use orders_api::{
    ExchangePreview, RefundBreakdown, RefundItem, RefundPreview, RefundPreviews, order_number,
};
use serde::Serialize;
use serde_json::{Value, json};
use storefront_types::{Currency, Money};

use super::{Refused, Sender, unreadable};
use crate::{form::Form, i18n::t, reason, session, templates, view::money};

/// Has the fingerprint of the request that the colleague confirmed.
const FIELD: &str = "_confirmed";

/// The script shows it in the form, as it shows a question of a service.
#[derive(Serialize)]
pub(super) struct Confirmation {
    title: String,
    detail: String,
    /// Names and amounts.
    rows: Vec<(String, String)>,
    /// Why some orders would not change.
    facts: Vec<String>,
    choices: [Choice; 1],
}

#[derive(Serialize)]
struct Choice {
    label: String,
    name: &'static str,
    value: String,
}

/// A form that was edited after its preview gets a new one.
fn fingerprint(path: &str, content: &Value) -> String {
    let mut hasher = DefaultHasher::new();
    (path, content.to_string()).hash(&mut hasher);
    format!("{:016x}", hasher.finish())
}

fn item_rows(preview: &RefundPreview) -> Vec<(String, String)> {
    let items = preview.breakdown.items().into_iter();
    let rows = items.map(|(row, _)| {
        let name = match &row.sku {
            Some(sku) => {
                let title = preview.titles.get(sku.as_str());
                let title = title.map_or(sku.as_str(), String::as_str);
                match row.quantity {
                    0 => t!("breakdown-reduction", title = title),
                    units => format!("{units} × {title}"),
                }
            }
            None if row.item == RefundItem::Fee => t!("order-fee"),
            None => t!("order-shipping"),
        };
        let name = match &row.seller {
            Some(seller) => t!("breakdown-of-seller", item = name, seller = seller.as_str()),
            None => name,
        };
        let amount = Money::new(row.amount, preview.total.currency());
        (name, money(amount))
    });
    rows.collect()
}

/// Such as `€10.00 + $5.00`. `None` if it is 0 in every currency.
fn sum(previews: &[RefundPreview], part: fn(&RefundBreakdown) -> i64) -> Option<String> {
    let mut sums: BTreeMap<String, (Currency, i64)> = BTreeMap::new();
    for preview in previews {
        let currency = preview.total.currency();
        let sum = sums.entry(currency.to_string()).or_insert((currency, 0));
        sum.1 += part(&preview.breakdown);
    }
    let sums = sums.into_values().filter(|(_, amount)| *amount != 0);
    let texts: Vec<String> = sums
        .map(|(currency, amount)| money(Money::new(amount, currency)))
        .collect();
    (!texts.is_empty()).then(|| texts.join(" + "))
}

impl Confirmation {
    fn new(title: String, detail: String, fingerprint: String) -> Self {
        Self {
            title,
            detail,
            rows: Vec::new(),
            facts: Vec::new(),
            choices: [Choice {
                label: t!("preview-confirm"),
                name: FIELD,
                value: fingerprint,
            }],
        }
    }

    fn of(previews: &RefundPreviews, fingerprint: String) -> Self {
        let all = previews.items.as_slice();
        let mut rows = match all {
            [one] => item_rows(one),
            many => many
                .iter()
                .map(|one| (order_number(one.order_id), money(one.total)))
                .collect(),
        };
        let total = sum(all, RefundBreakdown::total);
        let sums = [
            (t!("orders-total"), total.clone()),
            (t!("breakdown-tax"), sum(all, RefundBreakdown::tax)),
            (
                t!("breakdown-retained"),
                sum(all, RefundBreakdown::retained),
            ),
            (t!("breakdown-offset"), sum(all, |one| one.offset)),
            (
                t!("breakdown-to_gift_cards"),
                sum(all, |one| one.to_gift_cards),
            ),
            (
                t!("breakdown-to_store_credit"),
                sum(all, |one| one.to_store_credit),
            ),
            (t!("breakdown-to_payment"), sum(all, |one| one.to_payment)),
            (t!("breakdown-not_charged"), sum(all, |one| one.not_charged)),
        ];
        rows.extend(
            sums.into_iter()
                .filter_map(|(name, sum)| Some((name, sum?))),
        );
        let facts = previews.refused.iter().map(|order| {
            let reason = reason::of_field(&json!(order.problem), "detail");
            t!(
                "preview-refused",
                number = order_number(order.order_id),
                reason = reason.unwrap_or_else(|| t!("refused-no-reason"))
            )
        });
        let title = match total {
            Some(total) => t!("preview-title", total = total),
            None => t!("preview-nothing"),
        };
        Self {
            rows,
            facts: facts.collect(),
            ..Self::new(title, t!("preview-detail"), fingerprint)
        }
    }

    /// The refund, and below it what its store credit pays.
    fn of_exchange(exchange: ExchangePreview, fingerprint: String) -> Self {
        let refund = &exchange.refund.breakdown;
        let back = refund.to_payment + refund.to_gift_cards;
        let back = Money::new(back, exchange.total.currency());
        let title = match (exchange.to_pay.amount(), back.amount()) {
            (0, 0) => t!("exchange-even"),
            (0, _) => t!("exchange-and-refund", amount = money(back)),
            _ => t!("exchange-and-charge", amount = money(exchange.to_pay)),
        };
        let mut previews = RefundPreviews::default();
        previews.items.push(exchange.refund);
        let mut shown = Self::of(&previews, fingerprint);
        shown.title = title;
        for line in &exchange.lines {
            let item = format!("{} × {}", line.quantity, line.title);
            let name = t!("exchange-item", item = item.as_str());
            shown.rows.push((name, money(line.total)));
            if line.is_sold_out {
                let title = line.title.as_str();
                shown.facts.push(t!("exchange-sold-out", title = title));
            }
        }
        shown
            .rows
            .push((t!("exchange-total"), money(exchange.total)));
        shown
            .rows
            .push((t!("exchange-to-pay"), money(exchange.to_pay)));
        shown
    }

    /// For a browser without scripts. The page carries the form's fields.
    pub(super) fn page(&self, path: &str, form: &Form) -> Response {
        let fields = form.fields().iter().filter(|(name, _)| name != FIELD);
        let fields: Vec<_> = fields.collect();
        let back = form.get("_next");
        let back = back.filter(|next| session::is_own(next) && !next.contains("{id}"));
        let content = context! {
            preview => Serde(self), path, fields => Serde(fields), back => back.unwrap_or("/orders"),
        };
        templates::render("refund_preview.html", content)
    }
}

impl Sender<'_> {
    /// `None` if the form refunds nothing, or the colleague has confirmed it.
    pub(super) async fn confirmation(
        &self,
        path: &str,
        form: &Form,
    ) -> Result<Option<Confirmation>, Refused> {
        let segments: Vec<&str> = path.split('/').collect();
        let is_batch = match segments[..] {
            ["orders", _, "cancel" | "refund" | "return" | "exchanges"] => false,
            ["order-batches"] if matches!(form.get("_for"), Some("cancel" | "refund")) => true,
            _ => return Ok(None),
        };
        let mut content = form.json(false).map_err(|wrong| unreadable(&wrong))?;
        self.complete(path, form, &mut content).await?;
        let fingerprint = fingerprint(path, &content);
        if form.get(FIELD) == Some(fingerprint.as_str()) {
            return Ok(None);
        }
        let version = form.get("_version").map(str::to_owned);
        let is_exchange = path.ends_with("/exchanges");
        let path = format!("{path}/preview");
        let answer = self.command(&Method::POST, &path, None, version, &content);
        let mut previews = RefundPreviews::default();
        match answer.await {
            Ok(answer) if is_exchange => {
                let shown = Confirmation::of_exchange(answer.parse()?, fingerprint);
                return Ok(Some(shown));
            }
            Ok(answer) if is_batch => previews = answer.parse()?,
            Ok(answer) => previews.items.push(answer.parse()?),
            // The colleague may not see amounts.
            Err(Refused(StatusCode::FORBIDDEN, _)) => {
                let title = t!("preview-unknown");
                let detail = t!("preview-unknown-detail");
                return Ok(Some(Confirmation::new(title, detail, fingerprint)));
            }
            Err(refused) => return Err(refused),
        }
        Ok(Some(Confirmation::of(&previews, fingerprint)))
    }
}

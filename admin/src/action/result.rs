//! Shows the response of a command: a new secret, an e-mail preview or a quote.

use minijinja::context;
use notifications_api::EmailPreview;
use orders_api::{BatchOutcomes, QuoteResponse, RatesSource};
use serde_json::{Value, json};
use storefront_service::ProblemResponse;
use storefront_types::{Page, Problem, ProblemType};

use super::{Next, Refused, Sender};
use crate::{
    discount::StoredDiscount,
    form::Form,
    i18n::t,
    quote, reason,
    resource::Resource,
    templates::{self},
};

/// Fails if a service refused some of many objects.
fn check_outcomes(BatchOutcomes { outcomes }: &BatchOutcomes) -> Result<(), Refused> {
    let refused: Vec<_> = outcomes
        .iter()
        .filter_map(|outcome| outcome.problem.as_ref())
        .collect();
    let Some(first) = refused.first() else {
        return Ok(());
    };
    let reason =
        reason::of_field(&json!(first), "detail").unwrap_or_else(|| t!("refused-no-reason"));
    let detail = t!(
        "refused-some",
        count = refused.len(),
        all = outcomes.len(),
        reason = reason
    );
    Err(ProblemResponse::from(Problem::new(ProblemType::OrderConflict).detail(detail)).into())
}

/// What an order or a draft would cost.
pub(super) fn price(answer: &Resource) -> Result<Next, Refused> {
    let QuoteResponse {
        quote,
        rates_source,
        ..
    } = answer.parse()?;
    let name = quote.cost.shipping_method_name;
    let method = name.unwrap_or(quote.cost.shipping_method);
    let sentence = quote::sentence(quote.to_pay, &method);
    let mut shown = json!({"sentence": sentence});
    // The page lists the shop's own methods, which a quote hook replaces.
    if rates_source == RatesSource::Hook {
        shown["methods"] = json!(quote.shipping_methods);
    }
    Ok(Next::Quote(shown))
}

impl Sender<'_> {
    /// What to show of a response. `None` for commands that only lead to the next page.
    pub(super) async fn result(
        &self,
        path: &str,
        form: &Form,
        answer: &Resource,
    ) -> Result<Option<Next>, Refused> {
        let page = |template: &str, kind: &str| {
            let admin_url = &self.services.admin_url;
            let content = context! { answer => answer.to_value(), kind, admin_url };
            Next::Page(templates::render(template, content))
        };
        let is_shown = form.get("_show").is_some();
        let segments: Vec<&str> = path.split('/').collect();
        Ok(Some(match segments[..] {
            ["staff"] if is_shown => page("secret.html", "invitation"),
            ["me", "invitation"] if is_shown => page("own_invitation.html", "invitation"),
            ["gift-cards"] if is_shown => page("secret.html", "card"),
            ["shop", "front-end-key"] if is_shown => page("secret.html", "front-end"),
            ["api-keys"] if is_shown => page("secret.html", "key"),
            ["quote-hook", "secret"] if is_shown => page("secret.html", "hook"),
            ["assistants", "platforms", _, "key"] if is_shown => page("secret.html", "platform"),
            ["webhooks"] | ["webhooks", _, "secret"] if is_shown => page("secret.html", "webhook"),
            // The policy of the pages lets no form lead to another site, but a link can.
            ["balances", _, "stripe"] if is_shown => page("sign_up.html", "stripe"),
            ["templates", _, _, "preview"] => {
                Next::Page(templates::email(&answer.parse::<EmailPreview>()?.html))
            }
            ["quotes"] => Next::Quote(self.test_cart(form, answer).await?),
            ["orders"] if form.get("only_price:flag") == Some("true") => price(answer)?,
            ["orders", "batch"] => return check_outcomes(&answer.parse()?).map(|()| None),
            _ => return Ok(None),
        }))
    }

    async fn test_cart(&self, form: &Form, answer: &Resource) -> Result<Value, Refused> {
        let draft = form.get("draft/id").zip(form.get("draft/name"));
        let saved = self
            .read::<Page<StoredDiscount>>("discounts?limit=200")
            .await;
        let saved =
            saved
                .iter()
                .flat_map(|page| &page.items)
                .filter_map(|StoredDiscount { discount }| {
                    Some((discount.id.as_str(), discount.name.as_deref()?))
                });
        let names: Vec<_> = draft.into_iter().chain(saved).collect();
        Ok(quote::table(&answer.parse()?, &names))
    }
}

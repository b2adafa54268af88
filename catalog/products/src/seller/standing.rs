//! The state machine of a seller: who may pause, block and close it. Pure.

use catalog_api::{SellerDecision, SellerHoldReason, SellerState, messages};
use serde::{Deserialize, Serialize};
use storefront_types::Message;
use texts::clean;
use time::{Date, Duration, macros::format_description};
use uuid::Uuid;

/// Regulation (EU) 2019/1150, Article 4, gives a seller this time before the shop ends the contract.
const NOTICE_PERIOD: Duration = Duration::days(30);

const MAX_REASON: usize = 2_000;

/// Decisions that wait for their e-mail. The audit log has all of them.
const MAX_DECISIONS: usize = 20;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Standing {
    /// The state until the contract ends.
    state: SellerState,
    pub(crate) is_own_pause: bool,
    /// The last day of the contract, such as `2027-01-31`. Such texts have the order of their days.
    pub ends_on: Option<String>,
    /// Names the seller's latest change of its company, until the shop has verified it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub company_change: Option<Uuid>,
    /// The oldest first.
    pub decisions: Vec<SellerDecision>,
}

#[derive(Debug, PartialEq, Eq)]
pub enum Refusal {
    /// Only the shop can decide this.
    OfShop,
    /// A field and what is wrong with it.
    Invalid(&'static str, Message),
}

impl Standing {
    pub(crate) fn state_on(&self, today: Date) -> SellerState {
        match &self.ends_on {
            Some(last) if *last < today.to_string() => SellerState::Closed,
            _ => self.state,
        }
    }

    /// Returns whether the seller may choose between selling and a pause.
    pub fn is_free_on(&self, today: Date) -> bool {
        match self.state_on(today) {
            SellerState::Active => true,
            SellerState::Paused => self.is_own_pause,
            SellerState::Blocked | SellerState::Closed => false,
        }
    }

    /// The reasons to stop payouts, each with the id of its cause. A block outlasts the contract,
    /// because a seller can end that by itself.
    pub fn holds(&self) -> impl Iterator<Item = (SellerHoldReason, Uuid)> + use<> {
        let mut decisions = self.decisions.iter();
        let block = decisions.rfind(|decision| decision.state == SellerState::Blocked);
        let block = block.map_or(Uuid::nil(), |block| block.id);
        let block =
            (self.state == SellerState::Blocked).then_some((SellerHoldReason::Blocked, block));
        let change = self
            .company_change
            .map(|id| (SellerHoldReason::CompanyChanged, id));
        block.into_iter().chain(change)
    }

    pub fn decide(&mut self, mut decision: SellerDecision) -> Result<(), Refusal> {
        let today = decision.at.date();
        decision.reason = clean::paragraphs(&decision.reason);
        if clean::length(&decision.reason) > MAX_REASON {
            return Err(Refusal::Invalid(
                "reason",
                messages::too_long(messages::Grouped(2_000)),
            ));
        }
        if decision.reason.is_empty() && !decision.is_own && decision.state != SellerState::Active {
            let reason = messages::decision_reason_required();
            return Err(Refusal::Invalid("reason", reason));
        }
        if decision.state == SellerState::Closed {
            let mut last = last_day(&decision, today)?.to_string();
            // Only the shop can give a contract more time.
            if let Some(earlier) = self.ends_on.clone().filter(|_| decision.is_own) {
                last = last.min(earlier);
            }
            decision.ends_on = Some(last.clone());
            self.ends_on = Some(last);
        } else {
            if decision.ends_on.is_some() {
                return Err(Refusal::Invalid("ends_on", messages::unexpected_end_date()));
            }
            let is_blocking = decision.state == SellerState::Blocked;
            if decision.is_own && (is_blocking || !self.is_free_on(today)) {
                return Err(Refusal::OfShop);
            }
            if !decision.is_own && decision.state == SellerState::Active {
                self.ends_on = None;
            }
            self.state = decision.state;
            self.is_own_pause = decision.is_own && decision.state == SellerState::Paused;
        }
        if self.decisions.len() == MAX_DECISIONS {
            self.decisions.remove(0);
        }
        self.decisions.push(decision);
        Ok(())
    }
}

/// By default, a contract ends as early as it can: a seller leaves at once, and the shop gives
/// notice.
fn last_day(decision: &SellerDecision, today: Date) -> Result<Date, Refusal> {
    let (earliest, too_early) = if decision.is_own {
        (today - Duration::DAY, messages::date_in_past())
    } else {
        let reason = messages::notice_too_short();
        (today + NOTICE_PERIOD, reason)
    };
    let Some(day) = &decision.ends_on else {
        return Ok(earliest);
    };
    match Date::parse(day, format_description!("[year]-[month]-[day]")) {
        Ok(day) if day >= earliest => Ok(day),
        Ok(_) => Err(Refusal::Invalid("ends_on", too_early)),
        Err(_) => Err(Refusal::Invalid("ends_on", messages::invalid_end_date())),
    }
}

#[cfg(test)]
mod tests {
    use time::macros::{date, datetime};

    use super::*;

    fn of_shop(state: SellerState) -> SellerDecision {
        SellerDecision {
            id: Uuid::nil(),
            state,
            reason: "Late parcels".to_owned(),
            ends_on: None,
            is_own: false,
            at: datetime!(2027-01-01 12:00 UTC),
        }
    }

    fn own(state: SellerState) -> SellerDecision {
        SellerDecision {
            is_own: true,
            ..of_shop(state)
        }
    }

    #[test]
    fn a_closed_seller_sells_until_the_last_day_and_cannot_move_it() {
        let mut standing = Standing::default();
        standing.decide(of_shop(SellerState::Closed)).unwrap();
        standing.decide(own(SellerState::Paused)).unwrap();
        standing.decide(own(SellerState::Active)).unwrap();
        let later = SellerDecision {
            ends_on: Some("2028-01-01".to_owned()),
            ..own(SellerState::Closed)
        };
        standing.decide(later).unwrap();
        assert_eq!(
            standing.state_on(date!(2027 - 01 - 31)),
            SellerState::Active
        );
        assert_eq!(
            standing.state_on(date!(2027 - 02 - 01)),
            SellerState::Closed
        );
        standing.decide(of_shop(SellerState::Active)).unwrap();
        assert_eq!(
            standing.state_on(date!(2027 - 02 - 01)),
            SellerState::Active
        );
    }

    #[test]
    fn a_block_holds_payouts_until_the_shop_lifts_it() {
        let mut standing = Standing::default();
        standing.decide(of_shop(SellerState::Blocked)).unwrap();
        // These push the block out of the stored decisions.
        for _ in 0..MAX_DECISIONS {
            standing.decide(own(SellerState::Closed)).unwrap();
        }
        let reasons: Vec<_> = standing.holds().map(|(reason, _)| reason).collect();
        assert_eq!(reasons, [SellerHoldReason::Blocked]);
        standing.decide(of_shop(SellerState::Active)).unwrap();
        assert_eq!(standing.holds().count(), 0);
    }

    #[test]
    fn a_seller_cannot_undo_what_the_shop_decided() {
        for stopped in [SellerState::Paused, SellerState::Blocked] {
            let mut standing = Standing::default();
            standing.decide(of_shop(stopped)).unwrap();
            for wanted in [SellerState::Active, SellerState::Paused] {
                assert_eq!(standing.decide(own(wanted)), Err(Refusal::OfShop));
            }
        }
    }
}

//! Messages to sellers about their bank accounts.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

/// A seller's payouts are to go to a new IBAN, and the seller has got no message about it yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BankAccountNotice {
    pub id: Uuid,
    /// The seller's name.
    pub name: String,
    pub email: String,
    /// Such as `de`. Empty if the seller has chosen none.
    pub language: String,
    /// The last four characters of the IBAN.
    pub ending: String,
    /// The IBAN counts this long after the message.
    pub days: u32,
}

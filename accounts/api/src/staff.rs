//! Colleagues, their roles, and API keys.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use storefront_token::Permission;
use storefront_types::SellerId;
use time::OffsetDateTime;
use utoipa::ToSchema;
use uuid::Uuid;

/// The secret of an invitation's link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct InvitationRequest {
    pub invitation: String,
}

/// The first passkey of an invited colleague.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct InvitationResponse {
    pub invitation: String,
    /// The id of the challenge.
    pub id: Uuid,
    #[schema(value_type = Object)]
    pub credential: Value,
}

/// A session in the dashboard.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StaffSession {
    /// A secret. `admin` keeps it in a cookie.
    pub session: String,
}

/// A token for the admin APIs of all services.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StaffToken {
    pub token: String,
    /// The token is valid for this time.
    pub expires_in_s: u32,
    /// The colleague or the API key.
    pub name: String,
    /// Empty for an API key.
    pub role: String,
    /// The colleague's own role, if the request chose another one.
    pub own_role: Option<String>,
    #[schema(value_type = Vec<String>)]
    pub permissions: BTreeSet<Permission>,
    /// The token also has these. Ignore the names that you do not know.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub more_permissions: BTreeSet<String>,
    /// The token reaches only the objects of this seller.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seller: Option<SellerId>,
}

impl StaffToken {
    /// The permissions of both lists.
    pub fn all_permissions(&self) -> BTreeSet<Permission> {
        let more = self.more_permissions.iter();
        let more = more.filter_map(|name| name.parse().ok());
        self.permissions.iter().copied().chain(more).collect()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Colleague {
    pub id: Uuid,
    pub name: String,
    pub role: String,
    /// The seller for whom the colleague works.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seller: Option<SellerId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Colleagues {
    pub items: Vec<Colleague>,
}

/// Invites a colleague.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ColleagueRequest {
    #[schema(min_length = 1, max_length = 100)]
    pub name: String,
    #[schema(format = Email)]
    pub email: String,
    /// `owner`, `manager`, `support`, `packer`, `marketing`, or a role of the merchant. The
    /// colleagues of sellers have the role `seller`.
    pub role: String,
    /// The seller for whom the colleague works. A seller invites only its own colleagues.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seller: Option<SellerId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Invited {
    pub colleague: Colleague,
    /// The secret for the path `/invitation?secret=` of the dashboard. It works once, for a day.
    pub invitation: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RoleChange {
    pub role: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Role {
    pub name: String,
    #[schema(value_type = Vec<String>)]
    pub permissions: BTreeSet<Permission>,
    /// Only roles that a merchant added have a version. The others never change.
    pub version: Option<i64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RoleRequest {
    #[schema(pattern = "^[a-z0-9-]{2,40}$")]
    pub name: String,
    /// Only permissions that you have yourself.
    #[schema(value_type = Vec<String>)]
    pub permissions: BTreeSet<Permission>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RolePermissions {
    /// Only permissions that you have yourself.
    #[schema(value_type = Vec<String>)]
    pub permissions: BTreeSet<Permission>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ApiKeyRequest {
    #[schema(min_length = 1, max_length = 100)]
    pub name: String,
    /// Only permissions that you have yourself.
    #[schema(value_type = Vec<String>)]
    pub permissions: BTreeSet<Permission>,
    /// The key expires after this time.
    #[schema(minimum = 1, maximum = 730)]
    pub days: u16,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ApiKey {
    pub id: Uuid,
    pub name: String,
    #[schema(value_type = Vec<String>)]
    pub permissions: BTreeSet<Permission>,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub expires_at: OffsetDateTime,
    /// The colleague who made the key. It is missing for some old keys.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub created_by: Option<Uuid>,
    /// The name of this colleague, also after they have left.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub creator: Option<String>,
    /// Missing if nobody has used the key.
    #[serde(
        default,
        with = "time::serde::rfc3339::option",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub last_used_at: Option<OffsetDateTime>,
    /// The key reaches only the objects of this seller.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seller: Option<SellerId>,
}

/// What happens to the API keys of a colleague who is removed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum KeysOfColleague {
    /// Programs continue to work.
    #[default]
    Keep,
    Remove,
}

/// A colleague is signed in to the dashboard.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ColleagueSession {
    pub id: Uuid,
    /// Such as `Firefox on Windows`.
    pub device: String,
    /// The network address of the sign-in.
    pub address: String,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub created_at: OffsetDateTime,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub last_used_at: OffsetDateTime,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ColleagueSessions {
    pub items: Vec<ColleagueSession>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum AccessOutcome {
    SignedIn,
    /// A passkey or an invitation did not work.
    Refused,
    /// An API key is unknown, was removed, or has expired.
    KeyRefused,
}

/// A sign-in to the dashboard, or a refusal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccessEntry {
    pub id: Uuid,
    /// The last time, if there were several refusals in one hour.
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub at: OffsetDateTime,
    pub outcome: AccessOutcome,
    /// The colleague or the API key, if it is known.
    pub name: Option<String>,
    /// The network address. Empty if the dashboard did not name it.
    pub address: String,
    pub device: String,
    pub count: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ApiKeys {
    pub items: Vec<ApiKey>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NewApiKey {
    pub key: ApiKey,
    /// Only this response has the secret.
    pub secret: String,
}

/// `POST /admin/v1/views`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SavedViewRequest {
    /// A page with a list, such as `orders`.
    #[schema(min_length = 1, max_length = 40, pattern = "^[a-z-]+$")]
    pub page: String,
    #[schema(min_length = 1, max_length = 100)]
    pub name: String,
    /// The filters and the order of the list, such as `status=paid&days=7`.
    #[schema(max_length = 1000, pattern = "^[!-~]*$")]
    pub query: String,
    /// All colleagues see the view.
    #[serde(default)]
    pub is_shared: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SavedView {
    pub id: Uuid,
    pub name: String,
    pub query: String,
    pub is_shared: bool,
    /// The colleague who asks has saved it.
    pub is_own: bool,
}

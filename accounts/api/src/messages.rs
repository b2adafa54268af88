//! The coded messages of `accounts`. The dashboard translates each code.

pub use storefront_types::messages::*;

storefront_types::declare_messages! {
    accounts_unavailable() = "accounts are not available now; try again in a few seconds";
    invalid_staff_name(max) = "a name has 1 to {max} characters in one line";
    email_taken() = "a colleague has this address";
    last_owner() = "this is the only owner who can sign in; invite another owner first";
    invalid_key_lifetime(max) = "a key is valid for 1 to {max} days";
    invalid_role_name() =
        "use a new name with 2 to 40 small letters, digits and hyphens, such as night-shift";
    role_name_taken() = "choose another name";
    role_in_use() = "colleagues have this role; give them another one first";
    view_limit_reached(max) =
        "only colleagues can save views, and at most {max} for a page; remove one first";
    invalid_identity_id() as invalid_id = "the id of a way to sign in is a UUID";
    invalid_passkey_id() as invalid_id = "the id of a passkey is a UUID";
    invalid_session_id() as invalid_id = "a session id is a UUID";
    unknown_role() = "there is no such role; GET /admin/v1/roles lists them";
    export_incomplete(service) =
        "`{service}` does not answer, so the file would not be complete; try again in a few seconds";
    too_many_seller_staff() = "a seller has at most 100 colleagues and API keys; remove one first";
    seller_role_required() = "the colleagues of a seller have the role seller";
    access_of_blocked_seller() = "a blocked seller cannot give anybody access; ask the shop's owner";
    seller_state_unavailable() = "the shop cannot read the seller's status now; try again";
    invitation_expired() = "the invitation was used or has expired; ask for a new one";
    invalid_view_query() = "use a query string with at most 1,000 characters";
    passkey_refused() =
        "the passkey does not open an account here; try again, or sign in with a code";
    staff_closed_after_restore() =
        "the shop was restored, so staff cannot sign in until an operator has run `resume --checked staff`";
    last_staff_passkey() = "this is your only passkey; add another one first";
    too_many_passkeys() = "an account has at most 20 passkeys; remove one first";
}

//! The coded messages of `notifications`. The dashboard translates each code.

use storefront_types::Message;
pub use storefront_types::messages::*;

storefront_types::declare_messages! {
    invalid_text_length(max) as invalid_length = "write 1 to {max} characters";
    template_too_long(max) as too_long = "write at most {max} characters";
    undeliverable_email() = "no mail server accepts this e-mail address";
    sms_disabled() = "this shop sends no SMS; use an e-mail address";
    multiline_subject() = "line 2: a subject has only one line";
    https_required() = "use an address that begins with https://";
    too_many_webhooks(max) = "a shop has at most {max} webhooks; delete one first";
    webhook_gone() = "The receiver wants no more events (status 410).";
    webhook_failing() = "The receiver has accepted no event for three days.";
    queue_unavailable() as database_unavailable =
        "PostgreSQL does not respond; send the request again";
    subscribers_closed_after_restore() =
        "the shop was restored, so the list is withheld until an operator has run `resume --checked subscribers`";
    draft_not_open() = "somebody has placed or deleted this draft";
    draft_without_contact() = "add an e-mail address or a phone number to the draft";
    draft_without_price() = "the draft has no price now; load it again, and check its items";
    invalid_recipient() = "send an e-mail address or a phone number such as +4930123456";
    message_queue_full() = "too many messages wait; check the mail server and the SMS gateway";
    invalid_template_line(line, error) = "line {line}: {error}";
    template_control_character(line) = "line {line}: remove the control character";
}

/// Decodes the `pause_reason` of a webhook, which is stored and sent as one of these texts.
pub fn pause_reason(stored: &str) -> Message {
    Message::among(stored, [webhook_gone(), webhook_failing()])
}

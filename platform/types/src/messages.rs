//! The coded messages that several services share. Each `*/api` crate adds those of its service.

pub use crate::message::Grouped;

/// The text of [`invalid_email`], for parsers whose error is a plain string.
pub const INVALID_EMAIL: &str = "an e-mail address such as ada@example.org is needed";

/// The text of [`invalid_phone_number`].
pub const INVALID_PHONE_NUMBER: &str =
    "a phone number with its country code such as +49 30 123456 is needed";

crate::declare_messages! {
    not_a_number(text) = "{text:?} is not a number; write it like 1234.50";
    ambiguous_number(text, thousands, decimal) =
        "{text:?} can mean {thousands} or {decimal}; write {thousands}.00 or {decimal}";
    not_a_whole_number(text) = "{text:?} is not a whole number";
    too_many_decimals(text, max) = "{text:?} has more than {max} decimal places";
    number_too_large(text) = "{text:?} is too large";
    number_lost_digits(text) =
        "{text:?} lost digits in a spreadsheet; format the column as a number, and save it again";
    code_lost_digits(text) =
        "{text} lost digits in a spreadsheet; format the column as text, and enter them again";
    wrong_currency(text, currency) = "{text:?} is not in {currency}";
    unknown_country(text) = "{text:?} is not a country.";
    unknown_language(text) = "{text:?} is not a language.";
    unknown_currency(text) = "{text:?} is not a currency code such as EUR or USD.";
    unknown_region(text, country) = "{text:?} is not a region of {country}.";
    unknown_time_zone(text) = "{text:?} is no time zone; use a name such as Europe/Berlin";
    invalid_email() = "{INVALID_EMAIL}";
    invalid_phone_number() = "{INVALID_PHONE_NUMBER}";
    sku_too_long(max, count) = "a SKU has at most {max} bytes, this one has {count}";
    invalid_sku_character(sign) =
        "a SKU must not contain {sign}; use printable characters other than / ? # % and no space at the ends";
    quantity_too_small() = "a quantity must be a whole number of at least 1";
    quantity_too_large(max) = "a quantity must be at most {max}";
    amount_too_large() = "the amount is too large";
    out_of_range(max) = "use 1 to {max}";
    too_many(max) = "use at most {max}";
    invalid_length(max) = "use 1 to {max} characters";
    too_long(max) = "use at most {max} characters";
    invalid_line(max) = "use 1 to {max} characters on one line";
    version_conflict() =
        "someone changed the object after you read it; read it again, and repeat your change";
    invalid_timestamp() = "use a time such as 2026-11-21T15:00:00Z";
    invalid_metadata_key(max) = "a key has 1 to {max} characters on one line";
    external_id_taken() =
        "another object has this external id; the list finds it with ?external_id=";
    invalid_language_tag() = "use a language tag such as en or pt-BR";
    empty_file() = "the file is empty";
    workbook_too_large() = "the workbook is too large; save it as CSV";
    legacy_workbook() = "this is a workbook of an old Excel (.xls); save it as .xlsx or CSV";
    not_a_workbook() = "this ZIP file is no workbook; unpack it first";
    apple_numbers_document() = "this is a document of Apple Numbers; export it as CSV or xlsx";
    required() = "this field is required";
    empty_sku() as required = "a SKU must not be empty";
    unknown_field() = "this field is unknown";
    invalid_choice() = "use one of the documented values";
    expected_boolean() = "use true or false";
    expected_unsigned() = "use an integer that is not negative";
    expected_nonzero() = "use an integer above 0";
    expected_integer() = "use an integer";
    invalid_value() = "this value is not valid";
    invalid_id() = "an id is a UUID";
    invalid_cursor() = "use the `next_cursor` of the previous page";
    amount_out_of_range(max) = "use 0 to {max} minor units";
    invalid_currency_code(text) =
        "a currency is a three-letter ISO 4217 code such as USD, not {text:?}";
    invalid_country_code() = "a country is an ISO 3166-1 alpha-2 code such as DE or US";
    invalid_name(text, max) =
        "invalid name {text:?}: use 1 to {max} lower-case letters, digits and '-'";
    invalid_seller_id(max) = "use 2 to {max} small letters, digits and hyphens, such as oilmill";
    invalid_idempotency_key(max) =
        "an Idempotency-Key has 1 to {max} visible ASCII characters except '/'; for example, use a UUID";
    version_required() = "read the object, and send its ETag as If-Match";
    invalid_version() as version_required = "send the ETag of the object, such as \"7\"";
    database_unavailable() = "PostgreSQL does not answer; try again";
    deadline_exceeded() =
        "the deadline passed during execution; the request may have been executed";
    expired_on_arrival() = "the deadline had passed when the request arrived; nothing was executed";
    body_too_large(max) = "a body may have at most {max} bytes";
    staff_token_required() =
        "send a staff token as Authorization: Bearer TOKEN; POST /admin/v1/token of `admin` returns one";
    service_unavailable() = "no instance of the service answers; try again in a few seconds";
    not_for_sellers() = "sellers cannot do this; ask the shop's owner";
    unknown_seller() = "the shop has no such seller";
}

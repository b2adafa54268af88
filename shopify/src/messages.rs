//! The coded messages of the imports. The dashboard translates each code.

pub use storefront_types::messages::*;

storefront_types::declare_messages! {
    not_a_customer_export(column) =
        "the column {column} is missing; choose the customer export of Shopify";
    not_an_order_export(column) =
        "the column {column} is missing; choose the order export of Shopify";
    too_many_export_rows(max) = "a file has at most {max} rows; split it into several";
    export_row_too_wide() =
        "the row has more cells than the header; put texts that contain the separator in quotes";
    export_row_damaged() = "the row has another encoding than the file; save the file as UTF-8";
    export_unclosed_quote(number) as unclosed_quote =
        "the cell contains other rows; is a quotation mark missing in row {number}?";
    export_failed_formula(error) as failed_formula =
        "{error} is a formula that failed in the spreadsheet; write the value";
    export_lost_letters() =
        "question marks have replaced some letters; save the original file as CSV UTF-8";
    export_text_became_date(text) =
        "a spreadsheet may have made the date {text:?} of a number such as 1-2; format the column as text";
    export_rows_far_apart() =
        "too many rows that belong together are far apart; sort the file by order number or email address";
    export_repeated_row(row) = "this repeats row {row} with other values; the earlier row counts";
    export_contact_required() = "a customer needs an email address or a phone number";
    invalid_export_time(text) =
        "{text:?} is not a time with its UTC offset; write it like 2026-03-01 10:00:00 -0600";
    too_many_order_rows(max) = "an order has at most {max} rows";
    export_order_differs(lines, total) =
        "the lines add up to {lines}, which with discount, shipping and tax is not the total of {total}; is a row missing?";
    export_number_known() =
        "the shop has another order with this number from another time, and keeps both";
    export_phone_number_taken() = "another account has this phone number, and keeps it";
    export_changed_by_customer() =
        "the customer has changed or confirmed their details in this shop, so those stay";
    export_person_erased() = "this person's data was erased, and is not imported again";
    export_upload_interrupted() = "a part of the file is missing; upload the file again";
    export_too_many_imports() =
        "too many files are waiting; discard previews that you do not need, or try again later";
    export_email_corrected() =
        "an earlier import had another email address for this customer id and name; this one replaces it";
    export_import_not_found() = "this import was discarded or has expired; upload the file again";
    export_without_preview() = "this import has no preview; wait for it, or upload the file again";
    export_import_stopped() =
        "the import stopped after repeated errors, which the service's log names; upload the file again to continue";
}

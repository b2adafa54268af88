### `problem-CODE` is the text of a code or of a problem type. English needs one only where the
### text of the service is written for programmers, or ends with a position in the JSON body.

suggestion = Did you mean { $name }?
suggestions = Did you mean { $names } or { $last }?

## Problem types

problem-invalid-request = { refused-check }
problem-missing-idempotency-key = { refused-page-used }
problem-invalid-idempotency-key = { refused-page-used }
problem-unauthenticated = { refused-signed-out }
problem-method-not-allowed = { this-did-not-work }
problem-already-taken = { refused-check }
problem-version-conflict = { refused-changed }
problem-body-too-large = { refused-too-large }
problem-unsupported-media-type = { this-did-not-work }
problem-not-executed-not-leader = { refused-no-answer }
problem-idempotency-key-reused = { refused-page-used }
problem-not-executed-command-id-reused = { refused-page-used }
problem-command-refused = { refused-check }
problem-missing-version = { refused-changed }
problem-not-executed-queue-full = { refused-no-answer }
problem-bad-gateway = { refused-no-answer }
problem-not-executed-no-leader = { refused-no-answer }
problem-unavailable = { refused-no-answer }
problem-unknown-outcome = { refused-too-late }
problem-upstream-timeout = { refused-too-late }

## Shared

problem-sku_too_long = a SKU has at most { $max } bytes, this one has { $count }
problem-invalid_sku_character = a SKU must not contain { $sign }; use printable characters other than / ? # % and no space at the ends
problem-quantity_too_small = a quantity must be a whole number of at least 1
problem-quantity_too_large = a quantity must be at most { $max }
problem-required = fill in this field
problem-unknown_field = this page is older than the shop; load it again
problem-invalid_choice = choose one of the values in the list
problem-expected_boolean = choose yes or no
problem-expected_unsigned = use a whole number that is not negative
problem-expected_nonzero = use a number of at least 1
problem-expected_integer = use a whole number
problem-invalid_value = this value is not valid; change it, and try again
problem-invalid_id = this link is not complete
problem-invalid_cursor = This list has changed. Open it again from its first page.
problem-amount_out_of_range = this amount is too high
problem-invalid_currency_code = use a currency code of three letters
problem-invalid_country_code = use the name or the two-letter code of a country
problem-invalid_name = use lowercase letters, digits and hyphens
problem-invalid_seller_id = use 2 to { $max } lowercase letters, digits and hyphens, such as oilmill
problem-invalid_idempotency_key = Reload the page, and repeat your change.
problem-version_required = { problem-invalid_idempotency_key }
problem-database_unavailable = The database of the shop is not responding. Try again in a moment.
problem-deadline_exceeded = This took too long. Look at the result before you repeat a change.
problem-expired_on_arrival = { problem-deadline_exceeded }
problem-body_too_large = This is more than the shop takes at once. Divide it into parts.
problem-staff_token_required = { problem-invalid_idempotency_key }
problem-service_unavailable = The shop cannot do this now. Try again in a few seconds.

## admin

problem-upload_too_large = { problem-body_too_large }

## accounts

problem-unknown_role = { problem-invalid_choice }
problem-export_incomplete = { problem-service_unavailable }

## catalog

problem-invalid_text = this text is too long

## orders

problem-invalid_setting_id = { typed-short-name }
problem-batch_not_stoppable = It is too late to stop this. Open the order to see what has happened.
problem-idempotency_key_required = { problem-invalid_idempotency_key }
problem-idempotency_key_reused = This page was already used for another change. Reload it, and look whether that one was made.
problem-end_before_start = choose a time after the start
problem-balance_too_low = use an amount above 0
problem-balance_too_high = { problem-amount_out_of_range }
problem-command_not_allowed = { $state ->
    [cancelled] The order is canceled.
    [shipped] The order has already shipped.
    [delivered] The order has already shipped.
   *[other] The order does not allow this now. Open it to see why; for example, it may wait for a bank transfer or for pickup.
  }
problem-invalid_purchase_limit = use 1 to 10,000, or leave it empty for no limit
problem-value_taken = something else has this name or code already; use another one
problem-rate_out_of_range = use a rate from 0 to 100 %
problem-effect_out_of_range = use a rate from 0 to 100 %, an amount that is not negative, and at least 1 unit
problem-quote_outdated = { problem-invalid_idempotency_key }
problem-usage_limit_fixed = { problem-invalid_value }

## shopify.html

shopify-import = Import from Shopify
shopify-file = CSV, xlsx or ods file, up to 256 MB
shopify-customers-help = In Shopify, go to Customers and click Export. Each customer gets an account with their name, email, phone number and default address. No email is sent. You see what would change before anything is saved.
shopify-orders-help = In Shopify, go to Orders and click Export. The orders become read-only history for you and your customers. They do not affect inventory, invoices or reports, and no email is sent.
shopify-needs-permissions = You need the permissions to import and to see customers. Ask the shop’s owner.
shopify-large-file = the file is larger than 256 MB; split it into several, and keep all rows of an order together
shopify-recent = Files of the last day
shopify-unnamed-file = File without a name
shopify-state-uploading = Uploading
shopify-state-checking = Checking
shopify-state-preview = Preview
shopify-state-applying = Importing
shopify-state-done = Done
shopify-state-failed = Failed

## shopify_report.html

shopify-import-customers = Import customers
shopify-import-orders = Import orders
shopify-uploaded = Uploaded by { $owner }, { $time }
shopify-heading-uploading = The upload is not complete
shopify-heading-checking = Checking the file
shopify-heading-preview = This file would change
shopify-heading-applying = Importing the file
shopify-heading-failed = The import failed
shopify-customers-imported =
    { $count ->
        [one] 1 customer imported
       *[other] { $count } customers imported
    }
shopify-orders-imported =
    { $count ->
        [one] 1 order imported
       *[other] { $count } orders imported
    }
shopify-progress = Rows done: { $done } of { $rows }
shopify-waiting = The shop reads the file, or finishes an earlier one first.
shopify-goes-on = You can close this page. The work goes on.
shopify-stop = Stop
shopify-stop-help = What is already imported stays.
shopify-discard = Discard the file
shopify-new = New
shopify-updated = Corrected
shopify-existing = Unchanged
shopify-erased = Erased before
shopify-failed = Not imported
shopify-dropped-columns = These columns have values that the shop does not store: { $columns }
shopify-consent-proof = I can prove that these customers agreed to email marketing. Add them to the newsletter: { $count }
shopify-consent-help = Nobody who has unsubscribed here is added. Without the proof, the customers are imported and not added.
shopify-errors = Rows that are not imported
shopify-errors-help = Correct these rows, and import the whole file again.
shopify-remarks = Remarks
shopify-row = Row
shopify-column = Column
shopify-left-out-cell = Left out: this cell
shopify-left-out-address = Left out: the address
shopify-first-of = The first { $count } of { $total }

## changes.html

field-consent_proof = Proof of consent
log-shopify-customers = imported customers from Shopify
log-shopify-orders = imported orders from Shopify

## imported_orders.html, imported_order.html

imported-orders = Imported orders
imported-tab = Imported
imported-number = Order
imported-number-or-email = Number or email
imported-none = No imported orders found.
imported-read-only = This order was imported from Shopify. It is read-only.
imported-details = Details
imported-discount = Discount
imported-tax = Tax
imported-total = Total
imported-erased = Personal data erased
imported-status-authorized = Authorized
imported-status-expired = Expired
imported-status-paid = Paid
imported-status-partially_paid = Partially paid
imported-status-partially_refunded = Partially refunded
imported-status-pending = Pending
imported-status-refunded = Refunded
imported-status-voided = Voided
imported-status-fulfilled = Fulfilled
imported-status-partial = Partially fulfilled
imported-status-restocked = Restocked
imported-status-unfulfilled = Unfulfilled

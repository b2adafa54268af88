### Sentences of the services, exactly as they write them. The dashboard recognises them by these
### texts, and shows the text with the same id in another language. `most`, `count` and `number`
### stand only for whole numbers.

## Titles of problems

service-not-allowed = Not allowed
service-permission-is-missing = A permission is missing
service-there-is-no-such-thing = There is no such thing
service-cart-is-empty = The cart is empty
service-sku-is-not-known = The SKU is not known
service-stock-location-is-not-known = The stock location is not known
service-there-is-not-enough-stock = There is not enough stock
service-price-has-changed = A price has changed
service-cart-has-more-than-one = The cart has more than one currency
service-stock-has-changed-since-it = The stock has changed since it was counted
service-state-of-order-does-not = The state of the order does not allow this
service-payment-was-declined = The payment was declined
service-too-many-requests = Too many requests
service-many-shoppers-are-checking-out = Many shoppers are checking out
service-something-went-wrong-here = Something went wrong here

## Questions after a reason

service-did-you-mean-name = Did you mean { $name }?
service-did-you-mean-names-or = Did you mean { $names } or { $last }?

## Numbers, codes and names

service-is-not-number-write-it = "{ $text }" is not a number; write it like 1234.50
service-can-mean-thousands-or-decimal = "{ $text }" can mean { $thousands } or { $decimal }; write { $first } or { $second }
service-is-not-whole-number = "{ $text }" is not a whole number
service-has-more-than-most-decimal = "{ $text }" has more than { $most } decimal places
service-is-too-large = "{ $text }" is too large
service-lost-digits-in-spreadsheet-format = "{ $text }" lost digits in a spreadsheet; format the column as a number, and save it again
service-lost-digits-in-spreadsheet-format-column = { $text } lost digits in a spreadsheet; format the column as text, and enter them again
service-is-not-in-currency = "{ $text }" is not in { $currency }
service-is-not-country = "{ $text }" is not a country.
service-is-not-language = "{ $text }" is not a language.
service-is-not-currency-code-such = "{ $text }" is not a currency code such as EUR or USD.
service-is-not-region-of-country = "{ $text }" is not a region of { $country }.
service-is-no-time-zone-use = "{ $text }" is no time zone; use a name such as Europe/Berlin
service-email-address-such-as-ada = an e-mail address such as ada@example.org is needed
service-phone-number-with-its-country = a phone number with its country code such as +49 30 123456 is needed
service-sku-has-at-most-most = a SKU has at most { $most } bytes, this one has { $count }
service-sku-must-not-contain-sign = a SKU must not contain { $sign }; use printable characters other than / ? # % and no space at the ends
service-quantity-must-be-whole-number = a quantity must be a whole number of at least 1
service-quantity-must-be-at-most = a quantity must be at most { $most }
service-amount-is-too-large = the amount is too large
service-must-not-be-empty = must not be empty
service-at-most-most-characters = at most { $most } characters
service-use-1-to-most = use 1 to { $most }
service-use-at-most-most = use at most { $most }
service-use-1-to-most-characters = use 1 to { $most } characters
service-use-at-most-most-characters = use at most { $most } characters
service-use-1-to-most-characters-on = use 1 to { $most } characters on one line
service-write-1-to-most-characters = write 1 to { $most } characters
service-write-at-most-most-characters = write at most { $most } characters
service-name-at-least-one = name at least one

## The shop as a whole

service-someone-changed-object-after-you = someone changed the object after you read it; read it again, and repeat your change
service-service-did-not-answer-in = the service did not answer in time; look at the result before you repeat a change
service-accounts-are-not-available-now = accounts are not available now; try again in a few seconds
service-sign-in-or-send-valid = sign in, or send a valid API key
service-page-of-another-site-sent = a page of another site sent this request
service-inventory-does-not-answer-try = the inventory does not answer; try again
service-shop-cannot-read-orders-now = the shop cannot read orders now; try again in a few seconds

## Orders

service-there-is-no-such-order = there is no such order, or it is in the archive of old orders. Archived orders cannot change
service-someone-changed-order-after-you = someone changed the order after you read it; read it again, and repeat your change
service-command-names-count-units-of = the command names { $count } units of { $sku }, but only { $most } are possible
service-order-has-at-most-most = an order has at most { $most } tags; remove one first
service-order-has-at-most-most-lines = an order has at most { $most } lines
service-payment-of-this-order-has = the payment of this order has failed, so the goods must not leave; ask the customer to pay again and mark the order as paid, try the payment again, or cancel the order
service-order-has-no-parcel-number = the order has no parcel { $number }
service-order-has-no-return-number = the order has no return { $number }
service-which-part = this order has goods of sellers; name the lines, or the seller of a refund
service-not-your-sku = you have no SKU { $sku }; yours begin with { $prefix }
service-seller-has-at-most = a seller has at most 500 objects of a kind; delete one first
service-order-has-no-line-of = the order has no line of { $sku }
service-order-has-no-such-refund = the order has no such refund
service-shopper-withdrew-from-contract-with = the shopper withdrew from the contract with return { $number }, which a shop cannot decline
service-order-has-amount-left-to = the order has { $amount } left to refund
service-say-how-much-money-came = say how much money came
service-use-amount-above-0 = use an amount above 0
service-sku-is-named-twice-name = { $sku } is named twice; name it once with the sum
service-enter-tracking-number = enter the tracking number
service-choose-1-to-most-orders = choose 1 to { $most } orders
service-shop-still-works-on-count = the shop still works on { $count } other orders; try again in a few minutes
service-too-many-orders-fit-type = too many orders fit; type more letters, or choose a period
service-you-can-delete-only-notes = you can delete only notes that you wrote
service-customer-has-authorised-card-payment = the customer has authorised a card payment, and the payment provider does not answer; try again in a moment
service-order-was-cancelled-before-it = the order was cancelled before it was paid, so it has no invoice
service-invoice-comes-when-order-is = the invoice comes when the order is paid, or when its first parcel leaves
service-document-gets-its-number-in = the document gets its number in a moment; try again in a few seconds
service-this-shop-does-not-sell = this shop does not sell { $sku }
service-shop-does-not-sell-sku = the shop does not sell { $sku } in this currency
service-shop-has-no-market-with = the shop has no market with this currency
service-not-on-sale = not on sale
service-nothing-was-bought-lower-quantities = nothing was bought; lower the quantities of these lines or remove them, and check out again with a new key
service-no-order-has-this-number = no order has this number
service-use-code-such-as-de = use a code such as DE
service-payment-provider-refused-reason = the payment provider refused: { $reason }
service-provider-voided-payment-or-never = the provider voided the payment, or never had it

## Sales

service-use-month-such-as-2026 = use a month such as 2026-12
service-shop-prints-another-month-now = the shop prints another month now; try again in a minute
service-choose-longer-parts-or-shorter = choose longer parts, or a shorter period
service-shop-cannot-read-so-many = the shop cannot read so many sales now; choose a shorter period, or try again

## Stock

service-location-would-be-new-location = { $location } would be a new location.
service-location-would-be-new-location-known = { $location } would be a new location. The known ones are { $known }
service-location-does-not-have-that = the location does not have that many free units; enter fewer
service-units-were-sold-or-received = units were sold or received while you counted; look at the new number and count again
service-units-were-sold-or-received-since = units were sold or received since you saw the number; load the page again
service-inventory-does-not-know-this = the inventory does not know this SKU; receive units first
service-inventory-does-not-know-this-location = the inventory does not know this location
service-inventory-refused-change-check-quantity = the inventory refused the change; check the quantity
service-inventory-refused-this-number = the inventory refused this number
service-coupons-and-gift-cards-have = coupons and gift cards have their own pages
service-send-1-to-most-keys = send 1 to { $most } keys
service-file-is-empty-choose-another = the file is empty; choose another one
service-file-may-have-at-most = a file may have at most { $most } MiB

## Discounts, markets, taxes and shipping

service-name-currency-of-amounts = name the currency of the amounts
service-use-language-tag-such-as = use a language tag such as en or pt-BR
service-use-one-of-markets-countries = use one of the market's countries
service-use-1-to-most-days = use 1 to { $most } days
service-add-rate-for-category-standard = add a rate for the category standard
service-add-rate-price-0-is = add a rate; the price 0 is free shipping
service-shoppers-from-everywhere-can-pick = shoppers from everywhere can pick up their orders; remove the countries
service-use-0-to-99-days = use 0 to 99 days, the smaller number first
service-shop-has-at-most-most = a shop has at most { $most } discounts without a code; add a code, or delete another one
service-no-product-on-sale-has = no product on sale has the SKU "{ $name }"; look whether it is misspelt
service-no-product-on-sale-has-tag = no product on sale has the tag "{ $name }"; look whether it is misspelt
service-no-product-on-sale-has-category = no product on sale has the category "{ $name }"; look whether it is misspelt

## Products and the shop's pages

service-another-product-has-same-sku = another product has the same SKU or handle
service-another-product-sells-this-sku = another product sells this SKU
service-another-product-has-handle-handle = another product has the handle { $handle }
service-another-product-has-this-handle = another product has this handle
service-choose-handle-that-no-other = choose a handle that no other product has
service-product-has-no-options-so = the product has no options, so its variants need no values
service-use-one-value-for-each = use one value for each option: { $options }
service-product-has-most-pictures-delete = the product has { $most } pictures; delete one first
service-product-has-at-most-most = a product has at most { $most } variants
service-use-0-to-most-grams = use 0 to { $most } grams
service-use-1-to-most-bytes = use 1 to { $most } bytes without '/'
service-use-1-to-most-bytes-on = use 1 to { $most } bytes on one line, such as standard
service-use-1-to-most-characters-on-one = use 1 to { $most } characters on one line, such as Home > Lighting
service-store-for-pictures-does-not = the store for pictures does not answer; try again later
service-shop-cannot-read-this-kind = the shop cannot read this kind of picture; save it as JPEG, PNG or WebP
service-picture-is-damaged-save-it = the picture is damaged; save it again as JPEG, PNG or WebP ({ $error })
service-write-word-word-or-word = write WORD, WORD or WORD => WORD
service-name-at-least-two-words = name at least two words
service-use-https-or-path-that = use https://..., or a path that begins with /
service-use-color-such-as-17523f = use a color such as #17523f
service-use-1-to-most-codes = use 1 to { $most } codes of two letters, such as en
service-use-at-most-most-links = use at most { $most } links
service-use-at-most-most-pages = use at most { $most } pages
service-use-at-most-most-blocks = use at most { $most } blocks
service-use-at-most-most-parts = use at most { $most } parts
service-all-pages-together-have-at = all pages together have at most 1 MiB
service-add = add a text
service-add-title-which-is-of = add a title, which is the text of the link
service-add-address-of-video = add the address of the video
service-use-small-letters-digits-and = use small letters, digits and hyphens for the name of a page
service-page-needs-title-and = a page needs a title and a text

## Imports

service-product-export-of-shopify-or = a product export of Shopify, or a table of products
service-product-export-of-shop = a product export of { $shop }
service-inventory-export-of-shopify = an inventory export of Shopify
service-list-of-listings-of-etsy = a list of listings of Etsy
service-list-of-products-of-prestashop = a list of products of PrestaShop
service-item-library-of-square = an item library of Square
service-feed-for-google-merchant-center = a feed for Google Merchant Center
service-colleague-has-uploaded-another-file = a colleague has uploaded another file; upload yours again when that one is done
service-shop-applies-another-file-now = the shop applies another file now; try again later
service-say-which-column-has-title = say which column has the title, the SKU or the price
service-say-first-what-columns-of = say first what the columns of the file mean
service-someone-changed-import-look-at = someone changed the import; look at it again
service-colleague-uploaded-this-file-look = a colleague uploaded this file; look at it again, and confirm that you want to apply it
service-this-is-no-product-export = this is no product export that the shop knows. Its columns are: { $names }. Say which of them has the title, the price and the SKU
service-file-is-empty = the file is empty
service-file-has-no-rows-below = the file has no rows below the names of its columns
service-workbook-is-too-large-save = the workbook is too large; save it as CSV
service-this-is-workbook-of-old = this is a workbook of an old Excel (.xls); save it as .xlsx or CSV
service-this-zip-file-is-no = this ZIP file is no workbook; unpack it first
service-this-is-document-of-apple = this is a document of Apple Numbers; export it as CSV or xlsx
service-some-letters-are-in-another = some letters are in another encoding than the rest of the file; type them again
service-cell-contains-other-rows-is = the cell contains other rows; is a quotation mark missing in row { $number }?
service-row-has-totals-and-no = the row has totals and no product, so it is left out
service-shop-has-no-unlisted-products = the shop has no unlisted products, so this one becomes a draft
service-product-has-no-price-so = the product has no price, so it becomes a draft
service-is-unknown-use-active-draft = "{ $text }" is unknown; use active, draft or archived
service-is-neither-true-nor-false = "{ $text }" is neither true nor false
service-is-no-weight-use-0 = "{ $text }" is no weight; use 0 to { $most } grams, such as 450 or 0.45 kg
service-is-below-zero = { $text } is below zero
service-units-are-too-many = { $text } units are too many
service-shop-has-no-product-handle = the shop has no product { $handle }, and the file has no title for a new one; import the products first
service-product-has-at-most-most-pictures = a product has at most { $most } pictures, so the others are left out
service-picture-address-is-left-out = the picture "{ $address }" is left out; its address must begin with https://
service-product-has-count-variants-with = the product has { $count } variants with different prices; add a column with their SKUs or options
service-product-has-no-variant-with = the product has no variant with this SKU; add columns with the options of a new one
service-row-number-describes-same-variant = row { $number } describes the same variant; give each one its own options or SKU
service-variant-needs-value-for-option = a variant needs a value for "{ $option }"
service-sku-old-becomes-new-units = the SKU { $old } becomes { $new }; units on hand stay with the old one
service-shop-cannot-store-sku-old = the shop cannot store the SKU { $old }, so this one gets { $new }. The search finds both
service-several-variants-have-sku-old = several variants have the SKU { $old }, so this one gets { $new }. The search finds both
service-product-owner-already-sells-sku = the product "{ $owner }" already sells { $sku }; give each product SKUs of its own
service-another-product-in-file-already = another product in the file already has the SKU { $sku }; give each product SKUs of its own
service-price-of-sku-now-was = price of { $sku }: { $now }, was { $before }
service-other-shop-answers-with-status = the other shop answers with the status { $status }

## Staff

service-name-has-1-to-most = a name has 1 to { $most } characters in one line
service-colleague-has-this-address = a colleague has this address
service-this-is-only-owner-who = this is the only owner who can sign in; invite another owner first
service-key-is-valid-for-1 = a key is valid for 1 to { $most } days
service-use-new-name-with-2 = use a new name with 2 to 40 small letters, digits and hyphens, such as night-shift
service-choose-another-name = choose another name
service-colleagues-have-this-role-give = colleagues have this role; give them another one first
service-only-colleagues-can-save-views = only colleagues can save views, and at most { $most } for a page; remove one first

## Messages and webhooks

service-no-mail-server-accepts-this = no mail server accepts this e-mail address
service-this-shop-sends-no-sms = this shop sends no SMS; use an e-mail address
service-line-2-subject-has-only = line 2: a subject has only one line
service-use-address-that-begins-with = use an address that begins with https://
service-shop-has-at-most-most-webhooks = a shop has at most { $most } webhooks; delete one first
service-receiver-wants-no-more-events = The receiver wants no more events (status 410).
service-receiver-has-accepted-no-event = The receiver has accepted no event for three days.

## Deliveries, and work on many orders

service-delivery-received = somebody has received this delivery already, and its units count once
service-delivery-cancelled = somebody has cancelled this delivery; if it came, receive its units as stock
service-delivery-changed = somebody has changed this delivery, or received a part of it; load it again
service-delivery-day = use a day such as 2026-12-24
service-delivery-unknown = there is no such delivery
service-delivery-digital = digital goods have no deliveries; add files and keys on the page of the SKU
service-delivery-refused = the inventory refused these units, so the delivery is still on the way; load it again, and check the quantity
service-choose-order = choose an order, or enter a tracking number

## Goods that are not counted, and what other shops export

service-gift-card-spent = a gift card { $sku } has paid for another order, so it cannot come back; leave it out, or block it and refund an amount
service-reserved-sku = only coupons and gift cards have SKUs that begin like this; choose another one
service-no-credit-note = these goods were cancelled before the invoice, which leaves them out, so they have no credit note
service-external-product = another shop sells this product, so it becomes a draft
service-hidden-product = the shop has no hidden products, so this one becomes a draft
service-reduction-ends = in the old shop, the reduction ends on { $last }. Here, it stays until you change the price
service-reduction-begins = the reduction begins on { $first }, so the shop takes the regular price. Add a discount for these days
service-currency-changes = the price changes its currency: { $now }, was { $before }
service-no-such-variant = the product has no such variant; import the products first
service-units-left-out = the units are left out, because the product has several variants; add a column with their SKUs
service-variation-off = the variation is switched off, so the shop leaves out its price
service-shared-units = the variations share { $count } units, and this shop counts each one on its own. Enter their stock after the import
service-failed-formula = { $error } is a formula that failed in the spreadsheet; write the value

## The money of sellers

service-iban-looks-like = an IBAN looks like DE89 3704 0044 0532 0130 00; compare it with the bank statement
service-iban-mistyped = this IBAN has a typing error; compare it with the bank statement
service-iban-abroad = use an account in the EU, Iceland, Liechtenstein or Norway
service-account-holder = enter the name that the bank has for this account
service-iban-needs-email = the seller gets a message about a new IBAN, so enter the seller's e-mail address first
service-at-most-days = use at most { $most } days
service-no-stripe = this shop takes no payments with Stripe, so choose another way
service-payouts-stopped = payouts have stopped, because the shop was restored from a backup; compare them with the bank and Stripe, and then let them continue
service-stripe-reports-payout = Stripe reports what becomes of this payout; to take it back, reverse the transfer at Stripe
service-payout-earlier-state = a payout cannot return to an earlier state
service-own-account-first = enter the shop's own bank account first
service-nobody-payable = no seller can get money by bank file now; that needs euros whose return window has ended, and an IBAN that counts
service-file-has-failed = a payout of this file has failed, and the next file pays its money; the bank must not get this file any more
service-nothing-in-currency = this seller has sold nothing in this currency
service-seller-owes-only = the seller owes only { $amount }
service-no-money-from-order = this seller got no money in this currency from this order
service-only-can-be-charged = only { $amount } of the seller's part of this order can be charged
service-amount-above-zero = enter an amount above zero that is not too high
service-only-charge-names-order = only a charge names an order
service-tell-seller-reason = tell the seller the reason
service-too-little-at-stripe = the shop has too little money at Stripe
service-stripe-restricted-account = Stripe has restricted the seller's account
service-transfer-reversed = the transfer was reversed at Stripe
service-document-needs-tax-number = this document is issued as soon as { $name } has entered a tax number

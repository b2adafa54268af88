## Lists and forms

sellers = Sellers
role-seller = seller
logged-seller = seller
sellers-none = Other companies can sell in your shop. They add their items and ship them, and customers pay once for all.
sellers-not-offered = The marketplace for other sellers is not available in your country.
sellers-add = Add seller
sellers-add-help = On the next page, you invite a person who fills in the rest. Only companies in the EU can sell.
sellers-company = Company name
sellers-short-name = Short name
sellers-short-name-help = The short name is a part of the seller’s URL and of its SKUs, such as oilmill. It never changes.
sellers-language = Email language
sellers-checks = Seller verification
sellers-checks-help = The Digital Services Act requires a phone number, a registration number, a promise and a check of the identity before a seller sells. Micro and small companies are exempt.
sellers-exempt = My company is exempt. Sellers need only a legal notice
sellers-balance = Balance
sellers-act = Act for this seller
sellers-acting = You act for <b>{ $name }</b>.
sellers-details = Company
sellers-details-public = Customers see these details
sellers-address = Street, postal code and city
sellers-same-country = The same country
sellers-vat-number = VAT number
sellers-register-help = A company that is in no register writes “not registered”. Invoices need the VAT number.
sellers-checked-again = If you change the name, the country or one of these numbers, the shop must check them again, and your sales can stop until then.
sellers-imprint = More for the legal notice, such as who represents the company
sellers-return-address = Return address, if different
sellers-promise = The company promises to offer only items that comply with EU law
sellers-people = Users
sellers-nobody = Nobody is invited yet.
sellers-person = Contact name
sellers-person-email = Contact email
sellers-identity = Identity
sellers-identity-help = Compare the details and the bank account with an identity document and the register. Keep the copies outside the shop.
sellers-identity-confirm = I have verified the identity
sellers-identity-checked = Verified on { $day }
sellers-selling = Selling
sellers-reason = Reason, which the seller gets by email
sellers-last-day = Last day, if the contract ends
sellers-decide = Change status
sellers-incomplete = Not selling yet
sellers-missing = Customers see the items as soon as the shop has:
sellers-complete = Complete the details
sellers-ends-on = The last day of the contract is { $day }.
sellers-first-product = You have no products yet.
sellers-waits-for-check = <b>{ $name }</b> can sell as soon as you have verified its identity.
sellers-all = All sellers
sellers-ship-the-rest = Awaiting sellers
sellers-download-products = Download
sellers-colleagues-help = Each staff member can do everything that you can.

## Products

sellers-sold-by = Sold by { $name }
sellers-manufacturer = Manufacturer, with postal and email address
sellers-warnings = Warnings and safety information
sellers-safety-help = Customers see both. A product without warnings says so.
sellers-copy = Copy to a seller
sellers-copy-help = The seller gets a draft with its own SKUs and without stock. This product stays as it is.
sellers-copy-now = Copy

## States, and what a seller lacks

standing-active = Selling
standing-paused = Paused
standing-blocked = Blocked
standing-closed = Closed
stopped-paused = Sales are paused. Open orders still need their packages.
stopped-blocked = The shop has blocked the sales.
stopped-closed = The contract has ended.
decide-active = Sell
decide-paused = Pause
decide-blocked = Block
decide-closed = End contract
shop-decides-active = Also takes back an end of the contract
shop-decides-paused = The items disappear for a while
shop-decides-blocked = The items disappear at once, because of a breach
shop-decides-closed = In 30 days, or on a later day
seller-decides-active = Customers see your items again
seller-decides-paused = For example during a vacation
seller-decides-closed = At once, or after the last day. Only the shop can undo this
lacks-address = the address
lacks-phone = a phone number
lacks-register_number = the registration number
lacks-promises_lawful_goods = the promise to offer only lawful items
lacks-identity_check = the owner’s check of the identity

## Fields

field-phone = Phone number
field-ships_from = Ships from
field-register_number = Register and registration number
field-imprint = Legal notice
field-return_address = Return address
field-ends_on = Last day
field-owner = Seller
field-manufacturer = Manufacturer
field-warnings = Warnings

## Sentences of the services

## Lists and forms

sellers = Sellers
role-seller = seller
logged-seller = seller
sellers-none = Other companies can sell in your shop. They add their goods and ship them, and shoppers pay once for all.
sellers-add = Add a seller
sellers-add-help = On the next page, you invite a person who fills in the rest. Only companies in the EU can sell.
sellers-company = Name of the company
sellers-short-name = Short name
sellers-short-name-help = The short name is a part of the seller’s address in the shop and of its SKUs, such as oilmill. It never changes.
sellers-language = Language of e-mails
sellers-checks = Checks of sellers
sellers-checks-help = The Digital Services Act requires a phone number, a register number, a promise and a check of the identity before a seller sells. Micro and small companies are exempt.
sellers-exempt = My company is exempt. Sellers need only an imprint
sellers-balance = Balance
sellers-act = Act for this seller
sellers-acting = You act for <b>{ $name }</b>.
sellers-details = Company
sellers-details-public = Shoppers see these details
sellers-address = Street, postcode and city
sellers-same-country = The same country
sellers-vat-number = VAT number
sellers-register-help = A company that is in no register writes “not registered”. Invoices need the VAT number.
sellers-checked-again = If you change the name, the country or one of these numbers, the shop must check them again, and your sales can stop until then.
sellers-imprint = More for the imprint, such as who represents the company
sellers-return-address = Address for returns, if it is another one
sellers-promise = The company promises to offer only goods that comply with the law of the EU
sellers-people = Who signs in
sellers-nobody = Nobody is invited yet.
sellers-person = Name of the person
sellers-person-email = E-mail address of the person
sellers-identity = Identity
sellers-identity-help = Compare the details and the bank account with an identity document and the register. Keep the copies outside the shop.
sellers-identity-confirm = I have checked the identity
sellers-identity-checked = Checked on { $day }
sellers-selling = Selling
sellers-reason = Reason, which the seller gets by e-mail
sellers-last-day = Last day, if the contract ends
sellers-decide = Change the state
sellers-incomplete = Not selling yet
sellers-missing = Shoppers see the goods as soon as the shop has:
sellers-complete = Complete the details
sellers-ends-on = The last day of the contract is { $day }.
sellers-first-product = You have no products yet.
sellers-waits-for-check = <b>{ $name }</b> can sell as soon as you have checked its identity.
sellers-all = All sellers
sellers-ship-the-rest = Waits for sellers
sellers-download-products = Download
sellers-colleagues-help = Each colleague can do everything that you can.

## Products

sellers-sold-by = Sold by { $name }
sellers-manufacturer = Manufacturer, with postal and e-mail address
sellers-warnings = Warnings and safety information
sellers-safety-help = Shoppers see both. A product without warnings says so.
sellers-copy = Copy to a seller
sellers-copy-help = The seller gets a draft with its own SKUs and without stock. This product stays as it is.
sellers-copy-now = Copy

## States, and what a seller lacks

standing-active = Selling
standing-paused = Paused
standing-blocked = Blocked
standing-closed = Closed
stopped-paused = Sales are paused. Open orders still need their parcels.
stopped-blocked = The shop has blocked the sales.
stopped-closed = The contract has ended.
decide-active = Sell
decide-paused = Pause
decide-blocked = Block
decide-closed = End the contract
shop-decides-active = Also takes back an end of the contract
shop-decides-paused = The goods disappear for a while
shop-decides-blocked = The goods disappear at once, because of a breach
shop-decides-closed = In 30 days, or on a later day
seller-decides-active = Shoppers see your goods again
seller-decides-paused = For example during a holiday
seller-decides-closed = At once, or after the last day. Only the shop can undo this
lacks-address = the address
lacks-phone = a phone number
lacks-register_number = the register number
lacks-promises_lawful_goods = the promise to offer only lawful goods
lacks-identity_check = the owner’s check of the identity

## Fields

field-phone = Phone number
field-ships_from = Parcels start in
field-register_number = Register and number
field-imprint = Imprint
field-return_address = Address for returns
field-ends_on = Last day
field-owner = Seller
field-manufacturer = Manufacturer
field-warnings = Warnings

## Sentences of the services

# Texts of all pages, the home page, lists and products.
language = en
language-name = English
shop-description = Browse our products and order online.

# Prices and dates have the form that is usual in the language. A theme can replace it by texts named `money` and `date`.

# Header and footer
skip = Skip to content
categories = Categories
menu = Menu
menu-more = More
categories-here = Subcategories
search = Search
search-hint = Search products
account = Account
cart = Cart
items = items
suggestions = Suggestions
all-goods = All products
footer-shop = Shop
footer-new = New arrivals
footer-help = Help
footer-orders = Track your order
footer-cart = Your cart
footer-about = About us
contact-us = Contact us
contact-description = How to reach { $shop }.
contact-about-order = If it is about an order, please have its number ready.
footer-language = Language
footer-promise = We promise each item to one customer only. If you can buy it, it is yours.

# Home page
home-headline = Welcome
home-lead =
    { $count ->
        [0] Our products are coming soon.
        [one] One product to choose from.
       *[other] { $count } products to choose from.
    }
home-drawing = An armchair beside a table with a lamp, a plant, and a jacket on a hook
home-new = New
home-small = Under { $price }
play-at = Play “{ $title }” at { $site }

# Newsletter
newsletter = Newsletter
newsletter-email = Your email address
newsletter-send = Subscribe
newsletter-terms = We will email you a link to confirm your subscription. You can unsubscribe at any time.
newsletter-sent = Check your inbox: we have sent an email to { $email }. Open its link to confirm your subscription.
newsletter-at-checkout = Email me news and offers. If my contact is an email address, I get a link to confirm.
newsletter-by-country = Email me news and offers. In some countries, I first get a link to confirm.
newsletter-offer = Get news and offers at { $email }. You can unsubscribe at any time.
newsletter-subscribed = You get our news and offers by email.
newsletter-end = Unsubscribe
newsletter-late = No email after a few minutes? Check your spam folder. If you are already subscribed, we do not send one.
see-new = Shop new arrivals
see-all = View all { $count }
see-more = View more

# Lists
list-description = { $title } at { $shop }: { $products }
you-are-here = You are here
all = All
quoted = “{ $text }”
price-and-stock = Price and availability
price-from = From
price-to = To
from-price = From { $price }
up-to-price = Up to { $price }
wrong-price = Please enter prices such as 25 or 25.50.
show-goods = Show products
filter-and-sort = Filter and sort
clear-filters = Clear all
first-page = Back to first page
sort-by = Sort: { $order }
sort-relevance = Relevance
sort-featured = Featured
sort-popular = Best selling
sort-newest = Newest
sort-price_asc = Price, low to high
sort-price_desc = Price, high to low
sort-title = Name
sort-rating = Top rated
brand = Brand
rating = Rating
stars-and-more = { $stars } stars or more
about-goods-found = About { $count } products
goods-found =
    { $count ->
        [one] 1 product
       *[other] { $count } products
    }
remove-filter = Remove filter
show-more = Show more
did-you-mean = Did you mean
found-similar = No exact matches. These products are similar.
found-in-descriptions = These products match your search only in their description.
only-in-stock = In stock
nothing-found = No products match. Try fewer words, or browse all products.
see-everything = Browse all products
few-left = Only a few left
more-looks = and { $count } more
reduced = { $percent }% off
catalog-unavailable = Our catalog is temporarily unavailable. This page shows its state at { $time }. You can order as usual.

# Products. The page's script replaces "#" by the current number or time.
product-description = { $title }, { $price }. { $text }
pictures = Images
enlarge = { $picture }. Enlarge
close = Close
stars = { $average } of 5 stars, { $count ->
    [one] { $count } review
   *[other] { $count } reviews
}
stars-given = { $stars ->
    [one] { $stars } star
   *[other] { $stars } stars
}
lowest-price = Lowest price in the 30 days before: { $price }
unit-price = { $price } per { $unit }
sold-by = Sold by { $seller }
bought-together = Frequently bought together
similar-goods = Similar products
recently-viewed = Recently viewed
reviews = Reviews
all-reviews = All reviews
no-reviews = No reviews yet.
reviews-of = Reviews of { $title }
write-review = Write a review
helpful = Helpful ({ $count })
report-review = Report
report-sent = Thank you. We will look at this review.
vote-not-counted = We did not count this, because the review is your own or is no longer here.
review-of = Your review of { $title }
your-rating = Your rating
wrong-stars = Please choose 1 to 5 stars.
review-title = Title (optional)
review-text = What should others know? (optional)
wrong-review-text = Please enter at most 5,000 characters.
review-author = Display name
wrong-review-author = Please enter a name with at most 80 characters.
send-review = Submit review
review-published = Thank you. Your review is published. You can change it here.
review-pending = Thank you. We check your review before we publish it.
review-rejected = We have not published this review, because it breaks our rules. You can change it here.
verified-purchase = Verified purchase
picture-of-review = Photo by { $author }
reply-of-seller = Seller’s reply:
reply-of-shop = Our reply:
made-by = by { $maker }
stock-left = { $count } left
stock-unknown = Stock is unknown right now
stock-as-of = , as of { $time }
stock-lost = No updates since { $time }. The stock may have changed.
sold-out = Sold out
choose-option = { $option ->
    [none] Please choose one
    [Size] Choose a size
   *[other] Please choose: { $option }
}
choice-sold-out = { $choice } is sold out here. Please choose another one.
choice-not-made = { $choice } is unavailable in this combination. Please choose another one.
quantity = Quantity
add-to-cart = Add to cart
add-wish = Add to wish list
delivery-days =
    { SPAN($from, $to) ->
        [0]
            { $to ->
                [0] Arrives the same day
                [one] Arrives in 1 business day
               *[other] Arrives in { $to } business days
            }
       *[other]
            { $to ->
                [one] Arrives within 1 business day
               *[other] Arrives in { $from } to { $to } business days
            }
    }
delivery-is-free = Free shipping ({ $country })
delivery-costs = Shipping costs { $price } ({ $country })
delivery-free-from = Shipping costs { $price }, and is free from { $from } ({ $country })
delivery-up-to = Shipping costs up to { $price } ({ $country })
delivery-up-to-free-from = Shipping costs up to { $price }, and is free from { $from } ({ $country })
name-of-tax = { TAX() ->
    [vat] VAT
    [gst] GST
   *[other] tax
}
price-with-tax = Including { name-of-tax },
price-without-tax = Plus tax,
price-delivery = shipping calculated at checkout
price-no-delivery = no shipping costs
no-withdrawal = You cannot withdraw from the purchase of this product.

# What delivery costs
delivery-show = Show
delivery-free = Free from { $from }
delivery-heavy = Heavy items can cost more. The exact shipping cost is calculated at checkout.
delivery-nowhere = We do not ship to this country yet: { $country }.

# Wish list, and the page for a lost connection
wish-list = Wish list
no-wishes = Your wish list is empty. Select “Add to wish list” on a product page.
wish-list-full = Your wish list is full, so we did not add the product. Please remove another one first. With an account, the list is longer.
offline = No connection
offline-help = We cannot load this page, because your device is offline. Your cart is saved. Please try again when you have a connection.

# Sign-in and the account
sign-in = Sign in
sign-in-why = No password needed: we will send you a code. If you are new here, this creates your account.
sign-in-later = We cannot sign you in right now. Please wait a few seconds and try again. You can also check out as a guest.
sign-in-too-late = The sign-in took too long, or it began in another browser. Please start the sign-in again.
send-code = Send me a code
sign-in-with = Sign in with { $provider }
use-passkey = Use a passkey
passkey-failed = This passkey did not work. Please try again, or get a code.
without-account = Guest orders
without-account-why = You can check out as a guest. Orders that you placed in this browser are listed here.
orders-here = View guest orders
enter-code = Enter your code
code-sent = We sent a 6-digit code to { $contact }.
long-code-sent = Our latest message to { $contact } has a 12-digit code. It is valid for an hour.
no-sms-there = We cannot send text messages to this number. Please check it, or use your email address.
number-unused = This phone number was not used for a long time, so it may have a new owner. Please enter the postal code of an earlier order.
as-new-customer = I am a new customer
change-contact = Change email or phone
new-code = Send a new code
sign-in-code = Code
code-is-wrong = This code does not match. Please check it, or get a new one.
too-many-codes = You have requested many codes. Please use the last one, or wait an hour.
email-needed = This phone number alone does not open your account. Please sign in with your email address.

hello = Hello, { $name }
your-account = Your account
sign-out = Sign out
all-orders = All orders
orders-later = We cannot show your orders right now. Please reload this page in a few seconds.
your-name = Your name
save = Save
ways-to-sign-in = Sign-in methods
add-way = Add email or phone
remove-way-why = If you remove an email or phone number, we notify it and sign you out on your other devices.
address-taken = This email or phone number belongs to another account. Please sign in with it, and remove it there first.
too-many-addresses = Your account has ten email addresses and phone numbers. Please remove one first.
passkey-of = Passkey for { $device }, { $date }
add-passkey = Add a passkey
passkey-not-added = The passkey was not added. Please try again.
devices = Signed-in devices
this-device = { $device } (this device)
other-device = { $device }, { $date }
your-data = Your data
download-data = Download your data
delete-why = This deletes your name, addresses and devices. We keep orders and invoices as long as tax law requires.
delete-sure = Yes, delete my account
delete-account = Delete account

your-addresses = Your addresses
new-address = New address
first-address = Default address
no-addresses = You have no addresses yet.
addresses-full = We have not saved this address, because your account has no room for another one. Please remove one in a new tab, and then save again.

# Sold-out products
alert-question = Sold out? Get notified when it is back
alert-title = Back in stock
alert-email = Email for a one-time notification
alert-send = Notify me
alert-noted = We will notify { $email } once, when it is back in stock.
alert-full = { $email } already has alerts for 100 products. Open a message about one of them to stop these messages, or use another address.
wrong-email = Please enter an email address such as ada@example.com.
back-to-product = Back to product

# Cart and checkout
goes-with-cart = You may also like
cart-empty = Your cart is empty
cart-lines = Items in your cart
cart-short = There is not enough stock, so we did not place your order. Please change the quantity or remove the product.
cart-left =
    { $available ->
        [0] { $title } is sold out.
       *[other] { $title }: only { $available } left.
    }
cart-held-by-shopper = You have another order that is not paid yet. Pay for it, cancel it, or wait until { $time }.
cart-held-by-network = Other orders from your network are not paid yet. Order fewer units, or try again at { $time }.
cart-at-most =
    { $available ->
        [0] { $title }: you cannot order more at the moment.
       *[other] { $title }: you can order at most { $available } at the moment.
    }
cart-price-changed = { $title } now costs { $to } instead of { $from }.
cart-sold-no-more = We no longer sell { $title }.
cart-buy-first = We could not add { $title }. Please buy what is in your cart first.
cart-full = We could not add { $title }, because your cart has 50 different products. Please buy these first, or remove one.
cart-other-currency = We could not add { $title }, because it has no price in the currency of your cart. Please buy what is in your cart first.
cart-not-in = { $title } is no longer in your cart.
cart-unconfirmed = { $title }: part of our shop did not confirm your change. Please check your cart, and try again if it is not right.
cart-wrong-quantity = { $title }: please enter a quantity from 1 to 10,000.
cart-choose-first = Please choose your options on the product page, and add it again.
see-cart = View cart
cart-mixed-currencies = Your cart has prices in more than one currency. Please place a separate order for each currency.
price-each = { $price } each
one-less = Remove one { $title }
one-more = Add one { $title }
remove = Remove
take-fewer = Change quantity to { $count }
total = Total
before-delivery = Estimated total
total-later = You see the final total before you pay.
check-out = Check out

# Discounts and gift cards. `count` and `price` say what the cart still needs for a code.
field-code = Discount code or gift card
apply = Apply
discount = Discount
gift-card = Gift card
code-entered = Code { $code }
gift-card-later = Applied at checkout
code-unknown = We could not find this code. Please check it and try again.
code-used-up = This code has already been used.
code-not-started = This code is not valid yet.
code-ended = This code has expired.
code-other-market = This code is not valid in your country.
code-other-currency = This code is for prices in another currency.
code-first-order = This code is only for your first order. Sign in to use it.
code-sign-in = This code is only for customers with an account. Sign in to use it.
code-not-first = This code is only for a first order, and you have ordered before.
code-used = You have already used this code.
code-more-units =
    { $count ->
        [one] Add one more product to use this code.
       *[other] Add { $count } more products to use this code.
    }
code-more-goods = Spend { $price } more to use this code.
code-other-goods = This code does not apply to the products in your cart.
code-other-shipping = This code does not lower the price of this shipping method.
code-not-combined = You already have a better discount, and this code cannot be combined with it.
code-adds-nothing = Your other discounts already save at least as much on these products.
code-refused = This code does not lower the price of your cart.
code-invalid = Please check the code. A cart can have at most 10 codes.
code-later = We could not check this code. Please wait a few seconds and try again.
payment-link-title = Your order
payment-link-opens = We are opening the checkout with the order that we prepared for you.
payment-link-go-on = Continue to checkout
payment-link-replaces = Your cart has these items. The order that we prepared for you replaces them. To keep them, order them first, and open the link again afterwards.
payment-link-replace = Replace my cart
payment-link-keep = Keep my cart
payment-link-entered = Payment link
payment-link-used = This payment link has already been used for an order. It cannot be used again.
payment-link-taken = This order is being paid for or placed elsewhere. Please finish it there, or open the link again in a few minutes.
payment-link-ended = This payment link is no longer valid. Please ask us for a new one.
payment-link-changed = We have changed this order. Please open your payment link again.
payment-link-not-sold = We no longer sell an item of this order. Please contact us.
payment-link-other-items = Your payment link is only for the items and quantities that we agreed on. Open it again, or remove it from your order to pay our regular prices.
payment-link-other-address = Your payment link is only for the address that we agreed on. Use that address, or remove the link from your order to pay our regular prices.
link-title = Your cart
link-fills = We are adding the products from this link to your cart.
link-go-on = Continue to cart
link-not-sold = We do not sell { $title }.
link-damaged = This link is incomplete. Please open it again from where you got it, or look for the products here.
link-ended = This cart was canceled, or has expired. Please ask your assistant for a new one, or look for the products here.
link-bought = This cart has already been ordered. We sent the confirmation by email or text message.
link-paying = This cart is being paid for in another browser. Please finish the payment there.
link-elsewhere = This cart is already open in another browser. You can continue there. A new cart with the same products is a separate order.
link-copy = Copy these products to a new cart
link-orders = View your orders
link-products = View all products
assistant-subtotal = Subtotal
assistant-total-with-tax = Total, including { $tax } { name-of-tax }
assistant-estimate = Estimated total. Shipping and tax depend on the address.
assistant-cheapest = Cheapest shipping
assistant-fastest = Fastest shipping
assistant-code-unknown = We could not find this discount code. You can enter a gift card in the shop.
assistant-code-unchecked = Too many codes were wrong, so we did not check this one. You can enter it in the shop.
assistant-wrong-region = Please enter the state or region, such as CA or California.
assistant-wrong-country = Please enter a two-letter country code, such as DE or US.
assistant-not-delivered = We cannot ship these products to this address.
assistant-other-method = This shipping method is not available for this address. The total uses the cheapest method. Please choose one of the options.
assistant-pay-in-shop = Everything is ready. Please check the order and pay in the shop.

checkout = Checkout
change-cart = Edit cart
delivery-address = Shipping address
choose-country = Choose a country
contact = Contact
contact-why = For the receipt, and if there is a question about your order.
save-address = Save this address for next time
delivery = Shipping
delivery-later = Enter your shipping address to see shipping methods and the total.
free = Free
tax = Tax
tax-included = Includes { $tax } { name-of-tax }
update-total = Update total
show-total = Calculate total
total-now = The total is { $price }.
your-order = Your order
deliver-to = Ship to
legal = By ordering, you agree to our policies:
to-pay = Total to pay
subtotal = Subtotal
buy-now = Buy now
buy-now-for = Buy now for { $price }

payment = Payment
payment-elsewhere = You will be redirected to our payment provider, and return here after you pay.
payment-continue = Continue to payment
payment-back = Return to checkout
payment-not-needed = There is nothing to pay.
payment-follows = We tell you how to pay in the next step.
payment-arranged = You pay nothing now. We arrange the payment with you after your order.

# Ways to pay. The merchant switches them on
pay-online = Pay online
pay-bank_transfer = Bank transfer
pay-invoice = Invoice
pay-cash_on_delivery = Cash on delivery
pay-at_pick_up = Pay at pickup
pay-how-online = You will be redirected to our payment provider.
pay-how-bank_transfer = We will send our bank details. We ship once we receive payment.
pay-how-invoice = You pay when you receive the items.
pay-how-cash_on_delivery = You pay the carrier.
pay-how-at_pick_up = You pay when you pick up the items.
pay-fee = Fee: { $way }
pay-title = Payment instructions
pay-now-bank_transfer = Please transfer { $amount } with this reference. We ship once we receive payment.
pay-now-invoice = Please pay { $amount } when you receive the items.
pay-now-cash_on_delivery = Please pay { $amount } to the carrier.
pay-now-at_pick_up = Please pay { $amount } when you pick up the items.
pay-until =
    { $way ->
        [invoice] If you have neither received the items nor paid by { $date }, we will cancel the order.
       *[other] If we do not receive payment by { $date }, we will cancel the order.
    }
pay-amount = Amount
pay-reference = Reference
pay-excess = We are refunding { $amount } to you.

# Orders that shoppers pick up
pick-up = Pick up your order
pick-up-at = Pickup: { $place }
pick-up-days =
    { $to ->
        [one] Ready within a business day
       *[other] Ready within { $to } business days
    }
pick-up-later = We will notify you as soon as your order is ready.
pick-up-ready = Your order has been ready since { $date }.
picked-up = You have picked up your order

waiting-title = You are in line
waiting-you = You
waiting-drawing = Four bags stand in line at a counter with a bell. The last one is yours.
waiting-position = You are number { $position } in line
waiting-seconds = Your turn comes in about { $seconds } seconds. Then your order is placed automatically.
waiting-minutes = Your turn comes in about { $minutes } minutes. Then your order is placed automatically.
waiting-check = Check my place now
waiting-fair = First come, first served
waiting-fair-why = A second tab or another phone does not change your place. Keep this page open.
waiting-pay = You pay only if you get everything
waiting-pay-why = If something sells out before your turn, we tell you here at once.

field-country = Country
field-name = Full name
field-line1 = Street address
field-line2 = Apartment, suite, etc. (optional)
field-postal_code = Postal code
zip-code = ZIP code
pin-code = PIN code
postcode = Postcode
field-city = City
field-region = State or region (optional)
state = State
province = Province
prefecture = Prefecture
emirate = Emirate
choose-region = Please choose
region-from-list = Please choose it from the list.
region-like = We could not find this region. Did you mean { $names }?
field-contact = Email or phone number
field-email-only = Email
wrong-country = Please choose a country from the list.
wrong-name = Please enter the recipient’s name, with at most 120 characters.
wrong-line1 = Please enter the street address, with at most 120 characters.
wrong-line2 = Please enter at most 120 characters.
wrong-postal_code = Please enter the postal code of this address.
postcode-malformed = Please enter a code like { $example }.
postcode-outside-region = This code is not in the state or province that you chose. Please check both.
wrong-city = Please enter the city.
wrong-region = Please enter the state or region, with at most 120 characters.
wrong-contact = Please enter an email address such as ada@example.com, or a phone number that starts with + and the country code.
wrong-email-only = Please enter an email address such as ada@example.com.

# The optional part of the checkout for the invoice
billing-details = Add a company or a billing address
billing-why = Leave the address empty to use your shipping address on the invoice.
billing-same-country = Same as shipping address
billing-other-country = Choose another country
billed-to = Billed to
field-billing_company = Company
field-billing_vat_number = { TAX() ->
    [vat] VAT number
   *[other] Tax number
}
field-billing_country = Billing country
field-billing_name = Name on the invoice
field-billing_line1 = Billing street address
field-billing_line2 = Department, suite, etc. (optional)
field-billing_postal_code = { field-postal_code }
field-billing_city = { field-city }
field-billing_region = { field-region }
wrong-billing_company = { wrong-line2 }
wrong-billing_vat_number = Please enter 4 to 20 letters and digits, or leave this empty.
wrong-billing_name = { wrong-line2 }
wrong-billing_line1 = { wrong-line1 }
wrong-billing_line2 = { wrong-line2 }
wrong-billing_postal_code = { wrong-postal_code }
wrong-billing_city = { wrong-city }
wrong-billing_region = Please enter a state or region of the billing country, or leave this empty.

# Shown when a checkout ends without an order
checkout-not-placed = This attempt did not place an order, because our stock system is not responding. Your cart is saved. Please wait a few seconds and submit your order again. This cannot create a second order.
checkout-unknown = We do not know yet whether your order was placed. Please submit it again. This cannot create a second order.
checkout-busy = Many people are buying right now, so this attempt did not place an order. Your cart is saved. Please wait a few seconds and submit your order again. This cannot create a second order.
checkout-no-payments = We cannot take online payments right now, so this attempt did not place an order. The problem is on our side. Your cart is saved. Please submit your order again later. This cannot create a second order.
checkout-price-changed = The price has changed, so we have not placed your order yet. Please check the new price and submit your order to accept it.
checkout-cart-changed = Your cart has changed, perhaps in another tab. We have not placed this order yet. Please check it before you submit it.
checkout-code-first = We checked your code first, so we have not placed your order yet. Please review the total and submit your order.
now-goods = The products now cost { $to }, not { $from }.
now-discounts = You now save { $to }, not { $from }.
now-shipping = Shipping now costs { $to }, not { $from }.
now-tax = The tax is now { $to }, not { $from }.
now-gift-cards = Gift cards now pay { $to }, not { $from }.
now-fee = The fee for this payment method is now { $to }, not { $from }.
now-total = The total to pay is now { $to }, not { $from }.
checkout-no-price = We cannot show the total right now. Please wait a few seconds and try again.
checkout-not-delivered = We cannot ship your cart to this address. Please choose another country or region.
checkout-not-payable = No payment method is available for this shipping method. Please choose another shipping method.
checkout-closed = We are not taking orders yet
checkout-closed-why = This shop is still setting up payments. Your cart is saved, so please come back soon.
checkout-closed-there = We have not placed your order, because we cannot take payments for this country yet. Your cart is saved.
checkout-declined = Your payment was declined, so we did not place your order. Your cart is saved. Submit your order to try again.
checkout-too-little = We have not placed your order, because this amount is too small for a card payment. Your cart is saved. Add another product, or choose another payment method if there is one.
checkout-too-much = We have not placed your order, because this amount is too large for one card payment. Your cart is saved. Order fewer products at a time, or choose another payment method if there is one.
checkout-given-up = We did not place this order, because its payment was not completed or you started another checkout. Your cart is saved. Submit your order to try again.
checkout-signed-out = We have not placed your order, because you signed out or your session expired. What you typed is still here. Sign in to get your cart back. Without an account, please fill your cart again.
checkout-wrong-fields = We have not placed your order yet. Please correct the marked fields.

# Orders
order = Order
your-orders = Your orders
order-number = { $number }, placed on { $date }
order-next = We have your order and are preparing it. This page shows each package as soon as it ships.
confirmation-to = Your confirmation goes to
ordered-goods = Items ordered
add-again = Buy again
ordered-on = Order { $number }, { $date }
earlier-orders = Earlier orders
older-orders = Older orders
archived-orders = Orders from before { $date } are in our archive. Please contact us if you need one.
no-orders = You have no orders yet.
after-gift-cards = After gift cards
backorder-days = { $days ->
    [one] Ready 1 business day after your order
   *[other] Ready { $days } business days after your order
}
units-backordered = { $count } on backorder, to follow later
units-canceled =
    { $count ->
        [one] 1 item canceled
       *[other] { $count } items canceled
    }

# Headline of an order, by its status
order-is-accepted = Thank you, { $name }
order-is-placed = Thank you, { $name }
order-is-paid = Thank you, { $name }
order-is-allocated = We are preparing your order
order-is-partly_shipped = Part of your order is on its way
order-is-shipped = Your order is on its way
order-is-delivered = Your order has arrived
order-complete = Your order is complete
order-is-cancelled = This order was canceled
order-is-partly_returned = You returned part of this order
order-is-returned = You returned this order

# Status of an order in the list of orders
status-accepted = Ordered
status-placed = Ordered
status-paid = Paid
status-allocated = Processing
status-partly_shipped = Partially shipped
status-shipped = Shipped
status-delivered = Delivered
status-cancelled = Canceled
status-partly_returned = Partially returned
status-returned = Returned

parcel = Package { $number }
step-ordered = Ordered
step-preparing = Processing
step-sent = Shipped
step-delivered = Delivered
refund-pending = Refund pending
refund-done = Refunded
refund-by_hand = Refund in progress
refund-nothing_taken = Not charged
refund-to-gift-card = (to your gift card)
credit-of = Credit of { $date }
credit-reduction = Price reduction
credit-fee = Payment fee
credit-total = Credit
credit-tax = Included tax
credit-retained = Not refunded
store-credit = Store credit
store-credit-use = Enter the code at the checkout to pay with what is left of it.
store-credit-sent = Our message about the refund has the code.
store-credit-issued = This is the amount that we issued. In an exchange, it pays for the replacement, which is an order of its own.
cancel-order = Cancel order
cancel-rest = Cancel unshipped items
cancel-why = You cannot undo this. We will refund what you paid for these items.
cancel-except = Items without a right of withdrawal stay in your order.
cancel-sure = Yes, cancel
order-with-number = Order { $number }
postcode-why = Enter the postal code of the shipping address to see the whole order, and to cancel or withdraw.
show-order = View order
track-why = Enter the order number from your confirmation, and the postal code of the shipping address.
track-other = Find another order by its number
track-place = Postal code, or the city if the address has no postal code
track-wrong = This does not match the shipping address. Please check it and try again.
track-unknown = We could not find an order with this number and destination. Please check both.
track-more = To see the whole order, open the link in our message.
track-sign-in = Sign in to see all orders of your account.
payment-unknown = Go back to where you checked out
payment-unknown-why = This page cannot show your order, because the checkout began elsewhere. If you have paid, we place the order and send its confirmation to the contact that you entered. Please look for that message before you buy again.
payment-of-guest = This payment began before you signed in
payment-of-guest-why = Your account shows no order for it. If the order was placed, its confirmation goes to the contact that you entered at the checkout. Otherwise, you are not charged. Please look for that message before you buy again.
open-link = Please open the link in our email again
open-link-why = This browser does not know the link to your order yet, or has forgotten it.
guess-wait =
    { $count ->
        [one] Too many failed attempts. Please check your details, and try again in a minute.
       *[other] Too many failed attempts. Please check your details, and try again in { $count } minutes.
    }
invoice = Invoice
receipt = Receipt
receipt-pdf = Download receipt (PDF)
tax-invoice = Tax invoice
tax-invoice-pdf = Download tax invoice (PDF)
invoice-pdf = Download invoice (PDF)
order-too-late = You had already placed this order, so any change came too late. The order stands as shown here.
order-not-canceled = This order can no longer be canceled.
return-goods = Return items
return-why = Select the items to return. We will send you the return address.
return-reason = Reason (optional)
request-return = Request return
return-requested = Return { $number }: we are waiting for the items. Our message has the return address.
return-to = Send the package to this address, and put your order number in it:
return-declined = Return { $number }: we could not accept it.
return-received = Return { $number }: the products have arrived.
return-refused = This return is not possible. Please choose at least one product that you have received.
returns-days = Returns within { $days ->
    [one] { $days } day
   *[other] { $days } days
  } of delivery
returns-none = Final sale. If something is wrong with an item, contact us.
returns-until = You can request a return until { $date }.
returns-ended = The return period ended on { $date }. If something is wrong with an item, contact us.

# Goods that the shop does not count, on the product page
supply-on_order = Made to order
supply-ready = In stock
supply-download = Download after payment
supply-licence_key = License key sent right after payment
supply-gift_card = Code sent by email after payment

# Digital goods of an order
digital-goods = Your digital products
digital-delivery = No shipping required. You get any downloads, keys and gift cards on your order page and by email, right after payment.
download = Download { $name }
download-until = This link works until { $date }. Then reload this page, and it has a new one.
download-expired = This link has expired
download-expired-why = Your order has a new link to the same file.

# Sellers, and the order of lists
seller = Seller
manufacturer = Manufacturer
warnings = Warnings and safety
seller-is-trader = This company sells here as a trader. If you buy its products, your contract is with it, and it sends your package.
seller-is-away = This company does not sell here at the moment. Your rights from earlier orders stay as they are.
seller-rating = { $count ->
        [one] from one review of its products
       *[other] from { $count } reviews of its products
    }
seller-imprint = Legal notice
seller-register = Registration number: { $number }
seller-vat = VAT number: { $number }
seller-promise = The seller has promised to offer only products that comply with EU law.
seller-returns = Return address
seller-goods = Products from this seller
ranking-title = How we sort products
ranking-lead = Unless you choose another order, these things decide, the most important one first:
ranking-words = In a search, how well the title, brand, category and description match your search terms.
ranking-orders = How often people ordered the product in the last 90 days.
ranking-boosts = We can move single products, brands or categories up or down. This can count more than orders.
ranking-new = Among equal products, newer ones come first.
ranking-own = The same rules apply to our own products and to those of sellers. Sellers cannot buy a higher place.
ranking-who = Who sells here
ranking-traders = All sellers are traders in the EU, so your rights as a consumer apply to each purchase. Each product page names its seller. If it names no contract partner, you buy from us.
ranking-duties = The seller delivers its products, takes them back, and is liable for defects. { $shop } takes your payment for the seller, and pays refunds.

# Carts and orders with goods of sellers
part-contract = Your contract is with { $seller }.
part-about = About the seller
part-due = Expected by { $date }
part-not-delivered = { $seller } does not ship to this address. Please remove these products from your cart, or choose another address.
part-return-to = Send the products of { $seller } to this address, and put your order number in the package:
cart-many-sellers = We could not add { $title }, because your cart has products of 20 sellers. Please buy these first, or remove those of one seller.

# Withdrawal from the contract
withdraw-here = Withdraw from contract here
withdraw-until = You can withdraw before { $date }.
withdraw-open = You can withdraw until 14 days after the last delivery.
withdraw-by-part = For the items of each seller, you can withdraw until 14 days after its last delivery.
withdrawn = We received your withdrawal on { $date }, and sent you a confirmation.
withdraw-title = Withdraw from the contract
withdraw-why = You need no reason. We cancel and refund what we have not sent yet. Please send back the rest within 14 days, and we refund it when it is here.
withdraw-goods = What do you withdraw from?
withdraw-contact = Email for the confirmation, or the phone number of the order
withdraw-confirm = Confirm withdrawal
withdraw-refused = This withdrawal is not possible. Please choose at least one product.
withdraw-over = There is nothing left in this order that you can withdraw from.
withdraw-from-list = Open one of your orders, and choose it there.
withdraw-as-guest = Find an order without signing in
order-number-field = Order number
order-contact = Email or phone number of the order
order-unknown = We could not find an order with this number, contact and postal code. Please check all three.
wrong-number = Please enter the number from our email, such as 7K2M9-4XQ0D.
no-withdrawal-consent = I agree that I cannot withdraw from the purchase of these products. I ask you to provide downloads and license keys before the withdrawal period ends, and know that I lose this right when I open a download or receive a key.

push-offer = Get order updates in this browser
push-on = This browser will notify you when your order ships.
push-failed = This browser has blocked notifications. We will still send updates by email or text message.

# Error pages, by HTTP status: what happened, and what to do next
error-title = Something went wrong
error-home = Go to the home page
form-signed-out = We have not saved this, because you are no longer signed in. What you typed is still here. Please sign in, and then send it again.
sign-in-beside = Sign in in a new tab
form-later = We have not saved this, because part of our shop is not responding. What you typed is still here. Please wait a few seconds and send it again.
form-too-often = We have not saved this, because you sent many forms in a short time. What you typed is still here. Please send it again later.
error-400 = This link or form is out of date or incomplete
help-400 = Nothing was changed. Please go back, reload the page, and check what you entered.
error-401 = This page is private
help-401 = Please open it in the browser that you used to place your order.
error-403 = This form came from another website
help-403 = For your security, we accept forms only from our own pages. Please open the page again and send the form from there.
error-404 = Page not found
help-404 = The URL may be wrong, or we no longer sell this product.
error-409 = This is not possible right now
help-409 = Something has changed in the meantime. Please go back and check again.
error-413 = Your text is too long
help-413 = Please go back and enter a shorter text.
error-429 = Too many requests
help-429 = Please wait a few seconds and reload the page.
wait =
    { $count ->
        [one] Please try again in a minute.
       *[other] Please try again in { $count } minutes.
    }
error-503 = We cannot show this page right now
help-503 = Part of our shop is not responding. Please wait a few seconds and reload the page. Your cart is saved.
error-other = Something went wrong on our side
help-other = Please try again in a minute. If you were placing an order, check your orders first.

# Names of the countries that parcels can go to, by ISO 3166-1 code. The checkout lists them in this order.
country-AF = Afghanistan
country-AX = Åland Islands
country-AL = Albania
country-DZ = Algeria
country-AS = American Samoa
country-AD = Andorra
country-AO = Angola
country-AI = Anguilla
country-AQ = Antarctica
country-AG = Antigua & Barbuda
country-AR = Argentina
country-AM = Armenia
country-AW = Aruba
country-AU = Australia
country-AT = Austria
country-AZ = Azerbaijan
country-BS = Bahamas
country-BH = Bahrain
country-BD = Bangladesh
country-BB = Barbados
country-BY = Belarus
country-BE = Belgium
country-BZ = Belize
country-BJ = Benin
country-BM = Bermuda
country-BT = Bhutan
country-BO = Bolivia
country-BA = Bosnia & Herzegovina
country-BW = Botswana
country-BV = Bouvet Island
country-BR = Brazil
country-IO = British Indian Ocean Territory
country-VG = British Virgin Islands
country-BN = Brunei
country-BG = Bulgaria
country-BF = Burkina Faso
country-BI = Burundi
country-KH = Cambodia
country-CM = Cameroon
country-CA = Canada
country-CV = Cape Verde
country-BQ = Caribbean Netherlands
country-KY = Cayman Islands
country-CF = Central African Republic
country-TD = Chad
country-CL = Chile
country-CN = China
country-CX = Christmas Island
country-CC = Cocos (Keeling) Islands
country-CO = Colombia
country-KM = Comoros
country-CG = Congo - Brazzaville
country-CD = Congo - Kinshasa
country-CK = Cook Islands
country-CR = Costa Rica
country-CI = Côte d’Ivoire
country-HR = Croatia
country-CU = Cuba
country-CW = Curaçao
country-CY = Cyprus
country-CZ = Czechia
country-DK = Denmark
country-DJ = Djibouti
country-DM = Dominica
country-DO = Dominican Republic
country-EC = Ecuador
country-EG = Egypt
country-SV = El Salvador
country-GQ = Equatorial Guinea
country-ER = Eritrea
country-EE = Estonia
country-SZ = Eswatini
country-ET = Ethiopia
country-FK = Falkland Islands
country-FO = Faroe Islands
country-FJ = Fiji
country-FI = Finland
country-FR = France
country-GF = French Guiana
country-PF = French Polynesia
country-TF = French Southern Territories
country-GA = Gabon
country-GM = Gambia
country-GE = Georgia
country-DE = Germany
country-GH = Ghana
country-GI = Gibraltar
country-GR = Greece
country-GL = Greenland
country-GD = Grenada
country-GP = Guadeloupe
country-GU = Guam
country-GT = Guatemala
country-GG = Guernsey
country-GN = Guinea
country-GW = Guinea-Bissau
country-GY = Guyana
country-HT = Haiti
country-HM = Heard & McDonald Islands
country-HN = Honduras
country-HK = Hong Kong SAR China
country-HU = Hungary
country-IS = Iceland
country-IN = India
country-ID = Indonesia
country-IR = Iran
country-IQ = Iraq
country-IE = Ireland
country-IM = Isle of Man
country-IL = Israel
country-IT = Italy
country-JM = Jamaica
country-JP = Japan
country-JE = Jersey
country-JO = Jordan
country-KZ = Kazakhstan
country-KE = Kenya
country-KI = Kiribati
country-KW = Kuwait
country-KG = Kyrgyzstan
country-LA = Laos
country-LV = Latvia
country-LB = Lebanon
country-LS = Lesotho
country-LR = Liberia
country-LY = Libya
country-LI = Liechtenstein
country-LT = Lithuania
country-LU = Luxembourg
country-MO = Macao SAR China
country-MG = Madagascar
country-MW = Malawi
country-MY = Malaysia
country-MV = Maldives
country-ML = Mali
country-MT = Malta
country-MH = Marshall Islands
country-MQ = Martinique
country-MR = Mauritania
country-MU = Mauritius
country-YT = Mayotte
country-MX = Mexico
country-FM = Micronesia
country-MD = Moldova
country-MC = Monaco
country-MN = Mongolia
country-ME = Montenegro
country-MS = Montserrat
country-MA = Morocco
country-MZ = Mozambique
country-MM = Myanmar (Burma)
country-NA = Namibia
country-NR = Nauru
country-NP = Nepal
country-NL = Netherlands
country-NC = New Caledonia
country-NZ = New Zealand
country-NI = Nicaragua
country-NE = Niger
country-NG = Nigeria
country-NU = Niue
country-NF = Norfolk Island
country-KP = North Korea
country-MK = North Macedonia
country-MP = Northern Mariana Islands
country-NO = Norway
country-OM = Oman
country-PK = Pakistan
country-PW = Palau
country-PS = Palestinian Territories
country-PA = Panama
country-PG = Papua New Guinea
country-PY = Paraguay
country-PE = Peru
country-PH = Philippines
country-PN = Pitcairn Islands
country-PL = Poland
country-PT = Portugal
country-PR = Puerto Rico
country-QA = Qatar
country-RE = Réunion
country-RO = Romania
country-RU = Russia
country-RW = Rwanda
country-WS = Samoa
country-SM = San Marino
country-ST = São Tomé & Príncipe
country-SA = Saudi Arabia
country-SN = Senegal
country-RS = Serbia
country-SC = Seychelles
country-SL = Sierra Leone
country-SG = Singapore
country-SX = Sint Maarten
country-SK = Slovakia
country-SI = Slovenia
country-SB = Solomon Islands
country-SO = Somalia
country-ZA = South Africa
country-GS = South Georgia & South Sandwich Islands
country-KR = South Korea
country-SS = South Sudan
country-ES = Spain
country-LK = Sri Lanka
country-BL = St. Barthélemy
country-SH = St. Helena
country-KN = St. Kitts & Nevis
country-LC = St. Lucia
country-MF = St. Martin
country-PM = St. Pierre & Miquelon
country-VC = St. Vincent & Grenadines
country-SD = Sudan
country-SR = Suriname
country-SJ = Svalbard & Jan Mayen
country-SE = Sweden
country-CH = Switzerland
country-SY = Syria
country-TW = Taiwan
country-TJ = Tajikistan
country-TZ = Tanzania
country-TH = Thailand
country-TL = Timor-Leste
country-TG = Togo
country-TK = Tokelau
country-TO = Tonga
country-TT = Trinidad & Tobago
country-TN = Tunisia
country-TR = Türkiye
country-TM = Turkmenistan
country-TC = Turks & Caicos Islands
country-TV = Tuvalu
country-UM = U.S. Outlying Islands
country-VI = U.S. Virgin Islands
country-UG = Uganda
country-UA = Ukraine
country-AE = United Arab Emirates
country-GB = United Kingdom
country-US = United States
country-UY = Uruguay
country-UZ = Uzbekistan
country-VU = Vanuatu
country-VA = Vatican City
country-VE = Venezuela
country-VN = Vietnam
country-WF = Wallis & Futuna
country-EH = Western Sahara
country-YE = Yemen
country-ZM = Zambia
country-ZW = Zimbabwe

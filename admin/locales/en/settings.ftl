## A text in one language of the shop

settings-in-language = { $label }, { $language }

## Several pages

settings-all = all

## Events of a webhook

event-order-placed = Order placed
event-order-paid = Order paid
event-order-allocated = Order allocated
event-order-ready = Ready for pickup
event-order-shipped = Package shipped
event-parcel-tracked = New tracking number
event-order-delivered = Package delivered
event-order-cancelled = Order canceled
event-order-partly-cancelled = Order partially canceled
event-return-requested = Return requested
event-return-declined = Return declined
event-order-returned = Items returned
event-order-refunded = Refund
event-order-updated = Order edited
event-test = Test

## The log of changes

log-create-product = created <a href="{ $link }">a product</a>
log-change-product = changed <a href="{ $link }">a product</a>
log-delete-product = deleted <a href="{ $link }">a product</a>
log-import = imported products
log-create = created { $kind } { $id }
log-change = changed { $kind } { $id }
log-delete = deleted { $kind } { $id }

## settings.html

settings-business = Business
settings-markets = Markets
settings-taxes = Taxes
settings-shipping = Shipping
settings-staff = Staff
settings-messages = Notifications
settings-webhooks = Webhooks

## shop.html

settings-name-and-look = Branding
settings-name-of-shop = Shop name
settings-colour = Color
settings-address-of-logo = Logo URL
settings-languages = Languages
settings-headline-in = Headline, { $language }
settings-text-below-it = Subheading
settings-own-currency = Product’s currency
settings-images = Logo, icon and banner
settings-logo-hint = On pages, emails and invoices. A transparent PNG should be readable on light and dark backgrounds.
settings-icon = Icon
settings-icon-hint = In browser tabs and on home screens. Square, 512 pixels or more.
settings-banner = Banner
settings-banner-hint = Beside the headline of the home page. It is not cropped, and a landscape image fits best.
settings-option-names = Option translations
settings-option-names-hint = Translate the names and values of product options, such as Size or Moss. Common German ones are built in.
settings-option-or-value = Option name or value

settings-none = None
settings-text = Text

## front_end.html

settings-front-end = Front end
settings-origins = Allowed origins
settings-front-end-origins = Origins of your own front ends, one per line
settings-front-end-origins-explained = Such as https://www.shop.example. Their pages can use carts and the checkout, and shoppers can return there after they pay.
settings-script-origins = Origins of scripts, one per line
settings-script-origins-explained = Your theme can load scripts from these, for analytics or chat. List only those that you trust: a script can act as the shopper. Checkout, sign-in and account pages never load them. A tracker usually needs a consent banner.
settings-front-end-key = Server key
settings-front-end-key-explained = With this key, the server of your front end passes on each shopper’s IP address, so that shoppers do not share one rate limit. A new key ends the former one at once.
settings-front-end-key-create = Create a new key

## assistants.html

settings-assistants = Assistants
settings-assistants-explained = Assistants such as Gemini search your shop, fill a cart and show exact totals. The buyer then pays on your pages. They speak the Universal Commerce Protocol (UCP).
settings-assistants-on = Sell through assistants
settings-assistants-without-proof = Allow checkout for unverified assistants
settings-assistants-without-proof-explained = Every assistant can search and fill carts. A checkout has the buyer’s address, so it otherwise needs a signature or an API key.
settings-assistants-hidden-tags = Hide products with these tags from assistants, one tag per line
settings-assistants-feed = Feed for Google Merchant Center
settings-assistants-feed-on = Offer the feed at a secret URL
settings-assistants-feed-url = Feed URL
settings-assistants-feed-explained = Enter it in Merchant Center as a data source. For a new URL, switch the feed off, save, and switch it on again.
settings-assistants-platforms = Platforms
settings-assistants-platforms-explained = Orders from a platform in this list get its name as a tag. So do orders from links that end with ?via= and the name.
settings-assistants-has-key = Has an API key
settings-assistants-create-key = Create an API key for { $name }
settings-assistants-replace-key = Replace the API key of { $name }
settings-assistants-remove = Remove { $name }
settings-assistants-add = Add platform
settings-assistants-name = Name, in lowercase letters
settings-assistants-profile = Profile URL (not needed for links)

## business.html

settings-new-invoices-show-these = New invoices show these lines. Earlier ones do not change.
settings-name-of-business = Business name
settings-country-of-business = Country
settings-country-not-set = Not set
settings-business-email = Email address
settings-business-phone = Phone number
settings-business-contact-is-public = Customers see this email address and phone number.
settings-tax-number = Tax number
settings-email-address-and-phone = Contact lines on documents
settings-time-zone-of-shop = Time zone
settings-follow-default-market = Follow the country
settings-days-discounts-publications = Days, discounts, publications and invoices follow the clocks of this zone.

## search.html

settings-synonyms = Synonyms, { $language }
settings-one-rule-in-each = One rule per line: <code>sofa, couch</code> finds both words. With <code>tee =&gt; t-shirt</code>, a search for the first word finds the second.

## changes.html

settings-who = Who
settings-what = What
settings-fields = Fields
settings-changes-by-staff-appear = Changes by staff appear here.
settings-stock-and-settings = Stock and settings
settings-products-and-texts = Products and texts
settings-latest-50 = The latest 50
settings-staff-keys-and-customers = Staff, keys and customers
settings-webhooks-and-messages = Webhooks and messages

## market.html

settings-new-market = New market
settings-market = Market
settings-main-country = Default country
settings-countries-none-all-others = Countries (leave empty for all others)
settings-states-of = States and provinces: { $country }
settings-states-except = All except
settings-states-only = Only
settings-states-help = Names or abbreviations, separated by commas. Leave both empty for the whole country.
settings-states-one-field = Fill in only one of the two fields.
settings-states-none-left = No state is left. To stop shipping there, empty this field and uncheck the country.
settings-states-need-country = Check this country above, or empty this field.
settings-rules-for-consumers = Consumer rules
settings-rules-of-main-country = As the default country
settings-as-main-country-eu = As the default country: EU rules in the EU and the EEA
settings-prices-include-tax = Prices include tax
settings-shipping-tax = Tax on shipping
settings-shipping-tax-own = The rate of the tax category “shipping”
settings-shipping-tax-like-goods = The rates of the shipped items, in proportion
settings-shipping-tax-if-any = The rate of “shipping” if any shipped item is taxed, otherwise none
settings-ways-to-pay-without = Manual payment methods
settings-checkout-offers-them-beside = The checkout offers them beside the provider, or alone if the shop has none.
settings-payment-bank_transfer = Bank transfer
settings-payment-help-bank_transfer = You ship after payment. Add your bank details to the payment instructions.
settings-payment-invoice = Invoice
settings-payment-help-invoice = You ship before payment. Add your bank details to the payment instructions.
settings-payment-cash_on_delivery = Cash on delivery
settings-payment-help-cash_on_delivery = The carrier collects payment. Only for orders that you ship.
settings-payment-at_pick_up = Payment at pickup
settings-payment-help-at_pick_up = Only for orders that the customer picks up.
settings-on = Enabled
settings-offer-it-in-this = Offer it in this market
settings-text-for-customer-after = Payment instructions, shown after checkout
settings-fee = Fee
settings-days-until-shop-cancels = Days until an unpaid, unshipped order is canceled (empty: never)
settings-days-from-invoice = Days to pay from the first shipment (empty: no due date)
settings-fee-on-transfers = EU law forbids a surcharge on SEPA transfers.
settings-delete-market = Delete market…
settings-shoppers-in-its-countries = Customers in its countries can then buy only if another market has them.

## markets.html

settings-add-market = Add market
settings-prices = Prices
settings-no-payment-method = No payment method: customers order without paying.
settings-market-closed = No payment method: this market takes no orders.
settings-without-payment = Orders without a payment method
settings-without-payment-refused = A market takes no orders until you turn on a manual payment method in it, or connect Stripe in the server’s settings. If you collect the money yourself after each order, you can sell without either.
settings-without-payment-allowed = In a market without a payment method, anyone can order without paying. You arrange the payment with each customer.
settings-sell-without-payment = Sell without a payment method
settings-require-payment = Require a payment method
settings-all-others = all others
settings-include-tax = include tax
settings-without-tax = without tax

## tax.html

settings-new-tax = New tax rate
settings-tax = Tax
settings-only-this-region = Only this region, or this postal code
settings-rate-for-products = Rate for { $category } products
settings-another-tax-category = Another tax category
settings-its-rate = Rate for this category
settings-delete-tax = Delete tax rate…
settings-new-orders-to-this = New orders to this country then have no tax.

## taxes.html

settings-add-tax = Add tax rate
settings-rates = Rates

## method.html

settings-new-place-for-pick = New pickup location
settings-new-shipping-method = New shipping method
settings-shipping-method = Shipping method
settings-working-days-until-order = Business days until an order is ready
settings-working-days = Business days
settings-where-customers-pick-up = Where customers pick up their orders
settings-name-of-place = Location name
settings-opening-hours = Opening hours
settings-stock-locations = Stock locations
settings-stock-locations-hint = Orders take their items from these first, in this order.
settings-return-days-hint = From the delivery, for new orders. Empty: no limit. 0: final sale. Buyers in the EEA and the UK get at least 14. You can always accept a return yourself.
settings-hours-example = Mon to Fri, 9 AM to 6 PM
settings-countries-none-all = Countries (leave empty for all)
settings-add-countries = Add countries
settings-whole-eu = All countries of the European Union
settings-for-orders-from = Minimum order amount
settings-up-to-weight = Maximum weight ({ $unit })
settings-price = Price { $number }
settings-price-for-orders-from = Price { $number }, minimum order amount
settings-price-up-to-weight = Price { $number }, maximum weight ({ $unit })
settings-delete-method = Delete method…
settings-shoppers-can-no-longer = Customers can no longer choose it.

## methods.html

settings-add-place-for-pick = Add pickup location
settings-add-method = Add shipping method
settings-shipping-methods = Shipping methods
settings-method = Method
settings-days = Days
settings-pick-up-in = Pickup in { $city }
settings-days-range = { $from } to { $to }

## webhook.html

settings-new-webhook = New webhook
settings-send-test = Send test
settings-this-webhook-is-paused = This webhook is paused.
settings-events-wait = { $waiting ->
    [one] { $waiting } event is pending.
   *[other] { $waiting } events are pending.
 }
settings-continue = Resume
settings-webhook = Webhook
settings-address-of-other-program = Endpoint URL
settings-events-none-all = Events (leave empty for all)
settings-there-is-no-such = there is no such event
settings-create = Create
settings-latest-requests = Latest requests
settings-event = Event
settings-response = Response
settings-duration = Duration
settings-requests-appear-here-send = Requests appear here. Send a test to see the first one.
settings-log-is-not-available = The log is not available now.
settings-send-all-events-again = Resend all events
settings-since = Since ({ $zone })
settings-for-example-after-other = For example, after the receiving app lost data. Each event has the same <code>webhook-id</code> as before.
settings-replace-secret = Rotate secret…
settings-old-secret-stays-valid = The old secret stays valid for a day, so that you can change it in the receiving app.
settings-replace-secret-text = Rotate secret
settings-delete-webhook = Delete webhook…
settings-other-program-gets-no = The receiving app gets no more events.

## webhooks.html

settings-add-webhook = Add webhook
settings-events = Events
settings-waiting = Pending
settings-paused = Paused
settings-active = Active
settings-webhook-sends-each-event = A webhook sends each event, such as a new order, to another app: your accounting or your warehouse.

## quote_hook.html

settings-quote-hook = Quote hook
settings-quote-hook-explained = A quote hook is an app of yours that supplies tax rates and shipping prices for each address, such as local sales tax or a carrier’s live prices. It gets the address and the items of each checkout.
settings-quote-hook-url = URL (leave it empty to use only your own taxes and shipping)
settings-quote-hook-timeout = Timeout in milliseconds, at most 5,000
settings-quote-hook-on-failure = If it fails
settings-quote-hook-fallback = Use my own taxes and shipping
settings-quote-hook-refuse = Sell nothing until it works again
settings-quote-hook-missed = The quote hook failed at this checkout, so the order has the shop’s own tax rates and shipping price.
settings-quote-hook-secret = Secret of the quote hook
settings-quote-hook-secret-explained = Your app verifies the shop’s signature with it. Create it before you enter the URL. The secret that it replaces works for another day.
settings-quote-hook-new-secret = Create a new secret

## Kinds of things in the log of changes

logged-assistants = settings for assistants
logged-business = business
logged-category = category
logged-customer = customer
logged-discount = discount
logged-key = key
logged-market = market
logged-quote_hook = quote hook
logged-checkout_settings = checkout settings
logged-review = review
logged-role = role
logged-setting = setting
logged-shipping = shipping
logged-shop = shop
logged-staff = staff
logged-stock = stock
logged-tax = tax
logged-template = template
logged-webhook = webhook
logged-giftcard = gift card
logged-order_limit = order limit

## Rules for consumers

settings-eu-law = EU consumer law
settings-eu-rules = EU: withdrawal within 14 days, reductions from the lowest price of 30 days

## A text in one language of the shop

settings-in-language = { $label }, { $language }

## Several pages

settings-all = all

## Events of a webhook

event-order-placed = Order placed
event-order-paid = Order paid
event-order-allocated = Warehouse chosen
event-order-ready = Ready for pick-up
event-order-shipped = Parcel shipped
event-parcel-tracked = New tracking number
event-order-delivered = Parcel delivered
event-order-cancelled = Order cancelled
event-order-partly-cancelled = Part of an order cancelled
event-return-requested = Return requested
event-return-declined = Return declined
event-order-returned = Goods returned
event-order-refunded = Refund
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
settings-messages = Messages
settings-webhooks = Webhooks

## shop.html

settings-name-and-look = Name and look
settings-name-of-shop = Name of the shop
settings-colour = Colour
settings-address-of-logo = Address of the logo
settings-languages = Languages
settings-headline-in = Headline, { $language }
settings-text-below-it = Text below it
settings-menu = Menu
settings-title-in = Title, { $language }
settings-link-empty-no-entry = Link (empty: no entry)
settings-text-html = Text (HTML)
settings-add-page = Add a page
settings-add-your-terms = Add your terms
settings-customers-in-eu-get = Customers in the EU get them with the e-mail about each order, and everybody finds them at /pages/terms.
settings-confirm-right-of-withdrawal = Confirm the right of withdrawal
settings-customers-in-eu-get-this = Customers in the EU get this text with the e-mail about each order. It is the model of Directive 2011/83/EU. Replace what is in brackets, and let a lawyer confirm the text. Without it, customers can withdraw for another twelve months.
settings-html-in = Text (HTML), { $language }
settings-publish = Publish

## home_blocks.html

settings-block = Block { $number }
settings-new-block = New block
settings-kind = Kind
settings-remove-this-block = Remove this block
settings-none = None
settings-picture-with-text = Picture with text
settings-columns = Columns
settings-collage = Collage
settings-video = Video
settings-form-for-newsletter = Form for the newsletter
settings-position = Position
settings-headline = Headline
settings-part = Part { $number }
settings-address-of-picture = Address of a picture
settings-link-or-address = Link, or the address of the video
settings-text = Text
settings-blocks-of-home-page = Blocks of the home page, and the newsletter
settings-home-page-shows-these = The home page shows these blocks below the new products. Empty parts disappear. Save to get room for more.
settings-picture-for-block = Picture for a block
settings-copy-this-address-into = Copy this address into a block
settings-blocks-of-home-page-text = Blocks of the home page
settings-show-form-for-newsletter = Show the form for the newsletter at the end of each page
settings-save-blocks = Save blocks
settings-addresses-for-newsletter = Addresses for the newsletter

## assistants.html

settings-assistants = Assistants
settings-assistants-explained = Assistants such as Gemini search your shop, fill a cart and show exact totals. The buyer then pays on your pages. They speak the Universal Commerce Protocol (UCP).
settings-assistants-on = Sell through assistants
settings-assistants-without-proof = Give checkouts also to assistants that cannot prove their name
settings-assistants-without-proof-explained = Every assistant can search and fill carts. A checkout has the buyer’s address, so it otherwise needs a signature or an API key.
settings-assistants-hidden-tags = Hide products with these tags from assistants, one tag in each line
settings-assistants-feed = Feed for Google Merchant Center
settings-assistants-feed-on = Offer the feed at a secret address
settings-assistants-feed-url = Address of the feed
settings-assistants-feed-explained = Enter it in Merchant Center as a data source. For a new address, switch the feed off, save, and switch it on again.
settings-assistants-platforms = Platforms
settings-assistants-platforms-explained = Orders from a platform in this list get its name as a tag. So do orders from links that end with ?via= and the name.
settings-assistants-has-key = Has an API key
settings-assistants-create-key = Create an API key for { $name }
settings-assistants-replace-key = Replace the API key of { $name }
settings-assistants-remove = Remove { $name }
settings-assistants-add = Add a platform
settings-assistants-name = Name, in small letters
settings-assistants-profile = Address of its profile (not needed for links)

## business.html

settings-new-invoices-show-these = New invoices show these lines. Earlier ones do not change.
settings-name-of-business = Name of the business
settings-tax-number = Tax number
settings-email-address-and-phone = E-mail address and phone number
settings-time-zone-of-shop = Time zone of the shop
settings-follow-default-market = Follow the default market
settings-days-discounts-publications = Days, discounts, publications and invoices follow the clocks of this zone.

## search.html

settings-synonyms = Synonyms, { $language }
settings-one-rule-in-each = One rule in each line: <code>sofa, couch</code> finds both words. With <code>tee =&gt; t-shirt</code>, a search for the first word finds the second.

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
settings-main-country = Main country
settings-de-or-germany = DE or Germany
settings-countries-none-all-others = Countries (none: all others)
settings-rules-for-consumers = Rules for consumers
settings-as-main-country-eu = As the main country: EU rules in the EU and the EEA
settings-prices-include-tax = Prices include tax
settings-ways-to-pay-without = Ways to pay without the payment provider
settings-checkout-offers-them-beside = The checkout offers them beside the provider, or alone if the shop has none.
settings-payment-bank_transfer = Bank transfer
settings-payment-help-bank_transfer = You send the goods after the money. Write your account into the text.
settings-payment-invoice = Invoice
settings-payment-help-invoice = You send the goods before the money. Write your account into the text.
settings-payment-cash_on_delivery = Cash on delivery
settings-payment-help-cash_on_delivery = The carrier takes the money. Only for orders that you ship.
settings-payment-at_pick_up = Payment at pick-up
settings-payment-help-at_pick_up = Only for orders that the customer picks up.
settings-on = On
settings-offer-it-in-this = Offer it in this market
settings-text-for-customer-after = Text for the customer, after the purchase
settings-fee = Fee
settings-days-until-shop-cancels = Days until the shop cancels an order without money or parcel (empty: never)
settings-delete-market = Delete the market…
settings-shoppers-in-its-countries = Shoppers in its countries can then buy only if another market has them.

## markets.html

settings-add-market = Add a market
settings-prices = Prices
settings-all-others = all others
settings-include-tax = include tax
settings-without-tax = without tax

## tax.html

settings-new-tax = New tax
settings-tax = Tax
settings-only-this-region = Only this region, or this postcode
settings-rate-for-products = Rate for { $category } products
settings-another-tax-category = Another tax category
settings-its-rate = Its rate
settings-delete-tax = Delete the tax…
settings-new-orders-to-this = New orders to this country then have no tax.

## taxes.html

settings-add-tax = Add a tax
settings-rates = Rates

## method.html

settings-new-place-for-pick = New place for pick-up
settings-new-shipping-method = New shipping method
settings-shipping-method = Shipping method
settings-working-days-until-order = Working days until an order is ready
settings-working-days = Working days
settings-where-customers-pick-up = Where customers pick up their orders
settings-name-of-place = Name of the place
settings-opening-hours = Opening hours
settings-stock-locations = Stock locations
settings-stock-locations-hint = Orders take their goods from these first, in this order.
settings-hours-example = Mo to Fr 9:00 to 18:00
settings-countries-none-all = Countries (none: all)
settings-country = Country { $number }
settings-for-orders-from = For orders from
settings-up-to-grams = Up to, grams
settings-price = Price { $number }
settings-price-for-orders-from = Price { $number }, for orders from
settings-price-up-to-grams = Price { $number }, up to grams
settings-delete-method = Delete the method…
settings-shoppers-can-no-longer = Shoppers can no longer choose it.

## methods.html

settings-add-place-for-pick = Add a place for pick-up
settings-add-method = Add a method
settings-shipping-methods = Shipping methods
settings-method = Method
settings-days = Days
settings-pick-up-in = Pick-up in { $city }
settings-days-range = { $from } to { $to }

## webhook.html

settings-new-webhook = New webhook
settings-send-test = Send a test
settings-this-webhook-is-paused = This webhook is paused.
settings-events-wait = { $waiting ->
    [one] { $waiting } event waits.
   *[other] { $waiting } events wait.
 }
settings-continue = Continue
settings-webhook = Webhook
settings-address-of-other-program = Address of the other program
settings-events-none-all = Events (none: all)
settings-there-is-no-such = there is no such event
settings-create = Create
settings-latest-requests = Latest requests
settings-event = Event
settings-response = Response
settings-duration = Duration
settings-requests-appear-here-send = Requests appear here. Send a test to see the first one.
settings-log-is-not-available = The log is not available now.
settings-send-all-events-again = Send all events again
settings-since = Since ({ $zone })
settings-for-example-after-other = For example, after the other program lost data. Each event has the same <code>webhook-id</code> as before.
settings-replace-secret = Replace the secret…
settings-old-secret-stays-valid = The old secret stays valid for a day, so that you can change it in the other program.
settings-replace-secret-text = Replace the secret
settings-delete-webhook = Delete the webhook…
settings-other-program-gets-no = The other program gets no more events.

## webhooks.html

settings-add-webhook = Add a webhook
settings-events = Events
settings-waiting = Waiting
settings-paused = Paused
settings-active = Active
settings-webhook-sends-each-event = A webhook sends each event, such as a new order, to another program: your accounting or your warehouse.

## Kinds of things in the log of changes

logged-assistants = settings for assistants
logged-business = business
logged-category = category
logged-customer = customer
logged-discount = discount
logged-key = key
logged-market = market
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

settings-eu-rules = EU: withdrawal within 14 days, reductions from the lowest price of 30 days

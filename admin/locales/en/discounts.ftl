## Kinds of discounts that combine

discount-class-product = product discounts
discount-class-order = order discounts
discount-class-shipping = shipping discounts

## discount.html

discount-other-skus-one = Other SKUs, one in each line
discount-others-one-in-each = Others, one in each line
discount-part-of-this-discount = A part of this discount fits nothing that shoppers can buy now:
discount-find-more = Find more products
discount-discount = Discount
discount-name-example = Winter 2026
discount-kind-of-discount = Kind of discount
discount-whole-order = Whole order
discount-buy-x-get-y = Buy X, get Y
discount-free-shipping = Free shipping
discount-percent-off = Percent off
discount-or-amount-off = or an amount off
discount-amount-comes-off = The amount comes off
discount-each-unit = each unit
discount-each-product-once = each product once
discount-only-some-products-none = Only some products (none: all)
discount-buy = Buy
discount-buy-only-some-products = Buy only some products (none: all)
discount-get = Get
discount-get-only-some-products = Get only some products (none: all)
discount-percent-off-what-they = Percent off what they get
discount-or-amount-off-each = or an amount off each of them
discount-at-most-this-often = At most this often in one order
discount-only-methods-up-to = Only methods up to
discount-conditions = Conditions
discount-code = Code
discount-automatic = automatic
discount-currency-of-amounts = Currency of the amounts
discount-any = any
discount-order-of-at-least = Order of at least
discount-at-least-this-many = At least this many units
discount-only-some-products-count = Only some products count for the minimum
discount-from = From ({ $zone })
discount-until = Until ({ $zone })
discount-markets-none-all = Markets (none: all)
discount-only-for-first-order = Only for the first order
discount-limits = Limits
discount-uses-in-total = Uses in total
discount-uses-for-each-customer = Uses for each customer
discount-combines-with = Combines with
discount-create-discount = Create the discount
discount-test-cart = Test cart
discount-what-shopper-pays = What a shopper pays with the discount as you typed it, before you save it.
discount-products-of-real-order = Products of a real order, by its number
discount-calculate = Calculate
discount-end-discount = End the discount…
discount-shoppers-can-no-longer = Shoppers can no longer use it. Orders keep their price.
discount-end-it-now = End it now

## discounts.html

discount-gift-cards = Gift cards
discount-what-it-does = What it does
discount-your-discounts-appear-here = Your discounts appear here.

## gift_card.html

card-title = Gift card { $id }
card-heading = Gift card <span class="mono">{ $id }</span>
card-blocked = Blocked
card-issued-on = { $amount }, issued on { $time }
card-balance = Balance: { $balance }
card-card-pays-nothing-until = The card pays nothing until you allow it again.
card-allow-it-again = Allow it again
card-block-card-if = Block the card if it was lost or stolen.
card-block-card = Block the card
card-uses = Uses
card-change = Change
card-by = By

## gift_cards.html

card-card = Card
card-issued = Issued
card-gift-cards-that-you = The gift cards that you issue appear here.
card-issue-gift-card = Issue a gift card
card-issue = Issue

## What a discount does. A sentence lists its effect and its conditions

says-off-goods = { $off } off { $goods }
says-off-order = { $off } off the order
says-get-free = Buy { $buy }, get { $get } free
says-get-off = Buy { $buy }, get { $get } with { $off } off
says-shipping-up-to = Free shipping by methods up to { $most }
says-unknown = A discount
says-units-of = { $units } of { $goods }
says-all-products = all products
says-tagged = products tagged { $tag }
says-more = { $count } more
says-and = { $names } and { $last }
says-least-amount = for orders of at least { $least }
says-least-units = from { $least } units
says-first-order = only for the first order
says-markets = in { $markets }
says-ended = ended { $end }
says-from-until = runs from { $begin } until { $end }
says-from = starts { $begin }
says-until = runs until { $end }
says-today = today
says-tomorrow = tomorrow
weekday-1 = Monday
weekday-2 = Tuesday
weekday-3 = Wednesday
weekday-4 = Thursday
weekday-5 = Friday
weekday-6 = Saturday
weekday-7 = Sunday

## The price of a test cart, or of an order by phone

quote-discount = Discount
quote-shipping = Shipping
quote-tax = Tax
quote-to-pay = Shopper pays
quote-saved = With the saved discounts
quote-by-phone = The customer pays { $price }, with tax and shipping by { $method }.

## Why a discount applies to a test cart, or why not

why-applies = { $name } applies.
why-saves = { $name } applies. It saves { $amount }.
why-used-up = { $name } is used up.
why-not-started = { $name } has not begun yet.
why-ended = { $name } has ended.
why-other-market = { $name } is for another market.
why-other-currency = { $name } is for another currency.
why-first-order = { $name } is for first orders.
why-customer-limit = { $name } was used by this customer as often as allowed.
why-more-units = { $count ->
    [one] { $name } needs 1 more item.
   *[other] { $name } needs { $count } more items.
}
why-more-goods = { $name } needs { $amount } more.
why-other-goods = { $name } fits no item of the cart.
why-not-combined = { $name } does not combine with { $others }.
why-adds-nothing = { $name } saves less than the others.
why-unknown-code = { $name } is no known code.

## The names of its fields, in refusals and in the history

field-combines_with = Combines with
field-conditions = Conditions
field-effect = Effect
field-first_order = First order
field-max_uses = At most this often in one order
field-max_uses_per_customer = Uses for each customer
field-min_quantity = At least this many units
field-min_subtotal = Order of at least

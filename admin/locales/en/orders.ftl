## After a form

done-delivered = Marked as delivered
done-paid = Payment recorded
done-told = The customer gets a message
done-handed = Handed over
done-declined = Return declined
done-noted = Note added

## States of an order

status-placed = Placed
status-paid = To ship
status-allocated = To ship
status-partly_shipped = Partly shipped
status-shipped = Shipped
status-delivered = Delivered
status-cancelled = Cancelled
status-partly_returned = Partly returned
status-returned = Returned

## Ways to pay

way-bank_transfer = Bank transfer
way-invoice = Invoice
way-cash_on_delivery = Cash on delivery
way-at_pick_up = At pick-up
order-due-bank_transfer = { $amount } by bank transfer
order-due-invoice = { $amount } on invoice
order-due-cash_on_delivery = { $amount } to the carrier
order-due-at_pick_up = { $amount } at pick-up
order-pays-bank_transfer = The customer pays by bank transfer.
order-pays-invoice = The customer pays on invoice.
order-pays-cash_on_delivery = The customer pays to the carrier.
order-pays-at_pick_up = The customer pays at pick-up.
order-fee-bank_transfer = for payment by bank transfer
order-fee-invoice = for payment on invoice
order-fee-cash_on_delivery = for payment to the carrier
order-fee-at_pick_up = for payment at pick-up

## States of a refund

refund-pending = on its way
refund-done = done
refund-by_hand = pay it back by bank transfer
refund-nothing_taken = nothing was collected

## The timeline of an order

timeline-placed = <b>{ $who }</b> placed the order.
timeline-paid = <b>{ $who }</b> recorded the payment.
timeline-paid-reference = <b>{ $who }</b> recorded the payment { $reference }.
timeline-paid-amount = <b>{ $who }</b> recorded the payment of { $amount }.
timeline-paid-reference-amount = <b>{ $who }</b> recorded the payment { $reference } of { $amount }.
timeline-received = <b>{ $who }</b> recorded that money came.
timeline-received-reference = <b>{ $who }</b> recorded that money came ({ $reference }).
timeline-received-amount = <b>{ $who }</b> recorded that { $amount } came.
timeline-received-reference-amount = <b>{ $who }</b> recorded that { $amount } came ({ $reference }).
timeline-paid_back = <b>{ $who }</b> recorded that money went back.
timeline-paid_back-reference = <b>{ $who }</b> recorded that money went back ({ $reference }).
timeline-paid_back-amount = <b>{ $who }</b> recorded that { $amount } went back.
timeline-paid_back-reference-amount = <b>{ $who }</b> recorded that { $amount } went back ({ $reference }).
timeline-ready = <b>{ $who }</b> told the customer that the order is ready.
timeline-provided = <b>{ $who }</b> sent the digital goods.
timeline-handed-over = <b>{ $who }</b> handed the order over.
timeline-shipped = <b>{ $who }</b> shipped parcel { $parcel } with { $carrier }.
timeline-tracked = <b>{ $who }</b> gave parcel { $parcel } the tracking number { $tracking }.
timeline-delivered = <b>{ $who }</b> marked parcel { $parcel } as delivered.
timeline-cancelled = <b>{ $who }</b> cancelled the order.
timeline-written-off = The goods were not restocked.
timeline-cancelled-in-part = <b>{ $who }</b> cancelled the units that were not shipped.
timeline-returned = <b>{ $who }</b> took back { $goods }.
timeline-refunded = <b>{ $who }</b> refunded a part of the price.
timeline-return-requested = <b>{ $who }</b> asked to return { $goods }.
timeline-return-declined = <b>{ $who }</b> declined the return.
timeline-tagged = <b>{ $who }</b> set the tags { $tags }.
timeline-untagged = <b>{ $who }</b> removed the tags.
timeline-corrected = <b>{ $who }</b> corrected the contact or the address.

## Several pages

order-quoted = “{ $text }”
orders-cancelled-by-shop = Cancelled by the shop
orders-tag-them = Tag
orders-placed-at = Placed
order-refund-it = Refund

## orders.html

orders-export = Export
orders-order-by-phone = Order by phone
orders-to-ship = To ship
orders-on-way = On the way
orders-returns = Returns
orders-payments = Payments
orders-filter-orders = Filter orders
orders-number-name-email = Number, name, e-mail, phone or SKU
orders-any-status = Any status
orders-any-day = Any day
orders-last-24-hours = Last 24 hours
orders-last-7-days = Last 7 days
orders-last-30-days = Last 30 days
orders-tag = Tag
orders-apply = Apply
orders-sort-by = Sort by
orders-newest = Newest
orders-oldest = Oldest
orders-there-are-new-orders = There are new orders.
orders-show-them = Show them
orders-count-selected = { $count ->
    [one] { $count } order is selected.
   *[other] { $count } orders are selected.
 }
orders-more-fit-work = More fit: work on these first.
orders-select-none = Select none
orders-select-all-also = Select all, also on the next pages
orders-select-all = Select all
orders-select-this-page = Select this page
orders-order = Order
orders-items = Items
orders-total = Total
orders-select = Select { $number }
orders-items-and-title = { $units } items, { $title }
orders-waits-for-money = Waits for money
orders-no-order-fits = No order fits.
orders-show-all-orders = Show all orders
orders-orders-appear-here-when = Orders appear here when shoppers buy something.
orders-selected-orders = Selected orders
orders-selected = selected
orders-tags = Tags…
orders-tags-to-add = Tags to add
orders-add-tags = Add tags
orders-tags-to-remove = Tags to remove
orders-remove-tags = Remove tags
orders-carrier = Carrier
orders-mark-as-shipped = Mark as shipped
orders-picking-list-and-packing = Picking list and packing slips
orders-tracking-numbers = Tracking numbers
orders-cancel = Cancel…
orders-cancel-orders = Cancel the orders
orders-clear = Clear

## order.html

order-goes-back-to-customer = { $amount } goes back to the customer.
order-amount-in = Amount in { $currency }
order-bank-reference = Bank reference
order-has-to-go-back = { $excess } has to go back
order-no-money-is-due = No money is due
order-money-has-come = The money has come
order-is-missing = { $missing } is missing
order-order-was-cancelled = The order was cancelled, and { $received } came.
order-came-which-is-more = { $received } came, which is more than the customer owes.
order-send-back-by-bank = Send { $excess } back by bank transfer, and record it here.
order-money-sent-back = Money sent back
order-came-ask-customer = { $received } came. Ask the customer for the rest, or accept it as the whole price.
order-accept = Accept { $received }
order-reference-is = The reference is <b class="mono">{ $reference }</b>.
order-ship-order-when-money = Ship the order when the money has come.
order-if-none-comes-shop = If none comes, the shop cancels the order on { $time }.
order-order-was-cancelled-if = The order was cancelled. If money comes now, record it here, and the shop says what to do.
order-record-money = Record the money
order-more-money-came = More money came…
order-paid = Paid
order-send-money-back = Send money back
order-ready = Ready
order-return-requested = Return requested
order-packing-slip = Packing slip
order-invoice = Invoice
order-credit-note = Credit note { $count }
order-placed-on = Placed on { $time }
order-next-order-to-ship = Next order to ship
order-parcel-is-on-its = The parcel is on its way.
order-go-on = You need not wait.
order-next-order = Next order
order-orders-to-ship = Orders to ship
order-not-paid-yet = Not paid yet
order-record-payment-when-money = Record the payment when the money has arrived, for example by bank transfer. If the customer has authorised a card payment, the shop takes that one instead, and writes a note.
order-record-payment = Record the payment
order-to-pick-up = To pick up
order-customer-knows-since = The customer knows since { $time } that the order is ready.
order-take-and-record-money = Take { $missing }, and record the money before you hand the order over.
order-take-money-before-you = Take the money before you hand the order over.
order-tell-customer = Tell the customer that it is ready
order-handed-over = Handed over
order-units-of-in-this = Units of { $title } in this parcel
order-of-rest = of { $rest }
order-tracking-number = Tracking number
order-order-is-not-paid = The order is not paid yet. If the customer gave a card, the shop may collect the money when the parcel leaves.
order-return-and-refund = Return and refund
order-shipped-item = Shipped item
order-return = Return
order-units-of-to-refund = Units of { $title } to refund
order-of-shipped = of { $shipped }
order-what-happens-with-goods = What happens with the goods?
order-they-came-back = They came back, and go into stock
order-they-came-back-and-are-thrown = They came back, and are thrown away
order-customer-keeps-them = The customer keeps them
order-refund-these-units = Refund these units
order-customer-gets-back-what = The customer gets back what they paid for the units, after discounts.
order-withdrew-from-contract = { $name } withdrew from the contract on { $time }. The shop cannot decline this. Refund the goods as soon as they are back.
order-decline-numbered = Decline return { $number }
order-may-withdraw-until = The customer can still withdraw from the purchase of these goods, until { $time }.
order-may-withdraw = The customer can still withdraw from the purchase of these goods.
order-they-need-no-reason = They need no reason, and you must refund them. So take the goods back, unless the customer wants to keep them.
order-customer-keeps-goods = The customer keeps the goods
order-decline-return-because = Decline return { $number } because
order-decline-return = Decline the return
order-refund-amount = Refund an amount…
order-for-example-because-parcel = For example, because a parcel was late. The customer keeps the goods. You can stop the refund for 30 seconds.
order-parcel = Parcel { $number }
order-mark-as-delivered = Mark as delivered
order-correct-tracking-number = Correct the tracking number…
order-add-tracking-number = Add a tracking number…
order-save-and-tell-customer = Save, and tell the customer
order-payment = Payment
order-shipping = Shipping
order-fee = Fee
order-includes-tax = includes { $tax } tax
order-with-tax = with { $tax } tax
order-gift-card = Gift card
order-refund = Refund
order-timeline = Timeline
order-note-for-staff = Note for staff
order-write-note-for-your = Write a note for your colleagues
order-delete-note = Delete the note
order-email = E-mail
order-phone = Phone
order-all-orders-of-this = All orders of this customer
order-correct-contact = Correct the contact…
order-or-phone-number = or phone number
order-delivery-address = Delivery address
order-correct-address = Correct the address…
order-street-and-number = Street and number
order-addition = Addition
order-postcode = Postcode
order-state-or-region = State or region
order-tags = Tags
order-tags-one-in-each = Tags, one in each line
order-tags-example = gift
order-cancel-what-is-not = Cancel what is not shipped…
order-units-go-back-into = The customer gets the money for these units back. You can stop this for 30 seconds.
order-refunded-before-parcel = Money has been refunded, but these goods are still to ship. Cancel the units that the customer no longer gets.
order-cancelled-goods = The goods
order-restock-them = Restock them
order-write-them-off = Do not restock: they are broken or missing
order-ships-from = Ships from
order-change-location = Change the location…
order-backordered = { $units } on backorder
order-stock-moves-with-order = The sale moves to the new location, and the units of the old one are for sale again.

## order_new.html

order-new-order = New order
order-sku-or-name = SKU or name
order-any-currency = any
order-cheapest = The cheapest
order-as-agreed = As agreed
order-customer-pays-later-record = The customer pays later. Record the payment on the page of the order when the money arrives.
order-shop-sends-confirmation = The shop sends the confirmation to one of them.
order-take-order = Take the order
order-show-price = Show the price

## waiting.html

done-stopped = Stopped. The order stays as it was
busy-ship = Being shipped
busy-cancel = Being cancelled
busy-refund = Being refunded
waiting-orders = { $count } orders
waiting-ship = Shipment of { $what }
waiting-cancel = Cancellation of { $what }
waiting-refund = Refund for { $what }
waiting-tag = Tags of { $what }
waiting-message-leaves = { $count ->
    [one] The message leaves in { $seconds } s.
   *[other] The messages leave in { $seconds } s.
 }
waiting-money-leaves = The money leaves in { $seconds } s.
waiting-happens = It happens in { $seconds } s.
waiting-runs = The shop is working on it.
waiting-done = Done.
waiting-stopped = Stopped.
waiting-did-not-work = Something did not work. Show why
waiting-refused = { $count ->
    [one] { $count } order did not change.
   *[other] { $count } orders did not change.
 }
waiting-show-why = Show why
waiting-stop = Stop
waiting-now = Do it now

## order_batch.html

batch-change-tags = Change tags
batch-cancel = Cancel
batch-begun-on = Begun on { $time }
batch-done = { $finished ->
    [one] { $finished } of { $orders } orders are done
   *[other] { $finished } of { $orders } orders are done
 }
batch-stopped = { $count ->
    [one] { $count } order was stopped, and stays as it was.
   *[other] { $count } orders were stopped, and stay as they were.
 }
batch-too-late = It was too late to stop these orders
batch-progress = Progress
batch-you-can-close-this = You can close this page. The work continues, and a bar on every page leads back to it.
batch-these-orders-did-not = These orders did not change
batch-packing-slips = Packing slips

## tracking.html

tracking-select-orders-in-list = Select orders in <a href="/orders">the list</a> first.
tracking-scan-or-type-number = Scan or type the number of each parcel. Orders without a number stay as they are. Every customer gets a message.
tracking-parcels = Parcels
tracking-tracking-number-of = Tracking number of { $number }
tracking-no-parcel = No parcel is on its way
tracking-carrier-of-all-these = Carrier of the new parcels
tracking-save-numbers = Save the numbers

## packing_slips.html

slips-to-fetch-for-orders = To fetch for { $count } orders
slips-place-is-not-known = The place is not known
slips-item = Item
slips-everything-was-shipped = Everything was shipped.
slips-list-of-what = The list of what to fetch is not available now. Load this page again to get it.
slips-select-orders-in-list = Select orders in the list first.
slips-cancelled = Do not pack: the order is cancelled.
slips-waits-for-money = Do not pack yet: the bank transfer has not come.
slips-print = Print
slips-back = Back

## Orders with goods of sellers

part-who-ships = Who ships
part-your-delivery = Your delivery
part-due = promised by { $time }
part-shipped-by = { $seller } ships this
part-not-shipped = The seller has not shipped the goods.
part-cancel-and-refund = Cancel and refund
part-units-to-cancel = Units of { $title } to cancel
part-cancel-units = Cancel these units
part-who-pays = Who pays the refund
part-is-late = { $seller } is late.
part-late-in-all = Late deliveries of sellers in all: { $shown }
part-number-name-sku = Number, name or SKU
part-of-seller = of the seller { $seller }
part-no-methods = You have no methods of your own, so your goods ship at the prices and times of the shop.

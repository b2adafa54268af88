## After a form

done-expected = Incoming delivery added
done-delivery-cancelled = Delivery canceled

## Lists

deliveries = Incoming
deliveries-none = No incoming deliveries.
deliveries-all = Show all
delivery-expected = Expected
delivery-late = Late
delivery-received-before = { $units } already received
delivery-receive-all = Receive { $units }
delivery-change = Edit
delivery-unconfirmed = The stock may lack the last units that you received. Look at the history of the SKU, and then receive or cancel them.

## A new delivery

delivery-expect = Add incoming delivery
delivery-expect-short = Add incoming
delivery-expected-units = Expected quantity
delivery-expected-on = Expected on
delivery-note = Supplier or order number
delivery-note-example = PO-1190
delivery-add = Add delivery
delivery-not-for-sale = The units are for sale as soon as you receive them.

## delivery.html

delivery-of = Delivery of { $sku }
delivery-state-expected = Incoming
delivery-state-received = Received
delivery-state-cancelled = Canceled
delivery-show-stock = View inventory
delivery-has-come = Receive delivery
delivery-arrived-at = Quantity received at { $location }
delivery-if-missing = If units are missing
delivery-rest-comes = Expect them later
delivery-rest-never = Cancel the rest
delivery-change-plan = Edit delivery
delivery-cancel = Cancel delivery
delivery-cancel-help = Units that you have received stay in stock.
delivery-missing-units = Units that have not arrived

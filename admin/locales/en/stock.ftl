## After a form

done-received = Stock received
done-counted = Count saved
done-moved = Stock transferred

## Changes in the history

stock-change-received = Received
stock-change-adjusted = Adjusted
stock-change-moved = Transferred
stock-change-counted = Counted
stock-change-reserved = Reserved
stock-change-purchased = Sold
stock-change-confirmed = Sold
stock-change-released = Released
stock-change-expired = Reservation expired

## Reasons that the dashboard itself stores

stock-reason-Undo = Undo
stock-reason-Import = Import

## What the log of changes says

stock-step-receive = Received
stock-step-count = Counted
stock-step-move = Transferred
stock-step-expect = Delivery expected
stock-step-change = Delivery changed
stock-step-cancel = Delivery canceled
stock-step-close = Location closed

## stock.html

stock-open-product = View product
stock-find-product = Find the product
stock-stock-by-location = Stock by location
stock-location = Location
stock-on-hand = On hand
stock-committed = Committed
stock-unsold = Unsold
stock-uncovered-orders = Orders without units
stock-order-lacks-units = { $number } lacks { $units } at { $location }
stock-held = Reserved
stock-available = Available
stock-no-units-yet = This SKU has had no units yet.
stock-held-units-belong = On hand is everything on the shelf. Committed units are sold and not shipped. Reserved units belong to customers who are paying now.
stock-shop-may-sell-units = Backorder limit: { $units }, with { $available } still available.
stock-shop-sells-any-number = Backorders are unlimited.
stock-untracked = Untracked
stock-is-untracked = This inventory is untracked, so the shop sells any number.
stock-units-on-shelf = All units on the shelf, also the sold ones
stock-track = Track this inventory, and sell only the counted units
stock-change-it-at-product = Edit on the product page
stock-sold-units-are-still = { $missing ->
    [one] { $missing } sold unit is still to be made or ordered. Receive it here: it goes to this order first.
   *[other] { $missing } sold units are still to be made or ordered. Receive them here: they go to these orders first.
 }
stock-warn-below = Low stock threshold
stock-available-units = available units
stock-dashboard-warns-below-available = The dashboard warns below { $reorder_point } available units.
stock-most-in-one-order = Maximum per order
stock-units = units
stock-counts-found-units-missing = { $short ->
    [one] Counts found { $short } unit missing that is promised to a customer.
   *[other] Counts found { $short } units missing that are promised to customers.
 }
stock-change-stock = Adjust inventory
stock-what-happened = What happened?
stock-receive = Receive
stock-count = Count
stock-move = Transfer
stock-units-that-arrived = Quantity received
stock-delivery-note = Delivery note
stock-delivery-note-example = PO-1190
stock-units-in-with-held = All units on the shelf in { $location }, also the sold ones
stock-reason-for-difference = Reason for a difference
stock-save-count = Save count
stock-broken = Broken
stock-not-found = Not found
stock-counted-wrongly-before = Counted wrongly before
stock-from = From
stock-to = To
stock-download = Download
stock-licence-keys = License keys
stock-buyers-get-kb-from = Buyers get <b>{ $name }</b>, { $size } kB, from { $time }
stock-there-is-no-file = There is no file yet. Buyers wait until you upload one.
stock-another-file-also = Another file, also for earlier buyers (at most 1 GB)
stock-file-at-most-1 = File (at most 1 GB)
stock-upload = Upload
stock-for-sale = For sale
stock-sold = Sold
stock-new-keys-one = New keys, one per line
stock-history = History
stock-change = Change
stock-by = By
stock-order = An order
stock-shopper = A customer
stock-up-to-units-can = Up to { $in_advance } units can be backordered
stock-any-number-of-units = Any number of units can be backordered
stock-history-is-not-available = The history is not available now.
stock-load-it-again = Reload
stock-each-change-of-stock = Each change of the stock appears here.

## stocks.html

stock-to-reorder = Low stock
stock-find-stock = Find stock
stock-words-of-product = Product name or SKU
stock-product-or-sku = Product or SKU
stock-find = Find
stock-names-load-later = Names load later
stock-no-product = No product
stock-allows-backorders = (backorders allowed)
stock-no-product-fits = No products found.
stock-show-all-stock = Show all stock
stock-no-sku-is-below = No SKU is below its low stock threshold. Set the threshold on the page of a SKU.
stock-add-product-and-enter = Add a product, and enter its units there or here.
stock-held-for-unpaid-orders = Reserved for unpaid orders
stock-there-are-more-unpaid = There are more unpaid orders than this list adds up
stock-free-again-if-nobody = Released if unpaid
stock-held-units = Reserved units
stock-unpaid-orders = Unpaid orders
stock-free-again-at-latest = Released at the latest
stock-free-again = Expires
stock-most-units-of-product = Maximum quantity of a product per order
stock-no-limit = No limit
stock-so-nobody-can-hold = So nobody can hold all units without paying. The page of an SKU can set another limit. Staff can sell more by phone.
stock-receive-units-of-any = Receive units of any SKU
stock-close-a-location = Close location…
stock-only-empty-location = Only a location without units, orders and deliveries can be closed. It opens again when it gets units.
stock-close-location = Close { $location }

## goods.html

stock-units-of-at = { $title }, units at { $location }
stock-count-held = { $reserved } reserved
stock-count-committed = { $committed } committed
stock-units-of = { $title }, units
stock-new-stock-goes-to = New stock goes to
stock-new-location = A new location
stock-name-of-new-location = Name of a new location
stock-location-example = main-street
stock-and-more = and { $count } more

# Messages about orders
order-placed-subject = We have your order { $number }
order-placed-lead = Thank you for your order. We will write again when it ships.
order-placed-pick-up = Thank you for your order. We will write again when it is ready.
order-placed-no-shipping = Thank you for your order. Nothing needs shipping.
order-unpaid = No money came in time, so we will not prepare these items. If you have paid, please write to us.
order-ready-subject = Your order { $number } is ready
order-ready-lead = You can pick it up here:
pay-bank_transfer = Please transfer { $amount } with the reference { $number }. We begin when the money has arrived.
pay-invoice = Please pay { $amount } with the reference { $number } when you have the items.
pay-cash_on_delivery = Please pay { $amount } to the carrier.
pay-at_pick_up = Please pay { $amount } when you pick up the items.
pay-until =
    { $way ->
        [invoice] If we cannot send the items by { $date }, we cancel the order.
        [cash_on_delivery] If we cannot send the items by { $date }, we cancel the order.
       *[other] If no money has come by { $date }, we cancel the order.
    }
order-shipped-subject = Your order { $number } is on its way
order-shipped-lead = These items have left our warehouse.
parcel-tracked-subject = You can follow your order { $number }
parcel-tracked-lead = The parcel with these items has a new tracking number. The page of your order shows it.
order-delivered-subject = Your order { $number } has arrived
order-delivered-lead = These items were delivered.
order-cancelled-subject = Your order { $number } was canceled
order-cancelled-lead = We will not send these items.
order-partly-cancelled-subject = Part of your order { $number } was canceled
order-partly-cancelled-lead = We will not send these items. The rest of your order does not change.
return-requested-subject = Your return for order { $number }
return-requested-lead = You want to send these items back. Please put the number of your order into the parcel.
return-address = Address for the parcel:
return-address-later = We will write to you with the address for the parcel.
order-returned-subject = We have your return for order { $number }
order-returned-lead = These items have arrived at our warehouse.
order-refunded-subject = A refund for your order { $number }
order-refunded-lead = We are returning a part of the price to you.
withdrawal-received-subject = We received your withdrawal from order { $number } on { $date }
withdrawal-received-lead = You withdrew from the contract about these items. If you already have them, please send them back within 14 days. We refund them as soon as they are here, and at once if they were never sent.
withdrawn-at = Received
withdrawn-by = Name
withdrawn-contact = Confirmation to
digital-goods = You can use these products right away. Keep this message: links to files work for 30 days, and your order has new ones.
order-sms = { $shop }: { $subject }. { $link }
order = Order
total = Total
discount = Discount
delivery = Delivery
fee = Fee for the way to pay
tax = Tax
tax-included = Included VAT
gift-cards = Gift cards
after-gift-cards = After gift cards
backordered = on backorder, to follow later
carrier = Carrier
tracking = Tracking number
status = Status
refund = Refund
not-charged = Not charged
show-order = Show the order
why = You get this message because someone entered your address for an order.
stop = This was not me: send no more messages about orders

# Status of an order
status-accepted = Ordered
status-placed = Ordered
status-paid = Ordered and paid
status-allocated = In preparation
status-partly_shipped = Partly shipped
status-shipped = On its way
status-delivered = Delivered
status-cancelled = Canceled
status-partly_returned = Partly returned
status-returned = Returned

# Messages about accounts
code-subject = Your code for { $shop }
code-lead = Enter this code on our page. It is valid for { $minutes } minutes.
code-note = Give this code to nobody, not even to us. If you did not request it, you can ignore this message.
code-sms = { $code } is your code for { $shop }. It is valid for { $minutes } minutes.
new-device-subject = New sign-in with { $device }
new-device-lead = Someone signed in to your account with { $device } on { $date }.
new-device-note = If this was you, you can ignore this message. Otherwise, open your account and end all other sessions.
new-device-sms = { $shop }: someone signed in to your account with { $device } on { $date }. If this was not you, end all other sessions in your account.
way-added-subject = A new way to sign in to your account
way-added-lead = { $way } can now sign in to your account. It was added with { $device } on { $date }.
way-added-note = If this was not you, open your account, remove it, and end all other sessions.
way-added-sms = { $shop }: { $way } can now sign in to your account. If this was not you, open your account, remove it, and end all other sessions.
way-removed-subject = A way to sign in to your account was removed
way-removed-lead = { $way } can no longer sign in to your account. It was removed with { $device } on { $date }.
way-removed-note = If this was not you, write to us.
way-removed-sms = { $shop }: { $way } can no longer sign in to your account. If this was not you, write to us.
message-subject = A message from { $shop }
message-lead = { $text }
message-note = We wrote this message for you. You can answer it.
message-sms = { $shop }: { $text }

back-in-stock-subject = { $title } is back in stock
back-in-stock-lead = You asked us to tell you. We cannot reserve it for you, so it may sell out again.
back-in-stock-note = This is the only message about this product.
back-in-stock-sms = { $shop }: { $title } is back in stock. { $link }
show-product = Show the product
stop-alerts = Send me no more messages about products

newsletter-subject = Do you want the newsletter of { $shop }?
newsletter-lead = Someone entered your address for our newsletter. You get it only if you confirm.
newsletter-note = If this was not you, you can ignore this message. We delete the address after 30 days.
stop-newsletter = Send me no newsletter

# The page behind "this was not me"
stop-title = Messages about orders
stop-question = Do you want to stop all messages about orders to { $address }?
stop-button = Stop these messages
stop-done = We send no more messages about orders to { $address }.
stop-alerts-title = Messages about products
stop-alerts-question = Do you want to stop all messages about products to { $address }?
stop-alerts-done = We send no more messages about products to { $address }.
stop-alerts-wrong = This link is not complete. Please open it again from the message.
stop-newsletter-title = Newsletter
stop-newsletter-question = Do you want to stop the newsletter to { $address }?
stop-newsletter-done = We send no more newsletters to { $address }.
stop-newsletter-wrong = This link is not complete. Please open it again from the message.
stop-wrong = This link is not complete. Please open it again from the message.

# The page that confirms an address for the newsletter
confirm-title = Newsletter
confirm-question = Do you want our newsletter at { $address }?
confirm-button = Yes, send me the newsletter
confirm-done = { $address } is confirmed. You get our newsletter, and can stop it at any time.
confirm-late = We have deleted { $address }, because nobody confirmed it within 30 days. Please enter it in the shop once more.
confirm-wrong = This link is not complete. Please open it again from the message.

# Orders with goods of sellers, for the shopper
contract-with-seller = { $goods }: your contract is with { $seller }, who sends the parcel.
contract-with-shop = { $goods }: your contract is with us.
return-address-for = Address for the parcel with { $goods }:

# Messages to a seller about its part of an order
part-ordered-subject = New order { $number } at { $shop }
part-ordered-lead = A customer has ordered these items from you. Please ship them.
part-ordered-note = The dashboard has the delivery address and the packing slip.
part-waits = A customer has ordered these items from you, and pays by bank transfer. Please ship them only after we have written that the money is here.
part-paid-subject = Order { $number } at { $shop } is paid
part-paid-lead = The money for these items has come. Please ship them now.
part-paid-note = The dashboard has the delivery address and the packing slip.
part-cancelled-subject = Items of order { $number } at { $shop } were canceled
part-cancelled-lead = Please do not ship these items. They are back in your stock.
part-cancelled-note = The dashboard shows what is left of the order.
part-return-requested-subject = A return for order { $number } at { $shop }
part-return-requested-lead = A customer sends these items back to your return address.
part-return-requested-note = Record them in the dashboard when they arrive. The customer then gets the money back.
part-due = Promised to arrive by

# Messages to a seller about a decision of the shop
seller-reason = Our reason: { $reason }
seller-active-subject = You can sell at { $shop }
seller-active-lead = We have lifted all limits on the sales of { $seller }. The contract continues.
seller-active-note = The dashboard shows whether anything else is missing.
seller-paused-subject = Your sales at { $shop } are paused
seller-paused-lead = We have paused the sales of { $seller }, so shoppers no longer see your products.
seller-paused-note = Please finish your open orders. If you disagree, write to us, and we will look at it again.
seller-blocked-subject = Your sales at { $shop } are blocked
seller-blocked-lead = We have blocked the sales of { $seller }, so shoppers no longer see your products.
seller-blocked-note = You can still sign in, and see your orders and your balance. If you disagree, write to us, and we will look at it again.
seller-closed-subject = Your contract with { $shop } ends on { $day }
seller-closed-lead = We end the contract with { $seller }. Its last day is { $day }.
seller-closed-note = Please finish your open orders. If you disagree, write to us, and we will look at it again.

# A message to a shopper who paid after the hold had ended
payment-voided-subject = Your payment to { $shop } was canceled
payment-voided-lead = Your payment of { $amount } arrived after your checkout had expired, so it did not place an order. We have canceled the payment, and you will not be charged.
payment-voided-note = Your bank may show the amount as pending for a few days. If you still want the items and have not ordered them again, please check out again.
payment-voided-sms = { $shop }: your payment of { $amount } arrived after your checkout had expired, so it did not place an order. You will not be charged.

# A message to a seller about its bank account
new-iban-subject = A new IBAN for your payouts from { $shop }
new-iban-lead = Somebody has entered the IBAN that ends with { $ending } for { $seller }. It gets your payouts after { $days } days.
new-iban-note = If this was not you, correct the IBAN in the dashboard at once, check your colleagues and API keys there, and write to us.

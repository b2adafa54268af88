## Kinds of messages

message-order-placed = Order confirmation
message-order-ready = Order ready for pick-up
message-order-shipped = Parcel shipped
message-parcel-tracked = New tracking number
message-order-delivered = Parcel delivered
message-order-cancelled = Order cancelled
message-order-partly-cancelled = Part of the order cancelled
message-return-requested = Address for a return
message-order-returned = Return received
message-order-refunded = Refund
message-withdrawal-received = Confirmation of a withdrawal
message-part-ordered = To a seller: new order
message-part-paid = To a seller: the money has come
message-part-cancelled = To a seller: cancellation
message-part-return-requested = To a seller: return
message-payment-voided = Late payment was canceled
message-back-in-stock = Product is back in stock
message-newsletter = Question about the newsletter
message-message = Message from a colleague
message-code = Code for a sign-in
message-new-device = Sign-in on a new device
message-way-added = New way to sign in
message-way-removed = Way to sign in removed

## Why a message did not arrive

undelivered-blocked = The customer wants no messages, or the address does not exist.
undelivered-bounced = The address does not exist.
undelivered-limited = This address got 10 messages in a day.
undelivered-no-contact = The order has no address.
undelivered-no-gateway = The shop sends no SMS.
undelivered-expired = It did not arrive within 3 days.

## messages.html

messages-messages-to-customer = Messages to the customer
messages-message-to-customer = Message to the customer
messages-write-to-customer = Write to the customer
messages-send = Send
messages-waits = Waits
messages-not-sent = Not sent
messages-messages-are-not-available = The messages are not available now.

## undelivered.html

messages-messages-not-delivered = Messages not delivered
messages-messages-of-last-7 = Messages of the last 7 days
messages-message = Message
messages-all-messages-of-last = All messages of the last 7 days reached their customers.
messages-if-address-is-wrong = If an address is wrong, correct it in the order first.

## message_texts.html

messages-subject = Subject
messages-text = Text
messages-small-text-at-end = Small text at the end
messages-messages = Messages
messages-customers-get-these-texts = Customers get these texts by e-mail or SMS. The shop adds the items, the amounts and the links.
messages-changed = Changed
messages-shop-fills-in-empty = The shop fills in { $names }. An empty field gets the default text.
messages-preview = Preview
messages-back-to-default = Back to the default

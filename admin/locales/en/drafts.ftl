## Drafts

draft = Draft
drafts = Drafts
drafts-none = No open drafts. A draft can have a discount, free shipping or a tax exemption, and the customer can pay it with a link.
draft-new = Create draft
draft-instead = For a discount, a tax exemption or a card payment, create a draft
draft-edit = Edit draft
draft-save = Save draft
draft-delete = Delete draft
draft-created = Created
draft-discount = Discount
draft-discount-percent = Discount in %
draft-discount-amount = Or as an amount
draft-to-pay = To pay
draft-reserves-nothing = A draft reserves no stock, and follows your prices until it is ordered.
draft-no-price = This draft has no price right now. Reload the page. If that does not help, edit and save the draft to see what is wrong.
draft-payment-link = Payment link
draft-link-explained = The customer pays in your checkout. The link works for one order, and shows the address to whoever has it.
draft-link-ends = Its payment link stops working.
draft-copy = Copy
draft-send = Send to the customer
draft-place-yourself = Order without a card payment
draft-way-if-placed = Payment without the link
draft-is-placed = This draft has become an order.
draft-earlier-order = Earlier order
draft-add-item = Add an item
draft-added-item = The items become a second order, which ships with { $number }.
field-free_shipping = Free shipping
field-tax_exemption = Tax exemption certificate
script-copied = Copied

## Orders that follow each other

linked-orders = Linked orders
linked-follows = Follows:
linked-followed-by = Followed by:
linked-open-draft = More items wait to be ordered or paid.
linked-one-parcel = Ship in one package
linked-ships-with = Ships with:
linked-ship-together = Mark all as shipped

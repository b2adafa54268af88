invoice = Invoice
credit-note = Credit note
number = Number
date = Date
order = Order
ordered-on = Ordered on
paid-on = Paid on
shipped-on = Shipped on
corrects = Corrects invoice
tax-number = Tax number
item = Item
quantity = Quantity
unit-price = Net unit price
discount = Net discount
tax = Tax
net = Net amount
total = Total with tax
shipping = Shipping
fee = Fee for the way to pay
reduction = Price reduction
credited-before = Credited before
by-gift-card = Paid by gift card
remaining = Remaining amount
payment = Payment
# The name of the shop follows.
issued-by = Issued on behalf of the seller by
# The names of sellers follow.
follows = Documents of these sellers follow later:

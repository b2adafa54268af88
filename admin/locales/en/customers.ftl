## The newsletter

customer-agreed = subscribed

## customer.html

customer-download-all-data = Download all data
customer-profile = Profile
customer-email = Email
customer-phone = Phone
customer-news-by-email = Email marketing
customer-did-not-agree = not subscribed
customer-customer-since = Customer since
customer-sessions = Sessions
customer-if-device-was-lost = If a device was lost, sign the customer out everywhere.
customer-sign-out-on-all = Sign out on all devices
customer-delete-account = Delete account…
customer-profile-addresses-reviews = The profile, addresses, reviews and messages are deleted within minutes. Invoices stay, as tax law requires. You cannot undo this.
customer-delete-account-text = Delete account

## customers.html

customer-find-customer = Find a customer
customer-email-address-or-phone = Email address or phone number
customer-customers-with-account = Customers with an account
customer-since = Since
customer-no-account-has-this = No account has this address.
customer-shoppers-who-sign = Customers who sign in appear here.
customer-guests = Guests
customer-all-guests = All guests
customer-guests-are-not-available = The guests are not available now.

## guests.html

customer-find-guest = Find a guest
customer-name-email-address = Name, email address or phone number

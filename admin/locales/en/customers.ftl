## The newsletter

customer-agreed = subscribed
customer-subscribers = Subscribers
customer-download-list = Download list
customer-source = Source
customer-source-form = Signup form
customer-source-checkout = Checkout
customer-source-account = Account
customer-source-import = Import
customer-source-legacy = Earlier customer record
customer-unsubscribe = Unsubscribe…
customer-no-subscribers = People who agree to get news and offers appear here.
customer-no-such-subscriber = No subscriber has this address.

## personal_data.html

customer-personal-data = Personal data
customer-export = Export
customer-erase = Erase…
customer-erase-data = Erase personal data
customer-number-may-be-unverified = If this number was imported and never verified, it does not cover the account. To include the account, use its email address.
customer-none-found = None found
customer-enter-contact = Enter an email address, or a phone number with its country code, to export or erase the data of its owner, with or without an account.
customer-needs-erase = Your role cannot export or erase personal data.
customer-what-is-erased = The account, reviews, messages, the newsletter subscription, and the contacts and notes of orders are deleted within minutes. Open orders keep their contact until they are closed. Invoices and shipping addresses stay, as tax law requires. You cannot undo this.
customer-erasure-was-requested = The owner of { $contact } asked for this.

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

## Several pages

staff-unknown = unknown
staff-everything = everything

## staff.html

staff-staff = Staff
staff-colleagues = Staff members
staff-roles = Roles
staff-sign-ins = Sign-ins
staff-role = Role
staff-role-of = Role of { $name }
staff-change = Change
staff-devices-keys-remove = Devices, keys, remove…
staff-invite-colleague = Invite staff member
staff-email = Email
staff-invite = Invite
staff-packers-ship-orders = Packers ship orders and count stock, and see no sales. Support answers customers and refunds. Marketing edits products and discounts. Managers do all of this.
staff-api-keys = API keys
staff-for-programs-such = For apps, such as your accounting
staff-made-by = Created by
staff-last-used = Last used
staff-ends = Expires
staff-revoke = Revoke
staff-never = never
staff-revoke-text = Revoke…
staff-revoke-text-text = Revoke { $name }
staff-create-api-key = Create API key
staff-key-example = Warehouse
staff-valid-for-days = Expires after (days)
staff-create = Create

## account.html, own_invitation.html

account-title = Your account
account-link = Name, email and passkeys
account-missing = Tell us your name and email address. The shop writes to you there when it has a problem.
account-enter = Enter name and email
account-owner-email = Owners get an email at this address when the shop has a problem. Customers never see it.
account-passkeys = Passkeys
account-added = added { $time }
account-spare-help = With a passkey on a second device, you can still sign in when you lose one. Deleting a passkey signs you out on all devices.
account-add-passkey = Add a spare passkey
account-open-link = Open this link on your other device. It works once, for a day. Whoever has it can sign in as you.
account-use-this-browser = Add a security key or phone here
account-locked-out = Lost your passkey?
account-locked-out-owner = Owners: run <code>storefront invite-owner</code> on the shop's server, and open the link that it prints.
account-locked-out-staff = Staff: ask an owner to remove you and invite you again.

## roles.html

staff-see-dashboard-as-your = See the dashboard as your staff see it
staff-may = Permissions
staff-see-dashboard = See the dashboard
staff-only-what-every-colleague = basic access only
staff-see-as = View as { $name }
staff-change-text = Edit { $name }…
staff-delete = Delete { $name }
staff-add-role = Add role
staff-role-example = night-shift
staff-small-letters-digits = Lowercase letters, digits and hyphens

## colleague.html

staff-where-is-signed-in = Where { $name } is signed in
staff-device = Device
staff-network-address = IP address
staff-signed-in = Signed in
staff-unknown-device = Unknown device
staff-is-not-signed-in = { $name } is not signed in.
staff-all-sessions = All sessions
staff-if-device-was-lost = If a device was lost, sign { $name } out everywhere.
staff-sign-out-on-all = Sign out on all devices
staff-made-api-keys-programs = { $count ->
    [one] { $name } created { $count } API key. Apps that use it can still read and change the shop:
   *[other] { $name } created { $count } API keys. Apps that use them can still read and change the shop:
 }
staff-no-permissions = no permissions
staff-last-used-at = last used { $time }
staff-never-used = never used
staff-what-happens-to-api = What happens to the API keys?
staff-they-stop-working = Revoke them
staff-may-know-them = { $name } may know them
staff-they-continue = Keep them active
staff-replace-them-soon = Replace them soon
staff-you-cannot-see-api = You cannot see the API keys that { $name } created. They continue to work.

## sign_ins.html

staff-sign-ins-and-refusals = Sign-in history
staff-kept-for-90-days = Kept for 90 days
staff-who = Who
staff-what = What
staff-unknown-text = Unknown
staff-api-key-refused = API key refused
staff-refused = Refused
staff-times = { $count } times
staff-sign-ins-of-staff = Sign-ins of staff appear here.

## secret.html

staff-invitation = Invitation
staff-send-this-link-to = Send this link to { $name }
staff-it-works-once = It works once, for a day. Only this page shows it.
staff-gift-card-of = A gift card of { $balance }
staff-give-this-code = Give this code to the customer. Only this page shows it.
staff-secret-of = The secret of { $url }
staff-copy-it-into-other = Copy it into the receiving app, which verifies the signatures with it. Only this page shows it.
staff-key-of = The key of { $name }
staff-copy-it-now-only = Copy it now. Only this page shows it.
staff-back = Back

## sign_in.html

staff-sign-in = Sign in
staff-welcome = Welcome
staff-add-passkey-to-this = Add a passkey to this device. You sign in with it from now on.
staff-use-passkey-that-you = Use the passkey that you added when you were invited.
staff-add-passkey = Add a passkey
staff-use-passkey = Use a passkey
staff-passkey-was-not-added = The passkey was not added. Please try again. An invitation works once, for a day, and a device holds only one passkey for you.
staff-closed-after-restore = The shop was restored from a backup. You can sign in again when its operator has checked the list of staff.
staff-this-passkey-did-not = This passkey did not work. Please try again.
staff-passkeys-need-javascript-please = Passkeys need JavaScript. Please turn it on.
staff-api-key = API key

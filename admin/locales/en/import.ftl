## What shoppers lose

import-loss-variant = The variant is deleted
import-loss-picture = An image is deleted
import-loss-hidden = The product is unpublished
import-loss-sold_out = Published, but out of stock in the file
import-loss-free = Published with a price of zero
import-loss-unlimited = Inventory is not tracked

## import.html

import-import-products = Import products
import-column = Column
import-examples = Examples
import-meaning = Import as
import-not-used = Not used
import-former-price = Compare-at price
import-units-in-stock = Inventory quantity
import-brand = Brand
import-barcode = Barcode
import-weight-in-grams = Weight in grams
import-weight-in-kilograms = Weight in kilograms
import-address-of-picture = Image URL
import-colour = Color
import-size = Size
import-name-of-option = Option 1 name
import-value-of-option = Option 1 value
import-name-of-second-option = Option 2 name
import-value-of-second-option = Option 2 value
import-address-of-product = URL handle
import-tax-category = Tax category
import-active-draft-or-archived = Active, draft or archived
import-show-changes = Preview changes
import-cancel = Cancel
import-uploaded = { $owner } uploaded { $file }.
import-owner-uploaded-source = { $owner } uploaded { $file }, { $source }.
import-you-uploaded-source = You uploaded { $file }, { $source }.
import-you-uploaded = You uploaded { $file }.
import-large-file-needs-minute = A large file needs a minute.
import-shop-reads-file = Reading the file.
import-shop-changes-products = Importing products.
import-look-again = Refresh
import-what-do-columns-mean = Map columns
import-shop-cannot-read-this = The shop cannot read this file
import-import-ended-early = The import ended early
import-your-products = Your products are as they were. Choose the corrected file below.
import-this-file-would-change = This file would change your shop
import-import-is-done = Import complete
import-this-file = this file
import-this-is = This is { $source }.
import-new = New
import-changed = Changed
import-unchanged = Unchanged
import-rows-with-mistakes = Rows with errors
import-go-off-sale = Unpublished
import-on-sale-without-stock = Published without stock
import-sold-without-counted-stock = Untracked inventory
import-deleted-variants-and-pictures = Deleted variants and images
import-your-old-shop-does = { $uncounted ->
    [one] Your old shop does not track inventory for { $uncounted } variant, or sells it without shipping. Here, too, customers can buy it. On the product page, you can choose another inventory type, or limit the number. Downloads need their file on the Inventory page.
   *[other] Your old shop does not track inventory for { $uncounted } variants, or sells them without shipping. Here, too, customers can buy them. On the product page, you can choose another inventory type, or limit the number. Downloads need their file on the Inventory page.
 }
import-encoding = The shop has read this file as { $encoding }.
import-sample = If “{ $sample }” has wrong letters, save the file as UTF-8 and upload it again.
import-shop-does-not-use = The shop does not use these columns: { $unknown_columns }
import-you-may-not-change = You may not change products and their prices. Ask a staff member to open this page, and to import the file.
import-no-product-can-be = No product can be imported. Correct the errors below in your file, and upload it again.
import-your-shop-has-all = Your shop has all of this already, so there is nothing to import.
import-currency-of-prices = Currency of the prices
import-sell-variants-without-limit = { $kept_counted ->
    [one] Sell { $kept_counted } variant without a limit. The file does not track them, and your shop does. Otherwise they stay tracked
   *[other] Sell { $kept_counted } variants without a limit. The file does not track them, and your shop does. Otherwise they stay tracked
 }
import-count-of-colleague = { $products ->
    [one] Import { $products } product from the file of { $owner }
   *[other] Import { $products } products from the file of { $owner }
 }
import-stock-of-colleague = Continue to inventory from the file of { $owner }
import-of-colleague = Import from the file of { $owner }
import-count = { $products ->
    [one] Import { $products } product
   *[other] Import { $products } products
 }
import-continue-to-stock = Continue to inventory
import-import = Import
import-change-what-columns-mean = Edit column mapping
import-file-has-stock = { $stock_counts ->
    [one] The file has the stock of { $stock_counts } SKU. After the import, you can set it at one location.
   *[other] The file has the stock of { $stock_counts } SKUs. After the import, you can set it at one location.
 }
import-location = Location
import-small-letters-digits = Lowercase letters, digits and hyphens, such as store-1
import-set-stock-of-skus = { $stock_counts ->
    [one] Set the stock of { $stock_counts } SKU
   *[other] Set the stock of { $stock_counts } SKUs
 }
import-numbers-in-file-replace = The numbers in the file count as what is on the shelf. If the file has several locations, each gets its own units.
import-stock-differences = Where the file differs from your inventory
import-stock-compared = This list covers the first { $count } SKUs. Setting the stock checks all of them.
import-stock-shown = These are { $count } of { $total } differences.
import-stock-on-hand = On hand
import-stock-numbers = { $now } now, { $file } in the file
import-stock-counted = Gets the number of the file
import-stock-shipped = Was shipped, moved, written off or counted lower, so it needs your confirmation
import-stock-changed = Changed since the upload. Count it again, or upload a current file
import-stock-elsewhere = Has units at another location
import-stock-refused = Not set: { $reason }
import-stock-line = { $sku } at { $location }: { $numbers }. { $effect }.
import-stock-more = And { $count } more.
import-stock-held = { $count ->
    [one] { $count } number of the file was not set
   *[other] { $count } numbers of the file were not set
 }
import-stock-others-set = Any other numbers are set.
import-stock-question = An older file still includes the units that have left the shelf since, and the shop would sell them again. Overwrite only if the file is newer than the last shipment, transfer, write-off and count.
import-stock-overwrite = { $count ->
    [one] The file is newer: overwrite { $count } number
   *[other] The file is newer: overwrite { $count } numbers
 }
import-stock-keep = Keep my inventory
import-mistakes = Errors
import-products-with-these-rows = Products with these rows stay as they are.
import-correct-file-first = Correct the file first, or import the others now.
import-these-are-first-200 = These are the first 200 errors.
import-row = Row
import-what-shoppers-would-lose = What customers would lose
import-what-shoppers-lost = What customers lost
import-change = Change
import-good-to-know = Good to know
import-some-remarks = { $count } of { $remarks_total }
import-remark = Note
import-another-file = Another file
import-choose-file = Choose a file
import-products-of-shopify-woocommerce = Products of Shopify, WooCommerce, Etsy, Square, PrestaShop, Magento or Google, or your own spreadsheet (CSV, xlsx or ods, at most 15 MB)
import-you-see-what-would = You see what would change before you import it.
import-file-of-is-then = The file of { $owner } is then gone.
import-pictures = Images
import-copied = Copied
import-waiting = Pending
import-failed = Failed
import-imported-products-show-pictures = Imported products show the images of the old shop. Copy them here before you close it.
import-copy-pictures-into-this = Copy the images into this shop
import-picture = Image

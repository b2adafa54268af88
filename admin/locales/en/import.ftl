## What shoppers lose

import-loss-variant = The variant is deleted
import-loss-picture = A picture is deleted
import-loss-hidden = The product goes off sale
import-loss-sold_out = On sale, but the file has no units
import-loss-free = On sale for nothing
import-loss-unlimited = Sells without a limit

## import.html

import-import-products = Import products
import-column = Column
import-examples = Examples
import-meaning = Meaning
import-not-used = Not used
import-former-price = Former price
import-units-in-stock = Units in stock
import-brand = Brand
import-barcode = Barcode
import-weight-in-grams = Weight in grams
import-weight-in-kilograms = Weight in kilograms
import-address-of-picture = Address of a picture
import-colour = Colour
import-size = Size
import-name-of-option = Name of an option
import-value-of-option = Value of an option
import-name-of-second-option = Name of a second option
import-value-of-second-option = Value of a second option
import-address-of-product = Address of the product
import-tax-category = Tax category
import-active-draft-or-archived = Active, draft or archived
import-show-changes = Show the changes
import-cancel = Cancel
import-uploaded = { $owner } uploaded { $file }.
import-owner-uploaded-source = { $owner } uploaded { $file }, { $source }.
import-you-uploaded-source = You uploaded { $file }, { $source }.
import-you-uploaded = You uploaded { $file }.
import-large-file-needs-minute = A large file needs a minute.
import-shop-reads-file = The shop reads the file.
import-shop-changes-products = The shop changes the products.
import-look-again = Look again
import-what-do-columns-mean = What do the columns mean?
import-shop-cannot-read-this = The shop cannot read this file
import-import-ended-early = The import ended early
import-your-products = Your products are as they were. Choose the corrected file below.
import-this-file-would-change = This file would change your shop
import-import-is-done = The import is done
import-this-file = this file
import-this-is = This is { $source }.
import-new = New
import-changed = Changed
import-unchanged = Unchanged
import-rows-with-mistakes = Rows with mistakes
import-go-off-sale = Go off sale
import-on-sale-without-stock = On sale without stock
import-sold-without-counted-stock = Sold without counted stock
import-deleted-variants-and-pictures = Deleted variants and pictures
import-your-old-shop-does = { $uncounted ->
    [one] Your old shop does not count the stock of { $uncounted } variant, or sells it without shipping. Here, too, shoppers can buy it. On the page of a product, you can choose another kind, or limit the number. Downloads need their file on the page Stock.
   *[other] Your old shop does not count the stock of { $uncounted } variants, or sells them without shipping. Here, too, shoppers can buy them. On the page of a product, you can choose another kind, or limit the number. Downloads need their file on the page Stock.
 }
import-shop-does-not-use = The shop does not use these columns: { $unknown_columns }
import-you-may-not-change = You may not change products and their prices. Ask a colleague to open this page, and to import the file.
import-no-product-can-be = No product can be imported. Correct the mistakes below in your file, and upload it again.
import-your-shop-has-all = Your shop has all of this already, so there is nothing to import.
import-currency-of-prices = Currency of the prices
import-sell-variants-without-limit = { $kept_counted ->
    [one] Sell { $kept_counted } variant without a limit. The file does not count them, and your shop does. Otherwise they stay counted
   *[other] Sell { $kept_counted } variants without a limit. The file does not count them, and your shop does. Otherwise they stay counted
 }
import-count-of-colleague = { $products ->
    [one] Import { $products } product from the file of { $owner }
   *[other] Import { $products } products from the file of { $owner }
 }
import-stock-of-colleague = Continue to the stock from the file of { $owner }
import-of-colleague = Import from the file of { $owner }
import-count = { $products ->
    [one] Import { $products } product
   *[other] Import { $products } products
 }
import-continue-to-stock = Continue to the stock
import-import = Import
import-change-what-columns-mean = Change what the columns mean
import-file-has-stock = { $stock_counts ->
    [one] The file has the stock of { $stock_counts } SKU. After the import, you can set it at one location.
   *[other] The file has the stock of { $stock_counts } SKUs. After the import, you can set it at one location.
 }
import-location = Location
import-small-letters-digits = Small letters, digits and hyphens, such as eu-1
import-set-stock-of-skus = { $stock_counts ->
    [one] Set the stock of { $stock_counts } SKU
   *[other] Set the stock of { $stock_counts } SKUs
 }
import-numbers-in-file-replace = The numbers in the file count as what is on the shelf, once for each import. If the file has several locations, each gets its own units. Parcels that left after the export are missing in the file, so set the stock before you ship these products from here.
import-mistakes = Mistakes
import-products-with-these-rows = Products with these rows stay as they are.
import-correct-file-first = Correct the file first, or import the others now.
import-these-are-first-200 = These are the first 200 mistakes.
import-row = Row
import-what-shoppers-would-lose = What shoppers would lose
import-what-shoppers-lost = What shoppers lost
import-change = Change
import-good-to-know = Good to know
import-some-remarks = { $count } of { $remarks_total }
import-remark = Remark
import-another-file = Another file
import-choose-file = Choose a file
import-products-of-shopify-woocommerce = Products of Shopify, WooCommerce, Etsy, Square, PrestaShop, Magento or Google, or a table of your own (CSV, xlsx or ods, at most 15 MB)
import-you-see-what-would = You see what would change before you import it.
import-file-of-is-then = The file of { $owner } is then gone.
import-pictures = Pictures
import-copied = Copied
import-waiting = Waiting
import-failed = Failed
import-imported-products-show-pictures = Imported products show the pictures of the old shop. Copy them here before you close it.
import-copy-pictures-into-this = Copy the pictures into this shop
import-picture = Picture

## States of a product

state-published = Published
state-scheduled = Scheduled
state-draft = Draft
state-archived = Archived

## Where units come from

supply-counted = In stock
supply-on_order = Made or ordered after the sale
supply-download = Download
supply-licence_key = Licence key from a list
supply-gift_card = Gift card

## Several pages

product-picture-undescribed = Picture { $number } without a description

## product.html

product-product-is-saved-but = The product is saved, but the shop could not save its stock. Enter the units again below.
product-pictures = Pictures
product-first-one-is-cover = The first one is the cover.
product-description-of-picture = Description of picture { $number }
product-describe-it = Describe it
product-keep = Keep
product-move-picture-forward = Move picture { $number } forward
product-add-pictures = Add pictures
product-texts = Texts
product-this-is-html-you = This is HTML. You can also write plain text: an empty line begins a paragraph, “## ” a heading, and “- ” an item of a list.
product-missing = missing
product-address-in-shop = Address in the shop
product-publishing = Publishing
product-published = Published
product-on-date = On a date
product-draft = Draft
product-archived = Archived
product-publish-at = Publish at ({ $zone })
product-organisation = Organisation
product-none = None
product-vendor = Vendor
product-tags-one-in-each = Tags, one in each line
product-tax-category = Tax category
product-made-to-measure-no = Made to measure: no right to withdraw
product-variants = Variants
product-options = Options
product-option = Option { $number }
product-size = Size
product-colour = Colour
product-material = Material
product-variant = Variant
product-price-column = Price, { $own }
product-before-column = Before, { $own }
product-weight-g = Weight, g
product-supply = Supply
product-in-advance = In advance
product-option-of = { $options } of { $sku }
product-new-option-of = New option of { $sku }
product-new-option = New option
product-own-price-of = { $title }, price in { $of }
product-before = Before
product-earlier-price-in = { $title }, earlier price in { $of }
product-price-of = { $title }, price in { $currency }
product-weight-in-grams = { $title }, weight in grams
product-supply-of = { $title }, supply
product-most-units-sold-before = { $title }, most units sold before the shop has them
product-no-limit = no limit
product-option-of-new = { $options } of a new variant
product-new-option-of-new = New option of a new variant
product-new-variant = New variant
product-sku-of-new-variant = SKU of a new variant
product-new-sku = New SKU
product-units-of-new-variant = Units of a new variant
product-price-of-new-variant = Price of a new variant
product-backorder-days-of = Backorder days: { $title }
product-backorder-days-help = “Backorder days” are the working days until such units are ready.
product-no-shipping-of = No shipping: { $title }
product-in-advance-is-largest = “In advance” is the largest number of units that the shop sells before it has them. Goods in stock and licence keys have none.
product-stock-is-not-available = The stock is not available now.
product-load-it-again = Load it again
product-many-variants = Many variants
product-make-all-variants = Make all variants at once
product-options-and-their-values = Options and their values, one option in each line
product-options-example = Size: S, M, L&#10;Colour: Blue, Sand
product-skus-begin-with = SKUs begin with
product-price-of-each = Price of each, { $own }
product-units-of-each = Units of each
product-make-variants = Make the variants
product-variants-that-you-have = The variants that you have keep their SKU, price and stock. Save your other changes first.
product-created-product = <b>{ $by }</b> created the product

## product_new.html

product-empty-line-begins-paragraph = An empty line begins a paragraph, “## ” a heading, and “- ” an item of a list.
product-sku-names-product = The SKU names the product in your stock. It cannot change later.
product-units-on-hand = Units on hand
product-it-has-several-variants = It has several variants, such as sizes or colours
product-each-combination-becomes-variant = Each combination becomes a variant with this price and these units. Its SKU begins with the one above, such as DRESS-S-BLUE.
product-create-draft = Create a draft
product-add-pictures-on-next = Add pictures on the next page, and publish it when it is ready.

## product_table.html

product-prices-and-stock = Prices and stock
product-filter-products = Filter products
product-title-or-sku = Title or SKU
product-all-states = All states
product-scheduled = Scheduled
product-state-of = { $title }, state
product-no-product-fits = No product fits.
product-show-all-products = Show all products

## products.html

product-import = Import
product-edit-as-table = Edit as a table
product-select = Select { $title }
product-your-products-appear-here = Your products appear here.
product-selected-products = Selected products
product-selected = selected
product-tags-example = new, sale
product-add-tags = Add tags
product-publish = Publish
product-archive = Archive
product-clear = Clear

## categories.html

categories-path = Path
categories-position = Position
categories-new-path-such = A new path, such as Garden &gt; Lighting, moves the products and the categories below. It also changes the address in the shop, and discounts for the category need the new one.
categories-name = Name, { $language }
categories-names = Names
categories-categories-appear-here-when = Categories appear here when products have them.
categories-add-category = Add a category
categories-path-example = Home &gt; Lighting

## reviews.html

reviews-to-publish = To publish
reviews-rejected = Rejected
reviews-review = Review
reviews-of-5-stars = { $stars } of 5 stars
reviews-bought-it = bought it
reviews-picture-of-review = Picture { $number } of the review
reviews-reader-reported-it = A reader reported it: { $reason }
reviews-your-public-answer = Your public answer
reviews-reject = Reject
reviews-no-review-waits = No review waits for you.
reviews-no-reviews = No reviews.

# Redirects, and what search engines show of a product.

redirects = Redirects
logged-redirect = redirect
redirects-add = Add a redirect
redirects-from = Old URL
redirects-to = Redirect to
redirects-from-example = /blog/spring-sale
redirects-to-example = /products/desk-lamp
redirects-help = A redirect applies only while the old URL has no page. It leads to a page of this shop.
redirects-import = Import redirects
redirects-file = File
redirects-import-help = Upload Shopify's export of URL redirects, or a table with the columns “Redirect from” and “Redirect to”. Its targets replace those of the same old URLs.
redirects-large-file = The file has more than 15 MiB. Split it, and upload each part.
redirects-imported = New: { $new }. Changed: { $changed }. Unchanged: { $unchanged }.
redirects-failed = Rows that were left out: { $count }. Correct them, and upload the file again. This page lists up to 200.
redirects-row = Row { $row }
redirects-search = Search URLs
redirects-target-of = Target of { $url }
redirects-delete = Delete the redirect from { $url }
redirects-none = No redirects found. A product import adds those of the old shop's products.
redirects-new = New or changed redirects
seo = Search engine listing
seo-help = Without these, search engines get the title, the price and the beginning of the description. They show about 60 and 160 characters.
field-seo_title = SEO title
field-seo_description = SEO description

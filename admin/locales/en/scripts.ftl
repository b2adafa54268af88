## admin.js

script-failed = Something went wrong
script-try-again = Please try again in a few seconds.
script-keep-yours = Save again to keep yours.
script-no-answer = The dashboard is not responding
script-check-connection = Your changes are still here. Check the connection, and try again.

## editor.js, product.js and content.js

script-format = Format
script-heading = Heading
script-text = Text
script-bold = Bold
script-list = List
script-numbers = Numbered list
script-link = Link
script-link-address = Link URL
script-link-example = https://... and Enter
script-done = Done
script-upload-image = Upload an image
script-not-taken = The upload failed. Try again.
script-upload-later = The shop is not responding. Open this page again to continue.
script-uploaded = The images are uploaded. You see them after you save.

## discount.js

script-no-product = No products found.

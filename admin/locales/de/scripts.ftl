## admin.js

script-failed = Das hat nicht geklappt
script-try-again = Bitte versuchen Sie es in ein paar Sekunden noch einmal.
script-keep-yours = Speichern Sie erneut, um Ihre Fassung zu behalten.
script-no-answer = Das Dashboard antwortet nicht
script-check-connection = Ihre Änderungen sind noch da. Prüfen Sie die Verbindung und versuchen Sie es noch einmal.

## editor.js, product.js and content.js

script-format = Format
script-heading = Überschrift
script-text = Text
script-bold = Fett
script-list = Liste
script-numbers = Nummern
script-link = Link
script-link-address = Adresse des Links
script-link-example = https://… und Eingabetaste
script-done = Fertig
script-upload-image = Bild hochladen
script-not-taken = Der Shop hat es nicht angenommen. Versuchen Sie es noch einmal.
script-upload-later = Der Shop antwortet nicht. Öffnen Sie diese Seite erneut, um fortzufahren.
script-uploaded = Die Bilder sind hochgeladen. Sie sehen sie nach dem Speichern.

## discount.js

script-no-product = Kein Produkt passt.

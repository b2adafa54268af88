## What shoppers lose

import-loss-variant = Die Variante wird gelöscht
import-loss-picture = Ein Bild wird gelöscht
import-loss-hidden = Das Produkt wird nicht mehr angeboten
import-loss-sold_out = Wird angeboten, hat in der Datei aber keinen Bestand
import-loss-free = Wird kostenlos angeboten
import-loss-unlimited = Wird ohne Grenze verkauft

## import.html

import-import-products = Produkte importieren
import-column = Spalte
import-examples = Beispiele
import-meaning = Bedeutung
import-not-used = Nicht verwenden
import-former-price = Streichpreis
import-units-in-stock = Lagerbestand
import-brand = Marke
import-barcode = Barcode
import-weight-in-grams = Gewicht in Gramm
import-weight-in-kilograms = Gewicht in Kilogramm
import-address-of-picture = Adresse eines Bildes
import-colour = Farbe
import-size = Größe
import-name-of-option = Name einer Option
import-value-of-option = Wert einer Option
import-name-of-second-option = Name einer zweiten Option
import-value-of-second-option = Wert einer zweiten Option
import-address-of-product = Adresse des Produkts
import-tax-category = Steuerklasse
import-active-draft-or-archived = Aktiv, Entwurf oder archiviert
import-show-changes = Änderungen anzeigen
import-cancel = Abbrechen
import-uploaded = { $owner } hat { $file } hochgeladen.
import-owner-uploaded-source = { $owner } hat { $file } hochgeladen. Das ist { $source }.
import-you-uploaded-source = Sie haben { $file } hochgeladen. Das ist { $source }.
import-you-uploaded = Sie haben { $file } hochgeladen.
import-large-file-needs-minute = Eine große Datei braucht eine Minute.
import-shop-reads-file = Der Shop liest die Datei.
import-shop-changes-products = Der Shop ändert die Produkte.
import-look-again = Aktualisieren
import-what-do-columns-mean = Was bedeuten die Spalten?
import-shop-cannot-read-this = Der Shop kann diese Datei nicht lesen
import-import-ended-early = Der Import wurde vorzeitig beendet
import-your-products = Ihre Produkte sind unverändert. Wählen Sie unten die korrigierte Datei.
import-this-file-would-change = Diese Datei würde Ihren Shop ändern
import-import-is-done = Der Import ist abgeschlossen
import-this-file = diese Datei
import-this-is = Das ist { $source }.
import-new = Neu
import-changed = Geändert
import-unchanged = Unverändert
import-rows-with-mistakes = Zeilen mit Fehlern
import-go-off-sale = Nicht mehr angeboten
import-on-sale-without-stock = Angeboten ohne Bestand
import-sold-without-counted-stock = Ohne Bestandsführung
import-deleted-variants-and-pictures = Gelöschte Varianten und Bilder
import-your-old-shop-does = { $uncounted ->
    [one] Ihr alter Shop führt für { $uncounted } Variante keinen Bestand oder verkauft sie ohne Versand. Auch hier können Kunden sie kaufen. Auf der Seite eines Produkts können Sie eine andere Art wählen oder die Menge begrenzen. Downloads brauchen ihre Datei auf der Seite Lager.
   *[other] Ihr alter Shop führt für { $uncounted } Varianten keinen Bestand oder verkauft sie ohne Versand. Auch hier können Kunden sie kaufen. Auf der Seite eines Produkts können Sie eine andere Art wählen oder die Menge begrenzen. Downloads brauchen ihre Datei auf der Seite Lager.
 }
import-encoding = Der Shop hat diese Datei als { $encoding } gelesen.
import-sample = Wenn „{ $sample }“ falsche Buchstaben enthält, speichern Sie die Datei als UTF-8 und laden Sie sie erneut hoch.
import-shop-does-not-use = Diese Spalten verwendet der Shop nicht: { $unknown_columns }
import-you-may-not-change = Sie dürfen Produkte und ihre Preise nicht ändern. Bitten Sie jemanden aus dem Team, diese Seite zu öffnen und die Datei zu importieren.
import-no-product-can-be = Kein Produkt lässt sich importieren. Korrigieren Sie die Fehler unten in Ihrer Datei und laden Sie sie erneut hoch.
import-your-shop-has-all = Ihr Shop hat das alles schon, es gibt also nichts zu importieren.
import-currency-of-prices = Währung der Preise
import-sell-variants-without-limit = { $kept_counted ->
    [one] { $kept_counted } Variante unbegrenzt verkaufen. Die Datei führt für sie keinen Bestand, Ihr Shop schon. Andernfalls bleibt es bei der Bestandsführung
   *[other] { $kept_counted } Varianten unbegrenzt verkaufen. Die Datei führt für sie keinen Bestand, Ihr Shop schon. Andernfalls bleibt es bei der Bestandsführung
 }
import-count-of-colleague = { $products ->
    [one] { $products } Produkt aus der Datei von { $owner } importieren
   *[other] { $products } Produkte aus der Datei von { $owner } importieren
 }
import-stock-of-colleague = Weiter zum Bestand aus der Datei von { $owner }
import-of-colleague = Aus der Datei von { $owner } importieren
import-count = { $products ->
    [one] { $products } Produkt importieren
   *[other] { $products } Produkte importieren
 }
import-continue-to-stock = Weiter zum Bestand
import-import = Importieren
import-change-what-columns-mean = Bedeutung der Spalten ändern
import-file-has-stock = { $stock_counts ->
    [one] Die Datei enthält den Bestand von { $stock_counts } SKU. Nach dem Import können Sie ihn für einen Lagerort übernehmen.
   *[other] Die Datei enthält den Bestand von { $stock_counts } SKUs. Nach dem Import können Sie ihn für einen Lagerort übernehmen.
 }
import-location = Lagerort
import-small-letters-digits = Kleinbuchstaben, Ziffern und Bindestriche, etwa lager-1
import-set-stock-of-skus = { $stock_counts ->
    [one] Bestand von { $stock_counts } SKU übernehmen
   *[other] Bestand von { $stock_counts } SKUs übernehmen
 }
import-numbers-in-file-replace = Die Zahlen der Datei gelten als Bestand im Regal. Hat die Datei mehrere Lagerorte, erhält jeder seine eigene Ware.
import-stock-differences = Wo die Datei von Ihrem Bestand abweicht
import-stock-compared = Diese Liste umfasst die ersten { $count } SKUs. Beim Übernehmen werden alle geprüft.
import-stock-shown = Dies sind { $count } von { $total } Abweichungen.
import-stock-on-hand = Im Regal
import-stock-numbers = jetzt { $now }, in der Datei { $file }
import-stock-counted = Erhält die Zahl der Datei
import-stock-shipped = Wurde schon versandt, umgelagert, abgeschrieben oder niedriger gezählt und braucht Ihre Bestätigung
import-stock-changed = Seit dem Hochladen geändert. Zählen Sie neu, oder laden Sie eine aktuelle Datei hoch
import-stock-elsewhere = Hat Ware an einem anderen Lagerort
import-stock-refused = Nicht übernommen: { $reason }
import-stock-line = { $sku } in { $location }: { $numbers }. { $effect }.
import-stock-more = Und { $count } weitere.
import-stock-held = { $count ->
    [one] { $count } Zahl der Datei wurde nicht übernommen
   *[other] { $count } Zahlen der Datei wurden nicht übernommen
 }
import-stock-others-set = Alle übrigen Zahlen sind übernommen.
import-stock-question = Eine ältere Datei enthält noch die Ware, die das Regal seitdem verlassen hat, und der Shop würde sie erneut verkaufen. Überschreiben Sie nur, wenn die Datei neuer ist als der letzte Versand, die letzte Umlagerung, Abschreibung und Zählung.
import-stock-overwrite = { $count ->
    [one] Die Datei ist neuer: { $count } Zahl überschreiben
   *[other] Die Datei ist neuer: { $count } Zahlen überschreiben
 }
import-stock-keep = Meinen Bestand behalten
import-mistakes = Fehler
import-products-with-these-rows = Produkte mit diesen Zeilen bleiben unverändert.
import-correct-file-first = Korrigieren Sie zuerst die Datei, oder importieren Sie jetzt die übrigen.
import-these-are-first-200 = Das sind die ersten 200 Fehler.
import-row = Zeile
import-what-shoppers-would-lose = Was für Kunden wegfallen würde
import-what-shoppers-lost = Was für Kunden weggefallen ist
import-change = Änderung
import-good-to-know = Gut zu wissen
import-some-remarks = { $count } von { $remarks_total }
import-remark = Hinweis
import-another-file = Andere Datei
import-choose-file = Datei wählen
import-products-of-shopify-woocommerce = Produkte aus Shopify, WooCommerce, Etsy, Square, PrestaShop, Magento oder Google, oder eine eigene Tabelle (CSV, xlsx oder ods, höchstens 15 MB)
import-you-see-what-would = Vor dem Import sehen Sie, was sich ändern würde.
import-file-of-is-then = Die Datei von { $owner } wird dabei verworfen.
import-pictures = Bilder
import-copied = Kopiert
import-waiting = Wartend
import-failed = Fehlgeschlagen
import-imported-products-show-pictures = Importierte Produkte zeigen die Bilder des alten Shops. Kopieren Sie sie hierher, bevor Sie ihn schließen.
import-copy-pictures-into-this = Bilder in diesen Shop kopieren
import-picture = Bild

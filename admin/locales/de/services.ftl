## Titles of problems

service-not-allowed = Nicht erlaubt
service-permission-is-missing = Eine Berechtigung fehlt
service-there-is-no-such-thing = Das gibt es nicht
service-cart-is-empty = Der Warenkorb ist leer
service-sku-is-not-known = Die SKU ist unbekannt
service-stock-location-is-not-known = Der Lagerort ist unbekannt
service-there-is-not-enough-stock = Der Bestand reicht nicht
service-price-has-changed = Ein Preis hat sich geändert
service-cart-has-more-than-one = Der Warenkorb hat mehr als eine Währung
service-stock-has-changed-since-it = Der Bestand hat sich seit der Zählung geändert
service-state-of-order-does-not = Der Status der Bestellung lässt das nicht zu
service-payment-was-declined = Die Zahlung wurde abgelehnt
service-too-many-requests = Zu viele Anfragen
service-many-shoppers-are-checking-out = Gerade kaufen sehr viele Kunden
service-something-went-wrong-here = Hier ist etwas schiefgegangen

## Questions after a reason

service-did-you-mean-name = Meinten Sie { $name }?
service-did-you-mean-names-or = Meinten Sie { $names } oder { $last }?

## Numbers, codes and names

service-is-not-number-write-it = „{ $text }“ ist keine Zahl; schreiben Sie etwa 1234,50
service-can-mean-thousands-or-decimal = „{ $text }“ kann { $thousands } oder { $decimal } bedeuten; schreiben Sie { $first } oder { $second }
service-is-not-whole-number = „{ $text }“ ist keine ganze Zahl
service-has-more-than-most-decimal = „{ $text }“ hat mehr als { $most } Nachkommastellen
service-is-too-large = „{ $text }“ ist zu groß
service-lost-digits-in-spreadsheet-format = „{ $text }“ hat in einer Tabellenkalkulation Ziffern verloren; formatieren Sie die Spalte als Zahl und speichern Sie erneut
service-lost-digits-in-spreadsheet-format-column = { $text } hat in einer Tabellenkalkulation Ziffern verloren; formatieren Sie die Spalte als Text und geben Sie sie neu ein
service-is-not-in-currency = „{ $text }“ ist kein Betrag in { $currency }
service-is-not-country = „{ $text }“ ist kein Land.
service-is-not-language = „{ $text }“ ist keine Sprache.
service-is-not-currency-code-such = „{ $text }“ ist kein Währungskürzel wie EUR oder USD.
service-is-not-region-of-country = „{ $text }“ ist keine Region von { $country }.
service-is-no-time-zone-use = „{ $text }“ ist keine Zeitzone; verwenden Sie einen Namen wie Europe/Berlin
service-email-address-such-as-ada = geben Sie eine E-Mail-Adresse wie ada@example.org an
service-phone-number-with-its-country = geben Sie eine Telefonnummer mit Ländervorwahl an, etwa +49 30 123456
service-sku-has-at-most-most = eine SKU hat höchstens { $most } Bytes, diese hat { $count }
service-sku-must-not-contain-sign = eine SKU darf { $sign } nicht enthalten; verwenden Sie druckbare Zeichen außer / ? # % und keine Leerzeichen am Rand
service-quantity-must-be-whole-number = eine Stückzahl ist eine ganze Zahl ab 1
service-quantity-must-be-at-most = die Stückzahl darf höchstens { $most } sein
service-amount-is-too-large = der Betrag ist zu hoch
service-must-not-be-empty = darf nicht leer sein
service-at-most-most-characters = höchstens { $most } Zeichen
service-use-1-to-most = verwenden Sie einen Wert von 1 bis { $most }
service-use-at-most-most = höchstens { $most } sind möglich
service-use-1-to-most-characters = verwenden Sie 1 bis { $most } Zeichen
service-use-at-most-most-characters = verwenden Sie höchstens { $most } Zeichen
service-use-1-to-most-characters-on = verwenden Sie 1 bis { $most } Zeichen in einer Zeile
service-write-1-to-most-characters = schreiben Sie 1 bis { $most } Zeichen
service-write-at-most-most-characters = schreiben Sie höchstens { $most } Zeichen
service-name-at-least-one = geben Sie mindestens einen Eintrag an

## The shop as a whole

service-someone-changed-object-after-you = jemand hat das inzwischen geändert; prüfen Sie den neuen Stand und wiederholen Sie Ihre Änderung
service-service-did-not-answer-in = der Shop hat nicht rechtzeitig geantwortet; prüfen Sie das Ergebnis, bevor Sie eine Änderung wiederholen
service-accounts-are-not-available-now = die Konten sind gerade nicht verfügbar; versuchen Sie es in ein paar Sekunden noch einmal
service-sign-in-or-send-valid = melden Sie sich an
service-page-of-another-site-sent = eine fremde Website hat diese Anfrage geschickt
service-inventory-does-not-answer-try = die Bestandsführung antwortet nicht; versuchen Sie es noch einmal
service-shop-cannot-read-orders-now = der Shop kann Bestellungen gerade nicht lesen; versuchen Sie es in ein paar Sekunden noch einmal

## Orders

service-there-is-no-such-order = diese Bestellung gibt es nicht, oder sie liegt im Archiv. Archivierte Bestellungen lassen sich nicht ändern
service-someone-changed-order-after-you = jemand hat die Bestellung inzwischen geändert; laden Sie sie neu und wiederholen Sie Ihre Änderung
service-command-names-count-units-of = Sie haben { $count } Stück von { $sku } angegeben, möglich sind nur { $most }
service-order-has-at-most-most = eine Bestellung hat höchstens { $most } Tags; entfernen Sie zuerst einen
service-order-has-at-most-most-lines = eine Bestellung hat höchstens { $most } Positionen
service-payment-of-this-order-has = die Zahlung dieser Bestellung ist fehlgeschlagen, daher darf die Ware nicht versendet werden; bitten Sie den Kunden um Zahlung und erfassen Sie diese, versuchen Sie die Zahlung erneut, oder stornieren Sie die Bestellung
service-order-has-no-parcel-number = die Bestellung hat kein Paket { $number }
service-order-has-no-return-number = die Bestellung hat keine Retoure { $number }
service-which-part = diese Bestellung enthält Ware von Verkäufern; öffnen Sie sie, und wählen Sie die Artikel
service-not-your-sku = Sie haben keine SKU { $sku }; Ihre beginnen mit { $prefix }
service-seller-has-at-most = ein Verkäufer hat höchstens 500 Einträge einer Art; löschen Sie zuerst einen
service-order-has-no-line-of = die Bestellung enthält { $sku } nicht
service-order-has-no-such-refund = diese Erstattung gibt es in der Bestellung nicht
service-shopper-withdrew-from-contract-with = mit Retoure { $number } hat der Kunde den Vertrag widerrufen, was ein Shop nicht ablehnen kann
service-order-has-amount-left-to = es lassen sich nur noch { $amount } erstatten
service-say-how-much-money-came = geben Sie an, wie viel Geld eingegangen ist
service-use-amount-above-0 = verwenden Sie einen Betrag über 0
service-sku-is-named-twice-name = { $sku } kommt zweimal vor; geben Sie die Summe in einer Zeile an
service-enter-tracking-number = geben Sie die Sendungsnummer ein
service-choose-1-to-most-orders = wählen Sie 1 bis { $most } Bestellungen aus
service-shop-still-works-on-count = der Shop bearbeitet noch { $count } andere Bestellungen; versuchen Sie es in ein paar Minuten noch einmal
service-too-many-orders-fit-type = es gibt zu viele Treffer; geben Sie mehr Buchstaben ein oder wählen Sie einen Zeitraum
service-you-can-delete-only-notes = Sie können nur Ihre eigenen Notizen löschen
service-customer-has-authorised-card-payment = der Kunde hat eine Kartenzahlung autorisiert, und der Zahlungsanbieter antwortet nicht; versuchen Sie es gleich noch einmal
service-order-was-cancelled-before-it = die Bestellung wurde vor der Zahlung storniert und hat daher keine Rechnung
service-invoice-comes-when-order-is = die Rechnung entsteht, sobald die Bestellung bezahlt ist oder ihr erstes Paket versendet wird
service-document-gets-its-number-in = der Beleg erhält gleich seine Nummer; versuchen Sie es in ein paar Sekunden noch einmal
service-this-shop-does-not-sell = dieser Shop verkauft { $sku } nicht
service-shop-does-not-sell-sku = der Shop verkauft { $sku } nicht in dieser Währung
service-shop-has-no-market-with = der Shop hat keinen Markt mit dieser Währung
service-not-on-sale = wird nicht angeboten
service-nothing-was-bought-lower-quantities = es wurde nichts bestellt; verringern Sie die Stückzahl dieser Positionen oder entfernen Sie sie
service-no-order-has-this-number = keine Bestellung hat diese Nummer
service-use-code-such-as-de = verwenden Sie ein Kürzel wie DE
service-payment-provider-refused-reason = der Zahlungsanbieter hat abgelehnt: { $reason }
service-provider-voided-payment-or-never = der Anbieter hat die Zahlung aufgehoben oder nie erhalten

## Sales

service-use-month-such-as-2026 = geben Sie einen Monat wie 2026-12 an
service-shop-prints-another-month-now = der Shop erstellt gerade einen anderen Monat; versuchen Sie es in einer Minute noch einmal
service-choose-longer-parts-or-shorter = wählen Sie längere Abschnitte oder einen kürzeren Zeitraum
service-shop-cannot-read-so-many = der Shop kann gerade nicht so viele Verkäufe auswerten; wählen Sie einen kürzeren Zeitraum oder versuchen Sie es noch einmal

## Stock

service-location-would-be-new-location = { $location } wäre ein neuer Lagerort.
service-location-would-be-new-location-known = { $location } wäre ein neuer Lagerort. Bekannt sind { $known }
service-location-does-not-have-that = an diesem Lagerort sind nicht so viele Stück frei; geben Sie weniger an
service-units-were-sold-or-received = während Ihrer Zählung wurde Ware verkauft oder eingebucht; sehen Sie sich die neue Zahl an und zählen Sie erneut
service-units-were-sold-or-received-since = seit Sie die Zahl gesehen haben, wurde Ware verkauft oder eingebucht; laden Sie die Seite neu
service-inventory-does-not-know-this = für diese SKU gibt es noch keinen Bestand; buchen Sie zuerst Ware ein
service-inventory-does-not-know-this-location = diesen Lagerort gibt es nicht
service-inventory-refused-change-check-quantity = die Änderung wurde abgelehnt; prüfen Sie die Stückzahl
service-inventory-refused-this-number = diese Zahl wurde abgelehnt
service-coupons-and-gift-cards-have = Rabattcodes und Gutscheine haben eigene Seiten
service-send-1-to-most-keys = geben Sie 1 bis { $most } Schlüssel an
service-file-is-empty-choose-another = die Datei ist leer; wählen Sie eine andere
service-file-may-have-at-most = eine Datei darf höchstens { $most } MiB groß sein

## Discounts, markets, taxes and shipping

service-name-currency-of-amounts = geben Sie die Währung der Beträge an
service-use-language-tag-such-as = verwenden Sie ein Sprachkürzel wie de oder pt-BR
service-use-one-of-markets-countries = wählen Sie eines der Länder des Markts
service-use-1-to-most-days = verwenden Sie 1 bis { $most } Tage
service-add-rate-for-category-standard = geben Sie einen Steuersatz für die Klasse standard an
service-add-rate-price-0-is = geben Sie einen Preis an; 0 bedeutet Gratisversand
service-shoppers-from-everywhere-can-pick = abholen können Kunden von überall; entfernen Sie die Länder
service-use-0-to-99-days = verwenden Sie 0 bis 99 Tage, die kleinere Zahl zuerst
service-shop-has-at-most-most = ein Shop hat höchstens { $most } Rabatte ohne Code; vergeben Sie einen Code oder löschen Sie einen anderen Rabatt
service-no-product-on-sale-has = kein angebotenes Produkt hat die SKU „{ $name }“; prüfen Sie die Schreibweise
service-no-product-on-sale-has-tag = kein angebotenes Produkt hat den Tag „{ $name }“; prüfen Sie die Schreibweise
service-no-product-on-sale-has-category = kein angebotenes Produkt ist in der Kategorie „{ $name }“; prüfen Sie die Schreibweise

## Products and the shop's pages

service-another-product-has-same-sku = ein anderes Produkt hat dieselbe SKU oder Adresse
service-another-product-sells-this-sku = ein anderes Produkt hat schon diese SKU
service-another-product-has-handle-handle = ein anderes Produkt hat die Adresse { $handle }
service-another-product-has-this-handle = ein anderes Produkt hat schon diese Adresse
service-choose-handle-that-no-other = wählen Sie eine Adresse, die kein anderes Produkt hat
service-product-has-no-options-so = das Produkt hat keine Optionen, seine Varianten brauchen also keine Werte
service-use-one-value-for-each = geben Sie für jede Option einen Wert an: { $options }
service-product-has-most-pictures-delete = das Produkt hat schon { $most } Bilder; löschen Sie zuerst eines
service-product-has-at-most-most = ein Produkt hat höchstens { $most } Varianten
service-use-0-to-most-grams = verwenden Sie 0 bis { $most } Gramm
service-use-1-to-most-bytes = verwenden Sie 1 bis { $most } Bytes ohne „/“
service-use-1-to-most-bytes-on = verwenden Sie 1 bis { $most } Bytes in einer Zeile, etwa standard
service-use-1-to-most-characters-on-one = verwenden Sie 1 bis { $most } Zeichen in einer Zeile, etwa Wohnen > Beleuchtung
service-store-for-pictures-does-not = der Bildspeicher antwortet nicht; versuchen Sie es später noch einmal
service-shop-cannot-read-this-kind = der Shop kann dieses Bildformat nicht lesen; speichern Sie das Bild als JPEG, PNG oder WebP
service-picture-is-damaged-save-it = das Bild ist beschädigt; speichern Sie es erneut als JPEG, PNG oder WebP ({ $error })
service-write-word-word-or-word = schreiben Sie WORT, WORT oder WORT => WORT
service-name-at-least-two-words = nennen Sie mindestens zwei Wörter
service-use-https-or-path-that = verwenden Sie https://… oder einen Pfad, der mit / beginnt
service-use-color-such-as-17523f = verwenden Sie eine Farbe wie #17523f
service-use-1-to-most-codes = verwenden Sie 1 bis { $most } Kürzel aus zwei Buchstaben, etwa de
service-use-at-most-most-links = verwenden Sie höchstens { $most } Links
service-use-at-most-most-pages = verwenden Sie höchstens { $most } Seiten
service-use-at-most-most-blocks = verwenden Sie höchstens { $most } Blöcke
service-use-at-most-most-parts = verwenden Sie höchstens { $most } Teile
service-all-pages-together-have-at = alle Seiten zusammen dürfen höchstens 1 MiB groß sein
service-add = geben Sie einen Text ein
service-add-title-which-is-of = geben Sie einen Titel an; er ist der Text des Links
service-add-address-of-video = geben Sie die Adresse des Videos an
service-use-small-letters-digits-and = verwenden Sie für den Namen einer Seite Kleinbuchstaben, Ziffern und Bindestriche
service-page-needs-title-and = eine Seite braucht einen Titel und einen Text

## Imports

service-product-export-of-shopify-or = ein Produktexport von Shopify oder eine Produkttabelle
service-product-export-of-shop = ein Produktexport von { $shop }
service-inventory-export-of-shopify = ein Bestandsexport von Shopify
service-list-of-listings-of-etsy = eine Artikelliste von Etsy
service-list-of-products-of-prestashop = eine Produktliste von PrestaShop
service-item-library-of-square = eine Artikelbibliothek von Square
service-feed-for-google-merchant-center = ein Feed für das Google Merchant Center
service-colleague-has-uploaded-another-file = jemand aus dem Team hat eine andere Datei hochgeladen; laden Sie Ihre danach erneut hoch
service-shop-applies-another-file-now = der Shop importiert gerade eine andere Datei; versuchen Sie es später noch einmal
service-say-which-column-has-title = geben Sie an, welche Spalte den Titel, die SKU oder den Preis enthält
service-say-first-what-columns-of = geben Sie zuerst an, was die Spalten der Datei bedeuten
service-someone-changed-import-look-at = jemand hat den Import geändert; sehen Sie ihn sich erneut an
service-colleague-uploaded-this-file-look = jemand aus dem Team hat diese Datei hochgeladen; sehen Sie sie sich erneut an und bestätigen Sie den Import
service-this-is-no-product-export = das ist kein Produktexport, den der Shop kennt. Die Spalten sind: { $names }. Geben Sie an, welche den Titel, den Preis und die SKU enthalten
service-file-is-empty = die Datei ist leer
service-file-has-no-rows-below = die Datei hat unter den Spaltennamen keine Zeilen
service-workbook-is-too-large-save = die Arbeitsmappe ist zu groß; speichern Sie sie als CSV
service-this-is-workbook-of-old = das ist eine Arbeitsmappe eines alten Excel (.xls); speichern Sie sie als .xlsx oder CSV
service-this-zip-file-is-no = diese ZIP-Datei ist keine Arbeitsmappe; entpacken Sie sie zuerst
service-this-is-document-of-apple = das ist ein Dokument von Apple Numbers; exportieren Sie es als CSV oder xlsx
service-some-letters-are-in-another = einige Buchstaben sind anders kodiert als der Rest der Datei; geben Sie sie neu ein
service-cell-contains-other-rows-is = die Zelle enthält andere Zeilen; fehlt in Zeile { $number } ein Anführungszeichen?
service-row-has-totals-and-no = die Zeile enthält Summen und kein Produkt, daher wird sie übersprungen
service-shop-has-no-unlisted-products = der Shop kennt keine ungelisteten Produkte, daher wird dieses ein Entwurf
service-product-has-no-price-so = das Produkt hat keinen Preis, daher wird es ein Entwurf
service-is-unknown-use-active-draft = „{ $text }“ ist unbekannt; verwenden Sie active, draft oder archived
service-is-neither-true-nor-false = „{ $text }“ ist weder wahr noch falsch
service-is-no-weight-use-0 = „{ $text }“ ist kein Gewicht; verwenden Sie 0 bis { $most } Gramm, etwa 450 oder 0,45 kg
service-is-below-zero = { $text } ist negativ
service-units-are-too-many = { $text } Stück sind zu viele
service-shop-has-no-product-handle = der Shop hat kein Produkt { $handle }, und die Datei hat keinen Titel für ein neues; importieren Sie zuerst die Produkte
service-product-has-at-most-most-pictures = ein Produkt hat höchstens { $most } Bilder, die übrigen werden übersprungen
service-picture-address-is-left-out = das Bild „{ $address }“ wird übersprungen; seine Adresse muss mit https:// beginnen
service-product-has-count-variants-with = das Produkt hat { $count } Varianten mit verschiedenen Preisen; ergänzen Sie eine Spalte mit ihren SKUs oder Optionen
service-product-has-no-variant-with = das Produkt hat keine Variante mit dieser SKU; ergänzen Sie Spalten mit den Optionen einer neuen
service-row-number-describes-same-variant = Zeile { $number } beschreibt dieselbe Variante; geben Sie jeder eigene Optionen oder eine eigene SKU
service-variant-needs-value-for-option = eine Variante braucht einen Wert für „{ $option }“
service-sku-old-becomes-new-units = aus der SKU { $old } wird { $new }; der Bestand bleibt bei der alten
service-shop-cannot-store-sku-old = der Shop kann die SKU { $old } nicht speichern und vergibt { $new }. Die Suche findet beide
service-several-variants-have-sku-old = mehrere Varianten haben die SKU { $old }, daher erhält diese { $new }. Die Suche findet beide
service-product-owner-already-sells-sku = das Produkt „{ $owner }“ hat schon die SKU { $sku }; geben Sie jedem Produkt eigene SKUs
service-another-product-in-file-already = ein anderes Produkt in der Datei hat schon die SKU { $sku }; geben Sie jedem Produkt eigene SKUs
service-price-of-sku-now-was = Preis von { $sku }: { $now }, zuvor { $before }
service-other-shop-answers-with-status = der andere Shop antwortet mit dem Status { $status }

## Staff

service-name-has-1-to-most = ein Name hat 1 bis { $most } Zeichen in einer Zeile
service-colleague-has-this-address = jemand im Team hat schon diese Adresse
service-this-is-only-owner-who = das ist der einzige Inhaber, der sich anmelden kann; laden Sie zuerst einen weiteren ein
service-key-is-valid-for-1 = ein Schlüssel gilt 1 bis { $most } Tage
service-use-new-name-with-2 = verwenden Sie einen neuen Namen aus 2 bis 40 Kleinbuchstaben, Ziffern und Bindestrichen, etwa nachtschicht
service-choose-another-name = wählen Sie einen anderen Namen
service-colleagues-have-this-role-give = Teammitglieder haben diese Rolle; geben Sie ihnen zuerst eine andere
service-only-colleagues-can-save-views = pro Seite lassen sich höchstens { $most } Ansichten speichern; entfernen Sie zuerst eine

## Messages and webhooks

service-no-mail-server-accepts-this = kein Mailserver nimmt diese E-Mail-Adresse an
service-this-shop-sends-no-sms = dieser Shop versendet keine SMS; verwenden Sie eine E-Mail-Adresse
service-line-2-subject-has-only = Zeile 2: Ein Betreff hat nur eine Zeile
service-use-address-that-begins-with = verwenden Sie eine Adresse, die mit https:// beginnt
service-shop-has-at-most-most-webhooks = ein Shop hat höchstens { $most } Webhooks; löschen Sie zuerst einen
service-receiver-wants-no-more-events = Der Empfänger möchte keine Ereignisse mehr (Status 410).
service-receiver-has-accepted-no-event = Der Empfänger hat drei Tage lang kein Ereignis angenommen.

## Deliveries, and work on many orders

service-delivery-received = diese Lieferung wurde bereits eingebucht, und sie zählt nur einmal
service-delivery-cancelled = diese Lieferung wurde storniert; falls sie gekommen ist, buchen Sie einen Wareneingang
service-delivery-changed = diese Lieferung wurde geändert oder teilweise eingebucht; laden Sie die Seite neu
service-delivery-day = geben Sie einen Tag wie 2026-12-24 an
service-delivery-unknown = diese Lieferung gibt es nicht
service-delivery-digital = für digitale Waren gibt es keine Lieferungen; Dateien und Schlüssel fügen Sie auf der Seite der SKU hinzu
service-delivery-refused = der Wareneingang wurde abgelehnt, die Lieferung bleibt im Zulauf; laden Sie die Seite neu und prüfen Sie die Stückzahl
service-choose-order = wählen Sie eine Bestellung aus oder geben Sie eine Sendungsnummer ein

## Goods that are not counted, and what other shops export

service-gift-card-spent = mit einem Gutschein { $sku } wurde schon eine andere Bestellung bezahlt, daher lässt er sich nicht zurücknehmen; lassen Sie ihn aus, oder sperren Sie ihn und erstatten Sie einen Betrag
service-reserved-sku = so beginnen nur die SKUs von Rabattcodes und Gutscheinen; wählen Sie eine andere
service-no-credit-note = diese Ware wurde vor der Rechnung storniert und steht nicht darauf, daher gibt es keine Gutschrift
service-external-product = ein anderer Shop verkauft dieses Produkt, daher wird es ein Entwurf
service-hidden-product = der Shop kennt keine versteckten Produkte, daher wird dieses ein Entwurf
service-reduction-ends = im alten Shop endet die Ermäßigung am { $last }. Hier bleibt sie, bis Sie den Preis ändern
service-reduction-begins = die Ermäßigung beginnt am { $first }, daher übernimmt der Shop den regulären Preis. Legen Sie für diese Tage einen Rabatt an
service-currency-changes = der Preis wechselt die Währung: { $now }, zuvor { $before }
service-no-such-variant = das Produkt hat diese Variante nicht; importieren Sie zuerst die Produkte
service-units-left-out = der Bestand wird übersprungen, weil das Produkt mehrere Varianten hat; ergänzen Sie eine Spalte mit ihren SKUs
service-variation-off = die Variante ist deaktiviert, daher übernimmt der Shop ihren Preis nicht
service-shared-units = die Varianten teilen sich { $count } Stück, dieser Shop zählt aber jede einzeln. Tragen Sie ihren Bestand nach dem Import ein
service-failed-formula = { $error } ist eine Formel, die in der Tabelle fehlgeschlagen ist; tragen Sie den Wert ein

## The money of sellers

service-iban-looks-like = eine IBAN sieht aus wie DE89 3704 0044 0532 0130 00; vergleichen Sie sie mit dem Kontoauszug
service-iban-mistyped = diese IBAN hat einen Tippfehler; vergleichen Sie sie mit dem Kontoauszug
service-iban-abroad = verwenden Sie ein Konto in der EU, Island, Liechtenstein oder Norwegen
service-account-holder = geben Sie den Namen ein, auf den die Bank das Konto führt
service-iban-needs-email = der Verkäufer erhält eine Nachricht zu jeder neuen IBAN; tragen Sie daher zuerst seine E-Mail-Adresse ein
service-at-most-days = verwenden Sie höchstens { $most } Tage
service-no-stripe = dieser Shop nimmt keine Zahlungen über Stripe an; wählen Sie einen anderen Weg
service-payouts-stopped = die Auszahlungen sind angehalten, weil der Shop aus einer Sicherung wiederhergestellt wurde; vergleichen Sie sie mit der Bank und Stripe, und setzen Sie sie dann fort
service-stripe-reports-payout = Stripe meldet, was aus dieser Auszahlung wird; um sie zurückzuholen, machen Sie die Überweisung bei Stripe rückgängig
service-payout-earlier-state = eine Auszahlung kann nicht in einen früheren Status zurückkehren
service-own-account-first = tragen Sie zuerst das Bankkonto des Shops ein
service-nobody-payable = zurzeit kann kein Verkäufer Geld per Bankdatei erhalten; dafür braucht es Euro, deren Rückgabefrist abgelaufen ist, und eine gültige IBAN
service-file-has-failed = eine Auszahlung dieser Datei ist gescheitert, und die nächste Datei zahlt ihr Geld; die Bank darf diese Datei nicht mehr erhalten
service-nothing-in-currency = dieser Verkäufer hat in dieser Währung nichts verkauft
service-seller-owes-only = der Verkäufer schuldet nur { $amount }
service-no-money-from-order = dieser Verkäufer hat aus dieser Bestellung kein Geld in dieser Währung erhalten
service-only-can-be-charged = vom Anteil des Verkäufers an dieser Bestellung lassen sich nur { $amount } belasten
service-amount-above-zero = geben Sie einen Betrag über null ein, der nicht zu hoch ist
service-only-charge-names-order = nur eine Belastung nennt eine Bestellung
service-tell-seller-reason = nennen Sie dem Verkäufer den Grund
service-too-little-at-stripe = der Shop hat zu wenig Geld bei Stripe
service-stripe-restricted-account = Stripe hat das Konto des Verkäufers eingeschränkt
service-transfer-reversed = die Überweisung wurde bei Stripe rückgängig gemacht
service-document-needs-tax-number = dieser Beleg wird ausgestellt, sobald { $name } eine Steuernummer eingetragen hat

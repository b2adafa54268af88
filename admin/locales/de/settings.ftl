## A text in one language of the shop

settings-in-language = { $label }, { $language }

## Several pages

settings-all = alle

## Events of a webhook

event-order-placed = Bestellung aufgegeben
event-order-paid = Bestellung bezahlt
event-order-allocated = Lager gewählt
event-order-ready = Abholbereit
event-order-shipped = Paket versendet
event-parcel-tracked = Neue Sendungsnummer
event-order-delivered = Paket zugestellt
event-order-cancelled = Bestellung storniert
event-order-partly-cancelled = Bestellung teilweise storniert
event-return-requested = Retoure angemeldet
event-return-declined = Retoure abgelehnt
event-order-returned = Ware zurückgenommen
event-order-refunded = Erstattung
event-order-updated = Bestellung bearbeitet
event-test = Test

## The log of changes

log-create-product = hat <a href="{ $link }">ein Produkt</a> angelegt
log-change-product = hat <a href="{ $link }">ein Produkt</a> geändert
log-delete-product = hat <a href="{ $link }">ein Produkt</a> gelöscht
log-import = hat Produkte importiert
log-create = hat { $kind } { $id } angelegt
log-change = hat { $kind } { $id } geändert
log-delete = hat { $kind } { $id } gelöscht

## settings.html

settings-business = Unternehmen
settings-markets = Märkte
settings-taxes = Steuern
settings-shipping = Versand
settings-staff = Team
settings-messages = Nachrichten
settings-webhooks = Webhooks

## shop.html

settings-name-and-look = Name und Aussehen
settings-name-of-shop = Name des Shops
settings-colour = Farbe
settings-address-of-logo = Adresse des Logos
settings-languages = Sprachen
settings-headline-in = Überschrift, { $language }
settings-text-below-it = Text darunter
settings-own-currency = Währung des Produkts
settings-images = Logo, Symbol und Banner
settings-logo-hint = Auf Seiten, E-Mails und Rechnungen. Ein transparentes PNG sollte auf hellem und dunklem Grund lesbar sein.
settings-icon = Symbol
settings-icon-hint = In Browser-Tabs und auf Startbildschirmen. Quadratisch, mindestens 512 Pixel.
settings-banner = Banner
settings-banner-hint = Neben der Überschrift der Startseite. Es wird nicht zugeschnitten, und Querformat passt am besten.
settings-option-names = Übersetzungen von Optionen
settings-option-names-hint = Übersetzen Sie Namen und Werte von Produktoptionen. Die üblichen deutschen sind eingebaut.
settings-option-or-value = Name oder Wert der Option

settings-none = Keine
settings-text = Text

## front_end.html

settings-front-end = Frontend
settings-origins = Erlaubte Origins
settings-front-end-origins = Origins Ihrer eigenen Frontends, einer je Zeile
settings-front-end-origins-explained = Zum Beispiel https://www.shop.example. Ihre Seiten können Warenkorb und Kasse nutzen, und Kunden können nach der Zahlung dorthin zurückkehren.
settings-script-origins = Origins von Skripten, einer je Zeile
settings-script-origins-explained = Von hier kann Ihr Theme Skripte laden, etwa für Statistik oder Chat. Nennen Sie nur solche, denen Sie vertrauen: Ein Skript kann im Namen des Kunden handeln. Kasse, Anmeldung und Konto laden sie nie. Ein Tracker braucht meist eine Einwilligung.
settings-front-end-key = Serverschlüssel
settings-front-end-key-explained = Mit diesem Schlüssel gibt der Server Ihres Frontends die IP-Adresse jedes Kunden weiter, damit nicht alle ein Limit teilen. Ein neuer Schlüssel beendet den bisherigen sofort.
settings-front-end-key-create = Neuen Schlüssel erstellen

## assistants.html

settings-assistants = Assistenten
settings-assistants-explained = Assistenten wie Gemini durchsuchen Ihren Shop, füllen einen Warenkorb und nennen genaue Summen. Bezahlt wird dann auf Ihren Seiten. Sie sprechen das Universal Commerce Protocol (UCP).
settings-assistants-on = Über Assistenten verkaufen
settings-assistants-without-proof = Die Kasse auch Assistenten öffnen, die ihren Namen nicht nachweisen können
settings-assistants-without-proof-explained = Jeder Assistent kann suchen und Warenkörbe füllen. Die Kasse kennt die Lieferadresse und verlangt deshalb sonst eine Signatur oder einen API-Schlüssel.
settings-assistants-hidden-tags = Produkte mit diesen Tags vor Assistenten verbergen, ein Tag je Zeile
settings-assistants-feed = Feed für das Google Merchant Center
settings-assistants-feed-on = Den Feed unter einer geheimen Adresse anbieten
settings-assistants-feed-url = Adresse des Feeds
settings-assistants-feed-explained = Tragen Sie sie im Merchant Center als Datenquelle ein. Für eine neue Adresse schalten Sie den Feed aus, speichern und schalten ihn wieder ein.
settings-assistants-platforms = Plattformen
settings-assistants-platforms-explained = Bestellungen von einer Plattform dieser Liste bekommen ihren Namen als Tag. Das gilt auch für Links, die mit ?via= und dem Namen enden.
settings-assistants-has-key = Hat einen API-Schlüssel
settings-assistants-create-key = API-Schlüssel für { $name } erstellen
settings-assistants-replace-key = API-Schlüssel von { $name } ersetzen
settings-assistants-remove = { $name } entfernen
settings-assistants-add = Plattform hinzufügen
settings-assistants-name = Name, in Kleinbuchstaben
settings-assistants-profile = Adresse ihres Profils (für Links nicht nötig)

## business.html

settings-new-invoices-show-these = Neue Rechnungen zeigen diese Angaben. Frühere ändern sich nicht.
settings-name-of-business = Name des Unternehmens
settings-country-of-business = Land
settings-country-not-set = Nicht angegeben
settings-business-email = E-Mail-Adresse
settings-business-phone = Telefonnummer
settings-business-contact-is-public = Kunden sehen diese E-Mail-Adresse und Telefonnummer.
settings-tax-number = Steuernummer oder USt-IdNr.
settings-email-address-and-phone = Kontaktzeilen auf Belegen
settings-time-zone-of-shop = Zeitzone des Shops
settings-follow-default-market = Wie das Land
settings-days-discounts-publications = Tage, Rabatte, Veröffentlichungen und Rechnungen richten sich nach dieser Zeitzone.

## search.html

settings-synonyms = Synonyme, { $language }
settings-one-rule-in-each = Eine Regel pro Zeile: <code>sofa, couch</code> findet beide Wörter. Mit <code>pulli =&gt; pullover</code> findet die Suche nach dem ersten Wort das zweite.

## changes.html

settings-who = Wer
settings-what = Was
settings-fields = Felder
settings-changes-by-staff-appear = Änderungen Ihres Teams erscheinen hier.
settings-stock-and-settings = Lager und Einstellungen
settings-products-and-texts = Produkte und Texte
settings-latest-50 = Die letzten 50
settings-staff-keys-and-customers = Team, Schlüssel und Kunden
settings-webhooks-and-messages = Webhooks und Nachrichten

## market.html

settings-new-market = Neuer Markt
settings-market = Markt
settings-main-country = Hauptland
settings-countries-none-all-others = Länder (leer: alle übrigen)
settings-states-of = Bundesstaaten und Provinzen: { $country }
settings-states-except = Alle außer
settings-states-only = Nur
settings-states-help = Namen oder Abkürzungen, durch Kommas getrennt. Lassen Sie beide Felder leer für das ganze Land.
settings-states-one-field = Füllen Sie nur eines der beiden Felder aus.
settings-states-none-left = Es bleibt kein Gebiet übrig. Um dorthin nicht mehr zu liefern, leeren Sie das Feld und wählen Sie das Land ab.
settings-states-need-country = Wählen Sie dieses Land oben aus, oder leeren Sie das Feld.
settings-rules-for-consumers = Verbraucherrecht
settings-rules-of-main-country = Wie das Hauptland
settings-as-main-country-eu = Wie das Hauptland: EU-Recht in der EU und im EWR
settings-prices-include-tax = Preise enthalten die Steuer
settings-shipping-tax = Steuer auf den Versand
settings-shipping-tax-own = Der Satz der Steuerkategorie „shipping“
settings-shipping-tax-like-goods = Die Sätze der versendeten Artikel, anteilig
settings-shipping-tax-if-any = Der Satz von „shipping“, wenn ein versendeter Artikel besteuert wird, sonst keine
settings-ways-to-pay-without = Zahlungsarten ohne den Zahlungsanbieter
settings-checkout-offers-them-beside = Die Kasse bietet sie neben dem Anbieter an, oder allein, wenn der Shop keinen hat.
settings-payment-bank_transfer = Überweisung
settings-payment-help-bank_transfer = Sie versenden die Ware nach dem Zahlungseingang. Nennen Sie Ihre Bankverbindung im Text.
settings-payment-invoice = Rechnung
settings-payment-help-invoice = Sie versenden die Ware vor dem Zahlungseingang. Nennen Sie Ihre Bankverbindung im Text.
settings-payment-cash_on_delivery = Nachnahme
settings-payment-help-cash_on_delivery = Der Paketdienst kassiert. Nur für Bestellungen, die Sie versenden.
settings-payment-at_pick_up = Zahlung bei Abholung
settings-payment-help-at_pick_up = Nur für Bestellungen, die der Kunde abholt.
settings-on = Aktiv
settings-offer-it-in-this = In diesem Markt anbieten
settings-text-for-customer-after = Text für den Kunden nach dem Kauf
settings-fee = Gebühr
settings-days-until-shop-cancels = Tage, bis der Shop eine Bestellung ohne Zahlung oder Paket storniert (leer: nie)
settings-days-from-invoice = Zahlungsziel in Tagen ab dem ersten Versand (leer: keines)
settings-fee-on-transfers = EU-Recht verbietet Aufschläge auf SEPA-Überweisungen.
settings-delete-market = Markt löschen …
settings-shoppers-in-its-countries = Kunden in seinen Ländern können dann nur kaufen, wenn ein anderer Markt diese Länder umfasst.

## markets.html

settings-add-market = Markt anlegen
settings-prices = Preise
settings-no-payment-method = Keine Zahlungsart: Kunden bestellen, ohne zu bezahlen.
settings-market-closed = Keine Zahlungsart: Dieser Markt nimmt keine Bestellungen an.
settings-without-payment = Bestellungen ohne Zahlungsart
settings-without-payment-refused = Ein Markt nimmt erst Bestellungen an, wenn Sie darin eine manuelle Zahlungsart einschalten oder Stripe in den Einstellungen des Servers verbinden. Wenn Sie das Geld nach jeder Bestellung selbst einziehen, können Sie ohne beides verkaufen.
settings-without-payment-allowed = In einem Markt ohne Zahlungsart kann jeder bestellen, ohne zu bezahlen. Sie vereinbaren die Zahlung mit jedem Kunden selbst.
settings-sell-without-payment = Ohne Zahlungsart verkaufen
settings-require-payment = Zahlungsart verlangen
settings-all-others = alle übrigen
settings-include-tax = inklusive Steuer
settings-without-tax = ohne Steuer

## tax.html

settings-new-tax = Neue Steuer
settings-tax = Steuer
settings-only-this-region = Nur diese Region oder Postleitzahl
settings-rate-for-products = Steuersatz der Klasse { $category }
settings-another-tax-category = Weitere Steuerklasse
settings-its-rate = Ihr Steuersatz
settings-delete-tax = Steuer löschen …
settings-new-orders-to-this = Neue Bestellungen in dieses Land enthalten dann keine Steuer.

## taxes.html

settings-add-tax = Steuer anlegen
settings-rates = Steuersätze

## method.html

settings-new-place-for-pick = Neuer Abholort
settings-new-shipping-method = Neue Versandart
settings-shipping-method = Versandart
settings-working-days-until-order = Werktage, bis eine Bestellung abholbereit ist
settings-working-days = Werktage
settings-where-customers-pick-up = Wo Kunden ihre Bestellungen abholen
settings-name-of-place = Name des Abholorts
settings-opening-hours = Öffnungszeiten
settings-stock-locations = Lagerorte
settings-stock-locations-hint = Bestellungen nehmen ihre Ware zuerst von diesen, in dieser Reihenfolge.
settings-return-days-hint = Ab der Zustellung, für neue Bestellungen. Leer: keine Frist. 0: keine Rückgabe. Käufer im EWR und im Vereinigten Königreich erhalten mindestens 14. Sie selbst können eine Retoure immer annehmen.
settings-hours-example = Mo bis Fr 9:00 bis 18:00
settings-countries-none-all = Länder (leer: alle)
settings-add-countries = Länder hinzufügen
settings-whole-eu = Alle Länder der Europäischen Union
settings-for-orders-from = Ab Bestellwert
settings-up-to-weight = Bis Gewicht ({ $unit })
settings-price = Preis { $number }
settings-price-for-orders-from = Preis { $number }, ab Bestellwert
settings-price-up-to-weight = Preis { $number }, bis Gewicht ({ $unit })
settings-delete-method = Versandart löschen …
settings-shoppers-can-no-longer = Kunden können sie nicht mehr wählen.

## methods.html

settings-add-place-for-pick = Abholort anlegen
settings-add-method = Versandart anlegen
settings-shipping-methods = Versandarten
settings-method = Versandart
settings-days = Tage
settings-pick-up-in = Abholung in { $city }
settings-days-range = { $from } bis { $to }

## webhook.html

settings-new-webhook = Neuer Webhook
settings-send-test = Test senden
settings-this-webhook-is-paused = Dieser Webhook ist pausiert.
settings-events-wait = { $waiting ->
    [one] { $waiting } Ereignis wartet.
   *[other] { $waiting } Ereignisse warten.
 }
settings-continue = Fortsetzen
settings-webhook = Webhook
settings-address-of-other-program = Adresse des anderen Programms
settings-events-none-all = Ereignisse (leer: alle)
settings-there-is-no-such = dieses Ereignis gibt es nicht
settings-create = Anlegen
settings-latest-requests = Letzte Anfragen
settings-event = Ereignis
settings-response = Antwort
settings-duration = Dauer
settings-requests-appear-here-send = Anfragen erscheinen hier. Senden Sie einen Test, um die erste zu sehen.
settings-log-is-not-available = Das Protokoll ist gerade nicht verfügbar.
settings-send-all-events-again = Alle Ereignisse erneut senden
settings-since = Seit ({ $zone })
settings-for-example-after-other = Zum Beispiel, nachdem das andere Programm Daten verloren hat. Jedes Ereignis hat dieselbe <code>webhook-id</code> wie zuvor.
settings-replace-secret = Geheimen Schlüssel ersetzen …
settings-old-secret-stays-valid = Der alte Schlüssel gilt noch einen Tag, damit Sie ihn im anderen Programm austauschen können.
settings-replace-secret-text = Schlüssel ersetzen
settings-delete-webhook = Webhook löschen …
settings-other-program-gets-no = Das andere Programm erhält keine Ereignisse mehr.

## webhooks.html

settings-add-webhook = Webhook anlegen
settings-events = Ereignisse
settings-waiting = Wartend
settings-paused = Pausiert
settings-active = Aktiv
settings-webhook-sends-each-event = Ein Webhook sendet jedes Ereignis, etwa eine neue Bestellung, an ein anderes Programm: Ihre Buchhaltung oder Ihr Lager.

## quote_hook.html

settings-quote-hook = Preisdienst
settings-quote-hook-explained = Ein Preisdienst ist ein Programm von Ihnen, das für jede Adresse Steuersätze und Versandpreise liefert, etwa örtliche Steuern oder die aktuellen Preise eines Paketdienstes. Es bekommt an der Kasse die Adresse und die Artikel.
settings-quote-hook-url = Adresse des Dienstes (leer lassen, um nur Ihre eigenen Steuern und Versandarten zu verwenden)
settings-quote-hook-timeout = Wartezeit in Millisekunden, höchstens 5.000
settings-quote-hook-on-failure = Wenn er ausfällt
settings-quote-hook-fallback = Meine eigenen Steuern und Versandarten verwenden
settings-quote-hook-refuse = Nichts verkaufen, bis er wieder antwortet
settings-quote-hook-missed = Der Preisdienst ist bei diesem Kauf ausgefallen. Die Bestellung hat deshalb die eigenen Steuersätze und Versandkosten des Shops.
settings-quote-hook-secret = Geheimer Schlüssel des Preisdienstes
settings-quote-hook-secret-explained = Ihr Programm prüft damit die Signatur des Shops. Erstellen Sie ihn, bevor Sie die Adresse eintragen. Der bisherige Schlüssel gilt noch einen Tag.
settings-quote-hook-new-secret = Neuen Schlüssel erstellen

## Kinds of things in the log of changes

logged-assistants = die Einstellungen für Assistenten
logged-business = die Angaben zum Unternehmen
logged-category = die Kategorie
logged-customer = den Kunden
logged-discount = den Rabatt
logged-key = den API-Schlüssel
logged-market = den Markt
logged-quote_hook = der Preisdienst
logged-checkout_settings = Einstellungen der Kasse
logged-review = die Bewertung
logged-role = die Rolle
logged-setting = die Einstellung
logged-shipping = die Versandart
logged-shop = den Shop
logged-staff = das Teammitglied
logged-stock = den Bestand von
logged-tax = die Steuer
logged-template = den Nachrichtentext
logged-webhook = den Webhook
logged-giftcard = den Gutschein
logged-order_limit = die Höchstmenge

## Rules for consumers

settings-eu-law = Verbraucherrecht der EU
settings-eu-rules = EU: Widerruf binnen 14 Tagen, Ermäßigungen vom niedrigsten Preis der letzten 30 Tage

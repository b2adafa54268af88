# Texte aller Seiten
language = de
language-name = Deutsch
shop-description = Entdecken Sie unsere Produkte und bestellen Sie online.

# Kopf und Fuß
skip = Zum Inhalt
categories = Kategorien
menu = Menü
menu-more = Mehr
categories-here = Unterkategorien
search = Suchen
search-hint = Produkte suchen
account = Konto
cart = Warenkorb
items = Artikel
suggestions = Vorschläge
all-goods = Alle Produkte
footer-shop = Einkaufen
footer-new = Neue Produkte
footer-help = Hilfe
footer-orders = Wo ist meine Bestellung?
footer-cart = Ihr Warenkorb
footer-about = Über uns
contact-us = Kontakt
contact-description = So erreichen Sie { $shop }.
contact-about-order = Halten Sie bei Fragen zu einer Bestellung bitte deren Nummer bereit.
footer-language = Sprache
footer-promise = Wir versprechen jedes Stück nur einmal. Was Sie kaufen können, gehört Ihnen.

# Startseite
home-headline = Willkommen
home-lead =
    { $count ->
        [0] Unsere Produkte kommen bald.
        [one] Ein Produkt zur Auswahl.
       *[other] { $count } Produkte zur Auswahl.
    }
home-drawing = Ein Sessel neben einem Tisch mit Lampe, eine Pflanze und eine Jacke am Haken
home-new = Neu
home-small = Unter { $price }
play-at = „{ $title }“ bei { $site } ansehen

# Newsletter
newsletter = Newsletter
newsletter-email = Ihre E-Mail-Adresse
newsletter-send = Abonnieren
newsletter-terms = Wir senden Ihnen zuerst eine E-Mail und schreiben nur wieder, wenn Sie sie bestätigen. Sie können den Newsletter jederzeit beenden.
newsletter-sent = Bitte öffnen Sie Ihr Postfach: Wir haben eine E-Mail an { $email } gesendet. Sie erhalten den Newsletter, sobald Sie ihn dort bestätigen.
newsletter-at-checkout = Ich möchte Neuigkeiten und Angebote per E-Mail. Ist mein Kontakt eine E-Mail-Adresse, erhalte ich einen Link zur Bestätigung.
newsletter-by-country = Ich möchte Neuigkeiten und Angebote per E-Mail. In manchen Ländern erhalte ich zuerst einen Link zur Bestätigung.
newsletter-offer = Erhalten Sie Neuigkeiten und Angebote an { $email }. Sie können den Newsletter jederzeit beenden.
newsletter-subscribed = Sie erhalten unsere Neuigkeiten und Angebote per E-Mail.
newsletter-end = Abbestellen
newsletter-late = Nach ein paar Minuten ist nichts da? Sehen Sie im Spam-Ordner nach. Eine Adresse, die den Newsletter schon hat, erhält keine E-Mail.
see-new = Neues ansehen
see-all = Alle { $count } ansehen
see-more = Mehr ansehen

# Listen
list-description = { $title } bei { $shop }: { $products }
you-are-here = Sie sind hier
all = Alle
quoted = „{ $text }“
price-and-stock = Preis und Bestand
price-from = Von
price-to = Bis
from-price = Ab { $price }
up-to-price = Bis { $price }
wrong-price = Bitte geben Sie Preise wie 25 oder 25,50 ein.
show-goods = Produkte zeigen
filter-and-sort = Filtern und sortieren
clear-filters = Alle entfernen
first-page = Zurück zu den ersten Produkten
sort-by = Sortierung: { $order }
sort-relevance = Beste Treffer
sort-featured = Empfohlen
sort-popular = Beliebte zuerst
sort-newest = Neueste zuerst
sort-price_asc = Preis aufsteigend
sort-price_desc = Preis absteigend
sort-title = Name
sort-rating = Beste Bewertung
brand = Marke
rating = Bewertung
stars-and-more = { $stars } Sterne oder mehr
about-goods-found = Etwa { $count } Produkte
goods-found =
    { $count ->
        [one] 1 Produkt
       *[other] { $count } Produkte
    }
remove-filter = Filter entfernen:
show-more = Mehr zeigen
did-you-mean = Meinten Sie
found-similar = Genau diese Wörter haben wir nicht gefunden. Diese Produkte sind ähnlich.
found-in-descriptions = Bei diesen Produkten stehen Ihre Wörter nur in der Beschreibung.
only-in-stock = Auf Lager
nothing-found = Kein Produkt passt. Versuchen Sie weniger Wörter, oder sehen Sie sich alle Produkte an.
see-everything = Alle Produkte ansehen
few-left = Nur noch wenige da
more-looks = und { $count } weitere
reduced = { $percent } % günstiger
catalog-unavailable = Unser Katalog ist gerade nicht erreichbar. Diese Seite zeigt den Stand vom { $time }. Bestellen können Sie wie immer.

# Produkte
product-description = { $title }, { $price }. { $text }
pictures = Bilder
enlarge = { $picture }. Vergrößern
close = Schließen
stars = { $average } von 5 Sternen, { $count ->
    [one] { $count } Bewertung
   *[other] { $count } Bewertungen
}
stars-given = { $stars ->
    [one] { $stars } Stern
   *[other] { $stars } Sterne
}
lowest-price = Niedrigster Preis der 30 Tage davor: { $price }
unit-price = { $price } pro { $unit }
sold-by = Verkauft von { $seller }
bought-together = Wird oft zusammen gekauft
similar-goods = Ähnliche Produkte
recently-viewed = Zuletzt angesehen
reviews = Bewertungen
all-reviews = Alle Bewertungen
no-reviews = Dieses Produkt hat noch niemand bewertet.
reviews-of = Bewertungen für { $title }
write-review = Bewertung schreiben
helpful = Hilfreich ({ $count })
report-review = Melden
report-sent = Danke. Wir sehen uns diese Bewertung an.
vote-not-counted = Das haben wir nicht gezählt, weil die Bewertung von Ihnen stammt oder nicht mehr da ist.
review-of = Ihre Bewertung für { $title }
your-rating = Ihre Bewertung
wrong-stars = Bitte wählen Sie 1 bis 5 Sterne.
review-title = Überschrift (freiwillig)
review-text = Was sollten andere wissen? (freiwillig)
wrong-review-text = Bitte geben Sie höchstens 5.000 Zeichen ein.
review-author = Ihr Name, wie ihn andere sehen
wrong-review-author = Bitte geben Sie einen Namen mit höchstens 80 Zeichen ein.
send-review = Bewertung veröffentlichen
review-published = Danke. Ihre Bewertung ist veröffentlicht. Hier können Sie sie ändern.
review-pending = Danke. Wir prüfen Ihre Bewertung, bevor wir sie veröffentlichen.
review-rejected = Wir haben diese Bewertung nicht veröffentlicht, weil sie gegen unsere Regeln verstößt. Hier können Sie sie ändern.
verified-purchase = Hier gekauft
picture-of-review = Bild von { $author }
reply-of-seller = Antwort des Verkäufers:
reply-of-shop = Antwort des Shops:
made-by = von { $maker }
stock-left = Noch { $count } da
stock-unknown = Der Bestand ist gerade unbekannt
stock-as-of = , Stand { $time }
stock-lost = Keine Neuigkeiten seit { $time }. Der Bestand kann sich geändert haben.
sold-out = Ausverkauft
choose-option = { $option ->
    [none] Bitte wählen
    [Size] Größe wählen
   *[other] Bitte wählen: { $option }
}
choice-sold-out = { $choice } ist hier ausverkauft. Bitte wählen Sie etwas anderes.
choice-not-made = { $choice } gibt es hier nicht. Bitte wählen Sie etwas anderes.
quantity = Menge
add-to-cart = In den Warenkorb
add-wish = Merken
delivery-days =
    { SPAN($from, $to) ->
        [0]
            { $to ->
                [0] Am selben Tag bei Ihnen
                [one] In einem Werktag bei Ihnen
               *[other] In { $to } Werktagen bei Ihnen
            }
       *[other]
            { $to ->
                [one] Innerhalb eines Werktags bei Ihnen
               *[other] In { $from } bis { $to } Werktagen bei Ihnen
            }
    }
delivery-is-free = Kostenloser Versand ({ $country })
delivery-costs = Der Versand kostet { $price } ({ $country })
delivery-free-from = Der Versand kostet { $price }, und nichts ab { $from } ({ $country })
delivery-up-to = Der Versand kostet höchstens { $price } ({ $country })
delivery-up-to-free-from = Der Versand kostet höchstens { $price }, und nichts ab { $from } ({ $country })
name-of-tax = { TAX() ->
    [vat] MwSt.
    [gst] GST
   *[other] Steuer
}
price-with-tax = Inkl. { name-of-tax },
price-without-tax = Zzgl. Steuer,
price-delivery = zzgl. Versandkosten
price-no-delivery = keine Versandkosten
no-withdrawal = Den Kauf dieses Produkts können Sie nicht widerrufen.

# Versandkosten
delivery-show = Anzeigen
delivery-free = Kostenlos ab { $from }
delivery-heavy = Schwere Waren können mehr kosten. An der Kasse sehen Sie den genauen Preis, bevor Sie kaufen.
delivery-nowhere = In dieses Land liefern wir noch nicht: { $country }.

wish-list = Merkzettel
no-wishes = Ihr Merkzettel ist leer. Drücken Sie auf der Seite eines Produkts „Merken“.
wish-list-full = Ihr Merkzettel ist voll, deshalb haben wir das Produkt nicht hinzugefügt. Bitte entfernen Sie zuerst ein anderes. Mit einem Konto ist er länger.
offline = Keine Verbindung
offline-help = Diese Seite lässt sich nicht laden, weil Ihr Gerät offline ist. Ihr Warenkorb ist gespeichert. Bitte versuchen Sie es mit einer Verbindung noch einmal.

# Anmeldung und Konto
sign-in = Anmelden
sign-in-why = Sie brauchen kein Passwort. Wir senden Ihnen einen Code. Wenn Sie neu sind, eröffnet der Code ein Konto.
sign-in-later = Wir können Sie gerade nicht anmelden. Bitte warten Sie ein paar Sekunden, und versuchen Sie es noch einmal. Sie können auch ohne Konto kaufen.
sign-in-too-late = Die Anmeldung hat zu lange gedauert, oder sie hat in einem anderen Browser begonnen. Bitte melden Sie sich noch einmal an.
send-code = Code senden
sign-in-with = Mit { $provider } anmelden
use-passkey = Mit Passkey anmelden
passkey-failed = Dieser Passkey hat nicht funktioniert. Bitte versuchen Sie es noch einmal, oder lassen Sie sich einen Code senden.
without-account = Ohne Konto
without-account-why = Sie können ohne Anmeldung kaufen. Dieser Browser zeigt die Bestellungen, die Sie mit ihm gemacht haben.
orders-here = Diese Bestellungen zeigen
enter-code = Code eingeben
code-sent = Wir haben sechs Ziffern an { $contact } gesendet.
long-code-sent = Unsere neueste Nachricht an { $contact } enthält einen Code mit zwölf Ziffern. Er gilt eine Stunde lang.
no-sms-there = An diese Nummer senden wir keine SMS. Bitte prüfen Sie sie, oder nehmen Sie Ihre E-Mail-Adresse.
number-unused = Diese Telefonnummer wurde lange nicht benutzt und gehört vielleicht jemand anderem. Bitte geben Sie die Postleitzahl einer früheren Bestellung ein.
as-new-customer = Ich bin neu hier
change-contact = Adresse ändern
new-code = Neuen Code senden
sign-in-code = Code
code-is-wrong = Dieser Code stimmt nicht. Bitte prüfen Sie ihn, oder lassen Sie sich einen neuen senden.
too-many-codes = Sie haben viele Codes angefordert. Bitte nehmen Sie den letzten, oder warten Sie eine Stunde.
email-needed = Diese Telefonnummer allein öffnet Ihr Konto nicht. Bitte melden Sie sich mit Ihrer E-Mail-Adresse an.

hello = Hallo, { $name }
your-account = Ihr Konto
sign-out = Abmelden
all-orders = Alle Bestellungen
orders-later = Wir können Ihre Bestellungen gerade nicht zeigen. Bitte laden Sie die Seite in ein paar Sekunden neu.
your-name = Ihr Name
save = Speichern
ways-to-sign-in = So melden Sie sich an
add-way = Diese Adresse hinzufügen
remove-way-why = Wenn Sie eine Adresse entfernen, teilen wir ihr das mit und melden Sie auf Ihren anderen Geräten ab.
address-taken = Diese Adresse öffnet ein anderes Konto. Bitte melden Sie sich damit an, und entfernen Sie sie zuerst dort.
too-many-addresses = Ihr Konto hat zehn Adressen und Telefonnummern. Bitte entfernen Sie zuerst eine.
passkey-of = Passkey von { $device }, { $date }
add-passkey = Passkey hinzufügen
passkey-not-added = Der Passkey wurde nicht hinzugefügt. Bitte versuchen Sie es noch einmal.
devices = Angemeldete Geräte
this-device = { $device } (dieses Gerät)
other-device = { $device }, { $date }
your-data = Ihre Daten
download-data = Ihre Daten herunterladen
delete-why = Damit löschen Sie Ihren Namen, Ihre Adressen und Geräte. Bestellungen und Rechnungen behalten wir, solange das Steuerrecht es verlangt.
delete-sure = Ja, mein Konto löschen
delete-account = Konto löschen

your-addresses = Ihre Adressen
new-address = Neue Adresse
first-address = Mit dieser Adresse beginnt die Kasse.
no-addresses = Sie haben noch keine Adresse.
addresses-full = Wir haben diese Adresse nicht gespeichert, weil Ihr Konto keinen Platz für eine weitere hat. Bitte entfernen Sie eine in einem neuen Tab, und speichern Sie dann noch einmal.

alert-question = Ausverkauft? Wir schreiben Ihnen
alert-title = Wieder da
alert-email = Wir schreiben einmal, wenn es wieder da ist
alert-send = Bescheid geben
alert-noted = Wir schreiben einmal an { $email }, wenn es wieder da ist.
alert-full = { $email } wartet schon auf 100 Produkte. Öffnen Sie eine Nachricht über eines davon, um diese Nachrichten zu beenden, oder nehmen Sie eine andere Adresse.
wrong-email = Bitte geben Sie eine E-Mail-Adresse wie ada@example.com ein.
back-to-product = Zurück zum Produkt

# Warenkorb und Kasse
goes-with-cart = Passt gut dazu
cart-empty = Ihr Warenkorb ist leer
cart-lines = Produkte in Ihrem Warenkorb
cart-short = Es sind nicht genug Stück da, deshalb haben wir nichts bestellt. Bitte ändern Sie die Menge, oder entfernen Sie das Produkt.
cart-left =
    { $available ->
        [0] { $title } ist ausverkauft.
       *[other] { $title }: nur noch { $available } da.
    }
cart-held-by-shopper = Sie haben noch eine unbezahlte Bestellung. Bezahlen oder stornieren Sie sie, oder warten Sie bis { $time }.
cart-held-by-network = Andere Bestellungen aus Ihrem Netzwerk sind noch nicht bezahlt. Bestellen Sie weniger, oder versuchen Sie es ab { $time } noch einmal.
cart-at-most =
    { $available ->
        [0] { $title }: Mehr können Sie im Moment nicht bestellen.
       *[other] { $title }: Sie können im Moment höchstens { $available } bestellen.
    }
cart-price-changed = { $title } kostet jetzt { $to } statt { $from }.
cart-sold-no-more = Wir verkaufen { $title } nicht mehr.
cart-buy-first = Wir konnten { $title } nicht hinzufügen. Bitte kaufen Sie zuerst, was in Ihrem Warenkorb ist.
cart-full = Wir konnten { $title } nicht hinzufügen, weil 50 verschiedene Produkte im Warenkorb sind. Bitte kaufen Sie diese zuerst, oder entfernen Sie eines.
cart-other-currency = Wir konnten { $title } nicht hinzufügen, weil es keinen Preis in der Währung des Warenkorbs hat. Bitte kaufen Sie zuerst, was im Warenkorb ist.
cart-not-in = { $title } ist nicht mehr im Warenkorb.
cart-unconfirmed = { $title }: Ein Teil unseres Shops hat Ihre Änderung nicht bestätigt. Bitte prüfen Sie Ihren Warenkorb, und versuchen Sie es noch einmal, wenn er nicht stimmt.
cart-wrong-quantity = { $title }: Bitte geben Sie eine Menge von 1 bis 10.000 ein.
cart-choose-first = Bitte wählen Sie auf der Seite des Produkts aus, was Sie möchten, und fügen Sie es noch einmal hinzu.
see-cart = Warenkorb ansehen
cart-mixed-currencies = Ihr Warenkorb hat Preise in verschiedenen Währungen. Bitte bestellen Sie in jeder Währung einzeln.
price-each = { $price } pro Stück
one-less = Ein Stück weniger: { $title }
one-more = Ein Stück mehr: { $title }
remove = Entfernen
take-fewer = Stattdessen { $count } nehmen
total = Summe
before-delivery = Vor dem Versand
total-later = Die endgültige Summe sehen Sie, bevor Sie kaufen.
check-out = Zur Kasse

field-code = Rabattcode oder Gutschein
apply = Einlösen
discount = Rabatt
gift-card = Gutschein
code-entered = Code { $code }
gift-card-later = Wird an der Kasse verrechnet
code-unknown = Diesen Code kennen wir nicht. Bitte prüfen Sie ihn, und versuchen Sie es noch einmal.
code-used-up = Dieser Code ist schon verbraucht.
code-not-started = Dieser Code gilt noch nicht.
code-ended = Dieser Code ist abgelaufen.
code-other-market = Dieser Code gilt nicht in Ihrem Land.
code-other-currency = Dieser Code gilt für Preise in einer anderen Währung.
code-first-order = Dieser Code gilt nur für Ihre erste Bestellung. Melden Sie sich dafür an.
code-sign-in = Dieser Code ist für Kunden mit Konto. Melden Sie sich an, um ihn zu benutzen.
code-not-first = Dieser Code gilt nur für die erste Bestellung, und Sie haben schon bestellt.
code-used = Diesen Code haben Sie schon benutzt.
code-more-units =
    { $count ->
        [one] Legen Sie noch ein Produkt dazu, dann gilt dieser Code.
       *[other] Legen Sie noch { $count } Produkte dazu, dann gilt dieser Code.
    }
code-more-goods = Legen Sie noch Produkte für { $price } dazu, dann gilt dieser Code.
code-other-goods = Dieser Code gilt nicht für die Produkte in Ihrem Warenkorb.
code-other-shipping = Dieser Code senkt den Preis dieser Versandart nicht.
code-not-combined = Sie haben schon einen besseren Rabatt, und dieser Code lässt sich nicht mit ihm verbinden.
code-adds-nothing = Ihre anderen Rabatte sparen bei diesen Produkten schon mindestens so viel.
code-refused = Dieser Code senkt den Preis Ihres Warenkorbs nicht.
code-invalid = Bitte prüfen Sie den Code. Ein Warenkorb kann höchstens 10 Codes haben.
code-later = Wir konnten diesen Code nicht prüfen. Bitte warten Sie ein paar Sekunden, und versuchen Sie es noch einmal.
payment-link-title = Ihre Bestellung
payment-link-opens = Wir öffnen die Kasse mit der Bestellung, die wir für Sie vorbereitet haben.
payment-link-go-on = Zur Kasse
payment-link-replaces = In Ihrem Warenkorb liegen diese Artikel. Die Bestellung, die wir für Sie vorbereitet haben, ersetzt sie. Um sie zu behalten, bestellen Sie sie zuerst, und öffnen Sie den Link danach noch einmal.
payment-link-replace = Meinen Warenkorb ersetzen
payment-link-keep = Meinen Warenkorb behalten
payment-link-entered = Zahlungslink
payment-link-used = Mit diesem Zahlungslink wurde schon bestellt. Er gilt kein zweites Mal.
payment-link-taken = Diese Bestellung wird gerade woanders bezahlt oder aufgegeben. Bitte schließen Sie sie dort ab, oder öffnen Sie den Link in einigen Minuten noch einmal.
payment-link-ended = Dieser Zahlungslink gilt nicht mehr. Bitte fragen Sie uns nach einem neuen.
payment-link-changed = Wir haben diese Bestellung geändert. Bitte öffnen Sie Ihren Zahlungslink noch einmal.
payment-link-not-sold = Einen Artikel dieser Bestellung verkaufen wir nicht mehr. Bitte wenden Sie sich an uns.
payment-link-other-items = Ihr Zahlungslink gilt nur für die vereinbarten Artikel und Mengen. Öffnen Sie ihn noch einmal, oder entfernen Sie ihn aus Ihrer Bestellung, um unsere üblichen Preise zu zahlen.
payment-link-other-address = Ihr Zahlungslink gilt nur für die vereinbarte Adresse. Verwenden Sie diese Adresse, oder entfernen Sie den Link aus Ihrer Bestellung, um unsere üblichen Preise zu zahlen.
link-title = Ihr Warenkorb
link-fills = Wir legen die Produkte dieses Links in Ihren Warenkorb.
link-go-on = Zum Warenkorb
link-not-sold = { $title } verkaufen wir nicht.
link-damaged = Dieser Link ist unvollständig. Bitte öffnen Sie ihn noch einmal dort, wo Sie ihn bekommen haben, oder suchen Sie die Produkte hier.
link-ended = Dieser Warenkorb wurde verworfen oder ist zu alt. Bitten Sie Ihren Assistenten um einen neuen, oder suchen Sie die Produkte hier.
link-bought = Dieser Warenkorb wurde schon bestellt. Die Bestätigung haben wir per E-Mail oder SMS geschickt.
link-paying = Dieser Warenkorb wird gerade in einem anderen Browser bezahlt. Bitte schließen Sie die Zahlung dort ab.
link-elsewhere = Dieser Warenkorb ist schon in einem anderen Browser geöffnet. Sie können dort weitermachen. Ein neuer Warenkorb mit denselben Produkten ist eine eigene Bestellung.
link-copy = Dieselben Produkte in einen neuen Warenkorb legen
link-orders = Ihre Bestellungen ansehen
link-products = Alle Produkte ansehen
assistant-subtotal = Zwischensumme
assistant-total-with-tax = Gesamt, inklusive { $tax } { name-of-tax }
assistant-estimate = Voraussichtliche Summe. Versand und Steuer hängen von der Adresse ab.
assistant-cheapest = Günstigster Versand
assistant-fastest = Schnellster Versand
assistant-code-unknown = Einen Rabatt mit diesem Code kennen wir nicht. Einen Gutschein können Sie im Shop eingeben.
assistant-code-unchecked = Zu viele Codes waren falsch, deshalb haben wir diesen nicht geprüft. Sie können ihn im Shop eingeben.
assistant-wrong-region = Bitte geben Sie den Bundesstaat oder die Region an, etwa CA oder Kalifornien.
assistant-wrong-country = Bitte geben Sie das Land mit zwei Buchstaben an, etwa DE oder US.
assistant-not-delivered = An diese Adresse können wir diese Produkte nicht liefern.
assistant-other-method = So liefern wir nicht an diese Adresse. Die Summe gilt für den günstigsten Versand. Bitte wählen Sie eine der Möglichkeiten.
assistant-pay-in-shop = Alles ist bereit. Bitte prüfen Sie die Bestellung, und bezahlen Sie im Shop.

checkout = Kasse
change-cart = Warenkorb ändern
delivery-address = Lieferadresse
choose-country = Land wählen
contact = Kontakt
contact-why = Für die Bestätigung und für Fragen zu Ihrer Bestellung.
save-address = Diese Adresse für das nächste Mal speichern
delivery = Versand
delivery-later = Vervollständigen Sie die Adresse, dann sehen Sie den Versand und die Summe.
free = Kostenlos
tax = Steuer
tax-included = Enthält { $tax } { name-of-tax }
update-total = Summe aktualisieren
show-total = Summe zeigen
total-now = Die Summe ist { $price }.
your-order = Ihre Bestellung
deliver-to = An
legal = Für Ihren Kauf gelten:
to-pay = Zu zahlen
subtotal = Zwischensumme
buy-now = Jetzt kaufen
buy-now-for = Jetzt kaufen für { $price }

payment = Zahlung
payment-elsewhere = Sie zahlen auf der Seite unseres Zahlungsanbieters. Danach kommen Sie hierher zurück.
payment-continue = Weiter zur Zahlung
payment-back = Zurück zur Kasse
payment-not-needed = Sie müssen nichts bezahlen.
payment-follows = Im nächsten Schritt erfahren Sie, wie Sie bezahlen.
payment-arranged = Sie bezahlen jetzt nichts. Die Zahlung vereinbaren wir nach Ihrer Bestellung mit Ihnen.

# Ways to pay. The merchant switches them on
pay-online = Online bezahlen
pay-bank_transfer = Überweisung
pay-invoice = Rechnung
pay-cash_on_delivery = Nachnahme
pay-at_pick_up = Bei Abholung bezahlen
pay-how-online = Sie bezahlen auf der Seite unseres Zahlungsdienstes.
pay-how-bank_transfer = Unser Konto steht in der Bestellung. Wir beginnen, wenn das Geld da ist.
pay-how-invoice = Sie bezahlen, wenn Sie die Ware haben.
pay-how-cash_on_delivery = Sie bezahlen beim Paketdienst.
pay-how-at_pick_up = Sie bezahlen, wenn Sie die Ware abholen.
pay-fee = Gebühr: { $way }
pay-title = So bezahlen Sie
pay-now-bank_transfer = Bitte überweisen Sie { $amount } mit diesem Verwendungszweck. Wir beginnen, wenn das Geld da ist.
pay-now-invoice = Bitte bezahlen Sie { $amount }, wenn Sie die Ware haben.
pay-now-cash_on_delivery = Bitte bezahlen Sie { $amount } beim Paketdienst.
pay-now-at_pick_up = Bitte bezahlen Sie { $amount }, wenn Sie die Ware abholen.
pay-until =
    { $way ->
        [invoice] Wenn Sie die Artikel bis { $date } weder erhalten noch bezahlt haben, stornieren wir die Bestellung.
       *[other] Wenn bis { $date } kein Geld kommt, stornieren wir die Bestellung.
    }
pay-amount = Betrag
pay-reference = Verwendungszweck
pay-excess = Wir senden Ihnen { $amount } zurück.

# Orders that shoppers pick up
pick-up = Bestellung abholen
pick-up-at = Abholen: { $place }
pick-up-days =
    { $to ->
        [one] Innerhalb eines Werktags bereit
       *[other] Innerhalb von { $to } Werktagen bereit
    }
pick-up-later = Wir schreiben Ihnen, sobald Ihre Bestellung bereitliegt.
pick-up-ready = Ihre Bestellung liegt seit { $date } bereit.
picked-up = Sie haben Ihre Bestellung abgeholt

waiting-title = Sie stehen in der Schlange
waiting-you = Sie
waiting-drawing = Vier Taschen stehen in einer Schlange vor einer Theke mit Klingel. Die letzte ist Ihre.
waiting-position = Sie sind Nummer { $position } in der Schlange
waiting-seconds = Sie sind in etwa { $seconds } Sekunden dran. Dann geht Ihre Bestellung von selbst weiter.
waiting-minutes = Sie sind in etwa { $minutes } Minuten dran. Dann geht Ihre Bestellung von selbst weiter.
waiting-check = Platz jetzt prüfen
waiting-fair = Wer zuerst kommt, ist zuerst dran
waiting-fair-why = Ein zweiter Tab oder ein anderes Telefon ändert Ihren Platz nicht. Lassen Sie diese Seite offen.
waiting-pay = Sie zahlen nur, wenn Sie alles bekommen
waiting-pay-why = Wenn vorher etwas ausverkauft ist, sagen wir es Ihnen hier sofort.

field-country = Land
field-name = Vor- und Nachname
field-line1 = Straße und Hausnummer
field-line2 = Adresszusatz (freiwillig)
field-postal_code = Postleitzahl
zip-code = { field-postal_code }
pin-code = { field-postal_code }
postcode = { field-postal_code }
field-city = Ort
field-region = Bundesland oder Region (freiwillig)
state = Bundesstaat
province = Provinz
prefecture = Präfektur
emirate = Emirat
choose-region = Bitte wählen
region-from-list = Bitte wählen Sie aus der Liste.
region-like = Das kennen wir nicht. Meinten Sie { $names }?
field-contact = E-Mail-Adresse oder Telefonnummer
field-email-only = E-Mail-Adresse
wrong-country = Bitte wählen Sie ein Land aus der Liste.
wrong-name = Bitte geben Sie den Namen des Empfängers ein, mit höchstens 120 Zeichen.
wrong-line1 = Bitte geben Sie Straße und Hausnummer ein, mit höchstens 120 Zeichen.
wrong-line2 = Bitte geben Sie höchstens 120 Zeichen ein.
wrong-postal_code = Bitte geben Sie die Postleitzahl dieser Adresse ein.
postcode-malformed = Bitte geben Sie eine Postleitzahl wie { $example } ein.
postcode-outside-region = Diese Postleitzahl liegt nicht im gewählten Bundesstaat oder in der gewählten Provinz. Bitte prüfen Sie beides.
wrong-city = Bitte geben Sie den Ort ein.
wrong-region = Bitte geben Sie den Bundesstaat oder die Region ein, mit höchstens 120 Zeichen.
wrong-contact = Bitte geben Sie eine E-Mail-Adresse wie ada@example.com ein, oder eine Telefonnummer, die mit + und der Landesvorwahl beginnt.
wrong-email-only = Bitte geben Sie eine E-Mail-Adresse wie ada@example.com ein.

# The optional part of the checkout for the invoice
billing-details = Firma oder Rechnungsadresse angeben
billing-why = Ohne Adresse steht Ihre Lieferadresse auf der Rechnung.
billing-same-country = Wie die Lieferadresse
billing-other-country = Anderes Land wählen
billed-to = Rechnung an
field-billing_company = Firma
field-billing_vat_number = { TAX() ->
    [vat] USt-IdNr.
   *[other] Steuernummer
}
field-billing_country = Land der Rechnungsadresse
field-billing_name = Name auf der Rechnung
field-billing_line1 = Straße und Hausnummer der Rechnungsadresse
field-billing_line2 = Abteilung oder Adresszusatz (freiwillig)
field-billing_postal_code = { field-postal_code }
field-billing_city = { field-city }
field-billing_region = { field-region }
wrong-billing_company = { wrong-line2 }
wrong-billing_vat_number = Bitte geben Sie 4 bis 20 Buchstaben und Ziffern ein, oder lassen Sie das Feld leer.
wrong-billing_name = { wrong-line2 }
wrong-billing_line1 = { wrong-line1 }
wrong-billing_line2 = { wrong-line2 }
wrong-billing_postal_code = { wrong-postal_code }
wrong-billing_city = { wrong-city }
wrong-billing_region = Bitte geben Sie eine Region im Land der Rechnungsadresse ein, oder lassen Sie das Feld leer.

checkout-not-placed = Dieser Versuch hat nichts bestellt, weil unser Lagersystem nicht antwortet. Ihr Warenkorb ist gespeichert. Bitte warten Sie ein paar Sekunden, und senden Sie die Bestellung noch einmal ab. Eine zweite Bestellung kann dabei nicht entstehen.
checkout-unknown = Wir wissen noch nicht, ob Ihre Bestellung angekommen ist. Bitte senden Sie die Bestellung noch einmal ab. Eine zweite Bestellung kann dabei nicht entstehen.
checkout-busy = Gerade kaufen sehr viele Menschen, deshalb hat dieser Versuch nichts bestellt. Ihr Warenkorb ist gespeichert. Bitte warten Sie ein paar Sekunden, und senden Sie die Bestellung noch einmal ab. Eine zweite Bestellung kann dabei nicht entstehen.
checkout-no-payments = Wir können gerade keine Online-Zahlungen annehmen, deshalb hat dieser Versuch nichts bestellt. Der Fehler liegt bei uns. Ihr Warenkorb ist gespeichert. Bitte senden Sie die Bestellung später noch einmal ab. Eine zweite Bestellung kann dabei nicht entstehen.
checkout-price-changed = Der Preis hat sich geändert, deshalb haben wir noch nichts bestellt. Bitte prüfen Sie den neuen Preis, und senden Sie die Bestellung ab, wenn Sie einverstanden sind.
checkout-cart-changed = Ihr Warenkorb hat sich geändert, vielleicht in einem anderen Tab. Diese Bestellung ist noch nicht aufgegeben. Bitte prüfen Sie sie, bevor Sie sie absenden.
checkout-code-first = Wir haben zuerst Ihren Code geprüft und noch nichts bestellt. Bitte prüfen Sie die Summe, und senden Sie die Bestellung ab.
now-goods = Die Produkte kosten jetzt { $to } statt { $from }.
now-discounts = Sie sparen jetzt { $to } statt { $from }.
now-shipping = Der Versand kostet jetzt { $to } statt { $from }.
now-tax = Die Steuer ist jetzt { $to } statt { $from }.
now-gift-cards = Gutscheine zahlen jetzt { $to } statt { $from }.
now-fee = Die Gebühr für diese Zahlungsart beträgt jetzt { $to } statt { $from }.
now-total = Sie zahlen jetzt { $to } statt { $from }.
checkout-no-price = Wir können die Summe gerade nicht zeigen. Bitte warten Sie ein paar Sekunden, und versuchen Sie es noch einmal.
checkout-not-delivered = Wir können Ihren Warenkorb nicht an diese Adresse liefern. Bitte wählen Sie ein anderes Land oder eine andere Region.
checkout-not-payable = Für diese Lieferung bieten wir keine Zahlungsart an. Bitte wählen Sie eine andere Lieferung.
checkout-closed = Wir nehmen noch keine Bestellungen an
checkout-closed-why = Dieser Shop richtet seine Zahlungsarten noch ein. Ihr Warenkorb ist gespeichert. Bitte kommen Sie bald wieder.
checkout-closed-there = Wir haben nichts bestellt, weil wir für dieses Land noch keine Zahlungen annehmen können. Ihr Warenkorb ist gespeichert.
checkout-declined = Ihre Zahlung wurde abgelehnt, deshalb haben wir nichts bestellt. Ihr Warenkorb ist gespeichert. Senden Sie die Bestellung ab, um es noch einmal zu versuchen.
checkout-too-little = Wir haben nichts bestellt, weil dieser Betrag für eine Zahlung mit Karte zu klein ist. Ihr Warenkorb ist gespeichert. Legen Sie noch ein Produkt dazu, oder wählen Sie eine andere Zahlungsart, wenn es eine gibt.
checkout-too-much = Wir haben nichts bestellt, weil dieser Betrag für eine einzige Zahlung mit Karte zu groß ist. Ihr Warenkorb ist gespeichert. Bestellen Sie weniger Produkte auf einmal, oder wählen Sie eine andere Zahlungsart, wenn es eine gibt.
checkout-given-up = Wir haben nichts bestellt, weil die Zahlung nicht abgeschlossen wurde oder Sie eine andere Bestellung begonnen haben. Ihr Warenkorb ist gespeichert. Senden Sie die Bestellung ab, um es noch einmal zu versuchen.
checkout-signed-out = Wir haben noch nichts bestellt, weil Sie sich abgemeldet haben oder Ihr Besuch zu lange her ist. Ihre Eingaben sind noch da. Melden Sie sich an, dann ist Ihr Warenkorb wieder da. Ohne Konto füllen Sie ihn bitte noch einmal.
checkout-wrong-fields = Wir haben noch nichts bestellt. Bitte korrigieren Sie die markierten Felder.

# Bestellungen
order = Bestellung
your-orders = Ihre Bestellungen
order-number = { $number }, bestellt am { $date }
order-next = Wir haben Ihre Bestellung und bereiten sie vor. Diese Seite zeigt jedes Paket, sobald es unterwegs ist.
confirmation-to = Ihre Bestätigung geht an
ordered-goods = Das haben Sie bestellt
add-again = Noch einmal in den Warenkorb
ordered-on = Bestellung { $number }, { $date }
earlier-orders = Frühere Bestellungen
older-orders = Ältere Bestellungen
archived-orders = Bestellungen von vor dem { $date } liegen in unserem Archiv. Bitte schreiben Sie uns, wenn Sie eine davon brauchen.
no-orders = Sie haben noch nichts bestellt.
after-gift-cards = Nach Gutscheinen
backorder-days = { $days ->
    [one] Bereit 1 Werktag nach Ihrer Bestellung
   *[other] Bereit { $days } Werktage nach Ihrer Bestellung
}
units-backordered = { $count } Stück im Lieferrückstand, Lieferung folgt
units-canceled = { $count } Stück storniert

order-is-accepted = Danke, { $name }
order-is-placed = Danke, { $name }
order-is-paid = Danke, { $name }
order-is-allocated = Wir bereiten Ihre Bestellung vor
order-is-partly_shipped = Ein Teil Ihrer Bestellung ist unterwegs
order-is-shipped = Ihre Bestellung ist unterwegs
order-is-delivered = Ihre Bestellung ist angekommen
order-complete = Ihre Bestellung ist abgeschlossen
order-is-cancelled = Diese Bestellung wurde storniert
order-is-partly_returned = Sie haben einen Teil dieser Bestellung zurückgeschickt
order-is-returned = Sie haben diese Bestellung zurückgeschickt

status-accepted = Bestellt
status-placed = Bestellt
status-paid = Bestellt und bezahlt
status-allocated = In Vorbereitung
status-partly_shipped = Teilweise unterwegs
status-shipped = Unterwegs
status-delivered = Angekommen
status-cancelled = Storniert
status-partly_returned = Teilweise zurückgeschickt
status-returned = Zurückgeschickt

parcel = Paket { $number }
step-ordered = Bestellt
step-preparing = In Vorbereitung
step-sent = Unterwegs
step-delivered = Angekommen
refund-pending = Erstattung unterwegs
refund-done = Erstattet
refund-by_hand = Erstattung in Arbeit
refund-nothing_taken = Nicht abgebucht
refund-to-gift-card = (auf Ihren Gutschein)
credit-of = Gutschrift vom { $date }
credit-reduction = Preisnachlass
credit-fee = Zahlungsgebühr
credit-total = Gutschrift
credit-tax = Enthaltene Steuer
credit-retained = Nicht erstattet
store-credit = Guthaben
store-credit-use = Geben Sie den Code an der Kasse ein, um mit dem restlichen Guthaben zu bezahlen.
store-credit-sent = Der Code steht in unserer Nachricht zur Erstattung.
store-credit-issued = Diesen Betrag haben wir gutgeschrieben. Bei einem Umtausch bezahlt er den Ersatz, der eine eigene Bestellung ist.
cancel-order = Diese Bestellung stornieren
cancel-rest = Alles stornieren, was noch nicht unterwegs ist
cancel-why = Das lässt sich nicht rückgängig machen. Was Sie für diese Artikel bezahlt haben, senden wir zurück.
cancel-except = Artikel ohne Widerrufsrecht bleiben in Ihrer Bestellung.
cancel-sure = Ja, stornieren
order-with-number = Bestellung { $number }
postcode-why = Mit der Postleitzahl der Lieferadresse sehen Sie die ganze Bestellung, und können sie stornieren oder widerrufen.
show-order = Bestellung zeigen
track-why = Geben Sie die Nummer aus unserer Nachricht ein, und wohin das Paket geht.
track-other = Eine andere Bestellung mit ihrer Nummer finden
track-place = Postleitzahl, oder der Ort, wenn die Adresse keine Postleitzahl hat
track-wrong = Dorthin geht die Bestellung nicht. Bitte prüfen Sie die Eingabe und versuchen Sie es noch einmal.
track-unknown = Wir kennen keine Bestellung mit dieser Nummer, die dorthin geht. Bitte prüfen Sie beides.
track-more = Die ganze Bestellung sehen Sie über den Link in unserer Nachricht.
track-sign-in = Melden Sie sich an, um alle Bestellungen Ihres Kontos zu sehen.
payment-unknown = Kehren Sie dorthin zurück, wo Sie bestellt haben
payment-unknown-why = Diese Seite kann Ihre Bestellung nicht zeigen, weil sie an anderer Stelle begonnen hat. Wenn Sie bezahlt haben, schließen wir sie ab und senden die Bestätigung an den Kontakt, den Sie angegeben haben. Bitte suchen Sie diese Nachricht, bevor Sie noch einmal kaufen.
payment-of-guest = Diese Zahlung hat vor Ihrer Anmeldung begonnen
payment-of-guest-why = Ihr Konto zeigt dazu keine Bestellung. Wenn sie zustande kam, geht die Bestätigung an den Kontakt, den Sie an der Kasse angegeben haben. Sonst wird nichts abgebucht. Bitte suchen Sie diese Nachricht, bevor Sie noch einmal kaufen.
open-link = Bitte öffnen Sie noch einmal den Link in unserer E-Mail
open-link-why = Dieser Browser kennt den Link zu Ihrer Bestellung noch nicht, oder hat ihn vergessen.
guess-wait =
    { $count ->
        [one] Das war mehrmals falsch. Bitte prüfen Sie es, und versuchen Sie es in einer Minute noch einmal.
       *[other] Das war mehrmals falsch. Bitte prüfen Sie es, und versuchen Sie es in { $count } Minuten noch einmal.
    }
invoice = Rechnung
receipt = Kaufbeleg
receipt-pdf = Kaufbeleg als PDF
tax-invoice = Steuerrechnung
tax-invoice-pdf = Steuerrechnung als PDF
invoice-pdf = Rechnung als PDF
order-too-late = Sie hatten diese Bestellung schon aufgegeben, für Änderungen war es deshalb zu spät. Sie gilt so, wie sie hier steht.
order-not-canceled = Diese Bestellung lässt sich nicht mehr stornieren.
return-goods = Etwas zurückschicken
return-why = Wählen Sie, was Sie zurückschicken möchten. Wir schreiben Ihnen die Adresse für das Paket.
return-reason = Grund (freiwillig)
request-return = Rücksendung anmelden
return-requested = Rücksendung { $number }: Wir warten auf die Produkte. Die Adresse für das Paket steht in unserer Nachricht.
return-to = Senden Sie das Paket an diese Adresse, und legen Sie die Nummer Ihrer Bestellung hinein:
return-declined = Rücksendung { $number }: Wir konnten sie nicht annehmen.
return-received = Rücksendung { $number }: Die Produkte sind angekommen.
return-refused = Diese Rücksendung geht nicht. Bitte wählen Sie mindestens ein Produkt, das Sie schon haben.
returns-days = Rückgabe innerhalb von { $days ->
    [one] { $days } Tag
   *[other] { $days } Tagen
  } nach der Zustellung
returns-none = Keine Rückgabe. Wenn mit einem Produkt etwas nicht stimmt, schreiben Sie uns.
returns-until = Sie können eine Rücksendung bis zum { $date } anmelden.
returns-ended = Die Frist für Rücksendungen endete am { $date }. Wenn mit einem Produkt etwas nicht stimmt, schreiben Sie uns.

# Ware, die der Shop nicht zählt, auf der Produktseite
supply-on_order = Wird nach Ihrer Bestellung für Sie gemacht
supply-ready = Auf Lager
supply-download = Download nach der Zahlung
supply-licence_key = Sie erhalten den Schlüssel gleich nach der Zahlung
supply-gift_card = Sie erhalten den Code nach der Zahlung per E-Mail

# Digitale Ware einer Bestellung
digital-goods = Ihre digitalen Produkte
digital-delivery = Ein Versand ist nicht nötig. Downloads, Schlüssel und Gutscheine erhalten Sie gleich nach der Zahlung auf der Seite Ihrer Bestellung und per E-Mail.
download = { $name } herunterladen
download-until = Dieser Link gilt bis { $date }. Danach laden Sie diese Seite neu, und sie hat einen neuen.
download-expired = Dieser Link ist abgelaufen
download-expired-why = Ihre Bestellung hat einen neuen Link zur selben Datei.

# Sellers, and the order of lists
seller = Verkäufer
manufacturer = Hersteller
warnings = Warnhinweise und Sicherheit
seller-is-trader = Dieses Unternehmen verkauft hier gewerblich. Wenn Sie seine Produkte kaufen, ist es Ihr Vertragspartner und sendet Ihr Paket.
seller-is-away = Dieses Unternehmen verkauft hier zurzeit nicht. Ihre Rechte aus früheren Bestellungen bleiben bestehen.
seller-rating = { $count ->
        [one] aus einer Bewertung seiner Produkte
       *[other] aus { $count } Bewertungen seiner Produkte
    }
seller-imprint = Impressum
seller-register = Register: { $number }
seller-vat = Umsatzsteuer-ID: { $number }
seller-promise = Der Verkäufer hat zugesagt, nur Produkte anzubieten, die dem Recht der EU entsprechen.
seller-returns = Adresse für Rücksendungen
seller-goods = Produkte dieses Verkäufers
ranking-title = So sortieren wir Produkte
ranking-lead = Wenn Sie keine andere Sortierung wählen, entscheidet Folgendes, das Wichtigste zuerst:
ranking-words = In einer Suche: wie gut Titel, Marke, Kategorie und Beschreibung zu Ihren Wörtern passen.
ranking-orders = Wie oft das Produkt in den letzten 90 Tagen bestellt wurde.
ranking-boosts = Wir können einzelne Produkte, Marken oder Kategorien nach oben oder unten rücken. Das kann mehr zählen als Bestellungen.
ranking-new = Bei Gleichstand stehen neuere Produkte vorn.
ranking-own = Für unsere eigenen Produkte und die der Verkäufer gelten dieselben Regeln. Verkäufer können keinen höheren Platz kaufen.
ranking-who = Wer hier verkauft
ranking-traders = Alle Verkäufer sind Unternehmer in der EU, daher gelten Ihre Verbraucherrechte bei jedem Kauf. Die Seite eines Produkts nennt seinen Verkäufer. Nennt sie keinen Vertragspartner, kaufen Sie bei uns.
ranking-duties = Der Verkäufer liefert seine Produkte, nimmt sie zurück und haftet für Mängel. { $shop } nimmt Ihre Zahlung für den Verkäufer entgegen und zahlt Erstattungen aus.

# Carts and orders with goods of sellers
part-contract = Ihr Vertragspartner ist { $seller }.
part-about = Über den Verkäufer
part-due = Voraussichtlich bis { $date }
part-not-delivered = { $seller } liefert nicht an diese Adresse. Bitte entfernen Sie diese Produkte aus dem Warenkorb, oder wählen Sie eine andere Adresse.
part-return-to = Senden Sie die Produkte von { $seller } an diese Adresse, und legen Sie die Nummer Ihrer Bestellung ins Paket:
cart-many-sellers = Wir konnten { $title } nicht hinzufügen, weil Produkte von 20 Verkäufern im Warenkorb sind. Bitte kaufen Sie diese zuerst, oder entfernen Sie die eines Verkäufers.

# Widerruf
withdraw-here = Vertrag widerrufen
withdraw-until = Sie können vor dem { $date } widerrufen.
withdraw-open = Sie können bis 14 Tage nach der letzten Lieferung widerrufen.
withdraw-by-part = Für die Artikel jedes Verkäufers können Sie bis 14 Tage nach dessen letzter Lieferung widerrufen.
withdrawn = Ihr Widerruf ist am { $date } eingegangen. Wir haben Ihnen eine Bestätigung geschickt.
withdraw-title = Vertrag widerrufen
withdraw-why = Sie brauchen keinen Grund. Was wir noch nicht verschickt haben, stornieren und erstatten wir. Den Rest senden Sie bitte innerhalb von 14 Tagen zurück, und wir erstatten ihn, sobald er hier ist.
withdraw-goods = Was möchten Sie widerrufen?
withdraw-contact = E-Mail für die Bestätigung, oder die Telefonnummer der Bestellung
withdraw-confirm = Widerruf bestätigen
withdraw-refused = Dieser Widerruf ist nicht möglich. Bitte wählen Sie mindestens ein Produkt.
withdraw-over = In dieser Bestellung gibt es nichts mehr, was Sie widerrufen können.
withdraw-from-list = Öffnen Sie eine Ihrer Bestellungen, und widerrufen Sie dort.
withdraw-as-guest = Eine Bestellung ohne Anmeldung finden
order-number-field = Bestellnummer
order-contact = E-Mail oder Telefonnummer der Bestellung
order-unknown = Wir kennen keine Bestellung mit dieser Nummer, diesem Kontakt und dieser Postleitzahl. Bitte prüfen Sie alle drei.
wrong-number = Bitte geben Sie die Nummer aus unserer E-Mail ein, etwa 7K2M9-4XQ0D.
no-withdrawal-consent = Ich stimme zu, dass ich den Kauf dieser Produkte nicht widerrufen kann. Downloads und Lizenzschlüssel möchte ich vor Ablauf der Widerrufsfrist erhalten. Ich weiß, dass mein Widerrufsrecht erlischt, sobald ich einen Download öffne oder einen Schlüssel erhalte.

push-offer = Neuigkeiten zu dieser Bestellung in diesem Browser zeigen
push-on = Dieser Browser zeigt Ihnen, wenn die Bestellung unterwegs ist.
push-failed = Dieser Browser hat Mitteilungen nicht erlaubt. Wir schreiben Ihnen trotzdem an Ihre Kontaktadresse.

# Fehler: was passiert ist, und was zu tun ist
error-title = Etwas ist schiefgegangen
error-home = Zur Startseite
form-signed-out = Wir haben das nicht gespeichert, weil Sie nicht mehr angemeldet sind. Ihre Eingaben sind noch da. Bitte melden Sie sich an, und senden Sie sie dann noch einmal.
sign-in-beside = In einem neuen Tab anmelden
form-later = Wir haben das nicht gespeichert, weil ein Teil unseres Shops nicht antwortet. Ihre Eingaben sind noch da. Bitte warten Sie ein paar Sekunden, und senden Sie sie noch einmal.
form-too-often = Wir haben das nicht gespeichert, weil Sie in kurzer Zeit viele Formulare gesendet haben. Ihre Eingaben sind noch da. Bitte senden Sie sie später noch einmal.
error-400 = Dieser Link oder dieses Formular ist veraltet oder unvollständig
help-400 = Es wurde nichts geändert. Bitte gehen Sie zurück, laden Sie die Seite neu, und prüfen Sie Ihre Eingaben.
error-401 = Diese Seite ist privat
help-401 = Bitte öffnen Sie sie in dem Browser, mit dem Sie bestellt haben.
error-403 = Dieses Formular kam von einer anderen Website
help-403 = Zu Ihrer Sicherheit nehmen wir Formulare nur von unseren eigenen Seiten an. Bitte öffnen Sie die Seite neu, und senden Sie das Formular von dort.
error-404 = Hier ist nichts
help-404 = Vielleicht stimmt die Adresse nicht, oder wir verkaufen dieses Produkt nicht mehr.
error-409 = Das geht gerade nicht
help-409 = Inzwischen hat sich etwas geändert. Bitte gehen Sie zurück, und sehen Sie noch einmal nach.
error-413 = Ihr Text ist zu lang
help-413 = Bitte gehen Sie zurück, und geben Sie einen kürzeren Text ein.
error-429 = Zu viele Anfragen
help-429 = Bitte warten Sie ein paar Sekunden, und laden Sie die Seite neu.
wait =
    { $count ->
        [one] Bitte versuchen Sie es in einer Minute noch einmal.
       *[other] Bitte versuchen Sie es in { $count } Minuten noch einmal.
    }
error-503 = Diese Seite können wir gerade nicht zeigen
help-503 = Ein Teil unseres Shops antwortet nicht. Bitte warten Sie ein paar Sekunden, und laden Sie die Seite neu. Ihr Warenkorb ist gespeichert.
error-other = Bei uns ist etwas schiefgegangen
help-other = Bitte versuchen Sie es in einer Minute noch einmal. Wenn Sie gerade bestellt haben, sehen Sie zuerst in Ihren Bestellungen nach.

# Länder, nach ISO 3166-1. Die Kasse zeigt sie in dieser Reihenfolge.
country-AF = Afghanistan
country-EG = Ägypten
country-AX = Ålandinseln
country-AL = Albanien
country-DZ = Algerien
country-AS = Amerikanisch-Samoa
country-VI = Amerikanische Jungferninseln
country-UM = Amerikanische Überseeinseln
country-AD = Andorra
country-AO = Angola
country-AI = Anguilla
country-AQ = Antarktis
country-AG = Antigua und Barbuda
country-GQ = Äquatorialguinea
country-AR = Argentinien
country-AM = Armenien
country-AW = Aruba
country-AZ = Aserbaidschan
country-ET = Äthiopien
country-AU = Australien
country-BS = Bahamas
country-BH = Bahrain
country-BD = Bangladesch
country-BB = Barbados
country-BY = Belarus
country-BE = Belgien
country-BZ = Belize
country-BJ = Benin
country-BM = Bermuda
country-BT = Bhutan
country-BO = Bolivien
country-BA = Bosnien und Herzegowina
country-BW = Botsuana
country-BV = Bouvetinsel
country-BR = Brasilien
country-VG = Britische Jungferninseln
country-IO = Britisches Territorium im Indischen Ozean
country-BN = Brunei Darussalam
country-BG = Bulgarien
country-BF = Burkina Faso
country-BI = Burundi
country-CV = Cabo Verde
country-CL = Chile
country-CN = China
country-CK = Cookinseln
country-CR = Costa Rica
country-CI = Côte d’Ivoire
country-CW = Curaçao
country-DK = Dänemark
country-DE = Deutschland
country-DM = Dominica
country-DO = Dominikanische Republik
country-DJ = Dschibuti
country-EC = Ecuador
country-SV = El Salvador
country-ER = Eritrea
country-EE = Estland
country-SZ = Eswatini
country-FK = Falklandinseln
country-FO = Färöer
country-FJ = Fidschi
country-FI = Finnland
country-FR = Frankreich
country-GF = Französisch-Guayana
country-PF = Französisch-Polynesien
country-TF = Französische Süd- und Antarktisgebiete
country-GA = Gabun
country-GM = Gambia
country-GE = Georgien
country-GH = Ghana
country-GI = Gibraltar
country-GD = Grenada
country-GR = Griechenland
country-GL = Grönland
country-GP = Guadeloupe
country-GU = Guam
country-GT = Guatemala
country-GG = Guernsey
country-GN = Guinea
country-GW = Guinea-Bissau
country-GY = Guyana
country-HT = Haiti
country-HM = Heard und McDonaldinseln
country-HN = Honduras
country-IN = Indien
country-ID = Indonesien
country-IQ = Irak
country-IR = Iran
country-IE = Irland
country-IS = Island
country-IM = Isle of Man
country-IL = Israel
country-IT = Italien
country-JM = Jamaika
country-JP = Japan
country-YE = Jemen
country-JE = Jersey
country-JO = Jordanien
country-KY = Kaimaninseln
country-KH = Kambodscha
country-CM = Kamerun
country-CA = Kanada
country-BQ = Karibische Niederlande
country-KZ = Kasachstan
country-QA = Katar
country-KE = Kenia
country-KG = Kirgisistan
country-KI = Kiribati
country-CC = Kokosinseln
country-CO = Kolumbien
country-KM = Komoren
country-CG = Kongo-Brazzaville
country-CD = Kongo-Kinshasa
country-HR = Kroatien
country-CU = Kuba
country-KW = Kuwait
country-LA = Laos
country-LS = Lesotho
country-LV = Lettland
country-LB = Libanon
country-LR = Liberia
country-LY = Libyen
country-LI = Liechtenstein
country-LT = Litauen
country-LU = Luxemburg
country-MG = Madagaskar
country-MW = Malawi
country-MY = Malaysia
country-MV = Malediven
country-ML = Mali
country-MT = Malta
country-MA = Marokko
country-MH = Marshallinseln
country-MQ = Martinique
country-MR = Mauretanien
country-MU = Mauritius
country-YT = Mayotte
country-MX = Mexiko
country-FM = Mikronesien
country-MC = Monaco
country-MN = Mongolei
country-ME = Montenegro
country-MS = Montserrat
country-MZ = Mosambik
country-MM = Myanmar
country-NA = Namibia
country-NR = Nauru
country-NP = Nepal
country-NC = Neukaledonien
country-NZ = Neuseeland
country-NI = Nicaragua
country-NL = Niederlande
country-NE = Niger
country-NG = Nigeria
country-NU = Niue
country-KP = Nordkorea
country-MP = Nördliche Marianen
country-MK = Nordmazedonien
country-NF = Norfolkinsel
country-NO = Norwegen
country-OM = Oman
country-AT = Österreich
country-PK = Pakistan
country-PS = Palästinensische Autonomiegebiete
country-PW = Palau
country-PA = Panama
country-PG = Papua-Neuguinea
country-PY = Paraguay
country-PE = Peru
country-PH = Philippinen
country-PN = Pitcairninseln
country-PL = Polen
country-PT = Portugal
country-PR = Puerto Rico
country-MD = Republik Moldau
country-RE = Réunion
country-RW = Ruanda
country-RO = Rumänien
country-RU = Russland
country-SB = Salomonen
country-ZM = Sambia
country-WS = Samoa
country-SM = San Marino
country-ST = São Tomé und Príncipe
country-SA = Saudi-Arabien
country-SE = Schweden
country-CH = Schweiz
country-SN = Senegal
country-RS = Serbien
country-SC = Seychellen
country-SL = Sierra Leone
country-ZW = Simbabwe
country-SG = Singapur
country-SX = Sint Maarten
country-SK = Slowakei
country-SI = Slowenien
country-SO = Somalia
country-HK = Sonderverwaltungsregion Hongkong
country-MO = Sonderverwaltungsregion Macau
country-ES = Spanien
country-SJ = Spitzbergen und Jan Mayen
country-LK = Sri Lanka
country-BL = St. Barthélemy
country-SH = St. Helena
country-KN = St. Kitts und Nevis
country-LC = St. Lucia
country-MF = St. Martin
country-PM = St. Pierre und Miquelon
country-VC = St. Vincent und die Grenadinen
country-ZA = Südafrika
country-SD = Sudan
country-GS = Südgeorgien und die Südlichen Sandwichinseln
country-KR = Südkorea
country-SS = Südsudan
country-SR = Suriname
country-SY = Syrien
country-TJ = Tadschikistan
country-TW = Taiwan
country-TZ = Tansania
country-TH = Thailand
country-TL = Timor-Leste
country-TG = Togo
country-TK = Tokelau
country-TO = Tonga
country-TT = Trinidad und Tobago
country-TD = Tschad
country-CZ = Tschechien
country-TN = Tunesien
country-TR = Türkei
country-TM = Turkmenistan
country-TC = Turks- und Caicosinseln
country-TV = Tuvalu
country-UG = Uganda
country-UA = Ukraine
country-HU = Ungarn
country-UY = Uruguay
country-UZ = Usbekistan
country-VU = Vanuatu
country-VA = Vatikanstadt
country-VE = Venezuela
country-AE = Vereinigte Arabische Emirate
country-US = Vereinigte Staaten
country-GB = Vereinigtes Königreich
country-VN = Vietnam
country-WF = Wallis und Futuna
country-CX = Weihnachtsinsel
country-EH = Westsahara
country-CF = Zentralafrikanische Republik
country-CY = Zypern

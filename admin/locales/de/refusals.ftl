## What staff typed. A reason follows the name of its field

typed-two-meanings = „{ $text }“ kann { $thousands } oder { $decimal } bedeuten; schreiben Sie { $thousands },00 oder { $decimal }
typed-rate = verwenden Sie einen Prozentsatz von 0 bis 100
typed-rate-places = verwenden Sie einen Prozentsatz von 0 bis 100 mit höchstens vier Nachkommastellen
typed-long-text = der Text ist zu lang; kürzen Sie ihn
typed-no-currency = geben Sie die Währung der Beträge an
typed-minus = der Betrag darf hier nicht negativ sein
typed-grams = geben Sie das Gewicht in Gramm an
typed-short-name = verwenden Sie Buchstaben von A bis Z, Ziffern und Bindestriche
typed-time = schreiben Sie Datum und Uhrzeit wie 2026-12-24 23:59
typed-units = verwenden Sie eine ganze Zahl von 0 bis { $most }
typed-no-place = nennen Sie den Lagerort für den neuen Bestand, etwa main
typed-options = schreiben Sie jede Option in eine eigene Zeile und ihre Werte hinter einen Doppelpunkt: Größe: S, M, L
typed-option-twice = schreiben Sie alle Werte von { $name } in eine Zeile
typed-option-count = geben Sie 1 bis { $most } Optionen an
typed-variant-count = das sind { $count } Varianten; ein Produkt hat höchstens { $most }
typed-option-missing = geben Sie auch die Werte von { $option } an, die Ihre Varianten haben
typed-sku-start = geben Sie einen kurzen Anfang für die SKUs an, etwa KLEID

## Names that the shop does not know, and the answers to its question

refused-name = Stimmt dieser Name?
unknown-skus = kein Produkt hat die SKU „{ $name }“.
unknown-tags = kein Produkt hat den Tag „{ $name }“.
unknown-categories = es gibt keine Kategorie „{ $name }“.
choice-use = { $name } verwenden
choice-new = Ja, neu anlegen
choice-sure = Stimmt so, weiter

## Titles

refused-check = Bitte prüfen Sie Ihre Eingaben
refused-page-used = Diese Seite wurde schon abgeschickt
refused-changed = Jemand anderes hat das geändert
refused-too-large = Das ist zu groß
refused-too-late = Der Shop hat nicht rechtzeitig geantwortet
refused-no-answer = Ein Teil des Shops antwortet nicht
refused-signed-out = Bitte melden Sie sich an
refused-stock = Das Produkt ist gespeichert, sein Bestand aber nicht
refused-others-saved = Die übrigen Änderungen sind gespeichert, diese aber nicht

## Reasons

refused-permission = Dafür brauchen Sie die Berechtigung „{ $permission }“. Bitten Sie den Inhaber des Shops darum.
refused-not-found = Der Link ist falsch, oder sein Ziel wurde gelöscht.
refused-is-now = { $name } ist jetzt { $value }.
refused-is-different = { $name } hat sich geändert.
refused-cell-changed = jemand aus dem Team hat das geändert; laden Sie die Seite neu, um den neuen Wert zu sehen
refused-some = Nicht geändert: { $count } von { $all }. Der erste Grund: { $reason }
refused-no-reason = der Shop hat keinen Grund genannt
refused-no-item = geben Sie für mindestens einen Artikel eine Stückzahl an
refused-no-quantity = geben Sie eine Stückzahl an
refused-too-many-orders = wählen Sie höchstens { $most } Bestellungen aus
refused-too-many-products = ändern Sie höchstens { $most } Produkte auf einmal
refused-no-location = geben Sie den Namen eines Lagerorts an, etwa eu-1
refused-broken-file = die Datei ist nicht vollständig angekommen; versuchen Sie es noch einmal
refused-large-table = die Datei ist größer als 15 MB; teilen Sie sie auf, und lassen Sie dabei alle Zeilen eines Produkts zusammen
refused-large-picture = ein Bild darf höchstens 15 MB groß sein; verkleinern Sie es
refused-empty-file = die Datei ist leer; wählen Sie eine andere, oder exportieren Sie sie erneut
refused-large-export = es gibt mehr als 50.000 Treffer; wählen Sie einen Zeitraum oder Status und exportieren Sie erneut
refused-large-newsletter = mehr als 200.000 Adressen passen nicht in eine Datei; lesen Sie sie mit einem Programm und einem API-Schlüssel aus

## What answers for programs mean to staff

means-unknown = das passt hier nicht; ändern Sie es und versuchen Sie es noch einmal
means-needed = füllen Sie dieses Feld aus
means-old-page = diese Seite ist veraltet; laden Sie sie neu
means-from-list = wählen Sie einen Wert aus der Liste
means-yes-or-no = wählen Sie Ja oder Nein
means-not-negative = verwenden Sie eine ganze Zahl ab 0
means-at-least-one = verwenden Sie eine Zahl ab 1
means-whole = verwenden Sie eine ganze Zahl
means-limit = verwenden Sie 1 bis 10.000, oder lassen Sie das Feld für „unbegrenzt“ leer
means-too-high = dieser Betrag ist zu hoch
means-too-long = dieser Text ist zu lang
means-rate = verwenden Sie einen Prozentsatz von 0 bis 100 %
means-effect = verwenden Sie einen Prozentsatz von 0 bis 100 %, keinen negativen Betrag und mindestens 1 Stück
means-later = wählen Sie einen Zeitpunkt nach dem Beginn
means-list-changed = Diese Liste hat sich geändert. Öffnen Sie sie wieder auf der ersten Seite.
means-taken = dieser Name oder Code ist schon vergeben; verwenden Sie einen anderen
means-page-used = Mit dieser Seite wurde schon eine andere Änderung abgeschickt. Laden Sie sie neu und prüfen Sie, ob diese ausgeführt wurde.
means-load-again = Laden Sie die Seite neu und wiederholen Sie Ihre Änderung.
means-no-database = Die Datenbank des Shops antwortet gerade nicht. Versuchen Sie es gleich noch einmal.
means-currency = verwenden Sie das Kürzel einer Währung, etwa EUR
means-country = verwenden Sie den Namen oder das Kürzel eines Landes, etwa DE
means-small-letters = verwenden Sie Kleinbuchstaben, Ziffern und Bindestriche
means-broken-link = dieser Link ist unvollständig
means-no-answer = Der Shop kann das gerade nicht erledigen. Versuchen Sie es in ein paar Sekunden noch einmal.
means-too-late = Das hat zu lange gedauert. Prüfen Sie das Ergebnis, bevor Sie eine Änderung wiederholen.
means-too-large = Das ist mehr, als der Shop auf einmal annimmt. Teilen Sie es auf.
means-cancelled = Die Bestellung ist storniert.
means-left = Die Bestellung ist schon versendet.
means-too-late-to-stop = Das lässt sich nicht mehr stoppen. Öffnen Sie die Bestellung, um zu sehen, was passiert ist.
means-not-in-this-state = Das geht bei dieser Bestellung gerade nicht. Öffnen Sie sie, um den Grund zu sehen; vielleicht wartet sie auf eine Überweisung oder die Abholung.

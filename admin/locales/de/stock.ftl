## After a form

done-received = Wareneingang gebucht
done-counted = Zählung gespeichert
done-moved = Bestand umgelagert

## Changes in the history

stock-change-received = Wareneingang
stock-change-adjusted = Korrigiert
stock-change-moved = Umgelagert
stock-change-counted = Gezählt
stock-change-reserved = Reserviert
stock-change-purchased = Verkauft
stock-change-confirmed = Verkauft
stock-change-released = Reservierung aufgehoben
stock-change-expired = Reservierung unbezahlt abgelaufen

## Reasons that the dashboard itself stores

stock-reason-Undo = Rückgängig gemacht
stock-reason-Import = Import

## What the log of changes says

stock-step-receive = Wareneingang
stock-step-count = Gezählt
stock-step-move = Umgelagert
stock-step-expect = Lieferung vorgemerkt
stock-step-change = Lieferung geändert
stock-step-cancel = Lieferung storniert
stock-step-close = Lagerort geschlossen

## stock.html

stock-open-product = Produkt öffnen
stock-find-product = Produkt suchen
stock-stock-by-location = Bestand nach Lagerort
stock-location = Lagerort
stock-on-hand = Bestand
stock-committed = Zugesagt
stock-unsold = Unverkauft
stock-uncovered-orders = Bestellungen ohne Ware
stock-order-lacks-units = { $number }: in { $location } fehlen { $units }
stock-held = Reserviert
stock-available = Verfügbar
stock-no-units-yet = Diese SKU hatte noch keinen Bestand.
stock-held-units-belong = Der Bestand ist alles, was im Regal steht. Zugesagte Ware ist verkauft und noch nicht versandt. Reservierte Ware gehört Kunden, die gerade bezahlen.
stock-shop-may-sell-units = Der Shop darf { $units } Stück verkaufen, bevor er sie hat, davon jetzt noch { $available }.
stock-shop-sells-any-number = Der Shop verkauft beliebig viele Stück, bevor er sie hat.
stock-untracked = Ohne Bestandsführung
stock-is-untracked = Dieser Bestand wird nicht geführt, daher verkauft der Shop beliebig viele Stück.
stock-units-on-shelf = Alle Stück im Regal, auch die verkauften
stock-track = Bestand führen und nur die gezählten Stück verkaufen
stock-change-it-at-product = Beim Produkt ändern
stock-sold-units-are-still = { $missing ->
    [one] { $missing } verkauftes Stück muss noch gefertigt oder bestellt werden. Buchen Sie den Wareneingang hier: Er geht zuerst an diese Bestellung.
   *[other] { $missing } verkaufte Stück müssen noch gefertigt oder bestellt werden. Buchen Sie den Wareneingang hier: Er geht zuerst an diese Bestellungen.
 }
stock-warn-below = Warnen unter
stock-available-units = Stück verfügbar
stock-dashboard-warns-below-available = Das Dashboard warnt, wenn weniger als { $reorder_point } Stück verfügbar sind.
stock-most-in-one-order = Höchstens pro Bestellung
stock-units = Stück
stock-counts-found-units-missing = { $short ->
    [one] Laut Zählung fehlt { $short } Stück, das einem Kunden zugesagt ist.
   *[other] Laut Zählung fehlen { $short } Stück, die Kunden zugesagt sind.
 }
stock-change-stock = Bestand ändern
stock-what-happened = Was ist passiert?
stock-receive = Einbuchen
stock-count = Zählen
stock-move = Umlagern
stock-units-that-arrived = Gelieferte Stückzahl
stock-delivery-note = Lieferschein
stock-delivery-note-example = LS-1190
stock-units-in-with-held = Alle Stück im Regal in { $location }, auch die verkauften
stock-reason-for-difference = Grund für eine Abweichung
stock-save-count = Zählung speichern
stock-broken = Beschädigt
stock-not-found = Nicht auffindbar
stock-counted-wrongly-before = Zuvor falsch gezählt
stock-from = Von
stock-to = Nach
stock-download = Download
stock-licence-keys = Lizenzschlüssel
stock-buyers-get-kb-from = Käufer erhalten <b>{ $name }</b>, { $size } kB, vom { $time }
stock-there-is-no-file = Es gibt noch keine Datei. Käufer warten, bis Sie eine hochladen.
stock-another-file-also = Neue Datei, auch für frühere Käufer (höchstens 1 GB)
stock-file-at-most-1 = Datei (höchstens 1 GB)
stock-upload = Hochladen
stock-for-sale = Zum Verkauf
stock-sold = Verkauft
stock-new-keys-one = Neue Schlüssel, einer pro Zeile
stock-history = Verlauf
stock-change = Änderung
stock-by = Von
stock-order = Eine Bestellung
stock-shopper = Ein Kunde
stock-up-to-units-can = Bis zu { $in_advance } Stück können vorab verkauft werden
stock-any-number-of-units = Beliebig viele Stück können vorab verkauft werden
stock-history-is-not-available = Der Verlauf ist gerade nicht verfügbar.
stock-load-it-again = Neu laden
stock-each-change-of-stock = Jede Änderung des Bestands erscheint hier.

## stocks.html

stock-to-reorder = Nachbestellen
stock-find-stock = Bestand suchen
stock-words-of-product = Wörter aus dem Produkt oder eine SKU
stock-product-or-sku = Produkt oder SKU
stock-find = Suchen
stock-names-load-later = Namen folgen später
stock-no-product = Kein Produkt
stock-allows-backorders = (Vorabverkauf möglich)
stock-no-product-fits = Kein Produkt passt.
stock-show-all-stock = Ganzen Bestand anzeigen
stock-no-sku-is-below = Keine SKU liegt unter ihrem Meldebestand. Sie legen ihn auf der Seite der SKU fest.
stock-add-product-and-enter = Legen Sie ein Produkt an und tragen Sie den Bestand dort oder hier ein.
stock-held-for-unpaid-orders = Für unbezahlte Bestellungen reserviert
stock-there-are-more-unpaid = Es gibt mehr unbezahlte Bestellungen, als diese Liste zusammenzählt
stock-free-again-if-nobody = Wieder frei, wenn niemand zahlt
stock-held-units = Reserviert
stock-unpaid-orders = Unbezahlte Bestellungen
stock-free-again-at-latest = Spätestens wieder frei
stock-free-again = Wieder frei
stock-most-units-of-product = Höchstmenge eines Produkts pro Bestellung
stock-no-limit = Unbegrenzt
stock-so-nobody-can-hold = So kann niemand den ganzen Bestand reservieren, ohne zu zahlen. Auf der Seite einer SKU lässt sich eine andere Grenze festlegen. Am Telefon kann Ihr Team mehr verkaufen.
stock-receive-units-of-any = Wareneingang für eine beliebige SKU
stock-close-a-location = Lagerort schließen …
stock-only-empty-location = Nur ein Lagerort ohne Ware, Bestellungen und Lieferungen lässt sich schließen. Er öffnet wieder, sobald er Ware erhält.
stock-close-location = { $location } schließen

## goods.html

stock-units-of-at = { $title }, Bestand in { $location }
stock-count-held = { $reserved } reserviert
stock-count-committed = { $committed } zugesagt
stock-units-of = { $title }, Bestand
stock-new-stock-goes-to = Lagerort für neuen Bestand
stock-new-location = Neuer Lagerort
stock-name-of-new-location = Name eines neuen Lagerorts
stock-location-example = hauptstrasse
stock-and-more = und { $count } weitere

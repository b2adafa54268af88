## Entwürfe

draft = Entwurf
drafts = Entwürfe
drafts-none = Keine offenen Entwürfe. Ein Entwurf kann einen Rabatt, kostenlosen Versand oder eine Steuerbefreiung haben, und der Kunde kann ihn über einen Link bezahlen.
draft-new = Entwurf anlegen
draft-instead = Für Rabatt, Steuerbefreiung oder Kartenzahlung einen Entwurf anlegen
draft-edit = Entwurf bearbeiten
draft-save = Entwurf speichern
draft-delete = Entwurf löschen
draft-created = Angelegt
draft-discount = Rabatt
draft-discount-percent = Rabatt in %
draft-discount-amount = Oder als Betrag
draft-to-pay = Zu zahlen
draft-reserves-nothing = Ein Entwurf reserviert keinen Bestand und folgt Ihren Preisen, bis er bestellt wird.
draft-no-price = Dieser Entwurf hat gerade keinen Preis. Laden Sie die Seite neu. Hilft das nicht, bearbeiten und speichern Sie den Entwurf, um den Fehler zu sehen.
draft-payment-link = Zahlungslink
draft-link-explained = Der Kunde zahlt an Ihrer Kasse. Der Link gilt für eine Bestellung und zeigt jedem, der ihn hat, die Adresse.
draft-link-ends = Sein Zahlungslink gilt dann nicht mehr.
draft-copy = Kopieren
draft-send = An den Kunden senden
draft-place-yourself = Ohne Kartenzahlung bestellen
draft-way-if-placed = Zahlung ohne den Link
draft-is-placed = Aus diesem Entwurf ist eine Bestellung geworden.
draft-earlier-order = Frühere Bestellung
draft-add-item = Artikel hinzufügen
draft-added-item = Die Artikel werden eine zweite Bestellung, die mit { $number } versendet wird.
field-free_shipping = Kostenloser Versand
field-tax_exemption = Freistellungsbescheinigung
script-copied = Kopiert

## Bestellungen, die aufeinander folgen

linked-orders = Verknüpfte Bestellungen
linked-follows = Folgt auf:
linked-followed-by = Gefolgt von:
linked-open-draft = Weitere Artikel warten auf ihre Bestellung oder Zahlung.
linked-one-parcel = In einem Paket versenden
linked-ships-with = Versand mit:
linked-ship-together = Alle als versendet markieren

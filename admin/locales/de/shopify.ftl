## shopify.html

shopify-import = Aus Shopify importieren
shopify-file = CSV-, xlsx- oder ods-Datei, bis 256 MB
shopify-customers-help = Öffnen Sie in Shopify „Kunden“ und klicken Sie auf „Exportieren“. Jeder Kunde erhält ein Konto mit Name, E-Mail-Adresse, Telefonnummer und Standardadresse. Es wird keine E-Mail gesendet. Vor dem Speichern sehen Sie, was sich ändern würde.
shopify-orders-help = Öffnen Sie in Shopify „Bestellungen“ und klicken Sie auf „Exportieren“. Sie und Ihre Kunden können die Bestellungen dann ansehen, aber nicht ändern. Bestand, Rechnungen und Berichte bleiben unverändert, und es wird keine E-Mail gesendet.
shopify-needs-permissions = Sie brauchen die Berechtigungen für Importe und für Kunden. Fragen Sie den Inhaber des Shops.
shopify-large-file = die Datei ist größer als 256 MB; teilen Sie sie auf, und lassen Sie alle Zeilen einer Bestellung zusammen
shopify-recent = Dateien des letzten Tages
shopify-unnamed-file = Datei ohne Namen
shopify-state-uploading = Wird hochgeladen
shopify-state-checking = Wird geprüft
shopify-state-preview = Vorschau
shopify-state-applying = Wird importiert
shopify-state-done = Fertig
shopify-state-failed = Fehlgeschlagen

## shopify_report.html

shopify-import-customers = Kunden importieren
shopify-import-orders = Bestellungen importieren
shopify-uploaded = Hochgeladen von { $owner }, { $time }
shopify-heading-uploading = Die Datei ist nicht vollständig hochgeladen
shopify-heading-checking = Die Datei wird geprüft
shopify-heading-preview = Das würde diese Datei ändern
shopify-heading-applying = Die Datei wird importiert
shopify-heading-failed = Der Import ist fehlgeschlagen
shopify-customers-imported =
    { $count ->
        [one] 1 Kunde importiert
       *[other] { $count } Kunden importiert
    }
shopify-orders-imported =
    { $count ->
        [one] 1 Bestellung importiert
       *[other] { $count } Bestellungen importiert
    }
shopify-progress = Erledigte Zeilen: { $done } von { $rows }
shopify-waiting = Der Shop liest die Datei oder beendet zuerst eine frühere.
shopify-goes-on = Sie können diese Seite schließen. Die Arbeit geht weiter.
shopify-stop = Anhalten
shopify-stop-help = Was schon importiert ist, bleibt.
shopify-discard = Datei verwerfen
shopify-new = Neu
shopify-updated = Korrigiert
shopify-existing = Unverändert
shopify-erased = Früher gelöscht
shopify-failed = Nicht importiert
shopify-dropped-columns = Diese Spalten enthalten Werte, die der Shop nicht speichert: { $columns }
shopify-consent-proof = Ich kann nachweisen, dass diese Kunden in E-Mail-Werbung eingewilligt haben. In den Newsletter aufnehmen: { $count }
shopify-consent-help = Wer sich hier abgemeldet hat, wird nicht aufgenommen. Ohne den Nachweis werden die Kunden importiert, aber nicht aufgenommen.
shopify-errors = Zeilen, die nicht importiert werden
shopify-errors-help = Korrigieren Sie diese Zeilen, und importieren Sie die ganze Datei noch einmal.
shopify-remarks = Hinweise
shopify-row = Zeile
shopify-column = Spalte
shopify-left-out-cell = Ausgelassen: diese Zelle
shopify-left-out-address = Ausgelassen: die Adresse
shopify-first-of = Die ersten { $count } von { $total }

## changes.html

field-consent_proof = Nachweis der Einwilligung
log-shopify-customers = hat Kunden aus Shopify importiert
log-shopify-orders = hat Bestellungen aus Shopify importiert

## imported_orders.html, imported_order.html

imported-orders = Importierte Bestellungen
imported-tab = Importiert
imported-number = Bestellung
imported-number-or-email = Nummer oder E-Mail
imported-none = Keine importierten Bestellungen gefunden.
imported-read-only = Diese Bestellung wurde aus Shopify importiert. Sie lässt sich nicht ändern.
imported-details = Angaben
imported-discount = Rabatt
imported-tax = Steuer
imported-total = Gesamt
imported-erased = Personenbezogene Daten gelöscht
imported-status-authorized = Autorisiert
imported-status-expired = Abgelaufen
imported-status-paid = Bezahlt
imported-status-partially_paid = Teilweise bezahlt
imported-status-partially_refunded = Teilweise erstattet
imported-status-pending = Ausstehend
imported-status-refunded = Erstattet
imported-status-voided = Zahlung storniert
imported-status-fulfilled = Versandt
imported-status-partial = Teilweise versandt
imported-status-restocked = Wieder eingelagert
imported-status-unfulfilled = Nicht versandt

## Lists and forms

sellers = Verkäufer
role-seller = Verkäufer
logged-seller = den Verkäufer
sellers-none = Andere Unternehmen können in Ihrem Shop verkaufen. Sie stellen ihre Waren ein und versenden sie, und Kunden zahlen einmal für alles.
sellers-not-offered = Der Marktplatz für andere Verkäufer ist in Ihrem Land nicht verfügbar.
sellers-add = Verkäufer hinzufügen
sellers-add-help = Auf der nächsten Seite laden Sie eine Person ein, die den Rest ausfüllt. Nur Unternehmen in der EU können verkaufen.
sellers-company = Name des Unternehmens
sellers-short-name = Kurzname
sellers-short-name-help = Der Kurzname steht in der Adresse des Verkäufers im Shop und in seinen SKUs, etwa oelmuehle. Er ändert sich nie.
sellers-language = Sprache der E-Mails
sellers-checks = Prüfung der Verkäufer
sellers-checks-help = Der Digital Services Act verlangt Telefonnummer, Registernummer, eine Zusage und eine Identitätsprüfung, bevor ein Verkäufer verkauft. Kleinst- und Kleinunternehmen sind ausgenommen.
sellers-exempt = Mein Unternehmen ist ausgenommen. Verkäufer brauchen nur ein Impressum
sellers-balance = Guthaben
sellers-act = Für diesen Verkäufer handeln
sellers-acting = Sie handeln für <b>{ $name }</b>.
sellers-details = Unternehmen
sellers-details-public = Kunden sehen diese Angaben
sellers-address = Straße, Postleitzahl und Ort
sellers-same-country = Dasselbe Land
sellers-vat-number = Umsatzsteuer-ID
sellers-register-help = Ein Unternehmen ohne Registereintrag schreibt „nicht eingetragen“. Rechnungen brauchen die Umsatzsteuer-ID.
sellers-checked-again = Wenn Sie den Namen, das Land oder eine dieser Nummern ändern, muss der Shop sie erneut prüfen, und Ihr Verkauf kann bis dahin ruhen.
sellers-imprint = Weiteres für das Impressum, etwa wer das Unternehmen vertritt
sellers-return-address = Adresse für Rücksendungen, falls abweichend
sellers-promise = Das Unternehmen sagt zu, nur Waren anzubieten, die dem Recht der EU entsprechen
sellers-people = Wer sich anmeldet
sellers-nobody = Noch ist niemand eingeladen.
sellers-person = Name der Person
sellers-person-email = E-Mail-Adresse der Person
sellers-identity = Identität
sellers-identity-help = Vergleichen Sie die Angaben und das Bankkonto mit einem Ausweis und dem Register. Bewahren Sie die Kopien außerhalb des Shops auf.
sellers-identity-confirm = Ich habe die Identität geprüft
sellers-identity-checked = Geprüft am { $day }
sellers-selling = Verkauf
sellers-reason = Grund, den der Verkäufer per E-Mail erhält
sellers-last-day = Letzter Tag, wenn der Vertrag endet
sellers-decide = Status ändern
sellers-incomplete = Verkauft noch nicht
sellers-missing = Kunden sehen die Waren, sobald dem Shop Folgendes vorliegt:
sellers-complete = Angaben ergänzen
sellers-ends-on = Der letzte Tag des Vertrags ist der { $day }.
sellers-first-product = Sie haben noch keine Produkte.
sellers-waits-for-check = <b>{ $name }</b> kann verkaufen, sobald Sie die Identität geprüft haben.
sellers-all = Alle Verkäufer
sellers-ship-the-rest = Wartet auf Verkäufer
sellers-download-products = Herunterladen
sellers-colleagues-help = Jedes Teammitglied darf alles, was Sie dürfen.

## Products

sellers-sold-by = Verkauf durch { $name }
sellers-manufacturer = Hersteller, mit Post- und E-Mail-Adresse
sellers-warnings = Warnhinweise und Sicherheitsinformationen
sellers-safety-help = Kunden sehen beides. Hat ein Produkt keine Warnhinweise, schreiben Sie das.
sellers-copy = Zu einem Verkäufer kopieren
sellers-copy-help = Der Verkäufer erhält einen Entwurf mit eigenen SKUs und ohne Bestand. Dieses Produkt bleibt, wie es ist.
sellers-copy-now = Kopieren

## States, and what a seller lacks

standing-active = Verkauft
standing-paused = Pausiert
standing-blocked = Gesperrt
standing-closed = Beendet
stopped-paused = Der Verkauf pausiert. Offene Bestellungen müssen weiterhin versendet werden.
stopped-blocked = Der Shop hat den Verkauf gesperrt.
stopped-closed = Der Vertrag ist beendet.
decide-active = Verkaufen
decide-paused = Pausieren
decide-blocked = Sperren
decide-closed = Vertrag beenden
shop-decides-active = Nimmt auch eine Kündigung zurück
shop-decides-paused = Die Waren verschwinden für eine Weile
shop-decides-blocked = Die Waren verschwinden sofort, wegen eines Verstoßes
shop-decides-closed = In 30 Tagen oder an einem späteren Tag
seller-decides-active = Kunden sehen Ihre Waren wieder
seller-decides-paused = Zum Beispiel im Urlaub
seller-decides-closed = Sofort oder nach dem letzten Tag. Nur der Shop kann das zurücknehmen
lacks-address = die Anschrift
lacks-phone = eine Telefonnummer
lacks-register_number = die Registernummer
lacks-promises_lawful_goods = die Zusage, nur rechtmäßige Waren anzubieten
lacks-identity_check = die Identitätsprüfung durch den Inhaber

## Fields

field-phone = Telefonnummer
field-ships_from = Pakete starten in
field-register_number = Register und Nummer
field-imprint = Impressum
field-return_address = Adresse für Rücksendungen
field-ends_on = Letzter Tag
field-owner = Verkäufer
field-manufacturer = Hersteller
field-warnings = Warnhinweise

## Sentences of the services

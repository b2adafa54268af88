## The newsletter

customer-agreed = zugestimmt
customer-subscribers = Abonnenten
customer-download-list = Liste herunterladen
customer-source = Herkunft
customer-source-form = Anmeldeformular
customer-source-checkout = Kasse
customer-source-account = Konto
customer-source-import = Import
customer-source-legacy = Früherer Kundeneintrag
customer-unsubscribe = Abmelden …
customer-no-subscribers = Wer Neuigkeiten und Angeboten zustimmt, erscheint hier.
customer-no-such-subscriber = Kein Abonnent hat diese Adresse.

## personal_data.html

customer-personal-data = Personenbezogene Daten
customer-export = Exportieren
customer-erase = Löschen …
customer-erase-data = Personenbezogene Daten löschen
customer-number-may-be-unverified = Wurde diese Nummer importiert und nie bestätigt, umfasst sie das Konto nicht. Um das Konto einzuschließen, verwenden Sie seine E-Mail-Adresse.
customer-none-found = Nichts gefunden
customer-enter-contact = Geben Sie eine E-Mail-Adresse oder eine Telefonnummer mit Ländervorwahl ein, um die Daten dieser Person zu exportieren oder zu löschen, mit oder ohne Konto.
customer-needs-erase = Ihre Rolle darf personenbezogene Daten weder exportieren noch löschen.
customer-what-is-erased = Konto, Bewertungen, Nachrichten, das Newsletter-Abonnement sowie Kontakte und Notizen der Bestellungen werden innerhalb von Minuten gelöscht. Offene Bestellungen behalten ihren Kontakt bis zum Abschluss. Rechnungen und Lieferadressen bleiben, wie es das Steuerrecht verlangt. Das lässt sich nicht rückgängig machen.
customer-erasure-was-requested = Die Person mit { $contact } hat dies verlangt.

## customer.html

customer-download-all-data = Alle Daten herunterladen
customer-profile = Profil
customer-email = E-Mail
customer-phone = Telefon
customer-news-by-email = Newsletter
customer-did-not-agree = nicht zugestimmt
customer-customer-since = Kunde seit
customer-sessions = Sitzungen
customer-if-device-was-lost = Ging ein Gerät verloren, melden Sie den Kunden überall ab.
customer-sign-out-on-all = Auf allen Geräten abmelden
customer-delete-account = Konto löschen …
customer-profile-addresses-reviews = Profil, Adressen, Bewertungen und Nachrichten werden innerhalb von Minuten gelöscht. Rechnungen bleiben, wie es das Steuerrecht verlangt. Das lässt sich nicht rückgängig machen.
customer-delete-account-text = Konto löschen

## customers.html

customer-find-customer = Kunden suchen
customer-email-address-or-phone = E-Mail-Adresse oder Telefonnummer
customer-customers-with-account = Kunden mit Konto
customer-since = Seit
customer-no-account-has-this = Kein Konto hat diese Adresse.
customer-shoppers-who-sign = Kunden, die sich anmelden, erscheinen hier.
customer-guests = Gäste
customer-all-guests = Alle Gäste
customer-guests-are-not-available = Die Gäste sind gerade nicht verfügbar.

## guests.html

customer-find-guest = Gast suchen
customer-name-email-address = Name, E-Mail-Adresse oder Telefonnummer

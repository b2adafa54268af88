## Several pages

staff-unknown = unbekannt
staff-everything = alles

## staff.html

staff-staff = Team
staff-colleagues = Teammitglieder
staff-roles = Rollen
staff-sign-ins = Anmeldungen
staff-role = Rolle
staff-role-of = Rolle von { $name }
staff-change = Ändern
staff-devices-keys-remove = Geräte, Schlüssel, entfernen …
staff-invite-colleague = Teammitglied einladen
staff-email = E-Mail
staff-invite = Einladen
staff-packers-ship-orders = Der Versand verschickt Bestellungen, zählt den Bestand und sieht keine Umsätze. Der Kundendienst antwortet Kunden und erstattet. Das Marketing bearbeitet Produkte und Rabatte. Die Leitung darf all das.
staff-api-keys = API-Schlüssel
staff-for-programs-such = Für Programme, etwa Ihre Buchhaltung
staff-made-by = Erstellt von
staff-last-used = Zuletzt genutzt
staff-ends = Gültig bis
staff-revoke = Widerrufen
staff-never = nie
staff-revoke-text = Widerrufen …
staff-revoke-text-text = { $name } widerrufen
staff-create-api-key = API-Schlüssel erstellen
staff-key-example = Lager
staff-valid-for-days = Gültigkeit in Tagen
staff-create = Anlegen

## account.html, own_invitation.html

account-title = Ihr Konto
account-link = Name, E-Mail und Passkeys
account-missing = Tragen Sie Ihren Namen und Ihre E-Mail-Adresse ein. Der Shop schreibt Ihnen dorthin, wenn er ein Problem hat.
account-enter = Name und E-Mail eintragen
account-owner-email = Inhaber bekommen an diese Adresse eine E-Mail, wenn der Shop ein Problem hat. Kunden sehen sie nie.
account-passkeys = Passkeys
account-added = hinzugefügt am { $time }
account-spare-help = Mit einem Passkey auf einem zweiten Gerät können Sie sich auch anmelden, wenn Sie eines verlieren. Wenn Sie einen Passkey löschen, werden Sie auf allen Geräten abgemeldet.
account-add-passkey = Ersatz-Passkey hinzufügen
account-open-link = Öffnen Sie diesen Link auf Ihrem anderen Gerät. Er gilt einmal, einen Tag lang. Wer ihn hat, kann sich als Sie anmelden.
account-use-this-browser = Sicherheitsschlüssel oder Telefon hier hinzufügen
account-locked-out = Passkey verloren?
account-locked-out-owner = Inhaber: Führen Sie auf dem Server des Shops <code>storefront invite-owner</code> aus, und öffnen Sie den ausgegebenen Link.
account-locked-out-staff = Team: Bitten Sie einen Inhaber, Sie zu entfernen und neu einzuladen.

## roles.html

staff-see-dashboard-as-your = Sehen Sie das Dashboard so, wie Ihr Team es sieht
staff-may = Darf
staff-see-dashboard = Dashboard ansehen
staff-only-what-every-colleague = nur, was alle im Team dürfen
staff-see-as = Als { $name } ansehen
staff-change-text = { $name } ändern …
staff-delete = { $name } löschen
staff-add-role = Rolle anlegen
staff-role-example = nachtschicht
staff-small-letters-digits = Kleinbuchstaben, Ziffern und Bindestriche

## colleague.html

staff-where-is-signed-in = Wo { $name } angemeldet ist
staff-device = Gerät
staff-network-address = IP-Adresse
staff-signed-in = Angemeldet
staff-unknown-device = Unbekanntes Gerät
staff-is-not-signed-in = { $name } ist nicht angemeldet.
staff-all-sessions = Alle Sitzungen
staff-if-device-was-lost = Ging ein Gerät verloren, melden Sie { $name } überall ab.
staff-sign-out-on-all = Auf allen Geräten abmelden
staff-made-api-keys-programs = { $count ->
    [one] { $name } hat { $count } API-Schlüssel erstellt. Programme, die ihn nutzen, können den Shop weiterhin lesen und ändern:
   *[other] { $name } hat { $count } API-Schlüssel erstellt. Programme, die sie nutzen, können den Shop weiterhin lesen und ändern:
 }
staff-no-permissions = keine Berechtigungen
staff-last-used-at = zuletzt genutzt am { $time }
staff-never-used = nie genutzt
staff-what-happens-to-api = Was geschieht mit den API-Schlüsseln?
staff-they-stop-working = Sie werden ungültig
staff-may-know-them = { $name } könnte sie kennen
staff-they-continue = Sie bleiben gültig
staff-replace-them-soon = Ersetzen Sie sie bald
staff-you-cannot-see-api = Sie können die API-Schlüssel von { $name } nicht sehen. Diese bleiben gültig.

## sign_ins.html

staff-sign-ins-and-refusals = Anmeldungen und Ablehnungen
staff-kept-for-90-days = 90 Tage aufbewahrt
staff-who = Wer
staff-what = Was
staff-unknown-text = Unbekannt
staff-api-key-refused = API-Schlüssel abgelehnt
staff-refused = Abgelehnt
staff-times = { $count }-mal
staff-sign-ins-of-staff = Anmeldungen Ihres Teams erscheinen hier.

## secret.html

staff-invitation = Einladung
staff-send-this-link-to = Senden Sie diesen Link an { $name }
staff-it-works-once = Er gilt einmal und einen Tag lang. Nur diese Seite zeigt ihn.
staff-gift-card-of = Ein Gutschein über { $balance }
staff-give-this-code = Geben Sie dem Kunden diesen Code. Nur diese Seite zeigt ihn.
staff-secret-of = Der geheime Schlüssel für { $url }
staff-copy-it-into-other = Kopieren Sie ihn in das andere Programm, das damit die Signaturen prüft. Nur diese Seite zeigt ihn.
staff-key-of = Der Schlüssel „{ $name }“
staff-copy-it-now-only = Kopieren Sie ihn jetzt. Nur diese Seite zeigt ihn.
staff-back = Zurück

## sign_in.html

staff-sign-in = Anmelden
staff-welcome = Willkommen
staff-add-passkey-to-this = Richten Sie auf diesem Gerät einen Passkey ein. Damit melden Sie sich künftig an.
staff-use-passkey-that-you = Verwenden Sie den Passkey, den Sie bei Ihrer Einladung eingerichtet haben.
staff-add-passkey = Passkey einrichten
staff-use-passkey = Mit Passkey anmelden
staff-passkey-was-not-added = Der Passkey wurde nicht eingerichtet. Bitte versuchen Sie es noch einmal. Eine Einladung gilt einmal und einen Tag lang, und ein Gerät hat nur einen Passkey für Sie.
staff-closed-after-restore = Der Shop wurde aus einer Sicherung wiederhergestellt. Sie können sich wieder anmelden, sobald der Betrieb die Liste des Teams geprüft hat.
staff-this-passkey-did-not = Dieser Passkey hat nicht funktioniert. Bitte versuchen Sie es noch einmal.
staff-passkeys-need-javascript-please = Passkeys brauchen JavaScript. Bitte schalten Sie es ein.
staff-api-key = API-Schlüssel

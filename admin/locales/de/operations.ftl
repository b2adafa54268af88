## operations.html

operations-read-only-operators-test = Nur zum Lesen. Der Betrieb testet Ausfälle mit <code>chaos run</code>.
operations-200-or-more-orders = 200 oder mehr Bestellungen warten auf die Datenbank.
operations-orders-wait-for-database = { $orders_to_record ->
    [one] { $orders_to_record } Bestellung wartet auf die Datenbank.
   *[other] { $orders_to_record } Bestellungen warten auf die Datenbank.
 }
operations-they-are-accepted = Alle sind angenommen, keine Bestellung geht verloren.
operations-problems = Probleme im Detail: { $count }
operations-regions = Regionen
operations-term = Wahlperiode { $term }
operations-region = Region
operations-only-region = Hauptregion
operations-replication = Replikation
operations-delay = Verzögerung
operations-leader = Führend
operations-no-answer = Keine Antwort
operations-copy = Kopie
operations-unknown = unbekannt
operations-behind-by = { $entries_behind } im Rückstand
operations-up-to-date = aktuell
operations-sells = Verkauft
operations-drained = Geräumt
operations-cannot-sell = Kann nicht verkaufen
operations-database = Datenbank
operations-primary = Region des Primärservers
operations-standby = Standby-Server { $name }
operations-synchronous-standby = Synchroner Standby-Server { $name }
operations-standby-lag = Rückstand von { $ms } ms, { $bytes } B
operations-no-standby = PostgreSQL hat keinen Standby-Server und würde den Ausfall des Primärservers daher nicht überstehen.
operations-certificates = Zertifikate
operations-certificate-expires = Erster Ablauf eines Zertifikats für Bestellungen ({ $region })
operations-ca-expires = Ablauf der Zertifizierungsstelle
operations-renew-now = Jetzt erneuern
operations-backlog = Rückstand
operations-orders-to-record = Noch zu speichernde Bestellungen
operations-200-or-more = 200 oder mehr
operations-events-to-deliver = Zuzustellende Ereignisse
operations-refunds-to-pay-out = Auszuzahlende Erstattungen
operations-returned-units-to-put = Einzulagernde Retouren
operations-error-budget = Fehlerbudget
operations-goal-99-9 = Ziel: 99,9 % der Käufe
operations-checkouts = Käufe
operations-failed = Fehlgeschlagen
operations-allowed = { $allowed } zulässig
operations-used-error-budget = Verbrauchtes Fehlerbudget
operations-budget-used = { $failed } von { $allowed }
operations-of-edges-answer = Antworten kommen von { $answered } der { $edges } Edges.
operations-edges-count-since-their = Die Edges zählen seit ihrem letzten Start. Mit Prometheus sehen Sie auch die letzten 30 Tage.
operations-last-drills = Letzte Übungen
operations-drill = Übung
operations-result = Ergebnis
operations-checkouts-back-after = Käufe wieder möglich nach
operations-lost-orders = Verlorene Bestellungen
operations-report = Bericht
operations-aborted = Abgebrochen
operations-proves-nothing = Ohne Aussage
operations-passed = Bestanden
operations-not-tested = nicht getestet
operations-not-before-end = nicht vor dem Ende
operations-no-pause = keine Pause
operations-report-of = Bericht zu { $name }
operations-jobs = Hintergrundjobs
operations-jobs-healthy = Jobs ohne aktuelle Fehler: { $count }
operations-jobs-unknown = Instanzen, die ihre Jobs nicht melden: { $count }
operations-job = Aufgabe
operations-job-last-success = Letzter Erfolg
operations-job-running = Läuft
operations-job-failing = Schlägt fehl
operations-job-stalled = Hängt
operations-job-failed-recently = Kürzlich fehlgeschlagen
operations-jobs-failing = Jobs mit Fehlern: { $count }
operations-jobs-in-outage = (bei einem Ausfall zu erwarten; sie versuchen es von selbst erneut)
operations-jobs-recovered = Jobs, die nach einem Fehler wieder laufen: { $count }
operations-backlog-unknown = Der übrige Rückstand ist unbekannt, weil die Datenbank der Bestellungen nicht lesbar ist.
operations-open-runbook = Runbook öffnen (Englisch)

## operations/summary.rs

operations-regions-down = { $count ->
    [one] Die Region { $regions } ist ausgefallen oder abgeschnitten.
   *[other] Die Regionen { $regions } sind ausgefallen oder abgeschnitten.
 }
operations-regions-unreachable = Dieses Dashboard erreicht { $regions } nicht.
operations-regions-sell = { $regions } { $count ->
    [one] verkauft.
   *[other] verkaufen.
 }
operations-regions-evacuated = { $regions } { $count ->
    [one] ist
   *[other] sind
 } geräumt.
operations-regions-cannot-sell = In { $regions } können Kunden nichts kaufen.
operations-shop-sells = Der Shop verkauft.
operations-shop-cannot-sell = Kunden können gerade nichts kaufen.
operations-sales-unknown = Ob der Shop verkauft, ist unbekannt, weil sein Bestelldienst nicht antwortet.
operations-lacks-country = Der Shop nimmt erst Bestellungen an, wenn er ein Land hat.
operations-no-quorum = Zu wenige Server der Bestandsführung antworten, daher können Kunden hier nichts kaufen.
operations-electing = Die Bestandsführung schaltet gerade um, daher warten Käufe. Das dauert meist wenige Sekunden.
operations-failing-over = Die Datenbank schaltet gerade auf ihren Standby-Server um. Solange pausieren Anmeldung und Versand.
operations-database-down = Die Datenbank antwortet nicht. Angenommene Bestellungen bleiben erhalten, aber Anmeldung und Versand funktionieren nicht.
operations-no-reserve = Einen weiteren Ausfall würde der Shop nicht überstehen.
operations-advice-restart = Bitten Sie den Betreiber Ihrer Server, { $regions } wieder in Betrieb zu nehmen, und verschieben Sie andere Wartungen.
operations-advice-wait = Laden Sie diese Seite in einer Minute neu. Hat sich nichts geändert, informieren Sie den Betreiber Ihrer Server.
operations-advice-follow = Es gibt etwas zu tun; die Details stehen unten. Folgen Sie dem Runbook, oder senden Sie es dem Betreiber Ihrer Server.
operations-advice-unknown = Der Zustand der Regionen ist unbekannt. Laden Sie diese Seite in einer Minute neu.
operations-advice-none = Es ist nichts zu tun.

## sign_in_unavailable.html

operations-sign-in-unknown = Ihre Anmeldung lässt sich gerade nicht prüfen
operations-sign-in-lacks-database = Die Datenbank des Shops antwortet nicht. Hat sie einen Standby-Server, übernimmt dieser meist innerhalb einer Minute.
operations-sign-in-lacks-accounts = Der Dienst, der Anmeldungen prüft, antwortet nicht.
operations-customers-can-buy = Kunden können weiterhin kaufen.
operations-sign-in-retries = Diese Seite lädt sich von selbst neu. Bleibt sie länger als eine Minute, informieren Sie den Betreiber Ihrer Server.

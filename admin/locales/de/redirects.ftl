# Redirects, and what search engines show of a product.

redirects = Weiterleitungen
logged-redirect = Weiterleitung
redirects-add = Weiterleitung hinzufügen
redirects-from = Alte URL
redirects-to = Weiterleiten zu
redirects-from-example = /blog/fruehlingsangebote
redirects-to-example = /products/tischlampe
redirects-help = Eine Weiterleitung gilt nur, solange die alte URL keine Seite hat. Sie führt zu einer Seite dieses Shops.
redirects-import = Weiterleitungen importieren
redirects-file = Datei
redirects-import-help = Laden Sie Shopifys Export der URL-Weiterleitungen hoch oder eine Tabelle mit den Spalten „Alte URL“ und „Neue URL“. Ihre Ziele ersetzen die derselben alten URLs.
redirects-large-file = Die Datei hat mehr als 15 MiB. Teilen Sie sie auf, und laden Sie jeden Teil hoch.
redirects-imported = Neu: { $new }. Geändert: { $changed }. Unverändert: { $unchanged }.
redirects-failed = Ausgelassene Zeilen: { $count }. Korrigieren Sie sie, und laden Sie die Datei noch einmal hoch. Diese Seite nennt bis zu 200.
redirects-row = Zeile { $row }
redirects-search = URLs suchen
redirects-target-of = Ziel von { $url }
redirects-delete = Weiterleitung von { $url } löschen
redirects-none = Keine Weiterleitungen gefunden. Ein Produktimport legt die für die Produkte des alten Shops an.
redirects-new = Neue oder geänderte Weiterleitungen
seo = Eintrag in Suchmaschinen
seo-help = Ohne diese Angaben bekommen Suchmaschinen den Titel, den Preis und den Anfang der Beschreibung. Sie zeigen etwa 60 und 160 Zeichen.
field-seo_title = SEO-Titel
field-seo_description = SEO-Beschreibung

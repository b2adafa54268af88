commission = Provision
period = Leistungszeitraum
settled = Der Betrag ist mit Ihrem Guthaben verrechnet.
reverse-charge = Steuerschuldnerschaft des Leistungsempfängers.

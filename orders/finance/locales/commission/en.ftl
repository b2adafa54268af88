commission = Commission
period = Period of service
settled = This amount is set off against your balance.
reverse-charge = Reverse charge.

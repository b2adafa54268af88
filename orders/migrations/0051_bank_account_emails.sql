-- A thief with a seller's sign-in would change the e-mail address before the IBAN. So the address from the time of the last valid IBAN also gets the
-- message about a new one.
alter table bank_account add email text not null default '', add former_email text not null default '';

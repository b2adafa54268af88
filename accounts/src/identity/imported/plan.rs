//! Decides what a batch of imported customers changes. The file replaces a value only while the
//! account still has what an import wrote.

use std::collections::{BTreeMap, BTreeSet};

use orders_api::Address;
use ring::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};
use shopify::{
    ImportReport,
    customers::{Customer, CustomerRecord},
    messages,
};
use uuid::Uuid;

/// What imports wrote. It has only fingerprints, so a value that the customer deletes is gone.
#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Written {
    email: Option<u64>,
    phone_number: Option<u64>,
    name: Option<u64>,
    address: Option<u64>,
    accepts_marketing: bool,
}

/// `None` for an empty text. Accounts store the result, so this function must not change.
fn fingerprint(text: &str) -> Option<u64> {
    let hash = digest(&SHA256, text.as_bytes());
    let first = hash
        .as_ref()
        .first_chunk::<8>()
        .filter(|_| !text.is_empty())?;
    Some(u64::from_be_bytes(*first))
}

fn address_fingerprint(address: &Address) -> Option<u64> {
    let Address {
        name,
        line1,
        line2,
        city,
        region,
        postal_code,
        country,
    } = address;
    let line2 = line2.as_deref().unwrap_or_default();
    let region = region.as_deref().unwrap_or_default();
    fingerprint(&format!(
        "{name}\n{line1}\n{line2}\n{city}\n{region}\n{postal_code}\n{country}"
    ))
}

/// Identifies a customer whose e-mail address changes. People copy rows and keep their id, so the
/// name is a part of it.
pub(super) fn origin(record: &CustomerRecord) -> Option<i64> {
    let id = record.id.as_ref().filter(|_| record.has_name)?;
    fingerprint(&format!("{id} {}", record.customer.name)).map(u64::cast_signed)
}

/// Serializes the columns that an import writes.
#[derive(Default, Serialize, sqlx::FromRow)]
pub(super) struct Account {
    id: Uuid,
    name: String,
    #[sqlx(json)]
    addresses: Vec<Address>,
    #[sqlx(json(nullable))]
    imported: Option<Written>,
    #[serde(skip)]
    origins: Vec<i64>,
    #[serde(skip)]
    wants_news: bool,
    #[serde(skip)]
    contacts: Vec<String>,
    /// Imported contacts that have not opened the account yet.
    #[serde(skip)]
    unused_contacts: Vec<String>,
}

impl Account {
    fn is_unused(&self) -> bool {
        self.contacts.len() == self.unused_contacts.len()
    }

    fn contacts_with(&self, is_email: bool) -> Vec<&str> {
        let all = self.contacts.iter().map(String::as_str);
        all.filter(|one| one.contains('@') == is_email).collect()
    }

    /// Older rows have no fingerprints, but all values of an unused account are imported.
    fn written(&self) -> Option<Written> {
        let first = |is_email| fingerprint(self.contacts_with(is_email).first()?);
        self.imported.or_else(|| {
            self.is_unused().then(|| Written {
                email: first(true),
                phone_number: first(false),
                name: fingerprint(&self.name),
                address: self.addresses.first().and_then(address_fingerprint),
                accepts_marketing: self.wants_news,
            })
        })
    }

    /// People share phone numbers and add each other's addresses, so a common contact is not enough.
    fn was_imported_from(&self, customer: &Customer) -> bool {
        self.written().is_some_and(|written| {
            let had_no_email =
                written.email.is_none() && self.is_unused() && self.name == customer.name;
            had_no_email || written.email == customer.email.as_deref().and_then(fingerprint)
        })
    }

    /// Returns false if the customer's own value stays in place of the file's.
    fn correct_name(&mut self, name: &str, written: &mut Written) -> bool {
        if fingerprint(&self.name) == written.name {
            name.clone_into(&mut self.name);
            written.name = fingerprint(name);
        }
        self.name == name || fingerprint(name) == written.name
    }

    /// Like [`Self::correct_name`].
    fn correct_address(&mut self, record: &CustomerRecord, written: &mut Written) -> bool {
        let is_written = |one: &Address| address_fingerprint(one) == written.address;
        let at = self.addresses.iter().position(is_written);
        let address = record.address_over(at.map(|at| &self.addresses[at]));
        let address = address.as_ref();
        let new = address.and_then(address_fingerprint);
        match (at, address) {
            (Some(at), Some(address)) => self.addresses[at] = address.clone(),
            (Some(at), None) => drop(self.addresses.remove(at)),
            (None, _) if written.address.is_none() && self.addresses.is_empty() => {
                self.addresses.extend(address.cloned());
            }
            (None, None) => return true,
            (None, Some(address)) => {
                return new == written.address || self.addresses.contains(address);
            }
        }
        written.address = new;
        true
    }
}

/// What belongs to erased people, among the records of a batch.
pub(super) struct Erased {
    pub(super) contacts: BTreeSet<String>,
    pub(super) origins: Vec<i64>,
}

#[derive(Default)]
pub(super) struct Plan<'a> {
    /// New and changed ones.
    pub(super) accounts: Vec<Account>,
    pub(super) removed_contacts: Vec<String>,
    pub(super) added_contacts: Vec<(&'a str, Uuid)>,
    pub(super) origins: Vec<(Uuid, i64)>,
    consents: Vec<(&'a str, bool)>,
    pub(super) report: ImportReport,
    /// The account of each contact, after the changes so far.
    owners: BTreeMap<String, Uuid>,
}

impl<'a> Plan<'a> {
    /// `known` are the accounts with any contact of the records.
    pub(super) fn new(
        records: &'a [CustomerRecord],
        known: Vec<Account>,
        erased: &Erased,
        has_consent_proof: bool,
    ) -> Self {
        let mut plan = Self::default();
        for account in &known {
            let contacts = account.contacts.iter().cloned();
            plan.owners.extend(contacts.map(|one| (one, account.id)));
        }
        let mut known: BTreeMap<Uuid, Account> =
            known.into_iter().map(|one| (one.id, one)).collect();
        for record in records {
            plan.add(record, &mut known, erased, has_consent_proof);
        }
        plan
    }

    /// A replaced e-mail address loses the consent that its import gave.
    pub(super) fn consents(&self) -> Vec<(&str, bool)> {
        let replaced = self.removed_contacts.iter().filter(|one| one.contains('@'));
        let replaced = replaced.map(|email| (email.as_str(), false));
        replaced.chain(self.consents.iter().copied()).collect()
    }

    /// Takes the account that it corrects out of `known`.
    fn add(
        &mut self,
        record: &'a CustomerRecord,
        known: &mut BTreeMap<Uuid, Account>,
        erased: &Erased,
        has_consent_proof: bool,
    ) {
        let customer = &record.customer;
        let phone_number = customer.phone_number.as_ref();
        let first = customer.email.as_ref().or(phone_number);
        let owner = |contact: Option<&String>| self.owners.get(contact?).copied();
        let is_theirs = |id: &Uuid| {
            known
                .get(id)
                .is_some_and(|one| one.was_imported_from(customer))
        };
        let id = owner(first).or(owner(phone_number).filter(is_theirs));
        let corrected = id.filter(is_theirs);
        let is_erased =
            |contact: Option<&String>| contact.is_some_and(|one| erased.contacts.contains(one));
        let had_account = origin(record).is_some_and(|origin| erased.origins.contains(&origin));
        if is_erased(first) || id.is_none() && (had_account || is_erased(phone_number)) {
            self.report.erased += 1;
            self.report
                .remark(record.row, messages::export_person_erased());
            return;
        }
        let account = match id {
            Some(_) => corrected.and_then(|id| known.remove(&id)),
            None => self.without_former_email(record, known),
        };
        match (account, id) {
            (Some(account), _) => self.correct(record, account, erased),
            (None, Some(id)) => self.keep(record, known.get(&id)),
            (None, None) => self.open(record, erased),
        }
        self.pass_consent(record, id.is_none(), has_consent_proof);
    }

    /// The unused account that an import opened for this customer with another e-mail address.
    fn without_former_email(
        &mut self,
        record: &CustomerRecord,
        known: &mut BTreeMap<Uuid, Account>,
    ) -> Option<Account> {
        let origin = origin(record).filter(|_| record.customer.email.is_some())?;
        let is_it = |one: &&Account| one.origins.contains(&origin) && one.is_unused();
        let id = known.values().find(is_it)?.id;
        let mut account = known.remove(&id)?;
        for email in account.contacts_with(true) {
            self.owners.remove(email);
            self.removed_contacts.push(email.to_owned());
            self.report
                .remark(record.row, messages::export_email_corrected());
        }
        account.imported = account.written().map(|written| Written {
            email: None,
            ..written
        });
        Some(account)
    }

    /// The contact has an account that the file must not change.
    fn keep(&mut self, record: &CustomerRecord, account: Option<&Account>) {
        self.report.existing += 1;
        let customer = &record.customer;
        let is_same = |account: &Account| {
            let mut address = customer.address.iter();
            account.name == customer.name && address.all(|one| account.addresses.contains(one))
        };
        if !account.is_some_and(is_same) {
            let reason = match customer.email {
                Some(_) => messages::export_changed_by_customer(),
                None => messages::export_phone_number_taken(),
            };
            self.report.remark(record.row, reason);
        }
    }

    fn open(&mut self, record: &'a CustomerRecord, erased: &Erased) {
        let mut account = Account {
            id: Uuid::now_v7(),
            ..Account::default()
        };
        self.write(record, &mut account, Written::default(), erased);
        self.report.imported += 1;
        self.accounts.push(account);
    }

    fn correct(&mut self, record: &'a CustomerRecord, mut account: Account, erased: &Erased) {
        let before = account.written().unwrap_or_default();
        self.write(record, &mut account, before, erased);
        if account.imported == Some(before) {
            self.report.existing += 1;
        } else {
            self.report.updated += 1;
            self.accounts.push(account);
        }
    }

    fn write(
        &mut self,
        record: &'a CustomerRecord,
        account: &mut Account,
        mut written: Written,
        erased: &Erased,
    ) {
        let customer = &record.customer;
        if let Some(email) = customer
            .email
            .as_deref()
            .filter(|_| written.email.is_none())
        {
            self.add_contact(email, account.id);
            written.email = fingerprint(email);
        }
        // A part of a name or of an address is better than none, and worse than a whole one.
        let mut follows_file = true;
        if record.has_name || written.name.is_none() {
            follows_file &= account.correct_name(&customer.name, &mut written);
        }
        if record.has_address || written.address.is_none() {
            follows_file &= account.correct_address(record, &mut written);
        }
        match customer.phone_number.as_ref() {
            Some(number) if erased.contacts.contains(number) => {
                self.report
                    .remark(record.row, messages::export_person_erased());
            }
            _ if record.has_phone_number => {
                follows_file &= self.correct_phone_number(record, account, &mut written);
            }
            _ => {}
        }
        if !follows_file {
            self.report
                .remark(record.row, messages::export_changed_by_customer());
        }
        if record.has_consent {
            written.accepts_marketing = customer.accepts_marketing;
        }
        account.imported = Some(written);
        if let Some(origin) = origin(record).filter(|origin| !account.origins.contains(origin)) {
            self.origins.push((account.id, origin));
        }
    }

    /// Like [`Account::correct_name`].
    fn correct_phone_number(
        &mut self,
        record: &'a CustomerRecord,
        account: &Account,
        written: &mut Written,
    ) -> bool {
        let number = record.customer.phone_number.as_deref();
        if number.and_then(fingerprint) == written.phone_number {
            return true;
        }
        let current = account.contacts_with(false);
        match current[..] {
            [] if written.phone_number.is_none() => {}
            [old]
                if fingerprint(old) == written.phone_number
                    && account.unused_contacts.iter().any(|one| one == old) =>
            {
                self.owners.remove(old);
                self.removed_contacts.push(old.to_owned());
                written.phone_number = None;
            }
            _ => return number.map_or(current.is_empty(), |number| current.contains(&number)),
        }
        match number {
            Some(number) if self.owners.contains_key(number) => {
                self.report
                    .remark(record.row, messages::export_phone_number_taken());
            }
            Some(number) => {
                self.add_contact(number, account.id);
                written.phone_number = fingerprint(number);
            }
            None => {}
        }
        true
    }

    fn add_contact(&mut self, contact: &'a str, account: Uuid) {
        self.owners.insert(contact.to_owned(), account);
        self.added_contacts.push((contact, account));
    }

    /// The consent list decides whether the file's answer counts.
    fn pass_consent(&mut self, record: &'a CustomerRecord, is_new: bool, has_proof: bool) {
        let email = record.customer.email.as_deref();
        let Some(email) =
            email.filter(|email| record.has_consent && self.owners.contains_key(*email))
        else {
            return;
        };
        let accepts = record.customer.accepts_marketing;
        self.report.consents += u64::from(accepts);
        let matters = if accepts { has_proof } else { !is_new };
        if matters {
            self.consents.push((email, accepts));
        }
    }
}

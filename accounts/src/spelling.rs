//! `ada@bücher.example` and `ada@xn--bcher-kva.example` are one mailbox. Services store a contact
//! as it was typed.

use texts::Email;

/// With the domain in ASCII and in Unicode. A phone number has none.
fn spellings(contact: &str) -> Vec<String> {
    let Ok(email) = Email::parse(contact) else {
        return Vec::new();
    };
    let ascii = email.for_servers();
    let unicode = ascii.rsplit_once('@').and_then(|(local, domain)| {
        let (domain, _) = idna::domain_to_unicode(domain);
        Email::parse(&format!("{local}@{domain}")).ok()
    });
    // Parsing replaces some signs, which would name another mailbox.
    let unicode = unicode.filter(|email| email.for_servers() == ascii);
    let mut all = vec![ascii];
    all.extend(unicode.map(|email| email.as_str().to_owned()));
    all
}

/// The spellings of these contacts that are not among them.
pub(crate) fn other_spellings(contacts: &[String]) -> Vec<String> {
    let mut others = Vec::new();
    for spelling in contacts.iter().flat_map(|contact| spellings(contact)) {
        if !contacts.contains(&spelling) && !others.contains(&spelling) {
            others.push(spelling);
        }
    }
    others
}

//! The words that documents need in a shop with several sellers.

/// For the shopper's invoices.
pub(super) struct SellerWords {
    /// The name of the shop follows.
    pub(super) issued_by: &'static str,
    /// The names of sellers follow.
    pub(super) follows: &'static str,
}

const fn words(issued_by: &'static str, follows: &'static str) -> SellerWords {
    SellerWords { issued_by, follows }
}

static ENGLISH: SellerWords = words(
    "Issued on behalf of the seller by",
    "Documents of these sellers follow later:",
);

#[rustfmt::skip]
static ALL: [(&str, SellerWords); 21] = [
    ("de", words("Im Namen des Verkäufers ausgestellt von", "Belege dieser Verkäufer folgen später:")),
    ("fr", words("Émis au nom du vendeur par", "Les documents de ces vendeurs suivront :")),
    ("es", words("Emitido en nombre del vendedor por", "Los documentos de estos vendedores llegarán más tarde:")),
    ("it", words("Emesso per conto del venditore da", "I documenti di questi venditori seguiranno:")),
    ("nl", words("Namens de verkoper uitgereikt door", "Documenten van deze verkopers volgen later:")),
    ("pl", words("Wystawiono w imieniu sprzedawcy przez", "Dokumenty tych sprzedawców zostaną wystawione później:")),
    ("pt", words("Emitido em nome do vendedor por", "Os documentos destes vendedores seguem mais tarde:")),
    ("sv", words("Utfärdad för säljarens räkning av", "Dokument från dessa säljare kommer senare:")),
    ("da", words("Udstedt på sælgers vegne af", "Dokumenter fra disse sælgere følger senere:")),
    ("fi", words("Myyjän puolesta laatinut", "Näiden myyjien tositteet toimitetaan myöhemmin:")),
    ("cs", words("Jménem prodávajícího vystavil", "Doklady těchto prodávajících budou následovat:")),
    ("sk", words("V mene predávajúceho vystavil", "Doklady týchto predávajúcich budú nasledovať:")),
    ("hu", words("Az eladó nevében kiállította", "Ezen eladók bizonylatai később érkeznek:")),
    ("ro", words("Emis în numele vânzătorului de", "Documentele acestor vânzători vor urma:")),
    ("el", words("Εκδόθηκε για λογαριασμό του πωλητή από", "Τα παραστατικά αυτών των πωλητών θα ακολουθήσουν:")),
    ("bg", words("Издадено от името на продавача от", "Документите на тези продавачи ще бъдат издадени по-късно:")),
    ("hr", words("U ime prodavatelja izdao", "Dokumenti ovih prodavatelja slijede kasnije:")),
    ("sl", words("V imenu prodajalca izdal", "Dokumenti teh prodajalcev sledijo pozneje:")),
    ("et", words("Müüja nimel väljastanud", "Nende müüjate dokumendid järgnevad hiljem:")),
    ("lv", words("Pārdevēja vārdā izrakstījis", "Šo pārdevēju dokumenti sekos vēlāk:")),
    ("lt", words("Pardavėjo vardu išrašė", "Šių pardavėjų dokumentai bus pateikti vėliau:")),
];

impl SellerWords {
    /// Takes a tag such as `de-AT`. Other languages get English words.
    pub(super) fn of(language: &str) -> &'static Self {
        let main = language.split(['-', '_']).next().unwrap_or_default();
        let known = ALL.iter().find(|(code, _)| main.eq_ignore_ascii_case(code));
        known.map_or(&ENGLISH, |(_, words)| words)
    }
}

/// For the shop's invoices to sellers, in the languages of the dashboard.
pub(super) struct CommissionWords {
    pub(super) commission: &'static str,
    pub(super) period: &'static str,
    pub(super) settled: &'static str,
    pub(super) reverse_charge: &'static str,
}

impl CommissionWords {
    pub(super) fn of(language: &str) -> &'static Self {
        match language {
            "de" => &Self {
                commission: "Provision",
                period: "Leistungszeitraum",
                settled: "Der Betrag ist mit Ihrem Guthaben verrechnet.",
                reverse_charge: "Steuerschuldnerschaft des Leistungsempfängers.",
            },
            _ => &Self {
                commission: "Commission",
                period: "Period of service",
                settled: "This amount is set off against your balance.",
                reverse_charge: "Reverse charge.",
            },
        }
    }
}

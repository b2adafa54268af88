//! Tracking URLs of carriers.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

/// Beginnings of carriers' names in lower case, with the URL in which `{}` is the tracking number.
/// The first match counts. India Post and DTDC have no URL for one parcel, so theirs lead to a form.
const CARRIERS: &[(&str, &str)] = &[
    (
        "an post",
        "https://www.anpost.com/Post-Parcels/Track/History?item={}",
    ),
    (
        "australia post",
        "https://auspost.com.au/mypost/track/details/{}",
    ),
    (
        "blue dart",
        "https://www.bluedart.com/web/guest/trackdartresultthirdparty?trackFor=0&trackNo={}",
    ),
    (
        "bpost",
        "https://track.bpost.cloud/btr/web/#/search?itemCode={}",
    ),
    (
        "canada post",
        "https://www.canadapost-postescanada.ca/track-reperage/en#/search?searchFor={}",
    ),
    (
        "chronopost",
        "https://www.chronopost.fr/tracking-no-cms/suivi-page?listeNumerosLT={}",
    ),
    (
        "colissimo",
        "https://www.laposte.fr/outils/suivre-vos-envois?code={}",
    ),
    (
        "correos",
        "https://www.correos.es/es/es/herramientas/localizador/envios/detalle?tracking-number={}",
    ),
    (
        "ctt",
        "https://www.ctt.pt/feapl_2/app/open/objectSearch/objectSearch.jspx?objects={}",
    ),
    ("delhivery", "https://www.delhivery.com/track/package/{}"),
    ("dhl", "https://www.dhl.com/en/express/tracking.html?AWB={}"),
    ("dpd uk", "https://track.dpd.co.uk/search?reference={}"),
    ("dpd", "https://tracking.dpd.de/status/en_US/parcel/{}"),
    ("dtdc", "https://www.dtdc.com/track-your-shipment/"),
    ("evri", "https://www.evri.com/track/parcel/{}"),
    ("fedex", "https://www.fedex.com/fedextrack/?trknbr={}"),
    ("gls", "https://gls-group.com/track/{}"),
    (
        "hermes",
        "https://www.myhermes.de/empfangen/sendungsverfolgung/sendungsinformation#{}",
    ),
    ("india post", "https://www.indiapost.gov.in/"),
    ("inpost", "https://inpost.pl/sledzenie-przesylek?number={}"),
    (
        "japan post",
        "https://trackings.post.japanpost.jp/services/srv/search/direct?reqCodeNo1={}",
    ),
    (
        "österreichische post",
        "https://www.post.at/sv/sendungsdetails?snr={}",
    ),
    (
        "parcelforce",
        "https://www.parcelforce.com/track-trace?trackNumber={}",
    ),
    (
        "poste italiane",
        "https://www.poste.it/cerca/index.html#/risultati-spedizioni/{}",
    ),
    ("posti", "https://www.posti.fi/fi/seuranta#/lahetys/{}"),
    ("postnl", "https://jouw.postnl.nl/track-and-trace/{}"),
    ("postnord", "https://tracking.postnord.com/en/?id={}"),
    (
        "purolator",
        "https://www.purolator.com/en/shipping/tracker?pin={}",
    ),
    (
        "royal mail",
        "https://www.royalmail.com/track-your-item#/tracking-results/{}",
    ),
    (
        "sagawa",
        "https://k2k.sagawa-exp.co.jp/p/web/okurijosearch.do?okurijoNo={}",
    ),
    ("startrack", "https://startrack.com.au/track/details/{}"),
    (
        "swiss post",
        "https://service.post.ch/ekp-web/ui/entry/search/{}",
    ),
    ("ups", "https://www.ups.com/track?tracknum={}"),
    (
        "usps",
        "https://tools.usps.com/go/TrackConfirmAction?tLabels={}",
    ),
    (
        "yamato",
        "https://jizen.kuronekoyamato.co.jp/jizen/servlet/crjz.b.NQ0010?id={}",
    ),
];

/// All but the unreserved characters of RFC 3986.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

/// `None` for an unknown carrier.
pub fn tracking_link(carrier: &str, number: &str) -> Option<String> {
    let carrier = carrier.to_lowercase();
    let (_, url) = CARRIERS
        .iter()
        .find(|(name, _)| carrier.starts_with(name))?;
    Some(url.replace("{}", &utf8_percent_encode(number, RESERVED).to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::country::Profile;

    #[test]
    fn each_suggested_carrier_has_a_link() {
        for carrier in Profile::all().flat_map(|profile| &profile.carriers) {
            assert!(tracking_link(carrier, "1").is_some(), "{carrier}");
        }
        assert_eq!(
            tracking_link("USPS Priority Mail", "94&0").unwrap(),
            "https://tools.usps.com/go/TrackConfirmAction?tLabels=94%260"
        );
        assert!(tracking_link("DPD UK", "1").unwrap().contains("dpd.co.uk"));
        assert_eq!(tracking_link("My bicycle", "1"), None);
    }
}

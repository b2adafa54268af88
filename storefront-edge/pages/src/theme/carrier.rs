//! Tracking URLs of carriers.

use crate::view::encode;

/// Beginnings of carriers' names in lower case, with the URL that ends in the tracking number.
const CARRIERS: [(&str, &str); 9] = [
    ("dhl", "https://www.dhl.com/en/express/tracking.html?AWB="),
    ("ups", "https://www.ups.com/track?tracknum="),
    ("fedex", "https://www.fedex.com/fedextrack/?trknbr="),
    (
        "usps",
        "https://tools.usps.com/go/TrackConfirmAction?tLabels=",
    ),
    ("dpd", "https://tracking.dpd.de/status/en_US/parcel/"),
    ("gls", "https://gls-group.com/track/"),
    (
        "hermes",
        "https://www.myhermes.de/empfangen/sendungsverfolgung/sendungsinformation#",
    ),
    (
        "royal mail",
        "https://www.royalmail.com/track-your-item#/tracking-results/",
    ),
    (
        "canada post",
        "https://www.canadapost-postescanada.ca/track-reperage/en#/search?searchFor=",
    ),
];

/// The template function `tracking_link`. Empty for an unknown carrier.
pub(super) fn tracking_link(carrier: &str, number: &str) -> String {
    let carrier = carrier.to_lowercase();
    let known = CARRIERS.iter().find(|(name, _)| carrier.starts_with(name));
    known
        .map(|(_, address)| format!("{address}{}", encode(number)))
        .unwrap_or_default()
}

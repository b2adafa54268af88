//! The setting `MACHINES`.

use std::net::IpAddr;

/// Two voters survive no loss, and more than five slow each commit down.
const COUNT: std::ops::RangeInclusive<usize> = 3..=5;

/// With `postgres-` before it, a name must fit a replication slot.
const MAX_NAME_BYTES: usize = 20;

/// The region of a machine, and the address at which shoppers and the other machines reach it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PublicAddress {
    pub(crate) region: String,
    pub(crate) address: IpAddr,
}

fn parse_one(text: &str) -> Result<PublicAddress, String> {
    let (region, address) = text.split_once('=').ok_or_else(|| {
        format!("has {text:?}; write REGION=ADDRESS, such as eu=203.0.113.1, separated by commas")
    })?;
    let region = region.trim();
    let is_plain =
        |letter: u8| letter.is_ascii_lowercase() || letter.is_ascii_digit() || letter == b'-';
    if !region.starts_with(|first: char| first.is_ascii_lowercase())
        || region.len() > MAX_NAME_BYTES
        || !region.bytes().all(is_plain)
        || region == deploy_api::NO_REGION
    {
        return Err(format!(
            "has the region {region:?}; begin with a lower-case letter, and use up to {MAX_NAME_BYTES} of these, digits and '-'"
        ));
    }
    let address = address.trim();
    let parsed = address.trim_matches(['[', ']']).parse().ok();
    let is_public = |at: &IpAddr| !at.is_loopback() && !at.is_unspecified() && !at.is_multicast();
    match parsed.filter(is_public) {
        Some(address) => Ok(PublicAddress {
            region: region.to_owned(),
            address,
        }),
        None => Err(format!(
            "gives {region} the address {address:?}; write the public IP address of its machine"
        )),
    }
}

pub(super) fn parse(text: &str) -> Result<Vec<PublicAddress>, String> {
    let all: Vec<PublicAddress> = text.split(',').map(parse_one).collect::<Result<_, _>>()?;
    for (nth, one) in all.iter().enumerate() {
        for other in &all[..nth] {
            if other.region == one.region {
                return Err(format!("has the region {} twice", one.region));
            }
            if other.address == one.address {
                return Err(format!(
                    "gives {} and {} the same address; each region needs its own machine",
                    other.region, one.region
                ));
            }
        }
    }
    match COUNT.contains(&all.len()) {
        true => Ok(all),
        false => Err(format!(
            "needs {} to {} machines, because a majority must survive the loss of one",
            COUNT.start(),
            COUNT.end()
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_mistake_is_named() {
        let with = |third: &str| parse(&format!("eu=203.0.113.1, us = [2001:db8::2]{third}"));
        assert_eq!(with(",ap=192.0.2.3").unwrap()[1].region, "us");
        for (third, message) in [
            ("", "needs 3 to 5"),
            (",ap", "write REGION=ADDRESS"),
            (",AP=192.0.2.3", "lower-case"),
            (",ap=192.0.2", "public IP address"),
            (",ap=127.0.0.1", "public IP address"),
            (",ap=ap.shop.example", "public IP address"),
            (",eu=192.0.2.3", "eu twice"),
            (",ap=203.0.113.1", "eu and ap the same address"),
        ] {
            let said = with(third).unwrap_err();
            assert!(said.contains(message), "{third}: {said}");
        }
    }
}

//! Keys of records in snapshots (kind, name) and of pages in checkpoints (kind, number). All
//! numbers are big-endian, so the order of the bytes is the order of the keys.

/// The first byte of a key. Never change these numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Clock = 1,
    Sku = 2,
    Reservation = 3,
    Outcome = 4,
    Settings = 5,
    Note = 6,
    Floor = 7,
    Watermark = 8,
}

pub(crate) fn kind(key: &[u8]) -> Option<Kind> {
    [
        Kind::Clock,
        Kind::Sku,
        Kind::Reservation,
        Kind::Outcome,
        Kind::Settings,
        Kind::Note,
        Kind::Floor,
        Kind::Watermark,
    ]
    .into_iter()
    .find(|kind| key.first() == Some(&(*kind as u8)))
}

pub(crate) fn record(kind: Kind, name: &[u8]) -> Vec<u8> {
    [&[kind as u8], name].concat()
}

/// The key of a page in a checkpoint.
pub(crate) fn page(kind: Kind, number: u32) -> Vec<u8> {
    let [a, b, c, d] = number.to_be_bytes();
    vec![kind as u8, a, b, c, d]
}

pub(crate) fn page_number(key: &[u8]) -> Option<u32> {
    key.get(1..)?.try_into().ok().map(u32::from_be_bytes)
}

pub(crate) fn clock() -> Vec<u8> {
    vec![Kind::Clock as u8]
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Golden bytes. If they change, the disk format changes.
    #[test]
    fn keys_keep_their_bytes() {
        assert_eq!(clock(), [1]);
        assert_eq!(record(Kind::Sku, b"A-1"), [2, 65, 45, 49]);
        assert_eq!(page(Kind::Reservation, 258), [3, 0, 0, 1, 2]);
        assert_eq!(page_number(&page(Kind::Sku, 70_000)), Some(70_000));
        assert_eq!(kind(&[9]), None);
    }
}

//! Lists that need no allocation while they are short. The ledger stores millions of them.

use smallvec::SmallVec;

/// For lists with usually one item: most reservations have one line, and one location that gives
/// its units.
pub type Few<T> = SmallVec<T, 1>;

/// The version of each line's SKU. Two versions fit inline, in the space of a heap pointer and a
/// length.
pub type Versions = SmallVec<u64, 2>;

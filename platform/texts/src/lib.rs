//! Texts, numbers, money, dates and contacts as people type and read them.
//!
//! Each kind of text has one function here, which pages, APIs, imports and the dashboard share. It
//! cleans what is harmless, understands what is clear, and asks where two meanings are possible.
//! The inventory does not depend on this crate: nodes of different versions must decide alike.

pub mod address;
pub mod carrier;
pub mod clean;
pub mod code;
mod contact;
pub mod country;
pub mod currency;
mod formats;
pub mod gtin;
pub mod html;
pub mod lookup;
pub mod number;
pub mod postcode;
pub mod region;
pub mod spreadsheet;
pub mod term;
pub mod xml;
pub mod zone;

pub use contact::{Email, PhoneNumber, is_email};
pub use formats::Formats;

//! The pages in Chromium, with another theme or with a payment provider.

mod nightly;

//! Encrypts what a database keeps, with a secret that the database does not have.

use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};

/// The nonce stands before the ciphertext.
#[derive(Debug)]
pub struct Cipher(LessSafeKey);

impl Cipher {
    /// Each `purpose` has a key of its own.
    pub fn new(secret: &[u8; 32], purpose: &str) -> Self {
        let key = blake3::keyed_hash(secret, purpose.as_bytes());
        let key = UnboundKey::new(&CHACHA20_POLY1305, key.as_bytes());
        let key = key.unwrap_or_else(|_| unreachable!("a hash has the length of a key"));
        Self(LessSafeKey::new(key))
    }

    pub fn seal(&self, mut text: Vec<u8>) -> Option<Vec<u8>> {
        let random: [u8; NONCE_LEN] = rand::random();
        let nonce = Nonce::assume_unique_for_key(random);
        self.0
            .seal_in_place_append_tag(nonce, Aad::empty(), &mut text)
            .ok()?;
        Some([random.as_slice(), text.as_slice()].concat())
    }

    /// `None` for the ciphertext of another secret or purpose.
    pub fn open(&self, mut sealed: Vec<u8>) -> Option<Vec<u8>> {
        let (nonce, text) = sealed.split_first_chunk_mut::<NONCE_LEN>()?;
        let nonce = Nonce::assume_unique_for_key(*nonce);
        let text = self.0.open_in_place(nonce, Aad::empty(), text).ok()?;
        Some(text.to_vec())
    }
}

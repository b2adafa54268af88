//! The encoding of log ids, votes and payloads in the log file: a length, then postcard. The log
//! library adds a checksum.

use std::io::{self, Read, Write};

use postcard::{DecodeError, DeserializerError};
use raft_log::codeq::{Decode, Encode};

use super::{
    format::{Coded, Format},
    limits::MAX_MESSAGE_BYTES,
};

/// Checks the length of a value. Writes and reads have the same limit, so a node can read
/// everything that it wrote.
fn checked(length: usize) -> io::Result<u32> {
    let too_long =
        || format!("a log value has {length} bytes, but the limit is {MAX_MESSAGE_BYTES}");
    let length = u32::try_from(length)
        .ok()
        .filter(|_| length <= MAX_MESSAGE_BYTES);
    length.ok_or_else(|| io::Error::new(io::ErrorKind::InvalidData, too_long()))
}

impl<T: Format> Encode for Coded<T> {
    fn encode<W: Write>(&self, mut out: W) -> Result<usize, io::Error> {
        let bytes = postcard::to_vec(self).map_err(io::Error::other)?;
        let length = checked(bytes.len())?;
        out.write_all(&length.to_be_bytes())?;
        out.write_all(&bytes)?;
        Ok(4 + bytes.len())
    }
}

impl<T: Format> Decode for Coded<T> {
    /// Fails with `UnexpectedEof` only if the input is the beginning of a value of this length. So
    /// a damaged length that points beyond the file does not look like a torn write.
    fn decode<R: Read>(mut input: R) -> Result<Self, io::Error> {
        let mut length = [0; 4];
        input.read_exact(&mut length)?;
        let length = checked(u32::from_be_bytes(length) as usize)?;
        let mut bytes = Vec::with_capacity(length as usize);
        let is_short = input.take(length.into()).read_to_end(&mut bytes)? < length as usize;
        match postcard::take_from_bytes(&bytes) {
            Ok((value, [])) if !is_short => Ok(value),
            Ok(_) => Err(io::Error::new(
                io::ErrorKind::InvalidData,
                "a log value is shorter than its length",
            )),
            Err(DeserializerError::Decode(DecodeError::Pop(_))) if is_short => {
                Err(io::ErrorKind::UnexpectedEof.into())
            }
            Err(error) => Err(io::Error::new(io::ErrorKind::InvalidData, error)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    impl Format for String {
        type Fields = Self;

        fn to_fields(&self) -> Self {
            self.clone()
        }

        fn from_fields(fields: Self) -> Self {
            fields
        }
    }

    #[test]
    fn a_value_above_the_limit_is_not_written() {
        let mut file = Vec::new();
        let fits = Coded("x".repeat(MAX_MESSAGE_BYTES - 8));
        fits.encode(&mut file).unwrap();
        assert_eq!(Coded::<String>::decode(&file[..]).unwrap(), fits);
        let written = file.len();
        assert!(
            Coded("x".repeat(MAX_MESSAGE_BYTES))
                .encode(&mut file)
                .is_err()
        );
        assert_eq!(
            file.len(),
            written,
            "a part of the refused value was written"
        );
    }
}

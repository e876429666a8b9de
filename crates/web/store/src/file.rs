//! The file format of a saved session, which contains the same records as IndexedDB.
//!
//! ```text
//! quorarium session 2\n
//! deflate( postcard( [(key, record)] ) )
//! ```
//!
//! Version 1 has no console lines. Every record has a checksum, as in IndexedDB. Files are untrusted, so decompression
//! stops at [`UNPACKED_BYTES_MAX`] bytes.

use miniz_oxide::deflate::compress_to_vec;
use miniz_oxide::inflate::{TINFLStatus, decompress_to_vec_with_limit};
use phrase::Say;
use thiserror::Error;
pub use web_protocol::{MAGIC, UNPACKED_BYTES_MAX};

use super::layout::Key;
use super::record::seal;
use super::slice::{Slice, Write};
use super::stored::{Records, Writer};

const VERSION: &[u8] = b"2\n";
const VERSION_1: &[u8] = b"1\n";

/// The deflate level. A session is mostly zeros and repeated keys, so higher levels gain little.
const LEVEL: u8 = 3;

/// Why a file is not a valid session.
#[derive(Debug, Clone, PartialEq, Eq, Error, Say)]
pub enum FileError {
    /// The header is missing.
    #[say("this file is not a saved cluster")]
    NotASession,
    /// A later release wrote the file.
    #[say("a newer version of Quorarium saved this cluster: reload the page to get that version")]
    Newer,
    /// The file is truncated or corrupt.
    #[say("the file is incomplete or damaged: copy it again")]
    Malformed,
    /// The file exceeds [`UNPACKED_BYTES_MAX`] when decompressed.
    #[say("the cluster is larger than {} MB, the limit for a file", UNPACKED_BYTES_MAX >> 20)]
    TooLarge,
}

/// Encodes a session that consists of this single slice.
pub fn pack(slice: &Slice) -> Result<Vec<u8>, FileError> {
    let writer = Writer { epoch: 0, slice: slice.number };
    let mut records = vec![(Key::Writer, seal(&writer.encode()))];
    records.extend(slice.writes().into_iter().filter_map(|write| match write {
        Write::Put(key, record) => Some((key, record)),
        Write::Clear(_) | Write::ClearCheckpoint | Write::Delete(_) => None,
    }));
    pack_records(&records)
}

/// Encodes a session from its IndexedDB records.
pub fn pack_records(records: &[(Key, Vec<u8>)]) -> Result<Vec<u8>, FileError> {
    let plain = postcard::to_allocvec(records).expect("plain data encodes");
    if plain.len() > UNPACKED_BYTES_MAX {
        return Err(FileError::TooLarge);
    }
    Ok([MAGIC, VERSION, &compress_to_vec(&plain, LEVEL)].concat())
}

/// Decodes a file into its records.
pub fn unpack(file: &[u8]) -> Result<Records, FileError> {
    let versioned = file.strip_prefix(MAGIC).ok_or(FileError::NotASession)?;
    let deflated = versioned.strip_prefix(VERSION).or_else(|| versioned.strip_prefix(VERSION_1));
    let deflated = deflated.ok_or(FileError::Newer)?;
    let plain = decompress_to_vec_with_limit(deflated, UNPACKED_BYTES_MAX).map_err(|error| {
        let is_large = error.status == TINFLStatus::HasMoreOutput;
        if is_large { FileError::TooLarge } else { FileError::Malformed }
    })?;
    let found: Vec<(Key, Vec<u8>)> =
        postcard::from_bytes(&plain).map_err(|_| FileError::Malformed)?;
    let mut records = Records::default();
    for (key, record) in found {
        records.insert(key, record);
    }
    Ok(records)
}

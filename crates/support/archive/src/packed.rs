//! Handles individually compressed files, such as a snapshot that a backup tool has gzipped. The first bytes identify
//! the contents, and the file is unpacked only when it is opened.

use std::io::{BufReader, Read};

use flate2::read::{DeflateDecoder, MultiGzDecoder};

use super::{ArchiveError, Collector, Format, is_age};
use files::DataFile;

/// The number of compressed bytes that is enough to decode the start of the contents.
pub const PACKED_HEAD_BYTES: u64 = 4096;
/// Bytes of the contents to decode, which is the size of a tar header.
const CONTENT_BYTES: u64 = 512;
/// Size of a zip local header, which precedes the entry name.
const ZIP_HEADER_BYTES: usize = 30;

/// Returns the first bytes of a gzip's contents or of a zip's first file. Returns `None` if the file is not compressed
/// or is unreadable.
pub fn packed_head(file: &DataFile) -> Option<Vec<u8>> {
    let head = file.head(PACKED_HEAD_BYTES).ok()?;
    match Format::of(&head) {
        Format::Gzip => {
            Some(first_bytes(&mut MultiGzDecoder::new(&mut &head[..] as &mut dyn Read)))
        }
        Format::Zip => zip_head(&head),
        Format::Tar | Format::Foreign(_) | Format::Other => None,
    }
}

/// Whether a file is an archive or compressed, including unsupported formats.
pub fn is_packed(file: &DataFile) -> bool {
    let head = file.head(PACKED_HEAD_BYTES);
    head.is_ok_and(|head| !matches!(Format::of(&head), Format::Other))
}

/// Whether age has encrypted a file, or the contents of a compressed file.
pub fn is_encrypted(file: &DataFile) -> bool {
    file.head(CONTENT_BYTES).is_ok_and(|head| is_age(&head))
        || packed_head(file).is_some_and(|head| is_age(&head))
}

/// Unpacks a file within the default archive limits.
pub fn unpack(file: &DataFile) -> Result<Vec<DataFile>, ArchiveError> {
    let mut collector = Collector::new(&file.path);
    let name = file.path.rsplit('/').next().unwrap_or(&file.path);
    collector.file(BufReader::new(file.reader()), name)?;
    Ok(collector.into_files())
}

/// Decodes as much as possible from the start of a compressed stream.
fn first_bytes(content: &mut dyn Read) -> Vec<u8> {
    let mut bytes = Vec::new();
    // The stream is truncated, so ignore the error and keep the bytes read.
    let _ = content.take(CONTENT_BYTES).read_to_end(&mut bytes);
    bytes
}

/// Skips directory entries. The sizes in a header may be missing and are not needed.
fn zip_head(mut head: &[u8]) -> Option<Vec<u8>> {
    const STORED: u16 = 0;
    const DEFLATED: u16 = 8;
    loop {
        let header = head.get(..ZIP_HEADER_BYTES)?;
        let number = |at: usize| u16::from_le_bytes([header[at], header[at + 1]]);
        let (method, name_bytes, more_bytes) = (number(8), number(26), number(28));
        let end_of_name = ZIP_HEADER_BYTES + usize::from(name_bytes);
        let is_folder = head.get(..end_of_name)?.ends_with(b"/");
        head = head.get(end_of_name + usize::from(more_bytes)..)?;
        match method {
            _ if is_folder => {}
            STORED => return Some(first_bytes(&mut head)),
            DEFLATED => return Some(first_bytes(&mut DeflateDecoder::new(head))),
            _ => return None,
        }
    }
}

//! Writes files to a `.tar.gz` archive with one top-level directory.

use std::io::{self, Write};

use flate2::Compression;
use flate2::write::GzEncoder;
use ordered::Set;
use tar::{EntryType, Header};

use files::DataFile;

/// Writes `files` under `folder`, with the owner-only permissions that servers use. `modified` is in seconds since the
/// Unix epoch.
pub fn write(files: &[DataFile], folder: &str, modified: u64, into: impl Write) -> io::Result<()> {
    // WAL segments end in long runs of zeros. Level 1 compresses those about 100:1, and level 2 about 1000:1.
    let level = Compression::new(2);
    let mut tar = tar::Builder::new(GzEncoder::new(into, level));
    let mut folders = Set::new();
    let header = |kind, mode, bytes| {
        let mut header = Header::new_gnu();
        header.set_entry_type(kind);
        header.set_mode(mode);
        header.set_mtime(modified);
        header.set_size(bytes);
        header
    };
    for file in files {
        let path = format!("{folder}/{}", file.path);
        for (end, _) in path.match_indices('/') {
            if folders.insert(path[..=end].to_owned()) {
                let mut header = header(EntryType::Directory, 0o700, 0);
                tar.append_data(&mut header, &path[..=end], io::empty())?;
            }
        }
        let mut header = header(EntryType::Regular, 0o600, file.len());
        tar.append_data(&mut header, &path, file.reader())?;
    }
    tar.into_inner()?.finish()?.flush()
}

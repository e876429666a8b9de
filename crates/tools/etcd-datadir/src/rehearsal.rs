//! Copies a directory or a snapshot into memory, for the host of a simulated cluster.

use phrase::{Phrase, Say as _, say};

use crate::{DataDir, Kind};

/// The most data that is copied. A restore of three members needs room for three more copies.
const BYTES_MAX: u64 = 128 << 20;
/// The size of one read. WAL segments end in zeros, which are not kept.
const PIECE_BYTES: u64 = 1 << 20;
/// The most data that is read, including those zeros.
const READ_BYTES_MAX: u64 = 8 * BYTES_MAX;

impl DataDir {
    /// The newest minor version of etcd that the files name. Older releases refuse to start from them.
    pub fn minor_version(&self) -> Option<u16> {
        let minor = |version: &String| version.split('.').nth(1)?.parse::<u16>().ok();
        self.inspect().versions.iter().filter_map(minor).max()
    }

    /// Returns the files for rehearsing a restore: `backup.db`, or those in `backup.etcd`. Each has its path, its
    /// length and its data without trailing zeros. Damage is copied too.
    pub fn backup_files(&self) -> Result<Vec<(String, u64, Vec<u8>)>, Phrase> {
        let too_large = || say!("a terminal session takes at most {} MiB of data", BYTES_MAX >> 20);
        if self.files().iter().map(files::DataFile::len).sum::<u64>() > READ_BYTES_MAX {
            return Err(too_large());
        }
        let (mut copies, mut left) = (Vec::new(), BYTES_MAX);
        for file in self
            .files()
            .iter()
            .filter(|file| self.kind() != Kind::Etcd || file.path.starts_with("member/"))
        {
            let mut data = Vec::new();
            for offset in (0..file.len().div_ceil(PIECE_BYTES)).map(|piece| piece * PIECE_BYTES) {
                let piece = file
                    .range(offset, PIECE_BYTES.min(file.len() - offset))
                    .map_err(|error| error.say())?;
                let Some(last) = piece.iter().rposition(|byte| *byte != 0) else { continue };
                let start = usize::try_from(offset)
                    .ok()
                    .filter(|_| offset + (last as u64) < left)
                    .ok_or_else(too_large)?;
                data.resize(start, 0);
                data.extend_from_slice(&piece[..=last]);
            }
            left -= data.len() as u64;
            let path = match self.kind() {
                Kind::Etcd => format!("backup.etcd/{}", file.path),
                Kind::EtcdSnapshot | Kind::Bbolt => "backup.db".to_owned(),
            };
            copies.push((path, file.len(), data));
        }
        Ok(copies)
    }
}

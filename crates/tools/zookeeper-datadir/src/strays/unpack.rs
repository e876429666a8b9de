//! Unpacks the compressed logs and snapshots of a directory. Together they must stay within the limits of one archive.

use std::io::BufReader;

use archive::{ArchiveError, Collector};
use files::DataFile;
use ordered::Map;
use phrase::{Phrase, Say as _, say};
use zookeeper::database::Files;
use zookeeper::txnlog;

use super::is_mispacked;

/// The contents of each compressed file, by path.
pub(super) struct Unpacker(Map<String, Result<DataFile, Phrase>>);

impl Unpacker {
    pub(super) fn of(Files { snapshots, logs }: &Files) -> Unpacker {
        let snapshots = snapshots.iter().filter(|one| is_mispacked(one)).map(|one| &one.file);
        let logs = logs.iter().map(|log| &log.file).filter(|file| packer(file).is_some());
        let packed: Vec<&DataFile> = logs.chain(snapshots).collect();
        let mut collector = Collector::new("archive");
        let add = |(number, file): (usize, &&DataFile)| {
            collector.enter(format!("{number}/"));
            collector.file(BufReader::new(file.reader()), "contents").map_err(reason)
        };
        let outcomes: Vec<Result<(), Phrase>> = packed.iter().enumerate().map(add).collect();
        let unpacked = collector.into_files();
        let contents = |(number, (file, outcome)): (usize, (&DataFile, Result<(), Phrase>))| {
            (file.path.clone(), outcome.and_then(|()| only(&unpacked, number, file)))
        };
        Unpacker(packed.into_iter().zip(outcomes).enumerate().map(contents).collect())
    }

    /// Returns a file's uncompressed contents under its own path, or why they are unreadable.
    pub(super) fn contents(&self, file: &DataFile) -> Result<DataFile, Phrase> {
        self.0.get(&file.path).cloned().unwrap_or_else(|| Ok(file.clone()))
    }
}

/// Omits the names from an error, because they are the collector's own.
fn reason(error: ArchiveError) -> Phrase {
    if let ArchiveError::Damaged { detail, .. } = error { detail } else { error.say() }
}

/// Returns the single file that the archive with this number contains.
fn only(unpacked: &[DataFile], number: usize, archive: &DataFile) -> Result<DataFile, Phrase> {
    let folder = format!("{number}/");
    let inside: Vec<&DataFile> =
        unpacked.iter().filter(|it| it.path.starts_with(&folder)).collect();
    match inside[..] {
        [file] if packer(file).is_none() => Ok(file.at(archive.path.clone())),
        [_] => Err(say!("it contains another compressed file")),
        _ => Err(say!("it contains {} files instead of one", inside.len())),
    }
}

/// Returns the program that compressed a file.
pub(in super::super) fn packer(file: &DataFile) -> Option<&'static str> {
    txnlog::packer(i32::from_be_bytes(*file.head(4).ok()?.first_chunk()?))
}

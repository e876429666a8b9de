//! An open data directory of either engine.

use std::ops::Range;

use etcd_datadir::{DataDir, Kind};
use files::DataFile;
use files::report::Findings;
use phrase::Phrase;
use sim::view::WalRow;
use zookeeper_datadir::DataDirError::{NotFound, Several};

use super::dropped::{self, Dropped};
use super::opened::{OpenError, Opened};
use super::rewrite::Rewritten;
use super::zookeeper::Zookeeper;
use web_protocol::directory::{Description, DirectoryReply, Question, Rewrite};

/// Dispatches queries to the engine that wrote the directory.
#[derive(Debug)]
pub enum Directory {
    /// An etcd data directory, snapshot or database file.
    Etcd(Box<Opened>),
    /// A ZooKeeper data directory.
    Zookeeper(Box<Zookeeper>),
}

impl Directory {
    /// Opens an archive, a snapshot file or a folder's files. If `folder` is given, only files under it are used.
    pub fn open(name: &str, files: Vec<Dropped>, folder: &str) -> Result<Directory, OpenError> {
        Directory::of(name, dropped::below(dropped::files(name, files)?, folder))
    }

    /// Opens files that are already unpacked.
    pub fn of(name: &str, files: Vec<DataFile>) -> Result<Directory, OpenError> {
        Directory::announcing(name, files, &|| {})
    }

    /// Opens unpacked files. If they seem to hold Kubernetes data, calls `on_kubernetes` before the slow inspection.
    pub(super) fn announcing(
        name: &str,
        mut files: Vec<DataFile>,
        on_kubernetes: &dyn Fn(),
    ) -> Result<Directory, OpenError> {
        let error = match DataDir::from_files(files.clone()) {
            Ok(directory) => {
                if super::kubernetes::is_likely(&directory) {
                    on_kubernetes();
                }
                let opened = Opened::of(name, directory, files);
                return Ok(Directory::Etcd(Box::new(opened)));
            }
            Err(error) => error,
        };
        let name = name.to_owned();
        // `snapshot.db` is a common etcd file name, but ZooKeeper would read it as the snapshot of zxid 0xdb.
        files.retain(|file| !etcd_datadir::is_backup(file));
        match zookeeper_datadir::DataDir::from_files(files) {
            Ok(directory) => Ok(Directory::Zookeeper(Box::new(Zookeeper::of(name, directory)))),
            Err(NotFound { .. }) => Err(OpenError::DataDir { name, error }),
            Err(Several { folders }) => Err(OpenError::Several { name, folders }),
        }
    }

    /// Returns the summary that the UI shows first.
    pub fn description(&self) -> Description {
        match self {
            Directory::Etcd(opened) => opened.description(),
            Directory::Zookeeper(opened) => opened.description(),
        }
    }

    /// Repairs or exports the directory, or returns an error message.
    pub fn rewrite(&self, rewrite: &Rewrite) -> Result<Rewritten, Phrase> {
        match self {
            Directory::Etcd(opened) => opened.rewrite(rewrite),
            Directory::Zookeeper(opened) => opened.rewrite(rewrite),
        }
    }

    /// Returns what a server of a release does with the directory; an empty release is the one that wrote the files.
    pub fn verify(&self, release: &str) -> Result<Findings, Phrase> {
        let mut findings = match self {
            Directory::Etcd(opened) => opened.verify(release),
            Directory::Zookeeper(opened) => opened.verify(release),
        }?;
        for finding in findings.damage.iter_mut().chain(&mut findings.lost) {
            finding.record =
                finding.offset.and_then(|offset| self.record_at(&finding.file, offset));
        }
        Ok(findings)
    }

    /// Returns the ranges of the Kubernetes Secrets and passwords that overlap a range of a file.
    pub(super) fn secrets(&self, file: &DataFile, range: &Range<u64>) -> Vec<Range<u64>> {
        match self {
            Directory::Etcd(_) => etcd_fields::masking::secrets_in_file(file, range),
            Directory::Zookeeper(_) => zookeeper::masking::secrets_in_file(file, range),
        }
    }

    /// Whether Gardener's deltas go on after the last revision of the snapshot.
    pub(super) fn has_deltas(&self) -> bool {
        matches!(self, Directory::Etcd(opened) if opened.directory.deltas_warning().is_some())
    }

    pub(super) fn is_etcd(&self) -> bool {
        matches!(self, Directory::Etcd(_))
    }

    /// Whether it is a single snapshot or database file.
    pub(super) fn is_file(&self) -> bool {
        matches!(self, Directory::Etcd(opened) if opened.directory.kind() != Kind::Etcd)
    }

    pub(super) fn files(&self) -> &[DataFile] {
        match self {
            Directory::Etcd(opened) => opened.directory.files(),
            Directory::Zookeeper(opened) => opened.directory.files(),
        }
    }

    pub(super) fn file(&self, path: &str) -> Option<&DataFile> {
        self.files().iter().find(|file| file.path == path)
    }

    /// Returns the number of records and the number of files in the log.
    pub(super) fn log_size(&self) -> (u64, usize) {
        match self {
            Directory::Etcd(opened) => (opened.records.len(), opened.directory.segments().len()),
            Directory::Zookeeper(opened) => {
                (opened.record_count(), opened.directory.database().logs.len())
            }
        }
    }

    /// Returns the number of the log record that contains a byte of a file.
    pub(super) fn record_at(&self, path: &str, offset: u64) -> Option<u64> {
        match self {
            Directory::Etcd(opened) => opened.records.at(&opened.directory, path, offset),
            Directory::Zookeeper(opened) => opened.record_at(path, offset),
        }
    }

    /// Returns a log record with its fields.
    pub(super) fn record(&self, number: u64) -> Option<WalRow> {
        match self {
            Directory::Etcd(opened) => opened.records.row_with_fields(&opened.directory, number),
            Directory::Zookeeper(opened) => opened.row(number, true),
        }
    }

    /// Answers a question about the contents. [`Session`](super::session::Session) handles verdicts and new files.
    pub fn answer(&mut self, question: &Question) -> DirectoryReply {
        match self {
            Directory::Etcd(opened) => opened.answer(question),
            Directory::Zookeeper(opened) => opened.answer(question),
        }
    }
}

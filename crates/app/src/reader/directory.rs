//! A directory that is open, whichever server wrote it.

use etcd::datadir::DataDir;
use files::DataFile;
use phrase::Phrase;
use zookeeper::datadir::DataDirError::{NotFound, Several};

use super::dropped::{self, Dropped};
use super::opened::{OpenError, Opened};
use super::protocol::{Description, Question, Rewrite, Told};
use super::rewrite::Rewritten;
use super::zookeeper::Zookeeper;

/// A directory that is open.
#[derive(Debug)]
pub enum Directory {
    /// A directory of etcd, or a file of one.
    Etcd(Box<Opened>),
    /// A directory of ZooKeeper.
    Zookeeper(Box<Zookeeper>),
}

impl Directory {
    /// An archive, a snapshot file, or the files of a folder; of these what lies in `folder`, or all.
    pub fn open(name: &str, files: Vec<Dropped>, folder: &str) -> Result<Directory, OpenError> {
        let files = dropped::files(name, files)?.into_iter();
        Directory::of(name, files.filter_map(|file| file.below(folder)).collect())
    }

    /// The same of files that can be read already.
    pub fn of(name: &str, mut files: Vec<DataFile>) -> Result<Directory, OpenError> {
        let error = match DataDir::from_files(files.clone()) {
            Ok(directory) => return Ok(Directory::Etcd(Box::new(Opened::of(name, directory)))),
            Err(error) => error,
        };
        let name = name.to_owned();
        // `snapshot.db` is a usual name for one of etcd, and for ZooKeeper the snapshot of transaction 0xdb.
        files.retain(|file| !etcd::datadir::is_backup(file));
        match zookeeper::datadir::DataDir::from_files(files) {
            Ok(directory) => Ok(Directory::Zookeeper(Box::new(Zookeeper::of(name, directory)))),
            Err(NotFound { .. }) => Err(OpenError::DataDir { name, error }),
            Err(Several { folders }) => Err(OpenError::Several { name, folders }),
        }
    }

    /// What the page needs to know first.
    pub fn description(&self) -> Description {
        match self {
            Directory::Etcd(opened) => opened.description(),
            Directory::Zookeeper(opened) => opened.description(),
        }
    }

    /// Makes new files; refuses in words.
    pub fn rewrite(&self, rewrite: &Rewrite) -> Result<Rewritten, Phrase> {
        match self {
            Directory::Etcd(opened) => opened.rewrite(rewrite),
            Directory::Zookeeper(opened) => opened.rewrite(rewrite),
        }
    }

    /// Answers a question, unless it asks for new files.
    pub fn answer(&mut self, question: &Question) -> Told {
        match self {
            Directory::Etcd(opened) => opened.answer(question),
            Directory::Zookeeper(opened) => opened.answer(question),
        }
    }
}

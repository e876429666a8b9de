//! New directories: one consistent snapshot, written in the bytes of a release.

use files::report::Served;
use files::{DataFile, NewFiles};
use phrase::{Phrase, Say as _, say};

use super::read_back::Summary;
use super::{DataDir, StateError};
use crate::database::Database;
use crate::snapshot::{SnapshotWriter, ZxidDigest};
use crate::{FileKind, Zxid};

/// Bytes of nodes that are written at a time.
const PIECE_BYTES: usize = 1 << 20;

/// A new directory with the state of another one.
#[derive(Debug, Clone)]
pub struct Exported {
    /// Its files: one snapshot.
    pub files: Vec<DataFile>,
    /// The last transaction in it.
    pub last: Zxid,
    /// What the source does not have.
    pub given_up: Vec<Phrase>,
}

impl From<Exported> for NewFiles {
    fn from(Exported { files, last, given_up }: Exported) -> NewFiles {
        let served = Some(Served::Transaction(last));
        NewFiles { files, served, given_up, ..NewFiles::default() }
    }
}

impl DataDir {
    /// The state after a transaction, or the last one, as a directory from which a server starts. It is read
    /// back, and a difference is an error.
    pub fn export(&self, at: Option<Zxid>) -> Result<Exported, StateError> {
        let mut restored = self.state_after(at)?;
        let closed = restored.database.tree.close_without_acl();
        let missing =
            |(after, next): &(Zxid, Zxid)| say!("the transactions between {after} and {next}");
        let given_up =
            restored.gaps.iter().map(missing).chain(closed.iter().map(lost_acl)).collect();
        let (files, last) = (vec![snapshot(&restored.database)], restored.database.last_processed);
        let expected = Summary::of(&restored.database);
        drop(restored);
        read_back(&files, expected).map_err(StateError::ReadBack)?;
        Ok(Exported { files, last, given_up })
    }
}

fn read_back(files: &[DataFile], expected: Summary) -> Result<(), Phrase> {
    let directory = DataDir::from_files(files.to_vec()).map_err(|error| error.say())?;
    expected.compare(&directory.state().map_err(|error| error.say())?.database)
}

/// What it means that a node had no access list.
pub(super) fn lost_acl(path: &String) -> Phrase {
    say!("the missing ACL of {path}: only the superuser has access now")
}

/// The snapshot of a database that nothing changes meanwhile, as 3.8 writes it; 3.9 reads it too.
pub fn snapshot(database: &Database) -> DataFile {
    let (last_processed, mut bytes) = (&database.last_processed, Vec::new());
    write(database, &mut |piece| bytes.extend(piece));
    let len = bytes.len() as u64;
    DataFile::new(format!("version-2/{}", FileKind::Snapshot.name(*last_processed)), bytes, len)
}

/// Length of that snapshot.
pub(super) fn snapshot_bytes(database: &Database) -> u64 {
    let mut bytes = 0;
    write(database, &mut |piece| bytes += piece.len() as u64);
    bytes
}

fn write(database: &Database, add: &mut dyn FnMut(Vec<u8>)) {
    let Database { tree, sessions, last_processed } = database;
    let (mut writer, begin) = SnapshotWriter::begin(sessions, tree);
    add(begin);
    while let Some(nodes) = writer.nodes(tree, PIECE_BYTES) {
        add(nodes);
    }
    let digest = ZxidDigest { zxid: *last_processed, digest: tree.digest() };
    add(writer.finish(Some(digest), None));
}

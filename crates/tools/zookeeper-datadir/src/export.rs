//! Exports a directory's state as one consistent snapshot in ZooKeeper's format.

use files::report::Served;
use files::{DataFile, NewFiles};
use phrase::{Phrase, Say as _, say};
use zookeeper::database::{Database, Restored};
use zookeeper::snapshot::{SnapshotWriter, ZxidDigest};
use zookeeper::{FileKind, Zxid};

use super::read_back::Summary;
use super::verify::lost;
use super::{DataDir, Release, Repaired, StateError, caveats, hidden_gap, proof};

/// The snapshot is serialized in chunks of this many bytes.
const PIECE_BYTES: usize = 1 << 20;

/// The result of an export.
#[derive(Debug, Clone)]
pub struct Exported {
    /// The new files: a single snapshot, and [`NOT_PROVED`](proof::NOT_PROVED) if the source has losses or doubts.
    pub files: Vec<DataFile>,
    /// The last transaction in the snapshot.
    pub last: Zxid,
    /// What was done with stray or damaged files.
    pub done: Vec<Phrase>,
    /// Data that is missing from the source, and therefore from the export.
    pub discarded: Vec<Phrase>,
    /// Why the tree may be wrong.
    pub warnings: Vec<Phrase>,
}

impl From<Exported> for NewFiles {
    fn from(Exported { files, last, done, discarded, warnings }: Exported) -> NewFiles {
        let served = Some(Served::Transaction(last));
        NewFiles { files, is_snapshot: false, served, done, discarded, warnings, proof: None }
    }
}

/// The state to export, and the notes about it.
struct Source {
    restored: Restored,
    done: Vec<Phrase>,
    discarded: Vec<Phrase>,
    warnings: Vec<Phrase>,
}

impl DataDir {
    /// Exports the state after transaction `at` (default: the last transaction) as a bootable directory. Reads the
    /// output back and fails on any mismatch.
    pub fn export(&self, at: Option<Zxid>) -> Result<Exported, StateError> {
        let source = self.source(self.state_after(at)?);
        let Source { mut restored, done, mut discarded, warnings } =
            if at.is_some() { source } else { self.with_losses(source) };
        discarded.extend(restored.database.tree.close_without_acl().iter().map(lost_acl));
        // A snapshot may contain more than its name says, and a server must not reuse those zxids.
        let last = restored.last();
        restored.database.last_processed = last;
        let (mut files, expected) =
            (vec![snapshot(&restored.database)], Summary::of(&restored.database));
        drop(restored);
        read_back(&files, expected).map_err(StateError::ReadBack)?;
        let is_doubtful = self.is_marked() || !discarded.is_empty() || !warnings.is_empty();
        files.extend(is_doubtful.then(proof::mark));
        Ok(Exported { files, last, done, discarded, warnings })
    }

    fn source(&self, restored: Restored) -> Source {
        let missing =
            |(after, next): &(Zxid, Zxid)| say!("the transactions between {after} and {next}");
        let discarded = restored.gaps.iter().map(missing).collect();
        let repeated = restored
            .repeated
            .map(|zxid| say!("applied each repeated transaction once, starting with {zxid}"));
        let done = self.strays.iter().flat_map(|strays| strays.done()).chain(repeated).collect();
        let mut warnings = caveats::of_tree(self.plain(), &restored);
        warnings.extend(caveats::of_order(&restored));
        warnings.extend(hidden_gap::before(self, restored.complete_until));
        warnings.extend(self.strays.iter().flat_map(|strays| strays.doubts()));
        Source { restored, done, discarded, warnings }
    }

    /// Lists what recovery loses silently. If damage is the cause, uses the tree of `repair`, which may lose less.
    fn with_losses(&self, mut source: Source) -> Source {
        let (plain, restored) = (self.plain(), &source.restored);
        let mut lost: Vec<Phrase> =
            lost::besides_gaps(plain, restored).iter().map(lost::line).collect();
        lost.extend(plain.lost_records(restored));
        let is_damaged = !lost.is_empty()
            || !restored.is_complete()
            || restored.database.tree.without_acl().next().is_some()
            || (!restored.gaps.is_empty() && !restored.skipped.is_empty());
        if let Some(repaired) = is_damaged.then(|| self.repaired(restored)).flatten() {
            return repaired;
        }
        source.discarded.extend(lost);
        source
    }

    /// Returns the result of `repair`, unless it fails or ends before the point that `restored` reaches without a gap.
    fn repaired(&self, restored: &Restored) -> Option<Source> {
        // This release starts across gaps, so `repair` keeps the transactions after them.
        let Repaired { files, discarded, .. } = self.salvage(Release::NEWEST_3_8).ok()?;
        let repaired = DataDir::from_files(files).ok()?.state().ok()?;
        let is_further = restored.gaps.first().is_some_and(|(after, _)| repaired.last() > *after);
        // Only a digest shows a gap at the end of an epoch, and not where the gap starts.
        let has_hidden_gap = restored.gaps.is_empty() && !restored.mismatches.is_empty();
        let is_as_good = is_further || has_hidden_gap || repaired.last() >= restored.last();
        let mut source = Source { discarded, ..self.source(repaired) };
        source.done.push(say!("exported the tree that `repair` recovers"));
        is_as_good.then_some(source)
    }
}

fn read_back(files: &[DataFile], expected: Summary) -> Result<(), Phrase> {
    let directory = DataDir::from_files(files.to_vec()).map_err(|error| error.say())?;
    expected.compare(&directory.state().map_err(|error| error.say())?.database)
}

/// Describes the loss of a node's ACL.
pub(super) fn lost_acl(path: &String) -> Phrase {
    say!("the missing ACL of {path}: only the superuser has access now")
}

/// Serializes a database as a non-fuzzy snapshot in the 3.8 format, which 3.9 also reads.
pub fn snapshot(database: &Database) -> DataFile {
    let (last_processed, mut bytes) = (&database.last_processed, Vec::new());
    write(database, &mut |piece| bytes.extend(piece));
    let len = bytes.len() as u64;
    DataFile::new(format!("version-2/{}", FileKind::Snapshot.name(*last_processed)), bytes, len)
}

/// Returns the size of the file that `snapshot` would write.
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

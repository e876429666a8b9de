//! Finds a gap in the log that a later snapshot hides.
//!
//! Before 3.9.4, a server starts across a gap, and at once writes a snapshot of the incomplete tree. That snapshot and all
//! later digests are valid, so only the older logs still show the loss.

use phrase::{Phrase, say};
use zookeeper::Zxid;
use zookeeper::txnlog::{EndKind, Records};

use super::DataDir;

/// What the logs show against the snapshots after them.
pub(super) struct Signs {
    /// The transactions before and after the first gap.
    gap: Option<(Zxid, Zxid)>,
    /// The first snapshot whose tree does not match the digest in the log.
    pub(super) wrong_snapshot: Option<Zxid>,
}

/// Returns the doubt about a snapshot that claims all transactions up to `end`.
pub(super) fn before(directory: &DataDir, end: Zxid) -> Option<Phrase> {
    match signs(directory, end) {
        Signs { gap: Some((after, next)), .. } => Some(say!(
            "the logs lack the transactions between {after} and {next}, and a later snapshot may lack them too"
        )),
        Signs { wrong_snapshot, .. } => {
            wrong_snapshot.map(|last| say!("snapshot {last} does not match the digest in the log"))
        }
    }
}

/// Reads the logs up to transaction `end`, or up to the first wrong snapshot.
pub(super) fn signs(directory: &DataDir, end: Zxid) -> Signs {
    let (directory, mut previous) = (directory.plain(), None::<Zxid>);
    let mut gap = None;
    for log in directory.database.logs.iter().filter(|log| log.zxid <= end.next()) {
        let mut digest = None;
        for record in Records::new(log) {
            // A server exits at a wrong checksum, so it has not started without that transaction.
            if matches!(record.what, Err(EndKind::Checksum { .. })) {
                (previous, digest) = (previous.map(Zxid::next), None);
            }
            let Some(logged) = record.what.ok().filter(|it| Some(it.header.zxid) > previous) else {
                continue;
            };
            let next = logged.header.zxid;
            if let Some(after) = previous.filter(|it| *it < end && !it.is_followed_by(next))
                && gap.is_none()
                && !may_be_received(directory, after, next)
                && !has_snapshot_of_each(directory, after, next)
            {
                gap = Some((after, next));
            }
            (previous, digest) = (Some(next), logged.digest);
        }
        // No zxid shows the loss of the first logs, or of the end of an epoch.
        if let Some((last, digest)) = previous.zip(digest).filter(|it| it.0 <= end)
            && snapshot_digest(directory, last).is_some_and(|it| it != digest)
        {
            return Signs { gap, wrong_snapshot: Some(last) };
        }
    }
    Signs { gap, wrong_snapshot: None }
}

/// Whether a leader may have sent a snapshot instead of the transactions between two zxids. A standalone server has epoch 0.
fn may_be_received(directory: &DataDir, after: Zxid, next: Zxid) -> bool {
    let mut names = directory.database.snapshots.iter().map(|snapshot| snapshot.zxid);
    next.epoch() > 0 && names.any(|zxid| zxid > after && zxid.is_followed_by(next))
}

/// Whether each transaction between two zxids is the last of an intact snapshot. A killed server starts with its unsynced
/// last record and saves it in a snapshot. A later power failure can still remove that record.
fn has_snapshot_of_each(directory: &DataDir, after: Zxid, next: Zxid) -> bool {
    let missing = std::iter::successors(Some(after.next()), |zxid| Some(zxid.next()));
    missing.take_while(|zxid| *zxid < next).all(|zxid| snapshot_digest(directory, zxid).is_some())
}

/// The digest of the snapshot that a server wrote if it started with `last` as its last transaction.
fn snapshot_digest(directory: &DataDir, last: Zxid) -> Option<i64> {
    let snapshot =
        directory.database.snapshots.iter().find(|it| it.zxid == last)?.read(i32::MAX).ok()?;
    (snapshot.fuzzy_until(last) == last).then(|| snapshot.tree.digest())
}

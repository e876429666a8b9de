//! Warns that a restored tree may not be the tree that the server had.

use phrase::{Phrase, say};
use zookeeper::Zxid;
use zookeeper::database::Restored;
use zookeeper::txnlog::Replay;

use super::DataDir;

impl DataDir {
    /// Returns the warnings that go with any output from `restored`. They need no further pass over the log.
    pub fn caveats(&self, restored: &Restored) -> Vec<Phrase> {
        let strays = self.strays.iter().flat_map(|strays| strays.descriptions());
        let gaps = restored.gaps.iter().map(|(after, next)| {
            say!("the transactions between {after} and {next} are missing; run `verify`")
        });
        let repeated = restored.repeated.map(|zxid| {
            say!("the log repeats transaction {zxid}. A server may start with another tree; run `verify`")
        });
        let of_log = strays.chain(gaps).chain(repeated).chain(of_order(restored));
        of_log.chain(of_tree(self.plain(), restored)).collect()
    }
}

/// Warns about a tree that depends on the order in which ambiguous records are replayed.
pub(super) fn of_order(restored: &Restored) -> Option<Phrase> {
    restored.out_of_order.map(|zxid| {
        say!("transaction {zxid} is out of order in the log, so the tree may be inconsistent; run `verify`")
    })
}

/// Warns about a tree that contradicts a digest, or that has only parts of some transactions.
pub(super) fn of_tree(directory: &DataDir, restored: &Restored) -> Vec<Phrase> {
    let mismatch = restored.mismatches.first().map(|zxid| {
        let subject = subject(directory, *zxid).map_or_default(|what| format!(", {what}"));
        say!(
            "the tree does not match the logged digest at transaction {zxid}{subject} (\"Digests are not \
             matching\"); run `diff` against another member to find the znodes"
        )
    });
    let partial = restored.digest.filter(|_| !restored.is_complete()).map(|digest| {
        say!(
            "the snapshot has partial changes from transactions up to {} that are missing from the log, so the \
             tree may be inconsistent",
            digest.zxid
        )
    });
    mismatch.into_iter().chain(partial).collect()
}

/// Returns the type and the paths of a logged transaction.
fn subject(directory: &DataDir, zxid: Zxid) -> Option<String> {
    let mut replay = Replay::new(&directory.database.logs, zxid).with_length_max(i32::MAX);
    let logged = replay.read().ok()??.logged;
    (logged.header.zxid == zxid).then(|| logged.txn.subject())
}

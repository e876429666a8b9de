//! Gives the cause and the remedy for a startup failure or a silent loss, following the advice of ZooKeeper's
//! maintainers and operators.

use files::report::{Advice, LostKind, Remedy, RemedyKind, Verification};
use phrase::{Phrase, Text, say, text};
use zookeeper::database::{RestoreError, Restored};
use zookeeper::jute::LENGTH_MAX;
use zookeeper::tree::Tree;
use zookeeper::txnlog::{End, EndKind, Entries, FRAME_BYTES};

use super::super::order::{self, Misplaced};
use super::super::state::is_unwritten;
use super::super::{DataDir, flipped_bits};
use super::Refusal;
use super::log_damage::is_out_of_order;
use super::membership::{NO_ID, WRITE_ID};

/// The remedy for an ensemble member, whatever the damage.
const COPY: Text = text!(
    "if the other members have a healthy quorum, move this member's `version-2` aside and start it to resync from \
     the leader"
);
/// The remedy if a tree can be restored.
const REPAIR: Text = text!("`repair` copies what is recoverable and lists any losses");
/// The remedy if no tree can be restored.
const BACKUP: Text = text!(
    "restore a snapshot from a backup into `version-2`; `log` lists the remaining transactions"
);

pub(super) fn of(directory: &DataDir, refusal: &Refusal) -> Advice {
    match refusal {
        Refusal::Directories => misplaced(directory),
        Refusal::SnapshotsInLog => Advice::new(
            say!(
                "the log directory contains snapshots: {}",
                directory.misplaced_snapshots.join(", ")
            ),
            RemedyKind::RepairAndMore.with(say!(
                "move them out of the log directory, or use `repair` to write a copy without them"
            )),
        ),
        Refusal::Gap(..) => Advice::new(
            text!(
                "the log has a gap; releases before 3.9.4 silently start without the missing transactions"
            ),
            remedy(directory),
        ),
        Refusal::Acl(_) => Advice::new(
            text!("the snapshot lacks a znode's ACL, which this release needs to replay the log"),
            RemedyKind::RepairOnly
                .with(say!("`repair` writes the tree as a new snapshot, which needs no replay")),
        ),
        Refusal::Epoch(_) => Advice::new(
            text!(
                "currentEpoch or acceptedEpoch does not match the log, typically after a crash, a full disk or an \
                 incomplete copy"
            ),
            RemedyKind::RepairOnly.with(say!("`repair` writes epoch files that match the log")),
        ),
        Refusal::Id(_) => Advice::new(NO_ID, WRITE_ID),
        Refusal::Removed(removed) => Advice::new(removed.cause(), removed.remedy()),
        Refusal::Restore(RestoreError::NoSnapshot) if directory.database.snapshots.is_empty() => {
            without_snapshot(directory)
        }
        Refusal::Restore(RestoreError::NoSnapshot | RestoreError::NoValidSnapshot(_)) => {
            let snapshots = directory.database.snapshots.len();
            long_node(directory).unwrap_or_else(|| {
                let cause = say!("all {snapshots} snapshots are unreadable");
                Advice::new(cause, remedy(directory))
            })
        }
        Refusal::Restore(RestoreError::Log { file, end }) => in_log(directory, file, end),
    }
}

/// Returns advice for a directory where ZooKeeper would start but lose data.
pub(super) fn of_losses(directory: &DataDir, found: &Verification) -> Option<Advice> {
    let Verification { lost, damage, .. } = found;
    if let Some(nodes) = lost.iter().find(|lost| lost.what == LostKind::Nodes) {
        let is_one_bit = damage.iter().any(|it| it.file == nodes.file && it.byte.is_some());
        let remedy = if is_one_bit {
            RemedyKind::RepairAndMore.with(say!(
                "do not start ZooKeeper on this directory; `repair` restores the flipped bit and keeps every znode"
            ))
        } else {
            RemedyKind::RepairAndMore.with(say!(
                "do not start ZooKeeper on this directory; `repair` omits the damaged snapshot and keeps every znode"
            ))
        };
        return Some(Advice::new(
            say!("{} is damaged in a way that makes ZooKeeper delete znodes", nodes.file),
            remedy,
        ));
    }
    let newest = directory.database.snapshots.last()?;
    let is_skipped = lost.iter().any(|lost| lost.file == newest.file.path);
    if is_skipped { long_node(directory) } else { None }
}

/// Returns advice for damage or missing transactions that do not prevent startup.
pub(super) fn of_damage(
    directory: &DataDir,
    restored: &Restored,
    found: &Verification,
) -> Option<Advice> {
    let newest = directory.database.logs.last();
    let empty = newest.filter(|log| log.file.is_empty()).map(|log| &log.file.path);
    let mut damage = found.damage.iter().filter(|damage| !is_out_of_order(damage));
    if let Some(first) = damage.find(|damage| Some(&damage.file) != empty) {
        let is_whole = found.lost.is_empty() && has_tree(directory);
        return Some(Advice::new(
            say!("{} is damaged, but ZooKeeper still starts", first.file),
            if is_whole { RemedyKind::RepairOnly.with(REPAIR) } else { remedy(directory) },
        ));
    }
    if !found.lost.is_empty() {
        let cause = say!("ZooKeeper starts without the transactions listed as lost");
        return Some(Advice::new(cause, remedy(directory)));
    }
    let empty = empty.map(|path| Advice::new(
        never_written(path),
        say!("start the server, which deletes the file. On releases before 3.9.3, delete {path} first"),
    ));
    of_partial(directory, restored).or(empty).or_else(|| of_order(directory, found))
}

/// Returns advice for records that are out of order. `repair` removes only repeats.
fn of_order(directory: &DataDir, found: &Verification) -> Option<Advice> {
    found.damage.iter().find(|damage| is_out_of_order(damage))?;
    let first = order::misplaced(&directory.database.logs).min_by_key(|it| !it.is_repeat())?;
    let Misplaced { zxid, .. } = first;
    let compare = say!(
        "check the znodes of the records that `log --from {zxid} --to {zxid}` lists. ZooKeeper replays every record, \
         and no repair can tell which is right"
    );
    let remedy = match (first.is_repeat(), directory.is_member()) {
        (true, _) => {
            RemedyKind::RepairOnly.with(say!("`repair` writes a copy without the repeated records"))
        }
        (false, true) => say!("{COPY}. Otherwise {compare}").into(),
        (false, false) => compare.into(),
    };
    Some(Advice::new(first.cause(), remedy))
}

/// Returns advice for a tree that does not match a digest, although no file is damaged.
pub(super) fn of_digest(directory: &DataDir) -> Advice {
    let compare = say!(
        "compare the tree with a backup, using `diff`, and correct the znodes or restore that backup. `repair` \
         keeps the tree as it is"
    );
    Advice::new(
        text!("ZooKeeper only logs a digest mismatch, and serves the wrong tree"),
        if directory.is_member() { say!("{COPY}. Otherwise {compare}") } else { compare },
    )
}

fn never_written(path: &str) -> Phrase {
    say!("{path} was created but never written (often a full disk), so it has no transactions")
}

/// Returns advice for a snapshot with parts of lost transactions. `repair` may find an older snapshot without them.
fn of_partial(directory: &DataDir, restored: &Restored) -> Option<Advice> {
    (!restored.is_complete() && !directory.database.logs.is_empty()).then(|| {
        Advice::new(
            say!("the log ends before the last transaction that the snapshot has parts of"),
            remedy(directory),
        )
    })
}

/// Whether `repair` finds a tree to start from.
fn has_tree(directory: &DataDir) -> bool {
    let is_there = |directory: &DataDir| {
        let mut snapshots = directory.database.snapshots.iter();
        directory.begins_with_the_first()
            || snapshots.any(|file| file.is_candidate() && file.read(i32::MAX).is_ok())
    };
    is_there(directory) || is_there(&flipped_bits::restored(directory).0)
}

/// Returns the remedy for lost data.
pub(super) fn remedy(directory: &DataDir) -> Remedy {
    match (directory.is_member(), has_tree(directory)) {
        (true, true) => RemedyKind::RepairAndMore.with(say!("{COPY}. Otherwise {REPAIR}")),
        (false, true) => RemedyKind::RepairOnly.with(REPAIR),
        (_, false) => without_repair(directory).into(),
    }
}

/// Returns the remedy if the files have no znode that can be restored.
pub(in super::super) fn without_repair(directory: &DataDir) -> Phrase {
    if directory.is_member() { say!("{COPY}. Otherwise {BACKUP}") } else { BACKUP.into() }
}

/// Returns advice for log files in the snapshot directory.
fn misplaced(directory: &DataDir) -> Advice {
    let folder = directory.log_folder.as_deref().unwrap_or_default();
    let data = directory.path_of("version-2");
    let data = data.strip_suffix("version-2").unwrap_or_default();
    Advice::new(
        say!("the log directory is {folder}, but {data} still contains log files"),
        RemedyKind::RepairAndMore.with(say!(
            "move log.* from {data} to {folder} without overwriting any file, or use `repair` to do this in a copy"
        )),
    )
}

/// Returns advice for a log without any snapshot file.
fn without_snapshot(directory: &DataDir) -> Advice {
    if flipped_bits::restored(directory).0.begins_with_the_first() {
        return Advice::new(
            say!(
                "the snapshots were deleted, or an old release never wrote one; the log still has every transaction"
            ),
            RemedyKind::RepairOnly
                .with(say!("`repair` adds an empty snapshot.0 so that ZooKeeper replays the log")),
        );
    }
    if directory.is_member() || directory.emptied_folder.is_some() {
        return Advice::new(
            say!(
                "all snapshots were deleted, and the log does not go back to the first transaction, so older data \
                 is lost"
            ),
            remedy(directory),
        );
    }
    Advice::new(
        say!(
            "no snapshot was found. This looks like a log directory (dataLogDir); snapshots are in dataDir"
        ),
        say!(
            "specify a folder or archive that contains both directories. If the snapshots were deleted, {BACKUP}"
        ),
    )
}

/// Returns advice if the newest intact snapshot has a node that exceeds `jute.maxbuffer`.
fn long_node(directory: &DataDir) -> Option<Advice> {
    let mut snapshots = directory.database.snapshots.iter().rev();
    let (newest, snapshot) = snapshots.find_map(|file| Some((file, file.read(i32::MAX).ok()?)))?;
    let longest = oversized(&snapshot.tree)?;
    let path = &newest.file.path;
    Some(Advice::new(
        say!("{path} is intact, but a znode of {longest} bytes exceeds jute.maxbuffer"),
        say!("set -Djute.maxbuffer={longest} on the server and its clients"),
    ))
}

/// Returns the size of the largest znode if it exceeds the default `jute.maxbuffer`.
pub(in super::super) fn oversized(tree: &Tree) -> Option<usize> {
    let longest = tree.nodes().map(|(_, node)| node.data_len()).max();
    longest.filter(|longest| Some(*longest) > usize::try_from(LENGTH_MAX).ok())
}

/// Returns the remedy for an intact transaction that exceeds `jute.maxbuffer`.
fn long_transaction(directory: &DataDir) -> Phrase {
    // Use the longest record in the whole log, so that one setting is enough.
    let lengths = directory.records().filter(|it| it.what.is_ok()).map(|it| it.length);
    let longest = lengths.max().unwrap_or_default().saturating_sub(FRAME_BYTES);
    // A new snapshot does not help while the tree has an oversized znode.
    match directory.state().ok().and_then(|restored| oversized(&restored.database.tree)) {
        Some(node) => {
            let longest = longest.max(node as u64);
            say!("set -Djute.maxbuffer={longest} on the server and its clients")
        }
        None => say!(
            "set -Djute.maxbuffer={longest} on the server and its clients until this log is purged, or use \
             `repair` to write a new snapshot"
        ),
    }
}

fn in_log(directory: &DataDir, path: &str, end: &End) -> Advice {
    let End { offset, kind } = end;
    let cause = say!("{path} is damaged at offset {offset}");
    let Some(log) = directory.database.logs.iter().find(|log| log.file.path == path) else {
        return Advice::new(cause, remedy(directory));
    };
    if is_unwritten(log) {
        // List every unwritten file, because each prevents startup.
        let unwritten = directory.database.logs.iter().filter(|log| is_unwritten(log));
        let paths: Vec<&str> = unwritten.map(|log| log.file.path.as_str()).collect();
        let (cause, path) = (never_written(path), paths.join(", "));
        return Advice::new(cause, say!("delete {path}"));
    }
    let is_long = matches!(kind, EndKind::Length(_))
        && Entries::from(&log.file, *offset).with_length_max(i32::MAX).read().is_ok();
    if is_long {
        return Advice::new(
            say!(
                "the transaction in {path} at offset {offset} is intact but exceeds jute.maxbuffer"
            ),
            long_transaction(directory),
        );
    }
    if *offset > 0 && flipped_bits::Search::new(directory, log).find(*offset).len() == 1 {
        let remedy = RemedyKind::RepairOnly
            .with(text!("`repair` restores the flipped bit, so this record is not lost"));
        return Advice::new(cause, remedy);
    }
    Advice::new(cause, remedy(directory))
}

impl DataDir {
    /// Whether the server belongs to an ensemble.
    pub(in super::super) fn is_member(&self) -> bool {
        let names = ["myid", super::epochs::CURRENT, super::epochs::ACCEPTED];
        let name = |path: &str| path.rsplit('/').next().map(str::to_string);
        self.files.iter().filter_map(|file| name(&file.path)).any(|name| names.contains(&&*name))
    }
}

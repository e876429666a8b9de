//! Causes and cures of a refusal or a silent loss, as ZooKeeper's maintainers and operators give them.

use files::report::{Advice, DamageKind, LostKind, Verification};
use phrase::{Phrase, Text, say, text};

use super::super::state::is_unwritten;
use super::super::{DataDir, Records, flipped_bits};
use super::Refusal;
use super::membership::{NO_ID, WRITE_ID};
use crate::database::RestoreError;
use crate::jute::LENGTH_MAX;
use crate::txnlog::{End, EndKind, Entries, FRAME_BYTES};

/// What helps a member of an ensemble whatever is wrong with its files.
const COPY: Text = text!(
    "if a majority of the other members is healthy, delete this one's `version-2` and start it: it \
                    copies everything from the leader"
);
/// What helps if there is a tree to start from.
const REPAIR: Text = text!("`repair` writes a directory with everything that can still be read");
/// What helps if there is none.
const BACKUP: Text = text!(
    "copy a snapshot from a backup next to the log; `log` shows the transactions that are left"
);

pub(super) fn of(directory: &DataDir, refusal: &Refusal) -> Advice {
    let advice = |cause: Text, cure: Phrase| Advice { cause: cause.into(), cure };
    match refusal {
        Refusal::Directories => misplaced(directory),
        Refusal::SnapshotsInLog => Advice {
            cause: say!(
                "the log directory contains snapshots: {}",
                directory.misplaced_snapshots.join(", ")
            ),
            cure: say!("move them out of the log directory; `repair` leaves them out of a copy"),
        },
        Refusal::Gap(..) => advice(
            text!(
                "transactions are missing in the log; releases before 3.9.4 start without them and do not report it"
            ),
            cure(directory),
        ),
        Refusal::Acl(_) => advice(
            text!(
                "the snapshot lacks the access list of a node, and this release needs it to replay a transaction"
            ),
            say!("`repair` writes the tree as a new snapshot, which needs no replay"),
        ),
        Refusal::Epoch(_) => advice(
            text!(
                "the files currentEpoch and acceptedEpoch are not those of this log, as after a crash between two writes, on a \
             full disk, or after a copy of some of the files"
            ),
            say!("`repair` writes epochs that fit the log"),
        ),
        Refusal::Id(_) => advice(NO_ID, WRITE_ID.into()),
        Refusal::Removed(removed) => Advice { cause: removed.cause(), cure: removed.cure() },
        Refusal::Restore(RestoreError::NoSnapshot) if directory.database.snapshots.is_empty() => {
            without_snapshot(directory)
        }
        Refusal::Restore(RestoreError::NoSnapshot | RestoreError::NoValidSnapshot(_)) => {
            let snapshots = directory.database.snapshots.len();
            long_node(directory).unwrap_or_else(|| {
                let cause = say!("there are {snapshots} snapshots, and none can be read");
                Advice { cause, cure: cure(directory) }
            })
        }
        Refusal::Restore(RestoreError::Log { file, end }) => in_log(directory, file, end),
    }
}

/// What to do before a server starts that would drop something.
pub(super) fn of_losses(directory: &DataDir, found: &Verification) -> Option<Advice> {
    let Verification { lost, damage, .. } = found;
    if let Some(nodes) = lost.iter().find(|lost| lost.what == LostKind::Nodes) {
        let is_one_bit = damage.iter().any(|it| it.file == nodes.file && it.byte.is_some());
        let cure = if is_one_bit {
            say!(
                "do not start a server with this directory: `repair` restores the flipped bit, and every node stays"
            )
        } else {
            say!(
                "do not start a server with this directory: `repair` leaves the damaged snapshot out, and every node stays"
            )
        };
        return Some(Advice {
            cause: say!("{} is damaged, and a server deletes nodes because of it", nodes.file),
            cure,
        });
    }
    let newest = directory.database.snapshots.last()?;
    let is_skipped = lost.iter().any(|lost| lost.file == newest.file.path);
    if is_skipped { long_node(directory) } else { None }
}

/// What to do about damage with which a server starts.
pub(super) fn of_damage(directory: &DataDir, found: &Verification) -> Option<Advice> {
    let newest = directory.database.logs.last();
    let empty = newest.filter(|log| log.file.is_empty()).map(|log| &log.file.path);
    // `repair` keeps transactions in the order in which they are.
    let mut damage = found.damage.iter().filter(|damage| damage.kind != DamageKind::Order);
    if let Some(first) = damage.find(|damage| Some(&damage.file) != empty) {
        return Some(Advice {
            cause: say!("{} is damaged, and the server starts despite it", first.file),
            cure: if found.lost.is_empty() { REPAIR.into() } else { cure(directory) },
        });
    }
    empty.filter(|_| found.lost.is_empty()).map(|path| Advice {
        cause: never_written(path),
        cure: say!("start the server, which deletes the file. For a release before 3.9.3, delete {path} first"),
    })
}

fn never_written(path: &str) -> Phrase {
    say!("{path} was created and never written, as on a full disk; it has no transactions")
}

fn cure(directory: &DataDir) -> Phrase {
    let mut snapshots = directory.database.snapshots.iter();
    let has_tree = directory.begins_with_the_first()
        || snapshots.any(|file| file.is_candidate() && file.read(i32::MAX).is_ok());
    match (directory.is_member(), has_tree) {
        (true, true) => say!("{COPY}. Otherwise {REPAIR}"),
        (true, false) => say!("{COPY}. Otherwise {BACKUP}"),
        (false, true) => REPAIR.into(),
        (false, false) => BACKUP.into(),
    }
}

/// There are log files in the snapshot directory.
fn misplaced(directory: &DataDir) -> Advice {
    let folder = directory.log_folder.as_deref().unwrap_or_default();
    let data = directory.path_of("version-2");
    let data = data.strip_suffix("version-2").unwrap_or_default();
    Advice {
        cause: say!("the log is in {folder}, and older files of it are still in {data}"),
        cure: say!(
            "move the files log.* from {data} to {folder}, except those that are there already; `repair` does it in a copy"
        ),
    }
}

/// There is a log, and not a single snapshot file.
fn without_snapshot(directory: &DataDir) -> Advice {
    if directory.begins_with_the_first() {
        return Advice {
            cause: say!(
                "snapshots were deleted, or an old release never wrote one; the log is complete from the first \
                    transaction on"
            ),
            cure: say!("`repair` adds the empty snapshot.0 from which a server replays the log"),
        };
    }
    if directory.is_member() {
        return Advice {
            cause: say!(
                "all snapshots were deleted, and the log does not begin with the first transaction: the tree before it \
                    is lost"
            ),
            cure: cure(directory),
        };
    }
    Advice {
        cause: say!(
            "there is no snapshot here. This looks like a log directory (dataLogDir): the snapshots lie in dataDir"
        ),
        cure: say!(
            "name a folder or an archive that contains both directories. If the snapshots were deleted, {BACKUP}"
        ),
    }
}

/// A server cannot read the newest of the intact snapshots.
fn long_node(directory: &DataDir) -> Option<Advice> {
    let mut snapshots = directory.database.snapshots.iter().rev();
    let (newest, snapshot) = snapshots.find_map(|file| Some((file, file.read(i32::MAX).ok()?)))?;
    let longest = snapshot.tree.nodes().map(|(_, node)| node.data_len()).max();
    let longest = longest.filter(|longest| Some(*longest) > usize::try_from(LENGTH_MAX).ok())?;
    let path = &newest.file.path;
    Some(Advice {
        cause: say!(
            "{path} is intact, and has a node of {longest} bytes, which is longer than jute.maxbuffer allows"
        ),
        cure: say!("start the server with -Djute.maxbuffer={longest}, and its clients too"),
    })
}

fn in_log(directory: &DataDir, path: &str, end: &End) -> Advice {
    let End { offset, kind } = end;
    let cause = say!("{path} is damaged at offset {offset}");
    let Some(log) = directory.database.logs.iter().find(|log| log.file.path == path) else {
        return Advice { cause, cure: cure(directory) };
    };
    if is_unwritten(log) {
        // The next one would stop the server again.
        let unwritten = directory.database.logs.iter().filter(|log| is_unwritten(log));
        let paths: Vec<&str> = unwritten.map(|log| log.file.path.as_str()).collect();
        let (cause, path) = (never_written(path), paths.join(", "));
        return Advice { cause, cure: say!("delete {path}") };
    }
    let is_long = matches!(kind, EndKind::Length(_))
        && Entries::from(&log.file, *offset).with_length_max(i32::MAX).read().is_ok();
    if is_long {
        // The next one may be even longer.
        let records = directory.database.logs.iter().flat_map(Records::new);
        let lengths = records.filter(|record| record.what.is_ok()).map(|record| record.length);
        let longest = lengths.max().unwrap_or_default().saturating_sub(FRAME_BYTES);
        return Advice {
            cause: say!(
                "the transaction at offset {offset} of {path} is intact and longer than jute.maxbuffer allows"
            ),
            cure: say!(
                "start the server with -Djute.maxbuffer={longest}, and its clients too, until this log is purged; or \
                 `repair`, which writes the tree as a new snapshot"
            ),
        };
    }
    if *offset > 0 && flipped_bits::Search::new(directory, log).find(*offset).len() == 1 {
        let cure = text!(
            "`repair` restores the bit that was flipped in the record: nothing of it is lost"
        );
        return Advice { cause, cure: cure.into() };
    }
    Advice { cause, cure: cure(directory) }
}

impl DataDir {
    /// Whether the server belongs to an ensemble.
    pub(in super::super) fn is_member(&self) -> bool {
        let names = ["myid", super::epochs::CURRENT, super::epochs::ACCEPTED];
        let name = |path: &str| path.rsplit('/').next().map(str::to_string);
        self.files.iter().filter_map(|file| name(&file.path)).any(|name| names.contains(&&*name))
    }
}

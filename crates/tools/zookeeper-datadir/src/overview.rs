//! Formats an inspection as text, starting with whether the tree is restorable and which transactions the log has.

use files::report::{Fact, Overview, fact};
use phrase::{Phrase, say, text};

use super::inspect::{FileSummary, Inspection, NodeCounts, SessionSummary};
use super::survey::{LogSummary, Run, SnapshotSummary};
use super::verify::membership::Removed;

impl Inspection {
    /// Returns the human-readable summary.
    pub fn overview(&self) -> Overview {
        let summary = [Some(restorable(self)), Some(transactions(&self.transactions))];
        let warnings = [
            self.snapshot_bytes.map(space_needed),
            purge_breaks(&self.purge_breaks),
            removed(self),
        ];
        let topics = vec![
            (text!("overview" => "Tree"), tree(self)),
            (text!("Ensemble member"), member(self)),
            (
                text!("overview" => "Sessions"),
                self.sessions.iter().flatten().map(session).collect(),
            ),
            (text!("overview" => "Snapshots"), self.snapshots.iter().map(snapshot).collect()),
            (text!("ZooKeeper's overview" => "Log"), self.logs.iter().map(log).collect()),
            (text!("Safe to delete"), self.purgeable_files().map(file).collect()),
            (text!("overview" => "Files"), self.files.iter().map(file).collect()),
        ];
        let more = self.warnings.iter().map(|warning| say!("WARNING: {warning}"));
        let summary = summary.into_iter().chain(warnings).flatten().chain(more).collect();
        Overview::new(say!("ZooKeeper data directory"), summary, topics)
    }

    fn purgeable_files(&self) -> impl Iterator<Item = &FileSummary> {
        self.files.iter().filter(|file| self.purgeable.contains(&file.path))
    }
}

fn restorable(inspection: &Inspection) -> Phrase {
    if let Some(reason) = &inspection.reason {
        return say!("NOT restorable: {reason} (run `verify` for the cause and the fix)");
    }
    let zxid = inspection.restored_zxid.unwrap_or_default();
    let replayed = inspection.txns_replayed.unwrap_or_default();
    match inspection.snapshot_used {
        Some(snapshot) => say!(
            "restorable up to transaction {zxid}, from snapshot {snapshot} and {replayed} logged transactions"
        ),
        None => say!(
            "restorable up to transaction {zxid}, from an empty tree and {replayed} logged transactions"
        ),
    }
}

/// Maximum number of transaction ranges to list.
const RUNS_MAX: usize = 20;

/// Describes the log's transaction ranges and gaps.
fn transactions(runs: &[Run]) -> Phrase {
    let one = |run: &Run| say!("range" => "{} to {}", run.first, run.last);
    match runs {
        [] => say!("the log has no transactions"),
        [only] => say!("the log has transactions {}, with no gaps", one(only)),
        _ => {
            let listed =
                Phrase::join(runs.iter().take(RUNS_MAX).map(one), text!("list" => ", then "));
            match runs.len().saturating_sub(RUNS_MAX) {
                0 => say!("the log has GAPS: it contains transactions {listed}"),
                more => {
                    say!(
                        "the log has GAPS: it contains transactions {listed}, and {more} more ranges"
                    )
                }
            }
        }
    }
}

/// Describes the free space that startup needs.
fn space_needed(bytes: u64) -> Phrase {
    say!("startup needs {bytes} bytes of free space to write a snapshot")
}

/// Warns that autopurge would delete files that recovery needs.
fn purge_breaks(files: &[String]) -> Option<Phrase> {
    (!files.is_empty()).then(|| {
        say!(
            "WARNING: autopurge would delete {}, which recovery needs because the newer snapshots are damaged",
            files.join(", ")
        )
    })
}

fn removed(inspection: &Inspection) -> Option<Phrase> {
    let removed = Removed { id: inspection.server_id?, since: inspection.removed_zxid? };
    Some(say!("WARNING: {}", removed.warning()))
}

fn tree(inspection: &Inspection) -> Vec<Fact> {
    let counts =
        inspection.nodes.map(|NodeCounts { total, ephemeral, containers, ttl, data_bytes }| {
            vec![
                fact(text!("overview" => "nodes"), total.to_string()),
                fact(text!("data bytes"), data_bytes.to_string()),
                fact(text!("overview" => "ephemeral"), ephemeral.to_string()),
                fact(text!("overview" => "containers"), containers.to_string()),
                fact(text!("with a TTL"), ttl.to_string()),
            ]
        });
    let digest = inspection
        .tree_digest
        .map(|digest| fact(text!("overview" => "digest"), digest.to_string()));
    counts.into_iter().flatten().chain(digest).collect()
}

fn member(inspection: &Inspection) -> Vec<Fact> {
    let numbers = [
        (text!("overview" => "server"), inspection.server_id),
        (text!("current epoch"), inspection.current_epoch),
        (text!("accepted epoch"), inspection.accepted_epoch),
    ];
    numbers.iter().filter_map(|(name, number)| Some(fact(name, (*number)?.to_string()))).collect()
}

fn session(session: &SessionSummary) -> Fact {
    let SessionSummary { id, decimal, timeout_ms, ephemerals } = session;
    let text = say!("({decimal}) timeout {timeout_ms} ms, ephemeral nodes: {ephemerals}");
    fact(id, text)
}

fn snapshot(snapshot: &SnapshotSummary) -> Fact {
    let state = if snapshot.is_used {
        text!("overview" => "used for recovery")
    } else {
        text!("overview" => "not used")
    };
    fact(&snapshot.file, damaged(snapshot.damage.as_ref(), state.into()))
}

fn log(log: &LogSummary) -> Fact {
    let LogSummary { file, first, last, transactions, bytes_used, damage } = log;
    let range = match (first, last) {
        (Some(first), Some(last)) => say!("{transactions} transactions, {first} to {last}"),
        _ => say!("no transactions"),
    };
    let text = say!("{range}, {bytes_used} bytes in use");
    fact(file, damaged(damage.as_ref(), text))
}

/// Prefixes a file's description with its damage, if any.
fn damaged(damage: Option<&Phrase>, text: Phrase) -> Phrase {
    match damage {
        Some(damage) => say!("DAMAGED: {damage}; {text}"),
        None => text,
    }
}

fn file(file: &FileSummary) -> Fact {
    fact(&file.path, say!("{} bytes, {}", file.size, file.role))
}

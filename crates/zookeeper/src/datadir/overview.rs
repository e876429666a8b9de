//! The summary of a data directory in words: first whether a tree can be restored, and which transactions are there.

use files::report::{Fact, Overview, fact};

use super::inspect::{FileSummary, Inspection, NodeCounts, SessionSummary};
use super::survey::{LogSummary, Run, SnapshotSummary};
use super::verify::membership::Removed;

impl Inspection {
    /// The summary in words.
    pub fn overview(&self) -> Overview {
        let summary = [Some(restorable(self)), Some(transactions(&self.transactions))];
        let warnings =
            [self.snapshot_bytes.map(room), purge_breaks(&self.purge_breaks), removed(self)];
        let topics = vec![
            ("Tree", tree(self)),
            ("Member of an ensemble", member(self)),
            ("Sessions", self.sessions.iter().flatten().map(session).collect()),
            ("Snapshots", self.snapshots.iter().map(snapshot).collect()),
            ("Log", self.logs.iter().map(log).collect()),
            ("May be deleted", self.purgeable_files().map(file).collect()),
            ("Files", self.files.iter().map(file).collect()),
        ];
        let summary = summary.into_iter().chain(warnings).flatten().collect();
        Overview::new("ZooKeeper data directory", summary, topics)
    }

    /// What no server needs.
    fn purgeable_files(&self) -> impl Iterator<Item = &FileSummary> {
        self.files.iter().filter(|file| self.purgeable.contains(&file.path))
    }
}

fn restorable(inspection: &Inspection) -> String {
    if let Some(reason) = &inspection.reason {
        return format!("NOT restorable: {reason} (`verify` has the cause and what to do)");
    }
    let zxid = inspection.restored_zxid.unwrap_or_default();
    let from = match inspection.snapshot_used {
        Some(snapshot) => format!("the snapshot at {snapshot}"),
        None => "nothing".into(),
    };
    let replayed = inspection.txns_replayed.unwrap_or_default();
    format!(
        "restorable up to transaction {zxid}, from {from} and {replayed} transactions of the log"
    )
}

/// Runs of transactions that are listed.
const RUNS_MAX: usize = 20;

/// Lists the runs, between which transactions are missing.
fn transactions(runs: &[Run]) -> String {
    let one = |run: &Run| format!("{} to {}", run.first, run.last);
    match runs {
        [] => "the log has no transactions".into(),
        [only] => format!("the log has transactions {}, without a gap", one(only)),
        _ => {
            let listed: Vec<String> = runs.iter().take(RUNS_MAX).map(one).collect();
            let more = match runs.len().saturating_sub(RUNS_MAX) {
                0 => String::new(),
                more => format!(", and {more} more runs"),
            };
            format!("the log has GAPS: there are transactions {}{more}", listed.join(", then "))
        }
    }
}

/// Why a server with a full disk does not start.
fn room(bytes: u64) -> String {
    format!("a start needs {bytes} bytes of free space: a server begins with a snapshot")
}

/// What autopurge would delete by mistake.
fn purge_breaks(files: &[String]) -> Option<String> {
    (!files.is_empty()).then(|| {
        format!(
            "WARNING: autopurge would delete {}, from which the tree is restored: the newer snapshots are damaged",
            files.join(", ")
        )
    })
}

fn removed(inspection: &Inspection) -> Option<String> {
    let removed = Removed { id: inspection.server_id?, since: inspection.removed_zxid? };
    Some(format!("WARNING: {}", removed.warning()))
}

fn tree(inspection: &Inspection) -> Vec<Fact> {
    let counts =
        inspection.nodes.map(|NodeCounts { total, ephemeral, containers, ttl, data_bytes }| {
            vec![
                fact("nodes", &total),
                fact("bytes of data", &data_bytes),
                fact("ephemeral", &ephemeral),
                fact("containers", &containers),
                fact("with a time to live", &ttl),
            ]
        });
    let digest = inspection.tree_digest.map(|digest| fact("digest", &digest));
    counts.into_iter().flatten().chain(digest).collect()
}

fn member(inspection: &Inspection) -> Vec<Fact> {
    let numbers = [
        ("server", inspection.server_id),
        ("current epoch", inspection.current_epoch),
        ("accepted epoch", inspection.accepted_epoch),
    ];
    numbers.iter().filter_map(|(name, number)| Some(fact(name, &(*number)?))).collect()
}

fn session(session: &SessionSummary) -> Fact {
    let SessionSummary { id, decimal, timeout_ms, ephemerals } = session;
    let text = format_args!("({decimal}) timeout {timeout_ms} ms, ephemeral nodes: {ephemerals}");
    fact(id, &text)
}

fn snapshot(snapshot: &SnapshotSummary) -> Fact {
    let state = if snapshot.is_used { "restored from" } else { "not used" };
    fact(&snapshot.file, &damaged(snapshot.damage.as_deref(), state))
}

fn log(log: &LogSummary) -> Fact {
    let LogSummary { file, first, last, transactions, bytes_used, damage } = log;
    let range = match (first, last) {
        (Some(first), Some(last)) => format!("{transactions} transactions, {first} to {last}"),
        _ => "no transactions".into(),
    };
    let text = format!("{range}, {bytes_used} bytes in use");
    fact(file, &damaged(damage.as_deref(), &text))
}

/// Text about a file, with its damage in front.
fn damaged(damage: Option<&str>, text: &str) -> String {
    damage.map_or_else(|| text.into(), |damage| format!("DAMAGED: {damage}; {text}"))
}

fn file(file: &FileSummary) -> Fact {
    fact(&file.path, &format_args!("{} bytes, {}", file.size, file.role))
}

//! UI text for the picture *Cluster*, and for the comparison of two runs. A list has the forms of one label, from the
//! longest to the shortest.

use phrase::{Text, text};
use sim_view::invariant::Invariant;
use sim_view::{Cargo, Damage, Node, SideView};

use super::disk::{self, number, range};
use super::quantity::{self, count};
use super::{EngineText, list};
use crate::model::logs::{Badge, Facts, Row};
use crate::model::view_model::Part;

pub(crate) const MEMORY: Text = text!("strip" => "memory");
pub(crate) const DISK: Text = text!("strip" => "disk");
pub(crate) const NEXT: Text = text!("the leader's next index" => "▶ next");
pub(crate) const NOT_SYNCED: Text = text!("not synced");
pub(crate) const OVER_QUOTA: Text = text!("over quota");

pub(crate) fn axis(has_epochs: bool) -> Text {
    if has_epochs { Text::of("zxid") } else { text!("log index") }
}

pub(crate) fn position(position: u64, has_epochs: bool) -> String {
    disk::position(position, !has_epochs)
}

pub(crate) fn column((first, last): (u64, u64), has_epochs: bool) -> Vec<String> {
    let whole = number(last, !has_epochs);
    let end = if has_epochs {
        format!("…{:x}", last & 0xffff_ffff)
    } else {
        format!("…{}", last % 1000)
    };
    let up_to = (first < last).then(|| format!("…–{whole}"));
    [range((first, last), !has_epochs)].into_iter().chain(up_to).chain([end]).collect()
}

pub(crate) fn entries(entries: u64, has_epochs: bool) -> Vec<String> {
    let number = count(entries);
    let whole = match (entries, has_epochs) {
        (1, false) => said!("1 entry"),
        (_, false) => said!("{number} entries"),
        (1, true) => said!("1 transaction"),
        (_, true) => said!("{number} transactions"),
    };
    vec![whole, format!("×{number}")]
}

pub(crate) fn terms((first, last): (u64, u64)) -> Vec<String> {
    vec![if first == last { said!("term {last}") } else { said!("terms {first}–{last}") }]
}

pub(crate) fn compacted(has_epochs: bool) -> Vec<String> {
    if has_epochs {
        vec![said!("only in the tree"), said!("in the tree")]
    } else {
        vec![said!("lane" => "compacted")]
    }
}

pub(crate) fn in_snapshot(purged_files: u64) -> Vec<String> {
    match purged_files {
        0 => vec![said!("in the snapshot"), said!("lane" => "snapshot")],
        1 => vec![said!("1 file purged"), said!("purged")],
        files => vec![said!("{files} files purged"), said!("purged")],
    }
}

pub(crate) fn damaged(damage: Damage) -> Vec<String> {
    let word = match damage {
        Damage::Torn => said!("log tile" => "torn"),
        Damage::Corrupt => said!("log tile" => "damaged"),
    };
    vec![word, "✗".to_owned()]
}

pub(crate) fn committed() -> Vec<String> {
    vec![said!("✓ committed"), "✓".to_owned()]
}

pub(crate) fn disks((holders, voters): (usize, usize)) -> Vec<String> {
    vec![said!("on {holders} of {voters} disks"), said!("disks" => "{holders} of {voters}")]
}

pub(crate) fn snapshot(position: u64, has_epochs: bool) -> String {
    said!("snapshot at {}", number(position, !has_epochs))
}

pub(crate) fn without_memory(facts: &Facts) -> Text {
    let part = facts.standing.part;
    if part == Part::New {
        text!("memory" => "Not started")
    } else if part.is_up() {
        text!("Reading the disk…")
    } else if facts.has_lost_power {
        text!("Lost in the crash")
    } else {
        text!("Lost when the process ended")
    }
}

/// Names the servers of a row.
pub(crate) fn servers(nodes: &[Node]) -> String {
    match nodes {
        [only] => only.to_string(),
        [first, others @ ..] => format!("{first} +{}", others.len()),
        [] => String::new(),
    }
}

pub(crate) fn hidden(servers: usize) -> String {
    said!("Servers without a row: {servers}. Select one to give it a row.")
}

pub(crate) fn badge(badge: Badge) -> String {
    match badge {
        Badge::CutOff => said!("server" => "cut off"),
        Badge::CannotReach(node, 0) => said!("cannot reach {node}"),
        Badge::CannotReach(node, others) => said!("cannot reach {}", format!("{node} +{others}")),
        Badge::Slowed => said!("server" => "slowed down"),
        Badge::Removed => said!("server" => "removed"),
        Badge::Votes { granted, voters, is_pre_vote } => super::votes(granted, voters, is_pre_vote),
        Badge::VotesFor(candidate) => said!("badge" => "votes for {candidate}"),
        Badge::Refuses(candidate) => said!("badge" => "refuses {candidate}"),
        Badge::CanWin(true) => said!("an election" => "can win"),
        Badge::CanWin(false) => said!("an election" => "cannot win"),
    }
}

pub(crate) fn key_is(key: &str) -> String {
    said!("above a value" => "{key} is")
}

pub(crate) fn without_value(key: &str, is_running: bool) -> String {
    if is_running { said!("{key} is not set") } else { said!("server" => "no answer") }
}

pub(crate) fn size(size: &str, has_epochs: bool) -> String {
    if has_epochs { said!("tree {size}") } else { said!("db {size}") }
}

/// Labels a message that carries no entries.
pub(crate) fn cargo(cargo: &Cargo, has_epochs: bool) -> String {
    match *cargo {
        Cargo::Entries(first, last) if first == last => position(first, has_epochs),
        Cargo::Entries(first, last) => said!("entries {first}–{last}"),
        Cargo::Snapshot(_, bytes) if has_epochs => said!("tree, {}", quantity::size(bytes)),
        Cargo::Snapshot(_, bytes) => said!("database, {}", quantity::size(bytes)),
        Cargo::Truncate(_) => said!("message" => "truncate"),
        Cargo::Commit(_) => said!("message" => "commit"),
        Cargo::Accepted(_) => said!("message" => "ack"),
        Cargo::Rejected(_) => said!("message" => "rejected"),
        Cargo::Campaign { is_pre_vote: true } => said!("pre-vote?"),
        Cargo::Campaign { is_pre_vote: false } => said!("vote?"),
        Cargo::Vote { is_granted: true } => said!("vote" => "yes"),
        Cargo::Vote { is_granted: false } => said!("vote" => "no"),
        Cargo::Ballot(node) => said!("vote" => "for {node}"),
        Cargo::Forwarded => said!("message" => "request"),
        Cargo::Heartbeat => said!("message" => "heartbeat"),
        Cargo::Connection => said!("message" => "connection"),
        Cargo::Other(ref name) => name.clone(),
    }
}

/// Names what a snapshot carries.
pub(crate) fn state(has_epochs: bool) -> Text {
    if has_epochs { text!("message" => "tree") } else { text!("message" => "database") }
}

/// Describes a row for a screen reader. Entries are counted from the one after `uncounted`.
pub(crate) fn sentence(
    engine: &EngineText,
    row: &Row,
    key: Option<&str>,
    uncounted: u64,
) -> String {
    let facts = &row.facts;
    let standing = &facts.standing;
    let entry = |position: u64| engine.entry(position.saturating_sub(uncounted), None);
    let is_counted = |position: &u64| *position > uncounted;
    let mut about = vec![engine.server_line(standing.part, standing.term.unwrap_or(0))];
    about.extend(standing.badges.iter().map(|one| badge(*one)));
    let memory = match facts.memory {
        Some((_, last)) if is_counted(&last) => said!("Its memory ends at {}.", entry(last)),
        Some(_) => said!("Its memory has no log."),
        None => said!("Its memory is empty."),
    };
    let compacted = facts.memory.map(|(base, _)| base).filter(is_counted);
    let committed = facts.memory.map(|_| facts.committed).filter(is_counted);
    let value = key.zip(standing.value.as_ref());
    let sentences = [
        Some(said!("a server and its role" => "{}: {}.", list(&row.nodes), list(&about))),
        Some(memory),
        compacted.map(|base| said!("Its memory no longer has the log up to {}.", entry(base))),
        committed.map(|last| said!("It has committed up to {}.", entry(last))),
        Some(facts.disk.0).filter(is_counted).map(|it| said!("Its disk ends at {}.", entry(it))),
        facts.disk.1.map(|first| said!("It has not synced {}.", entry(first))),
        facts.is_damaged.then(|| said!("A damaged record follows.")),
        Some(facts.snapshot)
            .filter(is_counted)
            .map(|it| said!("Its snapshot is at {}.", entry(it))),
        facts.conflict.map(|first| said!("The leader does not have its {}.", entry(first))),
        facts.next.map(|next| said!("The leader sends it {} next.", entry(next))),
        value.map(|(key, value)| said!("Its value of {key} is {}.", value.text)),
        row.state_bytes.map(|bytes| said!("Its data takes {}.", quantity::size(bytes))),
        facts.is_over_quota.then(|| said!("That is over the quota.")),
    ];
    sentences.into_iter().flatten().collect::<Vec<_>>().join(" ")
}

/// Summarizes a run's client responses and invariant status.
pub(crate) fn side_facts(side: &SideView) -> [String; 2] {
    let [acknowledged, failed, unknown] = side.operations.map(count);
    let broken = if side.broken.is_empty() {
        said!("✓ No invariant is violated.")
    } else {
        let first = side.broken.first().and_then(|id| Invariant::find(id));
        let first = first.map(|one| super::invariant(one.info()));
        let names: Vec<&String> = first.iter().chain(&side.broken[1..]).collect();
        said!("✗ Violated: {}.", list(&names))
    };
    [
        said!(
            "Requests: {acknowledged} acknowledged, {failed} failed, {unknown} with unknown outcome"
        ),
        broken,
    ]
}

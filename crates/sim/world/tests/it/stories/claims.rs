//! Checks the phrases of a story's sentence, such as "n2 is the leader", against the view at its note.
//!
//! Questions and hypothetical sentences claim nothing. A phrase that matches no pattern here is checked only by the
//! note's `when` conditions.

use sim::check::State;
use sim::view::{Condition, LogView, NodeView, Role, View};

/// A phrase, and whether it is true of a view. `nX` matches a server and `#` a number; the check gets them in order.
type Claim = (&'static str, fn(&View, &[u64]) -> bool);

const CLAIMS: &[Claim] = &[
    ("nX is the leader", |view, n| leads(view, n[0])),
    ("nX is still the leader", |view, n| leads(view, n[0])),
    ("nX wins the election", |view, n| leads(view, n[0])),
    ("nX is the leader in term #", |view, n| node(view, n[0]).term == n[1]),
    ("nX is still the leader in term #", |view, n| node(view, n[0]).term == n[1]),
    ("nX is the leader in epoch #", |view, n| node(view, n[0]).term == n[1]),
    ("nX wins term #", |view, n| {
        node(view, n[0]).role == Role::Leader && node(view, n[0]).term == n[1]
    }),
    ("nX stays in term #", |view, n| node(view, n[0]).term == n[1]),
    ("nX rejoins in term #", |view, n| node(view, n[0]).term == n[1]),
    ("nX adopts term #", |view, n| node(view, n[0]).term == n[1]),
    ("has no leader", |view, _| view.cluster.leader.is_none()),
    ("nX is down", |view, n| is_down(view, n[0])),
    ("nX has crashed", |view, n| is_down(view, n[0])),
    ("nX and nX are down", |view, n| is_down(view, n[0]) && is_down(view, n[1])),
    ("nX has exited", |view, n| matches!(node(view, n[0]).condition, Condition::Failed { .. })),
    ("nX is isolated", |view, n| view.cluster.groups.contains(&vec![node(view, n[0]).node])),
    ("term #", |view, n| has_term(view, n[0])),
    ("entry #", |view, n| has_entry(view, n[0])),
    ("entries # to #", |view, n| has_entry(view, n[0]) && has_entry(view, n[1])),
    ("nX s log ends at entry #", |view, n| log(view, n[0]).last().0 == n[1]),
    ("nX commits entry #", |view, n| log(view, n[0]).committed >= n[1]),
    ("entry # is committed", |view, n| view.logs.iter().any(|log| log.committed >= n[0])),
    ("entry # is not synced", |view, n| is_unsynced(view, n[0])),
    ("on # of # disks", |view, n| copies(view) == Some(n[0]) && view.logs.len() as u64 == n[1]),
    ("all # logs match", |view, n| matching(view) == n[0]),
    ("logs match up to entry #", |view, n| view.logs.iter().all(|log| log.last().0 == n[0])),
    ("revision #", |view, n| {
        view.cluster.nodes.iter().any(|node| node.revision >= n[0].cast_signed())
    }),
    ("no invariant is violated", |view, _| view.cluster.violations.is_empty()),
    ("no acknowledged write is lost", |view, _| {
        !view.cluster.violations.iter().any(|one| ["R4", "R6", "W1"].contains(&one.invariant.id()))
    }),
];

/// Returns the phrases of a text that are false in the view.
pub(super) fn false_claims(text: &str, view: &View) -> Vec<String> {
    let mut wrong = Vec::new();
    for sentence in text.split_inclusive(". ").filter(|sentence| !sentence.ends_with('?')) {
        let lower = sentence.to_lowercase();
        let words: Vec<&str> = lower.split(|sign: char| !sign.is_alphanumeric()).collect();
        let words: Vec<&str> = words.into_iter().filter(|word| !word.is_empty()).collect();
        if words.iter().any(|word| ["if", "would", "try"].contains(word)) {
            continue;
        }
        for (pattern, holds) in CLAIMS {
            let pattern: Vec<&str> = pattern.split(' ').collect();
            let is_false =
                |phrase: &&[&str]| numbers(&pattern, phrase).is_some_and(|n| !holds(view, &n));
            wrong.extend(words.windows(pattern.len()).filter(is_false).map(|one| one.join(" ")));
        }
        if lower.contains(" violate") && !lower.contains("no invariant") {
            let invariants = view.cluster.invariants.iter();
            let named = invariants.filter(|one| words.contains(&one.id.to_lowercase().as_str()));
            let unbroken = named.filter(|one| !matches!(one.state, State::Violated { .. }));
            wrong.extend(unbroken.map(|one| format!("violates {}", one.id)));
        }
    }
    wrong
}

/// Returns the servers and numbers of a phrase if it matches the pattern.
fn numbers(pattern: &[&str], phrase: &[&str]) -> Option<Vec<u64>> {
    const SPELLED: [&str; 7] = ["one", "two", "three", "four", "five", "six", "seven"];
    let spelled = |word: &str| (1..).zip(SPELLED).find(|(_, one)| *one == word).map(|(n, _)| n);
    let mut found = Vec::new();
    for (wanted, word) in pattern.iter().zip(phrase) {
        match *wanted {
            "nX" => found.push(word.strip_prefix('n')?.parse().ok()?),
            "#" => found.push(word.parse().ok().or_else(|| spelled(word))?),
            _ if wanted == word => {}
            _ => return None,
        }
    }
    Some(found)
}

fn node(view: &View, number: u64) -> &NodeView {
    let found = view.cluster.nodes.iter().find(|node| u64::from(node.node.0) == number);
    found.expect("the cluster has this server")
}

fn log(view: &View, number: u64) -> &LogView {
    &view.logs[node(view, number).node.index()]
}

fn leads(view: &View, number: u64) -> bool {
    view.cluster.leader == Some(node(view, number).node)
}

fn is_down(view: &View, number: u64) -> bool {
    node(view, number).condition == Condition::Down
}

fn has_term(view: &View, term: u64) -> bool {
    let is_in = |log: &LogView| {
        log.current().runs.iter().any(|run| run.term == term)
            || log.overwritten.iter().any(|(_, own)| *own == term)
    };
    view.cluster.nodes.iter().any(|node| node.term == term) || view.logs.iter().any(is_in)
}

/// Whether a log has reached the index, or the view shows that entry as overwritten or torn.
fn has_entry(view: &View, index: u64) -> bool {
    let is_in = |log: &LogView| {
        log.last().0 >= index || log.overwritten.iter().any(|(one, _)| *one == index)
    };
    view.logs.iter().any(is_in) || record(view).is_some_and(|row| row.index == Some(index))
}

/// Returns the record that the opened log shows.
pub(super) fn record(view: &View) -> Option<&sim::view::WalRow> {
    Some(&view.storage.as_ref()?.wal.opened.as_ref()?.row)
}

fn is_unsynced(view: &View, index: u64) -> bool {
    record(view).is_some_and(|row| row.index == Some(index) && !row.synced)
}

/// Counts the disks that have the entry that the note points at.
fn copies(view: &View) -> Option<u64> {
    let look = view.cluster.narration.as_ref()?.look.as_ref()?;
    let index = look.index?;
    let term = view.logs.get(look.node.index())?.term(index)?;
    let has_it = |log: &&LogView| log.has_synced(index, term);
    Some(view.logs.iter().filter(has_it).count() as u64)
}

/// Counts the logs that end with the leader's last entry.
fn matching(view: &View) -> u64 {
    let last =
        view.cluster.leader.and_then(|leader| view.logs.get(leader.index())).map(LogView::last);
    view.logs.iter().filter(|log| Some(log.last()) == last).count() as u64
}

//! Texts for the `MemoryStorage` playground.

use std::cmp::Ordering;

use phrase::{Text, text};
use raft::{HardState, StorageError};

use crate::model::sandbox::{AppendLocals, ENTRIES_MAX, Method, Returned};

pub(crate) const SANDBOX: Text = text!("MemoryStorage playground");
pub(crate) const TO_SANDBOX: Text = text!("Open the MemoryStorage playground");
pub(crate) const SANDBOX_TEXT: Text = text!(
    "Call the methods of a `MemoryStorage` that is separate from the cluster. Try `Append` at the end, over the tail, after a gap, and below a `Compact`."
);
pub(crate) const ENTRY_SIZE: Text = text!("6 bytes per entry while index and term are below 128");
pub(crate) const REMOVED: Text = text!("entries" => "removed:");
pub(crate) const SANDBOX_NEW: &str = "NewMemoryStorage";

/// A method with its name and its parameters, each with an initial value.
pub(crate) type Signature = (Method, &'static str, &'static [(&'static str, &'static str)]);

pub(crate) const METHODS: [Signature; 8] = [
    (Method::Append, "Append", &[("index", "5"), ("entries", "3"), ("term", "3")]),
    (Method::Compact, "Compact", &[("index", "2")]),
    (Method::Entries, "Entries", &[("lo", "2"), ("hi", "5"), ("maxSize", "100")]),
    (Method::Term, "Term", &[("index", "2")]),
    (Method::CreateSnapshot, "CreateSnapshot", &[("index", "4")]),
    (Method::ApplySnapshot, "ApplySnapshot", &[("index", "20"), ("term", "4")]),
    (Method::SetHardState, "SetHardState", &[("term", "3"), ("vote", "1"), ("commit", "4")]),
    (Method::InitialState, "InitialState", &[]),
];

/// Describes where the array begins and ends.
pub(crate) fn sandbox_facts(ents: &[(u64, u64)], (index, term): (u64, u64)) -> String {
    let (first, last) = (ents[0].0 + 1, ents[ents.len() - 1].0);
    said!("FirstIndex {first} · LastIndex {last} · snapshot at {index}, term {term}")
}

/// Describes how a call ended.
pub(crate) fn returned(method: &str, returned: &Returned) -> String {
    let result = match returned {
        Returned::Nil => said!("no error"),
        Returned::Term(term) => term.to_string(),
        Returned::Entries(entries) => {
            let entries: Vec<String> =
                entries.iter().map(|(index, term)| format!("{index}/t{term}")).collect();
            format!("[{}]", entries.join(" "))
        }
        Returned::State(HardState { term, vote, commit }, voters) => {
            let voters: Vec<String> = voters.iter().map(u64::to_string).collect();
            let voters = voters.join(" ");
            format!(
                "HardState{{Term:{term} Vote:{vote} Commit:{commit}}}, ConfState{{Voters:[{voters}]}}"
            )
        }
        Returned::Error(error) => said!("{}: {error}", error_name(error)),
        Returned::TooLong => {
            said!("not called: the playground holds at most {ENTRIES_MAX} entries")
        }
    };
    format!("{method} → {result}")
}

/// Explains the branches that `Append` took, a line each, with the conditions of the Go source.
pub(crate) fn append_branches(locals: AppendLocals) -> Vec<String> {
    let AppendLocals { first, last, compacted, offset, len } = locals;
    let mut lines = vec![format!("`first = {first}`, `last = {last}`")];
    if last < first {
        lines.push(said!(
            "`last < first`: all of these entries are already compacted. Nothing changes."
        ));
        return lines;
    }
    if compacted > 0 {
        lines.push(said!(
            "`first > entries[0].Index`: the front is already compacted. Only `entries[{compacted}:]` is used."
        ));
    }
    let (index, sentinel) = (first - 1 + offset, first - 1);
    lines.push(format!("`offset = {index} - {sentinel} = {offset}`, `len(ents) = {len}`"));
    lines.push(match len.cmp(&offset) {
        Ordering::Greater => said!(
            "`len(ents) > offset`: the entries overlap the log. It keeps `ents[:{offset}]` and replaces the tail."
        ),
        Ordering::Equal => said!("`len(ents) == offset`: the entries continue the log and are appended."),
        Ordering::Less => said!("`len(ents) < offset`: the entries would leave a gap, so it panics."),
    });
    lines
}

fn error_name(error: &StorageError) -> &'static str {
    match error {
        StorageError::Compacted => "ErrCompacted",
        StorageError::Unavailable => "ErrUnavailable",
        StorageError::SnapOutOfDate => "ErrSnapOutOfDate",
        StorageError::SnapshotTemporarilyUnavailable => "ErrSnapshotTemporarilyUnavailable",
        StorageError::Broken(_) => "panic",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::sandbox::Sandbox;

    /// Appends to a log of entries 3 to 5, and returns the values and conditions in the explanation.
    fn branches(index: u32, count: u32) -> String {
        let mut sandbox = Sandbox::filled();
        sandbox.run(Method::Compact, [2, 0, 0]);
        let locals = sandbox.run(Method::Append, [index, count, 3]).locals;
        let text = locals.map_or_default(append_branches).concat();
        text.split('`').skip(1).step_by(2).collect::<Vec<_>>().join("; ")
    }

    #[test]
    fn append_names_its_branch_with_the_values_that_decide_it() {
        assert_eq!(branches(1, 2), "first = 3; last = 2; last < first");
        assert_eq!(
            branches(1, 3),
            "first = 3; last = 3; first > entries[0].Index; entries[2:]; \
             offset = 3 - 2 = 1; len(ents) = 4; len(ents) > offset; ents[:1]"
        );
        assert_eq!(
            branches(5, 3),
            "first = 3; last = 7; offset = 5 - 2 = 3; len(ents) = 4; len(ents) > offset; ents[:3]"
        );
        assert_eq!(
            branches(6, 1),
            "first = 3; last = 6; offset = 6 - 2 = 4; len(ents) = 4; len(ents) == offset"
        );
        assert!(branches(7, 1).ends_with("= 5; len(ents) = 4; len(ents) < offset"));
        assert_eq!(branches(6, 0), "", "it returns before it computes anything");
    }

    #[test]
    fn an_entry_has_the_size_that_the_playground_states() {
        let size =
            |index, term| raft::Entry { index, term, ..raft::Entry::default() }.encoded_size();
        assert_eq!([size(1, 1), size(127, 127), size(128, 1)], [6, 6, 7]);
    }
}

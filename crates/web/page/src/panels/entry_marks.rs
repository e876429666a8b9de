//! The marks of a log entry's states, for an opened log and the sandbox.

use sim_view::EntryState;

/// Returns a state's CSS class.
pub(crate) fn style(state: EntryState) -> &'static str {
    match state {
        EntryState::Unstable => "unstable",
        EntryState::Appended => "stable",
        EntryState::Committed => "committed",
        EntryState::Applied => "applied",
    }
}

/// Returns the markup of a tile that has only an index and a term. `at` is its position in the array, or empty.
pub(crate) fn bare_tile(class: &str, at: &str, (index, term): (u64, u64)) -> String {
    format!(
        "<span class=\"entry tile {class}\"><i class=\"index\">{index}</i><small>{at} t{term}</small></span>"
    )
}

/// Returns the markup of removed entries, struck through, each with its index and term.
pub(crate) fn struck(entries: &[(u64, u64)]) -> String {
    let cell = |(index, term): &(u64, u64)| format!("<s>{index}<small> t{term}</small></s>");
    entries.iter().map(cell).collect()
}

//! Builds the outline of a raft log, from memory while the server runs and otherwise from its disk.

use ::etcd::server::{DroppedBy, View};

use crate::engine::Caches;
use crate::machine::Machine;
use crate::view::LogView;

pub(crate) fn outline(caches: &mut Caches, machine: &Machine) -> LogView {
    match machine.server().filter(|server| !server.is_booting()) {
        Some(server) => in_memory(server.etcd().server().view()),
        None => caches.etcd.outline(machine.node(), &machine.disk),
    }
}

fn in_memory(view: View<'_>) -> LogView {
    let log = view.log();
    let mut terms = Vec::new();
    let mut first = log.first_index;
    while let Some(term) = view.term_at(first).filter(|_| first <= log.last_index) {
        let last = last_of_term(view, first, log.last_index);
        terms.push((last, term));
        first = last + 1;
    }
    let overwritten = view.dropped().filter(|dropped| dropped.by == DroppedBy::Append);
    let overwritten = overwritten.map_or(&[][..], |dropped| &dropped.entries);
    LogView {
        sentinel: (log.sentinel.index, log.sentinel.term),
        terms,
        stable: log.unstable_offset.saturating_sub(1),
        committed: log.committed,
        applied: log.applied,
        overwritten: overwritten.iter().map(|entry| (entry.index, entry.term)).collect(),
        ..LogView::default()
    }
}

/// Finds the last entry with the term of `low` by bisection: terms never decrease along a log.
fn last_of_term(view: View<'_>, mut low: u64, mut high: u64) -> u64 {
    let term = view.term_at(low);
    while low < high {
        let middle = low.midpoint(high + 1);
        if view.term_at(middle) == term {
            low = middle;
        } else {
            high = middle - 1;
        }
    }
    low
}

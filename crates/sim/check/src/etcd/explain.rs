//! Adds context to a violation: the log entry, the client request and the WAL record involved.

use sim_core::base::Node;
use sim_core::invariant::{DiskRange, Violation};

use super::facts::Facts;

/// Fills in the details that the check did not provide.
pub(super) fn explain(violation: &mut Violation, facts: &Facts) {
    let replay = &facts.replay;
    if violation.index == 0 && violation.revision > 0 {
        violation.index = replay.entry_of(violation.revision).unwrap_or(0);
    } else if violation.index == 0 {
        let placed = violation.requests.first().and_then(|request| replay.placed(*request));
        violation.index = placed.map_or(0, |placed| placed.index);
    }
    if violation.index == 0 {
        return;
    }
    if violation.requests.is_empty() {
        violation.requests.extend(replay.request_of(violation.index));
    }
    let shadows = &facts.shadows;
    let logs =
        violation.nodes.iter().map(|node| &shadows.of(*node).log).chain([&shadows.committed]);
    let terms = logs.map(|log| log.term(violation.index));
    violation.term = terms.into_iter().find(|term| *term > 0).unwrap_or(0);
    let record = |node: &Node| {
        let append = shadows.of(*node).append_of(violation.index)?;
        let (file, offset, length) = (append.path.to_string(), append.offset, append.length);
        Some(DiskRange { node: *node, file, offset, length })
    };
    violation.records = violation.nodes.iter().filter_map(record).collect();
}

//! UI text for searches through alternative runs.

use phrase::{Text, text};
use sim_view::search::{FUTURES, Sample};

use super::quantity::{count, time};
use super::sentences;

pub(crate) const EXPECTATIONS: Text = text!("What this scenario expects");
/// Describes the first of an invariant's several violations.
pub(crate) fn broken_first(times: u64) -> String {
    said!("This is the first of {} violations.", count(times))
}

pub(crate) const CAUSE: Text = text!("When did it become inevitable?");
pub(crate) const CAUSE_TITLE: Text = text!(
    "Rerun from earlier times with other random seeds, and count the reruns that fail in the same way"
);
pub(crate) const FEWEST: Text = text!("Find a minimal reproduction");
pub(crate) const FEWEST_TITLE: Text =
    text!("Remove commands, faults and servers while the same invariant is still violated");
pub(crate) const STOP: Text = text!("Stop");
pub(crate) const GO_THERE: Text = text!("Go there");
pub(crate) const OPEN_FEWEST: Text = text!("Open it");

/// Describes a search's progress.
pub(crate) fn searching(name: &str, runs: u32, lines: Option<usize>) -> String {
    let runs = count(u64::from(runs));
    match lines {
        Some(lines) => said!("{name}: {runs} reruns so far, {lines} lines left…"),
        None => said!("{name}: {runs} reruns so far…"),
    }
}

/// Describes the point at which the failure became likely.
pub(crate) fn cause(
    name: &str,
    before: &Sample,
    after: &Sample,
    what: Option<&phrase::Phrase>,
) -> String {
    let (from, to) = (before.alike, after.alike);
    let (event, earlier, at) = (count(after.event), time(before.at_ns), time(after.at_ns));
    let since = if let Some(what) = what {
        said!("After event {event} at {at} (“{what}”), {to} of {FUTURES} do.")
    } else if after.event == before.event + 1 {
        said!("From event {event} at {at}, {to} of {FUTURES} do.")
    } else {
        said!("That changes between {earlier} and {at}. After that, {to} of {FUTURES} do.")
    };
    sentences(&[said!("{name}: {from} of {FUTURES} earlier reruns fail in the same way."), since])
}

/// Reports that no single point in time explains the failure.
pub(crate) fn no_cause(name: &str, moments: &[Sample]) -> String {
    match moments.first() {
        None => {
            said!("{name}: this run cannot be replayed from its beginning, so it cannot be rerun.")
        }
        Some(first) if first.alike > FUTURES / 2 => {
            said!(
                "{name}: most reruns from the beginning fail in the same way. The actions cause the failure, whatever the timing."
            )
        }
        Some(_) => {
            said!("{name}: the failure becomes likely gradually. No single event decides it.")
        }
    }
}

/// Describes the shrunk scenario.
pub(crate) fn fewest(name: &str, lines: usize) -> String {
    said!("{name}: the minimal reproduction has {lines} lines.")
}

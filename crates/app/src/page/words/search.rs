//! Words of a search through other runs.

use phrase::{Text, text};
use sim::hunt::{FUTURES, Moment};

use super::quantity::{count, time};
use super::sentences;

pub(crate) const EXPECTATIONS: Text = text!("What this scenario expects");
/// A promise that was broken more than once.
pub(crate) fn broken_first(times: u64) -> String {
    said!("Broken {} times; this was the first.", count(times))
}

pub(crate) const CAUSE: Text = text!("When did it become inevitable?");
pub(crate) const CAUSE_TITLE: Text = text!(
    "Play the run on from earlier moments with other chance, and see how many of these futures end the same way"
);
pub(crate) const FEWEST: Text = text!("Find the fewest steps");
pub(crate) const FEWEST_TITLE: Text =
    text!("Leave out steps, faults and servers for as long as the same promise breaks");
pub(crate) const STOP: Text = text!("Stop");
pub(crate) const GO_THERE: Text = text!("Go there");
pub(crate) const OPEN_FEWEST: Text = text!("Open it");

/// How far a search is.
pub(crate) fn searching(name: &str, runs: u32, lines: Option<usize>) -> String {
    let runs = count(u64::from(runs));
    match lines {
        Some(lines) => said!("{name}: playing other runs, {runs} so far, {lines} lines are left …"),
        None => said!("{name}: playing other runs, {runs} so far …"),
    }
}

/// Where the futures changed.
pub(crate) fn cause(name: &str, before: &Moment, after: &Moment) -> String {
    let (from, to) = (before.alike, after.alike);
    let (event, earlier, at) = (count(after.event), time(before.at_ns), time(after.at_ns));
    let since = if after.event == before.event + 1 {
        said!("From event {event} at {at} on it is {to} of {FUTURES}.")
    } else {
        said!("Between {earlier} and {at} that changes, and from then on it is {to} of {FUTURES}.")
    };
    sentences(&[said!("{name}: before, {from} of {FUTURES} futures ended like this."), since])
}

/// No moment stands out.
pub(crate) fn no_cause(name: &str, moments: &[Moment]) -> String {
    match moments.first() {
        None => {
            said!(
                "{name}: this run cannot be played again from its beginning, so there is nothing to compare with."
            )
        }
        Some(first) if first.alike > FUTURES / 2 => {
            said!(
                "{name}: from the beginning on most futures end like this: what was done leads to it, not chance."
            )
        }
        Some(_) => said!("{name}: it became likely little by little: no single moment decides it."),
    }
}

/// What is left.
pub(crate) fn fewest(name: &str, lines: usize) -> String {
    said!("{name}: {lines} lines are enough to break it.")
}

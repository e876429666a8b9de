//! What clients did and saw, for the search of an order that explains it all.
//!
//! An engine's checks tell it what is asked and how that ended, and translate commands and answers into what
//! the [search](super::linearizability) takes.

use std::sync::Arc;

use ordered::{Set, SharedList, SharedMap};
use phrase::say;

use super::linearizability::{Bounds, Operation, Start, Verdict, decide_from};
use super::{Asked, Found, Promise};
use crate::engine::Command;
use crate::machine::{Answer, Certainty};
use crate::scenario::Node;

/// Operations that are remembered; a longer history is not searched.
const OPERATIONS_MAX: usize = 50_000;

/// What a search at the end of a run may use: well below a second.
const BOUNDS: Bounds = Bounds { bytes: 16 << 20, steps: 300_000 };

/// What a client did.
#[derive(Clone, Debug)]
pub(crate) struct Did {
    pub(crate) request: u64,
    pub(crate) command: Arc<Command>,
    /// When it was invoked, by a clock that only orders.
    pub(crate) invoked: u64,
    end: End,
}

impl Did {
    /// What its client was answered.
    pub(crate) fn answer(&self) -> Option<&Answer> {
        if let End::Returned { answer, .. } = &self.end { Some(answer) } else { None }
    }

    /// Whether it may have happened.
    pub(crate) fn may_have_happened(&self) -> bool {
        !matches!(self.end, End::NotDone)
    }

    /// When it returned, by the same clock.
    pub(crate) fn returned(&self) -> Option<u64> {
        match self.end {
            End::NotDone | End::Open => None,
            End::Returned { at, .. } => Some(at),
        }
    }
}

#[derive(Clone, Debug)]
enum End {
    /// Not yet, or nobody knows.
    Open,
    /// It did not happen.
    NotDone,
    /// It returned this.
    Returned { at: u64, answer: Answer, moment: Moment },
}

/// When a client had its answer, and of whom.
#[derive(Clone, Copy, Debug)]
struct Moment {
    /// The event and its time.
    at: (u64, u64),
    node: Node,
}

/// See the module's head.
#[derive(Clone, Debug, Default)]
pub(crate) struct History {
    operations: SharedList<Did>,
    /// Places of operations by their requests.
    places: SharedMap<u64, usize>,
    /// Orders invocations and returns.
    clock: u64,
    left_out: u64,
    /// There was a history before this one.
    goes_on: bool,
}

impl History {
    /// A client asks; the engine knows what can be searched.
    pub(crate) fn asked(&mut self, asked: &Asked<'_>, is_searched: fn(&Command) -> bool) {
        self.clock += 1;
        if let Some(place) = asked.retry_of.and_then(|first| self.places.get(&first).copied()) {
            self.places.insert(asked.request, place);
            if let Some(did) = self.operations.get_mut(place) {
                did.end = End::Open;
            }
            return;
        }
        if !is_searched(asked.command) {
            return;
        }
        if self.left_out > 0 || self.operations.len() == OPERATIONS_MAX {
            // A part of it shows nothing.
            (self.operations, self.places) = (SharedList::new(), SharedMap::new());
            self.left_out += 1;
            return;
        }
        self.places.insert(asked.request, self.operations.len());
        self.operations.push_back(Did {
            request: asked.request,
            command: Arc::clone(asked.command),
            invoked: self.clock,
            end: End::Open,
        });
    }

    /// A request of a client ended.
    pub(crate) fn ended(&mut self, node: Node, request: u64, answer: &Answer, found: &Found) {
        self.clock += 1;
        let moment = Moment { at: (found.event, found.now_ns), node };
        let Some(did) = self.places.get(&request).and_then(|at| self.operations.get_mut(*at))
        else {
            return;
        };
        did.end = match answer.certainty {
            Certainty::Done => End::Returned { at: self.clock, answer: answer.clone(), moment },
            Certainty::NotDone => End::NotDone,
            Certainty::Unknown => End::Open,
        };
    }

    /// What is there at the beginning may be anything.
    pub(crate) fn goes_on(&mut self) {
        self.goes_on = true;
    }

    /// Searches an order, with what was done as the engine translates it.
    pub(crate) fn decide(
        &self,
        found: &mut Found,
        translate: fn(&SharedList<Did>) -> Vec<Operation>,
    ) {
        let promise = Promise::Linearizable;
        if self.left_out > 0 {
            found.undecided(promise, say!("more than {OPERATIONS_MAX} operations"));
            return;
        }
        let operations = translate(&self.operations);
        if operations.is_empty() {
            return;
        }
        let start = if self.goes_on { Start::Any } else { Start::Empty };
        match decide_from(start, &operations, BOUNDS) {
            Verdict::Ok => found.looked(promise),
            Verdict::Unknown(why) => found.undecided(promise, why),
            Verdict::Broken(_) if self.goes_on => {
                let why = say!(
                    "no order explains all answers; a lease of before this world was resumed may"
                );
                found.undecided(promise, why);
            }
            Verdict::Broken(window) => {
                let detail = say!(
                    "no order of operations explains what request {} got; the shortest part of \
                     the history without one has {} operations",
                    window.last,
                    window.operations.len()
                );
                let moment = |request: &u64| self.moment_of(*request);
                let nodes: Set<Node> =
                    window.operations.iter().filter_map(moment).map(|one| one.node).collect();
                let nodes: Vec<Node> = nodes.iter().copied().collect();
                // It was broken when the last of them returned.
                let at = moment(&window.last).map_or((found.event, found.now_ns), |last| last.at);
                found.broken_at(at, promise, &nodes, 0, &window.operations, detail);
            }
        }
    }

    fn moment_of(&self, request: u64) -> Option<Moment> {
        let did = self.operations.get(*self.places.get(&request)?)?;
        match did.end {
            End::Returned { moment, .. } => Some(moment),
            End::Open | End::NotDone => None,
        }
    }
}

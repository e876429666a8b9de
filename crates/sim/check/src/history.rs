//! Records the history of client operations for the linearizability check.
//!
//! An engine's checker reports each request and its outcome. It also translates commands and responses into the input
//! of the [search](super::linearizability).

use std::sync::Arc;

use ordered::{Set, SharedList, SharedMap};
use phrase::say;
use sim_core::base::Node;
use sim_core::engine::Command;
use sim_core::invariant::Invariant;
use sim_core::machine::{Answer, Certainty};

use super::linearizability::{Bounds, Operation, Start, Verdict, decide_from};
use super::{CheckResults, RequestSent};

/// The maximum number of recorded operations. A longer history is not searched.
const OPERATIONS_MAX: usize = 50_000;

/// Limits for the search at the end of a run. They keep it well below one second.
const BOUNDS: Bounds = Bounds { bytes: 16 << 20, steps: 300_000 };

/// A recorded client operation.
#[derive(Clone, Debug)]
pub(crate) struct RecordedOperation {
    pub(crate) request: u64,
    pub(crate) command: Arc<Command>,
    /// The invocation time, on a logical clock.
    pub(crate) invoked: u64,
    end: End,
}

impl RecordedOperation {
    /// Returns the response that the client received.
    pub(crate) fn answer(&self) -> Option<&Answer> {
        if let End::Returned { answer, .. } = &self.end { Some(answer) } else { None }
    }

    /// Whether the operation may have taken effect.
    pub(crate) fn may_have_happened(&self) -> bool {
        !matches!(self.end, End::NotDone)
    }

    /// Returns the completion time, on the logical clock.
    pub(crate) fn returned(&self) -> Option<u64> {
        match self.end {
            End::NotDone | End::Open => None,
            End::Returned { at, .. } => Some(at),
        }
    }
}

#[derive(Clone, Debug)]
enum End {
    /// Still in flight, or the outcome is unknown.
    Open,
    /// The operation did not take effect.
    NotDone,
    /// The operation completed with this response.
    Returned { at: u64, answer: Answer, moment: Receipt },
}

/// When a client received its response, and from which server.
#[derive(Clone, Copy, Debug)]
struct Receipt {
    /// The event number and its virtual time.
    at: (u64, u64),
    node: Node,
}

/// The client operations of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct History {
    operations: SharedList<RecordedOperation>,
    /// Maps request IDs to operation indexes.
    places: SharedMap<u64, usize>,
    /// The logical clock that orders invocations and returns.
    clock: u64,
    left_out: u64,
    /// Whether this history continues an earlier, unrecorded history.
    goes_on: bool,
}

impl History {
    /// Records a request if `is_searched` accepts its command.
    pub(crate) fn asked(&mut self, asked: &RequestSent<'_>, is_searched: fn(&Command) -> bool) {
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
            // A partial history proves nothing.
            (self.operations, self.places) = (SharedList::new(), SharedMap::new());
            self.left_out += 1;
            return;
        }
        self.places.insert(asked.request, self.operations.len());
        self.operations.push_back(RecordedOperation {
            request: asked.request,
            command: Arc::clone(asked.command),
            invoked: self.clock,
            end: End::Open,
        });
    }

    /// Records the outcome of a request.
    pub(crate) fn ended(
        &mut self,
        node: Node,
        request: u64,
        answer: &Answer,
        results: &CheckResults,
    ) {
        self.clock += 1;
        let moment = Receipt { at: (results.event, results.now_ns), node };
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

    /// Marks the initial state as unknown.
    pub(crate) fn goes_on(&mut self) {
        self.goes_on = true;
    }

    /// Searches for a linearization, using the engine's translation of each operation.
    pub(crate) fn decide(
        &self,
        results: &mut CheckResults,
        translate: fn(&SharedList<RecordedOperation>) -> Vec<Operation>,
    ) {
        let invariant = Invariant::Linearizable;
        if self.left_out > 0 {
            results.inconclusive(invariant, say!("more than {OPERATIONS_MAX} operations"));
            return;
        }
        let operations = translate(&self.operations);
        if operations.is_empty() {
            return;
        }
        let start = if self.goes_on { Start::Any } else { Start::Empty };
        match decide_from(start, &operations, BOUNDS) {
            Verdict::Ok => results.exercised(invariant),
            Verdict::Unknown(why) => results.inconclusive(invariant, why),
            Verdict::Broken(_) if self.goes_on => {
                let why = say!(
                    "no operation order explains all responses, possibly because of a lease from before the resume"
                );
                results.inconclusive(invariant, why);
            }
            Verdict::Broken(window) => {
                let detail = say!(
                    "no operation order explains the response to request {}; the shortest failing part of the \
                     history has {} operations",
                    window.last,
                    window.operations.len()
                );
                let moment = |request: &u64| self.moment_of(*request);
                let nodes: Set<Node> =
                    window.operations.iter().filter_map(moment).map(|one| one.node).collect();
                let nodes: Vec<Node> = nodes.iter().copied().collect();
                // Report the violation at the time when the last operation returned.
                let at =
                    moment(&window.last).map_or((results.event, results.now_ns), |last| last.at);
                results.violated_at(at, invariant, &nodes, 0, &window.operations, detail);
            }
        }
    }

    fn moment_of(&self, request: u64) -> Option<Receipt> {
        let did = self.operations.get(*self.places.get(&request)?)?;
        match did.end {
            End::Returned { moment, .. } => Some(moment),
            End::Open | End::NotDone => None,
        }
    }
}

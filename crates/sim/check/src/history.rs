//! Records the history of client operations, and checks its linearizability one window at a time.
//!
//! An engine's checker reports each request and its outcome. It also translates commands and responses into the input
//! of the [search](super::linearizability).
//!
//! A full window is searched and then dropped. The next one keeps the operations without a known outcome, and what is
//! [carried](super::linearizability::carried) for each key. Memory therefore grows with the keys, and not with the run.

use std::sync::Arc;

use bytes::Bytes;
use ordered::{Set, SharedList, SharedMap};
use phrase::{Phrase, say};
use sim_core::base::Node;
use sim_core::engine::Command;
use sim_core::invariant::Invariant;
use sim_core::machine::{Answer, Certainty};

use super::linearizability::carried::{self, Carried};
use super::linearizability::{Bounds, Operation, Start, Verdict, Window, decide_from};
use super::{CheckResults, RequestSent};

/// The memory of an operation, without its keys and values.
const OPERATION_BYTES: usize = 512;
/// The memory of the new operations in a window.
const WINDOW_BYTES: usize = 4_096 * OPERATION_BYTES;
/// The memory of the operations of unknown outcome that are kept. The oldest are dropped first.
const UNKNOWN_BYTES_MAX: usize = 65_536 * OPERATION_BYTES;
/// An operation that is in flight for more invocations and returns no longer holds back the horizon.
const FLIGHT_TICKS_MAX: u64 = 100_000;

/// Limits for the search in one window. They keep it well below one second.
const BOUNDS: Bounds = Bounds { bytes: 16 << 20, steps: 300_000 };

/// The past of each key that is not as it was at the start.
pub(crate) type Past = SharedMap<Bytes, Carried>;

/// An engine's translation of a window. It returns the operations, and the name of each key by its number.
pub(crate) type Translate =
    fn(&SharedList<RecordedOperation>, &Past) -> (Vec<Operation>, Vec<Bytes>);

/// A recorded client operation.
#[derive(Clone, Debug)]
pub(crate) struct RecordedOperation {
    pub(crate) request: u64,
    pub(crate) command: Arc<Command>,
    /// The invocation time, on a logical clock.
    pub(crate) invoked: u64,
    /// The memory of the request.
    bytes: usize,
    end: End,
}

impl RecordedOperation {
    /// Returns the response that the client received.
    pub(crate) fn answer(&self) -> Option<&Answer> {
        if let End::Returned { answer, .. } = &self.end { Some(answer) } else { None }
    }

    /// Whether the operation may have taken effect, and no earlier window has accounted for that.
    pub(crate) fn is_searched(&self) -> bool {
        !matches!(self.end, End::NotDone | End::Carried { .. })
    }

    /// Returns the completion time, on the logical clock.
    pub(crate) fn returned(&self) -> Option<u64> {
        match self.end {
            End::InFlight | End::Unknown | End::NotDone | End::Carried { .. } => None,
            End::Returned { at, .. } => Some(at),
        }
    }
}

#[derive(Clone, Debug)]
enum End {
    InFlight,
    /// The client has stopped waiting. The operation may still take effect.
    Unknown,
    /// The operation did not take effect.
    NotDone,
    /// The operation completed with this response.
    Returned {
        at: u64,
        answer: Answer,
        moment: Receipt,
    },
    /// The operation completed in the last window, after its horizon. The translation of its neighbors may depend on it.
    Carried {
        at: u64,
    },
}

/// When a client received its response, and from which server.
#[derive(Clone, Copy, Debug)]
struct Receipt {
    /// The event number and its virtual time.
    at: (u64, u64),
    node: Node,
}

/// What the search has found in the windows so far.
#[derive(Clone, Debug)]
enum Finding {
    NoOperations,
    Linearizable,
    Inconclusive(Phrase),
    /// The failing part, its servers, and the last response in it.
    Violation(Window, Vec<Node>, Option<Receipt>),
}

/// The client operations of a run.
#[derive(Clone, Debug)]
pub(crate) struct History {
    translate: Translate,
    /// The open window, in the order of invocation.
    operations: SharedList<RecordedOperation>,
    /// Maps the request ID of each retry to the first request's ID.
    retries: SharedMap<u64, u64>,
    /// The logical clock that orders invocations and returns.
    clock: u64,
    start: Start,
    past: Past,
    /// The horizon at which the last window closed.
    horizon: u64,
    /// The memory that the open window can still take.
    room_bytes: usize,
    window_bytes: usize,
    /// Whether an operation was dropped that may still take effect.
    has_dropped: bool,
    finding: Finding,
}

impl History {
    pub(crate) fn new(translate: Translate) -> History {
        History {
            translate,
            operations: SharedList::new(),
            retries: SharedMap::new(),
            clock: 0,
            start: Start::Empty,
            past: Past::new(),
            horizon: 0,
            room_bytes: WINDOW_BYTES,
            window_bytes: WINDOW_BYTES,
            has_dropped: false,
            finding: Finding::NoOperations,
        }
    }

    /// Limits a window to about this many operations.
    pub(crate) fn limit_window(&mut self, operations: u64) {
        let bytes = usize::try_from(operations).map(|count| count.saturating_mul(OPERATION_BYTES));
        self.window_bytes = bytes.unwrap_or(usize::MAX);
        self.room_bytes = self.window_bytes;
    }

    /// Marks the initial state as unknown.
    pub(crate) fn goes_on(&mut self) {
        self.start = Start::Any;
    }

    // ---- recording ----

    /// Records a request. `size` returns the bytes of a command's keys and values, if the search includes it.
    pub(crate) fn asked(&mut self, asked: &RequestSent<'_>, size: fn(&Command) -> Option<usize>) {
        self.clock += 1;
        if matches!(self.finding, Finding::Violation(..)) {
            return;
        }
        if let Some(first) = asked.retry_of.and_then(|first| self.operation_mut(first)) {
            first.end = End::InFlight;
            let first = first.request;
            self.retries.insert(asked.request, first);
            return;
        }
        let Some(bytes) = size(asked.command).map(|bytes| bytes + OPERATION_BYTES) else { return };
        if self.room_bytes == 0 {
            self.close_window();
        }
        self.room_bytes = self.room_bytes.saturating_sub(bytes);
        self.operations.push_back(RecordedOperation {
            request: asked.request,
            command: Arc::clone(asked.command),
            invoked: self.clock,
            bytes,
            end: End::InFlight,
        });
    }

    /// Records the outcome of a request. `bytes` is the size of the keys and values in the response.
    pub(crate) fn ended(
        &mut self,
        (node, request): (Node, u64),
        answer: &Answer,
        bytes: usize,
        results: &CheckResults,
    ) {
        self.clock += 1;
        let at = self.clock;
        let moment = Receipt { at: (results.event, results.now_ns), node };
        let Some(did) = self.operation_mut(request) else { return };
        did.end = match answer.certainty {
            Certainty::Done => End::Returned { at, answer: answer.clone(), moment },
            Certainty::NotDone => End::NotDone,
            Certainty::Unknown => End::Unknown,
        };
        self.room_bytes = self.room_bytes.saturating_sub(bytes);
    }

    /// Returns the position of a request's operation. Request IDs ascend.
    fn position(&self, request: u64) -> Option<usize> {
        let first = self.retries.get(&request).copied().unwrap_or(request);
        let place = self.operations.partition_point(|did| did.request < first);
        self.operations.get(place).filter(|did| did.request == first).map(|_| place)
    }

    fn operation(&self, request: u64) -> Option<&RecordedOperation> {
        self.operations.get(self.position(request)?)
    }

    fn operation_mut(&mut self, request: u64) -> Option<&mut RecordedOperation> {
        self.operations.get_mut(self.position(request)?)
    }

    // ---- windows ----

    /// Returns the open window's operations, and the name and the past of each key.
    fn window(&self) -> (Vec<Operation>, Vec<Bytes>, Vec<Carried>) {
        let (mut operations, names) = (self.translate)(&self.operations, &self.past);
        // An operation from before the horizon may have read a state that is forgotten, so its preconditions cannot be
        // checked. They stay if it has no response and uses one key, since a later write has then hidden its effect.
        for operation in operations.iter_mut().filter(|it| it.invoked < self.horizon) {
            if operation.returned.is_some() || operation.has_several_keys() {
                operation.branches.iter_mut().for_each(|branch| branch.sees.clear());
            }
        }
        let keys = names.iter().map(|name| self.past.get(name).cloned().unwrap_or_default());
        let keys = keys.collect();
        (operations, names, keys)
    }

    /// Returns the finding for all windows, with the open one.
    fn search(&self, operations: &[Operation], keys: &[Carried]) -> Finding {
        if operations.is_empty() || matches!(self.finding, Finding::Violation(..)) {
            return self.finding.clone();
        }
        let mut all = carried::opening(keys);
        all.extend_from_slice(operations);
        let is_late = |it: &Operation| it.returned.is_some() && it.invoked < self.horizon;
        let why = match decide_from(self.start, &all, BOUNDS) {
            Verdict::Ok if operations.iter().any(is_late) => {
                say!("a response came too long after its request")
            }
            Verdict::Ok if matches!(self.finding, Finding::NoOperations) => {
                return Finding::Linearizable;
            }
            Verdict::Ok => return self.finding.clone(),
            Verdict::Unknown(why) => why,
            Verdict::Broken(_) if self.start == Start::Any => say!(
                "no operation order explains all responses, possibly because of a lease from before the resume"
            ),
            Verdict::Broken(_) if self.has_dropped => {
                say!("too many operations have an unknown outcome")
            }
            Verdict::Broken(window) => return self.violation(window),
        };
        Finding::Inconclusive(why)
    }

    fn violation(&self, window: Window) -> Finding {
        let receipt = |request: &u64| match self.operation(*request)?.end {
            End::Returned { moment, .. } => Some(moment),
            End::InFlight | End::Unknown | End::NotDone | End::Carried { .. } => None,
        };
        let nodes: Set<Node> =
            window.operations.iter().filter_map(receipt).map(|one| one.node).collect();
        let last = receipt(&window.last);
        Finding::Violation(window, nodes.iter().copied().collect(), last)
    }

    #[cold]
    fn close_window(&mut self) {
        let (operations, names, mut keys) = self.window();
        self.finding = self.search(&operations, &keys);
        let holds_back = |did: &&RecordedOperation| {
            matches!(did.end, End::InFlight)
                && did.invoked >= self.horizon.max(self.clock.saturating_sub(FLIGHT_TICKS_MAX))
        };
        self.horizon = self.operations.iter().find(holds_back).map_or(self.clock, |it| it.invoked);
        let is_unknown = |id| self.operation(id).is_some_and(|it| matches!(it.end, End::Unknown));
        let finished =
            carried::close(&mut keys, &operations, (self.start, self.horizon), &is_unknown);
        for (name, carried) in names.into_iter().zip(keys) {
            if carried.is_empty() {
                self.past.remove(&name);
            } else if let Some(known) = self.past.get_mut(&name) {
                *known = carried;
            } else {
                // A name may be a slice of a large message.
                self.past.insert(Bytes::copy_from_slice(&name), carried);
            }
        }
        self.keep_unfinished(&finished);
    }

    /// Opens the next window with the operations that may still return or take effect.
    fn keep_unfinished(&mut self, finished: &[u64]) {
        let mut kept = Vec::new();
        let mut kept_bytes = 0;
        for did in self.operations.iter().rev() {
            let is_needed = match did.end {
                End::InFlight => true,
                End::Unknown => {
                    !did.command.is_read() && finished.binary_search(&did.request).is_err()
                }
                End::Returned { at, .. } | End::Carried { at } if at > self.horizon => {
                    kept.push(RecordedOperation { end: End::Carried { at }, ..did.clone() });
                    false
                }
                End::NotDone | End::Returned { .. } | End::Carried { .. } => false,
            };
            if is_needed && did.invoked < self.horizon && kept_bytes > UNKNOWN_BYTES_MAX {
                self.has_dropped = true;
            } else if is_needed {
                kept_bytes += did.bytes;
                kept.push(did.clone());
            }
        }
        self.operations = kept.into_iter().rev().collect();
        let retries = self.retries.iter().filter(|(_, first)| self.position(**first).is_some());
        self.retries = retries.map(|(retry, first)| (*retry, *first)).collect();
        // The kept operations are translated again with each window, so they may be at most half of it.
        self.room_bytes = self.window_bytes.max(kept_bytes);
    }

    /// Searches the open window, and reports on the whole history.
    pub(crate) fn decide(&self, results: &mut CheckResults) {
        let invariant = Invariant::Linearizable;
        let (operations, _, keys) = self.window();
        match self.search(&operations, &keys) {
            Finding::NoOperations => {}
            Finding::Linearizable => results.exercised(invariant),
            Finding::Inconclusive(why) => results.inconclusive(invariant, why),
            Finding::Violation(window, nodes, last) => {
                let detail = say!(
                    "no operation order explains the response to request {}; the shortest failing part of the \
                     history has {} operations",
                    window.last,
                    window.operations.len()
                );
                // Report the violation at the time when the last operation returned.
                let at = last.map_or((results.event, results.now_ns), |last| last.at);
                results.violated_at(at, invariant, &nodes, 0, &window.operations, detail);
            }
        }
    }
}

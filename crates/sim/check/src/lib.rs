//! Checks the invariants of a simulated cluster after every event. `sim` re-exports this crate as `sim::check`.
//!
//! ```text
//! world ─→ Checker  one per engine: observes server steps, syncs, power cuts, requests and responses,
//!            ↓      and never changes the run
//!   CheckResults    violations, and how often each invariant was exercised
//! ```
//!
//! Each engine has a module with its checks. The rest is shared: the [results](CheckResults) and the
//! [linearizability checker](linearizability). The table of [invariants](INVARIANTS) is in a lower layer.
//!
//! An invariant that was never exercised is *unknown*; it does not hold. An invariant is also unknown, with a reason,
//! if its check exceeds a bound, as with a history that is too long to search.
//!
//! A resumed world starts with an empty checker. Earlier events are not checked again, and invariants that depend on
//! them are unknown from then on. Results can therefore differ from an uninterrupted world's results, so they are not
//! part of the run and never enter its fingerprint.

mod engines;
pub mod etcd;
mod history;
mod inputs;
pub mod linearizability;
mod log_file;
mod loss;
mod origin;
mod past;
mod results;
pub mod zookeeper;

pub use engines::{Checks, invariants_by_cluster_kind};
pub(crate) use history::{History, RecordedOperation};
pub use inputs::{FaultFreeServers, RequestSent, SessionOpened, WatchOpened};
pub use loss::Acknowledged;
pub use loss::Loss;
pub use origin::{Data, Fork, LostWrite, Origin};
pub(crate) use past::Past;
pub use results::CheckResults;
pub use sim_core::invariant::{
    DiskRange, INVARIANTS, Invariant, InvariantGroup, InvariantInfo, State, Violation,
};

use phrase::{Phrase, say};
use sim_core::base::Node;
use sim_core::engine::{Command, Message, Operation, WatchAnswer};
use sim_core::machine::{Answer, Effects, Excuse, Fatal, Input, Machine};
use sim_core::scenario::{Fault, FaultNames};

/// An engine's invariant checker. The world calls one hook per kind of event, and the default hooks do nothing.
pub trait Checker {
    /// Returns the results so far.
    fn results(&self) -> &CheckResults;

    /// Returns the results, for reporting to them.
    fn results_mut(&mut self) -> &mut CheckResults;

    /// Returns the invariants that this checker covers, in table order.
    fn invariants(&self) -> Vec<Invariant>;

    /// The world was resumed. `_drawn` lists the faults injected before that.
    fn resumed(&mut self, _drawn: &FaultNames) {}

    /// The cluster began with an empty store and [given logs](sim_core::scenario::GivenLog).
    fn begun_with_logs(&mut self) {}

    /// Limits the number of remembered log entries, and of operations in a window of the history.
    fn remember_entries(&mut self, _entries: u64) {}

    /// Attributes all following reports to this event.
    fn begin_event(&mut self, event: u64, now_ns: u64) {
        let results = self.results_mut();
        (results.event, results.now_ns) = (event, now_ns);
    }

    // ---- machines ----

    /// The cluster gained a machine, which is off and empty.
    fn machine_added(&mut self, _: &Machine) {}

    /// A server is about to start from this data. `_is_forced` means without the other members.
    fn starts_from(&mut self, _: &[Machine], _: Node, _: Data, _is_forced: bool) {}

    /// A server process started.
    fn booted(&mut self, _: &Machine) {}

    /// An fsync succeeded or failed.
    fn synced(&mut self, _: &Machine, _succeeded: bool) {}

    /// A server process exited on its own.
    fn died(&mut self, _: &Machine, _: &Fatal) {}

    /// A server refused to start before it accessed its disk.
    fn refused(&mut self, _: &Machine, _: &Fatal) {}

    /// A machine lost power.
    fn power_cut(&mut self, _: Node) {}

    /// A disk fault was injected that the server is not required to survive.
    fn excuse(&mut self, _: Node, _: Excuse) {}

    /// A server may lose data at any time, for a cause that the caller has reported.
    fn may_lose_data(&mut self, _: Node) {}

    /// A server's disk was repaired.
    fn disk_repaired(&mut self, _: Node) {}

    /// A server's disk was replaced by an empty disk.
    fn wiped(&mut self, _: Node) {}

    /// A fault was injected or cleared while `_leader` was the leader.
    fn struck(&mut self, _: &Fault, _leader: Option<Node>) {}

    /// A server is about to process an input. It may exit or lose power before the step ends.
    fn before_step(&mut self, _: Node, _: &Input) {}

    /// A server processed an input.
    fn after_step(&mut self, _: &Machine, _: &Effects) {}

    /// A server is about to receive a message.
    fn delivering(&mut self, _from: Node, _to: &Machine, _: &Message) {}

    /// A message was delivered and its receiver has processed it.
    fn received(&mut self, _from: Node, _to: Node, _: &Message) {}

    /// Reports the servers that no fault currently affects. The checker decides whether they form a quorum.
    fn check_liveness(&mut self, _: FaultFreeServers) {}

    // ---- clients ----

    /// A client sent a request.
    fn asked(&mut self, _: &RequestSent<'_>) {}

    /// A server responded to a request that its client is still waiting for.
    fn answered(&mut self, _: Node, _request: u64, _: &Command, _: &Answer) {}

    /// A client received its response or gave up.
    fn ended(&mut self, _: &Operation, _: &Answer) {}

    /// A client opened a watch stream.
    fn watch_opened(&mut self, _: WatchOpened<'_>) {}

    /// A client opened a connection for its session.
    fn session_opened(&mut self, _: SessionOpened<'_>) {}

    /// A client closed a watch stream.
    fn watch_closed(&mut self, _stream: u64) {}

    /// A client received a response on a watch stream.
    fn watch_received(&mut self, _stream: u64, _: &WatchAnswer) {}

    /// A client that speaks the protocol itself sent a message on its stream.
    fn sent_on_stream(&mut self, _stream: u64, _: Node, _: &Command) {}

    /// Such a client received a message.
    fn received_on_stream(&mut self, _stream: u64, _: &WatchAnswer) {}

    /// The run has ended. May be called more than once.
    fn finish(&mut self, _: &[Machine]) {}

    // ---- queries from the world ----

    /// Describes the state in a server's data directory.
    fn origin(&self, _: &Machine) -> Origin {
        Origin::UNKNOWN
    }

    /// Returns the recent acknowledged writes that a server's cluster does not have, oldest first.
    fn lost_writes(&self, _: Node) -> Vec<LostWrite> {
        self.results().destroyed().map(|write| write.lost(None)).collect()
    }

    /// Whether the files with this origin have a write.
    fn has_write(&self, _: Origin, _: &LostWrite) -> bool {
        false
    }

    /// Returns the revisions of a new history that a watcher has skipped, because it had seen them in an old one.
    fn skipped_revisions(&self, _watcher: u64) -> Option<std::ops::RangeInclusive<i64>> {
        None
    }

    /// Checks that the client history so far is linearizable.
    fn linearizable(&self) -> Result<(), Phrase> {
        Err(say!("not checked"))
    }

    /// Returns the term of a server's log entry at an index. Uses the last known log if the server is down.
    fn term_of(&self, _: Node, _index: u64) -> Option<u64> {
        None
    }

    /// Whether a request was committed and changed a key.
    fn took_effect(&self, _request: u64) -> bool {
        false
    }

    /// Whether only these servers determine the leader. The servers in `_without_pre_vote` campaign without pre-vote.
    fn is_on_its_own(&self, _quorum: &[Node], _without_pre_vote: &[Node]) -> bool {
        true
    }

    /// Whether no leader can be elected because every running server would need the vote of a removed member.
    fn needs_removed_member(&self) -> bool {
        false
    }
}

/// A checker that checks nothing.
#[derive(Clone)]
pub struct Unchecked(pub CheckResults);

impl Checker for Unchecked {
    fn results(&self) -> &CheckResults {
        &self.0
    }

    fn results_mut(&mut self) -> &mut CheckResults {
        &mut self.0
    }

    fn invariants(&self) -> Vec<Invariant> {
        Vec::new()
    }
}

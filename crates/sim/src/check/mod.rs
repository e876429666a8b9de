//! The cluster's promises, looked at after every event.
//!
//! ```text
//! world ─→ Judge    an engine's own checks: they see everything that the world does (steps of servers,
//!            ↓      syncs, power cuts, what clients asked and got), and never change the run
//!          Found    violations, and how often each promise was looked at
//! ```
//!
//! What every engine's checks can use is here: the table of [promises](PROMISES), what was [found](Found), the
//! search for an order that explains [what clients saw](linearizability).
//!
//! A check that saw nothing does not hold: its promise is *unknown*. What a check needs beyond its
//! bounds (a history that is too long to search) makes it unknown too, with the reason.
//!
//! A world that was resumed begins with empty checks: what happened before is not looked at again, and
//! what cannot be judged without it is unknown from then on. The world that was never away knows
//! more; so no verdict is a part of the run, and none enters its fingerprint.

mod history;
pub mod linearizability;
mod loss;
mod past;
mod promise;
mod told;
mod violation;

pub(crate) use history::{Did, History};
pub(crate) use loss::Acknowledged;
pub use loss::Loss;
pub(crate) use past::Past;
pub use promise::{PROMISES, Promise, PromiseGroup, PromiseInfo};
pub use told::{Asked, LeftAlone, WatchOpened};
pub use violation::{Found, RecordPlace, State, Violation};

use phrase::{Phrase, say};

use crate::client::Operation;
use crate::engine::{Command, Message, WatchAnswer};
use crate::machine::{Answer, Effects, Excuse, Fatal, Input, Machine};
use crate::scenario::{Fault, FaultNames, Node};

/// Election timeouts after which a quorum must have made progress. An election that fails is held
/// again after at most two of them.
pub(crate) const PATIENCE_ELECTIONS: u64 = 12;

/// An engine's checks, as the world sees them. It tells them of one kind of thing each time; what they do not
/// care for they leave out.
pub trait Judge {
    /// What was found so far.
    fn found(&self) -> &Found;

    /// The same, to report to.
    fn found_mut(&mut self) -> &mut Found;

    /// The promises that they hold a cluster to, in the order of the table.
    fn promises(&self) -> Vec<Promise>;

    /// The world was away, with these faults in play before.
    fn resumed(&mut self, _drawn: &FaultNames) {}

    /// The cluster began with an empty store and [given logs](crate::scenario::GivenLog).
    fn begun_with_logs(&mut self) {}

    /// Remember fewer entries than usual.
    fn remember_entries(&mut self, _entries: u64) {}

    /// Everything from now on belongs to this event.
    fn begin_event(&mut self, event: u64, now_ns: u64) {
        let found = self.found_mut();
        (found.event, found.now_ns) = (event, now_ns);
    }

    // ---- machines ----

    /// A process starts.
    fn booted(&mut self, _: &Machine) {}

    /// A disk made something durable, or failed to.
    fn synced(&mut self, _: &Machine, _succeeded: bool) {}

    /// The process ended by itself.
    fn died(&mut self, _: &Machine, _: &Fatal) {}

    /// It did not come as far as its disk.
    fn refused(&mut self, _: &Machine, _: &Fatal) {}

    /// The power went.
    fn power_cut(&mut self, _: Node) {}

    /// Something was done to a disk that its server need not survive.
    fn excuse(&mut self, _: Node, _: Excuse) {}

    /// Its disk works again.
    fn mended(&mut self, _: Node) {}

    /// Its disk was replaced by an empty one.
    fn wiped(&mut self, _: Node) {}

    /// A fault strikes or ends while this server leads.
    fn struck(&mut self, _: &Fault, _leader: Option<Node>) {}

    /// A server is about to process an input. It may exit or lose power before the step ends.
    fn before_step(&mut self, _: Node, _: &Input) {}

    /// A server did what an input made it do.
    fn after_step(&mut self, _: &Machine, _: &Effects) {}

    /// A message arrived and its receiver has taken it.
    fn received(&mut self, _from: Node, _to: Node, _: &Message) {}

    /// The servers that are left alone; whether they are a quorum is for the checks to find out.
    fn look_at_quorum(&mut self, _: LeftAlone) {}

    // ---- clients ----

    /// A client asks.
    fn asked(&mut self, _: &Asked<'_>) {}

    /// A server answers a request that its client still waits for.
    fn answered(&mut self, _: Node, _request: u64, _: &Command, _: &Answer) {}

    /// The client has its answer, or gave up.
    fn ended(&mut self, _: &Operation, _: &Answer) {}

    /// A client opens a watch stream.
    fn watch_opened(&mut self, _: WatchOpened<'_>) {}

    /// It closes one.
    fn watch_closed(&mut self, _stream: u64) {}

    /// It hears something on one.
    fn watch_heard(&mut self, _stream: u64, _: &WatchAnswer) {}

    /// The run is at its end; it may be told so again.
    fn finish(&mut self, _: &[Machine]) {}

    // ---- what a world asks ----

    /// Whether an order explains what clients saw so far.
    fn linearizable(&self) -> Result<(), Phrase> {
        Err(say!("nobody looks at this"))
    }

    /// The term of the entry that a server's log has at an index; of one that is down, had last.
    fn term_of(&self, _: Node, _index: u64) -> Option<u64> {
        None
    }

    /// Whether what a client asked for is committed and changed a key.
    fn took_effect(&self, _request: u64) -> bool {
        false
    }

    /// Whether it is up to these servers alone who leads. Some of them (`hasty`) campaign without asking
    /// first.
    fn is_on_its_own(&self, _quorum: &[Node], _hasty: &[Node]) -> bool {
        true
    }

    /// Whether there can be no leader any more, since all that run would need the vote of a member that was
    /// removed.
    fn needs_removed_member(&self) -> bool {
        false
    }
}

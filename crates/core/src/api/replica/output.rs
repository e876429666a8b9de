//! What a replica releases once its disk has everything that this depends on.

use raft::NodeId;

/// The result of [`Replica::work`](crate::Replica::work).
///
/// ```
/// use quorarium_core::{Disk, Replica, ReplicaConfig, Store};
///
/// let disk = &mut Disk::new();
/// let store = Store::open(disk, "/db")?;
/// let config = ReplicaConfig::new(1, &[1, 2]);
/// Replica::found(disk, "/log", &config, &store)?;
/// let mut replica = Replica::open(disk, "/log", &config, store)?;
/// let (to, _bytes) = replica.work(disk)?.messages.remove(0);
/// assert_eq!(to, 2, "it looks for the other initial member");
/// # Ok::<(), quorarium_core::Error>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
#[must_use = "send the messages, and answer the requests"]
pub struct Output<Response> {
    /// The bytes to pass to [`Replica::receive`](crate::Replica::receive), each with the ID of its recipient. The
    /// network may lose, repeat, delay and reorder them.
    pub messages: Vec<(NodeId, Vec<u8>)>,
    /// The requests that have ended.
    pub events: Vec<Event<Response>>,
}

/// The end of a request, with the number that the [`Replica`](crate::Replica) gave it. Each request has one event,
/// unless the replica stops first.
///
/// ```
/// use quorarium_core::{Disk, Event, Replica, ReplicaConfig, Store};
///
/// let disk = &mut Disk::new();
/// let store = Store::open(disk, "/db")?;
/// let config = ReplicaConfig::new(1, &[1]);
/// Replica::found(disk, "/log", &config, &store)?;
/// let mut replica = Replica::open(disk, "/log", &config, store)?;
/// let read = replica.read()?;
/// assert_eq!(replica.work(disk)?.events, [Event::Readable(read)]);
/// assert_eq!(replica.machine().get("greeting"), None);
/// # Ok::<(), quorarium_core::Error>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Event<Response> {
    /// The command is committed and applied, with this response of the state machine.
    Applied(u64, Response),
    /// The change of members is committed and applied.
    MembersChanged(u64),
    /// The state machine has every command that was applied anywhere before the read. Read it now.
    Readable(u64),
    /// The replica is no longer the leader. The next leader may still commit the request, so a retry can apply a command
    /// twice. For a transfer of leadership, the target has not become the leader in time. A request to add a voter also
    /// ends like this if a later request removes the member, or keeps it a learner.
    Interrupted(u64),
    /// The target of [`Replica::transfer_leadership`](crate::Replica::transfer_leadership) is the leader.
    LeadershipTransferred(u64),
}

impl<Response> Event<Response> {
    pub(crate) fn request(&self) -> u64 {
        match *self {
            Event::Applied(request, _)
            | Event::MembersChanged(request)
            | Event::Readable(request)
            | Event::Interrupted(request)
            | Event::LeadershipTransferred(request) => request,
        }
    }
}

impl<Response> Default for Output<Response> {
    fn default() -> Self {
        Output { messages: Vec::new(), events: Vec::new() }
    }
}

//! Keeps a stand-in's data directory up to date, so that acknowledged writes survive SIGKILL and a power failure.
//!
//! At startup the directory gets a *base*: the files of a cleanly stopped server. Each entry that any server applies
//! afterwards is appended to the base's WAL before its response is sent. The directory so remains that of one member,
//! however many servers run and whichever of them are down. A new term is appended too, because responses show it, and
//! clients such as Patroni reject a server whose term has fallen.
//!
//! An [`Append`] with an fsync runs while the simulation continues and holds back its responses. The entries that are
//! applied meanwhile form the next append, so concurrent writes share an fsync.
//!
//! A new base replaces the old one after a membership change, after a fault has replaced the cluster's history, and when
//! the WAL has grown long. A base must contain exactly the applied entries, so it waits until no write is in progress.
//!
//! Mirroring a simulated disk instead would not work for several servers, and would copy injected damage as it happens.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use disk::Disk;
use etcd::proto::etcdserverpb::InternalRaftRequest;
use etcd::server::View;
use prost::Message as _;
use sim::World;
use sim::scenario::{Node, SECOND_NS};

use super::data_dir::{settled_leader, stopped_disk};
use super::server_state::etcd_view;

/// The growth of the WAL at which a new base is due. Real etcd keeps about as much.
const APPENDED_BYTES_MAX: usize = 256 << 20;
/// Virtual time between two attempts at a base.
const RETRY_NS: u64 = SECOND_NS;

/// The data directory of a stand-in.
pub trait DataKeeper: Send {
    /// Replaces the data with that on the disk of a stopped server.
    fn replace(&mut self, disk: &Disk) -> Result<(), String>;

    /// Appends the data of committed entries to the WAL, and raises the member's term to at least `term`. The entries
    /// are acknowledged when it returns.
    fn append(&mut self, term: u64, entries: &[Bytes]) -> Result<(), String>;

    /// Whether an append waits for an fsync.
    fn syncs(&self) -> bool;

    /// Handles a failed write. It must end the process, unless nobody can read the directory any more: if it returns,
    /// the servers acknowledge writes that the directory does not have.
    fn fail(&mut self, error: &str);
}

/// The last entry that the directory has, as the simulated servers number it.
#[derive(Clone, Copy)]
struct Position {
    cluster_id: u64,
    index: u64,
    term: u64,
}

impl Position {
    fn last_of(view: View<'_>) -> Option<Position> {
        let index = view.log().last_index;
        Some(Position { cluster_id: view.cluster_id(), index, term: view.term_at(index)? })
    }

    fn is_in(self, view: View<'_>) -> bool {
        view.cluster_id() == self.cluster_id && view.term_at(self.index) == Some(self.term)
    }
}

/// Entries that are ready for the WAL.
pub(super) struct Append {
    keeper: Arc<Mutex<dyn DataKeeper>>,
    term: u64,
    entries: Vec<Bytes>,
}

impl Append {
    /// Returns whether the directory has the entries. `on_locked` runs once no later write can overtake this append.
    pub(super) fn run(self, on_locked: impl FnOnce()) -> bool {
        let mut keeper = self.keeper.lock().unwrap_or_else(PoisonError::into_inner);
        on_locked();
        keeper.append(self.term, &self.entries).inspect_err(|error| keeper.fail(error)).is_ok()
    }
}

/// Follows the applied entries of a world.
pub(crate) struct Durability {
    keeper: Arc<Mutex<dyn DataKeeper>>,
    /// See [`DataKeeper::syncs`].
    syncs: bool,
    /// The URLs that the directory's member gets.
    peer_urls: Vec<String>,
    /// `None` while the directory does not have the cluster's history.
    position: Option<Position>,
    unwritten: Vec<Bytes>,
    /// The term of the last entry that was collected, unless it has been appended.
    unwritten_term: Option<u64>,
    appended_bytes: usize,
    /// The time from which a new base is wanted.
    base_due_ns: Option<u64>,
}

impl Durability {
    /// Writes the first base. No client has connected yet.
    pub(crate) fn start(
        world: &World,
        keeper: Arc<Mutex<dyn DataKeeper>>,
        peer_urls: Vec<String>,
    ) -> Result<Durability, String> {
        let (position, unwritten, base_due_ns) = (None, Vec::new(), Some(0));
        let syncs = keeper.lock().unwrap_or_else(PoisonError::into_inner).syncs();
        let mut durability = Durability {
            keeper,
            syncs,
            peer_urls,
            position,
            unwritten,
            unwritten_term: None,
            appended_bytes: 0,
            base_due_ns,
        };
        if let Some((leader, (disk, _))) =
            world.leader().zip(stopped_disk(world, &durability.peer_urls))
        {
            durability.set_base(world, leader, &disk)?;
        }
        Ok(durability)
    }

    /// Returns the disk with the final data directory, unless the servers cannot elect a leader.
    pub(super) fn final_disk(&self, world: &World) -> Option<Disk> {
        stopped_disk(world, &self.peer_urls).map(|(disk, _)| disk)
    }

    /// Collects the entries that were applied. Call it after each event, because a server may soon compact its log.
    pub(super) fn follow(&mut self, world: &World) {
        for node in world.up() {
            let Some((position, view)) = self.position.zip(etcd_view(world, node)) else {
                continue;
            };
            let applied = view.log().applied;
            if position.is_in(view) {
                self.take(view, position, applied);
            } else if is_true_leader(world, node) {
                (self.position, self.base_due_ns) = (None, Some(0));
            }
        }
    }

    fn take(&mut self, view: View<'_>, position: Position, applied: u64) {
        if applied <= position.index {
            return;
        }
        for entry in view.entries(position.index + 1..applied + 1) {
            self.position = Some(Position { index: entry.index, term: entry.term, ..position });
            self.unwritten_term = Some(entry.term);
            if entry.entry_type != raft::EntryType::Normal {
                self.base_due_ns.get_or_insert(0);
            } else if is_for_any_member(&entry.data) {
                self.unwritten.push(entry.data);
            }
        }
    }

    /// Collects the applied entries, and writes a base if one is due. Appends the entries unless that takes an fsync.
    pub(super) fn update(&mut self, world: &World) {
        self.follow(world);
        let leader = self.leader_for_base(world);
        if (leader.is_some() || !self.syncs) && !self.flush() {
            return;
        }
        if let Some(Err(error)) = leader.map(|leader| self.renew_base(world, leader)) {
            self.keeper().fail(&error);
            self.give_up();
        }
    }

    /// Whether some collected entries are in no append yet.
    pub(super) fn has_unwritten(&self) -> bool {
        self.unwritten_term.is_some()
    }

    /// Takes the collected entries. If their append fails, call [`Durability::give_up`].
    pub(super) fn take_append(&mut self) -> Option<Append> {
        let term = self.unwritten_term.take()?;
        let entries = std::mem::take(&mut self.unwritten);
        self.appended_bytes += entries.iter().map(Bytes::len).sum::<usize>();
        if self.appended_bytes > APPENDED_BYTES_MAX {
            self.base_due_ns.get_or_insert(0);
        }
        Some(Append { keeper: Arc::clone(&self.keeper), term, entries })
    }

    /// Waits for a running append, and appends the collected entries. Returns whether the directory has them.
    pub(super) fn flush(&mut self) -> bool {
        let Some(append) = self.take_append() else {
            drop(self.keeper());
            return true;
        };
        let is_written = append.run(|| ());
        if !is_written {
            self.give_up();
        }
        is_written
    }

    /// Stops writing to a directory that nobody can read any more.
    pub(super) fn give_up(&mut self) {
        self.position = None;
        self.base_due_ns = None;
        self.unwritten_term = None;
        self.unwritten.clear();
    }

    /// Returns the leader if a new base is due and can be written now.
    fn leader_for_base(&self, world: &World) -> Option<Node> {
        if self.base_due_ns.is_none_or(|due_ns| world.now_ns() < due_ns)
            || world.clients().all_pending().any(|operation| !operation.command.is_read())
        {
            return None;
        }
        settled_leader(world).filter(|leader| is_true_leader(world, *leader))
    }

    fn renew_base(&mut self, world: &World, leader: Node) -> Result<(), String> {
        self.base_due_ns = Some(world.now_ns() + RETRY_NS);
        // A lease can expire while the copy of the cluster stops.
        let revision = world.status(leader).map(|status| status.revision);
        let exact =
            stopped_disk(world, &self.peer_urls).filter(|stopped| Some(stopped.1) == revision);
        exact.map_or(Ok(()), |(disk, _)| self.set_base(world, leader, &disk))
    }

    fn set_base(&mut self, world: &World, leader: Node, disk: &Disk) -> Result<(), String> {
        self.keeper().replace(disk)?;
        self.position = etcd_view(world, leader).and_then(Position::last_of);
        (self.appended_bytes, self.base_due_ns) = (0, None);
        Ok(())
    }

    fn keeper(&self) -> MutexGuard<'_, dyn DataKeeper + 'static> {
        self.keeper.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Whether a server leads a majority and has not been deposed. Such a server has every committed entry. A server that
/// is starting may yet read a later term.
fn is_true_leader(world: &World, node: Node) -> bool {
    let term =
        |node| world.status(node).filter(|status| !status.is_booting).map(|status| status.term);
    world.leader() == Some(node)
        && world.reaches_majority(node)
        && world.up().all(|other| term(other).is_some() && term(other) <= term(node))
}

/// Whether an entry has data that does not describe one of the simulated members.
fn is_for_any_member(data: &Bytes) -> bool {
    match InternalRaftRequest::decode(data.clone()) {
        Ok(request) if request.header.is_some() => request.cluster_member_attr_set.is_none(),
        // Before 3.5, a member publishes its attributes with a v2 request.
        _ => !data.is_empty() && !data.windows(11).any(|window| window == b"/attributes"),
    }
}

//! The conditions that tell whether a repair has worked.

use phrase::{Phrase, say, text};

use super::{CommandState, World};
use crate::base::{Node, Outcome, print_time};
use crate::check::LostWrite;
use crate::engine::data::Data;
use crate::scenario::{Action, ClientAction, Target};

/// The key that `writable` tries.
const PROBE_KEY: &str = "probe";

impl World {
    /// Returns the recent acknowledged writes that the cluster lacks. If several clusters are running, it is the one
    /// that lacks the fewest.
    pub fn lost_writes(&self) -> Vec<LostWrite> {
        self.up().map(|node| self.checks.lost_writes(node)).min_by_key(Vec::len).unwrap_or_default()
    }

    /// Returns for each write whether any running server, data directory or snapshot file still has it.
    pub fn has_copies(&self, writes: &[LostWrite]) -> Vec<bool> {
        let origins = self.origins();
        writes
            .iter()
            .map(|write| origins.iter().any(|origin| self.checks.has_write(*origin, write)))
            .collect()
    }

    /// Whether a running server has the write.
    pub fn serves(&self, write: &LostWrite) -> bool {
        self.up().any(|node| self.checks.has_write(self.checks.origin(self.machine(node)), write))
    }

    /// Returns the revision in a server's data directory, as it was when the server last ran.
    pub fn stored_revision(&self, node: Node) -> Option<i64> {
        let machine = self.machine(node);
        machine.has_log().then(|| self.checks.origin(machine).revision)
    }

    fn running(&self) -> Result<Vec<Node>, Phrase> {
        Some(self.up().collect::<Vec<_>>())
            .filter(|all| !all.is_empty())
            .ok_or(text!("no server is up").into())
    }

    pub(super) fn find_writable(
        &self,
        node: Option<Node>,
        bytes: u64,
        within_ns: u64,
    ) -> Result<(), Phrase> {
        let servers = node.map_or_else(|| self.running(), |node| Ok(vec![node]))?;
        let value = "x".repeat(crate::scenario::small(bytes) as usize);
        let command = (self.spec.engine.engine().write)(PROBE_KEY.to_owned(), value, None);
        servers.into_iter().try_for_each(|node| {
            let mut world = self.clone();
            world.open.clear();
            world.queue.forget_actions();
            let action = Action::Client(ClientAction {
                on: Some(Target::Node(node)),
                command: command.clone(),
            });
            let performed = world.perform(action);
            let is_waiting =
                |world: &World| matches!(world.command_state(performed), CommandState::Waiting);
            world.run_while(performed.at_ns + within_ns, is_waiting);
            match world.command_state(performed) {
                CommandState::Ended(ended) if ended.outcome == Outcome::Acknowledged => Ok(()),
                CommandState::Ended(ended) => {
                    Err(say!("a write to {node} fails. {}", ended.last_line()))
                }
                CommandState::Waiting | CommandState::Gone => {
                    Err(say!("a write to {node} takes more than {}", print_time(within_ns)))
                }
            }
        })
    }

    pub(super) fn find_members(&self, count: u64) -> Result<(), Phrase> {
        let running = self.running()?;
        for (node, server) in
            self.machines.iter().filter_map(|machine| Some((machine.node(), machine.server()?)))
        {
            let members = server.member_ids();
            if server.data_digest().is_none() {
                return Err(say!("{node} is running, but does not serve clients"));
            }
            let runs = |id: u64| running.iter().any(|one| self.machine(*one).member_id() == id);
            if let Some((id, _)) = members.iter().find(|(id, _)| !runs(*id)) {
                return Err(say!(
                    "the member list of {node} has {id:x}, but no running server has that ID"
                ));
            }
            if let Some((id, _)) = members.iter().find(|(_, is_voter)| !is_voter) {
                return Err(say!("member {id:x} is still a learner"));
            }
            if members.len() != running.len() {
                return Err(say!(
                    "{} servers are running, but the member list of {node} has {}",
                    running.len(),
                    members.len()
                ));
            }
        }
        if running.len() as u64 == count {
            Ok(())
        } else {
            Err(say!("the member list has {}", running.len()))
        }
    }

    pub(super) fn find_same_data(&self) -> Result<(), Phrase> {
        let running = self.running()?;
        let state = |node: Node| {
            let server = self.machine(node).server();
            let state =
                server.and_then(|server| Some((server.cluster_id(), server.data_digest()?)));
            state.ok_or_else(|| say!("{node} is running, but does not serve clients"))
        };
        let (first, wanted) = (running[0], state(running[0])?);
        running.into_iter().try_for_each(|node| match state(node)? {
            (cluster, _) if cluster != wanted.0 => {
                Err(say!("{first} and {node} have different cluster IDs"))
            }
            (_, data) if data != wanted.1 => Err(say!("{first} and {node} have different data")),
            _ => Ok(()),
        })
    }

    /// Returns what clients can read from a server, if it serves them.
    pub fn data(&self, node: Node) -> Option<Data> {
        (self.spec.engine.engine().data)(self.machine(node).server()?)
    }

    pub(super) fn find_data(&self, node: Node, wanted: u64) -> Result<(), Phrase> {
        match self.data(node).ok_or_else(|| say!("{node} is not serving clients"))?.hash() {
            found if found == wanted => Ok(()),
            found => Err(say!("the hash of {node}'s data is {}", format!("{found:#x}"))),
        }
    }

    pub(super) fn find_few_lost(&self, most: u64) -> Result<(), Phrase> {
        self.running()?;
        let lost = self.lost_writes();
        match lost.first().filter(|_| lost.len() as u64 > most) {
            Some(first) if lost.len() == 1 => Err(say!("`{}` is lost", first.command)),
            Some(first) => {
                Err(say!("{} writes are lost, starting with `{}`", lost.len(), first.command))
            }
            None => Ok(()),
        }
    }

    pub(super) fn find_complete_watches(&self) -> Result<(), Phrase> {
        let mut open = self.clients.watchers().filter(|one| one.ended.is_none());
        match open.find_map(|one| {
            Some((one.typed(), self.checks.skipped_revisions(one.watcher)?.into_inner()))
        }) {
            Some((watch, (first, last))) => {
                Err(say!("`{watch}` skips the new revisions {first} to {last}, without an error"))
            }
            None => Ok(()),
        }
    }
}

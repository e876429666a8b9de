//! Tracks what external clients hold: leases, sessions and watches. These are the triggers that outlast their request,
//! so a scene that starts later can use them.
//!
//! This code sees every request, even if no scene runs. It must stay cheap.

#![expect(clippy::wildcard_enum_match_arm, reason = "few kinds of responses matter")]

use std::collections::{BTreeMap, VecDeque};

use etcd::request::{Reply, WatchResponse};
use sim::World;
use sim::engine::zookeeper::WatchAnswer as ZookeeperAnswer;
use sim::engine::{AnswerBody, WatchAnswer};
use sim::scenario::Node;
use sim::world::Delivery;
use zookeeper::server::Message;

use super::action::{ActionKind, ClientAction, Watching};
use super::servers::{self, ensemble};

/// Expired leases and sessions are removed once there are this many more than twice the number that remained last time.
const OWNERS_SLACK: usize = 1024;

/// The watches of an etcd watch stream.
#[derive(Default)]
struct Stream {
    /// The server confirms watches in the order of their requests.
    requested: VecDeque<ClientAction>,
    open: BTreeMap<i64, ClientAction>,
}

/// What external clients hold.
#[derive(Default)]
pub(super) struct Holdings {
    /// The IDs of leases and sessions. A lease has the server that last granted or renewed it.
    owners: BTreeMap<i64, Option<Node>>,
    owners_kept: usize,
    streams: BTreeMap<u32, Stream>,
}

impl Holdings {
    /// Notes that a client has requested an etcd watch.
    pub(super) fn request_watch(&mut self, client: u32, watch: ClientAction) {
        self.streams.entry(client).or_default().requested.push_back(watch);
    }

    /// Removes a stream, and returns its watches.
    pub(super) fn close(&mut self, client: u32) -> Vec<ClientAction> {
        let Stream { requested, open } = self.streams.remove(&client).unwrap_or_default();
        open.into_values().chain(requested).collect()
    }

    /// Notes a response.
    pub(super) fn deliver(&mut self, delivery: &Delivery, world: &World) {
        match delivery {
            Delivery::Answer(ended) => {
                let id = match &ended.answer.body {
                    AnswerBody::Etcd(Reply::LeaseGrant(reply)) => reply.id,
                    AnswerBody::Etcd(Reply::LeaseKeepAlive(reply)) => reply.id,
                    _ => return,
                };
                self.add_owner(id, Some(ended.operation.node), world);
            }
            Delivery::Watch(client, answer) => match &**answer {
                WatchAnswer::Etcd(response) => self.update_watch(*client, response),
                WatchAnswer::Zookeeper(ZookeeperAnswer::Frame(frame)) => {
                    if let Message::Connected { session, .. } = frame.message {
                        self.add_owner(session, None, world);
                    }
                }
                WatchAnswer::Zookeeper(_) => {}
            },
            Delivery::StreamEnd(..) | Delivery::Lost(..) => {}
        }
    }

    fn update_watch(&mut self, client: u32, response: &WatchResponse) {
        let Some(stream) = self.streams.get_mut(&client) else { return };
        let is_over = response.canceled || response.compact_revision > 0;
        if response.created {
            let watch = stream.requested.pop_front().filter(|_| !is_over);
            stream.open.extend(watch.map(|watch| (response.watch_id, watch)));
        } else if is_over {
            stream.open.remove(&response.watch_id);
        }
    }

    fn add_owner(&mut self, id: i64, node: Option<Node>, world: &World) {
        if self.owners.len() > 2 * self.owners_kept + OWNERS_SLACK {
            self.owners.retain(|id, _| is_alive(world, *id));
            self.owners_kept = self.owners.len();
        }
        self.owners.insert(id, node);
    }

    /// Returns the open etcd watches.
    pub(super) fn watches(&self) -> impl Iterator<Item = &ClientAction> {
        self.streams.values().flat_map(|stream| stream.open.values())
    }

    /// Returns a client action for each key that is held and each watch that is open, within a key prefix.
    pub(super) fn triggers(&self, world: &World, prefix: &[u8]) -> Vec<ClientAction> {
        let mut all = self.leased_keys(world);
        all.extend(self.watches().cloned());
        all.extend(self.of_sessions(world));
        all.retain(|one| one.touches(prefix));
        all
    }

    fn leased_keys(&self, world: &World) -> Vec<ClientAction> {
        let lessor = world.leader().and_then(|leader| servers::etcd(world, leader)?.lessor());
        let leases = self.owners.iter().filter_map(|(id, node)| Some((lessor?.lease(*id)?, *node)));
        leases.flat_map(|(lease, node)| lease.keys.iter().map(move |key| held(key, node))).collect()
    }

    /// Returns the ephemeral nodes and watches of the connected sessions.
    fn of_sessions(&self, world: &World) -> Vec<ClientAction> {
        let mut found = Vec::new();
        for (_, view) in ensemble(world) {
            let Some(database) = view.database() else { continue };
            for one in view.connections().filter(|one| self.owners.contains_key(&one.session)) {
                let nodes = database.tree.ephemerals(one.session);
                found.extend(nodes.map(|path| held(path.as_bytes(), None)));
                found.extend(view.watches(one.id).map(|(path, kind)| watched(path, kind)));
            }
        }
        found
    }
}

/// Whether a running server has this lease or session.
fn is_alive(world: &World, id: i64) -> bool {
    let mut lessors = world.up().filter_map(|node| servers::etcd(world, node)?.lessor());
    let mut databases = ensemble(world).filter_map(|(_, view)| view.database());
    lessors.any(|lessor| lessor.exists(id)) || databases.any(|one| one.sessions.contains_key(&id))
}

fn held(key: &[u8], node: Option<Node>) -> ClientAction {
    ClientAction { node, is_held: true, ..ClientAction::of(ActionKind::Write, key) }
}

fn watched(path: &str, kind: &str) -> ClientAction {
    let watching = Some(match kind {
        "data" => Watching::Data,
        "children" => Watching::Children,
        _ => Watching::Persistent,
    });
    ClientAction { watching, ..ClientAction::of(ActionKind::Read, path.as_bytes()) }
}

//! Defines the steps of each scene. A script returns `None` for a client action that is not its trigger.
//!
//! A client may fail on data that it did not write. A script therefore only writes existing values again, and never
//! leaves a key or node of its own where a client could read it.

use etcd::mvcc::KeyRange;
use etcd::proto::rpc::PutRequest;
use prost::Message as _;
use sim::World;
use sim::engine::zookeeper::{Ask, Create};
use sim::scenario::{MILLISECOND_NS, Node, SECOND_NS};
use zookeeper::Zxid;
use zookeeper::server::View;

use super::action::{ActionKind, ClientAction, Watching};
use super::report::Mark;
use super::servers::{self, connected_at, ensemble, exists};
use super::steps::{Step, execute};
use crate::driver::readable::{self, internal_call};

/// Time for a response to reach the client, and for a write to reach all servers.
const SETTLE: Step = Step::Wait(200 * MILLISECOND_NS);
/// How long a server stays isolated. This is longer than its request timeout.
const OUTAGE: Step = Step::Wait(10 * SECOND_NS);
/// How long a client stays isolated after its lease or session has expired.
const OVERTIME: Step = Step::Wait(2 * SECOND_NS);

/// A client action that may be a scene's trigger.
#[derive(Clone, Copy)]
pub(super) struct Cue<'a> {
    pub(super) trigger: &'a ClientAction,
    /// The key prefix that the scene is aimed at. The trigger concerns a key with this prefix.
    pub(super) prefix: &'a [u8],
    pub(super) world: &'a World,
}

impl Cue<'_> {
    /// Returns the etcd server that received the trigger.
    fn server(self) -> Node {
        self.trigger.node.unwrap_or(Node(1))
    }

    fn holds(self) -> bool {
        self.trigger.kind == ActionKind::Write && self.trigger.is_held
    }

    /// Requires that the key still exists. A lock that the client has already released cannot be lost.
    fn still_held(self) -> Step {
        still_exists(self.trigger.key.clone())
    }

    /// Requires that a watch that was the trigger is still open.
    fn still_watched(self) -> Step {
        let trigger = self.trigger.clone();
        Step::Require(Box::new(move |_, holdings| {
            let is_same = |one: &ClientAction| {
                (&one.key, &one.end, one.node) == (&trigger.key, &trigger.end, trigger.node)
            };
            trigger.kind != ActionKind::Watch || holdings.watches().any(is_same)
        }))
    }

    fn until_gone(self) -> Step {
        let key = self.trigger.key.clone();
        Step::Until(Box::new(move |world| exists(world, &key) == Some(false)))
    }

    /// Returns the steps for the first existing key that the client reads or watches, within the prefix.
    fn with_key(self, steps: impl FnOnce(&[u8]) -> Vec<Step>) -> Option<Vec<Step>> {
        let Cue { trigger, prefix, world } = self;
        let store = servers::store(world)?;
        let range = KeyRange::From(prefix.max(&trigger.key).to_vec().into());
        let first =
            store.index().range(&range, store.revision()).next().map(|(key, _)| key.clone());
        Some(match first.filter(|key| key.starts_with(prefix) && trigger.covers(key)) {
            Some(key) => {
                let start = [Step::Choose(key.to_vec()), SETTLE, self.still_watched()];
                start.into_iter().chain(steps(&key)).collect()
            }
            None => vec![Step::Decline(format!(
                "there is no key at {} yet; this scene changes only existing keys",
                trigger.name()
            ))],
        })
    }
}

fn still_exists(key: Vec<u8>) -> Step {
    Step::Require(Box::new(move |world, _| exists(world, &key) == Some(true)))
}

fn isolate_clients() -> [Step; 2] {
    [execute("isolate client all"), Step::Defer("heal client all".to_owned())]
}

fn isolate(node: Node) -> [Step; 2] {
    [execute(format!("isolate {node}")), Step::Defer("heal isolate".to_owned())]
}

fn bounce(node: Node) -> [Step; 2] {
    [execute(format!("kill {node}")), execute(format!("restart {node}"))]
}

/// Writes a key again with its own value and lease, unless it has been deleted.
fn rewrite(key: &[u8]) -> Step {
    let key = key.to_vec().into();
    let put = PutRequest { key, ignore_value: true, ignore_lease: true, ..PutRequest::default() };
    Step::Execute(Box::new(move |world| {
        let call = internal_call("KV/Put", put.encode_to_vec().into());
        let line = format!("on leader {}", readable::command(call, world.spec().context()));
        (exists(world, &put.key) != Some(false)).then_some(line)
    }))
}

/// Simulates a paused client by isolating it. The servers cannot tell the difference.
pub(super) fn silent_holder(cue: Cue<'_>) -> Option<Vec<Step>> {
    cue.holds().then(|| lose_hold(cue, isolate_clients().into()))
}

/// Puts the client on the minority side of a partition, with a server that still responds.
pub(super) fn lease_partition(cue: Cue<'_>) -> Option<Vec<Step>> {
    cue.holds().then(|| {
        let mut cut = Vec::from(isolate(cue.server()));
        let all = cue.world.machines().iter().map(sim::machine::Machine::node);
        let others = all.filter(|node| *node != cue.server());
        cut.extend(others.map(|other| execute(format!("isolate client all from {other}"))));
        cut.push(Step::Defer("heal client all".to_owned()));
        lose_hold(cue, cut)
    })
}

fn lose_hold(cue: Cue<'_>, cut: Vec<Step>) -> Vec<Step> {
    let after = [SETTLE, cue.still_held(), cue.until_gone(), Step::Mark, OVERTIME, Step::Repair];
    [SETTLE].into_iter().chain(cut).chain(after).collect()
}

pub(super) fn compacted_watch(cue: Cue<'_>) -> Option<Vec<Step>> {
    (cue.trigger.kind == ActionKind::Watch).then_some(cue)?.with_key(|key| {
        let compact = |world: &World| Some(format!("compact {}", Mark::of(world).revision));
        let mut steps = Vec::from(isolate_clients());
        steps.push(still_exists(key.to_vec()));
        steps.extend(bounce(cue.server()));
        // The compaction must be later than the revision from which the client resumes.
        steps.extend([key; 3].map(rewrite));
        steps.extend([Step::Execute(Box::new(compact)), SETTLE, Step::Mark, Step::Repair]);
        steps
    })
}

pub(super) fn lost_answer(cue: Cue<'_>) -> Option<Vec<Step>> {
    // A key that is held since an earlier write has no revision here, and no response that could be lost.
    let is_cue = cue.trigger.kind == ActionKind::Write && cue.trigger.revision > 0;
    is_cue.then(|| lose_answer_at(cue.server()))
}

fn lose_answer_at(node: Node) -> Vec<Step> {
    [Step::DropResponse, Step::Mark].into_iter().chain(bounce(node)).collect()
}

pub(super) fn double_create(Cue { trigger, world, .. }: Cue<'_>) -> Option<Vec<Step>> {
    let is_cue = trigger.kind == ActionKind::Write && trigger.is_sequential;
    is_cue.then(|| writer_at(world, Zxid(trigger.revision)))?.map(lose_answer_at)
}

/// Returns the ZooKeeper server connected to the client that issued a recent transaction.
fn writer_at(world: &World, zxid: Zxid) -> Option<Node> {
    if !world.has_connections() {
        return Some(Node(1));
    }
    let logged = ensemble(world).find_map(|(_, view)| view.peer()?.transaction(zxid))?;
    connected_at(world, logged.header.session)
}

pub(super) fn silent_watch(cue: Cue<'_>) -> Option<Vec<Step>> {
    let is_cue = cue.trigger.kind == ActionKind::Watch && !cue.trigger.ignores_puts;
    is_cue.then(|| change_behind_cut(cue))?
}

pub(super) fn stale_read(cue: Cue<'_>) -> Option<Vec<Step>> {
    (cue.trigger.kind == ActionKind::Read).then(|| change_behind_cut(cue))?
}

fn change_behind_cut(cue: Cue<'_>) -> Option<Vec<Step>> {
    let node = cue.server();
    let other_leads = move |world: &World| world.leader().is_some_and(|leader| leader != node);
    cue.with_key(|key| {
        let mut steps = Vec::from(isolate(node));
        steps.extend([
            Step::Until(Box::new(other_leads)),
            still_exists(key.to_vec()),
            rewrite(key),
        ]);
        steps.extend([last_put(key.to_vec()), OUTAGE, Step::Repair]);
        steps
    })
}

/// Marks the revision of the key's last change.
fn last_put(key: Vec<u8>) -> Step {
    Step::MarkChange(Box::new(move |world| {
        let store = servers::store(world)?;
        Some(store.index().get(&key, store.revision())?.modified.main)
    }))
}

/// The backup is the disk of a server that was stopped. The cluster is rebuilt from it, at the same addresses.
pub(super) fn restored_backup(cue: Cue<'_>) -> Option<Vec<Step>> {
    let Cue { trigger, world, .. } = cue;
    if trigger.kind != ActionKind::Write || trigger.revision == 0 {
        return None;
    }
    // The scene writes this key again, so that there are revisions to lose.
    world.machine(cue.server()).server()?.value(&trigger.key)?;
    let is_spare = |node: &Node| {
        *node != cue.server() && Some(*node) != world.leader() && world.is_running(*node)
    };
    let backup = servers::voters(world).find(is_spare)?;
    let members = servers::members(world).into_iter().map(|(node, _)| node);
    let others: Vec<Node> = members.filter(|node| *node != backup).collect();
    let mut steps = vec![SETTLE, cue.still_held(), execute(format!("stop {backup}"))];
    steps.extend([&trigger.key[..]; 5].map(rewrite));
    steps.push(Step::Wait(5 * SECOND_NS));
    steps.extend(isolate_clients());
    steps.extend(others.iter().map(|node| execute(format!("wipe {node}"))));
    steps.push(execute(format!("restart {backup} force-new-cluster")));
    for node in others {
        steps.extend([execute(format!("member add {node}")), execute(format!("restart {node}"))]);
    }
    steps.extend([Step::Mark, Step::Repair]);
    Some(steps)
}

/// Kills the client's server, and restarts it after the session has moved or expired.
pub(super) fn moved_session(cue: Cue<'_>) -> Option<Vec<Step>> {
    let path = String::from_utf8(cue.trigger.key.clone()).ok().filter(|_| cue.holds())?;
    let owner =
        |(_, view): (_, View<'_>)| Some(view.database()?.tree.node(&path)?.stat.ephemeral_owner);
    let session = ensemble(cue.world).find_map(owner)?;
    let node = connected_at(cue.world, session)?;
    let is_over = move |world: &World| {
        let has_moved = connected_at(world, session).is_some_and(|other| other != node);
        has_moved || exists(world, path.as_bytes()) == Some(false)
    };
    Some(vec![
        SETTLE,
        cue.still_held(),
        Step::Mark,
        execute(format!("kill {node}")),
        Step::Until(Box::new(is_over)),
        OVERTIME,
        execute(format!("restart {node}")),
    ])
}

/// Asks the user to restart the client, because the scene cannot do that.
pub(super) fn early_restart(cue: Cue<'_>) -> Option<Vec<Step>> {
    let ask = Step::Print("kill your client with `kill -9` and restart it immediately");
    cue.holds().then(|| vec![SETTLE, cue.still_held(), ask, cue.until_gone(), Step::Mark])
}

/// Changes the node three times before the client can react, and a fourth time after a pause.
pub(super) fn single_watch(Cue { trigger, world, .. }: Cue<'_>) -> Option<Vec<Step>> {
    let path = String::from_utf8(trigger.key.clone())
        .ok()
        .filter(|path| !path.starts_with("/zookeeper"))?;
    let (watching, last_change) = (trigger.watching?, last_change(path.clone(), trigger.watching?));
    let change = match watching {
        Watching::Persistent => {
            return Some(vec![Step::Decline(format!(
                "the watch on {} is persistent; this scene applies only to one-time watches",
                trigger.name()
            ))]);
        }
        Watching::Data => {
            let data = world.machine(world.leader()?).server()?.value(&trigger.key)?;
            let data =
                String::from_utf8(data).ok().filter(|data| !data.contains(char::is_control))?;
            Ask::Set { path, data, version: -1, stat: false, creates: false }
        }
        // One transaction creates and deletes a child. That fires the watch, but no read can return the child.
        Watching::Children => {
            let path = format!("{}/quorarium", path.trim_end_matches('/'));
            let create = Ask::Create(Create { path: path.clone(), ..Create::default() });
            Ask::Multi(vec![create, Ask::Delete { path, version: -1 }])
        }
    };
    let change = change.to_string();
    let mut steps = vec![SETTLE];
    steps.extend(isolate_clients());
    steps.extend([&change; 3].map(execute));
    steps.extend([Step::Repair, OVERTIME, execute(change), last_change]);
    Some(steps)
}

/// Marks the zxid of the node's last change. The cluster's last zxid may be later than a read that shows the change.
fn last_change(path: String, watching: Watching) -> Step {
    Step::MarkChange(Box::new(move |world| {
        let stats =
            ensemble(world).filter_map(|(_, view)| Some(view.database()?.tree.node(&path)?.stat));
        stats.map(|stat| if watching == Watching::Data { stat.mzxid.0 } else { stat.pzxid.0 }).max()
    }))
}

/// Restarts the leader as a rolling update does. An etcd leader finishes its open requests and transfers its
/// leadership before it exits.
pub(super) fn leader_change(world: &World, for_ns: u64) -> Option<Vec<Step>> {
    let is_able = |node: Node| world.is_running(node) && world.reaches_majority(node);
    let leader = world.leader().filter(|leader| is_able(*leader))?;
    servers::voters(world).find(|node| *node != leader && is_able(*node))?;
    let boots = world.machine(leader).boots();
    let has_exited = move |world: &World| {
        let machine = world.machine(leader);
        !machine.is_up() || machine.boots() > boots
    };
    let drain = servers::etcd(world, leader).map(|_| [Step::Drain(Some(leader)), SETTLE]);
    let restart = [
        execute(format!("stop {leader}")),
        Step::Until(Box::new(has_exited)),
        Step::Drain(None),
        Step::Wait(for_ns),
        execute(format!("restart {leader}")),
        SETTLE,
    ];
    Some(drain.into_iter().flatten().chain(restart).collect())
}

/// Pauses all servers. The stall then reaches the client wherever it is connected, and like a defragmentation, it causes
/// no election in etcd.
pub(super) fn stall(world: &World, for_ns: u64) -> Option<Vec<Step>> {
    let steps = || vec![execute("pause all"), Step::Wait(for_ns), execute("resume all"), SETTLE];
    world.up().any(|node| world.is_running(node)).then(steps)
}

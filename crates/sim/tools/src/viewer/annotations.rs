//! Builds what the cluster picture draws on and beside the servers: values, clients and votes.

use files::report::excerpt;
use sim::activity::{Activity, Campaign, Requests};
use sim::base::{ClientId, MILLISECOND_NS, Node, Role};
use sim::client::Watcher;
use sim::engine::Ended;
use sim::machine::Machine;
use sim::scenario::{Action, Statement};
use sim::trails::Followed;
use sim::view::{
    Annotations, Client, ClientName, ClientView, Label, NodeView, Palette, Reply, Tally, Value,
};
use sim::world::World;

use super::engine::Views;
use crate::viewer::readers::is_filler;

const CLIENTS_SHOWN: usize = 4;
/// A workload with at most this many requests is drawn like a client that someone types for.
const FEW_REQUESTS: u64 = 3;
/// After this many requests to one server in a row, a workload is drawn next to it.
const SETTLED_REQUESTS: u64 = 12;
/// Each frame reads this many lines of the run. The values of later lines have their usual colors.
const COLORED_LINES_MAX: usize = 200;
/// A workload that has had no reply for this long is waiting.
const STALLED_NS: u64 = 250 * MILLISECOND_NS;

/// `named` is the key that a story's step waits for. A story or a challenge `is_guided`.
pub(super) fn annotations(
    world: &World,
    nodes: &[NodeView],
    writes: &[Followed],
    named: Option<&str>,
    is_guided: bool,
) -> Annotations {
    let activity = world.activity.as_deref();
    let key = named.map(Vec::from).or_else(|| followed_key(world, writes, is_guided));
    let palette = palette(world);
    let value = |key: &[u8], machine: &Machine| {
        Some(colored(Label::value(&machine.server()?.value(key)?), &palette))
    };
    let is_armed = |machine: &&Machine| {
        machine.is_up() && (machine.is_armed() || machine.disk.is_counting_down())
    };
    let skips_syncs = !world.skipped_syncs().is_empty()
        || world.spec().engine.flags().skips_sync(disk::Purpose::Log);
    Annotations {
        key: key.as_deref().map(excerpt),
        values: key
            .iter()
            .flat_map(|key| world.machines().iter().map(|machine| value(key, machine)))
            .collect(),
        remarks: Vec::new(),
        lossy: world
            .leader()
            .into_iter()
            .flat_map(|from| world.up().map(move |to| (from, to)))
            .filter(|(from, to)| world.network().loses_appends(*from, *to))
            .collect(),
        clients: activity.map_or_default(|activity| clients(world, activity, &palette, is_guided)),
        tallies: activity.map_or_default(|activity| tallies(world, activity, nodes, is_guided)),
        flights: if world.narration().is_some() {
            super::diagram::flights(world)
        } else {
            Vec::new()
        },
        armed: world.machines().iter().filter(is_armed).map(Machine::node).collect(),
        unsynced: world
            .up()
            .filter(|node| skips_syncs || world.disk(*node).faults().lying_syncs > 0)
            .collect(),
        removed: nodes
            .iter()
            .filter(|one| one.boots > 0 && world.is_outside(one.node))
            .map(|one| one.node)
            .collect(),
        palette,
    }
}

/// Gives the values of a run's commands their colors.
pub(super) fn palette(world: &World) -> Palette {
    let mut palette = Palette::default();
    for line in world.recorded_lines().iter().take(COLORED_LINES_MAX) {
        if let Statement::At(_, Action::Client(request)) = &line.statement {
            palette.add(request.command.label());
        }
    }
    palette
}

/// Chooses the key whose values the servers show. In a cluster at rest it depends only on the stored data, so a reload
/// keeps it. Under load, the newest stored key would change with every frame.
fn followed_key(world: &World, writes: &[Followed], is_guided: bool) -> Option<Vec<u8>> {
    let is_writing = writes
        .last()
        .is_some_and(|write| write.view.outcome.is_none() && write.command.key().is_some());
    let is_at_rest = !is_guided && !is_writing && world.clients().workloads().next().is_none();
    let requested = requested_key(world, writes).map(Vec::from);
    let is_preparing = requested.as_deref().is_some_and(is_filler);
    (is_at_rest || is_preparing).then(|| stored_key(world)).flatten().or(requested)
}

/// Returns the key that changed last on the server that has applied the most.
fn stored_key(world: &World) -> Option<Vec<u8>> {
    let servers = world.machines().iter().filter_map(Machine::server);
    servers
        .max_by_key(|server| server.status().applied)
        .and_then(Views::of(world.spec()).storage.newest_key)
}

/// Returns the key of the last followed write, or else of a client that uses only one key.
fn requested_key<'a>(world: &'a World, writes: &'a [Followed]) -> Option<&'a str> {
    writes.iter().rev().find_map(|write| write.command.key()).or_else(|| {
        let mut clients = world.activity.as_ref()?.clients.iter().rev();
        clients.find_map(|one| one.command.key().filter(|_| one.has_one_key))
    })
}

fn colored(text: String, palette: &Palette) -> Value {
    Value { color: Some(palette.of_value(&text)), text }
}

/// Returns what a client knows about a request that has ended.
pub(super) fn reply(ended: &Ended, palette: &Palette) -> Reply {
    let reply = ended.response().into_reply();
    let Reply::Read(Some(value)) = reply else { return reply };
    // An empty value has no picture.
    if value.text.is_empty() {
        return Reply::Ok;
    }
    Reply::Read(Some(colored(value.text, palette)))
}

/// Whether a workload has run since a client's finished request.
fn is_outdated(requests: &Requests, activity: &Activity) -> bool {
    let is_later = |other: &Requests| {
        other.request > requests.request
            && other.count > FEW_REQUESTS
            && matches!(other.client, Client::Load(_))
    };
    requests.has_ended() && activity.clients.iter().any(is_later)
}

fn clients(
    world: &World,
    activity: &Activity,
    palette: &Palette,
    is_guided: bool,
) -> Vec<ClientView> {
    let is_shown = |one: &&Requests| match one.client {
        Client::Load(load) if one.count > FEW_REQUESTS => {
            world.clients().workloads().any(|own| own.client == load)
        }
        Client::External(number) => world.clients().external().any(|(own, ..)| own == number),
        Client::Console => {
            is_guided || world.clients().workloads().next().is_some() || !is_outdated(one, activity)
        }
        Client::Named(name) => {
            is_guided || session(world, Some(name)).is_some_and(|it| it.ended.is_none())
        }
        Client::Load(_) | Client::Watcher(_) => true,
    };
    let has_left = |one: &Requests| !is_guided && one.command.verb() == "close" && one.has_ended();
    let mut shown: Vec<&Requests> =
        activity.clients.iter().rev().filter(|one| is_shown(one) && !has_left(one)).collect();
    // Busy workloads would take turns at the end of the list.
    ordered::sort_by_key(&mut shown, |one| match one.client {
        Client::External(_) => Client::External(0),
        Client::Named(_) => Client::Console,
        client @ (Client::Console | Client::Load(_) | Client::Watcher(_)) => client,
    });
    shown.truncate(CLIENTS_SHOWN);
    let mut views: Vec<ClientView> =
        shown.into_iter().map(|one| client(world, one, palette)).collect();
    for view in world
        .clients()
        .watchers()
        .filter(|_| is_guided)
        .filter_map(|one| silent_client(world, one).or_else(|| watcher(one)))
    {
        if views.len() < CLIENTS_SHOWN && views.iter().all(|known| known.client != view.client) {
            views.push(view);
        }
    }
    ordered::sort_by_key(&mut views, |view| view.client);
    views
}

/// Returns the latest session of a named client, or of the console.
fn session(world: &World, name: Option<ClientName>) -> Option<&Watcher> {
    let mut own = world.clients().watchers().filter(|one| one.client == ClientId::CONSOLE);
    own.rfind(|one| one.session().is_some() && one.client_name().map(ClientName::new) == name)
}

/// Describes a named client by its session alone, for one that has sent no request yet.
fn silent_client(world: &World, session: &Watcher) -> Option<ClientView> {
    Some(ClientView {
        client: Client::Named(ClientName::new(session.client_name()?)),
        node: Some(session.node),
        label: Label::Other("connect".to_owned()),
        requests: 1,
        reply: if world.is_connected(session) { Reply::Ok } else { Reply::Waiting },
        is_disconnected: false,
        is_past: false,
    })
}

/// Describes an etcd watch that a scenario has started.
fn watcher(watch: &Watcher) -> Option<ClientView> {
    // A card has room for the first revision, or else for the key.
    let typed = watch.typed();
    let start = typed.find("--rev ").unwrap_or(0);
    let label = typed[start..].split(' ').take(2).collect::<Vec<_>>().join(" ");
    (watch.session().is_none() && watch.client == ClientId::CONSOLE).then(|| ClientView {
        client: Client::Watcher(watch.watcher),
        node: Some(watch.node),
        label: Label::Other(label),
        requests: 1,
        reply: if watch.ended.is_some() {
            Reply::Canceled
        } else {
            Reply::Needs(watch.next_revision())
        },
        is_disconnected: watch.stream.is_none(),
        is_past: false,
    })
}

fn client(world: &World, requests: &Requests, palette: &Palette) -> ClientView {
    let is_busy = matches!(requests.client, Client::Load(_)) && requests.count > FEW_REQUESTS;
    let is_current = |ended: &&Ended| {
        ended.operation.request == requests.request
            || is_busy && ended.at_ns + STALLED_NS > world.now_ns()
    };
    let own = match requests.client {
        Client::Named(name) => session(world, Some(name)),
        Client::Console if world.narration().is_some() => session(world, None),
        Client::Console | Client::Load(_) | Client::External(_) | Client::Watcher(_) => None,
    };
    let is_disconnected = own.is_some_and(|it| !world.is_connected(it));
    let ended = requests.ended.as_deref().filter(is_current);
    let reply = match ended.map(|ended| reply(ended, palette)) {
        _ if own.is_some_and(Watcher::has_vanished) => Reply::Dead,
        Some(_) if requests.is_lost => Reply::Lost,
        Some(Reply::Ok) if is_disconnected => Reply::Disconnected,
        Some(Reply::Read(_)) if is_busy => Reply::Ok,
        reply => reply.unwrap_or(Reply::Waiting),
    };
    let is_settled = !is_busy || requests.at_node >= requests.count.min(SETTLED_REQUESTS);
    ClientView {
        client: requests.client,
        node: is_settled
            .then_some(own.filter(|_| !is_disconnected).map_or(requests.node, |it| it.node)),
        label: requests.command.label(),
        requests: if is_busy { requests.count } else { 1 },
        is_disconnected: is_disconnected && reply != Reply::Waiting,
        is_past: requests.is_past,
        reply,
    }
}

fn tallies(world: &World, activity: &Activity, nodes: &[NodeView], is_guided: bool) -> Vec<Tally> {
    let voters = super::voters(world);
    let tally = |(candidate, campaign): (&Node, &Campaign)| {
        let node = &nodes[candidate.index()];
        let is_new_try =
            node.phase.is_none() && node.role == Role::Candidate && node.term > campaign.term;
        let arrived = if is_new_try { &campaign.votes[..1] } else { &campaign.votes[..] };
        let counted = arrived.iter().filter(|(voter, _)| voters.contains(voter));
        let cast = |is_granted| counted.clone().filter(move |(_, vote)| *vote == is_granted);
        let silent = voters.iter().filter(|voter| arrived.iter().all(|(own, _)| own != *voter));
        let heard = cast(true).chain(cast(false)).map(|(voter, vote)| (*voter, Some(*vote)));
        let all = heard.chain(silent.map(|voter| (*voter, None))).collect();
        Tally { candidate: *candidate, is_pre_vote: campaign.is_pre_vote, votes: all }
    };
    // An ensemble member is no longer a candidate once it votes for another.
    let is_standing = |(candidate, _): &(&Node, &Campaign)| {
        let node = &nodes[candidate.index()];
        voters.len() > 1
            && (node.phase.is_none() || node.role == Role::Leader || node.vote == Some(**candidate))
    };
    // Votes that stay beside a leader look like acknowledgments of its entries.
    let is_shown = |one: &Campaign| {
        let is_told = one.won_ns.is_some_and(|won_ns| world.has_told_since(won_ns));
        let is_challenge = is_guided && world.narration().is_none();
        is_challenge || !one.is_over(world.now_ns()) && !is_told
    };
    let shown = activity.campaigns.iter().filter(|(_, one)| is_shown(one));
    shown.filter(is_standing).map(tally).collect()
}

//! Builds what the cluster picture draws on and beside the servers: values, clients and votes.

use files::report::excerpt;

use crate::activity::{Activity, Campaign, Requests};
use crate::base::{MILLISECOND_NS, Node, Outcome, Role};
use crate::engine::Ended;
use crate::engine::storage::Followed;
use crate::machine::Machine;
use crate::view::{Annotations, Client, ClientView, Color, Label, NodeView, Reply, Tally, Value};
use crate::world::World;

const CLIENTS_SHOWN: usize = 4;
/// A workload with at most this many requests is drawn like a client that someone types for.
const FEW_REQUESTS: u64 = 3;
/// After this many requests to one server in a row, a workload is drawn next to it.
const SETTLED_REQUESTS: u64 = 12;
/// A workload that has had no reply for this long is waiting.
const STALLED_NS: u64 = 250 * MILLISECOND_NS;

/// `named` is the key that a story's step waits for.
pub(super) fn annotations(
    world: &World,
    nodes: &[NodeView],
    writes: &[Followed],
    named: Option<&str>,
) -> Annotations {
    let activity = world.activity.as_deref();
    let of_load = || {
        let mut clients = activity.into_iter().flat_map(|activity| &activity.clients).rev();
        clients.find_map(|one| one.command.key().filter(|_| one.has_one_key))
    };
    let key = named
        .or_else(|| writes.iter().rev().find_map(|write| write.command.key()))
        .or_else(of_load);
    let value = |key: &str, machine: &Machine| {
        let text = Label::value(&machine.server()?.value(key.as_bytes())?);
        Some(colored(Some(key), text, writes))
    };
    Annotations {
        key: key.map(|key| excerpt(key.as_bytes())),
        values: key
            .iter()
            .flat_map(|key| world.machines().iter().map(|machine| value(key, machine)))
            .collect(),
        remarks: Vec::new(),
        clients: activity.map(|activity| clients(world, activity, writes)).unwrap_or_default(),
        tallies: activity.map(|activity| tallies(world, activity, nodes)).unwrap_or_default(),
    }
}

/// Gives a value the color of the last followed write that set it, preferring one that was acknowledged.
fn colored(key: Option<&str>, text: String, writes: &[Followed]) -> Value {
    let sets_it = |write: &&Followed| {
        write.command.key() == key
            && matches!(&write.view.label, Label::Put { value, .. } if *value == text)
    };
    let setters = || writes.iter().filter(sets_it);
    let setter = setters()
        .rfind(|write| write.view.outcome == Some(Outcome::Acknowledged))
        .or_else(|| setters().next_back());
    let color = setter.map(|write| write.view.color).or_else(|| Color::named(&text));
    Value { text, color }
}

/// Returns what a client knows about a request that has ended.
pub(super) fn reply(ended: &Ended, writes: &[Followed]) -> Reply {
    let reply = ended.answer.body.reply(ended.outcome);
    let Reply::Read(Some(value)) = reply else { return reply };
    // `--keys-only` returns no value.
    if value.text.is_empty() {
        return Reply::Ok;
    }
    Reply::Read(Some(colored(ended.operation.command.key(), value.text, writes)))
}

fn clients(world: &World, activity: &Activity, writes: &[Followed]) -> Vec<ClientView> {
    let is_shown = |one: &&Requests| match one.client {
        Client::Load(load) if one.count > FEW_REQUESTS => {
            world.clients().workloads().any(|own| own.client == load)
        }
        Client::External(number) => world.clients().external().any(|(own, ..)| own == number),
        Client::Console | Client::Load(_) => true,
    };
    let mut shown: Vec<&Requests> = activity.clients.iter().rev().filter(is_shown).collect();
    // Busy workloads would take turns at the end of the list.
    ordered::sort_by_key(&mut shown, |one| match one.client {
        Client::External(_) => Client::External(0),
        client @ (Client::Console | Client::Load(_)) => client,
    });
    shown.truncate(CLIENTS_SHOWN);
    ordered::sort_by_key(&mut shown, |one| one.client);
    shown.into_iter().map(|one| client(world, one, writes)).collect()
}

fn client(world: &World, requests: &Requests, writes: &[Followed]) -> ClientView {
    let is_busy = matches!(requests.client, Client::Load(_)) && requests.count > FEW_REQUESTS;
    let is_current = |ended: &&Ended| {
        ended.operation.request == requests.request
            || is_busy && ended.at_ns + STALLED_NS > world.now_ns()
    };
    let reply = match requests.ended.as_deref().filter(is_current).map(|ended| reply(ended, writes))
    {
        Some(_) if requests.is_lost => Reply::Lost,
        Some(Reply::Read(_)) if is_busy => Reply::Ok,
        reply => reply.unwrap_or(Reply::Waiting),
    };
    let is_settled = !is_busy || requests.at_node >= requests.count.min(SETTLED_REQUESTS);
    ClientView {
        client: requests.client,
        name: requests
            .command
            .session()
            .and_then(|session| session.client_name().map(str::to_owned)),
        node: is_settled.then_some(requests.node),
        label: requests.command.label(),
        requests: if is_busy { requests.count } else { 1 },
        reply,
    }
}

fn tallies(world: &World, activity: &Activity, nodes: &[NodeView]) -> Vec<Tally> {
    let voters = super::voters(world);
    let tally = |(candidate, campaign): (&Node, &Campaign)| {
        let counted = campaign.votes.iter().filter(|(voter, _)| voters.contains(voter));
        let cast = |is_granted| counted.clone().filter(move |(_, vote)| *vote == is_granted);
        let silent =
            voters.iter().filter(|voter| campaign.votes.iter().all(|(own, _)| own != *voter));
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
    activity.campaigns.iter().filter(is_standing).map(tally).collect()
}

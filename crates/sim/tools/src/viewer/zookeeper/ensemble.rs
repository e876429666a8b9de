//! Builds the ensemble tables: each server's progress, the leader's outstanding proposals, and the configuration. The
//! [election](super::votes) and the [logs](super::tails) have their own modules.

use ::zookeeper::Zxid;
use ::zookeeper::server::quorum::{
    LearnerView, Members, PeerState, PeerView, ServerId, SyncKind, SyncReason, Synchronization,
    Vote, ZabState,
};
use files::report::excerpt;
use phrase::{Phrase, text};
use sim::base::{Node, Tone};
use sim::engine::zookeeper::quorum::{name_of, names, transactions_of};
use sim::machine::Machine;
use sim::view::{Remark, Sheet, SheetKind};

use super::{Cache, tails, votes};
use crate::viewer::engine::ClusterState;

/// The number of outstanding proposals shown, oldest first.
const PROPOSALS_SHOWN: usize = 5;

/// A cell of a table.
pub(super) type Cell = (Tone, Phrase);

/// Fills all tables. Sentences about one server are about the selected one.
pub(super) fn sheets(
    cache: &mut Cache,
    cluster: &ClusterState<'_>,
    selected: &Machine,
) -> Vec<Sheet> {
    let leader = leader(cluster);
    let mut sheets = vec![
        phases(cluster, selected),
        tails::sheet(cache, cluster),
        votes::sheet(cluster, leader),
    ];
    sheets.extend([learners(leader), proposals(leader)]);
    let own = peer(selected).map(|peer| (selected.node(), peer));
    sheets.extend(own.or(leader).map(configuration));
    sheets
}

/// Returns what a server knows as a member of its ensemble, if it runs.
pub(super) fn peer(machine: &Machine) -> Option<PeerView<'_>> {
    machine.server()?.zookeeper().server().view().peer()
}

/// Finds the leader with the latest epoch, whether it serves yet or not.
pub(super) fn leader<'a>(cluster: &ClusterState<'a>) -> Option<(Node, PeerView<'a>)> {
    let peers = cluster.machines.iter().filter_map(|one| Some((one.node(), peer(one)?)));
    peers
        .filter(|(_, peer)| peer.state() == PeerState::Leading)
        .max_by_key(|(_, peer)| peer.accepted_epoch())
}

pub(super) fn table(
    kind: SheetKind,
    rows: Vec<Vec<Cell>>,
    remarks: Vec<(Remark, Vec<Phrase>)>,
) -> Sheet {
    Sheet { kind, rows, remarks, zxids: Vec::new() }
}

pub(super) fn plain(text: &impl ToString) -> Cell {
    (Tone::Plain, value(text))
}

/// A name or a number, which is the same in every language.
pub(super) fn value(text: &impl ToString) -> Phrase {
    text.to_string().into()
}

pub(super) fn id(node: Node) -> ServerId {
    node.0.into()
}

fn phases(cluster: &ClusterState<'_>, selected: &Machine) -> Sheet {
    let row = |machine: &Machine| {
        let Some(peer) = peer(machine) else {
            let mut row = vec![(Tone::Broken, machine.node().to_string().into())];
            row.resize(1 + PHASES.len(), Cell::default());
            return row;
        };
        let cells = PHASES.into_iter().map(|phase| phase_cell(cluster, machine, peer, phase));
        [plain(&machine.node())].into_iter().chain(cells).collect()
    };
    let remarks = peer(selected).map(|peer| remarks_on(cluster, selected.node(), peer));
    table(
        SheetKind::Phases,
        cluster.machines.iter().map(row).collect(),
        remarks.unwrap_or_default(),
    )
}

const PHASES: [ZabState; 4] =
    [ZabState::Election, ZabState::Discovery, ZabState::Synchronization, ZabState::Broadcast];

fn phase_cell(
    cluster: &ClusterState<'_>,
    machine: &Machine,
    peer: PeerView<'_>,
    phase: ZabState,
) -> Cell {
    let now = peer.zab_state();
    if phase > now {
        return Cell::default();
    }
    let is_open = phase == now && now != ZabState::Broadcast;
    let text = match phase {
        ZabState::Election if peer.vote().leader == Vote::NOBODY => "–".to_owned(),
        ZabState::Election => name_of(peer.vote().leader),
        ZabState::Discovery if is_open && peer.accepted_epoch() == peer.current_epoch() => {
            format!("{} → …", peer.accepted_epoch())
        }
        ZabState::Discovery => peer.accepted_epoch().to_string(),
        ZabState::Synchronization if peer.state() == PeerState::Leading => "NEWLEADER".to_owned(),
        // Until the synchronization ends, only the leader knows its mode.
        ZabState::Synchronization if is_open => {
            let own =
                learners_with(cluster, peer).into_iter().find(|one| one.id == id(machine.node()));
            own.and_then(|one| one.sync).map_or("…", SyncKind::name).to_owned()
        }
        ZabState::Synchronization => peer.last_sync().map_or("", SyncKind::name).to_owned(),
        ZabState::Broadcast => format!("{:#x}", machine.last_status().applied),
    };
    (if is_open { Tone::Undecided } else { Tone::Agreed }, text.into())
}

/// Explains what a server is waiting for, and why its sync mode was chosen. For a leader, explains its learners' sync
/// modes.
fn remarks_on(
    cluster: &ClusterState<'_>,
    node: Node,
    peer: PeerView<'_>,
) -> Vec<(Remark, Vec<Phrase>)> {
    let name = value(&node);
    let mut remarks = match peer.zab_state() {
        ZabState::Election if peer.members().is_observer(id(node)) => {
            vec![(Remark::Listens, vec![name])]
        }
        ZabState::Election => counted_votes(name, peer).into_iter().collect(),
        ZabState::Discovery => {
            let epochs = [peer.accepted_epoch(), peer.current_epoch()].map(|one| value(&one));
            vec![(Remark::Discovers, [name].into_iter().chain(epochs).collect())]
        }
        ZabState::Synchronization if peer.state() == PeerState::Leading => {
            vec![(Remark::Synchronizes, vec![name])]
        }
        ZabState::Synchronization | ZabState::Broadcast => Vec::new(),
    };
    for learner in learners_with(cluster, peer) {
        let Some(how) = learner.synchronization else { continue };
        let is_notable = peer.state() == PeerState::Leading && how.reason != SyncReason::Equal;
        if learner.id == id(node) || is_notable {
            remarks.push(why(learner.id, how));
        }
    }
    remarks
}

/// Returns the learners of a server's own leader.
fn learners_with(cluster: &ClusterState<'_>, own: PeerView<'_>) -> Vec<LearnerView> {
    let leads = |machine: &&Machine| Some(id(machine.node())) == own.leader();
    let leader = cluster.machines.iter().find(leads).and_then(peer);
    leader.map_or_default(PeerView::learners)
}

fn counted_votes(name: Phrase, peer: PeerView<'_>) -> Option<(Remark, Vec<Phrase>)> {
    let own = peer.vote();
    let equal: Vec<_> = peer.votes().into_iter().filter(|(_, vote)| *vote == own).collect();
    let from = names(equal.iter().map(|(id, _)| *id));
    let values = vec![name, value(&peer.round()), name_of(own.leader).into(), from];
    (!equal.is_empty() && own.leader != Vote::NOBODY).then_some((Remark::Votes, values))
}

fn why(learner: ServerId, how: Synchronization) -> (Remark, Vec<Phrase>) {
    let remark = match how.reason {
        SyncReason::Equal => Remark::DiffOfNothing,
        SyncReason::InMemory | SyncReason::OnDisk if how.transactions == 0 => Remark::DiffOfNothing,
        SyncReason::InMemory => Remark::DiffFromMemory,
        SyncReason::OnDisk => Remark::DiffFromDisk,
        SyncReason::Uncommitted => Remark::Trunc,
        SyncReason::OtherEpoch => Remark::SnapAcrossEpochs,
        SyncReason::LogTooLarge => Remark::SnapIsSmaller,
        SyncReason::NotInLog => Remark::SnapOfUnknown,
    };
    let mut values = vec![name_of(learner).into(), value(&how.last)];
    if matches!(remark, Remark::DiffFromMemory | Remark::DiffFromDisk) {
        values.push(transactions_of(how.transactions));
    }
    (remark, values)
}

fn learners(leader: Option<(Node, PeerView<'_>)>) -> Sheet {
    let row = |learner: LearnerView| {
        let is_open = learner.zab_state != ZabState::Broadcast;
        let phase = match learner.zab_state {
            ZabState::Election => text!("phase of ZAB" => "election"),
            ZabState::Discovery => text!("phase of ZAB" => "discovery"),
            ZabState::Synchronization => text!("phase of ZAB" => "synchronization"),
            ZabState::Broadcast => text!("phase of ZAB" => "broadcast"),
        };
        // An observer acknowledges no proposal.
        let has_ack = !learner.is_observer && !is_open;
        vec![
            plain(&name_of(learner.id)),
            (if is_open { Tone::Undecided } else { Tone::Plain }, phase.into()),
            plain(&learner.sync.map_or("", SyncKind::name)),
            if has_ack { plain(&learner.acknowledged) } else { plain(&"–") },
        ]
    };
    let mut all = leader.map_or_default(|(_, peer)| peer.learners());
    ordered::sort_by_key(&mut all, |learner| learner.id);
    let remarks = match leader {
        None => vec![(Remark::NoLeader, Vec::new())],
        Some((node, _)) if all.is_empty() => vec![(Remark::NoLearner, vec![value(&node)])],
        Some(_) => Vec::new(),
    };
    table(SheetKind::Learners, all.into_iter().map(row).collect(), remarks)
}

fn proposals(leader: Option<(Node, PeerView<'_>)>) -> Sheet {
    let kind = SheetKind::Proposals;
    let Some((node, peer)) = leader else {
        return table(kind, Vec::new(), vec![(Remark::NoLeader, Vec::new())]);
    };
    let row = |(zxid, acks): &(Zxid, Vec<ServerId>)| {
        let txn = peer.transaction(*zxid).map(|logged| &logged.txn);
        let does = txn.map(|txn| {
            let path = txn.path().unwrap_or_default();
            format!("{} {}", txn.name(), excerpt(path.as_bytes()))
        });
        let by = if acks.is_empty() { "–".into() } else { names(acks.iter().copied()) };
        vec![plain(zxid), plain(&does.unwrap_or_default()), (Tone::Undecided, by)]
    };
    let all = peer.outstanding();
    let remark = match all.len() {
        0 => (Remark::NoProposal, vec![value(&node)]),
        count => (Remark::Outstanding, vec![value(&node), value(&count)]),
    };
    table(kind, all.iter().take(PROPOSALS_SHOWN).map(row).collect(), vec![remark])
}

fn configuration((node, peer): (Node, PeerView<'_>)) -> Sheet {
    let (members, next) = (peer.members(), peer.next_members());
    let role = |members: &Members, id: ServerId| match members.servers.get(&id) {
        Some(member) if member.is_observer => "observer",
        Some(_) => "participant",
        None => "–",
    };
    let joining = next.into_iter().flat_map(|next| next.servers.keys());
    let ids = members.servers.keys().chain(joining.filter(|id| !members.servers.contains_key(id)));
    let row = |id: &ServerId| {
        let (now, then) = (role(members, *id), role(next.unwrap_or(members), *id));
        let role = if now == then {
            plain(&now)
        } else {
            (Tone::Undecided, format!("{now} → {then}").into())
        };
        vec![plain(&format!("server.{id}")), role]
    };
    let (version, voters) = (format!("{:x}", members.version.0), members.voters().count());
    let quorum = vec![value(&node), version.into(), value(&(voters / 2 + 1)), value(&voters)];
    let mut remarks = vec![(Remark::Quorum, quorum)];
    let changed = next.filter(|next| next.servers != members.servers);
    remarks.extend(
        changed.map(|next| (Remark::Reconfigures, vec![format!("{:x}", next.version.0).into()])),
    );
    table(SheetKind::Configuration, ids.map(row).collect(), remarks)
}

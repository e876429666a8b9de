//! Builds the election table: the votes that elected the leader or, while there is no leader, the votes for the next
//! election.
//!
//! Votes are compared by epoch, then zxid, then ID. For the next election, the table shows each running voter's initial
//! vote. In a partition, only the side with the most voters is compared, since no other side can have a quorum. The
//! result is a forecast: the first quorum decides an election, and a better candidate can miss it.

use ::zookeeper::server::quorum::{PeerView, Vote};
use phrase::Phrase;
use sim::base::{Node, Tone};
use sim::check::zookeeper::Election;
use sim::engine::zookeeper::quorum::{name_of, names};
use sim::view::{Remark, Sheet, SheetKind};

use super::ensemble::{Cell, id, peer, plain, table, value};
use crate::viewer::engine::ClusterState;

/// Fills the table.
pub(super) fn sheet(cluster: &ClusterState<'_>, leader: Option<(Node, PeerView<'_>)>) -> Sheet {
    leader.map_or_else(|| next_election(cluster), |(leader, _)| last_election(cluster, leader))
}

fn last_election(cluster: &ClusterState<'_>, leader: Node) -> Sheet {
    let kind = SheetKind::LastElection;
    let Some(election) = cluster.checks.zookeeper().election_won_by(leader) else {
        return table(kind, Vec::new(), vec![(Remark::Designated, vec![value(&leader)])]);
    };
    let ranked = best_first(election);
    let marked = |vote: &Vote| {
        let mut row = row(vote);
        if *vote == ranked[0] {
            for (tone, _) in &mut row {
                *tone = Tone::Agreed;
            }
        } else {
            row[1 + deciding(election, &ranked[0], vote)].0 = Tone::Broken;
        }
        row
    };
    let remarks = verdict(election, [Remark::WonByEpoch, Remark::WonByZxid, Remark::WonById]);
    table(kind, election.votes.iter().map(marked).collect(), remarks)
}

fn next_election(cluster: &ClusterState<'_>) -> Sheet {
    let peers = || cluster.machines.iter().filter_map(peer);
    let all: Vec<Vote> =
        peers().map(PeerView::own_vote).filter(|vote| vote.leader != Vote::NOBODY).collect();
    let ignores_epochs = peers().any(PeerView::ignores_epochs);
    let election = Election { votes: largest_side(cluster, &all), ignores_epochs };
    let newest = peers().map(PeerView::members).max_by_key(|members| members.version);
    let (voters, compared) =
        (newest.map_or(0, |members| members.voters().count()), &election.votes);
    let mut remarks = Vec::new();
    if compared.len() > voters / 2 {
        remarks = verdict(&election, [Remark::LaterEpoch, Remark::LaterZxid, Remark::HigherId]);
        if compared.len() < all.len() {
            let apart = all.iter().filter(|vote| !compared.contains(vote));
            remarks.push((Remark::CutOff, vec![names(apart.map(|vote| vote.leader))]));
        }
    } else if voters > 0 {
        remarks.push((Remark::NoQuorum, vec![value(&compared.len()), value(&voters)]));
    }
    table(SheetKind::NextElection, all.iter().map(row).collect(), remarks)
}

fn largest_side(cluster: &ClusterState<'_>, all: &[Vote]) -> Vec<Vote> {
    let side = |group: &Vec<Node>| -> Vec<Vote> {
        let is_in = |vote: &&Vote| group.iter().any(|node| id(*node) == vote.leader);
        all.iter().filter(is_in).copied().collect()
    };
    cluster.groups.iter().map(side).max_by_key(Vec::len).unwrap_or_else(|| all.to_vec())
}

/// A vote as the servers of an election compare it.
fn compared(election: &Election, vote: &Vote) -> Vote {
    if election.ignores_epochs { Vote { epoch: 0, ..*vote } } else { *vote }
}

fn best_first(election: &Election) -> Vec<Vote> {
    let mut votes = election.votes.clone();
    ordered::sort_by(&mut votes, |one, other| {
        compared(election, other).cmp(&compared(election, one))
    });
    votes
}

/// Names the field that decides between the two best votes. `by_field` has a remark for epoch, zxid and id.
fn verdict(election: &Election, by_field: [Remark; 3]) -> Vec<(Remark, Vec<Phrase>)> {
    let mut remarks = Vec::new();
    if let [best, second, ..] = &best_first(election)[..] {
        let names = vec![name_of(best.leader).into(), name_of(second.leader).into()];
        remarks.push((by_field[deciding(election, best, second)], names));
    }
    remarks.extend(election.ignores_epochs.then(|| (Remark::IgnoresEpochs, Vec::new())));
    remarks
}

/// Returns the position of the first compared field in which two votes differ.
fn deciding(election: &Election, one: &Vote, other: &Vote) -> usize {
    let (one, other) = (compared(election, one), compared(election, other));
    [one.epoch == other.epoch, one.zxid == other.zxid].into_iter().take_while(|same| *same).count()
}

fn row(vote: &Vote) -> Vec<Cell> {
    vec![plain(&name_of(vote.leader)), plain(&vote.epoch), plain(&vote.zxid), plain(&vote.leader)]
}

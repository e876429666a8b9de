//! Who would win an election now, and why.
//!
//! Each voter that runs is compared by the vote with which it would begin: epoch, then zxid, then id. Where the network is
//! split, the side with most voters is compared, since no other can have a quorum. That is a forecast: a real election is
//! decided by the first quorum, which a better server can miss.

use ::zookeeper::server::quorum::{PeerView, Vote};
use phrase::Phrase;

use super::ensemble::{Cell, id, peer, plain, value};
use crate::engine::Tone;
use crate::engine::zookeeper::quorum::{name_of, names};
use crate::scenario::Node;
use crate::view::{Remark, Sheet, SheetKind};
use crate::world::World;

/// Compares the votes.
pub(super) fn sheet(world: &World, leader: Option<(Node, PeerView<'_>)>) -> Sheet {
    let peers = || world.machines().iter().filter_map(peer);
    let all: Vec<Vote> =
        peers().map(PeerView::own_vote).filter(|vote| vote.leader != Vote::NOBODY).collect();
    let mut compared = largest_side(world, &all);
    ordered::sort_by(&mut compared, |one, other| other.cmp(one));
    let newest = peers().map(PeerView::members).max_by_key(|members| members.version);
    let voters = newest.map_or(0, |members| members.voters().count());
    let can_win = compared.len() > voters / 2;
    let mut remarks = Vec::new();
    if can_win {
        remarks.extend(verdicts(&compared, voters, leader.map(|(node, _)| node)));
    } else if voters > 0 {
        remarks.push((Remark::NoQuorum, vec![value(&compared.len()), value(&voters)]));
    }
    if can_win && compared.len() < all.len() {
        let apart = all.iter().filter(|vote| !compared.contains(vote));
        remarks.push((Remark::CutOff, vec![names(apart.map(|vote| vote.leader))]));
    }
    let best = |vote: &Vote| compared.first().filter(|_| can_win && compared.contains(vote));
    let rows = all.iter().map(|vote| row(vote, best(vote))).collect();
    Sheet { kind: SheetKind::Votes, rows, remarks }
}

fn largest_side(world: &World, all: &[Vote]) -> Vec<Vote> {
    let side = |group: Vec<Node>| -> Vec<Vote> {
        let is_in = |vote: &&Vote| group.iter().any(|node| id(*node) == vote.leader);
        all.iter().filter(is_in).copied().collect()
    };
    world
        .network()
        .groups()
        .into_iter()
        .map(side)
        .max_by_key(Vec::len)
        .unwrap_or_else(|| all.to_vec())
}

/// Says what decides between the two best votes, and who would succeed a leader that is among them.
fn verdicts(
    best_first: &[Vote],
    voters: usize,
    leader: Option<Node>,
) -> Vec<(Remark, Vec<Phrase>)> {
    let mut remarks = Vec::new();
    if let [best, second, ..] = best_first {
        let remark =
            [Remark::LaterEpoch, Remark::LaterZxid, Remark::HigherId][deciding(best, second)];
        remarks.push((remark, vec![name_of(best.leader).into(), name_of(second.leader).into()]));
    }
    let others: Vec<&Vote> =
        best_first.iter().filter(|vote| Some(vote.leader) != leader.map(id)).collect();
    if let Some(leader) =
        leader.filter(|_| others.len() < best_first.len() && others.len() > voters / 2)
    {
        remarks.push((Remark::Successor, vec![value(&leader), name_of(others[0].leader).into()]));
    }
    remarks
}

/// Returns the place of the first field in which two votes differ.
fn deciding(one: &Vote, other: &Vote) -> usize {
    [one.epoch == other.epoch, one.zxid == other.zxid].into_iter().take_while(|same| *same).count()
}

fn row(vote: &Vote, best: Option<&Vote>) -> Vec<Cell> {
    let mut row = vec![
        plain(&name_of(vote.leader)),
        plain(&vote.epoch),
        plain(&vote.zxid),
        plain(&vote.leader),
    ];
    match best {
        Some(best) if best == vote => row.iter_mut().for_each(|(tone, _)| *tone = Tone::Agreed),
        Some(best) => row[1 + deciding(best, vote)].0 = Tone::Broken,
        None => {}
    }
    row
}

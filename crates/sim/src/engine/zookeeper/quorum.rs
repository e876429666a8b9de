//! What a member of an ensemble reports, in words. What follows a colon is the line of a real server's log.

use ::zookeeper::Zxid;
use ::zookeeper::server::quorum::{
    Members, Parting, PeerState, QuorumEvent, ServerId, SyncKind, SyncReason, Vote,
};

use crate::engine::Tone;
use crate::trace::MarkKind;

/// A server as scenarios name it. A configuration may have numbers that no machine can have.
pub(super) fn name_of(id: ServerId) -> String {
    if id > 0 { format!("n{id}") } else { format!("server.{id}") }
}

pub(super) fn names(ids: impl IntoIterator<Item = ServerId>) -> String {
    ids.into_iter().map(name_of).collect::<Vec<_>>().join(", ")
}

pub(super) fn counted(number: usize, thing: &str) -> String {
    format!("{number} {thing}{}", if number == 1 { "" } else { "s" })
}

pub(super) fn vote(Vote { epoch, zxid, leader }: Vote) -> String {
    if leader == Vote::NOBODY {
        return "no candidate".to_owned();
    }
    format!("{} (epoch {epoch}, zxid {zxid})", name_of(leader))
}

pub(super) fn mark(event: &QuorumEvent) -> Option<MarkKind> {
    if matches!(event, QuorumEvent::SnapshotInstalled(_)) {
        return Some(MarkKind::Snapshot);
    }
    matches!(event, QuorumEvent::Established { .. }).then_some(MarkKind::Leader)
}

pub(super) fn words(event: &QuorumEvent) -> Option<(Tone, String)> {
    Some(match event {
        QuorumEvent::Looking { round, vote } => (Tone::Undecided, looking(*round, *vote)),
        QuorumEvent::Voted { vote, instead_of, .. } => (Tone::Plain, voted(*vote, *instead_of)),
        QuorumEvent::Elected { state, leader, took_ms } => {
            (Tone::Plain, elected(*state, *leader, *took_ms))
        }
        QuorumEvent::AcceptedEpoch(epoch) => (Tone::Plain, format!("writes acceptedEpoch {epoch}")),
        QuorumEvent::CurrentEpoch(epoch) => (Tone::Plain, format!("writes currentEpoch {epoch}")),
        QuorumEvent::Synchronizing { learner, last, reason, transactions } => {
            (Tone::Plain, synchronizing(*learner, *last, *reason, *transactions))
        }
        QuorumEvent::Truncated(zxid) => {
            let logged = "Truncating log to get in sync with the leader";
            (Tone::Broken, format!("discards the end of its log: {logged} {zxid}"))
        }
        QuorumEvent::SnapshotInstalled(zxid) => {
            (Tone::Agreed, format!("replaces its tree: Getting a snapshot from leader {zxid}"))
        }
        QuorumEvent::Synchronized { kind, last } => (Tone::Agreed, synchronized(*kind, *last)),
        QuorumEvent::Established { epoch, supporters, .. } => {
            let logged = format!("Have quorum of supporters, sids: [{supporters:?}]");
            (Tone::Agreed, format!("leads in epoch {epoch} and serves clients: {logged}"))
        }
        QuorumEvent::UpToDate { leader, epoch } => {
            (Tone::Plain, format!("serves clients in epoch {epoch}, led by {}", name_of(*leader)))
        }
        QuorumEvent::Left { state, reason } => (Tone::Broken, left(*state, reason)),
        QuorumEvent::FastForwarded { transactions, last } => {
            let rest = counted(*transactions, "transaction");
            (
                Tone::Plain,
                format!("applies the rest of its log, committed or not ({rest}, up to {last})"),
            )
        }
        QuorumEvent::Goodbye { learner, reason } => {
            (Tone::Undecided, format!("says GOODBYE to {}: {reason}", name_of(*learner)))
        }
        QuorumEvent::Activated(members) => (Tone::Agreed, activated(members)),
        QuorumEvent::SessionMoved { session, to } => {
            (Tone::Plain, format!("lets session {session:#x} move to {}", name_of(*to)))
        }
        QuorumEvent::ClientAhead { seen, last } => {
            let text = format!(
                "is behind a client: Refusing session request as it has seen zxid {seen} our last zxid is {last} \
                 client must try another server"
            );
            (Tone::Plain, text)
        }
        QuorumEvent::Submitted { .. } | QuorumEvent::Committed(_) => return None,
    })
}

fn looking(round: i64, own: Vote) -> String {
    if own.leader == Vote::NOBODY {
        return format!("is LOOKING for the leader in round {round}, without a vote");
    }
    format!("is LOOKING in round {round}, and votes for {}", vote(own))
}

/// Names the first field in which the new vote is better.
fn voted(new: Vote, old: Vote) -> String {
    let why = match (new.epoch.cmp(&old.epoch), new.zxid.cmp(&old.zxid)) {
        _ if new <= old || old.leader == Vote::NOBODY => return format!("votes for {}", vote(new)),
        (epoch, _) if epoch.is_gt() => "a later epoch",
        (_, zxid) if zxid.is_gt() => "a higher zxid",
        _ => "the same history and a higher id",
    };
    format!("votes for {}, which has {why} compared with {}", vote(new), name_of(old.leader))
}

fn elected(state: PeerState, leader: ServerId, took_ms: Option<i64>) -> String {
    let (is_own, state, leader) = (state == PeerState::Leading, state.name(), name_of(leader));
    let Some(took_ms) = took_ms else {
        return format!(
            "is {state} without an election, since the new configuration names {leader}"
        );
    };
    let what =
        if is_own { "wins the election".to_owned() } else { format!("accepts {leader} as leader") };
    format!("{what}: {state} - LEADER ELECTION TOOK - {took_ms} MS")
}

fn synchronizing(learner: ServerId, last: Zxid, reason: SyncReason, transactions: usize) -> String {
    let why = match reason {
        SyncReason::Equal => "it lacks nothing",
        SyncReason::InMemory => "what it lacks is in memory",
        SyncReason::OnDisk => "what it lacks is in the log on disk",
        SyncReason::Uncommitted => "that transaction was never committed",
        SyncReason::OtherEpoch => {
            "that transaction was never committed, and TRUNC does not cross epochs"
        }
        SyncReason::LogTooLarge => "the log that it lacks is large compared with a snapshot",
        SyncReason::NotInLog => "the log does not lead from there to here",
    };
    let more = match transactions {
        0 => String::new(),
        _ => format!(" and {}", counted(transactions, "transaction")),
    };
    format!(
        "sends {}{more} to {}, which is at {last} ({why})",
        reason.kind().name(),
        name_of(learner)
    )
}

fn synchronized(kind: SyncKind, last: Zxid) -> String {
    format!("is synchronised by {} up to {last}", kind.name())
}

fn left(state: PeerState, reason: &Parting) -> String {
    let logged = match state {
        PeerState::Leading => "Shutdown called. For the reason",
        PeerState::Observing => "Exception when observing the leader,",
        PeerState::Following | PeerState::Looking => "Exception when following the leader,",
    };
    format!("stops {} and disconnects its clients: {logged} {reason}", state.name())
}

fn activated(members: &Members) -> String {
    let observers = names(members.servers.keys().copied().filter(|id| members.is_observer(*id)));
    let observers =
        if observers.is_empty() { observers } else { format!("; observers {observers}") };
    let voters = names(members.voters());
    format!("activates configuration {:x} (voters {voters}{observers})", members.version.0)
}

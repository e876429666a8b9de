//! Describes an ensemble member's events. The text after a colon is the line that a real server logs.

use ::zookeeper::Zxid;
use ::zookeeper::server::quorum::{
    ExitReason, Members, PeerState, QuorumEvent, ServerId, SyncKind, SyncReason, Vote,
};
use phrase::{Phrase, say, text};

use crate::base::{MarkKind, Tone};

/// A server's name in scenarios. A configuration may have IDs that no machine can have.
pub fn name_of(id: ServerId) -> String {
    if id > 0 { format!("n{id}") } else { format!("server.{id}") }
}

/// Lists servers by name.
pub fn names(ids: impl IntoIterator<Item = ServerId>) -> Phrase {
    Phrase::list(ids.into_iter().map(name_of))
}

/// Returns `1 transaction`, `2 transactions` and so on.
pub fn transactions_of(count: usize) -> Phrase {
    if count == 1 { say!("1 transaction") } else { say!("{count} transactions") }
}

pub(super) fn vote(Vote { epoch, zxid, leader }: Vote) -> Phrase {
    if leader == Vote::NOBODY {
        return say!("no candidate");
    }
    say!("{} (epoch {epoch}, zxid {zxid})", name_of(leader))
}

pub(super) fn mark(event: &QuorumEvent) -> Option<MarkKind> {
    if matches!(event, QuorumEvent::SnapshotInstalled(_)) {
        return Some(MarkKind::Snapshot);
    }
    matches!(event, QuorumEvent::Established { .. }).then_some(MarkKind::Leader)
}

pub(super) fn describe(event: &QuorumEvent) -> Option<(Tone, Phrase)> {
    Some(match event {
        QuorumEvent::Looking { round, vote } => (Tone::Undecided, looking(*round, *vote)),
        QuorumEvent::Voted { vote, instead_of, .. } => (Tone::Plain, voted(*vote, *instead_of)),
        QuorumEvent::Elected { state, leader, took_ms } => {
            (Tone::Plain, elected(*state, *leader, *took_ms))
        }
        QuorumEvent::AcceptedEpoch(epoch) => (Tone::Plain, say!("writes acceptedEpoch {epoch}")),
        QuorumEvent::CurrentEpoch(epoch) => (Tone::Plain, say!("writes currentEpoch {epoch}")),
        QuorumEvent::Synchronizing { learner, last, reason, transactions } => {
            (Tone::Plain, synchronizing(*learner, *last, *reason, *transactions))
        }
        QuorumEvent::Truncated(zxid) => {
            let logged = "Truncating log to get in sync with the leader";
            (Tone::Broken, say!("discards the end of its log: {logged} {zxid}"))
        }
        QuorumEvent::SnapshotInstalled(zxid) => {
            let logged = "Getting a snapshot from leader";
            (Tone::Agreed, say!("replaces its tree: {logged} {zxid}"))
        }
        QuorumEvent::Synchronized { kind, last } => (Tone::Agreed, synchronized(*kind, *last)),
        QuorumEvent::Established { epoch, supporters, .. } => {
            let logged = format!("Have quorum of supporters, sids: [{supporters:?}]");
            (Tone::Agreed, say!("leads in epoch {epoch} and serves clients: {logged}"))
        }
        QuorumEvent::UpToDate { leader, epoch } => {
            (Tone::Plain, say!("serves clients in epoch {epoch}, led by {}", name_of(*leader)))
        }
        QuorumEvent::Left { state, reason } => (Tone::Broken, left(*state, reason)),
        QuorumEvent::FastForwarded { transactions, last } => {
            let rest = transactions_of(*transactions);
            (
                Tone::Plain,
                say!("applies the rest of its log, committed or not ({rest}, up to {last})"),
            )
        }
        QuorumEvent::Goodbye { learner, reason } => {
            (Tone::Undecided, say!("says GOODBYE to {}: {reason}", name_of(*learner)))
        }
        QuorumEvent::Activated(members) => (Tone::Agreed, activated(members)),
        QuorumEvent::SessionMoved { session, to } => {
            (Tone::Plain, say!("lets session {session:#x} move to {}", name_of(*to)))
        }
        QuorumEvent::ClientAhead { seen, last } => {
            let logged = format!(
                "Refusing session request as it has seen zxid {seen} our last zxid is {last} \
                 client must try another server"
            );
            (Tone::Undecided, say!("lags behind a client: {logged}"))
        }
        QuorumEvent::Submitted { .. } | QuorumEvent::Committed(_) | QuorumEvent::Decided(_) => {
            return None;
        }
    })
}

/// The key that identifies repetitions of an event in a retry loop.
#[expect(clippy::wildcard_enum_match_arm, reason = "the other events show progress")]
pub(super) fn retry_key(event: &QuorumEvent) -> Option<Phrase> {
    match event {
        QuorumEvent::Looking { vote, .. } => Some(looking(0, *vote)),
        QuorumEvent::Left { .. }
        | QuorumEvent::Goodbye { .. }
        | QuorumEvent::ClientAhead { .. } => describe(event).map(|(_, text)| text),
        _ => None,
    }
}

fn looking(round: i64, own: Vote) -> Phrase {
    if own.leader == Vote::NOBODY {
        return say!("is LOOKING for the leader in round {round}, without a vote");
    }
    say!("is LOOKING in round {round}, and votes for {}", vote(own))
}

/// Names the first field in which the new vote is better.
fn voted(new: Vote, old: Vote) -> Phrase {
    let (vote, other) = (vote(new), name_of(old.leader));
    if new <= old || old.leader == Vote::NOBODY {
        say!("votes for {vote}")
    } else if new.epoch > old.epoch {
        say!("votes for {vote}, which has a later epoch than {other}")
    } else if new.zxid > old.zxid {
        say!("votes for {vote}, which has a higher zxid than {other}")
    } else {
        say!("votes for {vote}, which has the same history as {other} and a higher ID")
    }
}

fn elected(state: PeerState, leader: ServerId, took_ms: Option<i64>) -> Phrase {
    let (is_own, state, leader) = (state == PeerState::Leading, state.name(), name_of(leader));
    let Some(took_ms) = took_ms else {
        return say!("is {state} without an election, since the new configuration names {leader}");
    };
    let logged = format!("{state} - LEADER ELECTION TOOK - {took_ms} MS");
    if is_own {
        say!("wins the election: {logged}")
    } else {
        say!("accepts {leader} as leader: {logged}")
    }
}

/// Says why the leader chose a way to synchronize a learner.
pub fn sync_reason(reason: SyncReason) -> phrase::Text {
    match reason {
        SyncReason::Equal => text!("it is up to date"),
        SyncReason::InMemory => text!("the missing transactions are in memory"),
        SyncReason::OnDisk => text!("the missing transactions are in the log on disk"),
        // The leader cannot tell whether the transaction was committed. After a data loss, it may have been.
        SyncReason::Uncommitted => text!("that transaction is not in the leader's history"),
        SyncReason::OtherEpoch => {
            text!("that transaction is not in the leader's history, and TRUNC cannot cross epochs")
        }
        SyncReason::LogTooLarge => {
            text!("the missing part of the log is large compared with a snapshot")
        }
        SyncReason::NotInLog => text!("the leader's log has no such zxid"),
    }
}

fn synchronizing(learner: ServerId, last: Zxid, reason: SyncReason, transactions: usize) -> Phrase {
    let why = sync_reason(reason);
    let (kind, learner) = (reason.kind().name(), name_of(learner));
    if transactions == 0 {
        return say!("sends {kind} to {learner}, which is at {last} ({why})");
    }
    let transactions = transactions_of(transactions);
    say!("sends {kind} and {transactions} to {learner}, which is at {last} ({why})")
}

fn synchronized(kind: SyncKind, last: Zxid) -> Phrase {
    say!("is synchronized by {} up to {last}", kind.name())
}

fn left(state: PeerState, reason: &ExitReason) -> Phrase {
    let logged = match state {
        PeerState::Leading => "Shutdown called. For the reason",
        PeerState::Observing => "Exception when observing the leader,",
        PeerState::Following | PeerState::Looking => "Exception when following the leader,",
    };
    say!("stops {} and disconnects its clients: {logged} {reason}", state.name())
}

fn activated(members: &Members) -> Phrase {
    let observers = names(members.servers.keys().copied().filter(|id| members.is_observer(*id)));
    let (version, voters) = (members.version.0, names(members.voters()));
    if observers.is_empty() {
        return say!("activates configuration {version:x} (voters {voters})");
    }
    say!("activates configuration {version:x} (voters {voters}; observers {observers})")
}

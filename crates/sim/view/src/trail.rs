//! The trace of one request: its causal chain from the console to the response.

use serde::{Deserialize, Serialize};

use crate::base::{Node, Outcome, RecordPosition, RequestKind};

/// Only this many batches of a compaction are stages.
const BATCHES_MAX: usize = 5;

/// The trace of one request, in event order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trail {
    /// Request id.
    pub request: u64,
    /// The request, as a scenario command.
    pub command: String,
    /// How the cluster handles the request.
    pub kind: RequestKind,
    /// Whether the fsync of its log record commits the request, as on a standalone server, which has no separate commit
    /// step.
    pub is_committed_by_sync: bool,
    /// For a compaction request, the compact revision.
    pub compacts: Option<i64>,
    /// The number of revisions deleted in each [`TrailKind::Deleted`] step.
    pub deleted: Vec<u64>,
    /// The index of the request's log entry.
    pub index: Option<u64>,
    /// That entry's term.
    pub term: Option<u64>,
    /// The term of the entry that was committed at that index instead, or the epoch that began without the request.
    pub overwritten_in: Option<u64>,
    /// The revision that the request created.
    pub revision: Option<i64>,
    /// What happened so far.
    pub steps: Vec<TrailStep>,
    /// The outcome for the client, once it has stopped waiting.
    pub outcome: Option<Outcome>,
}

/// The final result of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// The client received a success response.
    Acknowledged,
    /// The client received a definite failure.
    Failed,
    /// The client got no response, and the request may still take effect.
    Unknown,
    /// The client got no response, but the request took effect.
    Committed,
    /// The client got no response, and the request will never take effect because its entry was overwritten.
    Overwritten,
}

impl Ending {
    /// Returns a one-word name.
    pub fn name(self) -> &'static str {
        match self {
            Ending::Acknowledged => "acknowledged",
            Ending::Failed => "failed",
            Ending::Unknown => "unknown",
            Ending::Committed => "committed",
            Ending::Overwritten => "overwritten",
        }
    }
}

impl Trail {
    /// Returns the final result, once the client has stopped waiting.
    pub fn ending(&self) -> Option<Ending> {
        Some(match self.outcome? {
            Outcome::Acknowledged => Ending::Acknowledged,
            Outcome::Failed => Ending::Failed,
            Outcome::Unknown if self.is_committed() => Ending::Committed,
            Outcome::Unknown if self.overwritten_in.is_some() => Ending::Overwritten,
            Outcome::Unknown => Ending::Unknown,
        })
    }

    /// Whether a server has learned that the request is committed.
    pub fn is_committed(&self) -> bool {
        self.steps.iter().any(|step| step.kind == TrailKind::Committed)
    }

    /// Returns the leader that gave a write its position. With a slow disk, it sends the entry before it logs it.
    pub fn writer(&self) -> Option<Node> {
        self.entry()?.node
    }

    fn entry(&self) -> Option<&TrailStep> {
        self.steps.iter().find(|it| matches!(it.kind, TrailKind::Appended | TrailKind::Replicated))
    }

    /// Whether a step of a write is a stage. The stages follow a write through its [writer](Trail::writer).
    pub fn is_stage(&self, step: &TrailStep) -> bool {
        step.node == self.writer()
    }

    /// Lists the stages that a request has reached or is expected to reach, under their names in `quorarium.trail()`.
    pub fn stages(&self) -> Vec<(&'static str, Option<&TrailStep>)> {
        let all = |kind| self.steps.iter().filter(move |step| step.kind == kind);
        let first = |kind| all(kind).next();
        let stage = |kind| all(kind).find(|step| self.is_stage(step));
        // A later leader can commit and apply the entry.
        let anywhere = |kind| stage(kind).or(first(kind));
        let has_entry =
            self.kind == RequestKind::Write && (self.outcome.is_none() || self.index.is_some());
        let mut stages = vec![("request", first(TrailKind::Sent).or(self.steps.first()))];
        stages.extend(first(TrailKind::Forwarded).map(|step| ("forwarded", Some(step))));
        if has_entry {
            stages.push(("entry", self.entry()));
            stages.push(("record", stage(TrailKind::Appended)));
            stages.push(("synced", stage(TrailKind::Synced)));
            if !self.is_committed_by_sync {
                stages.push(("committed", anywhere(TrailKind::Committed)));
            }
            stages.push(("revision", anywhere(TrailKind::Applied)));
        }
        let applied = stages.len();
        if has_entry && self.compacts.is_some() && self.outcome != Some(Outcome::Failed) {
            stages.push(("scheduled", first(TrailKind::Scheduled)));
            stages.push(("walked", first(TrailKind::Walked)));
            stages.extend(all(TrailKind::Deleted).take(BATCHES_MAX).map(|it| ("batch", Some(it))));
            stages.push(("finished", first(TrailKind::Finished)));
        }
        stages.push(("reply", first(TrailKind::Ended)));
        // The response may arrive before the last revisions are deleted.
        ordered::sort_by_key(&mut stages[applied..], |(_, it)| it.map_or(u64::MAX, |it| it.event));
        stages
    }

    /// Whether a stage with this step has been passed. Only a success passes the reply.
    pub fn has_passed(&self, step: &TrailStep) -> bool {
        step.kind != TrailKind::Ended || self.outcome == Some(Outcome::Acknowledged)
    }

    /// Returns a step's server. For a step of the client, that is the server which it talks to.
    pub fn server_of(&self, step: &TrailStep) -> Option<Node> {
        let first = |kind| self.steps.iter().find(|step| step.kind == kind);
        let receiver = || first(TrailKind::Received)?.node;
        step.node.or_else(receiver).or_else(|| first(TrailKind::Sent)?.peer)
    }
}

/// One step in a request trace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrailStep {
    /// The event number.
    pub event: u64,
    /// The event's virtual time.
    pub at_ns: u64,
    /// Where it happened; `None` for the client.
    pub node: Option<Node>,
    /// What happened.
    pub kind: TrailKind,
    /// For a message, the server at the other end.
    pub peer: Option<Node>,
    /// The record in the write-ahead log (appended, synced).
    pub record: Option<RecordPosition>,
}

/// What happened in a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TrailKind {
    /// The client sent the request.
    Sent,
    /// A server received the request.
    Received,
    /// An ensemble's learner forwarded the request to the leader.
    Forwarded,
    /// The leader created a log entry for the request.
    Proposed,
    /// A server wrote the entry to its log; a power cut could still lose it.
    Appended,
    /// The entry is durable on that server's disk.
    Synced,
    /// The leader sent the entry to a peer.
    Replicated,
    /// A peer's acknowledgment of the entry arrived.
    Acked,
    /// A server learned that the entry is committed.
    Committed,
    /// A server applied the entry.
    Applied,
    /// The server replied.
    Replied,
    /// The reply reached the client.
    Ended,
    /// The server recorded the start of the compaction on disk.
    Scheduled,
    /// The compacted revisions were removed from the index.
    Walked,
    /// A batch of revisions was deleted on disk, and more batches follow.
    Deleted,
    /// The server recorded the end of the compaction on disk.
    Finished,
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Stage {
        name: &'static str,
        is_passed: bool,
        event: Option<u64>,
        node: Option<Node>,
    }

    fn stages(trail: &Trail) -> Vec<Stage> {
        let stage = |(name, step): (_, Option<&TrailStep>)| Stage {
            name,
            is_passed: step.is_some_and(|step| trail.has_passed(step)),
            event: step.map(|step| step.event),
            node: step.and_then(|step| trail.server_of(step)),
        };
        trail.stages().into_iter().map(stage).collect()
    }

    fn step(kind: TrailKind, at_ns: u64, node: u32) -> TrailStep {
        TrailStep { event: at_ns, at_ns, node: Some(Node(node)), kind, peer: None, record: None }
    }

    fn trail(kinds: &[(TrailKind, u32)]) -> Trail {
        let steps = kinds.iter().zip(100..).map(|(&(kind, node), at)| step(kind, at, node));
        Trail { steps: steps.collect(), ..Trail::default() }
    }

    fn passed_stages(trail: &Trail) -> Vec<bool> {
        stages(trail).iter().map(|stage| stage.is_passed).collect()
    }

    #[test]
    fn a_compaction_has_a_stage_for_each_batch_between_which_a_crash_fits() {
        let kinds = [
            TrailKind::Sent,
            TrailKind::Appended,
            TrailKind::Committed,
            TrailKind::Applied,
            TrailKind::Scheduled,
            TrailKind::Walked,
            TrailKind::Deleted,
            TrailKind::Deleted,
        ];
        let steps: Vec<_> = kinds.into_iter().map(|kind| (kind, 1)).collect();
        let compaction =
            Trail { compacts: Some(17), index: Some(9), deleted: vec![3, 0], ..trail(&steps) };
        let stages = stages(&compaction);
        let batches: Vec<_> =
            stages.iter().filter(|one| one.name == "batch").map(|one| one.event).collect();
        assert_eq!(batches, [Some(106), Some(107)]);
        let answered = Trail {
            steps: [&compaction.steps[..5], &[step(TrailKind::Ended, 104, 1)]].concat(),
            outcome: Some(Outcome::Acknowledged),
            ..compaction.clone()
        };
        let order: Vec<&str> = self::stages(&answered)[5..].iter().map(|one| one.name).collect();
        let deleting = ["walked", "finished"];
        assert_eq!(order[..3], ["revision", "scheduled", "reply"], "as it was");
        assert_eq!(order[3..], deleting, "the deletions go on");
        let since_applied = stages.iter().skip_while(|one| one.name != "scheduled");
        let ahead = since_applied.filter(|one| !one.is_passed).count();
        assert_eq!(ahead, 2, "the mark and the reply");
        let refused = Trail { outcome: Some(Outcome::Failed), ..compaction };
        assert!(self::stages(&refused).iter().all(|one| one.name != "scheduled"), "none began");
    }

    #[test]
    fn only_the_fsync_of_the_writer_is_a_stage() {
        let mut kinds = vec![
            (TrailKind::Sent, 1),
            (TrailKind::Proposed, 1),
            (TrailKind::Appended, 1),
            (TrailKind::Synced, 2),
        ];
        assert!(!stages(&trail(&kinds))[3].is_passed);
        kinds.push((TrailKind::Synced, 1));
        let passed = &stages(&trail(&kinds))[3];
        assert!(passed.is_passed);
        assert_eq!((passed.node, passed.event), (Some(Node(1)), Some(104)));
    }

    #[test]
    fn a_request_to_a_follower_is_an_entry_only_at_the_leader() {
        let mut kinds =
            vec![(TrailKind::Sent, 1), (TrailKind::Received, 1), (TrailKind::Proposed, 1)];
        assert!(!stages(&trail(&kinds))[1].is_passed);
        kinds.push((TrailKind::Appended, 2));
        let stages = stages(&trail(&kinds));
        assert_eq!((stages[1].is_passed, stages[1].node), (true, Some(Node(2))));
    }

    #[test]
    fn a_write_through_a_learner_of_an_ensemble_is_forwarded_and_applied_by_the_leader() {
        let kinds = vec![
            (TrailKind::Sent, 1),
            (TrailKind::Received, 1),
            (TrailKind::Forwarded, 1),
            (TrailKind::Appended, 3),
            (TrailKind::Committed, 3),
            (TrailKind::Applied, 3),
        ];
        let stages = stages(&trail(&kinds));
        assert_eq!((stages[1].name, stages[1].node), ("forwarded", Some(Node(1))));
        assert_eq!((stages[6].name, stages[6].node), ("revision", Some(Node(3))));
    }

    #[test]
    fn the_request_stage_names_its_server_before_the_request_arrives() {
        let sent = TrailStep { node: None, peer: Some(Node(1)), ..step(TrailKind::Sent, 100, 1) };
        let now = Trail { steps: vec![sent], ..trail(&[]) };
        assert_eq!(stages(&now)[0].node, Some(Node(1)));
    }

    #[test]
    fn a_read_leaves_no_entry_behind() {
        let read = Trail { kind: RequestKind::Read, ..trail(&[(TrailKind::Sent, 1)]) };
        assert_eq!(passed_stages(&read), [true, false]);
    }

    #[test]
    fn nothing_is_passed_before_it_happened() {
        let sent = trail(&[(TrailKind::Sent, 1)]);
        assert_eq!(passed_stages(&sent), [&[true][..], &[false; 6]].concat());
    }

    #[test]
    fn an_overwritten_write_is_lost_where_it_would_have_been_committed() {
        let lost = Trail {
            index: Some(9),
            term: Some(2),
            overwritten_in: Some(3),
            outcome: Some(Outcome::Unknown),
            ..trail(&[
                (TrailKind::Sent, 1),
                (TrailKind::Appended, 1),
                (TrailKind::Synced, 1),
                (TrailKind::Ended, 1),
            ])
        };
        let expected = [true, true, true, true, false, false, false];
        assert_eq!(passed_stages(&lost), expected);
    }

    #[test]
    fn a_failed_or_unknown_reply_is_no_success() {
        for outcome in [Outcome::Failed, Outcome::Unknown] {
            let ended = trail(&[(TrailKind::Sent, 1), (TrailKind::Ended, 1)]);
            let ended = Trail { kind: RequestKind::Read, outcome: Some(outcome), ..ended };
            assert_eq!(passed_stages(&ended), [true, false]);
        }
    }
}

//! Derives the stages that `window.quorarium.trail()` returns from a request trace.
//!
//! A write has seven stages. A compaction has further stages, which follow the store of the first server that applied
//! it.

use sim_view::{Ending, Node, Outcome, RequestKind, Trail, TrailKind, TrailStep};

/// A stage, in the order in which a write passes them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WriteStep {
    /// The client sent the request.
    Request,
    /// A ZooKeeper learner forwarded the request to the leader.
    Forwarded,
    /// The leader created a log entry.
    Entry,
    /// The entry was written to a write-ahead log.
    Record,
    /// A majority has synced the entry.
    Synced,
    /// The entry is committed.
    Committed,
    /// The entry was applied to the key-value store.
    Revision,
    /// The client received the response.
    Reply,
    /// The compaction is recorded on disk, so a restart would resume it.
    Scheduled,
    /// The compacted revisions were removed from the in-memory index.
    Walked,
    /// A batch of compacted revisions was deleted on disk.
    Batch,
    /// The compaction is marked as finished on disk.
    Finished,
}

impl WriteStep {
    /// The stages common to all writes.
    pub(crate) const ALL: [WriteStep; 7] = [
        WriteStep::Request,
        WriteStep::Entry,
        WriteStep::Record,
        WriteStep::Synced,
        WriteStep::Committed,
        WriteStep::Revision,
        WriteStep::Reply,
    ];

    /// Returns the stage's name in the JavaScript API.
    pub(crate) fn name(self) -> &'static str {
        match self {
            WriteStep::Request => "request",
            WriteStep::Forwarded => "forwarded",
            WriteStep::Entry => "entry",
            WriteStep::Record => "record",
            WriteStep::Synced => "synced",
            WriteStep::Committed => "committed",
            WriteStep::Revision => "revision",
            WriteStep::Reply => "reply",
            WriteStep::Scheduled => "scheduled",
            WriteStep::Walked => "walked",
            WriteStep::Batch => "batch",
            WriteStep::Finished => "finished",
        }
    }
}

/// A request's status at a stage.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StepStatus {
    /// Not reached yet.
    Ahead,
    Passed,
    /// Will never be reached, or the request was rejected.
    Lost,
    /// The client gave up without learning the outcome.
    Unknown,
}

/// What is known of a stage.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Passed {
    pub(crate) stage: WriteStep,
    pub(crate) standing: StepStatus,
    /// The event at which the stage was passed.
    pub(crate) event: Option<u64>,
    /// The server to look at.
    pub(crate) node: Option<Node>,
    /// The raft index to look at.
    pub(crate) index: Option<u64>,
    /// Its raft term.
    pub(crate) term: Option<u64>,
    pub(crate) revision: Option<i64>,
}

impl Passed {
    pub(crate) fn is_passed(&self) -> bool {
        self.standing == StepStatus::Passed
    }
}

/// Returns a trace's stages: all seven for a write, or only the first and last for a read or a rejected request.
pub(crate) fn stages(trail: &Trail) -> Vec<Passed> {
    let ended_without = trail.outcome.is_some() && trail.index.is_none();
    let ends = [WriteStep::Request, WriteStep::Reply];
    let through = if trail.kind != RequestKind::Write || ended_without {
        &ends[..]
    } else {
        &WriteStep::ALL[..]
    };
    if trail.compacts.is_some() && !ended_without && trail.outcome != Some(Outcome::Failed) {
        return stages_of_compaction(trail);
    }
    let is_there =
        |stage: &&WriteStep| **stage != WriteStep::Committed || !trail.is_committed_by_sync;
    let mut stages: Vec<Passed> =
        through.iter().filter(is_there).map(|stage| passed(trail, *stage)).collect();
    if let Some(forwarded) = first(trail, TrailKind::Forwarded) {
        stages.insert(1, at_step(trail, WriteStep::Forwarded, Some(forwarded)));
    }
    stages
}

/// Only this many compaction batches are shown.
const BATCHES_SHOWN: usize = 5;

fn stages_of_compaction(trail: &Trail) -> Vec<Passed> {
    let reply = WriteStep::ALL.len() - 1;
    let before = WriteStep::ALL[..reply].iter().chain(&[WriteStep::Scheduled, WriteStep::Walked]);
    let before = before.map(|stage| passed(trail, *stage));
    let batches = trail.steps.iter().filter(|step| step.kind == TrailKind::Deleted);
    let batches =
        batches.take(BATCHES_SHOWN).map(|step| at_step(trail, WriteStep::Batch, Some(step)));
    let after = [WriteStep::Finished, WriteStep::Reply].map(|stage| passed(trail, stage));
    let mut stages: Vec<Passed> = before.chain(batches).chain(after).collect();
    // The response may arrive before the last revisions are deleted.
    ordered::sort_by_key(&mut stages[reply..], |one| one.event.unwrap_or(u64::MAX));
    stages
}

fn passed(trail: &Trail, stage: WriteStep) -> Passed {
    at_step(trail, stage, proof(trail, stage))
}

/// Builds a stage from the trace step that proves it was passed.
fn at_step(trail: &Trail, stage: WriteStep, step: Option<&TrailStep>) -> Passed {
    Passed {
        stage,
        standing: standing(trail, stage, step.is_some()),
        event: step.map(|step| step.event),
        node: step.and_then(|step| step.node.or_else(|| receiver(trail))),
        index: trail.index,
        term: trail.term,
        revision: trail.revision,
    }
}

fn standing(trail: &Trail, stage: WriteStep, has_proof: bool) -> StepStatus {
    match (stage, trail.ending()) {
        (WriteStep::Reply, Some(Ending::Failed | Ending::Overwritten)) => StepStatus::Lost,
        (WriteStep::Reply, Some(Ending::Unknown | Ending::Committed)) => StepStatus::Unknown,
        _ if has_proof => StepStatus::Passed,
        (WriteStep::Committed | WriteStep::Revision, _) if trail.overwritten_in.is_some() => {
            StepStatus::Lost
        }
        _ => StepStatus::Ahead,
    }
}

/// Finds the trace step that proves a stage was passed.
fn proof(trail: &Trail, stage: WriteStep) -> Option<&TrailStep> {
    match stage {
        WriteStep::Request => first(trail, TrailKind::Sent).or(trail.steps.first()),
        WriteStep::Forwarded => first(trail, TrailKind::Forwarded),
        // A follower only forwards a proposal. The entry exists once the leader writes it to its log or sends it to a
        // peer, whichever comes first.
        WriteStep::Entry => trail.steps.iter().find(|step| is_entry(step)),
        WriteStep::Record => first(trail, TrailKind::Appended),
        WriteStep::Synced => {
            trail.steps.iter().filter(|step| step.kind == TrailKind::Synced).nth(trail.servers / 2)
        }
        WriteStep::Committed => first(trail, TrailKind::Committed),
        WriteStep::Revision => applied(trail),
        WriteStep::Reply => first(trail, TrailKind::Ended),
        WriteStep::Scheduled => first(trail, TrailKind::Scheduled),
        WriteStep::Walked => first(trail, TrailKind::Walked),
        WriteStep::Batch => first(trail, TrailKind::Deleted),
        WriteStep::Finished => first(trail, TrailKind::Finished),
    }
}

/// Finds the apply step. A learner responds to a forwarded write only after applying it, so the learner's step is used
/// as long as it can still happen.
fn applied(trail: &Trail) -> Option<&TrailStep> {
    let any = first(trail, TrailKind::Applied);
    let Some(forwarded) = first(trail, TrailKind::Forwarded) else { return any };
    let is_own = |step: &&TrailStep| (step.kind, step.node) == (TrailKind::Applied, forwarded.node);
    trail.steps.iter().find(is_own).or(trail.outcome.and(any))
}

fn is_entry(step: &TrailStep) -> bool {
    matches!(step.kind, TrailKind::Appended | TrailKind::Replicated)
}

/// Returns the server that the request was sent to.
fn receiver(trail: &Trail) -> Option<Node> {
    let received = first(trail, TrailKind::Received).and_then(|step| step.node);
    received.or_else(|| first(trail, TrailKind::Sent)?.peer)
}

fn first(trail: &Trail, kind: TrailKind) -> Option<&TrailStep> {
    trail.steps.iter().find(|step| step.kind == kind)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn step(kind: TrailKind, at_ns: u64, node: u32) -> TrailStep {
        TrailStep { event: at_ns, at_ns, node: Some(Node(node)), kind, peer: None, record: None }
    }

    fn trail(kinds: &[(TrailKind, u32)]) -> Trail {
        let steps = kinds.iter().zip(100..).map(|(&(kind, node), at)| step(kind, at, node));
        Trail { steps: steps.collect(), servers: 3, ..Trail::default() }
    }

    fn standings(trail: &Trail) -> Vec<StepStatus> {
        stages(trail).iter().map(|stage| stage.standing).collect()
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
        let batches: Vec<_> = stages
            .iter()
            .filter(|one| one.stage == WriteStep::Batch)
            .map(|one| one.event)
            .collect();
        assert_eq!(batches, [Some(106), Some(107)]);
        let answered = Trail {
            steps: [&compaction.steps[..5], &[step(TrailKind::Ended, 104, 1)]].concat(),
            outcome: Some(Outcome::Acknowledged),
            ..compaction.clone()
        };
        let order: Vec<WriteStep> =
            super::stages(&answered)[5..].iter().map(|one| one.stage).collect();
        let deleting = [WriteStep::Walked, WriteStep::Finished];
        assert_eq!(
            order[..3],
            [WriteStep::Revision, WriteStep::Scheduled, WriteStep::Reply],
            "as it was"
        );
        assert_eq!(order[3..], deleting, "the deletions go on");
        let since_applied = stages.iter().skip_while(|one| one.stage != WriteStep::Scheduled);
        let ahead = since_applied.filter(|one| !one.is_passed()).count();
        assert_eq!(ahead, 2, "the mark and the reply");
        let refused = Trail { outcome: Some(Outcome::Failed), ..compaction };
        assert!(
            super::stages(&refused).iter().all(|one| one.stage != WriteStep::Scheduled),
            "none began"
        );
    }

    #[test]
    fn one_synced_server_of_three_is_no_majority() {
        let mut kinds = vec![
            (TrailKind::Sent, 1),
            (TrailKind::Proposed, 1),
            (TrailKind::Appended, 1),
            (TrailKind::Synced, 1),
        ];
        assert!(!stages(&trail(&kinds))[3].is_passed());
        kinds.push((TrailKind::Synced, 2));
        let passed = &stages(&trail(&kinds))[3];
        assert!(passed.is_passed());
        assert_eq!((passed.node, passed.event), (Some(Node(2)), Some(104)));
    }

    #[test]
    fn a_request_to_a_follower_is_an_entry_only_at_the_leader() {
        let mut kinds =
            vec![(TrailKind::Sent, 1), (TrailKind::Received, 1), (TrailKind::Proposed, 1)];
        assert!(!stages(&trail(&kinds))[1].is_passed());
        kinds.push((TrailKind::Appended, 2));
        let stages = stages(&trail(&kinds));
        assert_eq!((stages[1].is_passed(), stages[1].node), (true, Some(Node(2))));
    }

    #[test]
    fn a_write_through_a_learner_of_an_ensemble_is_forwarded_and_answered_when_that_one_applies_it()
    {
        let mut kinds = vec![
            (TrailKind::Sent, 1),
            (TrailKind::Received, 1),
            (TrailKind::Forwarded, 1),
            (TrailKind::Appended, 3),
            (TrailKind::Committed, 3),
            (TrailKind::Applied, 3),
        ];
        let early = stages(&trail(&kinds));
        assert_eq!((early[1].stage, early[1].node), (WriteStep::Forwarded, Some(Node(1))));
        assert_eq!((early[6].stage, early[6].standing), (WriteStep::Revision, StepStatus::Ahead));
        kinds.push((TrailKind::Applied, 1));
        assert_eq!(stages(&trail(&kinds))[6].node, Some(Node(1)));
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
        assert_eq!(standings(&read), [StepStatus::Passed, StepStatus::Ahead]);
    }

    #[test]
    fn nothing_is_passed_before_it_happened() {
        let sent = trail(&[(TrailKind::Sent, 1)]);
        assert_eq!(standings(&sent), [&[StepStatus::Passed][..], &[StepStatus::Ahead; 6]].concat());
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
        let (passed, never) = (StepStatus::Passed, StepStatus::Lost);
        let expected = [passed, passed, passed, StepStatus::Ahead, never, never, never];
        assert_eq!(standings(&lost), expected);
    }

    #[test]
    fn a_failed_or_unknown_reply_is_no_success() {
        for (outcome, standing) in
            [(Outcome::Failed, StepStatus::Lost), (Outcome::Unknown, StepStatus::Unknown)]
        {
            let ended = trail(&[(TrailKind::Sent, 1), (TrailKind::Ended, 1)]);
            let ended = Trail { kind: RequestKind::Read, outcome: Some(outcome), ..ended };
            assert_eq!(standings(&ended), [StepStatus::Passed, standing]);
        }
    }
}

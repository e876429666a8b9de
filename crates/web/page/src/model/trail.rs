//! Names the steps of a request trace for `window.quorarium.trail()`. The workbench's stages come from the same trace.

use sim_view::{Node, Outcome, RequestKind, Trail, TrailKind, TrailStep};

/// Only this many compaction batches are listed.
const BATCHES_SHOWN: usize = 5;

/// A step under its name in the JavaScript API.
pub(crate) struct NamedStep {
    pub(crate) name: &'static str,
    pub(crate) is_passed: bool,
    pub(crate) event: Option<u64>,
    /// The server to look at.
    pub(crate) node: Option<Node>,
}

/// Lists the steps that a request has taken or is expected to take.
pub(crate) fn stages(trail: &Trail) -> Vec<NamedStep> {
    let all = |kind| trail.steps.iter().filter(move |step| step.kind == kind);
    let has_entry =
        trail.kind == RequestKind::Write && (trail.outcome.is_none() || trail.index.is_some());
    let mut steps = vec![("request", first(trail, TrailKind::Sent).or(trail.steps.first()))];
    steps.extend(first(trail, TrailKind::Forwarded).map(|step| ("forwarded", Some(step))));
    if has_entry {
        steps.push(("entry", trail.steps.iter().find(|step| is_entry(step))));
        steps.push(("record", first(trail, TrailKind::Appended)));
        steps.push(("synced", all(TrailKind::Synced).nth(trail.servers / 2)));
        if !trail.is_committed_by_sync {
            steps.push(("committed", first(trail, TrailKind::Committed)));
        }
        steps.push(("revision", applied(trail)));
    }
    let after_apply = steps.len();
    if has_entry && trail.compacts.is_some() && trail.outcome != Some(Outcome::Failed) {
        steps.push(("scheduled", first(trail, TrailKind::Scheduled)));
        steps.push(("walked", first(trail, TrailKind::Walked)));
        steps.extend(all(TrailKind::Deleted).take(BATCHES_SHOWN).map(|step| ("batch", Some(step))));
        steps.push(("finished", first(trail, TrailKind::Finished)));
    }
    steps.push(("reply", first(trail, TrailKind::Ended)));
    // The response may arrive before the last revisions are deleted.
    ordered::sort_by_key(&mut steps[after_apply..], |(_, step)| {
        step.map_or(u64::MAX, |step| step.event)
    });
    steps.into_iter().map(|(name, step)| named(trail, name, step)).collect()
}

fn named(trail: &Trail, name: &'static str, step: Option<&TrailStep>) -> NamedStep {
    let is_acknowledged = trail.outcome == Some(Outcome::Acknowledged);
    NamedStep {
        name,
        is_passed: step.is_some_and(|step| step.kind != TrailKind::Ended || is_acknowledged),
        event: step.map(|step| step.event),
        node: step.and_then(|step| step.node.or_else(|| receiver(trail))),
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

/// The entry exists once the leader logs it or sends it to a peer, whichever comes first.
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
        let order: Vec<&str> = super::stages(&answered)[5..].iter().map(|one| one.name).collect();
        let deleting = ["walked", "finished"];
        assert_eq!(order[..3], ["revision", "scheduled", "reply"], "as it was");
        assert_eq!(order[3..], deleting, "the deletions go on");
        let since_applied = stages.iter().skip_while(|one| one.name != "scheduled");
        let ahead = since_applied.filter(|one| !one.is_passed).count();
        assert_eq!(ahead, 2, "the mark and the reply");
        let refused = Trail { outcome: Some(Outcome::Failed), ..compaction };
        assert!(super::stages(&refused).iter().all(|one| one.name != "scheduled"), "none began");
    }

    #[test]
    fn one_synced_server_of_three_is_no_majority() {
        let mut kinds = vec![
            (TrailKind::Sent, 1),
            (TrailKind::Proposed, 1),
            (TrailKind::Appended, 1),
            (TrailKind::Synced, 1),
        ];
        assert!(!stages(&trail(&kinds))[3].is_passed);
        kinds.push((TrailKind::Synced, 2));
        let passed = &stages(&trail(&kinds))[3];
        assert!(passed.is_passed);
        assert_eq!((passed.node, passed.event), (Some(Node(2)), Some(104)));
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
        assert_eq!((early[1].name, early[1].node), ("forwarded", Some(Node(1))));
        assert_eq!((early[6].name, early[6].is_passed), ("revision", false));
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
        let expected = [true, true, true, false, false, false, false];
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

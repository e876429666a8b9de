//! Tests a [`Persistence`] with results of slices that the test makes up.

use sim::scenario::Scenario;
use sim_tools::timeline::Wanted;
use web_protocol::Answer;

use super::branches::{encode_for_file, encode_within, restore_branches};
use super::*;

const REPLY: Reply = (1, Ok(Answer::Done));

fn world() -> World {
    let scenario = Scenario::parse("cluster etcd nodes=1 seed=7\n0s crash n1\n0s restart n1");
    let mut world = World::of_scenario(&scenario.expect("well-formed"));
    world.run_to_event(20);
    world
}

/// Returns a stored run with a reply that waits.
fn waiting() -> (Persistence, Run) {
    let run = Run::new(world(), false);
    let mut persistence = Persistence::new(Keeper::anew(0, run.world()).into(), &run);
    assert_eq!(persistence.hold(vec![REPLY]), [], "the store lacks the run");
    (persistence, run)
}

fn write(persistence: &mut Persistence, run: &mut Run, outcome: Result<(), StoreError>) -> Written {
    let (slice, attempt) = persistence.next_slice(run, 0, false).expect("a slice is due");
    persistence.slice_ended(run.world(), (slice.number, attempt), outcome)
}

fn aborted() -> StoreError {
    StoreError::Aborted { message: "aborted".into() }
}

fn released() -> Written {
    Written::Done(Released { replies: vec![REPLY], frame: None })
}

#[test]
fn a_reply_waits_through_retries_and_a_halt_until_the_store_has_the_run() {
    let (mut persistence, mut run) = waiting();
    let ends = [(); 3].map(|()| write(&mut persistence, &mut run, Err(aborted())));
    assert_eq!(ends, [Written::Nothing, Written::Nothing, Written::Halted]);
    assert!(persistence.is_waited_for(0) && persistence.next_slice(&mut run, 0, false).is_none());
    assert!(matches!(persistence.flush(2), Some((2, Err(Refusal::Storage { .. })))));
    persistence.try_again();
    assert_eq!(write(&mut persistence, &mut run, Err(aborted())), Written::Nothing);
    assert_eq!(write(&mut persistence, &mut run, Ok(())), released());
    assert!(!persistence.is_behind());
}

#[test]
fn a_run_that_loses_its_store_gets_its_replies_back_and_a_flush_is_refused() {
    let (mut persistence, mut run) = waiting();
    assert_eq!(persistence.flush(2), None);
    let end = write(&mut persistence, &mut run, Err(StoreError::Deleted));
    assert_eq!(end, Written::Lost(MemoryReason::Deleted));
    let replies = persistence.move_to(MemoryReason::Deleted.into());
    assert!(matches!(replies[..], [(1, Ok(_)), (2, Err(Refusal::Storage { .. }))]), "{replies:?}");
    assert_eq!(persistence.hold(vec![REPLY]), [REPLY]);
    assert_eq!(persistence.changes(&run), Changes::NeedWarning);
}

#[test]
fn a_branch_beyond_the_limit_is_in_a_file_and_a_cut_image_is_noticed() {
    let mut world = world();
    world.forget_recorded();
    let mut run = Run::new(world.clone(), false);
    let timeline = run.timeline_mut();
    for _ in 0..2 {
        timeline.step();
        timeline.look_for(Wanted::Event(world.event()));
        timeline.branch_without_future();
    }
    let (stored, omitted) = encode_within(timeline, timeline.branches()[0].newest().file_bytes());
    assert_eq!(omitted, [BranchId(1)]);
    assert!(encode_for_file(timeline).unwrap().len() > stored.len());
    let restores = |bytes| restore_branches(Run::new(world.clone(), false).timeline_mut(), bytes);
    assert!(restores(&stored) && !restores(&stored[..stored.len() - 1]));
    assert!(!restores(&stored[..stored.len() / 2]));
}

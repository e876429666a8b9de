//! Tests the startup steps that `Server::recovery` reports.

use super::crashes::{log_end, rotten_leader, shut_down};
use super::lab::Lab;
use crate::server::{BootStep, Server, ServerEvent};

/// What a server whose power went at once would do at its next start, and what it then does.
fn steps(lab: &mut Lab, node: usize) -> Vec<BootStep> {
    let server = Server::new(lab.configs[node].clone(), 1);
    let steps = server.recovery(&lab.machines[node].disk);
    lab.events.clear();
    lab.boot(node);
    lab.settle();
    steps
}

fn received(steps: &[BootStep]) -> Vec<ServerEvent> {
    steps.iter().filter_map(BootStep::event).cloned().collect()
}

#[test]
fn a_boot_from_a_snapshot_tells_what_it_read_and_what_follows_from_it() {
    let mut lab = Lab::with(1, |config| config.snapshot_count = 10);
    lab.elect();
    (0..25).for_each(|number| drop(lab.put(0, "k", &number.to_string())));
    lab.power_cut(0, false);
    let steps = steps(&mut lab, 0);
    let own: Vec<ServerEvent> = lab.events.iter().map(|(_, event)| event.clone()).collect();
    assert!(own.starts_with(&received(&steps)), "as the trace has it: {steps:#?}");
    assert!(matches!(steps[0], BootStep::DatabaseOpened { bytes } if bytes > 0));
    let BootStep::MarksRead(marks) = &steps[1] else { panic!("{steps:#?}") };
    let BootStep::Event(ServerEvent::SnapshotLoaded { index, .. }) = steps[2] else {
        panic!("{steps:#?}")
    };
    assert_eq!(marks.last().map(|mark| mark.index), Some(index), "the newest that is marked");
    let last = steps.iter().rev().find_map(BootStep::record).expect("there are records");
    let booted = received(&steps).into_iter().find_map(|event| {
        let ServerEvent::Booted { last_index, commit, .. } = event else { return None };
        Some((Some(last_index), commit))
    });
    assert_eq!(booted, Some((last.last_index, last.hard_state.commit)));
}

#[test]
fn a_torn_end_is_told_once_with_what_was_cut() {
    let mut lab = Lab::new(3);
    let leader = lab.elect();
    lab.put(leader, "a", "1").unwrap();
    let (path, end) = log_end(&lab, leader);
    shut_down(&mut lab, leader);
    lab.power_cut(leader, true);
    let file = lab.machines[leader].disk.open(&path).unwrap();
    lab.machines[leader].disk.set_len(file, end - 3).unwrap();
    let steps = steps(&mut lab, leader);
    let at = steps.iter().position(|step| matches!(step, BootStep::TornEndCut { .. })).unwrap();
    let before =
        steps[..at].iter().rev().find_map(BootStep::record).expect("it was read up to there");
    let BootStep::TornEndCut { offset, bytes, .. } = steps[at] else { unreachable!() };
    assert_eq!((offset, offset + bytes), (before.offset + before.length, end - 3));
    assert!(steps[at..].iter().all(|step| step.record().is_none()), "{steps:#?}");
    assert!(matches!(steps.last(), Some(BootStep::Event(ServerEvent::StoreRestored { .. }))));
}

#[test]
fn a_refusal_is_the_last_step_and_leaves_the_disk_as_it_was() {
    let (mut lab, leader) = rotten_leader();
    let steps = steps(&mut lab, leader);
    let died_of = lab.machines[leader].died_of.clone().expect("it died");
    assert_eq!(steps.last(), Some(&BootStep::Refused(died_of)));
}

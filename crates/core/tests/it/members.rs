//! Changes of members must neither split a cluster nor stop it.

use quorarium_core::{Change, Error, Event, Store, Unsynced};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

use crate::network::{Network, put};

#[test]
fn torn_save_of_two_changes_does_not_split_the_cluster() -> Result<(), Error> {
    let mut network = Network::led_by_first(&[1, 2, 3]);
    network.start(4, &[]);
    // Replica 2 receives the messages, but does not work.
    let mut slow = network.replicas.remove(&2).unwrap();
    let seen = network.sent.len();
    network.replica(1).add_voter(4)?;
    network.run(&[1], 3);
    network.replica(1).remove_member(3)?;
    network.run(&[1], 3);
    network.replica(1).propose(Store::write_command(&[Change::put("large", [1; 4000])]))?;
    network.settle();
    for (_, _, bytes) in network.sent[seen..].iter().filter(|(_, to, _)| *to == 2) {
        slow.receive(bytes)?;
    }
    network.disk(2).lose_power_after(1);
    assert_eq!(slow.work(network.disk(2)), Err(Error::PowerLost));
    network.disk(2).crash(Unsynced::Torn(1));
    network.start(2, &[]);

    network.isolated = vec![2, 3];
    for _ in 0..100 {
        network.run(&[2, 3], 1);
        assert_eq!(network.leaders(), [1]);
    }
    assert!(network.write(1, "acknowledged"));
    network.isolated.clear();
    network.assert_recovers(&["large", "acknowledged"]);
    Ok(())
}

#[test]
fn leader_that_leaves_with_a_longer_log_does_not_stop_the_cluster() -> Result<(), Error> {
    for members in [&[1, 2][..], &[1, 2, 3, 4]] {
        for is_demoted in [false, true] {
            let mut network = Network::led_by_first(members);
            if members.len() == 4 {
                network.stop(4);
            }
            let leader = network.replica(1);
            if is_demoted { leader.add_learner(1) } else { leader.remove_member(1) }?;
            let change = network.work(1);
            network.deliver(&change);
            let acknowledgments = network.work_all();
            network.replica(1).propose(put("unsent"))?;
            network.deliver(&acknowledgments);
            let _lost = network.work(1);
            assert_eq!(network.leaders(), [0; 0]);
            network.assert_recovers(&[]);
        }
    }
    Ok(())
}

#[test]
fn read_ends_when_its_leader_becomes_the_only_voter() -> Result<(), Error> {
    let mut network = Network::led_by_first(&[1, 2]);
    network.replica(1).remove_member(2)?;
    let change = network.work(1);
    network.deliver(&change);
    let read = network.replica(1).read()?;
    network.settle();
    assert!(network.is_readable(1, read));
    network.assert_recovers(&[]);
    Ok(())
}

#[test]
fn new_voter_that_the_quorum_needs_can_start_after_the_leader_has_restarted() -> Result<(), Error> {
    for members in [&[1][..], &[1, 2, 3]] {
        let mut network = Network::led_by_first(members);
        if members.len() == 3 {
            network.stop(3);
        }
        assert!(network.write(1, "before"));
        network.replica(1).add_voter(4)?;
        network.run_all();
        network.stop(1);
        network.start(1, members);
        network.start(4, &[]);
        network.assert_recovers(&["before"]);
    }
    Ok(())
}

#[test]
fn change_waits_until_the_voters_that_have_a_log_stay_a_majority() -> Result<(), Error> {
    let mut network = Network::led_by_first(&[1, 2, 3]);
    network.isolated = vec![3];
    network.run(&[1], 11);
    assert_eq!(network.replica(1).remove_member(2), Err(Error::Busy), "replica 3 is silent");
    network.isolated.clear();
    network.wipe(3, &[]);
    network.replica(1).tick()?;
    for id in [1, 3] {
        let messages = network.work(id);
        network.deliver(&messages);
    }
    assert_eq!(network.replica(1).remove_member(2), Err(Error::Busy), "replica 3 is empty");
    network.run(&[1], 3);
    network.replica(1).remove_member(2)?;
    network.assert_recovers(&[]);
    Ok(())
}

#[test]
fn slow_snapshot_is_sent_once_and_a_lost_snapshot_again() -> Result<(), Error> {
    let mut network = Network::led_by_first(&[1, 2, 3]);
    network.isolated = vec![3];
    assert!(network.write(1, "missed"));
    network.replica(1).compact();
    network.settle();
    network.isolated.clear();
    let mut snapshots = 0;
    for _ in 0..8 {
        network.replica(1).tick()?;
        for _ in 0..20 {
            network.replica(1).read()?;
            let mut messages = network.work_all();
            let all = messages.len();
            messages.retain(|(_, _, bytes)| bytes.len() < 4096);
            snapshots += all - messages.len();
            network.deliver(&messages);
        }
    }
    assert_eq!(snapshots, 1);
    network.assert_recovers(&["missed"]);
    Ok(())
}

#[test]
fn new_voter_is_a_learner_until_it_has_caught_up() -> Result<(), Error> {
    let mut network = Network::led_by_first(&[1]);
    let request = network.replica(1).add_voter(2)?;
    network.run_all();
    assert_eq!(network.replica(1).members().learners, [2]);
    assert_eq!(network.replica(1).add_voter(2), Err(Error::Busy));
    assert_eq!(network.events_of(1), []);
    assert!(network.write(1, "meanwhile"));

    network.start(2, &[]);
    network.run(&[1], 1);
    assert_eq!(network.events_of(1).last(), Some(&Event::MembersChanged(request)));
    assert_eq!(network.replica(2).members().voters, [1, 2]);

    let again = network.replica(1).add_voter(2)?;
    network.settle();
    assert_eq!(network.events_of(1).last(), Some(&Event::MembersChanged(again)));
    Ok(())
}

#[test]
fn learner_that_was_wiped_unnoticed_is_promoted_only_after_it_has_caught_up() -> Result<(), Error> {
    let mut network = Network::led_by_first(&[1]);
    network.start(2, &[]);
    network.replica(1).add_learner(2)?;
    network.run(&[1], 3);
    network.stop(2);
    network.replica(1).add_voter(2)?;
    network.settle();
    assert_eq!(network.replica(1).members().voters, [1]);
    network.wipe(2, &[]);
    network.assert_recovers(&[]);
    assert_eq!(network.replica(1).members().voters, [1, 2]);
    Ok(())
}

#[test]
fn waiting_promotion_ends_with_a_removal_or_with_its_leader() -> Result<(), Error> {
    let mut network = Network::led_by_first(&[1, 2, 3]);
    let removed = network.replica(1).add_voter(4)?;
    network.settle();
    let orphaned = network.replica(1).add_voter(5)?;
    network.settle();
    let removal = network.replica(1).remove_member(4)?;
    network.settle();
    assert_eq!(network.events_of(1), [Event::Interrupted(removed), Event::MembersChanged(removal)]);
    network.replica(1).transfer_leadership(2)?;
    network.settle();
    assert!(network.events_of(1).contains(&Event::Interrupted(orphaned)));
    network.start(5, &[]);
    network.assert_recovers(&[]);
    assert_eq!(network.replica(2).members().learners, [5]);
    Ok(())
}

#[test]
fn new_voter_with_the_longest_log_learns_of_its_promotion_from_a_candidate() -> Result<(), Error> {
    let mut network = Network::led_by_first(&[1, 2, 3]);
    network.start(4, &[]);
    network.replica(1).add_learner(4)?;
    network.run(&[1], 3);
    network.replica(1).add_voter(4)?;
    // The entry of the request, its acknowledgments, and the promotion.
    for _ in 0..3 {
        let messages = network.work_all();
        network.deliver(&messages);
    }
    let acknowledgments = network.work_all();
    network.replica(1).propose(put("longer"))?;
    network.isolated = vec![2, 3];
    let append = network.work(1);
    network.deliver(&append);
    let _lost = network.work(4);

    // Only a heartbeat reaches 2 and 3, with the commit index of the promotion.
    network.isolated = vec![4];
    network.deliver(&acknowledgments);
    let _lost = network.work(1);
    network.replica(1).tick()?;
    let heartbeats = network.work(1);
    network.deliver(&heartbeats);
    let _lost = network.work_all();
    assert_eq!([2, 3, 4].map(|id| network.replica(id).members().voters.len()), [4, 4, 3]);

    network.wipe(1, &[]);
    network.isolated.clear();
    network.assert_recovers(&["longer"]);
    Ok(())
}

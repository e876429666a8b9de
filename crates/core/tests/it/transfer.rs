//! Transfers of leadership, message by message.

use quorarium_core::{Error, Event};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

use crate::network::{Network, put};

#[test]
fn target_gets_the_missing_entries_and_leads_without_a_tick() {
    let mut network = Network::led_by_first(&[1, 2, 3]);
    network.isolated = vec![3];
    assert!(network.write(1, "a"));
    network.isolated.clear();
    let request = network.replica(1).transfer_leadership(3).unwrap();
    assert_eq!(network.replica(1).propose(put("b")), Err(Error::Busy));
    assert_eq!(network.replica(1).add_learner(4), Err(Error::Busy));
    assert_eq!(network.replica(1).transfer_leadership(2), Err(Error::Busy));
    network.settle();
    assert_eq!(network.leaders(), [3]);
    assert_eq!(network.events_of(1).last(), Some(&Event::LeadershipTransferred(request)));
    network.replica(3).remove_member(1).unwrap();
    assert!(network.write(3, "b") && network.has(3, "a"));
}

#[test]
fn transfer_to_an_unreachable_voter_ends_and_the_leader_goes_on() {
    let mut network = Network::led_by_first(&[1, 2, 3]);
    network.isolated = vec![3];
    let request = network.replica(1).transfer_leadership(3).unwrap();
    network.run(&[1], 9);
    assert_eq!(network.events_of(1), []);
    network.run(&[1], 1);
    assert_eq!(network.events_of(1), [Event::Interrupted(request)]);
    assert!(network.write(1, "a"));
}

#[test]
fn transfer_of_an_isolated_leader_ends_within_two_election_timeouts() {
    let mut network = Network::led_by_first(&[1, 2, 3]);
    network.isolated = vec![1];
    network.run(&[1], 10);
    let request = network.replica(1).transfer_leadership(2).unwrap();
    network.run(&[1], 20);
    assert_eq!(network.replica(1).leader(), None);
    assert_eq!(network.events_of(1), [Event::Interrupted(request)]);
}

#[test]
fn only_a_voter_can_be_the_target_and_the_leader_itself_is_one() {
    let mut network = Network::led_by_first(&[1, 2, 3]);
    network.replica(1).add_learner(4).unwrap();
    network.settle();
    for target in [0, 4, 9] {
        assert!(matches!(network.replica(1).transfer_leadership(target), Err(Error::Invalid(_))));
    }
    assert_eq!(network.replica(2).transfer_leadership(3), Err(Error::NotLeader(Some(1))));
    let request = network.replica(1).transfer_leadership(1).unwrap();
    assert!(network.write(1, "a"));
    assert!(network.events_of(1).contains(&Event::LeadershipTransferred(request)));
}

#[test]
fn target_that_loses_its_log_does_not_campaign_and_rejoins() {
    let mut network = Network::led_by_first(&[1, 2, 3]);
    assert!(network.write(1, "a"));
    let request = network.replica(1).transfer_leadership(3).unwrap();
    let timeout_now = network.work(1);
    network.wipe(3, &[1, 2, 3]);
    network.deliver(&timeout_now);
    network.run(&[1], 10);
    assert_eq!(network.leaders(), [1]);
    assert_eq!(network.events_of(1).last(), Some(&Event::Interrupted(request)));
    network.assert_recovers(&["a"]);
}

//! A replica that has lost its log, or a part of it, must not decide anything until it has caught up.

use quorarium_core::{Change, Disk, Error, Store, Wal};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

use crate::FIRST_SEGMENT;
use crate::network::{Network, put};

const THREE: &[u64] = &[1, 2, 3];

fn remove_log(disk: &mut Disk) {
    for folder in ["/log/wal", "/log/snap"] {
        for name in disk.list(folder).unwrap() {
            disk.remove(&format!("{folder}/{name}")).unwrap();
        }
        disk.remove(folder).unwrap();
    }
}

/// Returns the offset of the frame that contains `text`.
fn frame_with(disk: &Disk, text: &[u8]) -> u64 {
    let bytes = disk.read(FIRST_SEGMENT).unwrap();
    let found = bytes.windows(text.len()).position(|it| it == text).unwrap();
    let mut start = 0;
    loop {
        let length = u32::from_le_bytes(*bytes[start..].first_chunk().unwrap()) as usize;
        let end = start + 8 + length.next_multiple_of(8);
        if end > found {
            return start as u64;
        }
        start = end;
    }
}

/// Only replicas 1 and 2 have an acknowledged write, and only replica 1 has applied it.
fn with_write_on_two() -> Network {
    let mut network = Network::led_by_first(THREE);
    network.isolated = vec![3];
    let command = Store::write_command(&[Change::put("acknowledged", [0; 2000])]);
    network.replica(1).propose(command).unwrap();
    for id in [1, 2, 1] {
        let messages = network.work(id);
        if !network.has(1, "acknowledged") {
            network.deliver(&messages);
        }
    }
    assert!(network.has(1, "acknowledged"));
    network.isolated.clear();
    network
}

/// Stops the leader, and damages the other copy of the write. The rest must wait for the leader.
fn assert_waits(members: &[u64], damage: impl Fn(&mut Disk)) {
    let mut network = with_write_on_two();
    network.stop(1);
    damage(network.stop(2));
    for _restart in 0..2 {
        network.start(2, members);
        network.run_all();
        assert_eq!(network.leaders(), [0; 0]);
        assert!(network.replica(2).is_catching_up());
        network.stop(2);
    }
    network.start(1, THREE);
    network.start(2, members);
    network.assert_recovers(&["acknowledged"]);
    // Replica 2 votes again.
    let leader = network.leaders()[0];
    network.stop(leader);
    network.assert_recovers(&["acknowledged"]);
}

#[test]
fn wiped_replica_waits_for_a_leader() {
    for members in [THREE, &[]] {
        assert_waits(members, |disk| *disk = Disk::new());
        assert_waits(members, remove_log);
    }
}

#[test]
fn replica_with_a_flipped_length_waits_for_a_leader() {
    assert_waits(THREE, |disk| {
        let header = frame_with(disk, b"acknowledged");
        disk.write(FIRST_SEGMENT, header + 2, &[1 << 6]).unwrap();
    });
}

#[test]
fn replica_whose_damage_looks_like_a_power_cut_waits_for_a_leader() {
    assert_waits(THREE, |disk| {
        let header = frame_with(disk, b"acknowledged");
        disk.write(FIRST_SEGMENT, header + 1000, &[1]).unwrap();
    });
    assert_waits(THREE, |disk| {
        let header = frame_with(disk, b"acknowledged");
        disk.set_len(FIRST_SEGMENT, header).unwrap();
    });
}

#[test]
fn wiped_replica_does_not_trust_old_messages() {
    let mut network = Network::led_by_first(THREE);
    network.wipe(2, THREE);
    network.run(&[1], 5);
    let mut old = network.sent.clone();
    old.retain(|(_, to, _)| *to == 2);
    network.isolated = vec![3];
    assert!(network.write(1, "acknowledged"));
    network.isolated.clear();
    network.stop(1);

    // The network repeats the founding of the cluster, and the first recovery.
    network.wipe(2, THREE);
    for message in old {
        network.deliver(&[message]);
        network.work(2);
    }
    network.run_all();
    assert_eq!(network.leaders(), [0; 0]);
    network.start(1, THREE);
    network.assert_recovers(&["acknowledged"]);
}

#[test]
fn wiped_replica_does_not_serve_a_deposed_leader() {
    let mut network = Network::led_by_first(THREE);
    network.isolated = vec![1];
    network.run(&[2, 3], 60);
    let leader = network.leaders()[1];
    assert!(network.write(leader, "acknowledged"));

    // The clock of replica 1 has stood still, so it still leads in its old term.
    let follower = 5 - leader;
    network.wipe(follower, THREE);
    network.isolated = vec![leader];
    assert!(!network.write(1, "stale"));
    let read = network.replica(1).read().unwrap();
    network.run(&[1], 30);
    assert!(!network.is_readable(1, read) && !network.has(1, "stale"));

    network.isolated.clear();
    network.assert_recovers(&["acknowledged"]);
}

#[test]
fn follower_that_is_wiped_under_its_leader_catches_up() {
    for members in [&[1, 2][..], THREE, &[1, 2, 3, 4]] {
        let mut network = Network::led_by_first(members);
        assert!(network.write(1, "before"));
        network.wipe(2, members);
        network.assert_recovers(&["before"]);
        assert_eq!(network.leaders(), [1]);
    }
}

#[test]
fn replica_that_restarts_before_it_has_caught_up_still_waits() {
    for rounds in 0..16 {
        let mut network = with_write_on_two();
        network.wipe(2, THREE);
        network.replica(1).tick().unwrap();
        for _ in 0..rounds {
            let messages = network.work_all();
            network.deliver(&messages);
        }
        network.stop(1);
        network.stop(2);
        network.start(2, THREE);
        network.run_all();
        for leader in network.leaders() {
            assert!(network.has(leader, "acknowledged"), "after {rounds} rounds");
        }
        network.start(1, THREE);
        network.assert_recovers(&["acknowledged"]);
    }
}

#[test]
fn vote_from_before_a_wipe_elects_no_second_leader() -> Result<(), Error> {
    const FIVE: &[u64] = &[1, 2, 3, 4, 5];
    let mut network = Network::led_by_first(FIVE);
    // After restarts, 2 and 3 know no leader. Both grant the pre-vote of 5, but only 2 gets the vote request.
    for id in [2, 3] {
        network.stop(id);
        network.start(id, FIVE);
    }
    (0..20).try_for_each(|_| network.replica(5).tick())?;
    let mut requests = Vec::new();
    for voters in [&[2, 3][..], &[2]] {
        requests = network.work(5);
        let reached: Vec<_> =
            requests.iter().filter(|it| voters.contains(&it.1)).cloned().collect();
        network.deliver(&reached);
        let responses = network.work_all();
        network.deliver(&responses);
    }

    network.isolated = vec![5];
    network.wipe(2, FIVE);
    network.run(&[1], 3);
    assert!(!network.replica(2).is_catching_up());
    network.isolated = vec![3, 5];
    assert!(network.write(1, "acknowledged"));
    network.stop(3);
    network.start(3, FIVE);
    network.deliver(&requests);
    network.settle();
    assert_eq!(network.leaders(), [1]);
    network.isolated.clear();
    network.assert_recovers(&["acknowledged"]);
    Ok(())
}

#[test]
fn only_voter_with_a_loss_is_damaged_until_the_caller_repairs_it() {
    let damages: [fn(&mut Disk); 4] = [
        remove_log,
        |disk| disk.write(FIRST_SEGMENT, frame_with(disk, b"saved") + 2, &[1 << 6]).unwrap(),
        |disk| disk.set_len(FIRST_SEGMENT, frame_with(disk, b"saved")).unwrap(),
        |disk| disk.write("/log/replica.state", 20, b"damage").unwrap(),
    ];
    for (number, damage) in damages.into_iter().enumerate() {
        let mut network = Network::led_by_first(&[1]);
        assert!(network.write(1, "saved"));
        damage(network.stop(1));
        let before = format!("{:?}", network.disk(1));
        assert!(matches!(network.try_start(1, &[1]), Err(Error::Damaged(_))), "{number}");
        assert_eq!(format!("{:?}", network.disk(1)), before);
        Wal::repair(network.disk(1), "/log").unwrap();
        network.start(1, &[1]);
        assert_eq!(network.replica(1).repairs().len(), 1);
        network.assert_recovers(&["saved"]);
    }
}

#[test]
fn founders_that_are_empty_at_different_times_found_no_cluster() -> Result<(), Error> {
    let mut network = Network::led_by_first(THREE);
    for id in [4, 5] {
        network.start(id, &[]);
        network.replica(1).add_voter(id)?;
        network.run(&[1], 3);
    }
    // Founder 3 reaches each other founder only while that founder is empty.
    network.wipe(3, THREE);
    for other in [2, 1] {
        network.wipe(other, THREE);
        network.isolated = vec![3, other];
        network.run(&[3], 3);
        network.isolated = vec![3];
        network.run(&[1, 2, 4, 5], 5);
    }
    assert!(network.replica(3).is_catching_up());
    Ok(())
}

#[test]
fn log_that_is_behind_its_store_is_damaged_until_the_caller_repairs_it() -> Result<(), Error> {
    let mut network = Network::led_by_first(THREE);
    let mut older = network.disk(2).clone();
    assert!(network.write(1, "saved"));
    older.write("/db", 0, &network.stop(2).read("/db")?)?;
    *network.disk(2) = older;
    assert!(matches!(network.try_start(2, THREE), Err(Error::Damaged(_))));
    Wal::repair(network.disk(2), "/log")?;
    network.start(2, THREE);
    assert!(network.replica(2).is_catching_up());
    network.assert_recovers(&["saved"]);
    Ok(())
}

/// Adds voters to the cluster of replica 1.
fn grown(founders: &[u64], added: &[u64]) -> Network {
    let mut network = Network::led_by_first(founders);
    for id in added {
        network.start(*id, &[]);
        network.replica(1).add_voter(*id).unwrap();
        network.run(&[1], 3);
    }
    assert_eq!(network.replica(1).members().voters, [founders, added].concat());
    assert!(network.write(1, "acknowledged"));
    network
}

#[test]
fn only_founder_that_is_wiped_rejoins_its_cluster() {
    let mut network = grown(&[1], &[2, 3]);
    network.wipe(1, &[1]);
    assert_eq!(network.replica(1).propose(put("split")), Err(Error::NotLeader(None)));
    network.assert_recovers(&["acknowledged"]);
}

#[test]
fn only_founder_whose_state_file_is_damaged_while_it_rejoins_is_not_the_only_voter() {
    for rounds in 0..16 {
        let mut network = grown(&[1], &[2, 3]);
        network.wipe(1, &[1]);
        network.isolated = vec![1];
        network.run_all();
        network.isolated.clear();
        let leader = network.leaders()[0];
        network.replica(leader).tick().unwrap();
        for _ in 0..rounds {
            let messages = network.work_all();
            network.deliver(&messages);
        }
        network.stop(1).write("/log/replica.state", 20, b"damage").unwrap();
        network.start(1, &[1]);
        assert!(network.replica(1).is_catching_up(), "after {rounds} rounds");
        network.assert_recovers(&["acknowledged"]);
    }
}

#[test]
fn founders_that_are_all_wiped_behind_a_partition_rejoin_their_cluster() {
    let mut network = grown(THREE, &[4, 5, 6, 7]);
    network.isolated = THREE.to_vec();
    for id in THREE {
        network.wipe(*id, THREE);
    }
    network.run_all();
    assert!(matches!(network.leaders()[..], [4..=7]), "{:?}", network.leaders());
    network.isolated.clear();
    network.assert_recovers(&["acknowledged"]);
}

#[test]
fn unnoticed_wipe_during_two_changes_of_members_does_not_stop_the_cluster() -> Result<(), Error> {
    for is_started in [false, true] {
        let mut network = grown(THREE, &[]);
        network.wipe(3, THREE);
        network.isolated = vec![3];
        if is_started {
            network.start(4, &[]);
        }
        network.replica(1).add_voter(4)?;
        network.run(&[1], 3);
        network.replica(1).add_learner(5)?;
        let mut change = network.work(1);
        change.retain(|(_, to, _)| *to == 2);
        network.deliver(&change);
        network.work(2);
        network.stop(1);
        network.start(1, THREE);
        network.isolated.clear();
        if !is_started {
            network.start(4, &[]);
        }
        network.start(5, &[]);
        network.assert_recovers(&["acknowledged"]);
    }
    Ok(())
}

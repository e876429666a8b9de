//! Only `found` starts a cluster, and its misuse splits none.

use quorarium_core::{Disk, Error, Outcome, Replica, ReplicaConfig, Store, crash_test};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

use crate::network::{Network, put};

const THREE: &[u64] = &[1, 2, 3];

fn is_invalid(found: &Result<(), Error>) -> bool {
    matches!(found, Err(Error::Invalid(_)))
}

#[test]
fn open_starts_no_cluster_and_found_can_follow_it() {
    for members in [&[1][..], THREE] {
        let mut network = Network::default();
        network.start_all(members);
        network.run_all();
        assert_eq!(network.leaders(), [0; 0]);
        network.stop(1);
        network.found(1, members).unwrap();
        network.start(1, members);
        network.assert_recovers(&[]);
        assert_eq!(network.replica(1).members().voters, members);
    }
}

#[test]
fn only_the_first_initial_member_founds() {
    let mut network = Network::default();
    assert!(is_invalid(&network.found(2, THREE)));
    assert!(is_invalid(&network.found(2, &[])));
    assert!(!network.disk(2).exists("/log"));
    network.found(2, &[2, 1, 3]).unwrap();
    network.start_all(THREE);
    network.assert_recovers(&[]);
}

#[test]
fn second_founding_is_invalid_and_leaves_a_running_replica_alone() {
    let mut network = Network::led_by_first(THREE);
    let other = Store::open(&mut Disk::new(), "/db").unwrap();
    assert!(is_invalid(&Replica::found(
        network.disk(1),
        "/log",
        &ReplicaConfig::new(1, THREE),
        &other
    )));
    assert!(network.write(1, "acknowledged"));

    // A message of its cluster is enough for a wiped replica.
    network.wipe(2, THREE);
    network.replica(1).tick().unwrap();
    let heartbeats = network.work(1);
    network.deliver(&heartbeats);
    network.work(2);
    network.stop(2);
    assert!(is_invalid(&network.found(2, &[2])));
}

#[test]
fn cluster_has_no_leader_until_all_initial_members_have_joined() {
    let mut network = Network::default();
    network.found(1, THREE).unwrap();
    network.start(1, THREE);
    network.start(2, THREE);
    network.run_all();
    for id in [1, 2] {
        assert_eq!(network.replica(id).propose(put("early")), Err(Error::NotLeader(None)));
    }
    network.start(3, THREE);
    network.run(&[1], 1);
    for id in 1..=3 {
        assert_eq!(network.replica(id).leader(), Some(1));
        assert_eq!(network.replica(id).members().voters, THREE);
    }
}

#[test]
fn founding_ends_although_all_replicas_restart_after_any_message() {
    for messages in 0.. {
        let mut network = Network::default();
        network.found(1, THREE).unwrap();
        network.start_all(THREE);
        let mut in_flight = network.work_all();
        for _ in 0..messages {
            network.deliver(&[in_flight.remove(0)]);
            in_flight.extend(network.work_all());
        }
        for id in THREE {
            network.stop(*id);
            network.start(*id, &[]);
        }
        // Replica 2 finishes the founding if it is a voter by now.
        network.run(&[2], 20);
        network.assert_recovers(&[]);
        assert_eq!(network.replica(3).members().voters, THREE);
        if in_flight.is_empty() {
            return assert!(messages > 20);
        }
    }
}

#[test]
fn power_cut_in_found_founds_entirely_or_not_at_all() {
    let found = |disk: &mut Disk, (): &mut ()| -> Outcome {
        let store = Store::open(disk, "/db")?;
        Ok(Replica::found(disk, "/log", &ReplicaConfig::new(1, &[1, 2]), &store)?)
    };
    let check = |disk: &mut Disk, (): &()| -> Outcome {
        let mut network = Network::default();
        network.disks.insert(1, disk.clone());
        network.start(1, &[1, 2]);
        let is_founded = !network.replica(1).is_catching_up();
        network.stop(1);
        for mut disk in [network.disk(1).clone(), disk.clone()] {
            assert_eq!(found(&mut disk, &mut ()).is_err(), is_founded);
            let mut network = Network::default();
            network.disks.insert(1, disk);
            network.start_all(&[1, 2]);
            network.settle();
            assert_eq!(network.replica(2).members().voters, [1, 2]);
            assert!(network.write(1, "first"));
        }
        Ok(())
    };
    let mut opened = Network::default();
    opened.start(1, &[1, 2]);
    for disk in [Disk::new(), opened.stop(1).clone()] {
        assert!(crash_test(&disk, found, check).unwrap() > 10);
    }
}

#[test]
fn wiped_founder_that_founds_again_acknowledges_nothing_and_gets_an_error() -> Result<(), Error> {
    let mut network = Network::led_by_first(THREE);
    assert!(network.write(1, "acknowledged"));
    *network.stop(1) = Disk::new();
    network.found(1, THREE)?;
    network.start(1, THREE);
    assert_eq!(network.run_with_rejections(), [1]);
    assert_eq!(network.replica(1).propose(put("split")), Err(Error::NotLeader(None)));
    assert!(matches!(network.leaders()[..], [2 | 3]));

    network.wipe(1, THREE);
    network.assert_recovers(&["acknowledged"]);
    Ok(())
}

#[test]
fn initial_members_get_the_state_of_the_founder() -> Result<(), Error> {
    let mut network = Network::default();
    for (id, key) in [(1, "founder"), (3, "other")] {
        let disk = network.disks.entry(id).or_default();
        Store::open(disk, "/db")?.put(disk, key, "")?;
    }
    network.found(1, THREE)?;
    network.start_all(THREE);
    network.assert_recovers(&["founder"]);
    assert!(!network.has(3, "other"));
    Ok(())
}

#[test]
fn survivor_founds_a_new_cluster_although_a_power_cut_hits_a_member_with_an_old_store() {
    let mut old = Network::led_by_first(THREE);
    old.isolated = vec![2];
    assert!(old.write(1, "only in the old cluster"));
    for operations in 0.. {
        let mut network = Network::default();
        for id in [1, 2] {
            let disk = network.disks.entry(id).or_default();
            disk.write("/db", 0, &old.disk(id).read("/db").unwrap()).unwrap();
            disk.sync("/db").and_then(|()| disk.sync("/")).unwrap();
        }
        network.found(2, &[2, 1]).unwrap();
        network.start_all(&[2, 1]);
        network.disk(1).lose_power_after(operations);
        let is_cut = loop {
            let messages = network.work(2);
            network.deliver(&messages);
            let disk = network.disks.get_mut(&1).unwrap();
            match network.replicas.get_mut(&1).unwrap().work(disk) {
                Ok(output) if output.messages.is_empty() => break false,
                Ok(output) => {
                    output
                        .messages
                        .iter()
                        .for_each(|it| network.replica(2).receive(&it.1).unwrap());
                }
                Err(_) => break true,
            }
        };
        network.stop(1);
        network.start(1, &[]);
        network.assert_recovers(&[]);
        assert!(!network.has(1, "only in the old cluster"), "after {operations} operations");
        if !is_cut {
            return assert!(operations > 20);
        }
    }
}

//! A replica belongs to one cluster, whose founders had equal states.

use quorarium_core::{Disk, Error, Replica, ReplicaConfig, Store};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

use crate::network::{Network, put};

/// Returns a message with which replica 1 replicates a write to replica 2.
fn append_of(network: &mut Network) -> Vec<u8> {
    network.replica(1).propose(put("foreign")).unwrap();
    network.work(1).into_iter().find(|(_, to, _)| *to == 2).unwrap().2
}

#[test]
fn message_of_another_cluster_with_equal_settings_is_malformed() {
    let mut network = Network::led_by_first(&[1, 2, 3]);
    let mut other = Network::led_by_first(&[1, 2, 3]);
    let append = append_of(&mut other);
    for _restart in 0..2 {
        assert!(matches!(network.replica(2).receive(&append), Err(Error::Malformed(_))));
        network.stop(2);
        network.start(2, &[]);
    }
    // The messages of the other cluster's first election have no cluster ID yet.
    for (_, to, bytes) in &other.sent {
        assert!(matches!(network.replica(*to).receive(bytes), Ok(()) | Err(Error::Malformed(_))));
        assert_eq!(network.work(*to), []);
    }
    network.assert_recovers(&[]);
    assert!(!network.has(2, "foreign"));
}

#[test]
fn new_replica_rejects_a_cluster_with_other_founders() {
    let append = append_of(&mut Network::led_by_first(&[1, 2, 3]));
    let mut network = Network::default();
    network.start(2, &[1, 2]);
    assert!(matches!(network.replica(2).receive(&append), Err(Error::Malformed(_))));
}

#[test]
fn only_founder_that_is_wiped_founds_another_cluster() -> Result<(), Error> {
    let mut network = Network::led_by_first(&[1]);
    network.replica(1).add_voter(2)?;
    network.start(2, &[]);
    network.assert_recovers(&[]);
    network.wipe(1, &[1]);
    network.replica(1).add_voter(2)?;
    let (_, _, probe) = network.work(1).remove(0);
    assert!(matches!(network.replica(2).receive(&probe), Err(Error::Malformed(_))));
    Ok(())
}

#[test]
fn founders_with_unequal_states_are_malformed_and_elect_no_leader() -> Result<(), Error> {
    let mut network = Network::default();
    let mut disk = Disk::new();
    Store::open(&mut disk, "/db")?.put(&mut disk, "only", "here")?;
    network.disks.insert(3, disk);
    for id in 1..=3 {
        network.start(id, &[1, 2, 3]);
    }
    let mut malformed = 0;
    for _ in 0..100 {
        network.replicas.values_mut().try_for_each(Replica::tick)?;
        for (from, to, bytes) in network.work_all() {
            if let Err(error) = network.replica(to).receive(&bytes) {
                assert!(matches!(error, Error::Malformed(_)) && [from, to].contains(&3), "{error}");
                malformed += 1;
            }
        }
    }
    assert!(malformed > 0 && network.leaders().is_empty());
    Ok(())
}

#[test]
fn founder_that_has_waited_for_the_others_campaigns_at_once() -> Result<(), Error> {
    for first in 1..=3 {
        let mut network = Network::default();
        for id in 1..=3 {
            network.start(id, &[1, 2, 3]);
        }
        (0..20).try_for_each(|_| network.replica(first).tick())?;
        network.settle();
        assert_eq!(network.leaders(), [first]);
        network.stop(first);
        network.assert_recovers(&[]);
    }
    Ok(())
}

#[test]
fn equal_nonces_give_equal_messages() {
    let first_messages = |nonce| {
        let mut config = ReplicaConfig::new(1, &[1, 2]);
        config.nonce = nonce;
        let disk = &mut Disk::new();
        let store = Store::open(disk, "/db")?;
        let mut replica = Replica::open(disk, "/log", &config, store)?;
        replica.tick()?;
        replica.work(disk).map(|output| output.messages)
    };
    assert_eq!(first_messages(Some(7)).unwrap(), first_messages(Some(7)).unwrap());
    assert_ne!(first_messages(None).unwrap(), first_messages(None).unwrap());
    assert!(matches!(first_messages(Some(0)), Err(Error::Invalid(_))));
}

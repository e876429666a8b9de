//! A replica belongs to one cluster.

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
fn only_founder_that_founds_again_has_another_cluster() -> Result<(), Error> {
    let mut network = Network::led_by_first(&[1]);
    network.replica(1).add_voter(2)?;
    network.start(2, &[]);
    network.assert_recovers(&[]);
    *network.stop(1) = Disk::new();
    network.found(1, &[1])?;
    network.start(1, &[1]);
    network.replica(1).add_voter(2)?;
    let (_, _, probe) = network.work(1).remove(0);
    assert!(matches!(network.replica(2).receive(&probe), Err(Error::Malformed(_))));
    Ok(())
}

#[test]
fn equal_nonces_give_equal_messages() {
    let first_messages = |nonce| {
        let mut config = ReplicaConfig::new(1, &[1, 2]);
        config.nonce = nonce;
        let disk = &mut Disk::new();
        let store = Store::open(disk, "/db")?;
        Replica::found(disk, "/log", &config, &store)?;
        let mut replica = Replica::open(disk, "/log", &config, store)?;
        replica.tick()?;
        replica.work(disk).map(|output| output.messages)
    };
    assert_eq!(first_messages(Some(7)).unwrap(), first_messages(Some(7)).unwrap());
    assert_ne!(first_messages(None).unwrap(), first_messages(None).unwrap());
    assert!(matches!(first_messages(Some(0)), Err(Error::Invalid(_))));
}

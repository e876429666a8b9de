//! Opens the disks that replicas have stored at earlier commits. Never regenerate them.

use quorarium_core::{Disk, Error, Wal};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

use crate::network::Network;

/// Each file is a line with its replica, path, length and the length of its data, and then that data.
///
/// Replicas 1 to 3 wrote `a`, added 4, removed 3 and wrote `b`. Replica 4 missed `c`. A power cut tore the next write on
/// replica 2.
const WITHOUT_STATE_FILE: &[u8] = include_bytes!("replicas-4e047c65.bin");
/// The same history, with `replica.state`.
const WITH_STATE_FILE: &[u8] = include_bytes!("replicas-3c6bf66a.bin");
/// The founders 1 to 3 in their rounds of founding. None, replica 2, or replicas 1 and 2 have stored the initial state.
const FOUNDING: [&[u8]; 3] = [
    include_bytes!("replicas-4d1a8ef5-founding-0.bin"),
    include_bytes!("replicas-4d1a8ef5-founding-1.bin"),
    include_bytes!("replicas-4d1a8ef5-founding-2.bin"),
];
/// Replicas 1 to 3 wrote `a`, added 4, and wrote `b` and `c`. Replica 3 was wiped, and is catching up.
const CATCHING_UP: &[u8] = include_bytes!("replicas-4d1a8ef5-catching-up.bin");

const THREE: &[u64] = &[1, 2, 3];

fn released_disks(mut rest: &[u8]) -> Result<Network, Error> {
    let mut network = Network::default();
    while let Some(end) = rest.iter().position(|byte| *byte == b'\n') {
        let fields: Vec<&str> = str::from_utf8(&rest[..end]).unwrap().split(' ').collect();
        let [id, path, len, data_len] = fields[..] else { panic!("{fields:?}") };
        let data;
        (data, rest) = rest[end + 1..].split_at(data_len.parse().unwrap());
        let disk: &mut Disk = network.disks.entry(id.parse().unwrap()).or_default();
        disk.create_dir(bolt::directory_of(path))?;
        disk.write(path, 0, data)?;
        disk.set_len(path, len.parse().unwrap())?;
        for synced in [path, bolt::directory_of(path), "/"] {
            disk.sync(synced)?;
        }
    }
    Ok(network)
}

#[test]
fn any_two_of_three_released_replicas_elect_a_leader_and_have_every_write() -> Result<(), Error> {
    [WITHOUT_STATE_FILE, WITH_STATE_FILE].into_iter().try_for_each(start_in_each_order)
}

fn start_in_each_order(sample: &[u8]) -> Result<(), Error> {
    for (first, late) in [([1, 2], 4), ([2, 4], 1), ([1, 4], 2)] {
        let mut network = released_disks(sample)?;
        let founders = |id| if id == 4 { &[][..] } else { &[1, 2, 3] };
        for id in first {
            network.start(id, founders(id));
            assert_eq!(network.replica(id).repairs().len(), usize::from(id == 2));
        }
        network.assert_recovers(&["a", "b", "c"]);
        network.start(late, founders(late));
        network.assert_recovers(&["a", "b", "c"]);
        // The cluster has an ID by now, and restores a wiped member.
        network.wipe(2, founders(2));
        network.assert_recovers(&["a", "b", "c"]);
    }
    Ok(())
}

#[test]
fn released_replica_whose_log_needs_a_repair_waits_for_a_leader() -> Result<(), Error> {
    let mut network = released_disks(WITHOUT_STATE_FILE)?;
    let damaged = super::flipped(network.disk(2), super::FIRST_SEGMENT, 100);
    *network.disk(2) = damaged;
    assert!(matches!(network.try_start(2, &[]), Err(Error::Damaged(_))));
    Wal::repair(network.disk(2), "/log")?;
    network.start(2, &[]);
    network.start(4, &[]);
    network.run_all();
    assert_eq!(network.leaders(), [0; 0]);
    network.start(1, &[]);
    network.assert_recovers(&["a", "b", "c"]);
    Ok(())
}

#[test]
fn released_replica_that_is_catching_up_does_not_vote_until_it_has() -> Result<(), Error> {
    let mut network = released_disks(CATCHING_UP)?;
    network.start_all(THREE);
    network.run_all();
    assert!(network.leaders().is_empty() && network.replica(3).is_catching_up());
    network.start(4, &[]);
    network.assert_recovers(&["a", "b", "c"]);
    network.stop(1);
    network.assert_recovers(&["a", "b", "c"]);
    Ok(())
}

#[test]
fn released_founding_without_an_initial_state_needs_only_found() -> Result<(), Error> {
    let mut network = released_disks(FOUNDING[0])?;
    network.found(1, THREE)?;
    network.start_all(THREE);
    network.assert_recovers(&[]);
    Ok(())
}

#[test]
fn released_founding_of_a_minority_is_reported_until_its_directory_is_deleted() -> Result<(), Error>
{
    let mut network = released_disks(FOUNDING[1])?;
    network.found(1, THREE)?;
    network.start_all(THREE);
    assert_eq!(network.run_with_rejections(), [2]);
    assert_eq!(network.leaders(), [0; 0]);
    network.wipe(2, THREE);
    network.assert_recovers(&[]);
    Ok(())
}

#[test]
fn released_founding_of_a_majority_elects_a_leader() -> Result<(), Error> {
    let mut network = released_disks(FOUNDING[2])?;
    assert!(matches!(network.found(1, THREE), Err(Error::Invalid(_))));
    network.start_all(THREE);
    network.assert_recovers(&[]);
    assert!(!network.replica(3).is_catching_up());
    Ok(())
}

//! The published test cluster finds the usual mistakes of a state machine, and passes a correct one.

use std::cell::Cell;
use std::rc::Rc;

use quorarium_core::{
    Change, ClusterFailure, Disk, Error, Event, StateMachine, Store, TestCluster, cluster_test,
};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

#[derive(Clone, Copy, PartialEq)]
enum Mistake {
    None,
    AppliesRetries,
    OmitsRequestFromSnapshot,
    UsesLocalState,
    RestoresNothing,
}

/// Counts requests. A command is the number of its request.
struct Counter {
    count: u8,
    last_request: u8,
    local: u8,
    mistake: Mistake,
}

impl StateMachine for Counter {
    type Response = u8;

    fn apply(&mut self, _: &mut Disk, _: u64, command: &[u8]) -> Result<u8, Error> {
        if command[0] > self.last_request || self.mistake == Mistake::AppliesRetries {
            self.count += 1;
            self.last_request = command[0];
        }
        Ok(self.count)
    }

    fn snapshot(&self) -> Vec<u8> {
        let is_omitted = self.mistake == Mistake::OmitsRequestFromSnapshot;
        let is_local = self.mistake == Mistake::UsesLocalState && self.count > 0;
        vec![
            self.count,
            if is_omitted { 0 } else { self.last_request },
            self.local * u8::from(is_local),
        ]
    }

    fn restore(&mut self, _: &mut Disk, snapshot: &[u8]) -> Result<(), Error> {
        if self.mistake != Mistake::RestoresNothing {
            self.count = snapshot[0];
            self.last_request = snapshot[1];
        }
        Ok(())
    }
}

fn count(seeds: impl IntoIterator<Item = u64>, mistake: Mistake) -> Result<(), ClusterFailure> {
    let starts = Rc::new(Cell::new(0_u8));
    let open = move |_: &mut Disk| {
        starts.set(starts.get().wrapping_add(1));
        Ok(Counter { count: 0, last_request: 0, local: starts.get(), mistake })
    };
    cluster_test(seeds, open, |cluster| {
        for request in 1..=30 {
            let count = cluster.propose([request])?;
            if count != request || cluster.read()?.count != request {
                return Err(format!("request {request} counts {count}").into());
            }
        }
        Ok(())
    })
}

#[test]
fn correct_state_machine_passes() {
    count(0..100, Mistake::None).unwrap();
}

#[test]
fn each_mistake_fails_with_a_seed_that_repeats_it() {
    for mistake in
        [Mistake::AppliesRetries, Mistake::OmitsRequestFromSnapshot, Mistake::RestoresNothing]
    {
        let failure = count(0..100, mistake).unwrap_err();
        assert_eq!(count([failure.seed], mistake), Err(failure));
    }
    let message = count(0..1, Mistake::UsesLocalState).unwrap_err().message;
    assert!(message.starts_with("replicas 1 and 2 have different snapshots"), "{message}");
}

#[test]
fn state_that_a_restart_loses_fails_the_check_even_without_faults() -> Result<(), Error> {
    let mistake = Mistake::RestoresNothing;
    let open = move |_: &mut Disk| Ok(Counter { count: 0, last_request: 0, local: 0, mistake });
    let mut cluster = TestCluster::new(1, open)?;
    (1..=30).try_for_each(|request| cluster.propose([request]).map(drop))?;
    let failure = cluster.check_replicas().unwrap_err();
    assert_eq!(failure.to_string(), "a restart has changed the snapshot");
    Ok(())
}

#[test]
fn faults_restart_replicas_and_change_the_leader_in_clusters_of_any_size() -> Result<(), Error> {
    for replicas in 1..=5 {
        let starts = Rc::new(Cell::new(0));
        let counted = Rc::clone(&starts);
        let mut cluster = TestCluster::with_faults(replicas, replicas, move |disk| {
            counted.set(counted.get() + 1);
            Store::open(disk, "/db")
        })?;
        let mut leaders = std::collections::BTreeSet::new();
        for value in 0..60 {
            cluster.propose(Store::write_command(&[Change::put("key", [value])]))??;
            let leader = cluster.leader()?;
            assert_eq!(leader.machine().get("key").unwrap().value[..], [value]);
            assert_eq!(leader.leader(), Some(leader.id()));
            leaders.insert(leader.id());
        }
        assert!(starts.get() > replicas + 3 && (leaders.len() > 1 || replicas == 1), "{replicas}");
    }
    Ok(())
}

#[test]
fn request_without_a_majority_fails_until_the_cluster_heals() -> Result<(), Error> {
    let open = |disk: &mut Disk| Store::open(disk, "/db");
    assert!(matches!(TestCluster::new(0, open), Err(Error::Invalid(_))));
    let mut cluster = TestCluster::new(2, open)?;
    cluster.isolate(1);
    assert!(matches!(cluster.read(), Err(Error::Unavailable(_))));
    assert!(matches!(cluster.propose(""), Err(Error::Unavailable(_))));
    cluster.heal()?;
    assert!(matches!(cluster.propose(""), Err(Error::Invalid(_))));
    assert_eq!(cluster.read()?.revision(), 1);
    Ok(())
}

#[test]
fn leader_can_be_moved_removed_and_replaced_under_faults() {
    let test = |cluster: &mut TestCluster<Store>| {
        cluster.propose(Store::write_command(&[Change::put("a", "1")]))??;
        while cluster.leader()?.members().voters != [2, 3, 7] {
            let leader = cluster.leader()?;
            let requested = match leader.members().voters[..] {
                [1, 2, 3] => leader.add_voter(7),
                _ if leader.id() == 1 => leader.transfer_leadership(7),
                [1, ..] => leader.remove_member(1),
                [2, 3, 7] => break,
                ref other => panic!("the voters are {other:?}"),
            };
            assert!(matches!(requested, Ok(_) | Err(Error::Busy)), "{requested:?}");
        }
        cluster.heal()?;
        assert!(cluster.replica(7).unwrap().machine().get("a").is_some());
        Ok(())
    };
    cluster_test(0..60, |disk| Store::open(disk, "/db"), test).unwrap();
}

#[test]
fn tick_returns_only_the_events_of_own_requests_and_all_of_them() -> Result<(), Error> {
    let mut cluster = TestCluster::new(3, |disk| Store::open(disk, "/db"))?;
    let leader = cluster.leader()?;
    let id = leader.id();
    let request = leader.propose(Store::write_command(&[]))?;
    assert_eq!(cluster.propose(Store::write_command(&[Change::put("a", "1")]))?, Ok(2));
    assert_eq!(cluster.tick()?, [(id, Event::Applied(request, Ok(1)))]);
    assert_eq!(cluster.tick()?, []);
    Ok(())
}

//! Tests upgrades, and the rules of 3.5 and 3.6 that need several members.

use super::lab::Lab;
use crate::mvcc::{Backend as _, Bucket};
use crate::request::{
    AlarmAction, AlarmChange, AlarmKind, MemberAdd, MemberUpdate, Reply, Request, RequestError,
};
use crate::wal::SegmentName;

fn cluster(size: usize, version: &str) -> (Lab, usize) {
    let mut lab = Lab::with(size, |config| {
        config.version = version.parse().unwrap();
        config.snapshot_count = 10;
    });
    let leader = lab.elect();
    // Membership changes need five seconds of stable connections.
    lab.ticks(60);
    (lab, leader)
}

fn restart_as(lab: &mut Lab, version: &str) {
    for node in 0..lab.machines.len() {
        lab.power_cut(node, false);
        lab.configs[node].version = version.parse().unwrap();
        lab.boot(node);
    }
    lab.ticks(80);
}

fn meta(lab: &Lab, key: &str) -> Option<Vec<u8>> {
    lab.view(0).store().unwrap().backend().get(Bucket::Meta, key.as_bytes()).map(Vec::from)
}

#[test]
fn a_cluster_is_upgraded_by_restarting_it_and_cannot_go_back() {
    let (mut lab, _) = cluster(3, "3.4.34");
    for (version, of_cluster, storage) in
        [("3.5.0", "3.5.0", None), ("3.6.14", "3.6.0", Some("3.6.0"))]
    {
        (0..12).for_each(|_| drop(lab.put(0, "written", version).unwrap()));
        restart_as(&mut lab, version);
        assert_eq!(lab.get(1, "written").as_deref(), Some(version), "the data stays");
        assert_eq!(lab.view(0).cluster().unwrap().version(), Some(of_cluster), "{version}");
        assert_eq!(meta(&lab, "storageVersion"), storage.map(Vec::from), "{version}");
        assert_eq!(meta(&lab, "term"), Some(lab.view(0).term().to_be_bytes().into()), "{version}");
    }
    // This write also makes the commit index durable, so the restart replays the new cluster version.
    lab.put(0, "written", "last").unwrap();
    restart_as(&mut lab, "3.5.33");
    let reason = lab.machines[0].died_of.take().expect("it refuses to start").reason;
    assert!(reason.starts_with("invalid downgrade"), "{reason}");
}

fn add(lab: &mut Lab, leader: usize, is_learner: bool) -> Result<u64, RequestError> {
    let add = MemberAdd { peer_urls: vec!["http://new:2380".to_owned()], is_learner };
    let reply = lab.call(leader, Request::MemberAdd(add))?;
    let Reply::MemberChange(change) = reply else { panic!("not a member: {reply:?}") };
    Ok(change.member.unwrap().id)
}

#[test]
fn from_3_5_30_a_member_is_added_while_another_is_down() {
    for (version, error) in [("3.5.29", Some(RequestError::Unhealthy)), ("3.5.30", None)] {
        let (mut lab, leader) = cluster(4, version);
        lab.cut_off.insert((leader + 1) % 4);
        lab.ticks(60);
        assert_eq!(add(&mut lab, leader, false).err(), error, "{version}");
    }
}

#[test]
fn from_3_5_31_an_updated_learner_is_still_listed_as_a_learner() {
    for (version, is_learner) in [("3.5.30", false), ("3.5.31", true)] {
        let (mut lab, leader) = cluster(1, version);
        let id = add(&mut lab, leader, true).unwrap();
        let peer_urls = vec!["http://other:2380".to_owned()];
        lab.call(leader, Request::MemberUpdate(MemberUpdate { id, peer_urls })).unwrap();
        let member = lab.view(leader).cluster().unwrap().member(id).unwrap();
        assert_eq!(member.is_learner, is_learner, "{version}");
    }
}

#[test]
fn from_3_6_clearing_one_alarm_leaves_the_other_in_force() {
    use AlarmAction::{Activate, Deactivate};
    use AlarmKind::{Corrupt, NoSpace};
    for (version, error) in [("3.5.33", None), ("3.6.0", Some(RequestError::NoSpace))] {
        let (mut lab, _) = cluster(1, version);
        for (action, alarm) in [(Activate, NoSpace), (Activate, Corrupt), (Deactivate, Corrupt)] {
            lab.call(0, Request::Alarm(AlarmChange { action, member_id: 7, alarm })).unwrap();
        }
        assert_eq!(lab.put(0, "a", "1").err(), error, "{version}");
    }
}

/// Stops every member, and takes n1's WAL back to before four puts that its database has. Returns n1's WAL.
fn rewind_wal(lab: &mut Lab) -> (String, Vec<u8>) {
    let path =
        format!("{}/{}", lab.configs[0].wal_dir(), SegmentName { sequence: 0, first_index: 0 });
    let earlier = contents(lab, &path);
    for key in ["a", "b", "c", "d"] {
        lab.put(0, key, "1").unwrap();
    }
    lab.ticks(3);
    for node in 0..lab.machines.len() {
        lab.power_cut(node, true);
    }
    let disk = &mut lab.machines[0].disk;
    let file = disk.open(&path).unwrap();
    disk.set_len(file, 0).unwrap();
    disk.write(file, 0, &earlier).unwrap();
    (path, earlier)
}

fn contents(lab: &Lab, path: &str) -> Vec<u8> {
    let disk = &lab.machines[0].disk;
    let file = disk.open(path).unwrap();
    disk.read_range(file, 0..disk.data_end(file)).unwrap()
}

/// A cluster that takes no snapshot.
fn young_cluster(size: usize, version: &str) -> Lab {
    let mut lab = Lab::with(size, |config| config.version = version.parse().unwrap());
    lab.elect();
    lab.ticks(10);
    lab
}

/// Starts n1, and returns its exit message if it exits.
fn start(lab: &mut Lab, is_forced: bool) -> Option<String> {
    lab.kill(0);
    lab.configs[0].forces_new_cluster = is_forced;
    lab.boot(0);
    lab.ticks(30);
    lab.machines[0].died_of.take().map(|exit| exit.reason)
}

#[test]
fn forced_start_destroys_a_wal_that_is_behind_the_database() {
    for version in ["3.5.22", "3.5.35", "3.6.1", "3.6.16", "3.7.0", "3.7.3"] {
        let mut lab = young_cluster(3, version);
        let last = lab.view(0).store().unwrap().consistent_index();
        rewind_wal(&mut lab);
        let exit = start(&mut lab, true).expect(version);
        // Two removals follow the four puts, but raft counts them from the end of the WAL.
        let id = lab.configs[0].id;
        let commit = last + 6;
        let expected = format!("{id:x} state.commit {commit} is out of range [0, {}]", last + 2);
        assert_eq!(exit, expected, "{version}");
        let exit = start(&mut lab, false).expect(version);
        assert!(exit.starts_with("failed to read WAL, cannot be repaired"), "{version}: {exit}");
    }
}

#[test]
fn forced_start_refuses_a_wal_that_is_behind_the_database_since_the_fix() {
    for (version, size) in [("3.5.36", 3), ("3.6.17", 3), ("3.7.4", 3), ("3.6.17", 1)] {
        let mut lab = young_cluster(size, version);
        let last = lab.view(0).store().unwrap().consistent_index();
        let (path, wal) = rewind_wal(&mut lab);
        let expected = format!(
            "discovery failed: adjusted commit index {} exceeds the last WAL entry index {last}",
            last + 4
        );
        assert_eq!(start(&mut lab, true), Some(expected), "{version}");
        assert!(contents(&lab, &path).starts_with(&wal), "{version}");
        assert_eq!(start(&mut lab, false), None, "{version}");
    }
}

#[test]
fn forced_start_writes_no_gap_without_removals_or_before_3_5_22() {
    for (version, size) in [("3.5.30", 1), ("3.5.21", 3), ("3.4.34", 3)] {
        let mut lab = young_cluster(size, version);
        rewind_wal(&mut lab);
        assert_eq!(start(&mut lab, true), None, "{version}");
        assert_eq!(start(&mut lab, false), None, "{version}");
    }
}

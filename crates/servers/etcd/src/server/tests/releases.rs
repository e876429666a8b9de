//! Tests upgrades, and the rules of 3.5 and 3.6 that need several members.

use super::lab::Lab;
use crate::mvcc::{Backend as _, Bucket};
use crate::request::{
    AlarmAction, AlarmChange, AlarmKind, MemberAdd, MemberUpdate, Reply, Request, RequestError,
};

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

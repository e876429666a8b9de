//! Tests bootstrapping a cluster, and the member list and status that it reports.

use raft::Role;

use super::lab::Lab;
use crate::request::{Put, Reply, Request};
use crate::server::{Phase, ServerEvent};

#[test]
fn three_new_servers_elect_one_leader_and_serve() {
    let mut lab = Lab::new(3);
    let leader = lab.elect();
    assert_eq!(lab.leaders(), [leader], "one leader");
    for node in 0..3 {
        let view = lab.view(node);
        assert_eq!(view.leader(), lab.configs[leader].id, "everybody knows it");
        assert_eq!(view.term(), lab.view(leader).term(), "in the same term");
        assert_eq!(view.phase(), Phase::Serving, "everybody serves");
        let expected = if node == leader { Role::Leader } else { Role::Follower };
        assert_eq!(view.role(), expected, "roles");
    }
    let ready = lab.events.iter().filter(|(_, event)| *event == ServerEvent::Ready).count();
    assert_eq!(ready, 3, "each said so once");
}

#[test]
fn members_publish_their_names_and_the_leader_the_version() {
    let mut lab = Lab::new(3);
    let leader = lab.elect();
    lab.ticks(3);
    for node in 0..3 {
        let Ok(Reply::MemberList(list)) = lab.call(node, Request::MemberList) else {
            panic!("a member list answers a member list");
        };
        let mut ids: Vec<u64> = lab.configs.iter().map(|config| config.id).collect();
        ids.sort_unstable();
        let listed: Vec<u64> = list.members.iter().map(|member| member.id).collect();
        assert_eq!(listed, ids, "all members by id");
        for member in &list.members {
            let client_url = format!("http://{}:2379", member.name);
            assert_eq!(member.client_urls, [client_url], "published");
        }
        assert_eq!(list.header.cluster_id, lab.configs[0].cluster_id, "the cluster's id");
        let version = lab.view(node).cluster().and_then(|cluster| cluster.version());
        assert_eq!(version, Some("3.4.0"), "agreed by all");
    }
    let entries = lab.view(leader).entries(1..5);
    let kinds: Vec<bool> =
        entries.iter().map(|entry| entry.entry_type == raft::EntryType::ConfChange).collect();
    assert_eq!(kinds, [true, true, true, false], "the log begins with the members");
}

#[test]
fn status_tells_what_the_server_knows() {
    let mut lab = Lab::new(3);
    let leader = lab.elect();
    lab.put(leader, "a", "1").unwrap();
    let Ok(Reply::Status(status)) = lab.call(leader, Request::Status) else {
        panic!("a status answers a status");
    };
    assert_eq!(status.version, "3.4.34", "its release");
    assert_eq!(status.leader, lab.configs[leader].id, "the leader");
    assert_eq!(status.header.revision, 2, "one write");
    assert_eq!(status.raft_index, status.raft_applied_index, "all is applied");
    assert_eq!(status.raft_term, lab.view(leader).term(), "the term");
    assert!(status.db_size_bytes > 16_384 && status.errors().is_empty(), "{status:?}");
}

/// Without pre-votes a server that hears nobody campaigns again and again.
#[test]
fn the_term_of_an_answer_is_that_of_the_last_applied_entry() {
    let mut lab = Lab::new(3);
    let leader = lab.elect();
    let alone = (leader + 1) % 3;
    let before = lab.view(alone).term();
    lab.cut_off.insert(alone);
    lab.ticks(60);
    assert!(lab.view(alone).term() > before + 1, "its own term climbs");
    let Ok(Reply::Status(status)) = lab.call(alone, Request::Status) else { panic!("a status") };
    assert_eq!(
        (status.raft_term, status.header.raft_term),
        (before, before),
        "what it has applied"
    );
}

#[test]
fn a_lone_server_leads_itself() {
    let mut lab = Lab::new(1);
    assert_eq!(lab.elect(), 0, "nobody else");
    lab.put(0, "a", "1").unwrap();
    assert_eq!(lab.get(0, "a").as_deref(), Some("1"), "reads need no other");
    lab.power_cut(0, false);
    lab.boot(0);
    lab.elect();
    assert_eq!(lab.get(0, "a").as_deref(), Some("1"), "and nothing is lost");
}

#[test]
fn a_member_that_is_forced_goes_on_alone_with_what_was_committed() {
    let mut lab = Lab::new(3);
    let leader = lab.elect();
    lab.put(leader, "kept", "1").unwrap();
    lab.ticks(3);
    // The others are gone, and a write that only the leader has never ends.
    let others: Vec<usize> = (0..3).filter(|node| *node != leader).collect();
    for node in others {
        lab.power_cut(node, true);
    }
    let put = Put { key: "lost".into(), value: "2".into(), ..Put::default() };
    lab.ask(leader, Request::Put(put));
    lab.ticks(2);
    lab.power_cut(leader, true);
    lab.configs[leader].forces_new_cluster = true;
    lab.boot(leader);
    lab.ticks(30);
    assert_eq!(lab.leaders(), [leader], "it leads itself");
    assert_eq!(lab.get(leader, "kept").as_deref(), Some("1"), "what was committed");
    assert_eq!(lab.get(leader, "lost"), None, "what was not is discarded");
    let members = |lab: &Lab| {
        let cluster = lab.view(leader).cluster().expect("it has one");
        cluster.members().map(|member| member.id).collect::<Vec<u64>>()
    };
    let own = lab.configs[leader].id;
    assert_eq!(members(&lab), [own], "the others were removed");
    lab.put(leader, "new", "3").unwrap();
    lab.power_cut(leader, false);
    lab.configs[leader].forces_new_cluster = false;
    lab.boot(leader);
    lab.ticks(30);
    assert_eq!(members(&lab), [own], "and stay removed without the flag");
    assert_eq!(lab.get(leader, "new").as_deref(), Some("3"), "it goes on as any server");
}

//! Tests the data of the cluster picture and of the Messages diagram: values, clients, votes and past messages.

use sim::base::MILLISECOND_NS;
use sim::view::{Client, Fate, Inside, MessageClass, Party, Query, Reply, Role, View};
use sim::{Node, World};
use sim_tools::timeline::Timeline;
use sim_tools::viewer::Viewer;

use crate::support::{raft_log, seeds, world};

const CLUSTER: &str =
    "cluster etcd nodes=3 seed=14 pre-vote=false latency=10ms..10ms sync=4ms..4ms\n";

/// Returns a world that remembers what the pictures need, as in the web app.
fn watched(text: &str) -> World {
    Timeline::new(world(text)).shown().clone()
}

fn view_at(world: &mut World, at_ms: u64) -> View {
    world.run_until(at_ms * MILLISECOND_NS);
    Viewer::new().view(world, &Query { has_diagram: true, ..Query::default() })
}

fn values(view: &View) -> Vec<Option<&str>> {
    view.annotations
        .values
        .iter()
        .map(|value| value.as_ref().map(|value| value.text.as_str()))
        .collect()
}

fn client(view: &View) -> (Option<Node>, &Reply) {
    let [client] = &view.annotations.clients[..] else { panic!("{:?}", view.annotations.clients) };
    (client.node, &client.reply)
}

#[test]
fn pictures_show_each_servers_value_and_what_the_client_knows() {
    let lines = "2s on n1 put color red\n3s isolate n1\n5s on n3 put color blue\n6s on n1 put color green\n";
    let mut world = watched(&format!("{CLUSTER}{lines}"));
    let view = view_at(&mut world, 2_015);
    assert_eq!((values(&view), client(&view)), (vec![None; 3], (Some(Node(1)), &Reply::Waiting)));
    let view = view_at(&mut world, 5_500);
    assert_eq!(values(&view), [Some("red"), Some("blue"), Some("blue")]);
    assert_eq!(client(&view), (Some(Node(3)), &Reply::Ok));
    assert_eq!(client(&view_at(&mut world, 20_000)), (Some(Node(1)), &Reply::TimedOut));
}

#[test]
fn pictures_show_no_reply_for_a_client_whose_response_was_lost() {
    let lines = "1s client 1 on n1 put a 1\n1.1s client 1 lost 1\n2s client 1 on n1 put a 2\n2.1s client 1 lost 1\n";
    let mut world = watched(&format!("cluster etcd nodes=1\n{lines}"));
    assert_eq!(client(&view_at(&mut world, 1_500)).1, &Reply::Lost);
    assert_eq!(
        client(&view_at(&mut world, 2_500)).1,
        &Reply::Ok,
        "only an earlier response was lost"
    );
}

#[test]
fn pictures_draw_a_workload_as_one_client() {
    let mut world = watched(&format!("{CLUSTER}2s load put key=k rate=100/s\n"));
    let view = view_at(&mut world, 3_000);
    let [load] = &view.annotations.clients[..] else { panic!("{:?}", view.annotations.clients) };
    assert!(matches!(load.client, Client::Load(_)) && load.requests > 50, "{load:?}");
    assert_eq!(view.annotations.key.as_deref(), Some("k"));
    assert!(view.diagram.unwrap().hops.iter().any(|hop| hop.from == Party::Client(load.client)));
}

#[test]
fn pictures_of_a_challenge_keep_a_leaders_votes_and_they_are_a_quorum_of_real_votes() {
    for seed in seeds(1..11) {
        let mut world = watched(&format!(
            "cluster etcd nodes=5 seed={seed}\n3s crash leader\n7s isolate leader\n"
        ));
        let (mut leaders, mut viewer) = (0, Viewer::new());
        viewer.follow(None);
        for at_ms in (0..12_000).step_by(50) {
            world.run_until(at_ms * MILLISECOND_NS);
            let View { cluster, annotations, .. } = viewer.view(&world, &Query::default());
            for leader in cluster
                .nodes
                .iter()
                .filter(|node| world.leader() == Some(node.node) && node.role == Role::Leader)
            {
                let tally = annotations
                    .tallies
                    .iter()
                    .find(|tally| tally.candidate == leader.node)
                    .unwrap();
                let granted = tally.votes.iter().filter(|(_, vote)| *vote == Some(true));
                assert!(
                    !tally.is_pre_vote && granted.clone().count() >= 3,
                    "seed {seed} at {at_ms} ms: {tally:?}"
                );
                for voter in granted
                    .map(|(voter, _)| &cluster.nodes[voter.index()])
                    .filter(|voter| voter.term == leader.term)
                {
                    assert_eq!(voter.vote, Some(leader.node), "seed {seed} at {at_ms} ms");
                }
                leaders += 1;
            }
        }
        assert!(leaders > 50, "seed {seed}");
    }
}

#[test]
fn pictures_keep_past_messages_with_their_fate() {
    let mut world = watched(&format!("{CLUSTER}3s crash n1\n"));
    let hops = view_at(&mut world, 4_400).diagram.unwrap().hops;
    let votes = hops
        .iter()
        .filter(|hop| hop.class == MessageClass::Vote && hop.sent_ns > 3_000 * MILLISECOND_NS);
    let ways: Vec<_> = votes.map(|hop| (hop.from, hop.to, hop.fate)).collect();
    let [n1, n2, n3] = [1, 2, 3].map(|number| Party::Server(Node(number)));
    assert_eq!(
        ways,
        [(n3, n1, Fate::LostAtReceiver), (n3, n2, Fate::Arrives), (n2, n3, Fate::Arrives)]
    );
}

#[test]
fn pictures_leave_the_run_as_it_is() {
    for cluster in ["etcd nodes=3", "zookeeper nodes=3"] {
        let text = format!("cluster {cluster} seed=5\n3s isolate leader\n6s heal\n7s crash n2\n");
        let (mut plain, mut shown) = (world(&text), watched(&text));
        (1..=10).for_each(|second| drop(view_at(&mut shown, second * 1_000)));
        plain.run_until(10_000 * MILLISECOND_NS);
        assert_eq!(plain.fingerprint(), shown.fingerprint(), "{cluster}");
    }
}

#[test]
fn pictures_hide_the_votes_after_the_election() {
    let mut world = watched(&format!("{CLUSTER}3s crash n1\n"));
    let tallies =
        [2_900, 4_400, 5_000].map(|at_ms| view_at(&mut world, at_ms).annotations.tallies.len());
    assert_eq!(tallies, [0, 1, 0]);
}

#[test]
fn pictures_name_the_operation_of_a_client() {
    let lines = [
        ("alarm list", "alarm list"),
        ("member list", "member list"),
        ("call KV/Put CgFhEgEx", "put a"),
    ];
    for (line, label) in lines {
        let view = view_at(&mut watched(&format!("{CLUSTER}2s {line}\n")), 2_500);
        assert_eq!(view.annotations.clients[0].label.to_string(), label);
    }
}

fn inside_at(text: &str, at_ms: u64) -> Inside {
    let mut world = watched(text);
    world.run_until(at_ms * MILLISECOND_NS);
    Viewer::new()
        .view(&world, &Query { node: Some(Node(1)), ..Query::default() })
        .server
        .unwrap()
        .inside
}

#[test]
fn pictures_name_the_entries_of_a_new_cluster() {
    let mut world = watched("cluster etcd nodes=1 version=3.6.14\n");
    world.run_until(3_000 * MILLISECOND_NS);
    let entry = |index| raft_log(&world, Node(1), Some(index))?.entry;
    let entries: Vec<String> =
        (1..).map_while(entry).map(|entry| entry.summary.into_english()).collect();
    for summary in ["publish n1", "cluster version 3.6.0"] {
        assert!(entries.iter().any(|entry| entry == summary), "{entries:?}");
    }
}

#[test]
fn pictures_count_the_transactions_since_a_snapshot_across_a_restart() {
    let text = "cluster zookeeper nodes=3 seed=1\n2s create /a 1\n3s crash n1\n4s restart n1\n";
    let Inside::Zookeeper(inside) = inside_at(text, 6_000) else { panic!() };
    assert_eq!(inside.snapshots.since, 2);
}

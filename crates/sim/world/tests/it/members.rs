//! Tests membership changes in a running cluster.

use sim::World;
use sim::scenario::{Node, SECOND_NS};
use sim::view::Condition;

use crate::support::{command, run_for, typed, world};

fn done(world: &mut World, line: &str) -> String {
    let answer = typed(world, line);
    assert_eq!(answer.error, None, "{line}");
    answer.output.into_english()
}

/// Four machines, three of them members, long enough in touch for a change: etcd wants 5 s.
fn with_a_spare() -> World {
    let mut world = world("cluster etcd nodes=4 members=3 seed=5\n");
    world.run_until(8 * SECOND_NS);
    world
}

#[test]
fn a_spare_machine_waits_until_it_is_added() {
    let mut world = with_a_spare();
    assert!(!world.machine(Node(4)).is_up());
    done(&mut world, "restart n4");
    run_for(&mut world, 1);
    assert!(!world.machine(Node(4)).is_up(), "nobody knows it");
}

#[test]
fn a_learner_joins_catches_up_and_is_promoted() {
    let mut world = with_a_spare();
    done(&mut world, "put before joining");
    let added = done(&mut world, "member add n4 --learner");
    assert!(added.contains("added to cluster"), "{added}");
    done(&mut world, "restart n4");
    run_for(&mut world, 5);
    let seen = done(&mut world, "on n4 get before --consistency=s");
    assert_eq!(seen, "before\njoining", "it has the log of the others");
    let members = done(&mut world, "member list");
    let is_learner = |line: &str| line.contains("//n4:2380") && line.ends_with("true");
    assert!(members.lines().any(is_learner), "{members}");
    let promoted = done(&mut world, "member promote n4");
    assert!(promoted.contains("promoted"), "{promoted}");
    // Now two of the old three may go.
    done(&mut world, "move-leader n4");
    run_for(&mut world, 3);
    assert_eq!(world.leader(), Some(Node(4)));
}

#[test]
fn a_new_member_asks_one_that_answers_not_one_that_still_reads_its_disk() {
    let mut world = with_a_spare();
    done(&mut world, "member add n4");
    // There is no leader, and the first server to be queried starts at the same time as the new server.
    for line in ["kill n1", "kill leader", "restart n1", "restart n4"] {
        world.perform(command(line));
    }
    run_for(&mut world, 5);
    assert!(world.machine(Node(4)).is_up());
    done(&mut world, "put after joining");
}

#[test]
fn a_member_whose_peer_urls_are_updated_goes_by_its_name_and_keeps_its_connections() {
    let mut world = with_a_spare();
    done(&mut world, "member add n4 --learner");
    done(&mut world, "restart n4");
    run_for(&mut world, 3);
    let id = format!("{:x}", world.machine(Node(4)).member_id());
    for (member, url) in [("n4", "http://n99:2380"), (&id, "http://n4:2390"), ("n2", "http://n0:1")]
    {
        let line = format!("member update {member} --peer-urls={url}");
        let answer = done(&mut world, &line);
        assert!(answer.starts_with(&format!("Member {member} updated in cluster ")), "{answer}");
        let members = done(&mut world, "member list");
        assert!(members.contains(&format!(", {url}, ")), "{members}");
    }
    let members = done(&mut world, "member list");
    let is_voter = |line: &str| line.contains(", n4, ") && line.ends_with("false");
    assert!(members.lines().any(is_voter), "the list takes the learner for a voter: {members}");
    done(&mut world, "put after updates");
    run_for(&mut world, 1);
    for node in ["n2", "n4"] {
        let read = format!("on {node} get after --consistency=s");
        assert_eq!(done(&mut world, &read), "after\nupdates", "{node} still hears its leader");
    }
    done(&mut world, "member remove n4");
    assert_eq!(done(&mut world, "member list").lines().count(), 3);
}

#[test]
fn member_update_is_refused_as_by_a_real_server() {
    let mut world = with_a_spare();
    for (line, error) in [
        ("member update 77 --peer-urls=http://n4:2380", "etcdserver: member not found"),
        ("member update n4 --peer-urls=http://n4:2380", "etcdserver: member not found"),
        ("member update n2 --peer-urls=http://n1:2380", "etcdserver: Peer URLs already exists"),
    ] {
        assert_eq!(typed(&mut world, line).error, Some(format!("Error: {error}").into()), "{line}");
    }
}

/// No etcdctl sends such URLs, other clients do.
#[test]
fn peer_urls_that_are_none_stop_every_other_server() {
    let mut world = with_a_spare();
    typed(&mut world, "member update n2 --peer-urls=nonsense");
    run_for(&mut world, 3);
    assert_eq!(crate::support::conditions(&world), "fufd");
    typed(&mut world, "expect failed n1 'failed NewURLs'");
    assert_eq!(world.judgements()[0].ok, Some(true), "{:?}", world.judgements());
}

#[test]
fn a_restart_of_all_starts_a_member_that_never_ran() {
    let mut world = with_a_spare();
    world.perform(command("restart all"));
    run_for(&mut world, 1);
    assert!(!world.machine(Node(4)).has_power(), "it is no member");
    done(&mut world, "member add n4");
    world.perform(command("restart all"));
    run_for(&mut world, 1);
    assert!(world.machine(Node(4)).is_up());
}

#[test]
fn a_removed_member_stops_and_the_others_go_on() {
    let mut world = with_a_spare();
    let gone = (1..=3).map(Node).find(|node| world.leader() != Some(*node)).expect("a follower");
    done(&mut world, &format!("on leader member remove {gone}"));
    run_for(&mut world, 8);
    assert!(!world.machine(gone).is_up(), "it has learnt that it was removed");
    done(&mut world, "on leader put after removal");
    let members = done(&mut world, "on leader member list");
    assert_eq!(members.lines().count(), 2, "{members}");
}

#[test]
fn a_watch_tells_what_changes_and_survives_its_server() {
    let mut world = with_a_spare();
    done(&mut world, "on n2 watch a --prefix --prev-kv");
    run_for(&mut world, 1);
    done(&mut world, "put a1 one");
    done(&mut world, "put b1 'nothing to see'");
    run_for(&mut world, 1);
    done(&mut world, "crash n2");
    run_for(&mut world, 3);
    done(&mut world, "on n1 put a1 two");
    done(&mut world, "on n1 del a1");
    run_for(&mut world, 4);
    let watcher = world.clients().watchers().next().expect("there is one");
    let told: Vec<String> = watcher.latest.iter().map(|event| event.print()).collect();
    assert_eq!(told, ["PUT\na1\none", "PUT\na1\none\na1\ntwo", "DELETE\na1\ntwo\na1\n"]);
    assert_ne!(watcher.node, Node(2), "it has found another server");
}

#[test]
fn a_watch_below_the_compact_revision_ends_and_says_so() {
    let mut world = with_a_spare();
    for value in ["1", "2", "3"] {
        done(&mut world, &format!("put a {value}"));
    }
    done(&mut world, "compact 4");
    done(&mut world, "watch a --rev 2");
    run_for(&mut world, 1);
    let watcher = world.clients().watchers().next().expect("there is one");
    assert_eq!(watcher.ended.as_deref(), Some("compacted up to revision 4"));
}

#[test]
fn a_lease_that_is_kept_alive_lives_and_one_that_is_not_goes_with_its_keys() {
    let mut world = with_a_spare();
    done(&mut world, "lease grant 5 --id a");
    done(&mut world, "lease grant 5 --id b");
    done(&mut world, "put kept value --lease a");
    done(&mut world, "put lost value --lease b");
    done(&mut world, "lease keep-alive a");
    run_for(&mut world, 15);
    assert_eq!(done(&mut world, "get kept"), "kept\nvalue");
    assert_eq!(done(&mut world, "get lost"), "");
    let left = done(&mut world, "lease timetolive a --keys");
    assert!(left.starts_with("lease 000000000000000a granted with TTL(5s), remaining("), "{left}");
    assert!(left.ends_with(", attached keys([kept])"), "{left}");
    done(&mut world, "lease revoke a");
    run_for(&mut world, 3);
    assert_eq!(done(&mut world, "get kept"), "", "with the lease, whoever keeps it alive");
}

#[test]
fn a_follower_passes_on_what_only_the_leader_knows_while_it_reaches_it() {
    let mut world = with_a_spare();
    let follower = (1..=3).map(Node).find(|node| world.leader() != Some(*node)).expect("one");
    done(&mut world, "lease grant 60 --id a");
    let line = format!("on {follower} lease keep-alive a --once");
    assert_eq!(done(&mut world, &line), "lease 000000000000000a keepalived with TTL(60)");
    let refused = |world: &mut World, line: &str| {
        let error = typed(world, line).error;
        assert_eq!(error.as_deref(), Some("Error: etcdserver: not leader"), "{line}");
    };
    refused(&mut world, &format!("on {follower} move-leader {follower}"));
    done(&mut world, &format!("isolate {follower}"));
    refused(&mut world, &line);
}

/// Seconds that the lease has left after its leader went away twenty seconds into its time.
fn left_after_a_crash(settings: &str) -> u64 {
    let mut world = world(&format!("cluster etcd nodes=3 seed=5 {settings}\n"));
    run_for(&mut world, 3);
    done(&mut world, "lease grant 60 --id a");
    run_for(&mut world, 20);
    done(&mut world, "crash leader");
    run_for(&mut world, 5);
    let told = done(&mut world, "lease timetolive a");
    let (_, left) = told.split_once("remaining(").expect("it is there");
    left.split_once("s)").and_then(|(left, _)| left.parse().ok()).expect("seconds")
}

#[test]
fn a_lease_begins_anew_with_a_new_leader_unless_its_time_is_checkpointed() {
    let (anew, noted) = (left_after_a_crash(""), left_after_a_crash("lease-checkpoint=2s"));
    assert!(anew > 50, "all of its time: {anew}");
    assert!((30..45).contains(&noted), "what was left: {noted}");
}

#[test]
fn transactions_compare_and_do_one_of_two_lists() {
    let mut world = with_a_spare();
    let txn = "txn if 'create(\"k\") = \"0\"' then 'put k first' else 'get k' 'put k second'";
    assert_eq!(done(&mut world, txn), "SUCCESS\n\nOK");
    assert_eq!(done(&mut world, txn), "FAILURE\n\nk\nfirst\n\nOK");
    assert_eq!(done(&mut world, "get k --print-value-only"), "second");
}

#[test]
fn a_removed_leader_answers_no_reads_while_the_last_member_leads() {
    let mut were_both_there = 0;
    for seed in 1..9 {
        let mut world = world(&format!("cluster etcd nodes=2 seed={seed} election=5\n"));
        world.run_until(8 * SECOND_NS);
        let removed = world.leader().expect("they have elected one");
        let last = Node(3 - removed.0);
        done(&mut world, &format!("on {last} member remove {removed}"));
        // Nothing holds the other back from an election.
        world.perform(command(&format!("cut {removed}->{last}")));
        while world.machine(removed).is_up() && world.leader() != Some(last) {
            world.step();
        }
        were_both_there += u32::from(world.machine(removed).is_up());
        typed(&mut world, &format!("on {last} put after removal"));
        typed(&mut world, &format!("on {removed} get after"));
        assert_eq!(world.checks().results().violations(), [], "seed {seed}");
    }
    assert!(were_both_there > 0, "the removed one lives on for a second");
}

#[test]
fn a_new_member_that_reaches_nobody_dies_and_says_why() {
    let mut world = with_a_spare();
    done(&mut world, "member add n4");
    world.perform(command("isolate n4"));
    done(&mut world, "restart n4");
    run_for(&mut world, 1);
    let view = sim_tools::viewer::cluster_view(&world);
    let Condition::Failed { reason } = &view.nodes[3].condition else { panic!("it has died") };
    assert!(reason.starts_with("cannot fetch cluster info from peer urls"), "{reason}");
}

#[test]
fn a_server_alone_and_three_that_find_each_other_mostly_need_not_wait_for_an_election() {
    for (nodes, are_ahead) in [(1, true), (2, false), (3, true)] {
        let is_led = |seed: &u64| {
            let mut world = world(&format!("cluster etcd nodes={nodes} seed={seed}\n"));
            // Less than the ten ticks without which nobody stands for election.
            world.run_until(9 * SECOND_NS / 10);
            world.leader().is_some()
        };
        let led = (1..=20).filter(is_led).count();
        assert!(if are_ahead { led > 10 } else { led == 0 }, "{nodes} servers: {led} of 20");
    }
}

#[test]
fn members_ignore_a_message_to_an_earlier_member_on_their_machine() {
    let mut world = World::new(sim::scenario::ClusterSpec::default());
    world.run_until(2 * SECOND_NS);
    let member = world.machine(Node(1)).member_id();
    for (to, is_up) in [(member + 1, true), (member, false)] {
        world.send(Node(2), Node(1), &sim::engine::etcd::Message::Removed(to).into());
        world.run_until(world.now_ns() + SECOND_NS);
        assert_eq!(world.machine(Node(1)).is_up(), is_up, "the removal of {to:x}");
    }
}

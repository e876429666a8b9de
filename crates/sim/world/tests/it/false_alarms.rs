//! Regression tests for correct behavior that a check once reported as a violation.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sim::World;
use sim::base::Outcome;
use sim::check::{Invariant, State};
use sim::scenario::Node;

use crate::support::played;

/// Asserts that nothing is violated, and that these invariants were exercised.
fn assert_holds(text: &str, exercised: &[Invariant]) -> World {
    let world = played(text);
    let found = world.checks().results();
    assert_eq!(found.violations(), [], "{text}");
    for invariant in exercised {
        assert!(
            matches!(found.state(*invariant), State::Holds { .. }),
            "{}: {text}",
            invariant.id()
        );
    }
    world
}

#[test]
fn transactions_that_only_read_hold() {
    let reads = [
        "txn then 'get a'",
        "txn if 'value(\"a\") = \"1\"' then 'get a' 'get --prefix b' else 'get c'",
        "txn if 'version(\"a\") > \"1\"' then 'get a'",
        "txn then 'get --rev 2 b'",
        "txn if 'value(\"a\") = \"2\"' then 'put a 3' else 'get a'",
        // A nested transaction: if a = 1 then get a.
        "client 1 on n2 call KV/Txn EhMiEQoIEAMaAWE6ATESBQoDCgFh",
        // The keys from a to z with a mod revision of at least 3: in a transaction, and as a range.
        "client 1 on n2 call KV/Txn EgoKCAoBYRIBelAD",
        "client 1 on n2 call KV/Range CgFhEgF6UAM=",
    ];
    let lines: String = reads.iter().flat_map(|read| ["2s ", read, "\n"]).collect();
    let text = format!("cluster etcd\n1s put a 1\n1.5s put b 1\n{lines}3s end\n");
    let world = assert_holds(&text, &[Invariant::Replay, Invariant::Linearizable, Invariant::M3]);
    assert_eq!(world.operations().acknowledged, 10);
}

/// Go's sort is stable only up to 12 elements.
#[test]
fn permissions_with_the_same_first_key_may_change_their_order() {
    let ranges = (b'w'..=b'z').flat_map(|end| (b'a'..=b'd').rev().map(move |key| (key, end)));
    // Each grants the role r read access to a range.
    let grant = |((key, end), second)| {
        let request = STANDARD.encode([10, 1, b'r', 18, 6, 18, 1, key, 26, 1, end]);
        format!("{second}s client 1 on n1 call Auth/RoleGrantPermission {request}\n")
    };
    let grants: Vec<String> = ranges.zip(2..).map(grant).collect();
    let text = format!(
        "cluster etcd nodes=1 auth-token=simple\n1s client 1 on n1 call Auth/RoleAdd CgFy\n{}18s end\n",
        grants.concat()
    );
    assert_eq!(assert_holds(&text, &[Invariant::M9]).operations().acknowledged, 17);
}

#[test]
fn a_serializable_transaction_may_be_stale() {
    let text = "cluster etcd\n1s put a 1\n2s isolate n3\n2.5s put a 2\n\
                3s on n3 txn if 'value(\"a\") = \"1\"' then 'get --consistency=s a'\n\
                3s on n3 txn if 'value(\"a\") = \"1\"'\n4s end\n";
    let world = assert_holds(text, &[Invariant::Serializable, Invariant::Linearizable]);
    assert_eq!(world.operations().acknowledged, 4);
}

#[test]
fn the_writes_of_a_nested_transaction_explain_later_reads() {
    // If a = 1 then put a 2, else put a 3. The second client leaves before its response.
    let nested = "call KV/Txn EiAiHgoIEAMaAWE6ATESCBIGCgFhEgEyGggSBgoBYRIBMw==";
    let text = format!(
        "cluster etcd latency=10ms..10ms\n1s put a 1\n2s client 1 on n1 {nested}\n2.5s get a\n\
         3s client 2 on n1 {nested}\n3.015s client 2 close\n3.5s get a\n4s expect value a 3\n4s end\n"
    );
    let world = assert_holds(&text, &[Invariant::Linearizable]);
    assert_eq!((world.operations().unknown, world.judgements()[0].ok), (1, Some(true)));
}

#[test]
fn a_compare_of_revisions_may_fail_although_the_value_is_the_same() {
    let text = "cluster etcd\n1s put a 1\n1.5s put a 1\n2s txn if 'mod(\"a\") = \"2\"' then 'get a' else 'get a'\n3s end\n";
    assert_holds(text, &[Invariant::Linearizable]);
}

/// Real 3.8.0 and 3.9.5 servers stay LOOKING in the first case too.
#[test]
fn a_former_leader_that_alone_has_seen_a_proposed_configuration_may_stay_looking() {
    for (cluster, change) in
        [("nodes=4 observers=1", "-add n4"), ("nodes=5 observers=2", "-add n4,n5")]
    {
        let text = format!(
            "cluster zookeeper {cluster} seed=1 tickTime=200ms cnxTimeout=1s reconfigEnabled=true skipACL=true\n\
             1s as op on n3 create /a 1\n2s isolate n3\n2.05s as op reconfig {change}\n5s heal\n30s end\n"
        );
        let world = assert_holds(&text, &[Invariant::Liveness]);
        assert_eq!(world.machine(Node(3)).last_status().leader, None, "{change}");
    }
}

/// n1 has logged a transaction that the leader has not committed, so it gets a `TRUNC` when it reconnects. It stops while
/// it syncs the truncated log. The transaction is committed before n1 starts again.
#[test]
fn a_learner_that_stops_during_a_trunc_need_not_restore_what_it_has_cut() {
    for stop in ["2.321s kill n1", "2.321s crash n1 flushed", "2.3185s disk fail-sync n1"] {
        let text = format!(
            "cluster zookeeper nodes=3 seed=1 tickTime=200ms syncLimit=20 sync=5ms..5ms latency=1ms..1ms\n\
             1s on n3 create /a\n2s clog n2->n3\n2s clog n1->n3\n2.1s create /b\n2.2s crash n1\n2.2s lose n1->n3\n\
             2.3s unclog n1->n3\n2.3s restart n1\n{stop}\n3s heal\n3s disk mend n1\n3.5s crash n1 flushed\n\
             4s restart n1\n4.001s end\n"
        );
        let world = assert_holds(&text, &[Invariant::Z8]);
        let applied = |node| world.machine(Node(node)).last_status().applied;
        assert_eq!((applied(1), applied(3)), (0x1_0000_0002, 0x1_0000_0003), "{stop}");
    }
}

/// A standalone server closes a connection while a watch event, or a response that sets a watch, is in flight.
#[test]
fn closed_connection_delivers_no_response_after_a_dropped_message() {
    for lines in [
        "3s as w set /a 2\n3.001s as r get /a\n3.04s jump n1 +60s",
        "3s as w set /a 2\n3.021s as r get /a\n3.022s as r addauth none x",
        "2.001s as r addauth none x\n3s as w set /a 2\n4s as r get /a",
    ] {
        let text = format!(
            "cluster zookeeper nodes=1 seed=1 latency=30ms..30ms sync=20ms..20ms\n\
             1s as w create /a 1\n1s as r ls /\n2s as r get -w /a\n{lines}\n5s end\n"
        );
        assert_holds(&text, &[]);
    }
    let restless = include_str!("../../../../../www/scenarios/zookeeper-restless.scn");
    assert_holds(&restless.replace("seed=1 ", "seed=1365041 "), &[Invariant::Z5]);
}

#[test]
fn full_disk_explains_a_failed_repair_of_a_torn_record() {
    let text = "cluster etcd nodes=1 seed=3\n3s put a 1\n4s crash all torn during wal-append\n\
                4s load put key=b value=3KiB count=1\n5s disk full n1\n6s restart all";
    assert_holds(text, &[]);
    assert!(crate::support::transcript(text).contains("failed to repair WAL"));
}

/// In the second run, the power fails in the step that rolls the log.
#[test]
fn zookeeper_may_replay_a_new_log_file_after_a_power_cut_took_the_end_of_the_old_one() {
    for (seed, lines, gap) in [
        (
            10,
            "2.8s load put key=k/{0..9} value=16B rate=200/s for=300ms\n3s crash n1 torn",
            "up to 0x21",
        ),
        (
            23,
            "0.8s load put key=k/{0..2} value=16B rate=200/s for=600ms\n0.9s crash n1 torn at disk-operation 7",
            "up to 0x12",
        ),
    ] {
        let cluster = format!("cluster zookeeper nodes=1 seed={seed} sync=20ms..40ms snapCount=10");
        let world = assert_holds(&format!("{cluster}\n{lines}\n4s restart n1\n"), &[Invariant::W1]);
        let reasons: Vec<_> = world.checks().results().inconclusive_invariants().collect();
        let [(Invariant::Z1, reason)] = reasons[..] else { panic!("{reasons:?}") };
        assert!(reason.contains(gap), "{reason}");
    }
}

#[test]
fn command_with_many_requests_may_time_out_in_a_healthy_ensemble() {
    let path = "/a".repeat(1_000);
    let text =
        format!("cluster zookeeper nodes=3 seed=1\n2s set -p {path} x\n2001ms get /a\n9s end\n");
    let world = assert_holds(&text, &[]);
    let outcomes: Vec<_> = world.clients().console_ended().map(|ended| ended.outcome).collect();
    // The read was never sent, because zkCli runs one command at a time.
    assert_eq!(outcomes, [Outcome::Unknown, Outcome::Failed]);
}

#[test]
fn path_with_too_many_parents_is_rejected() {
    let path = "/a".repeat(100_000);
    for command in [format!("set -p {path} x"), format!("setquota -n 1 {path}")] {
        let text = format!("cluster zookeeper\n1s {command}\n");
        let error = sim::scenario::Scenario::parse(&text).expect_err("it is past the limit");
        assert!(error.to_string().contains("too many levels"), "{error}");
    }
}

/// Plays a burst of grants with a TTL of 10 s, 1 ms apart from 2 s on.
fn burst_of_leases(count: u32, end_s: u32) -> World {
    let grants = (0..count).map(|at| format!("{}ms lease grant 10", 2_000 + at));
    let grants = grants.collect::<Vec<_>>().join("\n");
    assert_holds(&format!("cluster etcd\n{grants}\n{end_s}s end"), &[])
}

fn leases_left(world: &World) -> usize {
    let leader = world.machine(world.leader().unwrap()).server().unwrap();
    leader.etcd().server().view().lessor().unwrap().ids().len()
}

/// Real etcd proposes a revocation as soon as one of its 16 pending revocations is done.
#[test]
fn burst_of_expired_leases_is_not_revoked_at_the_pace_of_the_ticks() {
    // The last lease expires at 12.4 s. With 16 revocations per tick, it would last until 14.5 s.
    assert_eq!(leases_left(&burst_of_leases(400, 13)), 0);
}

#[test]
fn leases_that_wait_behind_other_revocations_are_not_late() {
    // The grace period is 0.36 s, and etcd revokes at most 1,000 leases a second.
    let grants = "2s lease grant 3\n".repeat(1_500);
    let text = format!("cluster etcd nodes=1 tick=10ms election=3 sync=5ms..5ms\n{grants}8s end");
    assert_eq!(leases_left(&assert_holds(&text, &[Invariant::L6])), 0);
}

#[test]
#[ignore = "long tier: 4,000 leases"]
fn thousands_of_leases_that_expire_together_hold() {
    assert_eq!(leases_left(&burst_of_leases(4_000, 50)), 0);
}

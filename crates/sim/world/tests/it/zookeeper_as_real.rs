//! Tests that ZooKeeper's responses and log lines match release 3.8.0.

use sim::Scenario;

use crate::support::transcript;

const RECONFIG: &str = "reconfigEnabled=true skipACL=true";

/// Runs a ZooKeeper scenario, and checks that its transcript contains each text.
#[track_caller]
fn prints(scenario: &str, texts: &[&str]) -> String {
    let printed = transcript(&format!("cluster zookeeper {scenario}"));
    let printed = printed.replace("\n            ", "\n");
    for text in texts {
        assert!(printed.contains(text), "no {text:?} in\n{printed}");
    }
    printed
}

#[test]
fn nodes_and_session_ids_follow_the_start_time() {
    let lines = "1s create -e /a\n2s kill all\n3s restart all\n6s set /a 1\n7s stat /a\n8s end";
    for nodes in [1, 3] {
        prints(&format!("nodes={nodes}\n{lines}"), &["ctime = Mon Jan 01 00:00:01 UTC 2024"]);
        // 1,800,000,000,000 is 0x1a3185c5000, of which a session id has the lower five bytes.
        let texts = [
            "ctime = Fri Jan 15 08:00:01 UTC 2027",
            "mtime = Fri Jan 15 08:00:06 UTC 2027",
            "ephemeralOwner = 0x1a3185c50",
        ];
        prints(&format!("nodes={nodes} startTime=1800000000000\n{lines}"), &texts);
    }
}

#[test]
fn ttl_nodes_and_containers_expire_at_any_start_time() {
    for start_ms in [0, 253_402_300_799_999_u64] {
        let lines = "1s create -t 5000 /short x\n1s create -t 90000 /long x\n1s create -c /c x\n1s create /c/d\n\
                     2s delete /c/d\n62s expect absent /short\n62s expect absent /c\n62s expect value /long x\n62s end";
        prints(&format!("startTime={start_ms}\n{lines}"), &[]);
    }
    assert!(Scenario::parse("cluster zookeeper startTime=253402300800000").is_err());
}

#[test]
fn ttl_nodes_are_unimplemented_without_extended_types() {
    for nodes in [1, 3] {
        let lines = "1s create -t 5000 /a\n1s create -c /c x\n2s expect absent /a\n2s expect value /c x\n2s end";
        let texts = ["KeeperErrorCode = Unimplemented for /a"];
        prints(&format!("nodes={nodes} extendedTypesEnabled=false\n{lines}"), &texts);
    }
}

#[test]
fn a_second_restart_frees_a_server_from_an_abandoned_proposal() {
    for (stop, change) in [("kill", "-add n4"), ("crash", "-add n4 -remove n1")] {
        let scenario = format!(
            "nodes=4 observers=1 tickTime=200 {RECONFIG}\n1s as op on n3 create /a\n2s isolate n3\n\
             2.1s as op reconfig {change}\n5s heal\n6s {stop} n3\n7s restart n3\n9s on n3 srvr\n10s {stop} n3\n\
             11s restart n3\n13s on n3 srvr\n13s expect same-tree\n14s end"
        );
        let printed = prints(&scenario, &["Mode: follower"]);
        assert!(change != "-add n4" || printed.contains("not currently serving"), "{printed}");
    }
}

#[test]
fn servers_that_missed_the_commit_of_their_removal_elect_no_second_leader() {
    // n2 has acknowledged the change, and the partition takes the commit.
    let scenario = format!(
        "nodes=5 members=3 tickTime=200 {RECONFIG}\n1s restart n4\n1s restart n5\n2s as op on n3 create /a\n\
         3s cut n3->n1\n3s as op reconfig -members n3,n4,n5\n3.014s partition n1 n2 | n3 n4 n5\n5s kill n2\n\
         5.5s restart n2\n6s kill n2\n6.5s restart n2\n12s as op create /b\n13s expect leader n3\n13s end"
    );
    let pending = "n2 is LOOKING in round 1, and votes for n2 (epoch 1, zxid 0x100000003)";
    let printed = prints(&scenario, &["Committed new configuration", pending, "Created /b"]);
    assert!(!printed.contains("n2 activates configuration 100000003"), "{printed}");
}

#[test]
fn a_removed_leader_designates_the_lowest_server_that_has_acknowledged() {
    for (nodes, members, successor) in
        [(3, "n1,n2", "n1"), (3, "n1,n2,n3:observer", "n1"), (5, "n2,n3", "n2")]
    {
        for seed in 1..4 {
            let lines = format!(
                "1s on n2 reconfig -members {members}\n3s expect leader {successor}\n3s end"
            );
            prints(&format!("nodes={nodes} seed={seed} {RECONFIG}\n{lines}"), &[]);
        }
    }
}

#[test]
fn a_rejected_session_is_printed_and_its_retries_are_counted() {
    let behind_the_leader = "nodes=3\n1s as a on n2 create /x\n2s kill n3\n4s as a on n2 get /x\n5s as a on n1 get /x\n9s end";
    let wiped = "nodes=1\n1s create /x\n2s wipe n1\n3s restart n1\n6s end";
    for (scenario, zxids) in [
        (behind_the_leader, "0x200000000 our last zxid is 0x100000002"),
        (wiped, "0x2 our last zxid is 0x0"),
    ] {
        let refusal = format!(
            "n1 lags behind a client: Refusing session request as it has seen zxid {zxids}"
        );
        let printed = prints(scenario, &["another server (", "more later)"]);
        assert_eq!(printed.matches(&refusal).count(), 3, "{printed}");
    }
}

#[test]
fn an_epoch_loop_names_its_epochs_and_is_counted_until_the_next_fault() {
    let start = "nodes=3\n1s create /a\n2s kill n3\n4s create /b\n5s stop all\n6s wipe n2\n6s wipe n3\n7s restart n2\n\
                 7s restart n3\n10s restart n1\n";
    for (end, times) in [("12s end", 3), ("11s kill n1\n12s restart n1\n13s end", 6)] {
        let printed = prints(&format!("{start}{end}"), &["more later)"]);
        let reason = "Leaders epoch, 1 is less than accepted epoch, 2";
        assert_eq!(printed.matches(reason).count(), times, "{printed}");
        let events = printed.lines().skip_while(|line| !line.contains("wrote snapshot.0"));
        assert!(events.count() < 100, "{printed}");
    }
}

#[test]
fn a_member_exits_if_its_log_cannot_be_synced_and_rejoins_after_a_restart() {
    for node in ["n1", "n3"] {
        let scenario = format!(
            "nodes=3\n1s create /a\n2s disk fail-sync {node}\n2s as b on n2 create /b\n3s disk mend {node}\n\
             5s expect failed {node}\n5s restart {node}\n7s expect same-tree\n7s end"
        );
        prints(&scenario, &[&format!("{node} exited: Severe unrecoverable error")]);
    }
}

#[test]
fn dump_lists_sessions_by_timeout_on_a_follower_and_by_expiry_on_the_leader() {
    let ephemerals =
        "ephemeral nodes dump:\nSessions with Ephemerals (1):\n0x100000000000000:\n\t/e";
    let follower = format!(
        "on n2 dump\nSessionTracker dump:\nGlobal Sessions(1):\n0x100000000000000\t10000ms\n{ephemerals}"
    );
    let leader = format!(
        "on n3 dump\nSessionTracker dump:\nSession Sets (1)/(1):\n1 expire at Mon Jan 01 00:00:12 UTC 2024:\n\
         \t0x100000000000000\n{ephemerals}"
    );
    prints(
        "nodes=3\n1s on n1 create -e /e\n1.1s on n2 dump\n1.1s on n3 dump\n2s end",
        &[&follower, &leader],
    );
}

#[test]
fn the_leader_counts_proposal_sizes_elections_and_synchronisations() {
    let scenario = "nodes=3\n1s on n3 srvr\n2s on n1 create /e\n3s on n3 srvr\n3s wipe n2\n4s restart n2\n6s on n3 mntr\n7s end";
    let texts = [
        "Mode: leader\nNode count: 5\nProposal sizes last/min/max: -1/-1/-1",
        "Proposal sizes last/min/max: 86/48/86",
        "zk_looking_count\t1\nzk_diff_count\t2\nzk_snap_count\t1\n",
        "zk_uptime\t57",
    ];
    prints(scenario, &texts);
}

#[test]
fn a_server_with_the_epoch_of_a_failed_election_is_locked_out_without_an_alarm() {
    prints(
        "nodes=4 seed=548 observers=1 tick=200ms initLimit=5 syncLimit=3 cnxTimeout=1s\n1s disk full n2\n\
         1.6s isolate leader\n4.752s heal\n5s disk mend n2\n20s end\nexpect no-violation",
        &["is less than accepted epoch"],
    );
}

#[test]
fn a_server_learns_of_a_broken_connection_although_its_peer_loses_power_behind_a_cut() {
    prints(
        "nodes=3 seed=520 observers=1 tick=200ms initLimit=5 syncLimit=3 cnxTimeout=1s latency=1ms..20ms sync=1ms..20ms\n\
         3s loss 5%\n3s cut n1->n3\n3.7s crash n1\n3.7s restart n1\n3.7s heal\n13s end\nexpect no-violation",
        &["n3 is LOOKING for the leader in round 2"],
    );
}

//! Tests an etcd leader's responses and log lines when it loses its quorum or its disk stalls.

use crate::support::transcript;

const RENEWED: &str = "lease 0000000000000007 keepalived with TTL(60)";

/// Renews lease 7 at the leader n1, half a second after a fault.
fn renewal_after(settings: &str, fault: &str) -> String {
    transcript(&format!(
        "cluster etcd nodes=3 seed=1 {settings}\n1s expect leader n1\n1s client 1 on n1 call Lease/LeaseGrant CDwQBw==\n\
         2s {fault}\n2s put a 1\n2.5s client 1 on n1 timeout=100ms lease keep-alive 7 --once\n3s end"
    ))
}

#[test]
fn a_leader_that_is_cut_off_renews_leases_unless_it_confirms_them() {
    for (settings, renews) in [
        ("confirm-leases=false", true),
        ("version=3.4.23", true),
        ("version=3.4.31", false),
        ("", false),
    ] {
        let printed = renewal_after(settings, "isolate n1");
        assert_eq!(printed.contains(RENEWED), renews, "{printed}");
    }
}

#[test]
fn a_leader_with_a_stalled_disk_confirms_its_leases() {
    let stalled = renewal_after("confirm-leases=false", "disk slow n1 5s");
    assert!(!stalled.contains(RENEWED), "{stalled}");
    let older = renewal_after("version=3.4.23", "disk slow n1 5s");
    assert!(older.contains(RENEWED), "{older}");
}

#[test]
fn a_renewal_that_requires_a_leader_does_not_wait_for_one() {
    for (flag, is_refused) in [("--hasleader", true), ("", false)] {
        let printed = transcript(&format!(
            "cluster etcd nodes=3\n1s isolate n2\n5s client 1 on n2 call Lease/LeaseKeepAlive CAc= {flag}\n6s end"
        ));
        assert_eq!(printed.contains("etcdserver: no leader"), is_refused, "{printed}");
    }
}

/// etcd compares the times of two heartbeats to a follower, and forgets them when it steps down (`etcdserver/raft.go`).
#[test]
fn late_heartbeats_are_logged_only_by_a_leader_that_outlasts_the_stall() {
    for (stall, is_logged) in [("400ms", true), ("4s", false)] {
        let printed = transcript(&format!(
            "cluster etcd nodes=3 seed=1\n2s disk slow leader {stall}\n2s load put rate=50/s for=5s\n9s end"
        ));
        assert_eq!(
            printed.contains("failed to send out heartbeat on time"),
            is_logged,
            "{printed}"
        );
    }
}

//! Tests the settings of the `cluster` line that have the names and meanings of the real servers.

use sim::Node;
use sim::engine::zookeeper::LOG_DIR;
use sim::scenario::{ClusterSpec, Scenario};
use sim_tools::steps::settings;

use crate::support::{conditions, played, run_for, scenario, transcript, typed};

const ETCD: &str = "cluster etcd nodes=3 seed=1";

fn etcd(settings: &str) -> ClusterSpec {
    scenario(&format!("{ETCD} {settings}")).cluster
}

#[track_caller]
fn assert_line(cluster: &ClusterSpec, settings: &str) {
    assert_eq!(cluster.to_string(), format!("{ETCD} {settings}").trim_end(), "its line");
    assert_eq!(scenario(&cluster.to_string()).cluster, *cluster, "its line reads back");
}

#[test]
fn flags_of_etcd_mean_what_they_mean_upstream() {
    let revisions = "auto-compaction=1 auto-compaction-mode=revision";
    for (given, printed) in [
        ("auto-compaction-retention=1", "auto-compaction=3600s"),
        ("auto-compaction-retention=1h30m", "auto-compaction=5400s"),
        ("auto-compaction-retention=0", ""),
        ("auto-compaction-retention=1 auto-compaction-mode=revision", revisions),
        ("auto-compaction-mode=revision auto-compaction-retention=1", revisions),
        (
            "auto-compaction-retention=2 auto-compaction-mode=periodic",
            "auto-compaction=7200s auto-compaction-mode=periodic",
        ),
        ("auto-compaction-mode=revision", "auto-compaction-mode=revision"),
        ("quota-backend-bytes=0", ""),
        ("quota-backend-bytes=-1", "quota=none"),
        ("quota-backend-bytes=8589934592", "quota=8192MiB"),
        ("quota-backend-bytes=16MB", "quota=16MB"),
        ("snapshot-catchup-entries=100", "catch-up=100"),
        ("snapshot-catchup-entries=0", ""),
    ] {
        assert_line(&etcd(given), printed);
    }
}

#[test]
fn invalid_and_conflicting_values_are_rejected() {
    for (line, part) in [
        ("etcd quota=1MB quota-backend-bytes=0", "`quota` and `quota-backend-bytes` are the same"),
        ("etcd snapshot-catchup-entries=5 catch-up=5", "and `catch-up` are the same setting"),
        ("etcd auto-compaction=1h auto-compaction-retention=1", "are the same setting"),
        ("etcd auto-compaction=5 auto-compaction-mode=periodic", "`auto-compaction=5` conflicts"),
        ("etcd auto-compaction-mode=revision auto-compaction=1h", "`auto-compaction=1h` conflicts"),
        ("etcd auto-compaction-mode=hourly", "`periodic` or `revision`"),
        ("etcd auto-compaction-retention=-1", "a number of hours"),
        ("etcd auto-compaction-retention=1h auto-compaction-mode=revision", "number of revisions"),
        ("etcd auto-compaction-retention=5ms", "5ms"),
        ("etcd quota-backend-bytes=lots", "invalid size"),
        ("etcd snapshot-catchup-entries=-1", "a number of entries"),
        ("zookeeper snapSizeLimitInKb=2MB", "a number of KiB"),
        ("zookeeper txnLogSizeLimitInKb=99999999999999", "out of range"),
    ] {
        let error = Scenario::parse(&format!("cluster {line}")).unwrap_err().to_string();
        assert!(error.contains(part), "{line}: {error}");
    }
}

#[test]
fn a_changed_setting_replaces_its_value_under_the_other_name() {
    let in_revisions = "auto-compaction-mode=revision auto-compaction-retention=9";
    for (given, change, printed) in [
        (in_revisions, "auto-compaction=1m", "auto-compaction=60s"),
        (
            in_revisions,
            "auto-compaction-retention=5",
            "auto-compaction=5 auto-compaction-mode=revision",
        ),
        ("auto-compaction=9", "auto-compaction-retention=1", "auto-compaction=3600s"),
        ("auto-compaction=9", "auto-compaction-retention=0", ""),
        ("quota-backend-bytes=-1", "quota=1MB", "quota=1MB"),
        ("quota=1MB", "quota-backend-bytes=0", ""),
        ("snapshot-catchup-entries=7", "catch-up=0", "catch-up=0"),
        ("catch-up=0", "snapshot-catchup-entries=7", "catch-up=7"),
    ] {
        assert_line(&etcd(given).with(change).unwrap(), printed);
    }
}

#[test]
fn the_form_shows_values_that_mean_the_same_when_they_are_set_again() {
    for (given, count) in [
        ("catch-up=7 quota=none auto-compaction=1h", 3),
        ("quota=1MB auto-compaction=9 auto-compaction-mode=revision", 2),
        ("catch-up=0 auto-compaction=9", 0),
    ] {
        let cluster = etcd(given);
        let flags =
            ["snapshot-catchup-entries", "quota-backend-bytes", "auto-compaction-retention"];
        let mut shown = settings(&cluster);
        shown.retain(|(key, value)| flags.contains(&key.as_str()) && !value.is_empty());
        assert_eq!(shown.len(), count, "{shown:?}");
        for (key, value) in shown {
            assert_eq!(cluster.with(&format!("{key}={value}")).unwrap(), cluster);
        }
    }
}

#[test]
fn a_retention_of_one_is_an_hour_and_a_run_names_the_other_mode() {
    let run = |setting: &str| {
        transcript(&format!(
            "cluster etcd nodes=1 {setting}\n2s load put key=k rate=1/s count=20\n6m get k --rev 5\n"
        ))
    };
    let hour = run("auto-compaction-retention=1");
    assert!(!hour.contains("compact"), "{hour}");
    let revision = run("auto-compaction=1");
    assert!(revision.contains("(revision mode, keeping 1)"), "{revision}");
    assert!(revision.contains("required revision has been compacted"), "{revision}");
}

/// Writes 10 MB, and counts n1's logs and snapshots. The cluster then restarts from those files.
fn zookeeper_files(settings: &str) -> (usize, usize) {
    let mut world = played(&format!(
        "cluster zookeeper snapCount=100000 {settings}\n\
         5s load put key=/big/{{0..3}} value=100KB rate=20/s count=100\n20s end\n"
    ));
    let files = world.disk(Node(1)).list(LOG_DIR).unwrap();
    let count = |start| files.iter().filter(|file| file.name.starts_with(start)).count();
    let applied = world.machine(Node(1)).last_status().applied;
    typed(&mut world, "kill all");
    typed(&mut world, "restart all");
    run_for(&mut world, 10);
    assert!(conditions(&world).chars().all(|condition| condition == 'u'), "{settings}");
    assert!(world.machine(Node(1)).last_status().applied >= applied, "{settings}");
    (count("log."), count("snapshot."))
}

/// With `snapSizeLimitInKb=0`, a real server divides by zero at startup.
#[test]
fn disabled_size_limit_of_zookeeper_is_printed_as_a_real_server_accepts_it() {
    for given in ["-1", "-7", "0"] {
        let cluster = scenario(&format!("cluster zookeeper snapSizeLimitInKb={given}")).cluster;
        assert!(cluster.to_string().ends_with(" snapSizeLimitInKb=-1"), "{cluster}");
        assert_eq!(scenario(&cluster.to_string()).cluster, cluster);
    }
}

/// The numbers are those of ZooKeeper 3.8.0 under this load.
#[test]
fn size_limits_of_zookeeper_roll_the_log_with_or_without_a_snapshot() {
    assert_eq!(zookeeper_files(""), (1, 1));
    assert_eq!(zookeeper_files("snapSizeLimitInKb=-1 txnLogSizeLimitInKb=-1"), (1, 1));
    for others in ["", "forceSync=no", "nodes=3"] {
        let (logs, snapshots) = zookeeper_files(&format!("txnLogSizeLimitInKb=2048 {others}"));
        assert_eq!((logs, snapshots), (5, zookeeper_files(others).1), "{others}");
    }
    // Each threshold is drawn from 1 to 2 MiB. The real server took five snapshots after its first.
    let (logs, snapshots) = zookeeper_files("snapSizeLimitInKb=2048");
    assert!(
        (5..=10).contains(&logs) && (logs..=logs + 1).contains(&snapshots),
        "{logs}, {snapshots}"
    );
    // Rolled files still count toward the next snapshot.
    let (logs, snapshots) = zookeeper_files("snapSizeLimitInKb=8192 txnLogSizeLimitInKb=1024");
    assert!(logs >= 10 && (2..=3).contains(&snapshots), "{logs}, {snapshots}");
}

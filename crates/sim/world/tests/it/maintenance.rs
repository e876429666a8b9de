//! Tests how long maintenance takes beside real servers, and what `run` says about it. The inputs are users' reports.

use sim::Scenario;
use sim::base::MILLISECOND_NS;
use sim::scenario::parse_time;

use crate::support::{any_transcript, played, scenario, transcript};

fn report(name: &str) -> Option<String> {
    Some(std::fs::read_to_string(reference::data("reports7")?.join(name)).unwrap())
}

/// Returns how many milliseconds the first command of each text took. All must succeed.
fn took_ms<const N: usize>(text: &str, commands: [&str; N]) -> [u64; N] {
    let world = played(text);
    commands.map(|command| {
        let mut ended = world.clients().console_ended();
        let ended = ended.find(|it| it.operation.command.to_string() == command).unwrap();
        let answer = sim::console::answer_of(ended);
        assert!(answer.ok, "{command}: {answer:?}");
        answer.took_ns / MILLISECOND_NS
    })
}

/// With 20 ms added to each fsync, real etcd 3.5.30 took 0.5 s and 0.2 s.
#[reference::test]
fn a_backup_and_a_defragmentation_under_load_take_half_a_second_at_most() {
    let Some(text) = report("backup-under-load.scn") else { return };
    for slow in ["20ms", "10ms"] {
        let took = took_ms(&text.replace("20ms", slow), ["snapshot save backup.db", "defrag"]);
        assert!(took.iter().all(|ms| *ms <= 500), "{slow}: {took:?}");
    }
}

/// Real etcd took 3.9 s for 103 MB. A put to the leader waited as long, and a put to a follower took 32 ms.
#[reference::test]
fn a_defragmentation_blocks_only_the_clients_of_its_member() {
    let Some(text) = report("defrag-the-leader.scn") else { return };
    let text = text.replace("nodes=3", "nodes=3 throughput=26.4MB/s");
    let [defrag, leader, follower] = took_ms(&text, ["defrag", "put a 1", "put b 1"]);
    assert!((3800..4100).contains(&defrag) && leader + 100 > defrag, "{defrag}, {leader}");
    assert!(follower <= 32, "{follower}");
}

#[test]
fn a_defragmentation_takes_as_long_as_the_disk_needs_for_its_pages() {
    let text = |setting| {
        format!(
            "cluster etcd {setting}\n1s load put key=k/{{0..99}} keys=in-order value=20KB count=100\n\
             4s on n2 defrag\n4.1s on n2 get k/1\n4.1s on n3 get k/2"
        )
    };
    let commands = ["defrag", "get k/1", "get k/2"];
    for (setting, expected) in [
        ("", [0..50, 0..50, 0..50]),
        ("throughput=unlimited", [0..50, 0..50, 0..50]),
        ("throughput=4MB/s", [500..600, 400..500, 0..50]),
        ("throughput=2MB", [1000..1150, 900..1050, 0..50]),
    ] {
        let took = took_ms(&text(setting), commands);
        assert!(took.iter().zip(expected).all(|(ms, it)| it.contains(ms)), "{setting}: {took:?}");
    }
}

#[test]
fn the_throughput_is_a_rate_within_limits() {
    for engine in ["etcd", "zookeeper"] {
        let line = format!("cluster {engine} nodes=3 seed=1 throughput=100MB/s");
        assert_eq!(scenario(&line).cluster.to_string(), line);
    }
    for rate in ["0", "0MB/s", "fast", "/s", "", "1MB/h", "-1MB/s", "99999999999999999999MB/s"] {
        assert!(Scenario::parse(&format!("cluster etcd throughput={rate}")).is_err(), "{rate}");
    }
}

#[reference::test]
fn an_idle_zookeeper_finishes_its_snapshot_and_run_counts_the_writes_during_it() {
    let Some(text) = report("zookeeper-snapshot.scn") else { return };
    let printed = transcript(&text);
    // The operator asks for this snapshot, a second after the load has ended.
    assert!(printed.contains("n1 reads snapshot.8e7"), "{printed}");
    let (_, rest) = printed.split_once("(the longest took ").expect(&printed);
    let (longest, rest) = rest.split_once("); transactions applied during them: ").unwrap();
    assert!(
        parse_time(longest).unwrap() < 500 * MILLISECOND_NS && !rest.starts_with('0'),
        "{printed}"
    );
}

#[test]
fn run_shows_a_snapshot_that_zookeeper_skips() {
    let printed =
        transcript("cluster zookeeper\n1s disk slow n1 1s\n2s snapshot n1\n2.5s snapshot n1");
    assert!(printed.contains("2.5s    n1 skips a snapshot"), "{printed}");
}

#[test]
fn run_names_the_server_that_was_asked_and_the_size_in_use() {
    let printed = transcript(
        "cluster etcd\n1s move-leader n1\n2s on n2 put b 1\n2s put c 1\n2s on n3 lease timetolive 1\n\
         2s load put key=k value=10KB count=100\n4s compact 103 --physical\n5s put d 1\n6s endpoint status",
    );
    for text in
        ["on n2 put b 1", "  put c 1", "on n3 lease timetolive", "(db size 1.", "kB, term 2"]
    {
        assert!(printed.contains(text), "no {text:?} in\n{printed}");
    }
}

#[test]
fn an_option_of_etcdctl_that_scenarios_lack_has_an_error_that_names_the_way() {
    let error =
        |line: &str| Scenario::parse(&format!("cluster etcd\n1s {line}")).unwrap_err().to_string();
    for (line, problem, way) in [
        ("endpoint status --cluster -w table", "`--cluster`, `-w`", "`on SERVER COMMAND`"),
        ("on n2 get a --write-out=json", "`--write-out`", "`quorarium shell`"),
        ("--endpoints=n2:2379 put a 1", "`--endpoints`", "`on SERVER COMMAND`"),
        ("snapshot save --endpoints=n2:2379 backup.db", "`--endpoints`", "`on SERVER COMMAND`"),
        ("snapshot status backup.db", "`snapshot status`", "`snapshot save FILE`"),
        ("snapshot save --endpoints=n2:2379", "`--endpoints`", "`on SERVER COMMAND`"),
        ("defrag --command-timeout=30s", "`--command-timeout`", "timeout=T COMMAND`"),
        ("etcdctl put a 1", "`etcdctl`", "`quorarium shell`"),
        ("$ sudo ETCDCTL_API=3 etcdctl put a 1", "`etcdctl`", "`quorarium shell`"),
        ("on n1 etcdctl defrag", "`etcdctl`", "`quorarium shell`"),
        ("etcdutl defrag --data-dir n1.etcd", "`etcdutl`", "`file defrag PATH`"),
    ] {
        assert!(error(line).contains(problem) && error(line).contains(way), "{}", error(line));
    }
    for line in ["gte a -w json", "put -- -w 1 2", "crash n1 -w", "put etcdctl"] {
        assert!(!error(line).contains("etcdctl"), "{}", error(line));
    }
}

#[reference::test]
fn run_names_the_bug_of_a_release_whose_fix_ends_the_violation() {
    let Some(text) = report("revision-goes-back.scn") else { return };
    let printed = any_transcript(&text);
    assert!(printed.contains("(etcd 17780). Try `version=3.5.14`"), "{printed}");
    let fixed = played(&text.replace("3.5.13", "3.5.14"));
    assert!(!fixed.checks().results().is_broken(sim::check::Invariant::M1));
    assert!(!transcript(&text.replace("3.5.13", "3.5.16")).contains("possible cause"));
}

#[test]
fn run_blames_no_release_for_a_violation_after_lost_writes() {
    let printed = any_transcript(
        "cluster etcd nodes=1 version=3.5.13 batch-interval=10s\n2s skip-sync wal\n2s put k v\n3s reload\n8s put a 1",
    );
    assert!(printed.contains("✗ M1") && !printed.contains("possible cause"), "{printed}");
}

//! The programs in cases that no transcript has.

use proptest::prelude::*;
use sim::invariant::{Invariant, State};
use sim::{Head, World};
use terminal::{Stream, Terminal};

use crate::session::Session;

#[test]
fn options_are_never_ignored_silently() {
    let mut session = Session::healthy();
    for (line, error) in [
        ("etcdctl auth enable", "Error: `etcdctl auth` is not simulated"),
        ("etcdctl downgrade enable 3.4", "Error: `etcdctl downgrade` is not simulated"),
        ("etcdctl --user=root:x get a", "Error: --user is not simulated"),
        (
            "etcdctl member list -w fields",
            "Error: --write-out=fields for this command is not simulated",
        ),
        ("ETCDCTL_API=2 etcdctl ls", "Run 'etcdctl --help' for usage."),
        ("ETCDCTL_API=2 etcdctl get a", "Error: ETCDCTL_API=2 is not simulated"),
        ("etcd $N4 --wal-dir w", "etcd: --wal-dir is not simulated"),
        ("etcd $N4 --bogus", "flag provided but not defined: -bogus"),
        ("curl n1:2379/v3/kv/put", "curl: /v3/kv/put is not simulated"),
        (
            "curl n4:2379/health",
            "curl: (7) Failed to connect to n4 port 2379 after 0 ms: Couldn't connect to server",
        ),
        ("systemctl stop etcd", "systemctl: not available here; try help"),
    ] {
        assert_eq!(session.error(line), error);
    }
    for (line, notice) in [
        ("etcdctl --cacert=ca.crt get a", "etcdctl: --cacert"),
        ("etcd $N4 --log-level debug", "etcd: --log-level"),
    ] {
        assert_eq!(session.run(line).text(Stream::Error), format!("{notice} has no effect here\n"));
    }
    assert!(
        session.error("export ETCD_NAME=n4; etcd $N4").contains("conflicting environment variable")
    );
}

#[test]
fn endpoints_choose_the_server() {
    let mut session = Session::healthy();
    session.ok("kill -9 $P3");
    assert_eq!(
        session.error("etcdctl --endpoints=n3:2379 endpoint health"),
        "Error: unhealthy cluster"
    );
    assert!(
        session
            .error("etcdctl defrag --endpoints n3:2379")
            .starts_with("Failed to defragment etcd member[n3:2379]")
    );
    for endpoints in [
        ":2379",
        "localhost:2379",
        "https://127.0.0.1:2379",
        "n3:2379,n2:2379",
        "http://127.46.0.2:2379",
    ] {
        assert_eq!(session.ok(&format!("etcdctl --endpoints={endpoints} put a 1")), "OK\n");
    }
    // A follower, too, knows that a dead member is no part of the quorum.
    session.ok("etcdctl --endpoints=n2:2379 member remove 9b116f88cab4dc9");
    session.finish("endpoints");
}

#[test]
fn servers_start_as_the_manual_starts_them() {
    let mut session = Session::healthy();
    session.ok("etcdctl put a 1; etcdctl snapshot save /tmp/s.db; kill $P1 $P2 $P3; wait $P1 $P2 $P3 || true");
    for number in 1..=3 {
        session.ok(&format!(
            "etcdutl snapshot restore /tmp/s.db --name m{number} --data-dir /var/lib/m{number} --initial-cluster-token etcd-cluster-1 \
             --initial-cluster m1=http://n1:2380,m2=http://n2:2380,m3=http://n3:2380 --initial-advertise-peer-urls http://n{number}:2380
             ETCD_DATA_DIR=/var/lib/m{number} etcd --name m{number} --listen-client-urls http://0.0.0.0:2379 \
             --advertise-client-urls http://n{number}:2379 --listen-peer-urls http://0.0.0.0:2380 &"
        ));
    }
    assert_eq!(
        session.ok("etcdctl get a; sleep 1; etcdctl member list | cut -d, -f3 | sort"),
        "a\n1\n m1\n m2\n m3\n"
    );
    assert_eq!(
        session.ok("ls; ls n1.etcd/member"),
        "m1.log\nm2.log\nm3.log\nn1.etcd\nn1.log\nn2.etcd\nn2.log\nn3.etcd\nn3.log\nsnap\nwal\n"
    );
    assert!(
        session
            .error("etcd $N1")
            .contains("listen tcp 127.46.0.1:2380: bind: address already in use")
    );
    assert!(
        session
            .ok("etcd $N4 --data-dir /var/lib/m1; tail -1 n4.log")
            .contains("file already locked")
    );
    session.finish("manual");
}

#[test]
fn files_of_a_running_server_move_with_it_until_it_purges() {
    let mut session = Session::healthy();
    assert!(
        session
            .error("rm -r n2.etcd/member/wal")
            .ends_with("not simulated inside the data directory of n2 while it runs")
    );
    session.ok("mv n2.etcd moved; etcdctl --endpoints=n2:2379 put a 1; rm -r n3.etcd; sleep 30");
    assert!(session.ok("tail -1 n2.log").contains(
        r#""msg":"failed to purge snap file","error":"open n2.etcd/member/snap: no such"#
    ));
    assert_eq!(session.ok("ls | grep -v log"), "moved\nn1.etcd\n");
    assert_eq!(
        session.ok("etcd $N2 --data-dir moved; etcdctl --endpoints=n2:2379 get a"),
        "a\n1\n"
    );
    session.finish("moved");
}

#[test]
fn text_files_and_data_directories_share_one_tree() {
    let mut session = Session::healthy();
    session.ok("mkdir -p a/b; echo x > a/b/note; etcdctl snapshot save a/s.db; cp -r a c; cp n1.log c; mv c/b a/b/; rm a/s.db");
    assert_eq!(
        session.ok("find . -type f | grep -v '^./n'"),
        "./a/b/b/note\n./a/b/note\n./c/n1.log\n./c/s.db\n"
    );
    for (line, error) in [
        ("cp a d", "cp: -r not specified; omitting directory 'a'"),
        ("mv a a/b", "mv: cannot move 'a' to 'a/b/a': Invalid argument"),
        ("rm a", "rm: cannot remove 'a': Is a directory"),
        ("cat c/s.db", "cat: c/s.db: a binary file cannot be shown here"),
        ("echo > c/s.db", "c/s.db: writing text over a binary file is not simulated"),
        (
            "for i in $(seq 20); do cp -a /root /tmp/$i; mv /tmp/$i .; done; mkdir /tmp/20/x",
            "mkdir: cannot create directory '/tmp/20/x': No such file or directory",
        ),
    ] {
        assert_eq!(session.error(line), error);
    }
}

#[test]
fn watches_block_until_interrupted_and_survive_a_restart() {
    let mut session = Session::healthy();
    session.ok("etcdctl watch k --prefix > w & etcdctl put k1 a; kill -9 $P1; etcd $N1; sleep 5; etcdctl del k1; sleep 1");
    assert_eq!(session.ok("cat w"), "PUT\nk1\na\nDELETE\nk1\n\n");
    assert!(
        session.run("etcdctl watch k1 --rev=2").is_blocked && session.run("wait $P2").is_blocked
    );
    assert_eq!(session.run("timeout 2 etcdctl watch none").status, 124);
    assert_eq!(session.ok("ps | grep -c etcdctl"), "1\n");
    assert!(
        session
            .run("sleep 100000")
            .text(Stream::Error)
            .starts_with("stopped: a line takes at most 10")
    );
    session.finish("watches");
}

#[test]
fn invariants_are_still_checked_after_an_alarm_a_restore_and_a_forced_start() {
    let looked = |session: &Session| match session.world.checks().results().state(Invariant::W1) {
        State::Holds { looked } => looked,
        other @ (State::Violated { .. } | State::Unknown { .. }) => panic!("{other:?}"),
    };
    let mut session =
        Session::of("cluster etcd nodes=4 members=3 seed=1 version=3.5.30 quota=1MiB");
    for line in [
        r"for i in $(seq 9); do head -c 200000 /dev/zero | tr '\0' x | etcdctl put big; sleep 1; done; etcdctl alarm list | grep NOSPACE",
        "etcdctl del big; etcdctl compact $(etcdctl get a -w fields | grep Revision | cut -d' ' -f3) --physical; etcdctl defrag --cluster; etcdctl alarm disarm",
        "etcdctl snapshot save s.db; kill $P1 $P2 $P3; wait $P1; rm -r n1.etcd; etcdctl snapshot restore s.db --data-dir n1.etcd; etcd $N1 & P1=$!",
        "kill $P1; wait $P1; etcd $N1 --force-new-cluster",
    ] {
        session.ok(line);
        let before = looked(&session);
        if session.run("etcdctl put a 1").status == 0 {
            assert!(looked(&session) > before, "{line}");
        }
    }
    assert_eq!(session.ok("etcdctl get a"), "a\n1\n");
    session.finish("checked");
}

#[test]
fn saved_worlds_keep_the_files_and_the_flags() {
    let mut session = Session::healthy();
    session.ok("etcdctl put a 1; etcdctl snapshot save s.db; kill $P2; mv n2.etcd other; etcd $N2 --data-dir other --election-timeout 3000");
    session.world.settle();
    let head = Head::decode(&session.world.head().encode()).expect("the head is valid");
    let mut resumed =
        World::resume(head, session.world.disks().cloned().collect()).expect("the disks fit");
    resumed.keep_logs();
    for world in [&mut session.world, &mut resumed] {
        world.perform(sim::Action::Fault(sim::fault::Reload.into()));
        world.run_until(world.now_ns() + 10_000_000_000);
    }
    assert_eq!(resumed.fingerprint(), session.world.fingerprint());
    let mut session =
        Session { terminal: Terminal::new(&resumed, false).expect("it is etcd"), world: resumed };
    assert!(
        session
            .ok("etcdutl snapshot status s.db; ls other; head -1 n2.log")
            .contains(r#""election-timeout":"3s""#)
    );
}

/// What an operator may type, right or wrong. `#` is a server's number.
const LINES: &[&str] = &[
    "etcdctl --endpoints=n#:2379 put k# v",
    "etcdctl --endpoints=$ALL put k v#",
    "etcdctl --endpoints=n#:2379 snapshot save s.db",
    "etcdctl --endpoints=$ALL member add n# --peer-urls=http://n#:2380",
    "etcdctl --endpoints=$ALL member remove $(etcdctl --endpoints=$ALL member list | grep n#: | cut -d, -f1)",
    "kill $(ps | grep 'name n#' | cut -d' ' -f1)",
    "kill -9 $(ps | grep 'name n#' | cut -d' ' -f1)",
    "kill -9 $(ps | grep name | cut -d' ' -f1)",
    "etcd $N#",
    "etcd $N1; etcd $N2; etcd $N3",
    "etcd $N# --force-new-cluster",
    "etcd $N# --initial-cluster $CLUSTER",
    "etcd $N# --initial-cluster $CLUSTER --initial-cluster-state existing",
    "etcd $N# --data-dir n1.etcd",
    "rm -r n#.etcd",
    "rm -r n#.etcd/member/snap",
    "rm -rf copy; cp -a n#.etcd copy",
    "rm -rf n#.etcd; cp -a copy n#.etcd",
    "rm -rf n#.etcd; etcdutl snapshot restore s.db --data-dir n#.etcd",
    "rm -rf n#.etcd; etcdutl snapshot restore s.db --data-dir n#.etcd --name n# --initial-cluster $CLUSTER --initial-advertise-peer-urls http://n#:2380",
    "etcdutl defrag --data-dir n#.etcd",
    "sleep 6",
];

proptest! {
    #![proptest_config(ProptestConfig::with_cases(reference::by_tier(40, 3_000)))]

    /// The servers' keys are the truth that the report of lost writes must match.
    #[test]
    fn any_session_replays_and_reports_exactly_the_lost_writes(steps in prop::collection::vec((prop::sample::select(LINES), 1..=4_u32), 1..20)) {
        let (mut session, mut acknowledged) = (Session::healthy(), Vec::new());
        for (at, (line, number)) in steps.iter().enumerate() {
            session.run(&line.replace('#', &number.to_string()));
            session.run("sleep 3");
            let key = format!("w{at}");
            if session.run(&format!("etcdctl --endpoints=n{number}:2379 --command-timeout=1s put {key} x")).status == 0 {
                acknowledged.push(key);
            }
        }
        let mut replay = World::of_scenario(&sim::Scenario::parse(&session.world.recorded().to_string()).expect("it is valid"));
        replay.run_to_event(session.world.event());
        prop_assert_eq!(replay.fingerprint(), session.world.fingerprint());
        let results = session.world.checks().results().clone();
        // A member that lost its data can make a correct cluster lose writes and violate invariants.
        if results.inconclusive_invariants().next().is_none() && results.violations().is_empty() {
            for node in session.world.up().collect::<Vec<_>>() {
                let read = session.run(&format!("etcdctl --endpoints={node}:2379 get w --prefix --keys-only"));
                let (keys, lost) = (read.text(Stream::Out), session.world.checks().lost_writes(node));
                for key in acknowledged.iter().filter(|_| read.status == 0) {
                    let is_reported = lost.iter().any(|write| write.command == format!("put {key} x"));
                    prop_assert_eq!(is_reported, !keys.lines().any(|line| line == key), "{} on {}", key, node);
                }
            }
        }
    }
}

#[test]
fn time_reports_the_simulated_time_and_the_status_of_a_program() {
    let mut session = Session::healthy();
    assert_eq!(session.run("time sleep 61.5").text(Stream::Error), "\nreal\t1m1.500s\n");
    assert_eq!(session.ok("time etcdctl put a b"), "OK\n");
    assert_eq!(session.run("time etcdctl put").status, 128);
}

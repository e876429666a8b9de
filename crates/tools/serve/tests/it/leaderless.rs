//! Tests an isolated leader, both right after the partition and after it has stepped down.

use std::net::SocketAddr;
use std::thread;

use crate::client::Client;
use crate::gateway::{get, post, post_with};
use crate::real::{Etcd, answered};
use crate::{enter, server, start};

const KEEP_ALIVE: &str = "etcdserverpb.Lease/LeaseKeepAlive";
const LEASE: &[u8] = b"\x08\x07";
const PUT: &[u8] = b"\x0a\x01a\x12\x011";
const GET: &[u8] = b"\x0a\x01a";
const HAS_LEADER: &[(&str, &str)] = &[("hasleader", "true")];

/// Requests to a server without a leader, and the responses of etcd 3.4.23. `DEADLINE` stands for the code of a
/// server-side deadline, `HTTP` for its HTTP status and `REASON` for the reason in `/health`.
/// They depend on the release.
type Case = (&'static str, fn(SocketAddr) -> String, &'static str);

const AT_ONCE: &[Case] = &[
    ("serializable read", |at| call(at, "etcdserverpb.KV/Range", b"\x0a\x01a\x38\x01", &[]), "0 "),
    ("member list", |at| call(at, "etcdserverpb.Cluster/MemberList", b"", &[]), "0 "),
    ("leases", |at| call(at, "etcdserverpb.Lease/LeaseLeases", b"", &[]), "0 "),
    ("put, hasleader", |at| call(at, "etcdserverpb.KV/Put", PUT, HAS_LEADER), NO_LEADER),
    (
        "status, hasleader",
        |at| call(at, "etcdserverpb.Maintenance/Status", b"", HAS_LEADER),
        NO_LEADER,
    ),
    ("renewal, hasleader", |at| call(at, KEEP_ALIVE, LEASE, HAS_LEADER), NO_LEADER),
    (
        "time to live, hasleader",
        |at| call(at, "etcdserverpb.Lease/LeaseTimeToLive", LEASE, HAS_LEADER),
        NO_LEADER,
    ),
    ("lock, hasleader", |at| call(at, "v3lockpb.Lock/Lock", GET, HAS_LEADER), NO_LEADER),
    (
        "snapshot, hasleader",
        |at| call(at, "etcdserverpb.Maintenance/Snapshot", b"", HAS_LEADER),
        NO_LEADER,
    ),
    ("silent renewals, hasleader", |at| silent(at, KEEP_ALIVE), NO_LEADER),
    ("silent watch, hasleader", |at| silent(at, "etcdserverpb.Watch/Watch"), NO_LEADER),
    ("gateway watch, hasleader", watch_status, "503"),
    (
        "/health",
        |at| format!("{:?}", get(at, "/health")),
        r#"(503, "{\"health\":\"false\"REASON}\n")"#,
    ),
];

const AFTER_TIMEOUT: &[Case] = &[
    ("put", |at| call(at, "etcdserverpb.KV/Put", PUT, &[]), "DEADLINE context deadline exceeded"),
    (
        "grant",
        |at| call(at, "etcdserverpb.Lease/LeaseGrant", b"\x08\x3c", &[]),
        "DEADLINE context deadline exceeded",
    ),
    (
        "revoke",
        |at| call(at, "etcdserverpb.Lease/LeaseRevoke", LEASE, &[]),
        "DEADLINE context deadline exceeded",
    ),
    (
        "alarms",
        |at| call(at, "etcdserverpb.Maintenance/Alarm", b"", &[]),
        "DEADLINE context deadline exceeded",
    ),
    ("read", |at| call(at, "etcdserverpb.KV/Range", GET, &[]), "14 etcdserver: request timed out"),
    ("renewal", |at| call(at, KEEP_ALIVE, LEASE, &[]), NO_LEADER),
    ("time to live", |at| call(at, "etcdserverpb.Lease/LeaseTimeToLive", LEASE, &[]), NO_LEADER),
    ("gateway put", |at| post(at, "kv/put", r#"{"key":"YQ=="}"#).0, "HTTP"),
    (
        "gateway renewal",
        |at| {
            let (status, mut lines) = post(at, "lease/keepalive", r#"{"ID":7}"#);
            format!("{status} {}", lines.next().unwrap()["error"]["message"])
        },
        r#"503 "etcdserver: no leader""#,
    ),
];

/// The values of `DEADLINE`, `HTTP` and `REASON`.
type Release = [&'static str; 3];

const V3_4_23: Release = ["2", "500", ""];
const V3_5: Release = ["4", "504", r#",\"reason\":\"RAFT NO LEADER\""#];

const NO_LEADER: &str = "14 etcdserver: no leader";

fn call(at: SocketAddr, path: &str, message: &[u8], metadata: &[(&str, &str)]) -> String {
    let (_, (code, message)) = Client::new(at).call_with(path, message, metadata).unwrap();
    format!("{code} {message}")
}

fn silent(at: SocketAddr, path: &str) -> String {
    let mut client = Client::new(at);
    let stream = client.open_with(path, None, HAS_LEADER);
    let (code, message) = client.rest(stream).1.unwrap();
    format!("{code} {message}")
}

fn watch_status(at: SocketAddr) -> String {
    let create = r#"{"create_request":{"key":"YQ=="}}"#;
    post_with(at, "Grpc-Metadata-Hasleader: true\r\n", "watch", create).0
}

fn leads(at: SocketAddr) -> bool {
    get(at, "/metrics").1.contains("\netcd_server_is_leader 1\n")
}

/// Isolates the leader and compares its responses.
fn check(leader: SocketAddr, cut: impl FnOnce(), [deadline, http, reason]: Release) {
    let mut client = Client::new(leader);
    assert_eq!(
        answered(&mut client, "etcdserverpb.Lease/LeaseGrant", b"\x08\x3c\x10\x07").1.0,
        0,
        "granted"
    );
    let mut renewals = client.open_with(KEEP_ALIVE, Some(LEASE), HAS_LEADER);
    assert!(client.next(&mut renewals).is_some(), "renewed");
    cut();
    renewals.say(LEASE);
    let renewed = client.next(&mut renewals).expect("a leader that does not know yet renews");
    assert!(renewed.ends_with(&[0x10, 7, 0x18, 60]), "the full TTL: {renewed:?}");
    let no_leader = Some((14, "etcdserver: no leader".to_owned()));
    assert_eq!(client.rest(renewals), (0, no_leader), "an idle stream that requires a leader ends");
    let run = |cases: &'static [Case]| {
        let asked: Vec<_> =
            cases.iter().map(|(_, ask, _)| thread::spawn(move || ask(leader))).collect();
        let answers = cases.iter().zip(asked).map(|((name, _, expected), answer)| {
            let expected = expected
                .replace("DEADLINE", deadline)
                .replace("HTTP", http)
                .replace("REASON", reason);
            (name, answer.join().unwrap(), expected)
        });
        let wrong: Vec<_> = answers.filter(|(_, answer, expected)| answer != expected).collect();
        assert!(wrong.is_empty(), "{wrong:#?}");
    };
    run(AT_ONCE);
    run(AFTER_TIMEOUT);
}

fn check_ours(settings: &str, release: Release) {
    // The clock runs ten times as fast, and the leader takes five times as long to detect the partition.
    let cluster = start(&format!("cluster etcd nodes=3 election=50 {settings}"), 10.0, &[]);
    let leader = (1..=3).map(|number| server(&cluster, number)).find(|at| leads(*at));
    check(leader.unwrap(), || drop(enter(&cluster, "isolate leader")), release);
}

#[test]
#[ignore = "long tier: waits 4 s"]
fn a_leader_that_is_cut_off_answers_as_etcd_3_4_23() {
    check_ours("version=3.4.23", V3_4_23);
}

#[test]
#[ignore = "long tier: waits 4 s"]
fn from_3_4_28_on_the_servers_own_deadline_has_its_code() {
    check_ours("", ["4", "504", ""]);
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn a_real_leader_gives_these_answers() {
    let Some(binary) = reference::Etcd::v3_4() else { return };
    check_real(&binary, V3_4_23);
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn a_simulated_and_a_real_3_5_leader_give_these_answers() {
    let Some(binary) = reference::Etcd::v3_5() else { return };
    check_ours(&format!("version={}", binary.version), V3_5);
    check_real(&binary, V3_5);
}

fn check_real(binary: &reference::Etcd, release: Release) {
    let members = Etcd::cluster(binary, "serve-real-leaderless", 3);
    let (leader, others): (Vec<Etcd>, _) = members.into_iter().partition(|one| leads(one.address));
    check(leader[0].address, || drop(others), release);
}

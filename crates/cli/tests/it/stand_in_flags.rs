//! Tests the effect of the flags that set limits and listeners.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use rustix::process::Signal;
use serde_json::{Value, json};

use crate::stand_in::{Etcd, FLAGS, folder};

pub(crate) const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";

fn put(etcd: &Etcd, bytes: usize) -> Value {
    etcd.post("kv/put", &json!({ "key": "YQ==", "value": BASE64_STANDARD.encode(vec![1; bytes]) }))
}

fn txn(etcd: &Etcd, operations: usize) -> Value {
    etcd.post(
        "kv/txn",
        &json!({ "success": vec![json!({ "request_range": { "key": "Yg==" } }); operations] }),
    )
}

fn http(address: &str, head: &str, body: &str) -> String {
    let mut stream = TcpStream::connect(address).unwrap();
    write!(
        stream,
        "{head}\r\nHost: localhost\r\nConnection: close\r\nContent-Length: {}\r\n\r\n{body}",
        body.len()
    )
    .unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).unwrap();
    response
}

#[test]
#[ignore = "long tier: slow"]
fn flags_set_the_limits_of_requests_and_the_recording_replays() {
    let folder = folder("flags-limits");
    let limits =
        "--max-txn-ops=200 --max-request-bytes=2200000 --quota-backend-bytes=-1 --enable-pprof";
    let mut etcd = Etcd::start(&folder, &format!("{FLAGS} {limits} QUORARIUM_RECORD=run.scn"));
    assert_eq!(txn(&etcd, 200)["succeeded"], true);
    assert_eq!(txn(&etcd, 201)["message"], "etcdserver: too many operations in txn request");
    assert!(put(&etcd, 2_190_000)["header"].is_object());
    assert_eq!(put(&etcd, 2_200_000)["message"], "etcdserver: request is too large");
    assert!(put(&etcd, 2_800_000)["message"].as_str().unwrap().ends_with("vs. 2724288)"));
    etcd.stop(Signal::TERM);
    etcd.assert_replays(&folder);
}

#[test]
fn flags_allow_a_tiny_quota_and_an_unsafe_member() {
    let flags = format!("{FLAGS} --quota-backend-bytes=53248 --strict-reconfig-check=false");
    let etcd = Etcd::start(&folder("flags-quota"), &format!("{flags} QUORARIUM_NODES=3"));
    assert_eq!(put(&etcd, 60_000)["message"], "etcdserver: mvcc: database space exceeded");
    // With the check, the members must first be connected for five seconds.
    let added = etcd.post("cluster/member/add", &json!({ "peerURLs": ["http://localhost:8380"] }));
    assert!(added["member"].is_object(), "{added}");
}

#[test]
#[ignore = "long tier: waits 2 s"]
fn flags_shorten_the_life_of_a_token() {
    let etcd = Etcd::start(&folder("flags-token"), &format!("{FLAGS} --auth-token-ttl=2"));
    let root = json!({ "name": "root", "password": "p" });
    etcd.post("auth/user/add", &root);
    etcd.post("auth/user/grant", &json!({ "user": "root", "role": "root" }));
    etcd.post("auth/enable", &json!({}));
    let token = etcd.post("auth/authenticate", &root)["token"].as_str().unwrap().to_owned();
    let head = format!("POST /v3/kv/range HTTP/1.1\r\nAuthorization: {token}");
    assert!(http(etcd.address(), &head, r#"{"key":"YQ=="}"#).starts_with("HTTP/1.1 200"));
    std::thread::sleep(Duration::from_millis(2_200));
    assert!(http(etcd.address(), &head, r#"{"key":"YQ=="}"#).contains("invalid auth token"));
}

#[test]
fn flags_open_a_listener_for_metrics_and_limit_the_streams() {
    let flags = "--listen-metrics-urls=http://localhost:0 --max-concurrent-streams=7 QUORARIUM_ETCD_VERSION=3.5.30";
    let etcd = Etcd::start(&folder("flags-metrics"), &format!("{FLAGS} {flags}"));
    etcd.put("a");
    etcd.put("b");
    let address = etcd.logged("serving metrics", "address");
    let metrics = http(address, "GET /metrics HTTP/1.1", "");
    assert!(metrics.contains("\netcd_server_version{server_version=\"3.5.30\"} 1\n"), "{metrics}");
    assert!(metrics.contains("\netcd_mvcc_put_total 2\n"), "{metrics}");
    assert!(http(address, "GET /health HTTP/1.1", "").starts_with("HTTP/1.1 200"));
    assert!(http(address, "POST /v3/kv/range HTTP/1.1", "{}").starts_with("HTTP/1.1 404"));

    let (mut stream, mut head) = (TcpStream::connect(etcd.address()).unwrap(), [0; 9]);
    stream.write_all(PREFACE).unwrap();
    stream.read_exact(&mut head).unwrap();
    let mut settings = vec![0; head[2].into()];
    stream.read_exact(&mut settings).unwrap();
    assert!(settings.chunks(6).any(|setting| setting == [0, 3, 0, 0, 0, 7]), "{settings:?}");
}

/// The flags that etcd 3.5.30 starts with if they are empty.
const MAY_BE_EMPTY: &str = "data-dir wal-dir config-file listen-client-urls listen-client-http-urls listen-metrics-urls
    listen-peer-urls advertise-client-urls initial-advertise-peer-urls initial-cluster-token auto-compaction-mode
    auto-compaction-retention auth-token log-level log-rotation-config-json metrics cert-file key-file trusted-ca-file
    client-crl-file client-cert-allowed-hostname client-cert-file client-key-file tls-min-version tls-max-version
    peer-cert-file peer-key-file peer-trusted-ca-file peer-cert-allowed-cn peer-cert-allowed-hostname peer-crl-file
    discovery discovery-proxy discovery-srv discovery-srv-name experimental-enable-v2v3";

#[test]
fn flags_may_be_empty_where_etcd_accepts_that() {
    let empty: Vec<_> = MAY_BE_EMPTY.split_whitespace().map(|name| format!("--{name}=")).collect();
    let etcd = Etcd::start(&folder("flags-empty"), &format!("{FLAGS} {}", empty.join(" ")));
    etcd.put("a");
    etcd.logged("an empty --auth-token has no effect", "msg");
    let member = &etcd.post("cluster/member/list", &json!({}))["members"][0];
    assert_eq!(member["peerURLs"], json!(["http://localhost:2380"]));
    assert_eq!(member["clientURLs"], json!(["http://localhost:7"]));
}

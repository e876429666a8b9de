//! Tests the stand-in's TLS flags. `real` compares them with real etcd.

mod certificates;
mod client;
mod real;

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::net::UnixStream;
use std::time::{Duration, Instant};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use rustix::process::Signal;
use rustls::CipherSuite;
use rustls::version::{TLS12, TLS13};
use serde_json::json;

use crate::stand_in::{Etcd, outcome, try_post};
pub(crate) use certificates::folder;
use client::{Client, OK, get, response};

pub(crate) const HTTPS: &str = "--data-dir data --listen-client-urls https://localhost:0 \
    --advertise-client-urls https://localhost:7 --cert-file server.pem --key-file server.key --unsafe-no-fsync";
pub(crate) const CLIENT_CERT_AUTH: &str = "--trusted-ca-file ca.pem --client-cert-auth";
/// A `PutRequest` for the key `a` and the value `1`.
const PUT: &[u8] = b"\x0a\x01a\x12\x011";

fn rejections(etcd: &mut Etcd) -> Vec<&str> {
    etcd.stop(Signal::TERM);
    let messages = etcd.log.iter().filter_map(|line| line["msg"].as_str());
    messages
        .filter_map(|text| {
            Some(text.strip_prefix("rejected connection from ")?.split_once(": ")?.1)
        })
        .collect()
}

#[test]
fn every_api_is_served_with_the_flags_of_vitess_and_the_recording_has_no_trace_of_tls() {
    let folder = folder("apis");
    let peer = "-listen-peer-urls https://localhost:0 -initial-advertise-peer-urls https://localhost:8 \
        -peer-cert-file server.pem -peer-key-file server.key -peer-trusted-ca-file ca.pem -peer-client-cert-auth";
    let mut etcd = Etcd::start(
        &folder,
        &format!("{HTTPS} {CLIENT_CERT_AUTH} {peer} QUORARIUM_RECORD=run.scn"),
    );
    let (client, address) =
        (Client::new(&folder, "alice"), etcd.logged("serving client traffic securely", "address"));
    assert_eq!(client.call(address, "KV/Put", PUT, None), 0);
    let mut stream = client.connect(address);
    for path in ["/health", "/version", "/metrics"] {
        assert_eq!(get(&mut stream, path).unwrap(), OK, "{path}");
    }
    stream.write_all(b"GET /version HTTP/1.1\r\nHost: any.test\r\n\r\n").unwrap();
    assert_eq!(response(&mut stream).unwrap(), OK);
    stream.write_all(b"GET /version HTTP/1.1\r\nOrigin: https://page.test\r\n\r\n").unwrap();
    assert_eq!(response(&mut stream).unwrap(), "HTTP/1.1 403 Forbidden");

    let post = |path, body| try_post(client.connect(address), path, &body).unwrap();
    let member = &post("cluster/member/list", json!({}))["members"][0];
    assert_eq!(
        [&member["clientURLs"][0], &member["peerURLs"][0]],
        ["https://localhost:7", "https://localhost:8"]
    );
    let value = BASE64_STANDARD.encode(vec![7; 100_000]);
    post("kv/put", json!({ "key": "Yg==", "value": value }));
    assert_eq!(post("kv/range", json!({ "key": "Yg==" }))["kvs"][0]["value"], value);
    etcd.stop(Signal::TERM);
    etcd.assert_replays(&folder);
    let recording = fs::read_to_string(folder.join("run.scn")).unwrap();
    assert!(recording.contains(" put a 1\n") && !recording.contains("alice"));
}

#[test]
fn each_url_has_its_own_scheme_and_one_address_can_have_both() {
    let folder = folder("mixed");
    let socket = std::env::temp_dir().join(format!("quorarium-tls-{}.sock", std::process::id()));
    let urls = format!("http://localhost:0,https://127.0.0.1:0,unixs://{}", socket.display());
    let mut etcd = Etcd::start(&folder, &format!("{HTTPS} --listen-client-urls {urls}"));
    let client = Client::new(&folder, "");
    assert!(client.is_served(etcd.address()));
    assert_eq!(get(&mut TcpStream::connect(etcd.address()).unwrap(), "/version").unwrap(), OK);
    assert_eq!(
        get(&mut client.over(UnixStream::connect(&socket).unwrap()), "/version").unwrap(),
        OK
    );
    // A check for an open port is not worth a warning.
    drop(TcpStream::connect(etcd.address()).unwrap());
    for _ in 0..3 {
        assert_eq!(get(&mut UnixStream::connect(&socket).unwrap(), "/version"), None);
    }
    assert_eq!(rejections(&mut etcd), ["first record does not look like a TLS handshake"]);
}

#[test]
fn a_trusted_ca_requires_a_valid_client_certificate() {
    let folder = folder("clients");
    let bundle = ["expired-ca.pem", "ca.pem"].map(|name| fs::read(folder.join(name)).unwrap());
    fs::write(folder.join("bundle.pem"), bundle.concat()).unwrap();
    let mut etcd = Etcd::start(
        &folder,
        &format!("{HTTPS} --trusted-ca-file bundle.pem --client-crl-file crl.pem"),
    );
    for name in ["", "middle", "stranger", "expired", "expired-ca", "revoked", "server-usage"] {
        assert!(!Client::new(&folder, name).is_served(etcd.address()), "{name}");
    }
    for name in ["chained", "ca", "any-usage"] {
        assert!(Client::new(&folder, name).is_served(etcd.address()), "{name}");
    }
    assert_eq!(
        rejections(&mut etcd),
        ["the client sent no certificate, which --trusted-ca-file requires"]
    );
}

#[test]
fn client_certificates_can_be_restricted_to_host_names() {
    let folder = folder("names");
    let names = "--client-cert-allowed-hostname other.test,alice.test --tls-max-version TLS1.2";
    let etcd = Etcd::start(&folder, &format!("{HTTPS} --trusted-ca-file ca.pem {names}"));
    let served =
        ["alice", "root", "ca"].map(|name| Client::new(&folder, name).is_served(etcd.address()));
    assert_eq!(served, [true, false, false]);
}

#[test]
fn the_common_name_is_the_user_and_the_recording_replays() {
    let folder = folder("users");
    for (flags, expected) in
        [(CLIENT_CERT_AUTH, [0, 7, 7, 3]), ("--trusted-ca-file ca.pem --data-dir other", [3; 4])]
    {
        let mut etcd = Etcd::start(&folder, &format!("{HTTPS} {flags} QUORARIUM_RECORD=runs/"));
        // The third name looks like a token from a future log entry.
        let clients =
            ["root", "alice", "host.999", "nameless"].map(|name| Client::new(&folder, name));
        let (root, address) = (&clients[0], etcd.address());
        let post = |path, body| try_post(root.connect(address), path, &body);
        post("auth/user/add", json!({ "name": "root", "options": { "no_password": true } }));
        post("auth/user/grant", json!({ "user": "root", "role": "root" }));
        post("auth/enable", json!({}));
        // The codes mean OK, permission denied, and an empty user name.
        assert_eq!(
            clients.each_ref().map(|client| client.call(address, "KV/Put", PUT, None)),
            expected
        );
        assert_eq!(root.call(address, "KV/Put", PUT, Some("stale.1")), 16, "a token comes first");
        let mut stream = root.connect(address);
        stream.write_all(b"POST /v3/cluster/member/list HTTP/1.0\r\n\r\n").unwrap();
        let is_refused = std::io::read_to_string(stream).unwrap().contains("CommonName of client");
        assert_eq!(is_refused, flags == CLIENT_CERT_AUTH);
        assert_eq!(get(&mut clients[1].connect(address), "/health").unwrap(), OK);
        etcd.stop(Signal::TERM);
        etcd.assert_replays(&folder);
        let recording =
            fs::read_to_string(folder.join(etcd.logged("recorded the run", "path"))).unwrap();
        assert_eq!(recording.contains(" --common-name=alice\n"), flags == CLIENT_CERT_AUTH);
    }
}

#[test]
fn versions_and_cipher_suites_can_be_restricted() {
    let folder = folder("versions");
    let suites = "TLS_RSA_WITH_AES_128_CBC_SHA,TLS_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305";
    let [old, new] = [&TLS12, &TLS13].map(|version| Client::with_versions(&folder, "", &[version]));
    let etcd = Etcd::start(&folder, &format!("{HTTPS} --tls-min-version TLS1.3 --data-dir other"));
    assert!(new.is_served(etcd.address()) && !old.is_served(etcd.address()));
    let etcd =
        Etcd::start(&folder, &format!("{HTTPS} --tls-max-version TLS1.2 --cipher-suites {suites}"));
    assert!(!new.is_served(etcd.address()));
    let mut stream = old.connect(etcd.address());
    assert_eq!(get(&mut stream, "/version").unwrap(), OK);
    let suite = stream.conn.negotiated_cipher_suite().unwrap().suite();
    assert_eq!(suite, CipherSuite::TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256);
}

#[test]
fn the_certificate_is_read_again_for_each_connection() {
    let folder = folder("rotation");
    let etcd = Etcd::start(&folder, HTTPS);
    for (name, is_served) in [("chained.pem", false), ("chained.key", true)] {
        let text = fs::read_to_string(folder.join(name)).unwrap().replace('\n', "\r\n");
        fs::write(folder.join(name.replace("chained", "server")), text).unwrap();
        assert_eq!(Client::new(&folder, "").is_served(etcd.address()), is_served, "{name}");
    }
}

#[test]
fn auto_tls_keeps_its_certificate_in_the_data_directory() {
    let folder = folder("auto");
    let flags = format!("{HTTPS} --cert-file= --key-file= --auto-tls {CLIENT_CERT_AUTH}");
    let mut etcd = Etcd::start(&folder, &flags);
    assert_eq!(etcd.logged("as in etcd, --auto-tls ignores", "level"), "warn");
    etcd.stop(Signal::TERM);
    fs::copy(folder.join("data/fixtures/client/cert.pem"), folder.join("ca.pem")).unwrap();
    let key = fs::metadata(folder.join("data/fixtures/client/key.pem")).unwrap();
    assert_eq!(key.permissions().mode() & 0o777, 0o600);
    let etcd = Etcd::start(&folder, &flags);
    assert!(Client::new(&folder, "").is_served(etcd.address()));
}

#[test]
fn faults_act_on_tls_connections() {
    let folder = folder("faults");
    let etcd = Etcd::start(&folder, &format!("{HTTPS} QUORARIUM_CONTROL=0"));
    let mut stream = Client::new(&folder, "").connect(etcd.address());
    assert_eq!(get(&mut stream, "/version").unwrap(), OK);
    for (fault, repair) in [("pause n1", "resume n1"), ("isolate client 1", "heal")] {
        etcd.inject(fault);
        stream.sock.set_read_timeout(Some(Duration::from_millis(50))).unwrap();
        assert_eq!(get(&mut stream, "/version"), None, "{fault}");
        etcd.inject(repair);
        stream.sock.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
        assert_eq!(response(&mut stream).unwrap(), OK, "{repair}");
    }
    etcd.inject("kill n1");
    // A dead process sends no TLS alert.
    assert_eq!(stream.read(&mut [0]).unwrap_err().kind(), std::io::ErrorKind::UnexpectedEof);
}

#[test]
fn bad_files_and_flags_are_fatal() {
    let folder = folder("errors");
    fs::write(folder.join("junk"), b"\xff junk").unwrap();
    fs::write(
        folder.join("short"),
        "-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----\n",
    )
    .unwrap();
    for (flags, message) in [
        ("--key-file=", "must be provided for client url https://localhost:0"),
        ("--cert-file none", "--cert-file none: No such file"),
        ("--cert-file .", "--cert-file .: expected a regular file"),
        ("--cert-file junk", "--cert-file junk: expected certificates in PEM format"),
        ("--cert-file short", "--cert-file short: malformed certificate"),
        ("--key-file server.pem", "--key-file server.pem: expected an unencrypted private key"),
        ("--key-file alice.key", "private key does not match public key in server.pem"),
        ("--trusted-ca-file junk", "--trusted-ca-file junk: expected certificates"),
        ("--trusted-ca-file short", "--trusted-ca-file short: malformed certificate"),
        ("--client-cert-auth", "--client-cert-auth needs --trusted-ca-file"),
        (
            "--client-crl-file ca.pem",
            "--client-crl-file ca.pem: expected a certificate revocation list",
        ),
        ("--tls-min-version TLS1.1", "unexpected TLS version"),
        ("--tls-min-version TLS1.3 --tls-max-version TLS1.2", "is greater than max version"),
        ("--cipher-suites x", "unexpected TLS cipher suite"),
        (
            "--cipher-suites TLS_RSA_WITH_RC4_128_SHA --tls-max-version TLS1.2",
            "needs an ECDHE suite",
        ),
    ] {
        let (code, text) = outcome(&folder, &format!("{HTTPS} {flags}"));
        assert!(code == 1 && text.contains(message), "{flags}: {code} {text}");
    }
}

#[test]
#[ignore = "long tier: waits 30 s"]
fn a_silent_client_is_disconnected() {
    let folder = folder("silent");
    let mut etcd = Etcd::start(&folder, HTTPS);
    let started = Instant::now();
    let [silent, mut partial] = [(); 2].map(|()| TcpStream::connect(etcd.address()).unwrap());
    partial.write_all(b"\x16\x03\x01").unwrap();
    let mut complete = Client::new(&folder, "").connect(etcd.address());
    complete.conn.complete_io(&mut complete.sock).unwrap();
    for mut stream in [silent, partial, complete.sock] {
        stream.set_read_timeout(Some(Duration::from_mins(1))).unwrap();
        stream.read_to_end(&mut Vec::new()).unwrap();
        assert!(started.elapsed() >= Duration::from_secs(30));
    }
    assert_eq!(rejections(&mut etcd), ["the client sent no request within 30 s"]);
}

//! Checks that `serve` keeps the requests of real clients out of its output, which a CI log stores.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpStream;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use rustix::process::Signal;
use serde_json::json;
use zookeeper::jute::{LENGTH_MAX, Reader, Writer};
use zookeeper::session::password_of;

use super::of_scenarios;
use super::sample::{DIGEST, KEY, PASSWORD, SECRET, field, json_secret, protobuf_secret};
use crate::directories::{quorarium, scratch};
use crate::running::{Ended, Running, write};
use crate::stand_in::try_post;

const ETCD: &str = "cluster etcd nodes=1";
const ZOOKEEPER: &str = "cluster zookeeper";

const WITHHELD: &str = "quorarium: the link is not printed, because it would contain the requests of real clients; \
                        pass --link to print it";

fn has_link(ended: &Ended) -> bool {
    ended.output.contains("#s1=") || ended.error.contains("#s1=")
}

fn is_withheld(ended: &Ended) -> bool {
    ended.code == Some(0) && !has_link(ended) && ended.error == format!("{WITHHELD}\n")
}

/// Serves a scenario until its lines at time 0 have run.
fn served(name: &str, scenario: &str) -> Ended {
    let folder = scratch(&format!("secrets-serve-{name}"));
    write(&folder, "run.scn", scenario);
    Running::serve(&folder, "run.scn").end(Signal::TERM)
}

/// Asserts that each line is enough to withhold the link, as a real client's line or else as a typed command.
fn assert_each_withholds(name: &str, cluster: &str, lines: &[String]) {
    let folder = scratch(&format!("secrets-serve-typed-{name}"));
    write(&folder, "run.scn", cluster);
    let withholds = |line: &&String| {
        if line.starts_with("client ") {
            return is_withheld(&served(name, &format!("{cluster}\n{line}\n")));
        }
        let mut serve = Running::serve(&folder, "run.scn");
        // A request that the server rejects is recorded too.
        serve.run_do(&[line]);
        is_withheld(&serve.end(Signal::TERM))
    };
    let printed: Vec<&String> = lines.iter().filter(|line| !withholds(line)).collect();
    assert!(printed.is_empty(), "{} of {}: {printed:#?}", printed.len(), lines.len());
}

fn call(method: &str, fields: &[Vec<u8>]) -> String {
    format!("client 1 on n1 call {method} '{}'", BASE64_STANDARD.encode(fields.concat()))
}

fn put(key: &str, value: &[u8]) -> String {
    call("KV/Put", &[field(1, key), field(2, value)])
}

/// A Kubernetes object in CBOR. Each text has fewer than 24 bytes, so its first byte includes its length.
fn cbor_object(kind: &str) -> Vec<u8> {
    let mut bytes = vec![0xd9, 0xd9, 0xf7, 0xa3];
    for text in ["kind", kind, "apiVersion", "v1", "data", SECRET] {
        bytes.push(0x60 + u8::try_from(text.len()).unwrap());
        bytes.extend(text.as_bytes());
    }
    bytes
}

#[test]
fn etcd_credentials_withhold_the_link() {
    let lines = [
        call("Auth/Authenticate", &[field(1, "root"), field(2, PASSWORD)]),
        call("Auth/UserAdd", &[field(1, "root"), field(2, PASSWORD)]),
        call("Auth/UserAdd", &[field(1, "root"), field(4, PASSWORD)]),
        call("Auth/UserChangePassword", &[field(1, "root"), field(2, PASSWORD)]),
        call("Auth/UserChangePassword", &[field(1, "root"), field(3, PASSWORD)]),
        format!("{} --token={PASSWORD}", call("KV/Range", &[field(1, "a")])),
        format!("{} --token={PASSWORD}", call("Watch/Watch", &[field(1, field(1, "a"))])),
    ];
    assert_each_withholds("etcd", ETCD, &lines);
}

#[test]
fn kubernetes_secrets_withhold_the_link_in_every_encoding() {
    let spaced = format!(r#"{{ "apiVersion": "v1", "kind": "Secret", "data": "{SECRET}" }}"#);
    let lines = [
        format!("put {KEY} {SECRET}"),
        format!("put /clusters/one/secrets/shop/login {SECRET}"),
        put("moved", &protobuf_secret(1)),
        put("moved", &json_secret(1)),
        put("/registry/configmaps/shop/settings", PASSWORD.as_bytes()),
        put("moved", spaced.as_bytes()),
        put("moved", &cbor_object("Secret")),
        put("moved", b"k8s:enc:aescbc:v1:key1:ciphertext"),
    ];
    assert_each_withholds("encodings", ETCD, &lines);
}

#[test]
fn kubernetes_secrets_withhold_the_link_in_every_part_of_a_transaction() {
    let put = field(2, [field(1, KEY), field(2, SECRET)].concat());
    let nested = field(4, field(3, put));
    let lines = [
        format!("txn then 'put {KEY} {SECRET}'"),
        format!("txn else 'put {KEY} {SECRET}'"),
        format!(r#"txn if 'value("{KEY}") = "{SECRET}"'"#),
        call("KV/Txn", &[field(2, nested)]),
    ];
    assert_each_withholds("txn", ETCD, &lines);
}

#[test]
fn zookeeper_commands_with_credentials_withhold_the_link() {
    let lines = [
        format!("addauth digest ann:{PASSWORD}"),
        format!("as worker addauth digest ann:{PASSWORD}"),
        format!("create /a data digest:ann:{DIGEST}:r"),
        format!("setAcl / world:anyone:r,digest:ann:{DIGEST}:r"),
        format!("setAcl / auth:ann:{PASSWORD}:r"),
        format!("multi 'check / 0' 'create /a data digest:ann:{DIGEST}:r'"),
        format!("create {KEY} {SECRET}"),
        format!("set {KEY} {SECRET}"),
    ];
    assert_each_withholds("zookeeper", ZOOKEEPER, &lines);
}

#[test]
fn printed_link_has_no_secret_that_was_commented_out() {
    for scenario in [
        format!("{ETCD}\n# 1s put {KEY} {SECRET}"),
        format!("{ETCD}\n## put {KEY} {SECRET}"),
        format!("{ETCD}\n# expect value {KEY} {SECRET}"),
        format!("{ETCD}\n# 0s expect answer 'get {KEY}' {SECRET}"),
        format!("{ETCD}\n# 0s when value {KEY} {SECRET} note Stored."),
        format!("{ETCD}\n# 0s {}", put(KEY, SECRET.as_bytes())),
        format!("# {ZOOKEEPER} superDigest=super:{DIGEST}\n{ZOOKEEPER}"),
        format!("{ZOOKEEPER}\n# 1s as ann addauth digest ann:{PASSWORD}"),
    ] {
        let ended = served("comment", &scenario);
        let link = ended.output.lines().find(|line| line.contains("#s1=")).expect(&scenario);
        let linked = sim::link::Link::decode(link).unwrap().scenario.to_string();
        let comment = scenario.lines().find(|line| line.starts_with('#')).unwrap();
        assert!(!linked.contains(comment.trim_start_matches(['#', ' '])), "{linked}");
    }
}

#[test]
fn requests_to_the_json_gateway_withhold_the_link() {
    let folder = scratch("secrets-serve-gateway");
    let secret = BASE64_STANDARD.encode(protobuf_secret(1));
    for (path, body) in [
        ("auth/user/add", json!({ "name": "root", "password": PASSWORD })),
        ("kv/put", json!({ "key": "YQ==", "value": secret })),
    ] {
        let mut serve = Running::serve(&folder, "--nodes 1");
        let stream = TcpStream::connect(("127.0.0.1", serve.port)).unwrap();
        assert!(try_post(stream, path, &body).unwrap()["header"].is_object());
        assert!(is_withheld(&serve.end(Signal::INT)), "{path}");
    }

    let mut serve = Running::serve(&folder, "--nodes 1");
    let mut stream = TcpStream::connect(("127.0.0.1", serve.port)).unwrap();
    let headers = format!("Host: localhost\r\nAuthorization: {PASSWORD}\r\nContent-Length: 14");
    write!(stream, "POST /v3/kv/range HTTP/1.1\r\n{headers}\r\n\r\n{{\"key\":\"YQ==\"}}").unwrap();
    BufReader::new(stream).read_line(&mut String::new()).unwrap();
    assert!(is_withheld(&serve.end(Signal::INT)), "a token");
}

/// Sends a ZooKeeper frame, and returns the response.
fn exchange(mut stream: &TcpStream, frame: &Writer) -> Vec<u8> {
    stream.write_all(Writer::default().buffer(Some(frame.as_bytes())).as_bytes()).unwrap();
    Reader::new(stream, LENGTH_MAX).buffer().unwrap().unwrap().into()
}

/// Opens a ZooKeeper session, or resumes it if `session` is not 0. Returns the connection and the session's ID.
fn connect(serve: &Running, session: i64) -> (TcpStream, i64) {
    let stream = TcpStream::connect(("127.0.0.1", serve.port)).unwrap();
    let mut frame = Writer::default();
    frame.int(0).long(0).int(30_000).long(session).buffer(Some(&password_of(session)));
    let response = exchange(&stream, &frame);
    (stream, i64::from_be_bytes(response[8..16].try_into().unwrap()))
}

/// Appends the record of a `create` request, up to its flags.
fn create<'a>(frame: &'a mut Writer, scheme: &str, id: &str) -> &'a mut Writer {
    frame.string("/a").buffer(None).int(1).int(31).string(scheme).string(id)
}

#[test]
fn zookeeper_frames_with_credentials_withhold_the_link() {
    let folder = scratch("secrets-serve-frames");
    let check = |name: &str, frame: &Writer| {
        let mut serve = Running::serve(&folder, "--zookeeper");
        exchange(&connect(&serve, 0).0, frame);
        (!is_withheld(&serve.end(Signal::INT))).then(|| name.to_owned())
    };
    let id = &format!("ann:{DIGEST}");
    let mut multi = Writer::default();
    multi.int(1).int(14).int(1).bool(false).int(-1);
    create(&mut multi, "digest", id).int(0).int(-1).bool(true).int(-1);
    let mut set_acl = Writer::default();
    set_acl.int(1).int(7).string("/").int(1).int(31).string("digest").string(id).int(-1);
    let mut set_data = Writer::default();
    set_data.int(1).int(5).string("/a").buffer(Some(&protobuf_secret(1))).int(-1);
    let printed = [
        check("auth", Writer::default().int(-4).int(100).int(0).string("digest").string(PASSWORD)),
        check("sasl", Writer::default().int(1).int(102).string(PASSWORD)),
        check("create", create(Writer::default().int(1).int(1), "digest", id).int(0)),
        check("truncated create", create(Writer::default().int(1).int(1), "digest", id)),
        check("multi", &multi),
        check("setACL", &set_acl),
        check("setData", &set_data),
    ];
    assert_eq!(printed.iter().flatten().collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn a_run_without_real_clients_prints_its_link() {
    let folder = scratch("secrets-serve-plain");
    write(
        &folder,
        "run.scn",
        &format!("{ETCD}\nput greeting hello\nclient 1 simulated on n1 get greeting"),
    );
    let mut serve = Running::serve(&folder, "run.scn");
    serve.enter("crash n1");
    let ended = serve.end(Signal::INT);
    assert!(has_link(&ended) && ended.error.is_empty(), "{}", ended.error);
}

#[test]
fn a_withheld_link_is_printed_on_request() {
    let folder = scratch("secrets-serve-request");
    let run = |options| {
        let mut serve = Running::serve(&folder, options);
        serve.enter(&format!("put {KEY} {SECRET}"));
        serve.enter("end");
        serve.wait()
    };
    let recorded = run("--nodes 1 --record run.scn");
    assert!(!has_link(&recorded) && recorded.output.contains(" events, fingerprint "));
    assert_eq!(recorded.error, format!("{WITHHELD}, or run `quorarium link run.scn`\n"));
    let linked = quorarium(&["link", folder.join("run.scn").to_str().unwrap()]);
    assert!(of_scenarios().find(&linked.stdout).is_some());

    let requested = run("--nodes 1 --link");
    assert!(of_scenarios().find(requested.output.as_bytes()).is_some(), "{}", requested.output);
    assert_eq!(requested.error, "");
}

#[test]
fn a_scene_does_not_log_the_data_that_it_writes_again() {
    let folder = scratch("secrets-serve-scene");
    let mut serve = Running::serve(&folder, "--zookeeper --speed 5 --scene single-watch");
    serve.enter(&format!("create /a {PASSWORD}"));
    let (stream, _) = connect(&serve, 0);
    exchange(&stream, Writer::default().int(1).int(4).string("/a").bool(true));
    serve.enter("report");
    let log = serve.end(Signal::INT).error;
    assert_eq!(log.matches("scene: set /a").count(), 4, "{log}");
    assert_eq!(of_scenarios().find(log.as_bytes()), None, "{log}");
}

//! Compares the JSON gateway with the gateways of real etcd.
//!
//! Debian builds etcd 3.5 with the gateway library of 3.6, so that server is the reference for the 3.6 gateway.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use serde_json::{Value, json};

use crate::real::Etcd;
use crate::{enter, server, start};

/// The status, and the lines of the body as they come. HTTP/1.0 has no chunks.
pub(crate) fn post(
    server: SocketAddr,
    path: &str,
    body: &str,
) -> (String, impl Iterator<Item = Value> + use<>) {
    post_with(server, "", path, body)
}

pub(crate) fn post_with(
    server: SocketAddr,
    headers: &str,
    path: &str,
    body: &str,
) -> (String, impl Iterator<Item = Value> + use<>) {
    let mut stream = TcpStream::connect(server).unwrap();
    stream.set_read_timeout(Some(Duration::from_mins(1))).unwrap();
    let request = format!(
        "POST /v3/{path} HTTP/1.0\r\n{headers}Content-Length: {}\r\n\r\n{body}",
        body.len()
    );
    stream.write_all(request.as_bytes()).unwrap();
    let mut lines = BufReader::new(stream).lines().map(Result::unwrap);
    let status = lines.next().unwrap().split(' ').nth(1).unwrap().to_owned();
    (status, lines.skip_while(|line| !line.is_empty()).skip(1).map(comparable))
}

/// The status and the body of a page.
pub(crate) fn get(server: SocketAddr, path: &str) -> (u16, String) {
    send(server, &format!("GET {path} HTTP/1.0\r\n\r\n"))
}

/// Returns the status and body for any request that closes its connection.
pub(crate) fn send(server: SocketAddr, request: &str) -> (u16, String) {
    let mut stream = TcpStream::connect(server).unwrap();
    stream.set_read_timeout(Some(Duration::from_mins(1))).unwrap();
    stream.write_all(request.as_bytes()).unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    let (head, body) = answer.split_once("\r\n\r\n").unwrap();
    (head.split(' ').nth(1).unwrap().parse().unwrap(), body.to_owned())
}

/// Removes the fields that identify the server.
fn comparable(line: String) -> Value {
    let mut value = serde_json::from_str(&line).unwrap_or(Value::String(line));
    for place in ["/header", "/result/header"] {
        if let Some(Value::Object(header)) = value.pointer_mut(place) {
            header.retain(|name, _| name == "revision");
        }
    }
    // Go's protobuf library varies these texts on purpose, so that no client relies on them.
    if value["message"].as_str().is_some_and(|message| message.starts_with("proto:")) {
        value["message"] = "proto:".into();
    }
    value
}

/// Paths and bodies, in this order.
const CALLS: &str = r#"kv/put {"key":"YQ==","value":"MQ==","unknown":1}
kv/put {"key":"YQ==","value":"Mg==","prevKv":true}
kv/put null
kv/put {
kv/range {"key":"AA==","range_end":"AA==","sort_order":2,"sortTarget":"MOD","limit":null}
kv/range {"key":"YQ==","revision":"99"}
kv/txn {"compare":[{"key":"Yg==","target":"CREATE","create_revision":0}],"success":[{"request_put":{"key":"Yg=="}}]}
kv/deleterange {"key":"Yg==","prev_kv":true}
watch {"create_request":{"key":"Yg==","start_revision":1,"filters":["NOPUT"]}}
lease/grant {"TTL":3600,"ID":7}
lease/grant {"TTL":3600,"ID":7}
lease/keepalive {"ID":7} {"ID":8}
kv/lease/timetolive {"ID":8}
lease/leases {}
lease/revoke {"ID":8}
lock/lock {"name":"bA==","lease":7}
election/leader {"name":"ZQ=="}
election/campaign {"name":"ZQ==","lease":7,"value":"MQ=="}
election/leader {"name":"ZQ=="}
kv/compaction {"revision":3}
maintenance/alarm {}
auth/user/get {"name":"ann"}
kv/nothing {}
kv/range {"key":"YQ==\n"}
kv/range {"key":"Y\r\nQ=="}
kv/range {"key":"YR=="}
kv/range {"key":[97]}
kv/range {"key":[256]}
kv/range {"key":"YQ"}
kv/range {"key":"YQ="}
kv/range {"key":"YWJjZ"}
kv/range {"key":"-_-_"}
kv/range {"key":"YQ== "}
kv/range {"key":7}
kv/range {"Key":"YQ=="}
kv/range {"key":"YQ==","range_end":"YQ==","rangeEnd":"Yg=="}
kv/range {"key":"YQ==","sort_order":"DESC"}
kv/range {"key":"YQ==","sort_order":"descend"}
kv/range {"key":"YQ==","sort_order":"2"}
kv/range {"key":"YQ==","sort_order":9}
kv/range {"key":"YQ==","limit":1.0}
kv/range {"key":"YQ==","limit":"1.5"}
kv/range {"key":"YQ==","limit":-1}
kv/range {"key":"YQ==","limit":true}
kv/range {"key":"YQ==","limit":9223372036854775808}
kv/range {"key":"YQ==","count_only":1}
kv/range []
kv/range {"key":"YQ=="} and more
kv/txn {"compare":[{"key":"YQ==","result":"NOTEQUAL"}]}
kv/txn {"compare":[{"key":"YQ==","target":"value"}]}
kv/txn {"compare":{}}
kv/txn {"success":[{"request_range":{"key":"YQ==","sort_target":"mod"}}]}
watch {"create_request":{"key":"Yg==","filters":["noput"]}}
lease/keepalive {"ID":"7.0"}
lease/keepalive {
lease/keepalive {"ID":7}x
lease/keepalive {"ID":7} {"ID":true} {"ID":7}
maintenance/alarm {"action":"get"}
cluster/member/remove {"ID":-1}
auth/role/grant {"name":"r","perm":{"permType":"write","key":"YQ=="}}
auth/user/get {"name":7}
lock/lock {"name":"bA==","lease":8}
lock/unlock {}
election/campaign {"name":"ZQ==","lease":8}"#;

/// Calls that the gateway of 3.6 rejects with 400. Each is followed by a line with the error after `proto: `.
const PROTOJSON_REJECTS: &str = r#"kv/txn {"compare":[{"value":"MQ==","version":1}]}
(line 1:29): error parsing "version", oneof etcdserverpb.Compare.target_union is already set
kv/txn {"compare":[{"version":0,"lease":0}]}
(line 1:26): error parsing "lease", oneof etcdserverpb.Compare.target_union is already set
kv/txn {"success":[{"request_put":{},"requestRange":{}}]}
(line 1:31): error parsing "requestRange", oneof etcdserverpb.RequestOp.request is already set
kv/range {"key":"YQ==","key":"YQ=="}
(line 1:15): duplicate field "key"
kv/range {"key":null,"\u006bey":"YQ=="}
(line 1:13): duplicate field "\u006bey"
kv/range {"é":1,"range_end":"","rangeEnd":""}
(line 1:23): duplicate field "rangeEnd"
kv/txn {"compare":[],"compare":[]}
(line 1:15): duplicate field "compare"
kv/txn {"failure":[{"request_range":{"limit":1,"limit":1}}]}
(line 1:41): duplicate field "limit"
kv/range {"limit":"+1"}
(line 1:10): invalid value for int64 field limit: "+1"
kv/range {"limit":"01"}
(line 1:10): invalid value for int64 field limit: "01"
kv/range {"limit":" 1"}
(line 1:10): invalid value for int64 field limit: " 1"
kv/range {"limit":""}
(line 1:10): invalid value for int64 field limit: ""
kv/range {"limit":1.00000000000000000001}
(line 1:10): invalid value for int64 field limit: 1.00000000000000000001
kv/range {"limit":-9223372036854775809}
(line 1:10): invalid value for int64 field limit: -9223372036854775809
kv/range {"limit":[1]}
(line 1:10): invalid value for int64 field limit: [
cluster/member/remove {"ID":18446744073709551616}
(line 1:7): invalid value for uint64 field ID: 18446744073709551616
kv/range {"sort_order":2147483648}
(line 1:15): invalid value for enum field sortOrder: 2147483648
kv/range {"keys_only":"true"}
(line 1:14): invalid value for bool field keysOnly: "true"
kv/range {"key":"+-=="}
(line 1:8): invalid value for bytes field key: "+-=="
kv/range {"key":"YQ\n\n"}
(line 1:8): invalid value for bytes field key: "YQ\n\n"
kv/txn {"compare":[null]}
syntax error (line 1:13): unexpected token null"#;

/// Calls that the gateway of 3.6 accepts.
const PROTOJSON_ACCEPTS: &str = r#"kv/put {"key":"YQ","value":"YWJj\n"}
kv/txn {"compare":[{"key":"YQ==","value":null,"version":1}]}
kv/txn {"compare":[{"key":"Yg==","target":1.0,"create_revision":0}]}
kv/range {"key":"YQ==","x":1,"x":{"key":[1e999,"]}\""],"key":{}}}
kv/range {"key":"YQ==","limit":"1e1","revision":-0.0,"sort_order":0.2e1}
lease/grant {"TTL":"3.6e3","ID":9007199254740993.0}
lease/grant {"TTL":36000e-1,"ID":"9.223372036854775807e18"}"#;

fn protojson_rejections() -> impl Iterator<Item = (&'static str, &'static str)> {
    PROTOJSON_REJECTS.lines().step_by(2).zip(PROTOJSON_REJECTS.lines().skip(1).step_by(2))
}

/// Posts a path and a body that are separated by a space. Returns the status and the response as it was sent.
fn exchange(server: SocketAddr, call: &str) -> (u16, Value) {
    let (path, body) = call.split_once(' ').unwrap();
    let head = format!("POST /v3/{path} HTTP/1.0\r\nContent-Length: {}", body.len());
    let (status, body) = send(server, &format!("{head}\r\n\r\n{body}"));
    (status, serde_json::from_str(&body).unwrap())
}

#[test]
fn protojson_rejects_repeated_fields_and_malformed_values_from_3_6() {
    let cluster = start("cluster etcd nodes=1 version=3.6.14", 10.0, &[]);
    let second_line =
        ("kv/put \n{\"key\":\"\",\n \"key\":1}", r#"(line 2:2): duplicate field "key""#);
    for (call, error) in protojson_rejections().chain([second_line]) {
        let expected = json!({ "code": 3, "message": format!("proto: {error}") });
        assert_eq!(exchange(server(&cluster, 1), call), (400, expected), "{call}");
    }
}

#[test]
fn protojson_accepts_every_exact_form_of_an_integer() {
    let cluster = start("cluster etcd nodes=1 version=3.6.14", 10.0, &[]);
    let accepted = |call| {
        let (status, response) = exchange(server(&cluster, 1), call);
        assert_eq!(status, 200, "{call}: {response}");
        response
    };
    let responses: Vec<Value> = PROTOJSON_ACCEPTS.lines().map(accepted).collect();
    assert_eq!([&responses[1]["succeeded"], &responses[2]["succeeded"]], [true, true]);
    assert_eq!(responses[3]["kvs"][0]["value"], "YWJj");
    let ids = [&responses[5]["ID"], &responses[6]["ID"]];
    assert_eq!(ids, ["9007199254740993", "9223372036854775807"]);
}

#[test]
fn protojson_limits_the_depth_of_messages_but_not_of_unknown_fields() {
    let cluster = start("cluster etcd nodes=1 version=3.6.14", 10.0, &[]);
    let nested = |open: &str, close: &str, times| {
        let call = format!("kv/txn {}{{}}{}", open.repeat(times), close.repeat(times));
        exchange(server(&cluster, 1), &call)
    };
    let txn = |times| nested(r#"{"success":[{"request_txn":"#, "}]}", times);
    assert_eq!(txn(40).0, 200);
    assert_eq!(txn(5_000).1["message"], "proto: exceeded max recursion depth");
    assert_eq!(nested(r#"{"x":"#, "}", 5_000).0, 200);
}

#[test]
fn jsonpb_accepts_repeated_fields_and_two_members_of_a_oneof_before_3_6() {
    for version in ["3.4.34", "3.5.33"] {
        let cluster = start(&format!("cluster etcd nodes=1 version={version}"), 10.0, &[]);
        let call = |call: &str| exchange(server(&cluster, 1), call);
        assert_eq!(call(r#"kv/put {"key":"Yg==","key":"YQ==","value":"MQ=="}"#).0, 200);
        for members in
            [r#""target":"VALUE","value":"MQ==","version":7"#, r#""value":"","version":1"#]
        {
            let (_, response) =
                call(&format!(r#"kv/txn {{"compare":[{{"key":"YQ==",{members}}}]}}"#));
            assert_eq!(response["succeeded"], true, "{version}: {members}");
        }
    }
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn protojson_errors_are_those_of_the_newer_real_gateway() {
    let Some(binary) = reference::Etcd::v3_5() else { return };
    let etcd = Etcd::start(&binary, "serve-real-protojson");
    for (call, error) in protojson_rejections() {
        let (status, response) = exchange(etcd.address, call);
        // Some builds of Go's library put a no-break space after the prefix.
        let message = response["message"].as_str().unwrap_or_default().replace('\u{a0}', " ");
        assert_eq!((status, message), (400, format!("proto: {error}")), "{call}");
    }
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn calls_in_json_are_answered_as_by_a_real_server() {
    let Some(binary) = reference::Etcd::v3_4() else { return };
    compare(&binary, "3.4.34", CALLS.lines());
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn calls_in_json_are_answered_as_by_the_newer_real_gateway() {
    let Some(binary) = reference::Etcd::v3_5() else { return };
    // Behind its gateway, the real server is not 3.6 and accepts any sort order.
    let calls = CALLS.lines().filter(|call| !call.contains(r#""sort_order":9"#));
    let calls = calls.chain(PROTOJSON_ACCEPTS.lines());
    compare(
        &binary,
        "3.6.14",
        calls.chain(["auth/status {}", r#"maintenance/hashkv {"revision":99}"#]),
    );
}

fn compare<'a>(binary: &reference::Etcd, version: &str, calls: impl Iterator<Item = &'a str>) {
    let etcd = Etcd::start(binary, "serve-real-gateway");
    let cluster = start(&format!("cluster etcd nodes=1 version={version}"), 1.0, &[]);
    let mut differences = Vec::new();
    for (path, body) in calls.filter_map(|call| call.split_once(' ')) {
        let [ours, real] = [server(&cluster, 1), etcd.address].map(|server| {
            let (status, lines) = post(server, path, body);
            // A watch without a start revision stays open after its first line.
            let is_idle = path == "watch" && !body.contains("start_revision");
            (status, lines.take(if is_idle { 1 } else { 2 }).collect::<Vec<_>>())
        });
        if ours != real {
            differences.push(format!("{path} {body}: {ours:?}, and real {real:?}"));
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
fn json_that_etcd_refuses_is_refused_and_changes_nothing() {
    let cluster = start("cluster etcd nodes=1", 10.0, &[]);
    let server = server(&cluster, 1);
    let put = |rest: &str| {
        let body = format!(r#"{{"success":[{{"request_put":{{"key":"YQ=="}}}}],{rest}}}"#);
        let (status, mut lines) = post(server, "kv/txn", &body);
        (status, lines.next().unwrap()["message"].as_str().unwrap_or_default().to_owned())
    };
    let refused = |message: &str| ("400".to_owned(), message.to_owned());
    assert_eq!(
        put(r#""compare":[{"key":"YQ==","result":"NOTEQUAL"}]"#),
        refused(r#"unknown value "NOTEQUAL" for enum etcdserverpb.Compare_CompareResult"#)
    );
    assert_eq!(put(r#""compare":[{"key":"YQ"}]"#), refused("illegal base64 data at input byte 0"));
    assert_eq!(
        put(r#""compare":[{"key":"YQ==","version":0.0}]"#),
        refused("json: cannot unmarshal number 0.0 into Go value of type int64")
    );
    assert_eq!(enter(&cluster, "get a"), "");
    assert_eq!(put(r#""compare":[{"key":"YQ==\n","unknown":1}]"#).0, "200");
    assert_eq!(enter(&cluster, "get a --keys-only").trim(), "a");
}

#[test]
fn a_named_client_is_told_its_own_ports_and_can_be_cut_off_from_one_server() {
    let cluster = start("cluster etcd nodes=2", 1.0, &["worker"]);
    enter(&cluster, "isolate client worker from n1");
    let (cut, open) = (server(&cluster, 3), server(&cluster, 4));
    let waiting = std::thread::spawn(move || post(cut, "maintenance/status", "").0);
    let members = post(open, "cluster/member/list", "").1.next().unwrap().to_string();
    assert!(members.contains(&cut.to_string()), "{members}");
    assert_eq!(post(server(&cluster, 1), "kv/put", r#"{"key":"YQ=="}"#).0, "200", "another client");
    assert!(!waiting.is_finished());
    enter(&cluster, "heal client worker");
    assert_eq!(waiting.join().unwrap(), "200");
}

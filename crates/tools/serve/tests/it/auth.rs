//! Compares users, roles and tokens with real etcd 3.4 and 3.5.

use std::net::SocketAddr;

use serde_json::Value;

use crate::gateway::post_with;
use crate::real::{Etcd, binaries};
use crate::{enter, server, start};

/// Paths and bodies, in this order. Each call has the token of the last login; `a` to `c` are the keys of the role `r`.
const CALLS: &str = r#"auth/authenticate {"name":"root","password":"pw"}
auth/enable {}
auth/user/add {}
auth/user/add {"name":"root","password":"pw"}
auth/user/add {"name":"root"}
auth/enable {}
auth/user/grant {"user":"root","role":"root"}
auth/user/add {"name":"ann","password":"x"}
auth/user/add {"name":"cert","options":{"no_password":true}}
auth/user/grant {"user":"ann","role":"r"}
auth/role/add {}
auth/role/add {"name":"r"}
auth/role/add {"name":"r"}
auth/role/grant {"name":"r","perm":{"permType":"READWRITE","key":"YQ==","range_end":"Yw=="}}
auth/role/revoke {"role":"r","key":"eg=="}
auth/user/revoke {"name":"ann","role":"r"}
auth/user/grant {"user":"ann","role":"r"}
lease/grant {"TTL":3600,"ID":7}
kv/put {"key":"eg==","lease":7}
auth/enable {}
kv/put {"key":"YQ=="}
kv/range {"key":"YQ=="}
watch {"create_request":{"key":"YQ=="}}
auth/user/list {}
auth/status {}
lease/grant {"TTL":3600,"ID":8}
lease/leases {}
lease/timetolive {"ID":9}
kv/compaction {"revision":99}
maintenance/alarm {}
maintenance/transfer-leadership {"targetID":1}
auth/authenticate {"name":"ann","password":"wrong"}
auth/authenticate {"name":"cert"}
auth/authenticate {"name":"ann","password":"x"}
kv/put {"key":"YQ=="}
kv/put {"key":"eg=="}
kv/put {"key":"YQ==","lease":7}
lease/revoke {"ID":7}
lease/revoke {"ID":8}
lease/keepalive {"ID":7}
lease/leases {}
auth/status {}
kv/compaction {"revision":99}
maintenance/alarm {}
maintenance/alarm {"action":"DEACTIVATE","memberID":1,"alarm":"NOSPACE"}
maintenance/transfer-leadership {"targetID":1}
kv/txn {"failure":[{"request_txn":{"success":[{"request_put":{"key":"eg=="}}]}}]}
kv/txn {"failure":[{"request_put":{"key":"YQ==","lease":7}}]}
kv/range {"key":"YQ==","range_end":"Yw=="}
kv/range {"key":"YQ==","range_end":"eg==","serializable":true}
kv/txn {"success":[{"request_range":{"key":"eg=="}}]}
kv/txn {"failure":[{"request_put":{"key":"eg=="}}]}
watch {"create_request":{"key":"YQ=="}}
watch {"create_request":{"key":"eg=="}}
auth/user/get {"name":"ann"}
auth/user/get {"name":"root"}
auth/role/get {"role":"r"}
auth/disable {}
cluster/member/remove {"ID":1}
auth/authenticate {"name":"root","password":"pw"}
auth/status {}
auth/user/delete {"name":"root"}
auth/user/delete {"name":"cert"}
auth/role/delete {"role":"r"}
auth/user/get {"name":"ann"}
auth/user/list {}
auth/user/changepw {"name":"root","password":"new"}
kv/range {"key":"YQ=="}
auth/authenticate {"name":"root","password":"new"}
auth/disable {}"#;

/// Returns a response's status and first line. A token in the response replaces the current token.
fn call(server: SocketAddr, token: &mut String, line: &str) -> (String, Value) {
    let (path, body) = line.split_once(' ').unwrap();
    let is_anonymous = token.is_empty() || path == "auth/authenticate";
    let header = if is_anonymous { String::new() } else { format!("Authorization: {token}\r\n") };
    let (status, mut lines) = post_with(server, &header, path, body);
    let mut answer = lines.next().unwrap();
    if let Some(Value::String(new)) = answer.get_mut("token") {
        *token = std::mem::take(new);
    }
    (status, answer)
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn users_are_let_in_and_refused_as_by_a_real_server() {
    // Debian's 3.5 has a newer gateway, whose errors have only a code and a message.
    let without_format = |(status, mut answer): (String, Value)| {
        if let Some(message) = answer.pointer("/error/message").or(answer.get("message")) {
            answer = message.clone();
        }
        (status, answer)
    };
    for binary in binaries() {
        let (etcd, version) = (Etcd::start(&binary, "serve-real-auth"), &binary.version);
        let cluster = start(&format!("cluster etcd nodes=1 version={version}"), 1.0, &[]);
        let (mut ours, mut theirs) = (String::new(), String::new());
        for line in CALLS.lines() {
            let mut both =
                [call(server(&cluster, 1), &mut ours, line), call(etcd.address, &mut theirs, line)];
            if version.starts_with("3.5.") {
                both = both.map(without_format);
            }
            assert_eq!(both[0], both[1], "{version}: {line}");
        }
    }
}

#[test]
fn a_token_is_good_at_a_server_that_lags_and_expires_when_it_is_not_used() {
    let cluster = start("cluster etcd nodes=3", 1.0, &[]);
    let token = &mut String::new();
    let mut status = |number, line| call(server(&cluster, number), token, line).0;
    enter(&cluster, "move-leader n1");
    status(1, r#"auth/user/add {"name":"root"}"#);
    status(1, r#"auth/user/grant {"user":"root","role":"root"}"#);
    status(1, "auth/enable {}");
    enter(&cluster, "delay 100ms n3");
    let (put, watch) = (r#"kv/put {"key":"YQ=="}"#, r#"watch {"create_request":{"key":"YQ=="}}"#);
    for line in [put, watch] {
        call(server(&cluster, 1), token, r#"auth/authenticate {"name":"root"}"#);
        let (status, answer) = call(server(&cluster, 3), token, line);
        assert!(status == "200" && answer["result"]["canceled"].is_null(), "{answer}");
    }
    enter(&cluster, "jump n3 +301s");
    assert_eq!(call(server(&cluster, 3), token, put).0, "401");
}

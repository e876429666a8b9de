//! Tests what clients see of etcd 3.5 and 3.6. The expected responses of 3.6 come from its source.

use std::net::SocketAddr;

use serde_json::{Value, json};
use serve::Cluster;

use crate::gateway::{get, post};
use crate::{enter, server, start};

fn cluster(version: &str, nodes: u32) -> (Cluster, SocketAddr) {
    let cluster = start(&format!("cluster etcd nodes={nodes} version={version}"), 100.0, &[]);
    let at = server(&cluster, 1);
    (cluster, at)
}

fn call(at: SocketAddr, path: &str, body: &str) -> (String, Value) {
    let (status, mut lines) = post(at, path, body);
    (status, lines.next().unwrap())
}

#[test]
fn etcd_3_5_reports_its_version_and_why_it_is_not_healthy() {
    let (_cluster, at) = cluster("3.5.33", 1);
    assert_eq!(get(at, "/version").1, r#"{"etcdserver":"3.5.33","etcdcluster":"3.5.0"}"#);
    assert_eq!(get(at, "/readyz/non_learner").0, 200);
    let raised =
        call(at, "maintenance/alarm", r#"{"action":"ACTIVATE","memberID":7,"alarm":"NOSPACE"}"#);
    assert_eq!(raised.1["header"], json!({ "revision": "1" }));
    assert_eq!(get(at, "/health").1, "{\"health\":\"false\",\"reason\":\"ALARM NOSPACE\"}\n");
    let message = "etcdserver: root user does not exist";
    let error = json!({ "error": message, "message": message, "code": 9 });
    assert_eq!(call(at, "auth/enable", ""), ("400".to_owned(), error));
}

#[test]
fn a_patch_release_has_only_the_paths_that_existed_then() {
    let (_cluster, at) = cluster("3.5.0", 1);
    assert_eq!(get(at, "/livez").0, 404);
    assert_eq!(call(at, "maintenance/hashkv", "").0, "404");
    assert_eq!(call(at, "auth/status", "").1["authRevision"], "1");
}

#[test]
fn etcd_3_6_reports_its_storage_and_has_the_newer_gateway() {
    let (_cluster, at) = cluster("3.6.14", 1);
    let versions = r#"{"etcdserver":"3.6.14","etcdcluster":"3.6.0","storage":"3.6.0"}"#;
    assert_eq!(get(at, "/version").1, versions);
    let (_, status) = call(at, "maintenance/status", "");
    let added = ["storageVersion", "dbSizeQuota", "downgradeInfo"].map(|name| status[name].clone());
    assert_eq!(added, [json!("3.6.0"), json!("2147483648"), json!({})]);
    assert_eq!(call(at, "maintenance/hashkv", "").1["hash_revision"], "1");
    assert_eq!(call(at, "maintenance/snapshot", "").1["result"]["version"], "3.6.0");
    let error = json!({ "code": 3, "message": "etcdserver: invalid sort option" });
    assert_eq!(call(at, "kv/range", r#"{"key":"YQ","sort_order":9}"#).1, error);
    let (_, watch) = call(at, "watch", r#"{"create_request":{"key":"YQ==","start_revision":-1}}"#);
    assert_eq!(watch["result"]["canceled"], true);
}

#[test]
fn health_checks_need_no_user_although_the_status_does() {
    let (_cluster, at) = cluster("3.6.14", 1);
    call(at, "auth/user/add", r#"{"name":"root","password":"pw"}"#);
    call(at, "auth/user/grant", r#"{"user":"root","role":"root"}"#);
    call(at, "auth/enable", "");
    assert_eq!(call(at, "maintenance/status", "").1["message"], "etcdserver: user name is empty");
    for path in ["/health", "/readyz", "/version", "/metrics"] {
        assert_eq!(get(at, path).0, 200, "{path}");
    }
}

#[test]
fn a_linearizable_member_list_needs_a_quorum() {
    let (cluster, at) = cluster("3.5.33", 2);
    let list = |body| call(at, "cluster/member/list", body).0;
    assert_eq!(list(r#"{"linearizable":true}"#), "200");
    enter(&cluster, "isolate n1");
    assert_eq!([list("{}"), list(r#"{"linearizable":true}"#)], ["200", "503"]);
}

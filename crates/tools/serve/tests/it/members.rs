//! Tests members that a client adds with custom peer URLs.

use serve::Cluster;

use crate::gateway::post;
use crate::{enter, server, start};

/// Adds a member as soon as the leader has been in touch with the others for long enough.
fn add(cluster: &Cluster, port: u16) {
    add_as(cluster, &format!(r#"{{"peerURLs":["http://127.0.0.1:{port}"]}}"#));
}

/// Returns the id of the member.
fn add_as(cluster: &Cluster, body: &str) -> String {
    loop {
        let (status, mut lines) = post(server(cluster, 1), "cluster/member/add", body);
        if status == "200" {
            return lines.next().unwrap()["member"]["ID"].to_string();
        }
        assert_eq!(lines.next().unwrap()["message"], "etcdserver: unhealthy cluster", "{status}");
    }
}

/// Checks that a server takes a write and is listed with its port.
fn assert_joined(cluster: &Cluster, number: usize) {
    let at = server(cluster, number);
    assert_eq!(post(at, "kv/put", r#"{"key":"YQ=="}"#).0, "200", "a write at n{number}");
    let members = post(at, "cluster/member/list", "").1.next().unwrap().to_string();
    assert!(members.contains(&format!("http://{at}")), "{members}");
}

#[test]
fn a_spare_machine_becomes_the_added_member() {
    let cluster = start("cluster etcd nodes=5 members=3", 50.0, &[]);
    let refused = cluster.control().execute("restart n4").unwrap();
    let why = "n4 exited: error validating peerURLs: member count is unequal";
    assert_eq!((refused.ok, refused.error.unwrap().to_string()), (false, why.to_owned()));
    add(&cluster, 2380);
    enter(&cluster, "restart n5");
    assert_joined(&cluster, 5);
    enter(&cluster, "move-leader n5");
    add(&cluster, 2381);
    enter(&cluster, "restart n4");
    assert_joined(&cluster, 4);
    enter(&cluster, "kill n4");
    enter(&cluster, "restart n4");
    assert_joined(&cluster, 4);
}

#[test]
fn two_machines_never_become_the_same_member() {
    let cluster = start("cluster etcd nodes=5 members=3", 50.0, &[]);
    // `all` includes a spare machine once it was started.
    for line in ["restart n4", "restart n5"] {
        assert!(!cluster.control().execute(line).unwrap().ok, "{line}");
    }
    add(&cluster, 2380);
    enter(&cluster, "restart all");
    assert_joined(&cluster, 4);
    assert!(!cluster.control().execute("restart n5").unwrap().ok, "no member is left for it");
}

#[test]
fn a_wiped_machine_replaces_its_removed_member() {
    let cluster = start("cluster etcd nodes=3", 50.0, &[]);
    while !cluster.control().execute("member remove n3").unwrap().ok {}
    add(&cluster, 2380);
    enter(&cluster, "wipe n3");
    enter(&cluster, "restart n3");
    assert_joined(&cluster, 3);
}

#[test]
fn the_response_to_a_promotion_lists_all_members() {
    let cluster = start("cluster etcd nodes=4 members=3", 50.0, &[]);
    let id = add_as(&cluster, r#"{"peerURLs":["http://127.0.0.1:2380"],"isLearner":true}"#);
    enter(&cluster, "restart n4");
    let promote =
        || post(server(&cluster, 1), "cluster/member/promote", &format!(r#"{{"ID":{id}}}"#));
    // A learner is refused until it has caught up.
    let (_, mut lines) = (0..1000).map(|_| promote()).find(|(status, _)| status == "200").unwrap();
    assert_eq!(lines.next().unwrap()["members"].as_array().map(Vec::len), Some(4));
    assert_joined(&cluster, 4);
}

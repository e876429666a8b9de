//! Runs a real kube-apiserver through scenes, and replays the recording.

use rustix::process::Signal;

use super::cluster::{Cluster, has_programs};
use crate::real::ours;
use crate::stand_in::{self, Etcd};
use crate::stand_in_tls::{self, CLIENT_CERT_AUTH, HTTPS};

#[test]
#[ignore = "long tier: needs kube-apiserver"]
fn the_api_server_handles_a_leader_change_a_stall_and_a_compaction() {
    if !has_programs() {
        return;
    }
    let mut cluster = Cluster::start("kubernetes-scenes", 3, &[]);
    let scenes = ["leader-change", "stall", "compacted-watch key=/registry/namespaces/"];
    for (number, scene) in scenes.into_iter().enumerate() {
        let started = cluster.etcd.enter(&format!("scene {scene}"));
        assert!(started.ends_with(": started"), "{started}");
        if scene == "stall" {
            cluster.kubectl("create namespace stalled", "");
        }
        let report = cluster.etcd.enter("report");
        assert!(report.ends_with("verdict: handled"), "{report}");
        // The list comes from the watch cache, so it shows that the watch works.
        cluster.kubectl(&format!("create namespace after-{number}"), "");
        assert!(cluster.kubectl("get namespaces", "").contains(&format!("after-{number}")));
    }
    let ended = cluster.etcd.end(Signal::TERM);
    let again = ours(&["run", &cluster.path("run.scn"), "--json"]);
    assert!(ended.output.contains(again["fingerprint"].as_str().unwrap()), "{}", ended.output);
}

#[test]
#[ignore = "long tier: needs kube-apiserver"]
fn the_api_server_runs_on_the_stand_in_with_the_flags_of_envtest() {
    if !has_programs() {
        return;
    }
    let folder = stand_in::folder("envtest");
    let variables = "QUORARIUM_NODES=3 QUORARIUM_CONTROL=0 QUORARIUM_RECORD=runs/";
    let etcd = Etcd::start(&folder, &format!("{} {variables}", stand_in::FLAGS));
    let endpoint = format!("http://{}", etcd.address());
    let mut cluster = Cluster::on(folder.clone(), etcd, &[endpoint], &[]);
    for scene in ["leader-change", "stall"] {
        cluster.etcd.inject(&format!("scene {scene}"));
        if scene == "stall" {
            cluster.kubectl("create namespace stalled", "");
        }
        let report = cluster.etcd.inject("report");
        assert!(report.trim_end().ends_with("verdict: handled"), "{report}");
        cluster.kubectl(&format!("create namespace after-{scene}"), "");
        assert!(cluster.kubectl("get namespaces", "").contains(&format!("after-{scene}")));
    }
    cluster.etcd.stop(Signal::TERM);
    cluster.etcd.assert_replays(&folder);
    let namespaces = ours(&["objects", &cluster.path("data"), "namespaces", "-o", "json"]);
    assert!(namespaces.to_string().contains("after-stall"), "{namespaces}");
}

#[test]
#[ignore = "long tier: needs kube-apiserver"]
fn the_api_server_reaches_the_stand_in_with_a_client_certificate() {
    if !has_programs() {
        return;
    }
    let folder = stand_in_tls::folder("kubernetes");
    let variables = "QUORARIUM_NODES=3 QUORARIUM_CONTROL=0 QUORARIUM_RECORD=runs/";
    let etcd = Etcd::start(&folder, &format!("{HTTPS} {CLIENT_CERT_AUTH} {variables}"));
    let endpoint = format!("https://{}", etcd.address());
    let options = ["--etcd-cafile=ca.pem", "--etcd-certfile=root.pem", "--etcd-keyfile=root.key"];
    let mut cluster = Cluster::on(folder.clone(), etcd, &[endpoint], &options);
    cluster.etcd.inject("scene leader-change");
    let report = cluster.etcd.inject("report");
    assert!(report.trim_end().ends_with("verdict: handled"), "{report}");
    cluster.kubectl("create namespace after", "");
    assert!(cluster.kubectl("get namespaces", "").contains("after"));
    cluster.etcd.stop(Signal::TERM);
    cluster.etcd.assert_replays(&folder);
}

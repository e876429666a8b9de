//! Tests simulated servers on real ports with a custom client: streams, errors and server failures.
#![allow(
    clippy::unwrap_used,
    reason = "a test stops where it cannot go on; the comparison is the claim"
)]

mod auth;
mod client;
mod edges;
mod gateway;
mod health;
mod leaderless;
mod members;
mod ports;
mod real;
mod recorded;
mod releases;
mod streams;
mod zookeeper;

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use serve::{Cluster, Listen, Options};
use sim::scenario::Scenario;

/// Three servers on free ports, whose time runs ten times as fast.
fn cluster() -> Cluster {
    cluster_at(10.0)
}

fn cluster_at(speed: f64) -> Cluster {
    start("cluster etcd nodes=3 seed=3 latency=100us..300us", speed, &[])
}

fn start(cluster: &str, speed: f64, clients: &[&str]) -> Cluster {
    let scenario = Scenario::parse(cluster).unwrap();
    let clients = clients.iter().map(ToString::to_string).collect();
    let address = IpAddr::V4(Ipv4Addr::LOCALHOST);
    let allowed_hosts = Vec::new();
    let options = Options {
        scenario,
        listen: Listen::Ports { address, port: Some(0) },
        allowed_hosts,
        clients,
        scene: None,
        speed,
        record: None,
    };
    Cluster::start(&options).unwrap()
}

/// Where a server listens, by its number.
fn server(cluster: &Cluster, number: usize) -> SocketAddr {
    cluster.endpoints()[number - 1].address
}

/// Runs a command that must succeed.
fn enter(cluster: &Cluster, line: &str) -> String {
    let answer = cluster.control().execute(line).unwrap();
    assert!(answer.ok, "{line}: {answer:?}");
    answer.output.into_english()
}

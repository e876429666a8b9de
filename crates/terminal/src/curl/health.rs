//! The health checks of etcd 3.5.

use etcd::request::{AlarmKind, RequestError};
use sim::Node;
use sim::scenario::SECOND_NS;

use super::Response;
use crate::ctl::{Client, status_of};
use crate::host::Host;

fn has(query: &str, name: &str, value: &str) -> bool {
    query.split('&').any(|pair| pair.split_once('=') == Some((name, value)))
}

/// Reads a key with the server's own request timeout.
fn read(host: &mut Host<'_>, node: Node, is_serializable: bool) -> Result<(), String> {
    let mut client = Client::of_node(host, node, 8 * SECOND_NS);
    client.read_health(is_serializable).map_err(|error| {
        if error.is_timeout() { RequestError::Timeout.to_string() } else { error.message }
    })
}

/// Handles `/health`. A healthy server has no alarm, has a leader, and can serve a read.
pub(super) fn summary(host: &mut Host<'_>, node: Node, query: &str) -> Response {
    let (status, is_local) = (status_of(host.world(), node), has(query, "serializable", "true"));
    let problem = match status.alarms.iter().find(|alarm| !has(query, "exclude", alarm.kind.name()))
    {
        Some(alarm) => Some(format!("ALARM {}", alarm.kind.name())),
        None if !is_local && status.leader == 0 => Some("RAFT NO LEADER".to_owned()),
        None => read(host, node, is_local).err().map(|error| format!("RANGE ERROR:{error}")),
    };
    match problem {
        None => (200, r#"{"health":"true","reason":""}"#.to_owned()),
        Some(reason) => (503, format!("{{\"health\":\"false\",\"reason\":\"{reason}\"}}\n")),
    }
}

/// Handles `/livez`, `/readyz` and the paths of their single checks.
pub(super) fn probe(host: &mut Host<'_>, node: Node, path: &str, query: &str) -> Option<Response> {
    let (probe, only) = path.strip_prefix('/')?.split_once('/').unwrap_or((&path[1..], ""));
    let all: &[&str] = match probe {
        "livez" => &["serializable_read"],
        "readyz" => &["data_corruption", "serializable_read", "linearizable_read", "non_learner"],
        _ => return None,
    };
    let checks = Some(all).filter(|all| only.is_empty() || all.contains(&only))?;
    let (status, mut report) = (status_of(host.world(), node), Vec::new());
    for name in checks
        .iter()
        .filter(|name| (only.is_empty() || only == **name) && !has(query, "exclude", name))
    {
        let is_corrupt = status.alarms.iter().any(|alarm| alarm.kind == AlarmKind::Corrupt);
        let problem = match *name {
            "data_corruption" => is_corrupt.then(|| "alarm activated: CORRUPT".to_owned()),
            "non_learner" => status.is_learner.then(|| "not supported for learner".to_owned()),
            _ => read(host, node, status.is_learner || *name == "serializable_read").err(),
        };
        report.push(
            problem.map_or_else(
                || format!("[+]{name} ok\n"),
                |why| format!("[-]{name} failed: {why}\n"),
            ),
        );
    }
    let is_verbose = query.split('&').any(|pair| pair.split('=').next() == Some("verbose"));
    Some(match report.iter().all(|line| line.starts_with("[+]")) {
        true if is_verbose => (200, report.concat() + "ok\n"),
        true => (200, "ok\n".to_owned()),
        false => (503, report.concat() + "\n"),
    })
}

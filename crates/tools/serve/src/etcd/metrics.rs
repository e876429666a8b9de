//! Serves `/version` and `/metrics`. The metrics are the few that scripts and dashboards use most.

use std::fmt::Display;

use hyper::{Response, StatusCode};

use super::own_status;
use crate::client::Client;
use crate::driver::etcd_view;
use crate::http::{self, Body};

pub(crate) async fn version(client: &Client) -> Response<Body> {
    if own_status(client).await.is_err() {
        return unavailable();
    }
    let versions = etcd_output::metrics::version(super::settings(client).version);
    http::typed(StatusCode::OK, "application/json", versions)
}

pub(crate) async fn metrics(client: &Client) -> Response<Body> {
    let Ok(status) = own_status(client).await else { return unavailable() };
    let figures = etcd_output::metrics::gauges(&status);
    let memory = resident_bytes().map(|bytes| ("process_resident_memory_bytes", bytes));
    let gauges =
        figures.into_iter().chain(memory).map(|(name, value)| metric("gauge", name, "", value));
    let version = format!(r#"{{server_version="{}"}}"#, status.version);
    let quota = super::settings(client).quota_bytes.cast_signed();
    let others = [
        metric("gauge", "etcd_server_quota_backend_bytes", "", quota),
        metric("gauge", "etcd_server_version", &version, 1),
        metric("counter", "etcd_mvcc_put_total", "", puts(client)),
    ];
    let lines: String = gauges.chain(others).collect();
    http::typed(StatusCode::OK, "text/plain; version=0.0.4; charset=utf-8", lines)
}

fn metric(kind: &str, name: &str, labels: &str, value: impl Display) -> String {
    format!("# TYPE {name} {kind}\n{name}{labels} {value}\n")
}

/// Counts the puts that the client's server has applied since its start.
fn puts(client: &Client) -> u64 {
    let read = |world: &sim::World| Some(etcd_view(world, client.node)?.store()?.puts());
    client.port.driver.inspect(read).ok().flatten().unwrap_or(0)
}

/// Returns the resident memory of this process, which runs all servers. Needs Linux's `/proc`, as etcd 3.4 does.
fn resident_bytes() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let kib = status.lines().find_map(|line| line.strip_prefix("VmRSS:")?.strip_suffix("kB"))?;
    Some(kib.trim().parse::<u64>().ok()? * 1024)
}

fn unavailable() -> Response<Body> {
    http::text(StatusCode::SERVICE_UNAVAILABLE, "the server is not responding\n")
}

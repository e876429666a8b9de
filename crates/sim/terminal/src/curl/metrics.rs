//! `/metrics`: leadership, proposals, peers, fsyncs and sizes, in the format and the order of Prometheus.

use sim::engine::etcd::{Histogram, Metrics};
use sim::{Node, World};

use crate::ctl::{status_of, view_of};

pub(super) fn metrics(world: &World, node: Node) -> String {
    let (Some(view), Some(log)) = (view_of(world, node), world.server_log(node)) else {
        return String::new();
    };
    let (status, Metrics { active_peers, failed_sends, .. }) =
        (status_of(world, node), &log.metrics);
    let own = status.header.member_id;
    let plain = |name: &str, value: u64| family(name, &[(String::new(), number(value))]);
    let peers = active_peers.iter().map(|(peer, is_active)| {
        (format!(r#"{{Local="{own:x}",Remote="{peer:x}"}}"#), number((*is_active).into()))
    });
    let failures =
        failed_sends.iter().map(|(peer, count)| (format!(r#"{{To="{peer:x}"}}"#), number(*count)));
    let own_metrics = [
        histogram("etcd_disk_backend_commit_duration_seconds", &log.metrics.backend_commits),
        histogram("etcd_disk_wal_fsync_duration_seconds", &log.metrics.wal_fsyncs),
        family("etcd_network_active_peers", &sorted(peers)),
        family("etcd_network_peer_sent_failures_total", &sorted(failures)),
        plain("etcd_server_heartbeat_send_failures_total", log.metrics.late_heartbeats),
        plain("etcd_server_leader_changes_seen_total", log.metrics.leader_changes),
        plain("etcd_server_proposals_failed_total", log.metrics.failed_proposals),
        plain("etcd_server_proposals_pending", log.pending_proposals() as u64),
        plain("etcd_server_quota_backend_bytes", view.config().quota_backend_bytes),
    ];
    let gauges = etcd_output::metrics::gauges(&status).map(|(name, value)| plain(name, value));
    let mut families = [&gauges[..], &own_metrics].concat();
    ordered::sort_by(&mut families, Ord::cmp);
    families.concat()
}

fn sorted(samples: impl Iterator<Item = (String, String)>) -> Vec<(String, String)> {
    let mut samples: Vec<_> = samples.collect();
    ordered::sort_by(&mut samples, Ord::cmp);
    samples
}

/// Prints the samples of a metric, each with the rest of its name and its labels.
fn family(name: &str, samples: &[(String, String)]) -> String {
    samples.iter().flat_map(|(labels, value)| [name, labels, " ", value, "\n"]).collect()
}

fn histogram(name: &str, Histogram { buckets, count, sum_ns }: &Histogram) -> String {
    let bucket = |(power, count): (usize, &u64)| {
        (format!(r#"_bucket{{le="{}"}}"#, seconds(1_000_000 << power)), number(*count))
    };
    let totals = [
        (r#"_bucket{le="+Inf"}"#, number(*count)),
        ("_sum", seconds(*sum_ns)),
        ("_count", number(*count)),
    ];
    let totals = totals.into_iter().map(|(rest, value)| (rest.to_owned(), value));
    family(name, &buckets.iter().enumerate().map(bucket).chain(totals).collect::<Vec<_>>())
}

fn seconds(ns: u64) -> String {
    format!("{}.{:09}", ns / 1_000_000_000, ns % 1_000_000_000)
        .trim_end_matches('0')
        .trim_end_matches('.')
        .to_owned()
}

/// Formats a number as Go formats a float: with an exponent from a million on.
fn number(value: u64) -> String {
    let digits = value.to_string();
    if digits.len() <= 6 {
        return digits;
    }
    let mantissa = format!("{}.{}", &digits[..1], digits[1..].trim_end_matches('0'));
    format!("{}e+{:02}", mantissa.trim_end_matches('.'), digits.len() - 1)
}

//! Tests `/health`, `/livez`, `/readyz` and `/metrics` for etcd 3.4.34. That release is not packaged, so the expected
//! responses come from its source.

use crate::gateway::{get, post};
use crate::{cluster, enter, server};

fn page(status: u16, text: &str) -> (u16, String) {
    (status, text.to_owned())
}

#[test]
fn a_member_without_a_leader_is_alive_and_not_ready() {
    let cluster = cluster();
    let at = server(&cluster, 2);
    assert_eq!(get(at, "/readyz"), page(200, "ok\n"));
    assert_eq!(get(at, "/livez?verbose"), page(200, "[+]serializable_read ok\nok\n"));
    assert_eq!(get(at, "/livez/linearizable_read").0, 404);
    enter(&cluster, "isolate n2");
    while !get(at, "/metrics").1.contains("\netcd_server_has_leader 0\n") {}
    assert_eq!(get(at, "/livez"), page(200, "ok\n"));
    assert_eq!(get(at, "/health").0, 503);
    assert_eq!(get(at, "/health?serializable=true"), page(200, r#"{"health":"true"}"#));
    assert_eq!(get(at, "/readyz?exclude=linearizable_read").0, 200);
    let failed = "[-]linearizable_read failed: etcdserver: request timed out\n\n";
    assert_eq!(get(at, "/readyz/linearizable_read"), page(503, failed));
}

#[test]
fn an_alarm_fails_the_checks_that_do_not_exclude_it() {
    let cluster = cluster();
    let at = server(&cluster, 1);
    let raise = |alarm: &str| {
        let body = format!(r#"{{"action":"ACTIVATE","memberID":7,"alarm":"{alarm}"}}"#);
        assert_eq!(post(at, "maintenance/alarm", &body).0, "200");
    };
    raise("NOSPACE");
    assert_eq!(get(at, "/health").0, 503);
    assert_eq!(get(at, "/health?exclude=CORRUPT").0, 503);
    assert_eq!(get(at, "/health?exclude=CORRUPT&exclude=NOSPACE").0, 200);
    assert_eq!(get(at, "/readyz").0, 200);
    raise("CORRUPT");
    let failed = "[-]data_corruption failed: alarm activated: CORRUPT\n\n";
    assert_eq!(get(at, "/readyz/data_corruption"), page(503, failed));
}

#[test]
#[cfg(target_os = "linux")]
fn metrics_have_the_memory_that_etcdctl_check_datascale_reads() {
    let cluster = cluster();
    let (_, metrics) = get(server(&cluster, 1), "/metrics");
    let bytes =
        metrics.lines().find_map(|line| line.strip_prefix("process_resident_memory_bytes "));
    assert!(bytes.unwrap().parse::<u64>().unwrap() > 1 << 20, "{metrics}");
}

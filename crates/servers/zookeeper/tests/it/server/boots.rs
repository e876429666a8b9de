//! Tests startup from various disk states.

use zookeeper::request::CreateMode;
use zookeeper::server::{Connect, ServerEvent};

use super::lab::{Lab, create, exists};

fn names(lab: &Lab) -> Vec<String> {
    let entries = lab.disk.list(&lab.config.log_dir()).unwrap();
    entries.into_iter().map(|entry| entry.name).collect()
}

#[test]
fn a_killed_server_comes_back_with_everything_that_it_had_answered() {
    let mut lab = Lab::new();
    let client = lab.connect();
    for path in ["/a", "/a/b"] {
        assert!(lab.create(client, path, CreateMode::Persistent).is_ok());
    }
    assert!(lab.create(client, "/e", CreateMode::Ephemeral).is_ok());
    lab.kill();
    lab.pass_ms(5000);
    lab.events.clear();
    lab.boot();
    assert_eq!(lab.paths(), ["/a", "/a/b", "/e"]);
    assert!(
        lab.events.iter().any(|event| matches!(event, ServerEvent::Restored { replayed: 4, .. })),
        "{:?}",
        lab.events
    );
    assert_eq!(names(&lab), ["log.1", "snapshot.0", "snapshot.4"]);
    let connect = Connect { session: client.session, password: client.password, ..<_>::default() };
    let client = lab.connect_with(connect).expect("its session is there too");
    assert!(lab.call(client, exists("/e")).is_ok());
    assert!(lab.create(client, "/c", CreateMode::Persistent).is_ok());
    assert_eq!(names(&lab), ["log.1", "log.5", "snapshot.0", "snapshot.4"]);
}

#[test]
fn a_log_without_a_snapshot_stops_the_server() {
    let mut lab = Lab::new();
    let client = lab.connect();
    assert!(lab.create(client, "/a", CreateMode::Persistent).is_ok());
    lab.kill();
    lab.disk.remove(&format!("{}/snapshot.0", lab.config.snapshot_dir())).unwrap();
    lab.boot();
    let reason = "java.io.IOException: No snapshot found, but there are log entries. \
                  Something is broken!";
    assert_eq!(lab.died_of.as_ref().map(|fatal| fatal.reason.as_str()), Some(reason));
}

#[test]
fn without_synced_snapshots_a_power_cut_in_the_first_half_minute_ends_it_all() {
    let mut lab = Lab::with(|config| config.syncs_snapshots = false);
    let client = lab.connect();
    assert!(lab.create(client, "/a", CreateMode::Persistent).is_ok());
    lab.power_cut(&mut |_| false);
    lab.boot();
    assert!(lab.died_of.is_some(), "as with a real server: the log is there, the snapshot is not");
}

#[test]
fn snapshots_and_logs_may_lie_apart_but_not_mixed() {
    let mut lab = Lab::with(|config| config.data_log_dir = Some("/log".into()));
    let client = lab.connect();
    assert!(lab.create(client, "/a", CreateMode::Persistent).is_ok());
    assert_eq!(names(&lab), ["log.1"]);
    lab.kill();
    lab.boot();
    assert_eq!(lab.paths(), ["/a"]);
    lab.kill();
    lab.config.data_log_dir = None;
    lab.config.data_dir = "/log".into();
    lab.boot();
    assert!(lab.died_of.is_some(), "a log and no snapshot");
}

#[test]
fn a_transaction_after_a_boot_begins_a_new_file_even_of_the_same_name() {
    let mut lab = Lab::new();
    lab.is_slow = true;
    lab.dial(Connect::default());
    lab.power_cut(&mut |_| false);
    lab.is_slow = false;
    lab.boot();
    let client = lab.connect();
    assert!(lab.call(client, create("/a", CreateMode::Persistent)).is_ok());
    assert_eq!(names(&lab), ["log.1", "snapshot.0"]);
}

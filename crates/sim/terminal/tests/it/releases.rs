//! Output that differs between releases, and values that are not plain text.

use terminal::Stream;

use crate::session::Session;

fn of_release(version: &str) -> Session {
    Session::of(&format!("cluster etcd nodes=1 version={version}"))
}

#[test]
fn http_endpoints_follow_the_release() {
    let mut current = of_release("3.6.14");
    assert_eq!(
        current.ok("curl -s n1:2379/version"),
        r#"{"etcdserver":"3.6.14","etcdcluster":"3.6.0","storage":"3.6.0"}"#
    );
    assert_eq!(current.ok("curl -s n1:2379/livez"), "ok\n");
    let mut old = of_release("3.4.23");
    assert_eq!(
        old.ok("curl -s n1:2379/version"),
        r#"{"etcdserver":"3.4.23","etcdcluster":"3.4.0"}"#
    );
    assert_eq!(old.ok("curl -s n1:2379/livez"), "404 page not found\n");
    assert_eq!(old.ok("curl -s n1:2379/health"), r#"{"health":"true"}"#);
}

#[test]
fn tables_follow_the_release() {
    for (version, corner, columns) in
        [("3.4.23", '+', 10), ("3.5.30", '┌', 10), ("3.6.14", '+', 16), ("3.7.1", '┌', 16)]
    {
        let table = of_release(version).ok("etcdctl endpoint status -w table");
        let titles = table.lines().nth(1).expect("it has titles");
        assert!(table.starts_with(corner), "{table}");
        assert_eq!(titles.matches(['|', '│']).count(), columns + 1, "{table}");
        let widths: Vec<usize> = table.lines().map(|line| line.chars().count()).collect();
        assert!(widths.iter().all(|width| *width == widths[0]), "{table}");
    }
}

#[test]
fn fields_keep_printable_letters() {
    let text = of_release("3.6.14").ok("etcdctl put city Zürich; etcdctl get city -w fields");
    assert!(text.contains("\"Value\" : \"Zürich\"\n"), "{text}");
}

#[test]
fn binary_value_keeps_its_length_in_a_pipe_and_gets_a_notice() {
    let mut session = of_release("3.6.14");
    let value = vec![b'a', 0xff, 0xfe, 0xe6, 0x97, b'b'].into();
    let put = etcd::proto::rpc::PutRequest { key: "k".into(), value, ..Default::default() };
    let call =
        etcd::request::Call::new("KV/Put", prost::Message::encode_to_vec(&put).into(), false);
    let command = sim::engine::etcd::Command::Call(call.expect("it is a put")).into();
    let on = Some(sim::scenario::Target::Node(sim::Node(1)));
    session.world.perform(sim::Action::Client(sim::scenario::ClientAction { on, command }));
    let output = session.run("sleep 1; etcdctl get k --print-value-only | wc -c");
    assert_eq!(output.text(Stream::Out).trim(), "7");
    assert!(output.text(Stream::Error).contains("other bytes became `?`"), "{output:?}");
}

#[test]
fn machine_that_is_missing_is_named() {
    let error = of_release("3.6.14").error("etcd $N2");
    assert!(error.contains("there is no machine n2"), "{error}");
}

#[test]
fn member_list_needs_a_quorum_since_3_5() {
    for (version, lines) in [("3.4.23", [3, 1]), ("3.5.30", [0, 0])] {
        let mut session = Session::of(&format!("cluster etcd nodes=3 version={version}"));
        session.ok("kill -9 $P2 $P3");
        let printed = ["etcdctl member list", "etcdctl endpoint status --cluster"]
            .map(|line| session.run(line).text(Stream::Out).lines().count());
        assert_eq!(printed, lines, "{version}");
    }
}

#[test]
fn health_and_alarms_follow_the_release() {
    for (version, stream, status_with_alarm, alarm) in [
        ("3.4.23", Stream::Error, 0, "NOSPACE \n"),
        ("3.6.14", Stream::Out, 1, "NOSPACE \n"),
        ("3.7.1", Stream::Out, 1, "NOSPACE\n"),
    ] {
        let mut session = of_release(&format!("{version} quota=1MiB"));
        assert!(session.run("etcdctl endpoint health").text(stream).contains("is healthy"));
        session.error(r"for i in $(seq 7); do sleep 1; head -c 200000 /dev/zero | tr '\0' x | etcdctl put a; done");
        assert_eq!(session.run("etcdctl endpoint health").status, status_with_alarm, "{version}");
        for line in ["etcdctl alarm list", "etcdctl alarm disarm"] {
            assert!(session.ok(line).ends_with(alarm), "{version}: {line}");
        }
    }
}

#[test]
fn txn_compares_a_lease_from_3_6_16() {
    let txn = |id: &str| format!("etcdctl txn <<E\nlease(\"k\") = \"{id}\"\n\n\n\nE");
    let mut session = of_release("3.6.16");
    let granted = session.ok("etcdctl lease grant 600");
    let id = granted.split(' ').nth(1).unwrap();
    session.ok(&format!("etcdctl put k v --lease={id}"));
    assert_eq!(session.ok(&txn(id)), "SUCCESS\n");
    assert_eq!(session.ok(&txn("ff")), "FAILURE\n");
    assert!(session.error(&txn("x")).contains("invalid txn compare request"));
    for version in ["3.5.37", "3.6.15", "3.7.5"] {
        assert!(of_release(version).error(&txn("0")).contains("bad value"), "{version}");
    }
}

//! Locks, elections, keep-alives and requests without a timeout, during outages and after signals.

use sim::scenario::SECOND_NS;
use terminal::Stream;

use crate::session::Session;

#[test]
fn lock_holder_gives_up_after_a_ttl_without_a_response() {
    for fault in ["kill -9 $P2", "kill -STOP $P2", "kill -9 $P1 $P3", "kill -9 $P1 $P2 $P3"] {
        let mut session = Session::healthy();
        session.ok(&format!("etcdctl --endpoints n2:2379 lock --ttl 3 z & sleep 2; {fault}"));
        let since_ns = session.world.now_ns();
        assert_eq!(session.error("wait $!"), "Error: session expired", "{fault}");
        let took_ns = session.world.now_ns() - since_ns;
        assert!((2 * SECOND_NS..4 * SECOND_NS).contains(&took_ns), "{fault}: {took_ns}");
        session.finish(fault);
    }
}

#[test]
fn lock_holder_keeps_its_lease_through_another_endpoint() {
    let mut session = Session::healthy();
    session.ok("etcdctl --endpoints n2:2379,n3:2379 lock --ttl 3 z & A=$!; kill -9 $P2");
    assert_eq!(session.ok("etcdctl lock z & sleep 20; kill -0 $A"), "");
}

#[test]
fn lock_in_the_foreground_returns_the_prompt_when_its_session_expires() {
    let mut session = Session::of("cluster etcd nodes=1\n6s kill n1");
    assert!(session.run("etcdctl lock --ttl 3 z").is_blocked);
    let output = session.terminal.idle(&mut session.world, 6 * SECOND_NS);
    assert_eq!(output.text(Stream::Error), "Error: session expired\n");
    assert!(!session.terminal.is_blocked());
}

#[test]
fn keep_alive_and_elect_give_up_without_a_server() {
    let mut session = Session::healthy();
    session.ok("L=$(etcdctl lease grant 5 | cut -d' ' -f2); etcdctl elect e p & E=$!");
    let renewals = session.ok("etcdctl lease keep-alive $L & kill -9 $P1 $P2 $P3; wait $!");
    assert!(renewals.ends_with("expired or revoked.\n"), "{renewals}");
    assert!(session.ok("etcdctl lease keep-alive $L").ends_with("expired or revoked.\n"));
    assert_eq!(session.error("wait $E"), "Error: elect: session expired");
}

#[test]
fn signal_ends_a_holder_with_success_and_a_waiter_with_an_error() {
    let mut session = Session::healthy();
    for command in ["etcdctl lock m", "etcdctl elect m p"] {
        session.ok(&format!("{command} & A=$!; {command} 2>error &"));
        let ended = session.ok("kill $!; wait $!; echo $?; cat error");
        assert_eq!(ended, "1\nError: context canceled\n");
        assert!(session.run(command).is_blocked);
        let interrupted = session.terminal.interrupt(&mut session.world);
        assert_eq!(interrupted.text(Stream::Error), "Error: context canceled\n");
        assert_eq!(session.ok("kill $A; wait $A && etcdctl get m --prefix"), "");
    }
    session.finish("signals");
}

#[test]
fn lock_waiter_without_a_lease_fails_only_at_its_turn() {
    for (version, command, error) in [
        ("3.5.30", "lock m", "Error: mutex: session is expired"),
        ("3.4.23", "lock m", "Error: lock lost on init"),
        ("3.5.30", "elect m p", "Error: elect: session expired"),
    ] {
        let mut session = Session::of(&format!("cluster etcd nodes=1 version={version}"));
        session.ok(&format!("etcdctl {command} & A=$!; etcdctl {command} >out &"));
        session
            .ok("etcdctl lease revoke $(etcdctl get m --prefix | grep / | tail -1 | cut -d/ -f2)");
        session.ok("sleep 30; kill -0 $!");
        assert_eq!(session.error("kill $A; wait $!"), error);
        assert_eq!(session.ok("cat out"), "");
    }
}

#[test]
fn lock_with_a_name_that_no_scenario_can_have_fails() {
    assert!(Session::healthy().error("etcdctl lock 'a\nb'").contains("not simulated"));
}

#[test]
fn untimed_commands_block_until_a_server_returns() {
    for (arguments, result) in [
        ("lease list", "found 0 leases"),
        ("lease timetolive 1", "already expired"),
        ("lease keep-alive --once 1", "lease not found"),
        ("lock q", "q/"),
        ("elect q p", "q/"),
        ("txn <<<'\nput a 1\n\n'", "SUCCESS"),
    ] {
        let mut session = Session::of("cluster etcd nodes=1 version=3.5.30");
        let command = format!("etcdctl --command-timeout=1s {arguments}");
        let output = session.run(&format!("kill -9 $P1; {command}"));
        assert!(output.is_blocked && output.chunks.is_empty(), "{arguments}: {output:?}");
        assert_eq!(session.run(&format!("timeout 12 {command}")).status, 124);
        let printed =
            session.ok(&format!("{command} &>out & sleep 20; etcd $N1; sleep 5; cat out"));
        assert!(printed.contains(result), "{arguments}: {printed}");
        session.finish(arguments);
    }
}

#[test]
fn untimed_commands_without_a_quorum_are_repeated_as_in_etcdctl() {
    let txn = "etcdctl txn <<<'\nput a 1\n\n'";
    let mut session = Session::healthy();
    // The leader has appended this transaction, so it is not repeated.
    let error = session.error(&format!("kill -9 $P2 $P3; {txn}"));
    assert!(error.starts_with("Error: etcdserver: request timed out"), "{error}");
    assert_eq!(session.ok("etcdctl lease list"), "found 0 leases\n");
    assert_eq!(session.error("etcdctl lease keep-alive --once 1"), "Error: etcdserver: no leader");
    for line in [txn, "etcdctl lease timetolive 1", "etcdctl lock q"] {
        let output = session.run(&format!("timeout 17 {line}"));
        let attempts = output.text(Stream::Error).matches("attempt").count();
        assert_eq!((output.status, attempts), (124, 2), "{line}: {output:?}");
    }
    assert!(session.ok("etcdctl lock q & sleep 20; etcd $N2; sleep 15").starts_with("q/"));
    session.finish("no quorum");

    let mut old = Session::of("cluster etcd nodes=3 version=3.4.23");
    assert_eq!(
        old.error(&format!("kill -9 $P2 $P3; sleep 5; {txn}")),
        "Error: rpc error: code = Unknown desc = context deadline exceeded"
    );
}

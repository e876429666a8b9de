//! Tests that `serve` reports server and connection failures on standard error.

use std::io::{Read as _, Write as _};
use std::net::{Ipv4Addr, TcpStream};
use std::time::Duration;

use rustix::process::{Resource, Rlimit, Signal, getrlimit, setrlimit};

use crate::real::scratch;
use crate::running::Running;

fn connect(port: u16) -> TcpStream {
    let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).unwrap();
    stream.set_read_timeout(Some(Duration::from_mins(1))).unwrap();
    stream
}

/// Sends bytes and returns the start of the response, which is empty if the connection is closed.
fn ask(stream: &mut TcpStream, request: &[u8]) -> String {
    let mut answer = [0; 12];
    let answered = stream.write_all(request).and_then(|()| stream.read_exact(&mut answer));
    answered.map_or_default(|()| String::from_utf8_lossy(&answer).into_owned())
}

fn get(stream: &mut TcpStream, host: &str) -> String {
    ask(stream, format!("GET /version HTTP/1.1\r\nHost: {host}\r\n\r\n").as_bytes())
}

/// Opens connections until one is refused, and returns those that were served.
fn fill(port: u16, most: usize) -> Vec<TcpStream> {
    let served = |_| {
        let mut stream = connect(port);
        (get(&mut stream, "localhost") == "HTTP/1.1 200").then_some(stream)
    };
    (0..most).map_while(served).collect()
}

fn errors(mut running: Running) -> Vec<String> {
    running.end(Signal::TERM).error.lines().map(str::to_owned).collect()
}

#[test]
fn a_server_that_exits_is_reported_and_one_that_is_killed_is_not() {
    let running = Running::serve(&scratch("serve-exit"), "--speed 20");
    running.enter("kill n2");
    running.enter("wipe n2");
    let restart = running.run_do(&["restart n2"]);
    assert_eq!(restart.status.code(), Some(1));
    let errors = errors(running);
    let [exit] = &errors[..] else { panic!("{errors:?}") };
    assert!(exit.starts_with("quorarium: n2 exited: member "), "{exit}");
    assert!(exit.ends_with("has already been bootstrapped"), "{exit}");
    assert_eq!(String::from_utf8(restart.stderr).unwrap().trim_end(), exit);
}

#[test]
fn a_port_that_was_taken_is_reported_and_opened_when_it_is_free() {
    let running = Running::serve(&scratch("serve-port"), "--link --speed 20");
    let port = running.port + 2;
    running.enter("kill n3");
    // The standard library sets SO_REUSEADDR, as most servers do.
    let other = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, port)).unwrap();
    assert_eq!(running.run_do(&["restart n3"]).status.code(), Some(1));
    assert_eq!(running.enter("put a 1"), "OK", "other lines are done");
    drop(other);
    while TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_err() {
        std::thread::sleep(Duration::from_millis(20));
    }
    assert_eq!(get(&mut connect(port), "localhost"), "HTTP/1.1 200");
    let errors = errors(running);
    let [taken, free] = &errors[..] else { panic!("{errors:?}") };
    assert!(
        taken.contains(&format!("n3 is running but cannot listen on 127.0.0.1:{port}")),
        "{taken}"
    );
    assert_eq!(*free, format!("quorarium: n3 is listening on 127.0.0.1:{port} again"));
}

#[test]
fn a_client_that_attempts_tls_is_reported_once() {
    for (name, options) in [("serve-tls-etcd", ""), ("serve-tls-zookeeper", "--zookeeper")] {
        let running = Running::serve(&scratch(name), options);
        for _ in 0..3 {
            assert_eq!(ask(&mut connect(running.port), b"\x16\x03\x01\x02\x00\x01"), "");
        }
        let errors = errors(running);
        assert!(
            matches!(&errors[..], [one] if one.contains("attempted TLS with n1")),
            "{errors:?}"
        );
    }
}

#[test]
fn another_host_name_needs_allow_host() {
    let running = Running::serve(&scratch("serve-host"), "--link --allow-host etcd");
    assert_eq!(get(&mut connect(running.port), "etcd:2379"), "HTTP/1.1 200");
    assert_eq!(get(&mut connect(running.port), "db:2379"), "HTTP/1.1 403");
    let refusal = "quorarium: rejected a request for host db; allow it with `--allow-host NAME`";
    assert_eq!(errors(running), [refusal]);
}

#[test]
fn the_soft_limit_of_files_is_raised_and_the_hard_one_is_reported() {
    let script = "ulimit -Sn 64; ulimit -Hn 200; exec \"$0\" serve --link --port 0";
    let running = Running::start(&scratch("serve-files"), script);
    let open = fill(running.port, 200);
    assert_eq!(open.len(), 165, "200 less three ports and 32 other files");
    assert_eq!(running.enter("put a 1"), "OK", "the control port still answers");
    let errors = errors(running);
    assert!(matches!(&errors[..], [one] if one.contains("165 connections are open")), "{errors:?}");
}

#[test]
#[ignore = "long tier: opens 10,000 connections"]
fn ten_thousand_connections_are_served() {
    let Rlimit { maximum, .. } = getrlimit(Resource::Nofile);
    assert!(
        maximum.is_none_or(|files| files > 11_000),
        "this test needs `ulimit -Hn` above 11,000"
    );
    setrlimit(Resource::Nofile, Rlimit { current: maximum.or(Some(11_000)), maximum }).unwrap();
    let script = "ulimit -Sn 1024; exec \"$0\" serve --port 0";
    let running = Running::start(&scratch("serve-connections"), script);
    assert_eq!(fill(running.port, 10_000).len(), 10_000);
}

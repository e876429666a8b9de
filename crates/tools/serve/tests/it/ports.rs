//! Tests that ports refuse, hang or reset like the ports of real machines.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use crate::{cluster, enter, server};

/// Timeout for an expected response, long enough for a slow host.
const PATIENCE: Duration = Duration::from_mins(1);
/// How long to wait for a response that must not arrive.
const MOMENT: Duration = Duration::from_millis(300);

/// Returns the response that arrives on a connection within the timeout.
fn asked(stream: &mut TcpStream, time: Duration) -> Result<String, ErrorKind> {
    stream.set_read_timeout(Some(time)).unwrap();
    let request = b"GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n";
    stream.write_all(request).map_err(|error| error.kind())?;
    let answer = read(stream);
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    answer
}

fn read(stream: &mut TcpStream) -> Result<String, ErrorKind> {
    let mut answer = [0; 1024];
    let bytes = stream.read(&mut answer).map_err(|error| error.kind())?;
    Ok(String::from_utf8_lossy(&answer[..bytes]).into_owned())
}

fn connected(server: SocketAddr) -> TcpStream {
    TcpStream::connect(server).unwrap()
}

fn is_answered(stream: &mut TcpStream) -> bool {
    asked(stream, PATIENCE).is_ok_and(|answer| answer.contains("\"etcdserver\":\"3.4."))
}

#[test]
fn a_killed_server_closes_its_connections_and_refuses_new_ones() {
    let cluster = cluster();
    let server = server(&cluster, 2);
    let mut old = connected(server);
    assert!(is_answered(&mut old), "it serves");
    enter(&cluster, "kill n2");
    assert_eq!(read(&mut old), Ok(String::new()), "the end");
    let refused = TcpStream::connect(server).expect_err("nobody listens");
    assert_eq!(refused.kind(), ErrorKind::ConnectionRefused);
    enter(&cluster, "restart n2");
    assert!(is_answered(&mut connected(server)), "on the same port");
}

#[test]
fn a_machine_without_power_is_silent_and_resets_connections_when_it_is_back() {
    let cluster = cluster();
    let server = server(&cluster, 2);
    let mut old = connected(server);
    assert!(is_answered(&mut old), "it serves");
    enter(&cluster, "crash n2");
    let is_silent = |answer| matches!(answer, Err(ErrorKind::WouldBlock | ErrorKind::TimedOut));
    assert!(is_silent(asked(&mut old, MOMENT)), "no answer");
    let mut new = connected(server);
    assert!(is_silent(asked(&mut new, MOMENT)), "nor to a new one");
    enter(&cluster, "restart n2");
    assert_eq!(read(&mut old), Err(ErrorKind::ConnectionReset), "the machine knows nothing of it");
    assert!(read(&mut new).unwrap().contains("etcdserver"), "as if it had come now");
}

#[test]
fn a_paused_server_answers_when_it_goes_on() {
    let cluster = cluster();
    let mut stream = connected(server(&cluster, 3));
    assert!(is_answered(&mut stream), "it serves");
    enter(&cluster, "pause n3");
    assert!(asked(&mut stream, MOMENT).is_err(), "it stands still");
    enter(&cluster, "resume n3");
    assert!(read(&mut stream).unwrap().contains("etcdserver"), "the answer to the same request");
}

#[test]
fn the_hand_takes_lines_of_programs_and_none_of_web_pages() {
    let cluster = cluster();
    let port = server(&cluster, 1).port();
    let done = serve::send_command(port, "put a 1").unwrap();
    assert_eq!((done.ok, done.text.as_str()), (true, "OK"));
    let help = serve::send_command(port, "help").unwrap().text;
    let lists = |command| help.lines().any(|line| line.trim_start().starts_with(command));
    assert!(
        ["clients", "scene", "report", "end"].into_iter().all(lists) && help.contains("crash"),
        "{help}"
    );
    let report = serve::send_command(port, "report").unwrap();
    assert!(!report.ok && report.text.starts_with("no scene is running"), "{report:?}");
    let done = serve::send_command(port, "crsh n1").unwrap();
    assert!(!done.ok && done.text.contains("unknown command `crsh`"), "{done:?}");
    let mut hand = connected((std::net::Ipv4Addr::LOCALHOST, port - 1).into());
    let page = "POST /do HTTP/1.1\r\nHost: localhost\r\nOrigin: http://page.example\r\nContent-Length: 9\r\n\r\ncrash all";
    hand.write_all(page.as_bytes()).unwrap();
    assert!(read(&mut hand).unwrap().starts_with("HTTP/1.1 403"), "refused");
    assert!(is_answered(&mut connected(server(&cluster, 1))), "nothing happened");
}

#[test]
fn a_leader_change_closes_the_port_and_sends_goaway_before_the_leader_stops() {
    const GOAWAY: u8 = 7;
    let cluster = crate::cluster_at(0.05);
    let mut streams = [1, 2, 3].map(|number| connected(server(&cluster, number)));
    let next_frame = |stream: &mut TcpStream| {
        let mut head = [0; 9];
        stream.read_exact(&mut head).unwrap();
        stream.read_exact(&mut vec![0; usize::from(head[2])]).unwrap();
        head[3]
    };
    for stream in &mut streams {
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        stream.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0").unwrap();
        next_frame(stream);
    }
    enter(&cluster, "scene leader-change");
    let refuses = |number: &usize| TcpStream::connect(server(&cluster, *number)).is_err();
    let leader = (1..=3).cycle().take(3_000).find(refuses).expect("a port closes");
    assert!((0..10).any(|_| next_frame(&mut streams[leader - 1]) == GOAWAY));
}

//! Tests the ZooKeeper port with raw frames.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serve::Cluster;
use sim::{Scenario, World};
use zookeeper::jute::{LENGTH_MAX, Reader, Writer};
use zookeeper::session::password_of;

use crate::{enter, server, start};

/// Sessions do not expire, even on a slow host. The second port belongs to the client `worker`.
fn cluster() -> Cluster {
    start("cluster zookeeper minSessionTimeout=3600s maxSessionTimeout=3600s", 1.0, &["worker"])
}

struct Connection(TcpStream);

impl Connection {
    fn to(server: SocketAddr) -> Connection {
        let stream = TcpStream::connect(server).unwrap();
        stream.set_read_timeout(Some(Duration::from_mins(1))).unwrap();
        Connection(stream)
    }

    fn asking_for(server: SocketAddr, session: i64) -> Connection {
        let mut connection = Connection::to(server);
        connection.send(
            Writer::default()
                .int(0)
                .long(0)
                .int(1)
                .long(session)
                .buffer(Some(&password_of(session))),
        );
        connection
    }

    fn in_new_session(server: SocketAddr) -> (Connection, i64) {
        let mut connection = Connection::asking_for(server, 0);
        let session = connection.session();
        (connection, session)
    }

    fn send(&mut self, frame: &Writer) -> &mut Connection {
        self.0.write_all(Writer::default().buffer(Some(frame.as_bytes())).as_bytes()).unwrap();
        self
    }

    fn create(&mut self, path: &str, flags: i32) -> &mut Connection {
        let mut frame = Writer::default();
        frame.int(1).int(1).string(path).buffer(None).int(1).int(31);
        self.send(frame.string("world").string("anyone").int(flags))
    }

    fn frame(&mut self) -> Vec<u8> {
        Reader::new(&self.0, LENGTH_MAX).buffer().unwrap().unwrap().into()
    }

    fn session(&mut self) -> i64 {
        i64::from_be_bytes(self.frame()[8..16].try_into().unwrap())
    }

    /// Xid, zxid and error of the next answer.
    fn header(&mut self) -> (i32, i64, i32) {
        let frame = self.frame();
        let mut reader = Reader::new(&frame[..], LENGTH_MAX);
        (reader.int().unwrap(), reader.long().unwrap(), reader.int().unwrap())
    }

    fn rest(&mut self) -> String {
        let mut text = String::new();
        self.0.read_to_string(&mut text).unwrap();
        text
    }

    fn is_silent(&mut self) -> bool {
        self.0.set_read_timeout(Some(Duration::from_millis(200))).unwrap();
        let is_silent = self.0.peek(&mut [0]).is_err();
        self.0.set_read_timeout(Some(Duration::from_mins(1))).unwrap();
        is_silent
    }
}

fn word(cluster: &Cluster, word: &[u8]) -> String {
    word_at(server(cluster, 1), word)
}

fn word_at(server: SocketAddr, word: &[u8]) -> String {
    let mut connection = Connection::to(server);
    connection.0.write_all(word).unwrap();
    connection.rest()
}

#[test]
fn a_session_comes_back_after_a_crash_and_hears_what_its_watches_missed() {
    let cluster = cluster();
    let (mut old, session) = Connection::in_new_session(server(&cluster, 1));
    assert_eq!(old.create("/a", 1).header(), (1, 2, 0));
    enter(&cluster, "crash n1");
    assert!(old.is_silent(), "nobody is there to close it");
    enter(&cluster, "restart n1");
    enter(&cluster, "set /a new");
    let mut new = Connection::asking_for(server(&cluster, 1), session);
    new.send(Writer::default().int(-8).int(101).long(2).int(1).string("/a").int(0).int(0));
    assert_eq!(new.session(), session);
    assert_eq!([new.header(), new.header()], [(-1, -1, 0), (-8, 4, 0)], "the event comes first");
    assert_eq!(new.send(Writer::default().int(2).int(-11)).header(), (2, 5, 0), "closeSession");
    let mut late = Connection::asking_for(server(&cluster, 1), session);
    assert_eq!((late.session(), late.rest()), (0, String::new()), "expired, and closed");
}

#[test]
fn bad_frames_are_refused_in_order_and_other_clients_go_on() {
    let cluster = cluster();
    let (mut good, _) = Connection::in_new_session(server(&cluster, 1));
    let (mut bad, _) = Connection::in_new_session(server(&cluster, 1));
    bad.create("/flags", 99);
    // A delete and a getData without their records, then reconfig.
    for kind in [2, 4] {
        bad.send(Writer::default().int(kind).int(kind));
    }
    bad.send(Writer::default().int(16).int(16).buffer(None).string("1").buffer(None).long(-1));
    let answers = [(1, 3, -8), (2, 4, -5), (4, 4, -5), (16, 5, -123)];
    assert_eq!(answers.map(|_| bad.header()), answers, "a write that fails takes a zxid");
    assert_eq!(bad.send(Writer::default().int(7).int(999)).header(), (7, -1, -6));
    assert_eq!(bad.rest(), "");
    for first in [b"POST", b"\0\x10\0\0", b"\xff\xff\xff\xff", b"\0\0\0\0"] {
        assert_eq!(word(&cluster, first), "", "{first:?}");
    }
    assert_eq!(good.create("/a", 0).header(), (1, 6, 0));
}

#[test]
fn four_letter_words_describe_the_server() {
    let cluster = cluster();
    let (mut client, session) = Connection::in_new_session(server(&cluster, 1));
    client.send(Writer::default().int(1).int(3).string("/a").bool(true)).header();
    assert_eq!(word(&cluster, b"ruok"), "imok");
    assert!(word(&cluster, b"srvr").ends_with("Zxid: 0x1\nMode: standalone\nNode count: 5\n"));
    assert!(word(&cluster, b"cons").contains(&format!("recved=2,sent=2,sid={session:#x}")));
    assert_eq!(word(&cluster, b"wchp"), format!("/a\n\t{session:#x}\n\n"));
}

#[test]
fn a_client_that_is_cut_off_hears_nothing_until_that_heals_and_others_do() {
    let cluster = cluster();
    let (mut worker, _) = Connection::in_new_session(server(&cluster, 2));
    let (mut other, session) = Connection::in_new_session(server(&cluster, 1));
    assert!(
        !cluster.control().execute("isolate client wroker").unwrap().ok,
        "nobody has that name"
    );
    enter(&cluster, "isolate client worker");
    assert!(worker.create("/a", 0).is_silent());
    assert_eq!(other.create("/a", 0).header().2, 0);
    enter(&cluster, "heal client worker");
    assert_eq!(worker.header().2, -110, "the other one was first");
    assert!(enter(&cluster, "clients").contains(" worker\n2 n1 127.0.0.1:"));
    enter(&cluster, "isolate client 2");
    let mut again = Connection::asking_for(server(&cluster, 1), session);
    assert!(again.is_silent(), "the cut follows the session");
    enter(&cluster, "heal");
    assert_eq!(again.session(), session);
}

#[test]
fn a_request_is_done_although_its_client_hangs_up_at_once() {
    let cluster = cluster();
    let (mut watcher, _) = Connection::in_new_session(server(&cluster, 1));
    watcher.send(Writer::default().int(1).int(3).string("/a").bool(true)).header();
    Connection::in_new_session(server(&cluster, 1)).0.create("/a", 0);
    assert_eq!(watcher.header(), (-1, -1, 0), "an event");
}

fn ensemble() -> Cluster {
    let sessions = "minSessionTimeout=3600s maxSessionTimeout=3600s";
    start(&format!("cluster zookeeper nodes=4 observers=1 {sessions}"), 20.0, &[])
}

#[test]
fn four_letter_words_describe_each_server_of_an_ensemble_in_its_role() {
    let cluster = ensemble();
    let word = |number, word| word_at(server(&cluster, number), word);
    let _client = Connection::in_new_session(server(&cluster, 1));
    for (number, mode) in (1..).zip(["follower", "follower", "leader", "observer"]) {
        let (summary, received) = (word(number, b"srvr"), u8::from(number == 1));
        assert!(summary.contains(&format!("\nMode: {mode}\n")), "{summary}");
        assert!(summary.contains(&format!("\nReceived: {received}\n")), "{summary}");
        assert!(word(number, b"mntr").contains(&format!("zk_server_state\t{mode}\n")));
        assert_eq!(word(number, b"cons").contains("sid="), number == 1);
    }
    assert!(word(3, b"mntr").contains("zk_synced_followers\t2\n"));
    assert!(word(2, b"conf").contains("membership: \nserver.1="), "{}", word(2, b"conf"));
}

#[test]
fn a_server_without_a_leader_closes_connections_until_a_restart_brings_a_majority() {
    let cluster = ensemble();
    let (mut old, session) = Connection::in_new_session(server(&cluster, 1));
    enter(&cluster, "kill n2");
    enter(&cluster, "kill n3");
    assert_eq!(old.rest(), "");
    assert_eq!(Connection::asking_for(server(&cluster, 1), session).rest(), "");
    assert_eq!([word(&cluster, b"ruok"), word(&cluster, b"isro")], ["imok", "null"]);
    assert!(word(&cluster, b"srvr").contains("not currently serving"));
    enter(&cluster, "restart n2");
    for number in [1, 2] {
        assert_eq!(Connection::asking_for(server(&cluster, number), session).session(), session);
    }
}

fn now_ms() -> i64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis().try_into().unwrap()
}

#[test]
fn nodes_have_the_wall_clock_time_and_the_recording_replays_it() {
    let mut sessions = Vec::new();
    for nodes in [1, 3] {
        let before_ms = now_ms();
        let cluster = start(&format!("cluster zookeeper nodes={nodes}"), 1.0, &[]);
        let (mut client, session) = Connection::in_new_session(server(&cluster, 1));
        client.create("/a", 0).header();
        let stat = client.send(Writer::default().int(2).int(3).string("/a").bool(false)).frame();
        let ctime = i64::from_be_bytes(stat[32..40].try_into().unwrap());
        assert!((before_ms..=now_ms() + 1).contains(&ctime), "{ctime} after {before_ms}");
        sessions.push(session >> 16 & 0xff_ffff_ffff);
        let end = cluster.run_until(std::future::ready(())).unwrap();
        let recording = Scenario::parse(&end.scenario.unwrap().to_string()).unwrap();
        let mut world = World::of_scenario(&recording);
        world.run_scenario(&recording, recording.ends_ns(), &mut |_| ());
        assert_eq!(world.fingerprint(), end.fingerprint, "it covers every byte of the responses");
    }
    let is_recent = |ms: &i64| (now_ms() - ms) & 0xff_ffff_ffff < 600_000;
    assert!(sessions.iter().all(is_recent), "session ids contain the time: {sessions:x?}");
}

#[test]
fn ttl_nodes_need_the_setting_or_a_scenario_that_creates_them() {
    for (rest, error) in [("", -6), (" extendedTypesEnabled=true", 0), ("\n9s create -t 1 /b", 0)] {
        let cluster = start(&format!("cluster zookeeper{rest}"), 1.0, &[]);
        let (mut client, _) = Connection::in_new_session(server(&cluster, 1));
        let mut frame = Writer::default();
        frame.int(1).int(21).string("/a").buffer(None).int(1).int(31);
        frame.string("world").string("anyone").int(5).long(1000);
        assert_eq!(client.send(&frame).header().2, error, "{rest}");
    }
}

#[test]
fn an_added_server_joins_and_the_configuration_has_no_client_address() {
    let settings = "nodes=5 members=3 reconfigEnabled=true skipACL=true minSessionTimeout=3600s maxSessionTimeout=3600s";
    let cluster = start(&format!("cluster zookeeper {settings}"), 20.0, &[]);
    enter(&cluster, "restart n4");
    enter(&cluster, "reconfig -add n4");
    let (mut client, _) = Connection::in_new_session(server(&cluster, 4));
    let mut frame = Writer::default();
    frame.int(1).int(16).string("server.5=localhost:2892:3892;localhost:2190");
    assert_eq!(client.send(frame.buffer(None).buffer(None).long(-1)).header().2, 0);
    enter(&cluster, "restart n5");
    let config = enter(&cluster, "config");
    let added = "server.4=n4:2888:3888:participant\nserver.5=localhost:2892:3892:participant\n";
    assert!(config.contains(added) && !config.contains(';'), "{config}");
    enter(&cluster, "kill n1");
    enter(&cluster, "kill n2");
    let (mut client, _) = Connection::in_new_session(server(&cluster, 5));
    assert_eq!(client.create("/a", 0).header().2, 0, "both added servers vote");
}

#[test]
fn cons_reports_the_last_request_of_a_connection() {
    let cluster = cluster();
    let shows = |fields: &[&str]| {
        let text = word(&cluster, b"cons");
        assert!(fields.iter().all(|field| text.contains(field)), "{text}");
    };
    let (mut client, session) = Connection::in_new_session(server(&cluster, 1));
    shows(&[",lop=SESS,est=", ",to=3600000,lcxid=0x0,lzxid=0x1,lresp=", ",llat="]);
    client.create("/a", 0).header();
    shows(&["lop=CREA", "lcxid=0x1,lzxid=0x2,"]);
    client.create("/a", 0).header();
    shows(&["lop=NA", "lcxid=0x1,lzxid=0x3,"]);
    client.send(Writer::default().int(-2).int(11)).header();
    shows(&["lop=PING", "lcxid=0x1,lzxid=0x3,"]);
    let mut again = Connection::asking_for(server(&cluster, 1), session);
    again.session();
    shows(&["lop=null", "lcxid=0x0,lzxid=0x0,lresp=0,llat=0,"]);
    word(&cluster, b"crst");
    shows(&["lop=NA", "to=3600000,lzxid=0xffffffffffffffff,lresp=0,llat=0,"]);
}

#[test]
fn a_server_that_is_down_from_the_start_does_not_delay_the_scenario() {
    for fault in ["crash", "pause"] {
        let cluster =
            start(&format!("cluster zookeeper nodes=3\n0s {fault} n3\n59s kill n2"), 1.0, &[]);
        assert!(word_at(server(&cluster, 2), b"srvr").contains("Mode: leader"));
    }
}

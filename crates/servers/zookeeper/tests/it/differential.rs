//! Differential test: sends random request sequences to this server and to a real ZooKeeper, without restarts.
//! Responses, watch events and the final trees must match field by field.
//!
//! `SEQUENCES=1..8001` selects the sequences. Each sequence is seeded by its number and starts from the state that the
//! earlier sequences left.

use std::ops::Range as Numbers;
use std::path::Path;

use bytes::Bytes;
use chacha20::ChaCha8Rng;
use rand_core::{Rng as _, SeedableRng as _};
use zookeeper::database::Database;
use zookeeper::request::{
    CreateMode, CreateNode, LENGTH_MAX, OperationResult, Read, ReadOperation, ReadResult, Reply,
    Request, SetWatches, WatcherKind, Write,
};
use zookeeper::tree::QUOTA;
use zookeeper::{Acl, ClientStat, Zxid};

use crate::ours::{OurClient, Ours};
use crate::real::{self, Answer, RealClient, RealZooKeeper};

const REQUESTS: usize = 60;
const CLIENTS: usize = 3;
/// Clients may authenticate as these; the last one does not need to.
const USERS: [&str; 2] = ["me:secret", "you:hidden"];

fn sequences() -> Numbers<u64> {
    reference::range("SEQUENCES", 1..51)
}

/// Draws requests.
struct RequestGenerator(ChaCha8Rng);

impl RequestGenerator {
    fn below(&mut self, bound: usize) -> usize {
        self.0.next_u32() as usize % bound
    }

    fn of<T: Clone>(&mut self, choice: &[T]) -> T {
        choice[self.below(choice.len())].clone()
    }

    fn chance(&mut self, percent: usize) -> bool {
        self.below(100) < percent
    }

    fn path(&mut self) -> String {
        if self.chance(4) {
            let odd = ["/", "", "a", "/a/", "//a", "/a//b", "/a/.", "/a/../b", "/a\u{1}", "/a\0"];
            return self.of(&odd).into();
        }
        if self.chance(3) {
            return self.of(&["/\u{e4}", "/\u{e000}", "/a b", "/..."]).into();
        }
        if self.chance(8) {
            let own = ["", "/quota", "/config", "/quota/a", "/quota/a/b"];
            return format!("/zookeeper{}", self.of(&own));
        }
        if self.chance(6) {
            let limited = self.of(&["/a", "/a/b", "/b"]);
            return format!("/zookeeper/quota{limited}/{}", self.of(&[LIMITS, STATS]));
        }
        let depth = 1 + self.below(3);
        (0..depth).map(|_| self.of(&["/a", "/b", "/c"])).collect()
    }

    fn data(&mut self, path: &str) -> Option<Bytes> {
        // ZooKeeper 3.8 exits if these nodes contain other text.
        if path.ends_with(LIMITS) || path.ends_with(STATS) {
            let limits =
                ["count=9,bytes=90", "count=-1,bytes=-1=;byteHardLimit=40;countHardLimit=6"];
            return Some(self.of(&limits).into());
        }
        let length = self.below(20);
        (!self.chance(10)).then(|| "x".repeat(length).into())
    }

    fn version(&mut self) -> i32 {
        self.of(&[-1, -1, -1, 0, 1, 2])
    }

    fn acl(&mut self) -> Vec<Acl> {
        let acl =
            |perms, scheme: &str, id: &str| Acl { perms, scheme: scheme.into(), id: id.into() };
        if self.chance(70) {
            return vec![acl(31, "world", "anyone")];
        }
        let lists = [
            acl(31, "auth", ""),
            acl(1, "world", "anyone"),
            acl(31, "ip", "127.0.0.1"),
            acl(5, "ip", "127.0.0.0/8"),
            acl(31, "ip", "10.1.1.1"),
            acl(31, "ip", "10.1.1"),
            acl(31, "digest", "you:x"),
            acl(31, "digest", "you"),
            acl(31, "sasl", "you"),
            acl(31, "world", "me"),
        ];
        let count = self.below(3);
        (0..count)
            .map(|_| Acl { perms: self.of(&[31, 31, 1, 2, 12, 16]), ..self.of(&lists) })
            .collect()
    }

    fn mode(&mut self) -> CreateMode {
        self.of(&[
            CreateMode::Persistent,
            CreateMode::Persistent,
            CreateMode::Persistent,
            CreateMode::PersistentSequential,
            CreateMode::Ephemeral,
            CreateMode::EphemeralSequential,
            CreateMode::Container,
            CreateMode::PersistentWithTtl { ttl_ms: 1_000_000_000 },
            CreateMode::PersistentSequentialWithTtl { ttl_ms: 1_000_000_000 },
            CreateMode::PersistentWithTtl { ttl_ms: 0 },
            CreateMode::PersistentWithTtl { ttl_ms: 1 << 40 },
        ])
    }

    fn write(&mut self) -> Write {
        let (mut path, version) = (self.path(), self.version());
        if self.chance(1) {
            // Only here: a real server answers such text with surrogates.
            path.push('\u{1f600}');
        }
        match self.below(9) {
            0..=4 => {
                let (data, acl, mut mode) = (self.data(&path), self.acl(), self.mode());
                if path.starts_with(QUOTA) {
                    // A session's nodes are deleted in unspecified order, which would affect quota counts.
                    mode = CreateMode::Persistent;
                }
                let node = CreateNode { path, data, acl, mode };
                Write::Create { node, with_stat: self.chance(50) }
            }
            5 | 6 => Write::Delete { path, version },
            _ => Write::SetData { data: self.data(&path), path, version },
        }
    }

    fn read(&mut self, last: Zxid) -> Read {
        let (path, watch) = (self.path(), self.chance(40));
        let kind = self.of(&[WatcherKind::Children, WatcherKind::Data, WatcherKind::Any]);
        match self.below(16) {
            0..=2 => Read::Exists { path, watch },
            3 | 4 => Read::GetData { path, watch },
            5 | 6 => Read::GetChildren { path, watch, with_stat: self.chance(50) },
            7 => Read::GetAcl { path },
            8 => {
                Read::Multi(vec![ReadOperation::Data(path.clone()), ReadOperation::Children(path)])
            }
            9 => Read::AddWatch { path, is_recursive: self.chance(50) },
            10 => Read::RemoveWatches { path, kind },
            // For an invalid path, the response depends on whether any recursive watch exists.
            11 if path.starts_with('/') => Read::CheckWatches { path, kind },
            12 => Read::GetEphemerals { prefix: self.of(&["/", "", " ", "/a", "/a/b"]).into() },
            13 if !path.is_empty() => Read::GetAllChildrenNumber { path },
            14 => self.set_watches(last),
            15 => Read::WhoAmI,
            _ => Read::Sync { path },
        }
    }

    fn set_watches(&mut self, last: Zxid) -> Read {
        let back = i64::try_from(self.below(20)).unwrap();
        let mut paths = || vec![self.path()];
        Read::SetWatches(Box::new(SetWatches {
            data: paths(),
            exist: paths(),
            child: paths(),
            persistent: paths(),
            persistent_recursive: paths(),
            relative_zxid: Zxid(last.0 - back),
        }))
    }

    fn request(&mut self, last: Zxid) -> Request {
        match self.below(20) {
            0..=8 => Request::Write(self.write()),
            9 => {
                let (path, acl, version) = (self.path(), self.acl(), self.version());
                Request::SetAcl { path, acl, version }
            }
            10 | 11 => {
                let count = 1 + self.below(4);
                let write = |draw: &mut RequestGenerator| match draw.below(4) {
                    0 => Write::Check { path: draw.path(), version: draw.version() },
                    _ => draw.write(),
                };
                Request::Multi((0..count).map(|_| write(self)).collect())
            }
            12 if self.chance(10) => {
                let credentials = self.of(&USERS).into();
                Request::Auth { scheme: "digest".into(), credentials }
            }
            _ => Request::Read(self.read(last)),
        }
    }
}

const LIMITS: &str = "zookeeper_limits";
const STATS: &str = "zookeeper_stats";

/// A client connected to both servers.
struct Pair {
    ours: OurClient,
    theirs: RealClient,
}

struct Sides {
    ours: Ours,
    theirs: RealZooKeeper,
    clients: Vec<Pair>,
    /// The sessions of both, in the order of their beginning.
    sessions: Vec<(i64, i64)>,
}

impl Sides {
    fn start(folder: &Path) -> Sides {
        let (ours, theirs) = (Ours::start(), RealZooKeeper::start(folder).unwrap());
        let mut sides = Sides { ours, theirs, clients: Vec::new(), sessions: Vec::new() };
        for client in 0..CLIENTS {
            let pair = sides.connect();
            sides.clients.push(pair);
            if client == CLIENTS - 1 {
                sides.make_super(client);
            }
        }
        sides
    }

    fn connect(&mut self) -> Pair {
        let (ours, theirs) = (self.ours.connect(), self.theirs.connect());
        assert_eq!(ours.timeout_ms, theirs.timeout_ms);
        self.sessions.push((ours.session, theirs.session));
        Pair { ours, theirs }
    }

    fn make_super(&mut self, client: usize) {
        let credentials = "super:test".into();
        self.compare(client, &Request::Auth { scheme: "digest".into(), credentials }, "super");
    }

    /// Sends the request to both servers, then polls every other client to collect its events.
    fn compare(&mut self, client: usize, request: &Request, place: &str) -> Zxid {
        let (mut zxid, is_end) = (Zxid::ZERO, *request == Request::CloseSession);
        for other in 0..self.clients.len() {
            let other = (client + other) % self.clients.len();
            let sync = Request::Read(Read::Sync { path: "/".into() });
            let request = if other == client { request } else { &sync };
            let Pair { ours, theirs } = &mut self.clients[other];
            let theirs = theirs.call(request);
            let ours = self.ours.call(*ours, request.clone());
            let [mut ours, mut theirs] = [(ours, false), (theirs, true)]
                .map(|(answer, is_theirs)| self.normal(answer, is_theirs));
            if is_end {
                // The nodes of a session have no order.
                ours.events.sort_by(|one, other| one.path.cmp(&other.path));
                theirs.events.sort_by(|one, other| one.path.cmp(&other.path));
            }
            assert_eq!(
                ours, theirs,
                "{place}: ours, theirs; client {other}, after client {client}: {request:?}",
            );
            zxid = zxid.max(theirs.zxid);
        }
        zxid
    }

    /// Normalizes a response: removes times, replaces session IDs by indexes, and sorts unordered lists.
    fn normal(&self, mut answer: Answer, is_theirs: bool) -> Answer {
        let stat = |stat: &mut ClientStat| {
            (stat.ctime, stat.mtime) = (0, 0);
            let is_owner = |(ours, theirs): &(i64, i64)| {
                stat.ephemeral_owner == if is_theirs { *theirs } else { *ours }
            };
            if stat.ephemeral_owner != 0 {
                let place = self.sessions.iter().position(is_owner).expect("a known session");
                stat.ephemeral_owner = i64::try_from(place).unwrap() + 1;
            }
        };
        match &mut answer.result {
            Ok(
                Reply::Created { stat: Some(one), .. }
                | Reply::Stat(one)
                | Reply::Data { stat: one, .. },
            ) => stat(one),
            Ok(Reply::Acl { acl, stat: one }) => {
                stat(one);
                acl.sort();
            }
            Ok(Reply::Children { names, stat: one }) => {
                one.iter_mut().for_each(stat);
                names.sort();
            }
            Ok(Reply::Ephemerals(paths)) => paths.sort(),
            Ok(Reply::WhoAmI(identities)) => identities.sort(),
            Ok(Reply::Multi(results)) => {
                for result in results {
                    if let OperationResult::DataSet(one)
                    | OperationResult::Created { stat: Some(one), .. } = result
                    {
                        stat(one);
                    }
                }
            }
            Ok(Reply::MultiRead(results)) => {
                for result in results {
                    match result {
                        ReadResult::Data { stat: one, .. } => stat(one),
                        ReadResult::Children(names) => names.sort(),
                        ReadResult::Error(_) => {}
                    }
                }
            }
            Ok(_) | Err(_) => {}
        }
        answer
    }

    /// One client ends its session, and begins another one.
    fn renew(&mut self, client: usize, place: &str) {
        self.compare(client, &Request::CloseSession, place);
        self.clients[client] = self.connect();
        if client == CLIENTS - 1 {
            self.make_super(client);
        }
    }
}

/// Each node as text, without times, and with sessions by their place.
fn nodes(database: &Database, sessions: &[i64]) -> Vec<String> {
    let tree = &database.tree;
    let node = |(path, node): (&str, &zookeeper::tree::Node)| {
        let mut stat = node.stat;
        (stat.ctime, stat.mtime) = (0, 0);
        if let Some(place) = sessions.iter().position(|id| *id == stat.ephemeral_owner) {
            stat.ephemeral_owner = i64::try_from(place).unwrap() + 1;
        }
        let mut acl = tree.acl(node).map(<[Acl]>::to_vec);
        if let Some(acl) = &mut acl {
            acl.sort();
        }
        format!("{path:?} {:?} {acl:?} {stat:?} {}", node.data, node.children)
    };
    tree.nodes().map(node).collect()
}

#[test]
#[ignore = "long tier: needs a real ZooKeeper"]
fn every_answer_and_event_is_that_of_a_real_server() {
    if !real::is_there() {
        return;
    }
    let folder = real::folder("zookeeper-differential");
    let mut sides = Sides::start(&folder);
    let mut last = Zxid::ZERO;
    for sequence in sequences() {
        let mut draw = RequestGenerator(ChaCha8Rng::seed_from_u64(sequence));
        for step in 0..REQUESTS {
            let (client, request) = (draw.below(CLIENTS), draw.request(last));
            last = last.max(sides.compare(client, &request, &format!("{sequence}, {step}")));
        }
        let client = draw.below(CLIENTS);
        sides.renew(client, &format!("{sequence}, at its end"));
    }
    let Sides { ours, theirs, sessions, .. } = sides;
    drop(theirs);
    let restored = real::files(&folder.join("data/version-2")).restore().unwrap();
    assert_eq!(restored.mismatches, [], "digests of their log");
    let (our_sessions, their_sessions): (Vec<i64>, Vec<i64>) = sessions.into_iter().unzip();
    let ours = nodes(ours.server.view().database().unwrap(), &our_sessions);
    assert_eq!(ours, nodes(&restored.database, &their_sessions));
}

#[test]
#[ignore = "long tier: needs a real ZooKeeper"]
fn a_request_that_is_too_long_ends_the_connection_as_at_a_real_server() {
    if !real::is_there() {
        return;
    }
    let server = RealZooKeeper::start(&real::folder("zookeeper-lengths")).unwrap();
    let write = |bytes: usize| {
        let data = Some(vec![0; bytes].into());
        Request::Write(Write::SetData { path: "/a".into(), data, version: -1 })
    };
    let most = LENGTH_MAX - write(0).length();
    assert!(!server.connect().hangs_up_on(&write(most)), "it is answered");
    assert!(server.connect().hangs_up_on(&write(most + 1)), "a byte more");
}

//! A test harness with one machine. The test controls when syncs complete.

use std::collections::VecDeque;

use disk::{Disk, Ticket, Unsynced};
use zookeeper::request::{CreateMode, CreateNode, Read, Reply, Request, Write};
use zookeeper::server::{
    ClientMessage, Connect, ConnectionId, Effects, Fatal, Input, Message, Phase, Server,
    ServerConfig, ServerEvent, View, WatchEvent,
};
use zookeeper::{Acl, Code};

pub(super) type Answer = Result<Reply, Code>;

const MILLI: u64 = 1_000_000;

pub(super) struct Lab {
    pub(super) config: ServerConfig,
    pub(super) now_ns: u64,
    pub(super) disk: Disk,
    server: Option<Server>,
    pub(super) died_of: Option<Fatal>,
    pub(super) syncs: VecDeque<Ticket>,
    /// Syncs stay outstanding until [`Lab::sync`].
    pub(super) is_slow: bool,
    pub(super) messages: Vec<(ConnectionId, Message)>,
    pub(super) events: Vec<ServerEvent>,
    connections: u64,
    xids: i32,
    lives: u64,
}

/// A client with its session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Client {
    pub(super) connection: ConnectionId,
    pub(super) session: i64,
    pub(super) password: [u8; 16],
}

impl Lab {
    pub(super) fn new() -> Lab {
        Lab::with(|_| {})
    }

    /// A machine with an empty disk, switched on.
    pub(super) fn with(change: impl FnOnce(&mut ServerConfig)) -> Lab {
        let mut config = ServerConfig { tick_ms: 2000, ..ServerConfig::default() };
        change(&mut config);
        let mut lab = Lab {
            config,
            now_ns: 1_000 * MILLI,
            disk: Disk::new(1 << 30),
            server: None,
            died_of: None,
            syncs: VecDeque::new(),
            is_slow: false,
            messages: Vec::new(),
            events: Vec::new(),
            connections: 0,
            xids: 0,
            lives: 0,
        };
        lab.boot();
        lab
    }

    pub(super) fn boot(&mut self) {
        self.lives += 1;
        self.died_of = None;
        self.server = Some(Server::new(self.config.clone(), self.lives));
        self.input(Input::Boot);
    }

    /// Kills the process. Its unsynced writes stay in the page cache.
    pub(super) fn kill(&mut self) {
        self.server = None;
        self.syncs.clear();
        self.disk.take_issued();
        self.disk.disarm_crash();
    }

    /// Cuts the power. `survives` decides the fate of each unsynced write.
    pub(super) fn power_cut(&mut self, survives: &mut dyn FnMut(Unsynced) -> bool) {
        self.kill();
        let _report = self.disk.crash(survives);
    }

    pub(super) fn view(&self) -> View<'_> {
        let server = self.server.as_ref();
        server.unwrap_or_else(|| panic!("it died: {:?}", self.died_of)).view()
    }

    pub(super) fn is_serving(&self) -> bool {
        self.server.as_ref().is_some_and(|server| server.view().phase() == Phase::Serving)
    }

    /// Processes one input, and completes its syncs unless `is_slow` is set.
    pub(super) fn input(&mut self, input: Input) {
        self.step(input);
        while !self.is_slow && self.sync() {}
    }

    fn step(&mut self, input: Input) {
        let Some(server) = &mut self.server else { return };
        let mut effects = Effects::default();
        let result = server.step(self.now_ns, input, &mut self.disk, &mut effects);
        if let Err(fatal) = result {
            self.server = None;
            self.died_of = Some(fatal);
            return;
        }
        self.syncs.extend(self.disk.take_issued());
        self.messages.extend(effects.messages);
        self.events.extend(effects.trace);
    }

    /// Completes the oldest sync.
    pub(super) fn sync(&mut self) -> bool {
        let Some(ticket) = self.syncs.pop_front() else { return false };
        self.disk.complete(ticket);
        self.step(Input::Synced(ticket));
        true
    }

    /// Lets time pass, with everything that is due on the way.
    pub(super) fn pass_ms(&mut self, ms: u64) {
        let end_ns = self.now_ns + ms * MILLI;
        while let Some(due_ns) = self.server.as_ref().and_then(Server::due_ns) {
            if due_ns > end_ns {
                break;
            }
            self.now_ns = due_ns;
            self.input(Input::Timer);
        }
        self.now_ns = end_ns;
        self.input(Input::Timer);
    }

    pub(super) fn say(&mut self, connection: ConnectionId, message: ClientMessage) {
        self.input(Input::Client { connection, message });
    }

    pub(super) fn connect(&mut self) -> Client {
        self.connect_with(Connect { timeout_ms: 10_000, ..Connect::default() })
            .expect("a new session")
    }

    /// Connects. Returns `None` if the session has expired.
    pub(super) fn connect_with(&mut self, connect: Connect) -> Option<Client> {
        let connection = self.dial(connect);
        self.messages_to(connection).into_iter().find_map(|message| {
            let Message::Connected { session, password, .. } = message else { return None };
            Some(Client { connection, session, password })
        })
    }

    pub(super) fn dial(&mut self, connect: Connect) -> ConnectionId {
        self.connections += 1;
        let connection = ConnectionId(self.connections);
        self.say(connection, ClientMessage::Connect(connect));
        connection
    }

    pub(super) fn messages_to(&self, connection: ConnectionId) -> Vec<Message> {
        let to = self.messages.iter().filter(|(to, _)| *to == connection);
        to.map(|(_, message)| message.clone()).collect()
    }

    /// Sends a request without waiting for the response.
    pub(super) fn send(&mut self, client: Client, request: Request) -> i32 {
        self.xids += 1;
        let xid = self.xids;
        self.say(client.connection, ClientMessage::Request { xid, request });
        xid
    }

    pub(super) fn answer(&self, xid: i32) -> Option<Answer> {
        self.messages.iter().find_map(|(_, message)| {
            let Message::Answer { xid: of, result, .. } = message else { return None };
            (*of == xid).then(|| result.clone())
        })
    }

    pub(super) fn call(&mut self, client: Client, request: Request) -> Answer {
        let xid = self.send(client, request);
        self.answer(xid).expect("an answer")
    }

    pub(super) fn create(&mut self, client: Client, path: &str, mode: CreateMode) -> Answer {
        self.call(client, create(path, mode))
    }

    /// Removes and returns the events that a client has received.
    pub(super) fn take_events(&mut self, client: Client) -> Vec<WatchEvent> {
        let messages = std::mem::take(&mut self.messages);
        let events = messages.into_iter().filter(|(to, _)| *to == client.connection);
        events
            .filter_map(|(_, message)| {
                let Message::Event(event) = message else { return None };
                Some(event)
            })
            .collect()
    }

    pub(super) fn paths(&self) -> Vec<String> {
        let database = self.view().database().expect("it serves");
        let paths = database.tree.nodes().map(|(path, _)| path.to_owned());
        paths.filter(|path| !path.is_empty() && !path.starts_with("/zookeeper")).collect()
    }
}

pub(super) fn create(path: &str, mode: CreateMode) -> Request {
    let acl = vec![Acl::world(Acl::ALL)];
    let node = CreateNode { path: path.into(), data: Some(path.to_owned().into()), acl, mode };
    Request::Write(Write::Create { node, with_stat: false })
}

pub(super) fn exists(path: &str) -> Request {
    Request::Read(Read::Exists { path: path.into(), watch: false })
}

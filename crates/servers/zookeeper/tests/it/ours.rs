//! Runs this crate's server on a disk with instant syncs.

use std::collections::VecDeque;
use std::path::Path;

use disk::Disk;
use zookeeper::request::Request;
use zookeeper::server::{
    ClientMessage, Connect, ConnectionId, Effects, Fatal, Input, Message, Phase, Server,
    ServerConfig,
};

use crate::real::{Answer, SUPER_DIGEST};

pub(crate) struct Ours {
    pub(crate) server: Server,
    pub(crate) disk: Disk,
    pub(crate) config: ServerConfig,
    pub(crate) now_ns: u64,
    connections: u64,
    xid: i32,
    messages: Vec<(ConnectionId, Message)>,
}

/// A client with a session.
#[derive(Debug, Clone, Copy)]
pub(crate) struct OurClient {
    connection: ConnectionId,
    pub(crate) session: i64,
    pub(crate) timeout_ms: i32,
}

impl Ours {
    /// A server with an empty disk, and the settings of the real one.
    pub(crate) fn start() -> Ours {
        Ours::with(|_| {})
    }

    pub(crate) fn with(change: impl FnOnce(&mut ServerConfig)) -> Ours {
        let mut config = ServerConfig {
            tick_ms: 2000,
            preallocation_bytes: 64 << 10,
            enforces_quota: true,
            super_digest: Some(SUPER_DIGEST.into()),
            container_check_ms: 1_000_000_000,
            ..ServerConfig::default()
        };
        change(&mut config);
        let (server, disk) = (Server::new(config.clone(), 1), Disk::new(1 << 40));
        let (messages, now_ns) = (Vec::new(), 1_000_000_000);
        let mut ours = Ours { server, disk, config, now_ns, connections: 0, xid: 0, messages };
        ours.feed(Input::Boot);
        ours
    }

    /// Restarts the server on the same disk.
    pub(crate) fn boot(&mut self) -> Result<(), Fatal> {
        self.server = Server::new(self.config.clone(), 1);
        self.disk.take_issued();
        self.try_feed(Input::Boot)?;
        assert_eq!(self.server.view().phase(), Phase::Serving);
        Ok(())
    }

    /// Processes one input and completes all resulting syncs.
    pub(crate) fn feed(&mut self, input: Input) {
        self.try_feed(input).unwrap();
    }

    fn try_feed(&mut self, input: Input) -> Result<(), Fatal> {
        self.now_ns += 1_000_000;
        let mut inputs = VecDeque::from([input]);
        while let Some(input) = inputs.pop_front() {
            let mut effects = Effects::default();
            self.server.step(self.now_ns, input, &mut self.disk, &mut effects)?;
            for ticket in self.disk.take_issued() {
                self.disk.complete(ticket);
                inputs.push_back(Input::Synced(ticket));
            }
            self.messages.extend(effects.messages);
        }
        Ok(())
    }

    pub(crate) fn connect(&mut self) -> OurClient {
        self.connections += 1;
        let connection = ConnectionId(self.connections);
        let connect =
            Connect { address: "127.0.0.1".into(), timeout_ms: 30_000, ..Connect::default() };
        self.feed(Input::Client { connection, message: ClientMessage::Connect(connect) });
        match self.messages.pop() {
            Some((_, Message::Connected { session, timeout_ms, .. })) => {
                OurClient { connection, session, timeout_ms }
            }
            other => panic!("{other:?}"),
        }
    }

    /// One request and its answer, with the events that the client has got until then.
    pub(crate) fn call(&mut self, client: OurClient, request: Request) -> Answer {
        self.xid += 1;
        let message = ClientMessage::Request { xid: self.xid, request };
        self.feed(Input::Client { connection: client.connection, message });
        let (mine, others): (Vec<_>, Vec<_>) = std::mem::take(&mut self.messages)
            .into_iter()
            .partition(|(to, _)| *to == client.connection);
        self.messages = others;
        let mut events = Vec::new();
        for (_, message) in mine {
            if let Message::Answer { zxid, result, .. } = message {
                return Answer { events, zxid, result };
            }
            let Message::Event(event) = message else { panic!("{message:?}") };
            events.push(event);
        }
        panic!("no answer")
    }

    /// A request whose sync never ends.
    pub(crate) fn send_without_sync(&mut self, client: OurClient, request: Request) {
        let message = ClientMessage::Request { xid: 0, request };
        let input = Input::Client { connection: client.connection, message };
        let effects = &mut Effects::default();
        self.server.step(self.now_ns, input, &mut self.disk, effects).unwrap();
        assert!(self.server.view().is_syncing());
    }

    /// Writes the files of the server's disk into a folder of the machine.
    pub(crate) fn export(&self, folder: &Path) {
        let directory = self.config.snapshot_dir();
        for entry in self.disk.list(&directory).unwrap() {
            let bytes = self.disk.read_range(entry.file, 0..self.disk.data_end(entry.file));
            let path = folder.join(entry.name);
            std::fs::write(&path, bytes.unwrap()).unwrap();
            let file = std::fs::OpenOptions::new().write(true).open(path).unwrap();
            file.set_len(entry.len).unwrap();
        }
    }
}

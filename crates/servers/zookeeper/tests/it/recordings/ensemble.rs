//! Runs this crate's servers with the recorded settings, on disks with instant syncs, together with their clients.

use std::collections::BTreeMap;

use disk::Disk;
use zookeeper::Zxid;
use zookeeper::server::quorum::{EnsembleConfig, ServerId};
use zookeeper::server::{
    ClientMessage, Connect, ConnectionId, Effects, Input, Message, Server, ServerConfig,
};

use super::network::Network;
use super::story::{Action, ClientAction, Responses};

const PING_NS: u64 = 500_000_000;

pub(super) struct Machine {
    pub(super) config: ServerConfig,
    pub(super) disk: Disk,
    server: Option<Server>,
}

pub(super) struct Ensemble {
    now_ns: u64,
    pub(super) machines: BTreeMap<ServerId, Machine>,
    pub(super) network: Network,
    pub(super) responses: Responses,
    /// The connect request with which each client resumes its session.
    clients: BTreeMap<String, Connect>,
    connections: BTreeMap<ConnectionId, (String, ServerId)>,
    /// Numbers connections, and seeds servers.
    counter: u64,
}

impl Machine {
    /// One with an empty disk and this `zoo.cfg`.
    pub(super) fn new(id: ServerId, zoo_cfg: &str) -> Machine {
        let setting = |key| zoo_cfg.lines().find_map(|line| super::wire::field(line, key));
        let number = |key| setting(key).map(|value| value.parse::<i32>().unwrap());
        let servers: Vec<&str> = zoo_cfg.lines().filter(|it| it.starts_with("server.")).collect();
        let ensemble = EnsembleConfig {
            init_limit: number("initLimit").unwrap(),
            sync_limit: number("syncLimit").unwrap(),
            is_reconfig_enabled: setting("reconfigEnabled") == Some("true"),
            ..EnsembleConfig::new(servers.join("\n").parse().unwrap())
        };
        let config = ServerConfig {
            server_id: id.try_into().unwrap(),
            tick_ms: number("tickTime").unwrap(),
            preallocation_bytes: u64::try_from(number("preAllocSize").unwrap()).unwrap() << 10,
            snapshot_count: number("snapCount").unwrap_or(100_000).try_into().unwrap(),
            skips_acl: ensemble.is_reconfig_enabled,
            ensemble: Some(ensemble),
            ..ServerConfig::default()
        };
        Machine { config, disk: Disk::new(1 << 30), server: None }
    }
}

impl Ensemble {
    pub(super) fn new(machines: BTreeMap<ServerId, Machine>, network: Network) -> Ensemble {
        let (clients, connections) = (BTreeMap::new(), BTreeMap::new());
        let responses = Responses::new();
        Ensemble { now_ns: 0, machines, network, responses, clients, connections, counter: 0 }
    }

    pub(super) fn play(&mut self, acts: Vec<(u64, Action)>) {
        let mut ping_ns = PING_NS;
        for (at_ns, act) in acts {
            while ping_ns < at_ns {
                self.run_until(ping_ns);
                for (connection, (_, id)) in self.connections.clone() {
                    self.input(id, Input::Client { connection, message: ClientMessage::Ping });
                }
                ping_ns += PING_NS;
            }
            self.run_until(at_ns);
            self.act(act);
        }
    }

    fn run_until(&mut self, end_ns: u64) {
        loop {
            let awake = self.machines.iter().filter(|(id, _)| !self.network.paused.contains(id));
            let timers = awake.filter_map(|(id, one)| Some((one.server.as_ref()?.due_ns()?, *id)));
            let timer = timers.min().filter(|(at_ns, _)| *at_ns <= end_ns);
            let first_ns = timer.map_or(end_ns, |(at_ns, _)| at_ns).max(self.now_ns);
            if let Some((at_ns, connection)) = self.network.next().filter(|it| it.0 <= first_ns) {
                self.now_ns = self.now_ns.max(at_ns);
                let ((from, to), segment) = (connection.0, self.network.take(connection));
                if self.machines[&to].server.is_some() {
                    self.input(to, Input::Peer { from, segment });
                } else if let Some(rejection) = segment.rejection() {
                    self.network.send(self.now_ns, (to, from), rejection);
                }
                continue;
            }
            self.now_ns = first_ns;
            let Some((_, id)) = timer else { return };
            self.input(id, Input::Timer);
        }
    }

    fn act(&mut self, act: Action) {
        self.counter += 1;
        match act {
            Action::Start(id) => {
                let machine = self.machines.get_mut(&id).unwrap();
                machine.server = Some(Server::new(machine.config.clone(), self.counter));
                self.input(id, Input::Boot);
            }
            Action::Kill(id) => {
                self.machines.get_mut(&id).unwrap().server = None;
                self.network.close_all(self.now_ns, id);
                self.connections.retain(|_, (_, server)| *server != id);
            }
            Action::Pause(id) => self.network.paused.push(id),
            Action::Split(side) => self.network.cut_off = side,
            Action::Client(client, id, does) => self.client_does((client, id), does),
        }
    }

    fn client_does(&mut self, ends: (String, ServerId), does: ClientAction) {
        let id = ends.1;
        let open = self.connections.iter().find(|(_, one)| **one == ends).map(|(id, _)| *id);
        let (connection, message) = match (does, open) {
            (ClientAction::Connect { timeout_ms }, _) => {
                let known = self.clients.entry(ends.0.clone()).or_default().clone();
                self.connections.insert(ConnectionId(self.counter), ends);
                let connect = Connect { address: "127.0.0.1".to_owned(), timeout_ms, ..known };
                (ConnectionId(self.counter), ClientMessage::Connect(connect))
            }
            (ClientAction::Ask { xid, request }, Some(open)) => {
                (open, ClientMessage::Request { xid, request })
            }
            (ClientAction::Drop, Some(open)) => {
                self.connections.remove(&open);
                (open, ClientMessage::Close)
            }
            (ClientAction::Ask { .. } | ClientAction::Drop, None) => return,
        };
        self.input(id, Input::Client { connection, message });
    }

    /// Processes one input and completes all resulting syncs.
    fn input(&mut self, id: ServerId, input: Input) {
        let Machine { server, disk, .. } = self.machines.get_mut(&id).unwrap();
        let (server, mut effects) = (server.as_mut().unwrap(), Effects::default());
        server.step(self.now_ns, input, disk, &mut effects).unwrap();
        let mut syncs = std::collections::VecDeque::from(disk.take_issued());
        while let Some(ticket) = syncs.pop_front() {
            disk.complete(ticket);
            server.step(self.now_ns, Input::Synced(ticket), disk, &mut effects).unwrap();
            syncs.extend(disk.take_issued());
        }
        for (to, segment) in effects.segments {
            self.network.send(self.now_ns, (id, to), segment);
        }
        for (connection, message) in effects.messages {
            self.hear(connection, message);
        }
    }

    fn hear(&mut self, connection: ConnectionId, message: Message) {
        let Some((client, _)) = self.connections.get(&connection).cloned() else { return };
        let known = self.clients.get_mut(&client).unwrap();
        if matches!(message, Message::SessionExpired | Message::Closed) {
            self.connections.remove(&connection);
        }
        let text = match message {
            Message::Connected { session, password, timeout_ms } => {
                (known.session, known.password) = (session, password);
                format!("connected timeout={timeout_ms}")
            }
            Message::SessionExpired => "connected timeout=0".to_owned(),
            Message::Answer { xid, zxid, result } => {
                known.last_zxid_seen = Zxid::max(known.last_zxid_seen, zxid);
                let result = result.map_or_else(|code| format!("{code:?}"), |_| "ok".to_owned());
                format!("#{xid} {result} zxid={zxid}")
            }
            Message::Event(event) => format!("EVENT {} {}", event.kind.name(), event.path),
            Message::Pong { .. } | Message::Closed => return,
        };
        self.responses.entry(client).or_default().push(text);
    }
}

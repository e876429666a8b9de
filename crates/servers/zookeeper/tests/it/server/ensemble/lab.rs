//! A test harness with several machines and their connections. The test controls the order of events.

use std::collections::{BTreeMap, VecDeque};

use disk::{Disk, Ticket, Unsynced};
use zookeeper::request::{Reply, Request};
use zookeeper::server::quorum::{
    Body, EnsembleConfig, Link, Members, PeerState, QuorumEvent, Segment, ServerId,
};
use zookeeper::server::{
    ClientMessage, Connect, ConnectionId, Effects, Fatal, Input, Message, Phase, Server,
    ServerConfig, ServerEvent, View,
};
use zookeeper::session::password_of;
use zookeeper::{Code, Zxid};

const MILLI: u64 = 1_000_000;
pub(crate) const TICK_MS: u64 = 100;

pub(crate) struct Machine {
    pub(crate) config: ServerConfig,
    pub(crate) disk: Disk,
    pub(crate) server: Option<Server>,
    pub(crate) died_of: Option<Fatal>,
    pub(crate) syncs: VecDeque<Ticket>,
}

pub(crate) struct Lab {
    now_ns: u64,
    pub(crate) machines: BTreeMap<ServerId, Machine>,
    /// Segments in flight, by sender, receiver and connection.
    pub(crate) wires: BTreeMap<(ServerId, ServerId, Link), VecDeque<Segment>>,
    /// Servers that can neither send nor receive.
    pub(crate) isolated: Vec<ServerId>,
    /// Servers whose syncs do not complete.
    pub(crate) stalled: Vec<ServerId>,
    pub(crate) messages: Vec<(ConnectionId, Message)>,
    pub(crate) events: Vec<(ServerId, QuorumEvent)>,
    /// Numbers restarts, connections and requests.
    counter: u32,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Client {
    pub(crate) server: ServerId,
    pub(crate) connection: ConnectionId,
    pub(crate) session: i64,
}

pub(crate) fn line(id: ServerId) -> String {
    format!("server.{id}=n{id}:2888:3888;2181")
}

impl Lab {
    /// Creates a stopped ensemble. Each extra machine is configured with the voters and itself.
    pub(crate) fn of(voters: i64, machines: u8, change: fn(&mut ServerConfig)) -> Lab {
        let machine = |id: u8| {
            let lines: Vec<String> = (1..=voters).chain([id.into()]).map(line).collect();
            let members: Members = lines.join("\n").parse().expect("a list");
            let ensemble =
                EnsembleConfig { is_reconfig_enabled: true, ..EnsembleConfig::new(members) };
            let mut config = ServerConfig {
                server_id: id,
                ensemble: Some(ensemble),
                tick_ms: TICK_MS.try_into().expect("a small number"),
                preallocation_bytes: 4096,
                skips_acl: true,
                ..ServerConfig::default()
            };
            change(&mut config);
            let (disk, syncs) = (Disk::new(1 << 30), VecDeque::new());
            (id.into(), Machine { config, disk, server: None, died_of: None, syncs })
        };
        Lab {
            now_ns: 1000 * MILLI,
            machines: (1..=machines).map(machine).collect(),
            wires: BTreeMap::new(),
            isolated: Vec::new(),
            stalled: Vec::new(),
            messages: Vec::new(),
            events: Vec::new(),
            counter: 0,
        }
    }

    /// Starts three servers; the third is the leader.
    pub(crate) fn new() -> Lab {
        Lab::of(3, 3, |_| {}).started()
    }

    pub(crate) fn started(mut self) -> Lab {
        self.ids().into_iter().for_each(|id| self.boot(id));
        self.pass_ms(1000);
        self
    }

    pub(crate) fn ids(&self) -> Vec<ServerId> {
        self.machines.keys().copied().collect()
    }

    pub(crate) fn machine(&mut self, id: ServerId) -> &mut Machine {
        self.machines.get_mut(&id).expect("a machine")
    }

    fn count(&mut self) -> u32 {
        self.counter += 1;
        self.counter
    }

    pub(crate) fn boot(&mut self, id: ServerId) {
        let seed = self.count().into();
        let machine = self.machine(id);
        (machine.server, machine.died_of) = (Some(Server::new(machine.config.clone(), seed)), None);
        self.step(id, Input::Boot);
    }

    /// Kills the process. Its unsynced writes stay in the page cache.
    pub(crate) fn kill(&mut self, id: ServerId) {
        let machine = self.machine(id);
        machine.server = None;
        machine.syncs.clear();
        machine.disk.take_issued();
        self.wires.retain(|(from, ..), _| *from != id);
    }

    pub(crate) fn power_cut(&mut self, id: ServerId, survives: &mut dyn FnMut(Unsynced) -> bool) {
        self.kill(id);
        let _report = self.machine(id).disk.crash(survives);
    }

    pub(crate) fn step(&mut self, id: ServerId, input: Input) {
        let now_ns = self.now_ns;
        let machine = self.machine(id);
        let Some(server) = &mut machine.server else { return };
        let mut effects = Effects::default();
        if let Err(fatal) = server.step(now_ns, input, &mut machine.disk, &mut effects) {
            machine.died_of = Some(fatal);
            return self.kill(id);
        }
        assert!(
            server.due_ns().is_none_or(|due_ns| due_ns > now_ns),
            "{id} has done all that is due"
        );
        machine.syncs.extend(machine.disk.take_issued());
        for (to, segment) in effects.segments {
            self.wires.entry((id, to, segment.link)).or_default().push_back(segment);
        }
        self.messages.extend(effects.messages);
        for event in effects.trace {
            assert!(!matches!(event, ServerEvent::DigestMismatch { .. }), "{id}: {event:?}");
            if let ServerEvent::Quorum(event) = event {
                self.events.push((id, event));
            }
        }
    }

    /// Completes a machine's oldest sync.
    pub(crate) fn sync(&mut self, id: ServerId) -> bool {
        let Some(ticket) = self.machine(id).syncs.pop_front() else { return false };
        self.machine(id).disk.complete(ticket);
        self.step(id, Input::Synced(ticket));
        true
    }

    /// Returns the connections with segments to deliver.
    pub(crate) fn busy(&self) -> Vec<(ServerId, ServerId, Link)> {
        let is_reachable = |id: &ServerId| !self.isolated.contains(id);
        self.wires
            .keys()
            .filter(|(from, to, _)| is_reachable(from) && is_reachable(to))
            .copied()
            .collect()
    }

    /// Lets the oldest segment of a connection arrive.
    pub(crate) fn deliver(&mut self, wire: (ServerId, ServerId, Link)) {
        let (from, to, link) = wire;
        let Some(segment) = self.wires.get_mut(&wire).and_then(VecDeque::pop_front) else { return };
        self.wires.retain(|_, segments| !segments.is_empty());
        if self.machines.get(&to).is_some_and(|machine| machine.server.is_some()) {
            self.step(to, Input::Peer { from, segment });
        } else if let Some(rejection) = segment.rejection() {
            self.wires.entry((to, from, link)).or_default().push_back(rejection);
        }
    }

    /// Breaks a connection. Segments in flight are lost, and both ends are notified.
    pub(crate) fn reset(&mut self, (from, to, link): (ServerId, ServerId, Link)) {
        let Some(port) = self.wires[&(from, to, link)].front().map(|one| one.port) else { return };
        for wire in [(from, to, link), (to, from, link)] {
            self.wires.insert(wire, [Segment { link, port, body: Body::Reset }].into());
        }
    }

    /// Delivers one segment per connection and completes one sync per machine. Returns false if there was none.
    pub(crate) fn advance(&mut self) -> bool {
        let (busy, mut has_synced) = (self.busy(), false);
        for wire in &busy {
            self.deliver(*wire);
        }
        for id in self.ids() {
            has_synced |= !self.stalled.contains(&id) && self.sync(id);
        }
        has_synced || !busy.is_empty()
    }

    /// Runs everything that does not require time to pass.
    pub(crate) fn settle(&mut self) {
        let is_settled = (0..10_000).any(|_| !self.advance());
        assert!(is_settled, "the servers loop without waiting: {:?}", self.events.last());
    }

    /// Moves the clock, and nothing else.
    pub(crate) fn tick_ms(&mut self, ms: u64) {
        self.now_ns += ms * MILLI;
        self.ids().into_iter().for_each(|id| self.step(id, Input::Timer));
    }

    pub(crate) fn pass_ms(&mut self, ms: u64) {
        for _ in 0..ms / 10 {
            self.settle();
            self.tick_ms(10);
        }
        self.settle();
    }

    pub(crate) fn view(&self, id: ServerId) -> View<'_> {
        let Machine { server, died_of, .. } = &self.machines[&id];
        server.as_ref().unwrap_or_else(|| panic!("{id} has died: {died_of:?}")).view()
    }

    pub(crate) fn serving(&self) -> Vec<ServerId> {
        let serves = |id: &ServerId| {
            self.machines[id]
                .server
                .as_ref()
                .is_some_and(|one| one.view().phase() == Phase::Serving)
        };
        self.ids().into_iter().filter(serves).collect()
    }

    pub(crate) fn leader(&self) -> Option<ServerId> {
        let leads = |id: &ServerId| {
            self.view(*id).peer().is_some_and(|peer| peer.state() == PeerState::Leading)
        };
        self.serving().into_iter().find(leads)
    }

    /// Returns the paths in a server's tree, without the reserved nodes.
    pub(crate) fn paths(&self, id: ServerId) -> Vec<String> {
        let nodes = self.view(id).database().expect("it runs").tree.nodes();
        let paths = nodes.map(|(path, _)| path.to_owned());
        paths.filter(|path| !path.is_empty() && !path.starts_with("/zookeeper")).collect()
    }

    /// Connects without waiting; `session` is 0 for a new one.
    pub(crate) fn dial(&mut self, server: ServerId, session: i64, seen: Zxid) -> Client {
        let connection = ConnectionId(self.count().into());
        let (password, timeout_ms) = (password_of(session), 2000);
        let connect =
            Connect { session, password, timeout_ms, last_zxid_seen: seen, ..Connect::default() };
        self.step(server, Input::Client { connection, message: ClientMessage::Connect(connect) });
        Client { server, connection, session }
    }

    pub(crate) fn connect(&mut self, server: ServerId) -> Client {
        let client = self.dial(server, 0, Zxid::ZERO);
        self.settle();
        let Some(Message::Connected { session, .. }) = self.messages_to(client).pop() else {
            panic!("{server} gives a session");
        };
        Client { session, ..client }
    }

    pub(crate) fn messages_to(&self, client: Client) -> Vec<Message> {
        let own = self.messages.iter().filter(|(to, _)| *to == client.connection);
        own.map(|(_, message)| message.clone()).collect()
    }

    /// Sends a request without waiting for the response.
    pub(crate) fn send(
        &mut self,
        Client { server, connection, .. }: Client,
        request: Request,
    ) -> i32 {
        let xid = self.count().cast_signed();
        self.step(
            server,
            Input::Client { connection, message: ClientMessage::Request { xid, request } },
        );
        xid
    }

    pub(crate) fn answer(&self, xid: i32) -> Option<Result<Reply, Code>> {
        self.messages.iter().rev().find_map(|(_, message)| {
            let Message::Answer { xid: of, result, .. } = message else { return None };
            (*of == xid).then(|| result.clone())
        })
    }

    pub(crate) fn call(&mut self, client: Client, request: Request) -> Option<Result<Reply, Code>> {
        let xid = self.send(client, request);
        self.settle();
        self.answer(xid)
    }
}

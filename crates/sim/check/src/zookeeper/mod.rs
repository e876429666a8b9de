//! Checks ZooKeeper's invariants, for a standalone server or an ensemble.
//!
//! | file | invariants |
//! |---|---|
//! | `history` | none; keeps the transactions and the database after each |
//! | `protocol` | `replay`, Z5 and Z9 for every message on a connection |
//! | `standalone` | W1, Z1, Z2 and Z4 on a standalone server |
//! | `ensemble` | the ensemble invariants |
//! | `faults` | `fatal` |
//! | `database` | Z2 |
//! | `clients`, `order`, `watch` | Z3: a client's requests keep their order. Z5: a watch event precedes the data |
//! | `external`, `call` | Z3 and Z5 for external clients |
//! | `expiry` | Z9: a session expires once its client is gone |
//! | `multi` | Z4: a `multi` is atomic |

mod call;
mod clients;
mod database;
mod ensemble;
mod expiry;
mod external;
mod faults;
mod history;
mod multi;
mod order;
mod protocol;
mod standalone;
mod watch;

use ::zookeeper::Zxid;
use ::zookeeper::server::{ClientMessage, Message as Sent, Phase, ServerEvent, View};
use bytes::Bytes;
use ordered::Map;
use phrase::say;
use sim_core::base::Node;
use sim_core::engine;
use sim_core::engine::zookeeper::client::session::SessionMessage;
use sim_core::engine::zookeeper::command::Ask;
use sim_core::engine::zookeeper::event::EventDetail;
use sim_core::engine::zookeeper::print::Reply;
use sim_core::engine::zookeeper::process::Exchange;
use sim_core::engine::{AnswerBody, Message, Operation, WatchAnswer};
use sim_core::fault::{KINDS, Kind, Survival};
use sim_core::invariant::Invariant;
use sim_core::machine::{
    Answer, ClientOutput, Effects, Excuse, Fatal, Input, Machine, StreamInput,
};
use sim_core::scenario::{Fault, FaultNames};

use self::clients::Clients;
use self::ensemble::{Answered, Ensemble};
pub use self::ensemble::{Election, TxnOutcome};
use self::expiry::Expiry;
use self::external::{External, Pending};
use self::faults::Faults;
use self::protocol::{Judge, Protocol};
use self::standalone::Standalone;
use crate::{Acknowledged, CheckResults, Checker, FaultFreeServers, RequestSent, SessionOpened};

/// The number of transactions whose databases are remembered. It exceeds the number that can be waiting for a disk.
const REMEMBERED: usize = 2_000;
/// The number of epochs to remember.
const EPOCHS: usize = 64;

/// The standalone invariants, then the ensemble invariants.
pub(super) const INVARIANTS: [&[Invariant]; 2] = {
    use Invariant::{Fatal, Liveness, R7, Replay, W1, Z1, Z2, Z3, Z4, Z5, Z6, Z7, Z8, Z9};
    [
        &[W1, Replay, Fatal, Z1, Z2, Z3, Z4, Z5, Z9],
        &[R7, W1, Replay, Liveness, Fatal, Z1, Z2, Z3, Z4, Z5, Z6, Z7, Z8, Z9],
    ]
};

/// All checks of one simulated cluster.
#[derive(Clone)]
pub struct Checks {
    shared: Shared,
    servers: Servers,
    /// The connections of each running server.
    protocols: Map<Node, Protocol>,
}

/// The state that the standalone and ensemble checks share.
#[derive(Clone)]
struct Shared {
    results: CheckResults,
    faults: Map<Node, Faults>,
    clients: Clients,
    external: External,
    expiry: Expiry,
    /// `forceSync=false`.
    skips_syncs: bool,
}

impl Shared {
    /// Transactions were lost, so what clients saw may never have happened.
    fn forget_watches(&mut self) {
        self.clients.forget_watches();
        self.external.forget_watches();
    }
}

#[derive(Clone)]
enum Servers {
    Standalone(Box<Standalone>),
    Ensemble(Box<Ensemble>),
}

/// A server after a step.
struct Step<'a> {
    node: Node,
    view: View<'a>,
    machine: &'a Machine,
    effects: &'a Effects,
    exchanges: &'a [Exchange],
}

impl Step<'_> {
    /// Whether the machine's clock was set back, which stops the server's timers.
    fn clock_stands(&self, now_ns: u64) -> bool {
        self.machine.shown_ns() > self.machine.clock_ns(now_ns)
    }

    /// The events that the server reported, each with its client request.
    fn events(&self) -> impl Iterator<Item = (&ServerEvent, Option<u64>)> {
        self.effects.trace.iter().map(engine::ServerEvent::zookeeper).filter_map(|event| {
            let EventDetail::Server(own) = &event.what else { return None };
            Some((own, event.request))
        })
    }

    /// The messages that the server sent on client streams.
    fn stream_messages(&self) -> impl Iterator<Item = (u64, &SessionMessage)> {
        self.effects.to_clients.iter().filter_map(|word| {
            let ClientOutput::Watch(stream, answer) = word else { return None };
            Some((*stream, answer.zookeeper()))
        })
    }

    /// The streams on which the server has accepted a session, each with that session.
    fn accepted_sessions(&self) -> impl Iterator<Item = (u64, i64)> {
        self.stream_messages().filter_map(|(stream, message)| {
            if let SessionMessage::Frame(frame) = message
                && let Sent::Connected { session, .. } = frame.message
            {
                return Some((stream, session));
            }
            if let SessionMessage::Connected { session, .. } = message {
                Some((stream, *session))
            } else {
                None
            }
        })
    }
}

fn number(zxid: Zxid) -> u64 {
    zxid.0.cast_unsigned()
}

impl Checks {
    pub(super) fn new(machines: &[Machine]) -> Checks {
        let servers = if machines.len() > 1 {
            Servers::Ensemble(Box::new(Ensemble::new(machines.len())))
        } else {
            Servers::Standalone(Box::default())
        };
        let shared = Shared {
            results: CheckResults::new(),
            faults: Map::new(),
            clients: Clients::default(),
            external: External::default(),
            expiry: Expiry::default(),
            skips_syncs: false,
        };
        Checks { shared, servers, protocols: Map::new() }
    }

    /// The outcome of an ensemble's transaction, if it is known.
    pub fn txn_outcome(&self, zxid: Zxid) -> Option<TxnOutcome> {
        if let Servers::Ensemble(ensemble) = &self.servers {
            ensemble.txn_outcome(zxid)
        } else {
            None
        }
    }

    /// The election that made a server the leader of its ensemble, if there was one.
    pub fn election_won_by(&self, leader: Node) -> Option<&Election> {
        let Servers::Ensemble(ensemble) = &self.servers else { return None };
        ensemble.elections.won_by(leader)
    }

    fn faults(&mut self, node: Node) -> &mut Faults {
        self.shared.faults.get_or_default(node)
    }

    fn in_ensemble(&mut self, run: impl FnOnce(&mut Ensemble, &mut Shared)) {
        if let Servers::Ensemble(ensemble) = &mut self.servers {
            run(ensemble, &mut self.shared);
        }
    }

    fn stopped(&mut self, node: Node) {
        self.shared.external.close_all(node);
        self.protocols.remove(&node);
        match &mut self.servers {
            Servers::Standalone(standalone) => standalone.fault_free_since_ns = None,
            Servers::Ensemble(ensemble) => ensemble.stopped(node),
        }
    }

    /// Checks a response to any client. `committed_before` is what an ensemble had committed when the request was sent.
    fn check_answer(&mut self, answered: Answered<'_>, committed_before: Option<Zxid>) {
        let (Answered { node, ask, reply, zxid, .. }, results) =
            (answered, &mut self.shared.results);
        if let Some(path) = answered.written_path() {
            let key = Bytes::copy_from_slice(path.as_bytes());
            results.acknowledged(Acknowledged::new(number(zxid), ask.verb(), key));
        }
        match (&mut self.servers, ask, reply, committed_before) {
            (Servers::Standalone(standalone), Ask::Multi(all), Reply::Answer(reply), _) => {
                standalone.multi_answered(node, zxid, multi::answered(all, reply), results);
            }
            (Servers::Ensemble(ensemble), _, _, Some(before)) => {
                ensemble.answered(answered, before, results);
            }
            _ => {}
        }
    }

    /// A server receives something on the stream of a client.
    fn stream_input(&mut self, node: Node, stream: u64, payload: &StreamInput) {
        let Shared { results, clients, external, expiry, .. } = &mut self.shared;
        match payload {
            StreamInput::OpenSession { session, .. } => {
                let session = session.zookeeper();
                expiry.contact((session.id, session.timeout_ms), results.now_ns);
            }
            StreamInput::Sent(command) => {
                let Ask::Call(call) = &command.zookeeper().ask else { return };
                let committed = match &self.servers {
                    Servers::Standalone(_) => Zxid::ZERO,
                    Servers::Ensemble(ensemble) => ensemble.last_committed(),
                };
                external.received((node, stream), call, committed, clients);
                if let Some(session) = external.session(stream) {
                    expiry.contact(session, results.now_ns);
                }
            }
            StreamInput::Close => external.close(stream),
            StreamInput::Ping | StreamInput::Taken(_) | StreamInput::OpenWatch { .. } => {}
        }
    }

    /// Checks the frames that a server has sent to external clients.
    fn check_frames(&mut self, step: &Step<'_>) {
        for (stream, message) in step.stream_messages() {
            let SessionMessage::Frame(frame) = message else { continue };
            let Shared { results, clients, external, .. } = &mut self.shared;
            if let Some((pending, reply, zxid)) = external.sent(stream, frame, clients, results) {
                let Pending { request, ask, committed_before } = pending;
                let answered =
                    Answered { node: step.node, request, ask: &ask, reply: &reply, zxid };
                self.check_answer(answered, Some(committed_before));
            }
        }
    }

    /// Checks the messages that a server has exchanged with its clients.
    fn check_protocol(&mut self, step: &Step<'_>) {
        for exchange in step.exchanges {
            if let Exchange::Received(_, ClientMessage::Connect(connect), _) = exchange {
                self.protocols.values_mut().for_each(|one| one.session_resumed(connect.session));
            }
        }
        let history = match &self.servers {
            Servers::Standalone(standalone) => &standalone.history,
            Servers::Ensemble(ensemble) => &ensemble.history,
        };
        let (node, config, clock_ns) = (step.node, step.view.config(), step.machine.shown_ns());
        let judge =
            &mut Judge { node, config, history, clock_ns, results: &mut self.shared.results };
        self.protocols.get_or_default(node).stepped(step, judge);
    }

    /// Checks Z9.
    fn check_sessions(&mut self, step: &Step<'_>) {
        let (Shared { results, external, expiry, .. }, view) = (&mut self.shared, step.view);
        if step.events().any(|(event, _)| matches!(event, ServerEvent::SessionExpired { .. })) {
            results.exercised(Invariant::Z9);
        }
        if !expiry.is_due(step.node, results.now_ns) {
            return;
        }
        // A simulated client sends pings for as long as it has a connection. An external client may hang.
        for one in view.connections().filter(|one| external.session(one.id.0).is_none()) {
            expiry.contact((one.session, one.timeout_ms), results.now_ns);
        }
        let fault_free_ns = match &mut self.servers {
            Servers::Standalone(standalone) => {
                if view.phase() != Phase::Serving || step.clock_stands(results.now_ns) {
                    standalone.fault_free_since_ns = None;
                }
                // Closing a session can be delayed by a sync that started while the disk was slow.
                standalone.fault_free_since_ns.filter(|_| !view.is_syncing())
            }
            Servers::Ensemble(ensemble) => ensemble.leads_undisturbed_since_ns(step.node),
        };
        if let Some((fault_free_ns, database)) = fault_free_ns.zip(view.database()) {
            expiry.check(step.node, (&database.sessions, view.config()), fault_free_ns, results);
        }
    }
}

impl Checker for Checks {
    fn results(&self) -> &CheckResults {
        &self.shared.results
    }

    fn results_mut(&mut self) -> &mut CheckResults {
        &mut self.shared.results
    }

    fn invariants(&self) -> Vec<Invariant> {
        INVARIANTS[usize::from(matches!(self.servers, Servers::Ensemble(_)))].to_vec()
    }

    fn resumed(&mut self, drawn: &FaultNames) {
        if !drawn.is_empty() {
            let why = say!("a fault from before the run was resumed may explain a server exit");
            self.shared.results.inconclusive(Invariant::Fatal, why);
        }
        let loses = |kind: &&&Kind| matches!(kind.survival, Survival::NotSurvived(_));
        if let Some(kind) = KINDS.iter().filter(loses).find(|kind| drawn.contain(kind.name)) {
            self.shared
                .results
                .may_lose_writes(say!("`{}` occurred before the run was resumed", kind.name));
        }
        self.in_ensemble(|ensemble, _| ensemble.resumed());
    }

    fn machine_added(&mut self, _: &Machine) {
        self.in_ensemble(|ensemble, _| ensemble.add_machine());
    }

    fn booted(&mut self, machine: &Machine) {
        let config = machine.server().map(|server| server.zookeeper().server().view().config());
        self.shared.skips_syncs = config.is_some_and(|config| !config.force_sync);
        self.in_ensemble(|ensemble, shared| ensemble.booted(machine, shared));
    }

    fn synced(&mut self, machine: &Machine, succeeded: bool) {
        self.faults(machine.node()).sync_failed |= !succeeded;
        self.in_ensemble(|ensemble, _| ensemble.synced(machine, succeeded));
    }

    fn died(&mut self, machine: &Machine, fatal: &Fatal) {
        let node = machine.node();
        let mut is_expected = self.faults(node).explain(fatal);
        self.in_ensemble(|ensemble, _| is_expected |= ensemble.explains(node, fatal));
        self.stopped(node);
        let faults = &*self.shared.faults.get_or_default(node);
        self.shared.results.check(Invariant::Fatal, is_expected, &[node], 0, || {
            let reason = &fatal.reason;
            match &fatal.place {
                Some(place) => say!("{node}: {reason} ({place}); {faults}"),
                None => say!("{node}: {reason}; {faults}"),
            }
        });
    }

    fn power_cut(&mut self, node: Node) {
        self.faults(node).lost_power = true;
        self.stopped(node);
        if self.shared.skips_syncs {
            self.shared.results.may_lose_writes(say!("{node} lost power with forceSync=false"));
        }
    }

    fn excuse(&mut self, node: Node, excuse: Excuse) {
        if excuse == Excuse::Lost {
            self.shared.results.disk_lost_data(node);
            self.may_lose_data(node);
        } else {
            self.faults(node).add(excuse);
        }
    }

    fn may_lose_data(&mut self, node: Node) {
        self.faults(node).add(Excuse::Lost);
        self.shared.forget_watches();
        self.in_ensemble(|ensemble, _| ensemble.lost_data(node));
    }

    fn disk_repaired(&mut self, node: Node) {
        self.faults(node).disk_repaired();
    }

    fn wiped(&mut self, node: Node) {
        *self.faults(node) = Faults::default();
        self.shared.results.disk_wiped(node);
        self.shared.forget_watches();
        match &mut self.servers {
            Servers::Standalone(standalone) => standalone.wiped(),
            Servers::Ensemble(ensemble) => ensemble.wiped(node),
        }
    }

    fn struck(&mut self, _: &Fault, _: Option<Node>) {
        match &mut self.servers {
            Servers::Standalone(standalone) => standalone.fault_free_since_ns = None,
            Servers::Ensemble(ensemble) => ensemble.liveness.disturbed(),
        }
    }

    fn before_step(&mut self, node: Node, input: &Input) {
        if let Input::Message(message) = input {
            self.in_ensemble(|ensemble, _| ensemble.takes(node, message.zookeeper().packet()));
        } else if let Input::Watch { stream, payload } = input {
            self.stream_input(node, *stream, payload);
        }
    }

    fn after_step(&mut self, machine: &Machine, effects: &Effects) {
        let Some(server) = machine.server() else { return };
        let (view, exchanges) =
            (server.zookeeper().server().view(), server.zookeeper().exchanges());
        let step = Step { node: machine.node(), view, machine, effects, exchanges };
        match &mut self.servers {
            Servers::Standalone(standalone) => standalone.stepped(&step, &mut self.shared),
            Servers::Ensemble(ensemble) => ensemble.stepped(&step, &mut self.shared),
        }
        self.check_frames(&step);
        self.check_sessions(&step);
        self.check_protocol(&step);
    }

    fn received(&mut self, from: Node, to: Node, _: &Message) {
        self.in_ensemble(|ensemble, _| ensemble.liveness.received(from, to));
    }

    fn check_liveness(&mut self, fault_free: FaultFreeServers) {
        match &mut self.servers {
            Servers::Standalone(standalone) => {
                let since_ns = standalone.fault_free_since_ns.unwrap_or(self.shared.results.now_ns);
                standalone.fault_free_since_ns =
                    (!fault_free.quorum.is_empty()).then_some(since_ns);
            }
            Servers::Ensemble(ensemble) => ensemble.fault_free(fault_free, &mut self.shared),
        }
    }

    fn asked(&mut self, asked: &RequestSent<'_>) {
        if asked.command.session().is_none() {
            return;
        }
        self.shared.clients.asked(asked);
        match (&mut self.servers, &asked.command.zookeeper().ask) {
            (Servers::Standalone(standalone), Ask::Multi(all)) => {
                standalone.asked.insert(asked.request, multi::asked(all));
            }
            (Servers::Standalone(_), _) => {}
            (Servers::Ensemble(ensemble), _) => ensemble.asked(asked.request),
        }
    }

    fn answered(&mut self, node: Node, request: u64, command: &engine::Command, answer: &Answer) {
        let (AnswerBody::Zookeeper(reply), Some(zxid)) = (&answer.body, answer.revision) else {
            return;
        };
        let committed_before = match &self.servers {
            Servers::Standalone(_) => None,
            Servers::Ensemble(ensemble) => ensemble.committed_before(request),
        };
        let (ask, zxid) = (&command.zookeeper().ask, Zxid(zxid));
        self.check_answer(Answered { node, request, ask, reply, zxid }, committed_before);
    }

    fn ended(&mut self, operation: &Operation, answer: &Answer) {
        self.shared.clients.ended(operation, answer, &mut self.shared.results);
        match &mut self.servers {
            Servers::Standalone(standalone) => drop(standalone.asked.remove(&operation.request)),
            Servers::Ensemble(ensemble) => {
                ensemble.ended(operation, answer, &mut self.shared.results);
            }
        }
    }

    fn session_opened(&mut self, opened: SessionOpened<'_>) {
        self.shared.clients.connected(opened);
    }

    fn watch_received(&mut self, stream: u64, answer: &WatchAnswer) {
        self.shared.clients.heard(stream, answer);
    }

    /// A zxid is never reused. Its term is 0, or the epoch that began without it.
    fn term_of(&self, _: Node, index: u64) -> Option<u64> {
        let Some(TxnOutcome::Discarded(epoch) | TxnOutcome::Lost(epoch)) =
            self.txn_outcome(Zxid(index.cast_signed()))
        else {
            return Some(0);
        };
        Some(epoch.cast_unsigned())
    }
}

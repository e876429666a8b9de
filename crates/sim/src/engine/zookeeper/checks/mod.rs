//! What ZooKeeper is held to: a server alone, or an ensemble.
//!
//! | file | promises |
//! |---|---|
//! | `alone` | W1, Z1, Z2, Z4 of a server alone |
//! | `ensemble` | those of an ensemble |
//! | `faults` | `fatal` |
//! | `database` | Z2; how two databases differ |
//! | `clients`, `order`, `watch` | Z3: a client's requests keep their order. Z5: an event comes before the data |
//! | `multi` | Z4: a `multi` is done or not done |

mod alone;
mod clients;
mod database;
mod ensemble;
mod faults;
mod multi;
mod order;
mod watch;

use ::zookeeper::Zxid;
use ::zookeeper::server::{ServerEvent, View};
use ordered::Map;
use phrase::say;

use self::alone::Alone;
use self::clients::Clients;
use self::ensemble::Ensemble;
pub(super) use self::ensemble::Fate;
use self::faults::Faults;
use super::command::Ask;
use super::event::What;
use super::print::Reply;
use crate::check::{Asked, Found, Judge, LeftAlone, Promise, WatchOpened};
use crate::client::Operation;
use crate::engine::{self, AnswerBody, Message, WatchAnswer};
use crate::machine::{Answer, Effects, Excuse, Fatal, Input, Machine};
use crate::scenario::{Fault, FaultNames, Node};

/// Transactions whose databases are remembered: more than can be on their way to a disk.
const REMEMBERED: usize = 2_000;

/// The promises of a server alone, and those of an ensemble.
pub(super) const PROMISES: [&[Promise]; 2] = {
    use Promise::{Fatal, Liveness, R7, Replay, W1, Z1, Z2, Z3, Z4, Z5, Z6, Z7, Z8};
    [
        &[W1, Fatal, Z1, Z2, Z3, Z4, Z5],
        &[R7, W1, Replay, Liveness, Fatal, Z1, Z2, Z3, Z4, Z5, Z6, Z7, Z8],
    ]
};

/// All checks of one world.
#[derive(Clone)]
pub struct Checks {
    shared: Shared,
    servers: Servers,
}

/// What does not depend on the number of servers.
#[derive(Clone)]
struct Shared {
    found: Found,
    faults: Map<Node, Faults>,
    clients: Clients,
}

#[derive(Clone)]
enum Servers {
    Alone(Box<Alone>),
    Ensemble(Box<Ensemble>),
}

/// A server after a step.
struct Step<'a> {
    node: Node,
    view: View<'a>,
    machine: &'a Machine,
    trace: &'a [engine::ServerEvent],
}

impl Step<'_> {
    /// What the server has reported, each with the request that it is about.
    fn events(&self) -> impl Iterator<Item = (&ServerEvent, Option<u64>)> {
        self.trace.iter().map(engine::ServerEvent::zookeeper).filter_map(|event| {
            let What::Server(own) = &event.what else { return None };
            Some((own, event.request))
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
            Servers::Alone(Box::default())
        };
        let shared =
            Shared { found: Found::new(), faults: Map::new(), clients: Clients::default() };
        Checks { shared, servers }
    }

    /// What has become of a transaction of an ensemble, if that is known.
    pub(super) fn fate(&self, zxid: Zxid) -> Option<Fate> {
        if let Servers::Ensemble(ensemble) = &self.servers { ensemble.fate(zxid) } else { None }
    }

    fn faults(&mut self, node: Node) -> &mut Faults {
        self.shared.faults.get_or_default(node)
    }

    fn in_ensemble(&mut self, look: impl FnOnce(&mut Ensemble, &mut Shared)) {
        if let Servers::Ensemble(ensemble) = &mut self.servers {
            look(ensemble, &mut self.shared);
        }
    }
}

impl Judge for Checks {
    fn found(&self) -> &Found {
        &self.shared.found
    }

    fn found_mut(&mut self) -> &mut Found {
        &mut self.shared.found
    }

    fn promises(&self) -> Vec<Promise> {
        PROMISES[usize::from(matches!(self.servers, Servers::Ensemble(_)))].to_vec()
    }

    fn resumed(&mut self, drawn: &FaultNames) {
        if !drawn.is_empty() {
            let why = say!("a fault of before this world was resumed may be the reason of a death");
            self.shared.found.undecided(Promise::Fatal, why);
        }
        self.in_ensemble(|ensemble, _| ensemble.resumed(drawn));
    }

    fn booted(&mut self, machine: &Machine) {
        self.in_ensemble(|ensemble, shared| ensemble.booted(machine, shared));
    }

    fn synced(&mut self, machine: &Machine, succeeded: bool) {
        self.faults(machine.node()).sync_failed |= !succeeded;
        self.in_ensemble(|ensemble, _| ensemble.synced(machine, succeeded));
    }

    fn died(&mut self, machine: &Machine, fatal: &Fatal) {
        let node = machine.node();
        let mut is_expected = self.faults(node).explain(fatal);
        self.in_ensemble(|ensemble, _| {
            is_expected |= ensemble.explains(node, fatal);
            ensemble.stopped(node);
        });
        let faults = &*self.shared.faults.get_or_default(node);
        self.shared.found.look(Promise::Fatal, is_expected, &[node], 0, || {
            let reason = &fatal.reason;
            match &fatal.place {
                Some(place) => say!("{node}: {reason} ({place}); {faults}"),
                None => say!("{node}: {reason}; {faults}"),
            }
        });
    }

    fn power_cut(&mut self, node: Node) {
        self.faults(node).lost_power = true;
        self.in_ensemble(|ensemble, _| ensemble.power_cut(node));
    }

    fn excuse(&mut self, node: Node, excuse: Excuse) {
        self.faults(node).add(excuse);
        if excuse == Excuse::Lost {
            self.shared.clients.forget_watches();
            self.in_ensemble(|ensemble, _| ensemble.lost_data(node));
        }
    }

    fn mended(&mut self, node: Node) {
        self.faults(node).mended();
    }

    fn wiped(&mut self, node: Node) {
        *self.faults(node) = Faults::default();
        self.shared.clients.forget_watches();
        match &mut self.servers {
            Servers::Alone(alone) => alone.wiped(),
            Servers::Ensemble(ensemble) => ensemble.wiped(node),
        }
    }

    fn struck(&mut self, _: &Fault, _: Option<Node>) {
        self.in_ensemble(|ensemble, _| ensemble.liveness.disturbed());
    }

    fn before_step(&mut self, node: Node, input: &Input) {
        if let Input::Message(message) = input {
            self.in_ensemble(|ensemble, _| ensemble.takes(node, message.zookeeper().packet()));
        }
    }

    fn after_step(&mut self, machine: &Machine, effects: &Effects) {
        let Some(server) = machine.server() else { return };
        let view = server.zookeeper().server().view();
        let step = Step { node: machine.node(), view, machine, trace: &effects.trace };
        match &mut self.servers {
            Servers::Alone(alone) => alone.stepped(&step, &mut self.shared),
            Servers::Ensemble(ensemble) => ensemble.stepped(&step, &mut self.shared),
        }
    }

    fn received(&mut self, from: Node, to: Node, _: &Message) {
        self.in_ensemble(|ensemble, _| ensemble.liveness.received(from, to));
    }

    fn look_at_quorum(&mut self, alone: LeftAlone) {
        self.in_ensemble(|ensemble, shared| ensemble.left_alone(alone, shared));
    }

    fn asked(&mut self, asked: &Asked<'_>) {
        if asked.command.session().is_none() {
            return;
        }
        self.shared.clients.asked(asked);
        match (&mut self.servers, &asked.command.zookeeper().ask) {
            (Servers::Alone(alone), Ask::Multi(all)) => {
                alone.asked.insert(asked.request, multi::asked(all));
            }
            (Servers::Alone(_), _) => {}
            (Servers::Ensemble(ensemble), _) => ensemble.asked(asked.request),
        }
    }

    fn answered(&mut self, node: Node, request: u64, command: &engine::Command, answer: &Answer) {
        let AnswerBody::Zookeeper(reply) = &answer.body else { return };
        let (ask, found) = (&command.zookeeper().ask, &mut self.shared.found);
        match (&mut self.servers, ask, reply, answer.revision) {
            (Servers::Alone(alone), Ask::Multi(all), Reply::Answer(reply), _) => {
                alone.multi_answered(node, request, multi::answered(all, reply), found);
            }
            (Servers::Ensemble(ensemble), _, _, Some(zxid)) => {
                let answered = ensemble::Answered { node, request, ask, reply, zxid: Zxid(zxid) };
                ensemble.answered(answered, found);
            }
            _ => {}
        }
    }

    fn ended(&mut self, operation: &Operation, answer: &Answer) {
        self.shared.clients.ended(operation, answer, &mut self.shared.found);
        match &mut self.servers {
            Servers::Alone(alone) => drop(alone.asked.remove(&operation.request)),
            Servers::Ensemble(ensemble) => {
                ensemble.ended(operation, answer, &mut self.shared.found);
            }
        }
    }

    fn watch_opened(&mut self, opened: WatchOpened<'_>) {
        self.shared.clients.connected(opened);
    }

    fn watch_heard(&mut self, stream: u64, answer: &WatchAnswer) {
        self.shared.clients.heard(stream, answer);
    }

    /// A zxid is never used again. It has the term 0, or the epoch that has begun without it.
    fn term_of(&self, _: Node, index: u64) -> Option<u64> {
        let Some(Fate::Discarded(epoch)) = self.fate(Zxid(index.cast_signed())) else {
            return Some(0);
        };
        Some(epoch.cast_unsigned())
    }
}

//! One run of a crash test, after its power cut: restart, read, write, and read again.
//!
//! The run ends with an expectation. It fails exactly if the run does, so the run's scenario carries its own verdict.

use bytes::Bytes;
use files::report::excerpt;
use phrase::{Phrase, Text};
use sim::base::{Node, Outcome};
use sim::engine::Operation;
use sim::engine::data::Data;
use sim::machine::Power;
use sim::scenario::word::quoted;
use sim::scenario::{Action, Expectation, Expected};
use sim::world::World;

use super::cluster::{data, durability};
use super::control::Control;
use super::recovery::Recovery;
use super::truth::{Flaw, Promises};
use crate::crash_test::durability::Recovered;

/// The value that the test writes after a recovery.
const PROBE_VALUE: &str = "ok";

/// The result of a run.
#[derive(Clone, Debug, Default)]
pub(super) struct Finding {
    pub(super) failure: Option<Failure>,
    /// The value of the control's key, if a server has it.
    pub(super) value: Option<Bytes>,
    pub(super) progress: Progress,
    pub(super) is_acknowledged: bool,
    /// Whether the client sent its request only after the restart.
    pub(super) is_late: bool,
    /// The server that the crash point belongs to.
    pub(super) server: Option<Node>,
    /// What it found in its files.
    pub(super) recovered: Recovered,
    /// How far the files of all restarted servers reached, as a log position.
    pub(super) log_end: u64,
    /// How a real server would start from the same files, if that differs.
    pub(super) difference: Option<Text>,
    /// Why a server exits, if a real one can do so with all its fsyncs.
    pub(super) known_exit: Option<Text>,
}

/// How much of the action is in the data.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Progress {
    #[default]
    NotBegun,
    Partial,
    Done,
}

/// What a user would notice.
#[derive(Clone, Debug)]
pub(super) enum Failure {
    /// A server exits with this message.
    Exits(Node, String),
    /// A server runs, but never serves clients.
    Stuck(Node),
    Data(Node, Flaw),
    /// Two servers have different data, although each alone could be right.
    Disagrees(Node, Node),
    /// The test's own write fails with this error.
    Refuses(Phrase),
    /// A server lacks the test's own write, although it was acknowledged.
    Ignores(Node),
}

impl Failure {
    /// Returns the server at which the failure shows.
    pub(super) fn server(&self) -> Option<Node> {
        match self {
            Failure::Exits(node, _)
            | Failure::Stuck(node)
            | Failure::Data(node, _)
            | Failure::Disagrees(_, node)
            | Failure::Ignores(node) => Some(*node),
            Failure::Refuses(_) => None,
        }
    }
}

/// A failure, and the expectations that can show it, in order of preference.
pub(super) type Failed = (Failure, Vec<Expected>);

impl Control {
    /// Recovers a world that has just lost power. `node` is the server that the crash point belongs to.
    pub(super) fn judge(&self, world: &mut World, node: Option<Node>) -> Finding {
        let mut promises = self.truth.promises(world);
        // A server that stays on keeps its log in memory.
        let reply =
            self.reply.filter(|reply| reply.at_ns < world.now_ns() && world.up().next().is_none());
        world.stop_checking();
        let is_late = world
            .clients()
            .all_pending()
            .any(|request| self.is_own(request) && request.is_waiting());
        let mut recovery = Recovery::begin(world, &self.ignored);
        recovery.wait();
        let mut finding = Finding {
            is_acknowledged: self.is_acknowledged(recovery.world),
            is_late,
            server: node,
            recovered: node
                .and_then(|node| recovery.recovered.get(&node).copied())
                .unwrap_or_default(),
            log_end: recovery.log_end(),
            difference: recovery.difference(),
            ..Finding::default()
        };
        promises.is_log_lost =
            finding.is_acknowledged && reply.is_some_and(|reply| finding.log_end < reply.index);
        if let Err((failure, expectations)) = self.check(&mut recovery, &promises, &mut finding) {
            let failing = expectations.into_iter().find(|expected| world.find(expected).is_err());
            expect(world, failing.expect("the last expectation of a failure repeats its check"));
            if let Failure::Exits(_, reason) = &failure {
                finding.known_exit = (durability(world).known_exit)(reason);
            }
            finding.failure = Some(failure);
        }
        finding
    }

    fn is_own(&self, request: &Operation) -> bool {
        request.action != 0 && Some(request.started_ns) == self.request_ns
    }

    fn is_acknowledged(&self, world: &World) -> bool {
        let clients = world.clients();
        let mut ended = clients.console_ended().rev().chain(clients.ended().rev());
        ended
            .find(|ended| self.is_own(&ended.operation))
            .is_some_and(|own| own.outcome == Outcome::Acknowledged)
    }

    fn check(
        &self,
        recovery: &mut Recovery<'_>,
        promises: &Promises,
        finding: &mut Finding,
    ) -> Result<(), Failed> {
        if let Some((node, fatal)) = recovery.failure() {
            return Err((Failure::Exits(node, fatal.reason.clone()), vec![Expected::Ready(node)]));
        }
        let key = self.key.as_deref().and_then(|key| str::from_utf8(key).ok());
        if let Some(key) =
            key.filter(|_| recovery.servers().iter().all(|node| recovery.world.is_serving(*node)))
        {
            recovery.ask(&format!("get {}", quoted(key)));
            recovery.wait();
        }
        let mut first: Option<(Node, u64)> = None;
        for node in recovery.servers() {
            let hash = self.check_server(recovery.world, node, promises, finding)?;
            if let Some((other, hash)) =
                Some(*first.get_or_insert((node, hash))).filter(|(_, first)| *first != hash)
            {
                return Err((Failure::Disagrees(other, node), vec![Expected::Data { node, hash }]));
            }
        }
        if let Some((node, data)) =
            first.and_then(|(node, _)| Some((node, recovery.world.data(node)?)))
        {
            let readable = self.key.as_ref().and_then(|key| holds(&data, node, key));
            expect(recovery.world, readable.unwrap_or(Expected::Data { node, hash: data.hash() }));
        }
        if self.is_writable { probe(recovery) } else { Ok(()) }
    }

    /// Checks the data of one server, and returns its hash.
    fn check_server(
        &self,
        world: &World,
        node: Node,
        promises: &Promises,
        finding: &mut Finding,
    ) -> Result<u64, Failed> {
        let after = &self.truth.after;
        let right = Expected::Data { node, hash: after.hash() };
        let Some(found) = data(world, node) else {
            let failure = match world.machine(node).power() {
                Power::Failed(fatal) => Failure::Exits(node, fatal.reason.clone()),
                Power::On(_) | Power::Off => Failure::Stuck(node),
            };
            return Err((failure, vec![right]));
        };
        let hash = found.hash();
        finding.value = self.key.as_ref().and_then(|key| Some(found.item(key)?.value.clone()));
        finding.progress = self.progress(&found);
        let Some(flaw) = self.truth.flaw(&found, promises, finding.is_acknowledged) else {
            return Ok(hash);
        };
        let (key, seen) = match &flaw {
            Flaw::Lost(key) | Flaw::Wrong(key) => (key.as_ref(), None),
            Flaw::Revision { seen, .. } => (None, Some(Expected::Revision(*seen))),
        };
        // The hash leaves out revisions and transient keys, so it can be right although the data is not.
        let last = Expected::Data { node, hash: !hash };
        let expectations = key
            .and_then(|key| holds(after, node, key))
            .into_iter()
            .chain(seen)
            .chain([right, last]);
        Err((Failure::Data(node, flaw), expectations.collect()))
    }

    fn progress(&self, found: &Data) -> Progress {
        // The hash leaves out a key that expires.
        let is_like = |other: &Data| {
            let value = |data: &Data| Some(data.item(self.key.as_ref()?)?.value.clone());
            found.hash() == other.hash() && value(found) == value(other)
        };
        match &self.truth.before {
            _ if is_like(&self.truth.after) => Progress::Done,
            Some(before) if self.has_steps() && !is_like(before) => Progress::Partial,
            Some(_) | None => Progress::NotBegun,
        }
    }
}

/// Writes a key, and reads it back.
pub(super) fn probe(recovery: &mut Recovery<'_>) -> Result<(), Failed> {
    let engine = durability(recovery.world);
    let (key, value) = (engine.probe_key, PROBE_VALUE);
    let write = format!("{} {key} {value}", engine.write);
    let written = recovery.ask(&write);
    if let Some(error) = written.error {
        let acknowledged = recovery.world.operations().acknowledged;
        return Err((Failure::Refuses(error), vec![Expected::Acknowledged(acknowledged + 1)]));
    }
    recovery.ask(&format!("get {key}"));
    recovery.wait();
    let holds = |node| Expected::Holds { node, key: key.to_owned(), value: value.to_owned() };
    let servers = recovery.servers();
    if let Some(node) =
        servers.iter().copied().find(|node| recovery.world.find(&holds(*node)).is_err())
    {
        return Err((Failure::Ignores(node), vec![holds(node)]));
    }
    servers.into_iter().take(1).for_each(|node| expect(recovery.world, holds(node)));
    Ok(())
}

/// Returns the expectation that a server has a key as in `data`, unless the key or its value needs escapes.
fn holds(data: &Data, node: Node, key: &[u8]) -> Option<Expected> {
    let text = |bytes: &[u8]| Some(excerpt(bytes)).filter(|text| text.as_bytes() == bytes);
    Some(match data.item(key) {
        Some(item) => Expected::Holds { node, key: text(key)?, value: text(&item.value)? },
        None => Expected::Absent { key: text(key)? },
    })
}

fn expect(world: &mut World, what: Expected) {
    let performed = world.perform(Action::Expect(Expectation { what, within_ns: 0 }));
    world.run_until(performed.at_ns);
}

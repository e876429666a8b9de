//! Runs an action without a power cut, to find its crash points and the states that the data passes through.

use std::collections::VecDeque;
use std::ops::{Range, RangeInclusive};

use disk::{Operation, Recorded};
use ordered::Map;
use phrase::Phrase;
use sim::base::{MILLISECOND_NS, Node, Outcome, SECOND_NS};
use sim::engine::{LogStep, Operation as Request};
use sim::machine::Machine;
use sim::scenario::Action;
use sim::trace::TraceEvent;
use sim::world::World;

use super::cluster::{best_data, durability, is_calm, working_leader};
use super::differences::is_extra;
use crate::crash_test::durability::Operated;

/// The action is over once the cluster has been idle for this long, besides the engine's own delay.
const IDLE_NS: u64 = 300 * MILLISECOND_NS;
/// An action that lasts longer is tested only this far.
pub(super) const SPAN_NS_MAX: u64 = 60 * SECOND_NS;
/// The same limit in events. The survey blocks its caller.
pub(super) const EVENTS_MAX: u64 = 100_000;

/// The moment just before a disk operation takes effect, or the end of the action. For an fsync, that is just before it
/// completes: the disk is no safer than when it began, but the server may have told others more since.
#[derive(Clone, Debug)]
pub(super) struct Point {
    pub(super) at_ns: u64,
    /// The server that makes the operation.
    pub(super) node: Option<Node>,
    /// The number of the operation among the server's operations at that time, from 1. Without it, the point comes after
    /// all events of that time.
    pub(super) number: Option<u32>,
    pub(super) words: Phrase,
    pub(super) fsync: Option<&'static str>,
    pub(super) is_extra: bool,
    pub(super) recorded: Option<Recorded>,
}

/// The acknowledgement of the action's request.
#[derive(Clone, Copy, Debug)]
pub(super) struct Reply {
    /// When a server sent it.
    pub(super) at_ns: u64,
    /// The log position of the last write that was acknowledged by then.
    pub(super) index: u64,
}

/// An action that has run to its end.
pub(super) struct Survey {
    pub(super) world: World,
    /// The disk operations in order of time. Consecutive operations that read the same are one point.
    pub(super) points: Vec<Point>,
    pub(super) reply: Option<Reply>,
    /// The hashes of the data after each change, if the action is one request.
    pub(super) states: Vec<u64>,
    /// The log position at which the data last changed.
    pub(super) changed_at: u64,
    /// When the last disk operation and the last response were complete.
    pub(super) end_ns: u64,
    /// Whether the action was still going on at a limit.
    pub(super) is_cut_short: bool,
    /// The action's request, and when a server last responded to it.
    request: Option<(u64, u64)>,
    applied: u64,
    /// For each server, the time of its last operation and the number of its operations at that time.
    counts: Map<Node, (u64, u32)>,
    /// For each server, when the fsyncs of the current event will complete.
    sync_ends: Map<Node, VecDeque<u64>>,
    /// For each server, the entries that it has appended and not yet written.
    unwritten: Map<Node, Vec<Unwritten>>,
}

/// Log entries, and their bytes in the log file.
type Unwritten = (Range<u64>, Range<u64>);

impl Survey {
    /// Runs a script, whose last line is the action.
    pub(super) fn of(start: &World, script: &[(u64, Action)]) -> Survey {
        let (mut world, mut action) = (start.clone(), 0);
        for (at_ns, line) in script {
            action = world.schedule(*at_ns, line.clone(), 0);
        }
        let mut survey = Survey::new(world, script.last().map_or(0, |(at_ns, _)| *at_ns));
        survey.note_state();
        let idle_ns = IDLE_NS + (durability(start).delay_ns)(&start.spec().engine);
        let limit = (start.event() + EVENTS_MAX, survey.end_ns + SPAN_NS_MAX);
        while let Some(next_ns) = survey.world.next_event_ns() {
            if next_ns > survey.end_ns + idle_ns && !is_busy(&survey.world) {
                break;
            }
            if survey.world.event() >= limit.0 || next_ns > limit.1 {
                survey.world.settle();
                (survey.end_ns, survey.is_cut_short) = (survey.world.now_ns(), true);
                break;
            }
            survey.step(action);
        }
        survey.world.record_disk_operations(false);
        survey.points.retain(|point| point.at_ns <= survey.end_ns);
        // The sort is stable.
        survey.points.sort_by_key(|point| (point.at_ns, point.number.is_none()));
        survey
    }

    /// Whether the action is a request that fails or times out.
    pub(super) fn is_unanswered(&self) -> bool {
        self.request.is_some() && self.reply.is_none()
    }

    fn new(world: World, end_ns: u64) -> Survey {
        Survey {
            world,
            points: Vec::new(),
            reply: None,
            states: Vec::new(),
            changed_at: 0,
            end_ns,
            is_cut_short: false,
            request: None,
            applied: 0,
            counts: Map::new(),
            sync_ends: Map::new(),
            unwritten: Map::new(),
        }
    }

    fn step(&mut self, action: u64) {
        let was_busy = is_busy(&self.world);
        self.world.record_disk_operations(true);
        let Some(event) = self.world.step() else { return };
        let is_own = |request: &&Request| request.action == action;
        let own = self.world.clients().all_pending().find(is_own);
        self.request = self.request.or(own.map(|own| (own.request, 0)));
        let records = self.world.trace().of_event(event);
        for record in records.into_iter().map(|record| record.what.clone()).collect::<Vec<_>>() {
            self.observe(&record);
        }
        let points = self.points.len();
        for (node, operations) in self.world.take_disk_operations() {
            self.add_points(node, &operations);
        }
        self.sync_ends.clear();
        if was_busy || self.points.len() > points {
            self.end_ns = self.end_ns.max(self.world.now_ns());
        }
        if self.request.is_some() {
            self.note_state();
        }
    }

    fn observe(&mut self, record: &TraceEvent) {
        match (record, &mut self.request) {
            (TraceEvent::Replied(_, request), Some((own, replied_ns))) if request == own => {
                *replied_ns = self.world.now_ns();
            }
            (
                TraceEvent::Ended { request, outcome: Outcome::Acknowledged, .. },
                Some((own, replied_ns)),
            ) if request == own => {
                let last = self.world.checks().results().writes().last();
                // A restore from a backup starts a new log.
                let index = last.map(|write| write.index).filter(|index| *index <= self.applied);
                self.reply = Some(Reply { at_ns: *replied_ns, index: index.unwrap_or(0) });
            }
            (TraceEvent::SyncIssued(node, _, ends_ns), _) => {
                self.sync_ends.get_or_default(*node).push_back(*ends_ns);
            }
            (TraceEvent::Reported(node, event), _) => {
                if let Some(LogStep::Appended { entries, record: Some(record) }) = event.log_step()
                {
                    let bytes = record.offset..record.offset + record.length;
                    self.unwritten.get_or_default(*node).push((entries, bytes));
                }
            }
            _ => {}
        }
    }

    /// Notes the state of the data, if a server has applied something new.
    fn note_state(&mut self) {
        let serving = self.world.up().filter(|node| self.world.is_serving(*node));
        let applied = serving.map(|node| self.world.machine(node).last_status().applied).max();
        let Some(applied) = applied.filter(|applied| *applied > self.applied) else { return };
        self.applied = applied;
        let hash = best_data(&self.world).map(|data| data.hash());
        if let Some(hash) = hash.filter(|hash| self.states.last() != Some(hash)) {
            self.states.push(hash);
            self.changed_at = applied;
        }
    }

    fn add_points(&mut self, node: Node, operations: &[Recorded]) {
        let (at_ns, engine) = (self.world.now_ns(), self.world.spec().engine.engine());
        let counted = self.counts.get(&node).filter(|(last_ns, _)| *last_ns == at_ns);
        let mut number = counted.map_or(0, |(_, count)| *count);
        for (at, recorded) in operations.iter().enumerate() {
            number += 1;
            let entries = self.take_entries(node, recorded);
            let is_sync = matches!(recorded.operation, Operation::SyncFile | Operation::SyncDir);
            let ends_ns =
                if is_sync { self.sync_ends.get_or_default(node).pop_front() } else { None };
            let (previous, next) = (operations[..at].last(), operations.get(at + 1));
            let machine = self.world.machine(node);
            let settings = &self.world.spec().engine;
            let operated = Operated { recorded, previous, next, entries, machine, settings };
            let words = (durability(&self.world).describe)(&operated);
            if previous.is_some_and(|previous| continues(previous, recorded))
                && self.points.last().is_some_and(|last| last.words == words)
            {
                continue;
            }
            self.points.push(Point {
                at_ns: ends_ns.map_or(at_ns, |ends_ns| ends_ns - 1),
                node: Some(node),
                number: ends_ns.is_none().then_some(number),
                words,
                fsync: recorded.purpose.and_then(|purpose| engine.layout.fsync_for(purpose)),
                is_extra: is_extra(engine.name, &operated),
                recorded: Some(recorded.clone()),
            });
        }
        self.counts.insert(node, (at_ns, number));
    }

    /// Returns the entries whose records end in a write to the log.
    fn take_entries(&mut self, node: Node, write: &Recorded) -> Option<RangeInclusive<u64>> {
        let layout = &self.world.spec().engine.engine().layout;
        write.path.rsplit('/').next().filter(|name| (layout.is_log)(name))?;
        let is_written = |(_, bytes): &mut Unwritten| write.bytes.contains(&(bytes.end - 1));
        let written = self.unwritten.get_mut(&node)?.extract_if(.., is_written);
        let entries = written.map(|(entries, _)| entries).filter(|entries| !entries.is_empty());
        entries.reduce(|first, last| first.start..last.end).map(|all| all.start..=all.end - 1)
    }
}

fn continues(previous: &Recorded, next: &Recorded) -> bool {
    previous.operation == next.operation
        && (next.path.starts_with(&previous.path) || next.operation == Operation::SyncDir)
}

/// Whether a client, a disk or a server that could join the cluster still has work to do.
fn is_busy(world: &World) -> bool {
    let is_able = |node: Node| {
        world.is_running(node) && world.reaches_majority(node) && !world.is_outside(node)
    };
    let is_working = |machine: &Machine| {
        machine.syncs() > 0
            || world.is_running(machine.node())
                && machine.server().is_some_and(|server| server.is_booting())
    };
    let is_behind = || match working_leader(world) {
        Some(leader) => world.up().any(|node| is_able(node) && !is_calm(world, node, leader)),
        None => world.up().any(is_able),
    };
    world.clients().all_pending().any(|request| request.command.keeps_alive().is_none())
        || world.clients().workloads().next().is_some()
        || world.machines().iter().any(is_working)
        || is_behind()
}

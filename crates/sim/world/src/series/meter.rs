//! Reads a server after each event that may have changed it, and adds a sample if it has.
//!
//! Reading its memory takes constant time. A file is counted again only after its name or length has changed.

use ordered::Map;

use super::Series;
use super::causes::{Change, Detective};
use super::files::Files;
use crate::base::Node;
use crate::engine::{Ended, Engine, Reading};
use crate::machine::Machine;
use crate::trace::TraceEvent;
use crate::view::{Metric, Sample, SlowWrite};

/// A series, and what is needed to continue it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Meter {
    pub(crate) series: Series,
    servers: Vec<Measured>,
    /// The servers that the current event may have changed.
    due: Vec<Node>,
    /// The newest entry that a running server has applied.
    newest: Position,
    /// The number of entries in each epoch, as far as a server has applied them.
    epochs: Map<u64, u64>,
}

/// An entry's epoch, and its number within the epoch.
type Position = (u64, u64);

#[derive(Clone, Debug, Default)]
struct Measured {
    /// The last reading. This and the files are `None` unless the server runs.
    reading: Option<Reading>,
    files: Option<Files>,
    detective: Detective,
}

impl Measured {
    fn applied(&self) -> Option<Position> {
        self.reading.as_ref().map(|reading| (reading.epoch, reading.applied))
    }

    /// Reads all sizes apart from the lag.
    fn read(&mut self, engine: &Engine, machine: &Machine) {
        self.reading = machine.server().and_then(engine.gauges.read);
        let Some(reading) = &mut self.reading else {
            // A power cut or an operator can replace the disk.
            self.files = None;
            return;
        };
        let files = self.files.get_or_insert_with(|| Files::list(engine, &machine.disk));
        if files.is_stale(&machine.disk) {
            files.update(engine, &machine.disk);
        }
        files.fill(&mut reading.sizes);
    }
}

impl Meter {
    /// Continues a saved series. The next event finds all servers down.
    pub(crate) fn resumed(series: Series, servers: usize) -> Meter {
        let mut meter = Meter { series, ..Meter::default() };
        meter.expect_changes(servers);
        meter
    }

    /// Makes the next measurement read all servers.
    pub(crate) fn expect_changes(&mut self, servers: usize) {
        self.due.extend((0..servers).map(Node::at));
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the others change no size")]
    pub(crate) fn observe(&mut self, event: &TraceEvent) {
        let node = match event {
            TraceEvent::Reported(node, event) => {
                if let Some(change) = event.storage_change() {
                    if self.servers.len() <= node.index() {
                        self.grow_to(node.index() + 1);
                    }
                    self.servers[node.index()].detective.hear(change);
                }
                *node
            }
            TraceEvent::Synced(node, _)
            | TraceEvent::SyncIssued(node, ..)
            | TraceEvent::Booted(node, _)
            | TraceEvent::Died(node, _)
            | TraceEvent::Purged { node, .. }
            | TraceEvent::PowerCut { node, .. } => *node,
            TraceEvent::Acted(_) => return self.expect_changes(self.servers.len()),
            _ => return,
        };
        if self.due.last() != Some(&node) {
            self.due.push(node);
        }
    }

    /// Notes that a server has taken a step. It can write a part of a file without reporting that.
    pub(crate) fn stepped(&mut self, machine: &Machine) {
        let files = self.servers.get(machine.node().index()).and_then(|own| own.files.as_ref());
        if files.is_some_and(|files| files.is_stale(&machine.disk)) {
            self.due.push(machine.node());
        }
    }

    /// Notes how long a client has waited for a write, whatever its outcome is.
    pub(crate) fn ended(&mut self, ended: &Ended) {
        if !ended.operation.command.is_read() {
            let took_ns = ended.at_ns - ended.operation.started_ns;
            self.series.push_write(SlowWrite { at_ns: ended.at_ns, took_ns });
        }
    }

    /// Measures what the current event may have changed.
    #[inline]
    pub(crate) fn measure(&mut self, now_ns: u64, engine: &Engine, machines: &[Machine]) {
        while let Some(node) = self.due.pop() {
            self.measure_one(now_ns, engine, &machines[node.index()], machines.len());
        }
    }

    #[cold]
    fn grow_to(&mut self, servers: usize) {
        self.servers.resize_with(servers, Measured::default);
        self.series.grow_to(servers);
    }

    fn measure_one(&mut self, at_ns: u64, engine: &Engine, machine: &Machine, servers: usize) {
        if self.servers.len() < servers {
            self.grow_to(servers);
        }
        let node = machine.node();
        let own = &mut self.servers[node.index()];
        let applied_before = own.applied();
        own.read(engine, machine);
        let applied = own.applied();
        if applied != applied_before && self.move_newest(applied_before, applied) {
            self.sample_lags(node, at_ns);
        }
        let lag = applied.map_or(0, |applied| self.lag(applied));
        let Measured { reading, detective, .. } = &mut self.servers[node.index()];
        if let Some(reading) = reading {
            reading.sizes[Metric::LagEntries] = lag;
        }
        let last = self.series.tracks[node.index()].last();
        let before = last.and_then(|sample| sample.sizes.as_ref());
        let change =
            Change { at_ns, before, after: reading.as_ref(), boots: machine.boots(), servers };
        detective.explain(&change, &mut self.series.causes[node.index()]);
        let sizes = reading.as_ref().map(|reading| &reading.sizes);
        if before != sizes {
            self.series.push(node, &Sample { at_ns, sizes: sizes.copied() });
        }
    }

    /// Follows a change of one server's applied entry. Returns whether the other servers' lags may have changed.
    fn move_newest(&mut self, before: Option<Position>, applied: Option<Position>) -> bool {
        if applied < before {
            self.newest =
                self.servers.iter().filter_map(Measured::applied).max().unwrap_or_default();
            return true;
        }
        let Some(applied) = applied.filter(|applied| *applied > self.newest) else { return false };
        if applied.0 > self.newest.0 {
            self.epochs.insert(self.newest.0, self.newest.1);
        }
        self.newest = applied;
        true
    }

    /// A server that is cut off reports nothing, but its lag grows.
    fn sample_lags(&mut self, apart_from: Node, at_ns: u64) {
        for node in self.series.nodes().filter(|node| *node != apart_from) {
            let Some(Sample { sizes: Some(last), .. }) = self.series.last(node) else {
                continue;
            };
            let Some(applied) = self.servers.get(node.index()).and_then(Measured::applied) else {
                continue;
            };
            let lag = self.lag(applied);
            if lag != last[Metric::LagEntries] {
                let mut sizes = *last;
                sizes[Metric::LagEntries] = lag;
                self.series.push(node, &Sample { at_ns, sizes: Some(sizes) });
            }
        }
    }

    fn lag(&self, (epoch, applied): Position) -> u64 {
        let between = if epoch < self.newest.0 {
            self.epochs.range(epoch..self.newest.0).map(|(_, entries)| entries).sum()
        } else {
            0
        };
        (between + self.newest.1).saturating_sub(applied)
    }
}

//! Reads a server after each event that may have changed it, and adds a sample if it has.
//!
//! Reading its memory takes constant time. Its files are listed only after a name or a length has changed.

use ordered::Map;

use super::Series;
use super::causes::{Change, Detective};
use crate::base::Node;
use crate::engine::{Ended, Engine, Reading};
use crate::machine::Machine;
use crate::trace::TraceEvent;
use crate::view::{Metric, Sample, Sizes, SlowWrite};

const FILE_METRICS: [Metric; 4] =
    [Metric::WalBytes, Metric::WalFiles, Metric::SnapshotBytes, Metric::SnapshotFiles];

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
    /// `None` unless the server runs.
    applied: Option<Position>,
    /// The disk's listing changes when its files were measured, and their sizes.
    files: Option<(u64, Sizes)>,
    detective: Detective,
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
                    self.server(*node).detective.hear(change);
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
        if files.is_some_and(|(known, _)| *known != machine.disk.listing_changes()) {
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

    fn server(&mut self, node: Node) -> &mut Measured {
        if self.servers.len() <= node.index() {
            self.servers.resize_with(node.index() + 1, Measured::default);
        }
        &mut self.servers[node.index()]
    }

    fn measure_one(&mut self, at_ns: u64, engine: &Engine, machine: &Machine, servers: usize) {
        let node = machine.node();
        self.series.grow_to(servers);
        let mut reading = machine.server().and_then(engine.gauges.read);
        self.note_applied(node, reading.as_ref(), at_ns);
        if let Some(reading) = &mut reading {
            reading.sizes[Metric::LagEntries] = self.lag((reading.epoch, reading.applied));
        }
        let server = self.server(node);
        if let Some(reading) = &mut reading {
            let changes = machine.disk.listing_changes();
            server.files.take_if(|(known, _)| *known != changes);
            let list = || (changes, engine.gauges.files(&engine.layout, &machine.disk));
            let (_, files) = server.files.get_or_insert_with(list);
            FILE_METRICS.into_iter().for_each(|metric| reading.sizes[metric] = files[metric]);
        } else {
            // A power cut or an operator can replace the disk.
            server.files = None;
        }
        let last = self.series.tracks[node.index()].last();
        let before = last.and_then(|sample| sample.sizes.as_ref());
        let change =
            Change { at_ns, before, after: reading.as_ref(), boots: machine.boots(), servers };
        let causes = &mut self.series.causes[node.index()];
        self.servers[node.index()].detective.explain(&change, causes);
        let sizes = reading.map(|reading| reading.sizes);
        if before != sizes.as_ref() {
            self.series.push(node, &Sample { at_ns, sizes });
        }
    }

    fn note_applied(&mut self, node: Node, reading: Option<&Reading>, at_ns: u64) {
        let applied = reading.map(|reading| (reading.epoch, reading.applied));
        let before = std::mem::replace(&mut self.server(node).applied, applied);
        if applied < before {
            self.newest =
                self.servers.iter().filter_map(|own| own.applied).max().unwrap_or_default();
        } else if let Some(applied) = applied.filter(|applied| *applied > self.newest) {
            if applied.0 > self.newest.0 {
                self.epochs.insert(self.newest.0, self.newest.1);
            }
            self.newest = applied;
        } else {
            return;
        }
        self.sample_lags(node, at_ns);
    }

    /// A server that is cut off reports nothing, but its lag grows.
    fn sample_lags(&mut self, apart_from: Node, at_ns: u64) {
        for node in self.series.nodes().filter(|node| *node != apart_from) {
            let Some(Sample { sizes: Some(last), .. }) = self.series.last(node) else {
                continue;
            };
            let Some(applied) = self.servers.get(node.index()).and_then(|own| own.applied) else {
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

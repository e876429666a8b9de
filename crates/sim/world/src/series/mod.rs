//! The sizes of each server through a whole run, and the events that bring them down.
//!
//! A [`Series`] is a function of the run. It belongs to the world, so it follows seeks and branches, and is saved with
//! the world's head. Measuring only reads, so it changes no fingerprint.
//!
//! Each sample has a server's real sizes after one event. A series has a bounded size: time is divided into periods, and
//! a period keeps its last sample, and for each metric its highest peak and its lowest drop. When there are too many
//! samples, the periods double.
//!
//! | module | contents |
//! |---|---|
//! | `meter` | reads the servers after each event that may change them |
//! | `files` | keeps the totals of a server's logs and snapshots |
//! | `causes` | finds out why a size has fallen, and keeps a bounded list of such events |
//! | `track` | one server's samples, and their thinning |
//! | `stored` | the saved form |
//! | `table` | the rows of exported data |

mod causes;
mod files;
mod meter;
mod stored;
mod table;
// Public for the tests in `sim/world/tests`.
#[doc(hidden)]
pub mod track;

use ordered::SharedList;
use serde::{Deserialize, Serialize};

use self::causes::Causes;
pub(crate) use self::meter::Meter;
pub use self::table::{Row, Table, columns};
use self::track::Track;
use crate::base::{MILLISECOND_NS, Node};
use crate::view::{Cause, Metric, Sample, SlowWrite};

/// The most samples for each server. Larger clusters share those of `FULL_SERVERS_MAX` servers.
pub const SAMPLES_MAX: usize = 3_072;
const FULL_SERVERS_MAX: usize = 6;
/// The most writes that are kept.
const WRITES_MAX: usize = 1_024;
/// The first period. A run with few changes keeps it, however long it is.
const PERIOD_NS_MIN: u64 = MILLISECOND_NS / 4;

/// The sizes of all servers, up to one point in a run. Clones share most of their memory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "stored::Stored", try_from = "stored::Stored")]
pub struct Series {
    period_ns: u64,
    tracks: Vec<Track>,
    causes: Vec<Causes>,
    /// The number of samples in all tracks.
    count: usize,
    write_period_ns: u64,
    /// The slowest write of each period that has one.
    writes: SharedList<SlowWrite>,
}

impl Default for Series {
    fn default() -> Series {
        Series {
            period_ns: PERIOD_NS_MIN,
            tracks: Vec::new(),
            causes: Vec::new(),
            count: 0,
            write_period_ns: PERIOD_NS_MIN,
            writes: SharedList::new(),
        }
    }
}

impl Series {
    /// Returns a server's samples, oldest first. Each holds until the next.
    pub fn samples(&self, node: Node) -> Vec<Sample> {
        self.tracks.get(node.index()).map_or_default(Track::samples)
    }

    /// Returns a server's newest sample.
    pub fn last(&self, node: Node) -> Option<&Sample> {
        self.tracks.get(node.index())?.last()
    }

    /// Returns a metric's highest value on a server up to a time, unless the server has not run by then.
    pub fn highest(&self, node: Node, metric: Metric, until_ns: u64) -> Option<u64> {
        let samples = self.tracks.get(node.index())?.iter();
        let until = samples.take_while(|sample| sample.at_ns <= until_ns);
        until.filter_map(|sample| Some(sample.sizes.as_ref()?[metric])).max()
    }

    /// Returns what has brought down a server's sizes, oldest first. Frequent kinds are thinned.
    pub fn causes(&self, node: Node) -> Vec<Cause> {
        self.causes.get(node.index()).map_or_default(Causes::all)
    }

    /// Returns the slowest writes of all clients, oldest first.
    pub fn writes(&self) -> impl DoubleEndedIterator<Item = &SlowWrite> {
        self.writes.iter()
    }

    /// Returns the servers.
    pub fn nodes(&self) -> impl Iterator<Item = Node> + use<> {
        (0..self.tracks.len()).map(Node::at)
    }

    /// Returns the time within which only peaks and drops have samples.
    pub fn period_ns(&self) -> u64 {
        self.period_ns
    }

    /// Returns the time within which only the slowest write is kept.
    pub fn write_period_ns(&self) -> u64 {
        self.write_period_ns
    }

    /// Adds a series that has begun where this one ends.
    pub(crate) fn append(&mut self, later: &Series) {
        self.grow_to(later.tracks.len());
        let servers = self.tracks.len();
        for node in later.nodes() {
            later.samples(node).iter().for_each(|sample| self.push(node, sample));
            for cause in later.causes(node) {
                self.causes[node.index()].push(&cause, servers);
            }
        }
        later.writes().for_each(|write| self.push_write(*write));
    }

    /// Returns when a size has last changed.
    pub fn last_change_ns(&self) -> u64 {
        self.tracks.iter().filter_map(Track::last).map(|sample| sample.at_ns).max().unwrap_or(0)
    }

    fn grow_to(&mut self, servers: usize) {
        if self.tracks.len() < servers {
            self.tracks.resize_with(servers, Track::default);
            self.causes.resize_with(servers, Causes::default);
        }
    }

    #[inline]
    fn push(&mut self, node: Node, sample: &Sample) {
        self.count += 1;
        self.count -= self.tracks[node.index()].push(sample, self.period_ns);
        if self.count > self.count_max() {
            self.widen();
        }
    }

    fn count_max(&self) -> usize {
        SAMPLES_MAX * self.tracks.len().min(FULL_SERVERS_MAX)
    }

    /// Doubles the period until a quarter of the room is free. With less, the next samples would cause another pass at once.
    #[cold]
    fn widen(&mut self) {
        while self.count > self.count_max() / 4 * 3 {
            self.period_ns <<= self.doublings();
            self.tracks.iter_mut().for_each(|track| track.widen(self.period_ns));
            self.count = self.tracks.iter().map(Track::len).sum();
        }
    }

    /// Returns how often the period must double until nearly half of the samples share theirs with the sample before.
    /// Only those can be dropped, so a pass with a shorter period would be nearly in vain.
    fn doublings(&self) -> usize {
        // Two period numbers become equal once their highest different bit is shifted out.
        let mut merged = [0; u64::BITS as usize + 1];
        for track in &self.tracks {
            let mut periods = track.iter().map(|sample| sample.at_ns / self.period_ns);
            let Some(mut last) = periods.next() else { continue };
            periods.for_each(|period| {
                merged[(period ^ last).bit_width() as usize] += 1;
                last = period;
            });
        }
        let mut sharing = 0;
        let enough = merged.iter().position(|count| {
            sharing += count;
            sharing >= self.count / 16 * 7
        });
        enough.expect("only each server's first sample has none before it").max(1)
    }

    fn push_write(&mut self, write: SlowWrite) {
        keep_slowest(&mut self.writes, write, self.write_period_ns);
        while self.writes.len() > WRITES_MAX {
            self.write_period_ns *= 2;
            for write in std::mem::take(&mut self.writes).iter() {
                keep_slowest(&mut self.writes, *write, self.write_period_ns);
            }
        }
    }
}

fn keep_slowest(writes: &mut SharedList<SlowWrite>, write: SlowWrite, period_ns: u64) {
    if let Some(last) = writes.back()
        && last.at_ns / period_ns == write.at_ns / period_ns
    {
        if last.took_ns >= write.took_ns {
            return;
        }
        writes.pop_back();
    }
    writes.push_back(write);
}

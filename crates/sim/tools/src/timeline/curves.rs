//! A branch's sizes over time, as far as they are known, and how those of two branches differ.

use serde::{Deserialize, Serialize};
use sim::base::Node;
use sim::scenario::ClusterSpec;
use sim::series::Series;
use sim::view::{CurvesView, Effect, Metric, Sizes};
use sim::world::World;

/// The sizes that an effect can name. The number divides a difference before it is ranked: the file says more than the
/// part in use, and the highest value more than the last. A sawtooth's last value says nothing.
const COMPARED: [(Metric, bool, u64); 12] = [
    (Metric::DbBytes, false, 1),
    (Metric::WalBytes, false, 1),
    (Metric::SnapshotBytes, false, 1),
    (Metric::DataBytes, false, 1),
    (Metric::RaftLogBytes, false, 1),
    (Metric::ReplayBytes, false, 1),
    (Metric::DbBytes, true, 2),
    (Metric::WalBytes, true, 2),
    (Metric::SnapshotBytes, true, 2),
    (Metric::DataBytes, true, 2),
    (Metric::DbInUseBytes, false, 4),
    (Metric::DbInUseBytes, true, 8),
];
/// Other timing alone moves a size by a page or two.
const EFFECT_BYTES_MIN: u64 = 8_192;

/// A series, and the time up to which it is complete. Saved clusters store it with postcard.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Curves {
    /// The sizes.
    pub series: Series,
    /// The time.
    pub end_ns: u64,
}

impl Curves {
    /// Returns the curves of a timeline's world.
    pub fn of(world: &World) -> Curves {
        let series = world.series().expect("a timeline's world is measured").clone();
        Curves { series, end_ns: world.now_ns() }
    }

    /// Returns one server's curves. `cluster` is the cluster of their run.
    pub fn view(&self, node: Node, cluster: &ClusterSpec) -> CurvesView {
        let flags = cluster.engine.flags();
        let value = |(key, value): (&str, String)| match key {
            // The line omits the default, which depends on the release.
            "snapshot-count" => (key.to_owned(), flags.snapshot_entries().to_string()),
            _ => (key.to_owned(), value),
        };
        CurvesView {
            samples: self.series.samples(node),
            period_ns: self.series.period_ns(),
            writes: self.series.writes().copied().collect(),
            write_period_ns: self.series.write_period_ns(),
            causes: self.series.causes(node),
            end_ns: self.end_ns,
            settings: flags.printed().into_iter().map(value).collect(),
        }
    }

    /// Returns the size that differs most from another run, by a tenth or more. `node` selects one server.
    ///
    /// A run that has only gone on for longer does not differ. So both count up to the earlier end, or else up to
    /// `lines_ns`, where this run's lines end.
    pub fn effect(&self, other: &Curves, node: Option<Node>, lines_ns: u64) -> Option<Effect> {
        let was = other.extremes(node, self.end_ns);
        let now = self.extremes(node, other.end_ns.max(lines_ns));
        let effects = COMPARED.into_iter().filter_map(|(metric, is_last, divisor)| {
            let [was, now] = [was?, now?].map(|both| both[usize::from(is_last)][metric]);
            let difference = was.abs_diff(now);
            (difference >= EFFECT_BYTES_MIN.max(was.max(now) / 10))
                .then_some((difference / divisor, Effect { metric, is_last, was, now }))
        });
        effects.rev().max_by_key(|(rank, _)| *rank).map(|(_, effect)| effect)
    }

    /// Returns the highest and the last sizes up to a time, each on the server where it is largest.
    fn extremes(&self, node: Option<Node>, until_ns: u64) -> Option<[Sizes; 2]> {
        let nodes = self.series.nodes().filter(|own| node.is_none_or(|node| node == *own));
        let of_node = |node| {
            let samples = self.series.samples(node).into_iter();
            let until = samples.take_while(|sample| sample.at_ns <= until_ns);
            let sizes = until.filter_map(|sample| Some([sample.sizes?; 2]));
            sizes.reduce(|[highest, _], [sizes, _]| [highest.larger(&sizes), sizes])
        };
        nodes.filter_map(of_node).reduce(|one, other| [0, 1].map(|at| one[at].larger(&other[at])))
    }
}

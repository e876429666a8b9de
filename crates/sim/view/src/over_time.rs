//! The view *Over time*: one server's sizes through a whole run, beside another run.

use serde::{Deserialize, Serialize};

use crate::base::Node;
use crate::timeline::BranchId;
use crate::{Cause, Metric, Sample, Sizes, SlowWrite};

/// One server's curves. Their size is bounded, however long the run is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CurvesView {
    /// The samples, oldest first.
    pub samples: Vec<Sample>,
    /// Within this time, only the peaks and drops have samples.
    pub period_ns: u64,
    /// The slowest writes of all clients, oldest first.
    pub writes: Vec<SlowWrite>,
    /// The time within which only the slowest write is kept.
    pub write_period_ns: u64,
    /// What has brought the sizes down, oldest first.
    pub causes: Vec<Cause>,
    /// How far the run is known.
    pub end_ns: u64,
    /// The settings of the run's cluster, as a `cluster` line has them. A value is empty if the setting is off.
    pub settings: Vec<(String, String)>,
}

/// Chooses the run that is drawn dashed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Dashed {
    /// The original, if the run is an edit.
    #[default]
    Original,
    /// The branch with this ID.
    Branch(BranchId),
    /// No run.
    Nothing,
}

/// The run that is drawn dashed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DashedView {
    /// Its branch.
    pub branch: BranchId,
    /// Whether it is the original of the other run.
    pub is_original: bool,
    /// The curves of the same server.
    pub curves: CurvesView,
    /// The largest difference on that server, once both runs have ended.
    pub effect: Option<Effect>,
}

/// All that the view shows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OverTimeView {
    /// The server.
    pub node: Node,
    /// Its curves.
    pub curves: CurvesView,
    /// The run to compare with.
    pub dashed: Option<DashedView>,
    /// Its sizes at the displayed time, unless it is down.
    pub now: Option<Sizes>,
    /// The values at which its settings act on a metric.
    pub limits: Vec<(Metric, u64)>,
    /// The servers that are noticeably behind at the displayed time, each with its lag.
    pub lags: Vec<(Node, u64)>,
    /// When the run's last line or load ends, if that is still to come.
    pub future_ns: Option<u64>,
    /// Whether the curves are still growing as fast as they can.
    pub is_growing: bool,
    /// Whether the run has so few writes that no curve says anything.
    pub is_young: bool,
    /// Whether the run can replay with another setting.
    pub can_change: bool,
}

/// How one size differs between two runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Effect {
    /// The size.
    pub metric: Metric,
    /// Whether the values are the last ones, and not the highest.
    pub is_last: bool,
    /// Its value in the other run.
    pub was: u64,
    /// Its value in this run.
    pub now: u64,
}

/// A load that the user starts by mouse.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SteadyLoad {
    /// The writes in a second.
    pub rate: u32,
    /// The number of keys, which are written in turn.
    pub keys: u32,
    /// The size of a value.
    pub value_bytes: u32,
    /// How long the load lasts.
    pub seconds: u32,
}

impl SteadyLoad {
    /// The smallest load. A value needs room for its number.
    pub const MIN: SteadyLoad = SteadyLoad { rate: 1, keys: 1, value_bytes: 16, seconds: 1 };
    /// The largest value of each field. Servers reject a request that is much larger.
    pub const MAX: SteadyLoad =
        SteadyLoad { rate: 10_000, keys: 100_000, value_bytes: 1_000_000, seconds: 7 * 24 * 3_600 };
}

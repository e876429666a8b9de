//! The state of the view *Over time*: what the user has chosen, which lanes and marks there are, and what to say.
//!
//! [`lanes`] is the table of lanes, and [`plot`] turns one of them into shapes.

pub(crate) mod lanes;
pub(crate) mod plot;

use std::ops::Range;
use std::rc::Rc;

use sim_view::base::SECOND_NS;
use sim_view::{Cause, CauseKind, Dashed, Metric, OverTimeView, SteadyLoad};

use self::lanes::Lane;
use super::engine::Consensus;
use super::following::View;
use super::page::Page;

/// The most marks of one kind. Zooming in shows the others.
const MARKS_MAX: usize = 24;
/// The shortest time that the axis shows.
const RANGE_NS_MIN: u64 = SECOND_NS / 5;
/// A server that was this far behind gets a lane for its lag.
const LAG_ENTRIES_MIN: u64 = 100;

/// What the user has chosen in the view since the run opened.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Choices {
    pub(crate) zoom: Option<Range<u64>>,
    pub(crate) dashed: Dashed,
    /// Whether the form for a load is open. Until the user decides, it is open in a young run.
    pub(crate) has_form: Option<bool>,
    /// The load in that form.
    pub(crate) load: SteadyLoad,
}

impl Default for Choices {
    fn default() -> Choices {
        let load = SteadyLoad { rate: 20, keys: 5, value_bytes: 256, seconds: 60 };
        Choices { zoom: None, dashed: Dashed::Original, has_form: None, load }
    }
}

/// A change of those choices.
#[derive(Debug, Clone)]
pub(crate) enum Choice {
    /// `None` shows the whole run.
    Zoom(Option<Range<u64>>),
    Dashed(Dashed),
    Form(bool),
    /// The form's load was started.
    Load(SteadyLoad),
}

impl Choices {
    pub(super) fn choose(&mut self, choice: Choice) {
        match choice {
            Choice::Zoom(zoom) => {
                self.zoom =
                    zoom.map(|it| it.start..it.end.max(it.start.saturating_add(RANGE_NS_MIN)));
            }
            Choice::Dashed(dashed) => self.dashed = dashed,
            Choice::Form(is_open) => self.has_form = Some(is_open),
            Choice::Load(load) => {
                self.load = load;
                self.has_form = Some(false);
                self.zoom = None;
            }
        }
    }
}

/// One frame of the view.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Chart {
    pub(crate) view: Rc<OverTimeView>,
    pub(crate) is_raft: bool,
    pub(crate) lanes: Vec<Lane>,
    /// The time that the axis shows.
    pub(crate) range: Range<u64>,
    /// The end of the whole run.
    pub(crate) end_ns: u64,
    /// The displayed time.
    pub(crate) now_ns: u64,
}

impl Page {
    /// Whether the layout has the view on its screen.
    pub(crate) fn shows_over_time(&self) -> bool {
        self.picture() == Some(View::OverTime)
    }

    /// Returns the part of the time axis that the user has zoomed to, while the view is on the screen.
    pub(super) fn zoom(&self) -> Option<(u64, u64)> {
        let zoom = self.over_time.zoom.as_ref().filter(|_| self.shows_over_time())?;
        Some((zoom.start, zoom.end))
    }

    /// Returns the view, once a frame has it.
    pub(crate) fn chart(&self) -> Option<Chart> {
        let scene = self.scene.as_ref().filter(|_| self.shows_over_time())?;
        let view = scene.over_time.clone()?;
        let is_raft = self.engine.consensus == Consensus::Raft;
        let mut lanes = if is_raft { Lane::OF_RAFT.to_vec() } else { Lane::OF_TREE.to_vec() };
        let mut sizes = view.curves.samples.iter().filter_map(|sample| sample.sizes.as_ref());
        if view.lags.iter().any(|(node, _)| *node == view.node)
            || sizes.any(|sizes| sizes[Metric::LagEntries] >= LAG_ENTRIES_MIN)
        {
            lanes.push(Lane::Lag);
        }
        // The other run may have been idle for long. Only its changes need room.
        let dashed = view.dashed.as_ref().and_then(|dashed| dashed.curves.samples.last());
        let ends = [Some(scene.now_ns), view.future_ns, dashed.map(|sample| sample.at_ns)];
        let end_ns = ends.into_iter().flatten().fold(view.curves.end_ns, u64::max);
        let end_ns = end_ns.max(RANGE_NS_MIN);
        let zoom = self.over_time.zoom.clone().filter(|zoom| zoom.start < end_ns);
        let range = zoom.unwrap_or(0..end_ns);
        Some(Chart { view, is_raft, lanes, range, end_ns, now_ns: scene.now_ns })
    }
}

impl Chart {
    pub(crate) fn is_zoomed(&self) -> bool {
        self.range != (0..self.end_ns)
    }

    /// Returns the causes that are drawn, oldest first.
    pub(crate) fn marks(&self) -> Vec<&Cause> {
        let is_drawn = |cause: &&Cause| {
            (self.range.start..=self.range.end).contains(&cause.at_ns)
                && self.lanes.iter().any(|lane| lane.has_mark(cause))
        };
        let all: Vec<&Cause> = self.view.curves.causes.iter().filter(is_drawn).collect();
        let mut counts = [0_usize; CauseKind::COUNT];
        for cause in &all {
            counts[cause.kind as usize] += 1;
        }
        let mut seen = [0; CauseKind::COUNT];
        let is_kept = |cause: &&Cause| {
            let kind = cause.kind as usize;
            seen[kind] += 1;
            (seen[kind] - 1) % counts[kind].div_ceil(MARKS_MAX) == 0 || cause.at_ns == self.now_ns
        };
        all.into_iter().filter(is_kept).collect()
    }

    /// Returns the mark at the displayed time. If there are several, the last has changed the most.
    pub(crate) fn selected(&self) -> Option<&Cause> {
        self.marks().into_iter().rfind(|cause| cause.at_ns == self.now_ns)
    }

    pub(crate) fn previous_ns(&self) -> Option<u64> {
        self.marks().iter().map(|cause| cause.at_ns).rfind(|at_ns| *at_ns < self.now_ns)
    }

    pub(crate) fn next_ns(&self) -> Option<u64> {
        self.marks().iter().map(|cause| cause.at_ns).find(|at_ns| *at_ns > self.now_ns)
    }

    /// Returns a range around the displayed time that is `num / den` times as long, unless that is the whole run.
    pub(crate) fn zoomed(&self, num: u64, den: u64) -> Option<Range<u64>> {
        let length_ns = (self.range.end - self.range.start) * num / den;
        let latest_ns = self.end_ns.checked_sub(length_ns).filter(|latest_ns| *latest_ns > 0)?;
        let start_ns = self.now_ns.saturating_sub(length_ns / 2).min(latest_ns);
        Some(start_ns..start_ns + length_ns)
    }

    /// Returns the settings whose values differ from the dashed run's, with their values in this run.
    pub(crate) fn changed_settings(&self) -> impl Iterator<Item = &(String, String)> {
        let other = self.view.dashed.as_ref().map(|dashed| &dashed.curves.settings);
        let own = self.view.curves.settings.iter();
        own.filter(move |setting| other.is_some_and(|other| !other.contains(setting)))
    }

    /// Returns the largest size on disk that has only grown, with its last value.
    pub(crate) fn growth(&self) -> Option<Growth> {
        let curves = &self.view.curves;
        let has = |kinds: &[CauseKind]| curves.causes.iter().any(|it| kinds.contains(&it.kind));
        let mut sizes = curves.samples.iter().filter_map(|it| Some((it.at_ns, it.sizes?)));
        let (_, first) = sizes.next()?;
        let (_, last) = sizes.clone().next_back()?;
        if !self.is_raft {
            let files = last[Metric::WalFiles] + last[Metric::SnapshotFiles];
            let bytes = last[Metric::WalBytes] + last[Metric::SnapshotBytes];
            let has_grown = last[Metric::WalFiles] > 2 && !has(&[CauseKind::Purge]);
            return has_grown.then_some(Growth::Files { files, bytes });
        }
        let bytes = last[Metric::DbBytes];
        let is_bounded = has(&[CauseKind::Compaction, CauseKind::Defragmentation]);
        if is_bounded || bytes < 4 * first[Metric::DbBytes] {
            return None;
        }
        let alarm = curves.causes.iter().find(|cause| cause.kind == CauseKind::Quota);
        let quota = self.view.limits.iter().find(|(metric, _)| *metric == Metric::DbBytes);
        let reached = |least: u64| sizes.clone().find(|(_, sizes)| sizes[Metric::DbBytes] >= least);
        let (half_ns, half) = reached(bytes / 2)?;
        let (full_ns, _) = reached(bytes)?;
        let left_ns = quota.and_then(|(_, quota)| {
            let scaled = u128::from(quota.checked_sub(bytes)?) * u128::from(full_ns - half_ns);
            u64::try_from(scaled.checked_div((bytes - half[Metric::DbBytes]).into())?).ok()
        });
        Some(match alarm {
            Some(alarm) => Growth::Full { bytes, at_ns: alarm.at_ns },
            None => Growth::Database { bytes, left_ns },
        })
    }
}

/// A size that nothing has brought down.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Growth {
    /// etcd's database, and the time until its quota at the rate of its second half.
    Database { bytes: u64, left_ns: Option<u64> },
    /// The same, once the alarm has begun.
    Full { bytes: u64, at_ns: u64 },
    /// ZooKeeper's logs and snapshots.
    Files { files: u64, bytes: u64 },
}

//! A lane's SVG: its curves, limit, marks and labels. The number of elements does not depend on the run's length.

use std::rc::Rc;

use sim_view::{Cause, CauseKind, CurvesView, Metric};
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::model::over_time::Chart;
use crate::model::over_time::lanes::{Lane, sizes_at};
use crate::model::over_time::plot::{Curve, Scale};
use crate::model::time_scale::labels;
use crate::panels::size::use_size;
use crate::words::over_time as words;

/// The height of a line of text, and an upper bound for the width of a Latin letter.
const LINE: f64 = 14.0;
const LETTER: f64 = 6.6;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) lane: Lane,
    pub(super) chart: Rc<Chart>,
}

#[component]
pub(super) fn Plot(&Props { lane, ref chart }: &Props) -> Html {
    use_language();
    let place = use_node_ref();
    let (width, height) = use_size(&place);
    let view = &chart.view;
    let cut = |curves: &CurvesView, is_inner| {
        Curve::new(
            &lane.points(curves, is_inner),
            &chart.range,
            curves.end_ns,
            lane.period_ns(curves),
        )
    };
    let own = cut(&view.curves, false);
    let inner = (lane == Lane::Database).then(|| cut(&view.curves, true));
    let dashed = view.dashed.as_ref().map_or_default(|dashed| cut(&dashed.curves, false));
    let highest = own.highest().unwrap_or_default();
    let peak = highest.1.max(dashed.highest().unwrap_or_default().1);
    let limit = limit(lane, chart, highest.0).filter(|(_, level)| peak > 0 && level / 2 <= peak);
    let top = peak.max(limit.map_or(0, |(_, level)| level));
    let scale = Scale { range: chart.range.clone(), top, width, height };

    let own_text = words::highest(lane, &view.curves, highest, chart.is_raft);
    let dashed_text = view
        .dashed
        .as_ref()
        .zip(dashed.highest())
        .map(|(run, highest)| words::highest(lane, &run.curves, highest, chart.is_raft));
    let outline = words::outline(chart, lane, &own_text, dashed_text.as_deref());
    let mut labels = Labels { scale: &scale, taken: Vec::new(), drawn: Vec::new() };
    let other = view.dashed.as_ref().zip(dashed.highest()).zip(dashed_text);
    // A difference that the lines do not show needs no second label.
    let other = other.filter(|((_, (_, value)), _)| value.abs_diff(highest.1) > peak / 50);
    if highest.1 > 0 {
        let text = if inner.is_some() { words::of_file(&own_text) } else { own_text };
        let x = if other.is_some() || limit.is_some() { width } else { 0.0 };
        labels.add(if other.is_some() { "strong" } else { "" }, x, scale.y(highest.1) - 5.0, text);
    }
    if let Some(((run, (_, value)), text)) = other {
        labels.add("", width, scale.y(value) - 5.0, words::of_dashed(run.is_original, &text));
    }
    if let Some((value, level)) = limit {
        labels.add("", 0.0, scale.y(level) - 4.0, words::limit(lane, value));
    }
    let marks = marks(lane, chart, &mut labels);
    if inner.as_ref().is_some_and(|inner| inner.highest().is_some()) {
        labels.add("", width - 4.0, height - 9.0, words::IN_USE.to_string());
    }

    let (line, area) = inner.as_ref().unwrap_or(&own).paths(&scale);
    html! {
        <div ref={place}>
            <svg role="img" aria-label={outline}>
                <path class="grid" d={grid(&scale)} />
                <path class="area" d={area} />
                if let Some((_, level)) = limit {
                    <path class="limit" d={format!("M0 {:.1}H{width}", scale.y(level))} />
                }
                if view.dashed.is_some() {
                    <path class="was" d={dashed.paths(&scale).0} />
                }
                <path class="curve" d={line} />
                if inner.is_some() {
                    <path class="outer" d={own.paths(&scale).0} />
                }
                { marks }
                { for labels.drawn }
            </svg>
        </div>
    }
}

/// Returns the value of the setting that acts on a lane, and its level in the lane's unit.
fn limit(lane: Lane, chart: &Chart, peak_ns: u64) -> Option<(u64, u64)> {
    let (metric, detail) = lane.metrics()?;
    let limits = &chart.view.limits;
    let &(own, value) = limits.iter().find(|(own, _)| *own == metric || Some(*own) == detail)?;
    if own != Metric::WalFiles {
        return Some((value, value));
    }
    let sizes = sizes_at(&chart.view.curves, peak_ns)?;
    Some((value, value.saturating_mul(sizes[metric].checked_div(sizes[own])?)))
}

fn grid(scale: &Scale) -> String {
    let times = labels(scale.range.start, scale.range.end, scale.width).into_iter();
    times
        .map(|(at_ns, _)| format!("M{:.0} 0V{}", scale.x(at_ns), scale.height))
        .collect::<Vec<_>>()
        .concat()
}

/// Draws a lane's marks, and names the first of each kind.
fn marks(lane: Lane, chart: &Chart, labels: &mut Labels<'_>) -> Html {
    let scale = labels.scale;
    let Some((metric, _)) = lane.metrics() else { return Html::default() };
    let mut named = Vec::new();
    let mark = |cause: &Cause| {
        #[expect(clippy::wildcard_enum_match_arm, reason = "a mark is at the foot of its drop")]
        let value = match cause.kind {
            CauseKind::Crash => cause.before[metric],
            CauseKind::Compaction => cause.after[Metric::DbInUseBytes],
            _ => cause.after[metric],
        };
        let x = scale.x(cause.at_ns);
        let y = scale.y(value.min(scale.top));
        if !named.contains(&cause.kind) {
            named.push(cause.kind);
            labels.add(
                "",
                x + 7.0,
                (y + LINE).min(scale.height - 4.0),
                words::mark(cause.kind).to_string(),
            );
        }
        let is_selected = cause.at_ns == chart.now_ns;
        let is_fault = matches!(cause.kind, CauseKind::Crash | CauseKind::Quota);
        html! {
            <circle
                class={classes!(is_selected.then_some("on"), is_fault.then_some("fault"))}
                cx={format!("{x:.1}")}
                cy={format!("{y:.1}")}
                r={if is_selected { "6" } else { "3.5" }}
            />
        }
    };
    chart.marks().into_iter().filter(|cause| lane.has_mark(cause)).map(mark).collect()
}

/// Places labels inside a plot, so that none covers another.
struct Labels<'a> {
    scale: &'a Scale,
    /// The left edge, right edge and baseline of each label.
    taken: Vec<(f64, f64, f64)>,
    drawn: Vec<Html>,
}

impl Labels<'_> {
    /// Adds a label that starts at a point, or as near to it as there is room.
    fn add(&mut self, class: &'static str, x: f64, y: f64, text: String) {
        let letter = |letter: char| if letter < '\u{2e80}' { LETTER } else { 2.0 * LETTER };
        let width: f64 = text.chars().map(letter).sum();
        let rightmost = (self.scale.width - width).max(0.0);
        let places =
            [0.0, -LINE, LINE, -2.0 * LINE, 2.0 * LINE].map(|shift| (x.min(rightmost), y + shift));
        let beside = [0.0, -LINE, LINE].map(|shift| (x.min(rightmost) - width - LINE, y + shift));
        let is_free = |&(left, y): &(f64, f64)| {
            let is_apart = |other: &(f64, f64, f64)| {
                left > other.1 || left + width < other.0 || (y - other.2).abs() >= LINE - 0.5
            };
            left >= 0.0
                && (LINE - 3.0..self.scale.height - 1.0).contains(&y)
                && self.taken.iter().all(is_apart)
        };
        let Some((left, y)) = places.into_iter().chain(beside).find(is_free) else { return };
        self.taken.push((left, left + width, y));
        // The estimate is too wide, so a label at the right edge ends there.
        let (x, anchor) = if x >= rightmost && left > 0.0 {
            (left + width, "end")
        } else {
            (left + 3.0, "start")
        };
        self.drawn.push(html! {
            <text {class} x={format!("{x:.0}")} y={format!("{y:.0}")} text-anchor={anchor}>
                { text }
            </text>
        });
    }
}

//! Turns a lane's points into SVG paths.
//!
//! A path has at most four points for each column of pixels, and among them the column's highest and lowest.

use std::fmt::Write as _;
use std::ops::Range;

use super::lanes::Point;

/// The room above the highest value, for its label.
const HEADROOM: f64 = 18.0;
/// The room below 0, for a mark there.
const FOOTROOM: f64 = 5.0;

/// Maps times and values to the pixels of one lane.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Scale {
    pub(crate) range: Range<u64>,
    /// The value at the top.
    pub(crate) top: u64,
    pub(crate) width: f64,
    pub(crate) height: f64,
}

/// A curve within the shown time.
#[derive(Debug, Default)]
pub(crate) struct Curve {
    /// The parts between its gaps, as corners of a line.
    parts: Vec<Vec<(u64, u64)>>,
}

#[expect(clippy::cast_precision_loss, reason = "a pixel is coarser")]
pub(crate) fn share(part: u64, whole: u64) -> f64 {
    part as f64 / whole.max(1) as f64
}

impl Scale {
    pub(crate) fn x(&self, at_ns: u64) -> f64 {
        let Range { start, end } = self.range;
        share(at_ns.clamp(start, end) - start, end - start) * self.width
    }

    pub(crate) fn y(&self, value: u64) -> f64 {
        self.height
            - FOOTROOM
            - share(value, self.top) * (self.height - HEADROOM - FOOTROOM).max(0.0)
    }
}

impl Curve {
    /// Cuts out a range. The last point holds until `end_ns`, and points within `period_ns` are joined directly.
    pub(crate) fn new(points: &[Point], range: &Range<u64>, end_ns: u64, period_ns: u64) -> Curve {
        let end_ns = end_ns.min(range.end);
        let first = points.partition_point(|(at_ns, _)| *at_ns <= range.start).saturating_sub(1);
        let inside = points[first..].iter().take_while(|(at_ns, _)| *at_ns <= end_ns);
        let mut parts = vec![Vec::new()];
        let end = (end_ns >= range.start).then_some((end_ns, None));
        for (at_ns, value) in inside.copied().chain(end).filter(|_| end.is_some()) {
            let at_ns = at_ns.max(range.start);
            let part: &mut Vec<(u64, u64)> = parts.last_mut().expect("it starts with one");
            if let Some(&(last_ns, last)) = part.last()
                && (value.is_none() || at_ns - last_ns > period_ns)
            {
                part.push((at_ns, last));
            }
            match value {
                Some(value) => part.push((at_ns, value)),
                None if part.is_empty() => {}
                None => parts.push(Vec::new()),
            }
        }
        parts.retain(|part| !part.is_empty());
        Curve { parts }
    }

    /// Returns the highest value, and when it is first reached.
    pub(crate) fn highest(&self) -> Option<(u64, u64)> {
        self.parts.iter().flatten().copied().rev().max_by_key(|(_, value)| *value)
    }

    /// Returns the paths of its line and of the area below it.
    pub(crate) fn paths(&self, scale: &Scale) -> (String, String) {
        let mut line = String::new();
        let mut area = String::new();
        for part in &self.parts {
            let start = line.len();
            let column = |(at_ns, _): &(u64, u64)| scale.x(*at_ns).round();
            let mut command = 'M';
            for points in part.chunk_by(|one, next| column(one).total_cmp(&column(next)).is_eq()) {
                let value = |at: &usize| points[*at].1;
                let lowest = (0..points.len()).min_by_key(value).unwrap_or(0);
                let highest = (0..points.len()).max_by_key(value).unwrap_or(0);
                let mut kept = vec![0, lowest.min(highest), lowest.max(highest), points.len() - 1];
                kept.dedup_by_key(|at| value(at));
                for (at_ns, value) in kept.into_iter().map(|at| points[at]) {
                    _ = write!(line, "{command}{:.1} {:.1}", scale.x(at_ns), scale.y(value));
                    command = 'L';
                }
            }
            _ = write!(area, "{}V{:.1}H{:.1}z", &line[start..], scale.y(0), scale.x(part[0].0));
        }
        (line, area)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(points: &[Point], range: Range<u64>, end_ns: u64) -> String {
        let curve = Curve::new(points, &range, end_ns, 1);
        curve.paths(&Scale { range, top: 10, width: 100.0, height: 33.0 }).0.replace(".0", "")
    }

    #[test]
    fn a_value_holds_until_the_next_and_a_server_that_is_down_leaves_a_gap() {
        let points = [(10, Some(5)), (30, Some(10)), (50, None), (70, Some(0))];
        assert_eq!(line(&points, 0..100, 90), "M10 23L30 23L30 18L50 18M70 28L90 28");
        assert_eq!(line(&points, 20..40, 90), "M0 23L50 23L50 18L100 18");
        assert_eq!(line(&points, 95..100, 90), "");
    }

    #[test]
    fn a_path_is_bounded_by_its_width_and_keeps_a_single_peak_and_drop() {
        let value =
            |at| [(5_001, 10), (7_001, 0)].iter().find(|it| it.0 == at).map_or(5, |it| it.1);
        let points: Vec<Point> = (0..10_000).map(|at| (at, Some(value(at)))).collect();
        let line = line(&points, 0..10_000, 10_000);
        assert!(line.matches('L').count() <= 4 * 101, "{line}");
        assert!(line.contains("L50 18") && line.contains("L70 28"), "{line}");
    }
}

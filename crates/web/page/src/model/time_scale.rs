//! Chooses the labels of a time axis: round times, as many as fit.

const TENTH_NS: u64 = 100_000_000;
const SECOND_NS: u64 = 10 * TENTH_NS;
/// The units, each with the multiples of it that can lie between two labels.
const UNITS: [(u64, &str, &[u64]); 5] = [
    (TENTH_NS, "s", &[1, 2, 5]),
    (SECOND_NS, "s", &[1, 2, 5, 10, 20, 30]),
    (60 * SECOND_NS, "min", &[1, 2, 5, 10, 20, 30]),
    (3_600 * SECOND_NS, "h", &[1, 2, 3, 6, 12]),
    (86_400 * SECOND_NS, "d", &[1, 2, 5, 10, 30, 100]),
];
const LABELS_MAX: u32 = 10;
/// An upper bound for the width of a character.
const CHARACTER_PIXELS: f64 = 7.0;

/// Returns the times and texts for the smallest step whose labels fit into a width.
pub(crate) fn labels(first_ns: u64, newest_ns: u64, width: f64) -> Vec<(u64, String)> {
    for (unit_ns, unit, multiples) in UNITS {
        // The last label is the longest. Two characters separate it from its neighbor.
        let characters = label(newest_ns, unit_ns, unit).chars().map(|_| 1.0).sum::<f64>() + 2.0;
        let room = (1..=LABELS_MAX)
            .rfind(|count| f64::from(*count) * characters * CHARACTER_PIXELS <= width)
            .unwrap_or(1);
        let mut steps = multiples.iter().map(|multiple| multiple * unit_ns);
        if let Some(step) =
            steps.find(|step| newest_ns.saturating_sub(first_ns) / step < room.into())
        {
            let times = (first_ns.div_ceil(step)..=newest_ns / step).map(|count| count * step);
            return times
                .map(|at_ns| (at_ns, label(at_ns, unit_ns, unit).replace(".0", "")))
                .collect();
        }
    }
    Vec::new()
}

fn label(at_ns: u64, unit_ns: u64, unit: &str) -> String {
    let count = at_ns / unit_ns;
    if unit_ns == TENTH_NS {
        format!("{}.{} {unit}", count / 10, count % 10)
    } else {
        format!("{count} {unit}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(seconds: u64, width: f64) -> Vec<String> {
        labels(0, seconds * SECOND_NS, width).into_iter().map(|(_, label)| label).collect()
    }

    #[test]
    fn scale_has_round_times_in_the_unit_of_its_step() {
        assert_eq!(texts(2, 900.0), ["0 s", "0.5 s", "1 s", "1.5 s", "2 s"]);
        assert_eq!(texts(1_000, 300.0), ["0 min", "5 min", "10 min", "15 min"]);
        assert_eq!(texts(86_500, 300.0), ["0 h", "6 h", "12 h", "18 h", "24 h"]);
    }

    #[test]
    fn scale_has_fewer_labels_on_a_narrow_track() {
        assert_eq!(
            [900.0, 300.0, 130.0, 0.0].map(|width| texts(86_500, width).len()),
            [9, 5, 3, 1]
        );
    }
}

//! Draws two sizes of both servers as an SVG figure for the manual.
//!
//! An image cannot see the theme of its page, so it has no background, and only colors that are legible on white and on
//! black. The simulated sizes are lines, and the real ones are rings.

use std::fmt::Write as _;
use std::path::Path;
use std::{env, fs};

use sim::view::Metric;

use super::Pair;

const GREY: &str = "#7a828c";
/// Each metric's color, and its dashes for a reader who cannot tell the colors apart.
const PENS: [(&str, &str); 2] = [("#2f81d6", "none"), ("#c8680e", "6 3")];
/// The edges of the plot.
const LEFT: u64 = 56;
const RIGHT: u64 = 616;
const TOP: u64 = 50;
const BOTTOM: u64 = 210;
const STEP_BYTES: u64 = 10_000_000;
const STEP_WRITES: u64 = 1_000;

/// A figure in `docs/images`.
pub(super) struct Figure<'a> {
    pub(super) file: &'a str,
    /// The real server's name and release.
    pub(super) server: &'a str,
    pub(super) metrics: [Metric; 2],
}

/// The largest values of the axes.
struct Scale {
    writes: u64,
    bytes: u64,
}

impl Scale {
    fn x(&self, writes: u64) -> u64 {
        LEFT + writes * (RIGHT - LEFT) / self.writes
    }

    fn y(&self, bytes: u64) -> u64 {
        BOTTOM - (bytes * (BOTTOM - TOP) + self.bytes / 2) / self.bytes
    }
}

impl Figure<'_> {
    /// Writes the figure if `QUORARIUM_FREEZE` is set. A real server's sizes vary, so the file is never compared.
    pub(super) fn freeze(&self, pairs: &[Pair]) {
        if env::var_os("QUORARIUM_FREEZE").is_some() {
            let images = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/images");
            fs::write(images.join(self.file), self.draw(pairs)).unwrap();
        }
    }

    fn draw(&self, pairs: &[Pair]) -> String {
        let values = pairs
            .iter()
            .flat_map(|pair| self.metrics.map(|one| pair.ours[one].max(pair.real[one])));
        let scale = Scale {
            writes: pairs[pairs.len() - 1].writes,
            bytes: values.max().unwrap().next_multiple_of(STEP_BYTES),
        };
        let mut parts = vec![format!(
            r#"<svg xmlns="http://www.w3.org/2000/svg" width="640" height="236" viewBox="0 0 640 236" font-family="sans-serif" font-size="13" fill="{GREY}">"#
        )];
        parts.extend(axes(&scale));
        parts.extend(
            pairs.iter().filter_map(|pair| Some(mark(pair.command?, scale.x(pair.writes)))),
        );
        for (metric, pen) in self.metrics.into_iter().zip(PENS) {
            parts.extend(curves(pairs, metric, pen, &scale));
        }
        parts.extend(self.legend());
        parts.join("\n") + "\n</svg>\n"
    }

    fn legend(&self) -> Vec<String> {
        let mut parts = Vec::new();
        for ((metric, pen), x) in self.metrics.into_iter().zip(PENS).zip([4, 134]) {
            parts.push(line(&format!("{x},12 {},12", x + 21), pen));
            parts.push(format!(
                r#"<text x="{}" y="16" fill="{}">{}</text>"#,
                x + 26,
                pen.0,
                metric.column()
            ));
        }
        parts.push(format!(
            r#"<text x="636" y="16" text-anchor="end">lines: Quorarium; rings: {}</text>"#,
            self.server
        ));
        parts
    }
}

fn axes(scale: &Scale) -> Vec<String> {
    let mut parts = Vec::new();
    for bytes in (0..=scale.bytes / STEP_BYTES).map(|step| step * STEP_BYTES) {
        let y = scale.y(bytes);
        parts.push(format!(
            r#"<path d="M{LEFT} {y}H{RIGHT}" stroke="{GREY}" stroke-opacity=".3"/>"#
        ));
        parts.push(format!(
            r#"<text x="{}" y="{}" text-anchor="end">{} MB</text>"#,
            LEFT - 6,
            y + 4,
            bytes / 1_000_000
        ));
    }
    for writes in (0..=scale.writes / STEP_WRITES).map(|step| step * STEP_WRITES) {
        let unit = if writes == 0 { " writes" } else { "" };
        let x = scale.x(writes);
        parts.push(format!(
            r#"<text x="{x}" y="{}" text-anchor="middle">{writes}{unit}</text>"#,
            BOTTOM + 20
        ));
    }
    parts
}

/// Names a command above the plot.
fn mark(command: &str, x: u64) -> String {
    // The label of a defragmentation must leave room for the compaction just before it.
    let anchor = if command == "defrag" { "start" } else { "middle" };
    format!(
        r#"<path d="M{x} {}V{BOTTOM}" stroke="{GREY}" stroke-dasharray="1 3"/><text x="{x}" y="{}" text-anchor="{anchor}">{command}</text>"#,
        TOP - 6,
        TOP - 10
    )
}

fn curves(pairs: &[Pair], metric: Metric, pen: (&str, &str), scale: &Scale) -> [String; 2] {
    let mut points = String::new();
    let mut rings = String::new();
    for pair in pairs {
        let x = scale.x(pair.writes);
        write!(points, "{x},{} ", scale.y(pair.ours[metric])).unwrap();
        write!(rings, r#"<circle cx="{x}" cy="{}" r="3.5"/>"#, scale.y(pair.real[metric])).unwrap();
    }
    [
        line(points.trim_end(), pen),
        format!(r#"<g fill="none" stroke="{}" stroke-width="1.3">{rings}</g>"#, pen.0),
    ]
}

fn line(points: &str, (color, dashes): (&str, &str)) -> String {
    format!(
        r#"<polyline points="{points}" fill="none" stroke="{color}" stroke-width="2" stroke-dasharray="{dashes}"/>"#
    )
}

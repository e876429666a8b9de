//! Formats a benchmark report as Markdown.

use std::fmt::Write;

use crate::report::{Part, Report, Row};

pub(crate) fn render(report: &Report) -> String {
    let mut text = format!("{}\n\n", report.machine);
    let _ = writeln!(
        text,
        "Times are medians over {} runs, in ns an operation (or ms); in",
        report.repetitions
    );
    let _ =
        writeln!(text, "brackets the fastest. `×` is a contender's time divided by ours in the");
    let _ = writeln!(text, "same run, the median of all runs.\n");
    let mut head = "| case | ns | allocations | bytes an entry |".to_owned();
    for (name, _) in others(report) {
        let _ = write!(head, " {name} |");
    }
    let columns = head.matches('|').count() - 1;
    let _ = writeln!(text, "{head} target |\n|---|{}", "---:|".repeat(columns));
    for row in &report.rows {
        let _ = writeln!(text, "{}", line(report, row));
    }
    text
}

fn others(report: &Report) -> impl Iterator<Item = &(String, Part)> {
    report.contenders.iter().skip(1)
}

fn line(report: &Report, row: &Row) -> String {
    let Some(ours) = row.ours() else { return String::new() };
    let bytes = ours.bytes_per_entry.map_or_else(String::new, |bytes| format!("{bytes:.1}"));
    let mut line = format!(
        "| {} | {} ({}) | {:.2} | {bytes} |",
        row.case,
        time(ours.median_ns),
        time(ours.min_ns),
        ours.allocations
    );
    for slot in 1..report.contenders.len() {
        match (&row.results[slot], row.ratio(slot)) {
            (Some(other), Some(ratio)) => {
                let _ = write!(line, " {} ×{ratio:.2} |", time(other.median_ns));
            }
            _ => line.push_str(" |"),
        }
    }
    let _ = write!(line, " {} |", verdict(report, row));
    line
}

fn verdict(report: &Report, row: &Row) -> String {
    if row.target.is_none() {
        return String::new();
    }
    let missed = row.missed(&report.contenders);
    if row.target.is_some_and(|target| target.asks_nothing()) {
        return String::new();
    }
    if missed.is_empty() { "met".to_owned() } else { format!("missed: {}", missed.join(", ")) }
}

fn time(ns: f64) -> String {
    match ns {
        _ if ns < 100.0 => format!("{ns:.1}"),
        _ if ns < 1e6 => format!("{ns:.0}"),
        _ => format!("{:.1} ms", ns / 1e6),
    }
}

//! The revision chart: one row per key, one column per revision, and a vertical line that previews a compaction.
//!
//! A row shows puts, tombstones, a ring around the version visible at the line, and a bracket under each generation. A
//! range input over the columns moves the line, so it works with a pointer, the keyboard and screen readers.

use sim_view::{CompactionEffect, HistoryView, KeyHistory};
use wasm_bindgen::JsCast;
use web_sys::HtmlInputElement;
use yew::prelude::*;

use crate::panels::glyph::{drawn, path};
use crate::panels::text::within;
use crate::words;

/// The least width of a column, and the width of the handle in the style sheet.
const COLUMN: usize = 14;
const COLUMN_MAX: usize = 48;
/// Height of the numbers over the columns.
const HEAD: usize = 30;
/// Columns that fit even a phone. A narrow panel clips older columns, so paging must not skip more.
const PAGE: usize = 12;
/// Width of a digit in those numbers, rounded up.
const DIGIT: usize = 8;
/// The least space between two numbers.
const GAP: usize = 6;

/// Returns the width of a column. Few columns spread over the chart's share of a table of this width.
pub(super) fn column_width(history: &HistoryView, table_pixels: f64) -> usize {
    let fits = |width: &usize| {
        u32::try_from(width * history.columns.len())
            .is_ok_and(|all| f64::from(all) <= table_pixels * 0.55 - 40.0)
    };
    (COLUMN..=COLUMN_MAX).rfind(fits).unwrap_or(COLUMN)
}

/// One key's revisions, as SVG markup.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Strip(String);

impl Strip {
    pub(super) fn of(history: &HistoryView, row: &KeyHistory, step: usize) -> Strip {
        let width = history.columns.len() * step;
        let mut generations = Vec::new();
        let mut marks = String::new();
        let (mut begins, mut last) = (None, 0);
        for change in &row.changes {
            let Ok(column) = history.columns.binary_search(&change.revision) else { continue };
            let x = column * step + step / 2;
            let (left, from) = (x - 4, *begins.get_or_insert(x));
            let (class, shape) = if change.is_tombstone {
                generations.push(format!("M{} 21v3H{}v-3", from - 4, x + 4));
                begins = None;
                ("tombstone", format!("M{left} 8l8 8m0-8l-8 8"))
            } else {
                ("put", format!("M{left} 12a4 4 0 1 0 8 0a4 4 0 1 0-8 0"))
            };
            let goes = if matches!(change.fate, CompactionEffect::Goes | CompactionEffect::Deleted)
            {
                " goes"
            } else {
                ""
            };
            marks += &path(&format!("{class}{goes}"), &shape);
            if change.fate == CompactionEffect::Stays {
                marks += &path("ring", &format!("M{} 12a6 6 0 1 0 12 0a6 6 0 1 0-12 0", x - 6));
            }
            last = x;
        }
        if let Some(from) = begins {
            // The generation is open.
            generations.push(format!("M{} 21v3H{}", from - 4, last + 7));
        }
        let cut =
            cut(history, step).map_or_else(String::new, |x| path("cut", &format!("M{x} 0V28")));
        Strip(format!(
            "<svg width=\"{width}\" height=\"28\" role=\"img\" aria-label=\"{}\">{}{}{marks}{cut}</svg>",
            words::changes(row),
            path("rail", &format!("M0 12H{width}")),
            path("generation", &generations.concat()),
        ))
    }

    pub(super) fn draw(&self) -> Html {
        drawn(self.0.clone())
    }
}

/// Returns where the line of the compaction is: after the last column that it covers.
fn cut(history: &HistoryView, step: usize) -> Option<usize> {
    let covered = history.columns.partition_point(|revision| *revision <= history.at);
    (history.at > 0).then_some(covered * step)
}

/// Returns the last revision to show after paging back, if anything is earlier.
pub(super) fn earlier(history: &HistoryView) -> Option<i64> {
    let before = history.columns.first().filter(|_| history.has_earlier).map(|first| first - 1);
    history.columns.iter().nth_back(PAGE).copied().or(before)
}

/// Returns the columns that get a number: the handle's column, and as many others as fit with a gap between them.
fn numbered(columns: &[i64], handle: usize, step: usize) -> impl Iterator<Item = usize> {
    let digits = columns.last().map_or(1, |last| last.to_string().len());
    let every = (digits * DIGIT + GAP).div_ceil(step);
    (handle % every..columns.len()).step_by(every)
}

/// Draws the revision numbers over the columns, and the labelled handle of the line. `compacted` is the revision of the
/// last compaction.
pub(super) fn axis(
    cut: &Callback<Option<i64>>,
    history: &HistoryView,
    compacted: i64,
    step: usize,
) -> Html {
    let columns = &history.columns;
    let width = columns.len() * step;
    // Before anything was compacted or considered, the handle waits at the end.
    let at = if history.at > 0 { history.at } else { i64::MAX };
    let chosen = columns.partition_point(|revision| *revision <= at).saturating_sub(1);
    let number = |column: usize| {
        let class = if column == chosen { "chosen" } else { "" };
        let (x, revision) = (column * step + step / 2, columns[column]);
        format!("<text class=\"{class}\" x=\"{x}\" y=\"12\">{revision}</text>")
    };
    let numbers: String = numbered(columns, chosen, step).map(number).collect();
    let pull = {
        let (cut, columns) = (cut.clone(), columns.clone());
        Callback::from(move |event: InputEvent| {
            let input = event.target().map(JsCast::unchecked_into::<HtmlInputElement>);
            let column = input.and_then(|input| input.value().parse::<usize>().ok());
            cut.emit(column.and_then(|column| columns.get(column).copied()));
        })
    };
    html! {
        <>
            { within("p", "handle", words::handle(history.at, compacted)) }
            <div>
                <div class="axis">
                    { drawn(format!("<svg width=\"{width}\" height=\"{HEAD}\" aria-hidden=\"true\">{numbers}</svg>")) }
                    // The empty drawing gives the handle its range: between the centers of the first and last columns.
                    <div>
                        <svg
                            width={(width + COLUMN).saturating_sub(step).to_string()}
                            height="0"
                            aria-hidden="true"
                        />
                        <input
                            type="range"
                            min="0"
                            max={columns.len().saturating_sub(1).to_string()}
                            value={chosen.to_string()}
                            aria-label={words::CUT.spoken()}
                            aria-valuetext={words::revision(history.at)}
                            title={words::CUT.spoken()}
                            oninput={pull}
                        />
                    </div>
                </div>
            </div>
        </>
    }
}

#[cfg(test)]
mod tests {
    use sim_view::ChangeView;

    use super::*;

    fn change(revision: i64, is_tombstone: bool, fate: CompactionEffect) -> ChangeView {
        ChangeView { revision, sub: 0, created: 0, label: None, is_tombstone, fate }
    }

    /// Returns the shapes of a class.
    fn shapes<'a>(strip: &'a Strip, class: &str) -> Vec<&'a str> {
        let begins = format!("<path class=\"{class}\" d=\"");
        strip.0.split(&begins).skip(1).filter_map(|rest| rest.split('"').next()).collect()
    }

    #[test]
    fn a_row_has_a_bracket_for_each_generation_and_a_ring_around_what_stays() {
        let row = KeyHistory {
            changes: vec![
                change(3, false, CompactionEffect::Goes),
                change(5, true, CompactionEffect::Goes),
                change(8, false, CompactionEffect::Stays),
                change(9, false, CompactionEffect::Later),
            ],
            ..KeyHistory::default()
        };
        let history = HistoryView { at: 8, columns: vec![3, 5, 8, 9], ..HistoryView::default() };
        let strip = Strip::of(&history, &row, COLUMN);
        assert!(strip.0.starts_with("<svg width=\"56\""), "{}", strip.0);
        let brackets = shapes(&strip, "generation");
        assert_eq!(brackets, ["M3 21v3H25v-3M31 21v3H56"], "one ended, one is open");
        for class in ["ring", "put goes", "tombstone goes"] {
            assert_eq!(shapes(&strip, class).len(), 1, "{class}");
        }
        assert_eq!(shapes(&strip, "put").len(), 2);
        assert_eq!(shapes(&strip, "cut"), ["M42 0V28"], "after the third column");
    }

    #[test]
    fn revision_numbers_leave_a_gap_and_include_the_handle() {
        let shown = |first: i64, handle| {
            numbered(&(first..first + 8).collect::<Vec<_>>(), handle, COLUMN).collect::<Vec<_>>()
        };
        assert_eq!(shown(2, 7), [0, 1, 2, 3, 4, 5, 6, 7]);
        assert_eq!(shown(10, 7), [1, 3, 5, 7]);
        assert_eq!(shown(10, 4), [0, 2, 4, 6]);
        assert_eq!(shown(1000, 7), [1, 4, 7]);
    }

    #[test]
    fn paging_back_reaches_the_columns_that_a_narrow_panel_clips() {
        let back = |columns: std::ops::Range<i64>, has_earlier| {
            earlier(&HistoryView {
                columns: columns.collect(),
                has_earlier,
                ..HistoryView::default()
            })
        };
        assert_eq!([back(2..30, false), back(60..100, true)], [Some(17), Some(87)]);
        assert_eq!([back(2..14, false), back(7..14, true)], [None, Some(6)]);
    }

    #[test]
    fn without_a_compaction_there_is_no_line() {
        let history = HistoryView { columns: vec![2], ..HistoryView::default() };
        assert!(shapes(&Strip::of(&history, &KeyHistory::default(), COLUMN), "cut").is_empty());
    }
}

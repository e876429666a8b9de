//! Draws the places of one server as bars on the common axis. A label takes the longest form that fits.

use phrase::Text;
use sim_view::{Extents, Node, TermRun, WriteView};
use yew::prelude::*;

use crate::model::extents::{Axis, cells};
use crate::panels::text::ToHtml as _;
use crate::panels::tile::{ems, halves, hue, tint};
use crate::words::{compare as words, disk};

/// The font size in `compare.css`, in pixels.
const FONT: f64 = 13.0;
/// The space between two bars, and around a label.
const SPACE: f64 = 2.0;
const PADDING: f64 = 6.0;

/// The entries that a follower needs, and that its leader has compacted.
#[derive(Clone, Copy)]
pub(super) struct Gap {
    pub(super) follower: Node,
    pub(super) leader: Node,
    pub(super) first: u64,
    pub(super) last: u64,
}

pub(super) struct Lanes<'a> {
    pub(super) axis: Axis,
    /// The width of the axis in pixels.
    pub(super) width: f64,
    /// The entries that have a cell of their own.
    pub(super) entries: Vec<u64>,
    pub(super) writes: &'a [WriteView],
    pub(super) gap: Option<Gap>,
    pub(super) is_raft: bool,
    /// Whether a log has two lines of text.
    pub(super) is_roomy: bool,
}

/// Entries in a lane.
struct Bar {
    class: Classes,
    first: u64,
    last: u64,
    /// The forms of its label, and of a second line.
    lines: [Vec<String>; 2],
}

impl Bar {
    fn of(class: &'static str, (first, last): (u64, u64), forms: Vec<String>) -> Bar {
        Bar { class: class.into(), first, last, lines: [forms, Vec::new()] }
    }
}

impl Lanes<'_> {
    /// Numbers the last entry before each edge, from the right. The ends of a gap come first.
    pub(super) fn ruler(&self) -> Html {
        let ends = self.gap.iter().flat_map(|gap| {
            let (needs, starts) =
                (words::needs(gap.follower, gap.first), words::starts(gap.leader, gap.last + 1));
            let (before, after) = (width_of(&needs), width_of(&starts));
            let start = (self.axis.after(gap.first - 1) - before / 2.0)
                .min(self.width - before - after)
                .max(0.0);
            let next = (self.axis.after(gap.last) - after / 2.0)
                .max(start + before)
                .min(self.width - after);
            [("gap", start, needs), ("gap", next, starts)]
        });
        let numbers = self.axis.0.iter().rev().filter(|(_, x)| *x > 0.0).map(|(entry, x)| {
            let number = disk::number(*entry, self.is_raft);
            ("", x - width_of(&number) + PADDING - SPACE, number)
        });
        let mut taken: Vec<(f64, f64)> = Vec::new();
        let label = |(class, x, text): (&'static str, f64, String)| {
            let end = x + width_of(&text) - PADDING;
            let is_free = taken
                .iter()
                .all(|(from, to)| end + PADDING <= *from + 0.1 || *to + PADDING <= x + 0.1);
            (is_free && x >= 0.0).then(|| {
                taken.push((x, end));
                let (x, anchor) = if class.is_empty() { (end, "end") } else { (x, "start") };
                html! { <text {class} x={px(x)} y="50%" text-anchor={anchor}>{ text }</text> }
            })
        };
        html! { <svg aria-hidden="true">{ for ends.chain(numbers).filter_map(label) }</svg> }
    }

    /// Draws the names and the lanes of a server's places.
    pub(super) fn draw(&self, node: Node, own: &Extents) -> Html {
        let is_raft = self.is_raft;
        let files = own
            .files
            .iter()
            .map(|it| Bar::of("file", (it.first, it.last), words::file(it, is_raft)));
        let snapshot = own
            .snapshot
            .as_ref()
            .map(|(name, last)| (*last, words::snapshot(name, *last, is_raft)));
        let state = own.state.map(|last| (last, words::state(last, is_raft)));
        let [log, in_files, saved, applied] = words::lanes(own, is_raft);
        html! {
            <>
                { self.bars(log, "log", &self.log(node, own)) }
                { self.bars(in_files, "files", &files.collect::<Vec<_>>()) }
                { self.reach(saved, "snapshot", snapshot) }
                { self.reach(applied, "state", state) }
            </>
        }
    }

    fn log(&self, node: Node, own: &Extents) -> Vec<Bar> {
        let gap = self.gap.filter(|gap| gap.leader == node);
        let compacted = gap.map_or(own.compacted, |gap| gap.first - 1);
        let forms = words::compacted(compacted, own, self.is_raft);
        let mut bars = vec![Bar::of("compacted", (1, compacted), forms)];
        bars.extend(gap.map(|it| {
            Bar::of("compacted needed", (it.first, it.last), words::gone(it.first, it.last))
        }));
        bars.extend(cells(own, &self.entries).into_iter().map(|cell| self.cell(own, cell)));
        bars.extend(own.lack.map(|lack| {
            let class = if lack.needs_snapshot == Some(true) { "lack needed" } else { "lack" };
            Bar::of(class, (own.last() + 1, lack.last), words::lack(lack))
        }));
        bars.retain(|bar| bar.first <= bar.last && self.axis.span(bar.first, bar.last).1 > 0.0);
        bars
    }

    fn cell(
        &self,
        own: &Extents,
        cell @ TermRun { first, last, terms: (_, term) }: TermRun,
    ) -> Bar {
        let is_it = |(index, own): (u64, u64)| {
            index == first && first == last && (own == term || !self.is_raft)
        };
        let write = self.writes.iter().find(|write| write.entry.is_some_and(is_it));
        let is_conflict = own.conflict.is_some_and(|start| start <= first);
        let written = write.map(|write| halves(&write.label)).map(|[key, value]| {
            // The short form is a value without its `=`, or else the verb.
            let short = value.strip_prefix('=').unwrap_or(&key).to_owned();
            [key + &value, short]
        });
        let mut forms: Vec<String> = written.into_iter().flatten().collect();
        forms.extend(words::entries(first, last, self.is_raft));
        let terms = words::terms(cell, self.is_raft);
        let lines = if self.is_roomy {
            [forms, terms]
        } else {
            let both = forms.iter().map(|form| format!("{form} · {}", terms[0]));
            let rest = is_conflict.then(|| terms[0].clone()).into_iter().chain(forms.clone());
            [both.chain(rest).collect(), Vec::new()]
        };
        let class = classes!(
            "entries",
            tint(term),
            write.map(|write| hue(write.color)),
            (last > own.synced).then_some("unsynced"),
            is_conflict.then_some("conflict")
        );
        Bar { class, first, last, lines }
    }

    fn bars(&self, name: Text, class: &'static str, bars: &[Bar]) -> Html {
        let draw = |Bar { class, first, last, lines }: &Bar| {
            let (x, width) = self.axis.span(*first, *last);
            let [upper, lower] = lines.each_ref().map(|forms| fitting(forms, width - SPACE));
            let line = |text: &str, y: &'static str| {
                html! { <text x={px(x + (width - SPACE) / 2.0)} {y}>{ text.to_owned() }</text> }
            };
            html! {
                <g
                    class={class.clone()}
                    data-first={first.to_string()}
                    data-last={last.to_string()}
                >
                    <rect x={px(x)} width={px((width - SPACE).max(1.0))} height="100%" />
                    { upper.map(|text| line(text, if lower.is_some() { "32%" } else { "50%" })) }
                    { lower.map(|text| line(text, if upper.is_some() { "72%" } else { "50%" })) }
                </g>
            }
        };
        let spoken =
            bars.iter().flat_map(|bar| &bar.lines).filter_map(|forms| forms.first().cloned());
        self.lane(name, class, &spoken.collect::<Vec<_>>(), bars.iter().map(draw).collect())
    }

    /// Draws a place that has everything up to an entry. Its label is on the side that has more room.
    fn reach(&self, name: Text, class: &'static str, found: Option<(u64, Vec<String>)>) -> Html {
        let Some((last, forms)) = found else {
            return self.lane(name, class, &[], Html::default());
        };
        let end = (self.axis.after(last) - SPACE).max(SPACE);
        let label = fitting(&forms, end.max(self.width - end) - PADDING).unwrap_or_default();
        let (x, anchor, line) = if width_of(label) + PADDING <= end {
            (end - SPACE - PADDING, "end", end - PADDING - width_of(label))
        } else {
            (end + PADDING, "start", end)
        };
        let inside = html! {
            <g class="reach" data-last={last.to_string()}>
                <line x2={px(line)} y1="50%" y2="50%" />
                <rect x={px(end - 3.0)} y="10%" width="3" height="80%" />
                <text x={px(x)} y="50%" text-anchor={anchor}>{ label.to_owned() }</text>
            </g>
        };
        self.lane(name, class, &forms[..1], inside)
    }

    fn lane(&self, name: Text, class: &'static str, spoken: &[String], inside: Html) -> Html {
        // In the other lanes, the guides would cross the labels.
        let band =
            self.gap.filter(|_| class == "log").map(|gap| self.axis.span(gap.first, gap.last));
        let label = if spoken.is_empty() { words::NONE.to_string() } else { spoken.join(", ") };
        html! {
            <>
                <span {class}>{ name.html() }</span>
                <svg {class} role="img" aria-label={label}>
                    if let Some((x, width)) = band {
                        <rect class="band" x={px(x)} width={px((width - SPACE).max(0.0))} />
                        <rect class="guide" x={px(x - 1.5)} />
                        <rect class="guide" x={px(x + width - 1.5)} />
                    }
                    if spoken.is_empty() {
                        <text class="none" y="50%">{ words::NONE.html() }</text>
                    }
                    { inside }
                </svg>
            </>
        }
    }
}

/// Estimates the width of a label with its padding.
fn width_of(text: &str) -> f64 {
    ems(text) * FONT + PADDING
}

fn fitting(forms: &[String], width: f64) -> Option<&str> {
    forms.iter().map(String::as_str).find(|form| width_of(form) <= width)
}

fn px(length: f64) -> String {
    format!("{length:.1}")
}

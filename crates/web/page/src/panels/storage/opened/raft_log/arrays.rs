//! Draws `ents` before and after a call, on one axis of log indexes, with what the call does to each column.

use std::ops::RangeInclusive;

use sim_view::{EntryState, Ents, MemoryLog, Palette, RaftView, Slot, StorageMethod};
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::page::PageEvent;
use crate::model::raft_columns::{columns, subject};
use crate::model::sentence::Reference;
use crate::panels::entry_marks::style;
use crate::panels::storage::Setting;
use crate::panels::storage::canvas::Canvas;
use crate::panels::storage::log::progress;
use crate::panels::tabs::go_along;
use crate::panels::text::{ToHtml as _, with_code, within};
use crate::panels::tile::contents;
use crate::words::raft_log::{self as text, Fate};
use crate::words::{self, inside};

/// The least width of a column in pixels, in the workbench and in a story.
const COLUMN_WIDTH: [f64; 2] = [72.0, 100.0];

type Column = RangeInclusive<u64>;

pub(super) struct Arrays<'a> {
    actions: &'a Actions,
    log: &'a MemoryLog,
    raft: &'a RaftView,
    palette: &'a Palette,
    selected: Option<u64>,
    columns: Vec<Column>,
}

impl<'a> Arrays<'a> {
    pub(super) fn new(
        canvas: &Canvas<'a>,
        actions: &'a Actions,
        (log, raft): (&'a MemoryLog, &'a RaftView),
        selected: Option<u64>,
        width: f64,
    ) -> Arrays<'a> {
        let least = COLUMN_WIDTH[usize::from(canvas.props.setting == Setting::Guided)];
        let room = (1..=12).take_while(|count| f64::from(*count) * least <= width).count();
        let palette = &canvas.props.palette;
        Arrays { actions, log, raft, palette, selected, columns: columns(raft, selected, room) }
    }

    pub(super) fn draw(&self) -> Html {
        let (raft, after) = (self.raft, &self.raft.ents);
        let now = html! {
            <div class="after">
                <ol class="slots" onkeydown={|event: KeyboardEvent| go_along(&event)}>
                    { self.row(after, true) }
                </ol>
                <div class="slots">{ self.markers() }</div>
            </div>
        };
        let Some((_, before)) = &raft.change else {
            return html! { <>{ title(&text::NOW.to_string(), after) }{ now }</> };
        };
        html! {
            <>
                { title(&text::before(raft), before) }
                <ol class="before slots">{ self.row(before, false) }</ol>
                <div class="slots fates">{ self.fates(before) }</div>
                { title(&text::AFTER.to_string(), after) }
                { now }
            </>
        }
    }

    /// Says what the call does to the entries of a column.
    fn fate(&self, before: &Ents, column: &Column) -> Option<Fate> {
        let (index, after) = (*column.start(), &self.raft.ents);
        let (was_there, is_there) =
            (before.position(index).is_some(), after.position(index).is_some());
        Some(match self.raft.change.as_ref()?.0 {
            _ if !was_there && !is_there => Fate::Missing,
            StorageMethod::Append(first) if index < first => Fate::Stays,
            StorageMethod::Append(_) if was_there && is_there => Fate::Replaced,
            StorageMethod::Append(_) if is_there => Fate::Added,
            StorageMethod::Compact if index == after.sentinel.0 => Fate::Sentinel,
            StorageMethod::Compact if is_there => Fate::Copied,
            StorageMethod::ApplySnapshot if is_there => Fate::FromSnapshot,
            StorageMethod::CreateSnapshot(_) if index <= subject(self.raft) => Fate::Snapshot,
            StorageMethod::CreateSnapshot(_) => Fate::Stays,
            StorageMethod::Append(_) | StorageMethod::Compact | StorageMethod::ApplySnapshot => {
                Fate::Dropped
            }
        })
    }

    /// Draws one caption for each run of columns with the same fate.
    fn fates(&self, before: &Ents) -> Html {
        let fates: Vec<Fate> =
            self.columns.iter().filter_map(|column| self.fate(before, column)).collect();
        let run = |run: &[Fate]| {
            html! {
                <p class={class(run[0])} data-span={run.len().to_string()}>
                    { within("span", "", text::fate(run[0])) }
                </p>
            }
        };
        fates.chunk_by(PartialEq::eq).map(run).collect()
    }

    fn row(&self, ents: &Ents, is_now: bool) -> Html {
        let slot = |column: &Column| {
            let (first, last) = (*column.start(), *column.end());
            let Some((from, to)) = ents.position(first).zip(ents.position(last)) else {
                return html! { <li data-index={first.to_string()} /> };
            };
            let position = if from == to { format!("[{from}]") } else { format!("[{from}…]") };
            let class =
                (self.raft.change.is_some() && first == subject(self.raft)).then_some("subject");
            html! {
                <li {class} data-index={(first == last).then(|| first.to_string())}>
                    <span class="position">{ position }</span>
                    { self.cell(ents, column, is_now) }
                </li>
            }
        };
        self.columns.iter().map(slot).collect()
    }

    fn cell(&self, ents: &Ents, column: &Column, is_now: bool) -> Html {
        let (first, last) = (*column.start(), *column.end());
        let fate = self.raft.change.as_ref().and_then(|(_, before)| self.fate(before, column));
        let is_overwritten = matches!(self.raft.change, Some((StorageMethod::Append(_), _)));
        let look = match (fate, is_now) {
            (_, true) if first >= self.raft.unstable.offset => Some("lost"),
            (Some(Fate::Dropped | Fate::Replaced), false) if is_overwritten => Some("lost"),
            (Some(Fate::Dropped | Fate::FromSnapshot), false) => Some("ghost"),
            (Some(Fate::Sentinel | Fate::FromSnapshot | Fate::Added | Fate::Replaced), true) => {
                Some("new")
            }
            _ => None,
        };
        let (color, inside) = match ents.entry(first).filter(|_| first == last) {
            Some(slot) => entry(slot, self.palette),
            None if first == ents.sentinel.0 => {
                ("sentinel", lines(first, inside::SENTINEL.html(), ents.sentinel.1))
            }
            None if first == last => ("run", html! { <b class="index">{ first }</b> }),
            None => ("run dense", html! { <i>{ format!("{first}–\u{200b}{last}") }</i> }),
        };
        let class = classes!("entry", "tile", color, look);
        if is_now {
            self.button(class, column, inside)
        } else {
            html! { <p {class}>{ inside }</p> }
        }
    }

    /// Draws a cell that selects its entry. A run selects its middle, which unfolds it there.
    fn button(&self, class: Classes, column: &Column, inside: Html) -> Html {
        let (index, ents) = (column.start().midpoint(*column.end()), &self.raft.ents);
        let is_entry = column.start() == column.end() && index > ents.sentinel.0;
        let is_selected = self.selected == Some(index);
        let stop = self.selected.filter(|at| ents.entry(*at).is_some()).unwrap_or(ents.last_index);
        let class = classes!(class, is_selected.then_some("pointed"));
        html! {
            <button
                {class}
                data-state={is_entry.then(|| style(self.state(index)))}
                data-name={Reference::Entry(index).id()}
                title={(index == ents.sentinel.0).then(|| words::SENTINEL.spoken())}
                aria-pressed={(column.start() == column.end()).then(|| is_selected.to_string())}
                tabindex={if index == stop { "0" } else { "-1" }}
                onclick={self.actions.dispatching(move |_| PageEvent::PickEntry(index))}
            >
                { inside }
            </button>
        }
    }

    fn state(&self, index: u64) -> EntryState {
        match Some(index).filter(|index| *index < self.raft.unstable.offset) {
            None => EntryState::Appended,
            index if index <= self.log.applied => EntryState::Applied,
            index if index <= self.log.committed => EntryState::Committed,
            _ => EntryState::Appended,
        }
    }

    /// Marks the last applied entry and the commit index, if a column ends there. From the offset of `unstable` on,
    /// those indexes mean its entries, and not the old ones in `ents`.
    fn markers(&self) -> Html {
        let (mut start, offset) = (0, self.raft.unstable.offset);
        let marker = |(index, text): (u64, String)| {
            let end = self.columns.iter().position(|column| *column.end() == index)? + 1;
            let span = end - std::mem::replace(&mut start, end);
            Some(html! { <p class="marker" data-span={span.to_string()}>{ text }</p> })
        };
        let reached = progress(self.log, &|index| index.to_string());
        let drawn: Html =
            reached.into_iter().filter(|(at, _)| *at < offset).filter_map(marker).collect();
        let stale = offset..=self.raft.ents.last_index;
        let stale = self.columns.iter().filter(|column| stale.contains(column.start())).count();
        let rest = self.columns.len().saturating_sub(start + stale);
        html! {
            <>
                { drawn }
                if rest > 0 {
                    <p data-span={rest.to_string()} />
                }
                if stale > 0 {
                    <p class="stale" data-span={stale.to_string()}>{ text::STALE.html() }</p>
                }
            </>
        }
    }
}

fn title(name: &str, ents: &Ents) -> Html {
    html! {
        <p class="array-name">
            <b>{ with_code(name) }</b>
            <span>{ text::extent(ents) }</span>
        </p>
    }
}

/// Returns the color and the text of an entry's cell.
pub(super) fn entry(slot: &Slot, palette: &Palette) -> (&'static str, Html) {
    let (color, content) = contents(&slot.content, palette);
    (color, lines(slot.index, content, slot.term))
}

fn lines(index: u64, content: Html, term: u64) -> Html {
    html! {
        <>
            <b class="index">{ index }</b>
            <span class="content">{ content }</span>
            <i>{ text::term(term) }</i>
        </>
    }
}

fn class(fate: Fate) -> &'static str {
    match fate {
        Fate::Stays | Fate::Missing => "stays",
        Fate::Copied => "descends",
        Fate::Dropped => "drops",
        Fate::Replaced | Fate::Added | Fate::Sentinel | Fate::FromSnapshot | Fate::Snapshot => {
            "descends new"
        }
    }
}

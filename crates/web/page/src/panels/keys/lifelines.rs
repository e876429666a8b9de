//! Draws each key as a line through the revisions, with its generations as bands, the line of a compaction, and a
//! cursor for each watch.
//!
//! A range input over the revision numbers moves that line, so it works with a pointer, the keyboard and screen
//! readers.

use sim_view::{
    ChangeView, CompactionEffect, KeyIndexView, Label, Lifeline, PagePick, Palette, WatchCursor,
};
use web_sys::HtmlInputElement;
use yew::prelude::*;

use crate::model::inspected::{Detail, Panel};
use crate::model::lifelines::{Axis, Slot, Span};
use crate::panels::text::{ToHtml as _, slotted};
use crate::panels::tile::{hue, name_of, short_key, short_value};
use crate::words::inside::{self, Unit};
use crate::words::{self, key_index as text};

/// What the user can do in the picture.
pub(crate) struct Controls {
    /// The selected revision.
    pub(crate) selected: Option<PagePick>,
    /// Selects a revision of a key.
    pub(crate) select: Callback<Detail>,
    /// Previews a compaction at a revision, or returns to the newest revisions without a preview.
    pub(crate) cut: Callback<Option<i64>>,
    /// Shows the revisions up to this one.
    pub(crate) until: Callback<Option<i64>>,
}

pub(crate) fn draw(
    index: &KeyIndexView,
    axis: &Axis,
    controls: &Controls,
    palette: &Palette,
) -> Html {
    let rows =
        index.rows.iter().map(|row| Key { controls, palette, row, axis, at: index.at }.draw());
    let covered = axis.covered(index.at) + usize::from(axis.has_older);
    // The column of the older revisions can have some on each side of the line.
    let has_line = index.at > 0 && (!axis.has_older || covered > 1);
    html! {
        <>
            <div class="lifelines">
                <div class="lifeline caption-row">
                    <i />
                    { caption(index, covered, axis.columns) }
                </div>
                <div class="lifeline numbers">
                    <span>{ text::REVISION.html() }</span>
                    { numbers(index, axis, &controls.cut) }
                </div>
                // Yew matches children from the end. If their number changed, a new input would end a drag.
                <>
                    { for rows }
                    { for index.watches.iter().map(|watch| cursor(watch, index, axis)) }
                    if has_line {
                        <div class="lifeline compaction-line">
                            <i />
                            { split(covered, axis.columns, Default::default()) }
                        </div>
                    }
                </>
            </div>
            { legend(index, axis, palette) }
        </>
    }
}

/// Draws the buttons that page to earlier revisions and back to the newest, unless all revisions have a column.
pub(crate) fn paging(axis: &Axis, is_at_rest: bool, controls: &Controls) -> Html {
    let earlier = match axis.revisions.first() {
        Some(first) if axis.has_older => Some(first - 1),
        _ if is_at_rest => return Html::default(),
        _ => None,
    };
    html! {
        <>
            <button
                class="plain"
                disabled={earlier.is_none()}
                title={words::EARLIER.spoken()}
                aria-label={words::EARLIER.spoken()}
                onclick={controls.until.reform(move |_| earlier)}
            >
                { "◀" }
            </button>
            <button
                class="plain"
                title={words::LATEST.spoken()}
                aria-label={words::LATEST.spoken()}
                onclick={controls.cut.reform(|_| None)}
            >
                { "▶|" }
            </button>
        </>
    }
}

/// Explains a previewed compaction by the key that loses the most.
pub(crate) fn preview(index: &KeyIndexView) -> Option<Html> {
    if index.at <= index.compacted {
        return None;
    }
    let row = index.rows.iter().max_by_key(|row| row.history.goes)?;
    let key = html! { <code>{ &row.key }</code> };
    Some(
        html! { <p class="explanation">{ slotted(&words::fate(&row.history, index.at), key) }</p> },
    )
}

/// Draws something on each side of the line.
fn split(covered: usize, columns: usize, [left, right]: [Html; 2]) -> Html {
    html! {
        <div class="columns">
            if covered > 0 {
                <p class="covered" data-span={covered.to_string()}>{ left }</p>
            }
            if covered < columns {
                <p data-span={(columns - covered).to_string()}>{ right }</p>
            }
        </div>
    }
}

/// Draws a watch before the first revision that it has not been sent.
fn cursor(watch: &WatchCursor, index: &KeyIndexView, axis: &Axis) -> Html {
    let sent = axis.covered(watch.next - 1) + usize::from(axis.has_older);
    let mut sides = [Html::default(), Html::default()];
    let text = html! {
        <span>
            <code>{ &watch.command }</code>
            { " " }
            { text::watch(watch, index.at) }
        </span>
    };
    sides[usize::from(sent * 2 < axis.columns)] = text;
    html! {
        <div class={classes!("lifeline", "watch", (watch.next < index.at).then_some("broken"))}>
            <i />
            { split(sent, axis.columns, sides) }
        </div>
    }
}

/// Labels the line on the side that has more room.
fn caption(index: &KeyIndexView, covered: usize, columns: usize) -> Html {
    if index.at == 0 {
        return html! { <p class="explanation">{ words::CUT.html() }</p> };
    }
    let mut sides = [Html::default(), Html::default()];
    sides[usize::from(covered * 2 < columns)] = html! { <b>{ text::line(index) }</b> };
    split(covered, columns, sides)
}

fn numbers(index: &KeyIndexView, axis: &Axis, cut: &Callback<Option<i64>>) -> Html {
    let revisions = axis.revisions.clone();
    let count = revisions.len();
    let covered = axis.covered(index.at);
    let oninput = cut.reform(move |event: InputEvent| {
        let covered = event.target_unchecked_into::<HtmlInputElement>().value().parse::<usize>();
        revisions.get(covered.ok()?.checked_sub(1)?).copied()
    });
    let number = |revision: &i64| {
        html! { <code class={(*revision == index.at).then_some("at")}>{ revision }</code> }
    };
    let empty = axis.columns - count - usize::from(axis.has_older);
    html! {
        <div class="columns">
            if axis.has_older {
                <code>{ "…" }</code>
            }
            <div
                class="columns"
                data-span={count.to_string()}
            >
                { for axis.revisions.iter().map(number) }
                <input
                    type="range"
                    min="0"
                    max={count.to_string()}
                    value={covered.to_string()}
                    {oninput}
                    aria-label={words::CUT.spoken()}
                    aria-valuetext={words::revision(index.at)}
                />
            </div>
            if empty > 0 {
                <i data-span={empty.to_string()} />
            }
        </div>
    }
}

fn legend(index: &KeyIndexView, axis: &Axis, palette: &Palette) -> Html {
    let entry = |class: &str, text: String| {
        html! {
            <span>
                <i class={format!("tile {class}")} />
                { text }
            </span>
        }
    };
    let changes = || index.rows.iter().flat_map(|row| &row.history.changes);
    let has_tombstone =
        changes().any(|it| it.is_tombstone && axis.revisions.contains(&it.revision));
    let is_kept = changes().any(|it| it.is_tombstone && it.fate == CompactionEffect::Stays);
    let tombstone = if is_kept { text::KEPT_TOMBSTONE } else { text::TOMBSTONE };
    let [goes, stays] = text::legend(index);
    let kept =
        changes().filter(|it| !is_gone(it) && !it.is_tombstone).find_map(|it| it.label.as_ref());
    html! {
        <p class="legend">
            if changes().any(is_gone) {
                { entry("compacted", goes) }
            }
            if index.at > 0 {
                { kept.map(|kept| entry(hue(palette.of(kept)), stays)) }
            }
            if has_tombstone {
                { entry("tombstone", tombstone.to_string()) }
            }
        </p>
    }
}

fn is_gone(change: &ChangeView) -> bool {
    matches!(change.fate, CompactionEffect::Goes | CompactionEffect::Deleted)
}

struct Key<'a> {
    controls: &'a Controls,
    palette: &'a Palette,
    row: &'a Lifeline,
    axis: &'a Axis,
    /// The revision of the line.
    at: i64,
}

impl Key<'_> {
    fn draw(&self) -> Html {
        let Lifeline { key, position, lease, .. } = self.row;
        html! {
            <div
                class={classes!("lifeline", "key-row", position.is_none().then_some("removed"))}
                role="group"
                aria-label={key.clone()}
            >
                <p title={key.clone()}>
                    <code>{ short_key(key) }</code>
                    if position.is_none() {
                        <span>{ text::REMOVED.html() }</span>
                    }
                    if self.row.history.changes.is_empty() {
                        <span>{ text::LATER.html() }</span>
                    }
                    if *lease != 0 {
                        <span>{ words::lease(*lease) }</span>
                    }
                </p>
                <div class="columns">
                    { for self.axis.spans(self.row).iter().map(|span| self.span(span)) }
                </div>
            </div>
        }
    }

    fn span(&self, Span { generation, slots }: &Span<'_>) -> Html {
        let is_over = matches!(slots.last(), Some(Slot::Change(change)) if change.is_tombstone);
        let class = match generation {
            None => "absent",
            Some(_) if is_over => "generation",
            Some(_) => "generation alive",
        };
        let slot = |slot: &Slot<'_>| match *slot {
            Slot::Empty => html! { <i /> },
            Slot::Older(count) => self.older(count),
            Slot::Change(change) => self.change(change, None),
        };
        html! {
            <div {class} data-span={slots.len().to_string()}>
                <span>{ generation.map(text::generation) }</span>
                <div class="columns">{ for slots.iter().map(slot) }</div>
            </div>
        }
    }

    fn older(&self, count: u64) -> Html {
        let is_hidden = |revision: &i64| Some(revision) < self.axis.revisions.first();
        let newest = self.row.history.changes.iter().rfind(|change| is_hidden(&change.revision));
        // Without a column of its own, the key's current revision is among these.
        let is_current = newest.is_some() && self.row.history.changes.last() == newest;
        let counted = match newest {
            Some(only) if is_current && count == 1 => {
                return self.change(only, Some(inside::revision(only.revision.cast_unsigned())));
            }
            _ if is_current => inside::counted(Unit::Revisions, count),
            _ => inside::older(count),
        };
        html! {
            <p class={classes!("tile", "run", newest.is_some_and(is_gone).then_some("compacted"))}>
                <i>{ counted }</i>
                if let Some(stays) = self.row.history.stays.filter(is_hidden) {
                    <small>{ text::keeps(stays) }</small>
                }
            </p>
        }
    }

    /// `name` is for a revision whose column has no number.
    fn change(&self, change: &ChangeView, name: Option<String>) -> Html {
        let revision = change.revision;
        let label = if change.is_tombstone { None } else { change.label.as_ref() };
        let look = if is_gone(change) {
            Some("compacted")
        } else {
            label.map(|it| hue(self.palette.of(it)))
        };
        let value = match label {
            Some(Label::Put { value, .. }) => short_value(value),
            Some(Label::Other(command)) => command.clone(),
            None if change.is_tombstone => text::DELETE.to_string(),
            None => "?".to_owned(),
        };
        let title = label.map_or_else(
            || words::revision(revision),
            |it| format!("{}: {it}", words::revision(revision)),
        );
        let key = self.row.position.map(|position| (position, Some(self.row.key.clone())));
        let page = Some(PagePick::Revision(revision.cast_unsigned(), change.sub));
        let detail = Detail { key, page, ..Detail::of(Panel::Keys) };
        html! {
            <button
                class={classes!("tile", look, change.is_tombstone.then_some("tombstone"))}
                {title}
                data-revision={revision.to_string()}
                data-name={label.and_then(name_of)}
                aria-pressed={(self.controls.selected == page).to_string()}
                onclick={self.controls.select.reform(move |_| detail.clone())}
            >
                <code>{ value }</code>
                if let Some(name) = name {
                    <i>{ name }</i>
                }
                if change.fate == CompactionEffect::Stays {
                    <small>{ text::kept(revision, self.at) }</small>
                }
            </button>
        }
    }
}

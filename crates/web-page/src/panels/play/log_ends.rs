//! The last entries of each server's log, below the cluster view. An index is in the same column in every row.

use sim_view::{Content, LogView, NodeView};
use yew::prelude::*;

use crate::model::page::LOG_ENDS_MAX;
use crate::model::view_model::{Part, ViewModel};
use crate::panels::tile::{color_of, halves, hue};
use crate::words::{self, play};

const COLUMNS: u64 = 5;
/// What fits into a column.
const CHARACTERS: usize = 11;

pub(crate) fn log_ends(scene: &ViewModel) -> Html {
    if !(2..=LOG_ENDS_MAX).contains(&scene.logs.len()) {
        return Html::default();
    }
    let newest = scene.logs.iter().map(|log| log.last().0).max().unwrap_or(0);
    let first = newest.saturating_sub(COLUMNS) + 1;
    let row = |(node, log): (&NodeView, &LogView)| {
        let (last, part) = (log.last().0, Part::of(node));
        html! {
            <div class={classes!((!part.is_up()).then_some("gone"))} role="group" aria-label={words::log_outline(log)}>
                <b>{ &node.name }</b>
                if last < first { <span>{ play::log_ends_at(last) }</span> }
                { for (first..=last).map(|index| tile(scene, log, index)) }
            </div>
        }
    };
    let members = scene
        .nodes
        .iter()
        .zip(scene.logs.iter())
        .filter(|(one, _)| !scene.annotations.removed.contains(&one.node));
    html! { <div class="log-ends">{ for members.map(row) }</div> }
}

fn tile(scene: &ViewModel, log: &LogView, index: u64) -> Html {
    let (color, content) = match log.content(index) {
        Some(Content::Command(label)) => {
            let text = words::shortened(&halves(label).concat(), CHARACTERS);
            (
                color_of(label, &scene.writes),
                html! { <code title={label.to_string()}>{ text }</code> },
            )
        }
        Some(Content::Empty) => (None, words::EMPTY_ENTRY[1].into()),
        None if index <= log.sentinel.0 => (None, words::IN_SNAPSHOT.into()),
        Some(Content::Internal) | None => (None, "…".into()),
    };
    let class =
        classes!("tile", color.map_or("run", hue), (index > log.stable).then_some("unsynced"));
    html! { <p {class}><i>{ index }{ (index <= log.committed).then_some(" ✓") }</i>{ content }</p> }
}

//! The last entries of each server's log, below the cluster view. An index or zxid is in the same column in every row.

use ordered::Set;
use sim_view::{LogView, NodeView};
use yew::prelude::*;

use crate::model::engine::Consensus;
use crate::model::page::LOG_ENDS_MAX;
use crate::model::view_model::{Part, ViewModel};
use crate::panels::tile::contents;
use crate::words::{self, inside, play};

const COLUMNS: usize = 5;

pub(crate) fn log_ends(scene: &ViewModel, consensus: Consensus) -> Html {
    if !(2..=LOG_ENDS_MAX).contains(&scene.logs.len()) {
        return Html::default();
    }
    let is_raft = consensus == Consensus::Raft;
    let name = |position: u64| if is_raft { position.to_string() } else { inside::zxid(position) };
    let columns = newest(&scene.logs);
    let row = |(node, log): (&NodeView, &LogView)| {
        // A ZooKeeper server can have a snapshot and no log file.
        let last = if is_raft || !log.contents.is_empty() { log.last().0 } else { 0 };
        html! {
            <div class={classes!((!Part::of(node).is_up()).then_some("gone"))} role="group" aria-label={play::log_of(node.node)}>
                <b>{ &node.name }</b>
                if columns.first().is_none_or(|first| last < *first) {
                    <span>{ play::log_ends_at((last > 0).then(|| name(last))) }</span>
                } else {
                    { for columns.iter().map(|position| tile(log, *position, &name(*position))) }
                }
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

/// Returns the highest positions that any log has, in ascending order.
fn newest(logs: &[LogView]) -> Vec<u64> {
    let all: Set<u64> =
        logs.iter().flat_map(|log| &log.contents).map(|(position, _)| *position).collect();
    all.iter().copied().skip(all.len().saturating_sub(COLUMNS)).collect()
}

fn tile(log: &LogView, position: u64, name: &str) -> Html {
    let Some((color, content)) = log.content(position).map(contents) else {
        return html! { <p>if position <= log.sentinel.0 { { words::IN_SNAPSHOT } }</p> };
    };
    let class = classes!("tile", color, (position > log.stable).then_some("unsynced"));
    html! { <p {class}><i>{ name }{ (position <= log.committed).then_some(" ✓") }</i>{ content }</p> }
}

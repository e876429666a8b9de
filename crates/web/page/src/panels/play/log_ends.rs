//! The last entries of each server's log, below the cluster view. An index or zxid is in the same column in every row.

use std::rc::Rc;

use ordered::Set;
use sim_view::{Content, LogView, Node};
use yew::prelude::*;

use crate::actions::use_engine;
use crate::model::engine::Consensus;
use crate::model::page::LOG_ENDS_MAX;
use crate::model::view_model::{Part, ViewModel};
use crate::panels::tile::contents;
use crate::words::{self, inside, play};

const COLUMNS: usize = 5;

#[derive(Properties, PartialEq)]
struct Props {
    logs: Rc<Vec<LogView>>,
    /// Each member, and whether it is up.
    members: Vec<(Node, bool)>,
}

/// Returns `None` for a single server and for a large cluster.
pub(crate) fn log_ends(scene: &ViewModel) -> Option<Html> {
    let members = scene.nodes.iter().filter(|one| !scene.annotations.removed.contains(&one.node));
    let members: Vec<_> = members.map(|one| (one.node, Part::of(one).is_up())).collect();
    (2..=LOG_ENDS_MAX)
        .contains(&scene.logs.len())
        .then(|| html! { <LogEnds logs={scene.logs.clone()} {members} /> })
}

#[component]
fn LogEnds(Props { logs, members }: &Props) -> Html {
    let is_raft = use_engine().facts.consensus == Consensus::Raft;
    let name = |position: u64| if is_raft { position.to_string() } else { inside::zxid(position) };
    let columns = newest(logs);
    let row = |&(node, is_up): &(Node, bool)| {
        let log = &logs[node.index()];
        // A ZooKeeper server can have a snapshot and no log file.
        let last = if is_raft || !log.contents.is_empty() { log.last().0 } else { 0 };
        html! {
            <div class={classes!((!is_up).then_some("gone"))} role="group" aria-label={play::log_of(node)}>
                <b>{ node.to_string() }</b>
                if columns.first().is_none_or(|first| last < *first) {
                    <span>{ play::log_ends_at((last > 0).then(|| name(last))) }</span>
                } else {
                    { for columns.iter().map(|position| tile(log, *position, &name(*position))) }
                }
            </div>
        }
    };
    html! { <div class="log-ends">{ for members.iter().map(row) }</div> }
}

/// Returns the highest positions that any log has, in ascending order, without the cluster's setup before them.
fn newest(logs: &[LogView]) -> Vec<u64> {
    let all: Set<u64> =
        logs.iter().flat_map(|log| &log.contents).map(|(position, _)| *position).collect();
    let is_setup = |position: &u64| {
        logs.iter().filter_map(|log| log.content(*position)).all(|it| *it == Content::Internal)
    };
    all.iter().copied().skip(all.len().saturating_sub(COLUMNS)).skip_while(is_setup).collect()
}

fn tile(log: &LogView, position: u64, name: &str) -> Html {
    let Some((color, content)) = log.content(position).map(contents) else {
        return html! { <p>if position <= log.sentinel.0 { { words::IN_SNAPSHOT } }</p> };
    };
    let class = classes!(
        "tile",
        color,
        (position > log.stable || log.holes.contains(&position)).then_some("unsynced")
    );
    html! { <p {class}><i>{ name }{ (position <= log.committed).then_some(" ✓") }</i>{ content }</p> }
}

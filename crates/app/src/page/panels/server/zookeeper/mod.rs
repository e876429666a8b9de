//! What only servers of ZooKeeper show: transactions and snapshots, the tree of nodes, sessions.

mod files;
mod sessions;
mod snapshots;
mod transactions;
mod tree;

use sim::view::NodeView;
use yew::prelude::*;

use crate::page::actions::Actions;
use crate::page::model::engine::inside::Zookeeper;
use crate::page::model::inspected::{Inspected, Panel};
use crate::page::model::scene::Part;
use crate::page::words::{self, EngineText};

use super::{empty, explained};
pub(super) use files::files;
use transactions::Transactions;

/// Draws a tab.
pub(super) fn draw(
    actions: &Actions,
    engine: &EngineText,
    inspected: &Inspected,
    node: &NodeView,
    inside: &Zookeeper,
) -> Html {
    if !Part::of(node).is_up() {
        return empty(&[words::SWITCHED_OFF, engine.log_is_left]);
    }
    let (picture, sentences) = if inspected.tab == Panel::Keys {
        (tree::draw(actions, &inside.tree, &inspected.open_keys), &words::TREE_EXPLAINED[..])
    } else if inspected.tab == Panel::Sessions {
        (sessions::draw(&inside.sessions), &words::SESSIONS_EXPLAINED[..])
    } else {
        let picture = html! {
            <>
                <Transactions transactions={inside.transactions.clone()} mode={engine.part(Part::of(node))}
                    applied={node.applied} picked={inspected.entry} follows={inspected.follows()} />
                { snapshots::draw(&inside.snapshots) }
            </>
        };
        (picture, &words::TRANSACTIONS_EXPLAINED[..])
    };
    html! { <>{ explained(sentences) }{ picture }</> }
}

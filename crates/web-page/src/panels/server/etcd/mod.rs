//! The etcd-specific panels: the raft log, keys and revisions, and the `Ready` loop.

mod ents;
pub(crate) mod keys;
mod raft;
mod revisions;
mod turns;

use sim_view::NodeView;
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::engine::inside::Etcd;
use crate::model::inspected::{Inspected, Panel};
use crate::model::view_model::Part;
use crate::words::{self, EngineText};

use super::empty;
pub(super) use ents::rebuilt;
use keys::Keys;
use raft::{Facts, Raft};

/// Draws a tab.
pub(super) fn draw(
    actions: &Actions,
    engine: &EngineText,
    inspected: &Inspected,
    node: &NodeView,
    etcd: &Etcd,
) -> Html {
    match inspected.tab {
        _ if !Part::of(node).is_up() => empty(&[words::SWITCHED_OFF, engine.log_is_left]),
        _ if Part::of(node) == Part::Booting => empty(&[words::RESTORING]),
        Panel::Loop => turns::draw(actions, node, &etcd.turns, etcd.raft.consistent_index),
        Panel::Keys => {
            html! { <Keys store={etcd.store.clone()} open={inspected.open_keys.clone()} pointed={inspected.key.clone()} at={inspected.key_row} /> }
        }
        Panel::Storage
        | Panel::Logs
        | Panel::Messages
        | Panel::Ensemble
        | Panel::Leader
        | Panel::Raft
        | Panel::Wal
        | Panel::Database
        | Panel::Sessions
        | Panel::Recovery => html! {
            <Raft node={node.node} raft={etcd.raft.clone()} picked={inspected.entry} follows={inspected.follows()} facts={Facts::of(node)} />
        },
    }
}

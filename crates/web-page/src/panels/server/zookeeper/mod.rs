//! The ZooKeeper-specific panels: transactions, the node tree, sessions and the ensemble protocol.

mod ensemble;
mod queue;
pub(crate) mod sessions;
mod transactions;
mod tree;

use sim_view::NodeView;
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::engine::inside::Zookeeper;
use crate::model::inspected::Panel;
use crate::model::view_model::Part;
use crate::panels::text::within;
use crate::words::{self, EngineText};

use super::{Props, empty, explained};
use ensemble::Pointed;
use transactions::Transactions;

/// Draws a tab.
pub(super) fn draw(
    actions: &Actions,
    engine: &EngineText,
    Props { inspected, is_story, writes, .. }: &Props,
    node: &NodeView,
    inside: &Zookeeper,
) -> Html {
    let (is_ensemble, key) = (engine.facts.is_ensemble(), inspected.key.as_deref());
    // The panels of the whole ensemble remain when the selected server is down.
    let (picture, sentences) = match inspected.tab {
        Panel::Ensemble => {
            let pointed = match inspected.entry {
                _ if !is_story => Pointed::Nothing,
                Some(zxid) => Pointed::Transaction(zxid),
                None if Part::of(node).is_up() => Pointed::Server(&node.name),
                None => Pointed::Nothing,
            };
            (ensemble::overview(&inside.ensemble, pointed, writes), &words::ENSEMBLE_EXPLAINED[..])
        }
        Panel::Leader => (ensemble::internals(&inside.ensemble), &words::PROPOSALS_EXPLAINED[..]),
        Panel::Sessions if is_ensemble => {
            (sessions::draw(&inside.sessions, true, key), &words::MOVES_EXPLAINED[..])
        }
        _ if !Part::of(node).is_up() => return empty(&[words::SWITCHED_OFF, engine.log_is_left]),
        Panel::Sessions => {
            (sessions::draw(&inside.sessions, false, key), &words::SESSIONS_EXPLAINED[..])
        }
        Panel::Keys => (
            tree::draw(actions, &inside.tree, &inspected.open_keys, key, inspected.key_row),
            &words::TREE_EXPLAINED[..],
        ),
        Panel::Storage
        | Panel::Messages
        | Panel::Logs
        | Panel::Raft
        | Panel::Loop
        | Panel::Wal
        | Panel::Database
        | Panel::Recovery => {
            let picture = html! {
                <>
                    if !is_story { { queue::draw(inside.queue) }{ on_disk() } }
                    <Transactions transactions={inside.transactions.clone()} mode={engine.part(Part::of(node))} {is_ensemble}
                        applied={node.applied} picked={inspected.entry} follows={inspected.follows()} />
                </>
            };
            let sentences = if is_ensemble {
                &words::PROPOSALS_EXPLAINED
            } else {
                &words::TRANSACTIONS_EXPLAINED
            };
            (picture, &sentences[..])
        }
    };
    html! { <>{ explained(sentences) }{ picture }</> }
}

/// Ends the part of the opened box that is in memory.
fn on_disk() -> Html {
    html! { <p class="band-name logged-title">{ within("b", "", words::inside::DISK[0]) }{ within("span", "", words::disk::ALL_LOGGED) }</p> }
}

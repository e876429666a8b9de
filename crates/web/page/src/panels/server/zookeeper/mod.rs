//! The ZooKeeper-specific panels: sessions and the ensemble protocol.

mod ensemble;
pub(crate) mod sessions;

use sim_view::NodeView;
use yew::prelude::*;

use crate::model::engine::inside::Zookeeper;
use crate::model::inspected::Panel;
use crate::model::view_model::Part;
use crate::words::{self, EngineText};

use super::{Props, empty, explained};
use ensemble::Pointed;

/// Draws a tab.
pub(super) fn draw(
    engine: &EngineText,
    Props { inspected, is_story, writes, .. }: &Props,
    node: &NodeView,
    inside: &Zookeeper,
) -> Html {
    let (is_ensemble, key) = (engine.facts.is_ensemble(), inspected.key.as_deref());
    // The panels of the whole ensemble remain when the selected server is down.
    let (picture, sentences) = match (inspected.tab, is_ensemble) {
        (Panel::Ensemble, _) => {
            let pointed = match inspected.entry {
                _ if !is_story => Pointed::Nothing,
                Some(zxid) => Pointed::Transaction(zxid),
                None if Part::of(node).is_up() => Pointed::Server(&node.name),
                None => Pointed::Nothing,
            };
            (ensemble::overview(&inside.ensemble, pointed, writes), &words::ENSEMBLE_EXPLAINED[..])
        }
        (Panel::Leader, _) => {
            (ensemble::internals(&inside.ensemble), &words::PROPOSALS_EXPLAINED[..])
        }
        (_, true) => (sessions::draw(&inside.sessions, true, key), &words::MOVES_EXPLAINED[..]),
        _ if !Part::of(node).is_up() => return empty(&[words::SWITCHED_OFF, engine.log_is_left]),
        _ => (sessions::draw(&inside.sessions, false, key), &words::SESSIONS_EXPLAINED[..]),
    };
    html! { <>{ explained(sentences) }{ picture }</> }
}

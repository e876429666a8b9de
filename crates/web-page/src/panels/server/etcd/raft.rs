//! The Raft panel: the server's raft state, its entries ([`ents`]) and the selected entry's details.

use std::rc::Rc;

use phrase::Text;
use sim_view::{EntryState, EntryView, Node, NodeView, RaftView};
use yew::prelude::*;

use crate::actions::{Actions, use_actions, use_engine};
use crate::model::view_model::Part;
use crate::panels::glyph::drawn;
use crate::panels::scroll::use_scroll;
use crate::panels::server::strip;
use crate::words;
use web_protocol::quantity::size;

use super::ents;

/// States of cells that the legend explains.
const STATES: [EntryState; 4] =
    [EntryState::Applied, EntryState::Committed, EntryState::Appended, EntryState::Unstable];

/// The raft state shown above the strip.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Facts {
    part: Part,
    term: u64,
    vote: Option<Node>,
    leader: Option<Node>,
    commit: u64,
    applied: u64,
}

impl Facts {
    pub(super) fn of(node: &NodeView) -> Facts {
        Facts {
            part: Part::of(node),
            term: node.term,
            vote: node.vote,
            leader: node.leader,
            commit: node.commit,
            applied: node.applied,
        }
    }

    fn rows(&self, role: Text) -> [(Text, String); 6] {
        let named =
            |node: Option<Node>| node.map_or_else(|| "—".to_owned(), |node| node.to_string());
        [
            (words::ROLE, role.to_string()),
            (words::TERM, self.term.to_string()),
            (words::VOTE, named(self.vote)),
            (Text::of("leader"), named(self.leader)),
            (words::COMMIT, self.commit.to_string()),
            (words::APPLIED, self.applied.to_string()),
        ]
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) node: Node,
    pub(super) raft: Rc<RaftView>,
    pub(super) facts: Facts,
    pub(super) picked: Option<u64>,
    /// Whether the strip scrolls to new entries.
    pub(super) follows: bool,
}

#[component]
pub(super) fn Raft(props: &Props) -> Html {
    let (actions, engine) = (use_actions(), use_engine());
    let Props { node, raft, facts, picked, follows } = props;
    let list = use_scroll(&strip::list(&actions, ents::strip(raft, *picked, *follows)));
    html! {
        <>
            { strip::facts(&facts.rows(engine.part(facts.part))) }
            <div class="strip-wrap">
                { range(raft) }
                { ents::array(raft, list) }
                { strip::legend(&STATES, true) }
                if let Some(dropped) = &raft.dropped { { ents::went(dropped) } }
                { ents::acts(&actions, *node, raft, *picked, *follows) }
            </div>
            if let Some(entry) = &raft.entry { { detail(&actions, entry) } }
        </>
    }
}

/// Draws the log's index range.
fn range(raft: &RaftView) -> Html {
    if raft.last_index < raft.first_index {
        return html! { <h3>{ words::log_empty(raft.sentinel_index) }</h3> };
    }
    let named = words::log_facts(raft)
        .map(|(name, value)| format!("<span>{name} <b>{value}</b></span>"))
        .concat();
    drawn(format!("<h3>{named}</h3>"))
}

fn detail(actions: &Actions, entry: &EntryView) -> Html {
    let rows = [
        (words::ENTRY, words::in_term(entry.index, entry.term)),
        (words::KIND, entry.kind.to_string()),
        (words::REQUEST, entry.summary.to_string()),
        (words::DATA, size(entry.bytes)),
        (words::STATE, words::entry_state(entry.state).to_string()),
    ];
    strip::detail(actions, entry.index, &rows)
}

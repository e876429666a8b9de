//! The boxes beside `ents`: the array `unstable`, the hard state, and the snapshot.

use phrase::Text;
use sim_view::{MemoryLog, Node, RaftView, Slot};
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::page::PageEvent;
use crate::model::sentence::Reference;
use crate::panels::storage::canvas::Canvas;
use crate::panels::text::{ToHtml as _, with_code, within};
use crate::words::{self, raft_log as text};

use super::arrays::entry;

pub(super) fn draw(
    canvas: &Canvas<'_>,
    actions: &Actions,
    log: &MemoryLog,
    raft: &RaftView,
) -> Html {
    let name = |node: Option<Node>| node.map_or_else(|| "—".to_owned(), |node| node.to_string());
    let state = raft.hard_state.zip(log.committed).map(|((term, vote), commit)| {
        vec![
            (words::TERM, term.to_string()),
            (words::VOTE, name(vote)),
            (words::COMMIT, commit.to_string()),
        ]
    });
    let snapshot = raft.snapshot.as_ref().map(|snapshot| {
        let voters: Vec<String> = snapshot.voters.iter().map(|voter| name(*voter)).collect();
        let mut fields = vec![
            (Text::of("index"), snapshot.index.to_string()),
            (words::TERM, snapshot.term.to_string()),
            (text::VOTERS, voters.join(", ")),
        ];
        if raft.memory_snapshot == Some(snapshot.index) {
            fields.push((text::FILE, text::NO_FILE.spoken().to_owned()));
        }
        fields
    });
    html! {
        <div class="boxes">
            { unstable(canvas, actions, raft) }
            { fields("HardState", state, text::NOT_READ) }
            { fields("snapshot", snapshot, text::NONE_YET) }
        </div>
    }
}

fn unstable(canvas: &Canvas<'_>, actions: &Actions, raft: &RaftView) -> Html {
    let unstable = &raft.unstable;
    let slot = |(position, slot): (usize, &Slot)| {
        let (color, inside) = entry(slot, &canvas.props.palette);
        let index = slot.index;
        // During an overwrite, both arrays have this index.
        let pointed = (canvas.props.pinned == Some(index)).then_some("pointed");
        html! {
            <li data-index={index.to_string()}>
                <span class="position">{ format!("[{position}]") }</span>
                <button
                    class={classes!("entry", "tile", color, pointed)}
                    data-state="unstable"
                    data-name={Reference::Entry(index).id()}
                    onclick={actions.dispatching(move |_| PageEvent::PickEntry(index))}
                >
                    { inside }
                </button>
            </li>
        }
    };
    let is_used = unstable.length > 0 || unstable.snapshot.is_some();
    html! {
        <div class={classes!("place", "unstable", (!is_used).then_some("quiet"))}>
            <div class="heading">
                <h3>
                    <code>{ text::UNSTABLE }</code>
                </h3>
                <span class="purpose">{ format!("offset {}", unstable.offset) }</span>
            </div>
            <ol class="slots">{ for unstable.entries.iter().enumerate().map(slot) }</ol>
            { within("p", "explanation", with_code(&text::unstable(raft))) }
        </div>
    }
}

/// Draws the fields of a struct, or why it has none.
fn fields(name: &'static str, fields: Option<Vec<(Text, String)>>, otherwise: Text) -> Html {
    let field = |(name, value): (Text, String)| {
        html! {
            <>
                <dt>{ name.html() }</dt>
                <dd>{ value }</dd>
            </>
        }
    };
    html! {
        <div class="place quiet struct" data-struct={name}>
            <div class="heading">
                <h3>
                    <code>{ name }</code>
                </h3>
            </div>
            if let Some(fields) = fields {
                <dl>{ for fields.into_iter().map(field) }</dl>
            } else {
                <p class="explanation">{ otherwise.html() }</p>
            }
        </div>
    }
}

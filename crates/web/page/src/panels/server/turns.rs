//! The Ready loop panel: the steps of recent iterations side by side, with the members below.

use std::cmp::Ordering;

use sim_view::{LoopView, MemberView, NodeView, TurnView};
use yew::prelude::*;

use crate::actions::Actions;
use crate::panels::server::explained;
use crate::panels::text::{ToHtml as _, around, with_code, within};
use crate::words;
use web_protocol::Command;

pub(super) fn draw(actions: &Actions, node: &NodeView, view: &LoopView) -> Html {
    if view.turns.is_empty() {
        return within("p", "empty", words::NO_TURN);
    }
    let server = node.node;
    let next = actions.clicking(move |actions| actions.send(Command::NextTurn(server)));
    html! {
        <div class="loop">
            <div class="picture-acts">
                <button title={words::NEXT_TURN_TITLE.spoken()} onclick={next}>
                    { words::NEXT_TURN.html() }
                </button>
                { within("span", "tag", words::indices(node.commit, node.applied, view.consistent_index)) }
                { explained(&words::LOOP_EXPLAINED) }
            </div>
            { within("div", "turns", view.turns.iter().map(turn).collect::<Html>()) }
            { members(node, &view.members) }
        </div>
    }
}

fn turn(turn: &TurnView) -> Html {
    let waits_at = if turn.has_ended { usize::MAX } else { words::waiting_step(turn) };
    let step = |(at, (name, work)): (usize, (&str, Option<String>))| {
        let class = match at.cmp(&waits_at) {
            _ if work.is_none() => "idle",
            Ordering::Less => "done",
            Ordering::Equal => "waits",
            Ordering::Greater => "ahead",
        };
        within("li", class, html! { <>{ within("code", "", name) }{ " " }{ work }</> })
    };
    let steps: Html = words::turn_steps(turn).into_iter().enumerate().map(step).collect();
    let mut parts = vec![within("h3", "", words::turn(turn)), within("ol", "", steps)];
    if turn.commits_unsaved() {
        parts.push(within("p", "tag", with_code(words::SAVES_FIRST.spoken())));
    }
    around("div", "turn", parts)
}

fn members(node: &NodeView, members: &[MemberView]) -> Html {
    let rows: Vec<Vec<String>> =
        members.iter().map(|one| words::member(one, node.leader)).collect();
    let names = words::MEMBER_COLUMNS.into_iter().take(rows.first().map_or(0, Vec::len));
    let head = within("tr", "", names.map(|name| within("th", "", name)).collect::<Html>());
    let row = |cells: Vec<String>| {
        within("tr", "", cells.into_iter().map(|cell| within("td", "", cell)).collect::<Html>())
    };
    within("table", "members", html! { <>{ head }{ for rows.into_iter().map(row) }</> })
}

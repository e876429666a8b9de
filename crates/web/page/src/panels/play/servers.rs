//! The row of actions on the selected server, below the cluster view.

use sim_view::{Node, Task};
use yew::prelude::*;

use super::crash::{self, Crash};
use super::stages;
use crate::actions::table::{Action, Possible};
use crate::actions::{use_actions, use_engine};
use crate::model::engine::Consensus;
use crate::model::page::{Page, PageEvent};
use crate::panels::focus::use_kept_focus;
use crate::panels::menu::{action_button, action_item, item, menu};
use crate::panels::text::button;
use crate::words::{self, play};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    node: Node,
    possible: Possible,
    /// Whether servers are marked for a partition.
    has_marked: bool,
    /// Whether the client talks to this server, instead of the leader.
    has_client: bool,
    /// The control that crashes servers, unless the stages have it.
    crash: Option<crash::Props>,
}

impl Props {
    /// Returns `None` until there is a server to select.
    pub(crate) fn of(page: &Page) -> Option<Props> {
        let node = page.looked_at()?.node;
        Some(Props {
            node,
            possible: Possible::on(page),
            has_marked: !page.marked.is_empty(),
            has_client: page.client_server() == Some(node),
            crash: stages::Props::of(page).is_none().then(|| crash::Props::of(page)),
        })
    }
}

#[component]
pub(crate) fn ServerActions(
    &Props { node, possible, has_marked, has_client, ref crash }: &Props,
) -> Html {
    let (actions, has_peers) =
        (use_actions(), use_engine().facts.consensus != Consensus::Standalone);
    let group = use_node_ref();
    use_kept_focus(&group, Some(".restart"));
    let is_up = possible.has(Action::Crash);
    let mut more = vec![item(
        "",
        words::OPEN_SERVER_DISK,
        Some(actions.clicking(move |actions| actions.open_disk(node))),
    )];
    if has_peers {
        more.splice(
            0..0,
            [
                item("", play::ADD_SERVER, Some(actions.starting(Task::AddServer))),
                item("", play::remove(node), Some(actions.starting(Task::RemoveServer(node)))),
                item("", play::RESTART_ALL, Some(actions.starting(Task::RestartAll))),
                action_item(&actions, possible, Action::Mark),
                action_item(&actions, possible, Action::Heal),
            ],
        );
    }
    html! {
        <div class="acts" role="group" aria-label={node.to_string()} ref={group} tabindex="-1">
            <b>{ node.to_string() }</b>
            if let Some(props) = crash.clone() { <Crash ..props /> }
            if !is_up { { action_button(&actions, possible, Action::Restart, "restart", words::RESTART) } }
            if has_peers {
                { action_button(&actions, possible, Action::Partition, "", if has_marked { words::CUT_OFF } else { words::ISOLATE }) }
                { button("", play::START_ELECTION, actions.starting(Task::Campaign(node))) }
            }
            if has_peers && is_up {
                <button aria-pressed={has_client.to_string()} title={play::TALK_TITLE.spoken()} onclick={actions.dispatching(move |_| PageEvent::Prompt((!has_client).then_some(node)))}>{ play::talk_to(node) }</button>
            }
            { menu("server-menu", "", Some(words::MORE_SERVER), "•••".into(), more) }
        </div>
    }
}

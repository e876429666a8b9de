//! The actions on servers: isolate or crash the selected one at the moment on screen, and bring back a stopped one.

use sim_view::{Node, Remedy, Task};
use yew::prelude::*;

use crate::actions::table::{Action, Possible};
use crate::actions::{Actions, use_actions, use_engine};
use crate::model::engine::Consensus;
use crate::model::page::{Page, PageEvent};
use crate::model::view_model::Part;
use crate::panels::focus::use_kept_focus;
use crate::panels::menu::{action_button, action_item, dropping, item, menu};
use crate::panels::text::{ToHtml as _, button, single};
use crate::words::{self, play};

/// With more running servers, a menu lists only the selected one.
const LISTED_MAX: usize = 8;

#[derive(Properties, Clone, PartialEq)]
pub(crate) struct Props {
    node: Node,
    possible: Possible,
    /// Whether servers are marked for a partition.
    has_marked: bool,
    listed: Vec<Node>,
    are_others_up: bool,
    are_several_down: bool,
    stopped: Option<(Node, Remedy)>,
}

impl Props {
    /// Returns `None` until there is a server to select.
    pub(crate) fn of(page: &Page) -> Option<Props> {
        let (node, remedies) = (page.looked_at()?.node, &page.scene.as_ref()?.action.remedies);
        Some(Props {
            node,
            possible: Possible::on(page),
            has_marked: !page.marked.is_empty(),
            listed: listed(page),
            are_others_up: running(page).any(|other| other != node),
            are_several_down: remedies.iter().filter(|(_, it)| *it == Remedy::Restart).count() > 1,
            stopped: stopped(page),
        })
    }
}

fn running(page: &Page) -> impl Iterator<Item = Node> {
    let nodes = page.scene.iter().flat_map(|scene| scene.nodes.iter());
    nodes.filter(|view| Part::of(view).is_up()).map(|view| view.node)
}

/// Returns the running servers that a menu offers.
pub(super) fn listed(page: &Page) -> Vec<Node> {
    let (fits, selected) =
        (running(page).count() <= LISTED_MAX, page.looked_at().map(|view| view.node));
    running(page).filter(|node| fits || Some(*node) == selected).collect()
}

/// Returns the stopped server to offer a remedy for.
pub(super) fn stopped(page: &Page) -> Option<(Node, Remedy)> {
    let remedies = &page.scene.as_ref()?.action.remedies;
    remedies.iter().find(|(node, _)| Some(*node) == page.selected).or(remedies.first()).copied()
}

#[component]
pub(crate) fn ServerActions(props: &Props) -> Html {
    let &Props { node, possible, has_marked, are_others_up, are_several_down, stopped, .. } = props;
    let (actions, group) = (use_actions(), use_node_ref());
    let has_peers = use_engine().facts.consensus != Consensus::Standalone;
    use_kept_focus(&group, Some(".strong"));
    let is_up = possible.has(Action::Crash);
    let are_all_down = are_several_down && !is_up && !are_others_up;
    let (class, label) = if is_up { ("cut more", dropping("")) } else { ("", "•••".into()) };
    let partition = if has_marked { words::CUT_OFF } else { words::ISOLATE };
    // The style sheet adds the server's name, which the button's accessible name has from its group.
    let partition_class = if has_marked { "" } else { "of-server" };
    let style = format!("--server:'{node}'");
    let [crash, restart_all] =
        [actions.running(Action::Crash), actions.starting(Task::RestartAll)].map(single);
    // The remedies keep the end of the row, so that a late click does not cut the power of another server.
    html! {
        <div class="acts" role="group" aria-label={node.to_string()} ref={group} tabindex="-1" ~style={style}>
            if has_peers {
                { action_button(&actions, possible, Action::Partition, partition_class, partition) }
            }
            // The key lets the focus go from the menu to *Restart all servers*.
            <span
                class="crash-control"
                key={u8::from(is_up || are_others_up)}
            >
                if is_up {
                    <button
                        class="cut"
                        title={words::CRASH_TITLE.spoken()}
                        aria-keyshortcuts={Action::Crash.row().shortcut()}
                        onclick={crash}
                    >
                        { words::CRASH.html() }
                        <small aria-hidden="true">{ node.to_string() }</small>
                    </button>
                }
                { menu("server-menu", class, Some(words::MORE_SERVER), label, items(&actions, props, has_peers)) }
            </span>
            if are_several_down {
                { button(if are_all_down { "strong" } else { "" }, play::RESTART_ALL, restart_all) }
            }
            if let Some((node, remedy)) = stopped {
                { way_back(&actions, node, remedy, !are_all_down) }
            }
        </div>
    }
}

fn items(actions: &Actions, props: &Props, has_peers: bool) -> Vec<Html> {
    let (&Props { node, possible, .. }, mut items) = (props, Vec::new());
    if props.are_others_up {
        let crash_all = actions.performing("crash all".to_owned());
        let crash = |&other: &Node| {
            let onclick = actions.clicking(move |actions| {
                actions.dispatch(PageEvent::Follow(other));
                actions.perform(format!("crash {other}"));
            });
            item("", play::crash(other), Some(onclick))
        };
        items.push(item("", play::CRASH_ALL, Some(crash_all)));
        items.extend(props.listed.iter().filter(|other| **other != node).map(crash));
    }
    items.push(action_item(actions, possible, Action::Restart));
    if has_peers {
        items.extend([
            item("", play::RESTART_ALL, Some(actions.starting(Task::RestartAll))),
            slow_down(actions, node),
            item("", play::START_ELECTION, Some(actions.starting(Task::Campaign(node)))),
            action_item(actions, possible, Action::Mark),
            action_item(actions, possible, Action::Heal),
            item("", play::remove(node), Some(actions.starting(Task::RemoveServer(node)))),
        ]);
    }
    let open_disk = actions.clicking(move |actions| actions.open_disk(node));
    items.push(item("", words::OPEN_SERVER_DISK, Some(open_disk)));
    let download = actions.clicking(move |actions| actions.download_disk(node));
    items.push(item("", words::disk::DOWNLOAD_FILES, Some(download)));
    items
}

fn slow_down(actions: &Actions, node: Node) -> Html {
    // Twice this is below the default election timeout, so a slow leader keeps its quorum.
    let onclick = actions.performing(format!("delay 400ms {node}"));
    item("", play::slow_down(node), Some(onclick))
}

/// Draws the buttons that bring back a server. Their keys keep a focused button from turning into *Replace*.
pub(crate) fn way_back(actions: &Actions, node: Node, remedy: Remedy, is_main: bool) -> Html {
    let class = is_main.then_some("strong");
    match remedy {
        Remedy::Restart => {
            let onclick = single(actions.playing_on("restart", node));
            html! { <button key="restart" {class} {onclick}>{ words::restart(node) }</button> }
        }
        Remedy::Repair => {
            let [repair, replace] =
                [Task::Repair(node), Task::Replace(node)].map(|task| actions.starting(task));
            html! {
                <>
                    <button key={node.0} onclick={replace}>{ play::replace(node) }</button>
                    <button key="repair" {class} onclick={repair}>{ play::repair(node) }</button>
                </>
            }
        }
    }
}

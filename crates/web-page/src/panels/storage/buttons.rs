//! The buttons of the boxes, which only the workbench has. On a narrow screen, each box has one menu instead.
//!
//! No button is disabled: the worker prepares what a task needs, or says why it cannot act.

use phrase::Text;
use sim_view::Task;
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::card::Card;
use crate::model::page::PageEvent;
use crate::panels::menu::{dropping, heading, item, menu};
use crate::panels::text::{ToHtml as _, within};
use crate::words::{self, inside};

use super::canvas::Canvas;

fn button((word, title): (Text, Text), onclick: Callback<MouseEvent>) -> Html {
    html! { <button title={title.spoken()} {onclick}>{ word.html() }</button> }
}

fn listed(button: Html) -> Html {
    within("li", "", button)
}

fn box_menu(id: &'static str, name: Text, items: Vec<Html>) -> Html {
    menu(id, "", Some(name), "•••".into(), items)
}

/// Draws the only button of a box.
fn single(
    canvas: &Canvas<'_>,
    (id, name): (&'static str, Text),
    texts: (Text, Text),
    task: Task,
) -> Html {
    let Some(actions) = canvas.actions else { return Html::default() };
    let button = button(texts, actions.starting(task));
    if canvas.size.is_tight() { box_menu(id, name, vec![listed(button)]) } else { button }
}

pub(super) fn raft_log(canvas: &Canvas<'_>) -> Html {
    let Some(actions) = canvas.actions.filter(|_| canvas.is_raft()) else { return Html::default() };
    let task = actions.starting(Task::CompactLog(canvas.props.node));
    let compact = button((inside::COMPACT_LOG, inside::COMPACT_LOG_TITLE), task);
    let onclick = actions.changing(|| PageEvent::Open(Card::Sandbox));
    if canvas.size.is_tight() {
        let items = vec![listed(compact), item("", words::TO_SANDBOX, Some(onclick))];
        return box_menu("raft-log-menu", inside::LOG_MENU, items);
    }
    let [(_, source), _] = inside::logs(canvas.consensus);
    html! { <><button class="link" title={words::TO_SANDBOX.spoken()} {onclick}>{ source }</button>{ compact }</> }
}

pub(super) fn index(canvas: &Canvas<'_>) -> Html {
    let texts = (inside::COMPACT_KEYS, inside::COMPACT_KEYS_TITLE);
    single(canvas, ("index-menu", inside::INDEX_MENU), texts, Task::CompactKeys(canvas.props.node))
}

pub(super) fn database(canvas: &Canvas<'_>) -> Html {
    let texts = (inside::DEFRAGMENT, words::DEFRAG_TITLE);
    single(
        canvas,
        ("database-menu", inside::DATABASE_MENU),
        texts,
        Task::Defragment(canvas.props.node),
    )
}

pub(super) fn tree_snapshot(canvas: &Canvas<'_>) -> Html {
    let texts = (inside::TAKE_SNAPSHOT, inside::SAVE_TREE_TITLE);
    single(
        canvas,
        ("snapshot-menu", inside::SNAPSHOT_MENU),
        texts,
        Task::Snapshot(canvas.props.node),
    )
}

/// Draws the menu in the heading of the log files, and the button below their tiles.
pub(super) fn log_files(canvas: &Canvas<'_>) -> [Html; 2] {
    let (Some(actions), node) = (canvas.actions, canvas.props.node) else {
        return <[Html; 2]>::default();
    };
    let below = if canvas.is_raft() {
        button(
            (inside::TAKE_SNAPSHOT, words::SNAPSHOT_TITLE),
            actions.starting(Task::Snapshot(node)),
        )
    } else {
        button((inside::PURGE, inside::PURGE_TITLE), actions.starting(Task::Purge(node)))
    };
    if canvas.size.is_tight() {
        let items =
            [vec![listed(below), heading(inside::DAMAGE)], damage(canvas, actions)].concat();
        return [box_menu("damage-menu", inside::LOG_FILES_MENU, items), Html::default()];
    }
    [menu("damage-menu", "", None, dropping(inside::DAMAGE), damage(canvas, actions)), below]
}

/// Draws the entry of the next snapshot as a menu that moves it.
pub(super) fn next_snapshot(canvas: &Canvas<'_>, index: u64) -> Html {
    let choice = |entries| {
        let task = Task::SnapshotAfter(canvas.props.node, entries);
        item(
            "",
            inside::snapshot_after(entries),
            canvas.actions.map(|actions| actions.starting(task)),
        )
    };
    menu("next-snapshot-menu", "link", None, index.into(), [1, 5, 50, 1_000].map(choice).into())
}

fn damage(canvas: &Canvas<'_>, actions: &Actions) -> Vec<Html> {
    let node = canvas.props.node;
    let fault = |texts, line: String| {
        button(texts, actions.clicking(move |actions| actions.perform(line.clone())))
    };
    let buttons = [
        button((words::FLIP_BIT.0, inside::FLIP_TITLE), actions.starting(Task::FlipBit(node))),
        fault(words::FAIL_SYNC, format!("disk fail-sync {node}")),
        fault(words::FAKE_SYNC, format!("disk lie {node}")),
        fault(words::TEAR, format!("crash {node} torn")),
        fault(words::BEFORE_FSYNC, format!("crash {node} torn during wal-append")),
    ];
    buttons.map(listed).into()
}

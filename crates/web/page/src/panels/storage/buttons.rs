//! The buttons of the boxes, which only the workbench has. A narrow box in memory has a menu instead.
//!
//! No button is disabled: the worker prepares what a task needs, or says why it cannot act.

use phrase::Text;
use sim_view::{StateView, Task};
use yew::prelude::*;

use crate::actions::{Actions, sessions};
use crate::model::card::Card;
use crate::model::engine::SMALL_QUOTA;
use crate::model::inspected::Panel;
use crate::model::page::PageEvent;
use crate::panels::menu::{dropping, heading, item, menu};
use crate::panels::text::{self, ToHtml as _, within};
use crate::words::{self, disk, inside};

use super::canvas::Canvas;

pub(super) fn button((word, title): (Text, Text), onclick: Callback<MouseEvent>) -> Html {
    html! { <button title={title.spoken()} {onclick}>{ word.html() }</button> }
}

fn listed(button: Html) -> Html {
    within("li", "", button)
}

/// Draws the buttons of a box. An opened box has more.
pub(super) fn of_box(canvas: &Canvas<'_>, panel: Panel, is_open: bool) -> Html {
    let (Some(actions), node) = (canvas.actions, canvas.props.node) else { return Html::default() };
    let task = |texts, task| button(texts, actions.starting(task));
    let extra = |button: Html| if is_open { button } else { Html::default() };
    let snapshot = |title| task((inside::TAKE_SNAPSHOT, title), Task::Snapshot(node));
    let compact_keys =
        || task((inside::COMPACT_KEYS, inside::COMPACT_KEYS_TITLE), Task::CompactKeys(node));
    let (fill, purge) = (
        || {
            task(
                (
                    if canvas.is_raft() { disk::FILL_LOG.0 } else { disk::ROLL_LOG },
                    disk::FILL_LOG.1,
                ),
                Task::FillLog(node),
            )
        },
        || task((inside::PURGE, inside::PURGE_TITLE), Task::Purge(node)),
    );
    let buttons = match (panel, canvas.is_raft()) {
        (Panel::Raft, true) => vec![
            sandbox(canvas, actions),
            task((inside::COMPACT_LOG, inside::COMPACT_LOG_TITLE), Task::CompactLog(node)),
        ],
        (Panel::Keys, true) => vec![compact_keys()],
        (Panel::Wal, true) => {
            vec![extra(fill()), snapshot(words::SNAPSHOT_TITLE), damage(canvas, actions)]
        }
        (Panel::Wal, false) => vec![
            fill(),
            extra(snapshot(inside::SAVE_TREE_TITLE)),
            extra(purge()),
            damage(canvas, actions),
        ],
        (Panel::Database, true) => vec![
            quota(canvas, actions, is_open),
            extra(compact_keys()),
            task((inside::DEFRAGMENT, words::DEFRAG_TITLE), Task::Defragment(node)),
            extra(menu("damage-menu", "", None, dropping(inside::DAMAGE), fsyncs(canvas, actions))),
        ],
        (Panel::Database, false) => vec![snapshot(inside::SAVE_TREE_TITLE), purge()],
        _ => return Html::default(),
    };
    let menus = [
        (Panel::Raft, "raft-log-menu", inside::LOG_MENU),
        (Panel::Keys, "index-menu", inside::INDEX_MENU),
    ];
    match menus.into_iter().find(|(own, ..)| *own == panel && canvas.size.is_tight() && !is_open) {
        Some((_, id, name)) => {
            menu(id, "", Some(name), "•••".into(), buttons.into_iter().map(listed).collect())
        }
        None => html! { <div class="box-buttons">{ for buttons }</div> },
    }
}

fn sandbox(canvas: &Canvas<'_>, actions: &Actions) -> Html {
    let ([(_, source), _], onclick) =
        (inside::logs(canvas.consensus), actions.changing(|| PageEvent::Open(Card::Sandbox)));
    html! { <button class="link mono" title={words::TO_SANDBOX.spoken()} {onclick}>{ source }</button> }
}

fn quota(canvas: &Canvas<'_>, actions: &Actions, is_open: bool) -> Html {
    let StateView::Revisions(state) = &canvas.view.state else { return Html::default() };
    match state.quota.filter(|quota| !quota.has_alarm) {
        Some(quota) if quota.is_small() => {
            button(disk::FILL_QUOTA, actions.starting(Task::FillQuota(canvas.props.node)))
        }
        Some(_) if is_open => button(
            disk::SMALL_QUOTA,
            actions.clicking(|actions| sessions::begin(actions, SMALL_QUOTA.to_owned())),
        ),
        Some(_) | None => Html::default(),
    }
}

/// Draws the three steps out of the NOSPACE alarm.
pub(super) fn way_out(canvas: &Canvas<'_>) -> Option<Html> {
    let actions = canvas.actions?;
    let steps = [
        actions.starting(Task::CompactKeys(canvas.props.node)),
        actions.starting(Task::DefragmentAll),
        playing(actions, "alarm disarm".to_owned()),
    ];
    Some(
        disk::WAY_OUT
            .into_iter()
            .zip(steps)
            .map(|(word, onclick)| text::button("", word, onclick))
            .collect(),
    )
}

pub(super) fn download(canvas: &Canvas<'_>) -> Option<Html> {
    let (node, (word, title)) = (canvas.props.node, disk::DOWNLOAD);
    let onclick = canvas.links?.clicking(move |actions| actions.download_disk(node));
    Some(html! { <button class="link" title={title.spoken()} {onclick}>{ word.html() }</button> })
}

/// Returns a click handler that plays a scenario line.
pub(super) fn playing(actions: &Actions, line: String) -> Callback<MouseEvent> {
    actions.clicking(move |actions| actions.play_line(line.clone()))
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

fn damage(canvas: &Canvas<'_>, actions: &Actions) -> Html {
    let node = canvas.props.node;
    let buttons = [
        button(disk::TEAR, actions.starting(Task::Tear(node))),
        button((words::FLIP_BIT.0, inside::FLIP_TITLE), actions.starting(Task::FlipBit(node))),
        button(words::FAIL_SYNC, performing(actions, format!("disk fail-sync {node}"))),
        button(words::FAKE_SYNC, performing(actions, format!("disk lie {node}"))),
        button(
            words::BEFORE_FSYNC,
            performing(actions, format!("crash {node} torn during wal-append")),
        ),
    ];
    menu(
        "damage-menu",
        "",
        None,
        dropping(inside::DAMAGE),
        [buttons.map(listed).into(), fsyncs(canvas, actions)].concat(),
    )
}

/// Returns a click handler that injects a fault.
pub(super) fn performing(actions: &Actions, line: String) -> Callback<MouseEvent> {
    actions.clicking(move |actions| actions.perform(line.clone()))
}

/// Lists a switch for each kind of fsync.
fn fsyncs(canvas: &Canvas<'_>, actions: &Actions) -> Vec<Html> {
    let all = &canvas.view.fsyncs;
    let switches = all.iter().map(|(switched, noun, is_off)| {
        let off: Vec<&str> = all
            .iter()
            .filter(|(name, _, is_off)| *is_off != (name == switched))
            .map(|(name, ..)| &**name)
            .collect();
        let line =
            format!("skip-sync {}", if off.is_empty() { "none".to_owned() } else { off.join(",") });
        item("", disk::switch_fsync(noun, *is_off), Some(playing(actions, line)))
    });
    [heading(disk::ON_ALL_SERVERS)].into_iter().chain(switches).collect()
}

//! The buttons of the boxes, which only the workbench has. The overview has the few that a user needs first.
//!
//! No button is disabled: the worker prepares what a task needs, or says why it cannot act.

use phrase::Text;
use sim_view::{Place, Remedy, StateView, Task};
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::card::Card;
use crate::model::inspected::Panel;
use crate::model::page::PageEvent;
use crate::model::text_width::ems;
use crate::panels::menu::{dropping, heading, item, menu};
use crate::panels::play::servers::way_back;
use crate::panels::text::{self, ToHtml as _, within};
use crate::words::{self, disk, inside};

use super::canvas::{Canvas, SMALL};

/// What a button takes besides its text, in pixels.
const PADDING: f64 = 24.0;

pub(crate) fn button((word, title): (Text, Text), onclick: Callback<MouseEvent>) -> Html {
    html! { <button title={title.spoken()} {onclick}>{ word.html() }</button> }
}

fn listed(button: Html) -> Html {
    within("li", "", button)
}

/// Lists the buttons of a box in the overview.
fn tasks(canvas: &Canvas<'_>, place: Place) -> Vec<((Text, Text), Task)> {
    let node = canvas.props.node;
    let snapshot = |title| ((inside::TAKE_SNAPSHOT, title), Task::Snapshot(node));
    let quota =
        if let StateView::Revisions(state) = &canvas.view.state { state.quota } else { None };
    match (place, canvas.is_raft()) {
        (Place::Log, true) => {
            vec![((inside::COMPACT_LOG, inside::COMPACT_LOG_TITLE), Task::CompactLog(node))]
        }
        (Place::State, true) => {
            vec![((inside::COMPACT_KEYS, inside::COMPACT_KEYS_TITLE), Task::CompactKeys(node))]
        }
        (Place::Snapshots, true) => vec![snapshot(words::SNAPSHOT_TITLE)],
        (Place::Snapshots, false) => {
            vec![
                snapshot(inside::SAVE_TREE_TITLE),
                ((inside::PURGE, inside::PURGE_TITLE), Task::Purge(node)),
            ]
        }
        (Place::Database, _) if quota.is_some_and(|quota| quota.is_small() && !quota.has_alarm) => {
            vec![(disk::FILL_QUOTA, Task::FillQuota(node))]
        }
        _ => Vec::new(),
    }
}

/// Draws the buttons of a box in the overview, and estimates their width in pixels.
pub(super) fn of_place(canvas: &Canvas<'_>, place: Place) -> (Html, f64) {
    let Some(actions) = canvas.actions else { return (Html::default(), 0.0) };
    let tasks = tasks(canvas, place);
    let width = tasks.iter().map(|((word, _), _)| ems(word.spoken()) * SMALL + PADDING).sum();
    let buttons = tasks.into_iter().map(|(texts, task)| button(texts, actions.starting(task)));
    (html! { <div class="box-buttons">{ for buttons }</div> }, width)
}

/// Draws the buttons of an opened box.
pub(super) fn of_opened(canvas: &Canvas<'_>, panel: Panel) -> Html {
    let (Some(actions), node) = (canvas.actions, canvas.props.node) else { return Html::default() };
    let task = |(texts, task)| button(texts, actions.starting(task));
    let of = |place| tasks(canvas, place).into_iter().map(task).collect::<Html>();
    let fill = |word| task(((word, disk::FILL_LOG.1), Task::FillLog(node)));
    let buttons = match (panel, canvas.is_raft()) {
        (Panel::Raft, true) => vec![sandbox(actions), of(Place::Snapshots), of(Place::Log)],
        (Panel::Keys, true) => vec![of(Place::State)],
        (Panel::Wal, is_raft) => {
            vec![
                fill(if is_raft { disk::FILL_LOG.0 } else { disk::ROLL_LOG }),
                of(Place::Snapshots),
                damage(canvas, actions),
            ]
        }
        (Panel::Database, true) => vec![
            of(Place::Database),
            of(Place::State),
            task(((inside::DEFRAGMENT, words::DEFRAG_TITLE), Task::Defragment(node))),
            menu("damage-menu", "", None, dropping(inside::DAMAGE), fsyncs(canvas, actions)),
        ],
        (Panel::Database, false) | (Panel::Snapshots, _) => vec![of(Place::Snapshots)],
        _ => return Html::default(),
    };
    html! { <div class="box-buttons">{ for buttons }</div> }
}

fn sandbox(actions: &Actions) -> Html {
    let onclick = actions.changing(|| PageEvent::Open(Card::Sandbox));
    let title = words::TO_SANDBOX.spoken();
    html! { <button class="link mono" {title} {onclick}>{ words::raft_log::STORAGE }</button> }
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

/// Draws the ways back for a running server with a damaged file. A stopped server has them beside *Crash*.
pub(super) fn remedies(canvas: &Canvas<'_>) -> Option<Html> {
    let actions = canvas.actions.filter(|_| canvas.props.part.is_up())?;
    Some(way_back(actions, canvas.props.node, Remedy::Repair, false))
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
        item("", disk::switch_fsync(noun, *is_off), Some(actions.performing(line)))
    });
    [heading(disk::ON_ALL_SERVERS)].into_iter().chain(switches).collect()
}

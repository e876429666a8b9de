//! Tells the user which work is not saved or has left the screen, and offers the way to it.

use web_protocol::{BranchAct, Command, Request, UnsavedRun};
use yew::prelude::*;

use super::menu::{heading, item};
use super::notice::{Button, Notice, Tone};
use super::notices::keep;
use super::text::{around, button, within};
use crate::actions::Actions;
use crate::model::card::Card;
use crate::model::layout::Layout;
use crate::model::page::{Page, PageEvent};
use crate::model::unsaved::Reminder;
use crate::words::{self, unsaved};

/// Draws the notices that apply.
pub(super) fn notices(actions: &Actions, page: &Page) -> Vec<Html> {
    if page.has_unsaved_attempt() {
        return Vec::from_iter(reminder(
            actions,
            page,
            Reminder::Changes,
            unsaved::ATTEMPT,
            Html::default(),
        ));
    }
    if page.navigation.layout != Layout::Workbench || page.scene.is_none() {
        return Vec::new();
    }
    [changes, left_runs, left_branch, omitted_branches]
        .iter()
        .filter_map(|draw| draw(actions, page))
        .collect()
}

/// Draws the part of the cluster menu that lists the runs with unsaved changes.
pub(super) fn menu_items(actions: &Actions, runs: &[UnsavedRun]) -> Vec<Html> {
    let items = runs
        .iter()
        .rev()
        .map(|run| item("", unsaved::run(run), Some(actions.sending(Command::Reopen(run.id)))));
    runs.first().map(|_| heading(unsaved::LEFT_RUNS)).into_iter().chain(items).collect()
}

/// Draws the dialog that confirms *Discard*. Notices move, so a click on one must not delete anything.
pub(super) fn question(actions: &Actions, runs: &[UnsavedRun]) -> Html {
    let ids: Vec<_> = runs.iter().map(|run| run.id).collect();
    let discard = actions.clicking(move |actions| {
        actions.send(Command::Discard(ids.clone()));
        actions.dispatch(PageEvent::Close);
    });
    Html::from_iter([
        within("p", "", unsaved::DISCARD_QUESTION),
        around(
            "ul",
            "branches",
            runs.iter().rev().map(|run| within("li", "", unsaved::run(run))).collect(),
        ),
        within("div", "choices", button("", unsaved::DISCARD_NOW, discard)),
    ])
}

fn changes(actions: &Actions, page: &Page) -> Option<Html> {
    // Trouble with storage has its own notice.
    if !page.unsaved.is_open || words::storage_notice(page.storage.as_ref()?).is_some() {
        return None;
    }
    // A lesson's task is what the user should do next.
    let is_strong = page.story.trial.is_none();
    let save =
        html! { <Button word={words::KEEP_IT} {is_strong} onclick={actions.clicking(keep)} /> };
    reminder(actions, page, Reminder::Changes, unsaved::CHANGES, save)
}

/// A user who goes from one lesson's task to the next is not reminded of each.
fn left_runs(actions: &Actions, page: &Page) -> Option<Html> {
    let runs = &page.unsaved.left;
    let last = runs.last().filter(|_| page.story.trial.is_none())?;
    let buttons = [
        button("", unsaved::open(runs.len()), actions.sending(Command::Reopen(last.id))),
        button("", unsaved::DISCARD, actions.changing(|| PageEvent::Open(Card::Discard))),
    ];
    reminder(
        actions,
        page,
        Reminder::LeftRuns,
        unsaved::left_runs(runs.len(), last),
        buttons.into_iter().collect(),
    )
}

fn left_branch(actions: &Actions, page: &Page) -> Option<Html> {
    let branch = page.timeline.left?;
    let name = &page.timeline.branches.iter().find(|one| one.id == branch)?.name;
    let onclick = actions.clicking(move |actions| {
        actions.try_to(Request::Branch(branch, BranchAct::Open));
    });
    let back = html! { <button {onclick}>{ unsaved::back_to(name) }</button> };
    reminder(actions, page, Reminder::Branch(page.timeline.on), unsaved::branched(name), back)
}

fn omitted_branches(actions: &Actions, page: &Page) -> Option<Html> {
    let omitted = page.timeline.branches.iter().filter(|branch| branch.is_omitted);
    let names: Vec<String> = omitted.map(|branch| words::branch_name(&branch.name)).collect();
    if page.in_memory() || names.is_empty() && !page.timeline.is_full {
        return None;
    }
    let save = html! { <Button word={words::SAVE} onclick={actions.clicking(Actions::save)} /> };
    if names.is_empty() {
        reminder(actions, page, Reminder::Full, unsaved::FULL, save)
    } else {
        Some(html! {
            <Notice tone={Tone::Undecided} text={unsaved::omitted(&names)}>{ save }</Notice>
        })
    }
}

fn reminder(
    actions: &Actions,
    page: &Page,
    which: Reminder,
    text: impl Into<Html>,
    buttons: Html,
) -> Option<Html> {
    if page.dismissed.contains(&which) {
        return None;
    }
    let on_dismiss = actions.changing(move || PageEvent::Dismiss(which));
    // The key keeps a focused button of one notice from becoming a button of another.
    Some(html! {
        <Notice key={format!("{which:?}")} tone={Tone::Undecided} text={text.into()} {on_dismiss}>
            { buttons }
        </Notice>
    })
}

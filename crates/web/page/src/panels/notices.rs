//! Lines under the top bar: how the run was opened, trouble with storage, a long replay, a limit, a rejected action.

use phrase::Say as _;
use sim_view::Heading;
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::actions::{Actions, browser, crash_test, sessions};
use crate::model::layout::{Layout, Recovery};
use crate::model::page::{Page, PageEvent};
use crate::model::view_model::ViewModel;
use crate::panels::text::{ToHtml as _, with_code};
use crate::words;
use web_protocol::{Command, MemoryReason, Opening, Reopening, Request, StorageStatus};

use super::focus::use_kept_focus;
use super::notice::{Button, Notice, Tone};
use super::trial::trial;

/// Draws the notices, one below the other.
pub(crate) fn notices(actions: &Actions, page: &Page) -> Html {
    let layout = page.navigation.layout;
    let mut all = Vec::new();
    if page.navigation.recovery == Recovery::Open && layout == Layout::Workbench && page.visiting()
    {
        all.push(html! {
            <Notice text={words::crash_test::watching(&page.navigation.verdict)}>
                <Button
                    word={words::crash_test::BACK}
                    is_strong=true
                    onclick={actions.clicking(crash_test::go_back)}
                />
            </Notice>
        });
    } else if !page.navigation.is_loading && !layout.is_list() {
        all.extend(page.storage.as_ref().map(|status| storage(actions, status)));
        all.extend(page.opening.as_ref().map(|began| opening(actions, began, page)));
        if let Some(said) = &page.notice {
            let on_dismiss = actions.changing(|| PageEvent::NoticeRead);
            all.push(html! {
                <Notice tone={Tone::Undecided} text={with_code(&said.spoken())} {on_dismiss} />
            });
        }
    }
    if let Some(scene) = &page.scene {
        let is_workbench = layout == Layout::Workbench;
        all.extend(page.story.trial.as_ref().filter(|_| is_workbench).map(|it| trial(actions, it)));
        if let Some(percent) =
            scene.playback.replay_percent.filter(|_| is_workbench || page.reads_run())
        {
            all.push(replay(actions, percent, scene.playback.is_running_ahead));
        }
        let is_saved = matches!(page.storage, Some(StorageStatus::Persistent { .. }));
        if is_workbench && is_saved && page.warns_of_deletion {
            all.push(deletion_warning(actions));
        }
    }
    if let Some(limit) = page.scene.as_ref().and_then(|scene| scene.playback.limit) {
        all.push(
            html! { <Notice tone={Tone::Undecided} text={with_code(&limit.say().spoken())} /> },
        );
    }
    all.extend(super::unsaved::notices(actions, page));
    if let Some(why) = &page.refusal {
        let on_dismiss = actions.changing(|| PageEvent::RefusalRead);
        all.push(html! { <Notice tone={Tone::Broken} text={why.html()} {on_dismiss} /> });
    }
    html! { <List notices={Html::from_iter(all)} /> }
}

#[derive(Properties, PartialEq)]
struct ListProps {
    notices: Html,
}

/// Takes the focus when a button removes its own notice.
#[component]
fn List(props: &ListProps) -> Html {
    use_language();
    let list = use_node_ref();
    use_kept_focus(&list, None);
    html! { <div class="notices" ref={list} tabindex="-1">{ props.notices.clone() }</div> }
}

fn replay(actions: &Actions, percent: u8, is_ahead: bool) -> Html {
    let what = if is_ahead { words::over_time::RUNNING } else { words::REPLAYING };
    // A screen reader follows the bar, and need not announce each number.
    let text = html! {
        <label class="replay">
            { what.html() }
            <progress max="100" value={percent.to_string()} />
            <span aria-hidden="true">{ format!("{percent}%") }</span>
        </label>
    };
    html! {
        <Notice {text}>
            <Button word={words::CANCEL} onclick={actions.sending(Command::CancelReplay)} />
        </Notice>
    }
}

fn deletion_warning(actions: &Actions) -> Html {
    let on_dismiss = actions.changing(|| {
        browser::end_warning();
        PageEvent::DeletionWarned(false)
    });
    html! {
        <Notice tone={Tone::Undecided} text={words::SAFARI_DELETES.html()} {on_dismiss}>
            <Button word={words::SAVE} onclick={actions.clicking(Actions::save)} />
        </Notice>
    }
}

fn opening(actions: &Actions, opening: &Opening, page: &Page) -> Html {
    let said = words::opening(opening, page.kind);
    // A run has its sender's words as its title, but a story has a title of its own.
    let sent =
        if let Opening::Link { caption, .. } = opening { caption.heading.as_ref() } else { None };
    let is_guided = page.scene.as_ref().is_some_and(ViewModel::is_guided);
    let sent = sent.filter(|sent| is_guided && **sent != Heading::default());
    if said.is_none() && sent.is_none() {
        return html! {};
    }
    let tone = match opening {
        Opening::LinkRefused { .. } => Tone::Broken,
        Opening::Recovered(recovery) | Opening::File(recovery)
            if recovery.damaged.is_empty()
                && !recovery.is_taken_over
                && recovery.reopening != Reopening::RestartedEarly =>
        {
            Tone::Agreed
        }
        Opening::Recovered(_) | Opening::File(_) | Opening::Link { differs: true, .. } => {
            Tone::Undecided
        }
        Opening::New
        | Opening::Continued
        | Opening::Changed { .. }
        | Opening::Resumed
        | Opening::Link { .. }
        | Opening::Directories(_)
        | Opening::Waiting => Tone::Plain,
    };
    let text = html! { <>{ sent.map(sender) }{ said }</> };
    html! {
        <Notice {tone} {text} on_dismiss={actions.changing(|| PageEvent::OpeningRead)}>
            if matches!(opening, Opening::Directories(booted) if booted.is_short) {
                <Button word={words::FORCE} onclick={actions.clicking(force)} />
            }
        </Notice>
    }
}

/// Draws the words of a link's sender, set apart from the page's own.
fn sender(Heading { title, summary }: &Heading) -> Html {
    html! {
        <span class="sender">
            { words::SENDER_SAYS }
            <bdi>
                <b>{ sim_view::escape_bidi(title) }</b>
                { " " }
                { sim_view::escape_bidi(summary) }
            </bdi>
        </span>
    }
}

fn storage(actions: &Actions, status: &StorageStatus) -> Html {
    let Some(said) = words::storage_notice(status) else { return html! {} };
    let in_memory = actions.sending(Command::ContinueInMemory);
    let take_over = actions.sending(Command::TakeOver);
    let begin = |actions: &Actions| actions.try_to(Request::Begin(None));
    let (word, onclick, is_strong) = match status {
        StorageStatus::HeldByOtherTab => (words::TAKE_OVER, take_over, true),
        StorageStatus::Missing { .. }
        | StorageStatus::Full { .. }
        | StorageStatus::Failing { .. } => (words::CONTINUE_IN_MEMORY, in_memory.clone(), false),
        StorageStatus::Damaged { .. }
        | StorageStatus::TooLarge { .. }
        | StorageStatus::Unopened => (words::START_FRESH, actions.clicking(begin), false),
        StorageStatus::Newer { .. } => {
            (words::RELOAD, actions.clicking(|_| browser::reload()), true)
        }
        StorageStatus::InMemory { why: MemoryReason::Deleted } => {
            (words::KEEP, actions.clicking(keep), true)
        }
        StorageStatus::InMemory { why: MemoryReason::NoStorage } => {
            (words::SAVE, actions.clicking(Actions::save), false)
        }
        StorageStatus::InMemory { .. } => (words::TAKE_BACK, take_over, false),
        StorageStatus::Persistent { .. } => return html! {},
    };
    let is_unopened = matches!(
        status,
        StorageStatus::HeldByOtherTab
            | StorageStatus::Damaged { .. }
            | StorageStatus::TooLarge { .. }
            | StorageStatus::Unopened
            | StorageStatus::Newer { .. }
    );
    html! {
        <Notice tone={Tone::Undecided} text={said.html()}>
            if is_unopened {
                <Button word={words::NEW_IN_MEMORY} onclick={in_memory} />
                <Button word={words::OTHER_SESSIONS} onclick={actions.clicking(sessions::show)} />
            }
            <Button
                {word}
                {onclick}
                {is_strong}
            />
        </Notice>
    }
}

/// Stores the current run as a session.
pub(super) fn keep(actions: &Actions) {
    actions.try_to(Request::Keep);
}

/// Restarts n1 with `force-new-cluster`, as an operator would after losing the other members.
fn force(actions: &Actions) {
    actions.perform("kill n1".to_owned());
    actions.perform("restart n1 force-new-cluster".to_owned());
    actions.dispatch(PageEvent::OpeningRead);
}

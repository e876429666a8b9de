//! Lines under the top bar: how the run was opened, trouble with storage, a long replay, a limit, a rejected action.

use phrase::{Say as _, Text};
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::actions::{Actions, browser, crash_test, sessions};
use crate::model::layout::{Layout, Recovery};
use crate::model::page::{Page, PageEvent};
use crate::panels::text::{ToHtml as _, with_code};
use crate::words;
use web_protocol::{Caption, Command, MemoryReason, Opening, StorageStatus};

use super::cards::invariants::first_violation;
use super::focus::use_kept_focus;
use super::glyph::Icon;
use super::narration::{narration, trial};

/// Draws the notices, one below the other.
pub(crate) fn notices(actions: &Actions, page: &Page) -> Html {
    let (layout, mut all) = (page.navigation.layout, Vec::new());
    if page.navigation.recovery == Recovery::Open && layout == Layout::Workbench && page.visiting()
    {
        let back = act(actions, words::crash_test::BACK, true, crash_test::go_back);
        all.push(notice("plain", words::crash_test::watching(&page.navigation.verdict), back));
    } else if !page.navigation.is_loading && !layout.is_list() {
        all.extend(page.storage.as_ref().map(|status| storage(actions, status)));
        all.extend(page.announced_opening().map(|began| opening(actions, began, page)));
        if let Some(said) = &page.notice {
            let read = dismiss(actions, || PageEvent::NoticeRead);
            all.push(notice("undecided", with_code(&said.spoken()), read));
        }
    }
    if let Some(scene) = page.scene.as_ref().filter(|_| layout == Layout::Workbench) {
        let told = || Some(narration(actions, scene.narration.as_ref()?, scene.playback.playing));
        all.extend(page.story.trial.as_ref().map(|task| trial(actions, task)).or_else(told));
        all.extend(
            scene
                .playback
                .replay_percent
                .map(|percent| replay(actions, percent, scene.playback.is_running_ahead)),
        );
        // A frame has no drawers.
        all.extend(page.is_embedded.then(|| first_violation(actions, page, scene)).flatten());
        if page.warns_of_deletion && matches!(page.storage, Some(StorageStatus::Persistent { .. }))
        {
            all.push(deletion_warning(actions));
        }
    }
    let limit = page.scene.as_ref().and_then(|scene| scene.playback.limit);
    all.extend(limit.map(|limit| notice("undecided", with_code(&limit.say().spoken()), html! {})));
    all.extend(super::unsaved::notices(actions, page));
    all.extend(
        page.refusal
            .as_ref()
            .map(|why| notice("broken", why.html(), dismiss(actions, || PageEvent::RefusalRead))),
    );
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
    let progress = html! {
        <label class="replay">
            { what.html() }
            <progress max="100" value={percent.to_string()} />
            <span aria-hidden="true">{ format!("{percent}%") }</span>
        </label>
    };
    notice(
        "plain",
        progress,
        act(actions, words::CANCEL, false, |actions| actions.send(Command::CancelReplay)),
    )
}

fn deletion_warning(actions: &Actions) -> Html {
    let read = || {
        browser::end_warning();
        PageEvent::DeletionWarned(false)
    };
    notice(
        "undecided",
        words::SAFARI_DELETES,
        html! { <>{ act(actions, words::SAVE, false, Actions::save) }{ dismiss(actions, read) }</> },
    )
}

/// Draws a notice with its action buttons.
pub(crate) fn notice(kind: &'static str, said: impl Into<Html>, acts: Html) -> Html {
    html! {
        <div
            class="notice"
            data-kind={kind}
            role={if kind == "broken" { "alert" } else { "status" }}
        >
            <p>{ said.into() }</p>
            <div class="acts-inline">{ acts }</div>
        </div>
    }
}

fn opening(actions: &Actions, opening: &Opening, page: &Page) -> Html {
    let Some(said) = words::opening(opening, page.kind) else { return html! {} };
    let kind = match opening {
        Opening::LinkRefused { .. } => "broken",
        Opening::Recovered(recovery) | Opening::File(recovery)
            if recovery.damaged.is_empty() && !recovery.is_taken_over =>
        {
            "agreed"
        }
        Opening::Recovered(_) | Opening::File(_) | Opening::Link { differs: true, .. } => {
            "undecided"
        }
        Opening::New
        | Opening::Continued
        | Opening::Changed { .. }
        | Opening::Resumed
        | Opening::Link { .. }
        | Opening::Directories(_)
        | Opening::Waiting => "plain",
    };
    let acts = html! {
        <>
            if matches!(opening, Opening::Directories(booted) if booted.is_short) {
                { act(actions, words::FORCE, false, force) }
            }
            { dismiss(actions, || PageEvent::OpeningRead) }
        </>
    };
    let Opening::Link { caption, differs } = opening else { return notice(kind, said, acts) };
    if page.navigation.layout == Layout::Story {
        // A story introduces itself.
        let has_words = *differs || !caption.title.is_empty() || !caption.sentence.is_empty();
        return html! {
            if has_words {
                { notice(kind, html! { <>{ sender(caption) }{ differs.then_some(said) }</> }, acts) }
            }
        };
    }
    let again = act(actions, words::FROM_BEGINNING, false, |actions| {
        actions.go_to(0);
        actions.send(Command::Play { speed: None });
        actions.dispatch(PageEvent::OpeningRead);
    });
    notice(kind, html! { <>{ sender(caption) }{ said }</> }, html! { <>{ again }{ acts }</> })
}

/// Draws the words of a link's sender, set apart from the page's own.
fn sender(Caption { title, sentence, .. }: &Caption) -> Html {
    html! {
        if !title.is_empty() || !sentence.is_empty() {
            <span class="sender">
                { words::SENDER_SAYS }
                <bdi>
                    <b>{ title }</b>
                    { " " }
                    { sentence }
                </bdi>
            </span>
        }
    }
}

fn storage(actions: &Actions, status: &StorageStatus) -> Html {
    let Some(said) = words::storage_notice(status) else { return html! {} };
    let in_memory =
        |word| act(actions, word, false, |actions| actions.send(Command::ContinueInMemory));
    let acts = match status {
        StorageStatus::HeldByOtherTab => html! {
            <>
                { in_memory(words::NEW_IN_MEMORY) }
                { others(actions) }
                { act(actions, words::TAKE_OVER, true, |actions| actions.send(Command::TakeOver)) }
            </>
        },
        StorageStatus::Missing { .. }
        | StorageStatus::Full { .. }
        | StorageStatus::Failing { .. } => in_memory(words::CONTINUE_IN_MEMORY),
        StorageStatus::Damaged { .. }
        | StorageStatus::TooLarge { .. }
        | StorageStatus::Unopened => html! {
            <>
                { in_memory(words::NEW_IN_MEMORY) }
                { others(actions) }
                { act(actions, words::START_FRESH, false, |actions| actions.try_to(|id| Command::Begin { id, cluster: None })) }
            </>
        },
        StorageStatus::InMemory { why: MemoryReason::Deleted } => {
            act(actions, words::KEEP, true, keep)
        }
        StorageStatus::Newer { .. } => html! {
            <>
                { in_memory(words::NEW_IN_MEMORY) }
                { others(actions) }
                { act(actions, words::RELOAD, true, |_| browser::reload()) }
            </>
        },
        StorageStatus::InMemory { why: MemoryReason::NoStorage } => {
            act(actions, words::SAVE, false, Actions::save)
        }
        StorageStatus::InMemory { .. } => {
            act(actions, words::TAKE_BACK, false, |actions| actions.send(Command::TakeOver))
        }
        StorageStatus::Persistent { .. } => html! {},
    };
    notice("undecided", said, acts)
}

/// Offers the other sessions when one session cannot be opened.
fn others(actions: &Actions) -> Html {
    act(actions, words::OTHER_SESSIONS, false, sessions::show)
}

/// Stores the current run as a session.
pub(super) fn keep(actions: &Actions) {
    actions.try_to(|id| Command::Keep { id });
}

/// Restarts n1 with `force-new-cluster`, as an operator would after losing the other members.
fn force(actions: &Actions) {
    actions.perform("kill n1".to_owned());
    actions.perform("restart n1 force-new-cluster".to_owned());
    actions.dispatch(PageEvent::OpeningRead);
}

fn act(actions: &Actions, word: Text, strong: bool, act: impl Fn(&Actions) + 'static) -> Html {
    let actions = actions.clone();
    html! {
        <button
            class={classes!(strong.then_some("strong"))}
            onclick={Callback::from(move |_| act(&actions))}
        >
            { word.html() }
        </button>
    }
}

pub(super) fn dismiss(actions: &Actions, event: impl Fn() -> PageEvent + 'static) -> Html {
    html! {
        <button
            class="plain dismiss"
            aria-label={words::DISMISS.spoken()}
            title={words::DISMISS.spoken()}
            onclick={actions.changing(event)}
        >
            { Icon::Close.draw() }
        </button>
    }
}

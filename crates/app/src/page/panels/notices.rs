//! What must be said above the work: how the session began, trouble with storage, a refused act.

use std::rc::Rc;

use phrase::Text;
use sim::check::Violation;
use sim::hunt::Fate;
use yew::prelude::*;

use crate::page::actions::{Actions, browser, sessions, use_actions};
use crate::page::model::card::Card;
use crate::page::model::page::PageEvent;
use crate::page::model::search::RunSearch;
use crate::page::panels::text::ToHtml as _;
use crate::page::words;
use crate::protocol::{Caption, Command, MemoryReason, Opening, StorageStatus};

use super::search;

/// What there is to say.
#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// How the session began, until it was read.
    pub(crate) opening: Option<Opening>,
    /// Where the session is kept.
    pub(crate) storage: Option<StorageStatus>,
    /// What the last act was refused for.
    pub(crate) refusal: Option<AttrValue>,
    /// A promise that was broken, until that was read.
    pub(crate) violation: Option<Violation>,
    /// A search through other runs.
    pub(crate) search: Option<Rc<RunSearch>>,
    /// Whether the run is not the visitor's own.
    pub(crate) visiting: bool,
}

impl Props {
    /// Whether anything is said.
    pub(crate) fn any(&self) -> bool {
        self.refusal.is_some()
            || self.violation.is_some()
            || self.search.is_some()
            || self.opening.as_ref().and_then(words::opening).is_some()
            || self.storage.as_ref().and_then(words::storage_notice).is_some()
    }
}

/// The notices, one below the other.
#[component]
pub(crate) fn Notices(props: &Props) -> Html {
    let actions = use_actions();
    html! {
        <div class="notices">
            if let Some(status) = &props.storage { { storage(&actions, status) } }
            if let Some(began) = &props.opening { { opening(&actions, began, props.visiting) } }
            if let Some(broken) = &props.violation {
                { notice("broken", words::violation(broken), violation(&actions, broken)) }
            }
            if let Some(search) = &props.search { { search::said(&actions, search) } }
            if let Some(refusal) = &props.refusal {
                { notice("broken", refusal.as_str(), dismiss(&actions, words::DISMISS, || PageEvent::RefusalRead)) }
            }
        </div>
    }
}

fn violation(actions: &Actions, broken: &Violation) -> Html {
    html! {
        <>
            { search::choices(actions, &Fate::Broken(broken.promise)) }
            { dismiss(actions, words::PROMISES, || PageEvent::Open(Card::Promises)) }
            { dismiss(actions, words::DISMISS, || PageEvent::ViolationsRead) }
        </>
    }
}

/// A sentence with what can be done about it.
pub(crate) fn notice(kind: &'static str, said: impl Into<Html>, acts: Html) -> Html {
    html! {
        <div class="notice" data-kind={kind} role={if kind == "broken" { "alert" } else { "status" }}>
            <p>{ said.into() }</p><div class="acts-inline">{ acts }</div>
        </div>
    }
}

fn opening(actions: &Actions, opening: &Opening, visiting: bool) -> Html {
    let Some(said) = words::opening(opening) else { return html! {} };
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
        Opening::Fresh
        | Opening::Link { .. }
        | Opening::Scenario
        | Opening::Live
        | Opening::Directories(_)
        | Opening::Waiting => "plain",
    };
    let acts = html! {
        if visiting && *opening != Opening::Live {
            { act(actions, words::BACK_TO_MINE, false, |actions| { actions.ask(|id| Command::Return { id }); }) }
            { act(actions, words::KEEP_IT, false, keep) }
            if matches!(opening, Opening::Directories(booted) if booted.is_short) {
                { act(actions, words::FORCE, false, force) }
            }
            { dismiss(actions, words::STAY, || PageEvent::OpeningRead) }
        } else {
            { dismiss(actions, words::DISMISS, || PageEvent::OpeningRead) }
        }
    };
    let Opening::Link { caption, .. } = opening else { return notice(kind, said, acts) };
    let again = act(actions, words::FROM_BEGINNING, true, |actions| {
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
            <span class="sender">{ words::SENDER_SAYS }<bdi><b>{ title }</b>{ " " }{ sentence }</bdi></span>
        }
    }
}

fn storage(actions: &Actions, status: &StorageStatus) -> Html {
    let Some(said) = words::storage_notice(status) else { return html! {} };
    let in_memory =
        |word| act(actions, word, false, |actions| actions.send(Command::ContinueInMemory));
    let acts = match status {
        StorageStatus::HeldByOtherTab => html! {
            <>{ in_memory(words::NEW_IN_MEMORY) }{ others(actions) }{ act(actions, words::TAKE_OVER, true, |actions| actions.send(Command::TakeOver)) }</>
        },
        StorageStatus::Missing { .. } => in_memory(words::NEW_IN_MEMORY),
        StorageStatus::Full { .. } | StorageStatus::Failing { .. } => {
            in_memory(words::CONTINUE_IN_MEMORY)
        }
        StorageStatus::Damaged { .. } => html! {
            <>{ in_memory(words::NEW_IN_MEMORY) }{ others(actions) }{ act(actions, words::START_FRESH, false, |actions| actions.try_to(|id| Command::Begin { id, cluster: None })) }</>
        },
        StorageStatus::InMemory { why: MemoryReason::Deleted } => {
            act(actions, words::KEEP, true, keep)
        }
        StorageStatus::Newer { .. } => html! {
            <>{ in_memory(words::NEW_IN_MEMORY) }{ others(actions) }{ act(actions, words::RELOAD, true, |_| browser::reload()) }</>
        },
        StorageStatus::InMemory { .. } => {
            act(actions, words::TAKE_BACK, false, |actions| actions.send(Command::TakeOver))
        }
        StorageStatus::Persistent { .. } => html! {},
    };
    notice("undecided", said, acts)
}

/// One session that cannot be opened keeps nobody from another.
fn others(actions: &Actions) -> Html {
    act(actions, words::OTHER_SESSIONS, false, sessions::show)
}

/// Stores the session that is on the stage.
fn keep(actions: &Actions) {
    actions.try_to(|id| Command::Keep { id });
}

/// What an operator does whose other members are lost.
fn force(actions: &Actions) {
    actions.perform("kill n1".to_owned());
    actions.perform("restart n1 force-new-cluster".to_owned());
    actions.dispatch(PageEvent::OpeningRead);
}

fn act(actions: &Actions, word: Text, strong: bool, act: impl Fn(&Actions) + 'static) -> Html {
    let actions = actions.clone();
    html! {
        <button class={classes!(strong.then_some("strong"))} onclick={Callback::from(move |_| act(&actions))}>{ word.html() }</button>
    }
}

fn dismiss(actions: &Actions, word: Text, event: fn() -> PageEvent) -> Html {
    html! { <button onclick={actions.dispatching(move |_| event())}>{ word.html() }</button> }
}

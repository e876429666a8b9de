//! Shows the progress and result of a search that starts from a violated invariant or a failed expectation.

use phrase::{Say as _, Text};
use sim_view::search::{Failure, steepest};
use yew::prelude::*;

use crate::actions::{Actions, navigation, searcher};
use crate::model::layout::Layout;
use crate::model::page::PageEvent;
use crate::model::search::RunSearch;
use crate::words;
use web_protocol::search::Question;
use web_protocol::{Request, Source};

use super::notice::{Button, Notice};
use super::text::ToHtml as _;

/// Buttons that begin a search.
pub(crate) fn choices(actions: &Actions, fate: &Failure) -> Html {
    let button = |question, word: Text, title: Text| {
        let (actions, fate) = (actions.clone(), fate.clone());
        let begin = Callback::from(move |_| searcher::begin(&actions, &fate, question));
        html! { <button onclick={begin} title={title.spoken()}>{ word.html() }</button> }
    };
    html! {
        <>
            // Its answer is a place on the timeline, which a story does not have.
            if actions.page().navigation.layout != Layout::Story {
                { button(Question::Cause, words::CAUSE, words::CAUSE_TITLE) }
            }
            if matches!(fate, Failure::Broken(_)) {
                { button(Question::Fewest, words::FEWEST, words::FEWEST_TITLE) }
            }
        </>
    }
}

/// Draws the search's status above the cluster view.
pub(crate) fn said(actions: &Actions, search: &RunSearch) -> Html {
    let RunSearch { name, question, found } = search;
    let end = |word: Text, left: Option<RunSearch>| {
        let onclick = actions.clicking(move |actions| searcher::end(actions, left.clone()));
        html! { <Button {word} {onclick} /> }
    };
    if !found.is_done {
        let steps = found.scenario.as_deref().map(|text| lines(text).len());
        let said = words::searching(name, found.runs, steps);
        return html! { <Notice text={said}>{ end(words::STOP, Some(search.stopped())) }</Notice> };
    }
    let (said, way) = match (question, &found.scenario, steepest(&found.moments)) {
        (Question::Cause, _, Some((before, after))) => {
            let event = after.event;
            let go = {
                let actions = actions.clone();
                Callback::from(move |_| {
                    navigation::open_workbench(&actions);
                    actions.go_to(event);
                })
            };
            let way =
                html! { <button class="strong" onclick={go}>{ words::GO_THERE.html() }</button> };
            (words::cause(name, &before, &after, found.cause.as_ref()), way)
        }
        (Question::Cause, _, None) => (words::no_cause(name, &found.moments), html! {}),
        (Question::Fewest, Some(text), _) => {
            let said = html! {
                <>
                    { words::fewest(name, lines(text).len()) }
                    <code class="reproduction">{ lines(text).join("\n") }</code>
                </>
            };
            return html! {
                <Notice text={said}>{ opens(actions, search) }{ end(words::DISMISS, None) }</Notice>
            };
        }
        (Question::Fewest, None, _) => (words::no_cause(name, &[]), html! {}),
    };
    html! { <Notice text={said}>{ way }{ end(words::DISMISS, None) }</Notice> }
}

/// Returns the lines of a scenario without its comments.
fn lines(text: &str) -> Vec<&str> {
    text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#')).collect()
}

/// Draws the button that opens the reproduction at its violation. The steps stay listed.
fn opens(actions: &Actions, search: &RunSearch) -> Html {
    let search = search.clone();
    let open = actions.clicking(move |actions| {
        let (actions, search) = (actions.clone(), search.clone());
        let text = search.found.scenario.clone().unwrap_or_default();
        actions.clone().spawn(async move {
            if let Err(refusal) = actions.request(Request::Open(Source::Text(text))).await {
                return actions.dispatch(PageEvent::Refused(refusal.say()));
            }
            search.found.fails_at.into_iter().for_each(|event| actions.go_to(event));
            actions.dispatch(PageEvent::Search(Some(search)));
        });
    });
    html! { <button class="strong" onclick={open}>{ words::OPEN_FEWEST.html() }</button> }
}

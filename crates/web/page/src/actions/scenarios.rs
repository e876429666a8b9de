//! Loads the site's scenarios on first use, and opens them.

use std::rc::Rc;

use phrase::{Phrase, Say as _};
use wasm_bindgen_futures::spawn_local;
use yew::prelude::*;

use crate::model::page::PageEvent;
use crate::model::scenarios::{Scenario, named, parse};

use crate::words;
use web_protocol::{Answer, Request, Source};

use super::{Actions, draft, site};

/// Loads all scenarios.
pub(crate) async fn load() -> Result<Vec<Scenario>, Phrase> {
    let all = parse(&String::from_utf8_lossy(&site::load("scenarios").await?));
    if all.is_empty() { Err(words::FILE_GONE.into()) } else { Ok(all) }
}

/// Returns all scenarios, and loads them if the page does not have them yet.
pub(crate) async fn all(actions: &Actions) -> Result<Rc<Vec<Scenario>>, Phrase> {
    if let Some(all) = &actions.page().scenarios {
        return Ok(Rc::clone(all));
    }
    let all = Rc::new(load().await?);
    actions.dispatch(PageEvent::Scenarios(Rc::clone(&all)));
    Ok(all)
}

/// Replaces the editor's text with a scenario of the site, unless the user types during the download.
pub(crate) fn draft_from(actions: &Actions, name: &'static str) {
    let (actions, before) = (actions.clone(), actions.page().draft.clone());
    spawn_local(async move {
        let text = all(&actions).await.and_then(|all| {
            named(&all, name).map(|(one, _)| one.text.clone()).ok_or_else(|| words::no_story(name))
        });
        match text {
            Ok(text) if actions.page().draft == before => draft::save(&actions, &text),
            Ok(_) => {}
            Err(why) => actions.dispatch(PageEvent::Refused(why)),
        }
    });
}

/// Opens a scenario.
pub(crate) fn run(actions: &Actions, text: String) {
    actions.try_to(Request::Open(Source::Text(text)));
}

/// Runs the open run again from its beginning, without its injected bugs.
pub(crate) fn run_without_bugs(actions: &Actions) {
    let actions = actions.clone();
    actions.clone().spawn(async move {
        match actions.request(Request::Text).await {
            Ok(Answer::Text(text)) => run(&actions, words::fixed(&Scenario::of("", "", &text))),
            Ok(_) => {}
            Err(refusal) => actions.dispatch(PageEvent::Refused(refusal.say())),
        }
    });
}

/// Fetches the scenario text that a command asks for.
pub(crate) fn fetch_text(actions: Actions, request: Request, now: UseStateHandle<Option<Rc<str>>>) {
    let coming = actions.request(request);
    spawn_local(async move {
        match coming.await {
            Ok(Answer::Text(text)) => now.set(Some(text.into())),
            Ok(_) => {}
            Err(refusal) => actions.dispatch(PageEvent::Refused(refusal.say())),
        }
    });
}

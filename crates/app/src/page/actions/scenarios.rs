//! The scenarios of the site: loaded when they are wanted first, and put on the stage.

use std::rc::Rc;

use phrase::{Phrase, Say as _};
use wasm_bindgen_futures::spawn_local;
use yew::prelude::*;

use crate::page::model::card::{Card, Menu};
use crate::page::model::page::PageEvent;
use crate::page::model::scenarios::{Scenario, parse};

use crate::protocol::{Answer, Command, Speed};

use super::{Actions, site};

/// Loads all scenarios.
pub(crate) async fn load() -> Result<Vec<Scenario>, Phrase> {
    Ok(parse(&String::from_utf8_lossy(&site::load("scenarios").await?)))
}

/// Opens the gallery.
pub(crate) fn open_menu(actions: &Actions) {
    actions.dispatch(PageEvent::Open(Card::Menu(Menu::Scenarios)));
    let actions = actions.clone();
    spawn_local(async move {
        match load().await {
            Ok(scenarios) => actions.dispatch(PageEvent::Scenarios(scenarios)),
            Err(why) => actions.dispatch(PageEvent::Refused(why)),
        }
    });
}

/// Plays a scenario of the gallery, as fast as life.
pub(crate) fn play(actions: &Actions, name: &'static str) {
    let actions = actions.clone();
    spawn_local(async move {
        match load().await {
            Ok(scenarios) => {
                if let Some(scenario) = scenarios.into_iter().find(|one| one.name == name) {
                    run(&actions, scenario.text);
                    actions.send(Command::Play { speed: Some(Speed { num: 1, den: 1 }) });
                }
            }
            Err(why) => actions.dispatch(PageEvent::Refused(why)),
        }
    });
}

/// Puts a scenario on the stage.
pub(crate) fn run(actions: &Actions, text: String) {
    actions.try_to(move |id| Command::Load { id, text });
}

/// Gets the text of the run on the stage.
pub(crate) fn fetch_text(actions: Actions, now: UseStateHandle<Option<Rc<str>>>) {
    spawn_local(async move {
        match actions.request(|id| Command::Text { id }).await {
            Ok(Answer::Text(text)) => now.set(Some(text.into())),
            Ok(_) => {}
            Err(refusal) => actions.dispatch(PageEvent::Refused(refusal.say())),
        }
    });
}

//! The program that searches through other runs: a worker of its own, which begins with a search and ends with it.

use std::cell::RefCell;
use std::rc::Rc;

use sim::hunt::Fate;

use crate::bridge::{self, Heard, Program};
use crate::page::model::page::PageEvent;
use crate::page::model::search::RunSearch;
use crate::protocol::{Answer, Command};
use crate::search::{PART, PROGRAM, Question, Search};

use super::Actions;

/// The program, while there is one.
#[derive(Clone, Default)]
pub(crate) struct Searcher(Rc<RefCell<Option<Program>>>);

/// Searches from what became of the run on the stage.
pub(crate) fn begin(actions: &Actions, fate: &Fate, question: Question) {
    actions.dispatch(PageEvent::Close);
    actions.dispatch(PageEvent::Search(Some(RunSearch::new(fate, question))));
    let (actions, fate) = (actions.clone(), fate.clone());
    wasm_bindgen_futures::spawn_local(async move {
        if let Ok(Answer::Text(text)) = actions.request(|id| Command::Text { id }).await {
            start(&actions, Search { text, fate, question });
        }
    });
}

fn start(actions: &Actions, search: Search) {
    let (searcher, heard) = (actions.searcher().clone(), actions.clone());
    let program = Program::start(PROGRAM, PART, move |word| match word {
        Heard::Message(event) => match bridge::unpack(&event.data()) {
            Some(finding) => heard.dispatch(PageEvent::Found(finding)),
            // It listens.
            None => heard.searcher().0.borrow().iter().for_each(|program| program.say(&search)),
        },
        Heard::Error(event) => {
            event.prevent_default();
            heard.dispatch(PageEvent::Search(None));
            heard.dispatch(PageEvent::Refused(bridge::why(&event)));
        }
    });
    match program {
        Ok(program) => drop(searcher.0.replace(Some(program))),
        Err(error) => actions.dispatch(PageEvent::Refused(format!("{error:?}").into())),
    }
}

/// Ends the search; the page keeps what is left of it.
pub(crate) fn end(actions: &Actions, left: Option<RunSearch>) {
    actions.searcher().0.take();
    actions.dispatch(PageEvent::Search(left));
}

//! The UI's connection to the search worker, which lives for the duration of one search.

use std::cell::RefCell;
use std::rc::Rc;

use sim_view::search::Failure;

use crate::bridge::{self, Program, WorkerEvent};
use crate::model::page::PageEvent;
use crate::model::search::RunSearch;
use web_protocol::search::{PART, PROGRAM, Question, Search};
use web_protocol::{Answer, Request};

use super::Actions;

/// Holds the worker while a search is running.
#[derive(Clone, Default)]
pub(crate) struct Searcher(Rc<RefCell<Option<Program>>>);

/// Starts a search for a failure in the current run.
pub(crate) fn begin(actions: &Actions, fate: &Failure, question: Question) {
    actions.dispatch(PageEvent::Close);
    actions.dispatch(PageEvent::Search(Some(RunSearch::new(fate, question))));
    let (actions, fate) = (actions.clone(), fate.clone());
    wasm_bindgen_futures::spawn_local(async move {
        if let Ok(Answer::Text(text)) = actions.request(Request::Text).await {
            start(&actions, Search { text, fate, question });
        }
    });
}

fn start(actions: &Actions, search: Search) {
    let (searcher, heard) = (actions.searcher().clone(), actions.clone());
    let program = Program::start(PROGRAM, PART, move |word| match word {
        WorkerEvent::Message(event) => match web_protocol::unpack(&event.data()) {
            Some(finding) => heard.dispatch(PageEvent::Found(finding)),
            // The worker is ready.
            None => heard.searcher().0.borrow().iter().for_each(|program| program.say(&search)),
        },
        WorkerEvent::Error(event) => {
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

/// Stops the search and keeps the results so far.
pub(crate) fn end(actions: &Actions, left: Option<RunSearch>) {
    actions.searcher().0.take();
    actions.dispatch(PageEvent::Search(left));
}

//! What is done with the sessions of this browser. The answer of the worker shows in their card.

use std::rc::Rc;

use phrase::Say as _;

use crate::page::model::card::Card;
use crate::page::model::page::PageEvent;
use crate::page::model::sessions::Sessions;
use crate::protocol::{Answer, Command, RequestId, SessionAct};

use super::Actions;

/// Name of a saved session's file; it is recognized by its content.
pub(crate) const SESSION_FILE: &str = "session.quorarium";

/// Opens the card, or shows in it what there is now.
pub(crate) fn show(actions: &Actions) {
    carry_out(actions, false, |id| Command::Sessions { id });
}

/// Begins a session beside the others: with an engine's own first cluster, or that of a cluster's line.
pub(crate) fn begin(actions: &Actions, cluster: String) {
    carry_out(actions, true, |id| Command::Begin { id, cluster: Some(cluster) });
}

/// Stores the run on the stage as a session.
pub(crate) fn keep(actions: &Actions) {
    carry_out(actions, false, |id| Command::Keep { id });
}

/// Does something with a stored session. The card closes when another one comes onto the stage.
pub(crate) fn do_with(actions: &Actions, session: u32, act: SessionAct) {
    let opens = matches!(act, SessionAct::Open | SessionAct::TakeOver);
    carry_out(actions, opens, |id| Command::Stored { id, session, act });
}

/// Asks the worker for something. The card is closed then, or shows the new state.
fn carry_out(actions: &Actions, closes: bool, command: impl FnOnce(RequestId) -> Command) {
    let (actions, coming) = (actions.clone(), actions.request(command));
    wasm_bindgen_futures::spawn_local(async move {
        let event = match coming.await {
            Ok(Answer::Sessions(list)) => {
                PageEvent::Open(Card::Sessions(Rc::new(Sessions { list, doomed: None })))
            }
            Ok(Answer::File(bytes)) => return actions.download(SESSION_FILE, &bytes),
            Ok(_) if !closes => return show(&actions),
            Ok(_) => PageEvent::Done(|card| matches!(card, Card::Sessions(_))),
            Err(refusal) => PageEvent::Refused(refusal.say()),
        };
        actions.dispatch(event);
    });
}

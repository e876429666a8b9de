//! Actions on the sessions stored in this browser. Results appear in the sessions dialog.

use std::rc::Rc;

use phrase::Say as _;

use crate::model::card::Card;
use crate::model::page::PageEvent;
use crate::model::sessions::Sessions;
use web_protocol::{Answer, Command, RequestId, SessionAct};

use super::Actions;

/// The download name of a saved session. Opening a session does not depend on its name.
pub(crate) const SESSION_FILE: &str = "session.quorarium";

/// Opens or refreshes the sessions dialog.
pub(crate) fn show(actions: &Actions) {
    carry_out(actions, false, |id| Command::Sessions { id });
}

/// Creates a session, from an engine's default cluster or from a `cluster` line.
pub(crate) fn begin(actions: &Actions, cluster: String) {
    carry_out(actions, true, |id| Command::Begin { id, cluster: Some(cluster) });
}

/// Stores the current run as a session.
pub(crate) fn keep(actions: &Actions) {
    carry_out(actions, false, |id| Command::Keep { id });
}

/// Applies an operation to a stored session. The dialog closes if another session opens.
pub(crate) fn do_with(actions: &Actions, session: u32, act: SessionAct) {
    if act == SessionAct::Delete {
        actions.dispatch(PageEvent::Deleting(session));
    }
    let opens = matches!(act, SessionAct::Open | SessionAct::TakeOver);
    carry_out(actions, opens, |id| Command::Stored { id, session, act });
}

/// Sends a request, then closes or refreshes the dialog.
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

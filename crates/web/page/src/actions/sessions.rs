//! Actions on the sessions stored in this browser. Results appear in the sessions dialog.

use phrase::Say as _;

use crate::model::address::Address;
use crate::model::card::Card;
use crate::model::page::PageEvent;
use web_protocol::{Answer, Request, SessionAct, SessionId};

use super::{Actions, browser};

/// Opens or refreshes the sessions dialog.
pub(crate) fn show(actions: &Actions) {
    carry_out(actions, false, Request::Sessions);
}

/// Starts the page again after its worker has stopped, with the sessions dialog in place of the cluster.
pub(crate) fn show_after_stop() {
    crate::bridge::note_stop();
    browser::set_address(&Address::Workbench, false);
    browser::reload();
}

/// Creates a session, from an engine's default cluster or from a `cluster` line.
pub(crate) fn begin(actions: &Actions, cluster: String) {
    carry_out(actions, true, Request::Begin(Some(cluster)));
}

/// Stores the current run as a session.
pub(crate) fn keep(actions: &Actions) {
    carry_out(actions, false, Request::Keep);
}

/// Applies an operation to a stored session. The dialog closes if another session opens.
pub(crate) fn do_with(actions: &Actions, session: SessionId, act: SessionAct) {
    if act == SessionAct::Save {
        return actions.download_session(Request::Stored(session, act));
    }
    if act == SessionAct::Delete {
        actions.dispatch(PageEvent::Deleting(session));
    }
    let opens = matches!(act, SessionAct::Open | SessionAct::TakeOver);
    carry_out(actions, opens, Request::Stored(session, act));
}

/// Sends a request, then closes or refreshes the dialog.
fn carry_out(actions: &Actions, closes: bool, request: Request) {
    let coming = actions.request(request);
    let actions = actions.clone();
    wasm_bindgen_futures::spawn_local(async move {
        let event = match coming.await {
            Ok(Answer::Sessions(list)) => PageEvent::Sessions(list),
            Ok(_) if !closes => return show(&actions),
            Ok(_) => PageEvent::Done(|card| matches!(card, Card::Sessions(_))),
            Err(refusal) => PageEvent::Refused(refusal.say()),
        };
        actions.dispatch(event);
    });
}

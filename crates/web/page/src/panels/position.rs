//! Turns a log position (file and byte offset) into a link that opens the server's log at that record.

use phrase::Phrase;
use sim_view::Node;
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::inspected::{Detail, Panel, RecordPick};
use crate::model::page::PageEvent;
use crate::model::position::{named, place_in};
use crate::words;

/// Draws a position. Files that are not log segments get no link.
pub(crate) fn place(actions: &Actions, node: Node, file: &str, offset: u64) -> Html {
    let name = words::place(file, offset);
    match RecordPick::in_file(file, offset) {
        Some(record) => link(actions, node, record, &name),
        None => name.into(),
    }
}

/// Draws a server's message, linking the log position that exit messages contain.
pub(crate) fn linked(actions: &Actions, node: Node, said: &Phrase) -> Html {
    let message = said.to_string();
    let place = place_in(said.english())
        .and_then(|(record, file)| Some((record, named(&message, file, record.offset)?)));
    let Some((record, named)) = place else { return message.into() };
    html! {
        <>
            { &message[..named.start] }
            { link(actions, node, record, &message[named.clone()]) }
            { &message[named.end..] }
        </>
    }
}

fn link(actions: &Actions, node: Node, record: RecordPick, name: &str) -> Html {
    let actions = actions.clone();
    let go = Callback::from(move |_| {
        actions.dispatch(PageEvent::Close);
        actions.dispatch(PageEvent::Select(node));
        let detail = Detail { record: Some(record), ..Detail::of(Panel::Wal) };
        actions.dispatch(PageEvent::OpenDetail(detail));
    });
    html! { <button class="link" onclick={go}>{ name }</button> }
}

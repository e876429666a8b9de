//! The selected entry of the Raft log, with the ways to its record and its row.

use sim_view::{EntryState, EntryView, PagePick};
use web_protocol::Request;
use web_protocol::quantity::size;
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::inspected::{Detail, Panel};
use crate::panels::storage::canvas::Canvas;
use crate::panels::storage::database;
use crate::panels::text::{ToHtml as _, button};
use crate::words::{self, disk};

/// Draws the selected entry. Its buttons lead to its other places, and to the time when it was appended.
pub(super) fn selected(canvas: &Canvas<'_>, actions: &Actions, entry: &EntryView) -> Html {
    let EntryView { index, term, state, .. } = *entry;
    let rows = [
        (words::ENTRY, words::in_term(index, term)),
        (words::KIND, entry.kind.to_string()),
        (words::SAYS, entry.summary.to_string()),
        (words::DATA, size(entry.bytes)),
        (words::STATE, words::entry_state(state).to_string()),
    ];
    let actions = actions.clone();
    let seek = Callback::from(move |_| {
        let text = format!("index {index}");
        actions.try_to(Request::Find(text));
    });
    let write = canvas.props.writes.iter().find(|write| write.entry == Some((index, term)));
    let revision =
        write.filter(|_| entry.state == EntryState::Applied).and_then(|write| write.revision);
    let row = revision.map(|revision| database::detail(PagePick::Revision(revision, 0)));
    let link = |word, detail| canvas.opening(detail).map(|onclick| button("link", word, onclick));
    html! {
        <>
            <dl class="entry-detail">
                { for rows.iter().map(|(name, value)| html! { <><dt>{ name.html() }</dt><dd>{ value }</dd></> }) }
            </dl>
            <p class="revision-buttons">
                if entry.state != EntryState::Unstable {
                    { link(disk::SHOW_RECORD, Detail { entry: Some(index), ..Detail::of(Panel::Wal) }) }
                }
                { row.and_then(|row| link(disk::SHOW_ROW, row)) }
                { button("link", words::GO_TO_FIRST, seek) }
            </p>
        </>
    }
}

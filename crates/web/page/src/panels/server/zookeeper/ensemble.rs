//! The ensemble panels, which render the protocol tables computed by the worker, with titles and explanations.

use phrase::Phrase;
use sim_view::{Sheet, SheetKind, Tone, WriteView};
use yew::prelude::*;

use crate::panels::text::{around, within};
use crate::panels::tile::command;
use crate::words;

/// What a story's step highlights.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Pointed<'a> {
    Nothing,
    /// The server's phases, and its vote if it won the election.
    Server(&'a str),
    /// The copies of a transaction in the log tails.
    Transaction(u64),
}

/// Draws the phases, the log tails and the election. The tails show the values of the followed writes.
pub(super) fn overview(sheets: &[Sheet], pointed: Pointed<'_>, writes: &[WriteView]) -> Html {
    draw(sheets, false, pointed, writes)
}

/// Draws the leader's learners and proposals, and the configuration.
pub(super) fn internals(sheets: &[Sheet]) -> Html {
    draw(sheets, true, Pointed::Nothing, &[])
}

fn draw(sheets: &[Sheet], are_internal: bool, pointed: Pointed<'_>, writes: &[WriteView]) -> Html {
    use SheetKind::{Configuration, Learners, Proposals};
    let shown = sheets
        .iter()
        .filter(|one| matches!(one.kind, Learners | Proposals | Configuration) == are_internal);
    within("div", "sheets", shown.map(|one| sheet(one, pointed, writes)).collect::<Html>())
}

fn sheet(
    Sheet { kind, rows, remarks, zxids }: &Sheet,
    pointed: Pointed<'_>,
    writes: &[WriteView],
) -> Html {
    let (class, title, columns) = words::sheet(*kind);
    let mut parts = vec![within("h3", "", title)];
    if !rows.is_empty() {
        let names = columns.iter().map(|name| within("th", "", *name));
        let head = within("tr", "", names.chain(epochs(zxids)).collect::<Html>());
        let column = zxids.iter().position(|zxid| pointed == Pointed::Transaction(*zxid));
        let write = |zxid: &u64| writes.iter().find(|write| write.entry == Some((*zxid, 0)));
        let written: Vec<_> = [None].into_iter().chain(zxids.iter().map(write)).collect();
        let rows = rows.iter().map(|cells| {
            // Outside the phases, only the winner of an election has an agreed name.
            let (tone, name) = &cells[0];
            let is_pointed = pointed == Pointed::Server(name)
                && (*kind == SheetKind::Phases || *tone == Tone::Agreed);
            within(
                "tr",
                if is_pointed { "pointed" } else { "" },
                row(cells, column.map(|at| at + 1), &written),
            )
        });
        let all = std::iter::once(head).chain(rows);
        parts.push(within("table", "members", all.collect::<Html>()));
    }
    for (remark, values) in remarks {
        let class = if words::is_forecast(*remark) { "tag forecast" } else { "tag" };
        parts.push(within("p", class, words::remark(*remark, values)));
    }
    around("section", class, parts)
}

/// Draws one heading above the columns of each epoch.
fn epochs(zxids: &[u64]) -> impl Iterator<Item = Html> {
    zxids.chunk_by(|one, next| one >> 32 == next >> 32).map(|same| {
        html! { <th colspan={same.len().to_string()}>{ words::epoch(same[0] >> 32) }</th> }
    })
}

fn row(cells: &[(Tone, Phrase)], pointed: Option<usize>, written: &[Option<&WriteView>]) -> Html {
    let cell = |(at, (tone, text)): (usize, &(Tone, Phrase))| {
        let classes = match tone {
            Tone::Plain => ["", "pointed"],
            Tone::Agreed => ["agreed", "agreed pointed"],
            Tone::Undecided => ["undecided", "undecided pointed"],
            Tone::Broken => ["broken", "broken pointed"],
        };
        let write = written.get(at).copied().flatten().filter(|_| !text.is_empty());
        html! {
            <td
                class={classes[usize::from(pointed == Some(at) && !text.is_empty())]}
                data-name={(at == 0).then(|| text.to_string())}
                title={write.map(|write| write.label.to_string())}
            >
                { text.to_string() }
                { write.map(|write| command(&write.label, Some(write.color))) }
            </td>
        }
    };
    cells.iter().enumerate().map(cell).collect()
}

//! The protocol of an ensemble: the tables that the worker has filled, each with its title and its sentences.

use phrase::Phrase;
use sim::view::{Sheet, Tone};
use yew::prelude::*;

use crate::page::panels::text::{around, within};
use crate::page::words;

/// Draws the tables.
pub(super) fn draw(sheets: &[Sheet]) -> Html {
    within("div", "sheets", sheets.iter().map(sheet).collect::<Html>())
}

fn sheet(Sheet { kind, rows, remarks }: &Sheet) -> Html {
    let (class, title, columns) = words::sheet(*kind);
    let mut parts = vec![within("h3", "", title)];
    if !rows.is_empty() {
        let head =
            within("tr", "", columns.iter().map(|name| within("th", "", *name)).collect::<Html>());
        let all = std::iter::once(head).chain(rows.iter().map(|cells| row(cells)));
        parts.push(within("table", "members", all.collect::<Html>()));
    }
    for (remark, values) in remarks {
        parts.push(within("p", "tag", words::remark(*remark, values)));
    }
    around("section", class, parts)
}

fn row(cells: &[(Tone, Phrase)]) -> Html {
    let cell = |(tone, text): &(Tone, Phrase)| {
        let class = match tone {
            Tone::Plain => "",
            Tone::Agreed => "agreed",
            Tone::Undecided => "undecided",
            Tone::Broken => "broken",
        };
        within("td", class, text.to_string())
    };
    within("tr", "", cells.iter().map(cell).collect::<Html>())
}

//! Shows non-log files piece by piece next to their bytes: database pages with their key-value pairs, and `.snap`
//! messages.

use std::rc::Rc;

use files::report::Piece;
use sim_view::{PagePick, Window};
use wasm_bindgen::JsCast;
use web_sys::HtmlSelectElement;
use yew::prelude::*;

use crate::actions::use_actions;
use crate::model::directory::ROWS;
use crate::model::directory_files;
use crate::model::inspected::Detail;
use crate::panels::scroll::Scroll;
use crate::panels::server::hex::Record;
use crate::panels::storage::opened::of_directory::Files;
use crate::panels::tabs::go_along;
use crate::panels::text::{ToHtml as _, columns};
use crate::words;
use web_protocol::directory::{Pieces, Question, Server, stop};

use super::records::{Row, engine};

/// The initial window.
const BEGINNING: Window = Window { first: 0, rows: ROWS };

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    /// Files that can be inspected.
    pub(super) files: Vec<String>,
    /// The loaded pieces of the selected file.
    pub(super) window: Option<Rc<Pieces>>,
    /// The piece that is shown.
    pub(super) piece: Option<Rc<(u64, Piece)>>,
}

#[component]
pub(super) fn PieceList(props: &Props) -> Html {
    let actions = use_actions();
    let viewer = actions.directory_viewer().clone();
    let ask = Callback::from(move |(file, Window { first, rows })| {
        viewer.ask(Question::Pieces { file, first: first.into(), rows });
    });
    let first_file = props.files.first().cloned();
    let is_open = props.window.is_some();
    {
        let ask = ask.clone();
        use_effect_with((), move |()| {
            if let Some(file) = first_file.filter(|_| !is_open) {
                ask.emit((file, BEGINNING));
            }
        });
    }
    if props.files.is_empty() {
        return html! {
            <div class="empty">
                <p>{ words::NO_PAGES.html() }</p>
            </div>
        };
    }
    let Some(window) = &props.window else {
        return html! {
            <div class="empty">
                <p role="status">{ words::READING_PAGES.html() }</p>
            </div>
        };
    };
    let file = &window.file;
    let go = {
        let file = file.clone();
        ask.reform(move |window| (file.clone(), window))
    };
    let pick = {
        let (viewer, file) = (actions.directory_viewer().clone(), file.clone());
        Callback::from(move |number| viewer.ask(Question::Piece { file: file.clone(), number }))
    };
    let open = {
        let pick = pick.clone();
        let pieces = window.map.as_ref().map_or_default(|map| map.pieces.clone());
        Callback::from(move |detail: Detail| {
            let Some(PagePick::Id(id)) = detail.page else { return };
            let Some(&(_, number)) = pieces.iter().rfind(|(page, _)| *page <= id) else { return };
            pick.emit(number);
        })
    };
    let chosen = props.piece.as_ref().map(|piece| piece.0);
    let stop = stop(window.first, window.rows.len(), chosen);
    let head = columns(&[
        ("", words::OFFSET),
        ("", words::KIND),
        ("number", words::SIZE),
        ("", words::HOLDS),
    ]);
    let rows = window.rows.iter().zip(window.first..).map(|(row, number)| {
        html! {
            <Row
                key={number}
                {number}
                piece={row.clone()}
                picked={chosen == Some(number)}
                is_stop={number == stop}
                pick={pick.clone()}
            />
        }
    });
    html! {
        <>
            <div class="reading-bar">
                <span>{ words::pieces(window.total) }</span>
                { choice(&props.files, file, &ask) }
            </div>
            if let Some(map) = &window.map {
                <Files
                    view={Rc::new(directory_files::database(file, map, props.piece.as_ref().map(|it| &it.1)))}
                    engine={engine(Server::Etcd)}
                    {open}
                />
            }
            <div
                class="wal"
            >
                <Scroll
                    class="wal-list"
                    label={words::PAGES}
                    total={window.total}
                    first={window.first}
                    rows={window.rows.len()}
                    at={chosen}
                    ask={go}
                    onkeydown={|event: KeyboardEvent| go_along(&event)}
                >
                    <table class="wal-table pieces">
                        { head }
                        <tbody>{ for rows }</tbody>
                    </table>
                </Scroll>
                if let Some(piece) = &props.piece {
                    <Record piece={piece.1.clone()} />
                } else {
                    <div class="empty">
                        <p>{ words::PICK_A_PAGE.html() }</p>
                    </div>
                }
            </div>
        </>
    }
}

fn choice(files: &[String], chosen: &str, ask: &Callback<(String, Window)>) -> Html {
    let changed = ask.reform(|event: Event| {
        let select = event.target().and_then(|target| target.dyn_into::<HtmlSelectElement>().ok());
        (select.map_or_default(|select| select.value()), BEGINNING)
    });
    let option = |file: &String| {
        html! { <option value={file.clone()} selected={file == chosen}>{ file }</option> }
    };
    html! {
        <label class="number-field">
            { words::FILE }
            <select onchange={changed}>{ for files.iter().map(option) }</select>
        </label>
    }
}

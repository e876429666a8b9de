//! Shows a window of log records next to the selected record's bytes.

use std::rc::Rc;

use files::report::Piece;
use phrase::Text;
use sim_view::{WalRow, Window};
use wasm_bindgen::JsCast;
use web_sys::HtmlInputElement;
use yew::prelude::*;

use crate::actions::directory_viewer::DirectoryViewer;
use crate::actions::language::use_language;
use crate::actions::use_actions;
use crate::model::directory::ROWS;
use crate::model::directory_files;
use crate::model::engine::Engine;
use crate::model::inspected::{Detail, RecordPick};
use crate::panels::scroll::Scroll;
use crate::panels::server::hex::{Record, crc};
use crate::panels::storage::opened::of_directory::Files;
use crate::panels::tabs::go_along;
use crate::panels::text::{ToHtml as _, columns};
use crate::words::{self, EngineText};
use web_protocol::directory::{Question, Records, Server, stop};
use web_protocol::quantity::size;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    /// Records of the whole log; `None` without a log.
    pub(super) total: Option<u64>,
    pub(super) window: Rc<Records>,
    pub(super) record: Option<Rc<(u64, WalRow)>>,
    /// The kind of server that wrote the log.
    pub(super) server: Server,
}

#[component]
pub(super) fn RecordList(props: &Props) -> Html {
    let actions = use_actions();
    if props.total.is_none() {
        return html! {
            <div class="empty">
                <p>{ words::NO_LOG.html() }</p>
            </div>
        };
    }
    let window = &props.window;
    let viewer = actions.directory_viewer().clone();
    let go = {
        let viewer = viewer.clone();
        Callback::from(move |Window { first, rows }| {
            viewer.ask(Question::Records { first: first.into(), rows });
        })
    };
    let pick = {
        let viewer = viewer.clone();
        Callback::from(move |number| viewer.ask(Question::Record { number }))
    };
    let point = {
        let viewer = viewer.clone();
        Callback::from(move |detail: Detail| {
            if let Some(RecordPick { segment, offset }) = detail.record {
                viewer.ask(Question::At { segment, offset });
            }
        })
    };
    let chosen = props.record.as_ref().map(|record| record.0);
    let stop = stop(window.first, window.rows.len(), chosen);
    let go_to = match props.server {
        Server::Etcd => {
            number_field(words::GO_TO_INDEX, 0, move |index| viewer.ask(Question::Index { index }))
        }
        Server::Zookeeper => {
            transaction_field(words::GO_TO_TRANSACTION, String::new(), move |index| {
                viewer.ask(Question::Index { index });
            })
        }
    };
    let head = columns(&[
        ("", words::OFFSET),
        ("", words::KIND),
        ("number", engine(props.server).number_name),
        ("", words::CRC),
        ("", words::SAYS),
    ]);
    let rows = window.rows.iter().zip(window.first..).enumerate().map(|(n, (row, number))| {
        html! {
            <key={number}>
                { segment_head(window, n) }
                <Row
                    {number}
                    piece={row.piece.clone()}
                    log={(engine(props.server).record(row), row.crc_ok)}
                    picked={chosen == Some(number)}
                    is_stop={number == stop}
                    pick={pick.clone()}
                />
            </>
        }
    });
    html! {
        <>
            <div class="reading-bar">
                <span>{ words::records(window.total) }</span>
                { go_to }
            </div>
            <Files
                view={Rc::new(directory_files::log(window, props.record.as_deref()))}
                engine={engine(props.server)}
                open={point}
            />
            <div class="wal">
                <Scroll
                    class="wal-list"
                    label={words::RECORDS}
                    total={window.total}
                    first={window.first}
                    rows={window.rows.len()}
                    at={chosen}
                    ask={go}
                    onkeydown={|event: KeyboardEvent| go_along(&event)}
                >
                    <table class="wal-table">
                        { head }
                        <tbody>{ for rows }</tbody>
                    </table>
                </Scroll>
                if let Some(record) = &props.record {
                    <Record piece={record.1.piece.clone()} crc={(record.1.crc, record.1.crc_ok)} />
                } else {
                    <div class="empty">
                        <p>{ words::PICK_A_RECORD.html() }</p>
                    </div>
                }
            </div>
        </>
    }
}

fn segment_head(window: &Records, n: usize) -> Html {
    let sequence = window.rows[n].segment;
    let begins = n == 0 || window.rows[n - 1].segment != sequence;
    let segment = window.files.iter().find(|segment| begins && segment.seq == sequence);
    match segment {
        Some(segment) => html! {
            <tr class="segment">
                <td colspan="5" title={segment.name.clone()}>
                    { words::filled(&segment.name, segment.used_bytes, segment.bytes) }
                </td>
            </tr>
        },
        None => html! {},
    }
}

/// Returns the UI text for the engine that wrote a directory.
pub(super) fn engine(server: Server) -> &'static EngineText {
    let name = match server {
        Server::Etcd => "etcd",
        Server::Zookeeper => "zookeeper",
    };
    EngineText::of(Engine::of(name, false))
}

#[derive(Properties, PartialEq)]
pub(super) struct RowProps {
    pub(super) number: u64,
    pub(super) piece: Piece,
    /// For a log record, its index and whether its checksum is valid.
    #[prop_or_default]
    pub(super) log: Option<(String, bool)>,
    pub(super) picked: bool,
    /// Whether this row is the list's tab stop. Arrow keys reach the other rows.
    pub(super) is_stop: bool,
    /// Called with the number.
    pub(super) pick: Callback<u64>,
}

#[component]
pub(super) fn Row(props: &RowProps) -> Html {
    use_language();
    let (piece, number) = (&props.piece, props.number);
    let text = piece
        .damage
        .as_ref()
        .map_or_else(|| piece.summary.to_string(), |damage| format!("✗ {damage}"));
    let pick = props.pick.reform(move |_: MouseEvent| number);
    html! {
        <tr aria-selected={props.picked.to_string()} title={text.clone()} onclick={pick}>
            <td class="offset">{ piece.offset }</td>
            <td>
                <button
                    class="pick"
                    aria-pressed={props.picked.to_string()}
                    tabindex={if props.is_stop { "0" } else { "-1" }}
                >
                    { &piece.kind }
                </button>
            </td>
            if let Some((index, crc_ok)) = &props.log {
                <td class="number">{ index }</td>
                <td>{ crc(*crc_ok) }</td>
            } else {
                <td class="number">{ size(piece.length) }</td>
            }
            <td>{ text }</td>
        </tr>
    }
}

/// Draws an input for a zxid, in zkCli's notation or decimal, submitted with Enter.
pub(super) fn transaction_field(label: Text, value: String, take: impl Fn(u64) + 'static) -> Html {
    field(label, value, "text", move |text| transaction(text).map(&take).is_some())
}

/// Parses a typed zxid. Empty input is 0.
pub(super) fn transaction(text: &str) -> Option<u64> {
    match text.strip_prefix("0x") {
        Some(hex) => u64::from_str_radix(hex, 16).ok(),
        None if text.is_empty() => Some(0),
        None => text.parse().ok(),
    }
}

/// Draws a number input, submitted with Enter.
pub(super) fn number_field(label: Text, value: i64, take: impl Fn(u64) + 'static) -> Html {
    let value = if value > 0 { value.to_string() } else { String::new() };
    field(label, value, "numeric", move |text| {
        let number = if text.is_empty() { Some(0) } else { text.parse().ok() };
        number.map(&take).is_some()
    })
}

/// Draws an input submitted with Enter. `take` returns whether the text is valid. `mode` selects the on-screen
/// keyboard.
pub(super) fn field(
    label: Text,
    value: String,
    mode: &'static str,
    take: impl Fn(&str) -> bool + 'static,
) -> Html {
    let pressed = Callback::from(move |event: KeyboardEvent| {
        let input = event.target().and_then(|target| target.dyn_into::<HtmlInputElement>().ok());
        if let Some(input) = input {
            let is_taken = event.key() != "Enter" || take(input.value().trim());
            input.set_custom_validity(if is_taken { "" } else { words::WANTS_A_NUMBER.spoken() });
            input.report_validity();
        }
        if event.key() != "Escape" {
            event.stop_propagation();
        }
    });
    html! {
        <label class="number-field">
            { label }
            <input
                type="text"
                inputmode={mode}
                {value}
                onkeydown={pressed}
                autocomplete="off"
                enterkeyhint="go"
            />
        </label>
    }
}

/// Shows the record with its neighbours.
pub(super) fn jump(viewer: &DirectoryViewer, number: u64) {
    let first = crate::actions::directory_viewer::window_of(number);
    viewer.dispatch(crate::model::directory::ReadingEvent::Look(
        crate::model::directory::Look::Records,
    ));
    viewer.ask(Question::Records { first, rows: ROWS });
    viewer.ask(Question::Record { number });
}

//! The Export tab, and the parts it shares with repair: the download button and the list of omitted data.

use files::report::{Note, NoteKind};
use phrase::Text;
use web_sys::{HtmlInputElement, HtmlTextAreaElement};
use yew::prelude::*;

use crate::actions::{Actions, use_actions};
use crate::model::directory::{Directory, Look, ReadingEvent, RewriteProgress};
use crate::panels::text::{ToHtml as _, around, button, with_code, within};
use crate::words;
use web_protocol::directory::{ExportOptions, Rewrite, Server, Written};

use super::error;
use super::records::transaction;

/// Links to the repair, for data that a server cannot read.
pub(super) fn to_repair(actions: &Actions) -> Html {
    let viewer = actions.directory_viewer().clone();
    let go = Callback::from(move |_| viewer.dispatch(ReadingEvent::Look(Look::Overview)));
    html! {
        <>
            { words::TO_REPAIR_TEXT }
            { " " }
            <button class="link" onclick={go}>{ words::TO_REPAIR.html() }</button>
        </>
    }
}

/// Draws the result of an export. The status element always exists, so that screen readers announce its changes.
fn made(actions: &Actions, making: &RewriteProgress) -> Html {
    let (status, result) = match making {
        RewriteProgress::Not => (Text::of(""), Html::default()),
        RewriteProgress::Working => (words::EXPORTING, Html::default()),
        RewriteProgress::Refused(why) => (Text::of(""), error(why)),
        RewriteProgress::Made(written) => {
            let name = written.name.clone();
            let open =
                actions.clicking(move |actions| actions.directory_viewer().open_written(&name));
            let buttons = vec![
                download(actions, "choice strong", written),
                button("choice", words::OPEN_MADE, open),
            ];
            (
                words::written(written),
                html! { <>{ around("p", "act", buttons) }{ notes(written) }</> },
            )
        }
    };
    html! {
        <>
            <p role="status">{ status.html() }</p>
            { result }
        </>
    }
}

/// Draws the button that saves a new file.
pub(super) fn download(actions: &Actions, class: &'static str, written: &Written) -> Html {
    let name = written.name.clone();
    let onclick = actions.clicking(move |actions| actions.directory_viewer().save(&name));
    html! {
        <button {class} {onclick}>
            { words::DOWNLOAD.html() }
            { within("small", "", words::file_size(written)) }
        </button>
    }
}

/// Lists what a repair or an export did, and what it lost.
pub(super) fn notes(written: &Written) -> Html {
    let line = |note: &Note| {
        let class = match note.kind {
            NoteKind::Done | NoteKind::Confirmed => "",
            NoteKind::Served | NoteKind::Proved => "agreed",
            NoteKind::NotKept | NoteKind::Lost => "broken",
            NoteKind::Warning | NoteKind::Unproved => "undecided",
        };
        around(
            "li",
            "",
            vec![within("b", class, note.kind.label()), with_code(&note.text.spoken())],
        )
    };
    around("ul", "notes", written.notes.iter().map(line).collect())
}

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    /// The kind of server that wrote the directory.
    pub(super) server: Server,
    /// The keys to leave out at first, one per line.
    pub(super) without: String,
    /// Whether a repair might recover more data.
    pub(super) is_damaged: bool,
    pub(super) exported: RewriteProgress,
}

/// Draws the export options.
#[component]
pub(super) fn Export(props: &Props) -> Html {
    let actions = use_actions();
    let is_snapshot = use_state_eq(|| true);
    let (until, bump, without) = (use_node_ref(), use_node_ref(), use_node_ref());
    let is_etcd = props.server == Server::Etcd;
    let is_busy = props.exported == RewriteProgress::Working;
    let export = {
        let (viewer, until, bump) =
            (actions.directory_viewer().clone(), until.clone(), bump.clone());
        let (is_snapshot, without) = (is_etcd && *is_snapshot, without.clone());
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            if !is_busy {
                let (until, bump_revision) = (typed(&until), typed(&bump));
                let without = without.cast::<HtmlTextAreaElement>().map_or_default(|it| it.value());
                viewer.make(Rewrite::Export(ExportOptions {
                    is_snapshot,
                    until,
                    bump_revision,
                    without,
                }));
            }
        })
    };
    let form = |label: (Text, Text), snapshot: bool| {
        let chosen = is_snapshot.clone();
        let choose = Callback::from(move |_| chosen.set(snapshot));
        html! {
            <label class="form">
                <input
                    type="radio"
                    name="form"
                    checked={*is_snapshot == snapshot}
                    onchange={choose}
                />
                { caption(label) }
            </label>
        }
    };
    html! {
        <section class="making export">
            <p>{ words::EXPORT_TEXT.html() }</p>
            <form onsubmit={export}>
                if is_etcd {
                    <fieldset>
                        <legend class="only-heard">{ words::FORM.html() }</legend>
                        { form(words::AS_SNAPSHOT, true) }
                        { form(words::AS_DIRECTORY, false) }
                    </fieldset>
                    { number(words::UNTIL_REVISION, DECIMAL, until) }
                    { number(words::BUMP, DECIMAL, bump) }
                    <label class="lines">
                        { caption(words::LEAVE_OUT) }
                        <textarea
                            ref={without}
                            class="mono"
                            rows="3"
                            spellcheck="false"
                            defaultvalue={props.without.clone()}
                        />
                    </label>
                } else {
                    { number(words::UNTIL_TRANSACTION, TRANSACTION, until) }
                }
                <button class="choice strong" aria-disabled={is_busy.to_string()}>
                    { words::EXPORT.html() }
                </button>
            </form>
            { made(&actions, &props.exported) }
            if is_etcd {
                <p class="advice">
                    { words::REHEARSE_TEXT }
                    { " " }
                    { super::rehearse(&actions, props.server, "link") }
                </p>
            }
            if props.is_damaged && matches!(props.exported, RewriteProgress::Refused(_)) {
                <p class="advice">{ to_repair(&actions) }</p>
            }
        </section>
    }
}

/// Parses a field, which the browser has validated. Empty input is 0.
fn typed(field: &NodeRef) -> u64 {
    let field = field.cast::<HtmlInputElement>();
    field.and_then(|field| transaction(&field.value())).unwrap_or(0)
}

/// A revision, as a field's `pattern`.
const DECIMAL: &str = "[0-9]{1,18}";
/// A transaction, in either notation.
const TRANSACTION: &str = "0x[0-9a-fA-F]{1,16}|[0-9]{1,19}";

fn caption((name, text): (Text, Text)) -> Html {
    around("span", "", vec![within("b", "", name), " ".into(), with_code(text.spoken())])
}

fn number(label: (Text, Text), pattern: &'static str, field: NodeRef) -> Html {
    html! {
        <label class="number">
            { caption(label) }
            <input
                ref={field}
                type="text"
                {pattern}
                title={words::WANTS_A_NUMBER.spoken()}
                autocomplete="off"
            />
        </label>
    }
}

/// Draws the export form for the open directory.
pub(super) fn export(directory: &Directory) -> Html {
    let Directory { description, exported, diagnosis, without, .. } = directory;
    let has_deltas = diagnosis.as_ref().is_some_and(|it| it.needs_export);
    let is_damaged = diagnosis.as_ref().is_some_and(|it| it.needs_repair) && !has_deltas;
    html! {
        <Export
            server={description.server}
            without={without.clone()}
            {is_damaged}
            exported={exported.clone()}
        />
    }
}

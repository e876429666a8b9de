//! Repair and export: new files to save, with the list of what is not in them.

use files::report::{Note, NoteKind};
use phrase::Text;
use web_sys::HtmlInputElement;
use yew::prelude::*;

use crate::page::actions::reader::Reader;
use crate::page::actions::{Actions, use_actions};
use crate::page::model::directory::{Directory, Look, Making, ReadingEvent};
use crate::page::panels::text::{ToHtml as _, with_code};
use crate::page::words;
use crate::reader::protocol::{Rewrite, Server, Wanted, Written};

use super::damage::is_repairable;
use super::records::transaction;

/// Below a verdict of damage: what can be done about it.
pub(super) fn repair(actions: &Actions, directory: &Directory, release: &str) -> Html {
    let rewrite = Rewrite::Repair { release: release.to_owned() };
    html! {
        <section class="making" aria-label={words::REPAIR.spoken()}>
            <p class="act">
                { start(actions, &directory.repaired, rewrite) }
                <span>{ words::REPAIR_TEXT.html() }</span>
            </p>
            { made(actions, &directory.repaired, words::REPAIRING) }
        </section>
    }
}

/// For those who want what a server would not read: where the repair is.
pub(super) fn to_repair(actions: &Actions) -> Html {
    let reader = actions.reader().clone();
    let go = Callback::from(move |_| reader.dispatch(ReadingEvent::Look(Look::Damage)));
    html! {
        <>{ words::TO_REPAIR_TEXT }{ " " }<button class="link" onclick={go}>{ words::TO_REPAIR.html() }</button></>
    }
}

/// The button that starts a repair, one at a time.
fn start(actions: &Actions, making: &Making, rewrite: Rewrite) -> Html {
    let (reader, is_busy) = (actions.reader().clone(), *making == Making::Working);
    let start = Callback::from(move |_| {
        if !is_busy {
            reader.make(rewrite.clone());
        }
    });
    html! { <button class="choice" aria-disabled={is_busy.to_string()} onclick={start}>{ words::REPAIR.html() }</button> }
}

/// What came of it. The status is there from the beginning, so that screen readers say what changes in it.
fn made(actions: &Actions, making: &Making, working: Text) -> Html {
    let status = match making {
        Making::Not | Making::Refused(_) => Text::of(""),
        Making::Working => working,
        Making::Made(written) => words::written(written),
    };
    html! {
        <>
            <p role="status">{ status.html() }</p>
            if let Making::Refused(why) = making { <p class="fatal" role="alert">{ why.html() }</p> }
            if let Making::Made(written) = making { { file(actions, written) } }
        </>
    }
}

fn file(actions: &Actions, written: &Written) -> Html {
    let act = |act: fn(&Reader, &str)| {
        let (reader, name) = (actions.reader().clone(), written.name.clone());
        Callback::from(move |_| act(&reader, &name))
    };
    html! {
        <>
            <p class="act">
                <button class="choice strong" onclick={act(Reader::save)}>{ words::save(written) }</button>
                <button class="choice" title={words::OPEN_MADE_TITLE.spoken()} onclick={act(Reader::open_written)}>{ words::OPEN_MADE.html() }</button>
            </p>
            <ul class="notes">{ for written.notes.iter().map(line) }</ul>
        </>
    }
}

fn line(said: &Note) -> Html {
    let class = match said.kind {
        NoteKind::Done => "",
        NoteKind::Served => "agreed",
        NoteKind::NotKept => "broken",
        NoteKind::Warning => "undecided",
    };
    html! { <li><b {class}>{ said.kind.words().html() }</b>{ &said.text }</li> }
}

/// What is shown.
#[derive(Properties, PartialEq)]
pub(super) struct Props {
    /// Whose directory it is.
    pub(super) server: Server,
    /// Whether it has a log: a snapshot file has none, and is best made a directory.
    pub(super) has_log: bool,
    /// Whether a repair may have more of its state.
    pub(super) is_damaged: bool,
    pub(super) exported: Making,
}

/// The few choices that an export has.
#[component]
pub(super) fn Export(props: &Props) -> Html {
    let actions = use_actions();
    let is_snapshot = use_state_eq(|| props.has_log);
    let (until, bump) = (use_node_ref(), use_node_ref());
    let is_etcd = props.server == Server::Etcd;
    let is_busy = props.exported == Making::Working;
    let export = {
        let (reader, until, bump) = (actions.reader().clone(), until.clone(), bump.clone());
        let is_snapshot = is_etcd && *is_snapshot;
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            if !is_busy {
                let (until, bump_revision) = (typed(&until), typed(&bump));
                reader.make(Rewrite::Export(Wanted { is_snapshot, until, bump_revision }));
            }
        })
    };
    let form = |(name, text): (Text, Text), snapshot: bool| {
        let chosen = is_snapshot.clone();
        let choose = Callback::from(move |_| chosen.set(snapshot));
        html! {
            <label class="form">
                <input type="radio" name="form" checked={*is_snapshot == snapshot} onchange={choose} />
                <span><b>{ name.html() }</b>{ " " }{ with_code(text.spoken()) }</span>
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
                } else {
                    { number(words::UNTIL_TRANSACTION, TRANSACTION, until) }
                }
                <button class="choice" aria-disabled={is_busy.to_string()}>{ words::EXPORT.html() }</button>
            </form>
            { made(&actions, &props.exported, words::EXPORTING) }
            if props.is_damaged && matches!(props.exported, Making::Refused(_)) {
                <p class="advice">{ to_repair(&actions) }</p>
            }
        </section>
    }
}

/// What a field has; 0 for nothing. The browser lets only numbers through that fit.
fn typed(field: &NodeRef) -> u64 {
    let field = field.cast::<HtmlInputElement>();
    field.and_then(|field| transaction(&field.value())).unwrap_or(0)
}

/// A revision, as a field's `pattern`.
const DECIMAL: &str = "[0-9]{1,18}";
/// A transaction, in either notation.
const TRANSACTION: &str = "0x[0-9a-fA-F]{1,16}|[0-9]{1,19}";

fn number((name, text): (Text, Text), pattern: &'static str, field: NodeRef) -> Html {
    html! {
        <label class="number">
            <span><b>{ name.html() }</b>{ " " }{ text }</span>
            <input ref={field} type="text" {pattern} title={words::WANTS_A_NUMBER.spoken()} autocomplete="off" />
        </label>
    }
}

/// The form for what is open.
pub(super) fn export(directory: &Directory) -> Html {
    let Directory { description, exported, verdict, .. } = directory;
    let is_damaged = verdict.as_ref().is_some_and(|found| is_repairable(found));
    html! {
        <Export server={description.server} has_log={description.records.is_some()} {is_damaged} exported={exported.clone()} />
    }
}

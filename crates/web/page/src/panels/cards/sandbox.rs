//! The `MemoryStorage` playground: the array `ents`, the effect of the last call, and a form for each method.

use phrase::Text;
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlInputElement};
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::model::sandbox::{Call, Method, Returned, Sandbox};
use crate::panels::entry_marks::{bare_tile, struck};
use crate::panels::glyph::drawn;
use crate::panels::source::{DetailLevel, source};
use crate::panels::text::{ToHtml as _, around, button, with_code, within};
use crate::words::{self, Signature};

/// The storage, and the last call with what it returned.
type State = UseStateHandle<(Sandbox, Option<(&'static str, Call)>)>;

#[component]
pub(super) fn Storage() -> Html {
    use_language();
    let state: State = use_state(|| (Sandbox::filled(), None));
    let ((sandbox, last), emptied) = (&*state, state.setter());
    let ents = sandbox.ents();
    let added = last.as_ref().map_or(0, |(_, call)| call.added);
    let empty = Callback::from(move |_| emptied.set(Default::default()));
    html! {
        <>
            { within("p", "", with_code(words::SANDBOX_TEXT.spoken())) }
            <div class="playground">
                <div class="state">
                    { array(&ents, added) }
                    { within("p", "tag", words::sandbox_facts(&ents, sandbox.snapshot())) }
                    <div role="status" class="outcome">
                        { last.as_ref().map(|(name, call)| outcome(name, call)) }
                    </div>
                </div>
                <div class="methods">
                    { for words::METHODS.into_iter().map(|method| form(&state, method)) }
                    { button("mono", Text::of(words::SANDBOX_NEW), empty) }
                </div>
            </div>
            { source("@storage", DetailLevel::List) }
        </>
    }
}

/// Draws `ents`, with the last `added` entries marked as new.
fn array(ents: &[(u64, u64)], added: usize) -> Html {
    let cell = |(at, entry): (usize, &(u64, u64))| {
        let (class, sign) = match at {
            0 => ("sentinel", ""),
            _ if at + added >= ents.len() => ("added", "+ "),
            _ => ("run", ""),
        };
        format!("<li>{}</li>", bare_tile(class, &format!("{sign}[{at}]"), *entry))
    };
    drawn(format!(
        "<ol class=\"array\">{}</ol>",
        ents.iter().enumerate().map(cell).collect::<String>()
    ))
}

/// Draws what a call returned, the branches that it took, and the entries that it removed.
fn outcome(name: &str, call: &Call) -> Html {
    let has_failed = matches!(call.returned, Returned::Error(_) | Returned::TooLong);
    let class = if has_failed { "returned broken" } else { "returned" };
    let mut lines = vec![within("p", class, words::returned(name, &call.returned))];
    let branches = call.locals.map_or_default(words::append_branches);
    lines.extend(branches.iter().map(|line| within("p", "", with_code(line))));
    if !call.removed.is_empty() {
        let cells = drawn(format!("<span> {}</span>", struck(&call.removed)));
        lines.push(around("p", "went", vec![words::REMOVED.html(), cells]));
    }
    lines.into_iter().collect()
}

fn form(state: &State, (method, name, parameters): Signature) -> Html {
    let state = state.clone();
    let call = Callback::from(move |event: SubmitEvent| {
        event.prevent_default();
        let mut sandbox = state.0.clone();
        let call = sandbox.run(method, numbers(&event.target_unchecked_into()));
        state.set((sandbox, Some((name, call))));
    });
    // Use raw markup, so that rendering the array again does not reset the fields.
    let field = |(label, value): &(&str, &str)| {
        let title = words::WANTS_A_NUMBER;
        drawn(format!(
            "<label>{label} <input required inputmode=\"numeric\" pattern=\"[0-9]{{1,9}}\" title=\"{title}\" value=\"{value}\"></label>"
        ))
    };
    let hint = (method == Method::Entries).then(|| within("span", "tag", words::ENTRY_SIZE));
    html! {
        <form aria-label={name} onsubmit={call}>
            { within("button", "mono", name) }
            { for parameters.iter().map(field).chain(hint) }
        </form>
    }
}

/// Reads a form's fields, which the browser has validated. Missing fields are 0.
fn numbers(form: &Element) -> [u32; 3] {
    let field = |at| {
        form.query_selector_all("input")
            .ok()?
            .get(at)?
            .unchecked_into::<HtmlInputElement>()
            .value()
            .parse()
            .ok()
    };
    [0, 1, 2].map(|at| field(at).unwrap_or(0))
}

//! A `MemoryStorage` to play with: its array, and a small form for each method.

use phrase::Text;
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlInputElement};
use yew::prelude::*;

use crate::page::actions::language::use_language;
use crate::page::model::sandbox::{Returned, Sandbox};
use crate::page::panels::glyph::drawn;
use crate::page::panels::source::{Room, source};
use crate::page::panels::text::{button, with_code, within};
use crate::page::words::{self, Signature};

/// The storage, and the last call with what it returned.
type State = UseStateHandle<(Sandbox, Option<(&'static str, Returned)>)>;

#[component]
pub(super) fn Storage() -> Html {
    use_language();
    let state: State = use_state(|| (Sandbox::filled(), None));
    let ((sandbox, last), emptied) = (&*state, state.setter());
    let ents = sandbox.ents();
    let has_failed = matches!(last, Some((_, Returned::Error(_) | Returned::TooLong)));
    html! {
        <>
            { within("p", "", with_code(words::SANDBOX_TEXT.spoken())) }
            { array(&ents) }
            { within("p", "tag", words::sandbox_facts(&ents, sandbox.snapshot())) }
            <pre role="status" class={has_failed.then_some("broken")}>{ last.as_ref().map(|(name, returned)| words::returned(name, returned)) }</pre>
            <div class="methods">
                { for words::METHODS.into_iter().map(|method| form(&state, method)) }
                { button("mono", Text::of(words::SANDBOX_NEW), Callback::from(move |_| emptied.set(Default::default()))) }
            </div>
            { source("@storage", Room::List) }
        </>
    }
}

fn array(ents: &[(u64, u64)]) -> Html {
    let cell = |(at, (index, term)): (usize, &(u64, u64))| {
        let (class, sign) = if at == 0 { (" sentinel", "◇") } else { ("", "") };
        format!(
            "<li class=\"entry{class}\"><span class=\"at\">{sign}[{at}]</span><span class=\"index\">{index}</span><span class=\"term\">t{term}</span></li>"
        )
    };
    drawn(format!(
        "<ol class=\"array\">{}</ol>",
        ents.iter().enumerate().map(cell).collect::<String>()
    ))
}

fn form(state: &State, (method, name, parameters): Signature) -> Html {
    let state = state.clone();
    let call = Callback::from(move |event: SubmitEvent| {
        event.prevent_default();
        let mut sandbox = state.0.clone();
        let returned = sandbox.call(method, numbers(&event.target_unchecked_into()));
        state.set((sandbox, Some((name, returned))));
    });
    // As markup, so that what was typed stays when the array is drawn again.
    let field = |(label, value): &(&str, &str)| {
        let title = words::WANTS_A_NUMBER;
        drawn(format!(
            "<label>{label} <input required inputmode=\"numeric\" pattern=\"[0-9]{{1,9}}\" title=\"{title}\" value=\"{value}\"></label>"
        ))
    };
    html! { <form aria-label={name} onsubmit={call}>{ within("button", "mono", name) }{ for parameters.iter().map(field) }</form> }
}

/// Reads the fields of a form, which the browser has checked; 0 for those that it lacks.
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

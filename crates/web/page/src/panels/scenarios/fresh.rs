//! The dialog for a new cluster, with an explanation of each setting.

use phrase::Text;
use wasm_bindgen::JsCast;
use web_sys::{HtmlInputElement, HtmlSelectElement};
use yew::prelude::*;

use crate::actions::{sessions, use_actions};
use crate::model::page::PageEvent;
use crate::panels::text::ToHtml as _;
use crate::words::new_cluster::{Chosen, ENGINE, FIRST_SETTING, SCALE};
use crate::words::{self, FORMS};

#[component]
pub(crate) fn Fresh() -> Html {
    let actions = use_actions();
    let chosen = use_state(|| Chosen::first(0));
    let line = chosen.line();
    let start = {
        let (actions, line) = (actions.clone(), line.clone());
        Callback::from(move |_| {
            actions.dispatch(PageEvent::Close);
            sessions::begin(&actions, line.clone());
        })
    };
    let (engine, settings) = FORMS[chosen.form];
    let engines = FORMS.map(|(engine, _)| (Text::of(engine.name), engine.facts.name));
    let system = ("system", words::SYSTEM, Text::of(""));
    let mut rows = vec![row(&chosen, ENGINE, system, &engines, engine.facts.name)];
    let scale = (&words::SCALE, words::SCALE.options[usize::from(chosen.is_real)].1);
    let others = settings.iter().zip(chosen.values.iter().map(String::as_str));
    for (place, (one, value)) in (SCALE..).zip([scale].into_iter().chain(others)) {
        rows.push(row(&chosen, place, (one.key, one.name, one.says), one.options, value));
    }
    html! {
        <>
            <dl class="settings">{ for rows }</dl>
            <pre>{ &line }</pre>
            <p>{ words::FRESH_COSTS.html() }</p>
            <div class="choices">
                <button class="strong" onclick={start}>{ words::START.html() }</button>
            </div>
        </>
    }
}

fn row(
    chosen: &UseStateHandle<Chosen>,
    place: usize,
    (id, name, says): (&'static str, Text, Text),
    options: &[(Text, &'static str)],
    value: &str,
) -> Html {
    let handle = chosen.clone();
    let change = Callback::from(move |event: Event| {
        let Some(target) = event.target() else { return };
        let value = match target.dyn_into::<HtmlSelectElement>() {
            Ok(select) => select.value(),
            Err(other) => other.unchecked_into::<HtmlInputElement>().value(),
        };
        handle.set(handle.with(place, &value));
    });
    // Give each form and scale its own elements, because the browser keeps a control's selection.
    let variant = (place >= FIRST_SETTING).then_some((chosen.form, chosen.is_real));
    let key = format!("{place} {variant:?}");
    html! {
        <key={key}>
            <dt>
                <label for={id}>{ name.html() }</label>
            </dt>
            <dd>
                if options.len() > 1 {
                    <select {id} onchange={change}>
                        { for options.iter().map(|(name, option)| html! {
                            <option value={*option} selected={*option == value}>{ name.html() }</option>
                        }) }
                    </select>
                } else {
                    <input {id} onchange={change} value={value.to_owned()} inputmode="numeric" />
                }
                <span class="tag">{ says.html() }</span>
            </dd>
        </>
    }
}

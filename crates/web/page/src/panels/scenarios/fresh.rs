//! The dialog for a new cluster, with an explanation of each setting.

use phrase::Text;
use wasm_bindgen::JsCast;
use web_sys::{HtmlInputElement, HtmlSelectElement};
use yew::prelude::*;

use crate::actions::{sessions, use_actions};
use crate::model::page::PageEvent;
use crate::panels::text::ToHtml as _;
use crate::words::{self, FORMS};

/// The form's values.
#[derive(Clone)]
struct Chosen {
    /// The engine's index in [`FORMS`].
    form: usize,
    /// A value for each of that engine's settings.
    values: Vec<String>,
}

impl Chosen {
    /// Returns a form's default values.
    fn first(form: usize) -> Chosen {
        let values = FORMS[form].1.iter().map(|setting| setting.options[0].1.to_owned());
        Chosen { form, values: values.collect() }
    }

    /// Returns the `cluster` line for these values.
    fn line(&self) -> String {
        let (engine, settings) = FORMS[self.form];
        let set = settings.iter().zip(&self.values).filter(|(_, value)| !value.is_empty());
        let settings = set.map(|(setting, value)| format!(" {}={value}", setting.key));
        let first = std::iter::once(format!("cluster {}", engine.facts.name));
        first.chain(settings).collect::<String>() + engine.facts.new_cluster
    }

    /// Returns the values after one control has changed. Control 0 selects the engine.
    fn with(&self, place: usize, value: &str) -> Chosen {
        let Some(setting) = place.checked_sub(1) else {
            return Chosen::first(usize::from(value == FORMS[1].0.facts.name));
        };
        let mut changed = self.clone();
        value.trim().clone_into(&mut changed.values[setting]);
        changed
    }
}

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
    let mut rows =
        vec![row(&chosen, 0, ("system", words::SYSTEM, Text::of("")), &engines, engine.facts.name)];
    for (place, (one, value)) in (1..).zip(settings.iter().zip(&chosen.values)) {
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
    // Give each form its own elements, because the browser keeps a control's selection.
    let key = if place == 0 { 0 } else { place * FORMS.len() + chosen.form };
    html! {
        <key={key}>
            <dt><label for={id}>{ name.html() }</label></dt>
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

#[cfg(test)]
mod tests {
    use sim::Scenario;

    use super::*;

    #[test]
    fn every_choice_is_a_cluster() {
        for (engine, settings) in FORMS {
            let first = Chosen::first(0).with(0, engine.facts.name);
            let cluster = Scenario::parse(&first.line()).expect("what is offered first").cluster;
            assert_eq!(cluster.engine.engine().name, engine.facts.name);
            for (place, setting) in (1..).zip(settings) {
                for (name, option) in setting.options {
                    let parsed = Scenario::parse(&first.with(place, option).line());
                    parsed.unwrap_or_else(|error| panic!("{name}: {error}"));
                }
            }
        }
    }
}

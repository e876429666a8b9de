//! The dialog for a new cluster, with an explanation of each setting.

use phrase::Text;
use wasm_bindgen::JsCast;
use web_sys::{HtmlInputElement, HtmlSelectElement};
use yew::prelude::*;

use crate::actions::{sessions, use_actions};
use crate::model::page::PageEvent;
use crate::panels::text::ToHtml as _;
use crate::words::{self, FORMS};

/// The controls that precede an engine's settings.
const ENGINE: usize = 0;
const SCALE: usize = 1;
const FIRST_SETTING: usize = 2;

/// The form's values.
#[derive(Clone)]
struct Chosen {
    /// The engine's index in [`FORMS`].
    form: usize,
    /// Whether the user has asked for the real server's defaults.
    is_real: bool,
    /// A value for each of that engine's settings.
    values: Vec<String>,
}

impl Chosen {
    /// Returns a form's default values.
    fn first(form: usize) -> Chosen {
        let values = FORMS[form].1.iter().map(|setting| setting.options[0].1.to_owned());
        Chosen { form, is_real: false, values: values.collect() }
    }

    /// Returns the `cluster` line for these values.
    fn line(&self) -> String {
        let (engine, settings) = FORMS[self.form];
        let facts = engine.facts;
        let set = settings.iter().zip(&self.values).filter(|(_, value)| !value.is_empty());
        let settings = set.map(|(setting, value)| format!(" {}={value}", setting.key));
        let first = std::iter::once(format!("cluster {}", facts.name));
        let files = if self.is_real { facts.real_files } else { facts.small_files };
        first.chain(settings).collect::<String>() + files + facts.new_cluster
    }

    /// Returns the values after one control has changed.
    fn with(&self, place: usize, value: &str) -> Chosen {
        match place {
            ENGINE => {
                Chosen::first(usize::from(value == FORMS[1].0.facts.name)).scaled(self.is_real)
            }
            SCALE => self.clone().scaled(words::SCALE.real == Some(value)),
            _ => {
                let mut changed = self.clone();
                value.trim().clone_into(&mut changed.values[place - FIRST_SETTING]);
                changed
            }
        }
    }

    /// Gives each setting that is scaled down its real or its small value. The others keep what the user has chosen.
    fn scaled(mut self, is_real: bool) -> Chosen {
        for (setting, value) in FORMS[self.form].1.iter().zip(&mut self.values) {
            if let Some(real) = setting.real {
                if is_real { real } else { setting.options[0].1 }.clone_into(value);
            }
        }
        Chosen { is_real, ..self }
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

#[cfg(test)]
mod tests {
    use sim::Scenario;
    use sim::scenario::ClusterSpec;

    use super::*;

    #[test]
    fn every_choice_is_a_cluster() {
        for (engine, settings) in FORMS {
            let first = Chosen::first(0).with(ENGINE, engine.facts.name);
            let cluster = Scenario::parse(&first.line()).expect("what is offered first").cluster;
            assert_eq!(cluster.engine.engine().name, engine.facts.name);
            for (place, setting) in (FIRST_SETTING..).zip(settings) {
                for (name, option) in setting.options {
                    let parsed = Scenario::parse(&first.with(place, option).line());
                    parsed.unwrap_or_else(|error| panic!("{name}: {error}"));
                }
            }
        }
    }

    fn choose(chosen: &Chosen, key: &str, value: &str) -> Chosen {
        let place = FORMS[chosen.form].1.iter().position(|setting| setting.key == key);
        chosen.with(FIRST_SETTING + place.expect("the form has the setting"), value)
    }

    fn cluster(chosen: &Chosen) -> ClusterSpec {
        Scenario::parse(&chosen.line()).expect("every choice is a cluster").cluster
    }

    #[test]
    fn real_defaults_are_those_of_the_chosen_release_and_keep_the_other_choices() {
        let small = choose(&Chosen::first(0), "auto-compaction", "1h");
        for (version, snapshot_count) in [("3.6.18", 10_000), ("3.5.37", 100_000)] {
            let real = cluster(&choose(&small.with(SCALE, "real"), "version", version));
            let line = format!("cluster etcd version={version} auto-compaction=1h");
            let default = Scenario::parse(&line).expect("a cluster").cluster;
            assert_eq!((&real.engine, real.tick_ns), (&default.engine, default.tick_ns));
            assert_eq!(real.engine.etcd().snapshot_count, snapshot_count);
        }
        assert!(small.line().contains(" segment=32KiB "), "{}", small.line());
        assert_eq!(small.with(SCALE, "real").with(SCALE, "small").line(), small.line());
    }

    #[test]
    fn real_defaults_carry_over_to_zookeeper() {
        let real = Chosen::first(0).with(SCALE, "real").with(ENGINE, "zookeeper");
        let cluster = cluster(&choose(&real, "autopurge.purgeInterval", "1h"));
        let own = cluster.engine.zookeeper();
        assert_eq!((own.snapshot_count, own.preallocation_bytes), (100_000, 64 << 20));
        assert_eq!(own.purge_interval_ns, Some(3_600_000_000_000));
    }

    #[test]
    fn every_real_value_is_an_option_that_the_form_can_show() {
        for setting in FORMS.iter().flat_map(|(_, settings)| *settings) {
            let is_offered = |real| setting.options.iter().any(|(_, option)| *option == real);
            assert!(setting.real.is_none_or(is_offered), "{}", setting.key);
        }
    }
}

//! The form for a steady load, and the lessons that show a finished one.

use phrase::Text;
use sim_view::{SteadyLoad, Task};
use web_sys::{HtmlInputElement, HtmlSelectElement};
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::actions::{Actions, use_actions};
use crate::model::address::Address;
use crate::model::over_time::Choice;
use crate::model::page::PageEvent;
use crate::panels::text::{ToHtml as _, link, option, within};
use crate::panels::typing::use_first_field;
use crate::words::{CLOSE, SIZE_LESSONS, over_time as words};

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    /// The values at first.
    pub(super) load: SteadyLoad,
    /// Whether the user has opened the form.
    pub(super) is_asked: bool,
}

/// The browser checks each number. The worker checks them again, and whether the load fits.
#[component]
pub(super) fn LoadForm(&Props { load, is_asked }: &Props) -> Html {
    use_language();
    let actions = use_actions();
    let form = use_node_ref();
    let fields = (*use_state(<[NodeRef; 5]>::default)).clone();
    let [rate, keys, value, duration, unit] = fields.clone();
    let largest = words::UNITS.iter().rfind(|(seconds, _)| load.seconds.is_multiple_of(*seconds));
    let unit_seconds = largest.map_or(1, |(seconds, _)| *seconds);
    let values = [load.rate, load.keys, load.value_bytes, load.seconds / unit_seconds];
    // Unlike the value, the default leaves alone what the user has typed when the form renders again.
    use_effect_with((fields.clone(), values), |(fields, values)| {
        let inputs = fields.iter().filter_map(NodeRef::cast::<HtmlInputElement>);
        inputs.zip(values).for_each(|(input, value)| input.set_default_value(&value.to_string()));
    });
    use_first_field(&form, is_asked);
    let onsubmit = {
        let actions = actions.clone();
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            if let Some(load) = read(&fields) {
                start(&actions, load);
            }
        })
    };
    let number = |field: NodeRef, limit: fn(SteadyLoad) -> u32, label: Option<Text>| {
        html! {
            <input
                ref={field}
                type="number"
                required=true
                aria-label={label.map(Text::spoken)}
                min={limit(SteadyLoad::MIN).to_string()}
                max={limit(SteadyLoad::MAX).to_string()}
            />
        }
    };
    let units = words::UNITS.map(|(seconds, name)| {
        option(&seconds.to_string(), name.spoken(), seconds == unit_seconds)
    });
    let lesson = |(name, title, text): (&str, Text, Text)| {
        link(
            "",
            &Address::story(name),
            html! { <>{ within("b", "", title) }{ within("small", "", text) }</> },
        )
    };
    html! {
        <section class="load-form" aria-label={words::FORM.spoken()}>
            <header>
                <h3>{ words::FORM.html() }</h3>
                <button
                    class="plain"
                    onclick={actions.changing(|| PageEvent::OverTime(Choice::Form(false)))}
                >
                    { CLOSE.html() }
                </button>
            </header>
            <form ref={form} {onsubmit}>
                <label>{ number(rate, |it| it.rate, None) }{ words::RATE.html() }</label>
                <label>{ number(keys, |it| it.keys, None) }{ words::KEY_COUNT.html() }</label>
                <label>
                    { number(value, |it| it.value_bytes, None) }
                    { words::VALUE_BYTES.html() }
                </label>
                <span>
                    { number(duration, |it| it.seconds, Some(words::DURATION)) }
                    <select ref={unit} aria-label={words::UNIT.spoken()}>{ for units }</select>
                </span>
                <button class="strong">{ words::RUN.html() }</button>
            </form>
            <small>{ words::OR_OPEN.html() }</small>
            { for SIZE_LESSONS.map(lesson) }
        </section>
    }
}

fn read([rate, keys, value, duration, unit]: &[NodeRef; 5]) -> Option<SteadyLoad> {
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "the field has limits"
    )]
    let number = |field: &NodeRef| Some(field.cast::<HtmlInputElement>()?.value_as_number() as u32);
    let unit_seconds: u32 = unit.cast::<HtmlSelectElement>()?.value().parse().ok()?;
    Some(SteadyLoad {
        rate: number(rate)?,
        keys: number(keys)?,
        value_bytes: number(value)?,
        seconds: number(duration)?.saturating_mul(unit_seconds),
    })
}

/// The form comes back with its values if the load is refused.
fn start(actions: &Actions, load: SteadyLoad) {
    actions.dispatch(PageEvent::OverTime(Choice::Load(load)));
    let reopen = actions.dispatching(|()| PageEvent::OverTime(Choice::Form(true)));
    actions.start_or_else(Task::SteadyLoad(load), move || reopen.emit(()));
}

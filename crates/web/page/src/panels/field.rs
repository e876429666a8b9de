//! A text field that owns its text, so that a frame never overwrites what the user types.

use web_sys::HtmlInputElement;
use yew::prelude::*;

use crate::actions::language::use_language;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) label: phrase::Text,
    /// The name by which its form finds it.
    #[prop_or_default]
    pub(super) name: Option<AttrValue>,
    /// The text at first. Give the field another key to replace it.
    #[prop_or_default]
    pub(super) text: String,
    #[prop_or_default]
    pub(super) placeholder: Option<AttrValue>,
    /// The most characters of a text in prose. Without it, the text is a command, which the browser must not correct.
    #[prop_or_default]
    pub(super) prose_max: Option<usize>,
    #[prop_or_default]
    pub(super) on_input: Callback<String>,
}

// yew-fmt cannot parse the `~` of a property.
#[rustfmt::skip]
#[component]
pub(super) fn Field(Props { label, name, text, placeholder, prose_max, on_input }: &Props) -> Html {
    use_language();
    // An effect could run after the first keystroke, which would then replace the text.
    let first = use_memo((), |()| text.clone());
    let oninput = on_input
        .reform(|event: InputEvent| event.target_unchecked_into::<HtmlInputElement>().value());
    let off = prose_max.is_none().then_some("off");
    html! {
        <input
            ~defaultValue={first.as_str()}
            name={name.clone()}
            class={off.map(|_| "mono")}
            aria-label={label.spoken()}
            placeholder={placeholder.clone()}
            maxlength={prose_max.map(|most| most.to_string())}
            autocomplete="off"
            autocapitalize={off}
            autocorrect={off}
            spellcheck={off.map(|_| "false")}
            {oninput}
        />
    }
}

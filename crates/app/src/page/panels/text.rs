//! Small pieces that many panels draw.

use yew::prelude::*;
use yew::virtual_dom::VTag;

/// Sets what stands between backticks as code.
pub(crate) fn with_code(text: &str) -> Html {
    let part = |(n, part): (usize, &str)| match n % 2 {
        0 => html! { part },
        _ => html! { <code>{ part }</code> },
    };
    text.split('`').enumerate().map(part).collect()
}

/// Draws an element around something. Each `html!` with a tag is code of its own, so plain ones share this.
pub(crate) fn within(tag: &'static str, class: &'static str, inside: impl Into<Html>) -> Html {
    fn draw(tag: &'static str, class: &'static str, inside: Html) -> Html {
        let mut element = VTag::new(tag);
        if !class.is_empty() {
            element.add_attribute("class", class);
        }
        element.add_child(inside);
        element.into()
    }
    draw(tag, class, inside.into())
}

/// Draws an element around several things.
pub(crate) fn around(tag: &'static str, class: &'static str, parts: Vec<Html>) -> Html {
    within(tag, class, parts.into_iter().collect::<Html>())
}

/// Draws a button with a word on it.
pub(crate) fn button(
    class: &'static str,
    word: &'static str,
    onclick: Callback<MouseEvent>,
) -> Html {
    html! { <button {class} {onclick}>{ word }</button> }
}

//! Small markup helpers shared by the panels.

use phrase::{Phrase, Text};
use yew::prelude::*;
use yew::virtual_dom::{VTag, VText};

use crate::model::address::Address;
use crate::words::SLOT;

/// Makes a text or a phrase a child in `html!`, in the user's language. Yew's own conversions cannot be implemented for
/// them outside the `phrase` crate, which must not depend on Yew. An attribute takes `spoken()`.
pub(crate) trait ToHtml {
    /// Returns a text node.
    fn html(&self) -> Html;
}

impl ToHtml for Text {
    fn html(&self) -> Html {
        VText::new(self.spoken()).into()
    }
}

impl ToHtml for Phrase {
    fn html(&self) -> Html {
        VText::new(self.spoken()).into()
    }
}

/// Renders text between backticks as code.
pub(crate) fn with_code(text: &str) -> Html {
    let part = |(n, part): (usize, &str)| match n % 2 {
        0 => html! { part },
        _ => html! { <code>{ part }</code> },
    };
    text.split('`').enumerate().map(part).collect()
}

/// Wraps content in an element. Each `html!` tag generates code, so plain elements share this function.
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

/// Wraps several children in an element.
pub(crate) fn around(tag: &'static str, class: &'static str, parts: Vec<Html>) -> Html {
    within(tag, class, parts.into_iter().collect::<Html>())
}

/// Draws a button with a text label.
pub(crate) fn button(class: &'static str, word: Text, onclick: Callback<MouseEvent>) -> Html {
    html! { <button {class} {onclick}>{ word.html() }</button> }
}

/// Draws a link to an address of this page. The class `current` marks the address that is shown.
pub(crate) fn link(class: &'static str, address: &Address, inside: impl Into<Html>) -> Html {
    fn draw(class: &'static str, href: String, inside: Html) -> Html {
        html! {
            <a {class} {href} aria-current={(class == "current").then_some("page")}>{ inside }</a>
        }
    }
    draw(class, address.to_string(), inside.into())
}

/// Draws an option of a `select`. A browser ignores the attribute `selected` of an option that was once chosen, so the key
/// replaces the element whenever that attribute changes.
pub(crate) fn option(value: &str, label: &str, selected: bool) -> Html {
    html! {
        <option key={format!("{selected} {value}")} value={value.to_owned()} {selected}>
            { label }
        </option>
    }
}

/// Draws a sentence with markup at its [`SLOT`], whose position depends on the language.
pub(crate) fn slotted(sentence: &str, inside: Html) -> Html {
    let (before, after) = sentence.split_once(SLOT).unwrap_or((sentence, ""));
    [with_code(before), inside, with_code(after)].into_iter().collect()
}

/// Draws a fact whose number is bold.
pub(crate) fn counted(sentence: &str, number: impl Into<Html>) -> Html {
    within("span", "", slotted(sentence, within("b", "", number)))
}

/// Draws the head of a table: each column's class and name.
pub(crate) fn columns(columns: &[(&'static str, Text)]) -> Html {
    let cells = columns.iter().map(|(class, name)| within("th", class, *name));
    within("thead", "", within("tr", "", cells.collect::<Html>()))
}

/// Ignores the second click of a double click, for a place whose button changes with the first.
pub(crate) fn single(onclick: Callback<MouseEvent>) -> Callback<MouseEvent> {
    Callback::from(move |event: MouseEvent| {
        if event.detail() < 2 {
            onclick.emit(event);
        }
    })
}

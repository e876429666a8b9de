//! Draws a story's sentence. A name takes the color of its object, and lights up that object in the picture.
//!
//! A name has its [`Reference::id`] in `data-ref`, and an object has the IDs that refer to it in `data-name`.

use sim_view::Label;
use web_sys::Element;
use yew::prelude::*;

use crate::actions::browser;
use crate::model::page::Page;
use crate::model::sentence::{Reference, Vocabulary, pieces};
use crate::model::view_model::{Part, ViewModel};
use crate::words;

use super::tile::{color_of, command, pill, tint};

/// Draws a translated text. With `has_word`, the part between asterisks is a new word.
pub(crate) fn sentence(page: &Page, scene: &ViewModel, text: &str, has_word: bool) -> Html {
    let has_client = !scene.annotations.clients.is_empty() || !scene.writes.is_empty();
    let vocabulary = Vocabulary {
        client: has_client.then(|| words::CLIENT_NOUN.spoken()),
        term: words::term_noun(page.engine.is_ensemble()).spoken(),
        entry: words::ENTRY_NOUN.spoken(),
        servers: scene.nodes.len(),
    };
    let names = |text: &str| -> Html {
        let draw = |(text, name): (&str, Option<Reference>)| {
            name.map_or_else(|| text.into(), |name| reference(scene, text, name))
        };
        pieces(text, &vocabulary).into_iter().map(draw).collect()
    };
    let prose = |text: &str| -> Html {
        let part = |(at, part)| {
            if at % 2 == 1 {
                html! { <dfn>{ names(part) }</dfn> }
            } else {
                names(part)
            }
        };
        text.split(|sign| has_word && sign == '*').enumerate().map(part).collect()
    };
    let part = |(at, part)| {
        if at % 2 == 1 {
            html! { <code>{ part }</code> }
        } else {
            prose(part)
        }
    };
    text.split('`').enumerate().map(part).collect()
}

fn reference(scene: &ViewModel, text: &str, name: Reference) -> Html {
    let palette = &scene.annotations.palette;
    let (class, inside) = match name {
        Reference::Server(node) => {
            (scene.node(node).map_or("", |it| Part::of(it).class()).into(), text.into())
        }
        Reference::Client => ("of-client".into(), text.into()),
        Reference::Term(term) => (tint(term), text.into()),
        Reference::Entry(_) => ("of-entry".into(), text.into()),
        Reference::Write { key, value } => {
            let write = Label::Put { key: key.to_owned(), value: value.to_owned() };
            (String::new(), command(&write, color_of(&write, palette)))
        }
        Reference::Value(value) => (String::new(), pill(value, Some(palette.of_value(value)))),
    };
    html! { <span class={classes!("ref", class)} data-ref={name.id()}>{ inside }</span> }
}

/// Sets `data-lit` on the objects with one of these IDs, and removes it from the others.
fn light(ids: &[String], how: &str) {
    for object in browser::find_all(".worlds [data-name]") {
        let names = object.get_attribute("data-name").unwrap_or_default();
        // This fails only for an invalid attribute name.
        _ = if names.split(' ').any(|name| ids.iter().any(|id| id == name)) {
            object.set_attribute("data-lit", how)
        } else {
            object.remove_attribute("data-lit")
        };
    }
}

/// Briefly lights up everything that the note's sentence names. Consecutive notes alternate between two animations, so
/// that an object lights up again.
pub(crate) fn flash(note: u32) {
    let ids: Vec<String> = browser::find_all(".say h2 [data-ref]")
        .filter_map(|it| it.get_attribute("data-ref"))
        .collect();
    light(&ids, if note.is_multiple_of(2) { "even" } else { "odd" });
}

/// Lights up the object whose name is under the pointer.
pub(crate) fn point(event: &PointerEvent) {
    let name = event.target_unchecked_into::<Element>().closest("[data-ref]").ok().flatten();
    light(&Vec::from_iter(name.and_then(|name| name.get_attribute("data-ref"))), "held");
}

//! Draws the element trees of the directory viewer and the decoder.

use sim_view::Window;
use web_protocol::element::{ATTRIBUTES, Element};
use yew::prelude::*;
use yew::virtual_dom::VTag;

use crate::panels::scroll::Scroll;
use crate::panels::text::with_code;
use crate::words::{self, SLOT};

/// Draws trees that have no long lists.
pub(super) fn draw_all(elements: &[Element]) -> Html {
    elements.iter().map(|element| draw(element, &Callback::noop())).collect()
}

/// Draws a tree. `scroll` receives the window that a long list in it needs.
pub(super) fn draw(element: &Element, scroll: &Callback<Window>) -> Html {
    let mut tag = VTag::new(element.tag.clone());
    for (name, value) in &element.attributes {
        if let Some(name) = ATTRIBUTES.iter().find(|known| **known == name.as_str()) {
            tag.add_attribute(name, value.spoken());
        }
    }
    let children: Html = element.children.iter().map(|child| draw(child, scroll)).collect();
    let text = element.text.spoken();
    // The last slot is the worker's: a name before it may contain the same character.
    let slot = text.rsplit_once(SLOT).filter(|_| !element.children.is_empty());
    let (before, after) = slot.unwrap_or((&text, ""));
    let part = |text: &str| match text {
        "" => Html::default(),
        _ if element.has_code => with_code(text),
        _ => Html::from(text.to_owned()),
    };
    tag.add_children([part(before), children, part(after)]);
    let Some(rows) = element.rows else {
        tag.key = (!element.key.is_empty()).then(|| element.key.as_str().into());
        return tag.into();
    };
    html! {
        <Scroll
            key={element.key.as_str()}
            class="items"
            label={words::OBJECTS}
            total={rows.total}
            first={rows.first}
            rows={element.children.len()}
            at={rows.selected}
            ask={scroll.clone()}
        >
            { Html::from(tag) }
        </Scroll>
    }
}

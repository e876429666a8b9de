//! A button that opens a list of actions. The list is a popover, so the browser closes it on a click outside.

use phrase::Text;
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement};
use yew::prelude::*;

use crate::actions::table::{Action, Possible};
use crate::actions::{Actions, browser};

use super::tabs::go_along;
use super::text::within;

/// Pixels between a menu and the edge of the window.
const MARGIN: f64 = 8.0;

/// Draws a menu. `id` is unique in the document, and `name` is what a screen reader calls a button without words.
pub(crate) fn menu(
    id: &'static str,
    class: &'static str,
    name: Option<Text>,
    label: Html,
    items: Vec<Html>,
) -> Html {
    let name = name.map(Text::spoken);
    html! {
        <>
            <button
                {class}
                popovertarget={id}
                aria-label={name}
                title={name}
                onclick={move |event| place(id, &event)}
            >
                { label }
            </button>
            <ol
                {id}
                class="menu"
                popover="auto"
                onclick={|_| _ = browser::close_menu()}
                onkeydown={|event| go_along(&event)}
            >
                { for items }
            </ol>
        </>
    }
}

/// Draws a label with the arrow of a menu.
pub(crate) fn dropping(label: impl Into<Html>) -> Html {
    [label.into(), within("span", "arrow", "")].into_iter().collect()
}

/// Puts the menu at its button, on the side that has more room.
fn place(id: &str, event: &MouseEvent) {
    let button = event
        .target()
        .and_then(|target| target.unchecked_into::<Element>().closest("button").ok()?);
    let (Some(button), Some(menu), Some(window)) =
        (button, browser::find(&format!("#{id}")), browser::document().document_element())
    else {
        return;
    };
    let (at, width, height) = (
        button.get_bounding_client_rect(),
        f64::from(window.client_width()),
        f64::from(window.client_height()),
    );
    let length = |is_used: bool, pixels: f64| {
        if is_used { format!("{:.0}px", pixels.max(MARGIN)) } else { "auto".to_owned() }
    };
    let needed = width_of(&menu) + MARGIN;
    let (is_below, is_left) = (at.top() < height / 2.0, at.left() + needed < width);
    let right = (width - at.right()).min(width - needed);
    let sides = [
        length(is_below, at.bottom() + 4.0),
        length(!is_left, right),
        length(!is_below, height - at.top() + 4.0),
        length(is_left, at.left()),
    ];
    browser::set_style(&menu, "inset", &sides.join(" "));
}

/// Measures a menu that is still closed.
fn width_of(menu: &HtmlElement) -> f64 {
    browser::set_style(menu, "display", "block");
    let width = menu.get_bounding_client_rect().width();
    browser::set_style(menu, "display", "");
    width
}

/// Draws an item. Without a callback it is disabled.
pub(crate) fn item(
    class: &'static str,
    label: impl Into<Html>,
    onclick: Option<Callback<MouseEvent>>,
) -> Html {
    fn draw(class: &'static str, label: Html, onclick: Option<Callback<MouseEvent>>) -> Html {
        within(
            "li",
            class,
            html! { <button disabled={onclick.is_none()} {onclick}>{ label }</button> },
        )
    }
    draw(class, label.into(), onclick)
}

/// Draws the item of an action.
pub(crate) fn action_item(actions: &Actions, possible: Possible, action: Action) -> Html {
    within("li", "", action_button(actions, possible, action, "", action.row().word))
}

/// Draws the button of an action, with its key.
pub(crate) fn action_button(
    actions: &Actions,
    possible: Possible,
    action: Action,
    class: &'static str,
    word: Text,
) -> Html {
    let row = action.row();
    html! {
        <button
            {class}
            disabled={!possible.has(action)}
            title={row.title.map(Text::spoken)}
            aria-keyshortcuts={row.shortcut()}
            onclick={actions.running(action)}
        >
            { word.spoken() }
            if let Some(key) = row.caps.split(' ').next().filter(|key| !key.is_empty()) {
                <kbd aria-hidden="true">{ key }</kbd>
            }
        </button>
    }
}

/// Draws the heading of the items after it.
pub(crate) fn heading(text: Text) -> Html {
    within("li", "cap", text)
}

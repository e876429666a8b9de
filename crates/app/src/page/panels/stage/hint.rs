//! One sentence that says what to try, and does it when asked to.

use phrase::Text;
use yew::prelude::*;

use crate::page::actions::{Actions, scenarios, use_actions, use_engine};
use crate::page::model::directory::ReadingEvent;
use crate::page::model::hint::Hint;
use crate::page::model::inspected::Panel;
use crate::page::model::page::PageEvent;
use crate::page::panels::glyph::Icon;
use crate::page::panels::text::ToHtml as _;
use crate::page::words;

/// What is said.
#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// What to try.
    pub(crate) hint: Option<Hint>,
}

/// The sentence; its place is kept when there is none.
#[component]
pub(crate) fn HintLine(props: &Props) -> Html {
    let (actions, engine) = (use_actions(), use_engine());
    let Some(hint) = &props.hint else { return html! { <p class="hint" /> } };
    let (sentence, line) = words::hint(engine, hint);
    html! {
        <p class="hint">
            <span>{ sentence }</span>
            if let Some(line) = line { { doing(&actions, line) } }
            if *hint == Hint::Onward { { doors(&actions) } }
            if matches!(hint, Hint::Onward | Hint::Look(_)) {
                <button class="plain" aria-label={words::NO_HINTS.spoken()} title={words::NO_HINTS.spoken()}
                    onclick={actions.dispatching(|_| PageEvent::NoHints)}>{ Icon::Close.draw() }</button>
            }
        </p>
    }
}

/// The ways on from the first tour.
fn doors(actions: &Actions) -> Html {
    let door = |(name, behind): (Text, Text), open: fn(&Actions)| {
        html! { <button class="door" onclick={actions.clicking(open)}><b>{ name.html() }</b><span>{ behind.html() }</span></button> }
    };
    html! {
        <>
            { door(words::TO_STORY, scenarios::open_menu) }
            { door(words::TO_DISK, |actions| actions.reader().dispatch(ReadingEvent::Choose)) }
            { door(words::TO_BROKEN, |actions| scenarios::play(actions, words::BROKEN)) }
        </>
    }
}

/// Runs the line in the console, where the visitor sees what it was.
fn doing(actions: &Actions, line: String) -> Html {
    let (actions, word) = (actions.clone(), line.clone());
    let click = Callback::from(move |_| {
        actions.dispatch(PageEvent::Show(Panel::Console));
        actions.console(None, &line);
    });
    html! { <button class="mono" onclick={click}>{ word }</button> }
}

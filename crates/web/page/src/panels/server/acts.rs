//! The action buttons and the explanation below a server panel.

use phrase::Text;
use yew::prelude::*;

use crate::actions::Actions;
use crate::panels::text::{ToHtml as _, with_code};
use crate::words;

/// Draws a button that runs a command in the console. Without a command it is disabled.
pub(crate) fn doing(actions: &Actions, word: &str, title: Text, line: Option<String>) -> Html {
    let (actions, is_idle) = (actions.clone(), line.is_none());
    let click = Callback::from(move |_| line.iter().for_each(|line| actions.console(None, line)));
    html! { <button disabled={is_idle} title={title.spoken()} onclick={click}>{ word }</button> }
}

/// Draws a collapsible explanation of a panel.
pub(crate) fn explained(sentences: &[impl ToString]) -> Html {
    explained_with(&sentences.iter().map(ToString::to_string).collect::<Vec<_>>(), html! {})
}

/// Draws an explanation followed by a button.
pub(crate) fn explained_with(sentences: &[String], after: Html) -> Html {
    html! {
        <details class="explain">
            <summary>{ words::EXPLAIN.html() }</summary>
            { for sentences.iter().map(|one| html! { <p>{ with_code(one) }</p> }) }
            { after }
        </details>
    }
}

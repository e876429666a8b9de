//! A line that tells the user something, with its buttons.

use phrase::Text;
use yew::prelude::*;

use super::glyph::Icon;
use super::text::ToHtml as _;
use crate::actions::language::use_language;
use crate::words;

/// What a notice means, which decides its color.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) enum Tone {
    #[default]
    Plain,
    Agreed,
    Undecided,
    Broken,
    Story,
}

#[derive(Properties, PartialEq)]
pub(crate) struct NoticeProps {
    #[prop_or_default]
    pub(crate) tone: Tone,
    pub(crate) text: Html,
    /// Its buttons.
    #[prop_or_default]
    pub(crate) children: Html,
    /// Adds a button that closes it.
    #[prop_or_default]
    pub(crate) on_dismiss: Option<Callback<MouseEvent>>,
}

#[component]
pub(crate) fn Notice(NoticeProps { tone, text, children, on_dismiss }: &NoticeProps) -> Html {
    use_language();
    let (kind, role) = match tone {
        Tone::Plain => ("plain", "status"),
        Tone::Agreed => ("agreed", "status"),
        Tone::Undecided => ("undecided", "status"),
        Tone::Broken => ("broken", "alert"),
        Tone::Story => ("story", "status"),
    };
    html! {
        <div class="notice" data-kind={kind} {role}>
            <p>{ text.clone() }</p>
            <div class="acts-inline">
                { children.clone() }
                if let Some(onclick) = on_dismiss {
                    <button
                        class="plain dismiss"
                        aria-label={words::DISMISS.spoken()}
                        title={words::DISMISS.spoken()}
                        {onclick}
                    >
                        { Icon::Close.draw() }
                    </button>
                }
            </div>
        </div>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct ButtonProps {
    pub(crate) word: Text,
    pub(crate) onclick: Callback<MouseEvent>,
    /// Whether it is what the user should do next.
    #[prop_or_default]
    pub(crate) is_strong: bool,
}

#[component]
pub(crate) fn Button(ButtonProps { word, onclick, is_strong }: &ButtonProps) -> Html {
    use_language();
    html! { <button class={is_strong.then_some("strong")} {onclick}>{ word.html() }</button> }
}

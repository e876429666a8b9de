//! The part of the Share dialog that offers the open view as a picture.

use std::cell::Cell;

use phrase::{Phrase, Text};
use wasm_bindgen_futures::spawn_local;
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::actions::picture::{self, Format};
use crate::panels::text::{ToHtml as _, around, button, within};
use crate::words;

thread_local! {
    /// The figures of an article share a format, so it outlasts the dialog.
    static LAST_FORMAT: Cell<Format> = Cell::default();
}

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    /// The name of the saved file.
    pub(super) file: String,
}

/// Draws the choice of a format, the buttons that save and copy, and their result.
#[component]
pub(super) fn Picture(props: &Props) -> Html {
    use_language();
    let format = LAST_FORMAT.get();
    let status = use_state(Phrase::default);
    // Safari lets a page copy only during a click, which a download would outlast. A click reports any error.
    use_effect_with((), |()| spawn_local(async { drop(picture::load().await) }));
    let choice = |word: Text, wanted: Format| {
        let status = status.setter();
        let onclick = Callback::from(move |_| {
            LAST_FORMAT.set(wanted);
            // This also draws the choice.
            status.set(Phrase::default());
        });
        html! {
            <button aria-pressed={(format == wanted).to_string()} {onclick}>{ word.html() }</button>
        }
    };
    let themes = vec![
        choice(words::PICTURE_LIGHT, Format { is_dark: false, ..format }),
        choice(words::PICTURE_DARK, Format { is_dark: true, ..format }),
    ];
    let widths = vec![
        choice(words::PICTURE_WIDE, Format { is_for_phone: false, ..format }),
        choice(words::PICTURE_PHONE, Format { is_for_phone: true, ..format }),
    ];
    let taking = |file: Option<String>| {
        let status = status.setter();
        Callback::from(move |_| {
            let file = file.clone();
            let status = status.clone();
            status.set(words::PICTURE_WAIT.into());
            spawn_local(async move {
                let done = picture::take(file.as_deref(), format).await;
                status.set(done.map_or_else(|why| why, Phrase::from));
            });
        })
    };
    let buttons = vec![
        button("", words::SAVE_PICTURE, taking(Some(props.file.clone()))),
        button("", words::COPY_PICTURE, taking(None)),
        html! { <span role="status">{ status.html() }</span> },
    ];
    let parts = vec![
        within("p", "", words::PICTURE_TEXT),
        around(
            "div",
            "choices",
            vec![around("div", "either", themes), around("div", "either", widths)],
        ),
        around("div", "choices", buttons),
    ];
    around("div", "share-picture", parts)
}

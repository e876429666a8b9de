//! Selects and loads the UI language.
//!
//! The current language is the document's `lang`, which www/start.js sets before the UI starts and observes afterwards.
//! The document lists the available languages and the catalog file of each language except English. Each catalog is
//! loaded once.

use std::cell::RefCell;

use phrase::{Catalog, Phrase};
use wasm_bindgen_futures::spawn_local;
use yew::prelude::*;

use crate::model::page::PageEvent;
use crate::words;

use super::{Actions, browser, site};

const ENGLISH: &str = "en";

thread_local! {
    static LOADED: RefCell<Vec<(String, Catalog)>> = const { RefCell::new(Vec::new()) };
}

/// The current language tag, provided to components as a context.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Language(pub(crate) String);

/// Draws a component again when the language changes. `use_actions` and `use_engine` do that too.
#[hook]
pub(crate) fn use_language() {
    use_context::<Language>();
}

/// Returns the tag of the document's language.
pub(crate) fn current() -> String {
    let root = browser::document().document_element();
    root.and_then(|root| root.get_attribute("lang")).unwrap_or_default()
}

/// Returns whether the UI language is English, the simulator's language.
pub(super) fn is_english() -> bool {
    current() == ENGLISH
}

/// Returns the tag and name of the next language, if the site has more than one.
pub(crate) fn next() -> Option<(String, String)> {
    let (offered, current) = (browser::meta("languages")?, current());
    let all = offered.split(',').filter_map(|language| language.split_once('='));
    let (tag, name) = all.clone().chain(all).skip_while(|(tag, _)| *tag != current).nth(1)?;
    (tag != current).then(|| (tag.to_owned(), name.to_owned()))
}

/// Loads the document's language. If that fails, falls back to English and returns the reason.
pub(crate) async fn begin() -> Option<Phrase> {
    let refused = speak(&current()).await.err()?;
    browser::mark_root("lang", ENGLISH);
    Some(refused)
}

/// Changes the language, and remembers the choice.
pub(crate) fn choose(actions: &Actions, tag: String) {
    actions.retry();
    let actions = actions.clone();
    spawn_local(async move {
        let spoken = speak(&tag).await.map(|()| browser::remember(browser::LANGUAGE_KEY, &tag));
        actions.dispatch(spoken.map_or_else(PageEvent::Refused, |()| PageEvent::Language));
    });
}

async fn speak(tag: &str) -> Result<(), Phrase> {
    let loaded = LOADED.with_borrow(|all| all.iter().find(|one| one.0 == tag).map(|one| one.1));
    let catalog = match loaded {
        Some(catalog) => catalog,
        None if tag == ENGLISH => Catalog::default(),
        None => {
            let file = String::from_utf8(site::load(tag).await?).ok();
            let catalog = file.and_then(Catalog::of).ok_or_else(|| words::damaged_file(tag))?;
            LOADED.with_borrow_mut(|all| all.push((tag.to_owned(), catalog)));
            catalog
        }
    };
    phrase::speak(catalog);
    browser::mark_root("lang", tag);
    Ok(())
}

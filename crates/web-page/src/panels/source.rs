//! Draws links to the upstream functions, if the user has enabled source links.

use std::rc::Rc;

use yew::prelude::*;

use crate::actions::language::use_language;
use crate::actions::table::Action;
use crate::actions::{site, use_actions, use_engine};
use crate::model::page::PageEvent;
use crate::model::sources::Source;
use crate::words;

use super::text::{button, within};

/// The source link table, while links are enabled.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct Sources(pub(crate) Option<Rc<Vec<Source>>>);

/// How much detail to show.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum DetailLevel {
    /// Only the main function.
    Name,
    /// All rows with their labels, and the button that shows them.
    List,
}

/// Draws the functions of a key.
pub(crate) fn source(key: &str, room: DetailLevel) -> Html {
    html! { if !key.is_empty() { <Functions of={key.to_owned()} {room} /> } }
}

#[derive(Properties, PartialEq)]
struct Props {
    of: String,
    room: DetailLevel,
}

#[component]
fn Functions(Props { of, room }: &Props) -> Html {
    let (actions, engine) = (use_actions(), use_engine());
    let Sources(table) = use_context().unwrap_or_default();
    let word = if table.is_some() { words::SOURCE_HIDE } else { words::SOURCE_SHOW };
    let switch = button("link", word, actions.running(Action::Source));
    let rows = table.iter().flat_map(|table| table.iter());
    let rows = rows.filter(|row| row.key == *of && row.engine == engine.facts.name);
    match room {
        DetailLevel::Name => rows.map(|row| links(row, 1)).collect(),
        DetailLevel::List => {
            let row = |row: &Source| {
                within(
                    "p",
                    "",
                    html! { <>{ words::source_label(&row.label) }{ links(row, usize::MAX) }</> },
                )
            };
            within("div", "sources", html! { <>{ switch }{ for rows.map(row) }</> })
        }
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct UpstreamProps {
    pub(crate) names: Vec<String>,
}

/// Links to the functions that a lesson names, whether or not source links are enabled. A name that the table lacks stays
/// text.
#[component]
pub(crate) fn Upstream(props: &UpstreamProps) -> Html {
    use_language();
    let table = use_table(true);
    let link = |name: &String| {
        let mut functions = table.iter().flat_map(|row| &row.functions);
        let href = functions.find(|(own, _)| own == name).map(|(_, address)| address.clone());
        html! { <a {href} target="_blank" rel="noreferrer"><code>{ name }</code></a> }
    };
    let is_first = |(own, _): &(String, String)| props.names.first() == Some(own);
    let row = table.iter().find(|row| row.functions.iter().any(is_first));
    html! { <p class="upstream">{ words::UPSTREAM.spoken() }{ for props.names.iter().map(link) }{ row.map(|row| release(&row.release)) }</p> }
}

/// Loads the table of upstream functions once it is wanted. It is empty until then.
#[hook]
pub(crate) fn use_table(is_wanted: bool) -> UseStateHandle<Vec<Source>> {
    let (actions, table) = (use_actions(), use_state(Vec::new));
    let loaded = table.setter();
    use_effect_with(is_wanted && table.is_empty(), move |is_missing| {
        if !is_missing {
            return;
        }
        wasm_bindgen_futures::spawn_local(async move {
            match site::sources().await {
                Ok(table) => loaded.set(table),
                Err(why) => actions.dispatch(PageEvent::Refused(why)),
            }
        });
    });
    table
}

/// Links show one release, whichever the cluster runs. A full row names it, and a single link has it in its title.
fn links(row: &Source, most: usize) -> Html {
    let title = format!("{} · {}", words::source_label(&row.label), row.release);
    let link = |(name, address): &(String, String)| {
        html! { <a class="source" href={address.clone()} title={title.clone()} target="_blank" rel="noreferrer">{ name }</a> }
    };
    let release = (most > 1).then(|| release(&row.release));
    row.functions.iter().take(most).map(link).chain(release).collect()
}

fn release(tag: &str) -> Html {
    html! { <small class="release">{ tag }</small> }
}

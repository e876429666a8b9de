//! Draws links to the upstream functions, if the user has enabled source links.

use std::rc::Rc;

use ordered::Set;
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::actions::table::Action;
use crate::actions::{site, use_actions, use_engine};
use crate::model::page::PageEvent;
use crate::model::sources::{Declaration, Source};
use crate::words;

use super::text::{button, within};

/// What all source links depend on.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct Sources {
    /// The table, while links are enabled.
    pub(crate) table: Option<Rc<Vec<Source>>>,
    /// The version that the cluster runs.
    pub(crate) version: Option<Rc<str>>,
}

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
    html! {
        if !key.is_empty() {
            <Functions of={key.to_owned()} {room} />
        }
    }
}

#[derive(Properties, PartialEq)]
struct Props {
    of: String,
    room: DetailLevel,
}

#[component]
fn Functions(Props { of, room }: &Props) -> Html {
    let (actions, engine) = (use_actions(), use_engine());
    let Sources { table, version } = use_context().unwrap_or_default();
    let word = if table.is_some() { words::SOURCE_HIDE } else { words::SOURCE_SHOW };
    let switch = button("link", word, actions.running(Action::Source));
    let rows = table.iter().flat_map(|table| table.iter());
    let rows = rows.filter(|row| row.key == *of && row.engine == engine.facts.name);
    match room {
        DetailLevel::Name => rows.map(|row| links(row, version.as_deref(), 1)).collect(),
        DetailLevel::List => {
            let row = |row: &Source| {
                within(
                    "p",
                    "",
                    html! {
                        <>
                            { words::source_label(&row.label) }
                            { links(row, version.as_deref(), usize::MAX) }
                        </>
                    },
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
    let found = use_declarations(&props.names);
    let link = |(name, found): (&String, &Option<Declaration>)| {
        let (name, href) = found.as_ref().map_or((name, None), |it| (&it.name, Some(&it.address)));
        html! {
            <a href={href.cloned()} target="_blank" rel="noreferrer">
                <code>{ name }</code>
            </a>
        }
    };
    html! {
        <p class="upstream">
            { words::UPSTREAM.spoken() }
            { for props.names.iter().zip(&found).map(link) }
            { tags(found.iter().flatten()) }
        </p>
    }
}

/// Looks up functions in the cluster's release. All are missing until the table has loaded.
#[hook]
pub(crate) fn use_declarations(names: &[String]) -> Vec<Option<Declaration>> {
    let (engine, table) = (use_engine(), use_table(!names.is_empty()));
    let Sources { version, .. } = use_context().unwrap_or_default();
    let find = |name: &String| {
        let rows = table.iter().filter(|row| row.engine == engine.facts.name);
        let function = rows.flat_map(|row| &row.functions).find(|one| one.is_named(name))?;
        Some(function.in_version(version.as_deref()).clone())
    };
    names.iter().map(find).collect()
}

/// Returns the second number of the cluster's release, which is 6 for 3.6.14, or 0 if it has none.
#[hook]
pub(crate) fn use_minor_version() -> u32 {
    let Sources { version, .. } = use_context().unwrap_or_default();
    version.and_then(|version| version.split('.').nth(1)?.parse().ok()).unwrap_or(0)
}

/// Loads the table of upstream functions once it is wanted. It is empty until then.
#[hook]
fn use_table(is_wanted: bool) -> UseStateHandle<Vec<Source>> {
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

/// A full row names the tags of its links, and a single link has the tag in its title.
fn links(row: &Source, version: Option<&str>, most: usize) -> Html {
    let all = || row.functions.iter().take(most).map(|function| function.in_version(version));
    let link = |Declaration { name, address, tag }: &Declaration| {
        let title = format!("{} · {tag}", words::source_label(&row.label));
        html! {
            <a class="source" href={address.clone()} {title} target="_blank" rel="noreferrer">
                { name }
            </a>
        }
    };
    all().map(link).chain((most > 1).then(|| tags(all()))).collect()
}

/// Since 3.6, etcd and its Raft library have different tags.
fn tags<'a>(declarations: impl Iterator<Item = &'a Declaration>) -> Html {
    let tags: Set<&str> = declarations.map(|one| one.tag.as_str()).collect();
    tags.iter().map(|tag| html! { <small class="release">{ *tag }</small> }).collect()
}

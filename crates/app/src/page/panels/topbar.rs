//! Name, cluster, storage, share, language, theme, help.

use std::rc::Rc;

use phrase::Text;
use wasm_bindgen::JsCast;
use web_sys::HtmlSelectElement;
use yew::prelude::*;

use crate::page::actions::table::Action;
use crate::page::actions::{Actions, language, sessions, use_actions};
use crate::page::model::engine::{WELCOMES, Welcome};
use crate::page::model::page::{PageEvent, Theme};
use crate::page::panels::text::{ToHtml as _, option};
use crate::page::words::{self, EngineText};
use crate::protocol::StorageStatus;

use super::glyph::{Icon, mark};

/// What the bar shows.
#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// What runs on the stage …
    pub(crate) engine: &'static EngineText,
    /// … of this release …
    pub(crate) version: Option<Rc<str>>,
    /// … and on how many servers, once there are some.
    pub(crate) servers: Option<usize>,
    /// Where the session is kept, once known.
    pub(crate) storage: Option<StorageStatus>,
    /// Whether the real server's functions are shown.
    pub(crate) has_sources: bool,
    /// Light or dark.
    pub(crate) theme: Theme,
    /// Whether the run is not the visitor's own.
    pub(crate) visiting: bool,
}

/// The bar at the top.
#[component]
pub(crate) fn TopBar(props: &Props) -> Html {
    let actions = use_actions();
    let theme = props.theme;
    html! {
        <header class="topbar">
            <h1 class="brand">{ mark() }{ words::NAME }</h1>
            if let Some(servers) = props.servers { { cluster(&actions, props, servers) } }
            { button(&actions, Action::Scenarios, Some("scenarios")) }
            <div class="end">
                if props.visiting { { button(&actions, Action::Home, Some("home")) } }
                if let Some(status) = &props.storage { { storage(&actions, status) } }
                { button(&actions, Action::Source, Some(if props.has_sources { "to-source on" } else { "to-source" })) }
                { button(&actions, Action::Open, None) }
                { button(&actions, Action::Share, None) }
                { next_language(&actions) }
                <button class="plain" aria-label={words::theme(theme).spoken()} title={words::theme(theme).spoken()}
                    onclick={actions.dispatching(move |_| PageEvent::Theme(theme.next()))}>
                    { theme_icon(theme).draw() }
                </button>
                { button(&actions, Action::Help, None) }
            </div>
        </header>
    }
}

/// Draws the button of an action: its picture, and its word where there is room. Help is known by its picture.
fn button(actions: &Actions, action: Action, class: Option<&'static str>) -> Html {
    let row = action.row();
    html! {
        <button class={classes!("plain", class)} onclick={actions.running(action)} title={row.title.map(Text::spoken)} aria-label={row.word.spoken()}
            aria-keyshortcuts={row.shortcut()}>
            { row.icon.map(Icon::draw) }
            if action != Action::Help { <span class="word">{ row.word.html() }</span> }
        </button>
    }
}

/// What is on the stage, and what could be there in its place.
fn cluster(actions: &Actions, props: &Props, servers: usize) -> Html {
    let (actions, engine) = (actions.clone(), props.engine);
    let own = Welcome::like(engine.facts, servers);
    let choose = Callback::from(move |event: Event| {
        let select = event.target().and_then(|target| target.dyn_into::<HtmlSelectElement>().ok());
        let Some(select) = select else { return };
        let chosen = usize::try_from(select.selected_index()).ok().and_then(|at| WELCOMES.get(at));
        // It changes when the cluster does.
        select.set_value(own.name);
        if let Some(chosen) = chosen {
            sessions::begin(&actions, chosen.name.to_owned());
        }
    });
    let one = |welcome: &'static Welcome| {
        let name = if welcome == own {
            engine.cluster(props.version.as_deref(), servers)
        } else {
            EngineText::of(welcome.engine).cluster(None, welcome.servers)
        };
        option(welcome.name, &name, welcome == own)
    };
    html! {
        <select class="cluster" aria-label={words::CLUSTER.spoken()} title={words::CLUSTER.spoken()} onchange={choose}>
            { for WELCOMES.iter().map(one) }
        </select>
    }
}

/// Draws the way to the next language, in that language: who needs it may not read this one.
fn next_language(actions: &Actions) -> Html {
    let Some((tag, name)) = language::next() else { return Html::default() };
    let (title, lang) = (words::to_language(&name), tag.clone());
    html! {
        <button class="plain language" {lang} {title} onclick={actions.clicking(move |actions| language::choose(actions, tag.clone()))}>{ name }</button>
    }
}

fn theme_icon(theme: Theme) -> Icon {
    match theme {
        Theme::Auto => Icon::ThemeAuto,
        Theme::Light => Icon::ThemeLight,
        Theme::Dark => Icon::ThemeDark,
    }
}

/// Says in a word where the session is kept, and in its title why; leads to all sessions.
fn storage(actions: &Actions, status: &StorageStatus) -> Html {
    let actions = actions.clone();
    let show = Callback::from(move |_| sessions::show(&actions));
    let (word, title, state) = words::storage(status);
    html! {
        <button class="plain storage" data-state={state} {title} onclick={show}
            aria-label={words::sessions_chip(&word)}>
            <span class="dot" aria-hidden="true" />{ word }
        </button>
    }
}

//! The top bar of every layout: the current location, navigation links, the cluster menu and the page menu.

use std::rc::Rc;

use phrase::Text;
use sim_view::Task;
use yew::prelude::*;

use crate::actions::table::{Action, Possible};
use crate::actions::{
    Actions, browser, language, navigation, sessions, story, use_actions, use_engine,
};
use crate::model::address::Address;
use crate::model::card::Card;
use crate::model::course::lessons;
use crate::model::engine::{Consensus, SMALL_QUOTA, WELCOMES};
use crate::model::layout::{Layout, Origin};
use crate::model::page::{Page, PageEvent, Theme};
use crate::model::view_model::ViewModel;
use crate::words::{self, EngineText};
use web_protocol::{StorageStatus, Unsaved};

use super::glyph::mark;
use super::menu::{action_button, action_item, dropping, heading, item, menu};
use super::text::{around, button, link, within};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// None over a data directory.
    layout: Option<Layout>,
    /// `etcd 3.4.34 · 3 servers`.
    cluster: Option<String>,
    /// The saved cluster's name.
    name: Option<String>,
    storage: Option<StorageStatus>,
    unsaved: Rc<Unsaved>,
    is_shared: bool,
    title: String,
    /// The list that the open story belongs to, and its number in the course.
    place: (Address, Option<String>),
    kind: StoryKind,
    bugs: Rc<Vec<String>>,
    has_sources: bool,
    theme: Theme,
    possible: Possible,
}

#[derive(PartialEq)]
#[expect(clippy::struct_excessive_bools, reason = "each changes another part of the bar")]
struct StoryKind {
    /// Whether it is a run with steps, and no story.
    is_run: bool,
    /// Whether it is the text in the editor.
    is_draft: bool,
    is_challenge: bool,
    /// Whether the challenge is played without its bug.
    is_fixed: bool,
}

fn lesson_number(page: &Page) -> Option<String> {
    let (all, open) = page.scenarios.as_ref().zip(page.listed())?;
    lessons(all).find(|(_, one)| one.name == open.name).map(|(number, _)| number)
}

impl Props {
    pub(crate) fn of(page: &Page) -> Props {
        let scene = page.scene.as_ref().filter(|_| !page.navigation.is_loading);
        let cluster = |scene| EngineText::of(page.engine).cluster(page.version.as_deref(), scene);
        Props {
            layout: (!page.reading.covers() && page.navigation.bare.is_some())
                .then_some(page.navigation.layout),
            cluster: scene
                .map(|scene| cluster(scene.nodes.len() - scene.annotations.removed.len())),
            name: page.entry.as_ref().map(words::name),
            storage: page.storage.clone(),
            unsaved: page.unsaved.clone(),
            is_shared: page.is_shared(),
            title: scene.and_then(ViewModel::title).map_or_default(words::story_title),
            place: (story::list(page), lesson_number(page)),
            kind: StoryKind {
                is_run: page.reads_run()
                    || page.navigation.origin == Origin::Link && scene.is_none(),
                is_draft: page.navigation.origin == Origin::Draft,
                is_challenge: page.challenge().is_some() || page.exercise().is_some(),
                is_fixed: page.challenge().is_some_and(|it| it.is_fixed),
            },
            bugs: scene.map_or_default(|scene| scene.bugs.clone()),
            has_sources: page.sources.is_some(),
            theme: page.theme,
            possible: Possible::on(page),
        }
    }
}

#[component]
pub(crate) fn TopBar(props: &Props) -> Html {
    let (actions, engine) = (use_actions(), use_engine());
    let (start, wide) = match props.layout {
        Some(Layout::Story) => of_story(&actions, engine, props),
        Some(Layout::Workbench) => (
            vec![
                within("h1", "only-heard", words::WORKBENCH),
                cluster_menu(&actions, props, engine.facts.consensus != Consensus::Standalone),
                link("", &Address::Course, words::COURSE),
                badge(engine, &props.bugs),
            ],
            vec![(words::SHARE, actions.running(Action::Share))],
        ),
        layout => {
            let class = |is_current| if is_current { "current" } else { "" };
            (
                vec![
                    link(class(layout == Some(Layout::Course)), &Address::Course, words::COURSE),
                    link(
                        class(matches!(layout, Some(Layout::Gallery { .. }))),
                        &Address::Gallery { shows_all: false },
                        words::STORIES,
                    ),
                    link("", &Address::Workbench, words::WORKBENCH),
                    // One child, or Yew would reuse the links above for other addresses when these appear.
                    manual("wide").filter(|_| layout.is_some()).collect(),
                ],
                vec![(words::OPEN, opening_directory(&actions))],
            )
        }
    };
    let end = wide.iter().map(|(word, click)| button("plain wide", *word, click.clone()));
    let end = end.chain([next_language(&actions), page_menu(&actions, props, &wide)]).collect();
    let brand = link(
        "brand",
        &Address::Welcome,
        html! { <>{ mark() }{ within("span", "", words::NAME) }</> },
    );
    around(
        "header",
        "top",
        [brand].into_iter().chain(start).chain([around("div", "end", end)]).collect(),
    )
}

fn opening_directory(actions: &Actions) -> Callback<MouseEvent> {
    actions.clicking(|actions| navigation::open(actions, Address::Directory(None)))
}

/// Returns the start of a story's bar, and its buttons.
fn of_story(
    actions: &Actions,
    engine: &EngineText,
    props: &Props,
) -> (Vec<Html>, Vec<(Text, Callback<MouseEvent>)>) {
    let ((list, number), kind) = (&props.place, &props.kind);
    let edit = kind
        .is_draft
        .then(|| (words::EDIT_STORY, actions.changing(|| PageEvent::Open(Card::Editor))));
    if kind.is_run {
        let title = if props.title.is_empty() {
            props.cluster.clone().unwrap_or_default()
        } else {
            props.title.clone()
        };
        let start = vec![within("h1", "", within("bdi", "", title)), badge(engine, &props.bugs)];
        return (
            start,
            edit.into_iter().chain([(words::SHARE, actions.running(Action::Share))]).collect(),
        );
    }
    let title = html! {
        <h1>
            if let Some(number) = number {
                <span class="quiet wide">{ number }{ " " }</span>
            }
            { &props.title }
        </h1>
    };
    let start = vec![
        link(
            "back",
            list,
            if *list == Address::Course { words::TO_COURSE } else { words::TO_STORIES },
        ),
        title,
        if kind.is_fixed {
            within("span", "bug off", words::WITHOUT_THE_BUG)
        } else {
            badge(engine, &props.bugs)
        },
    ];
    let buttons = [
        edit,
        (!kind.is_challenge)
            .then(|| (words::TO_WORKBENCH, actions.clicking(navigation::open_workbench))),
        Some((words::COPY_LINK, actions.clicking(story::copy_link))),
    ];
    (start, buttons.into_iter().flatten().collect())
}

/// Draws the bar of a frame in another page: the title, and a link to what it shows in the web app.
pub(crate) fn of_frame(page: &Page) -> Html {
    let scene = page.scene.as_ref();
    html! {
        <header class="top framed" key="top">
            if let Some(title) = scene.and_then(ViewModel::title) {
                <h1>{ words::story_title(title) }</h1>
            }
            { scene.map(|scene| badge(EngineText::of(page.engine), &scene.bugs)) }
            <a
                class="brand"
                href={browser::full_address(story::frame_fragment(page))}
                target="_blank"
                title={words::FULL_PAGE.spoken()}
            >
                { mark() }
                { words::NAME }
                { " ↗" }
            </a>
        </header>
    }
}

/// Draws the badge of the injected bugs, if there are any.
fn badge(engine: &EngineText, bugs: &[String]) -> Html {
    html! {
        if !bugs.is_empty() {
            <span class="bug" title={words::bug_title(engine)}>
                { words::INJECTED_BUG }
                <code>{ words::COLON }{ words::list(bugs) }</code>
            </span>
        }
    }
}

fn cluster_menu(actions: &Actions, props: &Props, has_peers: bool) -> Html {
    let is_saved = !matches!(props.storage, Some(StorageStatus::InMemory { .. }));
    let (state, why, class) = props.storage.as_ref().map_or_default(words::storage);
    let name = match &props.name {
        _ if props.is_shared => words::steps::SHARED_RUN.spoken(),
        _ if !is_saved => words::UNSAVED.spoken(),
        Some(name) => name,
        None => words::MINE.spoken(),
    };
    let label = html! {
        <>
            <bdi>{ name }</bdi>
            <span class="quiet wide">{ props.cluster.clone() }</span>
            <span class="storage" data-state={class} title={why}>{ state }</span>
        </>
    };
    let if_open = |click| props.cluster.as_ref().map(|_| click);
    let card = |card: fn() -> Card| actions.changing(move || PageEvent::Open(card()));
    let mut items = Vec::new();
    if props.possible.has(Action::Home) {
        items.push(action_item(actions, props.possible, Action::Home));
    }
    if !is_saved {
        items.push(item("", words::KEEP_IT, Some(actions.clicking(sessions::keep))));
    }
    items.push(item("", words::MANAGE, Some(actions.clicking(sessions::show))));
    items.push(item("", words::OPEN, Some(opening_directory(actions))));
    items.extend(super::unsaved::menu_items(actions, &props.unsaved.left));
    items.push(heading(words::NEW_CLUSTER));
    items.extend(WELCOMES.iter().map(|one| {
        let begin = actions.clicking(|actions| sessions::begin(actions, one.name.to_owned()));
        let name = EngineText::of(one.engine).cluster(None, one.servers);
        item(
            "",
            if one.name == SMALL_QUOTA { words::disk::with_small_quota(&name) } else { name },
            Some(begin),
        )
    }));
    items.extend([
        item("", words::CUSTOM, Some(card(|| Card::NewCluster))),
        heading(words::THIS_RUN),
        html! {
            if has_peers {
                { item("", words::play::ADD_SERVER, if_open(actions.starting(Task::AddServer))) }
            }
        },
        item("", words::TO_BRANCHES, if_open(card(|| Card::Branches))),
        item("", words::EDIT, if_open(card(|| Card::Editor))),
        item("", words::SAVE, if_open(actions.clicking(Actions::save))),
    ]);
    menu("cluster-menu", "plain cluster", None, dropping(label), items)
}

/// A narrow screen has the buttons of a wide bar in this menu.
fn page_menu(actions: &Actions, props: &Props, wide: &[(Text, Callback<MouseEvent>)]) -> Html {
    let mut items: Vec<Html> =
        wide.iter().map(|(word, click)| item("narrow", *word, Some(click.clone()))).collect();
    let (theme, source) =
        (props.theme, if props.has_sources { words::SOURCE_HIDE } else { words::SOURCE_SHOW });
    items.extend([
        within("li", "narrow", next_language(actions)),
        action_item(actions, props.possible, Action::Help),
        within("li", "", action_button(actions, props.possible, Action::Source, "", source)),
        item(
            "",
            words::theme(theme),
            Some(actions.changing(move || PageEvent::Theme(theme.next()))),
        ),
    ]);
    items.extend(manual("").chain(project()).map(|link| within("li", "", link)));
    menu("page-menu", "plain", Some(words::MORE), "•••".into(), items)
}

/// Draws the links to the documentation. They open a new tab, since leaving the page would stop the cluster.
pub(crate) fn manual(class: &'static str) -> impl Iterator<Item = Html> {
    words::MANUAL
        .into_iter()
        .map(move |(word, href)| html! { <a {class} {href} target="_blank">{ word.spoken() }</a> })
}

/// Draws the link to the project, if the site was built with its address.
pub(crate) fn project() -> Option<Html> {
    browser::meta("project").map(
        |href| html! { <a {href} target="_blank" rel="noreferrer">{ words::PROJECT.spoken() }</a> },
    )
}

/// Names the next language in that language, since a user who needs it may not read this one.
fn next_language(actions: &Actions) -> Html {
    let Some((tag, name)) = language::next() else { return Html::default() };
    let (title, lang) = (words::to_language(&name), tag.clone());
    html! {
        <button
            class="plain language"
            {lang}
            {title}
            onclick={actions.clicking(move |actions| language::choose(actions, tag.clone()))}
        >
            { name }
        </button>
    }
}

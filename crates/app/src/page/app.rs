//! The whole page: the reducer, the worker's handle, and where each panel stands.

use std::rc::Rc;

use phrase::Phrase;
use yew::prelude::*;

use crate::bridge::{Bridge, Word};
use crate::page::actions::files::use_drop;
use crate::page::actions::language::{self, Language};
use crate::page::actions::reader::importer;
use crate::page::actions::table::Possible;
use crate::page::actions::{Actions, browser, keyboard, live};
use crate::page::model::page::{Page, PageEvent, Worker};
use crate::page::model::promises::Tally;
use crate::page::model::scene::Scene;
use crate::page::model::search::RunSearch;
use crate::page::model::walk::Way;
use crate::page::panels::console::Console;
use crate::page::panels::directory::ReadingCard;
use crate::page::panels::events::EventLog;
use crate::page::panels::logs::Cluster;
use crate::page::panels::notices::{Notices, Props as NoticeProps};
use crate::page::panels::scenarios::Sequel;
use crate::page::panels::server::Server;
use crate::page::panels::source::Sources;
use crate::page::panels::stage::Stage;
use crate::page::panels::stage::motion::SharedMotion;
use crate::page::panels::tabs::Tabs;
use crate::page::panels::timeline::{self, Shown};
use crate::page::panels::topbar::TopBar;
use crate::page::panels::trail::TrailStrip;
use crate::page::panels::transport::Transport;
use crate::page::panels::{cards, glyph};
use crate::page::words::{self, EngineText};
use crate::protocol::Opening;

/// What the page begins with.
#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// Why it is not in the visitor's language.
    pub(crate) refusal: Option<Phrase>,
}

/// Draws the page.
#[component]
pub(crate) fn App(props: &Props) -> Html {
    let page = use_reducer(|| Page::remembered(browser::stored_theme(), browser::stored_draft()));
    let refused = page.dispatcher();
    use_effect_with(props.refusal.clone(), move |why| {
        if let Some(why) = why {
            refused.dispatch(PageEvent::Refused(why.clone()));
        }
    });
    let motion = (*use_state(SharedMotion::default)).clone();
    let actions = use_worker(&page, &motion);
    actions.see(&page);
    browser::use_theme(page.theme);
    browser::use_draft(page.draft.clone());
    keyboard::use_keyboard(&actions);
    browser::use_address(&page, &actions);
    browser::use_clipboard(&page, &actions);
    use_selection(&page, &actions);
    use_drop(actions.reader());
    html! {
        <ContextProvider<Language> context={Language(language::current())}>
        <ContextProvider<Actions> context={actions.clone()}>
        <ContextProvider<&'static EngineText> context={EngineText::of(page.engine)}>
            <ContextProvider<Sources> context={Sources(page.sources.clone())}>
                    <main class="screen" data-panel={page.panel.id()} data-ensemble={page.engine.is_ensemble().to_string()} data-embedded={browser::is_embedded().to_string()} inert={page.covered()}>{ panels(&actions, &page, &motion) }</main>
                    <ReadingCard reading={page.reading.clone()} />
                    { cards::over(&actions, &page) }
                    <p class="only-heard" role="status" aria-live="polite">{ &page.said }</p>
                </ContextProvider<Sources>>
        </ContextProvider<&'static EngineText>>
        </ContextProvider<Actions>>
        </ContextProvider<Language>>
    }
}

/// Starts the worker once and hands what it says to the page.
#[hook]
fn use_worker(page: &UseReducerHandle<Page>, motion: &SharedMotion) -> Actions {
    let (page, motion) = (page.clone(), motion.clone());
    let actions = use_state(move || {
        let heard = page.dispatcher();
        let bridge =
            Bridge::start(browser::link(), browser::is_embedded(), move |word| match word {
                Word::Event(event) => heard.dispatch(PageEvent::Worker(event)),
                Word::Frame(frame) => {
                    let now_ms = browser::now_ms();
                    motion.hold().observe(&frame.view.cluster, frame.playback, now_ms);
                    heard.dispatch(PageEvent::Picture(frame));
                }
            });
        match bridge {
            Ok(bridge) => {
                let actions = Actions::new(&page, Some(bridge.clone()));
                live::start(&actions);
                browser::offer_api(&bridge, importer(actions.reader()));
                actions
            }
            Err(error) => {
                page.dispatch(PageEvent::Failed(format!("{error:?}")));
                Actions::new(&page, None)
            }
        }
    });
    (*actions).clone()
}

/// Asks the worker for what the panels show, whenever that changes, and for each run: it may be in another worker.
#[hook]
fn use_selection(page: &Page, actions: &Actions) {
    let actions = actions.clone();
    use_effect_with((page.selection(), page.runs), move |(selection, _)| {
        if selection.node.is_some() {
            actions.send(crate::protocol::Command::Select(selection.clone()));
        }
    });
}

fn panels(actions: &Actions, page: &Page, motion: &SharedMotion) -> Html {
    let scene = page.scene.as_ref();
    let told = scene.and_then(|scene| scene.narration.as_ref());
    let notices = NoticeProps {
        // A story begins with its own words, and speaks of the promises that it breaks.
        opening: page.opening.clone().filter(|opening| {
            (told.is_none() && scene.is_none_or(|scene| scene.violations.is_empty()))
                || *opening != Opening::Scenario
        }),
        storage: page.storage.clone(),
        refusal: page.refusal.as_ref().map(|why| why.to_string().into()),
        violation: page
            .new_violation()
            .filter(|_| told.is_none() && page.search.is_none())
            .cloned(),
        search: page.search.clone(),
        visiting: page.visiting() && !browser::is_embedded(),
    };
    let covered = notices.any();
    let way = Rc::new(scene.map(|scene| page.walk.way(scene)).unwrap_or_default());
    if browser::is_embedded() {
        return html! {
            <>
                <header class="topbar"><a class="brand" href={browser::full_address()} target="_blank" title={words::FULL_PAGE.spoken()}>
                    { glyph::mark() }{ words::NAME }{ " ↗" }</a></header>
                { transport(scene) }
                { strip(actions, page) }
                { stage(page, motion, covered, &way) }
                <Notices ..notices />
                { trail(page, &way) }
            </>
        };
    }
    html! {
        <>
            <TopBar engine={EngineText::of(page.engine)} version={page.version.clone()} servers={scene.map(|scene| scene.nodes.len())} storage={page.storage.clone()} theme={page.theme} has_sources={page.sources.is_some()} visiting={page.visiting()} />
            { transport(scene) }
            { strip(actions, page) }
            { stage(page, motion, covered, &way) }
            <Notices ..notices />
            <Tabs class="panel-tabs" panels={page.engine.panels} shown={page.panel} label={words::PANELS} />
            <Server node={page.looked_at().cloned().map(Rc::new)} depth={page.depth().cloned()} inspected={page.inspected.clone()}
                logs={scene.filter(|scene| !scene.logs.is_empty()).map(Cluster::of)} />
            { trail(page, &way) }
            <Console transcript={page.console.clone()} verbs={page.verbs.clone()} servers={page.servers.clone()} keys={page.keys.clone()}
                clients={scene.map(|scene| scene.clients.clone())}
                promises={scene.map(|scene| Tally::of(&scene.promises)).unwrap_or_default()}
                playing={scene.is_none_or(|scene| scene.playback.playing)} />
            <EventLog log={scene.map(|scene| scene.log.clone()).unwrap_or_default()} timeline={page.timeline.clone()} />
        </>
    }
}

fn transport(scene: Option<&Scene>) -> Html {
    let (playback, now_ns, event) =
        scene.map_or_else(Default::default, |scene| (scene.playback, scene.now_ns, scene.event));
    html! { <Transport {playback} {now_ns} {event} ready={scene.is_some()} /> }
}

fn trail(page: &Page, way: &Rc<Way>) -> Html {
    let trail =
        page.scene.as_ref().and_then(|scene| scene.trail.clone().or(scene.whole_trail.clone()));
    html! { <TrailStrip {trail} way={way.clone()} is_playing={page.walk.is_playing} /> }
}

fn strip(actions: &Actions, page: &Page) -> Html {
    let scene = page.scene.as_ref();
    let (span, now_ns, event) = scene
        .map_or_else(Default::default, |scene| (scene.playback.span, scene.now_ns, scene.event));
    let curve = page.search.as_deref().map_or(&[][..], RunSearch::moments);
    let possible = Possible::on(page);
    let shown = Shown { timeline: &page.timeline, curve, span, now_ns, event, possible };
    timeline::strip(actions, &shown)
}

fn stage(page: &Page, motion: &SharedMotion, noticed: bool, way: &Rc<Way>) -> Html {
    let Some(scene) = &page.scene else {
        let waits = page.worker == Worker::Starting || !noticed;
        return html! {
            <section class="stage"><div class="empty"><p>{ waits.then(|| words::STARTING.spoken()) }</p></div></section>
        };
    };
    html! {
        <Stage scene={scene.clone()} selected={page.looked_at().map(|node| node.node)}
            marked={page.marked.clone()} partition={page.partition_line().map(AttrValue::from)} possible={Possible::on(page)}
            picked={page.picked_message().cloned()} hint={page.hint()} sequel={Sequel::of(page)} motion={motion.clone()} {noticed}
            is_first_look={page.is_first_look()} way={way.clone()} walk={page.walk.clone()} />
    }
}

//! The root component: the reducer, the worker handle, and the hooks that connect them to the browser.

use std::rc::Rc;

use phrase::Phrase;
use yew::prelude::*;

use crate::actions::directory_viewer::importer;
use crate::actions::files::use_drop;
use crate::actions::language::{self, Language};
use crate::actions::{
    Actions, browser, draft, keyboard, live, navigation, presence, site, story, time,
};
use crate::bridge::{Bridge, WorkerMessage};
use crate::model::cluster::motion::SharedMotion;
use crate::model::layout::Layout;
use crate::model::page::{Page, PageEvent};
use crate::panels::directory::ReadingCard;
use crate::panels::source::Sources;
use crate::panels::{cards, layouts};
use crate::words::EngineText;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// Why the user's language could not be loaded.
    pub(crate) refusal: Option<Phrase>,
}

/// Draws the page.
#[component]
pub(crate) fn App(props: &Props) -> Html {
    let page = use_reducer(|| {
        let mut page = Page::first(
            &browser::address(),
            browser::is_embedded(),
            browser::first_theme(),
            draft::stored(),
        );
        page.selected_before_reload = browser::stored_server();
        page.view_before_reload = browser::stored_view();
        page
    });
    let refused = page.dispatcher();
    use_effect_with(props.refusal.clone(), move |why| {
        refused.dispatch(PageEvent::DeletionWarned(browser::warns_of_deletion()));
        if let Some(why) = why {
            refused.dispatch(PageEvent::Refused(why.clone()));
        }
    });
    let motion = (*use_state(SharedMotion::default)).clone();
    let actions = use_worker(&page, &motion);
    actions.see(&page);
    crate::actions::use_shown_run(&actions);
    browser::use_theme(page.theme);
    browser::use_stored_server(page.selected.filter(|_| !page.in_memory()));
    browser::use_stored_view(page.view().filter(|_| page.navigation.layout == Layout::Workbench));
    draft::use_other_tabs(&actions);
    keyboard::use_keyboard(&actions);
    navigation::use_address(&page, &actions);
    draft::use_reopened_editor(&page, &actions);
    presence::use_presence(&page, &actions);
    presence::use_question_before_unload(page.has_unsaved_work());
    site::use_course_files(&page);
    browser::use_clipboard(&page, &actions);
    time::use_pause_at_violation(&page, &actions);
    story::use_progress(&page, &actions);
    story::use_frame_link(&page, &actions);
    crate::actions::attempts::use_kept_attempt(&page, &actions);
    use_selection(&page, &actions);
    use_drop(actions.directory_viewer());
    let (layout, screen) = layouts::draw(&actions, &page, &motion);
    let content = html! {
        <>
            <div
                class="screen"
                data-layout={layout}
                data-framed={page.is_embedded.to_string()}
                inert={page.has_dialog()}
            >
                { screen }
            </div>
            <ReadingCard reading={page.reading.clone()} />
            { cards::over(&actions, &page) }
            <p class="only-heard" role="status" aria-live="polite">{ &page.said }</p>
        </>
    };
    with_contexts(&actions, &page, content)
}

/// Provides the contexts that every component may use.
pub(crate) fn with_contexts(actions: &Actions, page: &Page, content: Html) -> Html {
    html! {
        <ContextProvider<Language> context={Language(language::current())}>
            <ContextProvider<Actions> context={actions.clone()}>
                <ContextProvider<&'static EngineText> context={EngineText::of(page.engine)}>
                    <ContextProvider<Sources>
                        context={Sources { table: page.sources.clone(), version: page.version.clone() }}
                    >
                        { content }
                    </ContextProvider<Sources>>
                </ContextProvider<&'static EngineText>>
            </ContextProvider<Actions>>
        </ContextProvider<Language>>
    }
}

/// Starts the worker once, and passes its events and frames to the page.
#[hook]
pub(crate) fn use_worker(page: &UseReducerHandle<Page>, motion: &SharedMotion) -> Actions {
    let (page, motion) = (page.clone(), motion.clone());
    let actions = use_state(move || {
        let (heard, hello) =
            (page.dispatcher(), navigation::hello(&browser::address(), page.is_embedded));
        let bridge = Bridge::start(hello, page.is_embedded, move |word| match word {
            WorkerMessage::Event(event) => heard.dispatch(PageEvent::Worker(event)),
            WorkerMessage::Frame(frame) => {
                motion.hold().observe(&frame.view.cluster, frame.playback, browser::now_ms());
                heard.dispatch(PageEvent::Frame(frame));
            }
            WorkerMessage::NotLoaded => {
                let heard = heard.clone();
                wasm_bindgen_futures::spawn_local(async move {
                    heard.dispatch(PageEvent::WorkerMissing(site::why_no_worker().await));
                });
            }
        });
        match bridge {
            Ok(bridge) => {
                let actions = Actions::new(&page, Some(bridge.clone()));
                live::start(&actions);
                let called = actions.clone();
                browser::offer_api(
                    &bridge.for_script(),
                    Rc::new(move || navigation::scripted(&called)),
                    importer(actions.directory_viewer()),
                );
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

/// Sends the panel selection to the worker when it changes.
#[hook]
pub(crate) fn use_selection(page: &Page, actions: &Actions) {
    let actions = actions.clone();
    use_effect_with(page.selection(), move |selection| {
        if selection.query.node.is_some() {
            actions.send(web_protocol::Command::Select(*selection));
        }
    });
}

//! Keeps the URL and the layout in sync. Opening an address loads its run and layout; changing the layout updates the
//! URL.

use gloo::events::EventListener;
use phrase::{Phrase, Say as _};
use wasm_bindgen::JsCast as _;
use wasm_bindgen_futures::spawn_local;
use web_sys::HashChangeEvent;
use yew::prelude::*;

use crate::model::address::{Address, Place};
use crate::model::directory::{Look, ReadingEvent};
use crate::model::layout::{Layout, Origin};
use crate::model::page::{Page, PageEvent};
use crate::model::scenarios::{DRAFT, named};
use crate::words;
use web_protocol::Command;
use web_protocol::FIRST_VISIT;

use super::{Actions, browser, live, scenarios, site, story};

/// Returns the first command for the worker. Welcome, a story and a file open a run in memory, and leave saved
/// clusters closed.
pub(crate) fn hello(address: &Address, is_embedded: bool) -> Option<Command> {
    match address {
        Address::Link(link) => Some(Command::Hello { link: Some(link.clone()) }),
        Address::Story { .. } | Address::File => None,
        Address::Welcome if !is_embedded => None,
        Address::Bare
        | Address::Welcome
        | Address::Workbench
        | Address::Course
        | Address::Gallery { .. }
        | Address::Directory(_)
        | Address::Sample(..) => Some(Command::Hello { link: None }),
    }
}

/// Follows the URL, and writes the address of the layout into it.
#[hook]
pub(crate) fn use_address(page: &Page, actions: &Actions) {
    // The first render does not know its address yet.
    let (actions, was_loading) = (actions.clone(), use_mut_ref(|| None));
    use_effect_with((), move |()| {
        // `hello` has opened the others.
        let first = browser::address();
        if !matches!(first, Address::Bare | Address::Workbench | Address::Link(_)) {
            open(&actions, first);
        }
        let listener = EventListener::new(&browser::window(), "hashchange", move |event| {
            // By now, a render may have written the previous address over the new one.
            let url = event.unchecked_ref::<HashChangeEvent>().new_url();
            open(&actions, Address::parse(url.find('#').map_or("", |at| &url[at..])));
        });
        move || drop(listener)
    });
    use_effect_with((page.address(), page.navigation.is_loading), move |(wanted, is_loading)| {
        if let Some(was_loading) = was_loading.replace(Some(*is_loading)) {
            write(wanted.as_ref(), was_loading);
        }
    });
}

/// A run that did not open as its address said, such as an unknown story, leaves no entry in the history. Otherwise the
/// Back button would only open it again.
fn write(wanted: Option<&Address>, is_redirect: bool) {
    let current = browser::address();
    match (&current, wanted) {
        (Address::Link(_), None) | (Address::Sample(..), Some(Address::Directory(None))) => {}
        (Address::Sample(folder, _), Some(Address::Directory(Some(place)))) => {
            let wanted = Address::Sample(folder.clone(), place.clone());
            browser::set_address(&wanted, current.is_left_for(&wanted));
        }
        (_, wanted) => {
            let wanted = wanted.unwrap_or(&Address::Bare);
            browser::set_address(wanted, current.is_left_for(wanted) && !is_redirect);
        }
    }
}

/// Shows what an address leads to.
pub(crate) fn open(actions: &Actions, address: Address) {
    let page = actions.page();
    let is_run = matches!(address, Address::Story { .. } | Address::File | Address::Link(_));
    if page.is_embedded && !is_run {
        return;
    }
    actions.dispatch(PageEvent::Close);
    if page.reading.covers() && !matches!(address, Address::Directory(_) | Address::Sample(..)) {
        actions.reader().close();
    }
    let open = page.reading.directory();
    match address {
        Address::Bare if page.navigation.bare == Some(Layout::Welcome) => open_welcome(actions),
        Address::Welcome => open_welcome(actions),
        Address::Bare | Address::Workbench => return_to_workbench(actions),
        Address::Course => open_list(actions, Layout::Course),
        Address::Gallery { shows_all } => open_list(actions, Layout::Gallery { shows_all }),
        Address::Story { name, step } => open_story(actions, name, step),
        Address::Directory(Some(tab)) if open.is_some() => show_tab(actions, tab),
        Address::Directory(_) => actions.reader().dispatch(ReadingEvent::Choose),
        Address::Sample(folder, tab) if open.is_some_and(|it| it.description.name == folder) => {
            show_tab(actions, tab);
        }
        Address::Sample(folder, tab) => site::open_sample(actions, folder, tab),
        Address::File => open_file(actions),
        Address::Link(text) => drop(actions.ask(|id| Command::Load { id, text })),
    }
}

/// Shows a tab of the open directory, if it has that tab.
pub(super) fn show_tab(actions: &Actions, Place { tab, object }: Place) {
    let is_offered = match tab {
        Look::Objects | Look::Compare => actions.reader().is_decoding(),
        Look::Overview | Look::Records | Look::Keys | Look::Export => true,
        Look::Pages => {
            actions.page().reading.directory().is_some_and(|it| it.looks().contains(&tab))
        }
    };
    actions.reader().dispatch(ReadingEvent::Look(if is_offered { tab } else { Look::Overview }));
    if is_offered && !object.is_empty() {
        actions.reader().dispatch(ReadingEvent::Object(object));
    }
}

/// Shows the open run in the workbench.
pub(crate) fn open_workbench(actions: &Actions) {
    let page = actions.page();
    if page.navigation.layout == Layout::Story {
        story::settle(actions);
    }
    actions.dispatch(PageEvent::Go(Layout::Workbench));
}

/// Shows the user's cluster in the workbench. The run of a story, of Welcome or of a crash test is closed.
fn return_to_workbench(actions: &Actions) {
    let navigation = actions.page().navigation.clone();
    open_workbench(actions);
    if matches!(navigation.origin, Origin::Demo | Origin::Story(_)) || navigation.is_recovery() {
        actions.ask(|id| Command::Return { id });
    }
}

/// Notes that a script has called the page's API.
pub(crate) fn scripted(actions: &Actions) {
    if !actions.page().navigation.is_scripted || actions.page().navigation.layout == Layout::Welcome
    {
        actions.dispatch(PageEvent::Scripted);
    }
}

fn open_welcome(actions: &Actions) {
    if matches!(actions.page().navigation.origin, Origin::FirstVisit | Origin::Demo) {
        return actions.dispatch(PageEvent::Go(Layout::Welcome));
    }
    actions.dispatch(PageEvent::Loading(Origin::Demo, 0));
    let actions = actions.clone();
    spawn_local(async move {
        match load(&actions, &Origin::Demo, FIRST_VISIT.to_owned()).await {
            Ok(true) => actions.send(Command::Play { speed: None }),
            Ok(false) => {}
            Err(why) => actions.dispatch(PageEvent::Refused(why)),
        }
        actions.dispatch(PageEvent::Loaded(Origin::Demo));
    });
}

fn open_file(actions: &Actions) {
    actions.dispatch(PageEvent::Loading(Origin::File, 0));
    let actions = actions.clone();
    spawn_local(async move {
        let loaded = match live::post("file", "", words::NO_FILE).await {
            Ok(text) => load(&actions, &Origin::File, text).await,
            Err(why) => Err(why),
        };
        if let Err(why) = loaded {
            actions.dispatch(PageEvent::Go(Layout::Workbench));
            actions.dispatch(PageEvent::Refused(why));
            if actions.page().scene.is_none() {
                actions.ask(|id| Command::Return { id });
            }
        }
        actions.dispatch(PageEvent::Loaded(Origin::File));
    });
}

fn open_list(actions: &Actions, layout: Layout) {
    actions.dispatch(PageEvent::Go(layout));
    let actions = actions.clone();
    spawn_local(async move {
        if let Err(why) = scenarios::all(&actions).await {
            actions.dispatch(PageEvent::Refused(why));
        }
    });
}

fn open_story(actions: &Actions, name: String, step: Option<u32>) {
    let (page, origin) = (actions.page(), Origin::Story(name.clone()));
    if let Some(step) =
        step.filter(|_| page.navigation.origin == origin && page.narration().is_some())
    {
        actions.dispatch(PageEvent::Go(Layout::Story));
        return story::go(actions, step, false);
    }
    let draft = page.draft.as_deref().filter(|_| name == DRAFT).map(str::to_owned);
    start_story(actions, name, draft, step);
}

/// Opens a story of the site, or one with this text.
pub(crate) fn start_story(
    actions: &Actions,
    name: String,
    text: Option<String>,
    step: Option<u32>,
) {
    let origin = Origin::Story(name.clone());
    actions.dispatch(PageEvent::Loading(origin.clone(), step.unwrap_or(1).max(1)));
    let actions = actions.clone();
    spawn_local(async move {
        if let Err(why) = load_story(&actions, &name, text, step).await {
            redirect(&name, &Address::Gallery { shows_all: true });
            open_list(&actions, Layout::Gallery { shows_all: true });
            actions.dispatch(PageEvent::Refused(why));
        }
        actions.dispatch(PageEvent::Loaded(origin));
    });
}

/// Replaces a story's entry in the history. On a slow machine, loading can end before [`use_address`] has noticed it.
fn redirect(story: &str, address: &Address) {
    if matches!(browser::address(), Address::Story { name, .. } if name == story) {
        browser::set_address(address, false);
    }
}

async fn load_story(
    actions: &Actions,
    name: &str,
    text: Option<String>,
    step: Option<u32>,
) -> Result<(), Phrase> {
    let (text, has_steps) = if let Some(text) = text {
        (text, true)
    } else {
        let all = scenarios::all(actions).await?;
        let (scenario, is_fixed) = named(&all, name).ok_or_else(|| words::no_story(name))?;
        (
            if is_fixed { words::fixed(scenario) } else { scenario.text.clone() },
            scenario.minutes > 0,
        )
    };
    if !load(actions, &Origin::Story(name.to_owned()), text).await? {
        return Ok(());
    }
    if has_steps {
        let is_animated = step.is_none() && !browser::prefers_stillness();
        actions.send(Command::GoToStep { number: step.unwrap_or(1), is_animated });
    } else {
        redirect(name, &Address::Workbench);
        actions.dispatch(PageEvent::Go(Layout::Workbench));
        actions.send(Command::Play { speed: None });
    }
    Ok(())
}

/// Opens a run, and returns whether the user still wants it. The Back button may be faster than the worker.
async fn load(actions: &Actions, origin: &Origin, text: String) -> Result<bool, Phrase> {
    if actions.page().awaits(origin) {
        actions.request(|id| Command::Load { id, text }).await.map_err(|refusal| refusal.say())?;
    }
    Ok(actions.page().awaits(origin))
}

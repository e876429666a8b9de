//! Keeps the URL and the layout in sync. Opening an address loads its run and layout; changing the layout updates the
//! URL.
//!
//! Going to another place leaves the open run first. That ends the tasks and downloads of the previous place.

use gloo_events::EventListener;
use phrase::{Phrase, Say as _};
use wasm_bindgen::JsCast as _;
use web_sys::HashChangeEvent;
use yew::prelude::*;

use crate::model::address::{Address, Place};
use crate::model::card::Card;
use crate::model::directory::{Look, ReadingEvent};
use crate::model::layout::{Layout, Origin};
use crate::model::page::{Page, PageEvent};
use crate::model::scenarios::{DRAFT, Scenario, named};
use crate::words;
use web_protocol::{Answer, Command, Request, Source};

use super::{Actions, browser, live, scenarios, site, story};

/// Returns the first command for the worker. [`open`] handles the other addresses.
pub(crate) fn hello(address: &Address, is_embedded: bool) -> Option<Command> {
    match (address, is_embedded) {
        (Address::Link(link), _) => Some(Command::Visit { link: link.clone() }),
        (Address::Bare, false) => Some(Command::Hello),
        (Address::Welcome, false) => Some(Command::Welcome),
        _ => None,
    }
}

/// Follows the URL, and writes the address of the layout into it.
#[hook]
pub(crate) fn use_address(page: &Page, actions: &Actions) {
    let viewer = actions.directory_viewer().clone();
    // The first render does not know its address yet.
    let (actions, was_loading) = (actions.clone(), use_mut_ref(|| None));
    use_effect_with((), move |()| {
        // `hello` has opened the others, and the workbench asks for its run.
        let first = browser::address();
        if !matches!(
            first,
            Address::Bare | Address::Welcome | Address::Workbench | Address::Link(_)
        ) {
            open(&actions, first);
        }
        // Entries with hidden links have the same URL, so a move between them changes no fragment.
        let opener = actions.clone();
        let hidden = EventListener::new(&browser::window(), "popstate", move |_| {
            if let Some(link) = browser::hidden_link() {
                open(&opener, Address::Link(link));
            }
        });
        let listener = EventListener::new(&browser::window(), "hashchange", move |event| {
            // By now, a render may have written the previous address over the new one.
            let url = event.unchecked_ref::<HashChangeEvent>().new_url();
            if browser::hidden_link().is_none() {
                open(&actions, Address::parse(url.find('#').map_or("", |at| &url[at..])));
            }
        });
        move || drop((hidden, listener))
    });
    use_effect_with((page.address(), page.navigation.is_loading), move |(wanted, is_loading)| {
        // A story that fails to load keeps its address as it was.
        let waits =
            *is_loading && wanted.as_ref().is_some_and(|it| !browser::address().is_left_for(it));
        if let Some(was_loading) = was_loading.replace(Some(*is_loading)).filter(|_| !waits) {
            write(wanted.as_ref(), was_loading, viewer.has_sample());
        }
    });
}

/// A run that did not open as its address said, such as an unknown story, leaves no entry in the history. Otherwise the
/// Back button would only open it again.
fn write(wanted: Option<&Address>, is_redirect: bool, is_sample: bool) {
    let current = browser::address();
    match (&current, wanted) {
        (Address::Link(_), None) | (Address::Sample(..), Some(Address::Directory(None))) => {}
        (Address::Sample(folder, _), Some(Address::Directory(Some(place)))) if is_sample => {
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
        actions.directory_viewer().close();
    }
    let open = page.reading.directory();
    match address {
        Address::Bare if page.navigation.bare == Some(Layout::Welcome) => open_welcome(actions),
        Address::Welcome => open_welcome(actions),
        Address::Bare | Address::Workbench => return_to_workbench(actions),
        Address::Course => open_list(actions, Layout::Course),
        Address::Gallery { shows_all } => open_list(actions, Layout::Gallery { shows_all }),
        Address::Story { name, note } => open_story(actions, name, note),
        Address::Directory(Some(tab)) if open.is_some() => show_tab(actions, tab),
        Address::Directory(_) => actions.directory_viewer().choose(),
        Address::Sample(folder, tab) if open.is_some_and(|it| it.description.name == folder) => {
            show_tab(actions, tab);
        }
        Address::Sample(folder, tab) => site::open_sample(actions, folder, tab),
        Address::File => open_file(actions),
        Address::Link(ref link) => {
            actions.leave(PageEvent::Visiting(address.is_read()));
            actions.send(Command::Visit { link: link.clone() });
        }
    }
}

/// Opens a sample directory, with the address that opens it again after a reload.
pub(crate) fn open_sample(actions: &Actions, folder: String) {
    let address = Address::Sample(folder, Place::default());
    browser::set_address(&address, false);
    open(actions, address);
}

/// Shows a tab of the open directory, if it has that tab.
pub(super) fn show_tab(actions: &Actions, Place { tab, object }: Place) {
    let is_offered = match tab {
        Look::Objects | Look::Compare => actions.directory_viewer().is_decoding(),
        Look::Overview | Look::Records | Look::Keys | Look::Export => true,
        Look::Pages => {
            actions.page().reading.directory().is_some_and(|it| it.looks().contains(&tab))
        }
    };
    actions.directory_viewer().dispatch(ReadingEvent::Look(if is_offered {
        tab
    } else {
        Look::Overview
    }));
    if is_offered && !object.is_empty() {
        actions.directory_viewer().dispatch(ReadingEvent::Object(object));
    }
}

/// Shows the open run in the workbench, or else the user's cluster.
pub(crate) fn open_workbench(actions: &Actions) {
    let page = actions.page();
    if page.navigation.is_loading {
        return return_to_workbench(actions);
    }
    if page.navigation.layout == Layout::Story {
        story::settle(actions);
    }
    actions.dispatch(PageEvent::Go(Layout::Workbench));
    actions.send(Command::Enter);
}

/// Shows the user's cluster in the workbench. The run of a story or of a crash test is closed, and so is the run of a
/// link whose address the user has just left.
fn return_to_workbench(actions: &Actions) {
    let navigation = actions.page().navigation.clone();
    let is_story = navigation.origin.story_name().is_some();
    let is_link = navigation.origin == Origin::Link && !navigation.layout.is_list();
    if is_story || is_link || navigation.is_loading || navigation.is_recovery() {
        actions.leave(PageEvent::Left(Layout::Workbench));
        actions.ask(Request::Return);
    } else {
        open_workbench(actions);
    }
}

/// Notes that a script has called the page's API. Where no run is open, it gets the saved cluster.
pub(crate) fn scripted(actions: &Actions) {
    let page = actions.page();
    let layout = page.navigation.layout;
    if !page.navigation.is_scripted || layout == Layout::Welcome {
        actions.dispatch(PageEvent::Scripted);
    }
    let is_opening = layout == Layout::Story || page.navigation.origin == Origin::File;
    if layout == Layout::Welcome || page.is_starting() && !is_opening {
        actions.send(Command::Enter);
    }
}

fn open_welcome(actions: &Actions) {
    if actions.page().navigation.layout != Layout::Welcome {
        actions.leave(PageEvent::Left(Layout::Welcome));
        actions.send(Command::Welcome);
    }
}

fn open_file(actions: &Actions) {
    actions.leave(PageEvent::Loading(Origin::File, 0));
    let opener = actions.clone();
    actions.spawn(async move {
        let loaded = async { load(&opener, live::post("file", "", words::NO_FILE).await?).await };
        if let Err(why) = loaded.await {
            opener.dispatch(PageEvent::Go(Layout::Workbench));
            opener.dispatch(PageEvent::Refused(why));
        }
    });
}

fn open_list(actions: &Actions, layout: Layout) {
    actions.leave(PageEvent::Left(layout));
    let opener = actions.clone();
    actions.spawn(async move {
        if let Err(why) = scenarios::all(&opener).await {
            opener.dispatch(PageEvent::Missing(why));
        }
    });
}

fn open_story(actions: &Actions, name: String, note: Option<u32>) {
    let page = actions.page();
    let origin = Origin::of_story(&name);
    if let Some(note) = note
        && page.navigation.origin == origin
        && page.narration().is_some()
    {
        actions.dispatch(PageEvent::Go(Layout::Story));
        return story::go(actions, note, false);
    }
    match &page.draft {
        Some(draft) if origin == Origin::Draft => {
            start_draft(actions, draft.text.to_string(), note);
        }
        Some(_) | None => start_story(actions, name, note),
    }
}

/// Opens a story of the site.
fn start_story(actions: &Actions, name: String, note: Option<u32>) {
    leave_for_story(actions, &name, note);
    let opener = actions.clone();
    actions.spawn(async move {
        let found = match scenarios::all(&opener).await {
            Ok(all) => story_text(&all, &name),
            Err(why) => return opener.dispatch(PageEvent::Missing(why)),
        };
        if let Err(why) = async { load_story(&opener, &name, found?, note).await }.await {
            refuse_story(&opener, &name, why);
        }
    });
}

/// Runs the draft: as a story if it has notes, or else in the workbench. A text with an error opens in the editor.
pub(crate) fn start_draft(actions: &Actions, text: String, note: Option<u32>) {
    leave_for_story(actions, DRAFT, note);
    let opener = actions.clone();
    actions.spawn(async move {
        if let Err(why) = load(&opener, text).await {
            refuse_story(&opener, DRAFT, why);
            return opener.dispatch(PageEvent::Open(Card::Editor));
        }
        let first = opener.request(Request::NoteAtLine(0)).await;
        if let Ok(Answer::Note(Some(_))) = first {
            show_note(&opener, note);
        } else {
            opener.dispatch(PageEvent::DraftInWorkbench);
            opener.send(Command::Play { speed: None });
        }
    });
}

fn leave_for_story(actions: &Actions, name: &str, note: Option<u32>) {
    actions.leave(PageEvent::Loading(Origin::of_story(name), note.unwrap_or(1).max(1)));
}

fn refuse_story(actions: &Actions, name: &str, why: Phrase) {
    redirect(name, &Address::Gallery { shows_all: true });
    open_list(actions, Layout::Gallery { shows_all: true });
    actions.dispatch(PageEvent::Refused(why));
}

/// Returns the text of a story of the site, and whether it has notes.
fn story_text(all: &[Scenario], name: &str) -> Result<(String, bool), Phrase> {
    let (scenario, is_fixed) = named(all, name).ok_or_else(|| words::no_story(name))?;
    let text = if is_fixed { words::fixed(scenario) } else { scenario.text.clone() };
    Ok((text, scenario.minutes > 0))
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
    (text, has_notes): (String, bool),
    note: Option<u32>,
) -> Result<(), Phrase> {
    load(actions, text).await?;
    if has_notes {
        show_note(actions, note);
    } else {
        redirect(name, &Address::Workbench);
        actions.dispatch(PageEvent::Go(Layout::Workbench));
        actions.send(Command::Play { speed: None });
    }
    Ok(())
}

fn show_note(actions: &Actions, note: Option<u32>) {
    let is_animated = note.is_none() && !browser::prefers_stillness();
    actions.send(Command::GoToNote { number: note.unwrap_or(1), is_animated });
}

async fn load(actions: &Actions, text: String) -> Result<(), Phrase> {
    actions.request(Request::Open(Source::Text(text))).await.map_err(|refusal| refusal.say())?;
    actions.dispatch(PageEvent::Loaded);
    Ok(())
}

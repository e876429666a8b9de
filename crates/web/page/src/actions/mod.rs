//! The UI's side effects: all access to the worker, the directory viewer, the searcher and the browser.
//!
//! A component gets [`Actions`] from [`use_actions`]. It can then dispatch a page event, send a command to the worker,
//! or call a function in a submodule.

pub(crate) mod api;
pub(crate) mod attempts;
pub(crate) mod browser;
pub(crate) mod crash_test;
mod decoder;
pub(crate) mod directory_viewer;
pub(crate) mod draft;
pub(crate) mod files;
pub(crate) mod in_view;
pub(crate) mod keyboard;
pub(crate) mod language;
pub(crate) mod live;
pub(crate) mod navigation;
pub(crate) mod picture;
pub(crate) mod presence;
pub(crate) mod scenarios;
pub(crate) mod searcher;
pub(crate) mod sessions;
pub(crate) mod site;
pub(crate) mod story;
pub(crate) mod table;
pub(crate) mod time;

use std::cell::RefCell;
use std::rc::Rc;

use phrase::Say as _;
use sim_view::{Node, Offer, Task, TaskOptions};
use wasm_bindgen::{JsCast as _, JsValue};
use yew::prelude::*;

use crate::bridge::{Bridge, ReplyFuture};
use crate::model::card::{Card, Share};
use crate::model::engine::ENGINES;
use crate::model::page::{Page, PageEvent};
use crate::words::{self, EngineText};
use web_protocol::{Answer, Command, Refusal, Request, RequestId};

use directory_viewer::DirectoryViewer;
use searcher::Searcher;
use table::Action;

/// The handle that every component gets from the context. It never changes.
#[derive(Clone)]
pub(crate) struct Actions {
    page: UseReducerDispatcher<Page>,
    /// The page state at the last render.
    newest: Rc<RefCell<UseReducerHandle<Page>>>,
    /// `None` if the worker could not start. The UI then shows an error, and commands are dropped.
    worker: Option<Bridge>,
    directory_viewer: DirectoryViewer,
    searcher: Searcher,
}

impl PartialEq for Actions {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.newest, &other.newest)
    }
}

impl Actions {
    /// Connects the page state to a worker.
    pub(crate) fn new(page: &UseReducerHandle<Page>, worker: Option<Bridge>) -> Actions {
        let newest = Rc::new(RefCell::new(page.clone()));
        let page = page.dispatcher();
        let directory_viewer = DirectoryViewer::new(page.clone(), worker.clone());
        Actions { page, newest, worker, directory_viewer, searcher: Searcher::default() }
    }

    pub(crate) fn directory_viewer(&self) -> &DirectoryViewer {
        &self.directory_viewer
    }

    pub(crate) fn searcher(&self) -> &Searcher {
        &self.searcher
    }

    /// Records the page state being rendered.
    pub(crate) fn see(&self, page: &UseReducerHandle<Page>) {
        self.newest.replace(page.clone());
    }

    /// Returns the page's current state, including events that have not been drawn yet.
    pub(crate) fn page(&self) -> UseReducerHandle<Page> {
        self.newest.borrow().clone()
    }

    /// Returns a click handler that runs an action.
    pub(crate) fn running(&self, action: Action) -> Callback<MouseEvent> {
        let actions = self.clone();
        Callback::from(move |_| action.run(&actions, &actions.page(), ""))
    }

    /// Returns a click handler that dispatches a page event.
    pub(crate) fn changing(&self, event: impl Fn() -> PageEvent + 'static) -> Callback<MouseEvent> {
        self.clicking(move |actions| actions.dispatch(event()))
    }

    /// Returns a click handler that calls a closure.
    pub(crate) fn clicking(&self, act: impl Fn(&Actions) + 'static) -> Callback<MouseEvent> {
        self.boxed(Box::new(act))
    }

    /// Sharing one callback type among all closures reduces code size.
    fn boxed(&self, act: Box<dyn Fn(&Actions)>) -> Callback<MouseEvent> {
        let actions = self.clone();
        Callback::from(move |_| act(&actions))
    }

    /// Downloads the sizes of all servers through the run.
    pub(crate) fn save_metrics(&self) {
        let actions = self.clone();
        let reply = self.request(Request::Metrics);
        self.spawn(async move {
            if let Ok(Answer::Text(table)) = reply.await {
                actions.download("quorarium-metrics.csv", table.as_bytes());
            }
        });
    }

    /// Applies an event to the page state.
    pub(crate) fn dispatch(&self, event: PageEvent) {
        self.page.dispatch(event);
    }

    /// Returns a callback that dispatches a page event.
    pub(crate) fn dispatching<E: 'static>(
        &self,
        change: impl Fn(E) -> PageEvent + 'static,
    ) -> Callback<E> {
        let page = self.page.clone();
        Callback::from(move |event| page.dispatch(change(event)))
    }

    /// Leaves the open run. The event says for what.
    pub(crate) fn leave(&self, event: PageEvent) {
        if let Some(worker) = &self.worker {
            worker.leave();
        }
        self.dispatch(event);
    }

    /// Runs a task until the user leaves the open run.
    pub(crate) fn spawn(&self, task: impl Future<Output = ()> + 'static) {
        if let Some(worker) = &self.worker {
            worker.spawn(Box::pin(task));
        }
    }

    /// Sends a command to the worker.
    pub(crate) fn send(&self, command: Command) {
        if let Some(worker) = &self.worker {
            worker.send(command);
        }
    }

    /// Sends a request to the worker and returns its ID.
    pub(crate) fn ask(&self, request: Request) -> RequestId {
        self.worker.as_ref().map_or(0, |worker| worker.ask(request))
    }

    /// Executes a scenario command on behalf of a button. A paused run stays paused, so that faults can share a moment.
    pub(crate) fn perform(&self, line: String) {
        browser::ask_to_keep();
        self.retry();
        let seen = self
            .page()
            .scene
            .as_ref()
            .and_then(|scene| Some((scene.action.number, scene.action.stage.as_ref()?.0)));
        self.ask(Request::Perform { line, seen });
    }

    /// Executes a scenario command. At the speed *Auto*, its stages play even if the user has paused.
    pub(crate) fn play_line(&self, line: String) {
        self.perform(line);
        if self
            .page()
            .scene
            .as_ref()
            .is_some_and(|scene| scene.playback.is_auto && !scene.playback.playing)
        {
            self.send(Command::Play { speed: None });
        }
    }

    /// Returns a click handler that performs a command.
    pub(crate) fn performing(&self, line: String) -> Callback<MouseEvent> {
        self.clicking(move |actions| actions.perform(line.clone()))
    }

    /// Returns a click handler that selects a server, and plays a command on it.
    pub(crate) fn playing_on(&self, verb: &'static str, node: Node) -> Callback<MouseEvent> {
        self.clicking(move |actions| {
            actions.dispatch(PageEvent::Follow(node));
            actions.perform(format!("{verb} {node}"));
            actions.send(Command::Play { speed: None });
        })
    }

    /// Returns a click handler that starts a task.
    pub(crate) fn starting(&self, task: Task) -> Callback<MouseEvent> {
        self.clicking(move |actions| actions.start(task.clone()))
    }

    /// Starts a task.
    pub(crate) fn start(&self, task: Task) {
        self.start_or_else(task, || {});
    }

    /// Starts a task, and calls back if the worker refuses it.
    pub(crate) fn start_or_else(&self, task: Task, refused: impl FnOnce() + 'static) {
        let options = TaskOptions { server: self.page().client_server(), consent: None };
        self.send_task(task, options, refused);
    }

    /// Starts the task of an offer.
    pub(crate) fn accept(&self, offer: Offer) {
        self.send_task(
            offer.task,
            TaskOptions { server: None, consent: Some(offer.sentence) },
            || {},
        );
    }

    fn send_task(&self, task: Task, options: TaskOptions, refused: impl FnOnce() + 'static) {
        browser::ask_to_keep();
        let actions = self.clone();
        let reply = self.request(Request::Task(task, options));
        self.dispatch(PageEvent::Acted);
        self.spawn(async move {
            let Err(refusal) = reply.await else { return };
            refused();
            // The next frame shows why a task is not possible.
            if !matches!(refusal, Refusal::NotPossible { .. }) {
                actions.dispatch(PageEvent::Refused(refusal.say()));
            }
        });
    }

    /// Clears the last error, since it would outlast a second try that succeeds.
    pub(super) fn retry(&self) {
        self.dispatch(PageEvent::RefusalRead);
    }

    /// Sends a request, and shows a notice if the worker rejects it.
    pub(crate) fn try_to(&self, request: Request) {
        self.try_or_else(request, || {});
    }

    /// Like [`Actions::try_to`], and calls back if the request is rejected.
    pub(crate) fn try_or_else(&self, request: Request, refused: impl FnOnce() + 'static) {
        self.retry();
        let actions = self.clone();
        let reply = self.request(request);
        self.spawn(async move {
            if let Err(refusal) = reply.await {
                refused();
                actions.dispatch(PageEvent::Refused(refusal.say()));
            }
        });
    }

    /// Sends a request and waits for the reply.
    pub(crate) fn request(&self, request: Request) -> ReplyFuture {
        let refusal = || Refusal::NotPossible { message: words::NO_WORKER.into() };
        match &self.worker {
            Some(worker) => worker.request(request),
            None => Box::pin(std::future::ready(Err(refusal()))),
        }
    }

    /// Downloads a file.
    pub(crate) fn download(&self, name: &str, bytes: &[u8]) {
        if let Err(error) = browser::download(name, bytes) {
            self.dispatch(PageEvent::Refused(format!("{error:?}").into()));
        }
    }

    /// Copies text to the clipboard and shows whether that succeeded.
    pub(crate) fn copy(&self, text: String) {
        let actions = self.clone();
        wasm_bindgen_futures::spawn_local(async move {
            let is_copied = browser::copy(&text).await;
            actions.dispatch(PageEvent::Copied(is_copied));
        });
    }

    /// Requests a link to the current point in time for the Share dialog.
    pub(crate) fn share(&self) {
        let screen = self.page().screen();
        let id = self.ask(Request::Share(screen));
        self.dispatch(PageEvent::Open(Card::Share(Share::Asked(id))));
    }

    /// Downloads the session as a file.
    pub(crate) fn save(&self) {
        self.download_session(Request::Save);
    }

    /// Downloads the session file that a command asks for.
    fn download_session(&self, request: Request) {
        self.retry();
        let Some(coming) = self.worker.as_ref().map(|worker| worker.request_file(request)) else {
            return;
        };
        let actions = self.clone();
        wasm_bindgen_futures::spawn_local(async move {
            let saved = coming.await.map_err(|refusal| refusal.say()).and_then(|file| {
                let name = words::cluster_file(&file.unchecked_ref::<web_sys::File>().name());
                browser::save(&name, &file).map_err(|error| format!("{error:?}").into())
            });
            match saved {
                Ok(()) => {
                    actions.dispatch(PageEvent::Done(|card| matches!(card, Card::Share(_))));
                }
                Err(why) => actions.dispatch(PageEvent::Refused(why)),
            }
        });
    }

    /// Opens a server's current disk in the Directory layout.
    pub(crate) fn open_disk(&self, node: Node) {
        let actions = self.clone();
        self.spawn(async move {
            let files = match actions.request(Request::Disk(node)).await {
                Ok(Answer::Disk(files)) => files,
                Ok(_) => return,
                Err(refusal) => return actions.dispatch(PageEvent::Refused(refusal.say())),
            };
            let file = |(path, length, bytes): (String, u64, Vec<u8>)| {
                Ok((path.clone(), browser::file(&path, length, &bytes)?))
            };
            let files: Result<Vec<_>, JsValue> = files.into_iter().map(file).collect();
            match files {
                Ok(files) => actions.directory_viewer.open_disk(node, files).await,
                Err(error) => actions.dispatch(PageEvent::Refused(format!("{error:?}").into())),
            }
        });
    }

    /// Downloads a server's files as they are.
    pub(crate) fn download_disk(&self, node: Node) {
        let actions = self.clone();
        let modified =
            std::time::Duration::from_secs_f64(js_sys::Date::now().max(0.0) / 1_000.0).as_secs();
        self.spawn(async move {
            match actions.request(Request::Archive(node, modified)).await {
                Ok(Answer::File(bytes)) => actions.download(&format!("{node}.tar.gz"), &bytes),
                Ok(_) => {}
                Err(refusal) => actions.dispatch(PageEvent::Refused(refusal.say())),
            }
        });
    }

    /// Seeks to an event. No error is shown if a later seek supersedes this one.
    pub(crate) fn go_to(&self, event: u64) {
        drop(self.request(Request::Seek(event)));
    }

    /// Returns a click handler that sends a command to the worker.
    pub(crate) fn sending(&self, command: Command) -> Callback<MouseEvent> {
        self.clicking(move |actions| actions.send(command.clone()))
    }

    /// Runs a pasted script, and adds its lines to the prompt's history.
    pub(crate) fn paste(&self, request: Request) {
        browser::ask_to_keep();
        let actions = self.clone();
        let reply = self.request(request);
        self.spawn(async move {
            match reply.await {
                Ok(Answer::Pasted(lines, skipped)) => {
                    // The prompt holds one line.
                    let short = lines
                        .iter()
                        .map(|line| line.replace("\\\n", ""))
                        .filter(|line| !line.contains('\n'));
                    short.for_each(|line| actions.dispatch(PageEvent::Remember(line)));
                    if skipped > 0 {
                        actions.dispatch(PageEvent::Refused(words::paste_stopped(skipped)));
                    }
                }
                Ok(_) => {}
                Err(refusal) => actions.dispatch(PageEvent::Refused(refusal.say())),
            }
        });
    }

    /// Executes a command typed at the console prompt.
    pub(crate) fn console(&self, at: Option<Node>, line: &str) {
        let typed = line.to_owned();
        browser::ask_to_keep();
        self.ask(Request::Console { at, line: typed, drive: false });
        self.dispatch(PageEvent::Asked(line.to_owned()));
        // A lesson leaves its run paused, and its task expects a response.
        if self.page().story.trial.is_some() {
            self.send(Command::Play { speed: None });
        }
    }
}

/// Returns the actions of this page.
#[hook]
pub(crate) fn use_actions() -> Actions {
    language::use_language();
    let actions = use_context::<Actions>().expect("every component of the page is inside its App");
    use_shown_run(&actions);
    actions
}

/// Addresses commands to the run that has been drawn. Yew runs effects only after all renders, and those of children
/// first, so each component that can send a command needs this before its own effects.
#[hook]
pub(crate) fn use_shown_run(actions: &Actions) {
    let worker = actions.worker.clone();
    use_effect(move || worker.iter().for_each(Bridge::note_render));
}

/// Returns the UI text for the current engine.
#[hook]
pub(crate) fn use_engine() -> &'static EngineText {
    language::use_language();
    use_context().unwrap_or_else(|| EngineText::of(&ENGINES[0]))
}

impl Reducible for Page {
    type Action = PageEvent;

    fn reduce(self: Rc<Self>, event: PageEvent) -> Rc<Self> {
        Rc::new(Page::clone(&self).after(event))
    }
}

//! The UI's connection to the directory viewer, a worker that lives as long as one data directory is open.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;

use files::decode_text;
use futures_channel::oneshot;
use js_sys::{Array, ArrayBuffer, Uint8Array};
use ordered::Map;
use phrase::{Phrase, Say as _};
use sim_view::Node;
use sim_view::base::TEXT_BYTES_MAX;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::spawn_local;
use web_sys::{ErrorEvent, File, MessageEvent, Worker};
use yew::UseReducerDispatcher;

use crate::actions::api::{Imported, content};
use crate::bridge::{self, Bridge, Scope};
use crate::model::directory::{ROWS, ReadingEvent};
use crate::model::layout::Drawer;
use crate::model::page::{Page, PageEvent};
use crate::words;
use web_protocol::decoder::Tab;
use web_protocol::directory::{
    Backup, Bootable, DirectoryReply, KUBERNETES, Past, Question, Rewrite, Server,
};
use web_protocol::{Answer, Command, Refusal, Source, Speed};
use web_protocol::{MAGIC, Request};

use super::browser;
use super::decoder::Decoder;

/// A file and its relative path in the selection.
pub(crate) type PathAndFile = (String, File);

type Opening = oneshot::Sender<Result<JsValue, Phrase>>;

/// A handle to the directory viewer. Clones share the connection.
#[derive(Clone)]
pub(crate) struct DirectoryViewer {
    inner: Rc<Inner>,
}

impl PartialEq for DirectoryViewer {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.inner, &other.inner)
    }
}

struct Inner {
    page: UseReducerDispatcher<Page>,
    /// Receives scenario files, which users open in the same way as directories.
    worker: Option<Bridge>,
    /// The last selection, kept in case it contains several data directories.
    files: RefCell<(String, Vec<PathAndFile>)>,
    /// The folder among those files that was opened last.
    folder: RefCell<String>,
    /// The simulated server whose disk those files are.
    server: Cell<Option<Node>>,
    session: RefCell<Option<Session>>,
    /// The task that is getting the files to open.
    opening: Scope,
}

struct Session {
    worker: Worker,
    /// The message that opens the files, which each worker gets once it is ready.
    opening: Array,
    /// Runs if the files seem to hold Kubernetes data.
    decoder: Option<Decoder>,
    /// The caller waiting for the inspection report.
    tell: Option<Opening>,
    /// Pending questions. The directory viewer answers them in order.
    asked: VecDeque<Question>,
    /// The next key query, deferred until the pending query is answered. Dragging the revision line produces queries
    /// faster than a large store can answer them.
    next_keys: Option<Question>,
    /// The console command to run in the cluster that the directory viewer is building.
    first_command: Option<String>,
    /// The latest repair and the latest export, by file name.
    written: Map<String, File>,
    _message: Closure<dyn FnMut(MessageEvent)>,
    _error: Closure<dyn FnMut(ErrorEvent)>,
}

impl Drop for Session {
    fn drop(&mut self) {
        self.worker.set_onmessage(None);
        self.worker.set_onerror(None);
        self.worker.terminate();
    }
}

impl DirectoryViewer {
    pub(crate) fn new(page: UseReducerDispatcher<Page>, worker: Option<Bridge>) -> DirectoryViewer {
        let (files, folder, server, session, opening) = Default::default();
        DirectoryViewer {
            inner: Rc::new(Inner { page, worker, files, folder, server, session, opening }),
        }
    }

    /// Opens files, replacing the open directory. Returns the inspection report or an error.
    pub(crate) async fn open(
        &self,
        name: String,
        files: Vec<PathAndFile>,
    ) -> Result<JsValue, Phrase> {
        self.inner.opening.end();
        self.hold(name, files);
        self.open_below("").await
    }

    /// Runs a task that opens files, until the user closes the layout or chooses other files.
    pub(super) fn open_with(&self, task: impl Future<Output = ()> + 'static) {
        self.inner.opening.end();
        self.inner.opening.spawn(Box::pin(task));
    }

    /// Shows the screen that opens a directory.
    pub(super) fn choose(&self) {
        self.inner.opening.end();
        self.dispatch(ReadingEvent::Choose);
    }

    /// Stores the files from which the next directory will be opened.
    pub(super) fn hold(&self, name: String, files: Vec<PathAndFile>) {
        self.inner.files.replace((name, files));
        self.inner.server.set(None);
    }

    /// Opens the files of a simulated server.
    pub(crate) async fn open_disk(&self, node: Node, files: Vec<PathAndFile>) {
        self.hold(words::disk_of(node), files);
        self.inner.server.set(Some(node));
        // The UI shows the result or the error.
        let _ = self.open_below("").await;
    }

    /// Opens one data directory from the last selection.
    pub(crate) fn open_folder(&self, folder: &str) {
        let (viewer, folder) = (self.clone(), folder.to_owned());
        spawn_local(async move {
            // The UI shows the result or the error.
            let _ = viewer.open_below(&folder).await;
        });
    }

    /// Whether the user chose the open directory from several.
    pub(crate) fn has_choice(&self) -> bool {
        !self.inner.folder.borrow().is_empty() && !self.has_sample()
    }

    /// Whether the last files were the samples, whose archive has no name.
    pub(super) fn has_sample(&self) -> bool {
        self.inner.files.borrow().0.is_empty()
    }

    /// Replaces the repaired copy with the source directory.
    pub(crate) fn open_original(&self) {
        self.open_folder(&self.inner.folder.borrow());
    }

    /// Opens the directory in a folder of these files.
    pub(super) async fn open_below(&self, folder: &str) -> Result<JsValue, Phrase> {
        let inner = &self.inner;
        inner.session.take();
        inner.folder.replace(folder.to_owned());
        let opening = files_message("open", &inner.name(), &inner.files.borrow().1, folder);
        inner.dispatch(ReadingEvent::Opening(inner.name()));
        match inner.start(opening) {
            Ok(inspection) => match inspection.await {
                Ok(inspection) => inspection,
                Err(_) => Err(words::VIEWER_CLOSED.into()),
            },
            Err(why) => {
                inner.dispatch(ReadingEvent::Failed(why.clone()));
                Err(why)
            }
        }
    }

    /// Opens the user's selection: a data directory, a scenario or a saved session.
    pub(crate) fn open_and_forget(&self, name: String, files: Vec<PathAndFile>) {
        let viewer = self.clone();
        self.open_with(async move {
            if let [(path, file)] = &files[..] {
                if path.to_ascii_lowercase().ends_with(".scn") {
                    return viewer.inner.load_scenario(&name, file).await;
                }
                if is_session(file).await {
                    return viewer.inner.open_session(&name, file).await;
                }
            }
            // The UI shows the result or the error.
            let _ = viewer.open(name, files).await;
        });
    }

    /// Returns the simulated server whose disk is open.
    pub(crate) fn server(&self) -> Option<Node> {
        self.inner.server.get()
    }

    /// Whether the decoder is reading Kubernetes objects from the open directory.
    pub(super) fn is_decoding(&self) -> bool {
        self.inner.session.borrow().as_ref().is_some_and(|session| session.decoder.is_some())
    }

    /// Boots a cluster from what is open, and then runs a console command.
    pub(crate) fn boot(&self, command: Option<String>) {
        self.dispatch(ReadingEvent::Opening(self.inner.name()));
        if let Some(session) = self.inner.session.borrow_mut().as_mut() {
            (session.first_command, session.decoder) = (command, None);
            session.ask(Question::Boot);
        }
    }

    /// Sends a question. The answer updates the page state.
    pub(crate) fn ask(&self, question: Question) {
        if let Some(session) = self.inner.session.borrow_mut().as_mut() {
            session.ask(question);
        }
    }

    /// Sends an action of a Kubernetes tab to the decoder. The reply updates the page state.
    pub(crate) fn decode(&self, tab: Tab, action: &str, value: &JsValue) {
        if let Some(Session { decoder: Some(decoder), .. }) = &*self.inner.session.borrow() {
            decoder.act(tab, action, value);
        }
    }

    /// Compares the open Kubernetes objects with the objects in other files.
    pub(crate) fn compare(&self, name: &str, files: &[PathAndFile]) {
        if let Some(Session { decoder: Some(decoder), .. }) = &*self.inner.session.borrow() {
            decoder.post(&files_message("compare", name, files, ""));
        }
    }

    /// Requests a repair or an export.
    pub(crate) fn make(&self, rewrite: Rewrite) {
        self.dispatch(ReadingEvent::Make(rewrite.clone()));
        self.ask(Question::Make(rewrite));
    }

    /// Downloads a repaired or exported file.
    pub(crate) fn save(&self, name: &str) {
        let saved = self.inner.written(name).map(|file| browser::save(name, &file));
        if let Some(Err(error)) = saved {
            self.inner.page.dispatch(PageEvent::Refused(format!("{error:?}").into()));
        }
    }

    /// Opens a repaired or exported file, replacing the open directory.
    pub(crate) fn open_written(&self, name: &str) {
        if let Some(file) = self.inner.written(name) {
            self.open_and_forget(name.to_owned(), vec![(name.to_owned(), file)]);
        }
    }

    /// Terminates the directory viewer, which frees its memory.
    pub(crate) fn close(&self) {
        self.inner.opening.end();
        self.inner.session.take();
        self.inner.dispatch(ReadingEvent::Close);
    }

    pub(crate) fn dispatch(&self, event: ReadingEvent) {
        self.inner.dispatch(event);
    }
}

impl Session {
    fn ask(&mut self, question: Question) {
        let are_keys = |question: &Question| matches!(question, Question::Keys { .. });
        if are_keys(&question) && self.asked.iter().any(are_keys) {
            self.next_keys = Some(question);
            return;
        }
        let posted = self.worker.post_message(&web_protocol::pack(&question));
        if posted.is_ok() {
            self.asked.push_back(question);
        }
    }
}

impl Inner {
    fn name(&self) -> String {
        format!("{}/{}", self.files.borrow().0, self.folder.borrow()).trim_matches('/').to_owned()
    }

    fn written(&self, name: &str) -> Option<File> {
        self.session.borrow().as_ref()?.written.get(name).cloned()
    }

    async fn open_session(&self, name: &str, file: &File) {
        self.session.take();
        self.dispatch(ReadingEvent::Close);
        let Some(worker) = &self.worker else { return };
        if let Err(why) = worker.open_file(file, None).await {
            self.page.dispatch(PageEvent::Refused(words::refused_file(name, &why)));
        }
    }

    async fn load_scenario(&self, name: &str, file: &File) {
        self.session.take();
        self.dispatch(ReadingEvent::Close);
        // In UTF-16 a character takes two bytes.
        let bytes = content(file, 2 * TEXT_BYTES_MAX + 2).await;
        let text = bytes.and_then(|bytes| decode_text(&bytes));
        match (text, &self.worker) {
            (Ok(text), Some(worker)) => {
                worker.ask(Request::Open(Source::Text(text)));
            }
            (Ok(_), None) => {}
            (Err(why), _) => {
                self.page.dispatch(PageEvent::Refused(words::refused_file(name, &why)));
            }
        }
    }

    fn dispatch(&self, event: ReadingEvent) {
        self.page.dispatch(PageEvent::Reading(event));
    }

    fn start(
        self: &Rc<Self>,
        opening: Array,
    ) -> Result<oneshot::Receiver<Result<JsValue, Phrase>>, Phrase> {
        const PROGRAM: &str = "directory_viewer";
        bridge::script_of(PROGRAM).ok_or(words::VIEWER_NOT_BUILT)?;
        let worker = bridge::spawn(PROGRAM, "")
            .map_err(|error| words::viewer_not_started(&format!("{error:?}")))?;
        let message = Closure::<dyn FnMut(MessageEvent)>::new({
            let inner = Rc::clone(self);
            move |event: MessageEvent| inner.hear(&event.data())
        });
        let error = Closure::<dyn FnMut(ErrorEvent)>::new({
            let inner = Rc::clone(self);
            move |event: ErrorEvent| {
                event.prevent_default();
                inner.stopped(&bridge::why(&event));
            }
        });
        worker.set_onmessage(Some(message.as_ref().unchecked_ref()));
        worker.set_onerror(Some(error.as_ref().unchecked_ref()));
        let (tell, inspection) = oneshot::channel();
        self.session.replace(Some(Session {
            worker,
            opening,
            decoder: None,
            tell: Some(tell),
            asked: VecDeque::new(),
            next_keys: None,
            first_command: None,
            written: Map::new(),
            _message: message,
            _error: error,
        }));
        Ok(inspection)
    }

    /// Handles a directory viewer that panicked or ran out of memory.
    fn stopped(self: &Rc<Self>, message: &Phrase) {
        let why = words::viewer_stopped(message);
        let inner = Rc::clone(self);
        // Defer, because the session owns the running closure.
        spawn_local(async move {
            let session = inner.session.take();
            if let Some(tell) = session.and_then(|mut session| session.tell.take()) {
                // The caller may have dropped the future.
                let _ = tell.send(Err(why.clone()));
            }
            inner.dispatch(ReadingEvent::Failed(why));
        });
    }

    /// Passes the session file built by the directory viewer to the simulation worker.
    fn boot(self: &Rc<Self>, session: Bootable) {
        let inner = Rc::clone(self);
        let Some(worker) = self.worker.clone() else { return self.dispatch(ReadingEvent::Close) };
        // Defer, because the directory viewer owns the running closure.
        worker.clone().spawn(Box::pin(async move {
            let command = inner.session.take().and_then(|it| it.first_command.clone());
            let Bootable { file, said } = session;
            // Without a majority, a read would only time out.
            let (command, boots) = (command.filter(|_| !said.is_short), Some(said));
            let opened = match browser::blob(&file) {
                Ok(file) => worker.open_file(&file, boots).await,
                Err(error) => Err(Refusal::NotPossible { message: format!("{error:?}").into() }),
            };
            // Closing earlier would show the previous layout for a moment. The user may have opened other files since.
            if inner.session.borrow().is_none() {
                inner.dispatch(ReadingEvent::Close);
            }
            if let Err(why) = opened {
                return inner.page.dispatch(PageEvent::Refused(why.say()));
            }
            let worker = worker.pinned();
            if let Some(line) = command {
                step_to_leader(&worker).await;
                inner.page.dispatch(PageEvent::Asked(line.clone()));
                inner.page.dispatch(PageEvent::Drawer(Some(Drawer::Console)));
                worker.ask(Request::Console { at: None, line, drive: false });
            }
            // At the default speed, the first election would take many seconds.
            worker.send(Command::Play { speed: Some(Speed { num: 1, den: 1 }) });
        }));
    }

    /// Passes the files copied by the directory viewer to the simulation worker.
    fn rehearse(self: &Rc<Self>, backup: Backup) {
        let (inner, Some(worker)) = (Rc::clone(self), &self.worker) else { return };
        let opened = worker.request(Request::Open(Source::Backup(backup)));
        spawn_local(async move {
            let opened = opened.await;
            inner.session.take();
            inner.dispatch(ReadingEvent::Close);
            if let Err(why) = opened {
                inner.page.dispatch(PageEvent::Refused(why.say()));
            }
        });
    }

    fn hear(self: &Rc<Self>, data: &JsValue) {
        let Some((question, told, beside)) = self.take(data) else { return };
        if let DirectoryReply::Bootable(session) = told {
            return self.boot(*session);
        }
        if let DirectoryReply::Backup(backup) = told {
            return self.rehearse(backup);
        }
        if let DirectoryReply::Written(written, repaired) = &told
            && let Some(session) = self.session.borrow_mut().as_mut()
        {
            let (name, file): (_, File) = (&written.name, beside.unchecked_into());
            session.written.insert(name.clone(), file.clone());
            if let Some(repaired) = repaired {
                session.ask_contents(repaired.description.server);
                // The copy replaces the directory in the decoder too.
                if session.decoder.take().is_some() {
                    let opening = files_message("open", name, &[(name.clone(), file)], "");
                    session.decoder = Some(Decoder::start(&self.page, opening));
                }
            }
        }
        let found = match (&question, &told) {
            (
                Some(Question::Index { .. } | Question::At { .. }),
                DirectoryReply::Found(Some(number)),
            ) => Some(*number),
            _ => None,
        };
        self.dispatch(ReadingEvent::Reply(question, told));
        if let (Some(number), Some(session)) = (found, self.session.borrow_mut().as_mut()) {
            session.show(number);
        }
    }

    /// Matches an answer and its attached data to the pending question.
    fn take(&self, data: &JsValue) -> Option<(Option<Question>, DirectoryReply, JsValue)> {
        let mut session = self.session.borrow_mut();
        let session = session.as_mut()?;
        if *data == KUBERNETES {
            session.decoder = Some(Decoder::start(&self.page, session.opening.clone()));
            return None;
        }
        if data.is_string() {
            let posted = session.worker.post_message(&session.opening);
            let refused =
                posted.err().map(|error| DirectoryReply::Refused(format!("{error:?}").into()));
            return refused.map(|refused| (None, refused, JsValue::NULL));
        }
        let pair = data.dyn_ref::<Array>();
        let (told, beside) =
            pair.map_or((data.clone(), JsValue::NULL), |pair| (pair.get(0), pair.get(1)));
        let told = decode(&told)?;
        // The first answer responds to opening the files, not to a question.
        if session.tell.is_some() {
            session.opened(&told, beside.clone());
            return Some((None, told, beside));
        }
        let question = session.asked.pop_front();
        if matches!(question, Some(Question::Keys { .. }))
            && let Some(next) = session.next_keys.take()
        {
            session.ask(next);
        }
        Some((question, told, beside))
    }
}

impl Session {
    fn opened(&mut self, told: &DirectoryReply, inspection: JsValue) {
        let result =
            if let DirectoryReply::Refused(why) | DirectoryReply::Several { why, .. } = told {
                Err(why.clone())
            } else {
                Ok(inspection)
            };
        if let DirectoryReply::Opened(description) = told {
            self.ask_contents(description.server);
            // Verify last: it is the slowest step, since it reads the database several times.
            self.ask(Question::Verify { release: String::new() });
        }
        if let DirectoryReply::Several { .. } = told {
            self.ask(Question::Members);
        }
        if let Some(tell) = self.tell.take() {
            // The caller may have dropped the future.
            let _ = tell.send(result);
        }
    }

    /// Asks for the first records, and the first keys or nodes.
    fn ask_contents(&mut self, server: Server) {
        self.ask(Question::Records { first: 0, rows: ROWS });
        self.ask(if server == Server::Zookeeper {
            Question::Nodes { at: 0, below: "/".to_owned(), first: 0, rows: ROWS }
        } else {
            let (prefix, past) = (String::new(), Past::default());
            Question::Keys { revision: 0, prefix, first: 0, rows: ROWS, past }
        });
    }

    /// Shows a record and the rows around it.
    fn show(&mut self, number: u64) {
        self.ask(Question::Records { first: window_of(number), rows: ROWS });
        self.ask(Question::Record { number });
    }
}

/// Runs a paused cluster until it has a leader, since a server that is still booting refuses connections. Gives up after
/// far more events than a boot and an election take.
async fn step_to_leader(worker: &Bridge) {
    for _ in 0..100 {
        // A refusal means that the cluster was closed, and the next request is refused too.
        let _ = worker.request(Request::RunEvents(16)).await;
        match worker.request(Request::State).await {
            Ok(Answer::State(state)) if state.leader.is_none() => {}
            _ => return,
        }
    }
}

/// Returns the implementation of `importFile`.
pub(crate) fn importer(viewer: &DirectoryViewer) -> impl Fn(File) -> Imported + 'static {
    let viewer = viewer.clone();
    move |file| {
        let viewer = viewer.clone();
        Box::pin(async move {
            viewer.open(file.name(), vec![(file.name(), file)]).await.map_err(Phrase::into_english)
        })
    }
}

/// Detects a saved session by its content, ignoring the file name.
async fn is_session(file: &File) -> bool {
    let length = u32::try_from(MAGIC.len()).expect("a few words");
    let Ok(start) = file.slice_with_i32_and_i32(0, length.cast_signed()) else { return false };
    content(&start, MAGIC.len()).await.is_ok_and(|start| start == MAGIC)
}

/// Returns the list window that contains a record.
pub(crate) fn window_of(number: u64) -> u64 {
    number - number % u64::from(ROWS)
}

fn decode(buffer: &JsValue) -> Option<DirectoryReply> {
    let bytes = Uint8Array::new(buffer.dyn_ref::<ArrayBuffer>()?).to_vec();
    let told = postcard::from_bytes(&bytes);
    told.inspect_err(|error| web_sys::console::error_1(&error.to_string().into())).ok()
}

/// Builds `[verb, name, [[path, file], …], folder]`, so that a worker can read the files without copying them.
fn files_message(verb: &str, name: &str, files: &[PathAndFile], folder: &str) -> Array {
    let pairs: Array = files.iter().map(|(path, file)| Array::of2(&path.into(), file)).collect();
    Array::of4(&verb.into(), &name.into(), &pairs, &folder.into())
}

//! The UI's connection to the simulation worker.
//!
//! [`Bridge::start`] spawns the worker and passes each of its messages to one handler as a [`WorkerMessage`]. Commands sent
//! before the worker is ready are queued in order. [`Bridge::request`] returns the reply as a future, bypassing the
//! handler.
//!
//! Each frame is a complete view, so only the newest frame is decoded and delivered at each animation frame. Order is
//! preserved: a message sent after a frame is delivered after that frame, unless it is a run's first frame.
//!
//! Each command names the run that the page has last drawn, so the worker can drop a click that comes too late.
//! After [`Bridge::leave`], nothing that belongs to the previous run reaches the handler, and its tasks end.

mod line;
mod program;
mod scope;
mod tab;

use std::cell::{Cell, OnceCell, RefCell};
use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;

use futures_channel::oneshot;
use gloo_render::{AnimationFrame, request_animation_frame};
use js_sys::{ArrayBuffer, Function, Reflect, Uint8Array};
use line::Line;
use ordered::Map;
use phrase::{Phrase, say};
pub(crate) use program::{Program, WorkerEvent};
pub(crate) use scope::Scope;
use sim_view::View;
pub(crate) use tab::note_stop;
use wasm_bindgen::prelude::*;
use web_protocol::{Request, Source, pack, pack_with_file, unpack_with_file};
use web_sys::{Blob, ErrorEvent, MessageEvent, Worker, WorkerOptions, WorkerType};

use web_protocol::{
    Answer, Booted, Command, Envelope, Event, Frame, Opening, Refusal, RequestId, RunId, Target,
};

/// Spawns a web worker, such as `worker` or `decoder`. The document holds the script's file name, which contains a
/// content hash so that builds are never mixed. `part` becomes the worker's name.
pub(crate) fn spawn(program: &str, part: &str) -> Result<Worker, JsValue> {
    if let Some(worker) = started_early().filter(|_| program == SIMULATOR && part.is_empty()) {
        return worker.call0(&JsValue::NULL).map(JsCast::unchecked_into);
    }
    let file = script_of(program).ok_or_else(|| format!("the document names no {program}"))?;
    let options = WorkerOptions::new();
    options.set_type(WorkerType::Module);
    options.set_name(part);
    Worker::new_with_options(&file, &options)
}

/// Returns the file name of a worker's script. The first build of `cargo xtask serve` has only the simulator's.
pub(crate) fn script_of(program: &str) -> Option<String> {
    let document = web_sys::window()?.document()?;
    document.query_selector(&format!("meta[name={program}]")).ok()??.get_attribute("content")
}

/// Returns the function through which www/start.js provides the worker that it has already started.
fn started_early() -> Option<Function> {
    Reflect::get(&js_sys::global(), &"takeWorker".into()).ok()?.dyn_into().ok()
}

/// A message from the worker.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum WorkerMessage {
    /// A control message.
    Event(Event),
    /// A view of the world.
    Frame(Box<Frame<View>>),
    /// The worker failed before it was ready.
    NotLoaded,
}

/// A pending reply. Boxing avoids generating code for each future type.
pub(crate) type ReplyFuture = Pin<Box<dyn Future<Output = Result<Answer, Refusal>>>>;

/// A pending file.
pub(crate) type FileFuture = Pin<Box<dyn Future<Output = Result<Blob, Refusal>>>>;

/// A handle to the worker. Clones share the connection.
#[derive(Clone)]
pub(crate) struct Bridge {
    inner: Rc<Inner>,
    /// The run that this handle's commands are for, unless it is the run on the screen.
    target: Option<Target>,
}

impl PartialEq for Bridge {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.inner, &other.inner)
    }
}

struct Inner {
    handler: Box<dyn Fn(WorkerMessage)>,
    line: OnceCell<Line>,
    stopped: Cell<bool>,
    /// How many [`Command::Leave`] have no answer yet.
    leaving: Cell<u32>,
    /// The run that the worker's messages describe.
    opened: Cell<Option<RunId>>,
    /// The run of the last storage status that the handler has got.
    delivered: Cell<Option<RunId>>,
    /// The run on the screen. Yew can put off a render, and a click can come first.
    shown: Cell<Option<RunId>>,
    /// The replies that wait for that render, oldest first. Dropping a sender wakes its reply.
    after_render: RefCell<Vec<oneshot::Sender<()>>>,
    tasks: Scope,
    next_id: Cell<RequestId>,
    replies: RefCell<Map<RequestId, oneshot::Sender<Result<Answer, Refusal>>>>,
    /// The files that have come with replies.
    files: RefCell<Map<RequestId, Blob>>,
    newest: RefCell<Newest>,
}

/// The newest frame that has not been delivered yet.
#[derive(Default)]
struct Newest {
    picture: Option<ArrayBuffer>,
    /// The animation frame callback that will deliver it.
    frame: Option<AnimationFrame>,
}

/// The simulation worker, which starts with the page.
const SIMULATOR: &str = "worker";

impl Bridge {
    /// Spawns the worker. Without `hello`, it has no session until a command opens one.
    pub(crate) fn start(
        hello: Option<Command>,
        is_embedded: bool,
        handler: impl Fn(WorkerMessage) + 'static,
    ) -> Result<Self, JsValue> {
        let inner = Rc::new(Inner {
            handler: Box::new(handler),
            line: OnceCell::new(),
            stopped: Cell::new(false),
            leaving: Cell::new(0),
            opened: Cell::new(None),
            delivered: Cell::new(None),
            shown: Cell::new(None),
            after_render: RefCell::default(),
            tasks: Scope::default(),
            next_id: Cell::new(1),
            replies: RefCell::default(),
            files: RefCell::default(),
            newest: RefCell::default(),
        });
        let tab = Command::Tab {
            session: tab::session(),
            is_embedded,
            has_stopped: !is_embedded && tab::take_stop(),
        };
        let first = std::iter::once(tab).chain(hello);
        let line = inner.connect(
            first.map(|command| pack(&Envelope { target: Target::Seen(None), command })).collect(),
        )?;
        inner.line.get_or_init(|| line);
        Ok(Self { inner, target: None })
    }

    /// Returns a handle for a script, whose commands reach whichever run is open.
    pub(crate) fn for_script(&self) -> Bridge {
        Bridge { target: Some(Target::Open), ..self.clone() }
    }

    /// Returns a handle for a long task, whose commands reach only the run that is on the screen now.
    pub(crate) fn pinned(&self) -> Bridge {
        Bridge { target: Some(self.target()), ..self.clone() }
    }

    /// Notes that the page has drawn what the handler has got.
    pub(crate) fn note_render(&self) {
        self.inner.note_render();
    }

    fn target(&self) -> Target {
        self.target.unwrap_or(Target::Seen(self.inner.shown.get()))
    }

    /// Leaves the open run, or the run that is being opened.
    pub(crate) fn leave(&self) {
        let inner = &self.inner;
        inner.tasks.end();
        inner.leaving.set(inner.leaving.get() + 1);
        inner.forget_run();
        self.send(Command::Leave);
    }

    /// Runs a task until the user leaves the run, or the worker stops.
    pub(crate) fn spawn(&self, task: Pin<Box<dyn Future<Output = ()>>>) {
        if !self.inner.stopped.get() {
            self.inner.tasks.spawn(task);
        }
    }

    /// Terminates the worker, which releases its lock at once.
    pub(crate) fn terminate(&self) {
        if let Some(line) = self.inner.line.get() {
            line.terminate();
        }
    }

    /// Sends a command that has no reply.
    pub(crate) fn send(&self, command: Command) {
        self.send_with(command, None);
    }

    fn send_with(&self, command: Command, file: Option<&Blob>) {
        let envelope = Envelope { target: self.target(), command };
        if let Some(line) = self.inner.line.get() {
            line.send(file.map_or_else(|| pack(&envelope), |file| pack_with_file(&envelope, file)));
        }
    }

    /// Sends a request and returns its ID. The handler receives the reply.
    pub(crate) fn ask(&self, request: Request) -> RequestId {
        let id = self.inner.take_id();
        self.send(Command::Ask(id, request));
        id
    }

    /// Sends a request and returns the reply as a future.
    pub(crate) fn request(&self, request: Request) -> ReplyFuture {
        self.reply_to(self.inner.take_id(), request, None)
    }

    /// Opens a session file.
    pub(crate) fn open_file(&self, file: &Blob, boots: Option<Booted>) -> ReplyFuture {
        self.reply_to(self.inner.take_id(), Request::Open(Source::File(boots)), Some(file))
    }

    /// Sends a request for a session file, and returns that file as a future.
    pub(crate) fn request_file(&self, request: Request) -> FileFuture {
        let id = self.inner.take_id();
        let reply = self.reply_to(id, request, None);
        let inner = Rc::clone(&self.inner);
        Box::pin(async move {
            reply.await?;
            Ok(inner.files.borrow_mut().remove(&id).expect("the file comes with the reply"))
        })
    }

    fn reply_to(&self, id: RequestId, request: Request, file: Option<&Blob>) -> ReplyFuture {
        let (tell, reply) = oneshot::channel();
        if self.inner.stopped.get() {
            drop(tell);
        } else {
            self.inner.replies.borrow_mut().insert(id, tell);
            self.send_with(Command::Ask(id, request), file);
        }
        let Bridge { inner, target } = self.clone();
        Box::pin(async move {
            let stopped = || Refusal::NotPossible { message: say!("the worker has stopped") };
            let result = reply.await.unwrap_or_else(|_| Err(stopped()));
            // A caller that has opened a run goes on with commands for that run.
            if target.is_none() {
                inner.rendered().await;
            }
            result
        })
    }
}

impl Inner {
    fn take_id(&self) -> RequestId {
        let id = self.next_id.get();
        self.next_id.set(id.wrapping_add(1).max(1));
        id
    }

    fn forget_run(&self) {
        self.newest.borrow_mut().picture = None;
        self.opened.set(None);
        self.delivered.set(None);
        self.note_render();
    }

    fn note_render(&self) {
        self.shown.set(self.delivered.get());
        self.after_render.take();
    }

    /// Waits until the delivered run is on the screen. With a timer, a later reply could overtake the one that waits.
    async fn rendered(&self) {
        while self.shown.get() != self.delivered.get() {
            let (wake, woken) = oneshot::channel();
            self.after_render.borrow_mut().push(wake);
            _ = woken.await;
        }
    }

    /// Starts the worker and queues these commands for it.
    fn connect(self: &Rc<Self>, commands: Vec<JsValue>) -> Result<Line, JsValue> {
        let inner = Rc::clone(self);
        Line::start(SIMULATOR, commands, move |heard| match heard {
            WorkerEvent::Message(event) => inner.hear(&event),
            WorkerEvent::Error(event) => {
                event.prevent_default();
                if inner.stopped.get() {
                    return;
                }
                inner.stop(if inner.line.get().is_some_and(Line::is_open) {
                    WorkerMessage::Event(Event::Panicked { message: why(&event), link: None })
                } else {
                    WorkerMessage::NotLoaded
                });
            }
        })
    }

    fn hear(self: &Rc<Self>, event: &MessageEvent) {
        match event.data().dyn_into::<ArrayBuffer>() {
            Ok(_) if self.leaving.get() > 0 => {}
            Ok(picture) => self.keep(picture),
            Err(data) => {
                self.show();
                let Some((event, file)) = unpack_with_file(&data) else {
                    return complain(&"words of another build");
                };
                if let (Event::Reply { id, .. }, Some(file)) = (&event, file) {
                    self.files.borrow_mut().insert(*id, file.unchecked_into());
                }
                self.take(event);
            }
        }
    }

    /// Handles events meant for the bridge, and forwards the rest to the UI.
    fn take(&self, event: Event) {
        match event {
            Event::Ready { .. } => {
                if let Some(line) = self.line.get() {
                    line.open();
                }
                (self.handler)(WorkerMessage::Event(event));
            }
            Event::Left => self.leaving.set(self.leaving.get() - 1),
            Event::Named(_) | Event::Listed(_) | Event::Unsaved(_) => {
                (self.handler)(WorkerMessage::Event(event));
            }
            Event::Reply { id, result } => self.reply(id, result),
            Event::Home(session) => tab::remember(session),
            Event::Panicked { .. } | Event::OutOfMemory => self.stop(WorkerMessage::Event(event)),
            Event::Engine { .. }
            | Event::Kind(_)
            | Event::Version(_)
            | Event::Notice(_)
            | Event::Copied(_)
            | Event::Opened(_)
            | Event::Timeline(_)
            | Event::Console(_)
            | Event::Storage(_) => self.tell(event),
        }
    }

    /// Delivers an event of a run, unless the user has left it.
    fn tell(&self, event: Event) {
        if self.leaving.get() > 0 {
            return;
        }
        if let Event::Engine { run, .. } = event {
            self.newest.borrow_mut().picture = None;
            self.opened.set(Some(run));
        } else if let Event::Opened(Opening::Waiting) = event {
            self.forget_run();
        } else if let Event::Storage(_) = event {
            self.delivered.set(self.opened.get());
            self.show();
        }
        (self.handler)(WorkerMessage::Event(event));
    }

    fn reply(&self, id: RequestId, result: Result<Answer, Refusal>) {
        match self.replies.borrow_mut().remove(&id) {
            // The caller may have dropped the future.
            Some(tell) => drop(tell.send(result)),
            None => self.tell(Event::Reply { id, result }),
        }
    }

    /// Abandons all pending requests.
    fn stop(&self, why: WorkerMessage) {
        self.stopped.set(true);
        self.tasks.end();
        self.replies.take();
        (self.handler)(why);
    }

    /// Holds a frame until the next repaint, replacing any undelivered frame.
    fn keep(self: &Rc<Self>, picture: ArrayBuffer) {
        let mut newest = self.newest.borrow_mut();
        newest.picture = Some(picture);
        newest.frame.get_or_insert_with(|| {
            let inner = Rc::clone(self);
            request_animation_frame(move |_| {
                inner.newest.borrow_mut().frame = None;
                inner.show();
            })
        });
    }

    /// Delivers the held frame. A run's first frame waits for its storage status, so that a saved cluster is never drawn
    /// under the title of an unsaved run.
    fn show(&self) {
        if self.delivered.get() != self.opened.get() {
            return;
        }
        let picture = self.newest.borrow_mut().picture.take();
        if let Some(frame) = picture.as_ref().and_then(draw) {
            (self.handler)(WorkerMessage::Frame(Box::new(frame)));
        }
    }
}

/// Returns the message of a worker error. A script that failed to load produces an event without a message.
pub(crate) fn why(event: &ErrorEvent) -> Phrase {
    let message = Reflect::get(event, &"message".into()).ok().and_then(|text| text.as_string());
    message.filter(|message| !message.is_empty()).map_or_else(
        || say!("A part of the page could not be loaded. Check the connection and try again."),
        Phrase::from,
    )
}

fn draw(picture: &ArrayBuffer) -> Option<Frame<View>> {
    Frame::decode(&Uint8Array::new(picture).to_vec()).map_err(|error| complain(&error)).ok()
}

fn complain(error: &dyn std::fmt::Display) {
    web_sys::console::error_1(&error.to_string().into());
}

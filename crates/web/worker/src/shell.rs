//! The simulation worker's browser glue: messages, timers, the lock and the database.
//!
//! A tab has at most one session open. While a session is opening or closing, commands are queued in order. A command
//! for a run that has closed meanwhile is dropped. This module decides which session is open, and performs the
//! outputs of that [`Session`].
//!
//! | module | contents |
//! |---|---|
//! | `opening` | opens and closes sessions |
//! | `loading` | takes a session's store, and reads it |
//! | `home` | keeps the user's own session while the user is elsewhere |
//! | `unsaved` | saves the other runs that the user has changed |
//! | `stored` | the list of sessions |
//! | `files` | reads and writes session files |
//! | `failure` | reports the worker's end |

mod failure;
mod files;
mod home;
mod loading;
mod opening;
mod replay;
mod stored;
mod unsaved;

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::pin::Pin;
use std::rc::Rc;

use js_sys::{Array, Promise, Uint8Array};
use ordered::Map;
use phrase::{Say as _, say};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{Blob, BroadcastChannel, DedicatedWorkerGlobalScope, MessageEvent};

use self::failure::{IS_DEAD, LIFELINE};
use super::session::{Output, Session, TURN_MS};
use web_protocol::{Answer, Command, Event, MemoryReason, Refusal, Request, RequestId, Selection};
use web_protocol::{
    Entry, Envelope, RunId, Target, Unsaved, pack, pack_with_file, unpack_with_file,
};
use web_store::database::Database;
use web_store::file::{self, FileError};
use web_store::lock::{Ask, Lock};
use web_store::{Slice, StoreError};

/// The time budget of a turn, in milliseconds.
const PATIENCE_MS: f64 = 40.0;
/// Milliseconds between updates of the link that is reported on a panic.
const LIFELINE_EVERY_MS: f64 = 1_000.0;

/// Starts the worker. `used_memory` returns the bytes that are allocated.
pub fn start(used_memory: fn() -> u64) {
    let Ok(scope) = js_sys::global().dyn_into::<DedicatedWorkerGlobalScope>() else { return };
    failure::report_panics(&scope);
    failure::report_traps(&scope, used_memory);
    Shell::start(scope, used_memory);
}

/// The stored session that this worker writes.
struct Store {
    number: u32,
    database: Database,
    epoch: u64,
    _lock: Lock,
}

/// The future of any command. Boxing avoids generating code for each future type.
type CommandFuture<'a> = Pin<Box<dyn Future<Output = Result<Answer, Refusal>> + 'a>>;

struct Shell {
    scope: DedicatedWorkerGlobalScope,
    used_memory: fn() -> u64,
    session: RefCell<Option<Session>>,
    store: RefCell<Option<Store>>,
    parking: RefCell<home::Parking>,
    commands: RefCell<VecDeque<Envelope>>,
    /// The files that have come with a command, or will go with a reply.
    files: RefCell<Map<RequestId, Blob>>,
    /// The ID of the session that was opened last.
    run: Cell<RunId>,
    /// The last [`Event::Unsaved`].
    unsaved: RefCell<Unsaved>,
    selection: Cell<Selection>,
    /// The stored session that this tab returns to, once known.
    home: Cell<Option<u32>>,
    /// That session's entry, as the list last had it.
    entry: RefCell<Entry>,
    /// The way to the other tabs, unless the page is embedded.
    tabs: RefCell<Option<BroadcastChannel>>,
    is_embedded: Cell<bool>,
    /// As in [`Command::Tab`].
    has_stopped: Cell<bool>,
    /// Whether a replay was abandoned for a command that has yet to open another run.
    owes_run: Cell<bool>,
    is_resting: Cell<bool>,
    is_changing: Cell<bool>,
    is_timed: Cell<bool>,
    renew_at_ms: Cell<f64>,
    list_at_ms: Cell<f64>,
    tick: RefCell<Option<Closure<dyn FnMut()>>>,
}

impl Shell {
    fn start(scope: DedicatedWorkerGlobalScope, used_memory: fn() -> u64) {
        let shell = Rc::new(Self {
            scope,
            used_memory,
            session: RefCell::default(),
            store: RefCell::default(),
            parking: RefCell::default(),
            commands: RefCell::default(),
            files: RefCell::default(),
            run: Cell::default(),
            unsaved: RefCell::default(),
            selection: Cell::default(),
            home: Cell::new(None),
            entry: RefCell::default(),
            tabs: RefCell::default(),
            is_embedded: Cell::new(false),
            has_stopped: Cell::new(false),
            owes_run: Cell::new(false),
            is_resting: Cell::new(false),
            is_changing: Cell::new(false),
            is_timed: Cell::new(false),
            renew_at_ms: Cell::new(0.0),
            list_at_ms: Cell::new(0.0),
            tick: RefCell::default(),
        });
        let hear = Closure::<dyn FnMut(MessageEvent)>::new({
            let shell = Rc::clone(&shell);
            move |event: MessageEvent| shell.hear(&event.data())
        });
        shell.scope.set_onmessage(Some(hear.into_js_value().unchecked_ref()));
        let tick = Closure::<dyn FnMut()>::new({
            let shell = Rc::clone(&shell);
            move || shell.tick()
        });
        *shell.tick.borrow_mut() = Some(tick);
        shell.say(&Event::Ready { version: env!("CARGO_PKG_VERSION").to_string() });
    }

    // ---- messages ----

    fn hear(self: &Rc<Self>, data: &JsValue) {
        if IS_DEAD.get() {
            return;
        }
        let (envelope, file): (Envelope, _) =
            unpack_with_file(data).expect("page and worker are of one build");
        if let Some((id, file)) = envelope.command.id().zip(file) {
            self.files.borrow_mut().insert(id, file.unchecked_into());
        }
        self.commands.borrow_mut().push_back(envelope);
        self.take_commands();
    }

    fn say(&self, event: &Event) {
        self.post(&pack(event));
    }

    fn post(&self, message: &JsValue) {
        // If this fails, there is no one left to report it to.
        let _ = self.scope.post_message(message);
    }

    fn reply(&self, id: RequestId, result: Result<Answer, Refusal>) {
        let reply = Event::Reply { id, result };
        match self.files.borrow_mut().remove(&id) {
            Some(file) => self.post(&pack_with_file(&reply, &file)),
            None => self.say(&reply),
        }
    }

    /// Returns the result of a request for a file, and keeps the file for its reply.
    fn attach(&self, id: RequestId, file: Result<Blob, FileError>) -> Result<Answer, Refusal> {
        let file = file.map_err(|error| Refusal::NotPossible { message: error.say() })?;
        self.files.borrow_mut().insert(id, file);
        Ok(Answer::Done)
    }

    fn send_file(&self, id: RequestId, slice: &Slice) {
        let name = self.name();
        let file =
            file::pack(slice, &name, files::writer()).and_then(|it| files::finish(it, &name));
        self.reply(id, self.attach(id, file));
    }

    fn show(&self, frame: &[u8]) {
        let buffer = Uint8Array::from(frame).buffer();
        let sent = self.scope.post_message_with_transfer(&buffer, &Array::of1(&buffer));
        sent.expect("a buffer of our own can be transferred");
    }

    fn take_commands(self: &Rc<Self>) {
        while !self.is_changing.get() {
            if self.needs_copy() {
                let shell = Rc::clone(self);
                self.hold_commands(Box::pin(async move { shell.save_copy().await }));
                break;
            }
            let Some(envelope) = self.commands.borrow_mut().pop_front() else { break };
            if let Some(command) = self.admit(envelope) {
                self.obey(command);
            }
        }
        self.carry_out();
    }

    /// Returns the command, unless it is for another run.
    fn admit(&self, envelope: Envelope) -> Option<Command> {
        let mut session = self.session.borrow_mut();
        if envelope.is_stale(session.as_ref().map(|_| self.run.get())) {
            self.refuse(&envelope.command, Refusal::Stale);
            return None;
        }
        // A frame cannot save, and must not hold up the page around it.
        let is_user = envelope.target != Target::Open && !self.is_embedded.get();
        if let Some(session) = session.as_mut().filter(|_| is_user) {
            session.note_user_command(&envelope.command);
        }
        Some(envelope.command)
    }

    fn refuse(&self, command: &Command, why: Refusal) {
        if let Some(id) = command.id() {
            self.reply(id, Err(why));
        }
    }

    /// Opens the user's cluster before any queued command. No request waits for the reply.
    fn return_next(&self) {
        let command = Command::Ask(0, Request::Return);
        self.commands.borrow_mut().push_front(Envelope { target: Target::Open, command });
    }

    fn obey(self: &Rc<Self>, command: Command) {
        if let Command::Select(selection) = &command {
            self.selection.set(*selection);
        }
        if let Command::Rest(is_resting) = command {
            self.is_resting.set(is_resting);
        }
        if let Command::Tab { session, is_embedded, has_stopped } = command {
            self.home.set(session);
            self.has_stopped.set(has_stopped);
            if !is_embedded {
                self.listen_to_tabs();
            }
            return self.is_embedded.set(is_embedded);
        }
        let left = match self.session.borrow_mut().as_mut() {
            Some(session) => session.command(command),
            None => Some(command),
        };
        if let Some(command) = left {
            let shell = Rc::clone(self);
            self.hold_commands(Box::pin(async move { shell.change(command).await }));
        }
    }

    /// Queues the commands until some work has ended.
    fn hold_commands(self: &Rc<Self>, work: Pin<Box<dyn Future<Output = ()>>>) {
        self.is_changing.set(true);
        let shell = Rc::clone(self);
        spawn_local(async move {
            work.await;
            shell.is_changing.set(false);
            shell.take_commands();
        });
    }

    /// Handles commands that open another session or operate on a session that is not open.
    #[expect(clippy::wildcard_enum_match_arm, reason = "all others are about a session")]
    async fn change(self: &Rc<Self>, command: Command) {
        let id = command.id();
        let must_open = command.leaves_run() && self.owes_run.take() && command != Command::Leave;
        let opening: CommandFuture<'_> = match command {
            Command::Hello => Box::pin(self.hello()),
            Command::Welcome => Box::pin(self.welcome()),
            Command::Visit { link } => Box::pin(self.visit_or_enter(link)),
            Command::Enter => Box::pin(self.enter()),
            Command::Leave => Box::pin(self.leave()),
            Command::Ask(id, Request::Open(source)) => self.open(id, source),
            Command::Ask(_, Request::Reset) => Box::pin(self.begin(None, true)),
            Command::Ask(_, Request::Begin(cluster)) => Box::pin(self.begin(cluster, false)),
            Command::Ask(_, Request::Keep) if self.session.borrow().is_some() => {
                Box::pin(self.keep())
            }
            Command::Ask(_, Request::Return) => Box::pin(self.come_home(Ask::IfAvailable)),
            Command::TakeOver => Box::pin(self.come_home(Ask::Steal)),
            Command::Reopen(run) => Box::pin(self.reopen_changed(run)),
            Command::Discard(runs) => return self.parking.borrow_mut().changed.discard(&runs),
            Command::Ask(_, Request::Sessions) => {
                Box::pin(async { Ok(Answer::Sessions(self.list().await?)) })
            }
            Command::Ask(id, Request::Stored(session, act)) => {
                Box::pin(self.do_with(id, session, act))
            }
            Command::ContinueInMemory => return self.begin_in_memory(MemoryReason::Chosen),
            _ => {
                let why = say!("no cluster is open: choose what to do in the notice on the page");
                return self.refuse(&command, why.into());
            }
        };
        let result = opening.await;
        // The command has failed, or was only about the list of saved clusters.
        if must_open && !self.owes_run.get() && self.session.borrow().is_none() {
            self.return_next();
        }
        if let Some(id) = id {
            self.reply(id, result);
        }
    }

    // ---- time ----

    fn tick(self: &Rc<Self>) {
        self.is_timed.set(false);
        if IS_DEAD.get() {
            return;
        }
        // A browser delays every timer by at least 4 ms. One that is set before a long turn is due when the turn ends.
        self.set_timer(self.session.borrow().as_ref().map_or(TURN_MS, Session::turn_ms));
        if !self.is_changing.get() {
            self.turn();
        }
        // A change that needs a replay ends in a turn.
        if self.needs_copy() {
            self.take_commands();
        }
        // The turn may have given a resting session work.
        self.set_timer(TURN_MS);
    }

    fn turn(self: &Rc<Self>) {
        let began_ms = self.now_ms();
        if let Some(session) = self.session.borrow_mut().as_mut() {
            session.turn(nanoseconds(began_ms), &mut self.turn_budget());
        }
        self.renew_lifeline();
        self.make_room(0);
        if began_ms >= self.list_at_ms.get() {
            self.enlist();
        }
        self.flush_outputs();
    }

    /// Returns a check of whether a turn that begins now is out of time.
    fn turn_budget(&self) -> impl FnMut() -> bool {
        let began_ms = self.now_ms();
        move || self.now_ms() - began_ms > PATIENCE_MS
    }

    fn renew_lifeline(&self) {
        let now_ms = self.now_ms();
        if now_ms < self.renew_at_ms.get() {
            return;
        }
        let link =
            self.session.borrow().as_ref().and_then(|session| session.run().link_for_report());
        LIFELINE.with(|lifeline| *lifeline.borrow_mut() = link);
        // Encoding a long run is slow, so limit it to 1% of the time.
        let took_ms = self.now_ms() - now_ms;
        self.renew_at_ms.set(now_ms + LIFELINE_EVERY_MS.max(100.0 * took_ms));
    }

    fn now_ms(&self) -> f64 {
        self.scope.performance().map_or(0.0, |performance| performance.now())
    }

    fn set_timer(&self, delay_ms: u32) {
        let is_busy = self.session.borrow().as_ref().is_some_and(Session::is_busy);
        if !is_busy || self.is_timed.replace(true) {
            return;
        }
        if let Some(tick) = self.tick.borrow().as_ref() {
            let set = self.scope.set_timeout_with_callback_and_timeout_and_arguments_0(
                tick.as_ref().unchecked_ref(),
                delay_ms.cast_signed(),
            );
            set.expect("a worker has timers");
        }
    }

    // ---- outputs ----

    fn carry_out(self: &Rc<Self>) {
        // Release a session that this tab no longer stores, so that another tab can open it.
        if self.memory_reason().is_some() {
            self.store.take();
        }
        self.flush_outputs();
        self.set_timer(TURN_MS);
    }

    fn flush_outputs(self: &Rc<Self>) {
        self.report_unsaved();
        for output in self.outputs() {
            match output {
                Output::Say(event) => self.say(&event),
                Output::Show(frame) => self.show(&frame),
                Output::Write { slice, attempt } => self.write(&slice, attempt),
                Output::File { id, slice } => self.send_file(id, &slice),
            }
        }
    }

    /// Sends the pending messages of a session whose slices no longer matter.
    fn flush_words(&self) {
        for output in self.outputs() {
            match output {
                Output::Say(event) => self.say(&event),
                Output::Show(frame) => self.show(&frame),
                Output::Write { .. } => {}
                Output::File { id, slice } => self.send_file(id, &slice),
            }
        }
    }

    fn outputs(&self) -> Vec<Output> {
        self.session.borrow_mut().as_mut().map_or_default(Session::take_outputs)
    }

    fn write(self: &Rc<Self>, slice: &Slice, attempt: u32) {
        let store = self.store.borrow();
        let Some(Store { database, epoch, .. }) = store.as_ref() else { return };
        let ended = database.begin(*epoch, slice);
        let (shell, number) = (Rc::clone(self), slice.number);
        spawn_local(async move {
            let mut outcome = ended.await;
            if matches!(outcome, Err(StoreError::Closed { .. }))
                && shell.reopen().await == Err(StoreError::Deleted)
            {
                outcome = Err(StoreError::Deleted);
            }
            if IS_DEAD.get() {
                return;
            }
            if let Some(session) = shell.session.borrow_mut().as_mut() {
                session.slice_ended(number, attempt, outcome);
            }
            shell.carry_out();
        });
    }
}

#[expect(clippy::cast_possible_truncation, reason = "a page does not live for 500 years")]
#[expect(clippy::cast_sign_loss, reason = "the clock starts at 0")]
fn nanoseconds(milliseconds: f64) -> u64 {
    (milliseconds * 1e6) as u64
}

async fn pause(milliseconds: u32) {
    let promise = Promise::new(&mut |resolve, _| {
        let Ok(scope) = js_sys::global().dyn_into::<DedicatedWorkerGlobalScope>() else { return };
        let _ = scope.set_timeout_with_callback_and_timeout_and_arguments_0(
            &resolve,
            milliseconds.cast_signed(),
        );
    });
    // This promise never rejects.
    let _ = JsFuture::from(promise).await;
}

//! A session, which is a [`Run`] together with its `Persistence`.
//!
//! Its inputs are commands, turns of real time and slice results. Its outputs are events, frames and slices to write.
//! It does not use the browser, so native tests can run whole sessions.

mod cadence;
mod commands;
mod deferred;
mod timeline;

use std::collections::VecDeque;

use phrase::text;
use sim_tools::timeline::{BranchId, Past};
use web_protocol::{
    Command, Event, MemoryReason, Request, RequestId, RunId, RunKind, StorageStatus,
};
use web_store::{Slice, StoreError};

use self::cadence::Cadence;
pub use self::cadence::TURN_MS;
use self::timeline::TimelineVersion;
use crate::console::{programs, usages};
use crate::journal::OWN_LINES;
use crate::persistence::{Changes, Keeper, Persistence, Place, Written};
use crate::playback::Goal;
use crate::position::Position as _;
use crate::reply::Reply;
use crate::run::Run;

/// Real time between storage status updates in normal operation.
const STATUS_EVERY_NS: u64 = 1_000_000_000;
/// Real time between timeline updates.
const TIMELINE_EVERY_NS: u64 = 200_000_000;

/// An effect for the shell to perform, in order.
#[derive(Debug, PartialEq, Eq)]
pub enum Output {
    /// Sends an event to the UI.
    Say(Event),
    /// Sends a frame to the UI.
    Show(Vec<u8>),
    /// Writes a slice. The result is reported with the attempt number.
    Write {
        /// The slice to write.
        slice: Slice,
        /// The attempt number. Late results from earlier attempts are ignored.
        attempt: u32,
    },
    /// Packs a session file, and sends it as the reply to a request.
    File {
        /// The request.
        id: RequestId,
        /// All of the session.
        slice: Slice,
    },
}

/// A run, its storage and its pending outputs.
pub struct Session {
    run: Box<Run>,
    persistence: Persistence,
    real_ns: u64,
    sent: Sent,
    /// What was known about the run's past after the last turn.
    past: Past,
    /// Whether the run has changed since the last frame.
    is_stale: bool,
    /// Whether the clock stands still, because nobody looks.
    is_resting: bool,
    cadence: Cadence,
    /// The commands that wait for the end of a seek.
    deferred: VecDeque<Command>,
    /// The link that stands for the run in the browser's history.
    pub link: Option<String>,
    /// The name for a saved copy: the name in the run's file, or else its first title. The first letter of a new title
    /// already saves the copy, so that title cannot be the name.
    pub name: String,
    outputs: Vec<Output>,
}

/// What the page knows, and the real times at which it was sent.
#[derive(Default)]
struct Sent {
    kind: RunKind,
    version: Option<String>,
    status_ns: u64,
    is_stalled: bool,
    timeline: Option<TimelineVersion>,
    timeline_ns: u64,
}

impl Session {
    /// Creates a session in a store, or in memory.
    pub fn new(run: Run, place: impl Into<Place>) -> Session {
        let version = run.world().spec().engine.version();
        Session {
            persistence: Persistence::new(place.into(), &run),
            sent: Sent { kind: run.kind(), version, ..Sent::default() },
            past: run.timeline().past(),
            name: run.commentary().heading.title.clone(),
            run: Box::new(run),
            real_ns: 0,
            is_stale: true,
            is_resting: false,
            cadence: Cadence::default(),
            deferred: VecDeque::new(),
            link: None,
            outputs: Vec::new(),
        }
    }

    /// Returns the session's run.
    pub fn run(&self) -> &Run {
        &self.run
    }

    /// Ends the session, and returns its run.
    pub fn into_run(self) -> Run {
        *self.run
    }

    /// Returns the session's run mutably.
    pub fn run_mut(&mut self) -> &mut Run {
        self.is_stale = true;
        &mut self.run
    }

    // ---- outputs ----

    /// Returns the event that announces this session to the UI, under the ID `run`.
    pub fn engine_event(&self, run: RunId) -> Event {
        let engine = self.run.engine();
        let world = self.run.world();
        Event::Engine {
            run,
            kind: self.run.kind(),
            name: engine.name.to_owned(),
            is_ensemble: world.has_connections(),
            version: world.spec().engine.version(),
            verbs: usages(engine),
            programs: programs(engine),
        }
    }

    /// Returns the outputs since the last call.
    pub fn take_outputs(&mut self) -> Vec<Output> {
        let shown = self.run.shown();
        let is_undoing = matches!(self.run.player().goal(), Some(Goal::Undo));
        let is_earlier = shown.event() < self.run.world().event() && !is_undoing;
        let until = is_earlier.then(|| shown.time());
        // The UI needs the kind for an opening, and the transcript for the reply to a line.
        let kind = self.run.kind();
        let kind =
            (std::mem::replace(&mut self.sent.kind, kind) != kind).then_some(Event::Kind(kind));
        let first = kind.into_iter().chain(self.run.journal.news(self.run.branch(), until));
        first.map(Output::Say).chain(std::mem::take(&mut self.outputs)).collect()
    }

    fn say(&mut self, event: Event) {
        self.outputs.push(Output::Say(event));
    }

    /// Sends replies at once.
    fn reply(&mut self, replies: impl IntoIterator<Item = Reply>) {
        for (id, result) in replies {
            self.run.journal.replied(id);
            if !OWN_LINES.contains(&id) {
                self.say(Event::Reply { id, result });
            }
        }
    }

    /// Sends replies that may show a write. In a stored session, they are held until the store has caught up.
    fn answer(&mut self, replies: Vec<Reply>) {
        for (id, result) in &replies {
            self.run.journal.answered(*id, result);
        }
        let free = self.persistence.hold(replies);
        self.reply(free);
    }

    /// Sends the first frame and the storage status at once, because the page can address the run only after them.
    pub fn introduce(&mut self, real_ns: u64, out_of_time: &mut dyn FnMut() -> bool) {
        self.turn(real_ns, out_of_time);
        self.send_status();
        let refused = self.run.resume_edit();
        self.reply(refused);
        // A page that is loading a story chooses its layout by the frame after the reply.
        self.is_stale = true;
    }

    /// Closes the session, and replies to every request that a script waits for.
    pub fn leave(&mut self) {
        self.unfollow();
        let why = text!("another run was opened");
        if self.run.is_rerunning() {
            self.run.journal.postpone_edit();
        }
        self.cancel_seek(why);
        let refused = self.run.interrupt(why);
        self.reply(refused);
    }

    /// Goes on after [`Session::leave`]. The UI has shown another run meanwhile, so it gets everything again.
    pub fn resume(&mut self, plays: bool) {
        self.sent.timeline = None;
        self.run_mut().forget_what_was_sent();
        if plays {
            self.run.play(None);
        }
    }

    // ---- storage ----

    /// Returns the storage status for the UI.
    pub fn status(&self) -> StorageStatus {
        self.persistence.status(self.real_ns)
    }

    /// Sends the storage status.
    pub fn send_status(&mut self) {
        let status = self.status();
        self.sent.status_ns = self.real_ns;
        self.sent.is_stalled = matches!(status, StorageStatus::Persistent { stalled: true, .. });
        self.say(Event::Storage(status));
    }

    fn send_status_in_time(&mut self) {
        let StorageStatus::Persistent { stalled, .. } = self.status() else { return };
        let is_time = self.real_ns.saturating_sub(self.sent.status_ns) >= STATUS_EVERY_NS;
        if stalled != self.sent.is_stalled || is_time {
            self.send_status();
        }
    }

    /// Returns why the session is only in memory.
    pub fn memory_reason(&self) -> Option<MemoryReason> {
        self.persistence.memory_reason()
    }

    /// Returns whether the session is stored, and its store works.
    pub fn is_stored(&self) -> bool {
        self.persistence.is_stored()
    }

    /// Returns whether everything is stored, so that the session can be closed.
    pub fn is_at_rest(&self) -> bool {
        !self.persistence.is_behind()
    }

    /// Starts to write the session to an empty store.
    pub fn save_as_copy(&mut self) {
        let refused = self.run.become_saved();
        self.answer(refused);
        self.move_to(Keeper::anew(0, self.run.world()).into());
        self.keep_branches();
    }

    /// Stops using the store, and sends all withheld output.
    pub fn go_on_in_memory(&mut self, why: MemoryReason) {
        self.move_to(why.into());
    }

    fn move_to(&mut self, place: Place) {
        let waiting = self.persistence.move_to(place);
        self.is_stale = true;
        self.send_status();
        self.reply(waiting);
    }

    /// Handles the result of a slice's transaction.
    pub fn slice_ended(&mut self, number: u64, attempt: u32, outcome: Result<(), StoreError>) {
        match self.persistence.slice_ended(self.run.world(), (number, attempt), outcome) {
            Written::Nothing => {}
            Written::Done(released) => {
                self.outputs.extend(released.frame.map(Output::Show));
                self.reply(released.replies);
                self.send_status_in_time();
            }
            Written::Halted => {
                self.is_stale = true;
                self.send_status();
            }
            Written::Lost(why) => self.go_on_in_memory(why),
        }
    }

    /// Tells the store and the page if another branch has opened, and returns whether one has.
    fn follow_branch(&mut self) -> bool {
        if !self.persistence.follow_branch(&self.run) {
            return false;
        }
        self.keep_branches();
        let version = self.run.world().spec().engine.version();
        if self.sent.version != version {
            self.sent.version.clone_from(&version);
            self.say(Event::Version(version));
        }
        true
    }

    fn keep_branches(&mut self) {
        self.persistence.keep_branches(&self.run);
        self.sent.timeline = None;
    }

    // ---- unsaved work ----

    /// Notes a command that comes from the user.
    pub fn note_user_command(&mut self, command: &Command) {
        self.persistence.note_user_command(command);
    }

    /// Returns what becomes of the user's changes that no store has.
    pub fn changes(&self) -> Changes {
        self.persistence.changes(&self.run)
    }

    /// Notes that saving them as a copy has failed.
    pub fn give_up_copy(&mut self) {
        self.persistence.give_up_copy();
    }

    /// Whether a reload would end anything that the user has made.
    pub fn has_unsaved_work(&self) -> bool {
        let has_edit =
            self.deferred.iter().any(|it| matches!(it, Command::Ask(_, Request::EditSteps(..))));
        self.persistence.has_unsaved_work(&self.run, has_edit)
    }

    // ---- time ----

    /// Returns whether the session needs turns even without commands.
    pub fn is_busy(&self) -> bool {
        let moves = self.is_moving() || self.run.is_surveying();
        self.persistence.is_behind()
            || self.is_stale
            || self.has_timeline_news()
            || moves && !self.persistence.is_halted()
    }

    /// Returns the milliseconds from the start of one turn to the start of the next.
    pub fn turn_ms(&self) -> u32 {
        self.cadence.turn_ms(&self.run, self.real_ns)
    }

    /// Returns whether a turn would change the run.
    fn is_moving(&self) -> bool {
        if self.is_resting { self.run.has_work() } else { self.run.is_moving() }
    }

    /// Runs one turn at real time `real_ns`, until `out_of_time`.
    pub fn turn(&mut self, real_ns: u64, out_of_time: &mut dyn FnMut() -> bool) {
        let is_still = self.real_ns == 0 || self.is_resting && !self.run.has_work();
        let elapsed_ns = if is_still { 0 } else { real_ns.saturating_sub(self.real_ns) };
        self.real_ns = real_ns;
        let is_timeline_due = real_ns.saturating_sub(self.sent.timeline_ns) >= TIMELINE_EVERY_NS;
        if !self.persistence.is_waited_for(real_ns) {
            self.is_stale |= self.is_moving();
            let was_surveying = self.run.is_surveying();
            let replies = self.run.turn(elapsed_ns, out_of_time);
            // New outcomes are shown as often as new marks, and when the last one is known.
            self.is_stale |= was_surveying && (is_timeline_due || !self.run.is_surveying());
            self.answer(replies);
        }
        self.follow_branch();
        self.execute_deferred();
        self.follow_past();
        self.keep();
        self.show();
        self.send_status_in_time();
        if is_timeline_due {
            self.sent.timeline_ns = real_ns;
            self.send_timeline();
        }
    }

    fn follow_past(&mut self) {
        let past = self.run.timeline().past();
        if std::mem::replace(&mut self.past, past) == past {
            return;
        }
        // The resumed branch was left unchecked, and so stored as disks. Its lines also keep its earlier steps.
        if past == Past::Same && self.run.branch() != BranchId(0) {
            self.keep_branches();
        }
        if let Some(notice) = past.notice() {
            self.say(Event::Notice(notice));
        }
    }

    fn keep(&mut self) {
        if !self.run.is_rerunning() {
            self.run.journal.end_edit();
        }
        let is_idle = !self.is_resting && self.cadence.is_idle(&self.run, self.real_ns);
        let due = self.persistence.next_slice(&mut self.run, self.real_ns, is_idle);
        self.outputs.extend(due.map(|(slice, attempt)| Output::Write { slice, attempt }));
    }

    fn show(&mut self) {
        if self.is_stale
            && self.persistence.may_show(&self.run)
            && (!self.is_moving() || self.cadence.is_frame_due(&self.run, self.real_ns))
            && !self.run.is_entering_step()
        {
            let frame = self.run.frame(self.persistence.is_waited_for(self.real_ns));
            self.outputs.push(Output::Show(frame));
            self.is_stale = false;
            self.cadence.shown(&self.run, self.real_ns);
        }
    }
}

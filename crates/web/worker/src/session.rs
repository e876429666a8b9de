//! A session, which is a run together with its storage.
//!
//! Its inputs are commands, turns of real time and slice results. Its outputs are events, frames and slices to write.
//! It does not use the browser, so native tests can run whole sessions.

mod deferred;
mod store;
mod unsaved;

use std::collections::VecDeque;

use super::cadence::Cadence;
use super::keeper::{self, Keeper};
use phrase::{Say, say, text};
use sim::Node;
use sim::view::{Task, TaskOptions};
use sim_tools::timeline::Wanted;

use super::journal::OWN_LINES;
use super::run::{Reply, Run, captioned, link_text, programs, story_step, usages};
use web_protocol::{
    Answer, BranchAct, Command, ConsoleAnswer, ConsoleLine, Event, MemoryReason, Opening, Refusal,
    RequestId, RunId, StepsAct, StorageStatus,
};
use web_store::{Note, Slice};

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

/// Where a session is kept.
enum Persistence {
    Memory(MemoryReason),
    Store(Box<Keeper>),
    /// The store failed. The run is paused until the user decides how to continue.
    Halted(Box<Keeper>, StorageStatus),
}

/// A run, its storage and its pending outputs.
pub struct Session {
    run: Box<Run>,
    keeping: Persistence,
    real_ns: u64,
    attempt: u32,
    failures: u32,
    said_at_ns: u64,
    said_stalled: bool,
    /// The branch that is being persisted.
    branch: u32,
    /// The simulated release that the page knows.
    version: Option<String>,
    /// The transcript's change counter when it was last persisted.
    lines_kept: u64,
    timeline_at_ns: u64,
    is_stale: bool,
    /// Whether the clock stands still, because nobody looks.
    is_resting: bool,
    cadence: Cadence,
    /// The commands that wait for the end of a seek.
    deferred: VecDeque<Command>,
    at_risk: unsaved::AtRisk,
    saving: unsaved::Saving,
    /// The link that stands for the run in the browser's history.
    pub link: Option<String>,
    outputs: Vec<Output>,
}

impl Session {
    /// Creates a session that is only in memory.
    pub fn in_memory(run: Run, why: MemoryReason) -> Self {
        Self::new(run, Persistence::Memory(why))
    }

    /// Creates a stored session.
    pub fn kept(run: Run, keeper: Keeper) -> Self {
        Self::new(run, Persistence::Store(Box::new(keeper)))
    }

    fn new(run: Run, keeping: Persistence) -> Self {
        Self {
            branch: run.branch(),
            version: run.world().spec().engine.version(),
            lines_kept: run.journal.changes(),
            saving: unsaved::Saving::of(run.world()),
            timeline_at_ns: 0,
            run: Box::new(run),
            keeping,
            real_ns: 0,
            attempt: 0,
            failures: 0,
            said_at_ns: 0,
            said_stalled: false,
            is_stale: true,
            is_resting: false,
            cadence: Cadence::default(),
            deferred: VecDeque::new(),
            at_risk: unsaved::AtRisk::Nothing,
            link: None,
            outputs: Vec::new(),
        }
    }

    /// Returns the session's run.
    pub fn run(&self) -> &Run {
        &self.run
    }

    /// Returns the session's run mutably, for seeking.
    pub fn run_mut(&mut self) -> &mut Run {
        self.is_stale = true;
        &mut self.run
    }

    /// Returns the event that announces this session to the UI, under the ID `run`.
    pub fn engine_event(&self, run: RunId) -> Event {
        let (engine, world) = (self.run.engine(), self.run.world());
        Event::Engine {
            run,
            name: engine.name.to_owned(),
            is_ensemble: world.has_connections(),
            version: world.spec().engine.version(),
            verbs: usages(engine),
            programs: programs(engine),
        }
    }

    /// Returns the storage status for the UI.
    pub fn status(&self) -> StorageStatus {
        match &self.keeping {
            Persistence::Memory(why) => StorageStatus::InMemory { why: *why },
            Persistence::Store(keeper) => keeper.status(self.real_ns),
            Persistence::Halted(_, status) => status.clone(),
        }
    }

    /// Returns whether the session needs turns even without commands.
    pub fn is_busy(&self) -> bool {
        let behind = match &self.keeping {
            Persistence::Store(keeper) => keeper.is_behind(),
            Persistence::Memory(_) | Persistence::Halted(..) => false,
        };
        let moves = self.is_moving() || self.run.is_surveying();
        let is_told = !self.run.has_timeline_news();
        behind || self.is_stale || !is_told || (moves && !self.is_halted())
    }

    /// Returns the milliseconds from the start of one turn to the start of the next.
    pub fn turn_ms(&self) -> u32 {
        self.cadence.turn_ms(&self.run, self.real_ns)
    }

    /// Returns whether a turn would change the run.
    fn is_moving(&self) -> bool {
        if self.is_resting { self.run.has_work() } else { self.run.is_moving() }
    }

    /// Returns whether everything is stored, so that the session can be closed.
    pub fn is_at_rest(&self) -> bool {
        match &self.keeping {
            Persistence::Store(keeper) => !keeper.is_behind(),
            Persistence::Memory(_) | Persistence::Halted(..) => true,
        }
    }

    fn is_halted(&self) -> bool {
        matches!(self.keeping, Persistence::Halted(..))
    }

    /// Returns the outputs since the last call.
    pub fn take_outputs(&mut self) -> Vec<Output> {
        let shown = self.run.shown();
        let is_earlier = shown.event() < self.run.world().event() && !self.run.is_undoing();
        let until_ns = is_earlier.then(|| shown.now_ns());
        // Send the transcript first, because the UI looks up a reply's line in it.
        let lines = self.run.journal.news(self.run.branch(), until_ns).map(Output::Say);
        lines.into_iter().chain(std::mem::take(&mut self.outputs)).collect()
    }

    fn say(&mut self, event: Event) {
        self.outputs.push(Output::Say(event));
    }

    fn reply(&mut self, (id, result): Reply) {
        self.run.journal.replied(id);
        if !OWN_LINES.contains(&id) {
            self.say(Event::Reply { id, result });
        }
    }

    fn reply_with(
        &mut self,
        id: RequestId,
        change: impl FnOnce(&mut Run) -> Result<Answer, Refusal>,
    ) {
        let result = change(&mut self.run);
        self.reply((id, result));
    }

    fn reply_all(&mut self, replies: Vec<Reply>) {
        for reply in replies {
            self.reply(reply);
        }
    }

    // ---- commands ----

    /// Handles a command for this session. Returns the command if it concerns another session.
    pub fn command(&mut self, command: Command) -> Option<Command> {
        if self.must_defer(&command) {
            self.defer(command);
            return None;
        }
        self.execute(command)
    }

    fn execute(&mut self, command: Command) -> Option<Command> {
        self.is_stale = true;
        self.cadence.commanded(self.real_ns);
        if command.moves_run() {
            self.run.leave_crash_test();
        }
        match command {
            Command::Console { id, at, line, drive } => {
                let interrupts = !drive && self.run.line_interrupts(&line, at);
                let typed = ConsoleLine { id, at, line, at_ns: 0, answer: None };
                self.console(typed, drive, interrupts);
            }
            Command::Paste { id, at, text } => self.paste(id, at, &text),
            Command::Follow { id, piece, begins } => self.follow(id, &piece, begins),
            Command::Unfollow => self.unfollow(),
            Command::Forwarded(id, answer) => self.answer(vec![(id, forwarded(answer))]),
            Command::Perform { id, line, seen } => self.perform(id, &line, seen),
            Command::Branch { id, branch, act } => self.branch(id, branch, act),
            Command::Play { speed } => self.play_with(|run| run.play(speed)),
            Command::PlayToStop => self.play_with(Run::play_to_stop),
            Command::Predict { answer } => self.play_with(|run| run.predict(answer)),
            Command::GoToStep { number, is_animated } => {
                self.run.go_to_step(number as usize, is_animated);
            }
            Command::Task { id, task, options } => self.start(id, &task, &options),
            Command::DeclineOffer => self.run.decline_offer(),
            Command::Go(to) => self.run.go(to),
            Command::ListSteps(first) => self.run.list_steps(first),
            Command::Steps { id } => self.run.ask_for_steps(id),
            Command::EditSteps { id, branch, act } => self.edit_steps(id, branch, act),
            Command::CrashTest(act) => self.run.change_crash_test(act),
            Command::Recovery { id, screen } => {
                self.reply((id, self.run.link_to_recovery(screen).map(Answer::Link)));
            }
            Command::Relink(link) => self.link = Some(link),
            Command::Undo => self.run.undo(),
            Command::AutoSpeed => self.run.choose_auto(),
            Command::FixedSpeed(speed) => self.run.choose_speed(speed),
            Command::Pause => self.run.pause_after_action(),
            Command::Rest(is_resting) => self.is_resting = is_resting,
            Command::Step { id, count } => self.run.step(id, count),
            Command::Seek { id, event } => self.run.travel(Some(id), event),
            Command::SeekTime { at_ns } => self.seek_time(at_ns),
            Command::Find { id, text } => self.find(id, &text),
            Command::StepAtLine { id, line } => self.reply((id, Ok(self.run.step_at_line(line)))),
            Command::Moves { id, lines, is_fixed, is_animated } => {
                self.reply_with(id, |run| run.play_moves(&lines, is_fixed, is_animated));
            }
            Command::Exercise { id, act } => self.reply_with(id, |run| run.practice(&act)),
            Command::StoryStep { id, text, number } => self.reply((id, story_step(&text, number))),
            Command::NextMark => self.run.next_mark(),
            Command::NextTurn(node) => self.run.next_turn(node),
            Command::Newest => self.run.return_to_newest(),
            Command::CancelReplay => self.cancel(),
            Command::Text { id } => self.reply((id, Ok(Answer::Text(self.run.text())))),
            Command::Marks { id } => self.reply((id, Ok(Answer::Marks(self.run.marks())))),
            Command::Requests { id, text, only_hit } => self.list_requests(id, &text, only_hit),
            Command::Beside(is_shown) => self.run.show_beside(is_shown),
            Command::RunToEnd => self.run.run_to_end(),
            Command::Metrics { id } => self.reply((id, Ok(Answer::Text(self.run.metrics())))),
            Command::Caption { id, link, caption } => self.reply((id, captioned(&link, caption))),
            Command::Select(selection) => self.run.select(&selection),
            Command::Link { id } => self.reply((id, self.run.link().map(Answer::Link))),
            Command::Share { id, screen } => self.reply((id, self.run.share(&screen))),
            Command::LinkText { id, link } => self.reply((id, link_text(&link))),
            Command::Disk { id, node } => self.answer(vec![(id, self.run.disk(node))]),
            Command::Archive { id, node, modified } => {
                self.answer(vec![(id, self.run.archive(node, modified))]);
            }
            Command::State { id } => self.reply((id, Ok(Answer::State(self.run.state().into())))),
            Command::Trail { id } => {
                self.answer(vec![(id, Ok(Answer::Trail(self.run.trail().cloned().map(Box::new))))]);
            }
            Command::Fingerprint { id } => {
                self.reply((id, Ok(Answer::Fingerprint(self.run.fingerprint()))));
            }
            Command::Flushed { id } => self.flush(id),
            Command::Save { id } => self.save(id),
            Command::Keep { id } if !self.is_in_memory() => self.reply((id, Ok(Answer::Done))),
            Command::ContinueInMemory => self.go_on_in_memory(MemoryReason::Chosen),
            other @ (Command::Hello
            | Command::Welcome
            | Command::Visit { .. }
            | Command::Enter
            | Command::Leave
            | Command::Tab { .. }
            | Command::Load { .. }
            | Command::Reset { .. }
            | Command::Begin { .. }
            | Command::Sessions { .. }
            | Command::Stored { .. }
            | Command::Return { .. }
            | Command::Reopen(_)
            | Command::Discard(_)
            | Command::OpenFile { .. }
            | Command::Rehearse { .. }
            | Command::Keep { .. }
            | Command::TakeOver) => return Some(other),
        }
        None
    }

    fn start(&mut self, id: RequestId, task: &Task, options: &TaskOptions) {
        let interrupts = self.run.task_interrupts(task, options.server);
        let (result, _) = self.act(interrupts, |run| run.start(task, options));
        self.reply((id, result));
    }

    fn edit_steps(&mut self, id: RequestId, branch: u32, act: StepsAct) {
        let reply = self.run.edit_steps(id, branch, act);
        self.follow_branch();
        if let Persistence::Store(keeper) | Persistence::Halted(keeper, _) = &mut self.keeping
            && self.run.is_rerunning()
        {
            keeper.store_edit();
        }
        self.answer(Vec::from_iter(reply));
    }

    fn save(&mut self, id: RequestId) {
        match keeper::file_slice(&mut self.run) {
            Ok(slice) => self.outputs.push(Output::File { id, slice }),
            Err(message) => self.reply((id, Err(Refusal::NotPossible { message }))),
        }
    }

    fn perform(&mut self, id: RequestId, line: &str, seen: Option<(u32, usize)>) {
        if !self.run.forwards(id, line) {
            let interrupts = self.run.line_interrupts(line, None);
            if let Some(seen) = seen {
                self.run.return_to_stage(line, seen);
            }
            let (reply, _) = self.act(interrupts, |run| run.perform(id, line));
            self.answer(vec![reply]);
        }
    }

    fn list_requests(&mut self, id: RequestId, text: &str, only_hit: bool) {
        self.reply((id, Ok(self.run.requests(text, only_hit))));
    }

    fn cancel(&mut self) {
        let stops_load = self.run.is_running_steady_load();
        self.cancel_replay(text!("the replay was cancelled"));
        if stops_load {
            let id = self.run.next_own_id();
            self.perform(id, "load stop", None);
        }
    }

    fn play_with(&mut self, play: impl FnOnce(&mut Run)) {
        self.run.decline_offer();
        play(&mut self.run);
        self.try_again();
    }

    fn branch(&mut self, id: RequestId, branch: u32, act: BranchAct) {
        let result = self.run.branch_out(branch, act);
        if !self.follow_branch() {
            self.keep_branches();
        }
        self.reply((id, result));
    }

    /// Returns whether a script may go on after the line.
    fn console(&mut self, typed: ConsoleLine, drive: bool, interrupts: bool) -> bool {
        let earlier = self.run.await_shell_before(&typed.line);
        self.answer(earlier);
        let (reply, at_ns) =
            self.act(interrupts, |run| run.console(typed.id, typed.at, &typed.line, drive));
        if !drive {
            self.run.journal.typed(self.run.branch(), ConsoleLine { at_ns, ..typed });
        }
        let is_understood = reply.as_ref().is_none_or(|(_, result)| result.is_ok());
        self.answer(reply.into_iter().collect());
        is_understood
    }

    /// The last line plays like a typed line. The others run to their responses at once.
    fn paste(&mut self, id: RequestId, at: Option<Node>, text: &str) {
        let mut lines = match self.run.pasted_lines(text) {
            Ok(lines) => lines,
            Err(refusal) => return self.reply((id, Err(refusal))),
        };
        let mut count = 0;
        for line in &lines {
            let typed = ConsoleLine {
                id: self.run.next_own_id(),
                at,
                line: line.clone(),
                at_ns: 0,
                answer: None,
            };
            count += 1;
            if !self.console(typed, false, false) || count == lines.len() {
                break;
            }
            let replies = self.run.await_answers();
            self.answer(replies);
            if self.run.has_script_ended() {
                break;
            }
        }
        let skipped = lines.split_off(count).len();
        self.answer(vec![(id, Ok(Answer::Pasted(lines, skipped)))]);
    }

    fn seek_time(&mut self, at_ns: u64) {
        self.run.look_for(None, Wanted::Time(at_ns.min(self.run.known_ns())));
    }

    fn find(&mut self, id: RequestId, text: &str) {
        if !self.run.look_for(Some(id), Wanted::read(text)) {
            let message = match self.run.world().last_external_ns() {
                Some(_) => say!(
                    "this run has no moment like `{}` so far. To search all requests, open Requests and run them",
                    text.trim()
                ),
                None => say!("this run has no moment like `{}`", text.trim()),
            };
            self.reply((id, Err(Refusal::NotPossible { message })));
        }
    }

    fn follow(&mut self, id: RequestId, piece: &str, begins: bool) {
        if begins {
            self.save_only_on_request();
            self.say(Event::Opened(Opening::Live));
        }
        let followed = self.run.follow(piece, begins);
        self.reply((id, followed));
    }

    fn unfollow(&mut self) {
        let refused = self.run.unfollow();
        self.answer(refused);
    }

    /// Executes an action, and returns its virtual time. Unless it `interrupts` a playing action, that one ends first.
    fn act<T>(&mut self, interrupts: bool, act: impl FnOnce(&mut Run) -> T) -> (T, u64) {
        if !interrupts {
            let finished = self.run.finish_action();
            self.answer(finished);
        }
        let recorded = self.run.shown().recorded_count();
        let (done, has_new_branch) = self.run.keeping_original(|run| run.noting_dropped(act));
        if !self.follow_branch() && has_new_branch {
            self.keep_branches();
        }
        // During playback, an action takes effect one nanosecond later.
        let waits =
            self.run.playback(false).playing && self.run.shown().recorded_count() == recorded;
        (done, self.run.shown().now_ns() + u64::from(waits))
    }

    /// The store holds only the current branch in full, so a branch switch replaces it. Returns whether the branch
    /// changed.
    fn follow_branch(&mut self) -> bool {
        let branch = self.run.branch();
        if std::mem::replace(&mut self.branch, branch) == branch {
            return false;
        }
        if let Persistence::Store(keeper) | Persistence::Halted(keeper, _) = &mut self.keeping {
            keeper.change_run(self.run.world());
            self.attempt += 1;
        }
        self.keep_branches();
        let version = self.run.world().spec().engine.version();
        if self.version != version {
            self.version.clone_from(&version);
            self.say(Event::Version(version));
        }
        true
    }

    fn keep_branches(&mut self) {
        if let Persistence::Store(keeper) | Persistence::Halted(keeper, _) = &mut self.keeping {
            keeper.note_branches(&mut self.run);
        }
    }

    /// Sends replies. In a stored session, they are held until the store has caught up.
    fn answer(&mut self, replies: Vec<Reply>) {
        for (id, result) in &replies {
            self.run.journal.answered(*id, result);
        }
        match &mut self.keeping {
            Persistence::Memory(_) => self.reply_all(replies),
            Persistence::Store(keeper) | Persistence::Halted(keeper, _) => keeper.hold(replies),
        }
    }

    fn flush(&mut self, id: RequestId) {
        match &mut self.keeping {
            Persistence::Store(keeper) => keeper.flush(id),
            Persistence::Memory(_) => {
                let message = say!("this cluster is in memory only");
                self.reply((id, Err(Refusal::Storage { message })));
            }
            Persistence::Halted(_, status) => {
                let message = status.say();
                self.reply((id, Err(Refusal::Storage { message })));
            }
        }
    }

    fn try_again(&mut self) {
        let keeping =
            std::mem::replace(&mut self.keeping, Persistence::Memory(MemoryReason::Chosen));
        self.keeping = match keeping {
            Persistence::Halted(keeper, _) => {
                self.failures = 0;
                Persistence::Store(keeper)
            }
            keeping @ (Persistence::Memory(_) | Persistence::Store(_)) => keeping,
        };
        self.tell_status();
    }

    /// Stops using the store, and sends all withheld output.
    pub fn go_on_in_memory(&mut self, why: MemoryReason) {
        self.note_lost_store(why);
        let keeping = std::mem::replace(&mut self.keeping, Persistence::Memory(why));
        self.attempt += 1;
        self.is_stale = true;
        self.tell_status();
        if let Persistence::Store(keeper) | Persistence::Halted(keeper, _) = keeping {
            let (replies, flushes) = keeper.into_waiting();
            self.reply_all(replies);
            for id in flushes {
                self.flush(id);
            }
        }
    }

    /// Sends the first frame and the storage status at once, because the page can address the run only after them.
    pub fn introduce(&mut self, real_ns: u64, out_of_time: &mut dyn FnMut() -> bool) {
        self.turn(real_ns, out_of_time);
        self.tell_status();
        let refused = self.run.resume_edit();
        self.reply_all(Vec::from_iter(refused));
        // A page that is loading a story chooses its layout by the frame after the reply.
        self.is_stale = true;
    }

    /// Sends the storage status.
    pub fn tell_status(&mut self) {
        let status = self.status();
        self.said_at_ns = self.real_ns;
        self.said_stalled = matches!(status, StorageStatus::Persistent { stalled: true, .. });
        self.say(Event::Storage(status));
    }

    /// Closes the session, and replies to every request that a script waits for.
    pub fn leave(&mut self) {
        self.unfollow();
        let why = text!("another run was opened");
        if self.run.is_rerunning() {
            self.run.journal.postpone_edit();
        }
        self.cancel_replay(why);
        let replies = self.run.interrupt(why);
        self.reply_all(replies);
    }

    /// Returns whether the session is stored, and its store works.
    pub fn is_stored(&self) -> bool {
        matches!(self.keeping, Persistence::Store(_))
    }

    /// Goes on after [`Session::leave`]. The UI has shown another run meanwhile, so it is told everything again.
    pub fn resume(&mut self, plays: bool) {
        self.run_mut().forget_what_was_told();
        if plays {
            self.run.play(None);
        }
    }

    // ---- time ----

    /// Runs one turn at real time `real_ns`, until `out_of_time`.
    pub fn turn(&mut self, real_ns: u64, out_of_time: &mut dyn FnMut() -> bool) {
        let is_still = self.real_ns == 0 || self.is_resting && !self.run.has_work();
        let elapsed_ns = if is_still { 0 } else { real_ns.saturating_sub(self.real_ns) };
        self.real_ns = real_ns;
        if !self.is_waiting() {
            self.is_stale |= self.is_moving();
            let was_surveying = self.run.is_surveying();
            let replies = self.run.turn(elapsed_ns, out_of_time);
            // New outcomes are shown as often as new marks, and when the last one is known.
            self.is_stale |= was_surveying && (self.is_timeline_due() || !self.run.is_surveying());
            self.answer(replies);
        }
        self.follow_branch();
        self.execute_deferred();
        self.keep();
        self.show();
        self.tell_status_in_time();
        self.tell_timeline_in_time();
    }

    fn is_timeline_due(&self) -> bool {
        self.real_ns.saturating_sub(self.timeline_at_ns) >= TIMELINE_EVERY_NS
    }

    fn tell_timeline_in_time(&mut self) {
        if !self.is_timeline_due() {
            return;
        }
        self.timeline_at_ns = self.real_ns;
        let news = self.run.timeline_news();
        self.outputs.extend(news.map(Output::Say));
    }

    /// Whether the world waits for the store.
    fn is_waiting(&self) -> bool {
        match &self.keeping {
            Persistence::Memory(_) => false,
            Persistence::Store(keeper) => {
                keeper.is_stalled(self.real_ns) || keeper.is_storing_edit()
            }
            Persistence::Halted(..) => true,
        }
    }

    fn keep(&mut self) {
        if !self.run.is_rerunning() {
            self.run.journal.end_edit();
        }
        let Persistence::Store(keeper) = &mut self.keeping else { return };
        let changes = self.run.journal.changes();
        if std::mem::replace(&mut self.lines_kept, changes) != changes {
            keeper.note(Note::Console, self.run.encode_lines());
        }
        // The first action on the host adds a disk.
        if !keeper.has_disks_of(self.run.world()) {
            keeper.change_run(self.run.world());
            self.attempt += 1;
        }
        keeper.observe(self.run.world_mut());
        let is_idle = !self.is_resting && self.cadence.is_idle(&self.run, self.real_ns);
        if let Some(slice) = keeper.next_slice(&mut self.run, self.real_ns, is_idle) {
            self.outputs.push(Output::Write { slice, attempt: self.attempt });
        }
    }

    fn show(&mut self) {
        let may_show = match &self.keeping {
            Persistence::Memory(_) => true,
            Persistence::Store(keeper) | Persistence::Halted(keeper, _) => {
                keeper.may_show(self.run.shown())
            }
        };
        let is_due = !self.is_moving() || self.cadence.is_frame_due(&self.run, self.real_ns);
        if self.is_stale && may_show && is_due && !self.run.is_entering_step() {
            let frame = self.run.frame(self.is_waiting());
            self.outputs.push(Output::Show(frame));
            self.is_stale = false;
            self.cadence.shown(&self.run, self.real_ns);
        }
    }

    fn tell_status_in_time(&mut self) {
        let StorageStatus::Persistent { stalled, .. } = self.status() else { return };
        let is_time = self.real_ns.saturating_sub(self.said_at_ns) >= STATUS_EVERY_NS;
        if stalled != self.said_stalled || is_time {
            self.tell_status();
        }
    }
}

/// Converts a live cluster's response into a console response.
fn forwarded(answer: Result<String, String>) -> Result<Answer, Refusal> {
    let output = answer.map_err(|why| Refusal::NotPossible { message: why.into() })?.into();
    Ok(Answer::Console(ConsoleAnswer { ok: true, output, ..ConsoleAnswer::default() }))
}

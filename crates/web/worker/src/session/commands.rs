//! Executes the page's commands for the open run.

use phrase::{Phrase, say, text};
use sim::Node;
use sim::view::{Task, TaskOptions};
use sim_tools::timeline::{BranchId, Wanted};
use web_protocol::{
    Answer, BranchAct, Command, ConsoleAnswer, ConsoleLine, Event, MemoryReason, Opening, Refusal,
    Request, RequestId, Speed, StepsAct,
};

use super::{Output, Session};
use crate::console::pasted_lines;
use crate::persistence::file_slice;
use crate::playback::{Goal, Player};
use crate::position::{EventId, Position as _, Time};
use crate::reply::refusal;
use crate::run::{Run, captioned, link_text, story_note};

impl Session {
    /// Handles a command for this session. Returns the command if it concerns another session.
    pub fn command(&mut self, command: Command) -> Option<Command> {
        if self.must_defer(&command) {
            self.defer(command);
            return None;
        }
        self.execute(command)
    }

    pub(super) fn execute(&mut self, command: Command) -> Option<Command> {
        self.is_stale = true;
        self.cadence.commanded(self.real_ns);
        if command.moves_run() {
            self.run.leave_crash_test();
        }
        let run = &mut *self.run;
        match command {
            Command::Ask(id, request) => return Some(Command::Ask(id, self.request(id, request)?)),
            Command::Unfollow => self.unfollow(),
            Command::Forwarded(id, answer) => self.answer(vec![(id, forwarded(answer))]),
            Command::DeclineOffer => run.decline_offer(),
            Command::Undo => run.undo(),
            Command::CrashTest(act) => run.change_crash_test(act),
            Command::Play { speed } => self.play(speed),
            Command::Pause => run.pause_after_action(),
            Command::AutoSpeed => run.choose_auto(),
            Command::FixedSpeed(speed) => run.steer(|player| player.choose_speed(speed)),
            Command::Rest(is_resting) => self.is_resting = is_resting,
            Command::Go(to) => run.go(to),
            Command::GoToNote { number, is_animated } => {
                run.go_to_note(number as usize, is_animated);
            }
            Command::SeekTime { at_ns } => run.steer(|player| player.seek_time(Time(at_ns))),
            Command::NextMark => run.steer(Player::seek_next_mark),
            Command::NextTurn(node) => run.steer(|player| player.seek_next_turn(node)),
            Command::RunToEnd => run.run_to_end(),
            Command::Newest => run.return_to_newest(),
            Command::CancelReplay => self.cancel(),
            Command::Select(selection) => run.select(&selection),
            Command::Beside(is_shown) => run.show_beside(is_shown),
            Command::ListSteps(first) => run.list_steps(first),
            Command::Relink(link) => self.link = Some(link),
            Command::ContinueInMemory => self.go_on_in_memory(MemoryReason::Chosen),
            Command::Tab { .. }
            | Command::Hello
            | Command::Welcome
            | Command::Visit { .. }
            | Command::Enter
            | Command::Leave
            | Command::Reopen(_)
            | Command::Discard(_)
            | Command::TakeOver => return Some(command),
        }
        None
    }

    /// Carries out a request, or returns it if it concerns another session.
    fn request(&mut self, id: RequestId, request: Request) -> Option<Request> {
        let run = &mut *self.run;
        match request {
            Request::Console { at, line, drive } => {
                let interrupts = !drive && run.line_interrupts(&line, at);
                let typed = ConsoleLine { id, at, line, at_ns: 0, answer: None };
                self.console(typed, drive, interrupts);
            }
            Request::Paste { at, text } => self.paste(id, at, &text),
            Request::Perform { line, seen } => self.perform(id, &line, seen),
            Request::Task(task, options) => self.start(id, &task, &options),
            Request::EditSteps(branch, act) => self.edit_steps(id, branch, act),
            Request::Title(heading) => {
                run.set_heading(&heading);
                self.answer(vec![(id, Ok(Answer::Done))]);
            }
            Request::Branch(branch, act) => self.branch(id, branch, act),
            Request::Moves { lines, is_fixed, is_animated } => {
                self.attempt(id, &|run| run.play_moves(&lines, is_fixed, is_animated));
            }
            Request::Exercise(act) => self.attempt(id, &|run| run.practice(&act)),
            Request::Follow { piece, begins } => self.follow(id, &piece, begins),
            Request::RunEvents(count) => run.steer(|player| player.run_events(id, count)),
            Request::Seek(event) => _ = run.steer(|it| it.look_for(Some(id), EventId(event))),
            Request::Find(text) => self.find(id, &text),
            Request::Steps => run.ask_for_steps(id),
            Request::Flushed => self.flush(id),
            Request::Save => self.save(id),
            // These can show a write, so they wait for the store.
            Request::Disk(node) => self.answer(vec![(id, self.run.disk(node))]),
            Request::Archive(node, time) => self.answer(vec![(id, self.run.archive(node, time))]),
            Request::Trail => self.answer(vec![(id, Ok(Answer::Trail(self.run.trail())))]),
            Request::Marks => self.tell(id, Ok(Answer::Marks(self.marks()))),
            Request::Requests { text, only_hit } => {
                self.tell(id, Ok(self.requests(&text, only_hit)));
            }
            Request::Text => self.tell(id, Ok(Answer::Text(self.run.text()))),
            Request::Metrics => self.tell(id, Ok(Answer::Text(self.run.metrics()))),
            Request::State => self.tell(id, Ok(Answer::State(self.run.state().into()))),
            Request::Fingerprint => self.tell(id, Ok(Answer::Fingerprint(self.run.fingerprint()))),
            Request::NoteAtLine(line) => self.tell(id, Ok(self.run.find_note(line))),
            Request::StoryNote(text, number) => self.tell(id, story_note(&text, number)),
            Request::Link => self.tell(id, self.run.link().map(Answer::Link)),
            Request::Share(screen) => self.tell(id, self.run.share(&screen)),
            Request::Recovery(at) => self.tell(id, self.run.link_to_recovery(at)),
            Request::Caption(link, caption) => self.tell(id, captioned(&link, caption)),
            Request::LinkText(link) => self.tell(id, link_text(&link)),
            Request::Keep if self.memory_reason().is_none() => self.tell(id, Ok(Answer::Done)),
            Request::Open(_)
            | Request::Return
            | Request::Begin(_)
            | Request::Reset
            | Request::Keep
            | Request::Sessions
            | Request::Stored(..) => return Some(request),
        }
        None
    }

    fn tell(&mut self, id: RequestId, result: Result<Answer, Refusal>) {
        self.reply(Some((id, result)));
    }

    // ---- actions ----

    /// Executes an action, and returns its time. Unless it `interrupts` a playing action, that one ends first.
    fn act<T>(&mut self, interrupts: bool, act: impl FnOnce(&mut Run) -> T) -> (T, Time) {
        if !interrupts {
            let finished = self.run.finish_action();
            self.answer(finished);
        }
        let recorded = self.run.shown().recorded_count();
        let (done, has_new_branch) = self.run.carry_out(act);
        if !self.follow_branch() && has_new_branch {
            self.keep_branches();
        }
        // During playback, an action takes effect one nanosecond later.
        let waits = self.run.player().is_playing() && self.run.shown().recorded_count() == recorded;
        (done, self.run.shown().time().plus(waits.into()))
    }

    fn start(&mut self, id: RequestId, task: &Task, options: &TaskOptions) {
        let interrupts = self.run.task_interrupts(task, options.server);
        let (result, _) = self.act(interrupts, |run| run.start(task, options));
        self.tell(id, result);
    }

    fn perform(&mut self, id: RequestId, line: &str, seen: Option<(u32, usize)>) {
        if !self.run.forwards(id, line) {
            let interrupts = self.run.line_interrupts(line, None);
            if let Some(seen) = seen {
                self.run.return_to_stage(line, seen);
            }
            let (result, _) = self.act(interrupts, |run| run.perform(line));
            self.answer(vec![(id, result)]);
        }
    }

    /// Returns whether a script may go on after the line.
    fn console(&mut self, typed: ConsoleLine, drive: bool, interrupts: bool) -> bool {
        let earlier = self.run.await_shell_before(&typed.line);
        self.answer(earlier);
        let (reply, Time(at_ns)) =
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
        let mut lines = match pasted_lines(self.run.world().spec(), text) {
            Ok(lines) => lines,
            Err(why) => return self.reply(Some(refusal(id, why))),
        };
        let mut count = 0;
        for line in &lines {
            let id = self.run.next_own_id();
            let typed = ConsoleLine { id, at, line: line.clone(), at_ns: 0, answer: None };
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

    /// Changes an attempt, which replaces its run.
    fn attempt(&mut self, id: RequestId, change: &dyn Fn(&mut Run) -> Result<Answer, Refusal>) {
        let result = change(&mut self.run);
        self.sent.timeline = None;
        self.tell(id, result);
    }

    fn edit_steps(&mut self, id: RequestId, branch: BranchId, act: StepsAct) {
        let reply = self.run.edit_steps(id, branch, act);
        self.follow_branch();
        if self.run.is_rerunning() {
            self.persistence.store_edit();
        }
        self.answer(Vec::from_iter(reply));
    }

    fn branch(&mut self, id: RequestId, branch: BranchId, act: BranchAct) {
        let result = self.run.branch_out(branch, act);
        if !self.follow_branch() {
            self.keep_branches();
        }
        self.tell(id, result);
    }

    fn follow(&mut self, id: RequestId, piece: &str, begins: bool) {
        if begins {
            self.run.begin_to_follow();
            self.say(Event::Opened(Opening::New));
        }
        let followed = self.run.follow(piece);
        self.tell(id, followed);
    }

    pub(super) fn unfollow(&mut self) {
        let refused = self.run.unfollow();
        self.answer(refused);
    }

    // ---- playback ----

    /// Playing also makes a store that has failed try again.
    fn play(&mut self, speed: Option<Speed>) {
        self.run.decline_offer();
        self.run.play(speed);
        self.persistence.try_again();
        self.send_status();
    }

    fn find(&mut self, id: RequestId, text: &str) {
        if !self.run.steer(|player| player.look_for(Some(id), Wanted::read(text))) {
            let why = match self.run.world().last_external_ns() {
                Some(_) => say!(
                    "this run has no moment like `{}` so far. To search all requests, open Requests and run them",
                    text.trim()
                ),
                None => say!("this run has no moment like `{}`", text.trim()),
            };
            self.reply(Some(refusal(id, why)));
        }
    }

    fn cancel(&mut self) {
        let stops_load = matches!(self.run.player().goal(), Some(Goal::SteadyLoad));
        self.cancel_seek(text!("the replay was cancelled"));
        if stops_load {
            let id = self.run.next_own_id();
            self.perform(id, "load stop", None);
        }
    }

    // ---- storage ----

    fn flush(&mut self, id: RequestId) {
        let refused = self.persistence.flush(id);
        self.reply(refused);
    }

    fn save(&mut self, id: RequestId) {
        match file_slice(&mut self.run) {
            Ok(slice) => self.outputs.push(Output::File { id, slice }),
            Err(why) => self.reply(Some(refusal(id, why))),
        }
    }
}

/// Converts a live cluster's response into a console response.
fn forwarded(answer: Result<String, String>) -> Result<Answer, Refusal> {
    let output = answer.map_err(Phrase::from)?.into();
    Ok(Answer::Console(ConsoleAnswer { ok: true, output, ..ConsoleAnswer::default() }))
}

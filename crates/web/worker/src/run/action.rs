//! Carries out the user's actions at the displayed time: console lines, buttons and tasks. In the past, an action
//! starts a branch.
//!
//! An action only adds lines, and a [`Group`] that keeps them together. If another action is still playing, a fault
//! happens at the moment on screen, because the user wants to see what it does there. So does a request for a chosen
//! server after a fault, because that server may be a leader that is about to step down. Anything else builds on the
//! playing action, which is finished first.

use std::ops::Range;

use phrase::{Phrase, say};
use sim::console::{self, Entered};
use sim::scenario::{Action, Node, SECOND_NS, read_command};
use sim::view::{Offer, Task, TaskOptions};
use sim::world::{GivenAction, Performed, World};
use sim_tools::steps::{Group, is_fault};
use sim_tools::tasks;
use web_protocol::{Answer, Refusal, RequestId};

use super::Run;
use crate::console::{Ask, Line, printed};
use crate::position::{Position as _, Time};
use crate::reply::{Reply, syntax};
use crate::steps::PlannedLine;

/// The longest that a pasted line waits for its response. A client gives up earlier.
const WAIT_NS_MAX: u64 = 60 * SECOND_NS;

/// What the page says about the last action, beside its stages. [`ActionView`](sim::view::ActionView) explains each.
#[derive(Default)]
pub(super) struct Remarks {
    pub(super) refusal: Option<Phrase>,
    pub(super) offer: Option<Offer>,
    pub(super) dropped: Vec<String>,
    pub(super) undone: Option<(String, Option<Node>)>,
    pub(super) past_read: Option<(Range<u64>, Phrase)>,
}

impl Remarks {
    /// Forgets what is about the displayed time.
    pub(super) fn forget_time(&mut self) {
        self.undone = None;
        self.past_read = None;
    }

    /// Forgets a task that has not started.
    pub(super) fn forget_task(&mut self) {
        self.refusal = None;
        self.offer = None;
    }
}

impl Run {
    // ---- around an action ----

    /// Whether a line happens at the moment on screen. `server` is the server that the prompt talks to.
    pub(crate) fn line_interrupts(&self, line: &str, server: Option<Node>) -> bool {
        match read_command(line, self.world().spec().context()) {
            Ok(Action::Client(request)) => {
                (server.is_some() || request.on.is_some()) && self.plays_fault()
            }
            Ok(action) => is_fault(&action),
            Err(_) => false,
        }
    }

    /// Whether a task happens at the moment on screen.
    pub(crate) fn task_interrupts(&self, task: &Task, server: Option<Node>) -> bool {
        matches!(task, Task::FlipBit(_))
            || task.is_request() && server.is_some() && self.plays_fault()
    }

    fn plays_fault(&self) -> bool {
        let lines = self.list.preview(&self.player).map(|preview| &preview.steps[..]);
        matches!(lines, Some([only]) if is_fault(&only.action))
    }

    /// Runs the rest of a playing action at once, because the user has begun another. A paused action stays where the
    /// user has stopped it.
    pub(crate) fn finish_action(&mut self) -> Vec<Reply> {
        let mut replies = Vec::new();
        if self.player.is_playing()
            && let Some(end) = self.list.end_of_action(&self.player, self.is_auto())
        {
            self.run_to(end);
            self.skip_to_shown();
            self.collect(&mut replies);
        }
        replies
    }

    /// Makes playback go on from the events that have run outside a turn.
    fn skip_to_shown(&mut self) {
        self.player.catch_up_clock();
        self.list.skip_passed_stages(&self.player);
    }

    /// Runs `act`, and notes what it has displaced: an attempt, the lines of a task that will not run, or the original
    /// of a scenario. Also returns whether that original has become a branch.
    pub(crate) fn carry_out<T>(&mut self, act: impl FnOnce(&mut Run) -> T) -> (T, bool) {
        let original = self.unfinished_original();
        let ahead = self.list.lines_ahead(&self.player);
        let opened = self.list.opened();
        let stage = self.moment_in_progress();
        let actions = self.world().action_count();
        let result = act(self);
        if self.world().action_count() != actions || !self.list.planned().is_empty() {
            self.renew_kind();
        }
        if self.list.opened() == opened {
            return (result, false);
        }
        if let Some(stage) = stage {
            let step = self.list.current(&self.player);
            self.journal.commentary_mut(self.branch()).note_stage(self.list.steps(), step, stage);
        }
        // The lines of a link or an edit stay scheduled.
        let is_dropped = |line: &PlannedLine| {
            self.world().scheduled_actions().all(|it| it != (line.at_ns, &line.action))
        };
        self.remarks.dropped = ahead.into_iter().filter(is_dropped).map(|it| it.line).collect();
        // An action in the past has started a branch, which leaves the original as it is.
        match original {
            Some(original) if !self.commentary().is_edit() => {
                self.keep_original(original);
                (result, true)
            }
            Some(_) | None => (result, false),
        }
    }

    /// Runs `act` on the world at the displayed time.
    pub(super) fn act<T>(&mut self, act: impl FnOnce(&mut World) -> T) -> T {
        let now = self.player.clock();
        let kept = self.commentary().placed_times();
        self.branch_off(|timeline| {
            timeline.act_keeping(&kept, |world| {
                // In a new world, power on the servers before any client request.
                if world.event() == 0 {
                    world.settle();
                }
                world.wait_until(now.0);
                act(world)
            })
        })
    }

    pub(super) fn add_group(&mut self, group: Group) {
        self.journal.groups_mut(self.branch()).insert(group);
    }

    /// Drops the lines that a task has yet to enter, and what was said about the last action.
    pub(super) fn end_task(&mut self) {
        self.list.end_task(&self.player, &mut self.journal);
        self.remarks = Remarks::default();
    }

    // ---- tasks ----

    /// Starts a task and plays it, or notes why it is not possible or needs consent.
    pub(crate) fn start(&mut self, task: &Task, options: &TaskOptions) -> Result<Answer, Refusal> {
        if self.read_key_in_past(task, options.server).is_none() {
            self.remarks.refusal = self.plan(task, options).err();
        }
        self.remarks.refusal.clone().map_or(Ok(Answer::Done), |why| Err(why.into()))
    }

    fn plan(&mut self, task: &Task, options: &TaskOptions) -> Result<(), Phrase> {
        self.remarks.offer = None;
        if let Task::SteadyLoad(load) = task {
            tasks::check_room(self.shown(), *load, self.growth.file_bytes())?;
        }
        let lines = self.act(|world| tasks::plan_at(world, task, options.server))?;
        if self.is_live() {
            return self.forward_plan(&lines);
        }
        // The cluster may have changed since the user agreed.
        let needs_consent = |offer: &Offer| options.consent.as_ref() != Some(&offer.sentence);
        self.remarks.offer = tasks::offer(task, &lines).filter(needs_consent);
        if self.remarks.offer.is_none() {
            self.is_edited |= !matches!(task, Task::Read(_) | Task::ReadRevision(..));
            self.play_plan(lines, (task.clone(), options.server));
            if let Task::SteadyLoad(load) = task {
                self.run_steady_load(*load);
            }
        }
        Ok(())
    }

    /// Drops the task that waits for consent.
    pub(crate) fn decline_offer(&mut self) {
        self.remarks.offer = None;
    }

    /// A followed cluster is ahead of this run, so the events of a plan mean nothing there.
    fn forward_plan(&mut self, lines: &[PlannedLine]) -> Result<(), Phrase> {
        let [PlannedLine { line, .. }] = lines else {
            let lines = Phrase::list(lines.iter().map(|it| it.line.clone()));
            return Err(say!(
                "A live cluster needs these commands at the prompt, one at a time: {lines}"
            ));
        };
        let id = self.console.write_own(self.player.timeline(), &mut self.journal, line, None);
        self.forwards(id, line);
        Ok(())
    }

    fn play_plan(&mut self, lines: Vec<PlannedLine>, task: (Task, Option<Node>)) {
        self.player.give_up_seek();
        if self.player.is_earlier() {
            let kept = self.commentary().placed_times();
            self.branch_off(|timeline| timeline.branch_here(&kept));
            self.act(|_| {});
        }
        self.play(None);
        self.end_task();
        let has_reason = lines.iter().any(|line| line.reason.is_some());
        if has_reason || lines.len() > 1 || !is_request(&lines[0].action) {
            self.add_group(Group {
                begins_ns: self.world().now_ns() + 1,
                times: lines.iter().map(|line| line.at_ns).collect(),
                watched: self.query().node,
                task: has_reason.then_some(task),
            });
        }
        self.list.begin_task(&self.player, &self.journal, lines);
        self.enter_due_lines();
    }

    // ---- lines ----

    /// Executes a console line, optionally directed at a server. Returns the response if it is available immediately.
    pub(crate) fn console(
        &mut self,
        id: RequestId,
        at: Option<Node>,
        line: &str,
        drive: bool,
    ) -> Option<Reply> {
        if let Some(reply) = self.read_line_in_past(id, at, line, drive) {
            return Some(reply);
        }
        self.console.set_exited(false);
        let line = match Line::read(self.world().spec(), at, line, drive, !self.is_live()) {
            Line::Shell(line) => return self.shell(id, at, line, drive),
            Line::Command(line) if self.forwards(id, &line) => return None,
            Line::Command(line) => line,
        };
        let (performed, answer) = match self.act(|world| console::enter(world, &line)) {
            Err(error) => return Some((id, Err(syntax(&error)))),
            Ok(Entered::Answered(answer)) => {
                return Some((id, Ok(Answer::Console(printed(answer)))));
            }
            Ok(Entered::Acted(performed, answer)) => (performed, Some(printed(answer))),
            Ok(Entered::Asked(performed)) => (performed, None),
        };
        self.begin_line(&line, performed, drive);
        if answer.is_none() {
            self.console.expect(Ask { id, performed, drive, shell: None });
        }
        answer.map(|answer| (id, Ok(Answer::Console(answer))))
    }

    /// Executes a button's line.
    pub(crate) fn perform(&mut self, line: &str) -> Result<Answer, Refusal> {
        let action = read_command(line, self.world().spec().context()).map_err(|it| syntax(&it))?;
        let performed = self.act(|world| world.perform(action));
        self.begin_line(line, performed, false);
        Ok(Answer::Done)
    }

    /// Makes a step of a line that the user has just entered, and runs its action even while paused, one nanosecond
    /// later. The line of a script (`drive`) gets no stages.
    pub(super) fn begin_line(&mut self, line: &str, performed: Performed, drive: bool) {
        self.end_task();
        let Performed { at_ns, .. } = performed;
        let action = self.world().given().last().and_then(GivenAction::action);
        if !drive && !action.is_some_and(is_request) {
            let watched = self.query().node;
            self.add_group(Group { begins_ns: at_ns, times: vec![at_ns], watched, task: None });
        }
        if !drive && self.has_stages() {
            self.list.open_own(&self.player, &self.journal, Time(at_ns), line);
        }
        self.console.note_own(performed);
        if !self.player.is_playing() {
            self.run_next_action(Time(at_ns));
        }
    }

    fn run_next_action(&mut self, due: Time) {
        let recorded = self.world().recorded_count();
        while self.world().recorded_count() == recorded
            && self.world().next_event_ns().is_some_and(|next_ns| Time(next_ns) <= due)
        {
            self.timeline_mut().step();
        }
        self.player.set_clock(self.world().time());
    }

    /// Pauses, and runs an action that has its reply but still waits for the next turn.
    pub(crate) fn pause_after_action(&mut self) {
        self.player.pause();
        let due = self.world().time().plus(1);
        let is_due = self.world().given().last().is_some_and(|given| Time(given.at_ns()) == due);
        if is_due && !self.is_live() && !self.player.is_earlier() && !self.player.is_seeking() {
            while self.world().has_action_due(due.0) {
                self.run_next_action(due);
            }
        }
    }

    /// Returns the ID for a console line that has no request of its own.
    pub(crate) fn next_own_id(&mut self) -> RequestId {
        self.console.next_own_id()
    }

    /// Runs the world until every console line has its response. A live cluster keeps its own time.
    pub(crate) fn await_answers(&mut self) -> Vec<Reply> {
        let mut replies = Vec::new();
        let until = self.player.clock().plus(WAIT_NS_MAX);
        while !self.is_live()
            && self.console.is_waiting()
            && self.shown().next_event_ns().is_some_and(|next_ns| Time(next_ns) <= until)
            && self.exceeded_limit().is_none()
            && self.run_event()
        {
            self.collect(&mut replies);
        }
        self.skip_to_shown();
        replies
    }

    /// Answers the console lines whose responses have arrived.
    pub(super) fn collect(&mut self, replies: &mut Vec<Reply>) {
        while let Some((ask, answer)) = self.console.take_answered(self.player.timeline().newest())
        {
            replies.push((ask.id, Ok(Answer::Console(self.with_shell_output(ask, answer)))));
        }
    }
}

/// The stages of a request are about its own servers, whichever the user has selected.
fn is_request(action: &Action) -> bool {
    matches!(action, Action::Client(_))
}

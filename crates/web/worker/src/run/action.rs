//! Starts the user's actions with their [stages](sim_tools::stages), and enters the lines of a task as the run reaches them.

use phrase::{Phrase, say};
use sim::console::{self, Entered};
use sim::scenario::{Node, Statement};
use sim::view::{ActionView, Offer, Scope, Task, TaskOptions};
use sim::world::World;
use sim_tools::crash_test::{is_offered, purpose_of};
use sim_tools::stages::{Preview, remedies};
use sim_tools::tasks;
use sim_tools::tasks::Step;
use sim_tools::timeline::Timeline;
use web_protocol::{Answer, ConsoleLine, Refusal, RequestId};

use super::Run;
use super::console::{Ask, printed};
use super::stages::Progress;
use super::undo::pictured;
use crate::journal::{CONTINUED_LINES, OWN_LINES};

/// The user's last action.
pub(super) struct Action {
    pub(super) preview: Preview,
    pub(super) progress: Progress,
    /// The number of the preview's steps that have been entered.
    pub(super) entered: usize,
    /// The line that ran last.
    pub(super) line: String,
    /// The leader and the number of recorded actions at the end. Once they change, the last sentence is outdated.
    outcome: Option<(Option<Node>, u64)>,
}

impl Action {
    /// Returns the main line of a task, or the line that the user has typed.
    fn purpose(&self) -> &str {
        let steps = &self.preview.steps;
        purpose_of(steps).map_or(&self.line, |at| &steps[at].line)
    }
}

/// What the run remembers of the user's actions.
#[derive(Default)]
pub(super) struct Actions {
    pub(super) last: Option<Box<Action>>,
    pub(super) count: u32,
    own_lines: u32,
    /// The picture that the stages are for.
    pub(super) scope: Scope,
    /// Why the last task was not possible.
    pub(super) refusal: Option<Phrase>,
    /// The last task, if it waits for the user's consent.
    pub(super) offer: Option<Offer>,
    /// See [`ActionView::dropped`].
    pub(super) dropped: Vec<String>,
    /// The line that *Undo* has just taken back, and the server that it names.
    pub(super) undone: Option<(String, Option<Node>)>,
    /// See [`ActionView::past_read`].
    pub(super) past_read: Option<(std::ops::Range<u64>, Phrase)>,
}

impl Actions {
    pub(super) fn forget_last(&mut self) {
        (self.last, self.refusal, self.undone) = (None, None, None);
        (self.past_read, self.offer) = (None, None);
        self.dropped.clear();
    }

    pub(super) fn begin(&mut self, mut preview: Preview, line: String) {
        preview.set_scope(self.scope);
        let action =
            Action { preview, progress: Progress::default(), entered: 0, line, outcome: None };
        self.forget_last();
        (self.last, self.count) = (Some(Box::new(action)), self.count + 1);
    }
}

impl Run {
    /// Starts a task at the displayed time and plays it, or notes why it is not possible or needs consent.
    pub fn start(&mut self, task: &Task, options: &TaskOptions) -> Result<Answer, Refusal> {
        if self.read_key_in_past(task, options.server).is_some() {
            return Ok(Answer::Done);
        }
        let planned = self.act(|world| tasks::plan_at(world, task, options.server));
        let offer = planned
            .as_ref()
            .ok()
            .filter(|_| self.live.is_none())
            .and_then(|steps| tasks::offer(task, steps));
        // The cluster may have changed since the user agreed.
        self.actions.offer =
            offer.filter(|offer| options.consent.as_ref() != Some(&offer.sentence));
        match planned {
            Err(why) => self.actions.refusal = Some(why),
            Ok(_) if self.actions.offer.is_some() => self.actions.refusal = None,
            Ok(steps) if self.live.is_some() => self.forward_steps(&steps),
            Ok(steps) => {
                self.is_edited |= !matches!(task, Task::Read(_) | Task::ReadRevision(..));
                self.play_steps(steps);
            }
        }
        let refusal = self.actions.refusal.clone();
        refusal.map_or(Ok(Answer::Done), |message| Err(Refusal::NotPossible { message }))
    }

    /// Drops the task that waits for consent.
    pub fn decline_offer(&mut self) {
        self.actions.offer = None;
    }

    /// A followed cluster is ahead of this run, so the events of a plan mean nothing there.
    fn forward_steps(&mut self, steps: &[Step]) {
        self.actions.refusal = if let [Step { line, .. }] = steps {
            let id = self.note_own_line(line, false, None);
            self.forwards(id, line);
            None
        } else {
            let lines = Phrase::list(steps.iter().map(|step| step.line.clone()));
            Some(say!("A live cluster needs these commands at the prompt, one at a time: {lines}"))
        };
    }

    /// Plays lines from the displayed time on. In the past, that starts a branch.
    fn play_steps(&mut self, steps: Vec<Step>) {
        self.give_up_goal();
        if self.timeline.is_earlier() {
            self.branch_off(Timeline::branch_here);
            self.act(|_| {});
        }
        self.play(None);
        self.actions.begin(Preview::of(self.world(), steps, self.query.node), String::new());
        self.enter_due_steps();
    }

    /// Finds the stages of the line that the user has just entered.
    pub(super) fn preview(&mut self, line: &str) {
        self.actions.forget_last();
        if self.has_stages {
            self.actions
                .begin(Preview::of(self.world(), Vec::new(), self.query.node), line.to_owned());
        }
    }

    /// Finds the stages of the last action before the displayed time, so that a link opens with its sender's sentence.
    pub fn recall_action(&mut self) {
        let Some(Statement::At(at_ns @ 1.., action)) =
            self.shown().recorded_lines().last().map(|line| &line.statement)
        else {
            return;
        };
        let preview = Preview::of(&self.timeline.world_at(at_ns - 1), Vec::new(), None);
        self.actions.begin(preview, action.to_string());
    }

    /// Runs the rest of a playing action at once, because the user has begun another. A paused action stays where the
    /// user has stopped it.
    pub fn finish_action(&mut self) -> Vec<super::Reply> {
        let mut replies = Vec::new();
        let is_due =
            |action: &&Action| self.is_auto() || action.entered < action.preview.steps.len();
        let action = self.current_action().filter(is_due).filter(|_| self.mode.is_playing());
        let Some((event, _)) = action.map(|action| action.preview.end) else { return replies };
        while self.shown().event() < event && self.step_world().is_some() {}
        self.playhead.move_to(self.clock_ns());
        self.skip_passed_stages();
        self.collect(&mut replies);
        replies
    }

    /// Returns the last action, unless the displayed time is before it.
    pub(super) fn current_action(&self) -> Option<&Action> {
        self.actions
            .last
            .as_deref()
            .filter(|action| self.shown().event() >= action.preview.first_event())
    }

    /// Runs or replays the next event.
    pub(super) fn step_world(&mut self) -> Option<u64> {
        self.enter_due_steps();
        let event = self.timeline.step();
        self.enter_due_steps();
        let world = self.timeline.newest();
        if let Some(action) =
            self.actions.last.as_mut().filter(|action| world.event() >= action.preview.end.0)
        {
            action.outcome.get_or_insert_with(|| outcome(world));
        }
        event
    }

    pub(super) fn enter_due_steps(&mut self) {
        while let Some(action) = self.actions.last.as_mut().filter(|_| !self.timeline.is_earlier())
            && let Some(step) = action.preview.steps.get(action.entered)
            && step.event <= self.timeline.newest().event()
        {
            let (line, is_continued) = (step.line.clone(), action.entered > 0);
            (action.entered, action.line) = (action.entered + 1, line.clone());
            let performed = match console::enter(self.timeline.newest_mut(), &line) {
                Ok(Entered::Asked(performed)) => {
                    let id = self.note_own_line(&line, is_continued, None);
                    self.asks.push(Ask { id, performed, drive: false });
                    performed
                }
                Ok(Entered::Acted(performed, answer)) => {
                    self.note_own_line(&line, is_continued, Some(answer));
                    performed
                }
                Ok(Entered::Answered(_)) | Err(_) => {
                    unreachable!("the preview has run `{line}` as an action")
                }
            };
            self.script.iter_mut().for_each(|script| script.leave_out(performed));
        }
    }

    /// Returns the ID for a console line that has no request of its own.
    pub fn next_own_id(&mut self, is_continued: bool) -> RequestId {
        self.actions.own_lines += 1;
        (if is_continued { CONTINUED_LINES } else { OWN_LINES }).start + self.actions.own_lines
    }

    /// Adds a line to the console, and returns its ID.
    fn note_own_line(
        &mut self,
        line: &str,
        is_continued: bool,
        answer: Option<console::Answer>,
    ) -> RequestId {
        let (id, at_ns) = (self.next_own_id(is_continued), self.world().now_ns() + 1);
        let line =
            ConsoleLine { id, at: None, line: line.to_owned(), at_ns, answer: answer.map(printed) };
        self.journal.typed(self.branch(), line);
        id
    }

    pub(super) fn action_view(&self) -> ActionView {
        let (refusal, world) = (self.actions.refusal.clone(), pictured(&self.timeline, &self.mode));
        let idle = ActionView {
            number: self.actions.count,
            refusal,
            offer: self.actions.offer.clone(),
            dropped: self.actions.dropped.clone(),
            undone: self.actions.undone.clone().filter(|_| !self.timeline.is_earlier()),
            past_read: self.actions.past_read.clone().filter(|_| self.timeline.is_earlier()),
            remedies: remedies(world),
            is_over: true,
            ..ActionView::default()
        };
        let Some(action) = self.current_action() else { return idle };
        let (stages, is_over) = (&action.preview.stages, self.clock_ns() > action.preview.end.1);
        if is_over && action.outcome.is_some_and(|then| then != outcome(world)) {
            return idle;
        }
        ActionView {
            line: action.line.clone(),
            names: stages.iter().map(|stage| stage.view.name.clone()).collect(),
            stage: self.shown_stage().map(|at| (at, stages[at].view.clone())),
            is_over,
            can_test: self.live.is_none() && is_offered(action.purpose(), world),
            remedies: idle
                .remedies
                .iter()
                .copied()
                .filter(|(node, _)| !will_restart(action, world, *node))
                .collect(),
            ..idle
        }
    }
}

/// Whether a later line of the action brings back the server anyway.
fn will_restart(action: &Action, world: &World, node: Node) -> bool {
    let line = format!("restart {node}");
    action.preview.steps.iter().any(|step| step.event >= world.event() && step.line == line)
}

fn outcome(world: &World) -> (Option<Node>, u64) {
    (world.leader(), world.recorded_count())
}

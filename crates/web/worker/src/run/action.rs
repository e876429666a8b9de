//! Adds the lines of the user's actions. A task's lines are entered as the run reaches them.
//!
//! An action only adds lines, and a [`Group`] that keeps them together. Its stages come from [`steps`](super::steps).

use phrase::{Phrase, say};
use sim::console::{self, Entered};
use sim::scenario::{Action, Node};
use sim::view::{ActionView, Offer, Scope, Task, TaskOptions};
use sim::world::{GivenAction, Performed, World};
use sim_tools::crash_test::{is_offered, purpose_of};
use sim_tools::stages::remedies;
use sim_tools::steps::{Group, Steps};
use sim_tools::tasks;
use sim_tools::tasks::Step;
use web_protocol::{Answer, ConsoleLine, Refusal, RequestId};

use super::Run;
use super::console::{Ask, printed};
use super::steps::OpenStep;
use super::undo::pictured;
use crate::journal::OWN_LINES;

/// What the run remembers of the user's actions.
#[derive(Default)]
pub(super) struct Actions {
    pub(super) open: Option<Box<OpenStep>>,
    /// The number of steps that have been opened.
    pub(super) count: u32,
    /// See [`ActionView::visits`].
    pub(super) visits: u32,
    /// The plan of the user's last task.
    plan: Vec<Step>,
    /// The number of its lines that have been entered.
    entered: usize,
    /// The user's last line, as it was entered.
    line: String,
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
    /// Returns the lines that a task has yet to enter.
    pub(super) fn planned(&self) -> &[Step] {
        &self.plan[self.entered..]
    }

    /// Whether a task still waits for its first line.
    pub(super) fn is_waiting(&self) -> bool {
        self.entered == 0 && !self.plan.is_empty()
    }

    /// Returns the last task's plan, if it has made this step.
    pub(super) fn plan_of(&self, index: usize, steps: &Steps) -> Option<&[Step]> {
        (steps.with_line_at(self.plan.first()?.at_ns) == Some(index)).then_some(&self.plan)
    }

    /// Forgets the open step and the messages about it. A task's remaining lines will not run.
    pub(super) fn forget_last(&mut self) {
        (self.open, self.refusal, self.undone) = (None, None, None);
        (self.past_read, self.offer) = (None, None);
        (self.plan, self.entered) = (Vec::new(), 0);
        self.dropped.clear();
    }
}

impl Run {
    /// Starts a task at the displayed time and plays it, or notes why it is not possible or needs consent.
    pub fn start(&mut self, task: &Task, options: &TaskOptions) -> Result<Answer, Refusal> {
        if self.read_key_in_past(task, options.server).is_some() {
            return Ok(Answer::Done);
        }
        let steady = if let Task::SteadyLoad(load) = task { Some(*load) } else { None };
        let planned = steady
            .map_or(Ok(()), |load| self.check_room(load))
            .and_then(|()| self.act(|world| tasks::plan_at(world, task, options.server)));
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
                self.play_plan(steps, (task.clone(), options.server));
                if let Some(load) = steady {
                    self.run_steady_load(load);
                }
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
            let id = self.note_own_line(line, None);
            self.forwards(id, line);
            None
        } else {
            let lines = Phrase::list(steps.iter().map(|step| step.line.clone()));
            Some(say!("A live cluster needs these commands at the prompt, one at a time: {lines}"))
        };
    }

    /// Plays a task's lines from the displayed time on. In the past, that starts a branch.
    fn play_plan(&mut self, plan: Vec<Step>, task: (Task, Option<Node>)) {
        self.give_up_goal();
        if self.timeline.is_earlier() {
            let kept = self.commentary().placed_times();
            self.branch_off(|timeline| timeline.branch_here(&kept));
            self.act(|_| {});
        }
        self.play(None);
        self.end_task();
        let (first_ns, has_reason) = (plan[0].at_ns, plan.iter().any(|line| line.reason.is_some()));
        if has_reason || plan.len() > 1 || !is_request(&plan[0].action) {
            self.add_group(Group {
                begins_ns: self.world().now_ns() + 1,
                times: plan.iter().map(|line| line.at_ns).collect(),
                watched: self.query.node,
                task: has_reason.then_some(task),
            });
        }
        (self.actions.plan, self.actions.line) = (plan, String::new());
        self.open_own_step(first_ns);
        self.enter_due_steps();
    }

    /// Makes a step of the line that the user has just entered.
    pub(super) fn begin_step(&mut self, line: &str, Performed { at_ns, .. }: Performed) {
        self.end_task();
        line.clone_into(&mut self.actions.line);
        if !self.world().given().last().and_then(GivenAction::action).is_some_and(is_request) {
            let watched = self.query.node;
            self.add_group(Group { begins_ns: at_ns, times: vec![at_ns], watched, task: None });
        }
        if self.has_stages {
            self.open_own_step(at_ns);
        }
    }

    pub(super) fn add_group(&mut self, group: Group) {
        self.journal.groups_mut(self.timeline.branch().id).insert(group);
    }

    fn open_own_step(&mut self, at_ns: u64) {
        self.update_steps();
        if let Some(index) = self.steps.with_line_at(at_ns) {
            self.narrate(index, false);
        }
    }

    /// Drops the lines that a task has yet to enter, and what was said about the last action.
    pub(super) fn end_task(&mut self) {
        if let Some(first) = self.actions.planned().first() {
            let (branch, at_ns) = (self.timeline.branch().id, self.actions.plan[0].at_ns);
            self.journal.groups_mut(branch).end_before(at_ns, first.at_ns);
        }
        // A new action can renumber the steps.
        self.form = None;
        self.actions.forget_last();
    }

    /// Runs the rest of a playing action at once, because the user has begun another. A paused action stays where the
    /// user has stopped it.
    pub fn finish_action(&mut self) -> Vec<super::Reply> {
        let mut replies = Vec::new();
        let has_begun = !self.timeline.is_earlier()
            || self.actions.plan.first().is_some_and(|first| first.event <= self.shown().event());
        let planned = if has_begun { self.actions.planned() } else { &[] };
        let open = self.open_step().filter(|_| self.is_auto() || !planned.is_empty());
        // Another step may begin before a task's last line.
        let last_line = planned.last().map(|line| line.event + 1);
        let event = open.map(|open| open.preview.end.0).max(last_line);
        let Some(event) = event.filter(|_| self.mode.is_playing()) else { return replies };
        while self.shown().event() < event && self.step_world().is_some() {}
        self.playhead.move_to(self.clock_ns());
        self.skip_passed_stages();
        self.collect(&mut replies);
        replies
    }

    /// Runs or replays the next event.
    pub(super) fn step_world(&mut self) -> Option<u64> {
        self.enter_due_steps();
        let event = self.timeline.step();
        self.enter_due_steps();
        event
    }

    pub(super) fn enter_due_steps(&mut self) {
        while let Some(step) = self.actions.planned().first()
            && !self.timeline.is_earlier()
            && step.event <= self.timeline.newest().event()
        {
            let line = step.line.clone();
            (self.actions.entered, self.actions.line) = (self.actions.entered + 1, line.clone());
            let performed = match console::enter(self.timeline.newest_mut(), &line) {
                Ok(Entered::Asked(performed)) => {
                    let id = self.note_own_line(&line, None);
                    self.asks.push(Ask { id, performed, drive: false });
                    performed
                }
                Ok(Entered::Acted(performed, answer)) => {
                    self.note_own_line(&line, Some(answer));
                    performed
                }
                Ok(Entered::Answered(_)) | Err(_) => {
                    unreachable!("the plan has run `{line}` as an action")
                }
            };
            self.script.iter_mut().for_each(|script| script.leave_out(performed));
        }
    }

    /// Returns the ID for a console line that has no request of its own.
    pub fn next_own_id(&mut self) -> RequestId {
        self.actions.own_lines += 1;
        OWN_LINES.start + self.actions.own_lines
    }

    /// Adds a line to the console, and returns its ID.
    fn note_own_line(&mut self, line: &str, answer: Option<console::Answer>) -> RequestId {
        let (id, at_ns) = (self.next_own_id(), self.world().now_ns() + 1);
        let line =
            ConsoleLine { id, at: None, line: line.to_owned(), at_ns, answer: answer.map(printed) };
        self.journal.typed(self.branch(), line);
        id
    }

    pub(super) fn action_view(&self) -> ActionView {
        let (refusal, world) = (self.actions.refusal.clone(), pictured(&self.timeline, &self.mode));
        let idle = ActionView {
            number: self.actions.count,
            visits: self.actions.visits,
            refusal,
            offer: self.actions.offer.clone(),
            dropped: self.actions.dropped.clone(),
            undone: self.actions.undone.clone().filter(|_| !self.timeline.is_earlier()),
            past_read: self.actions.past_read.clone().filter(|_| self.timeline.is_earlier()),
            remedies: remedies(world),
            is_over: true,
            ..ActionView::default()
        };
        let Some(OpenStep { preview, is_replayed, .. }) = self.open_step() else { return idle };
        let is_over = self.clock_ns() > preview.end.1;
        // The last sentence would be outdated.
        if idle.undone.is_some() || is_over && world.leader() != preview.leader {
            return idle;
        }
        let (stages, lines) = (&preview.stages, &preview.steps);
        let purpose = &lines[purpose_of(lines).unwrap_or(0)].line;
        let will_restart = |node: Node| will_restart(lines, world, node);
        ActionView {
            is_replayed: *is_replayed,
            line: if *is_replayed { purpose } else { &self.actions.line }.clone(),
            names: stages.iter().map(|stage| stage.view.name.words().into()).collect(),
            stage: self.shown_stage().map(|at| (at, stages[at].view.clone())),
            is_over,
            can_test: self.live.is_none() && is_offered(purpose, world),
            remedies: idle.remedies.iter().copied().filter(|it| !will_restart(it.0)).collect(),
            ..idle
        }
    }
}

/// The stages of a request are about its own servers, whichever the user has selected.
fn is_request(action: &Action) -> bool {
    matches!(action, Action::Client(_))
}

/// Whether a later line of the step brings back the server anyway.
fn will_restart(lines: &[Step], world: &World, node: Node) -> bool {
    let line = format!("restart {node}");
    lines.iter().any(|step| step.event >= world.event() && step.line == line)
}

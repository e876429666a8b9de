//! Runs templates. Each step gets its time once the step before it has begun.
//!
//! The steps before the changed one would run as they did, so the replay starts at a checkpoint among them. A changed
//! setting starts a new cluster.

use std::collections::VecDeque;

use ordered::Map;
use phrase::{Phrase, say};
use sim::scenario::{AFTERMATH_NS, Action, Scenario, TIME_MAX_NS};
use sim::world::World;

use super::template::Template;
use super::{EVENTS_PER_CALL, anchor, percent};
use crate::stages::Preview;
use crate::steps::narration::preview;
use crate::steps::notes::Notes;
use crate::steps::{Group, Groups, StepKey, timed};
use crate::timeline::{Timeline, Wanted};

pub(super) struct Replay {
    pub(super) timeline: Timeline,
    pub(super) groups: Groups,
    pub(super) templates: Vec<Template>,
    /// The position of the changed template.
    pub(super) changed: Option<usize>,
    /// The actions of the templates that have no time yet.
    actions: VecDeque<Vec<Action>>,
    /// The lines of the last step that have yet to run.
    lines: VecDeque<(u64, Action)>,
    /// The position of that step's template.
    last: Option<usize>,
    /// Whether the next step's time depends on that step's stages, and they are not known yet.
    needs_stages: bool,
    stages: Option<Preview>,
    /// The time from which the next gap counts.
    base_ns: u64,
    /// The sum of all gaps.
    length_ns: u64,
}

impl Replay {
    /// Fails if a command is not valid in its place.
    pub(super) fn new(
        frame: &Scenario,
        templates: Vec<Template>,
        changed: Option<usize>,
    ) -> Result<Replay, Phrase> {
        let (mut context, mut actions) = (frame.cluster.context(), VecDeque::new());
        for (at, template) in templates.iter().enumerate() {
            let own = if template.runs() { template.actions(&mut context) } else { Ok(Vec::new()) };
            actions.push_back(own.map_err(|why| {
                let command = files::report::excerpt(template.now.commands[0].1.as_bytes());
                if changed == Some(at) {
                    why
                } else {
                    say!("The step `{command}` would be invalid: {why}")
                }
            })?);
        }
        Ok(Replay {
            timeline: Timeline::new(World::of_scenario(frame)),
            groups: Groups::default(),
            length_ns: templates
                .iter()
                .map(|template| template.gap_ns)
                .fold(0, u64::saturating_add),
            templates,
            changed,
            actions,
            lines: VecDeque::new(),
            last: None,
            needs_stages: false,
            stages: None,
            base_ns: 0,
        })
    }

    /// Goes on from the last checkpoint of the unchanged run that the change cannot affect, up to an event. Returns its
    /// time, if there is one.
    pub(super) fn skip_unchanged(&mut self, run: &Timeline, until_event: u64) -> Option<u64> {
        // The steps after which the replay can start, by the number of lines until then.
        let mut gaps: Map<u64, (usize, u64)> = Map::new();
        let mut lines = 0;
        for (at, template) in self.templates[..self.changed?].iter().enumerate() {
            let Some(key) = template.key.filter(|_| template.runs()) else { continue };
            lines += template.now.commands.len() as u64;
            if !self.needs_stages(at) {
                gaps.insert(lines, (at, key.at_ns.saturating_add(self.templates[at + 1].gap_ns)));
            }
        }
        self.timeline = run.rewound(|world| {
            let gap = gaps.get(&world.recorded_count());
            world.event() <= until_event && gap.is_some_and(|(_, end_ns)| world.now_ns() < *end_ns)
        })?;
        let (last, _) = gaps[&self.timeline.newest().recorded_count()];
        for at in 0..=last {
            let actions = self.actions.pop_front().expect("each template has its actions");
            match self.templates[at].key.filter(|_| self.templates[at].runs()) {
                Some(key) => drop(self.place_at(at, key, &actions[0])),
                None => self.leave_out(at),
            }
        }
        Some(self.timeline.newest().now_ns())
    }

    pub(super) fn percent(&self) -> u64 {
        percent(self.timeline.newest().now_ns(), self.length_ns)
    }

    /// Does a small part of the work, and returns whether the stages of the last step have passed.
    pub(super) fn advance(&mut self) -> Result<bool, Phrase> {
        if let Some((at_ns, _)) = self.lines.front() {
            if self.run_before(*at_ns) {
                self.enter_line();
            }
        } else if let Some(actions) = self.actions.pop_front() {
            self.place(self.templates.len() - self.actions.len() - 1, actions)?;
        } else if self.run_before(self.after_stages_ns().max(self.base_ns.min(AFTERMATH_NS))) {
            // Links and the store need a valid scenario. An `expect` may name a server that is gone.
            let text = self.timeline.newest().recorded().to_string();
            return Scenario::parse(&text).map(|_| true).map_err(|error| error.message());
        }
        Ok(false)
    }

    /// Runs some of the events before a time, and returns whether none is left.
    fn run_before(&mut self, at_ns: u64) -> bool {
        self.timeline.head_for(Wanted::Time(at_ns));
        (0..EVENTS_PER_CALL).any(|_| {
            self.timeline.next_event_ns().is_none_or(|next_ns| next_ns >= at_ns)
                || self.timeline.step().is_none()
        })
    }

    fn enter_line(&mut self) {
        if std::mem::take(&mut self.needs_stages) {
            let lines: Vec<_> = self.lines.iter().map(|(at_ns, action)| (*at_ns, action)).collect();
            let group = self.last.and_then(|last| self.templates[last].group.as_ref());
            let stages = preview(self.timeline.newest(), &lines, group, None, Some(&[]));
            let begins_ns = lines[0].0.saturating_sub(group.map_or(0, Group::wait_ns));
            if let Some(notes) = self.last.and_then(|last| self.templates[last].notes.as_mut()) {
                notes.follow_stages(begins_ns, &stages);
            }
            self.stages = Some(stages);
        }
        let (at_ns, action) = self.lines.pop_front().expect("a line is due");
        self.timeline.newest_mut().perform_at(at_ns, action);
        while self.timeline.newest().has_action_due(at_ns) {
            self.timeline.step();
        }
    }

    fn after_stages_ns(&self) -> u64 {
        self.stages.as_ref().map_or(0, |stages| stages.end.1 + 1)
    }

    /// Gives the lines of a template their times.
    fn place(&mut self, at: usize, actions: Vec<Action>) -> Result<(), Phrase> {
        self.base_ns = self.base_ns.saturating_add(self.templates[at].gap_ns);
        if !self.templates[at].runs() {
            self.leave_out(at);
            return Ok(());
        }
        let at_ns = self.start_ns(at);
        let recorded = self.timeline.newest().recorded_lines();
        let rank = recorded.len() - recorded.partition_point(|line| timed(line).0 < at_ns);
        let times = self.place_at(at, StepKey { at_ns, rank: rank as u64 }, &actions[0]);
        if !times.is_sorted() || times.last() > Some(&TIME_MAX_NS) {
            return Err(say!("A step would come too late for a scenario."));
        }
        self.needs_stages = self.needs_stages(at);
        self.stages = None;
        self.lines = times.into_iter().zip(actions).collect();
        Ok(())
    }

    fn leave_out(&mut self, at: usize) {
        self.templates[at].key = self.last.and_then(|last| self.templates[last].key);
    }

    /// Makes a template the last step, with its group. Returns the times of its lines.
    fn place_at(&mut self, at: usize, key: StepKey, first: &Action) -> Vec<u64> {
        self.base_ns = key.at_ns;
        self.last = Some(at);
        let precedes_left_out = self.templates.get(at + 1).is_some_and(|next| !next.runs());
        let template = &mut self.templates[at];
        template.key = Some(key);
        let offsets = template.now.commands.iter().map(|(after_ns, _)| *after_ns);
        let times: Vec<u64> = offsets.map(|after_ns| key.at_ns.saturating_add(after_ns)).collect();
        if let Some(group) = &template.group {
            let begins_ns = times[0].saturating_sub(group.wait_ns());
            self.groups.insert(Group { begins_ns, times: times.clone(), ..group.clone() });
        } else if precedes_left_out && matches!(first, Action::External(_)) {
            // Without a group, these lines would join the next lines of external clients.
            self.groups.insert(Group {
                begins_ns: times[0],
                times: times.clone(),
                watched: None,
                task: None,
            });
        }
        times
    }

    /// Whether a template's notes, or the time of the step after it, depend on its stages.
    fn needs_stages(&self, at: usize) -> bool {
        let template = &self.templates[at];
        let next = self.templates[at + 1..].iter().find(|template| template.runs());
        template.original.is_none()
            || template.notes.as_ref().is_some_and(Notes::has_stage)
            || next.is_none_or(|next| next.original.is_none() || next.now.anchor.is_some())
    }

    /// Returns the time of a template, and notes whether its stage is gone.
    fn start_ns(&mut self, at: usize) -> u64 {
        let template = &self.templates[at];
        let skips = self.last.map(|last| at - last - 1);
        let anchor = template.now.anchor.as_ref().filter(|anchor| Some(anchor.skips) == skips);
        let at_stage_ns = anchor
            .zip(self.stages.as_ref())
            .and_then(|(anchor, stages)| anchor::resolve(anchor, stages));
        // An added step neither interrupts a step, nor is it interrupted.
        let waits =
            self.last.into_iter().chain([at]).any(|own| self.templates[own].original.is_none());
        let usual_ns = self.base_ns.max(if waits { self.after_stages_ns() } else { 0 });
        self.templates[at].is_stage_gone = template.now.anchor.is_some() && at_stage_ns.is_none();
        at_stage_ns.unwrap_or(usual_ns).max(self.timeline.newest().now_ns())
    }
}

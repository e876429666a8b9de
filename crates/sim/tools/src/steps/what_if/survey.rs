//! Makes a template of each step that has none yet. A copy of the run plays on as far as that needs.

use sim::scenario::Scenario;
use sim::world::World;

use super::template::{Template, Version, Was};
use super::{EVENTS_PER_CALL, percent};
use crate::steps::forecast::Forecast;
use crate::steps::{Commentary, Groups, Steps, timed};
use crate::timeline::{Timeline, Wanted};

pub(super) struct Survey {
    pub(super) timeline: Timeline,
    groups: Groups,
    steps: Steps,
    /// The time of the last line.
    last_ns: u64,
    /// The copy plays the lines up to this time. The forecast has the outcomes of the others, but no stages.
    played_ns: u64,
    end_ns: u64,
    templates: Vec<Template>,
    /// The number of steps that have their templates.
    done: usize,
}

impl Survey {
    pub(super) fn new(
        run: &Timeline,
        steps: &Steps,
        scenario: &Scenario,
        groups: Groups,
        commentary: &Commentary,
        end_ns: u64,
    ) -> Survey {
        // A resumed world lacks its earlier outcomes, and a task may have lines left.
        let is_whole =
            run.branch().resumed() == 0 && run.newest().action_count() == steps.lines.len();
        let timeline = if is_whole {
            Timeline::of_branch(run.branch().clone())
        } else {
            Timeline::new(World::of_scenario(scenario))
        };
        let last_ns = steps.lines.last().map_or(0, |line| timed(line).0);
        // The list may already have run ahead through all lines, which a long load would take seconds to repeat.
        let has_run_all = |forecast: &Forecast| !forecast.world().has_action_due(u64::MAX);
        let forecast = steps.forecast.clone().filter(|it| is_whole && has_run_all(it));
        let last_anchored = (0..steps.count()).rfind(|index| steps.has_stage(commentary, *index));
        let played_ns = match (&forecast, last_anchored) {
            (None, _) => u64::MAX,
            (Some(_), Some(index)) => steps.line(steps.list[index].0.lines.start).0,
            (Some(_), None) => 0,
        };
        let steps = Steps { looks_past_end: true, forecast, ..Steps::default() };
        Survey {
            timeline,
            groups,
            steps,
            last_ns,
            played_ns,
            end_ns,
            templates: Vec::new(),
            done: 0,
        }
    }

    pub(super) fn percent(&self) -> u64 {
        percent(self.timeline.newest().now_ns(), self.last_ns)
    }

    /// Returns the run as far as it is surveyed.
    pub(super) fn world(&self) -> &World {
        self.steps.furthest(&self.timeline)
    }

    /// Does a small part of the work, and returns the templates at its end.
    pub(super) fn advance(&mut self, commentary: &Commentary) -> Option<Vec<Template>> {
        if self.timeline.newest().has_action_due(self.played_ns) {
            self.timeline.head_for(Wanted::Time(self.played_ns.min(self.last_ns)));
            (0..EVENTS_PER_CALL).for_each(|_| _ = self.timeline.step());
            return None;
        }
        self.steps.update(&self.timeline, &self.groups, &[]);
        if self.lacks_outcome(commentary) {
            self.steps.look_ahead(&self.timeline, self.end_ns, &mut || true);
            return None;
        }
        let mut left_out: Vec<Template> =
            self.steps.left_out_before(commentary, self.done).cloned().collect();
        let own =
            (self.done < self.steps.count()).then(|| self.next_template(commentary, &mut left_out));
        self.templates.extend(left_out.into_iter().chain(own));
        self.done += 1;
        (self.done > self.steps.count()).then(|| std::mem::take(&mut self.templates))
    }

    /// Whether the next step needs an outcome that the time after the last line may still change.
    fn lacks_outcome(&self, commentary: &Commentary) -> bool {
        self.done < self.steps.count()
            && self.steps.template(commentary, self.done).is_none()
            && self.steps.is_looking_ahead(&self.timeline, self.end_ns)
    }

    fn next_template(&self, commentary: &Commentary, left_out: &mut [Template]) -> Template {
        let known = self.steps.template(commentary, self.done).cloned();
        let follows_new = self.done > 0 && self.steps.template(commentary, self.done - 1).is_none();
        let template = match known {
            Some(known) if follows_new => {
                known.timed_like(&self.new_template(commentary, left_out))
            }
            Some(known) => known,
            None => self.new_template(commentary, left_out),
        };
        Template {
            notes: template.key.and_then(|key| commentary.notes.get(&key)).cloned(),
            ..template
        }
    }

    /// Describes the next step. The steps that are left out before it share its distance from the previous step.
    fn new_template(&self, commentary: &Commentary, left_out: &mut [Template]) -> Template {
        let Survey { steps, timeline, done: index, .. } = self;
        let (step, previous) =
            (&steps.list[*index].0, index.checked_sub(1).and_then(|index| steps.get(index)));
        let at_ns = steps.line(step.lines.start).0;
        let mut gap_ns = at_ns - previous.map_or(0, |step| steps.line(step.lines.start).0);
        for template in &mut *left_out {
            template.gap_ns = template.gap_ns.min(gap_ns);
            gap_ns -= template.gap_ns;
        }
        let anchor = previous.filter(|_| steps.has_stage(commentary, *index)).and_then(|step| {
            steps.anchor(commentary, *index, &steps.uninterrupted(timeline, step), left_out.len())
        });
        let gone = || commentary.stages.gone.get(&steps.key(*index)?).cloned();
        let now = Version {
            commands: steps
                .lines_of(step)
                .map(|(own_ns, action)| (own_ns - at_ns, action.to_string()))
                .collect(),
            anchor: anchor.or_else(gone),
            is_left_out: false,
        };
        Template {
            key: steps.key(*index),
            original: Some(now.clone()),
            now,
            gap_ns,
            group: step.group.clone(),
            was: Was::of(steps.final_outcome(timeline, *index)),
            ..Template::default()
        }
    }
}

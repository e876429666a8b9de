//! Describes what can be changed about a step or the cluster.

use phrase::{Phrase, Say as _, say};
use sim::base::{Node, print_time};
use sim::scenario::{Action, ClusterSpec};
use sim::view::{Anchor, StepForm};

use super::anchor::Moment;
use crate::steps::{Commentary, Step, Steps};
use crate::timeline::Timeline;

/// A form has a field for each command. The scenario editor takes longer steps.
const COMMANDS_MAX: u64 = 12;

impl Steps {
    /// Returns the form of a step. For a fault, this finds the stages of the step before it.
    pub fn form(
        &self,
        timeline: &Timeline,
        commentary: &Commentary,
        index: usize,
    ) -> Option<StepForm> {
        let (step, mut form) = (self.get(index)?, StepForm { step: index, ..StepForm::default() });
        if !timeline.newest().remembers_all() || step.lines.end - step.lines.start > COMMANDS_MAX {
            return Some(form);
        }
        form.commands = self.lines_of(step).map(|(_, action)| action.to_string()).collect();
        let Action::Fault(fault) = self.line(step.lines.start).1 else { return Some(form) };
        if let ([command], [target]) = (&form.commands[..], &fault.targets()[..])
            && command.split_once(' ').is_some_and(|(_, rest)| rest == target.to_string())
        {
            let nodes = (1..=timeline.newest().spec().nodes).map(|number| Node(number).to_string());
            form.servers = nodes.chain(["leader", "all"].map(str::to_owned)).collect();
        }
        if let Some(previous) = index.checked_sub(1).and_then(|index| self.get(index)) {
            self.add_moments(&mut form, timeline, commentary, previous);
        }
        Some(form)
    }

    fn add_moments(
        &self,
        form: &mut StepForm,
        timeline: &Timeline,
        commentary: &Commentary,
        previous: &Step,
    ) {
        let (index, stages) = (form.step, self.uninterrupted(timeline, previous));
        let (template, skips) =
            (self.template(commentary, index), self.left_out_before(commentary, index).count());
        let (original, now) = if let Some(template) = template {
            let original = template.original.as_ref().and_then(|original| original.anchor.clone());
            (original, template.now.anchor.clone().filter(|_| !template.is_stage_gone))
        } else {
            let anchor = self.anchor(commentary, index, &stages, skips);
            (anchor.clone(), anchor)
        };
        let is_in_database = original.as_ref().is_some_and(|anchor| anchor.is_in_database);
        let near = now.iter().chain(&original).map(|it| it.stage).find(|it| it.message.is_some());
        let moments = Moment::all(&stages, is_in_database, near);
        let choice = |moment: &Moment| {
            let is_here = |anchor: &&Anchor| anchor.skips == skips && moment.has(anchor);
            let known = now.iter().chain(&original).find(is_here).cloned();
            (moment.name(), Some(known.unwrap_or_else(|| moment.anchor(1, skips))))
        };
        form.moments = moments.iter().map(choice).collect();
        let (own_ns, mut own_name) = self.own_time(commentary, index, previous);
        if original.is_none() || now.is_none() {
            let mut place = moments.partition_point(|moment| moment.at_ns < own_ns);
            // Between two stages, the fault is at the first already, so one choice earlier must be another stage.
            if (1..moments.len()).contains(&place) && form.moments[place - 1].1 != now {
                place -= 1;
                (own_name, _) = form.moments.remove(place);
            }
            form.moments.insert(place, (own_name.clone(), None));
        }
        form.moment = form.moments.iter().position(|(_, anchor)| *anchor == now).unwrap_or(0);
        if original != now {
            let name = |anchor: Anchor| {
                moments
                    .iter()
                    .find(|moment| moment.has(&anchor))
                    .map_or(anchor.stage.say(), Moment::name)
            };
            form.was = Some(original.map_or(own_name, name));
        }
    }

    /// Returns the time that a step has without an anchor, and its name.
    fn own_time(&self, commentary: &Commentary, index: usize, previous: &Step) -> (u64, Phrase) {
        let previous_ns = self.line(previous.lines.start).0;
        let gap_ns = match self.template(commentary, index) {
            Some(template) if template.original.is_none() => {
                return (u64::MAX, say!("moment" => "its end"));
            }
            Some(template) if template.now.anchor.is_some() && !template.is_stage_gone => {
                let gaps = self.left_out_before(commentary, index).map(|template| template.gap_ns);
                gaps.fold(template.gap_ns, u64::saturating_add)
            }
            _ => self.line(self.list[index].0.lines.start).0 - previous_ns,
        };
        let rounded =
            print_time(if gap_ns < 1_000_000 { gap_ns } else { gap_ns - gap_ns % 100_000 });
        (previous_ns.saturating_add(gap_ns), say!("moment" => "{rounded} after its start"))
    }
}

/// Lists the settings of a cluster's engine, with the values on its `cluster` line.
pub fn settings(cluster: &ClusterSpec) -> Vec<(String, String)> {
    let line = cluster.to_string();
    let words = line.lines().take(1).flat_map(str::split_whitespace);
    let mut all: Vec<(&str, &str)> = words.filter_map(|word| word.split_once('=')).collect();
    for key in cluster.engine.engine().keys {
        if all.iter().all(|(own, _)| own != key) {
            all.push((key, ""));
        }
    }
    all.into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
}

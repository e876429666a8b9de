//! Adds a run's commentary to its rows: notes, edits, and the outcomes of the original.

use std::ops::Range;

use ordered::Set;
use phrase::{Phrase, say};
use sim::scenario::{Action, Context, NODES_MAX, Scenario};
use sim::view::{Comparison, RunRow, StepOutcome, StepsView};

use super::settings;
use super::template::{Template, Was};
use crate::steps::outcome::{contrast, words};
use crate::steps::title::Title;
use crate::steps::{Commentary, Steps};
use crate::timeline::Timeline;

impl Steps {
    /// Makes the forecast of an edited run go as far as the survey of its original.
    pub fn follow_edits(&mut self, commentary: &Commentary) {
        let last = self.count().checked_sub(1);
        self.looks_past_end = last.is_some_and(|last| self.template(commentary, last).is_some());
    }

    /// Forgets the counted differences, because the original outcomes have changed.
    pub fn compare_again(&mut self) {
        self.comparison.take();
    }

    /// Whether the last edit has made every step, so that the next edit loses nothing of this run.
    pub fn all_have_templates(&self, commentary: &Commentary) -> bool {
        commentary.is_edit()
            && !commentary.templates.is_empty()
            && (0..self.count()).all(|index| self.template(commentary, index).is_some())
    }

    /// Like [`Steps::rows`], with the commentary.
    pub fn commented_rows(
        &self,
        timeline: &Timeline,
        commentary: &Commentary,
        listed: Range<usize>,
    ) -> Vec<RunRow> {
        let mut rows = Vec::new();
        if listed.start == 0 {
            rows.extend(setting_rows(timeline, commentary));
        }
        // A step that the last edit has not placed can move the stages of every later step.
        let first_new = (0..listed.end).find(|index| self.template(commentary, *index).is_none());
        for mut row in self.rows(timeline, listed.clone()) {
            if let Some(index) = row.step {
                rows.extend(self.left_out_rows(timeline, commentary, index));
                row = self.compared(timeline, commentary, row);
                let notes = self.key(index).and_then(|key| commentary.notes.get(&key));
                row.notes = notes.map_or_default(|notes| notes.0.clone());
                let template = self.template(commentary, index);
                row.mark = template.and_then(mark);
                row.warning =
                    template.and_then(|it| warning(it, first_new.is_some_and(|at| at < index)));
            }
            rows.push(row);
        }
        if listed.end == self.count() {
            rows.extend(self.left_out_rows(timeline, commentary, listed.end));
        }
        rows
    }

    /// Counts the differences from the original. `is_known` says whether every outcome has been found.
    pub fn comparison(
        &self,
        timeline: &Timeline,
        commentary: &Commentary,
        is_known: bool,
    ) -> Option<Comparison> {
        commentary.original_cluster.as_ref()?;
        let changed =
            (0..self.count()).filter_map(|index| self.change(timeline, commentary, index));
        let compare = || Comparison {
            edits: setting_rows(timeline, commentary).len()
                + commentary.templates.iter().filter(|template| template.is_changed()).count(),
            outcomes: is_known.then(|| changed.count()),
            lacks_original: commentary.templates.iter().any(|template| template.was == Was::Lost),
            has_other_steps: is_known && !self.all_have_templates(commentary),
            last_request: is_known.then(|| self.last_request(timeline, commentary)).flatten(),
            effect: None,
        };
        Some(if is_known { self.comparison.get_or_init(compare).clone() } else { compare() })
    }

    fn last_request(&self, timeline: &Timeline, commentary: &Commentary) -> Option<RunRow> {
        let index = (0..self.count()).rfind(|index| {
            matches!(self.line(self.list[*index].0.lines.start).1, Action::Client(_))
                && self.template(commentary, *index).is_some_and(|it| it.was.outcome().is_some())
                && self.final_outcome(timeline, *index).is_some()
        })?;
        Some(self.compared(timeline, commentary, self.row(timeline, index)))
    }

    /// Adds the original outcome to a step's row, if it differs.
    fn compared(&self, timeline: &Timeline, commentary: &Commentary, row: RunRow) -> RunRow {
        let change = row.step.and_then(|index| self.change(timeline, commentary, index));
        let Some((was, now)) = change else { return row };
        let was_words = words(&was.result, self.furthest(timeline));
        let contrasted = row.outcome.clone().map(|now_words| contrast(now_words, &now, was));
        RunRow { was: Some(contrast(was_words, was, &now)), contrasted, ..row }
    }

    /// Returns a step's original outcome and its outcome now, if they differ.
    fn change<'a>(
        &self,
        timeline: &Timeline,
        commentary: &'a Commentary,
        index: usize,
    ) -> Option<(&'a StepOutcome, StepOutcome)> {
        let was = self.template(commentary, index)?.was.outcome()?;
        self.final_outcome(timeline, index).filter(|now| now != was).map(|now| (was, now))
    }

    fn left_out_rows(
        &self,
        timeline: &Timeline,
        commentary: &Commentary,
        index: usize,
    ) -> Vec<RunRow> {
        let mut templates =
            self.left_out_before(commentary, index).take(StepsView::LISTED_MAX).peekable();
        let Some(key) = templates.peek().map(|first| first.key) else { return Vec::new() };
        let earlier = commentary
            .templates
            .iter()
            .take_while(|template| template.key < key)
            .filter(|template| !template.runs());
        let mut context = Context { nodes: NODES_MAX, ..timeline.newest().spec().context() };
        let row = |(nth, template): (usize, &Template)| {
            let title =
                template.actions(&mut context).map(|actions| Title::of(&Vec::from_iter(&actions)));
            let (text, subject) =
                title.map_or_else(|why| (why, None), |title| (title.text, title.subject));
            let outcome = Some(say!("outcome" => "left out"));
            RunRow { text, subject, outcome, left_out: Some(nth), ..RunRow::default() }
        };
        (earlier.count()..).zip(templates).map(row).collect()
    }
}

impl Commentary {
    /// Returns the position that a step of this edited run has in its original, or the other way around.
    pub fn counterpart(&self, index: usize, is_of_original: bool) -> usize {
        let (mut own, mut other) = (0, 0);
        for template in &self.templates {
            let ran = template.original.as_ref().is_some_and(|original| !original.is_left_out);
            let (is_own, is_other) =
                if is_of_original { (ran, template.runs()) } else { (template.runs(), ran) };
            if is_own && own == index {
                break;
            }
            own += usize::from(is_own);
            other += usize::from(is_other);
        }
        other + index - own
    }
}

fn mark(template: &Template) -> Option<Phrase> {
    let word = || {
        if template.original.is_some() { say!("step" => "edited") } else { say!("step" => "added") }
    };
    template.is_changed().then(word)
}

fn warning(template: &Template, follows_new_step: bool) -> Option<Phrase> {
    let stage = &template.now.anchor.as_ref()?.stage;
    if template.is_stage_gone {
        return Some(say!("Its stage “{stage}” is gone, so it comes after its original delay."));
    }
    follows_new_step.then(|| {
        say!("A new step comes before it. It keeps its time, and may miss its stage “{stage}”.")
    })
}

/// Returns a row for each setting that differs from the original. A `cluster` line omits default values.
fn setting_rows(timeline: &Timeline, commentary: &Commentary) -> Vec<RunRow> {
    let original = commentary.original_cluster.as_deref().and_then(|it| Scenario::parse(it).ok());
    let Some(original) = original else { return Vec::new() };
    let both = [settings(&original.cluster), settings(&timeline.newest().spec().initial())];
    let keys: Set<&String> = both.iter().flatten().map(|(key, _)| key).collect();
    let row = |key: &String| {
        let [was, now] = both.each_ref().map(|all| {
            all.iter().find(|(own, value)| own == key && !value.is_empty()).map(|(_, value)| value)
        });
        let words = |value: Option<&String>| {
            Some(value.map_or_else(|| say!("setting" => "default"), |it| it.clone().into()))
        };
        (was != now).then(|| RunRow {
            text: say!("step" => "Setting {key}"),
            subject: Some(key.clone()),
            was: words(was),
            outcome: words(now),
            ..RunRow::default()
        })
    };
    keys.iter().filter_map(|key| row(key)).collect()
}

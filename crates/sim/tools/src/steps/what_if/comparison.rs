//! Adds a run's commentary to its rows: notes, edits, and the outcomes of the original.

use std::ops::Range;

use phrase::{Phrase, say};
use sim::scenario::{Action, Context, NODES_MAX};
use sim::view::{Comparison, RunRow, StepsView};

use super::template::Template;
use crate::steps::title::Title;
use crate::steps::{Commentary, Steps};
use crate::timeline::Timeline;

impl Steps {
    /// Makes the forecast of an edited run go as far as the survey of its original.
    pub fn follow_edits(&mut self, commentary: &Commentary) {
        let last = self.count().checked_sub(1);
        self.looks_past_end = last.is_some_and(|last| self.template(commentary, last).is_some());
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
        for mut row in self.rows(timeline, listed.clone()) {
            if let Some(index) = row.step {
                rows.extend(self.left_out_rows(timeline, commentary, index));
                row.note = self.key(index).and_then(|key| commentary.notes.get(&key)).cloned();
                row.was = self.changed_outcome(timeline, commentary, index).cloned();
                let template = self.template(commentary, index);
                (row.mark, row.warning) = (template.and_then(mark), template.and_then(warning));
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
        let cluster = commentary.original_cluster.as_ref()?;
        let changed =
            (0..self.count()).filter_map(|index| self.changed_outcome(timeline, commentary, index));
        let compare = || Comparison {
            edits: changed_settings(cluster, &timeline.newest().spec().initial().to_string())
                + commentary.templates.iter().filter(|template| template.is_changed()).count(),
            outcomes: is_known.then(|| changed.count()),
            has_other_steps: is_known && !self.all_have_templates(commentary),
            last_request: is_known.then(|| self.last_request(timeline, commentary)).flatten(),
        };
        Some(if is_known { self.comparison.get_or_init(compare).clone() } else { compare() })
    }

    fn last_request(&self, timeline: &Timeline, commentary: &Commentary) -> Option<RunRow> {
        let index = (0..self.count()).rfind(|index| {
            matches!(self.line(self.list[*index].0.lines.start).1, Action::Client(_))
                && self.template(commentary, *index).is_some_and(|template| template.was.is_some())
                && self.final_outcome(timeline, *index).is_some()
        })?;
        Some(RunRow {
            was: self.changed_outcome(timeline, commentary, index).cloned(),
            ..self.row(timeline, index)
        })
    }

    /// Returns a step's original outcome, if it differs.
    fn changed_outcome<'a>(
        &self,
        timeline: &Timeline,
        commentary: &'a Commentary,
        index: usize,
    ) -> Option<&'a Phrase> {
        let was = self.template(commentary, index)?.was.as_ref()?;
        (self.final_outcome(timeline, index)?.english() != was.english()).then_some(was)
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

fn warning(template: &Template) -> Option<Phrase> {
    let stage = &template.now.anchor.as_ref().filter(|_| template.is_stage_gone)?.stage;
    Some(say!("Its stage “{stage}” is gone, so it comes after its original delay."))
}

/// Counts the keys whose values differ. A `cluster` line omits default values.
fn changed_settings(one: &str, other: &str) -> usize {
    let mut keys = ordered::Set::new();
    for (own, other) in [(one, other), (other, one)] {
        let words =
            own.split_whitespace().filter(|word| other.split_whitespace().all(|it| it != *word));
        keys.extend(words.filter_map(|word| word.split('=').next()));
    }
    keys.len()
}

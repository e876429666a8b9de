//! Adds a run's commentary to its rows: notes, edits, and the outcomes of the original.

use std::ops::Range;

use phrase::{Phrase, say};
use sim::scenario::{Context, NODES_MAX};
use sim::view::{Comparison, RunRow, StepsView};

use super::draft::Draft;
use crate::steps::title::Title;
use crate::steps::{Commentary, Steps};
use crate::timeline::Timeline;

impl Steps {
    /// Makes the outcomes of an edited run come from as far ahead as those of its original.
    pub fn follow_edits(&mut self, commentary: &Commentary) {
        let last = self.count().checked_sub(1);
        self.looks_past_end = last.is_some_and(|last| self.draft(commentary, last).is_some());
    }

    /// Whether the last edit has made every step, so that the next edit loses nothing of this run.
    pub fn are_all_drafted(&self, commentary: &Commentary) -> bool {
        commentary.is_edit()
            && (0..self.count()).all(|index| self.draft(commentary, index).is_some())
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
                let draft = self.draft(commentary, index);
                (row.mark, row.warning) = (draft.and_then(mark), draft.and_then(warning));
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
                + commentary.drafts.iter().filter(|draft| draft.is_changed()).count(),
            outcomes: is_known.then(|| changed.count()),
        };
        Some(if is_known { *self.comparison.get_or_init(compare) } else { compare() })
    }

    /// Returns a step's original outcome, if it differs.
    fn changed_outcome<'a>(
        &self,
        timeline: &Timeline,
        commentary: &'a Commentary,
        index: usize,
    ) -> Option<&'a Phrase> {
        let was = self.draft(commentary, index)?.was.as_ref()?;
        (self.final_outcome(timeline, index)?.english() != was.english()).then_some(was)
    }

    fn left_out_rows(
        &self,
        timeline: &Timeline,
        commentary: &Commentary,
        index: usize,
    ) -> Vec<RunRow> {
        let mut drafts =
            self.left_out_before(commentary, index).take(StepsView::LISTED_MAX).peekable();
        let Some(key) = drafts.peek().map(|first| first.key) else { return Vec::new() };
        let earlier = commentary
            .drafts
            .iter()
            .take_while(|draft| draft.key < key)
            .filter(|draft| !draft.runs());
        let mut context = Context { nodes: NODES_MAX, ..timeline.newest().spec().context() };
        let row = |(nth, draft): (usize, &Draft)| {
            let title =
                draft.actions(&mut context).map(|actions| Title::of(&Vec::from_iter(&actions)));
            let (text, subject) =
                title.map_or_else(|why| (why, None), |title| (title.text, title.subject));
            let outcome = Some(say!("outcome" => "left out"));
            RunRow { text, subject, outcome, left_out: Some(nth), ..RunRow::default() }
        };
        (earlier.count()..).zip(drafts).map(row).collect()
    }
}

impl Commentary {
    /// Returns the position that a step of this edited run has in its original, or the other way around.
    pub fn counterpart(&self, index: usize, is_of_original: bool) -> usize {
        let (mut own, mut other) = (0, 0);
        for draft in &self.drafts {
            let ran = draft.original.as_ref().is_some_and(|original| !original.is_left_out);
            let (is_own, is_other) =
                if is_of_original { (ran, draft.runs()) } else { (draft.runs(), ran) };
            if is_own && own == index {
                break;
            }
            own += usize::from(is_own);
            other += usize::from(is_other);
        }
        other + index - own
    }
}

fn mark(draft: &Draft) -> Option<Phrase> {
    let word = || {
        if draft.original.is_some() { say!("step" => "edited") } else { say!("step" => "added") }
    };
    draft.is_changed().then(word)
}

fn warning(draft: &Draft) -> Option<Phrase> {
    let stage = &draft.now.anchor.as_ref().filter(|_| draft.is_stage_gone)?.stage;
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

//! Turns objects into lines of YAML, masks Secrets, and aligns the lines of two versions.

use kubernetes::{HIDDEN, Object, to_yaml};
use phrase::say;
use serde_json::Value;
use similar::{Algorithm, DiffOp, capture_diff_slices};

use super::markup::{button, count, element, shortened, text};
use super::session::Action;
use web_protocol::element::Element;

/// The number of lines that are shown at first, and that each click on the button below them adds.
pub(super) const LINES_STEP: usize = 1_000;
/// A longer line is cut. Copies and downloads are complete.
const LINE_CHARACTERS_MAX: usize = 4_000;
/// Aligning takes quadratic time in the worst case, so longer documents are compared line by line.
const ALIGNED_LINES_MAX: usize = 10_000;

/// Replaces a masked value that differs from the other version's, so that the two lines differ too.
const HIDDEN_AND_CHANGED: &str = "(hidden and changed)";
const MASK: &str = "••••••••••••";

/// The YAML of one version, without `managedFields`.
#[derive(Default)]
pub(super) struct Document {
    pub(super) lines: Vec<String>,
    pub(super) is_masked: bool,
}

impl Document {
    /// `earlier` is the version with which the document will be aligned.
    pub(super) fn new(object: &Object, earlier: Option<&Object>, is_revealed: bool) -> Document {
        let is_masked = object.is_secret() && !is_revealed;
        let shown = object.clone().without_managed_fields();
        let shown = if is_masked { shown.masked() } else { shown.with_string_data() };
        let mut json = shown.json().clone();
        if let Some(earlier) = earlier.filter(|_| is_masked) {
            mark_changes(&mut json, earlier.json(), object.json());
        }
        Document { lines: to_yaml(&json).lines().map(String::from).collect(), is_masked }
    }

    /// Draws the line at a position, or an empty line.
    pub(super) fn line(&self, at: Option<usize>, class: &str) -> Element {
        let Some(at) = at else { return element("div", &format!("ln blank {class}")) };
        let mut line = shortened(&self.lines[at], LINE_CHARACTERS_MAX);
        if self.is_masked {
            line = line.replace(HIDDEN_AND_CHANGED, MASK).replace(HIDDEN, MASK);
        }
        let (name, value) = split_field(&line);
        let parts = [text("i", "", name), text("span", "", value)];
        element("div", &format!("ln {class}")).set("data-line", (at + 1).to_string()).with(parts)
    }
}

fn mark_changes(masked: &mut Value, before: &Value, after: &Value) {
    if *masked == HIDDEN && before != after {
        *masked = HIDDEN_AND_CHANGED.into();
    }
    for (name, field) in masked.as_object_mut().into_iter().flatten() {
        mark_changes(field, &before[name.as_str()], &after[name.as_str()]);
    }
}

/// Splits a line after its field name. The first part is empty if the line has no field name.
pub(super) fn split_field(line: &str) -> (&str, &str) {
    let end =
        line.find(": ").map(|at| at + 1).or_else(|| line.ends_with(':').then_some(line.len()));
    line.split_at(end.unwrap_or(0))
}

/// One row of two documents side by side: the position of a line in each.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Pair {
    pub(super) before: Option<usize>,
    pub(super) after: Option<usize>,
    pub(super) is_same: bool,
}

/// Returns every line of both documents once, in order, with equal lines beside each other.
pub(super) fn align(before: &[String], after: &[String]) -> Vec<Pair> {
    let ranges = if before.len().min(after.len()) <= ALIGNED_LINES_MAX
        && before.len().max(after.len()) <= 2 * ALIGNED_LINES_MAX
    {
        let ranges = |part: &DiffOp| (part.old_range(), part.new_range());
        capture_diff_slices(Algorithm::Myers, before, after).iter().map(ranges).collect()
    } else {
        vec![(0..before.len(), 0..after.len())]
    };
    let mut pairs = Vec::new();
    for (mut old, mut new) in ranges {
        while !(old.is_empty() && new.is_empty()) {
            let (left, right) = (old.next(), new.next());
            let is_same = left.zip(right).is_some_and(|(left, right)| before[left] == after[right]);
            pairs.push(Pair { before: left, after: right, is_same });
        }
    }
    pairs
}

/// Returns the button below a document of which only `shown` lines are drawn.
pub(super) fn more_lines(total: usize, shown: usize) -> Option<Element> {
    let left = total.checked_sub(shown).filter(|left| *left > 0)?;
    Some(button("fold", say!("Show more lines ({} left)", count(left)), &Action::MoreLines))
}

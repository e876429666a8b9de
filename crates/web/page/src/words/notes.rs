//! UI text for the notes on a run's steps, and for the reader of a run.

use phrase::{Text, text};
use sim_view::Note;

use super::EngineText;
use crate::model::following::View;

pub(crate) const ADD: Text = text!("Add a note");
pub(crate) const EDIT: Text = text!("Edit the note");
pub(crate) const TEXT: Text = text!("Text of the note");
pub(crate) const PLACEHOLDER: Text = text!("What should a reader see here?");
pub(crate) const ASK: Text = text!("Make it a question");
pub(crate) const ADD_ANSWER: Text = text!("Add an answer");
pub(crate) const ANSWER: Text = text!("to a question" => "Answer");
pub(crate) const RIGHT: Text = text!("an answer" => "correct");
pub(crate) const NEEDS_ANSWERS: Text = text!("A question needs two different answers.");
pub(crate) const NEEDS_TEXT: Text = text!("Readers do not see this question until it has a text.");
pub(crate) const AWAITED: Text = text!("Text for the form that is opening");
pub(crate) const MOVE: Text = text!("a note" => "Move here");
pub(crate) const MOVE_TITLE: Text =
    text!("Move the note to the stage, server and box on the screen");
pub(crate) const DELETE: Text = text!("a note" => "Delete");
pub(crate) const AUTHORS_NOTE: Text = text!("Author’s note");
pub(crate) const READ: Text = text!("Reader view");
pub(crate) const WHAT_IF: Text = text!("What if…");
pub(crate) const WHAT_IF_TITLE: Text =
    text!("Open the workbench at this moment, and change the run");
pub(crate) const SHOW_STEPS: Text = text!("Show all steps");

/// Says whose note it is, and what it shows: `Note · Synced · n2, Key index`.
pub(crate) fn label(engine: &EngineText, note: &Note, is_shared: bool) -> String {
    let kind = match is_shared {
        true => AUTHORS_NOTE,
        false if note.words.choices().0.is_empty() => text!("step" => "Note"),
        false => text!("a note" => "Question"),
    };
    let picture = note.look.as_ref().and_then(|look| match View::named(&look.panel) {
        Some(View::OverTime) => Some(super::over_time::title(look.node)),
        Some(view @ (View::Cluster | View::Messages)) => Some(super::view(view, look.node)),
        Some(View::Inside) | None => {
            let panel = engine.panel(engine.facts.panel_named(&look.panel)?);
            Some(format!("{} · {panel}", look.node))
        }
    });
    let parts = [Some(kind.to_string()), note.stage.map(|stage| stage.to_string()), picture];
    parts.into_iter().flatten().collect::<Vec<_>>().join(" · ")
}

/// Names a stage that the reader has not reached.
pub(crate) fn stage(number: usize) -> String {
    said!("Stage {number}")
}

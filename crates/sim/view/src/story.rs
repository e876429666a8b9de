//! A story at one point in time: its sentence, its question, and what the pictures show for it.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

use crate::Stage;
use crate::base::Node;

/// A story's text for one point in time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NarrationView {
    /// The scenario's title.
    pub title: String,
    /// The text of the current note.
    pub text: String,
    /// The note number, from 1, or 0 for the story's introduction.
    pub number: u32,
    /// Whether the displayed time is after that note, and before the next.
    pub is_between: bool,
    /// The number of notes. The story ends at the last note.
    pub of: u32,
    /// The text that was shown on the way to this note.
    pub cause: String,
    /// The text to show on the way to the next note.
    pub meanwhile: String,
    /// The text of the next note.
    pub upcoming: String,
    /// The panel to highlight.
    pub look: Option<HighlightView>,
    /// The note's clauses. `follow`, `hide` and `figure` include those of earlier notes.
    pub staging: Staging,
    /// The message in flight that the note waits for.
    pub message: Option<u64>,
    /// For each note so far, the word that it introduced and its sentence.
    pub words: Vec<Option<(String, String)>>,
    /// The choices for the note's question.
    pub answers: Vec<String>,
    /// Why each choice is right or wrong. Empty if the story does not say.
    pub reasons: Vec<String>,
    /// The position of the right answer, if the question has one.
    pub right: Option<usize>,
    /// What the reader can try in the workbench after this note.
    pub task: Option<TryView>,
    /// In a run with an injected bug: the note from which the story without the bug goes on differently.
    pub fixed_from: Option<u32>,
    /// Why the next note is never reached, once the run has given up on it.
    pub unreached: Option<Phrase>,
}

/// Something to try in the workbench.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TryView {
    /// What to do.
    pub task: String,
    /// What happens then.
    pub result: String,
}

/// How a note is presented, apart from its panel.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Staging {
    /// The stage of the server's last startup that Storage shows.
    pub stage: Option<Stage>,
    /// The log record that is opened: the number of its file, and the offset of one of its bytes.
    pub record: Option<(u64, u64)>,
    /// The first and the last time on the axis of *Over time*, if that is not the whole run.
    pub zoom: Option<(u64, u64)>,
    /// The key whose value the servers show.
    pub follow: Option<String>,
    /// The parts of the pictures that are not drawn until a note introduces their word.
    pub hide: Vec<String>,
    /// The hidden parts that are drawn from this note on.
    pub show: Vec<String>,
    /// The parts that the note is about.
    pub focus: Vec<String>,
    /// A name for each server's log. With these, the logs are drawn like a figure of the Raft paper.
    pub figure: Vec<String>,
    /// The word that the note introduces.
    pub word: Option<String>,
    /// The server that the reader is asked to click, and the command that the story then runs on it.
    pub click: Option<(Node, String)>,
    /// The name of a story of the site, whose note of the same number is shown too.
    pub beside: Option<String>,
    /// The upstream functions that the note links to.
    pub sources: Vec<String>,
}

/// A location in the web app.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HighlightView {
    /// The panel's name in the web app's markup.
    pub panel: String,
    /// The server that the panel shows.
    pub node: Node,
    /// The log entry or transaction to highlight, if any.
    pub index: Option<u64>,
    /// The servers whose log must have that entry at this note.
    pub holders: Vec<Node>,
    /// The first key that the note waits for.
    pub key: Option<String>,
}

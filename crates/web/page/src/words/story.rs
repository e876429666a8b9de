//! UI text for the gallery and the story layout. A story's own sentences are in its scenario.

use phrase::{Phrase, Text, say, text};

use sim_view::Node;

use super::{SLOT, story};

pub(crate) const STORIES: Text = text!("Library");
pub(crate) const TO_STORIES: Text = text!("‹ Library");
pub(crate) const WRITE_STORY: Text = text!("Write a story");
pub(crate) const STORIES_TEXT: Text =
    text!("Short guided runs on a simulated cluster. You can take control at any time.");
pub(crate) const FEATURED: Text = text!("Featured");
pub(crate) const SEARCH: Text = text!("Search all stories");
pub(crate) const SEARCH_HINT: Text = text!("Search: election, fsync, zxid");
pub(crate) const NO_MATCH: Text =
    text!("No stories match. Try a broader term, such as “election”.");
pub(crate) const FOR_READERS: Text = text!("For readers of the source");
pub(crate) const SANDBOX_SAYS: Text = text!(
    "Call Append, Compact and the other methods of raft's in-memory log, and see what each one does."
);
/// The legend of the pictures, with a class for each colour.
pub(crate) const PICTURE_KEY: [(&str, Text); 5] = [
    ("", text!("Each picture is a timeline with one line per server:")),
    ("agreed", text!("━ leader")),
    ("undecided", text!("━ candidate")),
    ("broken", text!("✗ crash")),
    ("yours", text!("╌ client")),
];

pub(crate) fn all_stories(count: usize) -> String {
    said!("All stories ({count})")
}

pub(crate) fn no_story(name: &str) -> Phrase {
    say!("There is no story named “{name}”. Choose one from the list.")
}

pub(crate) const NEXT: Text = text!("Next");
pub(crate) const NEXT_STORY: Text = text!("Next story");
pub(crate) const GO_ON_FIXED: Text = text!("Now without the bug");
pub(crate) const TRY_IT: Text = text!("Try it yourself");
pub(crate) const TRY_RESULT: Text = text!("What should happen?");
pub(crate) const STORY_BACK: Text = text!("in a story" => "Back");
pub(crate) const STORY_BACK_HELP: Text = text!("previous note of a story");
pub(crate) const STORY_NEXT_HELP: Text = text!("next note of a story");
pub(crate) const AGAIN: Text = text!("a story" => "Again");
pub(crate) const DO_IT: Text = text!("Do it for me");
pub(crate) const EDIT_STORY: Text = text!("a story" => "Edit");
pub(crate) const UPSTREAM: Text = text!("In the source:");
pub(crate) const NOTES: Text = text!("of a story" => "Notes");
pub(crate) const SKIP: Text = text!("Skip");
/// Follows the answer to a question that has no right answer.
pub(crate) const SEE_NEXT: Text = text!("Press Next to see what happens.");

pub(crate) fn note(number: u32) -> String {
    said!("Note {number}")
}

/// Replaces the sentences of the notes that a jump passes.
pub(crate) fn running_to(number: u32) -> String {
    said!("Running to note {number}…")
}

/// Reports whether the user's answer is right.
pub(crate) fn judged(is_right: bool, right: &str) -> String {
    if is_right {
        said!("Correct.")
    } else {
        said!("Not quite. The answer is “{}”.", story(right))
    }
}

fn click_verb(command: &str) -> Text {
    match command {
        "crash" => text!("a server" => "crash"),
        "kill" => text!("a server" => "kill"),
        "restart" => text!("a server" => "restart"),
        "isolate" => text!("a server" => "isolate"),
        "pause" => text!("a server" => "pause"),
        _ => text!("a server" => "resume"),
    }
}

/// Points at the server that a note asks the user to click.
pub(crate) fn click_to(command: &str) -> String {
    said!("Click to {}", click_verb(command))
}

pub(crate) fn missed(clicked: Node, wanted: Node, command: &str) -> String {
    said!("That is {clicked}. Click {wanted} to {} it.", click_verb(command))
}

/// Returns the label of a note that introduces a word. A translated sentence has its own word between asterisks.
pub(crate) fn introduced(word: &str, sentence: &str) -> String {
    let word = Some(super::translated(sentence))
        .filter(|own| *own != sentence)
        .and_then(|own| own.split('*').nth(1))
        .unwrap_or(word);
    sim_view::escape_bidi(word)
}

/// The nouns that name something in the picture.
pub(crate) const CLIENT_NOUN: Text = text!("noun in a story" => "client");
pub(crate) const ENTRY_NOUN: Text = text!("noun in a story" => "entry");

pub(crate) fn term_noun(is_ensemble: bool) -> Text {
    if is_ensemble {
        text!("noun in a story" => "epoch")
    } else {
        text!("noun in a story" => "term")
    }
}

/// Says where an engine keeps its values, when two engines are shown side by side.
pub(crate) fn keeps_values(is_in_memory: bool) -> Text {
    if is_in_memory { text!("keeps values in memory") } else { text!("keeps values on disk") }
}

/// Names the button that runs the command in the [`SLOT`].
pub(crate) fn run_in_workbench() -> String {
    said!("Run {SLOT} in the workbench")
}

/// Returns the text for a note without a sentence. Note 0 is the introduction.
pub(crate) fn without_sentence(note: u32) -> Text {
    if note == 0 { text!("The story has not started yet.") } else { text!("The story ends here.") }
}

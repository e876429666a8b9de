//! What a recovery tells the user. Objects with the same message share one note.

use std::collections::BTreeMap;

use phrase::{Phrase, Say, say};

use crate::store::Id;

/// A note names this many objects, and counts the others.
const NAMED_MAX: usize = 8;

/// What a note is about, in the order in which notes are shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Say)]
pub enum Topic {
    /// The object is needed, but it has no manifest.
    #[say("missing")]
    Failed,
    /// The object is not needed, or would do harm.
    #[say("left out")]
    LeftOut,
    /// The manifest differs from the object in a way that the user may notice.
    #[say("changed")]
    Changed,
    /// The user must check or do something.
    #[say("to do")]
    ToDo,
}

/// One message, and the objects that it applies to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Note {
    /// Its topic.
    pub topic: Topic,
    /// A clause that fits one object or several.
    pub message: Phrase,
    names: Vec<String>,
    count: usize,
}

impl Note {
    /// Returns the objects, such as `Job shop/migrate, Pod shop/web-1 and 3 more`.
    pub fn objects(&self) -> Phrase {
        let shown = self.names.join(", ");
        match self.count - self.names.len() {
            0 => shown.into(),
            more => say!("{shown} and {more} more"),
        }
    }

    /// Returns the note as one line.
    pub fn line(&self) -> Phrase {
        say!("{}: {}: {}", self.topic, self.objects(), self.message)
    }
}

/// The notes of a recovery.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Notes(BTreeMap<(Topic, String), Note>);

impl Notes {
    /// Adds a message about an object.
    pub fn add(&mut self, topic: Topic, id: &Id, message: Phrase) {
        let key = (topic, message.english().to_owned());
        let note =
            self.0.entry(key).or_insert(Note { topic, message, names: Vec::new(), count: 0 });
        note.count += 1;
        // The user has to get each of these from elsewhere.
        if note.count <= NAMED_MAX || topic == Topic::Failed {
            note.names.push(id.to_string());
        }
    }

    /// Yields the notes, by topic.
    pub fn iter(&self) -> impl Iterator<Item = &Note> {
        self.0.values()
    }

    /// Returns whether an object that is needed has no manifest.
    pub fn has_failures(&self) -> bool {
        self.iter().any(|note| note.topic == Topic::Failed)
    }
}

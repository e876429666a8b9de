//! Identifies the moment of a step at which a fault was made, so that another run can find it again.
//!
//! Saved edits and links store it as a text. For a stage, that is the stored form of its [`StageName`].

use phrase::{Phrase, Say, say};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::{Node, StageName};

/// A stage of a step, or the arrival of one of its messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StepMoment {
    /// The stage, or the kind of the message.
    pub name: StageName,
    /// Which message of that kind it is.
    pub message: Option<StepMessage>,
}

/// One of a step's messages of some kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StepMessage {
    /// The sender.
    pub from: Node,
    /// The receiver.
    pub to: Node,
    /// Its position, from 1, among the messages of its kind that arrive on that link during the step.
    pub nth: u32,
}

/// Separates the parts of a stored message. No stored stage has it.
const SEPARATOR: char = '/';

impl From<StageName> for StepMoment {
    fn from(name: StageName) -> StepMoment {
        StepMoment { name, message: None }
    }
}

impl StepMoment {
    /// Returns its words in a scenario, such as `synced` or `append n2->n1 2`.
    pub fn words(self) -> String {
        let name = self.name.word();
        match self.message {
            None => name,
            Some(StepMessage { from, to, nth: 1 }) => format!("{name} {from}->{to}"),
            Some(StepMessage { from, to, nth }) => format!("{name} {from}->{to} {nth}"),
        }
    }

    fn of_stored(stored: &str) -> StepMoment {
        let mut parts = stored.split(SEPARATOR);
        let name = StageName::of_stored(parts.next().unwrap_or_default());
        let mut number = || parts.next()?.parse().ok();
        let mut message = || {
            let from = Node(number()?);
            let to = Node(number()?);
            Some(StepMessage { from, to, nth: number()? })
        };
        StepMoment { name, message: message() }
    }
}

impl Say for StepMoment {
    fn say(&self) -> Phrase {
        let name = self.name;
        match self.message {
            None => name.say(),
            Some(StepMessage { from, to, nth: 1 }) => say!("moment" => "{name}, {from} → {to}"),
            Some(StepMessage { from, to, nth }) => say!("moment" => "{name} {nth}, {from} → {to}"),
        }
    }
}

impl Serialize for StepMoment {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Some(StepMessage { from, to, nth }) = self.message else {
            return self.name.serialize(serializer);
        };
        let numbers = [from.0, to.0, nth].map(|number| format!("{SEPARATOR}{number}"));
        serializer.serialize_str(&(self.name.identifier().to_owned() + &numbers.concat()))
    }
}

impl<'de> Deserialize<'de> for StepMoment {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Phrase::deserialize(deserializer).map(|stored| StepMoment::of_stored(&stored))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reopened(stored: &impl Serialize) -> StepMoment {
        postcard::from_bytes(&postcard::to_vec(stored).unwrap()).unwrap()
    }

    #[test]
    fn stored_stages_and_messages_open() {
        for name in StageName::all() {
            assert_eq!(reopened(&name), name.into());
            let message = Some(StepMessage { from: Node(12), to: Node(1), nth: 300 });
            assert_eq!(reopened(&StepMoment { name, message }), StepMoment { name, message });
        }
        assert_eq!(reopened(&Phrase::of("stage\u{4}Pre-vote", &[])), StageName::PreVote.into());
    }
}

//! The title, note and view settings that a sender attaches to a link.
//!
//! They are stored in the link's `view` field, one per line. Releases that do not support the field ignore it.
//! Only a story or a challenge has the sender's words here, because its scenario has a title of its own.

use serde::{Deserialize, Serialize};
use sim_view::{Heading, one_line};

use crate::CrashTestLink;

/// The sender's additions to a link.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Caption {
    /// The sender's title and sentence, in place of the scenario's. Releases up to 0.9 always wrote them.
    pub heading: Option<Heading>,
    /// Whether the run plays from the start, or opens at its first note, instead of at the link's time.
    pub plays: bool,
    /// Layout, server, tab and drawer, as `page::model::screen` writes them.
    pub screen: String,
    /// The crash test that the sender had open.
    pub crash_test: Option<CrashTestLink>,
    /// The step that the sender saw, and the stage's position among those of every picture.
    pub stage: Option<(usize, usize)>,
    /// The note that the sender saw, from 1.
    pub note: Option<usize>,
    /// Which lines form one step, and the steps that are left out, as one word that only the worker reads.
    pub groups: String,
}

impl Caption {
    /// The most characters in [`Caption::screen`].
    const SCREEN_MAX: usize = 160;

    /// Returns the note of a story that the sender saw.
    pub fn note(&self) -> Option<usize> {
        self.screen.strip_prefix("story ")?.parse().ok().filter(|note| *note > 0)
    }

    /// Encodes the link's `view` field.
    pub fn encode(&self) -> String {
        let heading = self.heading.as_ref().map(|it| Heading::new(&it.title, &it.summary));
        let heading = heading.map(|it| format!("title {}\nsays {}\n", it.title, it.summary));
        let heading = heading.unwrap_or_default();
        let screen = one_line(&self.screen, Self::SCREEN_MAX);
        let plays = if self.plays { "plays" } else { "" };
        let test = self.crash_test.as_ref().map_or_default(|test| format!("\ntest {test}"));
        let stage = self.stage.map_or_default(|(step, at)| format!("\nstage {step} {at}"));
        let note = self.note.map_or_default(|number| format!("\nnote {number}"));
        let groups = Caption::of_groups(&self.groups);
        format!("{heading}screen {screen}\n{plays}{test}{stage}{note}{groups}")
    }

    /// Encodes the `view` field of a link that has nothing but its groups.
    pub fn of_groups(groups: &str) -> String {
        if groups.is_empty() { String::new() } else { format!("\ngroups {groups}") }
    }

    /// Decodes the link's `view` field. Accepts any input.
    pub fn decode(view: &str) -> Caption {
        let part = |name: &str| view.lines().find_map(|line| line.strip_prefix(name));
        Caption {
            heading: part("title ")
                .map(|title| Heading::new(title, part("says ").unwrap_or_default())),
            plays: part("plays").is_some(),
            screen: one_line(part("screen ").unwrap_or_default(), Self::SCREEN_MAX),
            crash_test: part("test ").and_then(CrashTestLink::parse),
            stage: part("stage ").and_then(|words| {
                let (step, at) = words.split_once(' ')?;
                step.parse().ok().zip(at.parse().ok())
            }),
            note: part("note ").and_then(|number| number.parse().ok()),
            groups: part("groups ").unwrap_or_default().to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_text_stays_in_its_part_and_within_its_bound() {
        let caption = |title: &str, length| Caption {
            heading: Some(Heading { title: title.into(), summary: "é".repeat(length) }),
            plays: false,
            screen: title.into(),
            crash_test: None,
            stage: Some((3, 1)),
            note: Some(2),
            groups: "AQID".into(),
        };
        let (sent, expected) = (caption("选举\nplays", 999), caption("选举 plays", 280));
        assert_eq!(Caption::decode(&sent.encode()), expected);
        assert!(Caption::decode(&Caption { plays: true, ..sent }.encode()).plays);
        assert_eq!(Caption::decode(""), Caption::default());
    }
}

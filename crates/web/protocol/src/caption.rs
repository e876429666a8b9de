//! The title, note and view settings that a sender attaches to a link.
//!
//! They are stored in the link's `view` field, one per line. Releases that do not support the field ignore it.

use serde::{Deserialize, Serialize};

use crate::CrashTestLink;

/// The sender's additions to a link.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Caption {
    /// A name for the run.
    pub title: String,
    /// A note for the recipient.
    pub sentence: String,
    /// Whether the run plays from the start instead of opening paused at the link's time.
    pub plays: bool,
    /// Layout, server, tab and drawer, as `page::model::screen` writes them.
    pub screen: String,
    /// The crash test that the sender had open.
    pub crash_test: Option<CrashTestLink>,
    /// The step that the sender saw, and the stage's position among those of every picture.
    pub stage: Option<(usize, usize)>,
    /// Which lines form one step, and the notes of the steps, as one word that only the worker reads.
    pub groups: String,
}

impl Caption {
    /// Maximum title length in characters.
    pub const TITLE_MAX: usize = 80;
    /// Maximum note length in characters.
    pub const SENTENCE_MAX: usize = 280;

    /// Creates a caption with only a title.
    pub fn titled(title: &str) -> Caption {
        Caption { title: line(title, Self::TITLE_MAX), ..Caption::default() }
    }

    /// Returns the step of a story that the sender saw.
    pub fn step(&self) -> Option<usize> {
        self.screen.strip_prefix("story ")?.parse().ok().filter(|step| *step > 0)
    }

    /// Encodes the link's `view` field.
    pub fn encode(&self) -> String {
        let (title, sentence) =
            (line(&self.title, Self::TITLE_MAX), line(&self.sentence, Self::SENTENCE_MAX));
        let (screen, plays) =
            (line(&self.screen, Self::TITLE_MAX), if self.plays { "plays" } else { "" });
        let test =
            self.crash_test.as_ref().map(|test| format!("\ntest {test}")).unwrap_or_default();
        let stage = self.stage.map(|(step, at)| format!("\nstage {step} {at}")).unwrap_or_default();
        let groups = Caption::of_groups(&self.groups);
        format!("title {title}\nsays {sentence}\nscreen {screen}\n{plays}{test}{stage}{groups}")
    }

    /// Encodes the `view` field of a link that has nothing but its groups.
    pub fn of_groups(groups: &str) -> String {
        if groups.is_empty() { String::new() } else { format!("\ngroups {groups}") }
    }

    /// Whether a link's `view` field has more than groups.
    pub fn is_in(view: &str) -> bool {
        view.lines().any(|line| !line.is_empty() && !line.starts_with("groups "))
    }

    /// Decodes the link's `view` field. Accepts any input.
    pub fn decode(view: &str) -> Caption {
        let part = |name: &str| view.lines().find_map(|line| line.strip_prefix(name));
        Caption {
            title: line(part("title ").unwrap_or_default(), Self::TITLE_MAX),
            sentence: line(part("says ").unwrap_or_default(), Self::SENTENCE_MAX),
            plays: part("plays").is_some(),
            screen: line(part("screen ").unwrap_or_default(), Self::TITLE_MAX),
            crash_test: part("test ").and_then(CrashTestLink::parse),
            stage: part("stage ").and_then(|words| {
                let (step, at) = words.split_once(' ')?;
                step.parse().ok().zip(at.parse().ok())
            }),
            groups: part("groups ").unwrap_or_default().to_owned(),
        }
    }
}

fn line(text: &str, most: usize) -> String {
    text.trim().chars().take(most).map(|sign| if sign.is_control() { ' ' } else { sign }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_text_stays_in_its_part_and_within_its_bound() {
        let caption = |title: &str, length| Caption {
            title: title.into(),
            sentence: "é".repeat(length),
            plays: false,
            screen: title.into(),
            crash_test: None,
            stage: Some((3, 1)),
            groups: "AQID".into(),
        };
        let (sent, expected) = (caption("选举\nplays", 999), caption("选举 plays", 280));
        assert_eq!(Caption::decode(&sent.encode()), expected);
        assert!(Caption::decode(&Caption { plays: true, ..sent }.encode()).plays);
        assert_eq!(Caption::decode(""), Caption::default());
    }
}

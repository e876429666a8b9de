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
        format!("title {title}\nsays {sentence}\nscreen {screen}\n{plays}{test}")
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
        };
        let (sent, expected) = (caption("选举\nplays", 999), caption("选举 plays", 280));
        assert_eq!(Caption::decode(&sent.encode()), expected);
        assert!(Caption::decode(&Caption { plays: true, ..sent }.encode()).plays);
        assert_eq!(Caption::decode(""), Caption::default());
    }
}

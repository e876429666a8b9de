//! What the sender of a link adds to it. It travels in the link's field `view`, a line for each part, which releases
//! that do not know it pass over.

use serde::{Deserialize, Serialize};

/// What the sender of a link adds to it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Caption {
    /// A name for the run.
    pub title: String,
    /// What to look at.
    pub sentence: String,
    /// Whether the run plays from its beginning instead of standing at the link's moment.
    pub plays: bool,
}

impl Caption {
    /// Most characters of a title.
    pub const TITLE_MAX: usize = 80;
    /// Most characters of a sentence.
    pub const SENTENCE_MAX: usize = 280;

    /// Writes the field.
    pub fn encode(&self) -> String {
        let (title, sentence) =
            (line(&self.title, Self::TITLE_MAX), line(&self.sentence, Self::SENTENCE_MAX));
        format!("title {title}\nsays {sentence}\n{}", if self.plays { "plays" } else { "" })
    }

    /// Reads the field, whatever it contains.
    pub fn decode(view: &str) -> Caption {
        let part = |name: &str| view.lines().find_map(|line| line.strip_prefix(name));
        Caption {
            title: line(part("title ").unwrap_or_default(), Self::TITLE_MAX),
            sentence: line(part("says ").unwrap_or_default(), Self::SENTENCE_MAX),
            plays: part("plays").is_some(),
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
        let sent =
            Caption { title: "选举\nplays".into(), sentence: "é".repeat(999), plays: false };
        let expected =
            Caption { title: "选举 plays".into(), sentence: "é".repeat(280), plays: false };
        assert_eq!(Caption::decode(&sent.encode()), expected);
        assert!(Caption::decode(&Caption { plays: true, ..sent }.encode()).plays);
        assert_eq!(Caption::decode(""), Caption::default());
    }
}

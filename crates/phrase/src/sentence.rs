//! A sentence with its facts.
//!
//! Compared, hashed, debugged and written as JSON, a phrase is its English text. A binary format gets one string too, which
//! keeps pattern and facts; so a field can change from `String` to `Phrase`, and what was stored before still opens.

use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::Deref;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::fact::Fact;
use crate::{Catalog, Say, Text, form, say, text};

/// Begins a serialised form. It is no character of any text.
const SERIALISED: char = '\u{fdd0}';

/// See the module's head. One that is made `from` a string is the same in every language.
#[derive(Clone, Default)]
pub struct Phrase {
    english: String,
    /// Empty where there is nothing to translate.
    form: String,
}

impl Phrase {
    /// Makes an empty one.
    pub const fn new() -> Phrase {
        Phrase { english: String::new(), form: String::new() }
    }

    #[doc(hidden)]
    pub fn of(pattern: &str, facts: &[Fact<'_>]) -> Phrase {
        let mut parts = form::english(pattern).split(form::HOLE);
        let mut phrase = Phrase::from(parts.next().unwrap_or_default().to_owned());
        phrase.form.push(form::OPEN);
        phrase.form.push_str(pattern);
        for (fact, part) in facts.iter().zip(parts) {
            phrase.form.push(form::NEXT);
            phrase.append(&match fact {
                Fact::Said(said) => said.say(),
                Fact::Shown(shown) => shown.to_string().into(),
            });
            phrase.english.push_str(part);
        }
        phrase.form.push(form::CLOSE);
        phrase
    }

    /// Joins phrases with a separator that is itself a text, such as `text!("; ")`.
    pub fn join<T: Say>(items: impl IntoIterator<Item = T>, separator: Text) -> Phrase {
        let mut all = Phrase::new();
        for (at, item) in items.into_iter().enumerate() {
            if at > 0 {
                all.push(&separator);
            }
            all.push(&item);
        }
        all
    }

    /// Joins the items of a list: `n1, n2, n3`.
    pub fn list<T: Say>(items: impl IntoIterator<Item = T>) -> Phrase {
        Phrase::join(items, text!("list" => ", "))
    }

    /// Joins sentences that have their full stops.
    pub fn sentences<T: Say>(items: impl IntoIterator<Item = T>) -> Phrase {
        let mut items = items.into_iter();
        let mut all = items.next().map(|first| first.say()).unwrap_or_default();
        // Not every language has a blank there, and no translation is empty.
        items.for_each(|next| all.push(&say!("a sentence after another" => " {next}")));
        all
    }

    /// Appends a whole sentence, clause or line.
    pub fn push(&mut self, next: &dyn Say) {
        let next = next.say();
        if self.form.is_empty() && next.form.is_empty() {
            return self.english.push_str(&next.english);
        }
        if self.form.is_empty() {
            form::push_text(&mut self.form, &self.english);
        }
        self.append(&next);
    }

    fn append(&mut self, next: &Phrase) {
        self.english.push_str(&next.english);
        if next.form.is_empty() {
            form::push_text(&mut self.form, &next.english);
        } else {
            self.form.push_str(&next.form);
        }
    }

    /// Counts what a binary format keeps of it: pattern and facts take more room than the English text.
    pub fn stored_bytes(&self) -> usize {
        if self.form.is_empty() {
            self.english.len()
        } else {
            SERIALISED.len_utf8() + self.form.len()
        }
    }

    /// Drops its end, so that at most so many bytes are [stored](Phrase::stored_bytes). A sentence stays whole or goes.
    pub fn truncate(&mut self, bytes_max: usize) {
        if self.form.is_empty() {
            return self.english.truncate(self.english.floor_char_boundary(bytes_max));
        }
        let room = bytes_max.saturating_sub(SERIALISED.len_utf8());
        self.form.truncate(form::whole_bytes(&self.form, room));
        self.english = form::written(&self.form, Catalog::default());
    }

    /// Returns it in English, whatever is spoken.
    pub fn english(&self) -> &str {
        &self.english
    }

    /// Returns it in the language that is spoken.
    pub fn into_spoken(self) -> String {
        self.translated().unwrap_or(self.english)
    }

    fn translated(&self) -> Option<String> {
        let catalog = Catalog::spoken();
        (!self.form.is_empty() && !catalog.is_english()).then(|| form::written(&self.form, catalog))
    }

    /// Returns it in English, and forgets its pattern.
    pub fn into_english(self) -> String {
        self.english
    }
}

impl Say for Phrase {
    fn say(&self) -> Phrase {
        self.clone()
    }
}

impl fmt::Display for Phrase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.translated().as_deref().unwrap_or(&self.english))
    }
}

impl Serialize for Phrase {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let is_plain = self.form.is_empty() && !self.english.starts_with(SERIALISED);
        if is_plain || serializer.is_human_readable() {
            return serializer.serialize_str(&self.english);
        }
        let mut marked = Phrase { english: String::new(), form: SERIALISED.into() };
        marked.append(self);
        serializer.serialize_str(&marked.form)
    }
}

impl<'de> Deserialize<'de> for Phrase {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Phrase, D::Error> {
        let is_english = deserializer.is_human_readable();
        let text = String::deserialize(deserializer)?;
        Ok(match text.strip_prefix(SERIALISED).filter(|_| !is_english) {
            Some(form) => {
                Phrase { english: form::written(form, Catalog::default()), form: form.to_owned() }
            }
            None => text.into(),
        })
    }
}

impl From<String> for Phrase {
    fn from(english: String) -> Phrase {
        Phrase { english, form: String::new() }
    }
}

impl From<Text> for Phrase {
    fn from(text: Text) -> Phrase {
        text.say()
    }
}

impl<T: Say + ?Sized> From<&T> for Phrase {
    fn from(said: &T) -> Phrase {
        said.say()
    }
}

impl Deref for Phrase {
    type Target = str;

    fn deref(&self) -> &str {
        &self.english
    }
}

impl AsRef<str> for Phrase {
    fn as_ref(&self) -> &str {
        self
    }
}

impl std::borrow::Borrow<str> for Phrase {
    fn borrow(&self) -> &str {
        self
    }
}

impl fmt::Debug for Phrase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.english, f)
    }
}

impl<T: AsRef<str> + ?Sized> PartialEq<T> for Phrase {
    fn eq(&self, other: &T) -> bool {
        self.english == other.as_ref()
    }
}

impl Eq for Phrase {}

impl PartialOrd for Phrase {
    fn partial_cmp(&self, other: &Phrase) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Phrase {
    fn cmp(&self, other: &Phrase) -> Ordering {
        self.english.cmp(&other.english)
    }
}

impl Hash for Phrase {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.english.hash(state);
    }
}

//! Defines `Phrase`, a translatable message with its arguments.
//!
//! Comparison, hashing, `Debug` and JSON use the English text. Binary formats store one string that preserves the
//! pattern and arguments. A field can therefore change from `String` to `Phrase` without breaking stored data.

use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::Deref;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::fact::Fact;
use crate::{Catalog, Say, Text, form, say, text};

/// Marks a serialized form. This Unicode noncharacter does not occur in normal text.
const SERIALISED: char = '\u{fdd0}';

/// A translatable message that dereferences to its English text. A phrase created `from` a string is never translated.
#[derive(Clone, Default)]
pub struct Phrase(
    /// Boxed to reduce the download size: errors and views hold many phrases, and moving a larger value takes more
    /// code.
    Option<Box<Parts>>,
);

#[derive(Clone, Default)]
struct Parts {
    english: String,
    /// The encoded pattern and arguments. Empty if there is nothing to translate.
    form: String,
}

impl Parts {
    fn append(&mut self, next: &Phrase) {
        self.english.push_str(next);
        match next.form() {
            "" => form::push_text(&mut self.form, next),
            form => self.form.push_str(form),
        }
    }
}

impl From<Parts> for Phrase {
    fn from(parts: Parts) -> Phrase {
        Phrase(Some(Box::new(parts)))
    }
}

impl Phrase {
    /// Creates an empty phrase without allocating.
    pub const fn new() -> Phrase {
        Phrase(None)
    }

    #[doc(hidden)]
    pub fn of(pattern: &str, facts: &[Fact<'_>]) -> Phrase {
        let mut texts = form::english(pattern).split(form::HOLE);
        let mut parts =
            Parts { english: texts.next().unwrap_or_default().to_owned(), form: form::OPEN.into() };
        parts.form.push_str(pattern);
        for (fact, text) in facts.iter().zip(texts) {
            parts.form.push(form::NEXT);
            parts.append(&match fact {
                Fact::Said(said) => said.say(),
                Fact::Shown(shown) => shown.to_string().into(),
            });
            parts.english.push_str(text);
        }
        parts.form.push(form::CLOSE);
        parts.into()
    }

    /// Joins phrases with a translatable separator, such as `text!("; ")`.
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

    /// Joins complete sentences, which must already have their final punctuation.
    pub fn sentences<T: Say>(items: impl IntoIterator<Item = T>) -> Phrase {
        let mut items = items.into_iter();
        let mut all = items.next().map_or_default(|first| first.say());
        // Some languages put no space between sentences. The pattern includes the next sentence because a translation
        // cannot be empty.
        items.for_each(|next| all.push(&say!("a sentence after another" => " {next}")));
        all
    }

    /// Appends a whole sentence, clause or line.
    pub fn push(&mut self, next: &dyn Say) {
        let (parts, next) = (self.0.get_or_insert_default(), next.say());
        if parts.form.is_empty() && next.form().is_empty() {
            return parts.english.push_str(&next);
        }
        if parts.form.is_empty() {
            form::push_text(&mut parts.form, &parts.english);
        }
        parts.append(&next);
    }

    /// Returns the size in bytes that a binary format stores. With a pattern, this is larger than the English text.
    pub fn stored_bytes(&self) -> usize {
        match self.form() {
            "" => self.len(),
            form => SERIALISED.len_utf8() + form.len(),
        }
    }

    /// Shortens the phrase to at most `bytes_max` [stored bytes](Phrase::stored_bytes). Each translatable sentence is
    /// kept or removed as a whole.
    pub fn truncate(&mut self, bytes_max: usize) {
        let room = bytes_max.saturating_sub(SERIALISED.len_utf8());
        *self = match self.form() {
            "" => self[..self.floor_char_boundary(bytes_max)].into(),
            form => Phrase::of_form(&form[..form::whole_bytes(form, room)]),
        };
    }

    /// Returns the English text, regardless of the current language.
    pub fn english(&self) -> &str {
        self.0.as_ref().map_or("", |parts| &parts.english)
    }

    /// Converts the phrase into its English text, discarding the pattern.
    pub fn into_english(self) -> String {
        self.0.map_or_default(|parts| parts.english)
    }

    /// Returns the text in the current language.
    pub fn spoken(&self) -> String {
        self.translated().unwrap_or_else(|| self.english().to_owned())
    }

    /// Converts the phrase into its text in the current language.
    pub fn into_spoken(self) -> String {
        self.translated().unwrap_or_else(|| self.into_english())
    }

    fn translated(&self) -> Option<String> {
        let catalog = Catalog::spoken();
        (!self.form().is_empty() && !catalog.is_english())
            .then(|| form::written(self.form(), catalog))
    }

    fn form(&self) -> &str {
        self.0.as_ref().map_or("", |parts| &parts.form)
    }

    fn of_form(form: &str) -> Phrase {
        Parts { english: form::written(form, Catalog::default()), form: form.to_owned() }.into()
    }
}

impl Say for Phrase {
    fn say(&self) -> Phrase {
        self.clone()
    }
}

impl fmt::Display for Phrase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.translated().as_deref().unwrap_or(self))
    }
}

impl Serialize for Phrase {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let is_plain = self.form().is_empty() && !self.starts_with(SERIALISED);
        if is_plain || serializer.is_human_readable() {
            return serializer.serialize_str(self);
        }
        let mut marked = Parts { english: String::new(), form: SERIALISED.into() };
        marked.append(self);
        serializer.serialize_str(&marked.form)
    }
}

impl<'de> Deserialize<'de> for Phrase {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Phrase, D::Error> {
        let is_english = deserializer.is_human_readable();
        let text = String::deserialize(deserializer)?;
        Ok(match text.strip_prefix(SERIALISED).filter(|_| !is_english) {
            Some(form) => Phrase::of_form(form),
            None => text.into(),
        })
    }
}

impl From<String> for Phrase {
    fn from(english: String) -> Phrase {
        Parts { english, form: String::new() }.into()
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
        self.english()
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
        fmt::Debug::fmt(self.english(), f)
    }
}

impl<T: AsRef<str> + ?Sized> PartialEq<T> for Phrase {
    fn eq(&self, other: &T) -> bool {
        self.english() == other.as_ref()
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
        self.english().cmp(other.english())
    }
}

impl Hash for Phrase {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.english().hash(state);
    }
}

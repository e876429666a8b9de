//! Defines `Text`, a translatable message without arguments, for use in constants and tables.

use std::fmt;

use serde::{Serialize, Serializer};

use crate::{Catalog, Phrase, Say, form};

/// Creates a [`Text`] from a string literal, optionally preceded by `"context" =>`. Braces have no special meaning.
#[macro_export]
macro_rules! text {
    ($text:literal $(,)?) => {
        $crate::Text::of(concat!("\u{4}", $text))
    };
    ($context:literal => $text:literal $(,)?) => {
        $crate::Text::of(concat!($context, "\u{4}", $text))
    };
}

/// A constant message. [`text!`] marks it as translatable by including the context terminator, even if the context is
/// empty.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Text(&'static str);

impl Text {
    /// Creates a text that is never translated, such as an identifier in a table of texts.
    pub const fn of(name: &'static str) -> Text {
        Text(name)
    }

    /// Returns the English text.
    pub fn english(self) -> &'static str {
        form::english(self.0)
    }

    /// Returns the text in the current language.
    pub fn spoken(self) -> &'static str {
        let translated = self.pattern().and_then(|pattern| Catalog::spoken().get(pattern));
        translated.unwrap_or_else(|| self.english())
    }

    /// Returns the catalog key, or `None` if the text is not translatable.
    fn pattern(self) -> Option<&'static str> {
        let (context, text) = self.0.split_once(form::CONTEXT_END)?;
        Some(if context.is_empty() { text } else { self.0 })
    }
}

impl Say for Text {
    fn say(&self) -> Phrase {
        self.pattern().map_or_else(|| self.0.say(), |pattern| Phrase::of(pattern, &[]))
    }
}

impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.spoken())
    }
}

impl Serialize for Text {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.say().serialize(serializer)
    }
}

impl PartialEq<&str> for Text {
    fn eq(&self, other: &&str) -> bool {
        self.english() == *other
    }
}

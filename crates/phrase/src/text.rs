//! A sentence without facts, for constants and tables.

use std::fmt;

use serde::{Serialize, Serializer};

use crate::{Catalog, Phrase, Say, form};

/// Makes a [`Text`] of a literal, which `"context" =>` may precede. Braces in it are only braces.
#[macro_export]
macro_rules! text {
    ($text:literal $(,)?) => {
        $crate::Text::of($text)
    };
    ($context:literal => $text:literal $(,)?) => {
        $crate::Text::of(concat!($context, "\u{4}", $text))
    };
}

/// See the module's head.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Text(&'static str);

impl Text {
    /// Makes one that is not collected for translation: a name of the source, in a table that has texts in its other rows.
    pub const fn of(name: &'static str) -> Text {
        Text(name)
    }

    /// Returns it in English.
    pub fn english(self) -> &'static str {
        form::english(self.0)
    }

    /// Returns it in the language that is spoken.
    pub fn spoken(self) -> &'static str {
        Catalog::spoken().get(self.0).unwrap_or_else(|| self.english())
    }
}

impl Say for Text {
    fn say(&self) -> Phrase {
        Phrase::of(self.0, &[])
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

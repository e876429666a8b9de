//! Translatable messages. A message keeps its pattern and arguments separate, so the web app can display it in any
//! supported language.
//!
//! [`say!`] takes the same arguments as `format!` and returns a [`Phrase`]. Used as a `str`, a phrase is its English
//! text. An argument (a *fact* in this crate's API) is translated too if it implements [`Say`]. Any other argument
//! becomes plain text and is never translated. `Display` produces English unless the program has called [`speak`],
//! which only the web app does.
//!
//! ```
//! use phrase::{Say, say};
//!
//! #[derive(Say)]
//! enum Cause {
//!     #[say("entry {0} is missing")]
//!     Gap(u64),
//! }
//!
//! let node = "n2";
//! assert_eq!(say!("{node} does not start: {}", Cause::Gap(7)), "n2 does not start: entry 7 is missing");
//! ```
//!
//! A pattern must be a whole sentence or clause, because word order differs between languages. Use separate patterns
//! for the singular and the plural. If one English text has two meanings, add a context to distinguish them:
//! `text!("keyboard" => "Keys")`. `cargo xtask words` collects the patterns from all crates into the translation files.
//!
//! Never put a phrase in a hashed event or a link: rewording it would change fingerprints.

// The macros expand to `::phrase` paths, which must also resolve inside this crate.
extern crate self as phrase;

mod catalog;
#[doc(hidden)]
pub mod fact;
mod form;
mod sentence;
mod text;

pub use phrase_macros::{Say, say};

pub use crate::catalog::{Catalog, looked_up, speak};
pub use crate::sentence::Phrase;
pub use crate::text::Text;

/// A value that can be converted to a translatable message. Errors and other plain types derive this trait.
pub trait Say {
    /// Returns the message for this value.
    fn say(&self) -> Phrase;
}

impl Say for str {
    fn say(&self) -> Phrase {
        self.to_owned().into()
    }
}

impl Say for String {
    fn say(&self) -> Phrase {
        self.as_str().say()
    }
}

impl<T: Say + ?Sized> Say for &T {
    fn say(&self) -> Phrase {
        T::say(self)
    }
}

impl<T: Say + ?Sized> Say for &mut T {
    fn say(&self) -> Phrase {
        T::say(self)
    }
}

impl<T: Say + ?Sized> Say for Box<T> {
    fn say(&self) -> Phrase {
        T::say(self)
    }
}

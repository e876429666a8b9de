//! What is said, as a pattern and its facts, so that a page can write it in any language.
//!
//! [`say!`] takes the arguments of `format!`. Its [`Phrase`] is the English sentence for whoever reads it as a `str`, and
//! keeps apart the pattern and each fact. A fact that is itself said ([`Say`]) stays a phrase; any other one is text, and
//! is never translated. Only a program that calls [`speak`] gets another language out of `Display`, and only the page does.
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
//! A pattern is a whole sentence or clause, since languages order their words differently. Where English has a singular and
//! a plural, there are two patterns. Where one English text has two meanings, a context tells them apart:
//! `text!("keyboard" => "Keys")`. `cargo xtask words` collects the patterns of all crates for the files of the languages.

// The macros name this crate from outside.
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

/// Something that can be said in any language. For errors and other plain types it is derived.
pub trait Say {
    /// Gives its pattern and facts.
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

impl<T: Say + ?Sized> Say for Box<T> {
    fn say(&self) -> Phrase {
        T::say(self)
    }
}

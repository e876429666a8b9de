//! Parses and prints the arguments of fault commands.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use crate::base::Node;
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::word::{Word, Words, quoted};
use crate::scenario::{Target, small};

/// The upper limit for a count in a command.
const NUMBER_MAX: u64 = 1_000_000;

/// An argument of a fault command.
pub(super) trait Argument: Sized {
    /// Parses the argument from the next word.
    fn read(words: &mut Words, context: Context) -> Result<Self, Problem>;

    /// Prints the argument with a leading space. Prints nothing for the default value.
    fn print(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result;
}

impl Argument for Target {
    fn read(words: &mut Words, context: Context) -> Result<Target, Problem> {
        words.target(context)
    }

    fn print(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, " {self}")
    }
}

impl Argument for Node {
    fn read(words: &mut Words, context: Context) -> Result<Node, Problem> {
        words.node(context)
    }

    fn print(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, " {self}")
    }
}

/// A path on a server's disk, absolute or relative to the data directory. `wal` is the newest log file, and `wal~1` the
/// previous one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FilePath(pub String);

impl Argument for FilePath {
    fn read(words: &mut Words, _: Context) -> Result<FilePath, Problem> {
        let path = words.expect(text!("expected" => "a path"))?;
        if path.text.is_empty() || path.text.len() > 4_096 {
            return Err(path.problem(text!("not a path:"), text!("a path of 1 to 4096 bytes")));
        }
        Ok(FilePath(path.text))
    }

    fn print(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, " {}", quoted(&self.0))
    }
}

/// A count, which defaults to 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Times(pub u32);

impl Argument for Times {
    fn read(words: &mut Words, _: Context) -> Result<Times, Problem> {
        let number = words
            .take()
            .map_or(Ok(1), |word| word.number_in(1, NUMBER_MAX, text!("expected" => "a number")))?;
        Ok(Times(small(number)))
    }

    fn print(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0 == 1 { Ok(()) } else { write!(f, " {}", self.0) }
    }
}

macro_rules! numbers {
    ($($(#[doc = $doc:literal])* $name:ident($number:ty), $expected:expr, $read:expr;)*) => {$(
        $(#[doc = $doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
        pub struct $name(pub $number);

        impl Argument for $name {
            fn read(words: &mut Words, _: Context) -> Result<$name, Problem> {
                $read(words.expect($expected)?).map($name)
            }

            fn print(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, " {}", self.0)
            }
        }
    )*};
}

numbers! {
    /// A page number: the file offset divided by 4096.
    Page(u32), text!("expected" => "a page number"), |word: Word| word.number_in(0, u64::from(u32::MAX),text!("expected" => "a page number")).map(small);
    /// A sector number: the file offset divided by 512.
    SectorNumber(u64), text!("expected" => "a sector number"), |word: Word| word.number(text!("a sector number (offset / 512)"));
    /// A record number in a log file. It wraps around after the last record.
    RecordNumber(u32), text!("expected" => "a number"), |word: Word| word.number_in(0, NUMBER_MAX,text!("expected" => "a number")).map(small);
}

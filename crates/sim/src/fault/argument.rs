//! Arguments of a fault's line: how each is read and printed.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::word::{Word, Words, quoted};
use crate::scenario::{Node, Target, small};

/// The largest number of things that a line can name.
const NUMBER_MAX: u64 = 1_000_000;

/// See the module's head.
pub(super) trait Argument: Sized {
    /// Reads it from the next word.
    fn read(words: &mut Words, context: Context) -> Result<Self, Problem>;

    /// Prints it with a space before it, or nothing if it is the usual one.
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

/// A file on a server's disk: absolute, or below its data directory. `wal` is the newest file of the log, and `wal~1` the one
/// before.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct FilePath(pub(super) String);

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

/// How many; 1 if the line has no number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Times(pub(super) u32);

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
        pub(super) struct $name(pub(super) $number);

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
    /// A page of a file: its offset divided by 4096.
    Page(u32), text!("expected" => "a page"), |word: Word| word.number_in(0, u64::from(u32::MAX),text!("expected" => "a page")).map(small);
    /// A sector of a file: its offset divided by 512.
    SectorNumber(u64), text!("expected" => "a sector"), |word: Word| word.number(text!("the number of a sector: an offset over 512"));
    /// A record of a log file, counted round.
    RecordNumber(u32), text!("expected" => "a number"), |word: Word| word.number_in(0, NUMBER_MAX,text!("expected" => "a number")).map(small);
}

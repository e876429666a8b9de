//! The `flip` fault: flips one bit on a disk, to simulate bit rot.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::argument::{Argument, FilePath};
use super::{Kind, Survival};
use crate::base::Node;
use crate::scenario::Action;
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::{Words, quoted};

/// Flips one bit in a file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Flip {
    /// The affected machine.
    pub node: Node,
    /// Absolute, or relative to the server's data directory.
    pub path: String,
    /// The byte offset in the file.
    pub offset: u64,
    /// Bit in the byte, 0 to 7.
    pub bit: u8,
}

pub(super) static KIND: Kind = Kind {
    name: "flip",
    survival: Survival::NotSurvived("backend pages have no checksum"),
    verb: Some(Verb {
        name: "flip",
        group: Group::Disks,
        usage: "flip SERVER PATH OFFSET [BIT]",
        help: text!("flips one bit in a file (bit rot); a read may detect it"),
        example: "flip n1 member/wal/0000000000000000-0000000000000000.wal 424",
        parse,
    }),
    draw: None,
};

fn parse(words: &mut Words, context: Context) -> Result<Action, Problem> {
    let node = words.node(context)?;
    let FilePath(path) = Argument::read(words, context)?;
    let offset = words
        .expect(text!("expected" => "an offset"))?
        .number(text!("an offset such as `424` or `0x1a8`"))?;
    let bit = match words.take() {
        None => 0,
        Some(word) => {
            u8::try_from(word.number_in(0, 7, text!("expected" => "a bit number"))?).unwrap_or(0)
        }
    };
    Ok(Action::Fault(Flip { node, path, offset, bit }.into()))
}

impl fmt::Display for Flip {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "flip {} {} {}", self.node, quoted(&self.path), self.offset)?;
        if self.bit == 0 { Ok(()) } else { write!(f, " {}", self.bit) }
    }
}

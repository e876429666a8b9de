//! From now on chance is that of another number: latencies, losses, what clients do, what plans draw, who campaigns
//! first. So a run has many futures from one moment on, each of them again a function of its lines.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Kind, Strike, Survival};
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::Words;
use crate::scenario::{Action, small};
use crate::world::World;

/// See the module's head.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reseed {
    /// Which; from 1, since 0 is the chance that a run begins with.
    pub seed: u32,
}

pub(super) static KIND: Kind = Kind {
    name: "reseed",
    survival: Survival::NoFault,
    verb: Some(Verb {
        name: "reseed",
        group: Group::Plans,
        usage: "reseed N",
        help: text!("draws everything that is left to chance from another seed, from now on"),
        example: "reseed 7",
        parse,
    }),
    draw: None,
};

fn parse(words: &mut Words, _: Context) -> Result<Action, Problem> {
    let word = words.expect(text!("a seed: a whole number"))?;
    let seed = small(word.number_in(1, u32::MAX.into(), text!("expected" => "a seed"))?);
    Ok(Action::Fault(Reseed { seed }.into()))
}

impl Strike for Reseed {
    fn strike(self, world: &mut World) {
        world.reseed(self.seed);
    }
}

impl fmt::Display for Reseed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "reseed {}", self.seed)
    }
}

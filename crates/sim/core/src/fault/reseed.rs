//! The `reseed` command: changes the seed for all later random choices.
//!
//! This affects latencies, message loss, client behavior, fault plans and election timeouts. A run can therefore have
//! many futures from one point in time, and each future is still determined by its scenario.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Kind, Survival};
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::Words;
use crate::scenario::{Action, small};

/// Changes the random seed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reseed {
    /// The new seed, from 1. Every run starts with 0.
    pub seed: u32,
}

pub(super) static KIND: Kind = Kind {
    name: "reseed",
    survival: Survival::NoFault,
    verb: Some(Verb {
        name: "reseed",
        group: Group::Plans,
        usage: "reseed N",
        help: text!("uses a new seed for all later random choices"),
        example: "reseed 7",
        parse,
    }),
    draw: None,
};

fn parse(words: &mut Words, _: Context) -> Result<Action, Problem> {
    let word = words.expect(text!("an integer seed"))?;
    let seed = small(word.number_in(1, u32::MAX.into(), text!("expected" => "a seed"))?);
    Ok(Action::Fault(Reseed { seed }.into()))
}

impl fmt::Display for Reseed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "reseed {}", self.seed)
    }
}

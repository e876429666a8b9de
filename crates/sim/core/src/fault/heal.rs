//! The `heal` command: clears all network cuts and rules, and releases clogged messages.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::heal_one::HealOne;
use super::{Kind, Survival, isolate_client};
use crate::scenario::Action;
use crate::scenario::verb::{Group, Verb};

/// Clears all network faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Heal;

pub(super) static KIND: Kind = Kind {
    name: "heal",
    survival: Survival::NoFault,
    verb: Some(Verb {
        name: "heal",
        group: Group::Network,
        usage: "heal [partition|isolate|cut|bridge|ring|loss|delay|duplicate|reorder|clog] · heal client NAME|N|all [from SERVER]",
        help: text!("clears all network faults, or all of one kind"),
        example: "heal",
        parse: |words, context| match words.take() {
            None => Ok(Action::Fault(Heal.into())),
            Some(word) if word.text == "client" => isolate_client::parse(words, context, true),
            Some(word) => HealOne::parse(&word).map(|heal| Action::Fault(heal.into())),
        },
    }),
    draw: None,
};

impl fmt::Display for Heal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("heal")
    }
}

//! The `unclog` command: releases clogged messages, in order.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Kind, Survival, select};
use crate::rule::{Links, Selector};
use crate::scenario::Action;
use crate::scenario::verb::{Group, Verb};

/// Removes clogs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unclog {
    /// Removes the clogs that were set for exactly these links. All links means all clogs.
    pub links: Links,
}

pub(super) static KIND: Kind = Kind {
    name: "unclog",
    survival: Survival::NoFault,
    verb: Some(Verb {
        name: "unclog",
        group: Group::Network,
        usage: "unclog [SERVER|SERVER->SERVER|SERVER<->SERVER]",
        help: text!("undoes `clog` and delivers the queued messages in order"),
        example: "unclog n1->n2",
        parse: |words, context| {
            let links = select::optional_links(words, context)?;
            Ok(Action::Fault(Unclog { links }.into()))
        },
    }),
    draw: None,
};

impl fmt::Display for Unclog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "unclog{}", Selector::on(self.links))
    }
}

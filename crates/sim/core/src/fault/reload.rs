//! The `reload` fault: cuts the power to all servers and restarts them, as reloading the web app does.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Draw, Kind, Survival};
use crate::scenario::Action;
use crate::scenario::verb::{Group, Verb};

/// Power-cycles all servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reload;

pub(super) static KIND: Kind = Kind {
    name: "reload",
    survival: Survival::Survived,
    verb: Some(Verb {
        name: "reload",
        group: Group::Machines,
        usage: "reload",
        help: text!("cuts the power to all servers and restarts them, like a page reload"),
        example: "reload",
        parse: |_, _| Ok(Action::Fault(Reload.into())),
    }),
    draw: Some(draw),
};

fn draw(plan: &mut Draw) {
    for (at_ns, _) in plan.blackouts(1, 1..2) {
        plan.at(at_ns, Reload);
    }
}

impl fmt::Display for Reload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("reload")
    }
}

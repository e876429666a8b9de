//! The `cut` fault: cuts a link in one or both directions, or all of a server's links in one direction.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Draw, HealOne, Kind, Survival, select};
use crate::rule::Links;
use crate::scenario::Action;
use crate::scenario::verb::{Group, Verb};

/// Cuts the selected links.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cut {
    /// The affected links.
    pub links: Links,
}

pub(super) static KIND: Kind = Kind {
    name: "cut",
    survival: Survival::Survived,
    verb: Some(Verb {
        name: "cut",
        group: Group::Network,
        usage: "cut SERVER->SERVER|SERVER<->SERVER|SERVER",
        help: text!("cuts links in one or both directions; earlier cuts remain"),
        example: "cut n1->n2",
        parse: |words, context| {
            let links = select::links(&words.expect(text!("links such as `n1->n2`"))?, context)?;
            Ok(Action::Fault(Cut { links }.into()))
        },
    }),
    draw: Some(draw),
};

/// Cuts a few links, each in one direction.
fn draw(plan: &mut Draw) {
    for (from_ns, until_ns) in plan.windows(4, 300..6_000) {
        let nodes = plan.shuffled();
        if nodes.len() < 2 {
            continue;
        }
        let (one, others) = (nodes[0], &nodes[1..]);
        let count = 1 + plan.below(others.len());
        let is_deaf = plan.one_of(&[false, true]);
        for other in &others[..count] {
            let links = if is_deaf { Links::From(*other, one) } else { Links::From(one, *other) };
            plan.at(from_ns, Cut { links });
        }
        plan.at(until_ns, HealOne::of("cut"));
    }
}

impl fmt::Display for Cut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "cut {}", self.links)
    }
}

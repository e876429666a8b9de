//! Extracts the servers that a fault targets, for console output and for reports about server exits.

use crate::base::Node;
use crate::rule::{Links, Selector};
use crate::scenario::Target;

/// A field that names servers.
pub(super) trait Targets {
    fn targets(&self) -> Vec<Target>;
}

impl Targets for Target {
    fn targets(&self) -> Vec<Target> {
        vec![*self]
    }
}

impl Targets for Node {
    fn targets(&self) -> Vec<Target> {
        vec![Target::Node(*self)]
    }
}

impl<T: Targets> Targets for Vec<T> {
    fn targets(&self) -> Vec<Target> {
        self.iter().flat_map(Targets::targets).collect()
    }
}

impl Targets for Links {
    fn targets(&self) -> Vec<Target> {
        match *self {
            Links::All => vec![Target::All],
            Links::Of(node) => node.targets(),
            Links::From(one, other) | Links::Between(one, other) => vec![one, other].targets(),
        }
    }
}

/// A network-wide rule targets no server. Otherwise it would appear in every report and explain none.
impl Targets for Selector {
    fn targets(&self) -> Vec<Target> {
        if self.links == Links::All { Vec::new() } else { self.links.targets() }
    }
}

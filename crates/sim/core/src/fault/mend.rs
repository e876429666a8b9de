//! The `repair` command: restores links after `cut`. Its canonical spelling is `mend`.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Kind, Survival, select};
use crate::rule::{Links, Selector};
use crate::scenario::Action;
use crate::scenario::verb::{Group, Verb};

/// Restores the selected links.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mend {
    /// The affected links.
    pub links: Links,
}

pub(super) static KIND: Kind = Kind {
    name: "mend",
    survival: Survival::NoFault,
    verb: Some(Verb {
        name: "repair",
        group: Group::Network,
        usage: "repair [SERVER->SERVER|SERVER<->SERVER|SERVER]",
        help: text!("restores links after `cut`"),
        example: "repair n1->n2",
        parse: |words, context| {
            let links = select::optional_links(words, context)?;
            Ok(Action::Fault(Mend { links }.into()))
        },
    }),
    draw: None,
};

impl fmt::Display for Mend {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "mend{}", Selector::on(self.links))
    }
}

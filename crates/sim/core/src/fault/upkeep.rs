//! Commands that make one server or its operator do a job now: `campaign`, `repair-files`, and ZooKeeper's `snapshot`
//! and `purge`. None of them is a fault. ZooKeeper's verbs are in its own table.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Kind, Survival};
use crate::scenario::verb::{Group, Verb};
use crate::scenario::{Action, Target};

/// Generates a payload struct, and a module with the `Kind`, for each row.
macro_rules! jobs {
    ($($(#[doc = $doc:literal])* $job:ident in $module:ident: $name:literal, $verb:expr;)*) => {$(
        $(#[doc = $doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
        pub struct $job {
            /// The affected server.
            pub target: Target,
        }

        pub(super) mod $module {
            use super::*;

            pub(in crate::fault) static KIND: Kind =
                Kind { name: $name, survival: Survival::NoFault, verb: $verb, draw: None };
        }

        impl fmt::Display for $job {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{} {}", $name, self.target)
            }
        }
    )*};
}

jobs! {
    /// Lets a server's election timer expire.
    Campaign in campaign: "campaign", Some(CAMPAIGN);
    /// Makes a ZooKeeper server save a snapshot.
    Snapshot in snapshot: "snapshot", None;
    /// Deletes a ZooKeeper server's old snapshots and log files.
    Purge in purge: "purge", None;
    /// Repairs a stopped server's data directory in place.
    RepairFiles in repair_files: "repair-files", Some(REPAIR_FILES);
}

const CAMPAIGN: Verb = Verb {
    name: "campaign",
    group: Group::Machines,
    usage: "campaign SERVER|leader",
    help: text!("lets a server's election timer expire now; the others may keep their leader"),
    example: "campaign n1",
    parse: |words, context| {
        Ok(Action::Fault(Campaign { target: words.one_target(context)? }.into()))
    },
};

const REPAIR_FILES: Verb = Verb {
    name: "repair-files",
    group: Group::Disks,
    usage: "repair-files SERVER",
    help: text!("repairs a stopped server's data directory, as `quorarium repair` does"),
    example: "repair-files n1",
    parse: |words, context| {
        Ok(Action::Fault(RepairFiles { target: Target::Node(words.node(context)?) }.into()))
    },
};

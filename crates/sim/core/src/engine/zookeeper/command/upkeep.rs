//! The operator's commands, which zkCli does not have: `snapshot` and `purge`.

use phrase::text;

use crate::fault::{Purge, Snapshot};
use crate::scenario::Action;
use crate::scenario::verb::{Group, Verb};

pub(super) const VERBS: &[Verb] = &[
    Verb {
        name: "snapshot",
        group: Group::Disks,
        usage: "snapshot SERVER|leader",
        help: text!("makes a server save a snapshot now, as the AdminServer of ZooKeeper 3.9 can"),
        example: "snapshot n1",
        parse: |words, context| {
            Ok(Action::Fault(Snapshot { target: words.one_target(context)? }.into()))
        },
    },
    Verb {
        name: "purge",
        group: Group::Disks,
        usage: "purge SERVER|leader",
        help: text!(
            "keeps only the three newest snapshots and their logs, like `zkCleanup.sh -n 3`"
        ),
        example: "purge n1",
        parse: |words, context| {
            Ok(Action::Fault(Purge { target: words.one_target(context)? }.into()))
        },
    },
];

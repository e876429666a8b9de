//! Checks etcd's invariants after every event.
//!
//! ```text
//! world ─→ Facts    the shared cluster state: logs, members, the replayed committed log
//!            ↓
//!          Check    one file per group of invariants, listed in the table below
//!            ↓
//!   CheckResults    violations, and how often each invariant was exercised
//! ```
//!
//! The facts are updated first. Then each check runs with its own state, and never reads another check. A new
//! invariant goes into a check's file, that file's row in the table below, and `sim/view/src/invariant/table.rs`.

#![allow(
    clippy::wildcard_enum_match_arm,
    reason = "a check looks at the few kinds of things that it is about"
)]

mod answers;
mod clients;
mod cluster;
mod deaths;
mod describe;
mod durability;
mod elections;
mod explain;
mod facts;
mod group;
mod history;
#[cfg(test)]
mod history_tests;
mod judge;
mod leadership;
mod lease;
mod lineage;
mod listings;
mod liveness;
mod logs;
mod loss;
mod membership;
mod metadata;
mod names;
mod permissions;
mod store;
mod streams;
mod watch;

use ::etcd::request::WatchResponse;
use sim_core::base::Node;
use sim_core::invariant::{INVARIANTS, Invariant};
use sim_core::machine::{Fatal, Machine};

use crate::{CheckResults, FaultFreeServers, RequestSent, WatchOpened};
use facts::{Facts, StepChanges};
use group::{Answered, Check, Ended, ExternalWatch, Received, Step};
pub use judge::Checks;

macro_rules! checks {
    ($($file:ident $check:ident: $($invariant:ident)*,)*) => {
        /// All checks, in the order of the table.
        #[derive(Clone, Default)]
        struct Every {
            $($file: $file::$check,)*
        }

        /// The invariants that these checks cover, in table order.
        fn invariants() -> Vec<Invariant> {
            const REPORTED: &[&[Invariant]] = &[$(&[$(Invariant::$invariant,)*],)*];
            let is_one = |invariant: &Invariant| REPORTED.iter().any(|all| all.contains(invariant));
            INVARIANTS.iter().copied().filter(is_one).collect()
        }

        /// Each check's file name, source text and invariants.
        #[cfg(test)]
        const FILES: &[(&str, &str, &[Invariant])] = &[$((
            stringify!($file),
            include_str!(concat!(stringify!($file), ".rs")),
            &[$(Invariant::$invariant,)*],
        ),)*];

        impl Every {
            fn stepped(&mut self, facts: &Facts, step: &Step<'_>, changes: &StepChanges, results: &mut CheckResults) {
                $(self.$file.stepped(facts, step, changes, results);)*
            }

            fn received(&mut self, facts: &Facts, received: &Received, results: &mut CheckResults) {
                $(self.$file.received(facts, received, results);)*
            }

            fn died(&mut self, facts: &Facts, node: Node, fatal: &Fatal, results: &mut CheckResults) {
                $(self.$file.died(facts, node, fatal, results);)*
            }

            fn stopped(&mut self, node: Node) {
                $(self.$file.stopped(node);)*
            }

            fn disturbed(&mut self) {
                $(self.$file.disturbed();)*
            }

            fn fault_free(&mut self, facts: &Facts, alone: &FaultFreeServers, results: &mut CheckResults) {
                $(self.$file.fault_free(facts, alone, results);)*
            }

            fn asked(&mut self, facts: &Facts, asked: &RequestSent<'_>) {
                $(self.$file.asked(facts, asked);)*
            }

            fn answered(&mut self, facts: &Facts, answered: &Answered<'_>, results: &mut CheckResults) {
                $(self.$file.answered(facts, answered, results);)*
            }

            fn ended(&mut self, facts: &Facts, ended: &Ended<'_>, results: &mut CheckResults) {
                $(self.$file.ended(facts, ended, results);)*
            }

            fn watch_opened(&mut self, opened: WatchOpened<'_>) {
                $(self.$file.watch_opened(opened);)*
            }

            fn external_watch(&mut self, facts: &Facts, watch: &ExternalWatch<'_>, results: &mut CheckResults) {
                $(self.$file.external_watch(facts, watch, results);)*
            }

            fn watch_closed(&mut self, stream: u64) {
                $(self.$file.watch_closed(stream);)*
            }

            fn watch_received(
                &mut self,
                facts: &Facts,
                stream: u64,
                response: &WatchResponse,
                results: &mut CheckResults,
            ) {
                $(self.$file.watch_received(facts, stream, response, results);)*
            }

            fn at_end(&mut self, facts: &Facts, machines: &[Machine], results: &mut CheckResults) {
                $(self.$file.at_end(facts, machines, results);)*
            }
        }
    };
}

checks! {
    membership Membership: C1 C2 C5 C6,
    elections Elections: R1 R4 R8 R11 C3 C4,
    durability Durability: W1 W2 W3 W4 W5 W6 W7 W8,
    logs Logs: R2 R3 R5 R6 R7 R9 R10,
    clients Clients: Replay Serializable AtMostOnce M3 M6 Permissions,
    lease Leases: L1 L2 L3 L4 L5 L6,
    store Stores: M1 M2 M4 M5 M6 M7 M8,
    metadata StoredMetadata: M5 M9,
    listings Listings: M9,
    permissions Permissions: Permissions,
    watch Watches: WatchOrdered WatchUnique WatchReliable WatchAtomic WatchResumable WatchBookmarkable WatchExact,
    history History: Linearizable,
    liveness Liveness: Liveness,
    deaths Deaths: Fatal,
    leadership Leadership: StableLeader,
    loss Losses: ,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_says_what_each_file_reports_on() {
        for (file, text, invariants) in FILES {
            let code = text.split("#[cfg(test)]").next().expect("there is a first part");
            for invariant in INVARIANTS {
                let variant = format!("{invariant:?}");
                let names = code.split("Invariant::").skip(1);
                let is_reported = names.into_iter().any(|rest| {
                    let name = rest.split(|c: char| !c.is_alphanumeric()).next();
                    name == Some(&variant)
                });
                assert_eq!(invariants.contains(invariant), is_reported, "{file}: {variant}");
            }
        }
    }
}

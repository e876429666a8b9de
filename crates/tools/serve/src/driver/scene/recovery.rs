//! Judges whether a client keeps working through the faults of a scene without a trigger.
//!
//! A fault is exercised if the client has a request or an open watch during it. The client has recovered once it gets a
//! response after the fault, or still watches, and has created every broken watch again. It did not handle the fault if
//! it has not recovered from an error or a broken watch after [`REACTION_NS`] without faults.
//!
//! The faults may repeat without end, so this module keeps counters and no history.

use std::collections::BTreeMap;

use super::REACTION_NS;
use super::action::{ActionKind, ClientAction};
use super::report::{Findings, counted};
use super::verdict::Verdict;

/// At most this many broken watches are tracked.
const WATCHES_MAX: usize = 10_000;

/// What the servers have seen of the client since the first fault.
#[derive(Default)]
pub(super) struct Recovery {
    pub(super) faults: u64,
    exercised: u64,
    recovered: u64,
    errors: u64,
    expiries: u64,
    /// Whether the latest fault is counted in `exercised`.
    is_exercised: bool,
    /// The start of the fault that is in effect.
    began_ns: Option<u64>,
    ended_ns: u64,
    /// The total duration of the faults that have ended.
    faulty_ns: u64,
    /// The fault-free time of the first error that no response has followed.
    failed_ns: Option<u64>,
    /// The broken watches that the client has not created again, with the fault-free time at which each broke.
    broken: BTreeMap<(Vec<u8>, Vec<u8>), u64>,
}

impl Recovery {
    pub(super) fn begin_fault(&mut self, now_ns: u64, is_watching: bool) {
        (self.faults, self.began_ns, self.is_exercised) = (self.faults + 1, Some(now_ns), false);
        if is_watching {
            self.exercise();
        }
    }

    pub(super) fn end_fault(&mut self, now_ns: u64, is_watching: bool) {
        self.faulty_ns += now_ns - self.began_ns.take().unwrap_or(now_ns);
        self.ended_ns = now_ns;
        if is_watching {
            self.check_recovery();
        }
    }

    fn exercise(&mut self) {
        self.exercised += u64::from(!self.is_exercised);
        self.is_exercised = true;
    }

    fn check_recovery(&mut self) {
        // A response during a fault proves little: after a stall, it may go to a client that has already timed out.
        if self.began_ns.is_none() && self.failed_ns.is_none() && self.broken.is_empty() {
            self.recovered = self.exercised;
        }
    }

    /// Reads a clock that stands still during faults, because a client cannot be expected to recover then.
    fn fault_free_ns(&self, now_ns: u64) -> u64 {
        self.began_ns.unwrap_or(now_ns) - self.faulty_ns
    }

    pub(super) fn observe(&mut self, action: &ClientAction) {
        let sent_ns = action.sent_ns.unwrap_or(action.at_ns);
        let is_hit = self.began_ns.is_some() || self.faults > 0 && sent_ns < self.ended_ns;
        let time_ns = self.fault_free_ns(action.at_ns);
        if is_hit {
            self.exercise();
        }
        if action.is_sign_of_life() {
            if action.kind == ActionKind::Watch {
                self.broken.retain(|(key, _), _| !action.covers(key));
            }
            self.expiries += u64::from(action.kind == ActionKind::Expired && self.exercised > 0);
            self.failed_ns = None;
            self.check_recovery();
        } else if is_hit && action.kind == ActionKind::WatchBroken {
            if self.broken.len() < WATCHES_MAX {
                self.broken.entry((action.key.clone(), action.end.clone())).or_insert(time_ns);
            }
        } else if is_hit && matches!(action.kind, ActionKind::Failed | ActionKind::Disconnected) {
            self.errors += u64::from(action.kind == ActionKind::Failed);
            self.failed_ns.get_or_insert(time_ns);
        }
    }

    /// `noun` names one fault, such as "stall".
    pub(super) fn findings(&self, now_ns: u64, noun: &str) -> Findings {
        let faults = counted(self.faults, noun);
        if self.exercised == 0 {
            let line = format!("had no request and no watch during {faults}");
            return (Verdict::NeverExercised, vec![line]);
        }
        let is_overdue = |since_ns: &u64| self.fault_free_ns(now_ns) >= since_ns + REACTION_NS;
        let mut broken = self.broken.iter().filter(|(_, since_ns)| is_overdue(since_ns));
        let broken = broken.next().map(|((key, _), _)| {
            let (all, first) =
                (1 + broken.count(), ClientAction::of(ActionKind::Watch, key).name());
            format!("did not create a broken watch again: {all} in all, the first on {first}")
        });
        let failed = self.failed_ns.filter(is_overdue);
        let failed = failed.map(|_| "made no successful request after an error".to_owned());
        let verdict = if broken.is_some() || failed.is_some() {
            Verdict::NotHandled
        } else if self.recovered > 0 {
            Verdict::Handled
        } else {
            Verdict::NeverExercised
        };
        let lines = [
            Some(format!("was active during {} of {faults}", self.exercised)),
            Some(format!("was seen working again after {} of them", self.recovered)),
            broken,
            failed,
            (self.errors > 0).then(|| format!("got {}", counted(self.errors, "error"))),
            (self.expiries > 0).then(|| "was notified of an expired lease or session".to_owned()),
        ];
        (verdict, lines.into_iter().flatten().collect())
    }
}

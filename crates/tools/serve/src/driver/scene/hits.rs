//! Lists when a scene's faults were in effect, and which requests they hit.
//!
//! Times are the host's time of day in UTC, so that they can be compared with the log of a test. A scene may repeat
//! without end, so both lists have a limit.

use std::fmt;

use serde::{Deserialize, Serialize};
use sim::scenario::MILLISECOND_NS;
use sim::view::timeline::SLOW_NS;

use super::action::ClientAction;

/// The number of faults and of requests that are listed.
const LISTED_MAX: usize = 200;
/// The number of held requests that are listed for one fault.
const HELD_MAX: usize = 5;

/// The faults and requests of one scene.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Hits {
    /// The first faults, in order.
    pub fault_times: Vec<FaultTime>,
    /// The first requests that a fault failed, held or left without a response, in order.
    pub requests: Vec<HitRequest>,
    /// The number of requests that failed or lost their response, and are not listed.
    pub more_requests: u64,
    /// The number of held requests that are not listed.
    pub more_held: u64,
}

/// When a fault was in effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultTime {
    /// In RFC 3339 format.
    pub start: String,
    /// `None` if the fault had not ended.
    pub end: Option<String>,
}

/// A request that a fault hit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HitRequest {
    /// When the request ended, in RFC 3339 format.
    pub time: String,
    /// Such as `put`, or `connect` for a connection that carried no request yet.
    pub operation: String,
    /// The key or path, escaped and shortened. For a transaction, the key of its first write.
    pub key: Option<String>,
    /// What became of the request.
    pub outcome: HitOutcome,
    /// The error, if the request failed.
    pub error: Option<String>,
    /// The longest virtual time that the client can have waited.
    pub waited_ms: Option<u64>,
}

/// What became of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum HitOutcome {
    /// It had no effect.
    Failed,
    /// The client cannot know whether the write took effect.
    Unknown,
    /// It succeeded, but the client did not get the response.
    ResponseLost,
    /// It succeeded after a wait.
    Held,
}

fn time_of_day() -> String {
    format!("{:.3}", crate::time_of_day::now())
}

impl Hits {
    pub(super) fn begin_fault(&mut self) {
        if self.fault_times.len() < LISTED_MAX {
            self.fault_times.push(FaultTime { start: time_of_day(), end: None });
        }
    }

    pub(super) fn end_fault(&mut self) {
        if let Some(fault) = self.fault_times.last_mut() {
            fault.end.get_or_insert_with(time_of_day);
        }
    }

    /// Lists the action if it is a request that failed or waited. Half of the list is reserved for the failures under
    /// `prefix`.
    pub(super) fn add_if_hit(&mut self, action: &ClientAction, prefix: &[u8]) {
        let is_aimed = action.touches(prefix);
        if let Some((outcome, error)) = &action.failure {
            if self.requests.len() < if is_aimed { LISTED_MAX } else { LISTED_MAX / 2 } {
                self.add(action, *outcome, error.clone());
            } else {
                self.more_requests += 1;
            }
        } else if action.sent_ns.is_some_and(|sent_ns| action.at_ns - sent_ns >= SLOW_NS) {
            if is_aimed
                && self.requests.len() < LISTED_MAX / 2
                && self.held_by_last_fault() < HELD_MAX
            {
                self.add(action, HitOutcome::Held, None);
            } else {
                self.more_held += 1;
            }
        }
    }

    fn held_by_last_fault(&self) -> usize {
        let start = self.fault_times.last().map_or("", |fault| &fault.start);
        let since = self.requests.iter().rev().take_while(|request| *request.time >= *start);
        since.filter(|request| request.outcome == HitOutcome::Held).count()
    }

    pub(super) fn add(
        &mut self,
        action: &ClientAction,
        outcome: HitOutcome,
        error: Option<String>,
    ) {
        self.requests.push(HitRequest {
            time: time_of_day(),
            operation: action.operation.to_owned(),
            key: (!action.key.is_empty()).then(|| action.name()),
            outcome,
            error,
            waited_ms: action.sent_ns.map(|sent_ns| (action.at_ns - sent_ns) / MILLISECOND_NS),
        });
    }

    /// A number that changes with the lists.
    pub(super) fn changes(&self) -> usize {
        let has_ended = self.fault_times.last().is_some_and(|fault| fault.end.is_some());
        2 * self.fault_times.len() + usize::from(has_ended) + self.requests.len()
    }

    /// Returns a line for each of the first requests, and lines that count the others. Failures displace held requests.
    pub fn request_lines(&self, most: usize) -> Vec<String> {
        let (held, failed): (Vec<_>, Vec<_>) =
            self.requests.iter().partition(|request| request.outcome == HitOutcome::Held);
        let mut shown: Vec<_> = failed.iter().chain(&held).take(most).collect();
        shown.sort_by_key(|request| &request.time);
        let more = |unlisted: u64, listed: usize, room: usize, verb: &str| {
            let count = unlisted.saturating_add(listed.saturating_sub(room) as u64);
            (count > 0).then(|| format!("and {count} more that {verb}"))
        };
        let more_failed = more(self.more_requests, failed.len(), most, "failed");
        let more_held =
            more(self.more_held, held.len(), most.saturating_sub(failed.len()), "waited");
        shown.iter().map(ToString::to_string).chain(more_failed).chain(more_held).collect()
    }
}

impl fmt::Display for HitRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.time, self.operation)?;
        if let Some(key) = &self.key {
            write!(f, " {key}")?;
        }
        f.write_str(match self.outcome {
            HitOutcome::Failed => ": failed",
            HitOutcome::Unknown => ": has an unknown outcome",
            HitOutcome::ResponseLost => ": succeeded, but its response was lost",
            HitOutcome::Held => ": succeeded",
        })?;
        if let Some(waited_ms @ 1..) =
            self.waited_ms.filter(|ms| self.error.is_some() || *ms >= SLOW_NS / MILLISECOND_NS)
        {
            write!(f, " after up to {waited_ms} ms")?;
        }
        self.error.as_ref().map_or(Ok(()), |error| write!(f, " ({error})"))
    }
}

//! Lists when a scene's faults were in effect, and which requests they hit.
//!
//! Times are the host's time of day in UTC, so that they can be compared with the log of a test. A scene may repeat
//! without end, so both lists have a limit.

use std::fmt;
use std::time::SystemTime;

use serde::{Deserialize, Serialize};
use sim::scenario::MILLISECOND_NS;

use super::action::ClientAction;

/// The number of faults and of requests that are listed.
const LISTED_MAX: usize = 200;

/// The faults and requests of one scene.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Hits {
    /// The first faults, in order.
    pub fault_times: Vec<FaultTime>,
    /// The first requests that got an error or no response during a fault, in order.
    pub requests: Vec<HitRequest>,
    /// The number of such requests that are not listed.
    pub more_requests: u64,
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
    /// The error, unless the response was lost.
    pub error: Option<String>,
    /// The virtual time since the server received the request.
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
    /// The write took effect, but the scene dropped its response.
    ResponseLost,
}

fn time_of_day() -> String {
    let since_epoch = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    format!("{:.3}", jiff::Timestamp::UNIX_EPOCH.checked_add(since_epoch).unwrap_or_default())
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

    /// Lists the action if it is a request that failed. Half of the list is reserved for the keys under `prefix`.
    pub(super) fn add_if_failed(&mut self, action: &ClientAction, prefix: &[u8]) {
        let Some((outcome, error)) = &action.failure else { return };
        let limit = if action.touches(prefix) { LISTED_MAX } else { LISTED_MAX / 2 };
        if self.requests.len() < limit {
            self.add(action, *outcome, Some(error.clone()));
        } else {
            self.more_requests += 1;
        }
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

    /// Returns a line for each of the first requests, and a line that counts the others.
    pub fn request_lines(&self, most: usize) -> Vec<String> {
        let more =
            self.more_requests.saturating_add(self.requests.len().saturating_sub(most) as u64);
        let more = (more > 0).then(|| format!("and {more} more"));
        self.requests.iter().take(most).map(HitRequest::to_string).chain(more).collect()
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
            HitOutcome::ResponseLost => ": took effect, but its response was lost",
        })?;
        if let (Some(waited_ms @ 1..), Some(_)) = (self.waited_ms, &self.error) {
            write!(f, " after {waited_ms} ms")?;
        }
        self.error.as_ref().map_or(Ok(()), |error| write!(f, " ({error})"))
    }
}

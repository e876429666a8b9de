//! `/health`, `/livez` and `/readyz`. A check decides from the server's status, or asks its caller for a [`Read`].
//!
//! Source: etcd release-3.5, `server/etcdserver/api/etcdhttp/health.go`.

use etcd::release::{Rule, Version};
use etcd::request::{Alarm, AlarmKind, StatusReply};

use crate::json::string;

/// An HTTP status and a body.
pub type Response = (u16, String);

/// A read of the key `health`. The check passes if the server serves it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Read {
    /// Whether the server may respond without a quorum.
    pub is_serializable: bool,
    /// The time limit, unless it is that of any request.
    pub timeout_ns: Option<u64>,
}

/// One check of `/livez` or `/readyz`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Check {
    /// No corruption alarm is active.
    DataCorruption,
    /// The server can read its own data.
    SerializableRead,
    /// The server can reach a quorum.
    LinearizableRead,
    /// The server is a voter.
    NonLearner,
}

impl Check {
    fn name(self) -> &'static str {
        match self {
            Check::DataCorruption => "data_corruption",
            Check::SerializableRead => "serializable_read",
            Check::LinearizableRead => "linearizable_read",
            Check::NonLearner => "non_learner",
        }
    }

    /// Returns the read that decides the check. Without one, [`Check::judge`] decides.
    pub fn read(self) -> Option<Read> {
        let is_serializable = self == Check::SerializableRead;
        (is_serializable || self == Check::LinearizableRead)
            .then_some(Read { is_serializable, timeout_ns: None })
    }

    /// Returns the problem that the status shows.
    pub fn judge(self, status: &StatusReply) -> Result<(), String> {
        let is_corrupt = status.alarms.iter().any(|alarm| alarm.kind == AlarmKind::Corrupt);
        if self == Check::DataCorruption && is_corrupt {
            return Err("alarm activated: CORRUPT".to_owned());
        }
        if self == Check::NonLearner && status.is_learner {
            return Err("not supported for learner".to_owned());
        }
        Ok(())
    }
}

/// Returns all checks of a probe, or the one that the path names, apart from those that the query excludes. Returns `None`
/// if the release has no such path.
pub fn checks_at(version: Version, path: &str, query: &str) -> Option<Vec<Check>> {
    let parts: Vec<&str> = path.split('/').collect();
    let mut checks = match parts[..] {
        ["", "livez"] | ["", "livez", _] => vec![Check::SerializableRead],
        ["", "readyz"] | ["", "readyz", _] => {
            let mut all =
                vec![Check::DataCorruption, Check::SerializableRead, Check::LinearizableRead];
            all.extend(version.has(Rule::LEARNERS_ARE_NOT_READY).then_some(Check::NonLearner));
            all
        }
        _ => return None,
    };
    checks.retain(|check| parts.get(2).is_none_or(|name| *name == check.name()));
    let exists = !checks.is_empty() && version.has(Rule::HAS_PROBES);
    checks.retain(|check| !has_parameter(query, "exclude", check.name()));
    exists.then_some(checks)
}

/// Returns the response of a probe whose checks had these results.
pub fn probe(results: &[(Check, Result<(), String>)], query: &str) -> Response {
    let line = |(check, result): &(Check, Result<(), String>)| match result {
        Ok(()) => format!("[+]{} ok\n", check.name()),
        Err(why) => format!("[-]{} failed: {why}\n", check.name()),
    };
    let report: String = results.iter().map(line).collect();
    if results.iter().any(|(_, result)| result.is_err()) {
        return (503, report + "\n");
    }
    let is_verbose = form_urlencoded::parse(query.as_bytes()).any(|(name, _)| name == "verbose");
    (200, if is_verbose { report + "ok\n" } else { "ok\n".to_owned() })
}

/// Begins `/health`. Returns the read that a server with a leader and without an alarm must serve, or else the response.
pub fn begin_summary(
    version: Version,
    status: &StatusReply,
    query: &str,
) -> Result<Read, Response> {
    let is_excluded = |alarm: &Alarm| {
        version.has(Rule::HEALTH_EXCLUDES_ALARMS)
            && has_parameter(query, "exclude", alarm.kind.name())
    };
    if let Some(alarm) = status.alarms.iter().find(|alarm| !is_excluded(alarm)) {
        return Err(summary(version, Some(&format!("ALARM {}", alarm.kind.name()))));
    }
    let is_serializable = version.has(Rule::HEALTH_MAY_BE_SERIALIZABLE)
        && has_parameter(query, "serializable", "true");
    if !is_serializable && status.leader == 0 {
        return Err(summary(version, Some("RAFT NO LEADER")));
    }
    let timeout_ns = (!version.has(Rule::HEALTH_USES_RANGE)).then_some(1_000_000_000);
    Ok(Read { is_serializable, timeout_ns })
}

/// Returns the response of `/health` after its read.
pub fn end_summary(version: Version, read: Result<(), String>) -> Response {
    summary(version, read.err().map(|error| format!("RANGE ERROR:{error}")).as_deref())
}

fn summary(version: Version, problem: Option<&str>) -> Response {
    let reason = if version.has(Rule::HEALTH_HAS_REASON) {
        format!(r#","reason":{}"#, string(problem.unwrap_or_default()))
    } else {
        String::new()
    };
    match problem {
        None => (200, format!(r#"{{"health":"true"{reason}}}"#)),
        Some(_) => (503, format!("{{\"health\":\"false\"{reason}}}\n")),
    }
}

fn has_parameter(query: &str, name: &str, value: &str) -> bool {
    form_urlencoded::parse(query.as_bytes()).any(|pair| pair.0 == name && pair.1 == value)
}

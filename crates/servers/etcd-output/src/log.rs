//! Formats a log line as etcd's zap logger does.

use crate::json::string;

const SECOND_NS: u64 = 1_000_000_000;

/// The severity of a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    /// Normal operation.
    Info,
    /// A problem that the process survives.
    Warn,
    /// The process exits with status 1.
    Fatal,
    /// The process exits with status 2.
    Panic,
}

/// Returns the date and time of a virtual time. A run begins on 1 January 2026, and ends within that month.
pub fn timestamp(now_ns: u64) -> String {
    let (seconds, micros) = (now_ns / SECOND_NS, now_ns % SECOND_NS / 1_000);
    let (day, hour, minute) = (1 + seconds / 86_400, seconds / 3_600 % 24, seconds / 60 % 60);
    format!("2026-01-{day:02}T{hour:02}:{minute:02}:{:02}.{micros:06}Z", seconds % 60)
}

/// Returns one line of JSON. `fields` has the members after the message, and may be empty. A `caller` may start with the
/// logger's name and a space.
pub fn log_line(level: Level, now_ns: u64, caller: &str, message: &str, fields: &str) -> String {
    let (name, end) = match level {
        Level::Info => ("info", ""),
        Level::Warn => ("warn", ""),
        Level::Fatal => ("fatal", r#","stacktrace":"…""#),
        Level::Panic => ("panic", r#","stacktrace":"…""#),
    };
    let source = match caller.split_once(' ') {
        Some((logger, caller)) => format!(r#""logger":"{logger}","caller":"{caller}""#),
        None => format!(r#""caller":"{caller}""#),
    };
    let (time, message, comma) =
        (timestamp(now_ns), string(message), if fields.is_empty() { "" } else { "," });
    format!(r#"{{"level":"{name}","ts":"{time}",{source},"msg":{message}{comma}{fields}{end}}}"#)
}

//! Formats WAL errors as each etcd release logs them.

use crate::read::kind::WAL_DIRECTORY;
use crate::verify::advice::Cause;
use crate::verify::reading::Stop;
use crate::verify::{FatalExit, Release, Rule};
use etcd::wal::{Segment, WalError};

/// The log message for a WAL error, in the zap format and in the older format.
pub(super) type Message = [&'static str; 2];

pub(super) const DISCOVERY: Message = ["discovery failed: {}"; 2];
pub(super) const OPEN: Message = ["failed to open WAL: {}", "open wal error: {}"];
pub(super) const READ: Message =
    ["failed to read WAL, cannot be repaired: {}", "read wal error ({}) and cannot be repaired"];
pub(super) const REPAIR: Message =
    ["failed to repair WAL: {}", "WAL error ({}) cannot be repaired"];

/// Formats a WAL error as `release` logs it.
pub(super) fn message(during: Message, release: Release, error: &WalError) -> String {
    during[usize::from(!release.has(Rule::LOGS_ONLY_WITH_ZAP))].replace("{}", &error.reason())
}

/// Converts a WAL error to a startup failure with its location.
pub(super) fn death(
    during: Message,
    release: Release,
    stop: &Stop,
    segments: &[Segment],
) -> FatalExit {
    match stop {
        Stop::Error(error) => {
            let exit = FatalExit::new(message(during, release, error));
            let is_long = matches!(error, WalError::RecordTooLarge { .. });
            let exit = if is_long { exit.because(Cause::LongRecord) } else { exit };
            match error.place() {
                Some((file, offset)) => exit.placed(&format!("{WAL_DIRECTORY}{file}"), offset),
                None => exit,
            }
        }
        Stop::Panic { message, position } => {
            let file = format!("{WAL_DIRECTORY}{}", segments[position.segment].name);
            FatalExit::new(message.clone()).placed(&file, position.offset)
        }
    }
}

//! The logging interface. Logging is disabled by default and then has no runtime cost.

use std::fmt;

use crate::decision::Decision;

/// The severity of a log line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// Details about a single message.
    Debug,
    /// A change of role, configuration or log.
    Info,
    /// An unusual event.
    Warning,
    /// An event that should never occur.
    Error,
}

/// Receives a node's log lines. The text matches upstream's log lines exactly.
pub trait Logger {
    /// Whether logging is enabled. If this returns false, the node does not format log lines.
    fn enabled(&self) -> bool {
        true
    }

    /// Logs one line. The line has no trailing newline.
    fn log(&self, level: Level, line: fmt::Arguments<'_>);

    /// Receives a decision where the node makes it, even if logging is not enabled. A message causes at most one.
    #[inline]
    fn decided(&mut self, _decision: Decision) {}
}

/// A logger that discards everything.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Silent;

impl Logger for Silent {
    #[inline]
    fn enabled(&self) -> bool {
        false
    }

    fn log(&self, _level: Level, _line: fmt::Arguments<'_>) {}
}

/// Logs a line. The arguments are evaluated only if the logger is enabled.
macro_rules! log {
    ($logger:expr, $level:ident, $($arg:tt)+) => {
        if $crate::logger::Logger::enabled(&$logger) {
            $crate::logger::Logger::log(
                &$logger,
                $crate::logger::Level::$level,
                format_args!($($arg)+),
            );
        }
    };
}

pub(crate) use log;

//! Writes log lines in etcd's JSON format, as `--log-level` and `--log-outputs` select.

use std::io::{self, Write};

use super::flags::Flags;
use crate::output::write_json;

/// The severity of a line.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Level {
    #[default]
    Info,
    Warn,
    Fatal,
}

enum Output {
    Stderr,
    Stdout,
    File(std::fs::File),
}

/// The destinations of the log.
pub(super) struct Log {
    level: Level,
    outputs: Vec<Output>,
}

impl Default for Log {
    fn default() -> Log {
        Log { level: Level::Info, outputs: vec![Output::Stderr] }
    }
}

impl Log {
    pub(super) fn open(flags: &Flags) -> Result<Log, String> {
        let level = match flags.text("log-level").to_lowercase().as_str() {
            "debug" | "info" | "" => Level::Info,
            "warn" => Level::Warn,
            "error" | "dpanic" | "panic" | "fatal" => Level::Fatal,
            other => {
                return Err(format!(
                    "--log-level {other}: expected debug, info, warn, error, panic or fatal"
                ));
            }
        };
        let output = |name: String| match name.as_str() {
            "default" | "stderr" => Ok(Output::Stderr),
            "stdout" => Ok(Output::Stdout),
            "systemd/journal" => {
                Err("--log-outputs systemd/journal is refused: use stderr or a file".to_owned())
            }
            path => {
                let file = ::serve::private_file::options().append(true).create(true).open(path);
                file.map(Output::File).map_err(|error| format!("--log-outputs {path}: {error}"))
            }
        };
        Ok(Log {
            level,
            outputs: flags.list("log-outputs").into_iter().map(output).collect::<Result<_, _>>()?,
        })
    }

    pub(super) fn write(&self, level: Level, message: &str, fields: &[(&str, String)]) {
        if level < self.level {
            return;
        }
        let line = line(level, message, fields);
        for output in &self.outputs {
            // A harness may have closed its end of the pipe, which must not stop the server.
            let _ = match output {
                Output::Stderr => io::stderr().write_all(line.as_bytes()),
                Output::Stdout => io::stdout().write_all(line.as_bytes()),
                Output::File(file) => (&*file).write_all(line.as_bytes()),
            };
        }
    }
}

fn line(level: Level, message: &str, fields: &[(&str, String)]) -> String {
    let level = match level {
        Level::Info => "info",
        Level::Warn => "warn",
        Level::Fatal => "fatal",
    };
    let now = ::serve::time_of_day::now();
    let head =
        [("level", level.to_owned()), ("ts", format!("{now:.6}")), ("msg", message.to_owned())];
    let pair = |(name, value): &(&str, String)| {
        let mut json = Vec::new();
        write_json(&mut json, value).expect("a string can be written to memory");
        format!("\"{name}\":{}", String::from_utf8_lossy(&json))
    };
    let pairs: Vec<String> = head.iter().chain(fields).map(pair).collect();
    format!("{{{}}}\n", pairs.join(","))
}

#[cfg(test)]
mod tests {
    use ::serve::terminal::is_control;
    use serde_json::Value;

    use super::*;

    #[test]
    fn a_line_is_json_without_control_characters() {
        let text = "a\n\"\u{1b}[2J\u{9b}\u{202e}";
        let line = line(Level::Warn, text, &[("path", text.to_owned())]);
        assert!(!line.trim_end().contains(is_control), "{line}");
        let parsed: Value = serde_json::from_str(&line).unwrap();
        assert_eq!([&parsed["level"], &parsed["msg"], &parsed["path"]], ["warn", text, text]);
    }
}

//! Writes a run's trace to a file, as JSON lines or in Chrome's trace event format.
//!
//! Perfetto (ui.perfetto.dev) and Chrome's trace viewer read the second format. Each server appears as a process. Its
//! uptime, fsyncs and sent messages are spans, and its log lines are instant events. Its sizes are counters. One more
//! process has all client requests.

mod counters;

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::Path;

use serde_json::{Value, json};
use sim::World;
use sim::scenario::Node;
use sim::trace::{Record, TraceEvent, describe_record};
use sim_tools::viewer::describe_message;

use self::counters::Counters;
use crate::output::write_json;

/// The format of a trace file.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Form {
    /// One JSON line per trace record.
    #[default]
    Lines,
    /// One JSON document for the Perfetto trace viewer.
    Perfetto,
}

/// A trace file that is being written.
pub(crate) struct TraceFile {
    out: BufWriter<File>,
    form: Form,
    counters: Counters,
    written: io::Result<()>,
}

impl TraceFile {
    pub(crate) fn create(path: &Path, form: Form, servers: u32) -> io::Result<TraceFile> {
        let mut out = BufWriter::new(::serve::private_file::create(path)?);
        if form == Form::Perfetto {
            write!(
                out,
                r#"{{"displayTimeUnit":"ns","traceEvents":[{}"#,
                named(CLIENTS, "clients")
            )?;
            for node in (1..=servers).map(Node) {
                write!(out, ",\n{}", named(node.0, &node.to_string()))?;
            }
        }
        Ok(TraceFile { out, form, counters: Counters::default(), written: Ok(()) })
    }

    /// Writes the world's latest event. `finish` reports the first write error.
    pub(crate) fn write(&mut self, world: &World) {
        if self.written.is_ok() {
            self.written = self.write_event(world);
        }
    }

    fn write_event(&mut self, world: &World) -> io::Result<()> {
        let mut records = world.trace().of_event(world.event()).into_iter();
        match self.form {
            Form::Lines => records.try_for_each(|record| line(&mut self.out, record)),
            Form::Perfetto => {
                let mut all = records.flat_map(events).chain(self.counters.changes(world));
                all.try_for_each(|event| {
                    self.out.write_all(b",\n")?;
                    write_json(&mut self.out, &event)
                })
            }
        }
    }

    pub(crate) fn finish(mut self) -> io::Result<()> {
        self.written?;
        if self.form == Form::Perfetto {
            self.out.write_all(b"]}\n")?;
        }
        self.out.flush()
    }
}

fn line(out: &mut impl Write, record: &Record) -> io::Result<()> {
    write_json(out, record)?;
    out.write_all(b"\n")
}

/// The process ID for all clients. Servers use their own numbers.
const CLIENTS: u32 = 0;

fn named(process: u32, name: &str) -> Value {
    json!({"ph": "M", "pid": process, "name": "process_name", "args": {"name": name}})
}

/// Converts a record to trace events.
#[expect(clippy::wildcard_enum_match_arm, reason = "most of what happens is a part of a span")]
fn events(record: &Record) -> Vec<Value> {
    let at = |ns: u64| Value::from(serde_json::Number::from_f64(microseconds(ns)));
    let span = |phase: &str, process: u32, kind: &str, id: String, name: &str| json!({"ph": phase, "pid": process, "tid": 0, "cat": kind, "id": id, "name": name, "ts": at(record.at_ns)});
    let mut events = match &record.what {
        TraceEvent::Booted(node, boots) => {
            vec![span("b", node.0, "power", node.to_string(), &format!("runs, boot {boots}"))]
        }
        TraceEvent::PowerCut { node, .. } | TraceEvent::Died(node, _) => {
            vec![span("e", node.0, "power", node.to_string(), "")]
        }
        TraceEvent::SyncIssued(node, ticket, ends_ns) => {
            let id = format!("{node} {ticket:?}");
            let mut end = span("e", node.0, "fsync", id.clone(), "fsync");
            end["ts"] = at(*ends_ns);
            vec![span("b", node.0, "fsync", id, "fsync"), end]
        }
        TraceEvent::Sent { flight, from, to, message, .. } => {
            let (name, says) = describe_message(message);
            let mut begun =
                span("b", from.0, "message", flight.to_string(), &format!("{name} to {to}"));
            begun["args"] = json!({"says": says});
            vec![begun]
        }
        TraceEvent::Delivered { flight, from, .. } => {
            vec![span("e", from.0, "message", flight.to_string(), "")]
        }
        TraceEvent::Lost { flight, from, reason, .. } if *flight > 0 => {
            let mut end = span("e", from.0, "message", flight.to_string(), "");
            end["args"] = json!({"lost": format!("{reason:?}")});
            vec![end]
        }
        TraceEvent::Requested { request, node, command, .. } => {
            let name = format!("{} at {node}", command.without_bytes());
            vec![span("b", CLIENTS, "request", request.to_string(), &name)]
        }
        TraceEvent::Ended { request, outcome, .. } => {
            let mut end = span("e", CLIENTS, "request", request.to_string(), "");
            end["args"] = json!({"ended": format!("{outcome:?}")});
            vec![end]
        }
        _ => Vec::new(),
    };
    events.extend(describe_record(&record.what).map(|(node, text)| {
        let process = node.map_or(CLIENTS, |node| node.0);
        json!({"ph": "i", "s": "p", "pid": process, "tid": 0, "name": text, "ts": at(record.at_ns)})
    }));
    events
}

#[expect(
    clippy::cast_precision_loss,
    reason = "exact to the nanosecond for the first hundred days"
)]
fn microseconds(ns: u64) -> f64 {
    ns as f64 / 1_000.0
}

//! Formats the output of `get`: the formats of `etcdctl get`, and `--json`.
//!
//! Keys are written as they are read, so memory use does not grow with their number. Source:
//! `etcdctl/ctlv3/command/printer*.go`.

use std::fmt::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use etcd::request::{KeyValue, ResponseHeader};
use etcd_output::{fields, json};
use serde::Serialize;

use crate::failure::Failure;
use crate::output::Output;

/// An output format.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// One line per key and one line per value.
    Simple {
        /// Omit the keys.
        values_only: bool,
        /// Write each byte as `\x00`.
        is_hex: bool,
    },
    /// `-w fields`: a line for each field.
    Fields,
    /// `-w json`: etcdctl's JSON, which omits empty fields.
    EtcdctlJson,
    /// `--json`: includes keys, values and count even if they are empty. The header has only the revision.
    Json,
}

/// The fields that follow the keys.
#[derive(Debug, Clone, Copy)]
pub(super) struct Footer {
    /// Whether `--limit` omitted some keys.
    pub(super) more: bool,
    /// The number of keys in the range.
    pub(super) count: i64,
    /// Whether `--count-only` was given.
    pub(super) is_count_only: bool,
}

/// A key-value pair with etcdctl's JSON field names.
#[derive(Debug, Serialize)]
pub(crate) struct Kv {
    key: String,
    create_revision: i64,
    mod_revision: i64,
    version: i64,
    value: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    lease: Option<i64>,
}

impl Kv {
    pub(crate) fn of(kv: &KeyValue) -> Kv {
        let &KeyValue { create_revision, mod_revision, version, lease, .. } = kv;
        let lease = Some(lease).filter(|lease| *lease != 0);
        let (key, value) = (STANDARD.encode(&kv.key), STANDARD.encode(&kv.value));
        Kv { key, create_revision, mod_revision, version, value, lease }
    }
}

/// Writes the result incrementally.
pub(super) struct Answer {
    form: Form,
    output: Output,
    has_keys: bool,
}

impl Answer {
    pub(super) fn begin(form: Form, header: ResponseHeader) -> Result<Answer, Failure> {
        let mut output = Output::new();
        let revision = header.revision;
        match form {
            Form::Simple { .. } => {}
            Form::Json => output.text(&format!("{{\"header\":{{\"revision\":{revision}}}"))?,
            Form::EtcdctlJson => {
                output.text(&format!("{{\"header\":{}", json::Object::of_header(&header).end()))?;
            }
            Form::Fields => output.lines(&fields::header(&header))?,
        }
        Ok(Answer { form, output, has_keys: false })
    }

    pub(super) fn is_closed(&self) -> bool {
        self.output.is_closed()
    }

    pub(super) fn key(&mut self, kv: &KeyValue) -> Result<(), Failure> {
        let is_first = !std::mem::replace(&mut self.has_keys, true);
        match self.form {
            Form::Simple { values_only: true, is_hex: false } => self.output.raw_line(&kv.value),
            Form::Simple { values_only, is_hex } => {
                let parts = [(!values_only).then_some(&kv.key), Some(&kv.value)];
                parts.into_iter().flatten().try_for_each(|bytes| {
                    if is_hex { self.output.line(&hex(bytes)) } else { self.output.bytes(bytes) }
                })
            }
            Form::Fields => self.output.lines(&fields::pair(kv)),
            Form::Json | Form::EtcdctlJson => {
                self.output.text(if is_first { ",\"kvs\":[" } else { "," })?;
                if self.form == Form::Json {
                    self.output.part(&Kv::of(kv))
                } else {
                    self.output.text(&json::pair(kv))
                }
            }
        }
    }

    pub(super) fn end(mut self, foot: Footer) -> Result<(), Failure> {
        let Footer { more, count, is_count_only } = foot;
        match self.form {
            // etcdctl supports `--count-only` only with `-w fields`.
            Form::Simple { .. } if is_count_only => self.output.line(&count.to_string())?,
            Form::Simple { .. } => {}
            Form::Fields => self.output.lines(&fields::footer(more, count))?,
            Form::Json | Form::EtcdctlJson => {
                let is_ours = self.form == Form::Json;
                let kvs = match (self.has_keys, is_ours && !is_count_only) {
                    (true, _) => "]",
                    (false, true) => ",\"kvs\":[]",
                    (false, false) => "",
                };
                let more = if more { ",\"more\":true" } else { "" };
                let count = if count != 0 || is_ours {
                    format!(",\"count\":{count}")
                } else {
                    String::new()
                };
                self.output.line(&format!("{kvs}{more}{count}}}"))?;
            }
        }
        self.output.finish()
    }
}

fn hex(bytes: &[u8]) -> String {
    let mut text = String::new();
    for byte in bytes {
        write!(text, "\\x{byte:02x}").expect("a string takes all");
    }
    text
}

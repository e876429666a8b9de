//! Prints Kubernetes objects as YAML or JSON, singly or in a `List` as `kubectl get` does.

use clap::ValueEnum;
use etcd_datadir::Origin;
use kubernetes::{Object, to_yaml};
use serde::Serialize as _;
use serde_json::ser::{PrettyFormatter, Serializer};

use crate::failure::Failure;
use crate::output::Output;

/// The format of a decoded object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    Yaml,
    Json,
}

/// Describes where a version was read.
pub(crate) fn origin(origin: Origin) -> String {
    match origin {
        Origin::Database => "database".into(),
        Origin::Log(index) => format!("WAL entry {index}"),
        Origin::FreePage(page) => format!("free page {page}"),
    }
}

/// Returns the index of the log entry, for a version that only the log has.
pub(crate) fn entry_index(origin: Origin) -> Option<u64> {
    if let Origin::Log(index) = origin { Some(index) } else { None }
}

/// Formats a revision that may be unknown.
pub(crate) fn revision(revision: Option<i64>) -> String {
    revision.map_or("?".into(), |revision| revision.to_string())
}

/// Explains the question mark of [`revision`].
pub(crate) const UNKNOWN_REVISION: &str = "revision ? means that the WAL has the request, but the files do not show whether it took effect";

impl Format {
    /// Writes one object.
    pub(crate) fn print(self, output: &mut Output, object: &Object) -> Result<(), Failure> {
        match self {
            Format::Yaml => output.raw(to_yaml(object).as_bytes()),
            Format::Json => output.raw_line(json(object).as_bytes()),
        }
    }

    /// Writes a `List`. Only one item is in memory at a time.
    pub(crate) fn print_list(
        self,
        output: &mut Output,
        items: impl Iterator<Item = Result<Object, Failure>>,
    ) -> Result<(), Failure> {
        let mut items = items.peekable();
        let is_empty = items.peek().is_none();
        output.raw(match self {
            Format::Yaml if is_empty => b"apiVersion: v1\nitems: []\n",
            Format::Yaml => b"apiVersion: v1\nitems:\n",
            Format::Json => b"{\n    \"apiVersion\": \"v1\",\n    \"items\": [",
        })?;
        while let Some(item) = items.next().filter(|_| !output.is_closed()) {
            let text = match self {
                Format::Yaml => to_yaml(&[item?]),
                Format::Json => {
                    let end = if items.peek().is_some() { "," } else { "\n    " };
                    format!("\n{}", json(&item?)).replace('\n', "\n        ") + end
                }
            };
            output.raw(text.as_bytes())?;
        }
        output.raw(match self {
            Format::Yaml => b"kind: List\n",
            Format::Json => b"],\n    \"kind\": \"List\"\n}\n",
        })
    }
}

fn json(object: &Object) -> String {
    let mut serializer =
        Serializer::with_formatter(Vec::new(), PrettyFormatter::with_indent(b"    "));
    object.serialize(&mut serializer).expect("writing JSON to memory cannot fail");
    String::from_utf8(serializer.into_inner()).expect("JSON is UTF-8")
}

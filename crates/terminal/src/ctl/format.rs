//! The formats of `--write-out`.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use etcd::request::{KeyValue, ResponseHeader};
use sim::engine::etcd::{json, json_list};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Format {
    Simple,
    Json,
    Table,
    Fields,
}

/// Prints rows as a table, or else each on a line with commas.
pub(super) fn rows(format: Format, titles: &str, rows: &[Vec<String>]) -> String {
    if format != Format::Table {
        return rows.iter().map(|row| row.join(", ") + "\n").collect();
    }
    let titles: Vec<&str> = titles.split(',').collect();
    let width = |column: usize| {
        rows.iter()
            .map(|row| row[column].trim())
            .chain([titles[column]])
            .map(|cell| cell.chars().count())
            .max()
    };
    let widths: Vec<usize> = (0..titles.len()).filter_map(width).collect();
    let line = |[left, middle, right]: [&str; 3], cell: &dyn Fn(usize, usize) -> String| {
        let cells: Vec<String> =
            widths.iter().enumerate().map(|(column, width)| cell(column, *width)).collect();
        format!("{left}{}{right}\n", cells.join(middle))
    };
    let rule = |corners| line(corners, &|_, width| "─".repeat(width + 2));
    let mut table = rule(["┌", "┬", "┐"])
        + &line(["│"; 3], &|column, width| format!(" {:^width$} ", titles[column]));
    if !rows.is_empty() {
        table += &rule(["├", "┼", "┤"]);
    }
    table.extend(
        rows.iter().map(|row| {
            line(["│"; 3], &|column, width| format!(" {:>width$} ", row[column].trim()))
        }),
    );
    table + &rule(["└", "┴", "┘"])
}

/// A JSON object in the order of its fields. As in Go, a field with the zero value is usually left out.
#[derive(Default)]
pub(super) struct Object(Vec<String>);

impl Object {
    /// Creates an object with the header of a response.
    pub(super) fn with(header: &ResponseHeader) -> Object {
        Object::default().json("header", &Object::of_header(header).end())
    }

    pub(super) fn of_header(header: &ResponseHeader) -> Object {
        let ids = Object::default()
            .value("cluster_id", &header.cluster_id)
            .value("member_id", &header.member_id);
        ids.value("revision", &header.revision).value("raft_term", &header.raft_term)
    }

    pub(super) fn of_pair(pair: &KeyValue) -> String {
        let revisions = Object::default()
            .text("key", &STANDARD.encode(&pair.key))
            .value("create_revision", &pair.create_revision);
        let version =
            revisions.value("mod_revision", &pair.mod_revision).value("version", &pair.version);
        version.text("value", &STANDARD.encode(&pair.value)).value("lease", &pair.lease).end()
    }

    /// Adds a field, whatever its value.
    pub(super) fn json(mut self, name: &str, value: &str) -> Object {
        self.0.push(format!("\"{name}\":{value}"));
        self
    }

    /// Adds a number, a boolean or JSON text, unless it is the zero value.
    pub(super) fn value(self, name: &str, value: &dyn std::fmt::Display) -> Object {
        let value = value.to_string();
        if matches!(value.as_str(), "" | "0" | "false" | "[]" | "\"\"") {
            self
        } else {
            self.json(name, &value)
        }
    }

    pub(super) fn text(self, name: &str, text: &str) -> Object {
        self.value(name, &json(text))
    }

    pub(super) fn texts(self, name: &str, texts: &[String]) -> Object {
        self.value(name, &json_list(texts))
    }

    pub(super) fn end(self) -> String {
        format!("{{{}}}", self.0.join(","))
    }
}

/// Returns a JSON array of these JSON values.
pub(super) fn array(items: impl Iterator<Item = String>) -> String {
    format!("[{}]", items.collect::<Vec<_>>().join(","))
}

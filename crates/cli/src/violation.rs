//! Violations and lost writes as the CLI reports them.

use serde::{Deserialize, Serialize};
use sim::check::{Loss, RecordPlace, Violation};
use sim::link::Link;
use sim::scenario::{Scenario, print_time};

/// A row of `violations`.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Row {
    check: String,
    name: String,
    event: u64,
    virtual_ns: u64,
    nodes: Vec<String>,
    requests: Vec<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    index: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    term: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    revision: Option<i64>,
    records: Vec<Record>,
    detail: String,
    /// Opens the page just before it; missing when the scenario is too long for a link.
    #[serde(skip_serializing_if = "Option::is_none")]
    link: Option<String>,
    /// Why there is none.
    #[serde(skip)]
    without_link: Option<String>,
}

/// Where a server wrote the entry.
#[derive(Debug, Serialize, Deserialize)]
struct Record {
    node: String,
    file: String,
    offset: u64,
    length: u64,
}

/// A row of `lost_writes`.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct LossRow {
    event: u64,
    virtual_ns: u64,
    node: String,
    cause: String,
    count: usize,
    writes: Vec<String>,
    detail: String,
}

impl LossRow {
    pub(crate) fn of(loss: &Loss) -> LossRow {
        LossRow {
            event: loss.event,
            virtual_ns: loss.virtual_ns,
            node: loss.node.to_string(),
            cause: loss.cause.to_string(),
            count: loss.count,
            writes: loss.writes.clone(),
            detail: loss.detail.to_string(),
        }
    }

    pub(crate) fn line(&self) -> String {
        let LossRow { detail, event, virtual_ns, .. } = self;
        format!("  ! data loss: {detail} (event {event}, {})", print_time(*virtual_ns))
    }
}

impl Record {
    fn of(place: &RecordPlace) -> Record {
        let RecordPlace { node, file, offset, length } = place;
        Record { node: node.to_string(), file: file.clone(), offset: *offset, length: *length }
    }
}

impl Row {
    /// Of a violation in the run of a scenario, whose seed is that of the run.
    pub(crate) fn of(violation: &Violation, scenario: &Scenario) -> Row {
        let moment = violation.event.saturating_sub(1);
        let link = Link::new(scenario.clone(), moment, None, String::new()).encode();
        let without_link = link.as_ref().err().map(ToString::to_string);
        Row {
            check: violation.promise.id().to_owned(),
            name: violation.promise.info().name.to_owned(),
            event: violation.event,
            virtual_ns: violation.virtual_ns,
            nodes: violation.nodes.iter().map(ToString::to_string).collect(),
            requests: violation.requests.clone(),
            index: Some(violation.index).filter(|index| *index > 0),
            term: Some(violation.term).filter(|term| *term > 0),
            revision: Some(violation.revision).filter(|revision| *revision > 0),
            records: violation.records.iter().map(Record::of).collect(),
            detail: violation.detail.to_string(),
            link: link.ok(),
            without_link,
        }
    }

    /// For people: what was found, what it is about, where that was written, and how to see it.
    pub(crate) fn lines(&self) -> Vec<String> {
        let Row { check, name, event, virtual_ns, detail, .. } = self;
        let time = print_time(*virtual_ns);
        let mut lines = vec![format!("  ✗ {check} {name}: {detail} (event {event}, {time})")];
        let of_term = self.term.map_or_else(String::new, |term| format!(" of term {term}"));
        let index = self.index.map(|index| format!("entry {index}{of_term}"));
        let revision = self.revision.map(|revision| format!("revision {revision}"));
        let requests = self.requests.iter().map(|request| format!("request {request}"));
        let about: Vec<_> = index.into_iter().chain(revision).chain(requests).collect();
        if !about.is_empty() {
            lines.push(format!("    about {}", about.join(", ")));
        }
        lines.extend(self.records.iter().map(|Record { node, file, offset, length }| {
            format!("    written by {node} in {file}, {length} bytes at offset {offset}")
        }));
        lines.extend(self.link.iter().map(|link| format!("    just before it: {link}")));
        lines.extend(self.without_link.iter().map(|why| format!("    no link to it: {why}")));
        lines
    }
}

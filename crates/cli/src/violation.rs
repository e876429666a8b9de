//! Formats invariant violations and lost writes, and parses invariant names in options.

use serde::{Deserialize, Serialize};
use sim::check::{DiskRange, INVARIANTS, Invariant, Loss, Violation};
use sim::link::{Link, LinkError};
use sim::scenario::{Scenario, print_time};

use crate::failure::Failure;
use crate::link::{Consent, WITHHELD};

/// Looks up the invariant that `option` selects by ID or name.
pub(crate) fn parse_invariant(option: &str, word: &str) -> Result<Invariant, Failure> {
    Invariant::find(word).ok_or_else(|| {
        let known: Vec<&str> = INVARIANTS.iter().map(|promise| promise.id()).collect();
        let known = known.join(", ");
        Failure::Usage(format!("{option} {word}: unknown invariant; expected one of {known}"))
    })
}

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
    /// Opens the web app just before the violation. Missing if the scenario is too long for a link, or if the link is
    /// withheld.
    #[serde(skip_serializing_if = "Option::is_none")]
    link: Option<String>,
    /// The line that says why `link` is missing.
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
    fn of(place: &DiskRange) -> Record {
        let DiskRange { node, file, offset, length } = place;
        Record { node: node.to_string(), file: file.clone(), offset: *offset, length: *length }
    }
}

impl Row {
    /// Builds the row for a violation. `scenario` must have the seed of the run, and is `None` for a long recording.
    pub(crate) fn of(violation: &Violation, scenario: Option<&Scenario>, consent: Consent) -> Row {
        let event_number = violation.event.saturating_sub(1);
        let link = match scenario {
            Some(scenario) if !consent.allows(scenario) => Err(WITHHELD.to_owned()),
            _ => scenario
                .ok_or(LinkError::TooLarge)
                .and_then(|it| Link::new(it.clone(), event_number, None, String::new()).encode())
                .map_err(|why| format!("cannot create a link: {why}")),
        };
        let without_link = link.as_ref().err().cloned();
        Row {
            check: violation.invariant.id().to_owned(),
            name: violation.invariant.info().name.to_owned(),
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

    /// Withholds the link of a row that was read from a file, unless `consent` allows it.
    pub(crate) fn withhold_link(&mut self, consent: Consent) {
        let is_allowed =
            |link: &str| Link::decode(link).is_ok_and(|it| consent.allows(&it.scenario));
        if self.link.take_if(|link| !is_allowed(link)).is_some() {
            self.without_link = Some(WITHHELD.to_owned());
        }
    }

    /// Formats the violation as text: the finding, the entries and requests involved, their location on disk, and a
    /// link.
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
            lines.push(format!("    involves {}", about.join(", ")));
        }
        lines.extend(self.records.iter().map(|Record { node, file, offset, length }| {
            format!("    written by {node} in {file}, {length} bytes at offset {offset}")
        }));
        lines.extend(self.link.iter().map(|link| format!("    replay in the web app: {link}")));
        lines.extend(self.without_link.iter().map(|why| format!("    {why}")));
        lines
    }
}

//! Lists the faults of a recording, and the requests that failed, waited or lost their response.
//!
//! The list is in time order and has the time of day, so that a failure in a test's log leads to its request and its
//! fault. Each kind has its own limit, so that many slow requests do not displace a failure.

use std::collections::VecDeque;

use serde::Serialize;
use serve::time_of_day::StartTime;
use sim::client::Outcome;
use sim::scenario::{MILLISECOND_NS, Scenario, print_time};
use sim::trace::TraceEvent;
use sim::view::timeline::{RequestRow, SLOW_NS};
use sim::world::Delivery;
use sim::{Action, World};

/// The number of responses that are remembered in case they are lost. A loss is recorded at once.
const RECENT_MAX: usize = 1024;
/// The number of incidents of one kind that are listed.
const LISTED_MAX: usize = 100;
/// The number of slow requests that are listed after each fault.
const SLOW_MAX: usize = 5;
/// The number of events between two looks at the writes with an unknown outcome.
const DECISION_EVENTS: u64 = 10_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum Kind {
    Fault,
    Failed,
    /// A write failed, but may have taken effect.
    Unknown,
    ResponseLost,
    Held,
}

/// One item of `incidents` in the JSON report.
#[derive(Debug, Serialize)]
pub(crate) struct Incident {
    at_ns: u64,
    /// The time of day, if the recording has its start.
    time: Option<String>,
    kind: Kind,
    client: Option<u32>,
    /// The fault, or the request in words.
    text: String,
    error: Option<String>,
    waited_ns: u64,
    /// Whether the replay shows that a write with an unknown outcome has changed keys.
    took_effect: bool,
}

/// Collects the incidents of a run.
#[derive(Default)]
pub(super) struct Incidents {
    start: Option<StartTime>,
    lists_all: bool,
    has_clients: bool,
    recent: VecDeque<Delivery>,
    listed: Vec<Incident>,
    /// The number of listed incidents, by kind.
    counts: [usize; 5],
    slow_since_fault: usize,
    unlisted: u64,
    /// The listed writes with an unknown outcome that may still take effect: their place and their request ID.
    undecided: Vec<(usize, u64)>,
}

impl Incidents {
    pub(super) fn new(scenario: &Scenario, lists_all: bool) -> Incidents {
        Incidents { start: StartTime::of(scenario), lists_all, ..Incidents::default() }
    }

    /// Records the world's last event.
    pub(super) fn take(&mut self, world: &World) {
        for record in world.trace().latest().take_while(|record| record.event == world.event()) {
            if let TraceEvent::Acted(action) = &record.what {
                self.take_action(action, record.at_ns);
            }
        }
        for delivery in world.deliveries() {
            self.take_delivery(delivery, world);
        }
        // The checks forget old entries, so this cannot wait for the end of the run.
        if world.event().is_multiple_of(DECISION_EVENTS) {
            self.decide(world);
        }
    }

    fn decide(&mut self, world: &World) {
        self.undecided.retain(|(place, request)| {
            self.listed[*place].took_effect = world.checks().took_effect(*request);
            !self.listed[*place].took_effect
        });
    }

    fn take_action(&mut self, action: &Action, at_ns: u64) {
        self.has_clients |= matches!(action, Action::External(_));
        if let Action::Fault(_) = action {
            self.slow_since_fault = 0;
            let (kind, text) = (Kind::Fault, action.to_string());
            self.add(Incident {
                at_ns,
                time: None,
                kind,
                client: None,
                text,
                error: None,
                waited_ns: 0,
                took_effect: false,
            });
        }
    }

    fn take_delivery(&mut self, delivery: &Delivery, world: &World) {
        if let Delivery::Lost(client, request) = *delivery {
            let place = self
                .recent
                .iter()
                .rposition(|one| (one.client(), one.request()) == (client, request));
            let lost = place.and_then(|place| self.recent.remove(place)?.row(world));
            return lost.into_iter().for_each(|row| self.add_request(Kind::ResponseLost, row));
        }
        if self.recent.len() == RECENT_MAX {
            self.recent.pop_front();
        }
        self.recent.push_back(delivery.clone());
        let mut is_unknown = false;
        if let Delivery::Answer(ended) = delivery {
            let waited_ns = ended.at_ns - ended.operation.started_ns + ended.operation.held_ns;
            // Describing every request would slow down a long recording.
            if ended.outcome == Outcome::Acknowledged && waited_ns < SLOW_NS {
                return;
            }
            is_unknown = ended.outcome == Outcome::Unknown;
        }
        match delivery.row(world).filter(RequestRow::is_hit) {
            Some(row) if row.error.is_none() => self.add_request(Kind::Held, row),
            Some(row) => {
                self.add_request(if is_unknown { Kind::Unknown } else { Kind::Failed }, row);
            }
            None => {}
        }
    }

    fn add_request(&mut self, kind: Kind, row: RequestRow) {
        let RequestRow { at_ns, client, id, request: text, error, waited_ns, .. } = row;
        let place = self.listed.len();
        self.slow_since_fault += usize::from(kind == Kind::Held);
        self.add(Incident {
            at_ns,
            time: None,
            kind,
            client: Some(client),
            text,
            error,
            waited_ns,
            took_effect: false,
        });
        self.undecided.extend(
            id.filter(|_| kind == Kind::Unknown && self.listed.len() > place).map(|id| (place, id)),
        );
    }

    fn add(&mut self, incident: Incident) {
        let count = &mut self.counts[incident.kind as usize];
        let is_full =
            *count >= LISTED_MAX || incident.kind == Kind::Held && self.slow_since_fault > SLOW_MAX;
        if is_full && !self.lists_all {
            self.unlisted += 1;
        } else {
            *count += 1;
            let time = self.start.and_then(|start| start.time_at(incident.at_ns));
            self.listed.push(Incident { time, ..incident });
        }
    }

    /// Returns the incidents and the number of those that are not listed. A run without external clients has none.
    pub(super) fn finish(mut self, world: &World) -> (Vec<Incident>, u64) {
        self.decide(world);
        if self.has_clients || self.start.is_some() {
            (self.listed, self.unlisted)
        } else {
            (Vec::new(), 0)
        }
    }
}

/// Formats the result of [`Incidents::finish`].
pub(super) fn lines(incidents: &[Incident], unlisted: u64) -> Vec<String> {
    let heading = "  faults, and the requests that failed, waited or lost their response:";
    let heading = (!incidents.is_empty()).then(|| heading.to_owned());
    let more = (unlisted > 0).then(|| format!("    and {unlisted} more (use --all to list them)"));
    heading.into_iter().chain(incidents.iter().map(Incident::line)).chain(more).collect()
}

impl Incident {
    fn line(&self) -> String {
        let rounded = |ns: u64| print_time(ns / MILLISECOND_NS * MILLISECOND_NS);
        let time = self.time.as_ref().map_or_else(String::new, |time| format!("{time} "));
        let client = self.client.map_or_else(String::new, |client| format!("client {client} "));
        let outcome = match self.kind {
            Kind::Fault => "",
            Kind::Failed => ": failed",
            Kind::Unknown if self.took_effect => ": failed for the client, but took effect",
            Kind::Unknown => ": has an unknown outcome",
            Kind::ResponseLost if self.error.is_some() => ": failed, and its response was lost",
            Kind::ResponseLost => ": succeeded, but its response was lost",
            Kind::Held => ": succeeded",
        };
        let waited = (self.waited_ns >= SLOW_NS)
            .then(|| format!(" after up to {}", rounded(self.waited_ns)));
        let error = self.error.as_ref().map(|error| format!(" ({error})"));
        let details: String = waited.into_iter().chain(error).collect();
        format!("    {time}{:<7} {client}{}{outcome}{details}", rounded(self.at_ns), self.text)
    }
}

//! Counts the responses to external clients, for a recording that has too many to list.

use phrase::Phrase;
use serde::Serialize;
use sim::World;
use sim::base::RequestKind;
use sim::client::{Ended, Outcome};
use sim::console;
use sim::engine::WatchAnswer;
use sim::scenario::{MILLISECOND_NS, print_time};
use sim::world::Delivery;

/// The number of different errors that are listed. An error may contain a revision, so there can be many.
const ERRORS_MAX: usize = 20;

/// The `summary` of the JSON report.
#[derive(Debug, Default, Serialize)]
pub(crate) struct Summary {
    writes: u64,
    reads: u64,
    /// Requests to one server, such as status requests and lease renewals.
    others: u64,
    watch_events: u64,
    errors: Vec<ErrorRow>,
    /// The number of errors that `errors` leaves out.
    more_errors: u64,
}

/// The first occurrence of an error, and the number of occurrences.
#[derive(Debug, Serialize)]
struct ErrorRow {
    at_ns: u64,
    client: u32,
    /// The request in words.
    request: String,
    error: String,
    times: u64,
}

impl Summary {
    pub(super) fn count(&mut self, delivery: &Delivery, world: &World) {
        let error = match delivery {
            Delivery::Answer(ended) => self.count_response(ended),
            Delivery::Watch(_, answer) => self.count_on_stream(answer),
            Delivery::StreamEnd(..) | Delivery::Lost(..) => None,
        };
        let Some(error) = error else { return };
        if let Some(row) = self.errors.iter_mut().find(|row| row.error == error) {
            row.times += 1;
        } else if self.errors.len() < ERRORS_MAX {
            self.errors.push(ErrorRow {
                at_ns: world.now_ns(),
                request: delivery.row(world).map_or_default(|row| row.request),
                client: delivery.client(),
                error,
                times: 1,
            });
        } else {
            self.more_errors += 1;
        }
    }

    /// Returns the error, if the request failed.
    fn count_response(&mut self, ended: &Ended) -> Option<String> {
        self.count_request(ended.operation.command.kind());
        // Formatting a large response takes long.
        let failed = (ended.outcome != Outcome::Acknowledged).then(|| console::answer_of(ended))?;
        failed.error.map(Phrase::into_english)
    }

    /// Returns the error, if a request on the stream failed or the stream has ended.
    fn count_on_stream(&mut self, answer: &WatchAnswer) -> Option<String> {
        self.watch_events += answer.events().len() as u64;
        let Some((kind, has_succeeded)) = answer.ended_operation() else {
            return answer.end_reason().map(Phrase::into_english);
        };
        self.count_request(kind);
        if has_succeeded { None } else { answer.print().err() }
    }

    fn count_request(&mut self, kind: RequestKind) {
        match kind {
            RequestKind::Write => self.writes += 1,
            RequestKind::Read => self.reads += 1,
            RequestKind::Act => self.others += 1,
        }
    }

    pub(super) fn lines(&self) -> Vec<String> {
        let Summary { writes, reads, others, watch_events, more_errors, .. } = self;
        let mut lines = vec![
            "  responses to external clients (use --all to list them):".to_owned(),
            format!(
                "    writes: {writes}, reads: {reads}, other: {others}, watch events: {watch_events}"
            ),
        ];
        for ErrorRow { at_ns, client, request, error, times } in &self.errors {
            let time = print_time(at_ns / MILLISECOND_NS * MILLISECOND_NS);
            let count =
                if *times == 1 { "1 error".to_owned() } else { format!("{times} errors, first") };
            lines.push(format!("    {count} at {time} for client {client}: {request}"));
            lines.extend(error.lines().map(|line| format!("      {line}")));
        }
        lines.extend((*more_errors > 0).then(|| format!("    other errors: {more_errors}")));
        lines
    }
}

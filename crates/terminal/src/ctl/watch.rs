//! `etcdctl watch`, the only client that keeps running. It reconnects, and resumes after the last event that it printed.

use etcd::mvcc::prefix_end;
use etcd::proto::calls::watch_request::Request as OnStream;
use etcd::proto::calls::{WatchCreateRequest, WatchRequest};
use etcd::request::{Event, EventKind, RequestError, WatchResponse};
use shell::{Output, Sink, Stream};
use sim::Action;
use sim::engine::ClientError;
use sim::engine::etcd::Until;
use sim::scenario::{ClientCall, ExternalAction, MILLISECOND_NS, SECOND_NS};
use sim::world::Delivery;

use super::client::{Endpoint, call, serving};
use super::{Ran, Run, kv};
use crate::Session;
use crate::host::{Failure, Host};
use crate::processes::State;

/// The most watches at a time.
const WATCHES_MAX: usize = 16;
/// The most text that waits to be shown.
const NEWS_BYTES_MAX: usize = 256 << 10;

/// A running watch. Its process ID is its client number.
#[derive(Clone, Debug)]
pub(crate) struct Watch {
    endpoints: Vec<Endpoint>,
    request: WatchCreateRequest,
    /// When to connect, unless it is connected.
    connects_ns: Option<u64>,
    /// Where a job prints; `None` in the foreground.
    sinks: Option<[Sink; 2]>,
}

pub(super) fn watch(run: &mut Run<'_, '_>) -> Ran {
    run.format(&[])?;
    if run.call.arguments.iter().any(|word| word == "--") {
        return Err(super::not_simulated("a command after `--`"));
    }
    let keys = kv::keys(run, "bad number of arguments")?;
    let range_end = match keys.until {
        Until::End(end) => end.into(),
        Until::Prefix | Until::FromKey => prefix_end(keys.key.as_bytes()),
        Until::One => bytes::Bytes::new(),
    };
    if run.host.watches().len() >= WATCHES_MAX {
        return Err(super::error(1, &format!("at most {WATCHES_MAX} watches can run here")));
    }
    let (start_revision, prev_kv) = (run.arguments.number("rev"), run.arguments.is_set("prev-kv"));
    let request = WatchCreateRequest {
        key: keys.key.into(),
        range_end,
        start_revision,
        prev_kv,
        ..WatchCreateRequest::default()
    };
    let sinks = run.call.is_background.then(|| run.call.sinks.clone());
    let watch = Watch { endpoints: run.endpoints(), request, connects_ns: Some(0), sinks };
    let id =
        run.host.session.start(run.call, State::Watch(Box::new(watch)), run.call.is_background);
    if run.call.is_background {
        run.output.process = Some(id);
        run.host.pass(100 * MILLISECOND_NS);
        return Ok(());
    }
    run.output.status = run.host.follow_watch(SECOND_NS, run.output)?;
    Ok(())
}

impl Host<'_> {
    /// Returns the running watches, and whether each is a job.
    fn watches(&self) -> Vec<(u32, bool)> {
        let table = self.session.processes.table.iter();
        table
            .filter_map(|(id, process)| {
                if let State::Watch(watch) = &process.state {
                    Some((*id, watch.sinks.is_some()))
                } else {
                    None
                }
            })
            .collect()
    }

    /// Adds what the watch in the foreground prints within this time, and returns its status if it ends.
    pub(crate) fn follow_watch(
        &mut self,
        time_ns: u64,
        output: &mut Output,
    ) -> Result<u8, Failure> {
        let (id, _) =
            self.watches().into_iter().find(|(_, is_job)| !is_job).ok_or(Failure::Blocked)?;
        let news = std::mem::take(&mut self.session.news);
        let status = self.wait_for(id, time_ns);
        output.append(&std::mem::replace(&mut self.session.news, news));
        status
    }

    /// Connects the watches that have no connection.
    pub(crate) fn connect_watches(&mut self) {
        let ((session, world), mut due) = (self.parts(), Vec::new());
        for (id, process) in session.processes.table.iter_mut() {
            let State::Watch(watch) = &mut process.state else { continue };
            if watch.connects_ns.is_some_and(|at_ns| at_ns <= world.now_ns()) {
                let server = serving(world, &watch.endpoints);
                watch.connects_ns =
                    server.is_none().then_some(world.now_ns() + 100 * MILLISECOND_NS);
                let request =
                    WatchRequest { request: Some(OnStream::Create(watch.request.clone())) };
                due.extend(server.map(|(_, on)| {
                    (*id, ClientCall::ask(on, call("Watch/Watch", &request, true).into()))
                }));
            }
        }
        for (client, does) in due {
            self.act_as(client, does);
        }
    }

    fn act_as(&mut self, client: u32, does: ClientCall) {
        self.perform(Action::External(ExternalAction { client, does }))
            .expect("a call can be recorded");
    }

    pub(crate) fn end_watch(&mut self, id: u32, status: u8) {
        self.act_as(id, ClientCall::Close);
        if let Some(process) = self.session.processes.table.get_mut(&id) {
            process.state = State::Ended(status);
        }
    }

    /// Ends the watch in the foreground, and optionally the jobs. Returns whether there were any.
    pub(crate) fn end_watches(&mut self, jobs_too: bool) -> bool {
        let ids: Vec<u32> = self
            .watches()
            .into_iter()
            .filter(|(_, is_job)| jobs_too || !is_job)
            .map(|(id, _)| id)
            .collect();
        for id in &ids {
            self.end_watch(*id, 130);
        }
        !ids.is_empty()
    }
}

impl Session {
    /// Passes a message of a stream to its watch.
    pub(crate) fn deliver(&mut self, delivery: &Delivery) {
        let Some(process) = self.processes.table.get_mut(&delivery.client()) else { return };
        let State::Watch(watch) = &mut process.state else { return };
        let (mut output, sinks) = (Output::default(), watch.sinks.clone());
        let canceled = match delivery {
            Delivery::Watch(_, answer) => watch.receive(answer.etcd(), &mut output),
            Delivery::StreamEnd(_, Some(ClientError::Etcd(error)))
                if *error != RequestError::ConnectionRefused =>
            {
                Some(error.to_string())
            }
            Delivery::StreamEnd(..) | Delivery::Answer(_) | Delivery::Lost(..) => {
                watch.connects_ns = Some(0);
                None
            }
        };
        if let Some(why) = canceled {
            output.warn(&format!(
                "watch was canceled ({why})\nError: watch is canceled by the server"
            ));
            process.state = State::Ended(5);
        }
        for (stream, text) in &output.chunks {
            match sinks.as_ref().map_or(&Sink::Terminal(*stream), |sinks| {
                &sinks[usize::from(*stream == Stream::Error)]
            }) {
                Sink::Terminal(stream) => self.show(*stream, text),
                Sink::File(path) => self
                    .texts
                    .append(path, text)
                    .unwrap_or_else(|why| self.show(Stream::Error, &format!("{path}: {why}\n"))),
                Sink::Pipe(_) | Sink::Nowhere => {}
            }
        }
    }

    fn show(&mut self, stream: Stream, text: &str) {
        let bytes: usize = self.news.chunks.iter().map(|(_, text)| text.len()).sum();
        if bytes < NEWS_BYTES_MAX {
            self.news.print(stream, text);
            if bytes + text.len() >= NEWS_BYTES_MAX {
                self.news.warn("(further output of watches is not shown)");
            }
        }
    }
}

impl Watch {
    /// Prints the events of a response. Returns why the watch ended, if it did.
    fn receive(&mut self, response: &WatchResponse, output: &mut Output) -> Option<String> {
        if response.created && self.request.start_revision == 0 {
            self.request.start_revision = response.header.revision + 1;
        }
        for Event { kind, kv, prev_kv } in &response.events {
            output.line(if *kind == EventKind::Put { "PUT" } else { "DELETE" });
            for pair in prev_kv.iter().chain([kv]) {
                output.line(&format!(
                    "{}\n{}",
                    String::from_utf8_lossy(&pair.key),
                    String::from_utf8_lossy(&pair.value)
                ));
            }
            self.request.start_revision = kv.mod_revision + 1;
        }
        let reason = if response.compact_revision > 0 {
            RequestError::Compacted.to_string()
        } else {
            response.cancel_reason.clone()
        };
        response.canceled.then_some(reason)
    }
}

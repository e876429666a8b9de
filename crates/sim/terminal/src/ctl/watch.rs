//! `etcdctl watch`. It reconnects, and resumes after the last event that it printed.

use etcd::mvcc::prefix_end;
use etcd::proto::calls::watch_request::Request as OnStream;
use etcd::proto::calls::{WatchCreateRequest, WatchRequest};
use etcd::request::{Event, EventKind, RequestError, WatchResponse};
use shell::Output;
use sim::engine::ClientError;
use sim::engine::etcd::{self as console, Command, Until};
use sim::world::Delivery;

use super::client::call;
use super::job::{self, Work};
use super::{Ran, Run, kv};

#[derive(Clone, Debug)]
pub(super) struct Watch {
    request: WatchCreateRequest,
    is_connected: bool,
}

pub(super) fn watch(run: &mut Run<'_, '_>) -> Ran {
    run.format(&[])?;
    if run.call.arguments.iter().any(|word| word == "--") {
        return Err(super::not_simulated("a command after `--`"));
    }
    let keys = kv::keys(&run.arguments, "bad number of arguments")?;
    let (revision, prev_kv) = (run.arguments.number("rev"), run.arguments.is_set("prev-kv"));
    if job::is_for_console(run) {
        let watch = console::Watch { keys, revision, prev_kv, ..Default::default() };
        return job::hand_over(run, Command::Watch(watch), "Showing changes until `unwatch`.");
    }
    let range_end = match keys.until {
        Until::End(end) => end.into(),
        Until::Prefix | Until::FromKey => prefix_end(keys.key.as_bytes()),
        Until::One => bytes::Bytes::new(),
    };
    let request = WatchCreateRequest {
        key: keys.key.into(),
        range_end,
        start_revision: revision,
        prev_kv,
        ..WatchCreateRequest::default()
    };
    job::check(run)?;
    job::start(run, Work::Watch(Watch { request, is_connected: false }))
}

impl Watch {
    /// Returns the request that opens the stream, unless it is open.
    pub(super) fn request(&mut self) -> Option<Command> {
        (!std::mem::replace(&mut self.is_connected, true)).then(|| {
            let request = WatchRequest { request: Some(OnStream::Create(self.request.clone())) };
            call("Watch/Watch", &request, true)
        })
    }

    /// Handles a message of the stream, and returns the exit status if the watch has ended.
    pub(super) fn receive(&mut self, delivery: &Delivery, output: &mut Output) -> Option<u8> {
        let why = match delivery {
            Delivery::Watch(_, answer) => self.print(answer.etcd(), output)?,
            Delivery::StreamEnd(_, Some(ClientError::Etcd(error)))
                if *error != RequestError::ConnectionRefused =>
            {
                error.to_string()
            }
            Delivery::StreamEnd(..) => {
                self.is_connected = false;
                return None;
            }
            Delivery::Answer(_) | Delivery::Lost(..) => return None,
        };
        output.warn(&format!("watch was canceled ({why})\nError: watch is canceled by the server"));
        Some(5)
    }

    /// Prints the events of a response. Returns why the watch ended, if it did.
    fn print(&mut self, response: &WatchResponse, output: &mut Output) -> Option<String> {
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

//! Runs one simulated server, for the comparisons with real etcd.

use disk::Disk;
use etcd::request::{
    Reply, Request, RequestError, RequestId, WatchRequest, WatchResponse, WatchStreamId,
};
use etcd::server::{Effects, Input, Phase, Server, ServerConfig};
use serde_json::Value;

use crate::real::gateway;

const STREAM: WatchStreamId = WatchStreamId(1);

/// Our server alone on its disk, whose syncs take no time.
pub(crate) struct Ours {
    pub(crate) server: Server,
    pub(crate) disk: Disk,
    now_ns: u64,
    next_id: u64,
    pub(crate) watched: Vec<WatchResponse>,
}

impl Ours {
    pub(crate) fn config(version: &str) -> ServerConfig {
        let config = ServerConfig::for_cluster(&["n1"], "differential").remove(0);
        ServerConfig { version: version.parse().unwrap(), ..config }
    }

    pub(crate) fn start(config: ServerConfig) -> Ours {
        Ours::start_on(config, Disk::new(1 << 34))
    }

    pub(crate) fn start_on(config: ServerConfig, disk: Disk) -> Ours {
        let server = Server::new(config, 1);
        let mut ours = Ours { server, disk, now_ns: 0, next_id: 1, watched: Vec::new() };
        ours.feed(Input::Boot);
        for _ in 0..100 {
            ours.tick();
        }
        assert_eq!(ours.server.view().phase(), Phase::Serving);
        ours
    }

    pub(crate) fn tick(&mut self) -> Vec<(RequestId, Result<Reply, RequestError>)> {
        self.now_ns += 100_000_000;
        self.feed(Input::Tick)
    }

    /// One input, and every sync that comes of it.
    fn feed(&mut self, input: Input) -> Vec<(RequestId, Result<Reply, RequestError>)> {
        let mut inputs = std::collections::VecDeque::from([input]);
        let mut replies = Vec::new();
        while let Some(input) = inputs.pop_front() {
            let mut effects = Effects::default();
            self.server.step(self.now_ns, input, &mut self.disk, &mut effects).unwrap();
            for ticket in self.disk.take_issued() {
                self.disk.complete(ticket);
                inputs.push_back(Input::Synced(ticket));
            }
            replies.extend(effects.replies);
            let told = effects.watch.len();
            self.watched.extend(effects.watch.into_iter().map(|(_, response)| response));
            if told > 0 {
                let request = WatchRequest::Taken { responses: told };
                inputs.push_back(Input::Watch { stream: STREAM, request });
            }
        }
        replies
    }

    pub(crate) fn call(&mut self, request: &Request) -> Result<Reply, RequestError> {
        let id = RequestId(self.next_id);
        self.next_id += 1;
        let mut replies = self.feed(Input::Request { id, request: request.clone() });
        for _ in 0..200 {
            if let Some((_, answer)) = replies.drain(..).find(|(of, _)| *of == id) {
                return answer;
            }
            replies = self.tick();
        }
        panic!("no answer to {request:?}");
    }

    pub(crate) fn watch(&mut self, requests: impl IntoIterator<Item = WatchRequest>) {
        self.feed(Input::Watch { stream: STREAM, request: WatchRequest::Close });
        self.watched.clear();
        for request in requests {
            self.feed(Input::Watch { stream: STREAM, request });
        }
    }

    /// What the watch has told, when that is all.
    pub(crate) fn watched(&mut self, is_last: impl Fn(&Value) -> bool) -> Vec<Value> {
        for _ in 0..20 {
            let told: Vec<Value> = self.watched.iter().map(gateway::watch_response).collect();
            if told.last().is_some_and(&is_last) {
                return told;
            }
            self.tick();
        }
        panic!("the watch does not tell its end: {:?}", self.watched);
    }
}

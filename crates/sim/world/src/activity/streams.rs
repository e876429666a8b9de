//! What the console's watches and sessions have received, for the list of steps.

use std::sync::Arc;

use ordered::Map;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use crate::client::Watcher;
use crate::engine::{Subscription, WatchAnswer};
use crate::view::Response;

/// The messages since a world joined its timeline.
#[derive(Clone, Debug, Default)]
pub struct Streams {
    tallies: Map<u64, StreamTally>,
    /// In event order. Checkpoints share them.
    news: Vec<Arc<News>>,
}

/// All messages of one watcher.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StreamTally {
    /// How the server has responded to the line that opened it. A watch's cancellation replaces its confirmation.
    pub response: Option<Response>,
    /// The number of a watch's events.
    pub events: u64,
    /// The sum of their hashes, so that the parts before and after a reload add up.
    pub digest: u64,
    /// When the tally last changed.
    pub changed_ns: u64,
}

/// The events that a watcher has received between two lines, or the end of its watch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct News {
    /// The event that delivered the first.
    pub event: u64,
    /// That event's virtual time.
    pub at_ns: u64,
    /// The command that has set the watch.
    pub command: String,
    /// The summary of the first event, or the end.
    pub first: Result<String, Response>,
    /// The number of events.
    pub count: u64,
    watcher: u64,
    /// The number of lines before it.
    lines: usize,
}

/// Where in a run a message arrives.
pub(crate) struct Arrival {
    pub(crate) event: u64,
    pub(crate) at_ns: u64,
    pub(crate) lines: usize,
}

/// Returns what a message says about the line that has opened its stream. The watcher has not handled the message yet.
pub fn stream_response(watcher: &Watcher, answer: &WatchAnswer) -> Option<Response> {
    let end = answer.end_reason();
    match watcher.subscription() {
        Subscription::Watch(_) if answer.compacted().is_some() => {
            Some(Response::WatchCompacted(watcher.next_revision()))
        }
        Subscription::Session(session) if end.is_none() => {
            session.accepted_timeout_ns(answer).map(Response::Connected)
        }
        Subscription::Watch(_) | Subscription::Session(_) => {
            Some(end.map_or(Response::Watching(0), |why| Response::Cancelled(why.into_english())))
        }
    }
}

impl Streams {
    /// Returns the tally of a watcher that has had a message.
    pub fn tally(&self, watcher: u64) -> Option<&StreamTally> {
        self.tallies.get(&watcher)
    }

    /// Returns the news from a time on.
    pub fn news_from(&self, from_ns: u64) -> &[Arc<News>] {
        &self.news[self.news.partition_point(|news| news.at_ns < from_ns)..]
    }

    /// Notes a message that the watcher has not handled yet.
    pub(crate) fn receive(&mut self, watcher: &Watcher, answer: &WatchAnswer, arrival: &Arrival) {
        let response = stream_response(watcher, answer);
        let events = answer.events();
        let is_watch = watcher.watch().is_some();
        let end = response.clone().filter(|_| is_watch && answer.end_reason().is_some());
        let tally = self.tallies.get_or_default(watcher.watcher);
        if end.is_some() || tally.response.is_none() && response.is_some() {
            tally.response = response;
            tally.changed_ns = arrival.at_ns;
        }
        for (event, position) in events.iter().filter(|_| is_watch).zip(watcher.events..) {
            let hash = xxh3_64_with_seed(event.print().as_bytes(), position);
            tally.digest = tally.digest.wrapping_add(hash);
            tally.events += 1;
            tally.changed_ns = arrival.at_ns;
        }
        if let Some(first) = end.map(Err).or_else(|| Some(Ok(events.first()?.summary()))) {
            let command = match watcher.subscription() {
                Subscription::Watch(watch) => watch.to_string(),
                Subscription::Session(session) => session.typed_for(answer),
            };
            let Arrival { event, at_ns, lines } = *arrival;
            let count = events.len() as u64;
            self.add(News { event, at_ns, command, first, count, watcher: watcher.watcher, lines });
        }
    }

    /// Folds events into the earlier ones of their watcher since the last line.
    fn add(&mut self, new: News) {
        let mut latest = self.news.iter_mut().rev().take_while(|old| old.lines == new.lines);
        match latest.find(|old| old.watcher == new.watcher).filter(|_| new.first.is_ok()) {
            Some(old) => Arc::make_mut(old).count += new.count,
            None => self.news.push(Arc::new(new)),
        }
    }
}

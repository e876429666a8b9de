//! Implements the simulator's watch traits for etcd's watches, watch responses and events.

use std::sync::Arc;

use ::etcd::request::{Event, EventKind, RequestError, WatchResponse};
use phrase::Phrase;

use super::Watch;
use super::print::{key_and_value, lines};
use crate::engine::{self, Change, StreamResponse, WatchSpec, compacted, digest};
use crate::view::Label;

impl From<Watch> for engine::Watch {
    fn from(watch: Watch) -> Self {
        engine::Watch::Etcd(Arc::new(watch))
    }
}

impl WatchSpec for Arc<Watch> {
    fn first_revision(&self) -> i64 {
        self.revision
    }

    fn starting_at(&self, revision: i64) -> engine::Watch {
        Watch { revision, ..(**self).clone() }.into()
    }

    fn resumes_at(&self, before: i64, answer: &engine::WatchAnswer) -> i64 {
        let answer = answer.etcd();
        // Only a revision's last fragment completes it. The creation response counts only if the watch had no start
        // revision.
        if answer.fragment || answer.created && before != 0 {
            return before;
        }
        let delivered =
            answer.events.last().map_or(answer.header.revision, |last| last.kv.mod_revision);
        before.max(delivered + 1)
    }
}

impl StreamResponse for WatchResponse {
    fn end_reason(&self) -> Option<Phrase> {
        let reason = || self.cancel_reason.as_str().into();
        self.canceled.then(|| self.compacted().map_or_else(reason, compacted))
    }

    fn compacted(&self) -> Option<i64> {
        Some(self.compact_revision).filter(|revision| self.canceled && *revision != 0)
    }

    fn print(&self) -> Result<String, String> {
        if self.canceled {
            let why = match self.compact_revision {
                0 => self.cancel_reason.clone(),
                _ => RequestError::Compacted.to_string(),
            };
            return Err(format!("watch was canceled ({why})"));
        }
        if self.events.is_empty() && !self.created {
            return Ok(format!("progress notify: {}", self.header.revision));
        }
        Ok(lines(self.events.iter().map(Change::print)))
    }

    fn events(&self) -> Vec<engine::WatchEvent> {
        self.events.iter().cloned().map(engine::WatchEvent::Etcd).collect()
    }
}

impl Change for Event {
    fn mark(&self) -> (i64, u64) {
        let value = (self.kind == EventKind::Put).then_some(&self.kv.value[..]);
        (self.kv.mod_revision, digest(&self.kv.key, value))
    }

    fn summary(&self) -> String {
        match self.kind {
            EventKind::Put => format!("PUT {}", Label::put(&self.kv.key, &self.kv.value)),
            EventKind::Delete => Label::of_key("DELETE", &self.kv.key).to_string(),
        }
    }

    /// Prints the event type, the previous key-value, then the key and value.
    fn print(&self) -> String {
        let kind = match self.kind {
            EventKind::Put => "PUT",
            EventKind::Delete => "DELETE",
        };
        let before = self.prev_kv.iter().flat_map(key_and_value);
        lines(std::iter::once(kind.to_owned()).chain(before).chain(key_and_value(&self.kv)))
    }
}

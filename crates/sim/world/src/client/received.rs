//! Evaluates `expect watch` against the events that the console has received.

use phrase::{Phrase, say, text};

use super::{Clients, Watcher};
use crate::base::ClientId;
use crate::engine::{compacted, digest, is_compacted};
use crate::scenario::Received;

impl Watcher {
    /// Describes the watcher's progress.
    fn stands(&self) -> Phrase {
        let (watch, events) = (self.typed(), self.events);
        match &self.ended {
            Some(why) => say!("{watch}: {events} received, {why}"),
            None => say!("{watch}: {events} received"),
        }
    }
}

impl Clients {
    /// Checks that a console watch received `wanted`. The error describes the progress of each watch.
    pub(crate) fn find_received(&self, wanted: &Received) -> Result<(), Phrase> {
        let own = || self.watchers.values().filter(|one| one.client == ClientId::CONSOLE);
        let came = |key: &str, value: Option<&str>| {
            let wanted = digest(key.as_bytes(), value.map(str::as_bytes));
            self.received.iter().any(|(_, found)| *found == wanted)
        };
        let is_there = match wanted {
            Received::Put { key, value } => came(key, Some(value)),
            Received::Delete { key } => came(key, None),
            Received::Revision(wanted) => self.received.iter().any(|(at, _)| at == wanted),
            Received::Compacted(revision) => {
                let why = Some(compacted(*revision));
                own().any(|one| one.ended == why)
            }
            // The world decides that.
            Received::Complete => true,
            Received::AnyCompacted => own().filter_map(|one| one.ended.as_ref()).any(is_compacted),
        };
        if is_there {
            return Ok(());
        }
        let mut found: Vec<Phrase> = own().map(Watcher::stands).collect();
        if found.is_empty() {
            found.push(say!("no watch was opened"));
        }
        let (known, events) = (self.received.len(), own().map(|one| one.events).sum::<u64>());
        if events > known as u64 {
            found.push(say!("only the last {known} events are kept"));
        }
        Err(Phrase::join(found, text!("; ")))
    }
}

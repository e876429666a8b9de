//! Finds what a move has ended without saying so: log entries that were overwritten, and sessions that expired.

use phrase::{Phrase, say};
use sim::base::Node;
use sim::view::{Content, Inside, Label, LogView, Query, SessionClient, SessionsView};
use sim::world::World;

use crate::viewer::Viewer;

/// How many entries at the end of a log are compared. Each move adds only a few.
const NEWEST: u64 = 64;

/// The newest writes in each log, and the sessions.
pub(super) struct Holdings {
    logs: Vec<LogView>,
    sessions: Option<SessionsView>,
}

/// Returns the sessions according to the leader, or else to the server that has applied the most.
pub(super) fn sessions(world: &World) -> Option<SessionsView> {
    let query = Query { node: world.witness(), ..Query::default() };
    match Viewer::new().view(world, &query).server?.inside {
        Inside::Zookeeper(inside) => Some(inside.sessions),
        Inside::Etcd(_) => None,
    }
}

impl Holdings {
    pub(super) fn of(world: &World) -> Holdings {
        if world.has_connections() {
            return Holdings { logs: Vec::new(), sessions: sessions(world) };
        }
        Holdings {
            logs: Viewer::new().view(world, &Query { has_logs: true, ..Query::default() }).logs,
            sessions: None,
        }
    }

    /// Says what is gone in a later state.
    pub(super) fn lost_until(&self, later: &Holdings, world: &World) -> Vec<Phrase> {
        let mut sentences = self.overwritten(later);
        // Without a leader, the sessions may be those of a server that lags.
        if let Some((old, new)) =
            self.sessions.as_ref().zip(later.sessions.as_ref()).filter(|_| world.leader().is_some())
        {
            for session in
                old.shown.iter().filter(|old| new.shown.iter().all(|new| new.id != old.id))
            {
                let Some(SessionClient::Named(name)) = &session.client else { continue };
                sentences.push(match session.ephemerals.first() {
                    Some(path) => say!("{name}’s session expires, so the leader deletes {path}."),
                    None => say!("{name}’s session expires."),
                });
            }
        }
        sentences
    }

    fn overwritten(&self, later: &Holdings) -> Vec<Phrase> {
        let mut lost: Vec<(Node, u64, u64, String)> = Vec::new();
        for (place, (old, new)) in self.logs.iter().zip(&later.logs).enumerate() {
            for index in old.last().0.saturating_sub(NEWEST)..=old.last().0 {
                if let Some((term, other)) = old.term(index).zip(new.term(index))
                    && other != term
                    && let Some(Content::Command(Label::Put { key, value })) =
                        old.content(index, term)
                {
                    lost.push((Node::at(place), index, term, format!("{key}={value}")));
                }
            }
        }
        let sentence = |(place, (node, index, term, write)): (usize, &(Node, u64, u64, String))| {
            let is_kept = later.logs.iter().any(|log| {
                log.term(*index).is_none_or(|own| own == *term) && log.last().0 >= *index
            });
            if is_kept
                || lost[place + 1..].iter().any(|other| (other.1, other.2) == (*index, *term))
            {
                say!("The leader overwrites {write} on {node}.")
            } else {
                say!("The leader overwrites {write} on {node}. That was its last copy.")
            }
        };
        lost.iter().enumerate().map(sentence).collect()
    }
}

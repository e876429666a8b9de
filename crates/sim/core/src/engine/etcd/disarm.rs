//! Implements `etcdctl alarm disarm`, which lists the active alarms and then clears each one.
//!
//! The server's process plays the client's part here, so no time passes between the requests. Source: etcd release-3.4,
//! `clientv3/maintenance.go` (`AlarmDisarm`).

use ::etcd::request::{
    Alarm, AlarmAction, AlarmChange, AlarmReply, Reply, Request, RequestError, RequestId,
};

/// An `alarm disarm` in progress.
#[derive(Clone, Debug)]
pub(super) struct Disarm {
    id: RequestId,
    /// The alarms left to clear, in reverse order; `None` until they have been listed.
    left: Option<Vec<Alarm>>,
    cleared: Vec<Alarm>,
}

impl Disarm {
    /// Creates the state after the list request has been sent.
    pub(super) fn new(id: RequestId) -> Disarm {
        Disarm { id, left: None, cleared: Vec::new() }
    }

    /// The request ID whose responses this waits for.
    pub(super) fn id(&self) -> RequestId {
        self.id
    }

    /// Handles a response. Returns the next request, or replaces the response with the command's final result.
    pub(super) fn answered(&mut self, answer: &mut Result<Reply, RequestError>) -> Option<Request> {
        let Ok(Reply::Alarm(AlarmReply { alarms })) = answer else { return None };
        let found = std::mem::take(alarms);
        match &mut self.left {
            Some(_) => self.cleared.extend(found),
            left @ None => *left = Some(found.into_iter().rev().collect()),
        }
        let Some(next) = self.left.as_mut().and_then(Vec::pop) else {
            alarms.append(&mut self.cleared);
            return None;
        };
        let Alarm { member_id, kind: alarm } = next;
        Some(Request::Alarm(AlarmChange { action: AlarmAction::Deactivate, member_id, alarm }))
    }
}

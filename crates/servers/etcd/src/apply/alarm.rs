//! Alarms, which log entries raise and clear, and the requests that they block.
//!
//! The `alarm` bucket stores each active alarm as a key: an encoded `AlarmMember`. A NOSPACE alarm blocks requests that
//! use space. A CORRUPT alarm blocks every request that changes or compacts the store.
//!
//! Before 3.6, if both kinds are active, a running server enforces only the kind that was raised last, and enforces
//! neither once one kind is cleared. A server that starts or installs a snapshot enforces all active alarms. Members
//! can therefore disagree on whether to apply an entry, as they do in real etcd.
//!
//! Source: etcd release-3.4, `etcdserver/{apply,server,corrupt,api/v3alarm/alarms}.go`.

use std::ops::ControlFlow;

use bytes::Bytes;
use prost::Message as _;

use super::quota;
use crate::mvcc::{Backend, Bucket, Store};
use crate::proto::etcdserverpb::InternalRaftRequest;
use crate::proto::rpc::{AlarmAction, AlarmMember, AlarmRequest, AlarmType};
use crate::release::{Rule, Version};
use crate::request::{Alarm, AlarmKind, AlarmReply, RequestError};

/// The requests that alarms block on this server.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Forbidden {
    /// Requests that use space are blocked.
    pub(super) space: bool,
    /// All changes are blocked.
    change: bool,
    /// Permission checks are skipped. Before 3.5.36, that lasts from the raising of an alarm until an alarm is cleared,
    /// or the server restarts.
    pub(super) passes_users: bool,
}

impl Forbidden {
    /// Enforces all active alarms.
    pub(super) fn by_all<B: Backend>(store: &Store<B>) -> Forbidden {
        Self::by(&raised(store))
    }

    fn by(alarms: &[Alarm]) -> Forbidden {
        let stands = |kind| alarms.iter().any(|alarm| alarm.kind == kind);
        let (space, change) = (stands(AlarmKind::NoSpace), stands(AlarmKind::Corrupt));
        Forbidden { space, change, passes_users: false }
    }

    pub(super) fn blocks_any(self) -> bool {
        self.space || self.change
    }

    /// Returns an error if an alarm blocks the request.
    pub(super) fn permit(
        self,
        request: &InternalRaftRequest,
        version: Version,
    ) -> Result<(), RequestError> {
        let uses_space = quota::cost(request, version).is_some();
        let is_of_store = uses_space
            || request.txn.is_some()
            || request.delete_range.is_some()
            || request.compaction.is_some()
            || request.lease_revoke.is_some();
        if self.change && is_of_store {
            return Err(RequestError::Corrupt);
        }
        if self.space && uses_space { Err(RequestError::NoSpace) } else { Ok(()) }
    }

    /// Lists, raises or clears alarms. Clearing an inactive alarm returns an empty response.
    pub(super) fn alarm<B: Backend>(
        &mut self,
        store: &mut Store<B>,
        request: AlarmRequest,
        version: Version,
    ) -> AlarmReply {
        let member = AlarmMember { member_id: request.member_id, alarm: request.alarm };
        let key = member.encode_to_vec();
        let own = Alarm { member_id: member.member_id, kind: member.alarm().into() };
        let mut alarms = raised(store);
        let stands = alarms.contains(&own);
        let others = alarms.iter().filter(|alarm| alarm.kind == own.kind && **alarm != own).count();
        let is_ignored = own.kind == AlarmKind::None && version.has(Rule::IGNORES_EMPTY_ALARM);
        match request.action() {
            AlarmAction::Get => {
                alarms.retain(|alarm| request.alarm() == AlarmType::None || alarm.kind == own.kind);
                return AlarmReply { alarms };
            }
            // Without a member and a kind, the key would be empty. etcd 3.4 exits, and 3.5 ignores the request.
            AlarmAction::Activate if key.is_empty() || is_ignored => return AlarmReply::default(),
            AlarmAction::Activate if !stands => {
                store.set(Bucket::Alarm, &key, Bytes::new());
                if others == 0 && own.kind != AlarmKind::None {
                    let passes_users = !version.has(Rule::CHECKS_DURING_ALARM);
                    *self = Forbidden { passes_users, ..Self::by(&[own]) };
                }
            }
            AlarmAction::Activate => {}
            AlarmAction::Deactivate if stands => {
                store.unset(Bucket::Alarm, &key);
                if others == 0 && own.kind != AlarmKind::None {
                    *self = Forbidden::default();
                }
            }
            AlarmAction::Deactivate => return AlarmReply::default(),
        }
        AlarmReply { alarms: vec![own] }
    }
}

/// Returns the active alarms, sorted by kind and member.
pub(crate) fn raised<B: Backend>(store: &Store<B>) -> Vec<Alarm> {
    let mut alarms = Vec::new();
    store.backend().scan(Bucket::Alarm, &[], None, &mut |key, _| {
        if let Ok(member) = AlarmMember::decode(key) {
            alarms.push(Alarm { member_id: member.member_id, kind: member.alarm().into() });
        }
        ControlFlow::Continue(())
    });
    ordered::sort_by_key(&mut alarms, |alarm| (alarm.kind, alarm.member_id));
    alarms
}

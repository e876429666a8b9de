//! Adds the raft state and the storage version to a backend commit, as etcd does from 3.5 and 3.6 on.
//!
//! etcd 3.4 saves the consistent index only with a new revision. Later releases save it with every commit, so no entry
//! at or below that index changes the backend again.
//!
//! Source: etcd release-3.6, `server/storage/hooks.go`, `server/etcdserver/version/monitor.go`.

use bytes::Bytes;
use raft::ConfState;

use super::ServerConfig;
use crate::apply::Applier;
use crate::bugs::Bug;
use crate::membership::conf_state_json;
use crate::mvcc::store::{CONSISTENT_INDEX, STORAGE_VERSION, TERM};
use crate::mvcc::{Backend as _, Bucket, DiskBackend};
use crate::release::Rule;

const CONF_STATE: &[u8] = b"confState";

/// Adds the state after the last applied entry to the open batch, unless the batch is empty.
pub(super) fn save(
    config: &ServerConfig,
    applier: &mut Applier<DiskBackend>,
    conf_state: &ConfState,
) {
    let (last, store) = (applier.applied(), applier.store());
    // While a restarted server replays its log, the backend is ahead of the applied entry.
    let is_current = last.index > 0 && last.index == store.consistent_index();
    if !config.version.has(Rule::SAVES_RAFT_STATE) || !is_current || store.backend().pending() == 0
    {
        return;
    }
    let own = config.version.of_cluster().to_string();
    let is_upgraded = applier.cluster().version() == Some(&own);
    let backend = applier.backend_mut();
    let mut put = |key, value: &[u8]| {
        if backend.get(Bucket::Meta, key).as_deref() != Some(value) {
            backend.put(Bucket::Meta, key, Bytes::copy_from_slice(value));
        }
    };
    // The injected bug writes a wrong index, which must stay.
    if !config.bugs.has(Bug::IndexApartFromData) {
        put(CONSISTENT_INDEX, &last.index.to_be_bytes());
    }
    put(TERM, &last.term.to_be_bytes());
    put(CONF_STATE, conf_state_json(conf_state).as_bytes());
    if is_upgraded && config.version.has(Rule::WRITES_CLUSTER_REQUESTS) {
        put(STORAGE_VERSION, own.as_bytes());
    }
}

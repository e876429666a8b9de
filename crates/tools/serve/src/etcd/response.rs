//! Encodes the simulated servers' replies as gRPC response messages.

use std::net::SocketAddr;

use bytes::Bytes;
use etcd::membership;
use etcd::proto::{mvccpb, rpc};
use etcd::request::{
    self, DeleteRangeReply, EventKind, OperationReply, PutReply, RangeReply, Reply, StatusReply,
    TxnReply,
};
use etcd::snap::DIGEST_BYTES;
use prost::Message as _;
use sim::scenario::Node;

use super::messages::{
    AlarmResponse, AuthResponse, DeleteRangeResponse, Event, HashKvResponse, HashResponse,
    HeaderResponse, LeaseGrantResponse, LeaseKeepAliveResponse, LeaseLeasesResponse, LeaseStatus,
    LeaseTimeToLiveResponse, Member, MemberAddResponse, MembersResponse, PutResponse,
    RangeResponse, Response, ResponseHeader, ResponseOp, SnapshotResponse, StatusResponse,
    TxnResponse, WatchResponse,
};

/// Bytes of a snapshot in one message.
const SNAPSHOT_PIECE_BYTES: usize = 32 * 1024;
/// The client addresses to report in member lists.
pub(crate) type Addresses = [(Node, SocketAddr)];

impl From<request::ResponseHeader> for ResponseHeader {
    fn from(header: request::ResponseHeader) -> Self {
        let request::ResponseHeader { cluster_id, member_id, revision, raft_term } = header;
        Self { cluster_id, member_id, revision, raft_term }
    }
}

/// Encodes the response to a unary request.
pub(crate) fn message(reply: Reply, addresses: &Addresses) -> Bytes {
    match reply {
        Reply::Put(reply) => put(reply).encode_to_vec(),
        Reply::Range(reply) => range(reply).encode_to_vec(),
        Reply::DeleteRange(reply) => delete_range(reply).encode_to_vec(),
        Reply::Txn(reply) => txn(reply).encode_to_vec(),
        Reply::Compact(reply) => header_only(reply.header),
        Reply::LeaseRevoke(reply) => header_only(reply.header),
        Reply::LeaseGrant(reply) => {
            let (header, error) = (Some(reply.header.into()), String::new());
            LeaseGrantResponse { header, id: reply.id, ttl: reply.ttl, error }.encode_to_vec()
        }
        Reply::LeaseKeepAlive(reply) => {
            let header = Some(reply.header.into());
            LeaseKeepAliveResponse { header, id: reply.id, ttl: reply.ttl }.encode_to_vec()
        }
        Reply::LeaseTimeToLive(reply) => LeaseTimeToLiveResponse {
            header: Some(reply.header.into()),
            id: reply.id,
            ttl: reply.ttl,
            granted_ttl: reply.granted_ttl,
            keys: reply.keys,
        }
        .encode_to_vec(),
        Reply::Leases(reply) => {
            let leases = reply.leases.into_iter().map(|id| LeaseStatus { id }).collect();
            LeaseLeasesResponse { header: Some(reply.header.into()), leases }.encode_to_vec()
        }
        Reply::MemberList(reply) => {
            let members = members(reply.members, addresses);
            MembersResponse { header: Some(reply.header.into()), members }.encode_to_vec()
        }
        Reply::MemberChange(reply) => member_change(reply, addresses),
        Reply::Alarm(reply) => alarms(reply).encode_to_vec(),
        Reply::Status(reply) => status(reply).encode_to_vec(),
        Reply::Hash(reply) => {
            HashResponse { header: Some(reply.header.into()), hash: reply.hash }.encode_to_vec()
        }
        Reply::HashKv(reply) => hash_kv(reply).encode_to_vec(),
        Reply::Auth { header, items } => {
            AuthResponse { header: Some(header.into()), items }.encode_to_vec()
        }
        // These responses have no header.
        Reply::Defragment | Reply::MoveLeader | Reply::Log { .. } => Vec::new(),
        Reply::Snapshot(reply) => reply.blob.to_vec(),
    }
    .into()
}

fn header_only(header: request::ResponseHeader) -> Vec<u8> {
    HeaderResponse { header: Some(header.into()) }.encode_to_vec()
}

pub(super) fn range(reply: RangeReply) -> RangeResponse {
    let RangeReply { header, kvs, more, count } = reply;
    let kvs = kvs.into_iter().map(Into::into).collect();
    RangeResponse { header: Some(header.into()), kvs, more, count }
}

fn put(reply: PutReply) -> PutResponse {
    PutResponse { header: Some(reply.header.into()), prev_kv: reply.prev_kv.map(Into::into) }
}

fn delete_range(reply: DeleteRangeReply) -> DeleteRangeResponse {
    let DeleteRangeReply { header, deleted, prev_kvs } = reply;
    let prev_kvs = prev_kvs.into_iter().map(Into::into).collect();
    DeleteRangeResponse { header: Some(header.into()), deleted, prev_kvs }
}

fn txn(reply: TxnReply) -> TxnResponse {
    let operation = |reply| {
        let response = match reply {
            OperationReply::Range(reply) => Response::Range(range(reply)),
            OperationReply::Put(reply) => Response::Put(put(reply)),
            OperationReply::DeleteRange(reply) => Response::DeleteRange(delete_range(reply)),
            OperationReply::Txn(reply) => Response::Txn(txn(reply)),
        };
        ResponseOp { response: Some(response) }
    };
    let TxnReply { header, succeeded, responses } = reply;
    let responses = responses.into_iter().map(operation).collect();
    TxnResponse { header: Some(header.into()), succeeded, responses }
}

fn member(member: membership::Member, addresses: &Addresses) -> Member {
    let membership::Member { id, name, peer_urls, client_urls, is_learner } = member;
    let own = addresses.iter().find(|(server, _)| server.to_string() == name);
    let client_urls = own.map_or(client_urls, |(_, address)| vec![format!("http://{address}")]);
    Member { id, name, peer_urls, client_urls, is_learner }
}

fn members(members: Vec<membership::Member>, addresses: &Addresses) -> Vec<Member> {
    members.into_iter().map(|one| member(one, addresses)).collect()
}

fn member_change(reply: request::MemberChangeReply, addresses: &Addresses) -> Vec<u8> {
    let (header, all) = (Some(reply.header.into()), members(reply.members, addresses));
    match reply.member {
        Some(added) => {
            let added = Some(member(added, addresses));
            MemberAddResponse { header, member: added, members: all }.encode_to_vec()
        }
        None => MembersResponse { header, members: all }.encode_to_vec(),
    }
}

pub(super) fn alarms(reply: request::AlarmReply) -> AlarmResponse {
    let alarm = |one: request::Alarm| rpc::AlarmMember {
        member_id: one.member_id,
        alarm: rpc::AlarmType::from(one.kind).into(),
    };
    AlarmResponse { header: None, alarms: reply.alarms.into_iter().map(alarm).collect() }
}

pub(super) fn hash_kv(reply: request::HashKvReply) -> HashKvResponse {
    HashKvResponse {
        header: Some(reply.header.into()),
        hash: reply.hash_kv.hash,
        compact_revision: reply.hash_kv.compact_revision,
        hash_revision: 0,
    }
}

pub(super) fn status(reply: StatusReply) -> StatusResponse {
    StatusResponse {
        errors: reply.errors(),
        header: Some(reply.header.into()),
        version: reply.version,
        db_size: reply.db_size_bytes.cast_signed(),
        leader: reply.leader,
        raft_index: reply.raft_index,
        raft_term: reply.raft_term,
        raft_applied_index: reply.raft_applied_index,
        db_size_in_use: reply.db_size_in_use_bytes.cast_signed(),
        is_learner: reply.is_learner,
        ..StatusResponse::default()
    }
}

/// Splits a snapshot into messages: the file in chunks, then its digest. `version` is the storage version.
pub(crate) fn snapshot(blob: &Bytes, version: String) -> impl Iterator<Item = Bytes> + use<'_> {
    let file_bytes = blob.len().saturating_sub(DIGEST_BYTES);
    let starts = (0..file_bytes).step_by(SNAPSHOT_PIECE_BYTES);
    let pieces = starts.map(move |start| start..(start + SNAPSHOT_PIECE_BYTES).min(file_bytes));
    pieces.chain(std::iter::once(file_bytes..blob.len())).map(move |piece| {
        let remaining_bytes = file_bytes.saturating_sub(piece.end) as u64;
        SnapshotResponse { remaining_bytes, blob: blob.slice(piece), version: version.clone() }
            .encode_to_vec()
            .into()
    })
}

/// Encodes a watch response.
pub(crate) fn watch(response: &request::WatchResponse) -> Bytes {
    let event = |event: &request::Event| Event {
        kind: i32::from(event.kind == EventKind::Delete),
        kv: Some(event.kv.clone().into()),
        prev_kv: event.prev_kv.clone().map(mvccpb::KeyValue::from),
    };
    let message = WatchResponse {
        header: Some(response.header.into()),
        watch_id: response.watch_id,
        created: response.created,
        canceled: response.canceled,
        compact_revision: response.compact_revision,
        cancel_reason: response.cancel_reason.clone(),
        fragment: response.fragment,
        events: response.events.iter().map(event).collect(),
    };
    message.encode_to_vec().into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_is_sent_in_pieces_and_ends_with_its_digest() {
        let blob = Bytes::from(vec![7; 2 * SNAPSHOT_PIECE_BYTES + 1 + DIGEST_BYTES]);
        let read = |message: Bytes| SnapshotResponse::decode(message).expect("a message");
        let pieces: Vec<SnapshotResponse> = snapshot(&blob, String::new()).map(read).collect();
        let notified: Vec<(u64, usize)> =
            pieces.iter().map(|piece| (piece.remaining_bytes, piece.blob.len())).collect();
        let piece = SNAPSHOT_PIECE_BYTES;
        assert_eq!(notified, [(piece as u64 + 1, piece), (1, piece), (0, 1), (0, DIGEST_BYTES)]);
    }
}

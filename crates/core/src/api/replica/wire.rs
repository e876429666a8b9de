//! Encodes the messages between replicas.
//!
//! ```text
//! u8      version, 2
//! bytes   a protobuf message with the field numbers of etcd's raftpb.Message, and further fields from 20 on
//! u32 LE  CRC-32C of all that
//! ```

use bytes::Bytes;
use paged::checksum::crc32c;
use prost::Message as _;
use raft::{Entry, EntryId, Message, MessageType, NodeId};

use super::identity::Identity;
use crate::Error;
use crate::proto::raftpb;

const VERSION: u8 = 2;

/// The types that replicas exchange. Requests are never forwarded.
const TYPES: [MessageType; 10] = [
    MessageType::App,
    MessageType::AppResp,
    MessageType::Vote,
    MessageType::VoteResp,
    MessageType::Snap,
    MessageType::Heartbeat,
    MessageType::HeartbeatResp,
    MessageType::PreVote,
    MessageType::PreVoteResp,
    MessageType::TimeoutNow,
];

/// The types of the messages that Raft does not have. Earlier releases have used the types 100 and 101, and the fields
/// 26 and 27.
const REJOIN: u32 = 102;
const ADMIT: u32 = 103;

pub(super) struct Packet {
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    /// Identifies this start of the sender.
    pub(super) nonce: u64,
    pub(super) identity: Identity,
    /// Whether the sender has caught up.
    pub(super) is_current: bool,
    pub(super) body: Body,
}

/// `rejoin.rs` explains the messages that Raft does not have.
pub(super) enum Body {
    /// A vote request and its rejection come with the sender's last committed entry.
    Raft(Message, EntryId),
    Rejoin,
    /// It repeats the recipient's nonce.
    Admit {
        nonce: u64,
        term: u64,
        index: u64,
    },
}

#[derive(prost::Message)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent fields of the format")]
struct Encoded {
    #[prost(uint32, tag = "1")]
    msg_type: u32,
    #[prost(uint64, tag = "2")]
    to: u64,
    #[prost(uint64, tag = "3")]
    from: u64,
    #[prost(uint64, tag = "4")]
    term: u64,
    #[prost(uint64, tag = "5")]
    log_term: u64,
    #[prost(uint64, tag = "6")]
    index: u64,
    #[prost(message, repeated, tag = "7")]
    entries: Vec<raftpb::Entry>,
    #[prost(uint64, tag = "8")]
    commit: u64,
    #[prost(message, optional, tag = "9")]
    snapshot: Option<raftpb::Snapshot>,
    #[prost(bool, tag = "10")]
    reject: bool,
    #[prost(uint64, tag = "11")]
    reject_hint: u64,
    #[prost(bytes = "bytes", tag = "12")]
    context: Bytes,
    #[prost(fixed64, tag = "20")]
    nonce: u64,
    #[prost(fixed32, tag = "21")]
    founders: u32,
    #[prost(fixed64, tag = "22")]
    cluster: u64,
    #[prost(bool, tag = "23")]
    is_final: bool,
    #[prost(bool, tag = "24")]
    is_current: bool,
    #[prost(fixed64, tag = "25")]
    recipient_nonce: u64,
    #[prost(uint64, tag = "28")]
    committed_term: u64,
    #[prost(uint64, tag = "29")]
    committed_index: u64,
    #[prost(bool, tag = "30")]
    is_founding: bool,
}

pub(super) fn encode(packet: &Packet) -> Vec<u8> {
    let encoded = Encoded {
        from: packet.from,
        to: packet.to,
        nonce: packet.nonce,
        founders: packet.identity.founders,
        cluster: packet.identity.cluster,
        is_final: packet.identity.is_final,
        is_founding: packet.identity.is_founding,
        is_current: packet.is_current,
        ..encode_body(&packet.body)
    };
    let mut bytes = Vec::with_capacity(encoded.encoded_len() + 5);
    bytes.push(VERSION);
    encoded.encode(&mut bytes).expect("a vector grows");
    bytes.extend(crc32c(&bytes).to_le_bytes());
    bytes
}

fn encode_body(body: &Body) -> Encoded {
    let of_type = |msg_type| Encoded { msg_type, ..Encoded::default() };
    match *body {
        Body::Raft(ref message, committed) => Encoded {
            term: message.term,
            log_term: message.log_term,
            index: message.index,
            entries: message.entries.iter().map(Into::into).collect(),
            commit: message.commit,
            snapshot: message.snapshot().map(Into::into),
            reject: message.reject,
            reject_hint: message.reject_hint,
            context: Bytes::copy_from_slice(message.context()),
            committed_term: committed.term,
            committed_index: committed.index,
            ..of_type(message.msg_type as u32)
        },
        Body::Rejoin => of_type(REJOIN),
        Body::Admit { nonce, term, index } => {
            Encoded { recipient_nonce: nonce, term, index, ..of_type(ADMIT) }
        }
    }
}

pub(super) fn decode(bytes: &[u8]) -> Result<Packet, Error> {
    parse(bytes).map_err(Error::Malformed)
}

fn parse(bytes: &[u8]) -> Result<Packet, String> {
    let checked =
        bytes.split_last_chunk().filter(|(body, crc)| crc32c(body).to_le_bytes() == **crc);
    let Some(([VERSION, body @ ..], _)) = checked else {
        return Err(if checked.is_some() { "unknown version" } else { "wrong checksum" }.to_owned());
    };
    let encoded = Encoded::decode(body).map_err(|error| error.to_string())?;
    let Encoded { from, to, nonce, founders, cluster, is_final, is_founding, is_current, .. } =
        encoded;
    let identity = Identity { founders, cluster, is_final, is_founding };
    let body = match encoded.msg_type {
        REJOIN => Body::Rejoin,
        ADMIT => {
            Body::Admit { nonce: encoded.recipient_nonce, term: encoded.term, index: encoded.index }
        }
        _ => parse_raft(encoded)?,
    };
    Ok(Packet { from, to, nonce, identity, is_current, body })
}

fn parse_raft(encoded: Encoded) -> Result<Body, String> {
    let Encoded { to, from, term, log_term, index, commit, reject, reject_hint, .. } = encoded;
    let msg_type = TYPES.into_iter().find(|known| *known as u32 == encoded.msg_type);
    let msg_type = msg_type.ok_or_else(|| format!("unexpected type {}", encoded.msg_type))?;
    let entries = encoded.entries.into_iter().map(Entry::try_from).collect::<Result<_, _>>()?;
    let attachment = None;
    let message = Message {
        msg_type,
        reject,
        to,
        from,
        term,
        log_term,
        index,
        commit,
        reject_hint,
        entries,
        attachment,
    };
    let mut message = message.with_context(encoded.context);
    if let Some(snapshot) = encoded.snapshot {
        message = message.with_snapshot(snapshot.into());
    }
    let committed = EntryId { term: encoded.committed_term, index: encoded.committed_index };
    Ok(Body::Raft(message, committed))
}

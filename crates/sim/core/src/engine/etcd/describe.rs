//! Formats short descriptions of peer messages and log entries.

use ::etcd::membership::promote_context;
use ::etcd::proto::LoggedRequest;
use ::etcd::proto::etcdserverpb::InternalRaftRequest;
use ::etcd::server::{HashBody, HashMessage, SnapshotMessage};
use bytes::Bytes;
use files::report::excerpt;
use phrase::{Phrase, say};
use raft::{ConfChange, ConfChangeType};

use super::Message;

/// Returns a message's name, term and summary.
pub(super) fn message(message: &Message) -> (String, u64, Phrase) {
    let message = match message {
        Message::Raft(message) => message,
        Message::Dial(_) => {
            let label = say!("reconnects its stream");
            return ("Dial".to_owned(), 0, label);
        }
        Message::Removed(_) => {
            let label = say!("410 Gone: the member was removed");
            return ("Removed".to_owned(), 0, label);
        }
        Message::Snapshot(snapshot) => {
            let kind = snapshot.message.msg_type.name().to_owned();
            let label = snapshot_label(snapshot);
            return (kind, snapshot.message.term, label);
        }
        Message::SnapshotStatus(status) => {
            let label =
                if status.is_saved { say!("snapshot saved") } else { say!("snapshot refused") };
            return ("SnapStatus".to_owned(), 0, label);
        }
        Message::Hash(message) => {
            let (kind, label) = hash_label(message);
            return (kind.to_owned(), 0, label);
        }
    };
    (message.msg_type.name().to_owned(), message.term, label(message))
}

fn hash_label(message: &HashMessage) -> (&'static str, Phrase) {
    let revision = message.revision;
    match message.body {
        HashBody::Ask => ("HashKV", say!("requests the KV hash at revision {revision}")),
        HashBody::Is(found) => ("HashKVResp", format!("{:08x}", found.hash).into()),
        HashBody::Refused => ("HashKVResp", say!("no hash for revision {revision}")),
    }
}

fn snapshot_label(snapshot: &SnapshotMessage) -> Phrase {
    let index = snapshot.message.snapshot().map_or(0, |snapshot| snapshot.metadata.index);
    say!("entries up to {index}, {} bytes of backend", snapshot.database.len())
}

fn label(message: &raft::Message) -> Phrase {
    use raft::MessageType as Type;
    match message.msg_type {
        Type::App => match &message.entries[..] {
            [] => {
                say!(
                    "after entry {} (term {}), commit {}",
                    message.index,
                    message.log_term,
                    message.commit
                )
            }
            [one] => say!("entry {} (term {})", one.index, one.term),
            [first, .., last] => say!("entries {} to {}", first.index, last.index),
        },
        // An etcd 3.4 follower reports its last entry, and the leader then steps back one entry at a time.
        Type::AppResp if message.reject => say!(
            "rejected at index {}, with a hint as in etcd 3.5: entry {} (term {})",
            message.index,
            message.reject_hint,
            message.log_term
        ),
        Type::AppResp => say!("appended up to index {}", message.index),
        Type::Vote | Type::PreVote => {
            say!("term {}, last entry {} (term {})", message.term, message.index, message.log_term)
        }
        Type::VoteResp | Type::PreVoteResp if message.reject => say!("no, term {}", message.term),
        Type::VoteResp | Type::PreVoteResp => say!("yes, term {}", message.term),
        Type::Heartbeat => say!("term {}, commit {}", message.term, message.commit),
        Type::Prop => say!("{} to propose", message.entries.len()),
        Type::ReadIndexResp => say!("read at {}", message.index),
        Type::Hup
        | Type::Beat
        | Type::Snap
        | Type::HeartbeatResp
        | Type::Unreachable
        | Type::SnapStatus
        | Type::CheckQuorum
        | Type::TransferLeader
        | Type::TimeoutNow
        | Type::ReadIndex
        | Type::StorageAppend
        | Type::StorageAppendResp
        | Type::StorageApply
        | Type::StorageApplyResp
        | Type::ForgetLeader => say!("term {}", message.term),
    }
}

/// Kind and summary of an entry: `put`, `put user/7 = 42`.
pub fn logged(entry_type: i32, data: Option<&Bytes>) -> (Phrase, Phrase) {
    let nothing = Bytes::new();
    let data = data.unwrap_or(&nothing);
    let summary = match entry_type {
        0 => return request(data),
        1 => conf_change(data),
        _ => say!("membership change"),
    };
    (say!("kind of entry" => "conf change"), summary)
}

fn conf_change(data: &Bytes) -> Phrase {
    let Ok(ConfChange { change_type, node_id, context, .. }) = ConfChange::decode(data) else {
        return say!("membership change");
    };
    match change_type {
        ConfChangeType::AddNode if context == promote_context(node_id).as_bytes() => {
            say!("promote member {node_id:x}")
        }
        ConfChangeType::AddNode => say!("add member {node_id:x}"),
        ConfChangeType::AddLearnerNode => say!("add learner {node_id:x}"),
        ConfChangeType::UpdateNode => say!("update member {node_id:x}"),
        ConfChangeType::RemoveNode => say!("remove member {node_id:x}"),
    }
}

fn request(data: &Bytes) -> (Phrase, Phrase) {
    let row = |kind: &str, summary: String| (kind.into(), summary.into());
    let Ok(logged) = LoggedRequest::decode(data) else { return row("?", excerpt(data)) };
    let request = match &logged {
        LoggedRequest::Empty => {
            return (say!("kind of entry" => "empty"), say!("a new leader's first entry"));
        }
        LoggedRequest::V2(_) => return row("v2", logged.to_string()),
        LoggedRequest::V3(request) => request,
    };
    if let Some(put) = &request.put {
        return row("put", format!("put {} = {}", excerpt(&put.key), excerpt(&put.value)));
    }
    if let Some(delete) = &request.delete_range {
        let (key, end) = (excerpt(&delete.key), excerpt(&delete.range_end));
        if delete.range_end.is_empty() {
            return row("delete", format!("delete {key}"));
        }
        return ("delete".into(), say!("delete {key} up to {end}"));
    }
    if let Some(compaction) = &request.compaction {
        return row("compact", format!("compact {}", compaction.revision));
    }
    (say!("kind of entry" => "request"), operation(request).into())
}

/// Names any other request. etcd's own text starts with the header, which would fill the line.
fn operation(request: &InternalRaftRequest) -> String {
    let published = request.cluster_member_attr_set.as_ref();
    if let Some(member) = published.and_then(|set| set.member_attributes.as_ref()) {
        format!("publish {}", excerpt(&member.name))
    } else if let Some(set) = &request.cluster_version_set {
        format!("cluster version {}", excerpt(&set.ver))
    } else {
        excerpt(InternalRaftRequest { header: None, ..request.clone() }.to_text().as_bytes())
    }
}

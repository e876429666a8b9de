//! Decodes the request in a WAL entry, as text and as fields.

use bytes::Bytes;
use raft::{ConfChange, ConfChangeSingle, ConfChangeType, ConfChangeV2};
use serde::ser::{SerializeMap, SerializeSeq};
use serde::{Serialize, Serializer};

use etcd::apply::is_of_later_release;
use etcd::proto::etcdserverpb::{InternalRaftRequest, Request as V2Request};
use etcd::proto::raftpb::EntryType;
use etcd::proto::{Field, FieldValue, LoggedRequest};
use etcd_fields::masking::{HIDDEN, mask_request};

/// The request in a WAL entry.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Request {
    /// `normal`, `conf_change` or `conf_change_v2`.
    #[serde(rename = "type")]
    pub entry_type: &'static str,
    /// The line that `etcd-dump-logs` prints.
    pub text: String,
    /// The request's fields. Byte strings are base64.
    #[serde(skip_serializing_if = "RequestValue::is_empty")]
    pub value: RequestValue,
}

/// A request's fields as a JSON object.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct RequestValue(pub Vec<Field>);

impl RequestValue {
    /// Whether there are no fields.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// The v3 request of an entry. Decoding errors are reported when the entry is applied.
pub(crate) fn v3_request(entry: &raft::Entry) -> Option<Box<InternalRaftRequest>> {
    match LoggedRequest::decode(&entry.data) {
        Ok(LoggedRequest::V3(request)) if entry.entry_type == raft::EntryType::Normal => {
            Some(request)
        }
        _ => None,
    }
}

/// Whether one of the entries requests a compaction at `revision`.
pub(crate) fn compacts_at<'a>(
    entries: impl IntoIterator<Item = &'a raft::Entry>,
    revision: i64,
) -> bool {
    let mut compactions = entries.into_iter().filter_map(|entry| v3_request(entry)?.compaction);
    compactions.any(|asked| asked.revision == revision)
}

/// The v2 request of an entry.
pub(crate) fn v2_request(entry: &raft::Entry) -> Option<Box<V2Request>> {
    if entry.entry_type != raft::EntryType::Normal {
        return None;
    }
    match LoggedRequest::decode(&entry.data).ok()? {
        LoggedRequest::V2(request) => Some(request),
        LoggedRequest::V3(request) => request.v2.map(Box::new),
        LoggedRequest::Empty => None,
    }
}

/// Whether an entry sets the cluster version or a member's attributes in the format that etcd 3.6 writes.
pub(crate) fn sets_cluster(entry: &raft::Entry) -> bool {
    v3_request(entry).is_some_and(|request| is_of_later_release(&request))
}

/// The member that an entry adds, promotes or moves to other URLs.
pub(crate) fn changed_member(entry: &raft::Entry) -> Option<u64> {
    let change = change_of_members(entry)?;
    (change.change_type != ConfChangeType::RemoveNode).then_some(change.node_id)
}

/// The member that an entry removes.
pub(crate) fn removed_member(entry: &raft::Entry) -> Option<u64> {
    let change = change_of_members(entry)?;
    (change.change_type == ConfChangeType::RemoveNode).then_some(change.node_id)
}

fn change_of_members(entry: &raft::Entry) -> Option<ConfChange> {
    let is_change = entry.entry_type == raft::EntryType::ConfChange;
    ConfChange::decode(&entry.data).ok().filter(|_| is_change)
}

/// Decodes an entry's data.
pub(crate) fn request_of(
    kind: EntryType,
    data: &Bytes,
    is_masked: bool,
) -> Result<Request, String> {
    match kind {
        EntryType::EntryNormal => {
            let mut request =
                LoggedRequest::decode(data).map_err(|error| format!("proto: {error}"))?;
            let has_hidden = is_masked && !mask_request(&mut request).is_empty();
            let mut value = match &request {
                LoggedRequest::Empty => Vec::new(),
                LoggedRequest::V3(request) => request.fields(),
                LoggedRequest::V2(request) => request.fields(),
            };
            if has_hidden {
                name_hidden(&mut value);
            }
            let (text, value) = (request.to_string(), RequestValue(value));
            Ok(Request { entry_type: "normal", text, value })
        }
        EntryType::EntryConfChange => {
            let change = ConfChange::decode(data).map_err(|error| format!("proto: {error}"))?;
            Ok(conf_change(&change))
        }
        EntryType::EntryConfChangeV2 => {
            let change = ConfChangeV2::decode(data).map_err(|error| format!("proto: {error}"))?;
            let single = |single: &ConfChangeSingle| {
                format!("{} id={:x}", method(single.change_type), single.node_id)
            };
            let text: Vec<String> = change.changes.iter().map(single).collect();
            let (text, value) = (text.join(" "), RequestValue::default());
            Ok(Request { entry_type: "conf_change_v2", text, value })
        }
    }
}

/// Keeps [`HIDDEN`] from being written as base64.
fn name_hidden(fields: &mut [Field]) {
    for field in fields {
        match &mut field.value {
            FieldValue::Bytes(bytes) if *bytes == HIDDEN => field.value = FieldValue::Name(HIDDEN),
            FieldValue::Message(inner) => name_hidden(inner),
            FieldValue::List(messages) => messages.iter_mut().for_each(|inner| name_hidden(inner)),
            FieldValue::Bytes(_)
            | FieldValue::Number(_)
            | FieldValue::Flag(_)
            | FieldValue::Name(_)
            | FieldValue::Texts(_) => {}
        }
    }
}

/// Describes an entry's data for a report, with Secrets and passwords masked.
pub(crate) fn masked_text_of(kind: EntryType, data: &Bytes) -> String {
    request_of(kind, data, true).map_or_else(|reason| reason, |request| request.text)
}

fn conf_change(change: &ConfChange) -> Request {
    let method = method(change.change_type);
    let text = format!("method={method} id={:x}", change.node_id);
    let field = |name, value| Field { name, proto_name: name, value };
    let mut fields = vec![
        field("id", FieldValue::Number(change.id.into())),
        field("type", FieldValue::Name(method)),
        field("node_id", FieldValue::Number(change.node_id.into())),
    ];
    if !change.context.is_empty() {
        fields.push(field("context", FieldValue::Bytes(change.context.clone())));
    }
    Request { entry_type: "conf_change", text, value: RequestValue(fields) }
}

/// etcd's name for a configuration change type.
fn method(kind: ConfChangeType) -> &'static str {
    match kind {
        ConfChangeType::AddNode => "ConfChangeAddNode",
        ConfChangeType::RemoveNode => "ConfChangeRemoveNode",
        ConfChangeType::UpdateNode => "ConfChangeUpdateNode",
        ConfChangeType::AddLearnerNode => "ConfChangeAddLearnerNode",
    }
}

impl Serialize for RequestValue {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Object(&self.0).serialize(serializer)
    }
}

struct Object<'a>(&'a [Field]);

impl Serialize for Object<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(Some(self.0.len()))?;
        for field in self.0 {
            map.serialize_entry(field.name, &Value(&field.value))?;
        }
        map.end()
    }
}

struct Value<'a>(&'a FieldValue);

impl Serialize for Value<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            FieldValue::Number(number) => match i64::try_from(*number) {
                Ok(number) => serializer.serialize_i64(number),
                Err(_) => serializer.serialize_u64(u64::try_from(*number).unwrap_or(u64::MAX)),
            },
            FieldValue::Flag(flag) => serializer.serialize_bool(*flag),
            FieldValue::Name(name) => serializer.serialize_str(name),
            FieldValue::Bytes(bytes) => serializer.serialize_str(&base64(bytes)),
            FieldValue::Message(fields) => Object(fields).serialize(serializer),
            FieldValue::List(messages) => {
                let mut list = serializer.serialize_seq(Some(messages.len()))?;
                for fields in messages {
                    list.serialize_element(&Object(fields))?;
                }
                list.end()
            }
            FieldValue::Texts(texts) => {
                serializer.collect_seq(texts.iter().map(|text| base64(text)))
            }
        }
    }
}

fn base64(bytes: &[u8]) -> String {
    use base64::Engine as _;
    base64::engine::general_purpose::STANDARD.encode(bytes)
}

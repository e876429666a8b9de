//! Generates the field tables of `etcd::proto::layout` and `etcd::proto::strict`.
//!
//! The simulator's worker links these tables, so they cover only the messages that their readers look into.

use prost_reflect::{DescriptorPool, EnumDescriptor, FieldDescriptor, Kind, MessageDescriptor};

use crate::{names, reachable};

/// The messages that a file contains directly, or in a field of type `bytes`.
const LAYOUTS: &[&str] = &[
    "walpb.Record",
    "walpb.Snapshot",
    "etcdserverpb.Metadata",
    "raftpb.Entry",
    "raftpb.HardState",
    "raftpb.ConfChange",
    "raftpb.ConfChangeV2",
    "etcdserverpb.InternalRaftRequest",
    "snappb.Snapshot",
    "raftpb.Snapshot",
    "mvccpb.KeyValue",
    "leasepb.Lease",
    "etcdserverpb.AlarmMember",
];

/// Fields whose protobuf type does not say what they contain, each with its `FieldType` in `layout.rs`.
const CONTENTS: &[(&str, &str)] = &[
    ("walpb.Record.type", "RECORD_TYPE"),
    ("walpb.Record.data", "RecordData"),
    ("raftpb.Entry.data", "EntryData"),
    ("snappb.Snapshot.data", "Inner(&RAFT_SNAPSHOT)"),
];

/// The messages that etcd decodes at startup.
const SHAPES: &[&str] = &[
    "walpb.Record",
    "walpb.Snapshot",
    "etcdserverpb.Metadata",
    "raftpb.Entry",
    "raftpb.HardState",
    "mvccpb.KeyValue",
    "leasepb.Lease",
    "etcdserverpb.AlarmMember",
    "authpb.User",
    "authpb.Role",
];

/// etcd 3.4 does not know this field, and skips it as unknown bytes.
const UNCHECKED: &str = "walpb.Snapshot.conf_state";

/// The first field number of the auth and membership requests in a logged request.
const RARE_REQUESTS_START: u32 = 1000;

pub fn layouts(pool: &DescriptorPool) -> String {
    let imports =
        "use crate::proto::layout::FieldType::{EntryData, Enum, Inner, Plain, RecordData};
        use crate::proto::layout::{Message, RECORD_TYPE};\n";
    let layout = |message: &MessageDescriptor| {
        let row = |it: FieldDescriptor| {
            format!("({}, {:?}, {})", it.number(), it.name(), field_type(&it))
        };
        let (name, rows) = (names::table(message), list(message.fields().map(row)));
        format!("{}pub static {name}: Message = Message {{ fields: &[{rows}] }};\n", doc(message))
    };
    let messages = reachable(pool, LAYOUTS, split_message);
    std::iter::once(imports.to_owned()).chain(messages.iter().map(layout)).collect()
}

/// The message in a field, if a layout splits it into fields. Auth and membership requests stay whole, except for the
/// cluster version, which every log has.
fn split_message(field: &FieldDescriptor) -> Option<MessageDescriptor> {
    let is_split = field.number() < RARE_REQUESTS_START || field.name() == "cluster_version_set";
    field.kind().as_message().filter(|_| is_split).cloned()
}

fn field_type(field: &FieldDescriptor) -> String {
    match (names::lookup(CONTENTS, field.full_name()), split_message(field), field.kind()) {
        (Some(content), ..) => content.to_owned(),
        (_, Some(inner), _) => format!("Inner(&{})", names::table(&inner)),
        (.., Kind::Enum(kind)) if kind.full_name() == "raftpb.EntryType" => {
            format!("Enum(&{:?})", value_names(&kind))
        }
        _ => "Plain".to_owned(),
    }
}

pub fn shapes(pool: &DescriptorPool) -> String {
    let imports = "use crate::proto::strict::Shape;
        use crate::proto::strict::Wire::{Bytes, Message, Varint};\n";
    let is_checked = |field: &FieldDescriptor| field.full_name() != UNCHECKED;
    let shape = |message: &MessageDescriptor| {
        let row =
            |it: FieldDescriptor| format!("({}, {}, {:?})", it.number(), wire(&it), names::go(&it));
        let rows = list(message.fields().filter(is_checked).map(row));
        let value = format!("Shape {{ name: {:?}, fields: &[{rows}] }}", message.name());
        format!("{}pub const {}: Shape = {value};\n", doc(message), names::table(message))
    };
    let inner = |it: &FieldDescriptor| it.kind().as_message().filter(|_| is_checked(it)).cloned();
    let messages = reachable(pool, SHAPES, inner);
    std::iter::once(imports.to_owned()).chain(messages.iter().map(shape)).collect()
}

fn wire(field: &FieldDescriptor) -> String {
    match field.kind() {
        Kind::Message(inner) => format!("Message(&{})", names::table(&inner)),
        Kind::Bytes | Kind::String => "Bytes".to_owned(),
        _ => "Varint".to_owned(),
    }
}

/// The names of an enum's values, indexed by number.
pub fn value_names(kind: &EnumDescriptor) -> Vec<String> {
    let is_dense = kind.values().zip(0..).all(|(value, at)| value.number() == at);
    assert!(is_dense, "the values of {} must count from 0", kind.full_name());
    kind.values().map(|value| value.name().to_owned()).collect()
}

fn list(rows: impl Iterator<Item = String>) -> String {
    rows.collect::<Vec<_>>().join(", ")
}

fn doc(message: &MessageDescriptor) -> String {
    format!("\n/// `{}`.\n", message.full_name())
}

//! The records of the log as commands and pages list them.

use bytes::Bytes;
use phrase::{Phrase, Say, say};
use serde::{Serialize, Serializer};

use super::Record;
use crate::txn::{Create, CreateKind, Logged, Txn};
use crate::{Acl, Zxid};

/// One record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct LogRecord {
    /// Path of its file.
    pub file: String,
    /// Where it begins.
    pub offset: u64,
    /// Its bytes.
    pub length: u64,
    /// The type of the transaction, or `damage`.
    pub kind: &'static str,
    /// The transaction's number.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub zxid: Option<Zxid>,
    /// Who asked, in hexadecimal digits.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub session: Option<String>,
    /// The client's number of the request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cxid: Option<i32>,
    /// When, in milliseconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time: Option<i64>,
    /// What the transaction does, in words; of damage what is wrong.
    pub text: Phrase,
    /// What it does, field by field.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub operation: Option<Operation>,
    /// The digest of the tree afterwards.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub digest: Option<i64>,
    /// Whether a server that reads this file gets as far.
    pub is_reached: bool,
}

/// The fields of a transaction, or of one operation of a `multi`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Operation {
    /// Its type.
    #[serde(rename = "type")]
    pub kind: &'static str,
    /// The node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    /// Its data; null where the record has null.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data: Option<Base64>,
    /// Its access list.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub acl: Option<Vec<Acl>>,
    /// The new version, or the one that was checked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<i32>,
    /// Whether the node ends with its session.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub ephemeral: bool,
    /// The node's time to live.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ttl_ms: Option<i64>,
    /// The session's timeout.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout_ms: Option<i32>,
    /// The code with which the request failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<i32>,
    /// The nodes that end with the session.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub paths: Option<Vec<String>>,
    /// The operations of a `multi`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub operations: Vec<Operation>,
}

/// Bytes that JSON contains as base64, or null.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Base64(pub Option<Bytes>);

impl Serialize for Base64 {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        use base64::Engine as _;
        use base64::engine::general_purpose::STANDARD;
        match &self.0 {
            Some(bytes) => serializer.serialize_str(&STANDARD.encode(bytes)),
            None => serializer.serialize_none(),
        }
    }
}

impl From<Record<'_>> for LogRecord {
    fn from(record: Record<'_>) -> LogRecord {
        let Record { log, offset, length, what, is_reached } = record;
        let empty = LogRecord {
            file: log.file.path.clone(),
            offset,
            length,
            kind: "damage",
            zxid: None,
            session: None,
            cxid: None,
            time: None,
            text: Phrase::new(),
            operation: None,
            digest: None,
            is_reached,
        };
        match what {
            Err(end) => LogRecord { text: end.say(), ..empty },
            Ok(Logged { header, txn, digest }) => LogRecord {
                kind: txn.name(),
                zxid: Some(header.zxid),
                session: Some(format!("{:#x}", header.session)),
                cxid: Some(header.cxid),
                time: Some(header.time),
                text: shortened(txn.to_string()),
                operation: Some(Operation::of(txn)),
                digest,
                ..empty
            },
        }
    }
}

/// Bytes of a transaction's description that are shown.
const TEXT_BYTES_MAX: usize = 1000;

/// The end of a session may list thousands of nodes.
fn shortened(text: String) -> Phrase {
    let length = text.len();
    if length <= TEXT_BYTES_MAX {
        return text.into();
    }
    say!("{}… {length} bytes", &text[..text.floor_char_boundary(TEXT_BYTES_MAX)])
}

impl Operation {
    fn of(txn: Txn) -> Operation {
        let empty = Operation { kind: txn.name(), ..Operation::default() };
        match txn {
            Txn::CreateSession { timeout_ms } => {
                Operation { timeout_ms: Some(timeout_ms), ..empty }
            }
            Txn::CloseSession { paths } => Operation { paths, ..empty },
            Txn::Error { code } => Operation { error: Some(code), ..empty },
            Txn::Undone { .. } => Operation { error: Some(0), ..empty },
            Txn::Create(create) => Operation::of_create(create, empty),
            Txn::Delete { path, .. } => Operation { path: Some(path), ..empty },
            Txn::SetData { path, data, version, .. } => Operation {
                path: Some(path),
                data: Some(Base64(data)),
                version: Some(version),
                ..empty
            },
            Txn::SetAcl { path, acl, version } => {
                Operation { path: Some(path), acl, version: Some(version), ..empty }
            }
            Txn::Check { path, version } => {
                Operation { path: Some(path), version: Some(version), ..empty }
            }
            Txn::Multi(operations) => {
                let operations = operations.into_iter().map(Operation::of).collect();
                Operation { operations, ..empty }
            }
        }
    }

    fn of_create(Create { path, data, acl, kind, .. }: Create, empty: Operation) -> Operation {
        let (ephemeral, ttl_ms) = match kind {
            CreateKind::Node { is_ephemeral } | CreateKind::WithStat { is_ephemeral } => {
                (is_ephemeral, None)
            }
            CreateKind::Container => (false, None),
            CreateKind::Ttl { ms } => (false, Some(ms)),
        };
        Operation { path: Some(path), data: Some(Base64(data)), acl, ephemeral, ttl_ms, ..empty }
    }
}

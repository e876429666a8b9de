//! Log records in the form that the CLI and the web app list.

use bytes::Bytes;
use phrase::{Phrase, Say};
use serde::{Serialize, Serializer};
use zookeeper::masking::mask_txn;
use zookeeper::txn::{Create, CreateKind, Logged, Txn};
use zookeeper::txnlog::Record;
use zookeeper::{Acl, Zxid};

/// A transaction or a damaged region in a log file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct LogRecord {
    /// Path of the log file.
    pub file: String,
    /// Offset in the file.
    pub offset: u64,
    /// Size in bytes.
    pub length: u64,
    /// The type of the transaction, or `damage`.
    pub kind: &'static str,
    /// The transaction ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub zxid: Option<Zxid>,
    /// The session ID of the requester, in hexadecimal.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub session: Option<String>,
    /// The client's request ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cxid: Option<i32>,
    /// Timestamp in milliseconds since the Unix epoch.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time: Option<i64>,
    /// A description of the transaction or of the damage.
    pub text: Phrase,
    /// The transaction's fields.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub operation: Option<Operation>,
    /// The digest of the tree afterwards.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub digest: Option<i64>,
    /// Whether ZooKeeper reaches this record when it reads the file.
    pub is_reached: bool,
}

/// The fields of a transaction, or of one operation of a `multi`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Operation {
    /// The transaction type.
    #[serde(rename = "type")]
    pub kind: &'static str,
    /// The node's path.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    /// The node's data, which may be null.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data: Option<Base64>,
    /// The node's ACL.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub acl: Option<Vec<Acl>>,
    /// The new version, or the expected version of a `check`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<i32>,
    /// Whether the node is ephemeral.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub ephemeral: bool,
    /// The node's time to live.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ttl_ms: Option<i64>,
    /// The session's timeout.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout_ms: Option<i32>,
    /// The error code of a failed request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<i32>,
    /// The ephemeral nodes that a `closeSession` deletes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub paths: Option<Vec<String>>,
    /// The operations of a `multi`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub operations: Vec<Operation>,
}

/// Bytes that serialize as base64, or as null.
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
                text: txn.summary(),
                operation: Some(Operation::of(txn)),
                digest,
                ..empty
            },
        }
    }
}

impl LogRecord {
    /// Describes a record without its password hashes.
    pub fn masked(mut record: Record<'_>) -> LogRecord {
        if let Ok(logged) = &mut record.what {
            mask_txn(&mut logged.txn);
        }
        LogRecord::from(record)
    }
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

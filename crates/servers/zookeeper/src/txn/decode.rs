//! Decodes transactions from log records.

use std::fmt;

use bytes::Bytes;
use phrase::{Phrase, Say, say};

use super::{Create, CreateKind, DIGEST_VERSION, Header, Logged, Txn, number};
use crate::Zxid;
use crate::acl::Acl;
use crate::jute::{Error, ErrorKind, Reader};

/// Bytes of a digest with its version.
const DIGEST_BYTES: usize = 12;

/// Bytes of the record of an error: its code.
const ERROR_BYTES: usize = 4;

/// A transaction decoding error.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TxnError {
    /// Offset in the transaction, or in the operation of a `multi`.
    pub offset: u64,
    /// What is wrong.
    pub kind: TxnErrorKind,
}

/// What is wrong with a transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TxnErrorKind {
    /// A field cannot be read.
    Field(ErrorKind),
    /// The transaction type is unknown.
    Type(i32),
    /// An operation of a `multi` is invalid.
    Operation(usize, Box<TxnError>),
}

impl std::error::Error for TxnError {}

impl fmt::Display for TxnError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.say().fmt(f)
    }
}

impl Say for TxnError {
    fn say(&self) -> Phrase {
        let TxnError { offset, kind } = self;
        match kind {
            TxnErrorKind::Field(kind) => say!("{kind} at byte {offset} of the transaction"),
            TxnErrorKind::Type(kind) => say!("unknown type {kind}"),
            TxnErrorKind::Operation(at, error) => say!("operation {at} of a multi: {error}"),
        }
    }
}

impl From<Error> for TxnError {
    fn from(Error { offset, kind }: Error) -> TxnError {
        TxnError { offset, kind: TxnErrorKind::Field(kind) }
    }
}

type Payload<'a> = Reader<&'a [u8]>;

impl Logged {
    /// Decodes the payload of a log record.
    pub fn decode(payload: &[u8]) -> Result<Logged, TxnError> {
        // No length limit is needed: a field longer than the payload fails at the end of input.
        let mut reader = Reader::new(payload, i32::MAX);
        let (session, cxid) = (reader.long()?, reader.int()?);
        let (zxid, time, kind) = (Zxid(reader.long()?), reader.long()?, reader.int()?);
        let txn = Txn::read(kind, &mut reader)?;
        let digest = match *reader.source() {
            [] => None,
            _ => read_digest(&mut reader)?,
        };
        Ok(Logged { header: Header { session, cxid, zxid, time }, txn, digest })
    }
}

/// Returns `None` for a digest version that ZooKeeper does not compare.
fn read_digest(reader: &mut Payload<'_>) -> Result<Option<i64>, TxnError> {
    let (version, digest) = (reader.int()?, reader.long()?);
    Ok((version == DIGEST_VERSION).then_some(digest))
}

impl Txn {
    fn read(kind: i32, reader: &mut Payload<'_>) -> Result<Txn, TxnError> {
        Ok(match kind {
            number::CREATE_SESSION => Txn::CreateSession { timeout_ms: reader.int()? },
            number::CLOSE_SESSION => Txn::CloseSession { paths: closed_paths(reader)? },
            number::ERROR => Txn::Error { code: reader.int()? },
            number::CREATE | number::CREATE2 | number::CREATE_CONTAINER | number::CREATE_TTL => {
                Txn::Create(Create::read(kind, reader)?)
            }
            number::DELETE | number::DELETE_CONTAINER => {
                let is_by_server = kind == number::DELETE_CONTAINER;
                Txn::Delete { path: reader.string()?, is_by_server }
            }
            number::SET_DATA | number::RECONFIG => Txn::SetData {
                path: reader.string()?,
                data: reader.buffer()?,
                version: reader.int()?,
                is_reconfig: kind == number::RECONFIG,
            },
            number::SET_ACL => Txn::SetAcl {
                path: reader.string()?,
                acl: reader.vector(Acl::read)?,
                version: reader.int()?,
            },
            number::CHECK => Txn::Check { path: reader.string()?, version: reader.int()? },
            number::MULTI => Txn::Multi(operations(reader)?),
            _ => return Err(TxnError { offset: 28, kind: TxnErrorKind::Type(kind) }),
        })
    }
}

impl Create {
    fn read(kind: i32, reader: &mut Payload<'_>) -> Result<Create, TxnError> {
        let (path, data) = (reader.string()?, reader.buffer()?);
        let acl = reader.vector(Acl::read)?;
        let kind = match kind {
            number::CREATE_CONTAINER => CreateKind::Container,
            number::CREATE_TTL => {
                let (parent_cversion, ms) = (reader.int()?, reader.long()?);
                let kind = CreateKind::Ttl { ms };
                return Ok(Create { path, data, acl, kind, parent_cversion });
            }
            number::CREATE2 => CreateKind::WithStat { is_ephemeral: reader.bool()? },
            _ => CreateKind::Node { is_ephemeral: reader.bool()? },
        };
        // Servers before 3.4 did not write the parent's `cversion`.
        let is_old = reader.source().is_empty() && matches!(kind, CreateKind::Node { .. });
        let parent_cversion = if is_old { -1 } else { reader.int()? };
        Ok(Create { path, data, acl, kind, parent_cversion })
    }
}

/// Reads the paths of a `closeSession`. If they were not written, a digest may follow directly and looks like the start
/// of a two-element vector. The size tells them apart: two elements are longer than a digest.
fn closed_paths(reader: &mut Payload<'_>) -> Result<Option<Vec<String>>, TxnError> {
    let rest = *reader.source();
    let is_digest = rest.len() == DIGEST_BYTES && rest.starts_with(&DIGEST_VERSION.to_be_bytes());
    if rest.is_empty() || is_digest { Ok(None) } else { Ok(reader.vector(Reader::string)?) }
}

/// Reads the operations of a `multi`. Each has a type and a buffer with its record.
fn operations(reader: &mut Payload<'_>) -> Result<Vec<Txn>, TxnError> {
    let operations = reader.vector(|reader| Ok((reader.int()?, reader.buffer()?)))?;
    let operations = operations.unwrap_or_default().into_iter().enumerate();
    operations
        .map(|(at, (kind, record))| operation(kind, record).map_err(|error| within(at, error)))
        .collect()
}

/// ZooKeeper fails to start if a `multi` contains any other type.
fn operation(kind: i32, record: Option<Bytes>) -> Result<Txn, TxnError> {
    let record = record.unwrap_or_default();
    match kind {
        number::ERROR if record.len() > ERROR_BYTES => Ok(Txn::Undone { record }),
        number::CREATE
        | number::CREATE2
        | number::CREATE_CONTAINER
        | number::CREATE_TTL
        | number::DELETE
        | number::DELETE_CONTAINER
        | number::SET_DATA
        | number::CHECK
        | number::ERROR => Txn::read(kind, &mut Reader::new(&record, i32::MAX)),
        _ => Err(TxnError { offset: 0, kind: TxnErrorKind::Type(kind) }),
    }
}

fn within(at: usize, error: TxnError) -> TxnError {
    TxnError { offset: error.offset, kind: TxnErrorKind::Operation(at, Box::new(error)) }
}

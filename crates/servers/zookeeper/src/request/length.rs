//! Computes a request's wire size, which the server compares with `jute.maxbuffer`.

use super::{CreateMode, CreateNode, Request, Write};
use crate::acl::Acl;

/// The default `jute.maxbuffer`. The server closes a connection that sends a longer request.
pub const LENGTH_MAX: usize = 0xf_ffff;

/// Size of an integer, and of the length prefix of a string, buffer or vector.
const INT: usize = 4;
/// Size of the request ID and type.
const HEADER: usize = 2 * INT;
/// Size of the header before each operation of a `multi` and after the last operation.
const MULTI_HEADER: usize = 2 * INT + 1;

impl Request {
    /// Returns the message size without its length prefix. For reads, which are short, only the header is counted.
    pub fn length(&self) -> usize {
        HEADER
            + match self {
                Request::Write(write) => write.length(),
                Request::Multi(writes) => {
                    let each = writes.iter().map(|write| MULTI_HEADER + write.length());
                    each.sum::<usize>() + MULTI_HEADER
                }
                Request::SetAcl { path, acl, .. } => string(path) + list(acl) + INT,
                Request::Auth { scheme, credentials } => {
                    INT + string(scheme) + INT + credentials.len()
                }
                Request::Reconfig(reconfig) => {
                    let lists = [&reconfig.joining, &reconfig.leaving, &reconfig.members];
                    let lists = lists.map(|list| string(list.as_deref().unwrap_or_default()));
                    lists.iter().sum::<usize>() + 2 * INT
                }
                Request::Read(_) | Request::CloseSession => 0,
            }
    }
}

impl Write {
    fn length(&self) -> usize {
        let buffer = |data: &Option<bytes::Bytes>| INT + data.as_ref().map_or(0, bytes::Bytes::len);
        match self {
            Write::Create { node: CreateNode { path, data, acl, mode }, .. } => {
                let ttl = match mode {
                    CreateMode::PersistentWithTtl { .. }
                    | CreateMode::PersistentSequentialWithTtl { .. } => 2 * INT,
                    CreateMode::Persistent
                    | CreateMode::PersistentSequential
                    | CreateMode::Ephemeral
                    | CreateMode::EphemeralSequential
                    | CreateMode::Container => 0,
                };
                string(path) + buffer(data) + list(acl) + INT + ttl
            }
            Write::SetData { path, data, .. } => string(path) + buffer(data) + INT,
            Write::Delete { path, .. } | Write::Check { path, .. } => string(path) + INT,
        }
    }
}

/// Java clients encode a character above U+FFFF as two three-byte surrogates.
fn string(text: &str) -> usize {
    INT + text.len() + 2 * text.bytes().filter(|byte| *byte >= 0xf0).count()
}

fn list(acl: &[Acl]) -> usize {
    INT + acl.iter().map(|one| INT + string(&one.scheme) + string(&one.id)).sum::<usize>()
}

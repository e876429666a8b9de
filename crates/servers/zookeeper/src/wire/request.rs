//! Decodes request records. Like ZooKeeper, ignores trailing bytes.

#![expect(clippy::wildcard_enum_match_arm, reason = "each function reads one family of types")]

use super::{OpCode, Source};
use crate::Zxid;
use crate::acl::Acl;
use crate::code::Code;
use crate::jute::Error;
use crate::request::{
    CreateMode, CreateNode, Read, ReadOperation, Reconfig, Request, SetWatches, WatcherKind, Write,
};

/// The placeholder for a request without a TTL. It is not a valid TTL.
const NO_TTL: i64 = -1;

/// Returns the request, or the error code that rejects it.
pub(super) fn decode(opcode: OpCode, source: &mut Source<'_>) -> Result<Request, Code> {
    Ok(match opcode {
        OpCode::Multi => Request::Multi(several(source, write)?),
        OpCode::SetAcl => {
            Request::SetAcl { path: text(source)?, acl: acl(source)?, version: source.int()? }
        }
        OpCode::Auth => {
            let (_kind, scheme) = (source.int()?, text(source)?);
            Request::Auth { scheme, credentials: source.buffer()?.unwrap_or_default() }
        }
        OpCode::CloseSession => Request::CloseSession,
        OpCode::Reconfig => Request::Reconfig(Box::new(Reconfig {
            joining: source.nullable_string()?,
            leaving: source.nullable_string()?,
            members: source.nullable_string()?,
            from_version: source.long()?,
        })),
        OpCode::DeleteContainer => return Err(Code::BadArguments),
        // Outside a `multi`, ZooKeeper 3.8.0 never responds to `check`, and logs a record that it cannot read back.
        OpCode::Check => return Err(Code::Unimplemented),
        _ if opcode.is_write() => Request::Write(write(opcode, source)?),
        _ => Request::Read(read(opcode, source)?),
    })
}

/// kazoo sends null for an empty string.
fn text(source: &mut Source<'_>) -> Result<String, Error> {
    Ok(source.nullable_string()?.unwrap_or_default())
}

fn acl(source: &mut Source<'_>) -> Result<Vec<Acl>, Error> {
    let acl = source.vector(|source| {
        Ok(Acl { perms: source.int()?, scheme: text(source)?, id: text(source)? })
    });
    Ok(acl?.unwrap_or_default())
}

/// Reads records, each preceded by a type header, until the terminating header.
fn several<T>(
    source: &mut Source<'_>,
    record: fn(OpCode, &mut Source<'_>) -> Result<T, Code>,
) -> Result<Vec<T>, Code> {
    let mut records = Vec::new();
    while let (number, false, _error) = (source.int()?, source.bool()?, source.int()?) {
        let opcode = OpCode::from_number(number).ok_or(Code::MarshallingError)?;
        records.push(record(opcode, source)?);
    }
    Ok(records)
}

fn write(opcode: OpCode, source: &mut Source<'_>) -> Result<Write, Code> {
    let path = text(source)?;
    Ok(match opcode {
        OpCode::Create | OpCode::Create2 | OpCode::CreateContainer | OpCode::CreateTtl => {
            let (data, acl) = (source.buffer()?, acl(source)?);
            let node = CreateNode { path, data, acl, mode: mode(opcode, source)? };
            Write::Create { node, with_stat: opcode != OpCode::Create }
        }
        OpCode::Delete => Write::Delete { path, version: source.int()? },
        OpCode::SetData => Write::SetData { path, data: source.buffer()?, version: source.int()? },
        OpCode::Check => Write::Check { path, version: source.int()? },
        _ => return Err(Code::MarshallingError),
    })
}

/// The request type, not the flags, determines a container. Flags that do not match the type yield a mode that the
/// server rejects with `BadArguments`, so a `multi` fails at this operation.
fn mode(opcode: OpCode, source: &mut Source<'_>) -> Result<CreateMode, Error> {
    let flags = source.int()?;
    let ttl_ms = if opcode == OpCode::CreateTtl { Some(source.long()?) } else { None };
    Ok(match (flags, ttl_ms) {
        (0..=4, None) if opcode == OpCode::CreateContainer => CreateMode::Container,
        (0 | 4, None) => CreateMode::Persistent,
        (1, None) => CreateMode::Ephemeral,
        (2, None) => CreateMode::PersistentSequential,
        (3, None) => CreateMode::EphemeralSequential,
        (5, Some(ttl_ms)) => CreateMode::PersistentWithTtl { ttl_ms },
        (6, Some(ttl_ms)) => CreateMode::PersistentSequentialWithTtl { ttl_ms },
        (5 | 6, None) => CreateMode::PersistentWithTtl { ttl_ms: NO_TTL },
        _ => CreateMode::INVALID,
    })
}

fn read(opcode: OpCode, source: &mut Source<'_>) -> Result<Read, Code> {
    let path = if opcode.has_path() { text(source)? } else { String::new() };
    Ok(match opcode {
        OpCode::Exists => Read::Exists { path, watch: source.bool()? },
        OpCode::GetData => Read::GetData { path, watch: source.bool()? },
        OpCode::GetAcl => Read::GetAcl { path },
        OpCode::GetChildren => Read::GetChildren { path, watch: source.bool()?, with_stat: false },
        OpCode::GetChildren2 => Read::GetChildren { path, watch: source.bool()?, with_stat: true },
        OpCode::Sync => Read::Sync { path },
        OpCode::CheckWatches => Read::CheckWatches { path, kind: watcher(source)? },
        OpCode::RemoveWatches => Read::RemoveWatches { path, kind: watcher(source)? },
        OpCode::AddWatch => match source.int()? {
            mode @ (0 | 1) => Read::AddWatch { path, is_recursive: mode == 1 },
            _ => return Err(Code::MarshallingError),
        },
        OpCode::GetEphemerals => Read::GetEphemerals { prefix: path },
        OpCode::GetAllChildrenNumber => Read::GetAllChildrenNumber { path },
        OpCode::MultiRead => Read::Multi(several(source, read_operation)?),
        OpCode::SetWatches | OpCode::SetWatches2 => {
            Read::SetWatches(watches(opcode, source)?.into())
        }
        OpCode::WhoAmI => Read::WhoAmI,
        _ => return Err(Code::MarshallingError),
    })
}

fn read_operation(opcode: OpCode, source: &mut Source<'_>) -> Result<ReadOperation, Code> {
    let (path, _watch) = (text(source)?, source.bool()?);
    match opcode {
        OpCode::GetData => Ok(ReadOperation::Data(path)),
        OpCode::GetChildren => Ok(ReadOperation::Children(path)),
        _ => Err(Code::MarshallingError),
    }
}

fn watcher(source: &mut Source<'_>) -> Result<WatcherKind, Code> {
    match source.int()? {
        1 => Ok(WatcherKind::Children),
        2 => Ok(WatcherKind::Data),
        3 => Ok(WatcherKind::Any),
        _ => Err(Code::MarshallingError),
    }
}

fn watches(opcode: OpCode, source: &mut Source<'_>) -> Result<SetWatches, Error> {
    let relative_zxid = Zxid(source.long()?);
    let mut paths = || source.vector(text).map(Option::unwrap_or_default);
    let (data, exist, child) = (paths()?, paths()?, paths()?);
    let (persistent, persistent_recursive) =
        if opcode == OpCode::SetWatches2 { (paths()?, paths()?) } else { (Vec::new(), Vec::new()) };
    Ok(SetWatches { relative_zxid, data, exist, child, persistent, persistent_recursive })
}

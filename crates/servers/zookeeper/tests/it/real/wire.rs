//! An independent client-side encoder for requests and decoder for responses.

use zookeeper::jute::{Reader, Writer};
use zookeeper::request::{
    CreateMode, CreateNode, Identity, OperationResult, Read, ReadOperation, ReadResult, Reply,
    Request, WatcherKind, Write,
};
use zookeeper::server::{EventKind, WatchEvent};
use zookeeper::{Acl, ClientStat, Zxid};

type Source<'a> = Reader<&'a [u8]>;

/// The type of a request and its record.
pub(super) fn write(request: &Request, writer: &mut Writer) {
    match request {
        Request::Write(write) => write_one(write, writer),
        Request::Multi(operations) => {
            writer.int(14);
            several(operations, writer, kind, write_record);
        }
        Request::SetAcl { path, acl, version } => {
            writer.int(7).string(path).vector(Some(acl), write_acl).int(*version);
        }
        Request::Read(read) => write_read(read, writer),
        Request::Auth { scheme, credentials } => {
            writer.int(100).int(0).string(scheme).buffer(Some(credentials));
        }
        Request::CloseSession => {
            writer.int(-11);
        }
        Request::Reconfig(_) => unreachable!("the real server is alone"),
    }
}

/// Records with their types, and a mark at the end.
fn several<T>(records: &[T], writer: &mut Writer, kind: fn(&T) -> i32, write: fn(&T, &mut Writer)) {
    for record in records {
        writer.int(kind(record)).bool(false).int(-1);
        write(record, writer);
    }
    writer.int(-1).bool(true).int(-1);
}

fn write_one(write: &Write, writer: &mut Writer) {
    writer.int(kind(write));
    write_record(write, writer);
}

fn kind(write: &Write) -> i32 {
    match write {
        Write::Create { node, with_stat } => match node.mode {
            CreateMode::Container => 19,
            CreateMode::PersistentWithTtl { .. }
            | CreateMode::PersistentSequentialWithTtl { .. } => 21,
            CreateMode::Persistent
            | CreateMode::PersistentSequential
            | CreateMode::Ephemeral
            | CreateMode::EphemeralSequential => {
                if *with_stat {
                    15
                } else {
                    1
                }
            }
        },
        Write::Delete { .. } => 2,
        Write::SetData { .. } => 5,
        Write::Check { .. } => 13,
    }
}

fn write_record(write: &Write, writer: &mut Writer) {
    match write {
        Write::Create { node, .. } => write_node(node, writer),
        Write::Delete { path, version } | Write::Check { path, version } => {
            writer.string(path).int(*version);
        }
        Write::SetData { path, data, version } => {
            writer.string(path).buffer(data.as_deref()).int(*version);
        }
    }
}

fn write_node(node: &CreateNode, writer: &mut Writer) {
    writer.string(&node.path).buffer(node.data.as_deref()).vector(Some(&node.acl), write_acl);
    match node.mode {
        CreateMode::Persistent => writer.int(0),
        CreateMode::Ephemeral => writer.int(1),
        CreateMode::PersistentSequential => writer.int(2),
        CreateMode::EphemeralSequential => writer.int(3),
        CreateMode::Container => writer.int(4),
        CreateMode::PersistentWithTtl { ttl_ms } => writer.int(5).long(ttl_ms),
        CreateMode::PersistentSequentialWithTtl { ttl_ms } => writer.int(6).long(ttl_ms),
    };
}

fn write_acl(writer: &mut Writer, acl: &Acl) {
    writer.int(acl.perms).string(&acl.scheme).string(&acl.id);
}

fn write_read(read: &Read, writer: &mut Writer) {
    let strings = |writer: &mut Writer, strings: &[String]| {
        writer.vector(Some(strings), |writer, string| {
            writer.string(string);
        });
    };
    match read {
        Read::Exists { path, watch } => writer.int(3).string(path).bool(*watch),
        Read::GetData { path, watch } => writer.int(4).string(path).bool(*watch),
        Read::GetAcl { path } => writer.int(6).string(path),
        Read::GetChildren { path, watch, with_stat } => {
            writer.int(if *with_stat { 12 } else { 8 }).string(path).bool(*watch)
        }
        Read::Multi(reads) => {
            writer.int(22);
            let kind = |read: &ReadOperation| match read {
                ReadOperation::Data(_) => 4,
                ReadOperation::Children(_) => 8,
            };
            several(reads, writer, kind, |read, writer| {
                let (ReadOperation::Data(path) | ReadOperation::Children(path)) = read;
                writer.string(path).bool(false);
            });
            writer
        }
        Read::Sync { path } => writer.int(9).string(path),
        Read::AddWatch { path, is_recursive } => {
            writer.int(106).string(path).int(i32::from(*is_recursive))
        }
        Read::CheckWatches { path, kind } => writer.int(17).string(path).int(watcher(*kind)),
        Read::RemoveWatches { path, kind } => writer.int(18).string(path).int(watcher(*kind)),
        Read::SetWatches(watches) => {
            writer.int(105).long(watches.relative_zxid.0);
            for paths in [
                &watches.data,
                &watches.exist,
                &watches.child,
                &watches.persistent,
                &watches.persistent_recursive,
            ] {
                strings(writer, paths);
            }
            writer
        }
        Read::GetEphemerals { prefix } => writer.int(103).string(prefix),
        Read::GetAllChildrenNumber { path } => writer.int(104).string(path),
        Read::WhoAmI => writer.int(107),
    };
}

fn watcher(kind: WatcherKind) -> i32 {
    match kind {
        WatcherKind::Children => 1,
        WatcherKind::Data => 2,
        WatcherKind::Any => 3,
    }
}

pub(super) fn event(reader: &mut Source<'_>) -> WatchEvent {
    let kind = match reader.int().unwrap() {
        1 => EventKind::Created,
        2 => EventKind::Deleted,
        3 => EventKind::DataChanged,
        4 => EventKind::ChildrenChanged,
        kind => panic!("event {kind}"),
    };
    assert_eq!(reader.int().unwrap(), 3, "connected");
    WatchEvent { kind, path: reader.string().unwrap() }
}

/// The record that answers a request.
pub(super) fn reply(request: &Request, reader: &mut Source<'_>) -> Reply {
    match request {
        Request::Write(write) => match write {
            Write::Create { .. } => {
                let path = reader.string().unwrap();
                Reply::Created { path, stat: (kind(write) != 1).then(|| stat(reader)) }
            }
            Write::SetData { .. } => Reply::Stat(stat(reader)),
            Write::Delete { .. } | Write::Check { .. } => Reply::Done,
        },
        Request::Multi(_) => Reply::Multi(results(reader)),
        Request::SetAcl { .. } => Reply::Stat(stat(reader)),
        Request::Read(read) => read_reply(read, reader),
        Request::Auth { .. } | Request::CloseSession => Reply::Done,
        Request::Reconfig(_) => unreachable!("the real server is alone"),
    }
}

fn read_reply(read: &Read, reader: &mut Source<'_>) -> Reply {
    match read {
        Read::Exists { .. } => Reply::Stat(stat(reader)),
        Read::GetData { .. } => Reply::Data { data: reader.buffer().unwrap(), stat: stat(reader) },
        Read::GetAcl { .. } => {
            let acl = reader.vector(|reader| {
                Ok(Acl { perms: reader.int()?, scheme: reader.string()?, id: reader.string()? })
            });
            Reply::Acl { acl: acl.unwrap().unwrap(), stat: stat(reader) }
        }
        Read::GetChildren { with_stat, .. } => {
            Reply::Children { names: strings(reader), stat: with_stat.then(|| stat(reader)) }
        }
        Read::Multi(_) => Reply::MultiRead(read_results(reader)),
        Read::Sync { .. } => Reply::Synced { path: reader.string().unwrap() },
        Read::AddWatch { .. } => {
            assert_eq!(reader.int().unwrap(), 0);
            Reply::Done
        }
        Read::CheckWatches { .. } | Read::RemoveWatches { .. } | Read::SetWatches(_) => Reply::Done,
        Read::GetEphemerals { .. } => Reply::Ephemerals(strings(reader)),
        Read::GetAllChildrenNumber { .. } => Reply::Number(reader.int().unwrap()),
        Read::WhoAmI => {
            let identities = reader
                .vector(|reader| Ok(Identity { scheme: reader.string()?, id: reader.string()? }));
            Reply::WhoAmI(identities.unwrap().unwrap())
        }
    }
}

fn strings(reader: &mut Source<'_>) -> Vec<String> {
    reader.vector(Reader::string).unwrap().unwrap()
}

/// The type of the next result, until the mark at the end.
fn next(reader: &mut Source<'_>) -> Option<i32> {
    let (kind, is_end, _) = (reader.int().unwrap(), reader.bool().unwrap(), reader.int().unwrap());
    (!is_end).then_some(kind)
}

fn results(reader: &mut Source<'_>) -> Vec<OperationResult> {
    let mut results = Vec::new();
    while let Some(kind) = next(reader) {
        results.push(match kind {
            1 => OperationResult::Created { path: reader.string().unwrap(), stat: None },
            15 => {
                let path = reader.string().unwrap();
                OperationResult::Created { path, stat: Some(stat(reader)) }
            }
            2 => OperationResult::Deleted,
            5 => OperationResult::DataSet(stat(reader)),
            13 => OperationResult::Checked,
            -1 => OperationResult::Error(reader.int().unwrap()),
            kind => panic!("result {kind}"),
        });
    }
    results
}

fn read_results(reader: &mut Source<'_>) -> Vec<ReadResult> {
    let mut results = Vec::new();
    while let Some(kind) = next(reader) {
        results.push(match kind {
            4 => ReadResult::Data { data: reader.buffer().unwrap(), stat: stat(reader) },
            8 => ReadResult::Children(strings(reader)),
            -1 => ReadResult::Error(reader.int().unwrap()),
            kind => panic!("result {kind}"),
        });
    }
    results
}

fn stat(reader: &mut Source<'_>) -> ClientStat {
    ClientStat {
        czxid: Zxid(reader.long().unwrap()),
        mzxid: Zxid(reader.long().unwrap()),
        ctime: reader.long().unwrap(),
        mtime: reader.long().unwrap(),
        version: reader.int().unwrap(),
        cversion: reader.int().unwrap(),
        aversion: reader.int().unwrap(),
        ephemeral_owner: reader.long().unwrap(),
        data_length: reader.int().unwrap(),
        num_children: reader.int().unwrap(),
        pzxid: Zxid(reader.long().unwrap()),
    }
}

//! Serves reads from the applied tree. Only `exists` sets a watch on a missing node.

use super::check::check_acl;
use super::prepare::{Caller, Client};
use super::running::Running;
use super::{ConnectionId, Effects, EventKind, Message, WatchEvent};
use crate::acl::Acl;
use crate::code::Code;
use crate::request::{Identity, Read, ReadOperation, ReadResult, Reply, SetWatches};
use crate::tree::{AclId, Node};

/// The maximum total response size of a multi-read. One frame can request the same large node 60,000 times. Upstream
/// has no limit, and the Java client accepts 1 MiB.
const MULTI_BYTES_MAX: usize = 16 << 20;

impl Running {
    /// Answers a read.
    pub(super) fn read(
        &mut self,
        id: ConnectionId,
        caller: &Caller,
        read: Read,
        effects: &mut Effects,
    ) -> Result<Reply, Code> {
        let tree = &self.database.tree;
        let client = Client { identities: &caller.identities, config: &self.config };
        match read {
            Read::Exists { path, watch } => {
                if path.contains('\0') {
                    return Err(Code::BadArguments);
                }
                if watch {
                    self.watches.data.add(&path, id);
                }
                tree.node(&path).map(|node| Reply::Stat(node.client_stat())).ok_or(Code::NoNode)
            }
            Read::GetData { path, watch } => {
                let node = self.readable(&path, client)?;
                let reply = Reply::Data { data: node.data.clone(), stat: node.client_stat() };
                if watch {
                    self.watches.data.add(&path, id);
                }
                Ok(reply)
            }
            Read::GetChildren { path, watch, with_stat } => {
                let stat = self.readable(&path, client)?.client_stat();
                let names = self.names(&path);
                if watch {
                    self.watches.child.add(&path, id);
                }
                Ok(Reply::Children { names, stat: with_stat.then_some(stat) })
            }
            Read::GetAcl { path } => self.acl(&path, client),
            Read::Sync { path } => Ok(Reply::Synced { path }),
            Read::Multi(reads) => self.read_all(&reads, client).map(Reply::MultiRead),
            Read::GetEphemerals { prefix } => {
                let is_all = matches!(prefix.trim(), "" | "/");
                let paths = tree.ephemerals(caller.session);
                let paths = paths.filter(|path| is_all || path.starts_with(&prefix));
                Ok(Reply::Ephemerals(paths.map(str::to_owned).collect()))
            }
            Read::GetAllChildrenNumber { path } => {
                self.readable(&path, client)?;
                let number = tree.below(&path).count();
                Ok(Reply::Number(i32::try_from(number).unwrap_or(i32::MAX)))
            }
            Read::WhoAmI => {
                let identities = caller.identities.iter().map(Identity::public);
                Ok(Reply::WhoAmI(identities.collect()))
            }
            Read::AddWatch { path, is_recursive } => {
                self.watches.add_persistent(&path, id, is_recursive);
                Ok(Reply::Done)
            }
            Read::CheckWatches { path, kind } => {
                let has = self.watches.are_on(&path, kind);
                has.then_some(Reply::Done).ok_or(Code::NoWatcher)
            }
            Read::RemoveWatches { path, kind } => {
                let had = self.watches.remove(&path, id, kind);
                had.then_some(Reply::Done).ok_or(Code::NoWatcher)
            }
            Read::SetWatches(watches) => {
                self.set_watches(id, *watches, effects);
                Ok(Reply::Done)
            }
        }
    }

    fn readable(&self, path: &str, client: Client<'_>) -> Result<&Node, Code> {
        let tree = &self.database.tree;
        let node = tree.node(path).ok_or(Code::NoNode)?;
        check_acl(tree, node, Acl::READ, client)?;
        Ok(node)
    }

    fn names(&self, path: &str) -> Vec<String> {
        self.database.tree.children(path).map(|(name, _)| name.to_owned()).collect()
    }

    fn read_all(
        &self,
        reads: &[ReadOperation],
        client: Client<'_>,
    ) -> Result<Vec<ReadResult>, Code> {
        let mut bytes_left = MULTI_BYTES_MAX;
        let read = |read: &ReadOperation| {
            let result = self.read_one(read, client);
            let result = result.unwrap_or_else(|code| ReadResult::Error(code.number()));
            let bytes = match &result {
                ReadResult::Data { data, .. } => data.as_deref().map_or(0, <[u8]>::len),
                ReadResult::Children(names) => names.iter().map(|name| name.len() + 4).sum(),
                ReadResult::Error(_) => 0,
            };
            bytes_left = bytes_left.checked_sub(bytes).ok_or(Code::MarshallingError)?;
            Ok(result)
        };
        reads.iter().map(read).collect()
    }

    fn read_one(&self, read: &ReadOperation, client: Client<'_>) -> Result<ReadResult, Code> {
        match read {
            ReadOperation::Data(path) => {
                let node = self.readable(path, client)?;
                Ok(ReadResult::Data { data: node.data.clone(), stat: node.client_stat() })
            }
            ReadOperation::Children(path) => {
                self.readable(path, client)?;
                Ok(ReadResult::Children(self.names(path)))
            }
        }
    }

    fn acl(&self, path: &str, client: Client<'_>) -> Result<Reply, Code> {
        let tree = &self.database.tree;
        let node = tree.node(path).ok_or(Code::NoNode)?;
        check_acl(tree, node, Acl::READ | Acl::ADMIN, client)?;
        let mut acl = match tree.acl(node) {
            Some(acl) => acl.to_vec(),
            None if node.acl == AclId::OPEN => vec![Acl::world(Acl::ALL)],
            None => return Err(Code::MarshallingError),
        };
        if check_acl(tree, node, Acl::ADMIN, client).is_err() {
            for acl in acl.iter_mut().filter(|acl| acl.scheme == "digest") {
                let user = acl.id.split(':').next().unwrap_or_default();
                acl.id = format!("{user}:x");
            }
        }
        Ok(Reply::Acl { acl, stat: node.client_stat() })
    }

    /// Restores watches after a reconnect. A watch whose event has already happened fires immediately.
    fn set_watches(&mut self, id: ConnectionId, set: SetWatches, effects: &mut Effects) {
        let tree = &self.database.tree;
        let mut report = |kind, path| {
            effects.messages.push((id, Message::Event(WatchEvent { kind, path })));
        };
        for path in set.data {
            match tree.node(&path) {
                None => report(EventKind::Deleted, path),
                Some(node) if node.stat.mzxid > set.relative_zxid => {
                    report(EventKind::DataChanged, path);
                }
                Some(_) => self.watches.data.add(&path, id),
            }
        }
        for path in set.exist {
            match tree.node(&path) {
                Some(_) => report(EventKind::Created, path),
                None => self.watches.data.add(&path, id),
            }
        }
        for path in set.child {
            match tree.node(&path) {
                None => report(EventKind::Deleted, path),
                Some(node) if node.stat.pzxid > set.relative_zxid => {
                    report(EventKind::ChildrenChanged, path);
                }
                Some(_) => self.watches.child.add(&path, id),
            }
        }
        for path in set.persistent {
            self.watches.add_persistent(&path, id, false);
        }
        for path in set.persistent_recursive {
            self.watches.add_persistent(&path, id, true);
        }
    }
}

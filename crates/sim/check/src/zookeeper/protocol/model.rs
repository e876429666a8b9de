//! A sequential model of ZooKeeper's requests. It computes a response from the request and the tree before it.
//!
//! The reference trees are built by the server's own code. So the model also computes the znodes and the quota usage
//! that a write leaves, and compares them with the tree after the write. It shares only the matching of identities
//! against an ACL with the server.
//!
//! The model does not decide `reconfig`, invalid paths, the znodes below `/zookeeper`, or a znode whose ACL a damaged
//! snapshot lacks. If a request has several errors, upstream's order of validation selects the code.

use ::zookeeper::request::{
    CreateMode, CreateNode, Identity, OperationResult, Read, ReadOperation, ReadResult, Reply,
    Request, Write, is_valid_path, may, resolve,
};
use ::zookeeper::server::ServerConfig;
use ::zookeeper::tree::{AclId, Tree, ZOOKEEPER};
use ::zookeeper::txn::Header;
use ::zookeeper::{Acl, ClientStat, Code, Owner, Stat, Zxid};
use bytes::Bytes;
use files::report::excerpt;
use ordered::Map;
use phrase::{Phrase, say};
use sim_core::engine::zookeeper::print;
use sim_core::path::parent;

use super::super::history::History;
use super::events::Watches;

/// The sender of a request, and the settings of its server.
#[derive(Clone, Copy)]
pub(super) struct Caller<'a> {
    pub(super) session: i64,
    pub(super) xid: i32,
    pub(super) identities: &'a [Identity],
    pub(super) config: &'a ServerConfig,
}

/// Compares a response at a transaction with the model. `None` if the model does not decide the request.
pub(super) fn compare(
    request: &Request,
    result: &Result<Reply, Code>,
    caller: Caller<'_>,
    (history, zxid): (&History, Zxid),
    watches: &Watches,
) -> Option<Result<(), Phrase>> {
    let state = history.state(zxid)?;
    let after = &state.tree;
    if let Request::Read(read) = request {
        let mut model = Model::new(after, caller, Header::default());
        let expected = model.read(read, result, watches);
        return model.is_decided.then(|| same_response(result, &expected));
    }
    let (before, header) = (history.state_before(zxid)?, history.transaction(zxid)?.logged.header);
    if (header.session, header.cxid) != (caller.session, caller.xid) {
        return Some(Err(say!("which belongs to another request")));
    }
    let mut model = Model::new(&before.tree, caller, header);
    let expected = match (request, result) {
        // Only the leader's memory shows whether a session is closing, and which server owns it.
        (_, Err(Code::SessionExpired | Code::SessionMoved)) if caller.config.ensemble.is_some() => {
            result.clone()
        }
        (Request::Write(Write::Check { .. }), Err(Code::Unimplemented)) => result.clone(),
        (Request::CloseSession, _) => return Some(same_response(result, &Ok(Reply::Done))),
        _ if !before.sessions.contains_key(&caller.session) => Err(Code::SessionExpired),
        (Request::Write(write), _) => model.write(write, false).map(reply),
        (Request::Multi(writes), _) => Ok(Reply::Multi(model.multi(writes))),
        (Request::SetAcl { path, acl, version }, _) => model.set_acl(path, acl, *version),
        (Request::Read(_) | Request::Auth { .. } | Request::Reconfig(_), _) => return None,
    };
    model.is_decided.then(|| same_response(result, &expected).and_then(|()| model.fits(after)))
}

fn same_response(
    found: &Result<Reply, Code>,
    expected: &Result<Reply, Code>,
) -> Result<(), Phrase> {
    if found == expected {
        return Ok(());
    }
    let print = |result: &Result<Reply, Code>| match result {
        Ok(Reply::Done) => "OK".to_owned(),
        Ok(reply) => print::answered(reply, true),
        Err(code) => code.to_string(),
    };
    // A stat has a dozen lines, so the message shows only the first line that differs.
    let (found, expected) = (print(found), print(expected));
    let differing = found.lines().zip(expected.lines()).find(|(one, other)| one != other);
    let (found, expected) = differing.unwrap_or((&found, &expected));
    let (found, expected) = (excerpt(found.as_bytes()), excerpt(expected.as_bytes()));
    Err(say!("and returned `{found}`, expected `{expected}`"))
}

fn reply(result: OperationResult) -> Reply {
    match result {
        OperationResult::Created { path, stat } => Reply::Created { path, stat },
        OperationResult::DataSet(stat) => Reply::Stat(stat),
        OperationResult::Deleted | OperationResult::Checked | OperationResult::Error(_) => {
            Reply::Done
        }
    }
}

/// All that a server persists about a znode.
#[derive(Clone, PartialEq)]
struct Znode {
    data: Option<Bytes>,
    acl: Vec<Acl>,
    stat: Stat,
    children: i32,
}

impl Znode {
    /// The ACL is empty if the tree lacks it.
    fn of(tree: &Tree, path: &str) -> Option<Znode> {
        let node = tree.node(path)?;
        let open = || (node.acl == AclId::OPEN).then(|| vec![Acl::world(Acl::ALL)]);
        let acl = tree.acl(node).map(<[_]>::to_vec).or_else(open).unwrap_or_default();
        Some(Znode { data: node.data.clone(), acl, stat: node.stat, children: node.children })
    }

    fn client_stat(&self) -> ClientStat {
        self.stat.for_client(self.data.as_ref().map_or(0, Bytes::len), self.children)
    }
}

fn bytes(data: Option<&Bytes>) -> i64 {
    data.map_or(0, |data| data.len() as u64).cast_signed()
}

fn require(holds: bool, code: Code) -> Result<(), Code> {
    if holds { Ok(()) } else { Err(code) }
}

fn require_version(version: i32, expected: i32) -> Result<(), Code> {
    require(expected == -1 || expected == version, Code::BadVersion)
}

/// A tree, and the changes that one request makes to it.
struct Model<'a> {
    tree: &'a Tree,
    caller: Caller<'a>,
    header: Header,
    /// `None` for a deleted znode.
    changed: Map<String, Option<Znode>>,
    /// The znodes and bytes in use below each quota that the request has touched.
    usage: Map<String, (i64, i64)>,
    is_decided: bool,
}

impl<'a> Model<'a> {
    fn new(tree: &'a Tree, caller: Caller<'a>, header: Header) -> Model<'a> {
        Model { tree, caller, header, changed: Map::new(), usage: Map::new(), is_decided: true }
    }

    fn node(&mut self, path: &str) -> Result<Znode, Code> {
        let node = self.changed.get(path).cloned().unwrap_or_else(|| Znode::of(self.tree, path));
        self.is_decided &= is_valid_path(path)
            && !path.starts_with(ZOOKEEPER)
            && node.as_ref().is_none_or(|node| !node.acl.is_empty());
        node.ok_or(Code::NoNode)
    }

    fn may(&self, node: &Znode, perms: i32) -> bool {
        self.caller.config.skips_acl || may(&node.acl, perms, self.caller.identities)
    }

    /// The znode, if the caller has one of these permissions on it.
    fn permitted(&mut self, path: &str, perms: i32) -> Result<Znode, Code> {
        let node = self.node(path)?;
        require(self.may(&node, perms), Code::NoAuth).map(|()| node)
    }

    fn put(&mut self, path: &str, node: Option<Znode>) {
        self.changed.insert(path.to_owned(), node);
    }

    /// Checks that the tree after the request has the model's changes, and as many znodes as they leave.
    fn fits(&self, after: &Tree) -> Result<(), Phrase> {
        let mut count = self.tree.len();
        let mut wrong = None;
        for (path, node) in &self.changed {
            count =
                count + usize::from(node.is_some()) - usize::from(self.tree.node(path).is_some());
            wrong = wrong.or((*node != Znode::of(after, path)).then_some(path.as_str()));
        }
        for (path, used) in &self.usage {
            let found = after.quota(path).map(|quota| (quota.usage.count(), quota.usage.bytes()));
            wrong = wrong.or((found != Some(*used)).then_some(path));
        }
        let is_rest_kept = count == after.len()
            && (!self.changed.is_empty() || self.tree.digest() == after.digest());
        match wrong.or((!is_rest_kept).then_some("/")) {
            Some(path) => Err(say!("and left a wrong state at or below {path}")),
            None => Ok(()),
        }
    }

    // ---- reads ----

    fn read(
        &mut self,
        read: &Read,
        found: &Result<Reply, Code>,
        watches: &Watches,
    ) -> Result<Reply, Code> {
        Ok(match read {
            Read::Exists { path, .. } => Reply::Stat(self.node(path)?.client_stat()),
            Read::GetData { path, .. } => {
                let node = self.permitted(path, Acl::READ)?;
                Reply::Data { stat: node.client_stat(), data: node.data }
            }
            Read::GetChildren { path, with_stat, .. } => {
                let stat = self.permitted(path, Acl::READ)?.client_stat();
                Reply::Children { names: self.names(path), stat: with_stat.then_some(stat) }
            }
            Read::GetAcl { path } => self.acl(path)?,
            Read::GetAllChildrenNumber { path } => {
                self.permitted(path, Acl::READ)?;
                Reply::Number(i32::try_from(self.tree.below(path).count()).unwrap_or(i32::MAX))
            }
            Read::GetEphemerals { prefix } => Reply::Ephemerals(self.ephemerals(prefix)),
            Read::Multi(reads) => {
                // The response may exceed the server's size limit.
                self.is_decided = *found != Err(Code::MarshallingError);
                Reply::MultiRead(reads.iter().map(|read| self.read_one(read)).collect())
            }
            Read::WhoAmI => {
                Reply::WhoAmI(self.caller.identities.iter().map(Identity::public).collect())
            }
            Read::Sync { path } => Reply::Synced { path: path.clone() },
            Read::AddWatch { .. } | Read::SetWatches(_) => Reply::Done,
            Read::RemoveWatches { path, kind } | Read::CheckWatches { path, kind } => {
                let has = watches.has(path, *kind);
                // Up to 3.8, `checkWatches` also finds the watches of other clients.
                self.is_decided =
                    has.is_some_and(|has| has || matches!(read, Read::RemoveWatches { .. }));
                require(has == Some(true), Code::NoWatcher).map(|()| Reply::Done)?
            }
        })
    }

    fn read_one(&mut self, read: &ReadOperation) -> ReadResult {
        let (ReadOperation::Data(path) | ReadOperation::Children(path)) = read;
        match (self.permitted(path, Acl::READ), read) {
            (Err(code), _) => ReadResult::Error(code.number()),
            (Ok(_), ReadOperation::Children(_)) => ReadResult::Children(self.names(path)),
            (Ok(node), _) => ReadResult::Data { stat: node.client_stat(), data: node.data },
        }
    }

    fn names(&self, path: &str) -> Vec<String> {
        self.tree.children(path).map(|(name, _)| name.to_owned()).collect()
    }

    /// Only a caller with the `ADMIN` permission sees password hashes.
    fn acl(&mut self, path: &str) -> Result<Reply, Code> {
        let mut node = self.permitted(path, Acl::READ | Acl::ADMIN)?;
        let is_masked = !self.may(&node, Acl::ADMIN);
        for entry in node.acl.iter_mut().filter(|entry| is_masked && entry.scheme == "digest") {
            entry.id = format!("{}:x", entry.id.split(':').next().unwrap_or_default());
        }
        Ok(Reply::Acl { stat: node.client_stat(), acl: node.acl })
    }

    /// Reads the znodes, and not the tree's index of them.
    fn ephemerals(&self, prefix: &str) -> Vec<String> {
        let prefix = if matches!(prefix.trim(), "" | "/") { "" } else { prefix };
        let own =
            self.tree.nodes().filter(|(_, one)| one.stat.ephemeral_owner == self.caller.session);
        own.filter(|(path, _)| path.starts_with(prefix)).map(|(path, _)| path.to_owned()).collect()
    }

    // ---- writes ----

    fn multi(&mut self, writes: &[Write]) -> Vec<OperationResult> {
        let mut results = Vec::new();
        for write in writes {
            match self.write(write, true) {
                Ok(result) => results.push(result),
                Err(code) => {
                    (self.changed, self.usage) = (Map::new(), Map::new());
                    results.fill(OperationResult::Error(0));
                    results.push(OperationResult::Error(code.number()));
                    break;
                }
            }
        }
        results.resize(writes.len(), OperationResult::Error(Code::RuntimeInconsistency.number()));
        results
    }

    fn write(&mut self, write: &Write, is_in_multi: bool) -> Result<OperationResult, Code> {
        match write {
            Write::Create { node, with_stat } => self.create(node, *with_stat && !is_in_multi),
            Write::Delete { path, version } => self.delete(path, *version),
            Write::SetData { path, data, version } => self.set(path, data.as_ref(), *version),
            Write::Check { path, version } => {
                require_version(self.permitted(path, Acl::READ)?.stat.version, *version)?;
                Ok(OperationResult::Checked)
            }
        }
    }

    fn owner(&mut self, mode: CreateMode) -> Result<Owner, Code> {
        Ok(match mode {
            CreateMode::Persistent | CreateMode::PersistentSequential => Owner::Nobody,
            CreateMode::Ephemeral | CreateMode::EphemeralSequential => {
                Owner::Session(self.caller.session)
            }
            CreateMode::Container => Owner::Container,
            CreateMode::PersistentWithTtl { ttl_ms }
            | CreateMode::PersistentSequentialWithTtl { ttl_ms } => {
                self.is_decided &= (1..=Owner::TTL_MS_MAX).contains(&ttl_ms);
                require(self.caller.config.extended_types, Code::Unimplemented)?;
                Owner::Ttl(ttl_ms)
            }
        })
    }

    fn create(&mut self, new: &CreateNode, with_stat: bool) -> Result<OperationResult, Code> {
        let (above, mut path) = (parent(&new.path), new.path.clone());
        if new.mode.is_sequential() {
            path = format!("{path}{:010}", self.node(above).map_or(0, |one| one.stat.cversion));
        }
        let exists = self.node(&path).is_ok();
        let (owner, acl) = (self.owner(new.mode)?, resolve(&new.acl, self.caller.identities)?);
        let mut parent = self.permitted(above, Acl::CREATE)?;
        require(!exists, Code::NodeExists)?;
        require(!matches!(parent.stat.owner(), Owner::Session(_)), Code::NoChildrenForEphemerals)?;
        self.count(&path, (1, bytes(new.data.as_ref())), true)?;
        let Header { zxid, time, .. } = self.header;
        parent.children += 1;
        (parent.stat.cversion, parent.stat.pzxid) = (parent.stat.cversion.wrapping_add(1), zxid);
        let stat = Stat { czxid: zxid, mzxid: zxid, pzxid: zxid, ..Stat::default() };
        let stat = Stat { ctime: time, mtime: time, ephemeral_owner: owner.encode(), ..stat };
        let node = Znode { data: new.data.clone(), acl, stat, children: 0 };
        let has_stat = with_stat || matches!(owner, Owner::Container | Owner::Ttl(_));
        let stat = has_stat.then(|| node.client_stat());
        self.put(above, Some(parent));
        self.put(&path, Some(node));
        Ok(OperationResult::Created { path, stat })
    }

    fn delete(&mut self, path: &str, version: i32) -> Result<OperationResult, Code> {
        let node = self.node(path);
        require(path != "/", Code::BadArguments)?;
        let (mut above, node) = (self.permitted(parent(path), Acl::DELETE)?, node?);
        require_version(node.stat.version, version)?;
        require(node.children == 0, Code::NotEmpty)?;
        self.count(path, (-1, -bytes(node.data.as_ref())), false)?;
        above.children -= 1;
        above.stat.pzxid = self.header.zxid;
        self.put(parent(path), Some(above));
        self.put(path, None);
        Ok(OperationResult::Deleted)
    }

    fn set(
        &mut self,
        path: &str,
        data: Option<&Bytes>,
        version: i32,
    ) -> Result<OperationResult, Code> {
        let mut node = self.permitted(path, Acl::WRITE)?;
        let growth = (0, bytes(data) - bytes(node.data.as_ref()));
        // The quota is validated before the version.
        self.count(path, growth, true)?;
        require_version(node.stat.version, version).inspect_err(|_| self.usage.clear())?;
        node.data = data.cloned();
        node.stat.version = node.stat.version.wrapping_add(1);
        (node.stat.mzxid, node.stat.mtime) = (self.header.zxid, self.header.time);
        let stat = node.client_stat();
        self.put(path, Some(node));
        Ok(OperationResult::DataSet(stat))
    }

    fn set_acl(&mut self, path: &str, acl: &[Acl], version: i32) -> Result<Reply, Code> {
        let node = self.permitted(path, Acl::ADMIN);
        let (acl, mut node) = (resolve(acl, self.caller.identities)?, node?);
        require_version(node.stat.aversion, version)?;
        (node.acl, node.stat.aversion) = (acl, node.stat.aversion.wrapping_add(1));
        let stat = node.client_stat();
        self.put(path, Some(node));
        Ok(Reply::Stat(stat))
    }

    /// Adds znodes and bytes to the usage of the path's quota. A deletion is never limited.
    fn count(&mut self, path: &str, more: (i64, i64), is_limited: bool) -> Result<(), Code> {
        let Some(quota) = self.tree.quota(path) else { return Ok(()) };
        let stored = (quota.usage.count(), quota.usage.bytes());
        let used = self.usage.get(&quota.path).copied().unwrap_or(stored);
        let used = (used.0.wrapping_add(more.0), used.1.wrapping_add(more.1));
        let exceeds = |limit, used, more| limit > -1 && more != 0 && used > limit;
        let is_above = exceeds(quota.limits.count_hard_limit(), used.0, more.0)
            || exceeds(quota.limits.byte_hard_limit(), used.1, more.1);
        require(
            !(is_above && is_limited && self.caller.config.enforces_quota),
            Code::QuotaExceeded,
        )?;
        self.usage.insert(quota.path, used);
        Ok(())
    }
}

//! Applies transactions to the tree, following `DataTree.processTxn`.
//!
//! The same code serves live requests and log replay over a fuzzy snapshot, which may already contain later changes. An
//! existing node therefore stays, a missing node is not an error, and counters never decrease.

use bytes::Bytes;

use super::{Node, Tree, Usage, key, split};
use crate::acl::Acl;
use crate::code::Code;
use crate::stat::{ClientStat, Owner, Stat};
use crate::txn::{Create, CreateKind, Header, Txn};

/// A change to a node, with the ACLs that restrict its watch events.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Change<'a> {
    /// The type of change.
    pub kind: ChangeKind,
    /// The node's ACL (its last ACL if it was deleted), or `None` for the open ACL.
    pub acl: Option<&'a [Acl]>,
    /// The parent's ACL, unless only the data changed.
    pub parent_acl: Option<&'a [Acl]>,
}

/// What happened to a node, as watches report it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ChangeKind {
    /// The node was created.
    Created,
    /// The node was deleted.
    Deleted,
    /// The node's data was set.
    Data,
}

/// The result of applying a transaction.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Applied {
    /// The overall result. A `multi` has the error of its first failed operation, and no stat.
    pub outcome: Outcome,
    /// The result of each operation of a `multi`.
    pub operations: Vec<Outcome>,
}

/// The result of one operation.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Outcome {
    /// The [`Code`] number, or 0 on success.
    pub error: i32,
    /// The node's new stat, if the operation returns one.
    pub stat: Option<ClientStat>,
}

impl Outcome {
    fn failed(error: i32) -> Outcome {
        Outcome { error, stat: None }
    }
}

/// Receives every change of a node with its path.
type Observer<'a> = &'a mut dyn FnMut(Change<'_>, &str);

impl Tree {
    /// Applies a transaction. The caller updates the sessions and the last zxid.
    pub fn apply(&mut self, header: &Header, txn: &Txn, observer: Observer<'_>) -> Applied {
        self.note_session(header.session);
        if let Txn::Multi(operations) = txn {
            return self.multi(header, operations, observer);
        }
        let outcome = self.apply_one(header, txn, observer);
        Applied { outcome, operations: Vec::new() }
    }

    /// Applies all operations, or none if any failed when the leader prepared them.
    fn multi(&mut self, header: &Header, operations: &[Txn], observer: Observer<'_>) -> Applied {
        let failure = operations.iter().position(|one| matches!(one, Txn::Error { .. }));
        let outcome = |(at, operation): (usize, &Txn)| match (failure, operation) {
            (_, Txn::Error { code }) => Outcome::failed(*code),
            (Some(failure), _) if at > failure => {
                Outcome::failed(Code::RuntimeInconsistency.number())
            }
            (Some(_), _) => Outcome::default(),
            (None, _) => self.apply(header, operation, observer).outcome,
        };
        let operations: Vec<Outcome> = operations.iter().enumerate().map(outcome).collect();
        let error = operations.iter().map(|one| one.error).find(|error| *error != 0).unwrap_or(0);
        Applied { outcome: Outcome::failed(error), operations }
    }

    fn apply_one(&mut self, header: &Header, txn: &Txn, observer: Observer<'_>) -> Outcome {
        let done = match txn {
            Txn::Create(create) => self.create(header, create, observer).map(Some),
            Txn::Delete { path, .. } => self.delete(header, path, observer).map(|()| None),
            Txn::SetData { path, data, version, .. } => {
                self.set_data(header, path, data.as_ref(), *version, observer).map(Some)
            }
            Txn::SetAcl { path, acl, version } => {
                self.set_acl(path, acl.as_deref(), *version).map(Some)
            }
            Txn::CloseSession { paths } => {
                self.close_session(header, paths.as_deref().unwrap_or_default(), observer);
                Ok(None)
            }
            Txn::Error { code } => return Outcome::failed(*code),
            Txn::CreateSession { .. } | Txn::Undone { .. } | Txn::Check { .. } | Txn::Multi(_) => {
                Ok(None)
            }
        };
        match done {
            Ok(stat) => Outcome { error: 0, stat },
            Err(code) => Outcome::failed(code.number()),
        }
    }

    fn create(
        &mut self,
        header: &Header,
        create: &Create,
        observer: Observer<'_>,
    ) -> Result<ClientStat, Code> {
        let Create { path, data, .. } = create;
        let (parent, _) = split(path).ok_or(Code::NoNode)?;
        let Some(place) = self.nodes.vacancy(&**path) else {
            return Err(self.create_again(header, create, parent));
        };
        let parent_acl = self.change(parent, |parent| {
            raise_cversion(&mut parent.stat, header, create);
            parent.children += 1;
            parent.acl
        })?;
        let acl = self.acls.id_of(create.acl.as_deref());
        let node = Node::new(data.clone(), acl, first_stat(header, create.kind));
        let (stat, bytes) = (node.client_stat(), node.data_len());
        let (path_of_node, node) = self.counted(path.as_str().into(), node);
        self.nodes.fill(place, path_of_node, node);
        self.quota_node_created(path);
        self.count_in_quota(path, 1, Usage::bytes_of(bytes));
        let (acl, parent_acl) = (self.acls.get(acl), self.acls.get(parent_acl));
        observer(Change { kind: ChangeKind::Created, acl, parent_acl }, path);
        Ok(stat)
    }

    /// Handles the creation of an existing node, which happens only during replay over a fuzzy snapshot.
    fn create_again(&mut self, header: &Header, create: &Create, parent: &str) -> Code {
        if !self.forgets_acls {
            // The snapshot may lack the child's ACL if the ACL was created after the snapshot started.
            let acl = self.acls.id_of(create.acl.as_deref());
            if let Some(existing) = self.nodes.get_mut(&*create.path) {
                let old = std::mem::replace(&mut existing.acl, acl);
                self.acls.release(old);
            }
        }
        // The snapshot may contain the child and an older version of the parent. Upstream repairs that only for
        // `create`. Unlike upstream, our snapshots can contain any child that was created after its parent was written.
        let _ = self.change(parent, |parent| raise_cversion(&mut parent.stat, header, create));
        Code::NodeExists
    }

    fn set_data(
        &mut self,
        header: &Header,
        path: &str,
        data: Option<&Bytes>,
        version: i32,
        observer: Observer<'_>,
    ) -> Result<ClientStat, Code> {
        let (old, new, acl, stat) = self.change(path, |node| {
            let old = node.data_len();
            node.data = data.cloned();
            node.stat.mzxid = header.zxid;
            node.stat.mtime = header.time;
            node.stat.version = version;
            (old, node.data_len(), node.acl, node.client_stat())
        })?;
        self.count_in_quota(path, 0, Usage::bytes_of(new) - Usage::bytes_of(old));
        let acl = self.acls.get(acl);
        observer(Change { kind: ChangeKind::Data, acl, parent_acl: None }, path);
        Ok(stat)
    }

    fn set_acl(
        &mut self,
        path: &str,
        acl: Option<&[Acl]>,
        version: i32,
    ) -> Result<ClientStat, Code> {
        let old = self.node(path).ok_or(Code::NoNode)?.acl;
        self.acls.release(old);
        let new = self.acls.id_of(acl);
        self.change(path, |node| {
            node.acl = new;
            node.stat.aversion = version;
            node.client_stat()
        })
    }

    /// Deletes a node and its descendants. A node has children here only during replay over a fuzzy snapshot, and the
    /// replay recreates them.
    fn delete(&mut self, header: &Header, path: &str, observer: Observer<'_>) -> Result<(), Code> {
        let (parent, _) = split(path).ok_or(Code::NoNode)?;
        // A fuzzy snapshot may lack the child, and contain the older parent.
        self.change(parent, |parent| parent.stat.pzxid = parent.stat.pzxid.max(header.zxid))?;
        let node = self.node(path).ok_or(Code::NoNode)?;
        let (bytes, acl) = (node.data_len(), self.acls.shared(node.acl));
        if node.children > 0 {
            let below: Vec<String> = self.below(path).map(|(path, _)| path.to_string()).collect();
            for path in below.iter().rev() {
                let bytes = self.node(path).map_or(0, Node::data_len);
                self.remove(path);
                self.count_in_quota(path, -1, -Usage::bytes_of(bytes));
            }
        }
        self.remove(path);
        self.quota_node_deleted(path);
        self.count_in_quota(path, -1, -Usage::bytes_of(bytes));
        let parent_acl = self.node(parent).and_then(|node| self.acl(node));
        let change = Change { kind: ChangeKind::Deleted, acl: acl.as_deref(), parent_acl };
        observer(change, path);
        Ok(())
    }

    /// Deletes the nodes listed in the transaction, then the session's remaining nodes. Missing nodes are ignored.
    fn close_session(&mut self, header: &Header, paths: &[String], observer: Observer<'_>) {
        for path in paths {
            let _ = self.delete(header, path, observer);
        }
        let rest: Vec<String> = self.ephemerals(header.session).map(str::to_string).collect();
        for path in &rest {
            let _ = self.delete(header, path, observer);
        }
    }

    /// Changes a node, and the digest with it.
    pub(super) fn change<T>(
        &mut self,
        path: &str,
        change: impl FnOnce(&mut Node) -> T,
    ) -> Result<T, Code> {
        let path = key(path);
        let node = self.nodes.get_mut(path).ok_or(Code::NoNode)?;
        let old = node.digest;
        self.bytes -= node.data_len();
        let result = change(node);
        self.bytes += node.data_len();
        node.digest = super::digest::of(path, node);
        self.digest = self.digest.wrapping_add(i64::from(node.digest) - i64::from(old));
        Ok(result)
    }
}

/// Returns the initial stat of a new node.
fn first_stat(header: &Header, kind: CreateKind) -> Stat {
    let owner = match kind {
        CreateKind::Node { is_ephemeral: true } | CreateKind::WithStat { is_ephemeral: true } => {
            Owner::Session(header.session)
        }
        CreateKind::Node { .. } | CreateKind::WithStat { .. } => Owner::Nobody,
        CreateKind::Container => Owner::Container,
        CreateKind::Ttl { ms } => Owner::Ttl(ms),
    };
    Stat {
        czxid: header.zxid,
        mzxid: header.zxid,
        pzxid: header.zxid,
        ctime: header.time,
        mtime: header.time,
        ephemeral_owner: owner.encode(),
        ..Stat::default()
    }
}

/// Raises the parent's `cversion` to the transaction's value, unless it is already higher.
fn raise_cversion(parent: &mut Stat, header: &Header, create: &Create) {
    let cversion = match create.parent_cversion {
        -1 => parent.cversion.wrapping_add(1),
        cversion => cversion,
    };
    if cversion > parent.cversion {
        parent.cversion = cversion;
        parent.pzxid = header.zxid;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Zxid;
    use crate::tree::Loader;

    fn create(path: &str, kind: CreateKind, parent_cversion: i32) -> Txn {
        Txn::Create(Create { path: path.into(), data: None, acl: None, kind, parent_cversion })
    }

    fn apply(tree: &mut Tree, first_zxid: i64, txns: &[Txn]) {
        for (zxid, txn) in (first_zxid..).map(Zxid).zip(txns) {
            tree.apply(&Header { zxid, ..Header::default() }, txn, &mut |_, _| {});
        }
    }

    #[test]
    fn replay_of_any_kind_of_create_updates_a_parent_that_the_snapshot_wrote_earlier() {
        let with_stat = CreateKind::WithStat { is_ephemeral: false };
        for kind in [with_stat, CreateKind::Container, CreateKind::Ttl { ms: 5 }] {
            let (before, mut live, txns) = (Tree::new(), Tree::new(), [create("/a", kind, 1)]);
            apply(&mut live, 1, &txns);
            let mut loader = Loader::default();
            for (path, node) in live.nodes() {
                let node = Node { children: 0, ..before.node(path).unwrap_or(node).clone() };
                loader.node(path.to_owned(), node).expect("parents come first");
            }
            let mut restored = loader.finish();
            apply(&mut restored, 1, &txns);
            assert_eq!(restored.node("/"), live.node("/"), "{kind:?}");
        }
    }

    #[test]
    fn replay_of_a_delete_takes_newer_children_out_of_the_quota_usage() {
        let create = |path| create(path, CreateKind::Node { is_ephemeral: false }, 1);
        let quota = ["/zookeeper/quota/q", "/zookeeper/quota/q/zookeeper_limits"];
        let mut tree = Tree::new();
        apply(&mut tree, 1, &quota.map(create));
        apply(&mut tree, 3, &["/q", "/q/a", "/zookeeper/quota/q/zookeeper_stats"].map(create));
        let delete = Txn::Delete { path: "/q/a".into(), is_by_server: false };
        let txns = [delete, create("/q/a"), create("/q/a/b")];
        // The second round replays the transactions over a tree that already has them.
        for _ in 0..2 {
            apply(&mut tree, 6, &txns);
            assert_eq!(tree.quota("/q").map(|quota| quota.usage.count()), Some(3));
        }
    }
}

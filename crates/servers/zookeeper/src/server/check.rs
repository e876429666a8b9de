//! Validates each type of write. Checks run in upstream's order, and the first failure determines the error code.

use bytes::Bytes;

use super::prepare::{Client, Prepared, numbered};
use crate::acl::Acl;
use crate::code::Code;
use crate::request::{CreateMode, CreateNode, is_valid_path, may, resolve};
use crate::stat::Owner;
use crate::tree::{AclId, CONFIG, Node, QUOTA, Tree, Usage, ZOOKEEPER};
use crate::txn::{Create, CreateKind, Txn};

impl Prepared {
    pub(super) fn create(
        &self,
        node: &CreateNode,
        with_stat: bool,
        client: Client<'_>,
    ) -> Result<Txn, Code> {
        let kind = kind(node.mode, with_stat, client)?;
        let parent_path = parent(&node.path)?;
        let acl = resolve(&node.acl, client.identities)?;
        let parent = self.tree.node(parent_path).ok_or(Code::NoNode)?;
        check_acl(&self.tree, parent, Acl::CREATE, client)?;
        let path = numbered(node, parent.stat.cversion);
        check_path(&path)?;
        if self.tree.node(&path).is_some() {
            return Err(Code::NodeExists);
        }
        if let Owner::Session(_) = parent.stat.owner() {
            return Err(Code::NoChildrenForEphemerals);
        }
        let data = node.data.clone();
        self.check_quota(&path, 1, bytes_of(data.as_ref()), client)?;
        let parent_cversion = parent.stat.cversion.wrapping_add(1);
        Ok(Txn::Create(Create { path, data, acl: Some(acl), kind, parent_cversion }))
    }

    pub(super) fn delete(&self, path: &str, version: i32, client: Client<'_>) -> Result<Txn, Code> {
        let parent = self.tree.node(parent_of_deletable(path)?).ok_or(Code::NoNode)?;
        check_acl(&self.tree, parent, Acl::DELETE, client)?;
        let node = self.tree.node(path).ok_or(Code::NoNode)?;
        next_version(node.stat.version, version)?;
        if node.children > 0 {
            return Err(Code::NotEmpty);
        }
        Ok(Txn::Delete { path: path.to_owned(), is_by_server: false })
    }

    /// Deletes a container or TTL node, unless a child was created in the meantime.
    pub(super) fn delete_container(&self, path: String) -> Result<Txn, Code> {
        parent_of_deletable(&path)?;
        let node = self.tree.node(&path).ok_or(Code::NoNode)?;
        if node.children > 0 {
            return Err(Code::NotEmpty);
        }
        if let Owner::Session(_) = node.stat.owner() {
            return Err(Code::BadVersion);
        }
        Ok(Txn::Delete { path, is_by_server: true })
    }

    pub(super) fn set_data(
        &self,
        path: &str,
        data: Option<&Bytes>,
        version: i32,
        client: Client<'_>,
    ) -> Result<Txn, Code> {
        check_path(path)?;
        let node = self.tree.node(path).ok_or(Code::NoNode)?;
        check_acl(&self.tree, node, Acl::WRITE, client)?;
        let growth = bytes_of(data) - bytes_of(node.data.as_ref());
        self.check_quota(path, 0, growth, client)?;
        let version = next_version(node.stat.version, version)?;
        let (path, data) = (path.to_owned(), data.cloned());
        Ok(Txn::SetData { path, data, version, is_reconfig: false })
    }

    pub(super) fn set_acl(
        &self,
        path: String,
        acl: &[Acl],
        version: i32,
        client: Client<'_>,
    ) -> Result<Txn, Code> {
        check_path(&path)?;
        let acl = resolve(acl, client.identities)?;
        let node = self.tree.node(&path).ok_or(Code::NoNode)?;
        check_acl(&self.tree, node, Acl::ADMIN, client)?;
        let version = next_version(node.stat.aversion, version)?;
        Ok(Txn::SetAcl { path, acl: Some(acl), version })
    }

    pub(super) fn check(&self, path: &str, version: i32, client: Client<'_>) -> Result<Txn, Code> {
        check_path(path)?;
        let node = self.tree.node(path).ok_or(Code::NoNode)?;
        check_acl(&self.tree, node, Acl::READ, client)?;
        let version = next_version(node.stat.version, version)?;
        Ok(Txn::Check { path: path.to_owned(), version })
    }

    /// Stores an ensemble configuration that the leader has validated.
    pub(super) fn configure(&self, members: String, client: Client<'_>) -> Result<Txn, Code> {
        let node = self.tree.node(CONFIG).ok_or(Code::NoNode)?;
        check_acl(&self.tree, node, Acl::WRITE, client)?;
        let (path, data) = (CONFIG.to_owned(), Some(members.into()));
        Ok(Txn::SetData { path, data, version: -1, is_reconfig: true })
    }

    /// A hard limit rejects the write. A soft limit does not.
    fn check_quota(
        &self,
        path: &str,
        nodes: i64,
        bytes: i64,
        client: Client<'_>,
    ) -> Result<(), Code> {
        let quota = client.config.enforces_quota.then(|| self.tree.quota(path)).flatten();
        let Some(quota) = quota else { return Ok(()) };
        let is_above = |limit, used: i64, more| limit > -1 && more != 0 && used + more > limit;
        let (limits, usage): (&Usage, &Usage) = (&quota.limits, &quota.usage);
        if is_above(limits.count_hard_limit(), usage.count(), nodes)
            || is_above(limits.byte_hard_limit(), usage.bytes(), bytes)
        {
            return Err(Code::QuotaExceeded);
        }
        Ok(())
    }
}

fn kind(mode: CreateMode, with_stat: bool, client: Client<'_>) -> Result<CreateKind, Code> {
    let node = |is_ephemeral| {
        if with_stat {
            CreateKind::WithStat { is_ephemeral }
        } else {
            CreateKind::Node { is_ephemeral }
        }
    };
    match mode {
        CreateMode::Persistent | CreateMode::PersistentSequential => Ok(node(false)),
        CreateMode::Ephemeral | CreateMode::EphemeralSequential => Ok(node(true)),
        CreateMode::Container => Ok(CreateKind::Container),
        CreateMode::PersistentWithTtl { .. } | CreateMode::PersistentSequentialWithTtl { .. }
            if !client.config.extended_types && mode != CreateMode::INVALID =>
        {
            Err(Code::Unimplemented)
        }
        CreateMode::PersistentWithTtl { ttl_ms: ms }
        | CreateMode::PersistentSequentialWithTtl { ttl_ms: ms } => {
            let is_possible = (1..=Owner::TTL_MS_MAX).contains(&ms);
            is_possible.then_some(CreateKind::Ttl { ms }).ok_or(Code::BadArguments)
        }
    }
}

/// Returns the parent path. Like upstream, splits even an invalid path.
fn parent(path: &str) -> Result<&str, Code> {
    let parent = path.rsplit_once('/').filter(|_| !path.contains('\0'));
    parent.map(|(parent, _)| parent).ok_or(Code::BadArguments)
}

/// Like `parent`, but rejects the server's reserved nodes.
fn parent_of_deletable(path: &str) -> Result<&str, Code> {
    if ["/", ZOOKEEPER, QUOTA, CONFIG].contains(&path) {
        return Err(Code::BadArguments);
    }
    parent(path)
}

fn check_path(path: &str) -> Result<(), Code> {
    if is_valid_path(path) { Ok(()) } else { Err(Code::BadArguments) }
}

/// Checks that the client has at least one of `perms` on the node.
pub(super) fn check_acl(
    tree: &Tree,
    node: &Node,
    perms: i32,
    client: Client<'_>,
) -> Result<(), Code> {
    if node.acl == AclId::OPEN || client.config.skips_acl {
        return Ok(());
    }
    // The ACL is missing from the cache. Upstream fails here too.
    let acl = tree.acl(node).ok_or(Code::MarshallingError)?;
    if may(acl, perms, client.identities) { Ok(()) } else { Err(Code::NoAuth) }
}

/// Checks the expected version (-1 matches any) and returns the next version.
fn next_version(version: i32, expected: i32) -> Result<i32, Code> {
    if expected != -1 && expected != version {
        return Err(Code::BadVersion);
    }
    Ok(version.wrapping_add(1))
}

fn bytes_of(data: Option<&Bytes>) -> i64 {
    data.map_or(0, |data| i64::try_from(data.len()).unwrap_or(i64::MAX))
}

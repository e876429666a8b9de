//! Stores each distinct ACL once. Nodes refer to an ACL by ID.

use std::sync::Arc;

use ordered::Map;

use crate::acl::Acl;

/// The ID of a cached ACL.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct AclId(pub i64);

impl AclId {
    /// The open ACL (all permissions for everyone), which is not stored in the cache.
    pub const OPEN: AclId = AclId(-1);
}

/// ACLs by ID, with reference counts.
#[derive(Debug, Clone)]
pub(super) struct AclCache {
    /// The ACL for [`AclId::OPEN`].
    open: Arc<[Acl]>,
    lists: Map<AclId, (Arc<[Acl]>, usize)>,
    ids: Map<Arc<[Acl]>, AclId>,
    /// The highest ID assigned so far.
    last: i64,
}

impl Default for AclCache {
    fn default() -> AclCache {
        let open = Arc::new([Acl::world(Acl::ALL)]);
        AclCache { open, lists: Map::new(), ids: Map::new(), last: 0 }
    }
}

impl AclCache {
    /// Returns the ACL's ID and adds a reference.
    pub(super) fn id_of(&mut self, acl: Option<&[Acl]>) -> AclId {
        let Some(acl) = acl else { return AclId::OPEN };
        let known = self.ids.get(acl).copied();
        let id = known.unwrap_or_else(|| {
            let id = AclId(self.last + 1);
            self.define(id, acl.into());
            id
        });
        self.add(id);
        id
    }

    /// Registers an ACL under its ID from a snapshot.
    pub(super) fn define(&mut self, id: AclId, acl: Arc<[Acl]>) {
        self.last = self.last.max(id.0);
        self.ids.insert(acl.clone(), id);
        self.lists.insert(id, (acl, 0));
    }

    /// Adds a reference.
    pub(super) fn add(&mut self, id: AclId) {
        if let Some((_, uses)) = self.lists.get_mut(&id) {
            *uses += 1;
        }
        // A fuzzy snapshot may lack the ACL. Its ID must not be reused.
        self.last = self.last.max(id.0);
    }

    /// Drops a reference, and removes the ACL with the last reference.
    pub(super) fn release(&mut self, id: AclId) {
        let Some((_, uses)) = self.lists.get_mut(&id) else { return };
        *uses = uses.saturating_sub(1);
        if *uses == 0 {
            self.forget(id);
        }
    }

    /// Removes unreferenced ACLs.
    pub(super) fn purge(&mut self) {
        let is_unused = |(_, (_, uses)): &(&AclId, &(Arc<[Acl]>, usize))| *uses == 0;
        let unused: Vec<AclId> = self.lists.iter().filter(is_unused).map(|(id, _)| *id).collect();
        for id in unused {
            self.forget(id);
        }
    }

    fn forget(&mut self, id: AclId) {
        let Some((acl, _)) = self.lists.remove(&id) else { return };
        if self.ids.get(&acl) == Some(&id) {
            self.ids.remove(&acl);
        }
    }

    pub(super) fn get(&self, id: AclId) -> Option<&[Acl]> {
        if id == AclId::OPEN {
            Some(&self.open)
        } else {
            self.lists.get(&id).map(|(acl, _)| &**acl)
        }
    }

    /// Returns a handle that stays valid after the ACL's last node is deleted.
    pub(super) fn shared(&self, id: AclId) -> Option<Arc<[Acl]>> {
        self.lists.get(&id).map(|(acl, _)| acl.clone())
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (AclId, &[Acl])> {
        self.lists.iter().map(|(id, (acl, _))| (*id, &**acl))
    }
}

//! Access control lists (ACLs).

use std::fmt;
use std::io::Read;

use serde::Serialize;

use crate::jute::{Error, Reader, Writer};

/// One ACL entry: the permissions that an identity has on a node.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Acl {
    /// A bit mask of [`Acl::READ`], [`Acl::WRITE`] and the other permissions.
    pub perms: i32,
    /// How the client is identified: `world`, `auth`, `digest`, `ip`, `x509`, `sasl`.
    pub scheme: String,
    /// The identity, in the format of the scheme.
    pub id: String,
}

impl Acl {
    /// Permission to read data and list children.
    pub const READ: i32 = 1;
    /// Permission to set data.
    pub const WRITE: i32 = 2;
    /// Permission to create children.
    pub const CREATE: i32 = 4;
    /// Permission to delete children.
    pub const DELETE: i32 = 8;
    /// Permission to change the ACL.
    pub const ADMIN: i32 = 16;
    /// All permissions.
    pub const ALL: i32 = 31;

    /// Returns an entry that grants `perms` to `world:anyone`.
    pub fn world(perms: i32) -> Acl {
        Acl { perms, scheme: "world".into(), id: "anyone".into() }
    }

    pub(crate) fn read<R: Read>(reader: &mut Reader<R>) -> Result<Acl, Error> {
        Ok(Acl { perms: reader.int()?, scheme: reader.string()?, id: reader.string()? })
    }

    pub(crate) fn write(&self, writer: &mut Writer) {
        writer.int(self.perms).string(&self.scheme).string(&self.id);
    }
}

/// Uses zkCli's format: `world:anyone:cdrwa`.
impl fmt::Display for Acl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:", self.scheme, self.id)?;
        let letters = [
            (Acl::CREATE, 'c'),
            (Acl::DELETE, 'd'),
            (Acl::READ, 'r'),
            (Acl::WRITE, 'w'),
            (Acl::ADMIN, 'a'),
        ];
        let has = letters.into_iter().filter(|(perm, _)| self.perms & perm != 0);
        has.map(|(_, letter)| letter).try_for_each(|letter| write!(f, "{letter}"))
    }
}

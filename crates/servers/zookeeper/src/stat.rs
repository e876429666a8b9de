//! Node metadata: the stat.

use std::io::Read;

use crate::Zxid;
use crate::jute::{Error, Reader, Writer};

/// The stat as stored in snapshots.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Stat {
    /// The transaction that created the node.
    pub czxid: Zxid,
    /// The last transaction that set the node's data.
    pub mzxid: Zxid,
    /// Creation time, in milliseconds since the Unix epoch.
    pub ctime: i64,
    /// Time of the last data change, in milliseconds since the Unix epoch.
    pub mtime: i64,
    /// Number of data changes.
    pub version: i32,
    /// Number of children created. Clients see a different value; see [`Stat::shown_cversion`].
    pub cversion: i32,
    /// Number of ACL changes.
    pub aversion: i32,
    /// The encoded [`Owner`].
    pub ephemeral_owner: i64,
    /// The last transaction that created or deleted a child.
    pub pzxid: Zxid,
}

impl Stat {
    /// The encoded size in bytes.
    pub const BYTES: usize = 60;

    /// Returns the `cversion` that clients see, which counts creations and deletions.
    pub fn shown_cversion(&self, children: i32) -> i32 {
        self.cversion.wrapping_mul(2).wrapping_sub(children)
    }

    /// Returns the stat that clients see, given the data length and the number of children.
    pub fn for_client(&self, data_length: usize, children: i32) -> ClientStat {
        ClientStat {
            czxid: self.czxid,
            mzxid: self.mzxid,
            ctime: self.ctime,
            mtime: self.mtime,
            version: self.version,
            cversion: self.shown_cversion(children),
            aversion: self.aversion,
            ephemeral_owner: match self.owner() {
                Owner::Session(session) => session,
                Owner::Nobody | Owner::Container | Owner::Ttl(_) => 0,
            },
            data_length: i32::try_from(data_length).unwrap_or(i32::MAX),
            num_children: children,
            pzxid: self.pzxid,
        }
    }

    /// Decodes `ephemeral_owner`.
    pub fn owner(&self) -> Owner {
        Owner::decode(self.ephemeral_owner)
    }

    pub(crate) fn read<R: Read>(reader: &mut Reader<R>) -> Result<Stat, Error> {
        let bytes = reader.array::<{ Stat::BYTES }>()?;
        let long = |at: usize| i64::from_be_bytes(*bytes[at..].first_chunk().expect("60 bytes"));
        let int = |at: usize| i32::from_be_bytes(*bytes[at..].first_chunk().expect("60 bytes"));
        Ok(Stat {
            czxid: Zxid(long(0)),
            mzxid: Zxid(long(8)),
            ctime: long(16),
            mtime: long(24),
            version: int(32),
            cversion: int(36),
            aversion: int(40),
            ephemeral_owner: long(44),
            pzxid: Zxid(long(52)),
        })
    }

    pub(crate) fn write(&self, writer: &mut Writer) {
        writer.long(self.czxid.0).long(self.mzxid.0).long(self.ctime).long(self.mtime);
        writer.int(self.version).int(self.cversion).int(self.aversion);
        writer.long(self.ephemeral_owner).long(self.pzxid.0);
    }
}

/// A node's stat as clients see it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ClientStat {
    /// The transaction that created the node.
    pub czxid: Zxid,
    /// The last transaction that set the node's data.
    pub mzxid: Zxid,
    /// Creation time, in milliseconds since the Unix epoch.
    pub ctime: i64,
    /// Time of the last data change, in milliseconds since the Unix epoch.
    pub mtime: i64,
    /// Number of data changes.
    pub version: i32,
    /// Number of child creations and deletions.
    pub cversion: i32,
    /// Number of ACL changes.
    pub aversion: i32,
    /// The owning session of an ephemeral node. 0 for all other nodes, including containers and TTL nodes.
    pub ephemeral_owner: i64,
    /// Data size in bytes.
    pub data_length: i32,
    /// Number of direct children.
    pub num_children: i32,
    /// The last transaction that created or deleted a child.
    pub pzxid: Zxid,
}

/// A node's lifetime, as encoded in `ephemeralOwner`.
///
/// | value | owner |
/// |---|---|
/// | 0 | persistent |
/// | `0x8000000000000000` | a container |
/// | `0xff00` and five bytes of milliseconds | a TTL, if `zookeeper.extendedTypesEnabled` is true |
/// | any other | the session |
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Owner {
    /// A node that exists until it is deleted.
    Nobody,
    /// A node that is deleted when its session ends.
    Session(i64),
    /// A node that the server deletes some time after its last child is deleted.
    Container,
    /// A node that the server deletes once it has no children and is unchanged for this many milliseconds.
    Ttl(i64),
}

/// `ephemeralOwner` of a container.
const CONTAINER: i64 = i64::MIN;
/// The top byte that marks an extended type, such as a TTL.
const EXTENDED: i64 = 0xff;

impl Owner {
    /// The longest TTL in milliseconds: five bytes.
    pub const TTL_MS_MAX: i64 = 0xff_ffff_ffff;

    /// Decodes `ephemeralOwner` as a server with extended types enabled does.
    pub fn decode(field: i64) -> Owner {
        match field {
            0 => Owner::Nobody,
            CONTAINER => Owner::Container,
            _ if (field >> 56) & 0xff == EXTENDED && (field >> 40).trailing_zeros() >= 16 => {
                Owner::Ttl(field & Owner::TTL_MS_MAX)
            }
            _ => Owner::Session(field),
        }
    }

    /// Returns the `ephemeralOwner` value.
    pub fn encode(self) -> i64 {
        match self {
            Owner::Nobody => 0,
            Owner::Container => CONTAINER,
            Owner::Ttl(ms) => EXTENDED << 56 | ms & Owner::TTL_MS_MAX,
            Owner::Session(id) => id,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn owners_are_encoded_as_the_server_does() {
        let owners = [
            (Owner::Nobody, 0),
            (Owner::Container, i64::MIN),
            (Owner::Ttl(5000), 0xff00_0000_0000_1388_u64.cast_signed()),
            (Owner::Session(0x0100_0010_f497_0000), 0x0100_0010_f497_0000),
        ];
        for (owner, field) in owners {
            assert_eq!((owner.encode(), Owner::decode(field)), (field, owner));
        }
    }

    #[test]
    fn a_fresh_root_is_shown_with_cversion_minus_one() {
        assert_eq!(Stat::default().shown_cversion(1), -1);
    }
}

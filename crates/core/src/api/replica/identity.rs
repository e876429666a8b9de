//! Tells one cluster from another, and one start of a replica from another.
//!
//! Two clusters can have equal settings, so the cluster ID is random: it is the nonce of the first leader. Followers
//! store their leader's ID before its entries. Once a leader has committed an entry, every later leader therefore has its
//! ID, and the ID is final. Until a replica has the final ID, only the list of founders keeps other clusters out.

use paged::checksum::crc32c;
use raft::NodeId;

use crate::Error;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Identity {
    /// A checksum of the initial members, or 0 if they are unknown.
    pub(super) founders: u32,
    /// The cluster ID, or 0 before the first leader.
    pub(super) cluster: u64,
    pub(super) is_final: bool,
    /// Whether an initial member may still be a learner. Followers store the end before any entry that follows it.
    pub(super) is_founding: bool,
}

impl Identity {
    pub(super) fn of_founders(founders: &[NodeId]) -> Identity {
        let mut sorted = raft::IdSet::default();
        for id in founders {
            sorted.insert(*id);
        }
        let bytes: Vec<u8> = sorted.iter().flat_map(u64::to_le_bytes).collect();
        Identity { founders: crc32c(&bytes), ..Identity::default() }
    }

    /// Returns whether to handle a message, or an error if it is certainly from another cluster.
    pub(super) fn accepts(self, sender: Identity) -> Result<bool, Error> {
        if self.founders != 0 && sender.founders != 0 && self.founders != sender.founders {
            return Err(Error::Malformed("its cluster has other initial members".to_owned()));
        }
        let is_accepted = !self.is_final || self.cluster == sender.cluster;
        if !is_accepted && sender.is_final {
            return match (self.is_founding, sender.is_founding) {
                (false, false) => Err(Error::Malformed("it is from another cluster".to_owned())),
                // The mistake is the sender's, and must not disturb a working cluster.
                (false, true) => Ok(false),
                (true, _) => Err(founded_twice()),
            };
        }
        // A sender without the final ID can be a member that is behind. It gets the ID with the next message.
        Ok(is_accepted)
    }
}

pub(super) fn founded_twice() -> Error {
    let text = "the cluster was founded twice: delete the directories of the founding \
                that has no leader, and open them again";
    Error::Malformed(text.to_owned())
}

/// Returns a number above 0 that no other start of a replica has.
#[cfg(not(all(feature = "indexed-db", target_arch = "wasm32")))]
pub(super) fn random_nonce() -> u64 {
    use std::hash::{BuildHasher as _, RandomState};
    // Each `RandomState` has other keys, and the operating system seeds the first.
    RandomState::new().hash_one(()).max(1)
}

/// Returns a number above 0 that no other start of a replica has. The standard library has no entropy in a browser.
#[cfg(all(feature = "indexed-db", target_arch = "wasm32"))]
pub(super) fn random_nonce() -> u64 {
    js_sys::Math::random().to_bits().max(1)
}

//! Describes each version of a key: who wrote it, and which fields it changed.

use etcd_datadir::Version;

use crate::decode::DecodeError;
use crate::{Change, Keyring, Object, Writer, changes};

/// One version, compared with the one before it.
#[derive(Debug, Clone)]
pub struct Step {
    /// The decoded value, with its `resourceVersion`. `None` for a deletion.
    pub object: Option<Result<Object, DecodeError>>,
    /// `None` if `managedFields` does not record the write, as for a deletion.
    pub writer: Option<Writer>,
    /// `None` if there is no earlier object to compare with.
    pub changes: Option<Vec<Change>>,
}

/// Follows the versions of one key, oldest first.
#[derive(Debug, Default)]
pub struct Steps {
    previous: Option<Object>,
    shows_secrets: bool,
    keyring: Keyring,
}

impl Steps {
    /// Starts before the first version. The default masks the values of a Secret.
    pub fn new(shows_secrets: bool, keyring: &Keyring) -> Steps {
        Steps { previous: None, shows_secrets, keyring: keyring.clone() }
    }

    /// Describes the next version.
    pub fn describe(&mut self, version: &Version) -> Step {
        let object = version.value.is_some().then(|| Object::of_version(version, &self.keyring));
        let current = object.as_ref().and_then(|object| object.as_ref().ok());
        let previous = std::mem::replace(&mut self.previous, current.cloned());
        Step {
            writer: current.and_then(|current| current.writer(previous.as_ref())),
            changes: previous
                .zip(current)
                .map(|(before, after)| changes(&before, after, self.shows_secrets)),
            object,
        }
    }
}

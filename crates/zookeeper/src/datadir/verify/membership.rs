//! Whether the ensemble still has this member.

use phrase::{Phrase, say};

use super::super::DataDir;
use crate::Zxid;
use crate::database::Restored;
use crate::tree::CONFIG;

/// A member that a reconfiguration has removed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in super::super) struct Removed {
    /// Its number.
    pub(in super::super) id: i64,
    /// The transaction since which the configuration lacks it.
    pub(in super::super) since: Zxid,
}

impl Removed {
    /// What happened.
    pub(super) fn cause(self) -> Phrase {
        let Removed { id, since } = self;
        say!(
            "the ensemble removed member {id} with transaction {since}: /zookeeper/config no longer lists it"
        )
    }

    /// What helps. No change of its files does.
    pub(super) fn cure(self) -> Phrase {
        say!(
            "add it again with `reconfig -add server.{}=…` on another member, and give it a configuration that lists it",
            self.id
        )
    }

    /// Both in one line.
    pub(in super::super) fn warning(self) -> Phrase {
        say!("{}. The server refuses to start until you {}", self.cause(), self.cure())
    }
}

/// Looks the server up in the configuration that the tree contains. Servers write it to their own configuration file,
/// too. One that was never changed proves nothing: then each server has the file that its operator wrote.
pub(in super::super) fn removed(directory: &DataDir, restored: &Restored) -> Option<Removed> {
    let id = directory.number_in("myid")?;
    let config = restored.database.tree.node(CONFIG)?.data.as_deref()?;
    let config = std::str::from_utf8(config).ok()?;
    let version = config.lines().find_map(|line| line.strip_prefix("version="))?;
    let since = Zxid::from_hex(version).filter(|since| since.counter() > 0)?;
    let has = |server: &str| config.lines().any(|line| line.starts_with(server));
    (has("server.") && !has(&format!("server.{id}="))).then_some(Removed { id, since })
}

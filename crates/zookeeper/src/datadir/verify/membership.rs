//! Whether this member has an id, and whether the ensemble still has it.

use phrase::{Phrase, Text, say, text};

use super::super::DataDir;
use crate::database::Restored;
use crate::tree::CONFIG;
use crate::{Zxid, epoch_files};

/// What is wrong with a `myid` that a server does not accept.
pub(super) const NO_ID: Text = text!("the first line of myid is not a number");
/// What helps. The files do not say which member this is, so `repair` cannot do it.
pub(super) const WRITE_ID: Text =
    text!("write this member's ID (the N of `server.N` in zoo.cfg) to myid, without spaces");

/// The first line of `myid` as a server prints it, if it is not a number.
pub(super) fn invalid_id(directory: &DataDir) -> Option<String> {
    epoch_files::number_or_line(directory.small_file("myid")?).err()
}

/// Cause and cure in one line, if `myid` is not a number.
pub(in super::super) fn id_warning(directory: &DataDir) -> Option<Phrase> {
    invalid_id(directory)
        .map(|_| say!("{}. The server refuses to start until you {}", NO_ID, WRITE_ID))
}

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
        say!("transaction {since} removed member {id} from the ensemble (/zookeeper/config)")
    }

    /// What helps. No change of its files does.
    pub(super) fn cure(self) -> Phrase {
        say!(
            "run `reconfig -add server.{}=…` on another member and list this member in its own configuration",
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

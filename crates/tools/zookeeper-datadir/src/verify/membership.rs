//! Checks that a member has a valid `myid` and still belongs to its ensemble.

use phrase::{Phrase, Text, say, text};
use zookeeper::database::Restored;
use zookeeper::epoch_files::{ACCEPTED, CURRENT};
use zookeeper::tree::CONFIG;
use zookeeper::{Zxid, epoch_files};

use super::super::DataDir;

/// The cause for an invalid `myid`.
pub(super) const NO_ID: Text = text!("the first line of myid is not a number");
/// The remedy for an invalid `myid`. `repair` cannot apply it, because no other file identifies the member.
pub(super) const WRITE_ID: Text =
    text!("write this member's ID (the N of `server.N` in zoo.cfg) to myid, without spaces");

/// The first line of `myid` as a server prints it, if it is not a number.
pub(super) fn invalid_id(directory: &DataDir) -> Option<String> {
    epoch_files::number_or_line(directory.small_file("myid")?).err()
}

/// Returns the cause and the remedy in one line if `myid` is not a number.
pub(in super::super) fn id_warning(directory: &DataDir) -> Option<Phrase> {
    invalid_id(directory)
        .map(|_| say!("{}. The server refuses to start until you {}", NO_ID, WRITE_ID))
}

/// Warns if there are epoch files but no `myid` next to their `version-2` folder. This is no verdict, because the user
/// may have copied only part of the directory.
pub(in super::super) fn missing_id(directory: &DataDir) -> Option<Phrase> {
    let paths = || directory.files.iter().map(|file| &*file.path);
    let folders = paths().flat_map(|path| [CURRENT, ACCEPTED].map(|name| path.strip_suffix(name)));
    let folders = folders.flatten().filter(|folder| folder.is_empty() || folder.ends_with('/'));
    let folder = folders.min_by_key(|folder| folder.len())?;
    let expected = format!("{}myid", folder.strip_suffix("version-2/").unwrap_or(folder));
    if paths().any(|path| path == expected) {
        return None;
    }
    let cause = match paths().find(|path| path.split('/').any(|part| part == "myid")) {
        Some(path) => say!("there are epoch files and {path}, but no file {expected}"),
        None => say!("there are epoch files, but no file {expected}"),
    };
    Some(say!(
        "{cause}. An ensemble member exits with \"myid file is missing\" unless dataDir has this file: {WRITE_ID}"
    ))
}

/// A member that a reconfiguration has removed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in super::super) struct Removed {
    /// The server ID.
    pub(in super::super) id: i64,
    /// The transaction that removed the member.
    pub(in super::super) since: Zxid,
}

impl Removed {
    pub(super) fn cause(self) -> Phrase {
        let Removed { id, since } = self;
        say!("transaction {since} removed member {id} from the ensemble (/zookeeper/config)")
    }

    /// Changing the member's data files does not help.
    pub(super) fn remedy(self) -> Phrase {
        say!(
            "run `reconfig -add server.{}=…` on another member and list this member in its own configuration",
            self.id
        )
    }

    pub(in super::super) fn warning(self) -> Phrase {
        say!("{}. The server refuses to start until you {}", self.cause(), self.remedy())
    }
}

/// Looks up the server in `/zookeeper/config`, which servers also copy to their configuration file. A configuration
/// that was never changed by `reconfig` proves nothing, because each server then uses the file that its operator wrote.
pub(in super::super) fn removed(directory: &DataDir, restored: &Restored) -> Option<Removed> {
    let id = directory.number_in("myid")?;
    let config = restored.database.tree.node(CONFIG)?.data.as_deref()?;
    let config = std::str::from_utf8(config).ok()?;
    let version = config.lines().find_map(|line| line.strip_prefix("version="))?;
    let since = Zxid::from_hex(version).filter(|since| since.counter() > 0)?;
    let has = |server: &str| config.lines().any(|line| line.starts_with(server));
    (has("server.") && !has(&format!("server.{id}="))).then_some(Removed { id, since })
}

//! The messages between the UI and the directory viewer.
//!
//! The UI first sends the array `["open", name, [[path, file], …], folder]`. The directory viewer reads the `File`s on
//! demand. The UI then sends each [`Question`] as a postcard-encoded `Uint8Array`.
//!
//! The directory viewer answers every message in order with one [`DirectoryReply`], postcard-encoded in a transferred
//! `ArrayBuffer`. The answer to `open` is an array of that buffer and the inspection report, a plain object equal to
//! the output of `quorarium inspect --json` with 64-bit integers as `BigInt`. A repaired or exported `File` is attached
//! in the same way. The string [`KUBERNETES`] may precede the answer to `open`.

use files::report::{Fact, Note, Overview, Piece};
use phrase::Phrase;
use serde::{Deserialize, Serialize};
use sim_view::{KeyView, LogFile, PageTree, StoreView, WalRow};

use crate::element::{Element, LINK};

use crate::Booted;

/// The message that the files seem to hold Kubernetes data.
pub const KUBERNETES: &str = "kubernetes";
/// The path of the archive of samples. No path of a user's file starts with a slash.
pub const SAMPLES: &str = "/samples";
/// Maximum number of rows in one answer.
pub const ROWS_MAX: u32 = 1_000;
/// Maximum number of file bytes in one answer.
pub const PIECE_BYTES: u32 = 4_096;

/// A query on the open directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Question {
    /// A window of log records, in file order.
    Records {
        /// The first row, counted from 0.
        first: u64,
        /// The number of rows, at most [`ROWS_MAX`].
        rows: u32,
    },
    /// One record with its bytes.
    Record {
        /// The position in the list, counted from 0.
        number: u64,
    },
    /// Finds the first entry or snapshot record at or after a raft index.
    Index {
        /// The raft index.
        index: u64,
    },
    /// Finds the record that contains a byte of the log.
    At {
        /// The segment's sequence number.
        segment: u64,
        /// The byte offset in the segment.
        offset: u64,
    },
    /// A window of keys.
    Keys {
        /// The revision to read at, or 0 for the latest.
        revision: i64,
        /// Only keys with this prefix are listed.
        prefix: String,
        /// The first row in key order, counted from 0.
        first: u32,
        /// The number of rows, at most [`ROWS_MAX`].
        rows: u32,
        /// The settings of the picture of a key's revisions.
        past: Past,
    },
    /// One key with its full values.
    Key {
        /// The revision to read at, or 0 for the latest.
        revision: i64,
        /// Only keys with this prefix are listed.
        prefix: String,
        /// The key's position in key order, counted from 0.
        number: u32,
    },
    /// A window of a ZooKeeper subtree, in path order.
    Nodes {
        /// The zxid to read at, or 0 for the latest.
        at: u64,
        /// The path of the subtree's root.
        below: String,
        /// The first row, counted from 0.
        first: u32,
        /// The number of rows, at most [`ROWS_MAX`].
        rows: u32,
    },
    /// Builds a simulated cluster from all opened directories.
    Boot,
    /// Copies the files for a terminal session.
    Backup,
    /// Verifies the directory.
    Verify {
        /// The server release, such as `3.4.23`. Empty means the release that wrote the files.
        release: String,
    },
    /// The diagram of one finding of the last verdict.
    Diagram {
        /// The finding's index in the damage list.
        finding: usize,
    },
    /// Compares the members, if the files contain several etcd directories. The answer is [`DirectoryReply::Diagram`], which is empty
    /// for other files.
    Members,
    /// Whether later answers contain Kubernetes Secrets, passwords, hashes and tokens. At first they do not.
    Reveal(bool),
    /// Repairs or exports the directory. A repaired copy replaces the open directory.
    Make(Rewrite),
    /// A window of a non-log file's pieces: database pages, or the message of a `.snap` file.
    Pieces {
        /// Path in the directory.
        file: String,
        /// The first row, counted from 0.
        first: u64,
        /// The number of rows, at most [`ROWS_MAX`].
        rows: u32,
    },
    /// One piece with its first [`PIECE_BYTES`] and their fields.
    Piece {
        /// Path in the directory.
        file: String,
        /// The position in the list, counted from 0.
        number: u64,
    },
}

/// A way to derive new files from the open directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Rewrite {
    /// A copy that a server of the given release accepts.
    Repair {
        /// The release, as in [`Question::Verify`].
        release: String,
    },
    /// Only the state, for a new single-member cluster.
    Export(ExportOptions),
}

/// Export options.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExportOptions {
    /// For etcd, whether to write a file like `etcdctl snapshot save` does, instead of a data directory.
    pub is_snapshot: bool,
    /// The last revision or transaction to include, or 0 for the latest.
    pub until: u64,
    /// For etcd, the amount to add to the revision, marking all earlier revisions as compacted. 0 disables this.
    pub bump_revision: u64,
    /// For etcd, the keys to leave out, one per line. A line that ends with `*` is a prefix.
    pub without: String,
}

/// A reply from the directory viewer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum DirectoryReply {
    /// The directory is open.
    Opened(Box<Description>),
    /// The files contain several directories.
    Several {
        /// The message for the user.
        why: Phrase,
        /// The directories' folders.
        folders: Vec<String>,
    },
    /// Opening or the query failed, for this reason.
    Refused(Phrase),
    /// The setting was changed.
    Done,
    /// A window of records.
    Records(Records),
    /// A record with its bytes.
    Record {
        /// The position in the list, counted from 0.
        number: u64,
        /// The record's row, including bytes and fields.
        row: Box<WalRow>,
    },
    /// A record's number, if there is one.
    Found(Option<u64>),
    /// A window of keys.
    Keys(Keys),
    /// A key with its full values.
    Key(Box<KeyView>),
    /// A window of nodes.
    Nodes(Nodes),
    /// The verdict.
    Verified(Box<Diagnosis>),
    /// The diagram of a finding, or the comparison of the members.
    Diagram(Vec<Element>),
    /// The requested file and, after a repair, the description of the copy.
    Written(Box<Written>, Option<Box<Repaired>>),
    /// A session for the simulation worker.
    Bootable(Box<Bootable>),
    /// The files for [`Source::Backup`](crate::Source::Backup).
    Backup(Backup),
    /// A window of a file's pieces.
    Pieces(Pieces),
    /// A piece with its first bytes.
    Piece {
        /// The position in the list, counted from 0.
        number: u64,
        /// The piece, including bytes and fields.
        piece: Box<Piece>,
    },
}

/// A new file, repaired or exported.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Written {
    /// The suggested download name.
    pub name: String,
    /// The file size in bytes.
    pub bytes: u64,
    /// What was done, and what is lost.
    pub notes: Vec<Note>,
}

/// Copies of the open files, for a terminal session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Backup {
    /// Each path with its length and its data.
    pub files: Vec<(String, u64, Vec<u8>)>,
    /// The newest minor version of etcd that they name.
    pub minor_version: Option<u16>,
}

/// Servers that boot from the directories.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bootable {
    /// A saved session file.
    pub file: Vec<u8>,
    /// The description for the user.
    pub said: Booted,
}

/// The kind of server that wrote a directory.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Server {
    /// etcd.
    #[default]
    Etcd,
    /// ZooKeeper.
    Zookeeper,
}

/// The summary of an open directory.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Description {
    /// Name of the file or folder.
    pub name: String,
    /// The kind of server that wrote it.
    pub server: Server,
    /// The number of log records, or `None` if there is no log.
    pub records: Option<u64>,
    /// Files other than the log whose bytes can be looked at field by field.
    pub files: Vec<String>,
    /// A summary of the contents.
    pub overview: Overview,
}

/// A window of records. Rows carry neither bytes nor fields.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Records {
    /// Number of the first row.
    pub first: u64,
    /// The records in the window.
    pub rows: Vec<WalRow>,
    /// The number of records in the log.
    pub total: u64,
    /// The files that contain the rows, and their neighbors.
    pub files: Vec<LogFile>,
}

/// A window of a file's pieces, without bytes or fields.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pieces {
    /// Path in the directory.
    pub file: String,
    /// The first row, counted from 0.
    pub first: u64,
    /// The pieces in the window.
    pub rows: Vec<Piece>,
    /// The number of pieces in the file.
    pub total: u64,
    /// The picture, if the file is a database.
    pub map: Option<Box<PageMap>>,
}

/// The picture of a database.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PageMap {
    /// Its tree and its pages, without any key or value.
    pub tree: PageTree,
    /// The ID of each page that the picture leads to, and the number of its piece, in ascending order.
    pub pieces: Vec<(u64, u64)>,
}

/// Returns the list's tab stop: the selected row, or else the first visible row.
pub fn stop(first: u64, rows: usize, chosen: Option<u64>) -> u64 {
    chosen.filter(|chosen| (first..first + rows as u64).contains(chosen)).unwrap_or(first)
}

/// The verdict on a directory. Text between backticks is code.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Diagnosis {
    /// The verdict in one sentence. Its last piece of code is the damaged or restored text.
    pub headline: Phrase,
    /// The sentences below the headline.
    pub explanation: Phrase,
    /// The release that the verdict is for.
    pub release: String,
    /// The number of damaged places and losses.
    pub count: u64,
    /// Whether the next step is a repair, not a boot.
    pub needs_repair: bool,
    /// Whether the only finding is Gardener deltas that are not applied. The next step is then an export.
    pub needs_export: bool,
    /// Whether a server starts, without any finding or warning.
    pub is_fine: bool,
    /// The diagrams of the main damage, or of the repaired place. For an undamaged directory, only the end of the log.
    pub picture: Vec<Element>,
    /// The list of findings, if there are any.
    pub findings: Option<Element>,
    /// A console command that reads the key whose record was repaired.
    pub command: Option<String>,
}

/// What a button of the directory viewer shows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Link {
    /// The log record with this number, in the Records tab.
    Record(u64),
    /// The answer to [`Question::Diagram`].
    Finding(usize),
    /// The data directory in this folder.
    Folder(String),
}

impl Link {
    /// Makes an element follow this link.
    pub fn attach(&self, element: Element) -> Element {
        let value = match self {
            Link::Record(number) => format!("record {number}"),
            Link::Finding(number) => format!("finding {number}"),
            Link::Folder(folder) => format!("folder {folder}"),
        };
        element.set(LINK, value)
    }

    /// Parses the value of the attribute [`LINK`].
    pub fn parse(value: &str) -> Option<Link> {
        match value.split_once(' ')? {
            ("record", number) => number.parse().ok().map(Link::Record),
            ("finding", number) => number.parse().ok().map(Link::Finding),
            ("folder", folder) => Some(Link::Folder(folder.to_owned())),
            _ => None,
        }
    }
}

/// A repaired copy, which has replaced the source directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Repaired {
    /// What the copy contains.
    pub description: Description,
    /// The verdict on the copy.
    pub diagnosis: Diagnosis,
}

/// The settings of the picture of a key's revisions.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Past {
    /// The revision of the previewed compaction. `None` shows the last actual compaction.
    pub cut: Option<i64>,
    /// The last revision in the picture. `None` selects the newest.
    pub until: Option<i64>,
}

/// A window of keys.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Keys {
    /// The first row, counted from 0.
    pub first: u32,
    /// The revision to read at, or 0 for the latest.
    pub revision: i64,
    /// Only keys with this prefix are listed.
    pub prefix: String,
    /// Why the log could not be read, if the keys come only from the database.
    pub without_log: Option<Phrase>,
    /// The keys. At the latest revision, they include their history.
    pub store: StoreView,
    /// The picture's settings that were requested.
    pub past: Past,
    /// The latest available revision.
    pub last_revision: i64,
}

/// A window of ZooKeeper's nodes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Nodes {
    /// The first row, counted from 0.
    pub first: u32,
    /// The number of nodes in the subtree.
    pub total: u64,
    /// The requested zxid, or 0 for the latest.
    pub at: u64,
    /// The path of the subtree's root.
    pub below: String,
    /// The zxid of the state shown.
    pub zxid: String,
    /// The last transaction.
    pub last_zxid: String,
    /// The nodes in the window.
    pub rows: Vec<NodeRow>,
}

/// A ZooKeeper node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeRow {
    /// The absolute path.
    pub path: String,
    /// The data, as quoted text or as its first bytes.
    pub data: String,
    /// The number of times the data was set.
    pub version: i32,
    /// The number of children.
    pub children: i32,
    /// The zxid that last set the data.
    pub modified: String,
    /// A label for ephemeral, container and TTL nodes.
    pub note: Phrase,
    /// The full stat, with zkCli's field names.
    pub stat: Vec<Fact>,
}

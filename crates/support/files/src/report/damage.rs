//! Describes damage: its kind and its byte range.

use std::fmt;

use phrase::{Phrase, Say, Text, say, text};
use serde::{Serialize, Serializer};

use super::Zxid;

/// One damaged location in a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct DamageAt {
    /// Path in the directory.
    pub file: String,
    /// File offset of the damaged record, page or element.
    pub offset: u64,
    /// Length in bytes. It is 0 for a position between two items.
    pub length: u64,
    /// The kind of damage.
    pub kind: DamageKind,
    /// The damaged record, page or element, such as `#199 entry, index 98, term 2`.
    pub record: Phrase,
    /// What was expected, what was found, and what that means.
    pub detail: Phrase,
    /// Index of the log entry in the record, if it is readable.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub index: Option<u64>,
    /// The affected revision. If revisions are missing, this is the next revision that exists.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub revision: Option<i64>,
    /// The zxid of the transaction in the record, if it is readable.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub zxid: Option<Zxid>,
    /// The database key, so that a repair can remove or replace the pair.
    #[serde(skip)]
    pub key: Option<Vec<u8>>,
    /// File offset of the first wrong byte, if it can be identified.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub byte: Option<u64>,
    /// The flipped bit, 0 for the lowest, if a single bit explains the damage. It is in `byte`, or else at `offset`.
    #[serde(skip)]
    pub bit: Option<u8>,
    /// The checksum computed from the bytes of a log record, if it differs from the stored checksum.
    #[serde(skip)]
    pub computed_checksum: Option<u32>,
    /// The intact records after the damage.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub follows: Option<Follows>,
}

impl DamageAt {
    /// Creates a finding for `length` bytes at `offset`.
    pub fn new(
        file: &str,
        (offset, length): (u64, u64),
        kind: DamageKind,
        record: impl Into<Phrase>,
        detail: impl Into<Phrase>,
    ) -> DamageAt {
        DamageAt {
            file: file.into(),
            offset,
            length,
            kind,
            record: record.into(),
            detail: detail.into(),
            index: None,
            revision: None,
            zxid: None,
            key: None,
            byte: None,
            bit: None,
            computed_checksum: None,
            follows: None,
        }
    }
}

/// Intact records after a damaged one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Follows {
    /// The number of records.
    pub records: u64,
    /// File offset of the first record.
    pub offset: u64,
    /// Index of the first entry among them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_index: Option<u64>,
    /// Index of the last entry among them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_index: Option<u64>,
    /// The first transaction among them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_zxid: Option<Zxid>,
    /// The last transaction among them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_zxid: Option<Zxid>,
}

impl Say for Follows {
    fn say(&self) -> Phrase {
        let Follows { records, offset, .. } = self;
        match (self.first_index.zip(self.last_index), self.first_zxid.zip(self.last_zxid)) {
            (Some((first, last)), _) => say!(
                "{records} intact records follow from offset {offset} on, with entries {first} to {last}"
            ),
            (None, Some((first, last))) => say!(
                "{records} intact records follow from offset {offset} on, with transactions {first} to {last}"
            ),
            (None, None) => say!("{records} intact records follow from offset {offset} on"),
        }
    }
}

/// Declares the kinds of damage, each with its name in JSON.
macro_rules! kinds {
    ($($(#[$doc:meta])* $kind:ident = $name:literal,)*) => {
        /// A kind of damage.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum DamageKind {
            $($(#[$doc])* $kind,)*
        }

        impl DamageKind {
            /// Its name in JSON.
            pub fn as_str(self) -> &'static str {
                match self {
                    $(DamageKind::$kind => $name,)*
                }
            }
        }
    };
}

kinds! {
    // Files.
    /// A required file is missing.
    MissingFile = "missing_file",
    /// A file that the server does not use.
    StrayFile = "stray_file",
    /// An empty file, which the server treats as a new file.
    EmptyFile = "empty_file",
    /// A file ends too early.
    Truncated = "truncated",
    /// A file does not begin with its magic number.
    Magic = "magic",
    /// A snapshot file is unusable.
    Snapshot = "snap",

    // Records of a log.
    /// A record that was not written completely.
    Torn = "torn",
    /// Zeros between records.
    ZeroHole = "zero_hole",
    /// A length of zero in front of a record.
    LengthZeroed = "length_zeroed",
    /// An invalid record length.
    Length = "length",
    /// A record that cannot be decoded.
    Record = "record",
    /// A record with an unknown type.
    Type = "type",
    /// A record that cannot follow the previous record.
    Order = "order",
    /// A segment's initial checksum does not continue the previous segment.
    Chain = "chain",
    /// The checksum does not match the bytes.
    Crc = "crc",
    /// Bytes that do not form a record.
    Garbage = "garbage",
    /// A segment that belongs to another member.
    Metadata = "metadata",

    // Pages of a database.
    /// One of the two meta pages of a database.
    MetaPage = "meta_page",
    /// Any other database page.
    Page = "page",
    /// A valid page whose contents belong to an earlier commit.
    StalePage = "stale_page",
    /// An element of a page.
    Element = "element",
    /// Keys out of order.
    KeyOrder = "key_order",
    /// The digest of an etcd snapshot does not match its bytes, or a logged digest does not match ZooKeeper's tree.
    Digest = "digest",

    // Database contents.
    /// An unknown bucket.
    Bucket = "bucket",
    /// A key of the bucket `meta`.
    Meta = "meta",
    /// The index of the last entry that was applied.
    ConsistentIndex = "meta",
    /// The compact revision is wrong.
    CompactRevision = "compact_revision",
    /// The database and the log have different histories.
    OtherStore = "other_store",
    /// An invalid revision, or a revision that no log entry writes.
    Revision = "revision",
    /// Revisions that are missing.
    MissingRevision = "missing_revision",
    /// The value of a revision.
    Value = "value",
    /// An alarm.
    Alarm = "alarm",
    /// Whether authentication is on.
    Auth = "auth",
    /// A role.
    Role = "role",
    /// A user.
    User = "user",
    /// A lease.
    Lease = "lease",
    /// A member.
    Member = "member",

    /// The location at which the server exits, if no other finding covers it.
    Fatal = "fatal",
}

impl DamageKind {
    /// Returns the display name.
    pub fn label(self) -> Text {
        match self {
            DamageKind::MissingFile => text!("damage" => "missing file"),
            DamageKind::StrayFile => text!("damage" => "stray file"),
            DamageKind::EmptyFile => text!("damage" => "empty file"),
            DamageKind::Truncated => text!("damage" => "truncated"),
            DamageKind::Magic => text!("damage" => "magic"),
            DamageKind::Snapshot => text!("damage" => "snap"),
            DamageKind::Torn => text!("damage" => "torn"),
            DamageKind::ZeroHole => text!("damage" => "zero hole"),
            DamageKind::LengthZeroed => text!("damage" => "length zeroed"),
            DamageKind::Length => text!("damage" => "length"),
            DamageKind::Record => text!("damage" => "record"),
            DamageKind::Type => text!("damage" => "type"),
            DamageKind::Order => text!("damage" => "order"),
            DamageKind::Chain => text!("damage" => "chain"),
            DamageKind::Crc => text!("damage" => "crc"),
            DamageKind::Garbage => text!("damage" => "garbage"),
            DamageKind::Metadata => text!("damage" => "metadata"),
            DamageKind::MetaPage => text!("damage" => "meta page"),
            DamageKind::Page => text!("damage" => "page"),
            DamageKind::StalePage => text!("damage" => "stale page"),
            DamageKind::Element => text!("damage" => "element"),
            DamageKind::KeyOrder => text!("damage" => "key order"),
            DamageKind::Digest => text!("damage" => "digest"),
            DamageKind::Bucket => text!("damage" => "bucket"),
            DamageKind::Meta | DamageKind::ConsistentIndex => text!("damage" => "meta"),
            DamageKind::CompactRevision => text!("damage" => "compact revision"),
            DamageKind::OtherStore => text!("damage" => "WAL mismatch"),
            DamageKind::Revision => text!("damage" => "revision"),
            DamageKind::MissingRevision => text!("damage" => "missing revision"),
            DamageKind::Value => text!("damage" => "value"),
            DamageKind::Alarm => text!("damage" => "alarm"),
            DamageKind::Auth => text!("damage" => "auth"),
            DamageKind::Role => text!("damage" => "role"),
            DamageKind::User => text!("damage" => "user"),
            DamageKind::Lease => text!("damage" => "lease"),
            DamageKind::Member => text!("damage" => "member"),
            DamageKind::Fatal => text!("damage" => "fatal"),
        }
    }
}

impl fmt::Display for DamageKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl Serialize for DamageKind {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

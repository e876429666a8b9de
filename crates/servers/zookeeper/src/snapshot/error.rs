//! Errors from reading a snapshot.

use phrase::{Phrase, Say, say};

use super::MAGIC;
use crate::jute::{self, ErrorKind};
use crate::tree::LoadError;

/// The offset and kind of a snapshot read error.
#[derive(Debug, Clone, PartialEq, Eq, Say)]
#[say("error" => "{kind} at offset {offset}")]
pub struct SnapshotError {
    /// Offset in the decompressed bytes.
    pub offset: u64,
    /// What is wrong.
    pub kind: SnapshotErrorKind,
}

/// What is wrong with a snapshot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SnapshotErrorKind {
    /// A field cannot be read.
    Field(ErrorKind),
    /// The file starts with this value instead of the magic number.
    Magic(i32),
    /// A node comes before its parent.
    Parent(LoadError),
    /// The checksum does not match.
    Checksum {
        /// The stored checksum.
        written: i64,
        /// The checksum computed from the data.
        computed: u32,
    },
}

impl std::error::Error for SnapshotError {}

impl Say for SnapshotErrorKind {
    fn say(&self) -> Phrase {
        match self {
            SnapshotErrorKind::Field(kind) => kind.say(),
            SnapshotErrorKind::Magic(magic) => {
                say!("bad magic number {magic:#010x}, expected {MAGIC:#010x} (\"ZKSN\")")
            }
            SnapshotErrorKind::Parent(error) => {
                let [path, parent] = [&error.path, &error.parent].map(|path| without_data(path));
                say!("znode {path} appears before its parent {parent}")
            }
            SnapshotErrorKind::Checksum { written, computed } => {
                say!("checksum mismatch (stored {written:#x}, computed {computed:#x})")
            }
        }
    }
}

/// Cuts a path, or a message about it, at the first control character. A damaged length extends a path over the length and the data after it.
fn without_data(path: &str) -> &str {
    path.split(char::is_control).next().unwrap_or_default()
}

impl SnapshotError {
    /// What the server prints before it tries the next older snapshot.
    pub fn message(&self) -> String {
        match &self.kind {
            SnapshotErrorKind::Field(ErrorKind::End) => "java.io.EOFException".into(),
            SnapshotErrorKind::Field(kind) => format!("java.io.IOException: {kind}"),
            SnapshotErrorKind::Magic(magic) => {
                format!("java.io.IOException: mismatching magic headers {magic} !=  {MAGIC}")
            }
            SnapshotErrorKind::Parent(error) => {
                format!("java.io.IOException: {}", without_data(&error.to_string()))
            }
            SnapshotErrorKind::Checksum { .. } => "java.io.IOException: CRC corruption".into(),
        }
    }
}

impl From<jute::Error> for SnapshotError {
    fn from(jute::Error { offset, kind }: jute::Error) -> SnapshotError {
        SnapshotError { offset, kind: SnapshotErrorKind::Field(kind) }
    }
}

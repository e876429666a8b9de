//! Reads a snapshot the way ZooKeeper does.

use std::io::{self, BufReader, Read};

use ordered::Map;
use simd_adler32::Adler32;

use super::{
    END, MAGIC, Remains, Snapshot, SnapshotError, SnapshotErrorKind, SnapshotFile, ZxidDigest,
};
use crate::Zxid;
use crate::acl::Acl;
use crate::jute::Reader;
use crate::stat::Stat;
use crate::tree::{AclId, Loader, Node};
use crate::txn::DIGEST_VERSION;

type Source<'a> = Reader<ChecksumReader<BufReader<Box<dyn Read + 'a>>>>;

/// The fields after the tree: the digest, and the last transaction.
type Trailer = (Option<ZxidDigest>, Option<Zxid>);

impl SnapshotFile {
    /// Reads the file, with strings and data of at most `length_max` bytes.
    pub fn read(&self, length_max: i32) -> Result<Snapshot, SnapshotError> {
        self.read_or_remains(length_max).map_err(|(error, _)| error)
    }

    /// Like [`SnapshotFile::read`], but on failure also returns the state that ZooKeeper retains from the attempt.
    pub fn read_or_remains(&self, length_max: i32) -> Result<Snapshot, (SnapshotError, Remains)> {
        let (mut sessions, mut loader) = (Map::new(), Loader::default());
        match self.load(length_max, &mut sessions, &mut loader) {
            Ok((digest, last_processed)) => {
                let mut tree = loader.finish();
                sessions.keys().for_each(|session| tree.note_session(*session));
                Ok(Snapshot { sessions, tree, digest, last_processed })
            }
            Err(error) => Err((error, Remains::of(&sessions, &loader.finish()))),
        }
    }

    fn load(
        &self,
        length_max: i32,
        sessions: &mut Map<i64, i32>,
        loader: &mut Loader,
    ) -> Result<Trailer, SnapshotError> {
        let bytes = BufReader::with_capacity(64 << 10, self.compression().reader(&self.file));
        let reader = &mut Reader::new(ChecksumReader::new(bytes), length_max);
        header(reader)?;
        for _ in 0..reader.int()? {
            sessions.insert(reader.long()?, reader.int()?);
        }
        tree(reader, loader)?;
        check_seal(reader)?;
        // Older releases end here, or after the digest.
        let Ok(digest) = digest(reader) else { return Ok((None, None)) };
        check_seal(reader)?;
        let Ok(zxid) = reader.long() else { return Ok((digest, None)) };
        check_seal(reader)?;
        Ok((digest, Some(Zxid(zxid))))
    }
}

fn header(reader: &mut Source<'_>) -> Result<(), SnapshotError> {
    let (magic, _version, _dbid) = (reader.int()?, reader.int()?, reader.long()?);
    if magic == MAGIC {
        return Ok(());
    }
    Err(SnapshotError { offset: 0, kind: SnapshotErrorKind::Magic(magic) })
}

fn tree(reader: &mut Source<'_>, loader: &mut Loader) -> Result<(), SnapshotError> {
    for _ in 0..reader.int()? {
        let id = AclId(reader.long()?);
        loader.acl(id, reader.vector(Acl::read)?.unwrap_or_default());
    }
    loop {
        let offset = reader.offset();
        let path = reader.string()?;
        if path == END {
            return Ok(());
        }
        let (data, acl) = (reader.buffer()?, AclId(reader.long()?));
        let node = Node::new(data, acl, Stat::read(reader)?);
        let misplaced = |error| SnapshotError { offset, kind: SnapshotErrorKind::Parent(error) };
        loader.node(path, node).map_err(misplaced)?;
    }
}

/// Verifies the checksum of everything read so far.
fn check_seal(reader: &mut Source<'_>) -> Result<(), SnapshotError> {
    let (offset, computed) = (reader.offset(), reader.source().adler.finish());
    let written = reader.long()?;
    reader.nullable_string()?;
    if written == i64::from(computed) {
        return Ok(());
    }
    Err(SnapshotError { offset, kind: SnapshotErrorKind::Checksum { written, computed } })
}

/// Reads the digest. Returns `None` for a digest version that ZooKeeper does not compare.
fn digest(reader: &mut Source<'_>) -> Result<Option<ZxidDigest>, SnapshotError> {
    let (zxid, version) = (Zxid(reader.long()?), reader.int()?);
    if version < DIGEST_VERSION {
        reader.nullable_string()?;
        return Ok(None);
    }
    Ok(Some(ZxidDigest { zxid, digest: reader.long()? }))
}

/// Computes a checksum while reading.
struct ChecksumReader<R> {
    source: R,
    adler: Adler32,
}

impl<R> ChecksumReader<R> {
    fn new(source: R) -> ChecksumReader<R> {
        ChecksumReader { source, adler: Adler32::new() }
    }
}

impl<R: Read> Read for ChecksumReader<R> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let read = self.source.read(into)?;
        self.adler.write(&into[..read]);
        Ok(read)
    }
}

//! A patch is a file with the blocks in which a file's new contents differ from its old contents.
//!
//! It has the new length, and then each block after its offset. Numbers have eight bytes, little-endian. Applying a
//! patch again, or after an interruption, gives the same result.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, BufWriter, Read as _, Seek as _, Write as _};

use etcd_datadir::DataFile;

use super::file_io::{read_at, write_at};

const BLOCK_BYTES: usize = 4096;
/// Bytes that are compared at a time.
const PIECE_BYTES: usize = 256 * BLOCK_BYTES;

/// Calls `visit` with each block of `new` that differs from `old` or is listed in `forced`. The last block is padded
/// with zeros.
fn for_each_change(
    old: &File,
    new: &DataFile,
    forced: &[u64],
    mut visit: impl FnMut(u64, &[u8]) -> io::Result<()>,
) -> io::Result<()> {
    let (mut before, mut after) = (vec![0; PIECE_BYTES], vec![0; PIECE_BYTES]);
    for start in (0..new.len()).step_by(PIECE_BYTES) {
        read_at(old, start, &mut before)?;
        let piece = new.range(start, (new.len() - start).min(PIECE_BYTES as u64));
        let piece = piece.map_err(io::Error::other)?;
        after[..piece.len()].copy_from_slice(&piece);
        after[piece.len()..].fill(0);
        let blocks = before.chunks(BLOCK_BYTES).zip(after.chunks(BLOCK_BYTES));
        for (offset, (before, after)) in (start..new.len()).step_by(BLOCK_BYTES).zip(blocks) {
            if before != after || forced.contains(&offset) {
                visit(offset, after)?;
            }
        }
    }
    Ok(())
}

/// Fills an empty file with `contents`, and syncs it. Blocks of zeros become holes.
pub(super) fn fill(file: &File, contents: &DataFile) -> io::Result<()> {
    for_each_change(file, contents, &[], |offset, block| write_at(file, offset, block))?;
    file.set_len(contents.len())?;
    file.sync_all()
}

/// Whether a file has exactly these contents.
pub(super) fn is_equal(file: &File, contents: &DataFile) -> io::Result<bool> {
    let mut is_equal = file.metadata()?.len() == contents.len();
    if is_equal {
        for_each_change(file, contents, &[], |_, _| {
            is_equal = false;
            Ok(())
        })?;
    }
    Ok(is_equal)
}

/// An open patch.
pub(super) struct Patch(pub(super) File);

impl Patch {
    /// Writes the patch from `old` to `new` into an empty file, and syncs it.
    pub(super) fn write(
        file: File,
        old: &File,
        new: &DataFile,
        forced: &[u64],
    ) -> io::Result<Patch> {
        let mut output = BufWriter::new(file);
        output.write_all(&new.len().to_le_bytes())?;
        for_each_change(old, new, forced, |offset, block| {
            output.write_all(&offset.to_le_bytes())?;
            output.write_all(block)
        })?;
        let file = output.into_inner()?;
        file.sync_all()?;
        Ok(Patch(file))
    }

    /// Allocates the blocks that the patch will write, so that a full disk is noticed before any data changes. This can
    /// append zeros to `target`, which etcd ignores.
    pub(super) fn reserve(&self, target: &File) -> io::Result<()> {
        let (len, mut old) = (target.metadata()?.len(), [0; BLOCK_BYTES]);
        let reserved = self.for_each_block(|offset, block| {
            read_at(target, offset, &mut old)?;
            write_at(target, offset, &old[..block.len()])
        });
        reserved.or_else(|error| target.set_len(len).and(Err(error)))
    }

    /// Writes the blocks whose offsets are selected, sets the length, and syncs `target`.
    pub(super) fn apply(&self, target: &File, selects: impl Fn(u64) -> bool) -> io::Result<()> {
        self.for_each_block(|offset, block| {
            if selects(offset) { write_at(target, offset, block) } else { Ok(()) }
        })?;
        target.set_len(self.new_len()?)?;
        target.sync_all()
    }

    /// Returns the blocks whose offsets are selected, in order.
    pub(super) fn blocks(&self, selects: impl Fn(u64) -> bool) -> io::Result<Vec<(u64, Vec<u8>)>> {
        let mut blocks = Vec::new();
        self.for_each_block(|offset, block| {
            blocks.extend(selects(offset).then(|| (offset, block.to_vec())));
            Ok(())
        })?;
        Ok(blocks)
    }

    fn new_len(&self) -> io::Result<u64> {
        let (mut file, mut number) = (&self.0, [0; 8]);
        file.rewind()?;
        file.read_exact(&mut number)?;
        Ok(u64::from_le_bytes(number))
    }

    /// Calls `visit` with each block, without its padding.
    fn for_each_block(
        &self,
        mut visit: impl FnMut(u64, &[u8]) -> io::Result<()>,
    ) -> io::Result<()> {
        let len = self.new_len()?;
        let (mut input, mut number, mut block) =
            (BufReader::new(&self.0), [0; 8], [0; BLOCK_BYTES]);
        while !input.fill_buf()?.is_empty() {
            input.read_exact(&mut number)?;
            input.read_exact(&mut block)?;
            let offset = u64::from_le_bytes(number);
            let left = usize::try_from(len.saturating_sub(offset)).unwrap_or(usize::MAX);
            visit(offset, &block[..left.min(BLOCK_BYTES)])?;
        }
        Ok(())
    }
}

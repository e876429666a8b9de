//! Copies a file into memory.
//!
//! A database is walked four times, and its pages are not in order. A browser reads scattered pieces of a file at less
//! than 100 MB/s.

use files::{DataFile, PageSource, Paged};

use super::snapshot::Progress;

/// One allocation cannot exceed 2 GiB in WebAssembly.
const BLOCK_BYTES: u64 = 8 << 20;

struct Blocks {
    blocks: Vec<Vec<u8>>,
    len: u64,
}

/// Returns `None` if the file is in memory already, if it cannot be read, or if the browser refuses the memory.
pub(super) fn in_memory(file: &DataFile, progress: Progress<'_>) -> Option<DataFile> {
    if file.kept().is_some() {
        return None;
    }
    let (mut blocks, len) = (Vec::new(), file.len());
    for at in (0..len.div_ceil(BLOCK_BYTES)).map(|number| number * BLOCK_BYTES) {
        progress(u32::try_from(at * 100 / len).ok()?);
        let (bytes, mut block) = (file.range(at, BLOCK_BYTES.min(len - at)).ok()?, Vec::new());
        block.try_reserve_exact(bytes.len()).ok()?;
        block.extend_from_slice(&bytes);
        blocks.push(block);
    }
    Some(DataFile::paged(file.path.clone(), Paged::new(Blocks { blocks, len })))
}

impl PageSource for Blocks {
    fn len(&self) -> u64 {
        self.len
    }

    /// [`Paged`] reads aligned pieces, so no read spans two blocks.
    fn read_at(&mut self, offset: u64, into: &mut [u8]) -> Result<(), String> {
        let block =
            usize::try_from(offset / BLOCK_BYTES).ok().and_then(|at| self.blocks.get_mut(at));
        block.ok_or("beyond the end")?.read_at(offset % BLOCK_BYTES, into)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copy_has_the_bytes_of_the_file_across_blocks() {
        let bytes: Vec<u8> = (0..2_200_000u32).flat_map(u32::to_le_bytes).collect();
        let copy = in_memory(&DataFile::paged("db", Paged::new(bytes.clone())), &|_| {}).unwrap();
        assert!(copy.range(0, copy.len()).unwrap() == bytes);
    }
}

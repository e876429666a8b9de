//! Copies the files of a data directory to a simulated disk, so that a simulated server can start from them.

use disk::{Disk, PAGE_BYTES};
use files::DataFile;
use phrase::{Phrase, Say as _, say};

/// Bytes that are copied at a time.
const PIECE_BYTES: usize = 1 << 20;

/// Returns a simulated disk with the files under `folder`. Sparse files stay sparse.
pub fn disk_with(files: &[DataFile], folder: &str, capacity_bytes: u64) -> Result<Disk, Phrase> {
    let mut disk = Disk::new(capacity_bytes);
    for file in files {
        let path = format!("{folder}/{}", file.path);
        let copied = copy(file, &path, &mut disk);
        copied.map_err(|error| say!("{}: {error}", file.path))?;
    }
    disk.crash(&mut |_| true);
    Ok(disk)
}

fn copy(file: &DataFile, path: &str, disk: &mut Disk) -> Result<(), Phrase> {
    let words = |error: disk::DiskError| Phrase::from(format!("{error}"));
    let (folder, _) = path.rsplit_once('/').unwrap_or_default();
    disk.create_dir_all(folder).map_err(words)?;
    let copy = disk.create(path).map_err(words)?;
    disk.set_len(copy, file.len()).map_err(words)?;
    // After the bytes that are kept there are only zeros.
    let end = file.kept().map_or(file.len(), |kept| kept.len() as u64);
    for offset in (0..end).step_by(PIECE_BYTES) {
        let piece = file.range(offset, (PIECE_BYTES as u64).min(end - offset));
        let piece = piece.map_err(|error| error.say())?;
        for (at, page) in (offset..).step_by(PAGE_BYTES).zip(piece.chunks(PAGE_BYTES)) {
            if page.iter().any(|byte| *byte != 0) {
                disk.write(copy, at, page).map_err(words)?;
            }
        }
    }
    Ok(())
}

//! The fuzz target for archives and files that users open in the web app or pass to the CLI.

use etcd_datadir::{DataDir, Field, Piece};

/// Reads an archive or a single file. Checks that extraction respects the limits, that no path escapes the directory,
/// and that each file's fields are within bounds.
pub(crate) fn archive(bytes: &[u8]) {
    let Ok(files) = archive::read("x", bytes) else { return };
    let total: u64 = files.iter().map(etcd_datadir::DataFile::len).sum();
    assert!(total <= archive::TOTAL_BYTES_MAX && files.len() <= files::FILES_MAX, "bounded");
    for file in &files {
        let is_outside =
            file.path.starts_with('/') || file.path.split('/').any(|part| part == "..");
        assert!(!is_outside, "{} leads out", file.path);
    }
    let Ok(directory) = DataDir::from_files(files) else { return };
    let _ = directory.inspect();
    for file in directory.files() {
        pieces(&directory, &file.path);
    }
}

/// Checks that a file's pieces are in order and that each piece contains its fields.
pub(crate) fn pieces(directory: &DataDir, path: &str) {
    let Ok(found) = directory.pieces(path) else { return };
    let mut at = 0;
    for Piece { offset, length, fields, .. } in found {
        assert!(offset >= at, "{path}: pieces do not overlap");
        at = offset + length;
        let inside =
            |field: &Field| offset <= field.start && field.start <= field.end && field.end <= at;
        assert!(fields.iter().all(inside), "{path} at {offset}: a field lies outside");
    }
}

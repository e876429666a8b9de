//! Creates files and directories that only their owner can read, because they may contain passwords and Secrets.
//!
//! On Unix, files get mode 600 and directories 700, as etcd's own files do. Other systems use their defaults.

use std::fs::{DirBuilder, File, OpenOptions};
use std::io;
use std::path::Path;

/// Returns options for writing, with which a new file is private from the start.
pub fn options() -> OpenOptions {
    let mut options = OpenOptions::new();
    options.write(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options
}

/// Like [`File::create`], but the file is private, even if it existed.
pub fn create(path: &Path) -> io::Result<File> {
    let file = options().create(true).truncate(true).open(path)?;
    restrict(&file, path);
    Ok(file)
}

/// Creates a directory and its missing parents. An existing directory keeps its mode.
pub fn create_dir_all(path: &Path) -> io::Result<()> {
    let mut builder = DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.recursive(true).create(path)
}

/// Makes a file private that may have existed before it was opened. Pipes and devices keep their mode.
///
/// A failure is only a warning, because the file may belong to another user, or be on a file system without modes.
#[cfg(unix)]
pub fn restrict(file: &File, path: &Path) {
    use std::os::unix::fs::PermissionsExt as _;

    let restricted = file.metadata().and_then(|metadata| {
        let mode = metadata.permissions().mode();
        let private = mode & !0o077;
        if !metadata.is_file() || mode == private {
            return Ok(());
        }
        file.set_permissions(std::fs::Permissions::from_mode(private))
    });
    if let Err(error) = restricted {
        let path = path.display();
        crate::terminal::log(format_args!("{path}: other users may read this file: {error}"));
    }
}

/// Does nothing, because only Unix has file modes.
#[cfg(not(unix))]
pub fn restrict(_: &File, _: &Path) {}

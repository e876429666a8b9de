//! Creates files and folders that belong to the data directory's owner.
//!
//! Only root can give a file away. Without this, one run as root would leave files that etcd's user cannot read.

use std::fs::{File, Metadata, OpenOptions};
use std::io;
use std::path::Path;

use super::file_io::at;
use super::member::DATABASE;
use crate::write_out;

/// The file whose user and group new files get.
pub(in crate::stand_in) struct Owner(Metadata);

impl Owner {
    /// The owner of the database, or else of its nearest existing folder.
    pub(in crate::stand_in) fn of(data_dir: &Path) -> io::Result<Owner> {
        let found =
            Path::new(DATABASE).ancestors().find_map(|path| data_dir.join(path).metadata().ok());
        found.map(Owner).ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    /// Creates a file that only its owner can read, as etcd does. Fails if the path exists.
    pub(super) fn create_file(&self, path: &Path) -> io::Result<File> {
        let mut options = OpenOptions::new();
        options.read(true).write(true).create_new(true);
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        let file = options.open(path).map_err(at(path))?;
        self.give(path);
        Ok(file)
    }

    /// Creates a folder that only its owner can read, as etcd does.
    pub(super) fn create_folder(&self, path: &Path) -> io::Result<()> {
        write_out::folder(path)?;
        self.give(path);
        Ok(())
    }

    /// Gives a new file or folder to the owner.
    #[cfg(unix)]
    pub(in crate::stand_in) fn give(&self, path: &Path) {
        use std::os::unix::fs::{MetadataExt as _, lchown};

        if rustix::process::geteuid().is_root()
            && let Err(error) = lchown(path, Some(self.0.uid()), Some(self.0.gid()))
        {
            // Some file systems have no owners.
            ::serve::terminal::warn(format_args!(
                "cannot set the owner of {}: {error}",
                path.display()
            ));
        }
    }

    /// Here, a new file inherits its folder's access rules.
    #[cfg(not(unix))]
    pub(in crate::stand_in) fn give(&self, _: &Path) {
        let _ = &self.0;
    }
}

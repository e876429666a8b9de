//! Listens on a Unix socket.

use std::os::fd::OwnedFd;
use std::os::unix::fs::FileTypeExt as _;
use std::path::{Path, PathBuf};
use std::{fs, io};

use tokio::net::{TcpStream, UnixListener};

/// A listening socket, whose file is removed on drop.
pub(crate) struct Listener {
    socket: UnixListener,
    path: PathBuf,
}

impl Listener {
    /// Replaces the socket file that a killed process left behind, but no other file.
    pub(super) fn bind(path: &Path) -> io::Result<Listener> {
        let is_socket = fs::symlink_metadata(path).is_ok_and(|file| file.file_type().is_socket());
        let is_refused = |error: io::Error| error.kind() == io::ErrorKind::ConnectionRefused;
        if is_socket && std::os::unix::net::UnixStream::connect(path).is_err_and(is_refused) {
            fs::remove_file(path)?;
        }
        Ok(Listener { socket: UnixListener::bind(path)?, path: path.to_owned() })
    }

    /// Returns the connection as a `TcpStream`, so that one implementation serves both kinds. Reading, peeking and
    /// writing are the same system calls for every stream socket.
    pub(super) async fn accept(&self) -> io::Result<TcpStream> {
        let (stream, _) = self.socket.accept().await?;
        TcpStream::from_std(OwnedFd::from(stream.into_std()?).into())
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        // A test harness may have deleted the directory already.
        let _ = fs::remove_file(&self.path);
    }
}

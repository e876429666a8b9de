//! Absolute paths, of files on the host and of znodes.

/// The maximum length of a path.
pub const PATH_BYTES_MAX: usize = 512;

/// Returns the directory that contains an absolute path. The root is its own parent.
pub fn parent(path: &str) -> &str {
    path.rsplit_once('/')
        .map(|(parent, _)| parent)
        .filter(|parent| !parent.is_empty())
        .unwrap_or("/")
}

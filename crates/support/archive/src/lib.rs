//! Reads the files of a data directory from a `.tar.gz`, `.tar` or `.zip` archive, or from a single file.
//!
//! Archives are untrusted. Entries, bytes and memory are counted while reading, never taken from archive headers. Links
//! and paths that escape the archive are errors. Absolute paths lose their leading `/`, as with tar and unzip.
//!
//! Runs of zeros are stored as holes, which count toward the size limit but take no memory. This matters because a 64
//! MB WAL segment is mostly preallocated zeros. WAL segments and `.snap` files are read whole, so only their trailing
//! zeros become holes.
//!
//! Folders are dropped, except an empty `version-2`: see [`Collector::add_folder`].
//!
//! This crate does not access a file system. The CLI adds files with [`Collector::add`], and the web app passes
//! dropped files to [`read`]. [`write()`] creates an archive.

mod error;
mod packed;
mod pax_sparse;
mod sparse;
mod write;

use std::cell::Cell;
use std::io::{self, BufReader, Cursor, Read, Seek};

use files::{DataFile, FILES_MAX};
use flate2::read::MultiGzDecoder;
use ordered::SharedMap;
use phrase::{Phrase, Text, say, text};
use zip::result::ZipError;

pub use error::ArchiveError;
pub use packed::{PACKED_HEAD_BYTES, is_encrypted, is_packed, packed_head, unpack};
use pax_sparse::Holes;
use sparse::{Full, Sparse};
pub use write::write;

/// Maximum total size of all files, including holes.
pub const TOTAL_BYTES_MAX: u64 = 4 << 30;
/// Maximum bytes kept in memory. Holes do not count.
pub const KEPT_BYTES_MAX: usize = 1 << 30;

/// Resource limits for reading an archive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// Maximum total size of all files, including holes.
    pub total_bytes: u64,
    /// Maximum bytes kept in memory. Holes do not count.
    pub kept_bytes: usize,
    /// Maximum number of files and directories.
    pub files: usize,
}

impl Limits {
    /// Limits for an unpacked directory. Its size is not limited, because it cannot expand like an archive.
    pub const FOLDER: Limits =
        Limits { total_bytes: u64::MAX, kept_bytes: usize::MAX, files: FILES_MAX };
}

impl Default for Limits {
    fn default() -> Limits {
        let (total_bytes, kept_bytes) = (TOTAL_BYTES_MAX, KEPT_BYTES_MAX);
        Limits { total_bytes, kept_bytes, files: FILES_MAX }
    }
}

/// Bytes needed to detect the format, which is the size of a tar header.
const HEAD_BYTES: u64 = 512;
/// Maximum size of the tar headers before a file's data. Headers, including long names, are read into memory.
const HEADERS_BYTES_MAX: u64 = 1 << 20;
/// Bytes read at a time.
const CHUNK_BYTES: usize = 256 << 10;

/// Reads the files in an archive. Input that is not an archive is returned as a single file.
pub fn read(name: &str, bytes: &[u8]) -> Result<Vec<DataFile>, ArchiveError> {
    let mut collector = Collector::new(name);
    collector.file(Cursor::new(bytes), name)?;
    Ok(collector.into_files())
}

/// Whether a file starts like an archive. The file is rewound afterwards.
pub fn is_archive(file: &mut (impl Read + Seek)) -> io::Result<bool> {
    let mut head = Vec::new();
    file.by_ref().take(HEAD_BYTES).read_to_end(&mut head)?;
    file.rewind()?;
    Ok(!matches!(Format::of(&head), Format::Other))
}

/// Whether a file is read into one buffer, which applies to WAL segments and `.snap` files.
pub fn is_read_whole(path: &str) -> bool {
    let extension = path.rsplit('.').next();
    matches!(extension, Some("wal" | "snap"))
}

/// A reader with a byte limit.
struct Metered<'a, R> {
    source: R,
    left: &'a Cell<u64>,
}

impl<R: Read> Read for Metered<'_, R> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let read = self.source.read(into)?;
        let left = self.left.get().checked_sub(read as u64);
        let left = left.ok_or_else(|| io::Error::other("headers of more than 1 MiB"))?;
        self.left.set(left);
        Ok(read)
    }
}

/// The format detected from a file's first bytes.
enum Format {
    Gzip,
    Zip,
    Tar,
    /// An unsupported format, with the name of its program.
    Foreign(&'static str),
    Other,
}

impl Format {
    fn of(head: &[u8]) -> Format {
        match head {
            [0xfd, b'7', b'z', b'X', b'Z', 0, ..] => Format::Foreign("xz"),
            [0x28, 0xb5, 0x2f, 0xfd, ..] => Format::Foreign("zstd"),
            [0x04, 0x22, 0x4d, 0x18, ..] => Format::Foreign("lz4"),
            [b'B', b'Z', b'h', b'1'..=b'9', b'1', b'A', b'Y', ..] => Format::Foreign("bzip2"),
            [b'7', b'z', 0xbc, 0xaf, 0x27, 0x1c, ..] => Format::Foreign("7-Zip"),
            [b'R', b'a', b'r', b'!', 0x1a, 0x07, ..] => Format::Foreign("RAR"),
            [0x1f, 0x8b, ..] => Format::Gzip,
            [b'P', b'K', 3, 4, ..] | [b'P', b'K', 5, 6, ..] => Format::Zip,
            head if is_tar_header(head) => Format::Tar,
            _ => Format::Other,
        }
    }
}

/// Whether these bytes are a tar header. Old headers and GNU volume labels have no magic string, so this also tests the
/// checksum: the sum of all bytes, with the checksum field read as spaces.
fn is_tar_header(head: &[u8]) -> bool {
    const CHECKSUM: std::ops::Range<usize> = 148..156;
    let Some(header) = head.first_chunk::<512>() else { return false };
    let text = String::from_utf8_lossy(&header[CHECKSUM]);
    let stored = u32::from_str_radix(text.trim_matches([' ', '\0']), 8);
    let sum = |bytes: &[u8]| bytes.iter().map(|byte| u32::from(*byte)).sum::<u32>();
    let spaces = 8 * u32::from(b' ');
    header[257..262] == *b"ustar" || stored == Ok(sum(header) - sum(&header[CHECKSUM]) + spaces)
}

/// Whether these bytes start a file that age has encrypted, in the binary or the armored format.
fn is_age(head: &[u8]) -> bool {
    head.starts_with(b"age-encryption.org/")
        || head.trim_ascii_start().starts_with(b"-----BEGIN AGE ENCRYPTED FILE-----")
}

/// The name of the file that a gzip contains.
fn unpacked_name(name: &str) -> &str {
    let end = name.len().saturating_sub(3);
    let is_named = name.get(end..).is_some_and(|end| end.eq_ignore_ascii_case(".gz"));
    if is_named && end > 0 { &name[..end] } else { name }
}

/// Collects files within the limits.
#[derive(Debug)]
pub struct Collector {
    source_name: String,
    limits: Limits,
    /// A prefix for all paths.
    folder: String,
    /// Each file with its memory use in bytes.
    files: Vec<(DataFile, usize)>,
    /// Maps each path to its index in `files`.
    places: SharedMap<String, usize>,
    /// The `version-2` folders, each with a trailing `/`.
    version_folders: Vec<String>,
    seen: usize,
    total_bytes: u64,
    kept_bytes: usize,
    /// Whether the files being added come from an archive.
    is_packed: bool,
}

impl Collector {
    /// Creates a collector with the default limits. Errors mention `source_name`.
    pub fn new(source_name: &str) -> Collector {
        Collector::within(source_name, Limits::default())
    }

    /// Creates a collector with custom limits.
    pub fn within(source_name: &str, limits: Limits) -> Collector {
        Collector {
            source_name: source_name.to_string(),
            limits,
            folder: String::new(),
            files: Vec::new(),
            places: SharedMap::new(),
            version_folders: Vec::new(),
            seen: 0,
            total_bytes: 0,
            kept_bytes: 0,
            is_packed: false,
        }
    }

    /// Returns the files in the order they were added, and then the empty `version-2` folders.
    pub fn into_files(self) -> Vec<DataFile> {
        let is_empty = |folder: &String| {
            let next = self.places.range(folder.clone()..).next();
            next.is_none_or(|(path, _)| !path.starts_with(folder))
        };
        let folders = self.version_folders.into_iter().filter(is_empty);
        let folders = folders.map(|folder| DataFile::new(folder, Vec::new(), 0));
        self.files.into_iter().map(|(file, _)| file).chain(folders).collect()
    }

    /// Records a folder. An empty `version-2` is the only trace of a ZooKeeper `dataDir` that has lost its files, so it
    /// is returned as an empty file whose path ends with `/`.
    pub fn add_folder(&mut self, path: &str) -> Result<(), ArchiveError> {
        let path = path.trim_end_matches('/');
        if path.rsplit('/').next() != Some("version-2") {
            return Ok(());
        }
        let path = format!("{}{}/", self.folder, self.relative(path)?.trim_start_matches("./"));
        self.kept_bytes += path.len();
        if self.kept_bytes > self.limits.kept_bytes {
            return Err(self.full(Full::Limit));
        }
        self.version_folders.push(path);
        Ok(())
    }

    /// Sets a path prefix, such as `n1/`, for files added later.
    pub fn enter(&mut self, folder: String) {
        self.folder = folder;
    }

    /// Adds the contents of a seekable archive, or any other file under `name`.
    pub fn file(&mut self, mut file: impl Read + Seek, name: &str) -> Result<(), ArchiveError> {
        let head = self.head(&mut file)?;
        file.rewind().map_err(|error| self.damaged("", &error))?;
        let format = Format::of(&head);
        self.is_packed = !matches!(format, Format::Other);
        match format {
            Format::Gzip => self.gzip(&mut file, unpacked_name(name)),
            Format::Zip => self.zip(file),
            Format::Tar => self.tar(&mut file),
            Format::Foreign(program) => Err(self.foreign(program)),
            Format::Other => self.add(name, file),
        }
    }

    /// Adds the contents of an archive from a stream that cannot seek.
    pub fn stream(&mut self, mut stream: impl Read) -> Result<(), ArchiveError> {
        let head = self.head(&mut stream)?;
        if is_age(&head) {
            return Err(
                self.refused("", say!("it is encrypted with age; run `age --decrypt` first"))
            );
        }
        let (format, is_empty) = (Format::of(&head), head.is_empty());
        self.is_packed = true;
        let mut stream = Cursor::new(head).chain(stream);
        match format {
            Format::Gzip => self.gzip(&mut stream, "file"),
            Format::Tar => self.tar(&mut stream),
            Format::Zip => {
                // A zip's table of contents is at its end.
                let before = self.total_bytes;
                let zip = self.copy("", &mut stream, Sparse::new(self.limits.kept_bytes, false))?;
                // Only the zip's contents count toward the total size.
                self.total_bytes = before;
                let zip = zip.into_file("").map_err(|full| self.full(full))?;
                self.zip(BufReader::new(zip.reader()))
            }
            Format::Foreign(program) => Err(self.foreign(program)),
            Format::Other if is_empty => Err(self.refused("", say!("it is empty (0 bytes)"))),
            Format::Other => Err(self.refused("", say!("neither .tar.gz, .tar nor .zip"))),
        }
    }

    /// Counts a file or folder against the limit.
    pub fn count(&mut self) -> Result<(), ArchiveError> {
        self.seen += 1;
        if self.seen > self.limits.files {
            return Err(self.too_large(say!("{} files", self.limits.files)));
        }
        Ok(())
    }

    /// Adds one file with a relative path. It replaces an earlier file with the same path, as unpacking does after
    /// `tar --append`.
    pub fn add(&mut self, path: &str, mut source: impl Read) -> Result<(), ArchiveError> {
        self.add_from(path, &mut source)
    }

    /// The private functions take `dyn Read`, so that the web app downloads only one copy of each.
    fn add_from(&mut self, path: &str, source: &mut dyn Read) -> Result<(), ArchiveError> {
        let path = &format!("{}{}", self.folder, path.trim_start_matches("./"));
        // The path takes memory too.
        let left = self.limits.kept_bytes.checked_sub(self.kept_bytes + path.len());
        let left = left.ok_or_else(|| self.full(Full::Limit))?;
        let file = self.copy(path, source, Sparse::new(left, is_read_whole(path)))?;
        let kept = path.len() + file.kept_bytes();
        self.kept_bytes += kept;
        let file = file.into_file(path).map_err(|full| self.full(full))?;
        let file = (if self.is_packed { file.packed() } else { file }, kept);
        if let Some(place) = self.places.get(path) {
            self.kept_bytes -= std::mem::replace(&mut self.files[*place], file).1;
        } else {
            self.places.insert(path.clone(), self.files.len());
            self.files.push(file);
        }
        Ok(())
    }

    /// Reads all of `source` into `file`.
    fn copy(
        &mut self,
        path: &str,
        source: &mut dyn Read,
        mut file: Sparse,
    ) -> Result<Sparse, ArchiveError> {
        let (mut chunk, before) = (vec![0; CHUNK_BYTES], self.total_bytes);
        loop {
            let read = self.fill((path, self.total_bytes - before), source, &mut chunk)?;
            self.count_bytes(read as u64)?;
            if let Err(full) = file.push(&chunk[..read]) {
                // The message needs memory too.
                drop(file);
                return Err(self.full(full));
            }
            if read < chunk.len() {
                return Ok(file);
            }
        }
    }

    /// Counts bytes that were read against the limit.
    fn count_bytes(&mut self, read: u64) -> Result<(), ArchiveError> {
        self.total_bytes += read;
        if self.total_bytes > self.limits.total_bytes {
            return Err(self.too_many_bytes(say!("{} bytes of files", self.limits.total_bytes)));
        }
        Ok(())
    }

    /// Reads until the chunk is full or the file ends.
    fn fill(
        &self,
        (path, offset): (&str, u64),
        source: &mut dyn Read,
        chunk: &mut [u8],
    ) -> Result<usize, ArchiveError> {
        let mut filled = 0;
        while filled < chunk.len() {
            match source.read(&mut chunk[filled..]) {
                Ok(0) => break,
                Ok(read) => filled += read,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => {
                    let at = offset + filled as u64;
                    return Err(self.refused(path, say!("offset {at}: {error}")));
                }
            }
        }
        Ok(filled)
    }

    /// Builds the error for an exceeded limit.
    pub fn too_large(&self, limit: impl Into<Phrase>) -> ArchiveError {
        ArchiveError::TooLarge { source_name: self.source_name.clone(), limit: limit.into() }
    }

    fn full(&self, full: Full) -> ArchiveError {
        self.too_many_bytes(match full {
            Full::Limit => say!("{limit} bytes of data", limit = self.limits.kept_bytes),
            Full::Memory => say!("the available memory"),
        })
    }

    /// An unpacked database is read in place, so the limits on bytes do not apply to it.
    fn too_many_bytes(&self, limit: Phrase) -> ArchiveError {
        if self.is_packed {
            self.too_large(say!("{limit}; unpack it first, then open the unpacked files"))
        } else {
            self.too_large(limit)
        }
    }

    fn head(&self, source: &mut dyn Read) -> Result<Vec<u8>, ArchiveError> {
        let mut head = Vec::new();
        let read = source.take(HEAD_BYTES).read_to_end(&mut head);
        read.map_err(|error| self.damaged("", &error))?;
        Ok(head)
    }

    /// A gzipped tar, or a single gzipped file of this name.
    fn gzip(&mut self, source: &mut dyn Read, name: &str) -> Result<(), ArchiveError> {
        let mut stream = BufReader::new(MultiGzDecoder::new(source));
        let head = self.head(&mut stream)?;
        let is_tar = matches!(Format::of(&head), Format::Tar);
        let mut stream = Cursor::new(head).chain(stream);
        if is_tar {
            self.tar(&mut stream)?;
        } else {
            self.add(name, &mut stream)?;
        }
        self.read_to_end(&mut stream)
    }

    /// Reads past a tar's last entry, because gzip verifies its checksum only at the end of the stream.
    fn read_to_end(&mut self, source: &mut dyn Read) -> Result<(), ArchiveError> {
        let limit = self.limits.total_bytes - self.total_bytes;
        let read = io::copy(&mut source.take(limit.saturating_add(1)), &mut io::sink());
        self.count_bytes(read.map_err(|error| self.damaged("", &error))?)
    }

    fn tar(&mut self, source: &mut dyn Read) -> Result<(), ArchiveError> {
        const KIND: usize = 156;
        let mut head = self.head(source)?;
        if head.get(KIND) == Some(&b'V') {
            // The volume label of GNU tar: a header that lacks most fields.
            head.clear();
        }
        let source = Cursor::new(head).chain(source);
        let left = Cell::new(HEADERS_BYTES_MAX);
        let mut archive = tar::Archive::new(Metered { source, left: &left });
        let mut entries = archive.entries().map_err(|error| self.damaged("", &error))?;
        loop {
            left.set(HEADERS_BYTES_MAX);
            let Some(entry) = entries.next() else { return Ok(()) };
            let mut entry = entry.map_err(|error| self.damaged("", &error))?;
            self.count()?;
            let kind = entry.header().entry_type();
            let (is_file, is_link) =
                (kind.is_file() || kind.is_gnu_sparse(), kind.is_symlink() || kind.is_hard_link());
            if kind.is_dir() {
                self.add_folder(&String::from_utf8_lossy(&entry.path_bytes()))?;
            }
            if !is_file && !is_link {
                // Volume labels and global headers are not files.
                continue;
            }
            let mut path = String::from_utf8_lossy(&entry.path_bytes()).into_owned();
            let holes = if kind.is_file() { Holes::of(&mut entry) } else { Ok(None) };
            let holes = holes.map_err(|error| self.damaged(&path, &error))?;
            if let Some(name) = holes.as_ref().and_then(|holes| holes.name.clone()) {
                path = name;
            }
            let path = self.relative(&path)?;
            if is_link {
                return Err(self.refused(path, LINK.into()));
            }
            if let Some(holes) = holes {
                let file = holes.fill(&mut entry).map_err(|error| self.damaged(path, &error))?;
                left.set(u64::MAX);
                self.add(path, file)?;
            } else {
                // The file's data is counted as it is added, so lift the header limit.
                left.set(u64::MAX);
                self.add(path, &mut entry)?;
            }
        }
    }

    fn zip(&mut self, source: impl Read + Seek) -> Result<(), ArchiveError> {
        let mut archive = zip::ZipArchive::new(source).map_err(|error| self.unlisted(&error))?;
        for number in 0..archive.len() {
            self.count()?;
            let entry = archive.by_index(number);
            let mut entry = entry.map_err(|error| self.damaged("", &error))?;
            let path = entry.name().map_err(|error| self.damaged("", &error))?;
            // Some Windows tools write backslashes.
            let path = path.replace('\\', "/");
            let path = self.relative(&path)?;
            if entry.is_symlink() {
                return Err(self.refused(path, LINK.into()));
            }
            if entry.is_file() {
                self.add(path, &mut entry)?;
            } else {
                self.add_folder(path)?;
            }
        }
        Ok(())
    }

    /// Strips leading slashes from a path, as tar and unzip do, and rejects a path that escapes the archive.
    fn relative<'a>(&self, path: &'a str) -> Result<&'a str, ArchiveError> {
        let path = path.trim_start_matches('/');
        let leads_out = path.starts_with('\\')
            || path.split(['/', '\\']).any(|part| part == "..")
            || path.as_bytes().get(1) == Some(&b':');
        if leads_out {
            return Err(self.refused(path, say!("the path points outside the archive")));
        }
        Ok(path)
    }

    /// Builds the error for a zip whose table of contents cannot be read.
    fn unlisted(&self, error: &ZipError) -> ArchiveError {
        let is_short =
            matches!(error, ZipError::Io(it) if it.kind() == io::ErrorKind::UnexpectedEof);
        if !is_short && !matches!(error, ZipError::InvalidArchive(_)) {
            return self.damaged("", error);
        }
        let detail = say!(
            "the zip archive is cut off or damaged: it does not end with a valid table of contents. Copy it again, or \
             salvage its files with `zip -FF`"
        );
        self.refused("", detail)
    }

    fn foreign(&self, program: &str) -> ArchiveError {
        self.refused("", say!("{program} archives are not supported: unpack it first"))
    }

    fn damaged(&self, entry: &str, error: &dyn std::fmt::Display) -> ArchiveError {
        self.refused(entry, error.to_string().into())
    }

    fn refused(&self, entry: &str, mut detail: Phrase) -> ArchiveError {
        let separator = if entry.is_empty() { "" } else { ": " };
        let source_name = format!("{}{separator}{entry}", self.source_name);
        if CUT_OFF.iter().any(|message| detail.contains(message)) {
            detail = say!(
                "{detail}: the archive is incomplete. Unpack what you can, then open the directory",
            );
        }
        ArchiveError::Damaged { source_name, detail }
    }
}

/// The errors that the archive libraries return for a truncated archive.
const CUT_OFF: [&str; 4] = [
    "incomplete deflate",
    "unexpected end of file",
    "failed to fill whole buffer",
    "unexpected EOF",
];
const LINK: Text = text!("a link; links in archives are not followed");

#[cfg(test)]
mod tests;

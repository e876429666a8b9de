//! Reads the user's files in place, piece by piece.
//!
//! A database does not need to fit in memory. Archives are unpacked as a stream within the limits of `archive`,
//! and only their contents are kept.

use std::io::BufReader;

use archive::{ArchiveError, Collector};
use bolt::{PageSource, Paged};
use etcd_datadir::DataFile;

use web_protocol::directory::SAMPLES;

/// One file of the user's selection.
pub struct Dropped {
    /// The path within the selection.
    pub path: String,
    /// The source of the file's bytes.
    pub source: Box<dyn PageSource>,
}

impl Dropped {
    /// Creates a file that reads its bytes from `source` on demand.
    pub fn new(path: impl Into<String>, source: impl PageSource + 'static) -> Dropped {
        Dropped { path: path.into(), source: Box::new(source) }
    }
}

/// Returns the files of a folder, the contents of archives, or a single file. Several archives get one folder each.
pub(super) fn files(name: &str, dropped: Vec<Dropped>) -> Result<Vec<DataFile>, ArchiveError> {
    let (mut collector, mut databases) = (Collector::new(name), Vec::new());
    let is_alone = dropped.len() == 1;
    let are_samples = is_alone && dropped[0].path == SAMPLES;
    let file = |Dropped { path, source }| DataFile::paged(path, Paged::new(source));
    let files: Vec<DataFile> = dropped.into_iter().map(file).collect();
    // An archive among other files is treated as an ordinary file of the directory.
    let are_archives = files.iter().all(archive::is_packed);
    for file in files {
        let path = &file.path;
        if are_archives {
            if !is_alone {
                collector.enter(format!("{path}/"));
            }
            // `archive::unpack` passes the same type, so the archive readers are compiled only once.
            collector.file(BufReader::new(file.reader()), path)?;
            continue;
        }
        collector.count()?;
        if etcd_datadir::is_database(path) || (is_alone && etcd_datadir::may_be_database(path)) {
            databases.push(file);
        } else {
            collector.add(path, BufReader::new(file.reader()))?;
        }
    }
    databases.extend(collector.into_files());
    // The verdict on a sample must not tell the user to unpack the archive in which the site delivers it.
    for file in databases.iter_mut().filter(|_| are_samples) {
        *file = DataFile::new(&file.path, file.kept().cloned().unwrap_or_default(), file.len());
    }
    Ok(databases)
}

/// Returns the files below a folder. If `folder` is the path of a full snapshot of Gardener, its deltas are kept too.
pub(super) fn below(files: Vec<DataFile>, folder: &str) -> Vec<DataFile> {
    let (parent, name) = folder.split_at(folder.rfind('/').map_or(0, |slash| slash + 1));
    let (is_full, mut kept) = (name.starts_with("Full-"), Vec::new());
    for file in files {
        let delta =
            file.path.strip_prefix(parent).filter(|name| is_full && name.starts_with("Incr-"));
        let delta = delta.map(|name| file.at(name.into()));
        kept.extend(delta.or_else(|| file.below(folder)));
    }
    kept
}

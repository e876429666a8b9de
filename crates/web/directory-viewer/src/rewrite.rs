//! Repairs and exports the open directory, and lists the data that the result omits.
//!
//! The logic and the messages are those of `quorarium repair` and `quorarium export`. A web page can only download a
//! single file, so an output folder becomes an archive. A snapshot file is downloaded as is.

use std::io::{self, Write};

use etcd::mvcc::KeyRange;
use etcd_datadir::{Edits, Export, ExportAs};
use files::report::Note;
use files::{DataFile, NewFiles};
use phrase::{Phrase, Say, say};
use zookeeper::Zxid;

use super::opened::beginning_with;
use super::scratch::{BYTES_MAX, Scratch};
use web_protocol::directory::{ExportOptions, ROWS_MAX};

/// The result of a repair or an export, before it is written.
#[derive(Debug)]
pub struct Rewritten {
    /// The name of the output file.
    pub name: String,
    /// What was done, and what is lost.
    pub notes: Vec<Note>,
    pub(super) files: Vec<DataFile>,
    /// The folder in the archive, or `None` for a snapshot file.
    pub(super) folder: Option<String>,
}

impl Rewritten {
    /// Builds the result for the directory `name`. A long list of losses is truncated.
    fn new(name: &str, suffix: &str, mut new: NewFiles) -> Rewritten {
        let left = new.discarded.len().saturating_sub(ROWS_MAX as usize);
        if left > 0 {
            new.discarded.truncate(ROWS_MAX as usize);
            new.discarded.push(say!("{left} more, which `quorarium` lists"));
        }
        let stem = format!("{}-{suffix}", stem(name));
        let (name, folder) = if new.is_snapshot {
            (format!("{stem}.db"), None)
        } else {
            (format!("{stem}.tar.gz"), Some(stem))
        };
        Rewritten { name, notes: new.notes(), files: new.files, folder }
    }

    /// Writes the file. `now` is in seconds since 1970.
    pub fn write(&self, now: u64, into: &mut impl Write) -> io::Result<()> {
        match (&self.folder, &self.files[..]) {
            (None, [only]) => io::copy(&mut only.reader(), into).map(|_| ()),
            (folder, files) => {
                archive::write(files, folder.as_deref().unwrap_or("files"), now, into)
            }
        }
    }
}

/// Returns a file or folder name without its extension.
fn stem(name: &str) -> &str {
    let name = name.trim_end_matches('/').rsplit('/').next().unwrap_or(name);
    let ends = [".tar.gz", ".tgz", ".tar", ".zip", ".db.gz", ".db", ".snap", ".snapshot", ".etcd"];
    ends.iter()
        .find_map(|end| name.strip_suffix(end))
        .filter(|stem| !stem.is_empty())
        .unwrap_or(name)
}

/// Repairs an etcd directory for a release.
pub(super) fn repair_etcd(
    name: &str,
    directory: &etcd_datadir::DataDir,
    release: Option<etcd_datadir::Release>,
) -> Result<Rewritten, Phrase> {
    let repaired = directory.repair(release, 0, Scratch::new(BYTES_MAX));
    let repaired = repaired.map_err(|error| error.say())?;
    Ok(Rewritten::new(name, "repaired", repaired.into()))
}

/// Repairs a ZooKeeper directory.
pub(super) fn repair_zookeeper(
    name: &str,
    directory: &zookeeper_datadir::DataDir,
    release: Option<zookeeper_datadir::Release>,
) -> Result<Rewritten, Phrase> {
    let repaired = directory.repair(release).map_err(|error| error.say())?;
    Ok(Rewritten::new(name, "repaired", repaired.into()))
}

/// Exports an etcd directory's state, with the Gardener deltas among `neighbours`.
pub(super) fn export_etcd(
    name: &str,
    directory: &etcd_datadir::DataDir,
    neighbours: &[DataFile],
    wanted: &ExportOptions,
) -> Result<Rewritten, Phrase> {
    let number = |number: u64| i64::try_from(number).map_err(|error| format!("{error}"));
    let form = if wanted.is_snapshot { ExportAs::Snapshot } else { ExportAs::Directory };
    let (revision, bump_revision) = (number(wanted.until)?, number(wanted.bump_revision)?);
    let export = Export { form, revision, bump_revision, without_auth: false };
    let lines: Vec<&str> =
        wanted.without.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    if revision > 0 && !lines.is_empty() {
        return Err(say!(
            "keys can only be left out of the last revision: clear one of the two fields"
        ));
    }
    if lines.contains(&"*") {
        return Err(say!("`*` would leave out every key: write a prefix before it"));
    }
    let range = |line: &&str| match line.strip_suffix('*') {
        Some(prefix) => beginning_with(prefix),
        None => KeyRange::One((*line).to_owned().into()),
    };
    let edits =
        Edits { neighbours: neighbours.to_vec(), without: lines.iter().map(range).collect() };
    let exported = directory.export_edited(export, &edits, Scratch::new(BYTES_MAX));
    let (exported, edited) = exported.map_err(|error| error.say())?;
    if let Some(at) = edited.left_out.iter().position(|count| *count == 0) {
        return Err(say!("no key matches {}, so nothing was written", lines[at]));
    }
    let mut new = NewFiles::from(exported);
    if let [first, .., last] | [first @ last] = &edited.deltas[..] {
        let total = edited.deltas.len();
        new.done.push(say!("applied Gardener's deltas: {total} in all, from {first} to {last}"));
    }
    Ok(Rewritten::new(name, "exported", new))
}

/// Exports a ZooKeeper directory's state.
pub(super) fn export_zookeeper(
    name: &str,
    directory: &zookeeper_datadir::DataDir,
    wanted: &ExportOptions,
) -> Result<Rewritten, Phrase> {
    let at = (wanted.until > 0).then_some(Zxid(wanted.until.cast_signed()));
    let exported = directory.export(at).map_err(|error| error.say())?;
    Ok(Rewritten::new(name, "exported", exported.into()))
}

#[cfg(test)]
mod tests {
    use super::stem;

    #[test]
    fn a_new_file_has_the_name_of_the_old_one() {
        let names = ["n1.tar.gz", "backup.tar.gz/n1/", "default.etcd", "snap.db", "db", ".db"];
        assert_eq!(names.map(stem), ["n1", "n1", "default", "snap", "db", ".db"]);
    }
}

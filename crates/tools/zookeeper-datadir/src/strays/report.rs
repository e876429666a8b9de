//! Describes stray files to the operator: findings and advice for `verify`, and notes for the other commands.

use files::report::{Advice, DamageAt, DamageKind, Remedy};
use phrase::{Phrase, say, text};
use zookeeper::txnlog::Records;
use zookeeper::{FileKind, Zxid};

use super::super::{DataDir, Run};
use super::merge::is_toolkit_output;
use super::{Role, Stray, Strays};

impl Stray {
    /// Says what the file is.
    fn description(&self) -> Phrase {
        let Stray { path, original, .. } = self;
        match (&self.role, self.packer) {
            (Role::Unreadable(why), Some(packer)) => {
                say!("{path} is compressed with {packer} and cannot be unpacked ({why})")
            }
            (Role::Renamed, Some(packer)) => {
                say!("{path} is compressed with {packer}, which ZooKeeper cannot read")
            }
            (Role::Renamed | Role::Unreadable(_), _) => {
                say!("{path} is a renamed {original}, which ZooKeeper still reads")
            }
            (Role::Redundant, _) if is_toolkit_output(path) => say!(
                "{path} is the output of zkTxnLogToolkit for {original}; the toolkit hides damage behind a new \
                 checksum"
            ),
            (Role::Redundant, _) => say!("{path} is a copy of {original} and adds nothing to it"),
            (Role::Adds(Some(Run { first, last, transactions })), _) => say!(
                "{path} is a copy of {original} with {transactions} more intact transactions, from {first} to {last}"
            ),
            (Role::Adds(None), _) => {
                say!("{path} is a copy of {original} with damaged data after the end of that file")
            }
            (Role::Differs(zxid), _) => say!(
                "{path} differs from {original} at transaction {zxid}, so it belongs to another history"
            ),
            (Role::Undecided(Run { first, last, .. }), _) => say!(
                "only {path} has transactions {first} to {last}, which the leader may have truncated from {original} \
                 because they were never committed"
            ),
        }
    }

    /// Whether the plain directory has nothing from this file.
    fn is_unused(&self) -> bool {
        matches!(self.role, Role::Redundant | Role::Differs(_) | Role::Undecided(_))
    }

    /// Whether the file can silently change what a server has after startup. A renamed log is read like the original,
    /// and a compressed log stops the server.
    fn is_harmful(&self) -> bool {
        self.kind == FileKind::Snapshot || (self.has_twin && self.role != Role::Renamed)
    }

    /// Warns about data that the plain directory may lack, or that may be wrong.
    fn doubt(&self) -> Option<Phrase> {
        let path = &self.path;
        match self.role {
            Role::Differs(_) | Role::Undecided(_) | Role::Unreadable(_) => Some(self.description()),
            Role::Renamed | Role::Adds(_) if is_toolkit_output(path) => Some(say!(
                "{path} is the output of zkTxnLogToolkit, so it may have damaged data with a new checksum"
            )),
            Role::Renamed | Role::Adds(_) | Role::Redundant => None,
        }
    }

    fn damage(&self) -> DamageAt {
        let (record, detail) = match self.kind {
            FileKind::Log => (
                text!("part of a file" => "copy of a log"),
                say!(
                    "{}. ZooKeeper reads the two files in no fixed order, which can roll the tree back",
                    self.description()
                ),
            ),
            FileKind::Snapshot => (text!("part of a file" => "snapshot"), self.description()),
        };
        DamageAt::new(&self.path, (0, 0), DamageKind::StrayFile, record, detail)
    }
}

impl Strays {
    /// Returns a finding for each file that can silently change what a server has.
    pub(in super::super) fn damage(&self) -> impl Iterator<Item = DamageAt> {
        self.files.iter().filter(|stray| stray.is_harmful()).map(Stray::damage)
    }

    /// Returns the warnings of `verify`, which describe the files that [`Strays::damage`] omits.
    pub(in super::super) fn harmless(&self) -> Vec<Phrase> {
        let harmless = self.files.iter().filter(|stray| !stray.is_harmful());
        let warning = |stray: &Stray| stray.doubt().unwrap_or_else(|| stray.description());
        harmless.map(warning).chain(self.doubts.clone()).collect()
    }

    /// Describes every file, for commands that read the plain directory instead.
    pub(in super::super) fn descriptions(&self) -> Vec<Phrase> {
        let harmful = self.files.iter().filter(|stray| stray.is_harmful());
        let warning = |stray: &Stray| {
            say!("{}. A server may start with another tree; run `verify`", stray.description())
        };
        harmful.map(warning).chain(self.harmless()).collect()
    }

    /// Returns the warnings of `repair` and `export`.
    pub(in super::super) fn doubts(&self) -> Vec<Phrase> {
        self.files.iter().filter_map(Stray::doubt).chain(self.doubts.clone()).collect()
    }

    /// Explains how to keep the transactions after `served` that the toolkit's output has. `repair` does not make that
    /// choice, because the first of them has damaged data.
    pub(in super::super) fn toolkit_choice(
        &self,
        directory: &DataDir,
        served: Zxid,
    ) -> Option<Phrase> {
        let mut outputs = self
            .files
            .iter()
            .filter(|it| it.role == Role::Redundant && is_toolkit_output(&it.path));
        outputs.find_map(|Stray { path, original, .. }| {
            let log = directory.database.logs.iter().find(|log| log.file.path == *path)?;
            let mut later = Records::new(log).map_while(|record| record.what.ok());
            let damaged = later.find(|logged| logged.header.zxid == served.next())?;
            let (zxid, what, last) = (served.next(), damaged.txn.subject(), later.last()?.header.zxid);
            Some(say!(
                "{path} continues to {last}, but its transaction {zxid} ({what}) may have damaged data. To accept that \
                 data and keep the later transactions, add the suffix .bak to {original}, give its name to {path}, and \
                 run `repair` again"
            ))
        })
    }

    /// Says what `repair` and `export` did with each file.
    pub(in super::super) fn done(&self) -> Vec<Phrase> {
        let done = |stray: &Stray| {
            let (path, what) = (&stray.path, stray.description());
            match stray.role {
                Role::Renamed => say!("read {path} as {}: {what}", self.new_path(stray)),
                Role::Adds(_) => say!("merged {path} into {}: {what}", stray.original),
                Role::Redundant | Role::Differs(_) | Role::Undecided(_) | Role::Unreadable(_) => {
                    say!("omitted {path}: {what}")
                }
            }
        };
        self.files.iter().map(done).collect()
    }

    /// Whether a file is intact as far as anyone can tell, but compressed in an unsupported format.
    pub(in super::super) fn is_foreign(&self, path: &str) -> bool {
        self.unreadable().any(|it| it.path == path && !matches!(it.packer, Some("gzip" | "zip")))
    }

    fn unreadable(&self) -> impl Iterator<Item = &Stray> {
        self.files.iter().filter(|stray| matches!(stray.role, Role::Unreadable(_)))
    }

    /// Returns the advice for files that cannot be unpacked. They may have the data that seems lost.
    pub(in super::super) fn unpack_first(&self) -> Option<Advice> {
        let stray = self.unreadable().next()?;
        let remedy = say!(
            "unpack {}, or move it out of the directory to give up its data. Then run the command again",
            stray.path
        );
        Some(Advice::new(stray.description(), remedy))
    }

    /// Puts the stray files before `advice` for the plain directory. `repair` is the remedy that uses `repair`.
    pub(in super::super) fn advice(
        &self,
        advice: Option<Advice>,
        repair: Remedy,
    ) -> Option<Advice> {
        if let Some(advice) = self.unpack_first() {
            return Some(advice);
        }
        let is_trouble = |stray: &&Stray| stray.is_harmful() || stray.packer.is_some();
        let strays: Vec<&Stray> = self.files.iter().filter(is_trouble).collect();
        let Some(first) = strays.first() else { return advice };
        let paths = strays.iter().map(|stray| &*stray.path).collect::<Vec<_>>().join(", ");
        let is_packed_log = |it: &&Stray| it.role == Role::Renamed && it.kind == FileKind::Log;
        let step = if strays.iter().all(|stray| stray.is_unused()) {
            say!("move {paths} out of the directory")
        } else if strays.iter().all(is_packed_log) {
            say!("unpack {paths}")
        } else {
            let cause = strays.iter().find(|stray| !stray.is_unused()).unwrap_or(first);
            return Some(Advice::new(cause.description(), repair));
        };
        let remedy = match advice {
            Some(advice) => say!("{step}. Then {}", advice.remedy),
            None => step,
        };
        Some(Advice::new(first.description(), remedy))
    }
}

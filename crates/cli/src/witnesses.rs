//! The `--with` flag of `verify` and `repair`.

use std::path::{Path, PathBuf};

use phrase::Phrase;

use crate::failure::Failure;
use crate::source::Source;

#[derive(Debug, clap::Args)]
pub(crate) struct With {
    /// Backup or another member's directory to compare the data with (repeatable).
    #[arg(long = "with", value_name = "PATH")]
    pub(crate) paths: Vec<PathBuf>,
}

#[derive(Default)]
pub(crate) struct Witnesses {
    pub(crate) etcd: Vec<etcd_datadir::Witness>,
    pub(crate) zookeeper: Vec<zookeeper_datadir::Witness>,
    /// A warning for each path that has no data of the subject's server.
    pub(crate) unfit: Vec<Phrase>,
}

impl With {
    /// Opens the evidence for `subject`. A path that cannot be read is an error.
    pub(crate) fn open(
        &self,
        subject: &Source,
        open: impl Fn(&Path) -> Result<Source, Failure>,
    ) -> Result<Witnesses, Failure> {
        let mut found = Witnesses::default();
        for path in &self.paths {
            let name = path.display().to_string();
            match (subject, open(path)) {
                (Source::Etcd(_), Ok(Source::Etcd(other))) => found.etcd.push((name, other)),
                (Source::Zookeeper(_), Ok(Source::Zookeeper(other))) => {
                    found.zookeeper.push((name, other));
                }
                (_, Ok(_)) => found.unfit.push(
                    format!("{name} proves nothing: it is from another kind of server").into(),
                ),
                (_, Err(Failure::NoDataDir { error, .. })) => {
                    found.unfit.push(format!("{name} proves nothing: {error}").into());
                }
                (_, Err(failure)) => return Err(failure),
            }
        }
        Ok(found)
    }
}

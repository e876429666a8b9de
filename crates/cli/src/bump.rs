//! The options `--bump-revision N --mark-compacted`, which work as in `etcdutl snapshot restore`.

use crate::failure::Failure;

/// Each option requires the other. Otherwise clients would keep using revisions that now refer to different data.
#[derive(Debug, clap::Args)]
pub(crate) struct Bump {
    /// Increase the revision by N, so that it is not below any revision that clients have seen (etcd).
    #[arg(long, value_name = "N", requires = "mark_compacted")]
    bump_revision: Option<i64>,
    /// Mark the new revision as compacted, which cancels watches and makes clients reload their caches (etcd).
    #[arg(long, requires = "bump_revision")]
    mark_compacted: bool,
}

impl Bump {
    /// Rejects the options for a ZooKeeper directory, which has no revisions.
    pub(crate) fn only_for_etcd(&self) -> Result<(), Failure> {
        let is_given = self.bump_revision.is_some();
        let refusal = || {
            Failure::Usage(
                "--bump-revision applies only to etcd: ZooKeeper has no revisions".into(),
            )
        };
        if is_given { Err(refusal()) } else { Ok(()) }
    }

    /// Returns the amount to add to the revision, or 0 if the option is absent.
    pub(crate) fn revision(&self) -> Result<i64, Failure> {
        match self.bump_revision {
            None => Ok(0),
            Some(by) if by > 0 => Ok(by),
            Some(by) => {
                Err(Failure::Usage(format!("--bump-revision {by}: expected a number above 0")))
            }
        }
    }
}

//! The options of `snapshot restore`, which are those of etcdutl.

use std::fmt;

use ::etcd::flags::{Flags, InitialCluster};
use ::etcd::release::Rule;
pub use ::etcd::restore::defragmented;
use ::etcd::restore::{Restore, Restored, restore};
use bytes::Bytes;
use phrase::text;
use serde::Serialize;

use super::launch::ServerFlags;
use crate::scenario::ClusterSpec;
use crate::scenario::arguments::{Arguments, flag, number};
use crate::scenario::error::Problem;
use crate::scenario::word::Words;

/// The options that a server has as flags too.
const IDENTITY: [&str; 5] = [
    "--name",
    "--data-dir",
    "--initial-cluster",
    "--initial-cluster-token",
    "--initial-advertise-peer-urls",
];

/// How to restore a snapshot file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct RestoreOptions {
    /// The new member, its cluster and its data directory.
    pub flags: ServerFlags,
    /// `--skip-hash-check`.
    pub skips_hash_check: bool,
    /// `--bump-revision` with `--mark-compacted`, or 0.
    pub bump: i64,
}

impl RestoreOptions {
    pub(crate) fn parse(words: &mut Words) -> Result<RestoreOptions, Problem> {
        let (column, valued) = (words.column(), [&IDENTITY[..], &["--bump-revision"]].concat());
        let arguments =
            Arguments::read(words, &["--skip-hash-check", "--mark-compacted"], &valued)?;
        arguments.at_most(0)?;
        let bump = arguments.number("--bump-revision")?;
        if (bump > 0) != arguments.has("--mark-compacted") {
            let expected = text!("both `--bump-revision` and `--mark-compacted`, or neither");
            return Err(Problem::new(column, text!("an option is missing"), expected));
        }
        let given = |name: &&str| Some(format!("{name}={}", arguments.value(name)?.text));
        let flags =
            ServerFlags::read(&IDENTITY.iter().filter_map(given).collect::<Vec<_>>(), column)?;
        Ok(RestoreOptions { flags, skips_hash_check: arguments.has("--skip-hash-check"), bump })
    }

    /// Returns the path of the new data directory.
    pub fn data_dir(&self) -> String {
        self.flags.0.data_dir()
    }

    /// Returns the new cluster. Unlike a server, etcdutl does not derive the default list from `--name`.
    pub fn cluster(&self) -> Result<InitialCluster, String> {
        let usual = "--initial-cluster=default=http://localhost:2380".to_owned();
        let flags = Flags::parse(&[vec![usual], self.flags.0.arguments()].concat(), &[]);
        InitialCluster::of(&flags.expect("these flags were parsed before"))
    }

    /// Returns the files of the new directory, or etcdutl's error message.
    pub fn restore(&self, spec: &ClusterSpec, snapshot: &Bytes) -> Result<Restored, String> {
        let is_since_3_5 = spec.engine.etcd().version.has(Rule::SAVES_RAFT_STATE);
        let (skips_hash_check, bump) = (self.skips_hash_check, self.bump);
        restore(
            snapshot,
            &Restore { cluster: self.cluster()?, skips_hash_check, bump, is_since_3_5 },
        )
    }
}

impl fmt::Display for RestoreOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.flags.fmt(f)?;
        flag(f, "--skip-hash-check", self.skips_hash_check)?;
        number(f, "--bump-revision", self.bump)?;
        flag(f, "--mark-compacted", self.bump > 0)
    }
}

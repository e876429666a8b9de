//! `quorarium diff PATH [OTHER]`: compares two data directories or snapshots, or one of them at two points in time.

mod etcd;
mod zookeeper;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use ::zookeeper::Zxid;

use crate::failure::Failure;
use crate::source::{self, Source};
use crate::{encryption, number};

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Data directory, archive or snapshot file.
    path: PathBuf,
    /// Directory, archive or snapshot file to compare with [default: PATH].
    #[arg(required_unless_present_any = ["at", "other_at", "rev", "other_rev"])]
    other: Option<PathBuf>,
    /// Read PATH at this revision (etcd) [default: the latest].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(i64).range(0..))]
    rev: Option<i64>,
    /// Read OTHER at this revision (etcd) [default: the latest].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(i64).range(0..))]
    other_rev: Option<i64>,
    /// Show the values in Kubernetes Secrets instead of masking them (etcd).
    #[arg(long)]
    show_secrets: bool,
    #[command(flatten)]
    encryption: encryption::Arguments,
    /// Read PATH as of this transaction (ZooKeeper) [default: the last].
    #[arg(long, value_name = "ZXID", value_parser = number::zxid)]
    at: Option<Zxid>,
    /// Read OTHER as of this transaction (ZooKeeper) [default: the last].
    #[arg(long, value_name = "ZXID", value_parser = number::zxid)]
    other_at: Option<Zxid>,
    /// Print one JSON line per differing key or node.
    #[arg(long)]
    json: bool,
}

impl Arguments {
    fn other_path(&self) -> &Path {
        self.other.as_ref().unwrap_or(&self.path)
    }
}

/// Exits with 1 if anything differs.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let usage = |message: &str| Err(Failure::Usage(message.into()));
    let first = source::open(&arguments.path)?;
    let second = arguments.other.as_deref().map_or_else(|| Ok(first.clone()), source::open)?;
    let is_equal = match (first, second) {
        (Source::Etcd(..), Source::Etcd(..)) if arguments.at.or(arguments.other_at).is_some() => {
            return usage(
                "--at and --other-at apply only to ZooKeeper; use --rev and --other-rev for etcd",
            );
        }
        (Source::Etcd(first), Source::Etcd(second)) => etcd::print(&first, &second, arguments)?,
        (Source::Zookeeper(..), Source::Zookeeper(..))
            if arguments.rev.or(arguments.other_rev).is_some()
                || arguments.show_secrets
                || arguments.encryption.is_given() =>
        {
            return usage(
                "--rev, --other-rev, --encryption-config and --show-secrets apply only to etcd; use --at for ZooKeeper",
            );
        }
        (Source::Zookeeper(first), Source::Zookeeper(second)) => {
            zookeeper::print(first, second, arguments)?
        }
        _ => return usage("cannot compare etcd data with ZooKeeper data"),
    };
    Ok(if is_equal { ExitCode::SUCCESS } else { ExitCode::from(1) })
}

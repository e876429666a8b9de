//! `quorarium run … --export-node n1 --out DIR`: writes a simulated server's files for use with a real server.
//!
//! The files have the contents that a process on the simulated machine would read at the end of the run, including
//! unsynced writes.

use std::path::PathBuf;

use etcd_datadir::{DataDir, ExportAs};
use files::DataFile;
use sim::World;
use sim::engine::{self, Settings};
use sim::scenario::{Node, Scenario};

use crate::failure::Failure;
use crate::write_out;

/// The options of `run` that export a server's disk.
#[derive(Debug, clap::Args)]
pub(crate) struct NodeDisk {
    /// Write this server's data directory at the end of the run; `all` writes one subdirectory per server.
    #[arg(long, value_name = "NODE", requires = "out")]
    export_node: Option<String>,
    /// Export format. The etcd formats work as in `quorarium export`.
    #[arg(long, value_name = "FORM", default_value = "raw", requires = "export_node")]
    export_as: Form,
    /// New or empty directory to export to, or the new snapshot file.
    #[arg(long, value_name = "DIR", requires = "export_node")]
    out: Option<PathBuf>,
}

/// The export format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Form {
    /// The files, byte for byte.
    Raw,
    /// A data directory for a single-member cluster.
    Etcd,
    /// An etcd snapshot file.
    EtcdSnapshot,
}

/// The servers to export.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Exported {
    One(Node),
    /// Every server that has started at least once, each in a subdirectory with its name.
    All,
}

impl NodeDisk {
    /// Validates the options against the scenario, and returns the servers to export.
    pub(crate) fn exported(&self, scenario: &Scenario) -> Result<Option<Exported>, Failure> {
        let Some(name) = &self.export_node else { return Ok(None) };
        let is_zookeeper = matches!(scenario.cluster.engine, Settings::Zookeeper(_));
        let usage = |detail: &str| Err(Failure::Usage(detail.to_owned()));
        if self.export_as != Form::Raw && is_zookeeper {
            return usage("ZooKeeper servers can be exported only with --export-as raw");
        }
        let nodes = scenario.cluster.nodes;
        let number = name.strip_prefix('n').and_then(|number| number.parse().ok());
        match number.filter(|number| (1..=nodes).contains(number)) {
            Some(number) => Ok(Some(Exported::One(Node(number)))),
            None if name == "all" && self.export_as == Form::Raw => Ok(Some(Exported::All)),
            None if name == "all" => usage("--export-node all works only with --export-as raw"),
            None => usage(&format!(
                "--export-node {name}: unknown server; expected n1 to n{nodes}, or all"
            )),
        }
    }

    /// Writes the selected servers' files to `--out`.
    pub(crate) fn write(&self, world: &World, exported: Exported) -> Result<(), Failure> {
        let Some(out) = &self.out else { return Ok(()) };
        let form = match self.export_as {
            Form::Raw => None,
            Form::Etcd => Some(ExportAs::Directory),
            Form::EtcdSnapshot => Some(ExportAs::Snapshot),
        };
        match (exported, form) {
            (Exported::All, _) => write_out::directory(out, &all_files(world)?),
            (Exported::One(node), None) => write_out::directory(out, &files(world, node)?),
            (Exported::One(node), Some(form)) => {
                let new = etcd_directory(world, node)?.export(form, Vec::new());
                let new = new.map_err(|error| Failure::state(source_name(node), &error))?;
                write_out::new_files(out, &new.into())
            }
        }
    }
}

fn source_name(node: Node) -> String {
    format!("disk of {node}")
}

fn all_files(world: &World) -> Result<Vec<DataFile>, Failure> {
    let mut all = Vec::new();
    for node in (1..=world.spec().nodes).map(Node).filter(|node| world.machine(*node).boots() > 0) {
        all.extend(files(world, node)?.iter().map(|file| file.at(format!("{node}/{}", file.path))));
    }
    Ok(all)
}

fn files(world: &World, node: Node) -> Result<Vec<DataFile>, Failure> {
    if let Settings::Etcd(_) = world.spec().engine {
        return Ok(etcd_directory(world, node)?.files().to_vec());
    }
    let disk = &world.machine(node).disk;
    let directory =
        zookeeper_datadir::DataDir::from_disk(disk, engine::zookeeper::DATA_DIR).map_err(
            |error| Failure::State { source_name: source_name(node), detail: error.to_string() },
        )?;
    Ok(directory.files().to_vec())
}

fn etcd_directory(world: &World, node: Node) -> Result<DataDir, Failure> {
    DataDir::from_disk(&world.machine(node).disk, engine::etcd::DATA_DIR)
        .map_err(|error| Failure::NoDataDir { source_name: source_name(node), error })
}

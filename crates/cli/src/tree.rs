//! `quorarium tree PATH`: lists the nodes in a ZooKeeper data directory, as of any retained transaction.

use std::path::PathBuf;
use std::process::ExitCode;

use zookeeper::tree::{Node, Tree};
use zookeeper::{Acl, Acls, Data, Owner, Zxid};
use zookeeper_datadir::{NodeSummary, largest};

use crate::failure::Failure;
use crate::output::{Output, warn};
use crate::{number, source};

/// The hint for an etcd directory.
const INSTEAD: &str = "use `get` to list etcd keys";
/// Levels that `--size` shows below NODE.
const SIZE_DEPTH: usize = 2;

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// ZooKeeper data directory, archive, snapshot or log file.
    path: PathBuf,
    /// Root of the subtree to list.
    #[arg(default_value = "/")]
    node: String,
    /// Show the tree as of this transaction [default: the last].
    #[arg(long, value_name = "ZXID", value_parser = number::zxid)]
    at: Option<Zxid>,
    /// Show at most N levels below NODE [default: all, or 2 with --size].
    #[arg(long, value_name = "N")]
    depth: Option<usize>,
    /// Show the node count and size of each subtree, largest first.
    #[arg(long)]
    size: bool,
    /// Print one JSON line per node or subtree.
    #[arg(long)]
    json: bool,
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let directory = source::open_zookeeper(&arguments.path, INSTEAD)?;
    let fails =
        |error: &dyn std::fmt::Display| Failure::state(arguments.path.display().to_string(), error);
    let restored = directory.state_after(arguments.at).map_err(|error| fails(&error))?;
    directory.caveats(&restored).into_iter().for_each(warn);
    let tree = &restored.database.tree;
    let top = arguments.node.as_str();
    let node = tree.node(top).ok_or_else(|| fails(&format!("node {top:?} does not exist")))?;
    let mut output = Output::new();
    if arguments.size {
        sizes(tree, arguments, &mut output)?;
    } else {
        nodes(tree, node, arguments, &mut output)?;
    }
    output.finish()?;
    Ok(ExitCode::SUCCESS)
}

fn nodes(
    tree: &Tree,
    top: &Node,
    arguments: &Arguments,
    output: &mut Output,
) -> Result<(), Failure> {
    let path = arguments.node.trim_end_matches('/');
    let below = tree.below(path);
    for (at, node) in std::iter::once((path, top)).chain(below) {
        let depth = at[path.len()..].matches('/').count();
        if arguments.depth.is_some_and(|max| depth > max) {
            continue;
        }
        if arguments.json {
            output.json(&NodeSummary::of(tree, at, node))?;
        } else {
            output.line(&describe(tree, at, node))?;
        }
    }
    Ok(())
}

/// Formats a node: its path as in zkCli's `ls -R`, its data and version, and any owner or non-default ACL.
fn describe(tree: &Tree, path: &str, node: &Node) -> String {
    let path = if path.is_empty() { "/" } else { path };
    let owner = match tree.owner(node) {
        Owner::Nobody => String::new(),
        Owner::Session(session) => format!("  ephemeral, session {session:#x}"),
        Owner::Container => "  container".into(),
        Owner::Ttl(ms) => format!("  ttl {ms} ms"),
    };
    let acl = match tree.acl(node) {
        None => "  ACL missing".into(),
        Some(acl) if *acl == [Acl::world(Acl::ALL)] => String::new(),
        Some(acl) => format!("  {}", Acls(Some(acl))),
    };
    let name = files::report::escaped(path);
    format!("{name}  {}  version {}{owner}{acl}", Data(node.data.as_deref()), node.stat.version)
}

fn sizes(tree: &Tree, arguments: &Arguments, output: &mut Output) -> Result<(), Failure> {
    for subtree in largest(tree, &arguments.node, arguments.depth.unwrap_or(SIZE_DEPTH)) {
        if arguments.json {
            output.json(&subtree)?;
        } else {
            let name = files::report::escaped(&subtree.path);
            output.line(&format!(
                "{:>12} bytes  {:>9} nodes  {name}",
                subtree.bytes, subtree.nodes
            ))?;
        }
    }
    Ok(())
}

//! What can be asked for.

use clap::{Parser, Subcommand};

use crate::{
    bugs, completions, diff, export, get, hand, hashkv, hunt, inspect, lab, link, log, open,
    repair, run, serve, shrink, tree, verify,
};

/// For the help and the manual page.
pub(crate) const EXIT_CODES: &str = "0 for success; 1 if an expectation or a check failed, or damage or a difference \
    was found; 2 for bad usage, unreadable input or a write error.";

/// A deterministic laboratory for etcd and ZooKeeper.
#[derive(Debug, Parser)]
#[command(name = "quorarium", version, about, max_term_width = 100)]
#[command(after_help = format!("Exit code: {EXIT_CODES}"))]
pub(crate) struct Options {
    #[command(subcommand)]
    pub(crate) command: Command,
}

/// One of the commands.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Serve the laboratory's page on this machine, for the browser.
    Lab(lab::Arguments),
    /// Run a simulated cluster whose servers listen on this machine, for any client.
    Serve(serve::Arguments),
    /// Give a line of the scenario language to the cluster that `serve` runs.
    Do(hand::Arguments),
    /// Run a scenario and judge what it expects.
    Run(run::Arguments),
    /// Run a scenario with many seeds, in search of a broken promise.
    Hunt(hunt::Arguments),
    /// Make a scenario that breaks a promise smaller, as long as it breaks it.
    Shrink(shrink::Arguments),
    /// List the known bugs that can be switched on.
    Bugs(bugs::Arguments),
    /// Print the link that opens a scenario in the page.
    Link(link::Arguments),
    /// Print the scenario that a link carries.
    Open(open::Arguments),
    /// Say what a data directory, an archive of one, or a snapshot file is and holds.
    Inspect(inspect::Arguments),
    /// List the keys that a data directory holds, at any revision that is left; of ZooKeeper print one node.
    Get(get::Arguments),
    /// Hash the history of the keys, as `etcdctl endpoint hashkv` does.
    Hashkv(hashkv::Arguments),
    /// Show the nodes of a ZooKeeper data directory, at any transaction that is left.
    Tree(tree::Arguments),
    /// Compare the trees of two ZooKeeper data directories, or of one at two transactions.
    Diff(diff::Arguments),
    /// List the records of a log.
    Log(log::Arguments),
    /// Write the state anew, as a directory or a snapshot file that a real server accepts.
    Export(export::Arguments),
    /// Write a directory that a real server accepts, with all that can still be read.
    Repair(repair::Arguments),
    /// Say what a real server makes of a directory, what is damaged, and what would be lost.
    Verify(verify::Arguments),
    /// Print a completion script for a shell.
    Completions(completions::Arguments),
    /// Print the manual page, in roff format.
    Man,
}

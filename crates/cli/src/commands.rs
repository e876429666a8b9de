//! Defines the commands and their help text.
//!
//! The doc comments here and on each command's `Arguments` are the source of `--help`, the manual page and
//! `docs/reference/cli.md`. The module `reference_page` explains how to regenerate that page.
//!
//! A command that can print a Secret or a password must state that it "does not mask" them. A test checks
//! this.

use clap::{Parser, Subcommand};

use crate::{
    bugs, completions, crash_test, diff, do_command, export, get, hashkv, help, history, hunt,
    inspect, lab, link, log, objects, open, repair, reports, run, serve, shell, shrink, stand_in,
    tree, verify,
};

/// The exit codes, as shown in the help and the manual page.
pub(crate) const EXIT_CODES: &str = "0 on success; 1 if the command found a problem, such as a violated invariant, \
    an unmet expectation, damage or a difference; 2 for invalid usage, unreadable input or a write error.";

/// Simulate etcd and ZooKeeper clusters, and inspect and repair real data directories.
#[derive(Debug, Parser)]
#[command(name = "quorarium", version, max_term_width = 100, help_template = help::template())]
#[command(after_help = format!(
    "Run `quorarium help COMMAND` for options and an example, or `quorarium help scenario` for the\ncommands of scenario files.\n\nExit code: {EXIT_CODES}"
))]
pub(crate) struct Options {
    #[command(subcommand)]
    pub(crate) command: Command,
}

/// Formats the end of a command's long help.
fn example(line: &str) -> String {
    format!("Example:\n  {line}")
}

/// The commands, in the order of the reference page. The module `help` groups them.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Serve the web app on this machine.
    ///
    /// Does not mask the passwords and values in FILE.scn or in client requests: the web app shows them.
    #[command(after_long_help = example("quorarium lab --open"))]
    Lab(lab::Arguments),
    /// Run a simulated cluster that real clients can connect to.
    ///
    /// Prints each server's address, then `ready`. Inject faults by typing scenario commands, such as `crash leader`,
    /// or with `quorarium do`. Ctrl+C stops the cluster and prints a link that replays the run.
    ///
    /// Does not mask passwords, tokens or values: the recording and the link contain every request. Once a client has
    /// sent one, the link is printed only with --link.
    #[command(after_long_help = example("quorarium serve --record run.scn"))]
    Serve(serve::Arguments),
    /// Stand in for the `etcd` program, with etcd's flags.
    ///
    /// A link to this program that is named `etcd` does the same. `quorarium etcd --help` lists the flags, and the
    /// variables that select the number of servers, the faults and the recording.
    ///
    /// Does not mask passwords, tokens or values: a recording contains every request, including Kubernetes Secrets.
    #[command(after_long_help = example("quorarium etcd --data-dir /tmp/etcd"), disable_help_flag = true)]
    Etcd(stand_in::Arguments),
    /// Send a scenario command to a running `quorarium serve`.
    ///
    /// Waits for the command to finish and prints its result.
    ///
    /// Does not mask secrets; see "Secrets and passwords" in the CLI reference.
    #[command(after_long_help = example("quorarium do crash leader"))]
    Do(do_command::Arguments),
    /// Summarize the scene reports of a test job.
    ///
    /// Lists each scene's verdict, the times of its faults, and the requests that they hit. Fails if no fault was
    /// exercised, a fault was not handled, or a stand-in exited with an error. Prints keys, but no values.
    #[command(after_long_help = example("quorarium reports runs"))]
    Reports(reports::Arguments),
    /// Practice etcd operations on a simulated cluster, with etcdctl and etcdutl.
    ///
    /// Runs the command lines of standard input; `help` lists the commands. After each line, 100 simulated milliseconds
    /// pass, or 10 seconds in an exercise. No command reads or changes a real file or server. With an exercise, checks the
    /// repair at the end of the input.
    ///
    /// Does not mask secrets; see "Secrets and passwords" in the CLI reference.
    #[command(after_long_help = example("quorarium shell --exercise no-leader"))]
    Shell(shell::Arguments),
    /// Run a scenario and check its expectations and invariants.
    ///
    /// Does not mask the passwords and values in the scenario: the output, its links, the trace and exported files can
    /// contain them.
    #[command(after_long_help = example("quorarium run www/scenarios/chaos.scn --seed 17"))]
    Run(run::Arguments),
    /// Cut the power at every disk operation of one action, and check each recovery.
    ///
    /// Each run restarts the servers, reads, writes and reads again. It fails if a server does not start, an acknowledged
    /// write is gone, or the data is wrong. Put `skip-sync` before the action to test it without an fsync.
    ///
    /// Does not mask the passwords and values in the scenario: the grid, its link and the JSON can contain them.
    #[command(after_long_help = example("quorarium crash-test write.scn --only n1"))]
    CrashTest(crash_test::Arguments),
    /// Run a scenario with many seeds to find invariant violations.
    ///
    /// Prints each failing seed, then a summary. Reproduce a failing seed with `quorarium run --seed`.
    ///
    /// Does not mask secrets; see "Secrets and passwords" in the CLI reference.
    #[command(after_long_help = example("quorarium hunt www/scenarios/chaos.scn --seeds 1..101"))]
    Hunt(hunt::Arguments),
    /// Reduce a failing scenario to a smaller one that violates the same invariant.
    ///
    /// Prints the smaller scenario, with its link in a final comment.
    ///
    /// Does not mask secrets; see "Secrets and passwords" in the CLI reference.
    #[command(after_long_help = example("quorarium shrink failing.scn --seed 17 --out small.scn"))]
    Shrink(shrink::Arguments),
    /// List the bugs that --bug can inject.
    ///
    /// Prints each bug's number, its ID, the invariant that it violates, and a description.
    #[command(after_long_help = example("quorarium bugs"))]
    Bugs(bugs::Arguments),
    /// Print a link that opens a scenario in the web app.
    ///
    /// The link is a URL fragment. Append it to the web app's address.
    ///
    /// Does not mask the passwords and values in the scenario: anyone who has the link can read them.
    #[command(after_long_help = example("quorarium link small.scn"))]
    Link(link::Arguments),
    /// Print the scenario that a link contains.
    ///
    /// Does not mask secrets; see "Secrets and passwords" in the CLI reference.
    #[command(after_long_help = example("quorarium open \"$LINK\" > shared.scn"))]
    Open(open::Arguments),
    /// Summarize the contents of a data directory or snapshot file.
    ///
    /// For Kubernetes data, also shows the space by kind and namespace, and how Secrets are encrypted.
    ///
    /// Prints keys and user names, but no values or passwords. --fields prints values too, and masks Kubernetes
    /// Secrets, passwords, password hashes and tokens. With --show-secrets, it does not mask them.
    #[command(after_long_help = example("quorarium inspect /var/lib/etcd"))]
    Inspect(inspect::Arguments),
    /// Print etcd keys or a ZooKeeper node from a data directory.
    ///
    /// For etcd, the options and output match `etcdctl get`.
    ///
    /// Does not mask anything: prints values as stored, including Kubernetes Secrets, and with --json the password
    /// hashes in ZooKeeper's digest ACLs.
    #[command(after_long_help = example("quorarium get backup.db /registry/ --prefix --keys-only"))]
    Get(get::Arguments),
    /// List and print Kubernetes objects in etcd data, like `kubectl get`.
    ///
    /// Masks the data and annotations of a Secret, but does not mask a Secret that you select by name.
    #[command(after_long_help = example("quorarium objects backup.db deployment web -n shop -o yaml"))]
    Objects(objects::Arguments),
    /// List every version of an etcd key that the database or the WAL still has.
    ///
    /// For a Kubernetes object, also shows the field manager and time of each version, and the fields that it changed.
    ///
    /// The table and --json mask a Secret unless you pass --show-secrets. `-o yaml` does not mask it.
    #[command(after_long_help = example("quorarium history /var/lib/etcd /registry/deployments/shop/web"))]
    History(history::Arguments),
    /// Hash an etcd member's key history, like `etcdctl endpoint hashkv`.
    #[command(after_long_help = example("quorarium hashkv /var/lib/etcd --rev 107"))]
    Hashkv(hashkv::Arguments),
    /// List the nodes in a ZooKeeper data directory.
    ///
    /// Does not mask node data or the password hashes in digest ACLs. --size prints neither.
    #[command(after_long_help = example("quorarium tree /var/lib/zookeeper /brokers --depth 2"))]
    Tree(tree::Arguments),
    /// Compare two data directories or snapshots, or one of them at two points in time.
    ///
    /// Marks each key or node with `-` (only in PATH), `+` (only in OTHER) or `~` (changed). For etcd, compares values,
    /// and Kubernetes objects field by field. For ZooKeeper, ignores data that each server writes independently: the
    /// nodes under /zookeeper/quota and the mtime of /zookeeper/config.
    ///
    /// Masks the values in Kubernetes Secrets, and prints no users, node data or ACLs. With --show-secrets, does not
    /// mask Secrets.
    #[command(after_long_help = example("quorarium diff monday.db tuesday.db"))]
    Diff(diff::Arguments),
    /// List the records in an etcd write-ahead log or ZooKeeper transaction log.
    ///
    /// Masks Kubernetes Secrets, passwords, password hashes and tokens, unless you pass --show-secrets. Does not mask
    /// other values or node data.
    #[command(after_long_help = example("quorarium log /var/lib/etcd --from 90 --to 99"))]
    Log(log::Arguments),
    /// Write the stored state to a new data directory or snapshot file.
    ///
    /// Applies Gardener's delta snapshots if they are next to the full snapshot.
    ///
    /// The report masks Kubernetes Secrets, passwords and tokens. The new files contain them, so only you can read
    /// those files.
    #[command(after_long_help = example("quorarium export n1.tar.gz --as etcd-snapshot --out n1.db"))]
    Export(export::Arguments),
    /// Write a repaired copy of a damaged data directory.
    ///
    /// Keeps the data that is still readable, and reports what was discarded. The input is not modified. Exits with
    /// 1 if data is lost, and still writes the copy.
    ///
    /// The report masks Kubernetes Secrets, passwords and tokens. The new files contain them, so only you can read
    /// those files.
    #[command(after_long_help = example("quorarium repair /var/lib/etcd --out repaired"))]
    Repair(repair::Arguments),
    /// Check whether a real server would start from a data directory.
    ///
    /// Also reports any damage, the data that would be lost, and what to do next. Warns about Kubernetes objects that
    /// cannot be decoded. If PATH has several etcd members, reports whether they agree and which one to restore from.
    ///
    /// Masks Kubernetes Secrets, passwords and tokens. Findings contain keys and user names, and a lost WAL entry shows
    /// the start of any other value.
    #[command(after_long_help = example("quorarium verify /var/lib/etcd --as 3.4.23"))]
    Verify(verify::Arguments),
    /// Print a shell completion script.
    #[command(after_long_help = example("source <(quorarium completions bash)"))]
    Completions(completions::Arguments),
    /// Print the manual page in roff format.
    #[command(after_long_help = example("quorarium man > quorarium.1"))]
    Man,
}

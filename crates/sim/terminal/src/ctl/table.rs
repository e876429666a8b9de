//! The commands and options of `etcdctl` and `etcdutl`.

use etcd::flags::table::Type;

use super::{Ran, Run, endpoint, kv, lease, lock, member, snapshot, txn, watch};

/// A command that the terminal has.
pub(super) struct Command {
    /// One or two words.
    pub(super) name: &'static str,
    /// The operands, for the help.
    pub(super) operands: &'static str,
    pub(super) help: &'static str,
    /// Each is `NAME[/LETTER][:TYPE][=DEFAULT]`. The types are `b` (switch), `n` (number), `d` (duration) and `l` (list);
    /// without one, the value is text. A `!` in front marks an option that is not simulated.
    pub(super) options: &'static str,
    pub(super) run: fn(&mut Run<'_, '_>) -> Ran,
}

/// A program.
pub(super) struct Program {
    /// The options of every command.
    pub(super) options: &'static str,
    pub(super) commands: &'static [Command],
    /// The commands that only the real program has.
    pub(super) absent: &'static str,
}

const fn command(
    name: &'static str,
    operands: &'static str,
    help: &'static str,
    options: &'static str,
    run: fn(&mut Run<'_, '_>) -> Ran,
) -> Command {
    Command { name, operands, help, options, run }
}

const DEL: Command = command(
    "del",
    "<key> [range_end]",
    "Deletes a key or a range of keys",
    "prefix:b from-key:b prev-kv:b",
    kv::delete,
);
const GET: Command = command(
    "get",
    "<key> [range_end]",
    "Reads a key or a range of keys",
    "prefix:b from-key:b rev:n limit:n consistency=l keys-only:b print-value-only:b count-only:b order sort-by",
    kv::get,
);
const PUT: Command = command(
    "put",
    "<key> <value>",
    "Writes a key; the value can also come from a pipe",
    "lease=0 prev-kv:b ignore-value:b ignore-lease:b",
    kv::put,
);
const RESTORE: Command = command(
    "snapshot restore",
    "<filename>",
    "Creates the data directory of one member of a new cluster from a snapshot file",
    "data-dir name=default initial-cluster=default=http://localhost:2380 initial-cluster-token=etcd-cluster \
     initial-advertise-peer-urls=http://localhost:2380 skip-hash-check:b bump-revision:n mark-compacted:b !wal-dir \
     !initial-memory-map-size:n",
    snapshot::restore,
);
const STATUS: Command = command(
    "snapshot status",
    "<filename>",
    "Prints the hash, revision, key count and size of a database file",
    "",
    snapshot::status,
);
const VERSION: Command = command("version", "", "Prints the version", "", super::version);

/// The requests of a transaction, which have none of the global options.
pub(super) const IN_TXN: Program = Program { options: "", commands: &[DEL, GET, PUT], absent: "" };

pub(super) const ETCDUTL: Program = Program {
    options: "write-out/w=simple help/h:b",
    commands: &[
        command(
            "defrag",
            "",
            "Defragments the database of a stopped server",
            "data-dir",
            snapshot::defragment_directory,
        ),
        RESTORE,
        STATUS,
        VERSION,
    ],
    absent: "backup check completion hashkv migrate",
};

pub(super) const ETCDCTL: Program = Program {
    options: "endpoints:l=127.0.0.1:2379 write-out/w=simple command-timeout:d=5s dial-timeout:d=2s help/h:b cacert cert key \
        insecure-skip-tls-verify:b insecure-transport:b !debug:b !hex:b !user !password !discovery-srv/d !discovery-srv-name \
        !insecure-discovery:b !keepalive-time:d !keepalive-timeout:d",
    commands: &[
        command("alarm disarm", "", "Clears all alarms", "", endpoint::disarm),
        command("alarm list", "", "Lists the active alarms", "", endpoint::alarms),
        command(
            "compaction",
            "<revision>",
            "Discards the history before a revision",
            "physical:b",
            kv::compact,
        ),
        command(
            "defrag",
            "",
            "Returns the free pages of each endpoint's database to the file system",
            "cluster:b data-dir",
            endpoint::defragment,
        ),
        DEL,
        command(
            "elect",
            "<election-name> <proposal>",
            "Campaigns in an election, and leads until Ctrl-C",
            "!listen/l:b",
            lock::elect,
        ),
        command(
            "endpoint hashkv",
            "",
            "Prints a hash of each endpoint's history",
            "cluster:b rev:n",
            endpoint::hash,
        ),
        command(
            "endpoint health",
            "",
            "Checks that each endpoint can commit",
            "cluster:b",
            endpoint::health,
        ),
        command(
            "endpoint status",
            "",
            "Prints each endpoint's ID, size, role, term and indexes",
            "cluster:b",
            endpoint::status,
        ),
        GET,
        command("lease grant", "<ttl>", "Creates a lease", "", lease::grant),
        command(
            "lease keep-alive",
            "<leaseID>",
            "Renews a lease until Ctrl-C",
            "once:b",
            lease::keep_alive,
        ),
        command("lease list", "", "Lists the leases", "", lease::list),
        command(
            "lease revoke",
            "<leaseID>",
            "Ends a lease and deletes its keys",
            "",
            lease::revoke,
        ),
        command(
            "lease timetolive",
            "<leaseID>",
            "Prints a lease's remaining time",
            "keys:b",
            lease::time_to_live,
        ),
        command(
            "lock",
            "<lockname>",
            "Waits for a lock, and holds it until Ctrl-C",
            "ttl:n=10",
            lock::lock,
        ),
        command(
            "member add",
            "<memberName>",
            "Adds a member, which is started afterwards",
            "peer-urls learner:b",
            member::add,
        ),
        command("member list", "", "Lists the members", "", member::list),
        command(
            "member promote",
            "<memberID>",
            "Turns a learner into a voter",
            "",
            member::promote,
        ),
        command("member remove", "<memberID>", "Removes a member", "", member::remove),
        command(
            "member update",
            "<memberID>",
            "Changes a member's peer URLs",
            "peer-urls",
            member::update,
        ),
        command(
            "move-leader",
            "<transferee-member-id>",
            "Hands the leadership to another member",
            "",
            member::move_leader,
        ),
        PUT,
        RESTORE,
        command(
            "snapshot save",
            "<filename>",
            "Saves one endpoint's database to a file",
            "",
            snapshot::save,
        ),
        STATUS,
        command(
            "txn",
            "",
            "Runs the transaction in a pipe or a here-document",
            "interactive/i:b",
            txn::txn,
        ),
        VERSION,
        command(
            "watch",
            "<key> [range_end]",
            "Prints the changes of keys until Ctrl-C",
            "prefix:b rev:n prev-kv:b !interactive/i:b !progress-notify:b",
            watch::watch,
        ),
    ],
    absent: "auth check completion downgrade make-mirror role user",
};

pub(super) fn program(name: &str) -> &'static Program {
    if name == "etcdutl" { &ETCDUTL } else { &ETCDCTL }
}

/// One option.
#[derive(Clone, Copy, Debug)]
pub(super) struct Flag {
    pub(super) name: &'static str,
    pub(super) letter: &'static str,
    pub(super) kind: Type,
    pub(super) default: &'static str,
    pub(super) is_simulated: bool,
}

pub(super) fn flags(options: &'static str) -> impl Iterator<Item = Flag> {
    options.split_whitespace().map(|entry| {
        let (head, default) = entry.split_once('=').unwrap_or((entry, ""));
        let (names, kind) = head.split_once(':').unwrap_or((head, ""));
        let (name, letter) = names.split_once('/').unwrap_or((names, ""));
        Flag {
            name: name.trim_start_matches('!'),
            letter,
            kind: match kind {
                "b" => Type::Bool,
                "n" => Type::Number,
                "d" => Type::Duration,
                _ => Type::Text,
            },
            default,
            is_simulated: !name.starts_with('!'),
        }
    })
}

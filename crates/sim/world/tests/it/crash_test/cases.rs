//! One scenario for each kind of action. The CLI's tests start real servers on the crashed disks of the same scenarios.

/// An action after a few others.
#[derive(Clone, Copy)]
pub(super) struct Case {
    pub(super) name: &'static str,
    /// The `cluster` line, without `nodes`.
    cluster: &'static str,
    lines: &'static str,
    /// The start of a row that the action must have.
    pub(super) row: &'static str,
    /// The action needs this many servers.
    pub(super) nodes_min: u32,
}

impl Case {
    pub(super) fn text(&self, nodes: u32) -> String {
        let lines = self.lines.replace("NEW", &format!("n{}", nodes + 1)).replace("; ", "\n");
        format!("cluster {} nodes={nodes}\n{lines}\n", self.cluster)
    }

    pub(super) fn is_etcd(&self) -> bool {
        self.cluster.starts_with("etcd")
    }

    /// Returns the names that `skip-sync` accepts.
    pub(super) fn fsyncs(&self) -> &'static [&'static str] {
        if self.is_etcd() {
            &["wal", "db-pages", "db-meta", "snapshot", "directory"]
        } else {
            &["log", "snapshot", "directory"]
        }
    }
}

const fn case(
    name: &'static str,
    cluster: &'static str,
    lines: &'static str,
    row: &'static str,
) -> Case {
    Case { name, cluster, lines, row, nodes_min: 1 }
}

const fn on_three(case: Case) -> Case {
    Case { nodes_min: 3, ..case }
}

#[rustfmt::skip]
pub(super) const CASES: &[Case] = &[
    case("write", "etcd", "3s put pet cat; 4s put pet dog", "fsync the meta page"),
    case("transaction", "etcd", "3s put a 1; 4s txn then 'put b 2' 'del a' 'put c 3'", "write entry"),
    case("snapshot", "etcd", "3s put a 1; 3010ms snapshot take n1", "record the snapshot in the WAL"),
    case("log compaction", "etcd snapshot-count=100 catch-up=1",
        "3s load put count=5; 4s snapshot at n1 16; 5s load put count=7 rate=1000/s", "write the snapshot"),
    case("key compaction", "etcd compaction-batch=10",
        "3s load put key=k/{0..3} count=25; 4s del k/1; 5s compact 27", "write the meta page"),
    case("defragmentation", "etcd",
        "3s load put count=20 value=500B; 4s compact 15; 4500ms snapshot take n1; 5s on n1 defrag", "rename db.tmp"),
    case("WAL cut", "etcd segment=4KiB", "3s put a 1; 4s load put key=big value=4KiB count=1", "write the next segment"),
    case("membership change", "etcd", "3s put a 1; 9s member add NEW --learner", "write entry"),
    case("recovery", "etcd",
        "3s put a 1; 4s crash all torn during wal-append; 4s load put key=b value=3KiB count=1; 5s crash all; 6s restart all",
        "clear the WAL"),
    on_three(case("received snapshot", "etcd snapshot-count=10 catch-up=2",
        "3s put a 1; 4s crash n3; 7s load put count=25; 9s restart n3", "write the leader's database")),
    case("ZooKeeper write", "zookeeper", "3s create /pet cat; 4s set /pet dog", "fsync the log"),
    case("ZooKeeper multi", "zookeeper", "3s create /a 1; 4s multi 'create /b 2' 'delete /a'", "fsync the log"),
    case("ZooKeeper snapshot", "zookeeper", "3s create /a 1; 4s snapshot n1", "fsync the snapshot"),
    case("ZooKeeper new log", "zookeeper", "3s create /a 1; 4s reload; 7s set /a 2", "create log."),
    case("ZooKeeper first start", "zookeeper", "0s create /a 1", "write the snapshot"),
    case("ZooKeeper recovery", "zookeeper", "3s create /a 1; 4s set /a 2; 5s crash all; 6s restart all", "write the snapshot"),
    on_three(case("ZooKeeper received snapshot", "zookeeper commitLogCount=2 snapCount=10",
        "3s create /a 1; 4s kill n1; 7s load put count=20; 9s restart n1", "fsync the snapshot")),
    on_three(case("ZooKeeper membership change", "zookeeper reconfigEnabled=true skipACL=true",
        "3s create /a 1; 4s reconfig -remove n2", "write zoo.cfg")),
];

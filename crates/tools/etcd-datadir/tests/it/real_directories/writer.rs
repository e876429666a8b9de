//! Has a real server write a data directory, in several runs that each end with SIGTERM or SIGKILL.

use std::thread::sleep;
use std::time::Duration;

use etcd_datadir::DataFile;

use super::host::{Host, Served};
use super::workload::Workload;
use crate::fixtures::{DB, WAL};
use crate::real::RealEtcd;
use crate::real::requests::RequestGenerator;

/// Longer than the 100 ms after which etcd commits its batch.
const IDLE: Duration = Duration::from_millis(150);

/// How a run of the server ends.
#[derive(Debug, Clone, Copy)]
pub(super) enum End {
    Stopped,
    /// The database usually lacks the last entries.
    Killed,
    KilledWhileIdle,
}

#[derive(Debug)]
pub(super) struct Plan {
    pub(super) has_auth: bool,
    pub(super) compacts: bool,
    /// Whether etcd deletes the first WAL segment.
    pub(super) is_purged: bool,
    pub(super) snapshot_count: u64,
    pub(super) earlier_runs: Vec<End>,
    pub(super) end: End,
}

/// An undamaged directory with its true contents.
pub(super) struct Written {
    pub(super) plan: Plan,
    pub(super) files: Vec<DataFile>,
    /// The database of the idle server before the last batch of requests. That batch has no compaction or
    /// defragmentation, and usually fits in one commit.
    pub(super) earlier_db: DataFile,
    /// What real etcd serves when it starts from `files`. After SIGKILL, that can include a transaction that it had
    /// rejected (etcd issue 18667).
    pub(super) truth: Served,
}

impl Plan {
    fn new(seed: u64) -> Plan {
        const ENDS: [End; 3] = [End::Stopped, End::Killed, End::KilledWhileIdle];
        let (mut draw, is_purged) = (RequestGenerator::new(!seed), seed % 4 == 3);
        Plan {
            has_auth: !draw.chance(4),
            compacts: !draw.chance(3),
            is_purged,
            snapshot_count: if is_purged { 20 } else { draw.pick(&[20, 70, 100_000]) },
            earlier_runs: (0..draw.below(3)).map(|_| draw.pick(&ENDS)).collect(),
            end: draw.pick(&ENDS),
        }
    }

    fn start(&self, host: &Host) -> RealEtcd {
        host.start(&[&format!("--snapshot-count={}", self.snapshot_count), "--max-wals=1"])
    }
}

impl End {
    fn apply(self, server: RealEtcd) {
        match self {
            End::Stopped => server.stop(),
            End::Killed => drop(server),
            End::KilledWhileIdle => {
                sleep(IDLE);
                drop(server);
            }
        }
    }
}

impl Written {
    pub(super) fn new(host: &Host, seed: u64, is_plain: bool) -> Written {
        let plan = Plan::new(seed);
        let mut workload = Workload::new(seed, plan.has_auth, plan.compacts, is_plain);
        host.install(&[]);
        let mut server = plan.start(host);
        workload.prepare(&mut server);
        if plan.is_purged {
            workload.run(&mut server);
            while host.paths().iter().filter(|path| path.ends_with(".wal")).count() < 2 {
                Workload::pad_wal(&mut server);
            }
            workload.run(&mut server);
        }
        // etcd purges its WAL at startup, and then only every 30 seconds.
        for end in plan.is_purged.then_some(&End::Stopped).into_iter().chain(&plan.earlier_runs) {
            workload.run(&mut server);
            end.apply(server);
            server = plan.start(host);
        }
        workload.run(&mut server);
        let earlier_db = idle_db(host);
        workload.last_batch(&mut server);
        plan.end.apply(server);
        let files: Vec<DataFile> = host.paths().iter().map(|path| host.read(path)).collect();
        assert_eq!(files.iter().all(|file| file.path != WAL), plan.is_purged, "seed {seed}");
        Written { truth: host.serve(&files), plan, files, earlier_db }
    }
}

/// Reads the database of a running server once it has stopped changing.
fn idle_db(host: &Host) -> DataFile {
    loop {
        let db = host.read(DB);
        sleep(IDLE);
        if host.read(DB).kept() == db.kept() {
            return db;
        }
    }
}

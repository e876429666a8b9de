//! A replicated key-value store on `raft`, etcd's WAL and snapshot files, and the simulated disk. It is the counterpart
//! of etcd's `contrib/raftexample`.
//!
//! ```sh
//! cargo run -p quorarium-etcd --example raftexample
//! ```
//!
//! Three servers commit writes, take snapshots, compact their logs, lose power and recover. `server.rs` is the store. This
//! file is its surroundings: the clock, the network and the power supply.

mod server;

use std::collections::VecDeque;

use disk::{Disk, Operation, Unsynced, Watch};
use raft::{Message, MessageType, NodeId, Role, SnapshotStatus};

use server::{Failure, MEMBERS, Server};

/// A disk, and the server that runs on it.
struct Machine {
    id: NodeId,
    disk: Disk,
    server: Option<Server>,
}

/// Three machines on one power supply.
struct Cluster {
    machines: Vec<Machine>,
    /// The server that no message reaches.
    isolated: Option<NodeId>,
    /// Decides which unsynced changes a power loss keeps.
    survives: fn(&Unsynced) -> bool,
    story: Vec<String>,
}

impl Cluster {
    fn new(survives: fn(&Unsynced) -> bool) -> Cluster {
        let machines = MEMBERS.map(|id| Machine { id, disk: Disk::new(1 << 20), server: None });
        Cluster { machines: machines.into(), isolated: None, survives, story: Vec::new() }
    }

    fn servers(&mut self) -> impl Iterator<Item = &mut Server> {
        self.machines.iter_mut().filter_map(|machine| machine.server.as_mut())
    }

    /// Lets one tick pass. If a disk loses power meanwhile, all do, and the failed disk operation is no error.
    fn tick(&mut self) -> Result<(), Failure> {
        let result = self.run_servers();
        if !self.machines.iter().any(|machine| machine.disk.tripped()) {
            return result;
        }
        self.story.push("all machines lose power".to_owned());
        for machine in &mut self.machines {
            machine.server = None;
            let _report = machine.disk.crash(&mut |change| (self.survives)(&change));
        }
        Ok(())
    }

    /// Starts the servers that are down, advances their clocks, and delivers messages until there are none.
    fn run_servers(&mut self) -> Result<(), Failure> {
        for Machine { id, disk, server } in &mut self.machines {
            match server {
                Some(server) => server.node.tick()?,
                None => *server = Some(Server::start(*id, disk)?),
            }
        }
        let mut network = VecDeque::new();
        loop {
            for Machine { id, disk, server } in &mut self.machines {
                let Some(server) = server else { continue };
                network.extend(server.work(disk)?);
                self.story.extend(server.events.drain(..).map(|event| format!("n{id} {event}")));
            }
            let Some(message) = network.pop_front() else { return Ok(()) };
            self.deliver(message)?;
        }
    }

    fn deliver(&mut self, message: Message) -> Result<(), Failure> {
        let Message { from, to, msg_type, .. } = message;
        let arrives = self.isolated.is_none_or(|id| id != from && id != to);
        if msg_type == MessageType::Snap {
            let status = if arrives { SnapshotStatus::Finish } else { SnapshotStatus::Failure };
            self.server(from).node.report_snapshot(to, status)?;
        }
        if arrives {
            self.server(to).node.step(message)?;
        }
        Ok(())
    }

    fn server(&mut self, id: NodeId) -> &mut Server {
        let machine = self.machines.iter_mut().find(|machine| machine.id == id);
        machine.and_then(|machine| machine.server.as_mut()).expect("each tick starts all servers")
    }

    /// Proposes a write until a server has applied it. From then on, the write must never be lost. A retry can
    /// apply it twice. The value spans several sectors, so that a power loss can tear it.
    fn put(&mut self, key: &str) -> Result<(), Failure> {
        for _ in 0..100 {
            let leads =
                |server: &&mut Server| server.node.basic_status().soft_state.role == Role::Leader;
            for leader in self.servers().filter(leads) {
                leader.node.propose(format!("{key}={}", "x".repeat(1000)))?;
            }
            self.tick()?;
            if self.servers().any(|server| server.keys.contains_key(key)) {
                self.story.push(format!("{key} is committed"));
                return Ok(());
            }
        }
        Err(format!("{key} was not committed").into())
    }

    /// Writes twelve keys. n3 misses seven of them, and then needs a snapshot.
    fn write_keys(&mut self) -> Result<(), Failure> {
        for number in 1..=12 {
            self.isolated = (3..=9).contains(&number).then_some(3);
            self.put(&format!("k{number}"))?;
        }
        Ok(())
    }

    /// Waits for a leader and for all servers to catch up. Returns the number of keys on each.
    fn count_keys(&mut self) -> Result<Vec<usize>, Failure> {
        (0..50).try_for_each(|_| self.tick())?;
        Ok(self.servers().map(|server| server.keys.len()).collect())
    }
}

/// Keeps every other sector, which tears a long record.
fn tears(change: &Unsynced) -> bool {
    !matches!(change, Unsynced::Sector { sector, .. } if sector % 2 == 1)
}

fn run() -> Result<Vec<String>, Failure> {
    let mut cluster = Cluster::new(tears);
    cluster.write_keys()?;
    // Cut the power between the next append and its fsync.
    let append = Watch { operation: Operation::Write, path_contains: "/wal/", nth: 1 };
    cluster.machines.iter_mut().for_each(|machine| machine.disk.watch(vec![append.clone()]));
    cluster.put("k13")?;
    let counts = cluster.count_keys()?;
    cluster.story.push(format!("keys on each server: {counts:?}"));
    Ok(cluster.story)
}

fn main() -> Result<(), Failure> {
    println!("{}", run()?.join("\n"));
    Ok(())
}

#[cfg(test)]
mod tests {
    use disk::Purpose;

    use super::*;

    /// Cuts the power at each disk operation of one machine in turn, and returns each run's result.
    fn crash_everywhere(
        at: usize,
        survives: fn(&Unsynced) -> bool,
        skipped: &[Purpose],
    ) -> Vec<Result<Vec<usize>, String>> {
        let crash_at = |operation| {
            let mut cluster = Cluster::new(survives);
            cluster.machines.iter_mut().for_each(|machine| machine.disk.skip_syncs(skipped.into()));
            cluster.machines[at].disk.arm_crash(operation);
            let counts = cluster.write_keys().and_then(|()| cluster.count_keys());
            let counts = counts.map_err(|error| format!("operation {operation}: {error}"));
            (!cluster.machines[at].disk.is_counting_down()).then_some(counts)
        };
        (1..).map_while(crash_at).collect()
    }

    #[test]
    fn example_shows_each_step_of_a_recovery() {
        let story = run().expect("nothing fails").join("\n");
        for event in
            ["takes snapshot", "purges", "n3 receives snapshot", "torn record", "[13, 13, 13]"]
        {
            assert!(story.contains(event), "{event} is not in\n{story}");
        }
    }

    #[test]
    fn power_loss_at_any_disk_operation_keeps_all_committed_keys() {
        for at in 0..MEMBERS.len() {
            for survives in [|_: &Unsynced| false, |_: &Unsynced| true, tears] {
                let results = crash_everywhere(at, survives, &[]);
                assert!(results.len() > 40, "only {} operations", results.len());
                for (operation, result) in (1..).zip(results) {
                    assert_eq!(result, Ok(vec![12; 3]), "machine {at}, operation {operation}");
                }
            }
        }
    }

    #[test]
    fn power_loss_without_wal_fsyncs_is_noticed() {
        let results = crash_everywhere(0, |_| false, &[Purpose::Log]);
        assert!(results.iter().any(|result| *result != Ok(vec![12; 3])), "no run lost a key");
    }
}

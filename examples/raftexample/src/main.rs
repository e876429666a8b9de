//! A replicated key-value store on `raft`, etcd's WAL and snapshot files, and the simulated disk. It is the counterpart
//! of etcd's `contrib/raftexample`.
//!
//! ```sh
//! cargo run -p raftexample
//! ```
//!
//! Three servers commit writes, take snapshots, compact their logs, lose power and recover. `lib.rs` is the store. This
//! file is its surroundings: the clock, the network and the power supply.

use std::collections::VecDeque;

use quorarium_core::raft::{Message, MessageType, NodeId, Role, SnapshotStatus};
use quorarium_core::{Disk, Error, Unsynced};
use raftexample::{Failure, Server};

const MEMBERS: [NodeId; 3] = [1, 2, 3];

/// A disk, and the server that runs on it.
struct Machine {
    id: NodeId,
    disk: Disk,
    server: Option<Server>,
}

/// Three machines on one power supply.
#[derive(Default)]
struct Cluster {
    machines: Vec<Machine>,
    /// The server that no message reaches.
    isolated: Option<NodeId>,
    committed: Vec<String>,
    story: Vec<String>,
}

impl Cluster {
    fn on(disks: Vec<Disk>) -> Cluster {
        let machines =
            MEMBERS.into_iter().zip(disks).map(|(id, disk)| Machine { id, disk, server: None });
        Cluster { machines: machines.collect(), ..Cluster::default() }
    }

    fn servers(&mut self) -> impl Iterator<Item = &mut Server> {
        self.machines.iter_mut().filter_map(|machine| machine.server.as_mut())
    }

    fn crash(&mut self, unsynced: Unsynced) {
        self.story.push("all machines lose power".to_owned());
        for machine in &mut self.machines {
            machine.server = None;
            machine.disk.crash(unsynced);
        }
    }

    /// Starts the servers that are down, advances their clocks, and delivers messages until there are none.
    fn tick(&mut self) -> Result<(), Failure> {
        for Machine { id, disk, server } in &mut self.machines {
            match server {
                Some(server) => server.node.tick()?,
                None => *server = Some(Server::start(*id, &MEMBERS, disk)?),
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
                leader.propose(key, &"x".repeat(1000))?;
            }
            self.tick()?;
            if self.servers().any(|server| server.keys.contains_key(key)) {
                self.story.push(format!("{key} is committed"));
                self.committed.push(key.to_owned());
                return Ok(());
            }
        }
        Err(format!("{key} was not committed").into())
    }

    /// Writes the rest of twelve keys. n3 misses seven of them, and then needs a snapshot.
    fn write_keys(&mut self) -> Result<(), Failure> {
        for number in self.committed.len() + 1..=12 {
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

fn run() -> Result<Vec<String>, Failure> {
    let mut cluster = Cluster::on(vec![Disk::new(); 3]);
    cluster.write_keys()?;
    // Cut the power between the next append and its fsync. Only the first sector of the record survives.
    cluster.machines.iter_mut().for_each(|machine| machine.disk.lose_power_after(1));
    match cluster.put("k13") {
        Err(error) if error.downcast_ref() == Some(&Error::PowerLost) => {
            cluster.crash(Unsynced::Torn(1));
        }
        other => other?,
    }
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
    use quorarium_core::{Outcome, crash_test};

    use super::*;

    /// Runs the cluster with the disk under test in one machine.
    fn work(at: usize, disk: &mut Disk, cluster: &mut Cluster) -> Outcome {
        *cluster = Cluster::on(vec![Disk::new(); 3]);
        std::mem::swap(disk, &mut cluster.machines[at].disk);
        let ended = cluster.write_keys();
        std::mem::swap(disk, &mut cluster.machines[at].disk);
        ended
    }

    /// Restarts all machines. They must have the committed keys, and accept the rest.
    fn check(disks: Vec<Disk>, committed: &[String]) -> Outcome {
        let mut cluster = Cluster::on(disks);
        cluster.crash(Unsynced::Lost);
        cluster.committed = committed.to_vec();
        cluster.write_keys()?;
        let counts = cluster.count_keys()?;
        let is_lost =
            |key: &&String| cluster.servers().any(|server| !server.keys.contains_key(*key));
        if let Some(key) = committed.iter().find(is_lost) {
            return Err(format!("{key} is lost").into());
        }
        assert_eq!(counts, [12; 3], "the keys on each server");
        Ok(())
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
            let crashes = crash_test(
                &Disk::new(),
                |disk, cluster| work(at, disk, cluster),
                |disk, cluster| {
                    let mut disks: Vec<_> =
                        cluster.machines.iter().map(|it| it.disk.clone()).collect();
                    disks[at] = disk.clone();
                    check(disks, &cluster.committed)
                },
            );
            assert!(crashes.unwrap() > 120, "machine {at} has many operations");
        }
    }

    #[test]
    fn large_proposal_of_a_follower_reaches_every_server() -> Outcome {
        let mut cluster = Cluster::on(vec![Disk::new(); 3]);
        cluster.put("small")?;
        let follows = |it: &&mut Server| it.node.basic_status().soft_state.role == Role::Follower;
        cluster.servers().find(follows).unwrap().propose("large", &"x".repeat(8 << 20))?;
        cluster.tick()?;
        assert!(cluster.servers().all(|it| it.keys.contains_key("large")), "it is applied");
        Ok(())
    }

    #[test]
    fn failed_server_returns_errors_until_it_starts_again() -> Outcome {
        let disk = &mut Disk::with_capacity(8192);
        let mut server = Server::start(1, &[1], disk)?;
        server.node.campaign()?;
        server.work(disk)?;
        for value in ["x".repeat(9000), "x".to_owned()] {
            server.propose("key", &value)?;
            assert!(server.work(disk).is_err(), "the first write does not fit");
        }
        Server::start(1, &[1], disk)?.work(disk).map(drop)
    }

    #[test]
    fn power_loss_that_loses_a_key_is_noticed() {
        let error = check(vec![Disk::new(); 3], &["k1".to_owned()]).unwrap_err();
        assert_eq!(error.to_string(), "k1 is lost", "empty disks have no keys");
    }
}

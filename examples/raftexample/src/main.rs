//! A replicated key-value store on `Replica`. It is the counterpart of etcd's `contrib/raftexample`.
//!
//! ```sh
//! cargo run -p raftexample
//! ```
//!
//! Three replicas commit writes, take snapshots, lose power and recover. `lib.rs` is the state machine. This file is its
//! surroundings: the clock, the network and the power supply.

use quorarium_core::{Disk, Error, Event, Outcome, Replica, Unsynced};
use raftexample::Map;

const MEMBERS: [u64; 3] = [1, 2, 3];

/// Three machines on one power supply.
#[derive(Default)]
struct Cluster {
    disks: Vec<Disk>,
    /// It is empty while the power is off.
    replicas: Vec<Replica<Map>>,
    /// The replica that no message reaches.
    isolated: Option<u64>,
    committed: Vec<String>,
    story: Vec<String>,
}

impl Cluster {
    fn on(disks: Vec<Disk>) -> Cluster {
        Cluster { disks, ..Cluster::default() }
    }

    /// Sets up new machines. No later start founds a cluster, whatever has happened to a disk.
    fn found() -> Result<Cluster, Error> {
        let mut disks = vec![Disk::new(); 3];
        raftexample::found(&MEMBERS, &mut disks[0])?;
        Ok(Cluster::on(disks))
    }

    fn crash(&mut self, unsynced: Unsynced) {
        self.story.push("all machines lose power".to_owned());
        self.replicas.clear();
        self.disks.iter_mut().for_each(|disk| disk.crash(unsynced));
    }

    fn start(&mut self) -> Outcome {
        for (id, disk) in MEMBERS.into_iter().zip(&mut self.disks) {
            let replica = raftexample::start(id, &MEMBERS, disk)?;
            let (snapshot, applied) = (replica.snapshot_index(), replica.applied_index());
            self.story
                .extend(replica.repairs().iter().map(|it| format!("n{id} finds damage: {it}")));
            self.story.push(format!(
                "n{id} starts from snapshot {snapshot}, and applies up to entry {applied}"
            ));
            self.replicas.push(replica);
        }
        Ok(())
    }

    /// Advances the clocks, and delivers messages until there are none.
    fn tick(&mut self) -> Outcome {
        if self.replicas.is_empty() {
            self.start()?;
        }
        self.replicas.iter_mut().try_for_each(Replica::tick)?;
        while (0..MEMBERS.len()).map(|at| self.work(at)).sum::<Result<usize, _>>()? > 0 {}
        Ok(())
    }

    /// Lets one replica work, and returns the number of its messages.
    fn work(&mut self, at: usize) -> Result<usize, Error> {
        let (id, replica) = (MEMBERS[at], &mut self.replicas[at]);
        let before = replica.snapshot_index();
        let output = replica.work(&mut self.disks[at])?;
        if replica.snapshot_index() > before {
            self.story.push(format!("n{id} saves snapshot {}", replica.snapshot_index()));
        }
        for event in output.events {
            if let Event::Applied(_, key) = event {
                self.story.push(format!("{key} is committed"));
                self.committed.push(key);
            }
        }
        for (to, message) in &output.messages {
            let is_cut = self.isolated.is_some_and(|isolated| [id, *to].contains(&isolated));
            let mut recipients = self.replicas.iter_mut().filter(|it| it.id() == *to && !is_cut);
            recipients.try_for_each(|recipient| recipient.receive(message))?;
        }
        Ok(output.messages.len())
    }

    /// Proposes a write until it is committed. From then on, it must never be lost. A retry can apply it twice. The value
    /// spans several sectors, so that a power loss can tear it.
    fn put(&mut self, key: &str) -> Outcome {
        for _ in 0..100 {
            for leader in self.replicas.iter_mut().filter(|it| it.leader() == Some(it.id())) {
                leader.propose(raftexample::put(key, &"x".repeat(1000)))?;
            }
            self.tick()?;
            if self.committed.iter().any(|committed| committed == key) {
                return Ok(());
            }
        }
        Err(format!("{key} was not committed").into())
    }

    /// Writes the rest of twelve keys. n3 misses seven of them, and then needs a snapshot.
    fn write_keys(&mut self) -> Outcome {
        for number in self.committed.len() + 1..=12 {
            self.isolated = (3..=9).contains(&number).then_some(3);
            self.put(&format!("k{number}"))?;
        }
        Ok(())
    }

    /// Waits for a leader and for all replicas to catch up. Returns the number of keys on each.
    fn count_keys(&mut self) -> Result<Vec<usize>, Box<dyn std::error::Error>> {
        (0..50).try_for_each(|_| self.tick())?;
        Ok(self.replicas.iter().map(|replica| replica.machine().0.len()).collect())
    }
}

fn run(cluster: &mut Cluster) -> Outcome {
    cluster.write_keys()?;
    // Cut the power between the next append and its fsync. Only the first sector of the record survives.
    cluster.disks.iter_mut().for_each(|disk| disk.lose_power_after(1));
    match cluster.put("k13") {
        Err(error) if error.downcast_ref() == Some(&Error::PowerLost) => {
            cluster.crash(Unsynced::Torn(1));
        }
        other => other?,
    }
    cluster.put("k13")?;
    let counts = cluster.count_keys()?;
    cluster.story.push(format!("keys on each replica: {counts:?}"));
    Ok(())
}

fn main() -> Outcome {
    let mut cluster = Cluster::found()?;
    run(&mut cluster)?;
    println!("{}", cluster.story.join("\n"));
    Ok(())
}

#[cfg(test)]
mod tests {
    use quorarium_core::crash_test;

    use super::*;

    /// Runs the cluster with the disk under test in one machine.
    fn work(at: usize, disk: &mut Disk, cluster: &mut Cluster) -> Outcome {
        *cluster = Cluster::found()?;
        std::mem::swap(disk, &mut cluster.disks[at]);
        let ended = cluster.write_keys();
        std::mem::swap(disk, &mut cluster.disks[at]);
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
            |key: &&String| cluster.replicas.iter().any(|it| !it.machine().0.contains_key(*key));
        if let Some(key) = committed.iter().find(is_lost) {
            return Err(format!("{key} is lost").into());
        }
        assert_eq!(counts, [12; 3], "the keys on each replica");
        Ok(())
    }

    #[test]
    fn example_shows_each_step_of_a_recovery() {
        let mut cluster = Cluster::found().expect("the disks are new");
        run(&mut cluster).expect("nothing fails");
        let story = cluster.story.join("\n");
        for event in
            ["n3 saves snapshot", "torn record", "n1 starts from snapshot 1", "[13, 13, 13]"]
        {
            assert!(story.contains(event), "{event} is not in\n{story}");
        }
    }

    #[test]
    fn power_loss_at_any_disk_operation_keeps_all_committed_keys() {
        for at in 0..MEMBERS.len() {
            let crashes = crash_test(
                &Cluster::found().expect("the disks are new").disks[at],
                |disk, cluster| work(at, disk, cluster),
                |disk, cluster| {
                    let mut disks = cluster.disks.clone();
                    disks[at] = disk.clone();
                    check(disks, &cluster.committed)
                },
            );
            assert!(crashes.unwrap() > 120, "machine {at} has many operations");
        }
    }

    #[test]
    fn power_loss_that_loses_a_key_is_noticed() {
        let disks = Cluster::found().expect("the disks are new").disks;
        let error = check(disks, &["k1".to_owned()]).unwrap_err();
        assert_eq!(error.to_string(), "k1 is lost", "a new cluster has no keys");
    }

    #[test]
    fn any_wiped_machine_gets_all_keys_again() {
        for at in 0..MEMBERS.len() {
            let mut cluster = Cluster::found().expect("the disks are new");
            run(&mut cluster).expect("nothing fails");
            cluster.crash(Unsynced::Lost);
            cluster.disks[at] = Disk::new();
            assert_eq!(cluster.count_keys().expect("nothing fails"), [13; 3], "machine {at}");
        }
    }
}

//! A replicated job queue whose client may retry. Run `cargo run --example queue`, or `cargo test --example queue`.

use std::collections::VecDeque;

use quorarium_core::{Disk, Error, Outcome, StateMachine, TestCluster};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
enum Command {
    Push(String),
    Take,
}

#[derive(Default, Serialize, Deserialize)]
struct Queue {
    jobs: VecDeque<String>,
    /// The client's last request and its response, which a retry gets again.
    last: (u64, Option<String>),
}

impl StateMachine for Queue {
    /// The job that was taken.
    type Response = Option<String>;

    fn apply(&mut self, _: &mut Disk, _: u64, command: &[u8]) -> Result<Option<String>, Error> {
        let (request, command) = serde_json::from_slice(command).expect("`send` wrote it");
        if request > self.last.0 {
            self.last = (request, None);
            match command {
                Command::Push(job) => self.jobs.push_back(job),
                Command::Take => self.last.1 = self.jobs.pop_front(),
            }
        }
        Ok(self.last.1.clone())
    }

    fn snapshot(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("a queue is valid JSON")
    }

    fn restore(&mut self, _: &mut Disk, snapshot: &[u8]) -> Result<(), Error> {
        *self = serde_json::from_slice(snapshot).expect("`snapshot` wrote it");
        Ok(())
    }
}

/// Pushes twenty jobs, and must get each of them once, in order.
fn run(cluster: &mut TestCluster<Queue>) -> Outcome {
    let mut requests = 1_u64..;
    let mut send = |command: Command| {
        let request = (requests.next(), command);
        cluster.propose(serde_json::to_vec(&request).expect("a command is valid JSON"))
    };
    let jobs: Vec<String> = (1..=20).map(|number| format!("job {number}")).collect();
    for job in &jobs {
        send(Command::Push(job.clone()))?;
    }
    for job in jobs.into_iter().map(Some).chain([None]) {
        assert_eq!(send(Command::Take)?, job, "the next job");
    }
    Ok(())
}

fn main() -> Outcome {
    run(&mut TestCluster::new(3, |_| Ok(Queue::default()))?)?;
    println!("Each of 20 jobs was taken once.");
    Ok(())
}

#[test]
fn no_job_is_lost_or_taken_twice() -> Result<(), quorarium_core::ClusterFailure> {
    quorarium_core::cluster_test(0..100, |_| Ok(Queue::default()), run)
}

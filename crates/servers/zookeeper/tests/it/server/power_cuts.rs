//! Tests that acknowledged writes survive a power failure at any point in a random workload.

use std::collections::BTreeMap;

use chacha20::ChaCha8Rng;
use disk::Unsynced;
use rand_core::{Rng as _, SeedableRng as _};
use zookeeper::request::{CreateMode, Request, Write};

use super::lab::{Client, Lab, create};

/// The last acknowledged data for a path, and the unacknowledged writes after it.
#[derive(Default)]
struct History {
    confirmed: Option<String>,
    unanswered: Vec<(i32, Option<String>)>,
}

struct Run {
    random: ChaCha8Rng,
    lab: Lab,
    paths: BTreeMap<String, History>,
}

impl Run {
    fn below(&mut self, bound: u32) -> u32 {
        self.random.next_u32() % bound
    }

    /// One write, and perhaps some syncs.
    fn write(&mut self, client: Client, number: u32) {
        let path = format!("/{}", self.below(6));
        let exists = self.paths.get(&path).is_some_and(|history| {
            let last = history.unanswered.last().map(|(_, data)| data);
            last.unwrap_or(&history.confirmed).is_some()
        });
        let data = format!("{number}");
        let (request, after) = match (exists, self.below(3)) {
            (true, 0) => (Request::Write(Write::Delete { path: path.clone(), version: -1 }), None),
            (true, _) => {
                let data = Some(data.clone().into());
                (
                    Request::Write(Write::SetData { path: path.clone(), data, version: -1 }),
                    Some(number),
                )
            }
            (false, _) => {
                let mut request = create(&path, CreateMode::Persistent);
                if let Request::Write(Write::Create { node, .. }) = &mut request {
                    node.data = Some(data.clone().into());
                }
                (request, Some(number))
            }
        };
        let xid = self.lab.send(client, request);
        let after = after.map(|number| number.to_string());
        self.paths.entry(path).or_default().unanswered.push((xid, after));
        for _ in 0..self.below(4) {
            self.lab.sync();
        }
        self.lab.pass_ms(u64::from(number % 2));
        self.confirm();
    }

    fn confirm(&mut self) {
        for history in self.paths.values_mut() {
            while let Some((xid, data)) = history.unanswered.first().cloned()
                && let Some(answer) = self.lab.answer(xid)
            {
                answer.expect("the test knows what exists");
                history.confirmed = data;
                history.unanswered.remove(0);
            }
        }
    }

    /// Each path has the data of the last answered write, or of one after it.
    fn check(&mut self, place: (u64, usize)) {
        let tree = &self.lab.view().database().unwrap().tree;
        for (path, history) in &mut self.paths {
            let node = tree.node(path);
            let data = node.map(|node| node.data.clone().unwrap_or_default());
            let data = data.map(|data| String::from_utf8(data.to_vec()).unwrap());
            let after = history.unanswered.iter().any(|(_, written)| *written == data);
            assert!(history.confirmed == data || after, "{place:?}: {path}: {data:?}");
            *history = History { confirmed: data, unanswered: Vec::new() };
        }
    }
}

/// Whether a power cut has lost a sector and kept the next one.
fn has_hole(fates: &[(Unsynced, bool)]) -> bool {
    fates.iter().any(|fate| {
        let &(Unsynced::Sector { file, sector }, false) = fate else { return false };
        fates.contains(&(Unsynced::Sector { file, sector: sector + 1 }, true))
    })
}

#[test]
fn answered_writes_survive_a_power_cut_at_any_operation_of_the_disk() {
    let mut refused = Vec::new();
    for seed in 0..300 {
        let lab = Lab::with(|config| {
            config.snapshot_count = 12;
            config.preallocation_bytes = 4096;
        });
        let mut run = Run { random: ChaCha8Rng::seed_from_u64(seed), lab, paths: BTreeMap::new() };
        for life in 0..4 {
            let client = run.lab.connect();
            run.lab.is_slow = true;
            let operations = 1 + run.below(120);
            run.lab.disk.arm_crash(operations);
            for number in 0..40 {
                if run.lab.died_of.is_some() {
                    break;
                }
                run.write(client, number);
            }
            run.confirm();
            let before = run.lab.disk.clone();
            let mut fates = Vec::new();
            run.lab.power_cut(&mut |thing| {
                let survives = run.random.next_u32().is_multiple_of(2);
                fates.push((thing, survives));
                survives
            });
            run.lab.is_slow = false;
            run.lab.messages.clear();
            run.lab.pass_ms(100);
            run.lab.boot();
            // A record whose middle is missing looks like damage, and ZooKeeper rejects it too.
            if run.lab.died_of.as_ref().is_some_and(|fatal| fatal.reason.contains("CRC check")) {
                refused.push((seed, life));
                assert!(has_hole(&fates), "{seed}, {life}: {fates:?}");
                // The hole must be in data that was never acknowledged.
                run.lab.disk = before;
                run.lab.power_cut(&mut |_| false);
                run.lab.boot();
            }
            assert!(run.lab.is_serving(), "{seed}, {life}: {:?}", run.lab.died_of);
            run.check((seed, life));
        }
    }
    assert_eq!(refused, [(83, 1), (297, 1)], "the seeds and lives whose log cannot be read");
}

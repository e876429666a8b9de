//! Tests random orders of segments, syncs, timers and crashes. All servers must agree on one history that includes
//! every acknowledged write.

use std::collections::BTreeMap;
use std::sync::Arc;

use chacha20::ChaCha8Rng;
use rand_core::{Rng as _, SeedableRng as _};
use zookeeper::Zxid;
use zookeeper::request::{CreateMode, Reply};
use zookeeper::server::quorum::{Members, QuorumEvent, ServerId};
use zookeeper::server::{Cause, Message, ServerConfig};

use super::super::lab::create;
use super::lab::{Client, Lab, TICK_MS, line};
use super::reconfig;

struct Run {
    random: ChaCha8Rng,
    lab: Lab,
    clients: Vec<Client>,
    /// The digest of the tree at each zxid at which a server has served.
    digests: BTreeMap<Zxid, i64>,
    reconfigures: bool,
}

impl Run {
    fn below(&mut self, bound: usize) -> usize {
        self.random.next_u32() as usize % bound
    }

    fn pick<T: Copy>(&mut self, all: &[T]) -> Option<T> {
        let place = self.below(all.len().max(1));
        all.get(place).copied()
    }

    fn step(&mut self, number: u32) {
        let id = self.pick(&self.lab.ids()).expect("a machine");
        let (wire, client) = (self.pick(&self.lab.busy()), self.pick(&self.clients.clone()));
        match (self.below(1000), wire, client) {
            (0..=1, ..) => {
                self.lab.power_cut(id, &mut |_| self.random.next_u32().is_multiple_of(2));
            }
            (2, ..) => self.lab.kill(id),
            (3..=4, Some(wire), _) => self.lab.reset(wire),
            (5, ..) => self.lab.isolated = vec![id],
            (6..=7, ..) => self.lab.isolated.clear(),
            (8..=15, ..) => self.restart(id),
            (16..=18, _, Some(client)) if self.reconfigures => {
                let other = self.pick(&self.lab.ids());
                self.lab.send(client, reconfig(Some(id), other));
            }
            (19..=29, ..) if self.lab.serving().contains(&id) => {
                self.clients.truncate(2);
                self.clients.insert(0, self.lab.dial(id, 0, Zxid::ZERO));
            }
            (30..=69, _, Some(client)) => {
                self.lab.send(client, create(&format!("/{number}"), CreateMode::Persistent));
            }
            (70..=139, ..) => self.lab.tick_ms(TICK_MS / 5),
            (140..=449, ..) => {
                self.lab.sync(id);
            }
            (_, wire, _) => wire.into_iter().for_each(|wire| self.lab.deliver(wire)),
        }
        for id in self.lab.serving() {
            let database = self.lab.view(id).database().expect("it serves");
            let (zxid, digest) = (database.last_processed, database.tree.digest());
            assert_eq!(*self.digests.entry(zxid).or_insert(digest), digest, "{id} at {zxid}");
        }
    }

    /// Starts a stopped server, first applying an operator's fix if it refused to start.
    fn restart(&mut self, id: ServerId) {
        let list = self.list_with(id);
        let machine = self.lab.machine(id);
        let cause = machine.died_of.as_ref().map(|fatal| fatal.cause.clone());
        if let Some(ensemble) = &mut machine.config.ensemble {
            ensemble.rejoins = cause == Some(Cause::Removed);
            if let Some(members) = list.filter(|_| ensemble.rejoins) {
                ensemble.members = Arc::new(members);
            }
        }
        if machine.server.is_none() && matches!(cause, None | Some(Cause::Removed)) {
            self.lab.boot(id);
        }
    }

    /// Returns the newest configuration plus this server. With an older configuration, removed servers could form a
    /// separate quorum.
    fn list_with(&self, id: ServerId) -> Option<Members> {
        let activated = self.lab.events.iter().filter_map(|(_, event)| {
            if let QuorumEvent::Activated(members) = event { Some(members) } else { None }
        });
        let newest = activated.max_by_key(|members| members.version)?;
        let lines: Vec<String> = newest.voters().chain([id]).map(line).collect();
        lines.join("\n").parse().ok()
    }

    /// Ends all faults. Returns false if a server cannot start, which also happens upstream after some power failures.
    fn heal(&mut self) -> bool {
        self.lab.isolated.clear();
        for id in self.lab.ids() {
            self.lab.kill(id);
            (0..2).for_each(|_| self.restart(id));
        }
        self.lab.pass_ms(40 * TICK_MS);
        let deaths = self.lab.machines.values().filter_map(|machine| machine.died_of.as_ref());
        let is_real = |reason: &str| {
            ["is older than the last zxid", "currentEpoch.tmp", "CRC check failed"]
                .iter()
                .any(|one| reason.contains(one))
        };
        deaths.inspect(|fatal| assert!(is_real(&fatal.reason), "{fatal:?}")).count() == 0
    }
}

fn small(config: &mut ServerConfig) {
    config.snapshot_count = 12;
    config.ensemble.iter_mut().for_each(|ensemble| ensemble.commit_log_count = 4);
}

/// Returns the number of acknowledged writes.
fn run(seed: u64) -> usize {
    let (voters, machines) =
        [(3, 3), (5, 5), (3, 5), (2, 2)][usize::from(seed.to_le_bytes()[0] % 4)];
    let lab =
        Lab::of(voters, machines, if seed.is_multiple_of(3) { |_| {} } else { small }).started();
    let (random, reconfigures) = (ChaCha8Rng::seed_from_u64(seed), i64::from(machines) > voters);
    let mut run = Run { random, lab, clients: Vec::new(), digests: BTreeMap::new(), reconfigures };
    (0..8000).for_each(|number| run.step(number));
    let all_run = run.heal();
    let lab = &run.lab;
    // A server that joins again has forgotten a proposed configuration, whose quorum may need it.
    let is_undecided = |id| lab.view(id).peer().is_some_and(|peer| peer.next_members().is_some());
    let can_serve = all_run && !lab.ids().into_iter().any(is_undecided);
    assert!(!can_serve || lab.serving() == lab.ids(), "seed {seed}: {:?} serve", lab.serving());
    let mut leaders = BTreeMap::new();
    for (id, event) in &lab.events {
        if let QuorumEvent::Established { epoch, .. } = event {
            assert_eq!(leaders.insert(*epoch, *id), None, "seed {seed}: epoch {epoch}");
        }
    }
    let answered = lab.messages.iter().filter_map(|(_, message)| {
        let Message::Answer { result: Ok(Reply::Created { path, .. }), .. } = message else {
            return None;
        };
        Some(path)
    });
    let trees: Vec<Vec<String>> = lab.serving().into_iter().map(|id| lab.paths(id)).collect();
    assert!(trees.iter().all(|tree| *tree == trees[0]), "seed {seed}: the trees differ");
    let is_kept = |path: &&String| trees.iter().all(|tree| tree.contains(path));
    answered.inspect(|path| assert!(is_kept(path), "seed {seed}: {path} is lost")).count()
}

#[test]
fn no_schedule_of_an_ensemble_loses_an_answered_write() {
    let seeds = reference::range("SEEDS", 0..24);
    let answered: usize = seeds.clone().map(run).sum();
    println!("seeds {seeds:?}: {answered} writes were answered, none is lost");
    assert!(answered > 0, "the ensembles have served");
}

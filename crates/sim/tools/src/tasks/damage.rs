//! Plans damage to a server's log, its repair, and the restart after an outage.

use phrase::say;
use sim::base::Node;

use super::SideEffect;
use super::trial::{Planned, Trial};
use super::waits::{has_failed, no_member};
use crate::viewer::{has_torn, storage_of};

/// A part of the value that *Tear* writes. With its repeats, a record covers a whole sector, and has bytes on both sides.
const LONG_VALUE: (&str, usize) = ("abcdefghij", 110);
/// The most unsynced sectors and names that a tear keeps.
const KEPT_MAX: u32 = 32;

impl Trial {
    /// Tears the record that is being written if it spans sectors, or else writes a long value and tears that.
    pub(super) fn tear(&mut self, node: Node) -> Planned {
        self.await_serving(node)?;
        if self.attempt(|trial| trial.tear_unsynced(node)).is_ok() {
            return Ok(());
        }
        self.await_leader()?;
        self.run_until(&|world| world.machine(node).syncs() == 0);
        let (key, value) = (self.own_key("long", LONG_VALUE.0), LONG_VALUE.0.repeat(LONG_VALUE.1));
        let wanted = self.log_file_sizes(node).iter().sum::<u64>() + value.len() as u64;
        self.because(say!("A write tears only between 512-byte sectors, so the client writes a long value to the key {key}."));
        self.write(None, &key, &value)?;
        let layout = &self.world.spec().engine.engine().layout;
        self.run_until(&|world| layout.log_sizes(world.disk(node)).sum::<u64>() >= wanted);
        self.tear_unsynced(node)
    }

    /// Keeps more and more of the first unsynced writes, until they end inside a record.
    fn tear_unsynced(&mut self, node: Node) -> Planned {
        let whole = || say!("{node} writes no record that can tear. Check that writes succeed.");
        let (before, mut kept) = (self.world.disk(node).clone(), Vec::new());
        if storage_of(&self.world, node).wal.unsynced.is_empty() {
            return Err(whole());
        }
        let is_torn = (1..=KEPT_MAX).any(|number| {
            kept.push(number.to_string());
            let torn = self.attempt(|trial| {
                trial.act(&format!("crash {node} keep {}", kept.join(",")))?;
                has_torn(&trial.world, node, &before).then_some(()).ok_or_else(whole)
            });
            torn.is_ok()
        });
        is_torn.then_some(()).ok_or_else(whole)
    }

    pub(super) fn flip_bit(&mut self, node: Node) -> Planned {
        self.await_startup_end(node)?;
        if self.world.is_outside(node) {
            return Err(no_member(node));
        }
        if has_failed(self.world.machine(node)) {
            return Err(say!("{node} has exited with an error. Repair or replace it first."));
        }
        if self.world.is_running(node) {
            // etcd cannot replace a member of a cluster that never formed. Without a quorum, the flip still works.
            self.attempt(|trial| trial.await_serving(node)).ok();
        }
        if self.attempt(|trial| trial.flip_and_restart(node)).is_ok() {
            return Ok(());
        }
        self.await_serving(node)?;
        self.because(say!(
            "{node}'s log has no suitable record to damage, so a write comes first."
        ));
        self.write_filler(node)?;
        self.run_until(&|world| world.machine(node).syncs() == 0);
        self.flip_and_restart(node)
    }

    pub(super) fn repair(&mut self, node: Node) -> Planned {
        self.await_startup_end(node)?;
        if self.world.is_outside(node) {
            return Err(no_member(node));
        }
        if !self.world.machine(node).has_log() && !has_failed(self.world.machine(node)) {
            return Err(say!("{node} has no files to repair. Restart it instead."));
        }
        if self.world.machine(node).is_up() {
            self.because(say!(
                "A repair must not change files that are in use, so {node} stops first."
            ));
            self.act(&format!("kill {node}"))?;
        }
        if !self.world.machine(node).has_sound_disk() {
            self.because(say!("{node}'s disk still fails, so its faults are cleared first."));
            self.act(&format!("disk repair {node}"))?;
        }
        let has_peers = self.world.spec().nodes > 1;
        let beyond_repair = || {
            if has_peers {
                say!("{node}'s files cannot be repaired. Replace the server instead.")
            } else {
                say!("{node}'s files cannot be repaired, and no other server has its data.")
            }
        };
        let (repair, _) =
            self.world.machine(node).repaired(self.world.spec()).map_err(|_| beyond_repair())?;
        if repair.has_losses {
            if has_peers {
                return Err(say!(
                    "A repair would drop data that the cluster may rely on. Replace {node} instead."
                ));
            }
            self.because(say!("No other server has the damaged data, so the repair drops it."));
        }
        self.act(&format!("repair-files {node}"))?;
        if repair.has_losses {
            self.note_side_effect(SideEffect::DropsDamage);
        }
        self.act(&format!("restart {node}"))?;
        self.await_started(node).map_err(|_| beyond_repair())
    }

    /// A paused run can restart within a message's latency. That message would bring back a write that every server lost.
    pub(super) fn restart_all(&mut self) -> Planned {
        let reason = say!(
            "A restart takes longer than a message, so this waits until the messages in flight are lost."
        );
        self.wait(reason, &|world| {
            let is_down = |node| !world.machine(node).is_up();
            let mut flights = world.network().flights();
            !flights.any(|(_, one)| !one.is_held() && is_down(one.from) && is_down(one.to))
        });
        self.act("restart all")
    }

    fn flip_and_restart(&mut self, node: Node) -> Planned {
        let unnoticed = || say!("{node} would not read the damaged record. Write something first.");
        let newest_bit = self.world.spec().engine.engine().newest_bit;
        let flip = newest_bit(self.world.machine(node)).ok_or_else(unnoticed)?;
        self.act(&flip.to_string())?;
        self.because(say!("A server checks its log when it starts, so {node} restarts."));
        if self.world.machine(node).is_up() {
            self.act(&format!("crash {node}"))?;
        }
        self.act(&format!("restart {node}"))?;
        self.await_startup_end(node)?;
        has_failed(self.world.machine(node)).then_some(()).ok_or_else(unnoticed)
    }
}

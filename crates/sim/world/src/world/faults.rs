//! Maps each fault and repair to its effect on the world.

use super::World;
use crate::base::Node;
use crate::fault::{Chaos, Crash, DiskFailSync, DiskLie, DiskMisdirect, Jump};
use crate::machine::{Excuse, Machine, Start};
use crate::rule::Links;
use crate::scenario::{Action, Fault, Target};

use disk::Faults;

impl World {
    /// Applies a fault or repair, and records injected faults.
    pub(super) fn fault(&mut self, fault: Fault) {
        let leader = self.leader();
        self.checks.struck(&fault, leader);
        if fault.breaks() {
            self.drawn.insert(fault.name());
        }
        self.apply_fault(fault);
        if self.has_connections() {
            self.settle_connections();
            (0..self.machines.len()).for_each(|index| self.set_alarm(Node::at(index)));
        }
    }

    fn apply_fault(&mut self, fault: Fault) {
        match fault {
            Fault::Crash(Crash { target, survivors, at_disk_operation }) => {
                self.on_each(target, &|world, node| {
                    world.crash(node, survivors, at_disk_operation);
                });
            }
            Fault::CrashDuring(crash) => {
                self.on_machines(crash.target, &|one| one.arm_at_point(crash));
            }
            Fault::Disarm(disarm) => self.on_machines(disarm.target, &Machine::disarm),
            Fault::Restart(restart) => self.restart(restart.target, Start::Usual),
            Fault::RestartExisting(restart) => self.restart(restart.target, Start::Existing),
            Fault::RestartAlone(restart) => self.restart(restart.target, Start::ForceNewCluster),
            Fault::Kill(kill) => self.on_each(kill.target, &World::kill),
            Fault::Stop(stop) => self.on_each(stop.target, &World::stop),
            Fault::Pause(pause) => self.on_each(pause.target, &World::pause),
            Fault::Resume(resume) => self.on_each(resume.target, &World::resume_process),
            Fault::Skew(skew) => {
                self.on_each(skew.target, &|world, node| world.skew(node, skew.rate));
            }
            Fault::Jump(Jump { target, by_ns, is_back }) => {
                self.on_each(target, &|world, node| world.jump(node, by_ns, is_back));
            }
            Fault::Reload(_) => self.reload(),
            Fault::Reseed(reseed) => self.reseed(reseed.seed),
            Fault::Chaos(chaos) => self.chaos(&chaos),

            Fault::Partition(partition) => self.network.partition(&partition.groups),
            Fault::Isolate(isolate) => {
                self.on_each(isolate.target, &|world, node| world.network.isolate(node));
            }
            Fault::Cut(cut) => self.network.cut(cut.links),
            Fault::Mend(mend) => self.network.mend(mend.links),
            Fault::Bridge(bridge) => self.network.bridge(bridge.node, self.members()),
            Fault::Ring(ring) if ring.order.is_empty() => self.network.ring(&self.members()),
            Fault::Ring(ring) => self.network.ring(&ring.order),
            Fault::Loss(loss) => self.network.set(loss.rule()),
            Fault::Delay(delay) => self.network.set(delay.rule()),
            Fault::Duplicate(duplicate) => self.network.set(duplicate.rule()),
            Fault::Reorder(reorder) => self.network.set(reorder.rule()),
            Fault::Clog(clog) => self.network.set(clog.rule()),
            Fault::Unclog(unclog) => self.end_network_fault("clog", unclog.links),
            Fault::Heal(_) => self.heal_network(),
            Fault::HealOne(heal) => self.end_network_fault(heal.name(), Links::All),
            Fault::Hold(hold) => self.hold_message(hold.message),
            Fault::Deliver(deliver) => self.deliver_message(deliver.message),
            Fault::Lose(lose) => self.lose_message(lose.message),
            Fault::Twin(twin) => self.double_message(twin.message),
            Fault::IsolateClient(isolate) => self.on_each(isolate.from, &|world, node| {
                if isolate.heals {
                    world.clients.cuts.heal(&isolate.who, node);
                } else {
                    world.isolate_client(&isolate.who, node);
                }
            }),

            Fault::DiskSlow(slow) => {
                self.on_machines(slow.target, &|one| one.slow_down(slow.delay));
            }
            Fault::DiskFull(full) => {
                self.fail_disks(full.target, Excuse::Full, &|faults| faults.is_full = true);
            }
            Fault::DiskFailSync(DiskFailSync { target, syncs }) => {
                self.fail_disks(target, Excuse::Failing, &|faults| faults.failing_syncs = syncs.0);
            }
            Fault::DiskLie(DiskLie { target, syncs }) => {
                self.fail_disks(target, Excuse::Lost, &|faults| faults.lying_syncs = syncs.0);
            }
            Fault::DiskMisdirect(DiskMisdirect { target, by_sectors: by }) => {
                self.fail_disks(target, Excuse::Lost, &|faults| faults.misdirect_by = Some(by.0));
            }
            Fault::Flip(flip) => self.flip(flip.node, &flip.path, flip.offset, flip.bit),
            Fault::DiskBadSector(bad) => self.spoil(bad.node, &bad.path.0, bad.sector.0),
            Fault::DiskFlush(flush) => self.flush_page(flush.node, &flush.path.0, flush.page.0),
            Fault::DiskForget(lost) => self.forget_page(lost.node, &lost.path.0, lost.page.0),
            Fault::DiskRot(rot) => self.rot(rot.node, rot.record.0),
            Fault::DiskRemove(remove) => self.remove_file(remove.node, &remove.path.0),
            Fault::DiskMend(mend) => self.on_each(mend.target, &World::repair_disk),
            Fault::SkipSync(skip) => self.skip_syncs(skip.names),
            Fault::Wipe(wipe) => self.on_each(wipe.target, &World::wipe),

            Fault::Campaign(job) => self.on_each(job.target, &World::campaign),
            Fault::Snapshot(job) => self.on_each(job.target, &World::take_snapshot),
            Fault::Purge(job) => self.on_each(job.target, &World::purge),
            Fault::RepairFiles(job) => self.on_each(job.target, &World::repair_files),
        }
    }

    /// Not generic, so that the web app's download has the loop only once.
    fn on_each(&mut self, target: Target, apply: &dyn Fn(&mut World, Node)) {
        for node in self.targets(target) {
            apply(self, node);
        }
    }

    fn on_machines(&mut self, target: Target, apply: &dyn Fn(&mut Machine)) {
        self.on_each(target, &|world, node| apply(world.machine_mut(node)));
    }

    fn restart(&mut self, target: Target, start: Start) {
        self.on_each(target, &|world, node| world.start_as(node, start));
    }

    /// Sets a disk fault, which lasts until the disk is repaired or the fault is used up.
    fn fail_disks(&mut self, target: Target, excuse: Excuse, set: &dyn Fn(&mut Faults)) {
        self.on_each(target, &|world, node| world.set_disk_faults(node, excuse, set));
    }

    /// Draws a plan and schedules its faults, unless a recording already has them.
    fn chaos(&mut self, chaos: &Chaos) {
        for name in chaos.listed(&self.spec) {
            self.drawn.insert(name);
        }
        if chaos.is_drawn {
            return;
        }
        let (without_effect, stretch) =
            (self.drawn.without(&self.faults_fired()), self.network.stretch());
        let plan = chaos.draw(
            &self.spec,
            self.now_ns,
            &self.machines,
            self.members(),
            &without_effect,
            stretch,
        );
        for (at_ns, fault) in plan {
            self.schedule(at_ns, Action::Fault(fault), 0);
        }
    }
}

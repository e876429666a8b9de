//! Keeps the checks' own copy of each server's raft state, log and durable log.
//!
//! The copy survives restarts, so a recovered log can be compared with the log before the power loss. Durability is
//! read from the disk, never from the server.

use std::cmp::Reverse;
use std::collections::VecDeque;
use std::sync::Arc;

use disk::{Disk, FileId};
use etcd::server::{Phase, ServerEvent as EtcdEvent, View};
use ordered::{Map, Set, SharedList};
use phrase::{Phrase, say};
use sim_core::base::{Node, Role};
use sim_core::engine::ServerEvent;
use sim_core::engine::etcd::LOG_DIR;
use sim_core::machine::{Excuse, Machine};

use super::durable;
use super::log::{Log, Written};
use crate::log_file::LogFile;

/// A server's raft state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct RaftState {
    pub(crate) role: Role,
    pub(crate) term: u64,
    /// The leader's member ID; 0 for none.
    pub(crate) lead: u64,
    pub(crate) last_index: u64,
    pub(crate) last_term: u64,
    pub(crate) commit: u64,
    pub(crate) applied: u64,
    /// The index just before the first entry that is still in the log.
    pub(crate) sentinel: u64,
}

impl RaftState {
    pub(crate) fn leads(&self) -> bool {
        self.role == Role::Leader
    }
}

/// WAL records that may not be durable yet.
#[derive(Clone, Debug)]
pub(crate) struct Batch {
    pub(crate) path: Arc<str>,
    /// The file that the path referred to.
    file: FileId,
    offset: u64,
    length: u64,
    pub(crate) first_index: u64,
    entries: Arc<[Written]>,
}

impl Batch {
    pub(crate) fn last_index(&self) -> u64 {
        self.first_index + self.entries.len() as u64 - 1
    }

    fn is_durable(&self, disk: &Disk, segment: &mut LogFile) -> bool {
        let range = self.offset..self.offset + self.length;
        disk.is_durable(self.file, range)
            && segment.durable_name(disk, &self.path) == Some(self.file)
    }
}

/// WAL records that were written together.
#[derive(Clone, Debug)]
pub(crate) struct Append {
    pub(crate) path: Arc<str>,
    pub(crate) offset: u64,
    pub(crate) length: u64,
    first_index: u64,
    last_index: u64,
}

/// The result of a server's recovery.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Recovered {
    /// The last entry that the server had synced before it stopped.
    pub(crate) synced: u64,
    /// Whether the server recovered all synced entries, or had overwritten them.
    pub(crate) holds: bool,
    /// Whether an earlier startup was interrupted by a crash or a power loss.
    pub(crate) died_booting: bool,
}

/// The checks' copy of one server's state.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is a fact of its own")]
pub(crate) struct Shadow {
    pub(crate) node: Node,
    pub(crate) member_id: u64,
    /// Whether the server is taking part in consensus.
    pub(crate) is_up: bool,
    /// Whether the server is still reading its disk.
    is_booting: bool,
    /// Whether the server ran before the run was resumed and has not started since. Its log is then unknown.
    pub(crate) is_unknown: bool,
    /// The number of times that the server was started.
    pub(crate) boots: u32,
    /// The server's last clock reading.
    pub(crate) clock_ns: u64,
    /// Set in the step in which the server first takes part in consensus after a startup.
    pub(crate) recovered: Option<Recovered>,
    /// The state before this step, since the same startup.
    pub(crate) before: RaftState,
    pub(crate) now: RaftState,
    /// The server's log, or its last known log if the server is down.
    pub(crate) log: Log,
    /// The index at which this step truncated the log, before appending anything.
    pub(crate) cut_to: Option<u64>,
    /// The part of the log that would survive a power loss.
    pub(crate) durable: Log,
    pub(crate) batches: VecDeque<Batch>,
    segment: LogFile,
    /// All appends that this member ever made.
    appends: SharedList<Append>,
    /// One element for each time in this step that the server treated its log as durable: the batch that was not
    /// durable, if any.
    pub(crate) claimed: Vec<Option<Batch>>,
    /// Whether the last startup repaired a torn WAL.
    pub(crate) repaired: bool,
    /// Whether an fsync has failed since the last startup.
    pub(crate) sync_failed: bool,
    /// Whether the machine lost power since the server was last up.
    lost_power: bool,
    /// Whether a crash or a power loss interrupted a startup since the server was last up.
    died_booting: bool,
    /// The faults that would explain an exit.
    pub(crate) excuses: Vec<Excuse>,
}

impl Shadow {
    fn new(node: Node, member_id: u64) -> Shadow {
        Shadow {
            node,
            member_id,
            is_up: false,
            is_booting: false,
            is_unknown: false,
            boots: 0,
            clock_ns: 0,
            recovered: None,
            before: RaftState::default(),
            now: RaftState::default(),
            log: Log::default(),
            cut_to: None,
            durable: Log::default(),
            batches: VecDeque::new(),
            segment: LogFile::default(),
            appends: SharedList::new(),
            claimed: Vec::new(),
            repaired: false,
            sync_failed: false,
            lost_power: false,
            died_booting: false,
            excuses: Vec::new(),
        }
    }

    /// The log that the server can still provide: its live log while it is up, otherwise its durable log.
    pub(crate) fn holds(&self) -> &Log {
        if self.is_up { &self.log } else { &self.durable }
    }

    /// Whether the server's durable log reaches `index` and agrees with `log` there.
    pub(crate) fn is_durable(&self, log: &Log, index: u64) -> bool {
        self.durable.agrees(log, index)
    }

    /// The last append that wrote this entry.
    pub(crate) fn append_of(&self, index: u64) -> Option<&Append> {
        let has_it = |one: &&Append| (one.first_index..=one.last_index).contains(&index);
        self.appends.iter().rev().find(has_it)
    }

    /// Compares the recovered log with the log that the server had synced, then adopts the recovered log.
    fn recover(&mut self, machine: &Machine) -> Recovered {
        let synced = self.durable.last_index();
        let holds =
            self.log.agrees(&self.durable, synced) || self.log.overwrites(&self.durable, synced);
        let lost_power = std::mem::take(&mut self.lost_power);
        let died_booting = std::mem::take(&mut self.died_booting);
        if lost_power {
            self.batches.clear();
        } else {
            let log = &self.log;
            let last_is_there =
                |batch: &Batch| log.get(batch.last_index()) == batch.entries.last().copied();
            self.batches.retain(last_is_there);
        }
        if lost_power || !holds {
            self.durable = self.log.clone();
        } else {
            self.take_up_unreported(machine);
        }
        Recovered { synced, holds, died_booting }
    }

    /// Records entries that a process wrote in its last step and never reported. They are in the recovered log, and are
    /// durable once that whole log is.
    fn take_up_unreported(&mut self, machine: &Machine) {
        let known = self.batches.back().map_or(self.durable.last_index(), Batch::last_index);
        let mut unreported = known + 1..=self.log.last_index();
        let Some(first_index) = unreported.find(|index| self.log.get(*index).is_some()) else {
            return;
        };
        let entries = (first_index..=self.log.last_index()).filter_map(|index| self.log.get(index));
        let entries: Arc<[Written]> = entries.collect();
        let Some(path) = machine.log_file(0) else { return };
        let file = machine.disk.open(&path).expect("a segment that is listed has its name");
        let length = machine.disk.data_end(file);
        self.batches.push_back(Batch {
            path: path.into(),
            file,
            offset: 0,
            length,
            first_index,
            entries,
        });
    }

    /// Records the batches that have become durable since the last call.
    pub(crate) fn settle(&mut self, disk: &Disk) {
        while let Some(batch) =
            self.batches.pop_front_if(|it| it.is_durable(disk, &mut self.segment))
        {
            self.durable.truncate(batch.first_index - 1);
            for written in batch.entries.iter() {
                self.durable.push_written(*written);
            }
        }
    }

    /// Handles a process exit. A power loss also discards what was not durable.
    pub(crate) fn stopped(&mut self, has_power: bool) {
        self.died_booting |= self.is_booting;
        self.segment = LogFile::default();
        (self.is_up, self.is_booting) = (false, false);
        self.lost_power |= !has_power;
        (self.before, self.now) = (RaftState::default(), RaftState::default());
        if !has_power {
            self.batches.clear();
        }
    }

    /// Handles a startup. A machine that rejoins under a new member ID starts with empty state.
    fn booted(&mut self, boots: u32, member_id: u64) {
        if self.member_id != member_id {
            *self = Shadow::new(self.node, member_id);
        }
        (self.boots, self.is_booting) = (boots, true);
        (self.repaired, self.sync_failed) = (false, false);
    }

    fn appended(&mut self, event: &EtcdEvent, disk: &Disk) {
        let EtcdEvent::Appended { segment, offset, length, first_index, last_index, .. } = event
        else {
            return;
        };
        let entries = (*first_index..=*last_index).filter_map(|index| self.log.get(index));
        let entries: Arc<[Written]> = entries.collect();
        if entries.is_empty() {
            return;
        }
        let is_same = |last: &&Batch| last.path.ends_with(segment.as_str());
        let known = self.batches.back().filter(is_same);
        let (path, file) = if let Some(last) = known {
            (Arc::clone(&last.path), last.file)
        } else {
            let path = self.segment.select(LOG_DIR, segment);
            // The file may have been deleted. Nothing written to it survives in that case.
            let Some(file) = self.segment.open(disk) else { return };
            (path, file)
        };
        self.appends.push_back(Append {
            path: Arc::clone(&path),
            offset: *offset,
            length: *length,
            first_index: *first_index,
            last_index: *last_index,
        });
        self.batches.push_back(Batch {
            path,
            file,
            offset: *offset,
            length: *length,
            first_index: *first_index,
            entries,
        });
    }
}

/// The copies of all servers, and the committed log.
#[derive(Clone, Debug)]
pub(crate) struct Shadows {
    all: Vec<Shadow>,
    /// The member ID of each machine. Quorum checks look up every member after every tick.
    members: Set<(u64, Node)>,
    /// Entries up to this index are committed but cannot be compared. They precede the snapshots that the run was
    /// resumed from, or have been dropped since.
    pub(crate) unseen: u64,
    /// The first entry that was not dropped. A log that is reread continues its hash chain from here.
    first_kept: Option<Written>,
    /// The log up to the highest commit index on any server.
    pub(crate) committed: Log,
    /// The first index of each term among the dropped entries, with that term.
    dropped_terms: Map<u64, u64>,
    /// Commit indexes, each with the highest term in which a server knew of it.
    pub(crate) marks: SharedList<(u64, u64)>,
}

impl Shadows {
    pub(crate) fn new(machines: &[Machine]) -> Shadows {
        let unseen = machines.iter().filter_map(|machine| durable::newest_snapshot(&machine.disk));
        Shadows::after(machines, unseen.max().unwrap_or(0))
    }

    /// Creates the copies for logs that begin after this entry.
    pub(super) fn after(machines: &[Machine], unseen: u64) -> Shadows {
        let shadow = |machine: &Machine| {
            let is_unknown = machine.boots() > 0;
            Shadow { is_unknown, ..Shadow::new(machine.node(), machine.member_id()) }
        };
        let committed = Log::after(unseen);
        let all = machines.iter().map(shadow).collect();
        let members =
            machines.iter().map(|machine| (machine.member_id(), machine.node())).collect();
        Shadows {
            all,
            members,
            unseen,
            first_kept: None,
            committed,
            dropped_terms: Map::new(),
            marks: SharedList::new(),
        }
    }

    pub(crate) fn add(&mut self, machine: &Machine) {
        self.all.push(Shadow::new(machine.node(), machine.member_id()));
        self.members.insert((machine.member_id(), machine.node()));
    }

    /// Handles a startup, which may change the machine's member ID.
    pub(crate) fn booted(&mut self, machine: &Machine) {
        let (node, member_id) = (machine.node(), machine.member_id());
        self.members.remove(&(self.of(node).member_id, node));
        self.members.insert((member_id, node));
        self.of_mut(node).booted(machine.boots(), member_id);
    }

    /// The last index up to `limit` that is durable on every server that ever ran.
    pub(super) fn everywhere(&self, limit: u64) -> u64 {
        let has = |shadow: &Shadow| shadow.log.last_index().min(shadow.durable.last_index());
        self.all.iter().filter(|shadow| shadow.boots > 0).map(has).fold(limit, u64::min)
    }

    /// The term of an entry in one of these logs, even if it was dropped.
    pub(crate) fn term(&self, log: &Log, index: u64) -> Option<u64> {
        let dropped = || self.dropped_terms.range(..=index).next_back().map(|(_, term)| *term);
        let term = log.get(index)?.term;
        if term == 0 && index <= self.unseen { dropped() } else { Some(term).filter(|it| *it > 0) }
    }

    /// Whether every server that ever ran has the committed entry at `index`.
    pub(super) fn agree_at(&self, index: u64) -> bool {
        let has = |log: &Log| log.agrees(&self.committed, index);
        let mut ran = self.all.iter().filter(|shadow| shadow.boots > 0);
        ran.all(|shadow| has(&shadow.log) && has(&shadow.durable))
    }

    /// Drops the entries before `index`. Every server that ever ran must have the entry at `index`.
    pub(super) fn forget_before(&mut self, index: u64) {
        for shadow in self.all.iter_mut().filter(|shadow| shadow.boots > 0) {
            shadow.log.forget_before(index);
            shadow.durable.forget_before(index);
            let appends = shadow.appends.iter().filter(|append| append.last_index >= index);
            shadow.appends = appends.cloned().collect();
        }
        for dropped in self.unseen + 1..index {
            let term = self.committed.term(dropped);
            if self.dropped_terms.last_key_value().is_none_or(|(_, last)| *last != term) {
                self.dropped_terms.insert(dropped, term);
            }
        }
        self.committed.forget_before(index);
        self.marks = self.marks.iter().filter(|(mark, _)| *mark >= index).copied().collect();
        (self.unseen, self.first_kept) = (index - 1, self.committed.get(index));
    }

    pub(crate) fn of(&self, node: Node) -> &Shadow {
        &self.all[node.index()]
    }

    pub(crate) fn of_mut(&mut self, node: Node) -> &mut Shadow {
        &mut self.all[node.index()]
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Shadow> {
        self.all.iter()
    }

    /// A member's directory can move. The machine that ran it last counts.
    pub(crate) fn of_member(&self, id: u64) -> Option<&Shadow> {
        let machines = self.members.range((id, Node(0))..).take_while(|(member, _)| *member == id);
        let machines = machines.map(|(_, node)| self.of(*node));
        machines.max_by_key(|shadow| (shadow.is_up, shadow.clock_ns, Reverse(shadow.node)))
    }

    /// Updates a server's copy after a step, using the events that it reported.
    pub(crate) fn follow(&mut self, machine: &Machine, events: &[ServerEvent]) {
        let Some(view) = view(machine) else { return };
        let is_running = !matches!(view.phase(), Phase::Off | Phase::Booting);
        let Shadows { all, unseen, first_kept, committed, .. } = self;
        let shadow = &mut all[machine.node().index()];
        let recovers = is_running && !shadow.is_up;
        (shadow.recovered, shadow.cut_to) = (None, None);
        shadow.repaired |= events.iter().any(|event| {
            let event = event.etcd();
            matches!(event, EtcdEvent::Repaired { .. })
        });
        if !is_running {
            return;
        }
        (shadow.is_up, shadow.is_booting, shadow.is_unknown) = (true, false, false);
        shadow.clock_ns = machine.shown_ns();
        shadow.before = shadow.now;
        shadow.follow_log(view, recovers, committed, (*unseen, *first_kept));
        shadow.claimed.clear();
        for event in events.iter().map(ServerEvent::etcd) {
            shadow.appended(event, &machine.disk);
            if let EtcdEvent::Synced { last_index } = event {
                let is_claimed = |batch: &&Batch| batch.last_index() <= *last_index;
                shadow.claimed.push(shadow.batches.iter().find(is_claimed).cloned());
            }
        }
        shadow.recovered = recovers.then(|| shadow.recover(machine));
    }

    /// Extends the committed log if this server has the highest commit index so far.
    pub(super) fn commit(&mut self, node: Node) {
        let Shadows { all, committed, marks, .. } = self;
        let Shadow { before, now, log, .. } = &all[node.index()];
        if now.commit <= before.commit {
            return;
        }
        committed.extend_from(log, now.commit);
        if marks.back().is_none_or(|(index, _)| *index < now.commit) {
            marks.push_back((now.commit, now.term));
        }
    }
}

impl Shadow {
    /// `unseen` and `first_kept` are the fields of [`Shadows`].
    fn follow_log(
        &mut self,
        view: View<'_>,
        recovers: bool,
        committed: &Log,
        (unseen, first_kept): (u64, Option<Written>),
    ) {
        let log = view.log();
        let last_term = view.term_at(log.last_index).unwrap_or(0);
        self.now = RaftState {
            role: sim_core::engine::etcd::process::role(view.role()),
            term: view.term(),
            lead: view.leader(),
            last_index: log.last_index,
            last_term,
            commit: log.committed,
            applied: log.applied,
            sentinel: log.sentinel.index,
        };
        self.follow_stored(view.stored_sentinel().index, committed);
        let has = |own: &Log, index, term| index <= unseen || own.term(index) == term;
        let is_same = self.log.last_index() == log.last_index
            && has(&self.log, log.last_index, last_term)
            && !recovers;
        if is_same {
            return;
        }
        self.follow_snapshot(log.sentinel, committed, unseen);
        let mut keep = self.log.last_index().min(log.last_index);
        while keep > log.sentinel.index
            && !view.term_at(keep).is_some_and(|term| has(&self.log, keep, term))
        {
            keep -= 1;
        }
        if recovers {
            // Recovery can change any entry, so reread them all.
            keep = log.sentinel.index;
        }
        if keep < self.log.last_index() {
            self.cut_to = Some(keep);
            self.log.truncate(keep);
        }
        for entry in view.entries(keep + 1..log.last_index + 1) {
            match first_kept {
                _ if entry.index <= unseen => self.log.push_written(Written::UNSEEN),
                Some(first_kept) if entry.index == unseen + 1 => self.log.push_written(first_kept),
                Some(_) | None => self.log.push(&entry),
            }
        }
    }

    /// Entries before the log's first entry came from a snapshot, so they are copied from the committed log.
    fn follow_snapshot(&mut self, sentinel: raft::EntryId, committed: &Log, unseen: u64) {
        let index = sentinel.index;
        if index == 0 {
            return;
        }
        let differs = |written: Written| index > unseen && written.term != sentinel.term;
        if self.log.get(index).is_none_or(differs) {
            self.log.take_prefix(committed, index);
        }
    }

    /// An installed snapshot is durable, so the committed entries that it covers are too.
    fn follow_stored(&mut self, index: u64, committed: &Log) {
        if self.durable.last_index() < index {
            self.durable.take_prefix(committed, index);
        }
    }
}

/// The view of a machine's server, while its process runs.
pub(crate) fn view(machine: &Machine) -> Option<View<'_>> {
    machine.server().map(|server| server.etcd().server().view())
}

/// Lists the names of the servers that match `is`.
pub(crate) fn list(shadows: &Shadows, is: impl Fn(&Shadow) -> bool) -> Phrase {
    let names: Vec<String> =
        shadows.iter().filter(|shadow| is(shadow)).map(|shadow| shadow.node.to_string()).collect();
    if names.is_empty() {
        say!("in a list of servers" => "no server")
    } else {
        names.join(" ").into()
    }
}

#[cfg(test)]
mod tests {
    use sim::world::World;
    use sim_core::base::SECOND_NS;
    use sim_core::machine::Effects;
    use sim_core::scenario::ClusterSpec;

    use super::*;
    use crate::Checker as _;
    use crate::etcd::Checks;

    #[test]
    fn only_a_server_that_reads_its_disk_dies_during_recovery() {
        let mut shadow = Shadow::new(Node(1), 1);
        shadow.stopped(false);
        assert!(!shadow.died_booting, "it was down");
        shadow.booted(1, 1);
        shadow.stopped(true);
        assert!(shadow.died_booting, "it had begun to read");
    }

    #[test]
    fn entries_that_a_dying_process_told_nobody_of_are_durable_once_the_log_is() {
        let mut world = World::new(ClusterSpec::default());
        world.run_until(3 * SECOND_NS);
        let machine = world.machine(Node(1));
        let mut checks = Checks::new(world.machines());
        checks.booted(machine);
        checks.after_step(machine, &Effects::default());
        let mut shadow = checks.of(Node(1)).facts.shadows.of(Node(1)).clone();
        let last = shadow.log.last_index();
        assert_eq!(last, world.status(Node(1)).expect("it runs").last_index);
        shadow.batches.clear();
        shadow.durable = shadow.log.clone();
        shadow.durable.truncate(last - 1);
        assert!(shadow.recover(machine).holds);
        // A part of the log is only in the machine's page cache.
        let mut disk = machine.disk.clone();
        let file = disk.open(&machine.log_file(0).expect("it has a log")).expect("it is there");
        disk.write(file, 0, &[0xff]).expect("the disk works");
        shadow.settle(&disk);
        assert_eq!(shadow.durable.last_index(), last - 1);
        disk.flush_page(&machine.log_file(0).expect("it has a log"), 0).expect("the disk works");
        shadow.settle(&disk);
        assert_eq!(shadow.durable.last_index(), last);
    }
}

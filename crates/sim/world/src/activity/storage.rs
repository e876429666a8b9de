//! What a server's state does not tell about its storage: its earlier sizes and files, and its disk before the last power cut.
//!
//! This is part of the world and not of a viewer, so it rewinds with the run, and does not depend on which frames were
//! drawn. Memory is measured after every event that may change it. Listing files takes longer, so they are measured at
//! the next tick, action or storage change.

use std::fmt;
use std::sync::Arc;

use disk::{DirEntry, Disk};
use ordered::Map;

use super::Levels;
use crate::base::{Node, SECOND_NS};
use crate::engine::Engine;
use crate::machine::Machine;
use crate::trace::TraceEvent;

/// How long a deleted file is remembered.
const DELETED_NS: u64 = 5 * SECOND_NS;

/// The past of each server's storage.
#[derive(Clone, Debug, Default)]
pub struct StoragePast {
    servers: Map<Node, ServerPast>,
    /// What to measure at the end of the current event.
    due: Vec<(Node, Medium)>,
}

#[derive(Clone, Debug, Default)]
struct ServerPast {
    levels: Levels,
    /// Whether the server has worked since its files were measured.
    has_worked: bool,
    power_cut: Option<Arc<PowerCut>>,
    /// When an fsync last failed.
    failed_sync_ns: Option<u64>,
    /// The files when they were last measured.
    files: Arc<Vec<(String, DirEntry)>>,
    /// The server's startups then, and its disk's changes of names.
    listed: Option<(u32, u64)>,
    /// The disk's changes of names and lengths then.
    listing_changes: u64,
    /// The files that were missing at a measurement: its time, their path and their length.
    deleted: Vec<(u64, String, u64)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Medium {
    Memory,
    Files,
}

/// A disk just before and after a power cut.
pub struct PowerCut {
    /// The disk just before the cut.
    pub before: Disk,
    /// The disk just after the cut.
    pub after: Disk,
    /// The number of startups until then.
    pub boots: u32,
}

impl fmt::Debug for PowerCut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PowerCut").field("boots", &self.boots).finish_non_exhaustive()
    }
}

impl StoragePast {
    /// Returns the sizes of a server's places.
    pub fn levels(&self, node: Node) -> Levels {
        self.servers.get(&node).map_or_default(|past| past.levels)
    }

    /// Returns a server's disk around its last power cut.
    pub fn last_power_cut(&self, node: Node) -> Option<&Arc<PowerCut>> {
        self.servers.get(&node)?.power_cut.as_ref()
    }

    /// Returns the path and the length of each file that was deleted a moment ago.
    pub fn deleted(&self, node: Node, now_ns: u64) -> impl Iterator<Item = (&str, u64)> {
        let files = self.servers.get(&node).into_iter().flat_map(|past| &past.deleted);
        files
            .filter(move |(at_ns, ..)| now_ns < at_ns + DELETED_NS)
            .map(|(_, path, bytes)| (&**path, *bytes))
    }

    /// Returns when an fsync of the server last failed.
    pub fn failed_sync_ns(&self, node: Node) -> Option<u64> {
        self.servers.get(&node)?.failed_sync_ns
    }

    pub(crate) fn sync_failed(&mut self, now_ns: u64, node: Node) {
        self.servers.get_or_default(node).failed_sync_ns = Some(now_ns);
    }

    /// Notes that a machine has just lost power.
    pub(crate) fn power_cut(
        &mut self,
        now_ns: u64,
        engine: &Engine,
        before: Disk,
        machine: &Machine,
    ) {
        let past = self.servers.get_or_default(machine.node());
        past.set_database(now_ns, (engine.database_bytes)(&before));
        past.note_deletions(now_ns, before.files());
        past.listed = None;
        let cut = PowerCut { before, after: machine.disk.clone(), boots: machine.boots() };
        past.power_cut = Some(Arc::new(cut));
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the others change no size")]
    pub(super) fn observe(&mut self, event: &TraceEvent) {
        match event {
            TraceEvent::Acted(_) => {
                self.due.extend(self.servers.iter().map(|(node, _)| (*node, Medium::Files)));
            }
            TraceEvent::Ticked(node) if self.servers.get_or_default(*node).has_worked => {
                self.due.push((*node, Medium::Files));
            }
            TraceEvent::Reported(node, event) if event.storage_change().is_none() => {
                self.due.push((*node, Medium::Memory));
            }
            TraceEvent::Synced(node, _) => self.due.push((*node, Medium::Memory)),
            TraceEvent::Reported(node, _)
            | TraceEvent::Booted(node, _)
            | TraceEvent::Died(node, _)
            | TraceEvent::PowerCut { node, .. } => {
                self.due.extend([(*node, Medium::Memory), (*node, Medium::Files)]);
            }
            _ => {}
        }
    }

    /// Measures what the current event may have changed.
    pub(crate) fn measure(&mut self, now_ns: u64, engine: &Engine, machines: &[Machine]) {
        self.due.dedup();
        for (node, medium) in self.due.drain(..) {
            let (past, machine) = (self.servers.get_or_default(node), &machines[node.index()]);
            match medium {
                Medium::Memory => {
                    past.set_memory(now_ns, machine.server().and_then(engine.memory_sizes));
                }
                Medium::Files => {
                    past.set_database(now_ns, (engine.database_bytes)(&machine.disk));
                    past.follow_files(now_ns, machine);
                }
            }
        }
    }
}

impl ServerPast {
    fn set_memory(&mut self, now_ns: u64, sizes: Option<[u64; 2]>) {
        self.has_worked = true;
        if let Some([log, state]) = sizes {
            self.levels.log.set(now_ns, log);
            self.levels.state.set(now_ns, state);
        } else {
            self.levels.log.clear();
            self.levels.state.clear();
        }
    }

    /// Lists the files again only if a name has changed. A server that never purges has thousands.
    fn follow_files(&mut self, now_ns: u64, machine: &Machine) {
        let disk = &machine.disk;
        // An operator can replace the disk of a server that is down.
        let listed = machine.is_up().then(|| (machine.boots(), disk.name_changes()));
        let changed = disk.changed_files(self.listing_changes);
        self.listing_changes = disk.listing_changes();
        let is_listed = std::mem::replace(&mut self.listed, listed) == listed && listed.is_some();
        let Some(changed) = changed.filter(|_| is_listed) else {
            return self.note_deletions(now_ns, disk.files());
        };
        for file in changed {
            let mut entries = Arc::make_mut(&mut self.files).iter_mut().map(|(_, entry)| entry);
            if let Some(entry) = entries.rfind(|entry| entry.file == file) {
                entry.len = disk.len(file);
            }
        }
    }

    fn note_deletions(&mut self, now_ns: u64, files: Vec<(String, DirEntry)>) {
        let exists = |path: &String| files.binary_search_by(|(own, _)| own.cmp(path)).is_ok();
        let is_renamed = |entry: &DirEntry| files.iter().any(|(_, own)| own.file == entry.file);
        self.deleted.retain(|(at_ns, path, _)| now_ns < at_ns + DELETED_NS && !exists(path));
        let missing = self.files.iter().filter(|(path, entry)| !exists(path) && !is_renamed(entry));
        self.deleted.extend(missing.map(|(path, entry)| (now_ns, path.clone(), entry.len)));
        self.files = Arc::new(files);
    }

    fn set_database(&mut self, now_ns: u64, bytes: u64) {
        self.has_worked = false;
        self.levels.database.set(now_ns, bytes);
    }
}

//! Executes an operator's actions on the [host](crate::host), and starts servers from what they leave there.

use bytes::Bytes;

use super::{Performed, World};
use crate::base::{Node, SECOND_NS};
use crate::check::{Data, Origin};
use crate::engine::{Launch, RestoreOptions, ServerFlags, defragmented};
use crate::host::{FileInfo, Files, FilesMut, Tree, absolute, below, is_within};
use crate::machine::{Blame, Fatal, Machine, Start};
use crate::path::parent;
use crate::scenario::HostAction;
use crate::trace::TraceEvent;

/// The parts of a `member` folder that have an [`Origin`].
const PARTS: [&str; 2] = ["/wal", "/snap/db"];
/// The interval at which etcd lists its directory to purge old files.
const PURGE_NS: u64 = 30 * SECOND_NS;

impl World {
    /// Returns the files on the host.
    pub fn files(&self) -> Files<'_> {
        let data_dir = self.spec.engine.engine().layout.data_dir;
        Files { host: &self.host, machines: &self.machines, data_dir }
    }

    /// Returns the flags of a server's last `start`.
    pub fn flags(&self, node: Node) -> Option<&ServerFlags> {
        self.host.flags(node)
    }

    /// Returns why an action on the host failed, if it is the last one that did.
    pub fn refusal(&self, performed: Performed) -> Option<&str> {
        let (action, why) = self.host.refusal.as_ref()?;
        (*action == performed.action).then_some(why)
    }

    /// Puts a file of the user on the host: its data, and its length with trailing zeros. No action can do that, so
    /// the run cannot be replayed afterwards.
    pub fn add_file(&mut self, path: &str, bytes: &Bytes, len: u64) -> Result<(), String> {
        self.forgotten += 1;
        self.change_files(&mut |files| {
            files.make_directory(parent(&absolute(path)))?;
            write_file(files, &absolute(path), (bytes.clone(), len), Origin::UNKNOWN)
        })
    }

    pub(super) fn act_on_host(&mut self, id: u64, action: &HostAction) {
        let spec = self.spec.clone();
        let done = match action {
            HostAction::Start(node, flags) => self.start_with(*node, flags),
            HostAction::Copy(from, to) => {
                self.change_files(&mut |files| copy(files, &absolute(from), &absolute(to)))
            }
            HostAction::Move(from, to) => {
                self.change_files(&mut |files| rename(files, &absolute(from), &absolute(to)))
            }
            HostAction::Remove(path) => {
                self.change_files(&mut |files| remove(files, &absolute(path)))
            }
            HostAction::MakeDirectory(path) => {
                self.change_files(&mut |files| files.make_directory(&absolute(path)))
            }
            HostAction::Defragment(path) => {
                let path = absolute(&format!("{path}/{}", spec.engine.engine().layout.database));
                self.change_files(&mut |files| {
                    let bytes = defragmented(files.files().read(&path)?)?;
                    files.write(&path, &vec![(String::new(), Some((bytes.into(), 0)))])
                })
            }
            HostAction::Restore(file, options) => {
                self.change_files(&mut |files| restore(files, &spec, file, options))
            }
        };
        self.note_refusal(id, done);
    }

    /// Saves a file that a client has received from a server.
    pub(super) fn save_file(&mut self, action: u64, node: Node, path: &str, bytes: &Bytes) {
        let origin = Origin { writer: None, ..self.checks.origin(self.machine(node)) };
        let done = self.change_files(&mut |files| {
            write_file(files, &absolute(path), (bytes.clone(), 0), origin)
        });
        self.note_refusal(action, done);
    }

    fn note_refusal(&mut self, action: u64, done: Result<(), String>) {
        if let Err(why) = done {
            self.host.refusal = Some((action, why.clone()));
            self.record(TraceEvent::HostRefused(why));
        }
    }

    fn start_with(&mut self, node: Node, flags: &ServerFlags) -> Result<(), String> {
        if self.machine(node).is_up() {
            return Err(format!("{node} is running"));
        }
        self.change_files(&mut |files| {
            files.host.setup_mut(node).flags = Some(flags.clone());
            Ok(())
        })?;
        self.queue.take_boot(node, self.now_ns + 1);
        self.start_as(node, Start::Usual);
        Ok(())
    }

    /// Runs a change, and then makes it durable.
    fn change_files(
        &mut self,
        change: &mut dyn FnMut(&mut FilesMut<'_>) -> Result<(), String>,
    ) -> Result<(), String> {
        self.describe_directories();
        let data_dir = self.spec.engine.engine().layout.data_dir;
        let mut files = FilesMut {
            host: &mut self.host,
            machines: &mut self.machines,
            data_dir,
            changed: Vec::new(),
        };
        files.begin();
        let done = change(&mut files);
        for node in files.changed {
            self.queue.forget_syncs(node);
            self.machine_mut(node).sync_all();
            self.checks.power_cut(node);
        }
        self.host.save();
        done
    }

    /// Notes what each server has written into its directory since it started.
    fn describe_directories(&mut self) {
        for machine in self.machines.iter().filter(|machine| machine.has_log()) {
            let (node, boot) = (machine.node(), machine.boots());
            let Some(mount) = self.host.mount(node) else { continue };
            if self.host.described.get(&node) == Some(&boot) {
                continue;
            }
            if !machine.is_up() {
                self.host.described.insert(node, boot);
            }
            for part in PARTS {
                self.host.origins.insert(format!("{mount}{part}"), self.checks.origin(machine));
            }
        }
        // Files that are put into an empty directory later are not that server's work.
        let empty = self.machines.iter().filter(|machine| !machine.is_up() && !machine.has_log());
        self.host.described.extend(empty.map(|machine| (machine.node(), machine.boots())));
    }

    /// Returns where the data directories and snapshot files on the host came from.
    pub(crate) fn origins(&self) -> Vec<Origin> {
        let mut world = self.clone();
        world.describe_directories();
        let kept = world.host.origins.iter().filter(|(path, _)| world.files().info(path).is_some());
        let running = self.machines.iter().filter(|machine| machine.is_up());
        kept.map(|(_, origin)| *origin)
            .chain(running.map(|machine| self.checks.origin(machine)))
            .collect()
    }

    /// Mounts a starting server's data directory. Returns what is in it and, unless the simulator chooses it, the
    /// server's identity.
    pub(super) fn launch(
        &mut self,
        node: Node,
        start: Start,
    ) -> Result<(Data, Option<Launch>), String> {
        let target = self.host.member_dir(node);
        if self.files().user(&target).is_some() {
            return Err("fileutil: file already locked".to_owned());
        }
        let flags = self.host.flags(node).cloned();
        self.change_files(&mut |files| {
            files.host.setup_mut(node).flags = flags.as_ref().map(ServerFlags::for_restart);
            if files.host.mount(node).as_ref() != Some(&target) {
                files.mount(node, &target)?;
            }
            // As in etcd, even a start that fails leaves this directory.
            files.make_directory(&format!("{target}/snap"))
        })?;
        let machine = self.machine(node);
        let [log, database] =
            PARTS.map(|part| self.host.origins.get(&format!("{target}{part}")).copied());
        // A log with another database is not the state that its server left.
        let origin =
            log.map(|log| if Some(log) == database { log } else { Origin { writer: None, ..log } });
        let data = if machine.has_log() {
            Data::Files(origin.unwrap_or(Origin::UNKNOWN))
        } else {
            Data::Empty
        };
        let is_peer = |other: &&Machine| {
            other.is_up() && !other.is_paused() && self.are_connected(node, other.node())
        };
        let peers: Vec<&Machine> = self.machines.iter().filter(is_peer).collect();
        let flags = flags.or_else(|| machine.has_log().then(ServerFlags::default));
        let launch = flags.map(|flags| Launch::new(&self.spec, machine, &flags, start, &peers));
        Ok((data, launch.transpose()?))
    }

    /// Ends a server whose data directory was moved or removed, when it next looks for files to purge.
    pub(super) fn exit_without_directory(&mut self, node: Node) {
        let machine = self.machine(node);
        let age_ns = self.now_ns - machine.started_ns;
        let purges = machine.is_up()
            && !machine.is_paused()
            && age_ns >= PURGE_NS
            && age_ns % PURGE_NS < machine.tick_ns;
        if purges && self.host.mount(node) != Some(self.host.member_dir(node)) {
            let data_dir = self.host.data_dir(node);
            let fatal = Fatal::of(&format!(
                "failed to purge snap file: open {data_dir}/member/snap: no such file or directory"
            ));
            self.machine_mut(node).end_process(fatal.clone());
            // The operator has ended the process, if indirectly.
            self.died(node, Fatal { blames: Blame::Signal, ..fatal });
        }
    }
}

fn write_file(
    files: &mut FilesMut<'_>,
    path: &str,
    content: (Bytes, u64),
    origin: Origin,
) -> Result<(), String> {
    let tree = vec![(String::new(), Some(content))];
    files.check_room(&tree)?;
    files.write(path, &tree)?;
    files.host.origins.insert(path.to_owned(), origin);
    Ok(())
}

fn copy(files: &mut FilesMut<'_>, from: &str, to: &str) -> Result<(), String> {
    let tree = source(files, from, to)?;
    files.write(to, &tree)?;
    copy_origins(files, from, to, &tree);
    Ok(())
}

/// Reads what is to be copied or moved.
fn source(files: &mut FilesMut<'_>, from: &str, to: &str) -> Result<Tree, String> {
    if files.files().info(from).is_none()
        || files.files().info(parent(to)) != Some(FileInfo::Directory)
    {
        return Err("No such file or directory".to_owned());
    }
    if is_within(to, from) {
        return Err("Invalid argument".to_owned());
    }
    let tree = files.files().tree(from)?;
    files.check_room(&tree)?;
    Ok(tree)
}

fn copy_origins(files: &mut FilesMut<'_>, from: &str, to: &str, tree: &Tree) {
    for (rest, _) in tree {
        let (origins, target) = (&mut files.host.origins, format!("{to}{rest}"));
        match origins.get(&format!("{from}{rest}")).copied() {
            Some(origin) => drop(origins.insert(target, origin)),
            None => drop(origins.remove(&target)),
        }
    }
}

/// A running server keeps its open files, so its mount moves with them.
fn rename(files: &mut FilesMut<'_>, from: &str, to: &str) -> Result<(), String> {
    let mut tree = source(files, from, to)?;
    if !files.files().list(to).is_empty() {
        return Err("Directory not empty".to_owned());
    }
    let running = files.files().running_below(from);
    if running.is_empty() {
        files.check_unused(from)?;
    }
    let whole = tree.clone();
    tree.retain(|(rest, _)| {
        !running.iter().any(|(_, mount)| is_within(&format!("{from}{rest}"), mount))
    });
    files.write(to, &tree)?;
    copy_origins(files, from, to, &whole);
    for (node, mount) in running {
        files.unmount(&format!("{to}{}", below(&mount, from).unwrap_or_default()));
        files.host.setup_mut(node).mount = below(&mount, from).map(|rest| format!("{to}{rest}"));
    }
    remove(files, from)
}

fn remove(files: &mut FilesMut<'_>, path: &str) -> Result<(), String> {
    for (_, mount) in files.files().running_below(path) {
        files.unmount(&mount);
    }
    files.check_unused(path)?;
    files.host.origins.retain(|known, _| !is_within(known, path));
    files.remove(path)
}

fn restore(
    files: &mut FilesMut<'_>,
    spec: &crate::scenario::ClusterSpec,
    file: &str,
    options: &RestoreOptions,
) -> Result<(), String> {
    let (data_dir, path) = (options.data_dir(), absolute(file));
    let root = absolute(&data_dir);
    options.cluster()?;
    if !files.files().list(&root).is_empty()
        || matches!(files.files().info(&root), Some(FileInfo::File(_)))
    {
        return Err(format!("data-dir {data_dir:?} not empty or could not be read"));
    }
    let snapshot = files
        .files()
        .read(&path)
        .map_err(|why| format!("open {file}: {}", why.to_ascii_lowercase()))?;
    let restored = options.restore(spec, &snapshot)?;
    let folders =
        ["/member", "/member/snap", "/member/wal"].map(|folder| (folder.to_owned(), None));
    let content = |file: &files::DataFile| {
        let files::Content::Kept { bytes, len } = file.content() else {
            unreachable!("a restore writes to memory")
        };
        (format!("/{}", file.path), Some((bytes.clone(), *len)))
    };
    let tree: Tree = folders.into_iter().chain(restored.files.iter().map(content)).collect();
    files.check_room(&tree)?;
    files.make_directory(&root)?;
    files.write(&root, &tree)?;
    let source = files.host.origins.get(&path).copied().unwrap_or(Origin::UNKNOWN);
    let origin = Origin { revision: restored.revision, writer: None, is_restored: true, ..source };
    files.host.origins.extend(PARTS.map(|part| (format!("{root}/member{part}"), origin)));
    Ok(())
}

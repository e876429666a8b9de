//! Runs a random workload on a standalone server or an ensemble, and records the tree after every transaction.
//!
//! The trees come from the memory of the running servers. Requests are sent one at a time and sessions never expire,
//! so every transaction is observed.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use zookeeper::database::Files;
use zookeeper::request::{CreateMode, CreateNode, Request, Write};
use zookeeper::server::quorum::ServerId;
use zookeeper::tree::{Tree, ZOOKEEPER};
use zookeeper::{Acl, Stat, Zxid, on_disk};

use super::{Dice, Folder, data_files};
use crate::server::ensemble::lab::{Client, Lab};

/// Few paths and values, so that equal transactions recur.
const PATHS: [&str; 6] = ["/a", "/a/x", "/a/y", "/b", "/z", "/z/x"];
const VALUES: usize = 3;
/// The start of every value.
pub(super) const VALUE: &str = "value-";
/// A node of this size fills a snapshot chunk, so that the nodes after it are written later than the nodes before it.
const BALLAST_BYTES: usize = 66_000;

/// The data and stat of each node outside `/zookeeper`.
pub(super) type Nodes = BTreeMap<String, (Option<Bytes>, Stat)>;

pub(super) fn nodes(tree: &Tree) -> Nodes {
    let own = tree.nodes().filter(|(path, _)| !path.is_empty() && !path.starts_with(ZOOKEEPER));
    own.map(|(path, node)| (path.to_owned(), (node.data.clone(), node.stat))).collect()
}

/// The directory of one stopped server, and the truth about it.
#[derive(Default)]
pub(super) struct History {
    pub(super) folder: Folder,
    /// The directory at earlier times.
    pub(super) backups: Vec<Folder>,
    /// The tree after each transaction.
    pub(super) trees: BTreeMap<Zxid, Nodes>,
    /// Transactions that only an isolated leader logged, and that the ensemble discarded.
    pub(super) uncommitted: BTreeSet<Zxid>,
    /// The last transaction in the directory.
    pub(super) last: Zxid,
}

struct Run<'a> {
    dice: &'a mut Dice,
    lab: Lab,
    /// The server whose directory is examined.
    subject: ServerId,
    client: Option<Client>,
    history: History,
}

impl History {
    pub(super) fn generate(dice: &mut Dice) -> History {
        let lab = lab(dice);
        let subject = dice.pick(lab.ids()).expect("a server");
        let mut run = Run { dice, lab, subject, client: None, history: History::default() };
        run.observe();
        if run.dice.one_in(5) {
            run.call(Request::Write(create(
                "/m",
                vec![b'm'; BALLAST_BYTES],
                CreateMode::Persistent,
            )));
        }
        for _ in 0..10 + run.dice.below(60) {
            run.step();
        }
        run.stop();
        if run.dice.one_in(3) {
            purge(&mut run.history.folder, 1 + run.dice.below(3));
        }
        run.history
    }
}

fn lab(dice: &mut Dice) -> Lab {
    let servers = if dice.one_in(2) { 1 } else { 3 };
    let mut lab = Lab::of(servers.into(), servers, |_| {});
    let snapshot_count = dice.pick([8, 16, 40, 1000]).expect("a number");
    let commit_log_count = dice.pick([2, 500]).expect("a number");
    for machine in lab.machines.values_mut() {
        let config = &mut machine.config;
        config.snapshot_count = snapshot_count;
        config.session_timeout_min_ms = Some(i32::MAX / 2);
        config.session_timeout_max_ms = config.session_timeout_min_ms;
        config.ensemble.take_if(|_| servers == 1);
        config.ensemble.iter_mut().for_each(|one| one.commit_log_count = commit_log_count);
    }
    lab.started()
}

impl Run<'_> {
    fn step(&mut self) {
        match self.dice.below(40) {
            0 => self.restart(),
            1 => self.crash_during_a_write(),
            2 => {
                self.call(Request::CloseSession);
                self.client = None;
            }
            3..=5 => self.back_up(),
            // Snapshots advance only with the clock, so they span several transactions.
            6..=17 => {
                self.lab.tick_ms(1);
                self.lab.settle();
            }
            18..=21 => {
                let writes = vec![self.write(), self.write()];
                self.call(Request::Multi(writes));
            }
            _ => {
                let write = self.write();
                self.call(Request::Write(write));
            }
        }
    }

    /// Returns a write that usually succeeds.
    fn write(&mut self) -> Write {
        let path = self.dice.pick(PATHS).expect("a path");
        let value = format!("{VALUE}{}", self.dice.below(VALUES));
        let exists = self.history.trees.values().last().is_some_and(|tree| tree.contains_key(path));
        match (exists, self.dice.below(4)) {
            (true, 0) => Write::Delete { path: path.into(), version: -1 },
            (true, _) => {
                Write::SetData { path: path.into(), data: Some(value.into()), version: -1 }
            }
            (false, 0) => create(path, value.into(), CreateMode::Ephemeral),
            (false, _) => create(path, value.into(), CreateMode::Persistent),
        }
    }

    /// Returns a client of the leader, or of the standalone server.
    fn client(&mut self) -> Client {
        let server = self.lab.leader().unwrap_or(self.subject);
        let client = self.client.unwrap_or_else(|| self.lab.connect(server));
        self.observe();
        *self.client.insert(client)
    }

    fn call(&mut self, request: Request) {
        let client = self.client();
        assert!(self.lab.call(client, request).is_some(), "the servers respond");
        self.observe();
    }

    fn observe(&mut self) {
        for id in self.lab.serving() {
            let database = self.lab.view(id).database().expect("it serves");
            self.history.trees.insert(database.last_processed, nodes(&database.tree));
        }
    }

    /// Stops a server and starts it again. In an ensemble, the other servers continue meanwhile.
    fn restart(&mut self) {
        let id = self.dice.pick(self.lab.ids()).expect("a server");
        self.lab.kill(id);
        self.start_after_others(id);
    }

    fn start_after_others(&mut self, id: ServerId) {
        self.await_service(self.lab.ids().len() - 1);
        for _ in 0..self.dice.below(4) * self.lab.serving().len() {
            let write = self.write();
            self.call(Request::Write(write));
        }
        self.lab.boot(id);
        self.await_service(self.lab.ids().len());
    }

    fn await_service(&mut self, servers: usize) {
        self.client = None;
        let is_ready =
            |lab: &Lab| lab.serving().len() == servers && (servers < 2 || lab.leader().is_some());
        let has_recovered = (0..200).any(|_| {
            self.lab.pass_ms(50);
            is_ready(&self.lab)
        });
        assert!(has_recovered, "{servers} servers serve");
        self.observe();
    }

    /// Kills the leader or the standalone server after it has logged a write that nobody has acknowledged.
    fn crash_during_a_write(&mut self) {
        let (client, write) = (self.client(), self.write());
        let id = client.server;
        self.lab.isolated = vec![id];
        self.lab.send(client, Request::Write(write));
        if self.lab.ids().len() > 1 {
            self.lab.settle();
            let last = self.observe_disk(id);
            self.history.uncommitted.insert(last);
            self.back_up();
        }
        self.lab.kill(id);
        self.lab.isolated.clear();
        self.start_after_others(id);
    }

    /// Records the tree that a server would restore, and returns its last transaction.
    fn observe_disk(&mut self, id: ServerId) -> Zxid {
        let restored = Files::of(&data_files(&self.folder(id))).restore().expect("it is intact");
        let last = restored.database.last_processed;
        self.history.trees.entry(last).or_insert_with(|| nodes(&restored.database.tree));
        last
    }

    fn back_up(&mut self) {
        let folder = self.folder(self.subject);
        self.history.backups.push(folder);
    }

    /// Ends with a clean stop, or with a power failure during a write.
    fn stop(&mut self) {
        if self.dice.one_in(2) {
            self.lab.pass_ms(20);
        } else {
            let (client, write) = (self.client(), self.write());
            self.lab.send(client, Request::Write(write));
            // All or nothing: torn writes are a kind of damage.
            let survives = self.dice.one_in(2);
            self.lab.power_cut(self.subject, &mut |_| survives);
        }
        self.history.last = self.observe_disk(self.subject);
        self.history.folder = self.folder(self.subject);
    }

    fn folder(&self, id: ServerId) -> Folder {
        let machine = &self.lab.machines[&id];
        let mut files = on_disk::files(&machine.disk, &machine.config.snapshot_dir()).unwrap();
        // A power failure can leave a new file empty. That is a kind of damage too.
        files.retain(|file| !file.is_empty());
        let entry = |file: &files::DataFile| {
            let path = file.path[machine.config.data_dir.len() + 1..].to_owned();
            (path, file.range(0, file.len()).unwrap().to_vec())
        };
        let myid =
            machine.config.ensemble.as_ref().map(|_| ("myid".into(), format!("{id}").into()));
        files.iter().map(entry).chain(myid).collect()
    }
}

fn create(path: &str, data: Vec<u8>, mode: CreateMode) -> Write {
    let acl = vec![Acl::world(Acl::ALL)];
    let node = CreateNode { path: path.into(), data: Some(data.into()), acl, mode };
    Write::Create { node, with_stat: false }
}

/// Keeps the newest complete snapshots and the logs that they need, as `PurgeTxnLog` does.
fn purge(folder: &mut Folder, snapshots_kept: usize) {
    let Files { mut snapshots, logs } = Files::of(&data_files(folder));
    snapshots.retain(|snapshot| snapshot.read(i32::MAX).is_ok());
    let (old, kept) = snapshots.split_at(snapshots.len().saturating_sub(snapshots_kept));
    let needed = logs.iter().rposition(|log| log.zxid <= kept[0].zxid).unwrap_or(0);
    let old = old.iter().map(|snapshot| &snapshot.file);
    for file in old.chain(logs[..needed].iter().map(|log| &log.file)) {
        folder.remove(&file.path);
    }
}

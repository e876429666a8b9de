//! Three replicas of `raftexample` in a page. Their disks are in IndexedDB, so their keys survive a reload.
//!
//! Run `trunk serve` in this folder. `page.rs` has the DOM calls.
#![cfg(target_arch = "wasm32")]

mod page;

use std::collections::VecDeque;

use futures_util::StreamExt as _;
use quorarium_core::{Error, Event, IndexedDb, Replica};
use raftexample::Map;
use wasm_bindgen::prelude::*;

use page::{Input, show};

const IDS: [u64; 3] = [1, 2, 3];

/// A running replica with its disk. Dropping it is a power cut.
struct Machine {
    db: IndexedDb,
    replica: Replica<Map>,
}

#[derive(Default)]
struct Cluster {
    machines: Vec<Machine>,
    /// The commands that wait for a leader.
    waiting: VecDeque<Vec<u8>>,
    /// Whether the status waits for a leader of all three.
    is_starting: bool,
}

#[wasm_bindgen(start)]
fn start() {
    wasm_bindgen_futures::spawn_local(async {
        if let Err(error) = serve().await {
            page::stop(&format!("Stopped: {error}. Reload to try again."));
        }
    });
}

/// Handles one input at a time, because a flush borrows its disk until it ends.
async fn serve() -> Result<(), Error> {
    let mut cluster = Cluster { is_starting: true, ..Cluster::default() };
    for id in IDS.into_iter().rev() {
        cluster.start(id).await?;
    }
    cluster.found_if_new()?;
    show("status", "Electing a leader…");
    let (sender, mut inputs) = page::listen(&IDS);
    page::tick_soon(&sender);
    while let Some(input) = inputs.next().await {
        let is_tick = matches!(input, Input::Tick);
        cluster.handle(input).await?;
        cluster.lead();
        while cluster.work().await? > 0 {}
        IDS.into_iter().try_for_each(|id| page::draw(id, &mut cluster))?;
        if is_tick {
            page::tick_soon(&sender);
        }
    }
    Ok(())
}

impl Cluster {
    /// This page sees all disks, so it can tell a new cluster from a replica whose disk the browser has deleted. A
    /// program that sees only its own disk cannot, and must leave the founding to its operator.
    fn found_if_new(&mut self) -> Result<(), Error> {
        if self.machines.iter().any(|machine| machine.replica.applied_index() > 0) {
            return Ok(());
        }
        let Machine { db, replica } = self.machine(1).expect("all replicas have started");
        raftexample::found(&IDS, db.disk())?;
        *replica = raftexample::start(1, &[], db.disk())?;
        Ok(())
    }

    /// A replica on an empty disk gets its state from the leader.
    async fn start(&mut self, id: u64) -> Result<(), Error> {
        // An early version of this page ran replica 1 alone, and its log may not list the members.
        let empty = self.machines.iter().filter(|it| it.replica.applied_index() == 0).count();
        let members: &[u64] = if id == 1 && empty == IDS.len() - 1 { &[1] } else { &[] };
        let name = if id == 1 { "raftexample".to_owned() } else { format!("raftexample-{id}") };
        let mut db = IndexedDb::open(&name).await?;
        let replica = raftexample::start(id, members, db.disk())?;
        self.machines.push(Machine { db, replica });
        Ok(())
    }

    fn machine(&mut self, id: u64) -> Option<&mut Machine> {
        self.machines.iter_mut().find(|machine| machine.replica.id() == id)
    }

    async fn handle(&mut self, input: Input) -> Result<(), Error> {
        match input {
            Input::Tick => self.machines.iter_mut().try_for_each(|it| it.replica.tick())?,
            Input::Put(key, value) => {
                self.waiting.push_back(raftexample::put(&key, &value));
                self.is_starting = false;
                show("status", "Waiting for a leader and a majority…");
            }
            Input::Compact(id) => self.machine(id).into_iter().for_each(|it| it.replica.compact()),
            Input::Power(id) if self.machine(id).is_some() => {
                self.machines.retain(|it| it.replica.id() != id);
                show("status", &format!("Replica {id} has lost power."));
            }
            Input::Power(id) => self.start(id).await?,
        }
        Ok(())
    }

    /// Gives the leader its requests.
    fn lead(&mut self) {
        let mut replicas = self.machines.iter_mut().map(|machine| &mut machine.replica);
        let Some(leader) = replicas.find(|it| it.leader() == Some(it.id())) else { return };
        // The cluster of an earlier version of this page can lack members.
        let missing = IDS.into_iter().find(|id| !leader.members().voters.contains(id));
        if missing.is_none() && std::mem::take(&mut self.is_starting) {
            show("status", "Ready.");
        }
        let added = missing.map(|id| leader.add_voter(id));
        let proposed = self.waiting.pop_front().map(|command| leader.propose(command));
        // The next tick tries the member again.
        if let Some(Err(error)) = proposed.or(added.filter(|it| *it != Err(Error::Busy))) {
            show("status", &format!("Not saved: {error}."));
        }
    }

    /// Lets each replica work, and delivers its messages. Returns their number.
    async fn work(&mut self) -> Result<usize, Error> {
        let mut messages = Vec::new();
        for Machine { db, replica } in &mut self.machines {
            match replica.work_and_flush(db).await {
                Ok(output) => {
                    messages.extend(output.messages);
                    output.events.into_iter().for_each(report);
                }
                // The next flush includes the changes.
                Err(error @ (Error::QuotaExceeded | Error::Unavailable(_))) => {
                    show("status", &format!("Not saved yet: {error}."));
                }
                Err(error) => return Err(error),
            }
        }
        for (to, message) in &messages {
            self.machine(*to).map_or(Ok(()), |machine| machine.replica.receive(message))?;
        }
        Ok(messages.len())
    }
}

fn report(event: Event<String>) {
    if let Event::Applied(_, key) = event {
        show("status", &format!("Saved {key}."));
    } else if let Event::Interrupted(_) = event {
        show("status", "The leader has stepped down. The next one may still commit the write.");
    }
}

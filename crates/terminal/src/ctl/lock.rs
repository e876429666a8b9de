//! `etcdctl lock` and `etcdctl elect`, which follow the recipe of etcd's `concurrency` package.
//!
//! A client writes a key under the name, with a lease of its own. It has the lock once its key is the oldest.

use etcd::mvcc::{KeyRange, prefix_end};
use etcd::request::Reply;
use sim::engine::etcd::{
    Command, Compare, CompareResult, CompareTarget, Delete, Keys, LeaseCommand, Put, Txn,
    TxnRequest,
};
use sim::{Node, World};

use super::job::{self, Work};
use super::lease::Renewal;
use super::{Ran, Run, bad_arguments, keys_of, not_simulated, view_of};

/// The TTL of a session that names none.
const SESSION_S: i64 = 60;

/// A client's place in the queue.
#[derive(Clone, Debug)]
pub(super) struct Claim {
    queue: KeyRange,
    key: String,
    /// What the client prints when its turn comes.
    announcement: Option<String>,
    /// The revision at which it last looked at the queue.
    seen: i64,
    /// What it prints if its lease expires.
    pub(super) expired: &'static str,
}

pub(super) fn lock(run: &mut Run<'_, '_>) -> Ran {
    match &run.arguments.operands.clone()[..] {
        [] => {
            Err(bad_arguments("lock takes a lock name argument and an optional command to execute"))
        }
        [name] => claim(run, name, None, run.arguments.number("ttl")),
        _ => Err(not_simulated("a command after the lock's name")),
    }
}

pub(super) fn elect(run: &mut Run<'_, '_>) -> Ran {
    match &run.arguments.operands.clone()[..] {
        [_] => Err(bad_arguments("no proposal argument but -l not set")),
        [name, proposal] => claim(run, name, Some(proposal), SESSION_S),
        _ => Err(bad_arguments(
            "elect takes one election name argument and an optional proposal argument",
        )),
    }
}

fn claim(run: &mut Run<'_, '_>, name: &str, proposal: Option<&str>, ttl_s: i64) -> Ran {
    run.format(&[])?;
    job::check(run)?;
    let ttl_s = if ttl_s > 0 { ttl_s } else { SESSION_S };
    let Reply::LeaseGrant(lease) =
        run.ask(Command::Lease(LeaseCommand::Grant { ttl_s, id: 0 }))?.reply
    else {
        unreachable!("a server answers with the reply to the request");
    };
    let (prefix, key) = (format!("{name}/"), format!("{name}/{:x}", lease.id));
    let is_new = Compare {
        target: CompareTarget::Create(0),
        key: key.clone(),
        result: CompareResult::Equal,
    };
    let value = proposal.unwrap_or_default().to_owned();
    let announcement = Some(format!("{key}\n{value}"));
    let put = TxnRequest::Put(Put { key: key.clone(), value, lease: lease.id, ..Put::default() });
    run.ask(Command::Txn(Txn { compares: vec![is_new], success: vec![put], failure: Vec::new() }))?;
    let queue = KeyRange::new(&prefix.clone().into(), &prefix_end(prefix.as_bytes()));
    let expired =
        if proposal.is_some() { "Error: elect: session expired" } else { "Error: session expired" };
    job::start(
        run,
        Work::Lease(Renewal::of(
            lease.id,
            Some(Claim { queue, key, announcement, seen: 0, expired }),
        )),
    )
}

impl Claim {
    /// Returns the text to print if the client's turn has just come. The real client learns that from a watch on its
    /// server, which has the same data at the same time.
    pub(super) fn turn(&mut self, world: &World, node: Node) -> Option<String> {
        self.announcement.as_ref()?;
        let revision = view_of(world, node)?.store()?.revision();
        if std::mem::replace(&mut self.seen, revision) == revision {
            return None;
        }
        let first = keys_of(world, node, &self.queue)?
            .into_iter()
            .min_by_key(|pair| pair.create_revision)?;
        self.announcement.take_if(|_| first.key == self.key)
    }

    /// Returns the request that leaves the queue.
    pub(super) fn release(&self) -> Command {
        Command::Delete(Delete {
            keys: Keys { key: self.key.clone(), ..Keys::default() },
            prev_kv: false,
        })
    }
}

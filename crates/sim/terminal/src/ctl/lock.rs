//! `etcdctl lock` and `etcdctl elect`, which follow the recipe of etcd's `concurrency` package.
//!
//! A client writes a key under the name, with a lease of its own. Its turn comes when no older key is left. Only
//! the holder watches its session, so a client whose lease ends in the queue still waits for its turn.

use std::sync::Arc;

use etcd::mvcc::{KeyRange, prefix_end};
use etcd::release::Version;
use etcd::request::Reply;
use shell::Output;
use sim::engine::Ended;
use sim::engine::etcd::{
    Command, Compare, CompareResult, CompareTarget, Delete, Keys, LeaseCommand, Put, Txn,
    TxnRequest,
};
use sim::{Node, World};

use super::client::Endpoint;
use super::job::{self, Work};
use super::lease::{Renewal, first_response_ns};
use super::untimed::Untimed;
use super::{Ran, Run, bad_arguments, keys_of, not_simulated, view_of};

/// The TTL of a session that names none.
const SESSION_S: i64 = 60;

/// A client of a lock or an election.
#[derive(Clone, Debug)]
pub(super) struct Claim {
    /// The prefix of all keys in the queue.
    prefix: String,
    /// `None` for a lock.
    proposal: Option<String>,
    /// The error of a lock whose key is gone when its turn comes.
    key_lost: &'static str,
    version: Version,
    first_response_ns: u64,
    /// The session's lease; 0 until it is granted.
    lease: i64,
    pub(super) renewal: Option<Renewal>,
    phase: Phase,
    /// The request that ends the phase.
    pub(super) pending: Option<Untimed>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    /// The client requests its lease.
    Granting,
    /// It writes its key.
    Joining,
    /// Its key has the revision `created`. It last looked at the queue at the revision `seen`.
    Waiting {
        created: i64,
        seen: i64,
    },
    Holding,
    /// The holder deletes its key after a signal.
    Releasing,
    /// A waiting client deletes its key after a signal.
    Canceling,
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
    let claim = Claim {
        prefix: format!("{name}/"),
        proposal: proposal.map(str::to_owned),
        key_lost: if run.is_before_3_5() {
            "lock lost on init"
        } else {
            "mutex: session is expired"
        },
        version: run.version(),
        first_response_ns: first_response_ns(run),
        lease: 0,
        renewal: None,
        phase: Phase::Granting,
        pending: Some(Untimed::new(
            Command::Lease(LeaseCommand::Grant { ttl_s, id: 0 }),
            run.version(),
        )),
    };
    job::start(run, Work::Claim(claim))
}

impl Claim {
    fn key(&self) -> String {
        format!("{}{:x}", self.prefix, self.lease)
    }

    /// Returns the next request, if one is due.
    pub(super) fn request(&mut self, now_ns: u64, endpoint: &Endpoint) -> Option<Command> {
        let own = self.pending.as_mut().and_then(|pending| pending.request(now_ns, endpoint));
        own.or_else(|| self.renewal.as_mut()?.request(now_ns))
    }

    /// Handles a response, and returns the exit status if the client ends.
    pub(super) fn receive(&mut self, ended: &Arc<Ended>, output: &mut Output) -> Option<u8> {
        if let Some(renewal) = &mut self.renewal {
            renewal.receive(&ended.answer.body, ended.at_ns);
        }
        let result = self.pending.as_mut()?.receive(ended, output)?;
        self.pending = None;
        match (self.phase, result.map(|answer| answer.reply)) {
            (Phase::Canceling, _) => return Some(fail(output, "context canceled")),
            (_, Err(error)) => return Some(fail(output, &error.message)),
            (Phase::Releasing, Ok(_)) => return Some(0),
            (Phase::Granting, Ok(Reply::LeaseGrant(lease))) => self.join(lease.id, ended.at_ns),
            (Phase::Joining, Ok(Reply::Txn(reply))) => {
                self.phase = Phase::Waiting { created: reply.header.revision, seen: 0 };
            }
            _ => unreachable!("a server sends the reply that belongs to the request"),
        }
        None
    }

    fn join(&mut self, lease: i64, now_ns: u64) {
        self.lease = lease;
        self.renewal = Some(Renewal::new(lease, now_ns, self.first_response_ns));
        let is_new = Compare {
            target: CompareTarget::Create(0),
            key: self.key(),
            result: CompareResult::Equal,
        };
        let value = self.proposal.clone().unwrap_or_default();
        let put = TxnRequest::Put(Put { key: self.key(), value, lease, ..Put::default() });
        let txn = Txn { compares: vec![is_new], success: vec![put], failure: Vec::new() };
        self.pending = Some(Untimed::new(Command::Txn(txn), self.version));
        self.phase = Phase::Joining;
    }

    /// Takes the client's turn if it has come. Returns the exit status if the client has lost its key or its session.
    pub(super) fn poll(
        &mut self,
        world: &World,
        server: Option<Node>,
        output: &mut Output,
    ) -> Option<u8> {
        if let Some(has_key) = server.and_then(|node| self.turn(world, node)) {
            self.phase = Phase::Holding;
            if has_key {
                output.line(&self.key());
                output.line(self.proposal.as_deref().unwrap_or_default());
            } else if self.proposal.is_none() {
                return Some(fail(output, self.key_lost));
            }
        }
        let has_expired = self.renewal.as_ref()?.has_ended(world.now_ns());
        let why =
            if self.proposal.is_some() { "elect: session expired" } else { "session expired" };
        (has_expired && self.phase == Phase::Holding).then(|| fail(output, why))
    }

    /// If no older key is left, returns whether the client's own key still exists. The real client learns that from a
    /// watch on its server, which has the same data at the same time.
    fn turn(&mut self, world: &World, node: Node) -> Option<bool> {
        let Phase::Waiting { created, seen } = self.phase else { return None };
        let revision = view_of(world, node)?.store()?.revision();
        // After a reconnect, the server may not have the client's key yet.
        if revision == seen || revision < created {
            return None;
        }
        self.phase = Phase::Waiting { created, seen: revision };
        let range = KeyRange::new(&self.prefix.clone().into(), &prefix_end(self.prefix.as_bytes()));
        let queue = keys_of(world, node, &range)?;
        let is_first = queue.iter().all(|pair| pair.create_revision >= created);
        is_first.then(|| queue.iter().any(|pair| pair.key == self.key()))
    }

    /// Starts to leave the queue after SIGINT or SIGTERM. Returns false if the client has no signal handler yet.
    pub(super) fn handle_signal(&mut self) -> bool {
        self.phase = match self.phase {
            Phase::Granting => return false,
            Phase::Releasing | Phase::Canceling => return true,
            Phase::Joining | Phase::Waiting { .. } => Phase::Canceling,
            Phase::Holding => Phase::Releasing,
        };
        let delete = Delete { keys: Keys::one(self.key()), prev_kv: false };
        self.pending = Some(Untimed::new(Command::Delete(delete), self.version));
        true
    }
}

/// Prints an error, and returns the exit status.
fn fail(output: &mut Output, message: &str) -> u8 {
    output.fail(1, &format!("Error: {message}"));
    output.status
}

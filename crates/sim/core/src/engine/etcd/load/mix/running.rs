//! Runs a mixed workload: holds its sessions and schedules their turns.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Mix;
use super::session::{Session, SessionHead};
use super::zipf::Zipf;
use crate::base::Node;
use crate::engine::Ended;
use crate::engine::etcd::Watch;
use crate::rng::Stream;
use crate::workload::{Host, LoadCommand, Quota, Running, Stored};

/// The maximum number of revisions that a future watch starts ahead.
const FUTURE: u64 = 1_000;

/// A running mixed workload.
#[derive(Clone, Debug)]
pub struct RunningMix {
    mix: Arc<Mix>,
    /// The client number of its first session.
    first_client: u32,
    quota: Quota,
    zipf: Zipf,
    sessions: Vec<Session>,
}

/// The workload's state in the saved metadata.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MixHead {
    #[serde(with = "crate::scenario::as_line")]
    mix: Mix,
    first_client: u32,
    quota: Quota,
    sessions: Vec<SessionHead>,
}

impl RunningMix {
    pub(super) fn start(mix: Mix, host: &mut dyn Host, first_client: u32) -> RunningMix {
        let (now_ns, nodes) = (host.now_ns(), host.spec().nodes);
        let clients = first_client..first_client + mix.clients;
        let session = |client| {
            let next_ns = mix.after_silence(mix.pace.first_ns(now_ns, client, mix.clients));
            Session::new(host.own_stream(client), client, nodes, next_ns)
        };
        let running = RunningMix {
            first_client,
            quota: Quota::new(now_ns, mix.until),
            zipf: Zipf::new(mix.distribution, mix.keys()),
            sessions: clients.map(session).collect(),
            mix: Arc::new(mix),
        };
        for (client, at_ns) in running.turns() {
            host.turn_at(client, at_ns);
        }
        running.start_watches(host);
        running
    }

    /// Spreads the watches over the cluster's initial members. One watch in four filters out puts, and one in four
    /// filters out deletions.
    fn start_watches(&self, host: &mut dyn Host) {
        let Mix { watches, slow_watches, future_watches, .. } = *self.mix;
        let punctual = watches + slow_watches;
        for number in 0..punctual + future_watches {
            let node = Node(1 + number % host.founders());
            let is_early = number >= punctual;
            let watch = Watch {
                keys: self.mix.all_keys(),
                revision: if is_early { future_revision(host) } else { 0 },
                prev_kv: true,
                progress_notify: true,
                no_put: number % 4 == 1,
                no_delete: number % 4 == 3,
            };
            host.watch(
                self.first_client,
                node,
                watch.into(),
                (watches..punctual).contains(&number),
            );
        }
    }

    /// When each session acts next, by client.
    fn turns(&self) -> impl Iterator<Item = (u32, u64)> {
        let sessions = (self.first_client..).zip(&self.sessions);
        sessions.filter_map(|(client, session)| Some((client, session.next_ns?)))
    }

    fn session(&mut self, client: u32) -> &mut Session {
        &mut self.sessions[(client - self.first_client) as usize]
    }
}

/// Draws a revision that a busy cluster reaches within seconds or minutes.
fn future_revision(host: &mut dyn Host) -> i64 {
    let now = host.newest_server().map_or(1, |server| server.status().revision);
    let ahead = 1 + host.shared_stream().below(FUTURE);
    now + ahead.cast_signed()
}

impl Running for RunningMix {
    fn payload(&self) -> LoadCommand {
        LoadCommand::Mix((*self.mix).clone())
    }

    fn quota(&self) -> &Quota {
        &self.quota
    }

    fn clients(&self) -> (u32, u32) {
        (self.first_client, self.mix.clients)
    }

    fn turn(&mut self, host: &mut dyn Host, client: u32) {
        let (mix, place) = (Arc::clone(&self.mix), (client - self.first_client) as usize);
        let session = &mut self.sessions[place];
        let turn = session.turn(host, &mix, &self.zipf);
        if turn.tried.is_none() {
            self.quota.begin();
        }
        if turn.command.is_on_stream() {
            // The stream stays on one server, and its messages have no response to wait for.
            host.send_on_stream(
                client,
                Node(1 + client % host.founders()),
                (*turn.command).clone(),
            );
            session.abandon(host.now_ns(), &mix);
            return session.next_ns.into_iter().for_each(|at_ns| host.turn_at(client, at_ns));
        }
        let leader = if turn.command.is_for_leader() { host.leader() } else { None };
        let retry = turn.tried.map(|tried| (tried.first, tried.outcome));
        host.attempt(client, leader.unwrap_or(turn.node), &turn.command, turn.patience_ns, retry);
    }

    fn ended(&mut self, host: &mut dyn Host, client: u32, ended: &Ended, resends_writes: bool) {
        let (now_ns, nodes) = (host.now_ns(), host.spec().nodes);
        let mix = Arc::clone(&self.mix);
        let session = self.session(client);
        session.came_back(now_ns, &mix, ended, nodes, resends_writes);
        if let Some(at_ns) = session.next_ns {
            host.turn_at(client, at_ns);
        }
    }

    fn tries_again(&self) -> bool {
        true
    }

    fn streams(&mut self) -> Vec<&mut Stream> {
        self.sessions.iter_mut().map(Session::stream).collect()
    }

    /// Resumes the sessions whose pending operation will never get a response, after a think time.
    fn wake(&mut self, now_ns: u64) -> Vec<(u32, u64)> {
        self.sessions.iter_mut().for_each(Session::log_out);
        let idle = self.sessions.iter_mut().filter(|session| session.next_ns.is_none());
        idle.for_each(|session| session.abandon(now_ns, &self.mix));
        self.turns().collect()
    }
}

impl Stored for RunningMix {
    type Head = MixHead;

    fn head(&self) -> MixHead {
        MixHead {
            mix: (*self.mix).clone(),
            first_client: self.first_client,
            quota: self.quota,
            sessions: self.sessions.iter().map(Session::head).collect(),
        }
    }

    fn resume(seed: u64, head: MixHead) -> RunningMix {
        let MixHead { mix, first_client, quota, sessions } = head;
        let zipf = Zipf::new(mix.distribution, mix.keys());
        let sessions = (first_client..).zip(sessions);
        let sessions = sessions.map(|(client, head)| Session::resume(seed, client, head));
        let sessions = sessions.collect();
        RunningMix { first_client, quota, zipf, sessions, mix: Arc::new(mix) }
    }
}

//! Lines about a server's start, its elections, its members, its slowness and its exit.

use ::etcd::flags::print_duration;
use ::etcd::membership::Member;
use ::etcd::server::{REMOVED, TERMINATED, Warning};
use etcd_output::json;
use etcd_output::log::log_line;
use raft::Role;

use super::Level::{self, Fatal, Info, Panic, Warn};
use super::{Metrics, Process, ServerLog, Writer};
use crate::engine::etcd::Event;
use crate::machine::KILLED;

impl Writer<'_> {
    pub(super) fn started(&mut self, data_dir: &str) {
        let (data_dir, config) = (data_dir.to_owned(), self.view.config());
        let (name, path, version, forced) = (
            json::string(&config.name),
            json::string(&data_dir),
            config.version,
            config.forces_new_cluster,
        );
        let (tick, election) =
            (print_duration(config.tick_ns), print_duration(config.election_timeout_ns()));
        self.log.metrics = Metrics::default();
        self.log.process = Process {
            data_dir,
            publishes_ns: Some(self.now_ns),
            compaction: (0, self.now_ns),
            ..Process::default()
        };
        self.line(
            Info,
            "embed/etcd.go:323",
            "starting an etcd server",
            format_args!(
                r#""etcd-version":"{version}","name":{name},"data-dir":{path},"force-new-cluster":{forced},"heartbeat-interval":"{tick}","election-timeout":"{election}","quota-backend-bytes":{}"#,
                config.quota_backend_bytes.cast_signed()
            ),
        );
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "most events have no line")]
    pub(super) fn reported(&mut self, event: &Event) {
        match *event {
            Event::Booted { commit, .. } => self.booted(commit),
            Event::BecameRole { role, term } => self.became(role, term),
            Event::LeaderChanged { leader, term } if leader != raft::NONE => {
                self.log.metrics.leader_changes += 1;
                let message =
                    format!("raft.node: {:x} elected leader {leader:x} at term {term}", self.id);
                self.line(Info, "raft etcdserver/zap_raft.go:77", &message, format_args!(""));
            }
            // Only an entry that writes no key can change members, alarms or the compact revision.
            Event::Applied { revision, .. }
                if std::mem::replace(&mut self.log.process.revision, revision) == revision =>
            {
                self.compare_state();
            }
            Event::StoreRestored { revision, .. } => self.log.process.revision = revision,
            Event::Ready => {
                self.log.process.publishes_ns = None;
                self.line(
                    Info,
                    "embed/serve.go:125",
                    "ready to serve client requests",
                    format_args!(""),
                );
            }
            Event::CompactionFinished { revision } => self.compacted(revision),
            Event::Warned(warning) => self.warned(warning),
            _ => {}
        }
    }

    fn booted(&mut self, commit: u64) {
        let (id, cluster) = (self.id, self.view.cluster_id());
        let ids = format!(r#""cluster-id":"{cluster:x}","local-member-id":"{id:x}""#);
        if commit == 0 {
            self.line(
                Info,
                "etcdserver/raft.go:506",
                "starting local member",
                format_args!("{ids}"),
            );
        } else if self.view.config().forces_new_cluster {
            let is_removal = |entry: &&raft::Entry| {
                entry.entry_type == raft::EntryType::ConfChange
                    && raft::ConfChange::decode(&entry.data).is_ok_and(|change| change.id == 0)
            };
            // The entries that remove the other members have no proposal ID.
            let last = self.view.entries(commit.saturating_sub(128)..commit + 1);
            let stored = commit - last.iter().rev().take_while(is_removal).count() as u64;
            let fields =
                format_args!(r#"{ids},"wal-commit-index":{stored},"commit-index":{commit}"#);
            self.line(Info, "etcdserver/raft.go:628", "forcing restart member", fields);
            self.log.process.members = self.logged_members(commit);
        } else {
            self.line(
                Info,
                "etcdserver/raft.go:556",
                "restarting local member",
                format_args!(r#"{ids},"commit-index":{commit}"#),
            );
        }
    }

    /// Returns the members that the log has added. A forced start adds and removes them in one step.
    fn logged_members(&self, commit: u64) -> Vec<Member> {
        let mut cluster = ::etcd::membership::Cluster::default();
        let entries = self.view.entries(0..commit + 1);
        let changes =
            entries.iter().filter(|entry| entry.entry_type == raft::EntryType::ConfChange);
        for change in changes.filter_map(|entry| raft::ConfChange::decode(&entry.data).ok()) {
            // Other changes have no member in their context.
            let _ = cluster.add(change.node_id, &change.context);
        }
        cluster.members().cloned().collect()
    }

    /// Logs a line of the raft library, which starts with the member ID.
    pub(super) fn raft(&mut self, level: Level, message: &str) {
        let caller = if level == Warn {
            "raft etcdserver/zap_raft.go:85"
        } else {
            "raft etcdserver/zap_raft.go:77"
        };
        self.line(level, caller, &format!("{:x} {message}", self.id), format_args!(""));
    }

    fn became(&mut self, role: Role, term: u64) {
        let led_term = std::mem::replace(
            &mut self.log.process.led_term,
            (role == Role::Leader).then_some(term),
        );
        let name = match role {
            Role::Follower => "follower",
            Role::PreCandidate => "pre-candidate",
            Role::Candidate => "candidate",
            Role::Leader => "leader",
        };
        if role == Role::Follower && led_term == Some(term) {
            self.raft(Warn, "stepped down to follower since quorum is not active");
        } else if role == Role::PreCandidate {
            self.raft(Info, &format!("is starting a new election at term {term}"));
        }
        self.raft(Info, &format!("became {name} at term {term}"));
        if role == Role::PreCandidate {
            self.raft(Info, &format!("received MsgPreVoteResp from {:x} at term {term}", self.id));
        }
    }

    /// Logs the changes of members and alarms since the last call.
    fn compare_state(&mut self) {
        let (Some(cluster), Some(status), Some(store)) =
            (self.view.cluster(), self.view.status_reply(), self.view.store())
        else {
            return;
        };
        if self.log.process.compaction.0 != store.compact_revision() {
            self.log.process.compaction = (store.compact_revision(), self.now_ns);
        }
        let before =
            std::mem::replace(&mut self.log.process.members, cluster.members().cloned().collect());
        for member in before.iter().filter(|member| cluster.member(member.id).is_none()) {
            self.log.metrics.active_peers.remove(&member.id);
            self.member(
                "membership/cluster.go:473",
                "removed member",
                [
                    "removed-remote-peer-id",
                    "removed-remote-peer-urls",
                    "removed-remote-peer-is-learner",
                ],
                member,
            );
        }
        for member in
            cluster.members().filter(|member| before.iter().all(|known| known.id != member.id))
        {
            self.member(
                "membership/cluster.go:421",
                "added member",
                ["added-peer-id", "added-peer-peer-urls", "added-peer-is-learner"],
                member,
            );
        }
        let before = std::mem::replace(&mut self.log.process.alarms, status.alarms.clone());
        for alarm in status.alarms.iter().filter(|alarm| !before.contains(alarm)) {
            let fields =
                format_args!(r#""alarm":"{}","from":"{:x}""#, alarm.kind.name(), alarm.member_id);
            self.line(Warn, "etcdserver/apply.go:753", "alarm raised", fields);
        }
    }

    fn member(
        &mut self,
        caller: &str,
        message: &str,
        [id_key, urls_key, learner_key]: [&str; 3],
        member: &Member,
    ) {
        let (cluster, own, urls) =
            (self.view.cluster_id(), self.id, json::strings(&member.peer_urls));
        let Member { id, is_learner, .. } = member;
        self.line(
            Info,
            caller,
            message,
            format_args!(
                r#""cluster-id":"{cluster:x}","local-member-id":"{own:x}","{id_key}":"{id:x}","{urls_key}":{urls},"{learner_key}":{is_learner}"#
            ),
        );
    }

    fn warned(&mut self, warning: Warning) {
        let took = |ns, expected| {
            format!(r#""took":"{}","expected-duration":"{expected}""#, print_duration(ns))
        };
        let (caller, fields) = match warning {
            Warning::SlowApply { took_ns } => {
                ("etcdserver/util.go:183", took(took_ns, "100ms") + r#","prefix":"""#)
            }
            Warning::SlowRead { took_ns } => (
                "etcdserver/util.go:183",
                took(took_ns, "100ms") + r#","prefix":"read-only range ""#,
            ),
            Warning::SlowSync { took_ns } => ("wal/wal.go:805", took(took_ns, "1s")),
            Warning::LateHeartbeat { to, exceeded_ns } => {
                self.log.metrics.late_heartbeats += 1;
                let tick_ns = self.view.config().tick_ns;
                let [tick, expected, exceeded] =
                    [tick_ns, 2 * tick_ns, exceeded_ns].map(print_duration);
                let fields = format!(
                    r#""to":"{to:x}","heartbeat-interval":"{tick}","expected-duration":"{expected}","exceeded-duration":"{exceeded}""#
                );
                ("etcdserver/raft.go:428", fields)
            }
        };
        self.line(Warn, caller, warning.message(), format_args!("{fields}"));
    }

    pub(super) fn ticked(&mut self) {
        self.check_reads();
        let (config, id) = (self.view.config(), self.id);
        let timeout_ns = config.request_timeout_ns();
        if self.log.process.publishes_ns.is_none_or(|since_ns| self.now_ns < since_ns + timeout_ns)
        {
            return;
        }
        self.log.process.publishes_ns = Some(self.now_ns);
        let attributes =
            json::string(&format!("{{Name:{} ClientURLs:[{}]}}", config.name, config.client_url));
        self.line(
            Warn,
            "etcdserver/server.go:2195",
            "failed to publish local member to cluster through raft",
            format_args!(
                r#""local-member-id":"{id:x}","local-member-attributes":{attributes},"request-path":"/0/members/{id:x}/attributes","publish-timeout":"{}","error":"etcdserver: request timed out""#,
                print_duration(timeout_ns)
            ),
        );
    }
}

/// How a process ended, as its exit status.
#[derive(Clone, Copy)]
enum Exit {
    Removed = 0,
    Failed = 1,
    Panicked = 2,
    Killed = 137,
    Terminated = 143,
}

impl Exit {
    /// A server reports its end only as etcd's message.
    fn of(reason: &str) -> Exit {
        match reason {
            TERMINATED => Exit::Terminated,
            KILLED => Exit::Killed,
            REMOVED => Exit::Removed,
            _ if reason.contains("Was the raft log corrupted") => Exit::Panicked,
            _ => Exit::Failed,
        }
    }
}

/// Returns the exit status of a process that ended for this reason.
pub fn exit_status(reason: &str) -> u8 {
    Exit::of(reason) as u8
}

pub(super) fn exited(log: &mut ServerLog, now_ns: u64, reason: &str) {
    let mut line = |level, caller, message: &str, fields: &str| {
        log.push(log_line(level, now_ns, caller, message, fields));
    };
    let error = |text| format!(r#""error":{}"#, json::string(text));
    match Exit::of(reason) {
        Exit::Killed => {}
        Exit::Terminated => line(
            Info,
            "osutil/interrupt_unix.go:64",
            "received signal; shutting down",
            r#""signal":"terminated""#,
        ),
        Exit::Removed => {
            line(Warn, "etcdserver/server.go:1156", "server error", &error(reason));
            line(
                Warn,
                "etcdserver/server.go:1157",
                "data-dir used by this member must be removed",
                "",
            );
        }
        Exit::Panicked => {
            let message = &reason[reason.find("tocommit").unwrap_or(0)..];
            line(Panic, "raft etcdserver/zap_raft.go:101", message, "");
            log.push(format!("panic: {message}"));
        }
        Exit::Failed => match reason
            .split_once(": ")
            .filter(|(step, _)| step.starts_with("failed to") || *step == "discovery failed")
        {
            Some((step, why)) if step.contains("purge") => {
                line(Fatal, "etcdserver/server.go:904", step, &error(why));
            }
            Some((step, why)) => line(Fatal, "etcdmain/etcd.go:204", step, &error(why)),
            None => line(Fatal, "etcdmain/etcd.go:204", "discovery failed", &error(reason)),
        },
    }
}

//! Stores the dynamic configuration on disk.
//!
//! ```text
//! myid                         the server ID
//! zoo.cfg                      dynamicConfigFile=<path of the active configuration>
//! zoo.cfg.dynamic.<version>    each configuration that has been active
//! zoo.cfg.dynamic.next         the proposed configuration, with its version
//! zoo.cfg.dynamic.previous     a proposal found at startup
//! ```
//!
//! Upstream reads and deletes `zoo.cfg.dynamic.next` at startup, so a second restart forgets the proposal. That
//! unblocks a server that is waiting for the quorum of an abandoned proposal. But if the proposal was committed, that
//! server can help elect a second leader. This implementation therefore moves the proposal to
//! `zoo.cfg.dynamic.previous`: an election still needs the proposal's quorum, but joining an established leader does
//! not.
//!
//! All files are in the data directory. `zoo.cfg` has only that one line, because the caller passes the other settings.
//! Without `reconfigEnabled`, only `myid` is used.
//!
//! Source: release-3.8, `QuorumPeerConfig.java`.

use std::sync::Arc;

use disk::Disk;

use super::pending_io::IoTask;
use super::{EnsembleConfig, Members, MembersError, Peer};
use crate::Zxid;
use crate::server::{Cause, Fatal, ServerConfig, boot};

const STATIC: &str = "zoo.cfg";
const DYNAMIC: &str = "zoo.cfg.dynamic";
const NEXT: &str = "zoo.cfg.dynamic.next";
const PREVIOUS: &str = "zoo.cfg.dynamic.previous";
const POINTER: &str = "dynamicConfigFile=";
/// Read limit for a configuration file. A list of 255 servers is far smaller.
const FILE_BYTES_MAX: u64 = 1 << 20;

fn path(config: &ServerConfig, name: &str) -> String {
    format!("{}/{name}", config.data_dir)
}

fn text(config: &ServerConfig, name: &str, disk: &Disk) -> Result<Option<String>, Fatal> {
    let Ok(file) = disk.open(&path(config, name)) else { return Ok(None) };
    let bytes = disk.read_range(file, 0..disk.len(file).min(FILE_BYTES_MAX));
    let bytes = bytes.map_err(|error| boot::unusable(&error))?;
    Ok(Some(String::from_utf8_lossy(&bytes).into_owned()))
}

fn invalid(config: &ServerConfig, name: &str, why: &dyn std::fmt::Display) -> Fatal {
    let path = path(config, name);
    let reason = format!("Invalid config, exiting abnormally: Error processing {path}: {why}");
    Fatal { reason, cause: Cause::Settings }
}

/// The configurations that a startup finds.
pub(super) struct Stored {
    pub(super) members: Arc<Members>,
    /// The last proposed configuration.
    pub(super) last_seen: Arc<Members>,
    /// Whether an earlier startup already found that proposal.
    pub(super) is_proposal_old: bool,
}

pub(super) fn read(
    server: &ServerConfig,
    config: &EnsembleConfig,
    disk: &Disk,
) -> Result<Stored, Fatal> {
    let is_dynamic = config.is_reconfig_enabled && !config.rejoins;
    let stored = if is_dynamic { in_force(server, disk)? } else { None };
    let members = stored.map_or_else(|| Arc::clone(&config.members), Arc::new);
    if !members.servers.contains_key(&server.server_id.into()) {
        let id = server.server_id;
        let reason = format!("java.lang.RuntimeException: My id {id} not in the peer list");
        return Err(Fatal { reason, cause: Cause::Removed });
    }
    let next = if is_dynamic { list(server, NEXT, disk)? } else { None };
    let previous = if is_dynamic && next.is_none() { list(server, PREVIOUS, disk)? } else { None };
    let is_proposal_old = previous.is_some();
    let last_seen = next.or(previous).map_or_else(|| Arc::clone(&members), Arc::new);
    Ok(Stored { members, last_seen, is_proposal_old })
}

fn in_force(server: &ServerConfig, disk: &Disk) -> Result<Option<Members>, Fatal> {
    let settings = text(server, STATIC, disk)?.unwrap_or_default();
    let pointer = settings.lines().find_map(|line| line.trim().strip_prefix(POINTER));
    let Some(name) = pointer.and_then(|path| path.rsplit('/').next()) else { return Ok(None) };
    let members = list(server, name, disk)?;
    let members = members.ok_or_else(|| invalid(server, name, &"No such file or directory"))?;
    let version = name.rsplit('.').next().and_then(Zxid::from_hex).unwrap_or_default();
    Ok(Some(Members { version, ..members }))
}

fn list(server: &ServerConfig, name: &str, disk: &Disk) -> Result<Option<Members>, Fatal> {
    let Some(text) = text(server, name, disk)? else { return Ok(None) };
    let members: Members = text.parse().map_err(|why: MembersError| invalid(server, name, &why))?;
    if members.voters().next().is_none() {
        return Err(invalid(server, name, &"there is no participant"));
    }
    Ok(Some(members))
}

/// Returns the file changes to make at startup, including those an operator would make beforehand.
pub(super) fn installed(
    server: &ServerConfig,
    config: &EnsembleConfig,
    stored: &Stored,
    disk: &Disk,
) -> Vec<IoTask> {
    let mut tasks = Vec::new();
    if !disk.exists(&path(server, "myid")) {
        tasks.extend(IoTask::replace(path(server, "myid"), format!("{}\n", server.server_id)));
    }
    if config.rejoins {
        tasks.extend(
            [PREVIOUS, NEXT, STATIC].map(|name| IoTask::Remove { path: path(server, name) }),
        );
    } else if stored.last_seen.version > stored.members.version && !stored.is_proposal_old {
        tasks.extend(IoTask::replace(path(server, PREVIOUS), stored.last_seen.to_string()));
        tasks.push(IoTask::Remove { path: path(server, NEXT) });
    }
    tasks
}

impl Peer {
    /// Records a proposed configuration.
    pub(super) fn see_members(&mut self, members: &Arc<Members>) {
        if !self.config.is_reconfig_enabled || members.version == self.last_seen.version {
            return;
        }
        (self.last_seen, self.is_proposal_old) = (Arc::clone(members), false);
        self.pending_io
            .extend(IoTask::replace(path(&self.running.config, NEXT), members.to_string()));
    }

    /// Writes the newly active configuration.
    pub(super) fn store_members(&mut self) {
        let server = &self.running.config;
        let dynamic = path(server, &format!("{DYNAMIC}.{:x}", self.members.version.0));
        let pointer = format!("{POINTER}{dynamic}\n");
        self.pending_io.extend(IoTask::replace(dynamic, self.members.lines()));
        self.pending_io.extend(IoTask::replace(path(server, STATIC), pointer));
        if self.last_seen.version <= self.members.version {
            self.last_seen = Arc::clone(&self.members);
            self.pending_io
                .extend([PREVIOUS, NEXT].map(|name| IoTask::Remove { path: path(server, name) }));
        }
    }
}

//! The configuration on disk.
//!
//! ```text
//! myid                         the server's number
//! zoo.cfg                      dynamicConfigFile=<path of the one in force>
//! zoo.cfg.dynamic.<version>    each configuration that was in force
//! zoo.cfg.dynamic.next         the one that is proposed, with its version
//! zoo.cfg.dynamic.previous     a proposal that a startup found
//! ```
//!
//! Upstream reads `zoo.cfg.dynamic.next` at startup and deletes it, so a second restart forgets the proposal. That frees a
//! server which waits for the quorum of an abandoned proposal. But if the proposal was committed, such a server can help
//! to elect a second leader. So here the proposal moves to `zoo.cfg.dynamic.previous`: an election still needs its quorum,
//! and joining an established leader does not.
//!
//! All lie in the data directory. `zoo.cfg` has only that line, since the other settings come with the process. Without
//! `reconfigEnabled` the last four are neither written nor read.
//! Source: release-3.8, `QuorumPeerConfig.java`.

use std::sync::Arc;

use disk::Disk;

use super::chores::Chore;
use super::{EnsembleConfig, Members, MembersError, Peer};
use crate::Zxid;
use crate::server::{Cause, Fatal, ServerConfig, boot};

const STATIC: &str = "zoo.cfg";
const DYNAMIC: &str = "zoo.cfg.dynamic";
const NEXT: &str = "zoo.cfg.dynamic.next";
const PREVIOUS: &str = "zoo.cfg.dynamic.previous";
const POINTER: &str = "dynamicConfigFile=";
/// What is read of such a file: the list of 255 servers takes a small part of it.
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
    /// The last one that was proposed.
    pub(super) last_seen: Arc<Members>,
    /// Whether an earlier startup has found that proposal already.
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

/// The file changes of a startup, including the operator's preparations.
pub(super) fn installed(
    server: &ServerConfig,
    config: &EnsembleConfig,
    stored: &Stored,
    disk: &Disk,
) -> Vec<Chore> {
    let mut chores = Vec::new();
    if !disk.exists(&path(server, "myid")) {
        chores.extend(Chore::replace(path(server, "myid"), format!("{}\n", server.server_id)));
    }
    if config.rejoins {
        chores.extend(
            [PREVIOUS, NEXT, STATIC].map(|name| Chore::Remove { path: path(server, name) }),
        );
    } else if stored.last_seen.version > stored.members.version && !stored.is_proposal_old {
        chores.extend(Chore::replace(path(server, PREVIOUS), stored.last_seen.to_string()));
        chores.push(Chore::Remove { path: path(server, NEXT) });
    }
    chores
}

impl Peer {
    /// Notes a configuration that is proposed.
    pub(super) fn see_members(&mut self, members: &Arc<Members>) {
        if !self.config.is_reconfig_enabled || members.version == self.last_seen.version {
            return;
        }
        (self.last_seen, self.is_proposal_old) = (Arc::clone(members), false);
        self.chores.extend(Chore::replace(path(&self.running.config, NEXT), members.to_string()));
    }

    /// Writes the configuration that is in force from now on.
    pub(super) fn store_members(&mut self) {
        let server = &self.running.config;
        let dynamic = path(server, &format!("{DYNAMIC}.{:x}", self.members.version.0));
        let pointer = format!("{POINTER}{dynamic}\n");
        self.chores.extend(Chore::replace(dynamic, self.members.lines()));
        self.chores.extend(Chore::replace(path(server, STATIC), pointer));
        if self.last_seen.version <= self.members.version {
            self.last_seen = Arc::clone(&self.members);
            self.chores
                .extend([PREVIOUS, NEXT].map(|name| Chore::Remove { path: path(server, name) }));
        }
    }
}

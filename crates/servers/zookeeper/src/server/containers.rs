//! Periodically deletes empty containers and expired TTL nodes.
//!
//! Upstream limits deletions to 10,000 per minute. This implementation has no rate limit.
//!
//! Source: release-3.8, `ContainerManager.java`.

use super::prepare::{Caller, Change};
use super::running::Running;
use super::{Effects, ServerConfig, ServerEvent};
use crate::stat::Owner;
use crate::tree::Node;

impl Running {
    /// Deletes every expired container and TTL node.
    pub(super) fn delete_containers(&mut self, effects: &mut Effects) {
        let now_ms = self.config.wall_ms(self.now_ns);
        let transient = self.database.tree.transient();
        let expired = transient.filter(|(_, node)| is_expired(node, now_ms, &self.config));
        let expired: Vec<String> = expired.map(|(path, _)| path.to_owned()).collect();
        for path in expired {
            effects.trace.push(ServerEvent::ContainerExpired { path: path.clone() });
            self.write(Caller::server(0), Change::DeleteContainer { path }, effects);
        }
    }
}

/// A container must have had a child. Otherwise a new container could be deleted before its client used it.
fn is_expired(node: &Node, now_ms: i64, config: &ServerConfig) -> bool {
    let (unused_max_ms, age_ms) = (config.container_unused_max_ms, now_ms - node.stat.mtime);
    node.children == 0
        && match node.stat.owner() {
            Owner::Container if node.stat.cversion > 0 => true,
            Owner::Container => unused_max_ms != 0 && age_ms > unused_max_ms,
            Owner::Ttl(ttl_ms) => ttl_ms != 0 && age_ms > ttl_ms,
            Owner::Nobody | Owner::Session(_) => false,
        }
}

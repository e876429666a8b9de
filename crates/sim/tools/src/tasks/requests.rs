//! Plans watches, keys with an owner, and transactions.

use phrase::say;
use sim::base::Node;
use sim::scenario::word::quoted;

use super::keys::{check_value, request};
use super::trial::{Planned, Trial};

/// Long enough to act before the expiry, and short enough to wait for it.
const TTL_S: u64 = 10;
/// The client that owns ephemeral znodes. `as owner vanish` lets its session expire, and leaves the console's.
const OWNER: &str = "owner";

impl Trial {
    pub(super) fn watch(&mut self, server: Option<Node>, key: &str) -> Planned {
        let verb = if self.is_etcd() { "watch" } else { "addWatch -m PERSISTENT" };
        self.send_for_key(server, verb, key)
    }

    pub(super) fn write_leased(&mut self, server: Option<Node>, key: &str, value: &str) -> Planned {
        let key = self.checked_key(key)?;
        check_value(value)?;
        let to = server.map_or_else(|| self.await_leader(), Ok)?;
        // No two lines have the same position, so no earlier button has used this ID.
        let id = self.world.recorded_count() + 1;
        self.because(say!(
            "The key needs a lease first. It ends after {TTL_S} s, unless a client renews it."
        ));
        self.ask(&self.addressed(to, &format!("lease grant {TTL_S} --id {id:x}")))?;
        self.send(Some(to), &request(&format!("put --lease={id:x}"), &[&key, value]))
    }

    /// An ephemeral znode must be new, so an existing path gets a sequence number.
    pub(super) fn create_ephemeral(
        &mut self,
        server: Option<Node>,
        key: &str,
        value: &str,
    ) -> Planned {
        let path = self.checked_key(key)?;
        check_value(value)?;
        let to = server.or_else(|| self.leader_if_any());
        let verb = if self.value(&path).is_some() { "create -s -e" } else { "create -e" };
        let on = to.map_or_else(String::new, |node| format!("on {node} "));
        self.act(&format!("as {OWNER} {on}{}", request(verb, &[&path, value])))
    }

    pub(super) fn write_two(&mut self, server: Option<Node>, key: &str, value: &str) -> Planned {
        let key = self.checked_key(key)?;
        check_value(value)?;
        let to = server.or_else(|| self.leader_if_any());
        let writes = [format!("{key}-1"), format!("{key}-2")].map(|key| {
            let verb = match self.value(&key) {
                _ if self.is_etcd() => "put",
                Some(_) => "set",
                None => "create",
            };
            quoted(&request(verb, &[&key, value]))
        });
        let verb = if self.is_etcd() { "txn then" } else { "multi" };
        self.send(to, &format!("{verb} {}", writes.join(" ")))
    }
}

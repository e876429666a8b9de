//! Plans reads and writes. A user's key and value reach the server unchanged, or the task is refused.
//!
//! The only exception is a ZooKeeper path without its leading `/`, which is added.

use phrase::say;
use sim::base::Node;
use sim::scenario::parse_command;
use sim::scenario::word::quoted;
use sim::world::World;

use super::SideEffect;
use super::trial::{Planned, Trial};
use crate::viewer;
use crate::viewer::readers::FILLER_KEY;

/// The limit of a workload's key, so that all tasks accept the same keys.
const KEY_BYTES_MAX: usize = 1_024;
/// A line is kept in the run's link and shown in the console.
const VALUE_BYTES_MAX: usize = 65_536;

/// A load of 100 writes.
pub(super) struct Many {
    /// What follows the user's key.
    range: &'static str,
    settings: &'static str,
}

/// The values fill several database pages, so that compaction and defragmentation change the sizes.
pub(super) const REPEATED: Many = Many {
    range: "-{1..5}",
    settings: "value=256B rate=100/s count=100 values=text keys=in-order",
};
/// The writes arrive faster than an fsync ends, so that several share one.
pub(super) const DISTINCT: Many = Many {
    range: "-{1..100}",
    settings: "value=256B rate=1000/s count=100 values=text keys=in-order",
};
/// The value of a write that only prepares another step. A workload's values start like this too.
const FILLER: &str = "0000";

impl Trial {
    pub(super) fn write(&mut self, server: Option<Node>, key: &str, value: &str) -> Planned {
        let key = self.checked_key(key)?;
        check_value(value)?;
        let to = server.or_else(|| self.leader_if_any());
        self.send(to, &request(self.write_verb(&key), &[&key, value]))
    }

    pub(super) fn read(&mut self, server: Option<Node>, key: &str) -> Planned {
        self.send_for_key(server, "get", key)
    }

    pub(super) fn read_revision(&mut self, node: Node, revision: u64) -> Planned {
        self.require_etcd()?;
        self.await_serving(node)?;
        let key = viewer::key_of_revision(&self.world, node, revision)
            .ok_or_else(|| say!("{node} no longer has revision {revision}."))?;
        let key = String::from_utf8(key).map_err(|_| {
            say!("The key of revision {revision} is not text, so a command cannot name it.")
        })?;
        self.send_for_key(Some(node), &format!("get --rev={revision}"), &key)
    }

    pub(super) fn delete(&mut self, server: Option<Node>, key: &str) -> Planned {
        self.send_for_key(server, if self.is_etcd() { "del" } else { "delete" }, key)
    }

    pub(super) fn write_many(&mut self, server: Option<Node>, key: &str, many: &Many) -> Planned {
        let key = self.checked_key(key)?;
        if key.contains('{') {
            return Err(say!(
                "A load reads a brace as the start of a range. Choose a key without braces."
            ));
        }
        self.load(server, &format!("{key}{}", many.range), many.settings)
    }

    pub(super) fn load(&mut self, server: Option<Node>, key: &str, settings: &str) -> Planned {
        if !self.world.clients().workloads.has_capacity() {
            return Err(say!("The cluster is too busy for this. Stop the load first."));
        }
        let on = match server {
            Some(node) => node.to_string(),
            None => self.await_leader().map(|_| "leader".to_owned())?,
        };
        self.act(&format!("load put {} {settings} on={on}", quoted(&format!("key={key}"))))
    }

    /// Writes once, to prepare another step, and waits until `node` has applied the write.
    pub(super) fn write_filler(&mut self, node: Node) -> Planned {
        let leader = self.await_leader()?;
        let key = self.filler_key();
        self.ask(&self.addressed(leader, &request(self.write_verb(&key), &[&key, FILLER])))?;
        self.note_side_effect(SideEffect::Writes(key));
        self.await_applied(node)
    }

    /// Writes 100 times, to prepare another step, and waits for the responses.
    pub(super) fn write_many_fillers(&mut self) -> Planned {
        let key = self.load_fillers("value=256B rate=100/s count=100")?;
        self.note_side_effect(SideEffect::Writes(key));
        Ok(())
    }

    /// Runs a load on a key that has none of the user's data, to its end. Returns that key.
    pub(super) fn load_fillers(&mut self, settings: &str) -> Planned<String> {
        self.await_leader()?;
        let key = self.filler_key();
        self.load(None, &key, settings)?;
        let own = self.world.clients().workloads().last().map(|load| load.client);
        self.run_until(&|world| own.is_none_or(|client| has_finished(world, client)));
        Ok(key)
    }

    /// Waits until a server has applied what the leader has applied now.
    pub(super) fn await_applied(&mut self, node: Node) -> Planned {
        let leader = self.await_leader()?;
        let applied = |world: &World, node| world.status(node).map(|status| status.applied);
        let wanted = applied(&self.world, leader);
        if self.run_until(&|world| applied(world, node) >= wanted) {
            return Ok(());
        }
        let cut_off =
            || say!("{node} does not receive the leader's writes. Heal the network first.");
        Err(self.obstacle(node).unwrap_or_else(cut_off))
    }

    pub(super) fn send_for_key(&mut self, server: Option<Node>, verb: &str, key: &str) -> Planned {
        let key = self.checked_key(key)?;
        let to = server.or_else(|| self.leader_if_any());
        self.send(to, &request(verb, &[&key]))
    }

    pub(super) fn send(&mut self, to: Option<Node>, request: &str) -> Planned {
        self.act(&to.map_or_else(|| request.to_owned(), |node| self.addressed(node, request)))
    }

    /// Waits only for an election that will succeed. The user wants to watch a request fail without a quorum.
    pub(super) fn leader_if_any(&mut self) -> Option<Node> {
        let current = self.world.leader().filter(|leader| self.world.is_serving(*leader));
        current.or_else(|| self.attempt(Trial::await_leader).ok())
    }

    /// Prefers zkCli's own commands. `set -p` is right whatever the pending requests do.
    fn write_verb(&self, key: &str) -> &'static str {
        if self.is_etcd() {
            return "put";
        }
        let parent = key.rsplit_once('/').map_or("", |(parent, _)| parent);
        let is_contended =
            self.world.clients().all_pending().any(|one| one.command.key() == Some(key));
        match self.value(key) {
            _ if is_contended || self.world.leader().is_none() => "set -p",
            Some(_) => "set",
            None if parent.is_empty() || self.value(parent).is_some() => "create",
            None => "set -p",
        }
    }

    pub(super) fn value(&self, key: &str) -> Option<Vec<u8>> {
        self.world.machine(self.world.leader()?).server()?.value(key.as_bytes())
    }

    /// Returns a key that has none of the user's data.
    fn filler_key(&self) -> String {
        self.own_key(FILLER_KEY, FILLER)
    }

    /// Extends a name until it is a key that is missing, or has a value with this start.
    pub(super) fn own_key(&self, name: &str, start: &str) -> String {
        let mut key = format!("{}{name}", if self.is_etcd() { "" } else { "/" });
        while self.value(&key).is_some_and(|value| !value.starts_with(start.as_bytes())) {
            key.push('_');
        }
        key
    }

    pub(super) fn checked_key(&self, key: &str) -> Planned<String> {
        check_text(key)?;
        if key.is_empty() {
            return Err(say!("The key is empty. Type a key first."));
        }
        let key =
            if self.is_etcd() || key.starts_with('/') { key.to_owned() } else { format!("/{key}") };
        if key.len() > KEY_BYTES_MAX {
            return Err(say!("The key has more than {KEY_BYTES_MAX} bytes. Shorten it."));
        }
        match parse_command(&request("get", &[&key]), self.world.spec().context()) {
            Ok(_) => Ok(key),
            Err(_) => {
                Err(say!("ZooKeeper does not accept this path. Type a path such as /app/config."))
            }
        }
    }
}

fn has_finished(world: &World, client: u32) -> bool {
    let clients = world.clients();
    clients.workloads.first_of(client).is_none()
        && clients.under_way(sim::base::ClientId::Simulated(client)) == 0
}

pub(super) fn check_value(value: &str) -> Planned {
    check_text(value)?;
    if value.len() > VALUE_BYTES_MAX {
        return Err(say!("The value has more than {VALUE_BYTES_MAX} bytes. Shorten it."));
    }
    Ok(())
}

fn check_text(text: &str) -> Planned {
    if text.chars().any(|letter| letter.is_control() && letter != '\t') {
        return Err(say!(
            "A command cannot contain a line break or a control character. Remove it."
        ));
    }
    Ok(())
}

pub(super) fn request(verb: &str, arguments: &[&str]) -> String {
    let has_dash = arguments.iter().any(|word| word.starts_with('-'));
    let words: Vec<String> = arguments.iter().map(|word| argument(word)).collect();
    format!("{verb} {}{}", if has_dash { "-- " } else { "" }, words.join(" "))
}

/// The console trims a line, also of the Unicode spaces that need no quotes elsewhere.
fn argument(word: &str) -> String {
    let word = quoted(word);
    if word.ends_with(char::is_whitespace) { format!("'{word}'") } else { word }
}

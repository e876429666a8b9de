//! Plans membership changes, with the commands that an operator would use.
//!
//! A plan exists only if the whole change succeeds, so only the user can stop a task between removing and adding a member.

use phrase::say;
use sim::base::{MILLISECOND_NS, Node};
use sim::machine::Machine;

use super::trial::{Planned, Trial};
use super::waits::{has_failed, no_member, working_leader};

/// The time between two attempts at a membership change.
const RETRY_NS: u64 = 500 * MILLISECOND_NS;
/// The superuser of the web app's ensembles, and its `superDigest`. `skipACL` would disable the user's own ACLs.
const SUPERUSER: &str = "super:test";
const SUPER_DIGEST: &str = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=";

impl Trial {
    pub(super) fn add_server(&mut self) -> Planned {
        self.require_reconfig()?;
        self.await_leader()?;
        let node = self.vacant_machine()?;
        if self.world.machines().get(node.index()).is_some_and(Machine::has_log) {
            self.because(say!(
                "{node} still has a removed member's data, so it gets an empty disk first."
            ));
            self.act(&format!("wipe {node}"))?;
        }
        self.join(node)
    }

    pub(super) fn remove_server(&mut self, node: Node) -> Planned {
        self.require_reconfig()?;
        self.await_startup_end(node)?;
        self.await_leader()?;
        self.leave(node)?;
        if !self.is_etcd() && self.world.machine(node).is_up() {
            self.await_leader()?;
            self.because(say!("A removed ZooKeeper server keeps running, so {node} is stopped."));
            self.act(&format!("stop {node}"))?;
        }
        Ok(())
    }

    pub(super) fn replace(&mut self, node: Node) -> Planned {
        self.await_startup_end(node)?;
        if self.world.spec().nodes == 1 {
            return self.start_over(node);
        }
        self.await_leader()?;
        if self.world.is_outside(node) {
            self.require_reconfig()?;
        } else if self.is_etcd() {
            self.because(say!("An etcd member must not forget its log, so {node} leaves and joins as a new member."));
            self.leave(node)?;
        } else {
            return self.resynchronize(node);
        }
        self.act(&format!("wipe {node}"))?;
        self.join(node)
    }

    /// Gives the only server an empty disk, if its data is lost anyway.
    fn start_over(&mut self, node: Node) -> Planned {
        if !has_failed(self.world.machine(node)) || self.clone().repair(node).is_ok() {
            return Err(say!(
                "No other server has {node}'s data. Repair its files, or start a new cluster."
            ));
        }
        self.because(say!("No other server has {node}'s data, so it starts empty."));
        self.act(&format!("wipe {node}"))?;
        self.start(node)
    }

    /// Gives an ensemble member an empty disk, once a quorum works without it.
    fn resynchronize(&mut self, node: Node) -> Planned {
        let obstacle = self.any_obstacle();
        if self.world.machine(node).is_up() {
            self.because(say!(
                "The other servers must have a quorum without {node}, so it stops first."
            ));
            self.act(&format!("kill {node}"))?;
        }
        let too_few =
            || say!("The other servers have no quorum without {node}. Add a server first.");
        self.await_leader().map_err(|_| obstacle.unwrap_or_else(too_few))?;
        self.act(&format!("wipe {node}"))?;
        self.start(node)
    }

    fn vacant_machine(&self) -> Planned<Node> {
        let mut nodes = (1..=self.world.spec().nodes).map(Node);
        let members = self.world.members();
        let vacant = nodes.find(|node| !members.contains(node)).or(self
            .world
            .spec()
            .context()
            .next_machine());
        vacant.ok_or_else(|| say!("The cluster cannot have more servers. Remove one first."))
    }

    fn join(&mut self, node: Node) -> Planned {
        let verb = if self.is_etcd() { "member add" } else { "reconfig -add" };
        self.change_members(&format!("{verb} {node}"))?;
        // The new server may ask any member for the member list. A member that is cut off is not waited for longer.
        let spec = self.world.spec();
        let span_ns = 2 * (spec.latency.high_ns + spec.sync.high_ns);
        self.run_within(span_ns, &|world| {
            let mut servers = world.machines().iter().filter_map(Machine::server);
            servers.all(|server| server.members().contains(&(node, true)))
        });
        self.start(node)
    }

    fn leave(&mut self, node: Node) -> Planned {
        let members = self.world.members();
        if !members.contains(&node) {
            return Err(no_member(node));
        }
        // With its default `standaloneEnabled`, ZooKeeper rejects an ensemble of one.
        let (verb, fewest) =
            if self.is_etcd() { ("member remove", 1) } else { ("reconfig -remove", 2) };
        if members.len() <= fewest {
            return Err(say!("The cluster is too small to lose {node}. Add a server first."));
        }
        self.change_members(&format!("{verb} {node}"))
    }

    fn start(&mut self, node: Node) -> Planned {
        self.act(&format!("restart {node}"))?;
        self.await_serving(node)
    }

    /// Sends a membership change at the first time when the leader accepts it.
    fn change_members(&mut self, request: &str) -> Planned {
        let until_ns = self.world.now_ns() + self.patience_ns();
        loop {
            let leader = self.await_leader()?;
            let Err(why) = self.attempt(|trial| trial.request_change(leader, request)) else {
                return Ok(());
            };
            if self.world.now_ns() > until_ns || !self.pass(RETRY_NS) {
                return Err(self.any_obstacle().unwrap_or(why));
            }
            self.because(if self.is_etcd() {
                say!("etcd changes its members only after they have been connected for 5 seconds, so this waits.")
            } else {
                say!("ZooKeeper changes its members only when a quorum of them is synchronized, so this waits.")
            });
        }
    }

    fn request_change(&mut self, leader: Node, request: &str) -> Planned {
        if self.is_etcd() || self.world.spec().engine.zookeeper().skips_acl {
            return self.ask_for_change(&self.addressed(leader, request));
        }
        self.because(say!("By default nobody may change ZooKeeper's members, but this ensemble allows the superuser, who logs in first."));
        self.ask(&format!("as admin on {leader} addauth digest {SUPERUSER}"))?;
        self.ask_for_change(&format!("as admin {request}"))?;
        self.ask("as admin close")
    }

    /// A leader that removes itself may not respond, so the next leader's member list decides.
    fn ask_for_change(&mut self, line: &str) -> Planned {
        let before = self.world.members();
        let answer = self.ask(line);
        if answer.is_err() && working_leader(&self.world).is_none() {
            self.await_leader()?;
        }
        if self.world.members() == before { answer } else { Ok(()) }
    }

    fn require_reconfig(&self) -> Planned {
        if self.is_etcd() {
            return Ok(());
        }
        if !self.world.has_connections() {
            return Err(say!(
                "A standalone ZooKeeper server cannot change its members. Start a new ensemble."
            ));
        }
        let settings = self.world.spec().engine.zookeeper();
        let has_access =
            settings.skips_acl || settings.super_digest.as_deref() == Some(SUPER_DIGEST);
        if !(settings.is_reconfig_enabled && has_access) {
            return Err(say!(
                "This ensemble's settings do not allow `reconfig`. Start a new ensemble."
            ));
        }
        Ok(())
    }
}

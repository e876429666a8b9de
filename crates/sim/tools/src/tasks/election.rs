//! Plans an election. An expired timer is not enough while the other servers still follow a leader.

use phrase::say;
use sim::base::Node;
use sim::world::World;

use super::trial::{Planned, Trial};
use super::waits::{no_member, working_leader};

impl Trial {
    pub(super) fn campaign(&mut self, node: Node) -> Planned {
        self.await_started(node)?;
        if self.world.is_outside(node) {
            return Err(no_member(node));
        }
        if self.world.members() == [node] {
            return Err(say!(
                "{node} is the only server, so it has no rival. Use a larger cluster."
            ));
        }
        if self.world.machine(node).last_status().is_learner {
            return Err(say!(
                "{node} has no vote, so it cannot start an election. Choose another server."
            ));
        }
        if self.is_etcd() { self.raft_election(node) } else { self.zab_election(node) }
    }

    fn raft_election(&mut self, node: Node) -> Planned {
        if self.world.may_campaign(node).is_err() {
            let mut members = self.world.members().into_iter();
            let other =
                members.find(|other| self.world.may_campaign(*other).is_ok()).ok_or_else(|| {
                    say!("{node} is already the leader, and no other voter is running.")
                })?;
            self.because(say!("{node} is already the leader, so {other} starts the election."));
            return self.raft_election(other);
        }
        if self.world.reaches_majority(node) && self.attempt(|trial| trial.take_over(node)).is_ok()
        {
            return Ok(());
        }
        // The server cannot win, and the user watches it try.
        self.act(&format!("campaign {node}"))
    }

    /// Finds the first tick at which a server can win, by its timer or by a transfer.
    fn take_over(&mut self, node: Node) -> Planned {
        let until_ns = self.world.now_ns() + self.patience_ns();
        loop {
            if let Some(leader) = working_leader(&self.world).filter(|leader| *leader != node) {
                self.because(say!(
                    "Followers ignore candidates while they have a leader, so {leader} tells {node} to start the election."
                ));
                return self.ask(&format!("move-leader {node}"));
            }
            self.world.may_campaign(node)?;
            let Err(why) = self.attempt(|trial| trial.win(node)) else { return Ok(()) };
            if self.world.now_ns() > until_ns || !self.pass(self.world.spec().tick_ns) {
                return Err(why);
            }
            self.because(say!("The other servers would not vote for {node} yet, so this waits."));
        }
    }

    fn win(&mut self, node: Node) -> Planned {
        self.act(&format!("campaign {node}"))?;
        // Enough for a pre-vote and a vote. A later win would come from the server's own timer.
        let spec = self.world.spec();
        let span_ns = 4 * (spec.latency.high_ns + spec.sync.high_ns);
        let has_won = self.run_within(span_ns, &|world: &World| world.leader() == Some(node));
        has_won.then_some(()).ok_or_else(|| say!("there is no leader"))
    }

    fn zab_election(&mut self, node: Node) -> Planned {
        let leader = working_leader(&self.world).filter(|_| self.world.reaches_majority(node));
        if let Some(leader) = leader.filter(|leader| *leader != node) {
            self.because(say!("{node} would only rejoin its leader, so the leader {leader} times out and all servers vote."));
        }
        self.act(&format!("campaign {}", leader.unwrap_or(node)))?;
        if leader.is_some() || !self.world.reaches_majority(node) {
            return Ok(());
        }
        let is_misled = |other: &Node| *other != node && follows_lost_leader(&self.world, *other);
        for other in self.world.up().filter(is_misled).collect::<Vec<_>>() {
            self.because(say!("{other} votes only after it has given up on the old leader, so its timer expires too."));
            self.act(&format!("campaign {other}"))?;
        }
        Ok(())
    }
}

/// Whether a voter has yet to notice that its leader is down or cut off.
fn follows_lost_leader(world: &World, node: Node) -> bool {
    let leader = world.status(node).and_then(|status| status.leader);
    let is_lost = |leader| !world.is_running(leader) || world.network().is_cut(node, leader);
    world.votes_in_majority(node) && leader.is_some_and(is_lost)
}

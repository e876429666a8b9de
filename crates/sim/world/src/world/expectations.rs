//! Polls expectations, and evaluates their conditions.
//!
//! Some checks, such as the search for a linearization, run only at the end of a run. An expectation about violations
//! runs them on a copy of the checker, at its first and last poll. They are too slow to run after every event.

use phrase::{Phrase, say, text};

use super::World;
use crate::base::{Node, Role, print_time};
use crate::check::CheckResults;
use crate::engine::Operation;
use crate::invariant::{Invariant, State};
use crate::judge::Judgement;
use crate::machine::{Machine, Power};
use crate::queue::Due;
use crate::scenario::{Expectation, Expected, Write};
use crate::trace::TraceEvent;
use crate::view::Label;

impl World {
    /// Starts polling an expectation.
    pub(super) fn expect(&mut self, line: u32, expectation: Expectation) {
        let judgement = Judgement::new(line, expectation, self.now_ns);
        let (place, deadline_ns) = (self.judgements.len(), judgement.deadline_ns());
        self.judgements.push(judgement);
        self.open.push(place);
        if deadline_ns > self.now_ns {
            self.queue.push(deadline_ns, Due::Deadline { expectation: place });
        }
        self.poll(place, deadline_ns <= self.now_ns);
    }

    pub(super) fn poll_expectations(&mut self) {
        for place in self.open.clone() {
            let expected = &self.judgements[place].expectation.what;
            // This expectation failed its first poll, possibly because of a violation that `find` does not see yet.
            if *expected != Expected::NoViolation {
                let found = self.find(expected);
                self.judge(place, found, false);
            }
        }
    }

    /// Polls an expectation for the first or the last time. `is_over` marks the last poll, at its deadline.
    pub(super) fn poll(&mut self, place: usize, is_over: bool) {
        if !self.open.contains(&place) {
            return;
        }
        let found = self.find_with_final_checks(&self.judgements[place].expectation.what);
        self.judge(place, found, is_over);
    }

    fn judge(&mut self, place: usize, found: Result<(), Phrase>, is_over: bool) {
        let now_ns = self.now_ns;
        let startup = found.is_ok().then(|| self.startup_awaited_by(place)).flatten();
        let judgement = &mut self.judgements[place];
        if judgement.poll(found, now_ns, is_over) {
            if let Some(startup) = startup {
                judgement.detail = startup;
            }
            let (ok, is_of_run) = (judgement.ok == Some(true), judgement.is_of_run());
            self.open.retain(|open| *open != place);
            if is_of_run {
                self.record(TraceEvent::Judged { expectation: place as u64, ok });
            }
        }
    }

    /// Describes the startup that `expect ready` has waited for. Its duration says nothing, since reading takes no time.
    fn startup_awaited_by(&self, place: usize) -> Option<Phrase> {
        let judgement = &self.judgements[place];
        let Expected::Ready(node) = judgement.expectation.what else { return None };
        let replayed = self.machine(node).server()?.replayed();
        (judgement.since_ns < self.now_ns).then(|| match replayed.count {
            0 => say!("expectation" => "with nothing to replay"),
            1.. => say!("expectation" => "after replaying {replayed}"),
        })
    }

    /// Like [`find`](Self::find), but includes the violations that the checks at the end of a run would report now.
    pub(crate) fn find_with_final_checks(&self, expected: &Expected) -> Result<(), Phrase> {
        let finished = || {
            let mut checks = self.checks.clone();
            checks.finish(&self.machines);
            checks
        };
        if let Expected::Violation(check) = expected {
            self.find(expected).or_else(|_| find_violation(finished().results(), check))
        } else if *expected == Expected::NoViolation {
            self.find(expected).and_then(|()| find_no_violation(finished().results()))
        } else {
            self.find(expected)
        }
    }

    /// Checks a condition now. The error describes what was found instead.
    pub fn find(&self, expected: &Expected) -> Result<(), Phrase> {
        match expected {
            Expected::Leader(wanted) => self.find_leader(*wanted),
            Expected::Value { key, value } => find_value(self.value(key)?, value),
            Expected::Absent { key } => match self.value(key)? {
                None => Ok(()),
                Some(found) => {
                    Err(say!("value" => "the value is {:?}", String::from_utf8_lossy(&found)))
                }
            },
            Expected::Revision(wanted) => self.find_revision(*wanted),
            Expected::Up(node) => self.find_power(*node, &|power| matches!(power, Power::On(_))),
            Expected::Down(node) => self.find_power(*node, &|power| matches!(power, Power::Off)),
            Expected::Failed(node) => self.find_failed(*node, ""),
            Expected::FailedWith { node, words } => self.find_failed(*node, words),
            Expected::Writable { node, bytes, within_ns } => {
                self.find_writable(*node, *bytes, *within_ns)
            }
            Expected::Members(count) => self.find_members(*count),
            Expected::Data { node, hash } => self.find_data(*node, *hash),
            Expected::SameData => self.find_same_data(),
            Expected::LostWrites(most) => self.find_few_lost(*most),
            Expected::Watch(crate::scenario::Received::Complete) => self.find_complete_watches(),
            Expected::Watch(received) => self.clients.find_received(received),
            Expected::Violation(check) => find_violation(self.checks.results(), check),
            Expected::NoViolation => find_no_violation(self.checks.results()),
            Expected::Linearizable => self.checks.linearizable(),
            Expected::Log { .. } | Expected::Committed { .. } if self.has_connections() => {
                self.find_in_ensemble(expected)
            }
            Expected::Log { node, index, term } => {
                match self.checks.term_of(*node, *index).filter(|term| *term > 0) {
                    Some(found) if found == *term => Ok(()),
                    Some(found) => Err(say!("entry {index} on {node} has term {found}")),
                    None => Err(say!("{node} has no entry {index}")),
                }
            }
            Expected::Committed { node, index } => match self.status(*node) {
                Some(status) if status.commit >= *index => Ok(()),
                Some(status) => Err(say!("{node} has committed up to {}", status.commit)),
                None => Err(say!("{node} is not running")),
            },
            Expected::Campaigning(node) => {
                let role = self.status(*node).map(|status| status.role);
                let asks = matches!(role, Some(Role::Candidate | Role::PreCandidate));
                if asks { Ok(()) } else { Err(say!("{node} is not campaigning")) }
            }
            Expected::Apart(node) => {
                let is_cut = |other: Node| other != *node && !self.are_connected(*node, other);
                let others = self.machines.iter().map(Machine::node);
                if others.into_iter().any(is_cut) {
                    Ok(())
                } else {
                    Err(say!("{node} can reach every other server"))
                }
            }
            Expected::Together if !self.network.is_whole() => {
                Err(say!("the network is partitioned"))
            }
            Expected::Together => Ok(()),
            Expected::Acknowledged(wanted) => match self.clients.operations().acknowledged {
                found if found >= *wanted => Ok(()),
                found => Err(say!("{found} operations were acknowledged")),
            },
            Expected::Synced { .. } | Expected::Epoch(_) | Expected::SameTree => {
                self.find_in_ensemble(expected)
            }
            Expected::Message { from, to, kind } => match self.flight_of(*from, *to, kind) {
                Some(_) => Ok(()),
                None => Err(say!("no such message is in flight")),
            },
            Expected::Holds { node, key, value } => self.find_held(*node, key, value),
            Expected::Stored { node, index } => self.find_stored(*node, *index),
            Expected::WriteStored(node, write) => {
                self.find_stored(*node, self.find_entry(*node, write)?)
            }
            Expected::WriteCommitted(node, write) => self
                .find(&Expected::Committed { node: *node, index: self.find_entry(*node, write)? }),
            Expected::Term { node, term } => match self.status(*node) {
                Some(status) if status.term == *term => Ok(()),
                Some(status) => Err(say!("{node} is in term {}", status.term)),
                None => Err(say!("{node} is not running")),
            },
            Expected::Waiting if self.clients.all_pending().next().is_some() => Ok(()),
            Expected::Waiting => Err(say!("no client is waiting")),
            Expected::Answer { command, text } => self.find_answer(command, text, 0),
            Expected::Elapsed(time_ns) if self.now_ns >= *time_ns => Ok(()),
            Expected::Elapsed(_) => Err(say!("only {} have passed", print_time(self.now_ns))),
            Expected::Ready(node) => match self.status(*node) {
                Some(status) if !status.is_booting => Ok(()),
                Some(_) => Err(say!("{node} is still loading")),
                None => self.find_power(*node, &|power| matches!(power, Power::On(_))),
            },
        }
    }

    /// Returns the newest message of a kind on a link.
    pub(super) fn flight_of(&self, from: Node, to: Node, kind: &str) -> Option<u64> {
        let flights = self.network.flights().filter(|(_, flight)| {
            (flight.from, flight.to) == (from, to) && flight.message.kind().name() == kind
        });
        flights.max_by_key(|(id, flight)| (!flight.message.is_routine(), *id)).map(|(id, _)| id)
    }

    fn find_held(&self, node: Node, key: &str, wanted: &str) -> Result<(), Phrase> {
        let server = self.machine(node).server().ok_or_else(|| say!("{node} is not running"))?;
        find_value(server.value(key.as_bytes()), wanted)
    }

    /// Returns the index and term of a write's entry. An ensemble's entries have term 0 here.
    pub(super) fn entry_of(&self, write: &Write) -> Option<(u64, u64)> {
        self.trails.entry_of(&Label::put(write.key.as_bytes(), write.value.as_bytes()))
    }

    /// Returns the index of a write's entry, unless the server's log has another entry there.
    fn find_entry(&self, node: Node, write: &Write) -> Result<u64, Phrase> {
        let is_own = |(index, term): &(u64, u64)| {
            *term == 0 || self.checks.term_of(node, *index) == Some(*term)
        };
        let entry = self.entry_of(write).filter(is_own);
        entry
            .map(|(index, _)| index)
            .ok_or_else(|| say!("{node} has no entry for {}", write.to_string()))
    }

    fn find_stored(&self, node: Node, index: u64) -> Result<(), Phrase> {
        let stored_index = self.spec.engine.engine().stored_index;
        let stable = stored_index.ok_or(text!("only etcd supports `stored`"))?(self.machine(node));
        if stable >= index { Ok(()) } else { Err(say!("{node} has synced up to {stable}")) }
    }

    /// Checks the last line of the latest response to a command that was sent at or after `since_ns`.
    pub fn find_answer(&self, command: &str, wanted: &str, since_ns: u64) -> Result<(), Phrase> {
        let is_it = |Operation { command: own, node, started_ns, .. }: &Operation| {
            *started_ns >= since_ns
                && command.strip_prefix(&format!("on {node} ")).unwrap_or(command)
                    == own.to_string()
        };
        let ended = self.clients.ended().rev().find(|ended| is_it(&ended.operation));
        let found = ended.ok_or(text!("the command has no response"))?.last_line();
        if found == wanted { Ok(()) } else { Err(say!("the response is {found:?}")) }
    }

    fn find_in_ensemble(&self, expected: &Expected) -> Result<(), Phrase> {
        let find = self.spec.engine.engine().find.ok_or(text!("not a ZooKeeper ensemble"))?;
        find(&self.machines, expected)
    }

    fn find_leader(&self, wanted: Option<Node>) -> Result<(), Phrase> {
        match (self.leader(), wanted) {
            (Some(_), None) => Ok(()),
            (Some(leader), Some(wanted)) if leader == wanted => Ok(()),
            (Some(leader), Some(_)) => Err(say!("{leader} is the leader")),
            (None, _) => Err(say!("there is no leader")),
        }
    }

    fn value(&self, key: &str) -> Result<Option<Vec<u8>>, Phrase> {
        let witness = self.witness().ok_or(text!("no server is up"))?;
        let server = self.machine(witness).server().ok_or(text!("no server is up"))?;
        Ok(server.value(key.as_bytes()))
    }

    fn find_revision(&self, wanted: i64) -> Result<(), Phrase> {
        let witness = self.witness().ok_or(text!("no server is up"))?;
        let revision = self.status(witness).map_or(0, |status| status.revision);
        if revision == wanted { Ok(()) } else { Err(say!("{witness} is at revision {revision}")) }
    }

    fn find_failed(&self, node: Node, words: &str) -> Result<(), Phrase> {
        self.find_power(
            node,
            &|power| matches!(power, Power::Failed(fatal) if fatal.reason.contains(words)),
        )
    }

    fn find_power(&self, node: Node, is_it: &dyn Fn(&Power) -> bool) -> Result<(), Phrase> {
        match self.machine(node).power() {
            power if is_it(power) => Ok(()),
            Power::On(_) => Err(say!("{node} is up")),
            Power::Off => Err(say!("{node} is down")),
            Power::Failed(fatal) => Err(say!("{node} exited: {}", fatal.reason)),
        }
    }
}

fn find_value(found: Option<Vec<u8>>, wanted: &str) -> Result<(), Phrase> {
    match found {
        Some(found) if found == wanted.as_bytes() => Ok(()),
        Some(found) => Err(say!("value" => "the value is {:?}", String::from_utf8_lossy(&found))),
        None => Err(say!("key not found")),
    }
}

fn find_violation(results: &CheckResults, check: &str) -> Result<(), Phrase> {
    let invariant = Invariant::find(check).ok_or(text!("no such invariant"))?;
    match results.state(invariant) {
        State::Violated { .. } => Ok(()),
        State::Holds { .. } => Err(say!("promise" => "the invariant holds")),
        State::Unknown { why } => Err(why),
    }
}

fn find_no_violation(results: &CheckResults) -> Result<(), Phrase> {
    match results.violations() {
        [] => Ok(()),
        [first, ..] => Err(say!("{}: {}", first.invariant.id(), first.detail)),
    }
}

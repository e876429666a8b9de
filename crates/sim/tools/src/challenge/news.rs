//! Says what a move did, by comparing the servers and clients before and after it.

use phrase::{Phrase, say, text};
use sim::base::{Node, Outcome, RequestKind, Role};
use sim::engine::Ended;
use sim::machine::{Machine, Power};
use sim::scenario::{Action, Condition, Expected, Fault, Move, Received};
use sim::trace::TraceEvent;
use sim::view::StorageChange;

use super::election::refusals;
use super::losses::Holdings;
use super::turns::Table;
use super::words::crash_point;

/// What the news compare.
pub(super) struct Snapshot {
    now_ns: u64,
    servers: Vec<Server>,
    /// The server that leads in the highest term.
    leader: Option<Node>,
    is_watch_canceled: bool,
    holdings: Holdings,
}

#[derive(Clone, Copy)]
struct Server {
    is_up: bool,
    boots: u32,
    /// The term or epoch in which it acts as a leader.
    leads: Option<u64>,
    /// The last term in which it voted for itself.
    stood: Option<u64>,
    applied: u64,
    term: u64,
    /// The messages that wait for it while it is paused.
    waiting: usize,
}

impl Snapshot {
    pub(super) fn of(table: &Table) -> Snapshot {
        let server = |machine: &Machine| {
            let (is_up, status) = (machine.is_up(), machine.last_status());
            Server {
                is_up,
                boots: machine.boots(),
                leads: (is_up && status.role == Role::Leader).then_some(status.term),
                stood: (status.vote == Some(machine.node())).then_some(status.term),
                applied: status.applied,
                term: status.term,
                waiting: machine.waiting_messages(),
            }
        };
        let world = &table.world;
        Snapshot {
            now_ns: table.now_ns,
            servers: world.machines().iter().map(server).collect(),
            leader: world.leader(),
            holdings: Holdings::of(world),
            is_watch_canceled: world.find(&Expected::Watch(Received::AnyCompacted)).is_ok(),
        }
    }

    pub(super) fn leader(&self) -> Phrase {
        self.leader.map_or_else(|| say!("There is no leader."), |it| say!("{it} is the leader."))
    }

    /// Describes a move that was played since this snapshot.
    pub(super) fn changes(&self, played: &Move, table: &Table) -> Phrase {
        let after = Snapshot::of(table);
        let mut sentences = Vec::from_iter(self.effect(played, &after));
        let servers = table.world.machines().iter().zip(self.servers.iter().zip(&after.servers));
        // A crash is the cause of an election more often than its effect.
        for is_up in [false, true] {
            let servers = servers.clone().filter(|(_, (_, new))| new.is_up == is_up);
            sentences.extend(
                servers.filter_map(|(machine, (old, new))| change(machine, *old, *new, table)),
            );
        }
        if let Move::Campaign(node) = played {
            sentences.extend(self.failed_campaign(*node, &after, table));
        }
        sentences.extend(self.holdings.lost_until(&after.holdings, &table.world));
        let clients = table.world.clients();
        let ended = clients.console_ended().filter(|ended| ended.at_ns >= self.now_ns);
        sentences.extend(
            ended.flat_map(|ended| [Some(response(ended)), near_miss(ended, table)]).flatten(),
        );
        sentences.extend(self.installations(table));
        if clients.all_pending().any(|operation| operation.started_ns >= self.now_ns) {
            sentences.push(say!("The client waits."));
        }
        if after.is_watch_canceled && !self.is_watch_canceled {
            sentences.push(say!("The watch is canceled, because its next revision is compacted."));
        }
        if sentences.is_empty() { after.leader() } else { Phrase::sentences(sentences) }
    }

    /// Names the servers that have installed the leader's snapshot since.
    fn installations(&self, table: &Table) -> impl Iterator<Item = Phrase> {
        let world = &table.world;
        world.trace().notable().filter(|record| record.at_ns >= self.now_ns).filter_map(|record| {
            let TraceEvent::Reported(node, event) = &record.what else { return None };
            let is_database = event.storage_change() == Some(StorageChange::SnapshotInstalled)
                && !world.has_connections();
            is_database.then(|| say!("The leader sends its database to {node}."))
        })
    }

    /// Describes what the comparison does not show.
    fn effect(&self, played: &Move, after: &Snapshot) -> Option<Phrase> {
        let fault = match played {
            Move::Campaign(_) | Move::Wait => return Some(say!("A minute passes.")),
            Move::Stall(node) => return Some(say!("{node}’s disk no longer completes an fsync.")),
            Move::Act(Action::Fault(fault)) => fault,
            Move::Compact(_) | Move::Act(_) => return None,
        };
        Some(match (fault, played.server()) {
            (Fault::Heal(_), _) => say!("All servers are connected again."),
            (Fault::Isolate(_), Some(node)) if self.servers[node.index()].leads.is_some() => {
                say!("{node} is cut off. No time has passed, so it still acts as the leader.")
            }
            (Fault::Isolate(_), Some(node)) => {
                say!("{node} is cut off. No time has passed, so it has not noticed.")
            }
            (Fault::Pause(_), Some(node)) => {
                say!("{node} is paused. It handles no messages and no timeouts.")
            }
            (Fault::Resume(_), Some(node)) => {
                let (old, term) = (self.servers[node.index()], after.servers[node.index()].term);
                if old.waiting > 0 && term > old.term {
                    say!(
                        "{node} runs again, and reads the messages that arrived during its pause. They tell it about term {term}."
                    )
                } else {
                    say!("{node} runs again.")
                }
            }
            (Fault::Wipe(_), Some(node)) => say!("{node} has an empty disk."),
            (Fault::CrashDuring(crash), Some(node)) => {
                say!("{node} will crash {}.", crash_point(crash.point()))
            }
            _ => return None,
        })
    }

    fn failed_campaign(&self, node: Node, after: &Snapshot, table: &Table) -> Option<Phrase> {
        let (old, new) = (self.servers[node.index()], after.servers[node.index()]);
        let status = table.world.status(node)?;
        Some(match (new.leads, status.leader) {
            (Some(_), _) if new.leads != old.leads => return None,
            (Some(_), _) => say!("{node} is still the leader."),
            (None, Some(_)) => say!("{node} still has a leader, so it requests no votes."),
            // It has won and then lost its majority, or its voter has crashed.
            (None, None) if new.stood > old.stood => {
                say!("{node} stands for term {}, and does not lead.", status.term)
            }
            (None, None) => {
                let failed = say!("{node} gets too few votes.");
                Phrase::sentences(
                    [failed].into_iter().chain(refusals(table, node)).collect::<Vec<_>>(),
                )
            }
        })
    }
}

fn change(machine: &Machine, old: Server, new: Server, table: &Table) -> Option<Phrase> {
    let node = machine.node();
    Some(match (old.is_up, new.is_up, new.leads) {
        (true, false, _) => match machine.power() {
            Power::Failed(fatal) if fatal.reason != sim::machine::KILLED => {
                say!("{node} exits: {}.", fatal.reason)
            }
            Power::Failed(_) | Power::Off | Power::On(_) => say!("{node} goes down."),
        },
        (false, false, _) => match machine.power() {
            Power::Failed(fatal) if new.boots > old.boots => {
                say!("{node} exits: {}.", fatal.reason)
            }
            Power::Failed(_) | Power::Off | Power::On(_) => return None,
        },
        (_, _, Some(term)) if new.leads != old.leads && table.world.has_connections() => {
            say!("{node} leads epoch {term}.")
        }
        (_, _, Some(term)) if new.leads != old.leads => say!("{node} wins term {term}."),
        (false, true, _) if new.applied > old.applied => say!("{node} starts and catches up."),
        (false, true, _) => say!("{node} starts."),
        (true, true, None) if old.leads.is_some() => say!("{node} steps down."),
        (true, true, _) => return None,
    })
}

fn response(ended: &Ended) -> Phrase {
    let (command, line) = (&ended.operation.command, ended.last_line());
    match ended.outcome {
        Outcome::Acknowledged if line.is_empty() => say!("`{command}` returns nothing."),
        Outcome::Acknowledged if line.contains(' ') && command.kind() != RequestKind::Read => {
            say!("`{command}` succeeds.")
        }
        Outcome::Acknowledged => say!("`{command}` returns {line}."),
        Outcome::Failed => say!("`{command}` fails: {}.", line.trim_start_matches("Error: ")),
        Outcome::Unknown => say!("`{command}` gets no response."),
    }
}

/// Points out a local read that has the answer which the next goal wants from a linearizable one.
fn near_miss(ended: &Ended, table: &Table) -> Option<Phrase> {
    let sent = ended.operation.command.to_string();
    let is_wanted = |condition: &Condition| {
        matches!(&condition.what, Expected::Answer { command, text }
            if *command == sent.replace(" --consistency=s", "") && *command != sent && *text == ended.last_line())
    };
    let is_near =
        ended.outcome == Outcome::Acknowledged && table.next_goal()?.when.iter().any(is_wanted);
    is_near.then(|| say!("A local read may be stale, so the goal needs a linearizable read."))
}

/// Returns what holds for each server besides its role.
pub(super) fn remarks(table: &Table) -> Vec<Phrase> {
    let mut watches = crate::viewer::cluster_view(&table.world).clients.watchers;
    watches.retain(|_| !table.world.has_connections());
    let remark = |machine: &Machine| {
        let status = table.world.status(machine.node());
        // Revisions matter only to a watch.
        let revision = status.as_ref().filter(|_| !watches.is_empty());
        let revision = revision.map(|status| say!("server" => "revision {0}", status.revision));
        let waiting = Some(machine.waiting_messages()).filter(|count| *count > 0);
        let waiting = waiting.map(|count| say!("server" => "messages waiting: {count}"));
        let is_leaderless =
            status.is_some_and(|status| status.leader.is_none()) && !table.world.has_connections();
        let facts = [
            (machine.is_paused(), text!("server" => "paused")),
            (is_leaderless, text!("server" => "no leader")),
            (table.stalled.contains(&machine.node()), text!("server" => "disk stalled")),
            (machine.is_armed(), text!("server" => "about to crash")),
        ];
        let facts = facts.into_iter().filter(|(is, _)| *is).map(|(_, word)| Phrase::from(word));
        Phrase::list(facts.chain(waiting).chain(revision))
    };
    table.world.machines().iter().map(remark).collect()
}

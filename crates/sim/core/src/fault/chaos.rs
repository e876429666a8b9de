//! The `chaos` command: injects random faults for a time, then repairs everything.
//!
//! Unless the command lists faults, the seed enables each fault with probability 1/2. This is swarm testing: many runs
//! cover combinations that no single configuration would. A plan draws only faults that a correct cluster survives, and
//! takes down at most a minority of servers at a time. A fault that gets no time slot does not count as injected.
//!
//! The whole plan is drawn when the command runs, and becomes ordinary actions. A recording therefore contains the
//! command with `drawn`, which draws nothing, followed by the concrete actions.
//!
//! - `faults=unfired` retries the earlier faults that have had no effect yet, more aggressively and with the current
//!   members, so that few planned faults stay untested.
//! - `faults=calm` tests liveness. An isolated server rejoins, the leader usually goes down at the same time, and no
//!   other fault occurs until the end.
//! - `faults=partial` tests liveness under a partial partition that lasts until the end and leaves a majority
//!   connected.
//!
//! Faults added after the first release ([`ONLY_NAMED`]) are drawn only if the command lists them, so that released
//! runs replay unchanged.

use std::fmt;

use phrase::{say, text};
use serde::{Deserialize, Serialize};

use super::{
    Bridge, Crash, Cut, Disarm, DiskMend, Draw, Fault, Heal, HealOne, Isolate, KINDS, Kind, POINTS,
    PlanInputs, Restart, Resume, Ring, Skew, Survival, crash_during, select,
};
use crate::base::{Node, SECOND_NS, print_time};
use crate::machine::{Machine, Rate};
use crate::rule::Links;
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::{Word, Words};
use crate::scenario::{Action, ClusterSpec, FaultNames, Target};

/// The number of election timeouts within which a quorum must make progress. A failed election is retried after at most
/// two timeouts.
pub const PATIENCE_ELECTIONS: u64 = 12;

/// A random fault plan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Chaos {
    /// The duration. Everything is repaired at the end.
    pub for_ns: u64,
    /// The faults to draw from.
    pub faults: Choice,
    /// Whether the plan was already expanded into recorded actions.
    pub is_drawn: bool,
}

/// Which faults a plan draws.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Choice {
    /// Each default fault is enabled at random.
    Chance,
    /// Exactly these faults, by name.
    These(Vec<String>),
    /// The faults that were injected earlier but have had no effect yet.
    Unfired,
    /// Only the faults that set up a liveness test.
    Calm,
    /// Like `Chance`, and these non-default faults are also enabled at random.
    Also(Vec<String>),
    /// Only a lasting partial partition.
    Partial,
}

/// Faults that a plan draws only if it names them. A new default fault would change the runs of earlier releases.
const ONLY_NAMED: [&str; 2] = ["stop", "crash during replication"];

/// Faults that TCP connections rule out. Plans for an ensemble never draw them.
const OF_SINGLE_MESSAGES: [&str; 2] = ["duplicate", "reorder"];

/// The prefix for a list of faults that extends the default set.
const BY_CHANCE: &str = "chance,";
/// The maximum duration of a plan.
const FOR_NS_MAX: u64 = 3_600 * SECOND_NS;

pub(super) static KIND: Kind = Kind {
    name: "chaos",
    survival: Survival::NoFault,
    verb: Some(Verb {
        name: "chaos",
        group: Group::Plans,
        usage: "chaos for=TIME [faults=all|unfired|calm|partial|[chance,]FAULT,…] [drawn]",
        help: text!(
            "injects random faults for a time, then repairs everything; the seed enables each survivable fault \
             with probability 1/2"
        ),
        example: "chaos for=30s",
        parse,
    }),
    draw: None,
};

/// Returns the names of all faults that a plan can draw.
pub(super) fn drawable() -> Vec<&'static str> {
    let kinds = KINDS.iter().filter(|kind| kind.draw.is_some());
    kinds.map(|kind| kind.name).chain(POINTS.iter().map(|point| point.fault)).collect()
}

/// Returns the faults that a plan draws by default.
fn usual() -> Vec<&'static str> {
    let mut names = drawable();
    names.retain(|name| !ONLY_NAMED.contains(name));
    names
}

/// Keeps only the faults that can occur in this cluster.
fn possible(mut names: Vec<&'static str>, spec: &ClusterSpec) -> Vec<&'static str> {
    names.retain(|name| !(spec.context().has_connections() && OF_SINGLE_MESSAGES.contains(name)));
    names
}

/// Joins the words of a fault name with hyphens.
fn hyphenated(name: &str) -> String {
    name.replace(' ', "-")
}

fn parse(words: &mut Words, context: Context) -> Result<Action, Problem> {
    let mut chaos = Chaos { for_ns: 0, faults: Choice::Chance, is_drawn: false };
    let word = words.expect("`for=30s`")?;
    let (key, value) = word.key_value("`for=30s`")?;
    if key != "for" {
        return Err(word
            .problem(text!("problem" => "unknown setting"), "`for=`")
            .suggest(key, ["for"]));
    }
    chaos.for_ns = value.time()?;
    if !(SECOND_NS..=FOR_NS_MAX).contains(&chaos.for_ns) {
        return Err(value.problem(text!("out of range:"), text!("a time from 1s to 1h")));
    }
    if words.peek().is_some_and(|word| word != "drawn") {
        let word = words.expect("`faults=`")?;
        let (key, value) = word.key_value("`faults=loss,crash`")?;
        if key != "faults" {
            return Err(word
                .problem(text!("problem" => "unknown setting"), "`faults=`")
                .suggest(key, ["faults"]));
        }
        chaos.faults = faults(&value, context)?;
    }
    chaos.is_drawn = words.take_if("drawn");
    Ok(Action::Fault(chaos.into()))
}

fn faults(value: &Word, context: Context) -> Result<Choice, Problem> {
    match value.text.as_str() {
        "all" => return Ok(Choice::These(usual().into_iter().map(str::to_owned).collect())),
        "unfired" => return Ok(Choice::Unfired),
        "calm" => return Ok(Choice::Calm),
        "partial" => return Ok(Choice::Partial),
        _ => {}
    }
    let (is_by_chance, list) = match value.text.strip_prefix(BY_CHANCE) {
        Some(list) => (true, list),
        None => (false, value.text.as_str()),
    };
    let drawable = drawable();
    let known: Vec<String> = drawable.iter().map(|name| hyphenated(name)).collect();
    let mut faults = Vec::new();
    let mut skip = u32::try_from(value.text.len() - list.len()).unwrap_or(0);
    for name in list.split(',') {
        let Some(place) = known.iter().position(|one| one == name) else {
            let expected =
                say!("`all`, `unfired`, `calm`, `partial`, or any of {}", known.join(", "));
            let names = known.iter().map(String::as_str);
            let problem = value.part(name, skip).problem(text!("`chaos` cannot inject"), &expected);
            return Err(problem.suggest(name, names));
        };
        if OF_SINGLE_MESSAGES.contains(&name) {
            select::refuse_on_connections(name, value.part(name, skip).column, context)?;
        }
        faults.push(drawable[place].to_owned());
        skip += u32::try_from(name.chars().count() + 1).unwrap_or(0);
    }
    ordered::sort_by(&mut faults, Ord::cmp);
    faults.dedup();
    Ok(if is_by_chance { Choice::Also(faults) } else { Choice::These(faults) })
}

impl Chaos {
    /// Returns this command marked as already expanded.
    #[must_use]
    pub fn drawn(&self) -> Chaos {
        Chaos { is_drawn: true, ..self.clone() }
    }

    /// Returns the faults that the command lists. They are reported even if they get no time slot.
    pub fn listed(&self, spec: &ClusterSpec) -> Vec<&'static str> {
        let Choice::These(names) = &self.faults else { return Vec::new() };
        let mut listed = possible(drawable(), spec);
        listed.retain(|name| names.iter().any(|one| one == name));
        listed
    }

    /// Expands the plan into timed faults. `without_effect` has the earlier faults that had no effect, and `stretch` is the
    /// start position in the plan's random streams.
    pub fn draw(
        &self,
        spec: &ClusterSpec,
        from_ns: u64,
        machines: &[Machine],
        mut members: Vec<Node>,
        without_effect: &FaultNames,
        stretch: u128,
    ) -> Vec<(u64, Fault)> {
        let until_ns = from_ns + self.for_ns;
        let only = match &self.faults {
            Choice::Chance | Choice::Also(_) => None,
            Choice::These(names) => Some(names.clone()),
            Choice::Unfired => Some(without_effect.iter().map(str::to_owned).collect()),
            Choice::Calm | Choice::Partial => Some(Vec::new()),
        };
        let named =
            if let Choice::Also(names) = &self.faults { Some(names) } else { only.as_ref() };
        let is_named = |name: &&str| named.into_iter().flatten().any(|one| one == name);
        let named: Vec<&'static str> = ONLY_NAMED.into_iter().filter(is_named).collect();
        let insists = self.faults == Choice::Unfired;
        // Skip members that were added but never started.
        let is_there = |node: &Node| {
            let machine = &machines[node.index()];
            if insists { machine.is_up() } else { machine.has_log() }
        };
        if members.iter().any(is_there) {
            members.retain(is_there);
        }
        let inputs = PlanInputs { from_ns, until_ns, members, only, insists, stretch };
        let mut plan = Draw::new(spec, inputs);
        plan.draw_all(named, possible(usual(), spec), draw_one);
        if self.faults == Choice::Calm {
            fault_free(
                &mut plan,
                from_ns,
                until_ns.saturating_sub(fault_free_ns(spec)).max(from_ns),
            );
        }
        if self.faults == Choice::Partial {
            partial(&mut plan, from_ns);
        }
        for fault in repairs() {
            plan.at(until_ns, fault);
        }
        plan.into_actions()
    }
}

/// Draws a fault kind or a crash point, by name.
fn draw_one(plan: &mut Draw, name: &str) {
    if let Some(point) = POINTS.iter().find(|point| point.fault == name) {
        crash_during::draw(plan, point);
    }
    let kind = KINDS.iter().find(|kind| kind.name == name);
    let kind = kind.filter(|kind| plan.members() > 1 || !is_of_network(kind));
    if let Some(draw) = kind.and_then(|kind| kind.draw) {
        draw(plan);
    }
}

/// Returns the time that a fault-free quorum may take to reconnect and make progress.
fn fault_free_ns(spec: &ClusterSpec) -> u64 {
    spec.tick_ns * u64::from(spec.election_ticks) * PATIENCE_ELECTIONS + 3 * SECOND_NS
}

fn is_of_network(kind: &Kind) -> bool {
    kind.verb.as_ref().is_some_and(|verb| verb.group == Group::Network)
}

/// Isolates a server and usually restarts it. When it rejoins, the leader usually goes down. This combination is the
/// hardest case for an election.
fn fault_free(plan: &mut Draw, from_ns: u64, fault_free_at_ns: u64) {
    plan.take_up("calm", 0);
    let node = plan.node();
    let (target, survivors) = (Target::Node(node), plan.survivors());
    let mostly = [true, true, true, false];
    let (starts_anew, loses_leader) = (plan.one_of(&mostly), plan.one_of(&mostly));
    plan.at(from_ns, Isolate { target });
    if starts_anew {
        plan.at(fault_free_at_ns, Crash { target, survivors, at_disk_operation: None });
        plan.at(fault_free_at_ns + 1, Restart { target });
    }
    plan.at(fault_free_at_ns + 1, HealOne::of("isolate"));
    if loses_leader {
        let target = Target::Leader;
        plan.at(fault_free_at_ns + 1, Crash { target, survivors, at_disk_operation: None });
    }
}

/// Creates a partial partition and usually restarts the leader, which forces an election under the partition.
fn partial(plan: &mut Draw, from_ns: u64) {
    plan.take_up("partial", 0);
    let order = plan.shuffled();
    let [one, other, _, ..] = order[..] else { return };
    match plan.below(4) {
        0 => plan.at(from_ns, Bridge { node: one }),
        1 => plan.at(from_ns, Ring { order }),
        2 => plan.at(from_ns, Cut { links: Links::Between(one, other) }),
        _ => plan.at(from_ns, Cut { links: Links::From(one, other) }),
    }
    if plan.one_of(&[true, true, true, false]) {
        let (target, survivors) = (Target::Leader, plan.survivors());
        plan.at(from_ns + 1, Crash { target, survivors, at_disk_operation: None });
        let back_ns = from_ns + plan.milliseconds(100..3_000);
        plan.at(back_ns, Restart { target: Target::All });
    }
}

/// Returns the actions that repair everything and bring all servers up.
fn repairs() -> Vec<Fault> {
    let target = Target::All;
    vec![
        Heal.into(),
        Disarm { target }.into(),
        Resume { target }.into(),
        Skew { target, rate: Rate::TRUE }.into(),
        DiskMend { target }.into(),
        Restart { target }.into(),
    ]
}

fn list(faults: &[String]) -> String {
    faults.iter().map(|name| hyphenated(name)).collect::<Vec<_>>().join(",")
}

impl fmt::Display for Chaos {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "chaos for={}", print_time(self.for_ns))?;
        match &self.faults {
            Choice::Chance => {}
            Choice::Unfired => f.write_str(" faults=unfired")?,
            Choice::Calm => f.write_str(" faults=calm")?,
            Choice::Partial => f.write_str(" faults=partial")?,
            Choice::Also(faults) => write!(f, " faults={BY_CHANCE}{}", list(faults))?,
            Choice::These(faults) => {
                let usual = usual();
                let is_all = usual.iter().all(|name| faults.iter().any(|one| one == name))
                    && faults.len() == usual.len();
                let names = if is_all { "all".to_owned() } else { list(faults) };
                write!(f, " faults={names}")?;
            }
        }
        if self.is_drawn { f.write_str(" drawn") } else { Ok(()) }
    }
}

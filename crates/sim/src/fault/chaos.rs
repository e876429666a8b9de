//! A plan: faults drawn from the seed, for a time, and everything whole again at its end.
//!
//! Which faults are in play is drawn as well, each with one chance in two (a swarm of runs tries
//! combinations that one setting never would), unless the line names them. Only faults that a
//! correct cluster survives are drawn, and servers are away a minority at a time; what finds no time
//! of its own is not in play. Everything is
//! drawn when the line runs, and becomes actions like typed ones. So a run is recorded as the
//! line with `drawn`, which draws nothing, and the concrete actions that it became.
//!
//! `faults=unfired` draws what was in play before and has done nothing yet, with the members of
//! that moment and harder; so that little is left of what a run was meant to be tried with.
//! `faults=calm` tries progress: a server that was cut off comes back, mostly the leader is away
//! from the same moment on, and nothing else happens until the end. `faults=partial` tries it where
//! some servers do not hear each other until the end, although a majority does.
//!
//! Faults that joined the table after the first release are drawn only by plans that name them
//! ([`ONLY_NAMED`]), so that the plans of released runs stay as they are.

use std::fmt;

use phrase::{say, text};
use serde::{Deserialize, Serialize};

use super::{
    Bridge, Crash, Cut, Disarm, DiskMend, Draw, Fault, Ground, Heal, HealOne, Isolate, KINDS, Kind,
    POINTS, Restart, Resume, Ring, Skew, Strike, Survival, crash_during, select,
};
use crate::check::PATIENCE_ELECTIONS;
use crate::machine::Rate;
use crate::network::Links;
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::{Word, Words};
use crate::scenario::{Action, ClusterSpec, Node, SECOND_NS, Target, print_time};
use crate::world::World;

/// See the module's head.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Chaos {
    /// How long; then everything is mended.
    pub for_ns: u64,
    /// What is in play.
    pub faults: Choice,
    /// Its choices were made: they stand beside it.
    pub is_drawn: bool,
}

/// Which faults a plan draws.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Choice {
    /// Each by chance.
    Chance,
    /// These, by name.
    These(Vec<String>),
    /// Those that were in play and have done nothing yet.
    Unfired,
    /// None but what progress is to be made after.
    Calm,
    /// Each by chance, and by chance these too, which no plan draws unless it names them.
    Also(Vec<String>),
    /// None but a partial partition that lasts.
    Partial,
}

/// See the module's head.
const ONLY_NAMED: [&str; 2] = ["stop", "crash during replication"];

/// Faults that connections do not have: no plan of an ensemble draws them.
const OF_SINGLE_MESSAGES: [&str; 2] = ["duplicate", "reorder"];

/// In front of faults that join the usual ones.
const BY_CHANCE: &str = "chance,";
/// Longest plan: an hour.
const FOR_NS_MAX: u64 = 3_600 * SECOND_NS;

pub(super) static KIND: Kind = Kind {
    name: "chaos",
    survival: Survival::NoFault,
    verb: Some(Verb {
        name: "chaos",
        group: Group::Plans,
        usage: "chaos for=TIME [faults=all|unfired|calm|partial|[chance,]FAULT,…] [drawn]",
        help: text!(
            "breaks things at random for a time, as the seed has it, and mends everything; of \
               the faults that a correct cluster survives each is in play with one chance in two"
        ),
        example: "chaos for=30s",
        parse,
    }),
    draw: None,
};

/// Names of faults that plans draw.
pub(super) fn drawable() -> Vec<&'static str> {
    let kinds = KINDS.iter().filter(|kind| kind.draw.is_some());
    kinds.map(|kind| kind.name).chain(POINTS.iter().map(|point| point.fault)).collect()
}

/// Lists those that a plan draws unless it is told otherwise.
fn usual() -> Vec<&'static str> {
    let mut names = drawable();
    names.retain(|name| !ONLY_NAMED.contains(name));
    names
}

/// Those of these faults that can befall a world.
fn possible(mut names: Vec<&'static str>, world: &World) -> Vec<&'static str> {
    names.retain(|name| !(world.has_connections() && OF_SINGLE_MESSAGES.contains(name)));
    names
}

/// As one word.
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
                say!("`all`, `unfired`, `calm`, `partial`, or some of {}", known.join(", "));
            let names = known.iter().map(String::as_str);
            let problem = value.part(name, skip).problem(text!("no plan draws"), &expected);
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
    /// The same, with its choices beside it.
    pub(crate) fn drawn(&self) -> Chaos {
        Chaos { is_drawn: true, ..self.clone() }
    }

    /// What it becomes.
    fn draw(&self, world: &World) -> Vec<(u64, Fault)> {
        let (from_ns, until_ns) = (world.now_ns(), world.now_ns() + self.for_ns);
        let only = match &self.faults {
            Choice::Chance | Choice::Also(_) => None,
            Choice::These(names) => Some(names.clone()),
            Choice::Unfired => Some(unfired(world)),
            Choice::Calm | Choice::Partial => Some(Vec::new()),
        };
        let named =
            if let Choice::Also(names) = &self.faults { Some(names) } else { only.as_ref() };
        let is_named = |name: &&str| named.into_iter().flatten().any(|one| one == name);
        let named: Vec<&'static str> = ONLY_NAMED.into_iter().filter(is_named).collect();
        let insists = self.faults == Choice::Unfired;
        let mut members = world.members();
        // A member that was added and never started has nothing that could break.
        let is_there = |node: &Node| {
            let machine = world.machine(*node);
            if insists { machine.is_up() } else { machine.has_log() }
        };
        if members.iter().any(is_there) {
            members.retain(is_there);
        }
        let stretch = world.network().stretch();
        let ground = Ground { from_ns, until_ns, members, only, insists, stretch };
        let mut plan = Draw::new(world.spec(), ground);
        plan.draw_all(named, possible(usual(), world), draw_one);
        if self.faults == Choice::Calm {
            calm(&mut plan, from_ns, until_ns.saturating_sub(calm_ns(world.spec())).max(from_ns));
        }
        if self.faults == Choice::Partial {
            partial(&mut plan, from_ns);
        }
        for fault in mending() {
            plan.at(until_ns, fault);
        }
        plan.into_actions()
    }
}

/// By its name: a kind, or a crash at a point.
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

fn unfired(world: &World) -> Vec<String> {
    let left = world.faults_drawn().without(&world.faults_fired());
    left.iter().map(str::to_owned).collect()
}

/// How long a quorum that is left alone may take to make progress, and time for it to find together.
fn calm_ns(spec: &ClusterSpec) -> u64 {
    spec.tick_ns * u64::from(spec.election_ticks) * PATIENCE_ELECTIONS + 3 * SECOND_NS
}

fn is_of_network(kind: &Kind) -> bool {
    kind.verb.as_ref().is_some_and(|verb| verb.group == Group::Network)
}

/// A server is cut off, and mostly starts anew; when it comes back, the leader is mostly away. The two
/// together are what an election is hardest after.
fn calm(plan: &mut Draw, from_ns: u64, calm_at_ns: u64) {
    plan.take_up("calm", 0);
    let node = plan.node();
    let (target, survivors) = (Target::Node(node), plan.survivors());
    let mostly = [true, true, true, false];
    let (starts_anew, loses_leader) = (plan.one_of(&mostly), plan.one_of(&mostly));
    plan.at(from_ns, Isolate { target });
    if starts_anew {
        plan.at(calm_at_ns, Crash { target, survivors, at_disk_operation: None });
        plan.at(calm_at_ns + 1, Restart { target });
    }
    plan.at(calm_at_ns + 1, HealOne::of("isolate"));
    if loses_leader {
        let target = Target::Leader;
        plan.at(calm_at_ns + 1, Crash { target, survivors, at_disk_operation: None });
    }
}

/// Some servers do not hear each other, and mostly the leader starts again: whoever leads then has to
/// be elected under the partition.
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

/// Everything is whole and runs.
fn mending() -> Vec<Fault> {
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

impl Strike for Chaos {
    fn strike(self, world: &mut World) {
        if let Choice::These(names) = &self.faults {
            // Whoever names a fault hears of it, also where there is no place for it.
            let is_named = |name: &&str| names.iter().any(|one| one == name);
            possible(drawable(), world)
                .into_iter()
                .filter(is_named)
                .for_each(|name| world.note_drawn(name));
        }
        if self.is_drawn {
            return;
        }
        for (at_ns, fault) in self.draw(world) {
            world.schedule(at_ns, Action::Fault(fault), 0);
        }
    }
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

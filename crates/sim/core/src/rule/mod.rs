//! Network rules, which affect every matching message until they are cleared.

mod delay;
mod links;

use std::fmt;

use serde::{Deserialize, Serialize};

pub use self::delay::Delay;
pub use self::links::{Kinds, Links, MessageKind, Selector};
use crate::base::{Node, print_share, print_time};

/// What a rule does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Effect {
    /// Drops this share of messages, in parts per million. The largest share among matching rules applies.
    Loss(u32),
    /// Delays messages. The delays of matching rules add up.
    Delay(Delay),
    /// Duplicates this share of messages, in parts per million.
    Duplicate(u32),
    /// Reorders a share of messages.
    Reorder {
        /// Parts per million.
        ppm: u32,
        /// The maximum extra delay, during which later messages can overtake.
        by_ns: u64,
    },
    /// Queues messages until the rule is cleared, then delivers them in order.
    Clog,
}

impl Effect {
    /// Returns the fault name.
    pub fn name(self) -> &'static str {
        match self {
            Effect::Loss(_) => "loss",
            Effect::Delay(_) => "delay",
            Effect::Duplicate(_) => "duplicate",
            Effect::Reorder { .. } => "reorder",
            Effect::Clog => "clog",
        }
    }

    /// Whether the effect is a no-op. Setting such a rule clears the existing rule.
    fn is_none(self) -> bool {
        match self {
            Effect::Loss(ppm) | Effect::Duplicate(ppm) | Effect::Reorder { ppm, .. } => ppm == 0,
            Effect::Delay(delay) => delay.is_none(),
            Effect::Clog => false,
        }
    }
}

/// A network rule. Displays as the scenario command that sets it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rule {
    /// What the rule does.
    pub effect: Effect,
    /// The affected messages.
    pub of: Selector,
}

impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.effect.name())?;
        match self.effect {
            Effect::Loss(ppm) | Effect::Duplicate(ppm) => write!(f, " {}", print_share(ppm))?,
            Effect::Delay(delay) => write!(f, " {delay}")?,
            Effect::Reorder { ppm, by_ns } => {
                write!(f, " {} by {}", print_share(ppm), print_time(by_ns))?;
            }
            Effect::Clog => {}
        }
        self.of.fmt(f)
    }
}

/// All rules, in the order in which they were set. No two rules have the same kind of effect and the same selector.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rules(Vec<Rule>);

impl Rules {
    /// Sets a rule, replacing any rule with the same kind of effect and the same selector.
    pub fn set(&mut self, rule: Rule) {
        let same = |one: &Rule| one.effect.name() == rule.effect.name() && one.of == rule.of;
        self.0.retain(|one| !same(one));
        if !rule.effect.is_none() {
            self.0.push(rule);
        }
    }

    /// Clears the rules with this effect, on these links or on all links.
    pub fn end(&mut self, effect: &str, links: Links) {
        let ends = |one: &Rule| {
            one.effect.name() == effect && (links == Links::All || one.of.links == links)
        };
        self.0.retain(|one| !ends(one));
    }

    /// Removes all rules.
    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// Whether there are no rules.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns all rules.
    pub fn all(&self) -> impl Iterator<Item = &Rule> {
        self.0.iter()
    }

    /// Returns the effects that apply to a message.
    pub fn of(&self, from: Node, to: Node, kind: MessageKind) -> impl Iterator<Item = Effect> {
        let about = move |rule: &&Rule| rule.of.contains(from, to, kind);
        self.0.iter().filter(about).map(|rule| rule.effect)
    }

    /// Whether any rule has this effect.
    pub fn has(&self, effect: &str) -> bool {
        self.0.iter().any(|rule| rule.effect.name() == effect)
    }

    /// Whether any messages between two servers are delayed.
    pub fn delays(&self, from: Node, to: Node) -> bool {
        let is_delay = |rule: &Rule| matches!(rule.effect, Effect::Delay(_));
        self.0.iter().any(|rule| is_delay(rule) && rule.of.links.contain(from, to))
    }

    /// Whether a rule holds back this kind of message on a link.
    pub fn clog(&self, from: Node, to: Node, kind: MessageKind) -> bool {
        self.of(from, to, kind).any(|effect| effect == Effect::Clog)
    }
}

//! Records recent faults and server startups, for reports about unexpected exits.

use std::collections::VecDeque;

use phrase::{Phrase, say};
use sim_core::base::{Node, print_time};
use sim_core::scenario::Target;

/// The maximum number of remembered events.
const KEPT: usize = 64;
/// The maximum number of events in a report about one server.
const REPORTED: usize = 5;

/// A fault or a startup.
#[derive(Clone, Debug)]
struct Event {
    at_ns: u64,
    /// The scenario line of a fault, or `start 2 of n1`.
    what: Phrase,
    /// The servers that the event targets.
    targets: Vec<Target>,
    /// The leader at that time.
    leader: Option<Node>,
}

impl Event {
    fn concerns(&self, node: Node) -> bool {
        self.targets.iter().any(|target| match target {
            Target::Node(named) => *named == node,
            Target::Leader => self.leader == Some(node),
            Target::All => true,
        })
    }
}

/// Recent events, oldest first.
#[derive(Clone, Debug, Default)]
pub(crate) struct Past(VecDeque<Event>);

impl Past {
    pub(crate) fn push(
        &mut self,
        at_ns: u64,
        what: Phrase,
        targets: Vec<Target>,
        leader: Option<Node>,
    ) {
        if self.0.len() == KEPT {
            self.0.pop_front();
        }
        self.0.push_back(Event { at_ns, what, targets, leader });
    }

    /// Lists the latest events for a server: `crash n2 torn at 3s, start 2 of n2 at 4s`.
    pub(crate) fn of(&self, node: Node) -> Phrase {
        let its = self.0.iter().rev().filter(|event| event.concerns(node)).take(REPORTED);
        let mut texts: Vec<Phrase> =
            its.map(|event| say!("an event" => "{what} at {time}", what = event.what, time = print_time(event.at_ns))).collect();
        texts.reverse();
        if texts.is_empty() { say!("events before" => "nothing") } else { Phrase::list(texts) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_is_named_alone_or_among_all_and_only_its_last_faults_are_reported() {
        let mut past = Past::default();
        let (one, two, ten) =
            (Target::Node(Node(1)), Target::Node(Node(2)), Target::Node(Node(10)));
        let faults = [
            ("kill n1", vec![one]),
            ("crash n10", vec![ten]),
            ("kill all", vec![Target::All]),
            ("cut n2->n1", vec![two, one]),
            ("crash leader", vec![Target::Leader]),
        ];
        for (second, (what, targets)) in (1..).zip(faults) {
            past.push(second * 1_000_000_000, what.into(), targets, Some(Node(2)));
        }
        assert_eq!(past.of(Node(1)), "kill n1 at 1s, kill all at 3s, cut n2->n1 at 4s");
        assert_eq!(past.of(Node(2)), "kill all at 3s, cut n2->n1 at 4s, crash leader at 5s");
        for _ in 0..KEPT {
            past.push(9_000_000_000, "pause n3".into(), vec![Target::Node(Node(3))], None);
        }
        assert_eq!(past.of(Node(1)), "nothing", "that was long ago");
        assert_eq!(past.of(Node(3)).matches("pause").count(), REPORTED);
    }
}

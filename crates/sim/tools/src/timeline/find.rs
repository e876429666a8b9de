//! Search targets for seeking to a point in a run.

use sim::machine::Machine;
use sim::world::World;

/// A point in a run to seek to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Wanted {
    /// An event by its number.
    Event(u64),
    /// The last event at or before a virtual time.
    Time(u64),
    /// The first event at which a server has this revision, or for ZooKeeper this zxid.
    Revision(i64),
    /// The first event at which a server's log has this index.
    Index(u64),
    /// A note of the story, counted from 1.
    Note(usize),
    /// The next event whose mark or request contains this text, which must be in lower case.
    Words(String),
}

impl Wanted {
    /// Parses `event 788`, `4.2s`, `revision 12`, `index 40` or `zxid 0x2f`. Anything else is a text search.
    pub fn read(text: &str) -> Wanted {
        let text = text.trim().to_ascii_lowercase();
        let number = |rest: &str| {
            let rest = rest.trim();
            rest.strip_prefix("0x")
                .map_or_else(|| rest.parse().ok(), |digits| u64::from_str_radix(digits, 16).ok())
        };
        let after = |word: &str| text.strip_prefix(word).and_then(number);
        let found = after("event ")
            .map(Wanted::Event)
            .or_else(|| after("index ").map(Wanted::Index))
            .or_else(|| after("revision ").or_else(|| after("zxid ")).map(revision))
            .or_else(|| sim::base::parse_time(&text.replace(' ', "")).map(Wanted::Time));
        found.unwrap_or(Wanted::Words(text))
    }

    /// Whether the target is at or after the run's latest event.
    pub(super) fn is_newest_or_later(&self, newest: &World) -> bool {
        match self {
            Wanted::Event(event) => *event >= newest.event(),
            Wanted::Time(at_ns) => *at_ns >= newest.now_ns(),
            Wanted::Note(number) => newest.is_before_note(*number),
            Wanted::Revision(_) | Wanted::Index(_) | Wanted::Words(_) => false,
        }
    }

    /// Whether a world has come at least half of the way from an earlier one. Only events and times have a distance.
    pub(super) fn is_halfway(&self, earlier: &World, world: &World) -> bool {
        let is_halfway =
            |from: u64, at: u64, to: u64| to.saturating_sub(at) <= at.saturating_sub(from);
        match self {
            Wanted::Event(event) => is_halfway(earlier.event(), world.event(), *event),
            Wanted::Time(at_ns) => is_halfway(earlier.now_ns(), world.now_ns(), *at_ns),
            Wanted::Revision(_) | Wanted::Index(_) | Wanted::Note(_) | Wanted::Words(_) => true,
        }
    }

    /// Like [`Wanted::is_ahead_of`], for a world that replays `later`. Its queue lacks the user's next action until it steps.
    pub fn is_ahead_in_replay(&self, world: &World, later: &World) -> bool {
        self.is_ahead_of(world)
            || matches!((self, world.next_given_ns(later)), (Wanted::Time(at_ns), Some(next_ns)) if next_ns <= *at_ns)
    }

    /// Whether the world has not reached the target yet. Text searches use the marks instead.
    pub fn is_ahead_of(&self, world: &World) -> bool {
        let progress = || world.machines().iter().map(Machine::progress);
        match self {
            Wanted::Event(event) => world.event() < *event,
            Wanted::Time(at_ns) => world.next_event_ns().is_some_and(|next_ns| next_ns <= *at_ns),
            Wanted::Revision(revision) => progress().all(|(reached, _)| reached < *revision),
            Wanted::Index(index) => progress().all(|(_, reached)| reached < *index),
            Wanted::Note(number) => world.is_before_note(*number),
            Wanted::Words(_) => false,
        }
    }
}

fn revision(number: u64) -> Wanted {
    Wanted::Revision(i64::try_from(number).unwrap_or(i64::MAX))
}

//! What to try next: the first tour of a cluster.

use sim::scenario::Node;

use super::scene::{Part, Scene};

/// What the visitor has seen.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "independent milestones")]
pub(crate) struct Seen {
    /// An acknowledged write.
    pub(crate) write: bool,
    /// A server without power.
    pub(crate) crash: bool,
    /// A cut network.
    pub(crate) partition: bool,
    /// All sentences, or the visitor does not want any more.
    pub(crate) enough: bool,
}

/// What to try next.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Hint {
    /// Time stands.
    Play,
    /// This moment has been.
    Earlier,
    /// Wait until the run is at this event.
    Replay(u64),
    /// Wait for a leader.
    Election,
    /// Write something.
    Put,
    /// Let this client die: something ends with its session.
    Vanish(String),
    /// Cut the leader's power.
    Crash(Node),
    /// Start it again.
    Restart(Node),
    /// Look why it stopped by itself.
    Look(Node),
    /// Cut a server off.
    Partition(Node),
    /// Mend the network.
    Heal,
    /// The tour is over: a story, a broken disk, a broken promise.
    Onward,
}

impl Hint {
    /// Finds what to try in a picture.
    pub(crate) fn of(scene: &Scene, seen: Seen) -> Option<Hint> {
        let playback = scene.playback;
        match playback.replaying_to {
            _ if seen.enough => None,
            Some(event) => Some(Hint::Replay(event)),
            None if playback.span.is_earlier => Some(Hint::Earlier),
            None if !playback.playing => Some(Hint::Play),
            None => Hint::of_trouble(scene).or_else(|| Hint::of_tour(scene, seen)),
        }
    }

    /// Finds what does not run as it should.
    fn of_trouble(scene: &Scene) -> Option<Hint> {
        let gone = || scene.nodes.iter().filter(|node| Part::of(node).is_gone());
        // When all are gone, nobody is left to lead.
        if scene.leader.is_none() && gone().count() < scene.nodes.len() {
            return Some(Hint::Election);
        }
        if let Some(down) = gone().next() {
            let failed = Part::of(down) == Part::Failed;
            return Some(if failed { Hint::Look(down.node) } else { Hint::Restart(down.node) });
        }
        (scene.groups.len() > 1).then_some(Hint::Heal)
    }

    fn of_tour(scene: &Scene, seen: Seen) -> Option<Hint> {
        let leader = scene.leader?;
        let inside = scene.server.as_ref().map(|depth| &depth.inside);
        Some(match (seen, inside.and_then(|inside| inside.ephemeral_owner())) {
            (Seen { write: false, .. }, _) => Hint::Put,
            (_, Some(client)) => Hint::Vanish(client.to_owned()),
            (Seen { crash: false, .. }, _) => Hint::Crash(leader),
            (Seen { partition: false, .. }, _) if scene.nodes.len() > 1 => Hint::Partition(leader),
            _ => Hint::Onward,
        })
    }
}

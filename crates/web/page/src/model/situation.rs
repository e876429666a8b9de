//! What the cluster is doing while no action of the user plays.

use sim_view::Node;

use super::view_model::{Part, ViewModel};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Situation {
    /// A seek is replaying the run.
    Replaying,
    NotStarted,
    AllDown,
    Starting,
    NoLeader,
    /// This server has won an election, and does not serve yet.
    Elected(Node),
    /// A load is running.
    Loaded,
    /// This is the only server.
    Alone(Node),
    /// A leader, and a member that is not running.
    Incomplete(Node, Node),
    Led(Node),
    /// A leader, while the user has a lesson's task or steps to follow.
    Tasked(Node),
}

impl Situation {
    /// Leaves out the suggestion of what to do, if the user has a task already.
    pub(crate) fn with_task(self, has_task: bool) -> Situation {
        let (Situation::Alone(node) | Situation::Led(node)) = self else { return self };
        if has_task { Situation::Tasked(node) } else { self }
    }

    pub(crate) fn of(scene: &ViewModel) -> Situation {
        let all = |is_so: fn(Part) -> bool| scene.nodes.iter().map(Part::of).all(is_so);
        match scene.leader {
            _ if scene.playback.span.is_passing => Situation::Replaying,
            _ if all(|part| part == Part::New) => Situation::NotStarted,
            _ if all(|part| !part.is_up()) => Situation::AllDown,
            _ if all(|part| part == Part::Booting || !part.is_up()) => Situation::Starting,
            None => scene
                .nodes
                .iter()
                .find(|one| Part::of(one) == Part::Leader)
                .map_or(Situation::NoLeader, |one| Situation::Elected(one.node)),
            Some(_) if scene.clients.has_load => Situation::Loaded,
            Some(leader) if scene.nodes.len() == 1 => Situation::Alone(leader),
            Some(leader) => {
                scene.action.remedies.first().map_or(Situation::Led(leader), |(down, _)| {
                    Situation::Incomplete(leader, *down)
                })
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Situation::{AllDown, Alone, Led, Tasked};
    use super::*;

    #[test]
    fn situation_suggests_nothing_during_a_task_and_still_reports_a_fault() {
        let (all, tasked) = ([Alone(Node(1)), Led(Node(1)), AllDown], Tasked(Node(1)));
        assert_eq!(all.map(|one| one.with_task(true)), [tasked, tasked, AllDown]);
        assert_eq!(all.map(|one| one.with_task(false)), all);
    }
}

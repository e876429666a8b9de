//! What is said of an ensemble: titles, columns and sentences of its tables, with the names of its source.

use phrase::Phrase;
use sim::view::{Remark, SheetKind};

pub(crate) const ENSEMBLE_EXPLAINED: [&str; 4] = [
    "Election: each server votes for itself, and takes over any better vote that it hears (`totalOrderPredicate`). When a quorum has one vote and nothing better comes for 200 ms, it is decided: a better server that is late follows.",
    "Discovery: the leader takes the highest `acceptedEpoch` of a quorum, plus one. From then on these servers refuse any older leader.",
    "Synchronisation: each learner gets the leader's history (`syncFollower`), and writes `currentEpoch`. When a quorum has acknowledged NEWLEADER, all of that history is committed.",
    "Broadcast: a proposal is committed when a quorum has it on disk. Whatever goes wrong, a server closes the connections of its clients and begins again with the election.",
];
pub(crate) const PROPOSALS_EXPLAINED: [&str; 3] = [
    "The leader makes each write a transaction (`PrepRequestProcessor`). Its zxid has the leader's epoch in the upper 32 bits and a counter in the lower ones. One that fails is logged too, as `error`.",
    "A server logs a proposal at once, and applies it when it is committed (`CommitProcessor`). A server that leaves its role applies the rest of its log too, but serves no client until a leader has kept or cut off that rest.",
    "The log has no record of a commit. What is shown as committed here is what the whole ensemble knows.",
];
pub(crate) const MOVES_EXPLAINED: [&str; 2] = [
    "A session belongs to the ensemble. Each learner reports the clients that it has heard from in its PING. When a session's time is over, the leader proposes a `closeSession`, which deletes its ephemeral nodes on every server.",
    "A client whose server is gone tries the next one, with its session and the last zxid that it saw. A server that is behind that zxid refuses it. Watches belong to the connection, so the client sets them again.",
];

/// Gives the class of a table in the style sheet, its title, and the names of its columns.
pub(crate) fn sheet(kind: SheetKind) -> (&'static str, &'static str, &'static [&'static str]) {
    match kind {
        SheetKind::Phases => (
            "phases",
            "From election to broadcast",
            &["server", "election: vote", "discovery: epoch", "synchronisation", "broadcast: zxid"],
        ),
        SheetKind::Votes => {
            ("votes", "Who would win, and why", &["voter", "1. epoch", "2. last zxid", "3. id"])
        }
        SheetKind::Logs => ("tails", "The ends of the logs", &[]),
        SheetKind::Learners => {
            ("", "The leader's learners", &["learner", "phase", "by", "last ACK"])
        }
        SheetKind::Proposals => {
            ("", "Outstanding proposals", &["zxid", "transaction", "acknowledged by"])
        }
        SheetKind::Configuration => ("", "Configuration", &["server", "role"]),
    }
}

/// Writes a sentence about a table.
pub(crate) fn remark(remark: Remark, values: &[Phrase]) -> String {
    let parts = sentence(remark).split("{}");
    let values = values.iter().map(ToString::to_string).chain([String::new()]);
    parts.zip(values).flat_map(|(part, value)| [part.to_owned(), value]).collect()
}

fn sentence(remark: Remark) -> &'static str {
    match remark {
        Remark::Votes => "{} is in round {} and votes for {}. It has counted that vote from {}.",
        Remark::Listens => "{} has no vote. It asks the voters who leads.",
        Remark::Discovers => "{} has acceptedEpoch {} and currentEpoch {}.",
        Remark::Synchronizes => "{} serves clients once a quorum has acknowledged NEWLEADER.",
        Remark::DiffOfNothing => "{} came with {} and lacked nothing: an empty DIFF.",
        Remark::DiffFromMemory => {
            "{} came with {}. The leader had the rest in memory: a DIFF of {}."
        }
        Remark::DiffFromDisk => {
            "{} came with {}. The leader read the rest from its log: a DIFF of {}."
        }
        Remark::Trunc => "{} came with {}, which was never committed: TRUNC cuts it off.",
        Remark::SnapAcrossEpochs => {
            "{} came with {}, which was never committed. TRUNC does not cross epochs, so SNAP replaces its tree."
        }
        Remark::SnapIsSmaller => {
            "{} came with {}. It lacked too much of the log, so SNAP replaces its tree."
        }
        Remark::SnapOfUnknown => {
            "{} came with {}. The leader's log does not lead on from there, so SNAP replaces its tree."
        }
        Remark::LaterEpoch => {
            "{} has the best vote: its epoch is later than that of {}, whatever their zxids are."
        }
        Remark::LaterZxid => "{} has the best vote: {} has the same epoch, but an older zxid.",
        Remark::HigherId => "{} has the best vote: {} has the same epoch and zxid, but a lower id.",
        Remark::Successor => {
            "{} leads for as long as a quorum follows it. Of the others, {} would win."
        }
        Remark::NoQuorum => {
            "Only {} of {} voters can reach each other. That is no quorum, so no server can win."
        }
        Remark::CutOff => "The network keeps {} out of this election.",
        Remark::Logs => {
            "A cell has the counter of a zxid. Dashed ones are not committed, and crossed ones never will be. A dot is in the tree, but not in this log."
        }
        Remark::NoTransaction => "No log has a transaction yet.",
        Remark::NoLeader => "No server leads.",
        Remark::NoLearner => "No learner is connected to {}.",
        Remark::NoProposal => "No proposal of {} waits for a quorum.",
        Remark::Outstanding => "{} commits them in their order; it has {} in all.",
        Remark::Quorum => "{} has version {}. A quorum is {} of its {} voters.",
        Remark::Reconfigures => {
            "Version {} is proposed. Until it is committed, a write needs a quorum of both."
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sentence_gets_its_values_in_their_order() {
        assert_eq!(
            remark(Remark::LaterZxid, &["n1".into(), "n3".into()]),
            "n1 has the best vote: n3 has the same epoch, but an older zxid."
        );
        assert_eq!(remark(Remark::NoLeader, &[]), "No server leads.");
    }
}

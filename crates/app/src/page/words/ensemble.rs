//! What is said of an ensemble: titles, columns and sentences of its tables, with the names of its source.

use phrase::{Phrase, Text, text};
use sim::view::{Remark, SheetKind};

pub(crate) const ENSEMBLE_EXPLAINED: [Text; 4] = [
    text!(
        "Election: each server votes for itself, and takes over any better vote that it hears (`totalOrderPredicate`). When a quorum has one vote and nothing better comes for 200 ms, it is decided: a better server that is late follows."
    ),
    text!(
        "Discovery: the leader takes the highest `acceptedEpoch` of a quorum, plus one. From then on these servers refuse any older leader."
    ),
    text!(
        "Synchronisation: each learner gets the leader's history (`syncFollower`), and writes `currentEpoch`. When a quorum has acknowledged NEWLEADER, all of that history is committed."
    ),
    text!(
        "Broadcast: a proposal is committed when a quorum has it on disk. Whatever goes wrong, a server closes the connections of its clients and begins again with the election."
    ),
];
pub(crate) const PROPOSALS_EXPLAINED: [Text; 3] = [
    text!(
        "The leader makes each write a transaction (`PrepRequestProcessor`). Its zxid has the leader's epoch in the upper 32 bits and a counter in the lower ones. One that fails is logged too, as `error`."
    ),
    text!(
        "A server logs a proposal at once, and applies it when it is committed (`CommitProcessor`). A server that leaves its role applies the rest of its log too, but serves no client until a leader has kept or cut off that rest."
    ),
    text!(
        "The log has no record of a commit. What is shown as committed here is what the whole ensemble knows."
    ),
];
pub(crate) const MOVES_EXPLAINED: [Text; 3] = [
    text!(
        "A session belongs to the ensemble. Each learner reports the clients that it has heard from in its PING. When a session's time is over, the leader proposes a `closeSession`, which deletes its ephemeral nodes on every server."
    ),
    text!(
        "A client whose server is gone tries the next one, with its session and the last zxid that it saw. A server that is behind that zxid refuses it. Watches belong to the connection, so the client sets them again."
    ),
    super::WATCH_EXPLAINED,
];

/// Gives the class of a table in the style sheet, its title, and the names of its columns.
pub(crate) fn sheet(kind: SheetKind) -> (&'static str, Text, &'static [Text]) {
    match kind {
        SheetKind::Phases => (
            "phases",
            text!("From election to broadcast"),
            const {
                &[
                    text!("server"),
                    text!("election: vote"),
                    text!("discovery: epoch"),
                    text!("synchronisation"),
                    text!("broadcast: zxid"),
                ]
            },
        ),
        SheetKind::Votes => (
            "votes",
            text!("Who would win, and why"),
            const { &[text!("voter"), text!("1. epoch"), text!("2. last zxid"), text!("3. id")] },
        ),
        SheetKind::Logs => ("tails", text!("The ends of the logs"), &[]),
        SheetKind::Learners => (
            "",
            text!("The leader's learners"),
            const { &[text!("learner"), text!("phase"), text!("by"), text!("last ACK")] },
        ),
        SheetKind::Proposals => (
            "",
            text!("Outstanding proposals"),
            const { &[text!("zxid"), text!("transaction"), text!("acknowledged by")] },
        ),
        SheetKind::Configuration => {
            ("", text!("Configuration"), const { &[text!("server"), text!("role")] })
        }
    }
}

/// Writes a sentence about a table.
pub(crate) fn remark(remark: Remark, values: &[Phrase]) -> String {
    let [first, second, third, fourth] =
        [0, 1, 2, 3].map(|at| values.get(at).map(ToString::to_string).unwrap_or_default());
    match remark {
        Remark::Votes => said!(
            "{first} is in round {second} and votes for {third}. It has counted that vote from {fourth}."
        ),
        Remark::Listens => said!("{first} has no vote. It asks the voters who leads."),
        Remark::Discovers => {
            said!("{first} has acceptedEpoch {second} and currentEpoch {third}.")
        }
        Remark::Synchronizes => {
            said!("{first} serves clients once a quorum has acknowledged NEWLEADER.")
        }
        Remark::DiffOfNothing => {
            said!("{first} came with {second} and lacked nothing: an empty DIFF.")
        }
        Remark::DiffFromMemory => {
            said!(
                "{first} came with {second}. The leader had the rest in memory: a DIFF of {third}."
            )
        }
        Remark::DiffFromDisk => {
            said!(
                "{first} came with {second}. The leader read the rest from its log: a DIFF of {third}."
            )
        }
        Remark::Trunc => {
            said!("{first} came with {second}, which was never committed: TRUNC cuts it off.")
        }
        Remark::SnapAcrossEpochs => {
            said!(
                "{first} came with {second}, which was never committed. TRUNC does not cross epochs, so SNAP replaces its tree."
            )
        }
        Remark::SnapIsSmaller => {
            said!(
                "{first} came with {second}. It lacked too much of the log, so SNAP replaces its tree."
            )
        }
        Remark::SnapOfUnknown => {
            said!(
                "{first} came with {second}. The leader's log does not lead on from there, so SNAP replaces its tree."
            )
        }
        Remark::LaterEpoch => {
            said!(
                "{first} has the best vote: its epoch is later than that of {second}, whatever their zxids are."
            )
        }
        Remark::LaterZxid => {
            said!("{first} has the best vote: {second} has the same epoch, but an older zxid.")
        }
        Remark::HigherId => said!(
            "{first} has the best vote: {second} has the same epoch and zxid, but a lower id."
        ),
        Remark::Successor => {
            said!(
                "{first} leads for as long as a quorum follows it. Of the others, {second} would win."
            )
        }
        Remark::NoQuorum => {
            said!(
                "Only {first} of {second} voters can reach each other. That is no quorum, so no server can win."
            )
        }
        Remark::CutOff => said!("The network keeps {first} out of this election."),
        Remark::Logs => {
            said!(
                "A cell has the counter of a zxid. Dashed ones are not committed, and crossed ones never will be. A dot is in the tree, but not in this log."
            )
        }
        Remark::NoTransaction => said!("No log has a transaction yet."),
        Remark::NoLeader => said!("No server leads."),
        Remark::NoLearner => said!("No learner is connected to {first}."),
        Remark::NoProposal => said!("No proposal of {first} waits for a quorum."),
        Remark::Outstanding => {
            said!("{first} commits them in their order; it has {second} in all.")
        }
        Remark::Quorum => {
            said!("{first} has version {second}. A quorum is {third} of its {fourth} voters.")
        }
        Remark::Reconfigures => {
            said!(
                "Version {first} is proposed. Until it is committed, a write needs a quorum of both."
            )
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

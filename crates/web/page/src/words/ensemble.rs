//! UI text for the ensemble panels: table titles, columns and explanations, using ZooKeeper's terms.

use phrase::{Phrase, Text, text};
use sim_view::{Remark, SheetKind};

pub(crate) const ENSEMBLE_EXPLAINED: [Text; 4] = [
    text!(
        "Election: each server votes for itself, then switches to any better vote that it receives (`totalOrderPredicate`). The election ends when a quorum agrees and no better vote arrives within 200 ms. A better server that arrives later becomes a follower."
    ),
    text!(
        "Discovery: the new epoch is the highest `acceptedEpoch` in a quorum, plus one. From then on, these servers reject any older leader."
    ),
    text!(
        "Synchronisation: each learner receives the leader's history (`syncFollower`) and writes `currentEpoch`. Once a quorum has acknowledged NEWLEADER, that whole history is committed."
    ),
    text!(
        "Broadcast: a proposal is committed when a quorum has it on disk. After any failure, a server closes its client connections and starts a new election."
    ),
];
pub(crate) const PROPOSALS_EXPLAINED: [Text; 3] = [
    text!(
        "The leader turns each write into a transaction (`PrepRequestProcessor`). The zxid has the leader's epoch in its upper 32 bits and a counter in its lower 32 bits. A failed write is logged too, as `error`."
    ),
    text!(
        "A server logs a proposal immediately and applies it once it is committed (`CommitProcessor`). A server that leaves its role also applies the rest of its log, but serves no clients until a leader has kept or truncated those transactions."
    ),
    text!(
        "The log does not record commits. The simulator derives the commit state shown here from all servers."
    ),
];
pub(crate) const MOVES_EXPLAINED: [Text; 3] = [
    text!(
        "A session belongs to the ensemble. Each learner reports its active sessions in its PING. When a session times out, the leader proposes a `closeSession`, which deletes the session's ephemeral nodes on every server."
    ),
    text!(
        "A client that loses its server tries the next server, and sends its session ID and the last zxid that it saw (`lastZxidSeen`). A server that is behind that zxid rejects the client. Watches belong to the connection, so the client sets them again."
    ),
    super::WATCH_EXPLAINED,
];

const VOTE_COLUMNS: [Text; 4] =
    [text!("voter"), text!("1. epoch"), text!("2. last zxid"), text!("3. server ID")];

/// Returns the class of a table in the style sheet, its title, and the names of its columns.
pub(crate) fn sheet(kind: SheetKind) -> (&'static str, Text, &'static [Text]) {
    match kind {
        SheetKind::Phases => (
            "phases",
            text!("Zab phases"),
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
        SheetKind::LastElection => ("votes", text!("Last election: initial votes"), &VOTE_COLUMNS),
        SheetKind::NextElection => ("votes", text!("Next election: initial votes"), &VOTE_COLUMNS),
        SheetKind::Logs => ("tails", text!("Log tails"), const { &[text!("server")] }),
        SheetKind::Learners => (
            "",
            text!("Learners"),
            const { &[text!("learner"), text!("phase"), text!("sync mode"), text!("last ACK")] },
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
        [0, 1, 2, 3].map(|at| values.get(at).map_or_default(ToString::to_string));
    match remark {
        Remark::Votes => said!(
            "{first} is in round {second} and votes for {third}. It has counted that vote from {fourth}."
        ),
        Remark::Listens => said!("{first} cannot vote. It asks the voters who the leader is."),
        Remark::Discovers => said!("{first} has acceptedEpoch {second} and currentEpoch {third}."),
        Remark::Synchronizes => {
            said!("{first} serves clients once a quorum has acknowledged NEWLEADER.")
        }
        Remark::DiffOfNothing => {
            said!("{first} joined at zxid {second} and was up to date: an empty DIFF.")
        }
        Remark::DiffFromMemory => {
            said!("{first} joined at zxid {second}. The leader sent a DIFF of {third} from memory.")
        }
        Remark::DiffFromDisk => said!(
            "{first} joined at zxid {second}. The leader sent a DIFF of {third} from its log on disk."
        ),
        Remark::Trunc => said!(
            "{first} joined at zxid {second}, which is not in the leader's history. TRUNC removes it."
        ),
        Remark::SnapAcrossEpochs => said!(
            "{first} joined at zxid {second}, which is not in the leader's history. TRUNC cannot cross epochs, so SNAP replaces the tree."
        ),
        Remark::SnapIsSmaller => said!(
            "{first} joined at zxid {second}. It was too far behind, so SNAP replaces its tree."
        ),
        Remark::SnapOfUnknown => said!(
            "{first} joined at zxid {second}. The leader's log has no such zxid, so SNAP replaces the tree."
        ),
        Remark::WonByEpoch => {
            said!("{first} won because its epoch was later than that of {second}.")
        }
        Remark::WonByZxid => {
            said!("{first} won because its last zxid was higher than that of {second}.")
        }
        Remark::WonById => {
            said!("{first} tied with {second} and won because its server ID is higher.")
        }
        Remark::Designated => {
            said!("A reconfiguration made {first} the leader without an election.")
        }
        Remark::IgnoresEpochs => said!("An injected bug makes the servers ignore the epoch."),
        Remark::LaterEpoch => {
            said!("{first} has the best vote: its epoch is later than that of {second}.")
        }
        Remark::LaterZxid => {
            said!("{first} has the best vote: its last zxid is higher than that of {second}.")
        }
        Remark::HigherId => {
            said!("{first} has the best vote: it ties with {second} and has the higher server ID.")
        }
        Remark::NoQuorum => said!(
            "The largest connected group has {first} of {second} voters. No server can win without a quorum."
        ),
        Remark::CutOff => said!("A partition keeps {first} out of this election."),
        Remark::Logs => said!(
            "Number: zxid counter. Dashed: not committed. Crossed out: not in the leader's history. Dot: in the tree, but not in this log."
        ),
        Remark::Lost => {
            said!("Data loss: {first} was committed, but a later leader does not have it.")
        }
        Remark::NoTransaction => said!("All logs are empty."),
        Remark::NoLeader => said!("There is no leader."),
        Remark::NoLearner => said!("No learner is connected to {first}."),
        Remark::NoProposal => said!("{first} has no outstanding proposals."),
        Remark::Outstanding => {
            said!("{first} commits proposals in zxid order. Outstanding: {second}.")
        }
        Remark::Quorum => {
            said!("{first} uses version {second}. A quorum is {third} of {fourth} voters.")
        }
        Remark::Reconfigures => said!(
            "Version {first} is proposed. Until it is committed, a write needs a quorum in both configurations."
        ),
    }
}

/// Whether a sentence predicts an outcome, and so could answer a story's question.
pub(crate) fn is_forecast(remark: Remark) -> bool {
    matches!(
        remark,
        Remark::LaterEpoch
            | Remark::LaterZxid
            | Remark::HigherId
            | Remark::NoQuorum
            | Remark::CutOff
            | Remark::Reconfigures
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sentence_gets_its_values_in_their_order() {
        assert_eq!(
            remark(Remark::LaterZxid, &["n1".into(), "n3".into()]),
            "n1 has the best vote: its last zxid is higher than that of n3."
        );
        assert_eq!(remark(Remark::NoLeader, &[]), "There is no leader.");
    }
}

//! How a line of a run has ended, as a value. Two runs differ at a line exactly if these values differ.
//!
//! Saved edits store these types with postcard, so add new variants at the end, and keep the fields.

use serde::{Deserialize, Serialize};

use crate::Response;
use crate::base::Node;

/// The outcome of a line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepOutcome {
    /// The part that has words.
    pub result: StepResult,
    /// The servers that a fault has hit, or the sender and recipient of its message.
    pub servers: Vec<Node>,
    /// A hash of all that the client prints, or of the message or the bytes that a fault has hit.
    pub digest: u64,
}

/// The result of a line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StepResult {
    /// A fault has taken effect, and has no result of its own.
    Done,
    /// It could not act in that state.
    Skipped,
    /// Its request has no response yet, or its expectation no verdict.
    Waiting,
    /// Its request has ended, or the host has refused it.
    Answered(Response),
    /// It has sent a message on a stream, which needs no response.
    Sent,
    /// Its client is gone, without closing the session.
    Vanished,
    /// It has started a load.
    Load {
        /// The requests that were acknowledged.
        acknowledged: u64,
        /// All requests that have ended, once the load has ended.
        total: Option<u64>,
    },
    /// It has cut the power, and every server had synced the user's last write or had not logged it.
    PowerCut,
    /// It has cut the power of a server that had logged the user's last write and not synced it.
    Unsynced {
        /// The entry of that write.
        entry: u64,
        /// The servers that had not synced it, if the line has also cut the power of one that had.
        only_on: Vec<Node>,
    },
    /// It starts servers, and not all of them have served since.
    Starting,
    /// All servers that it starts serve clients.
    Serving,
    /// This server has exited during its start.
    Exited(Node),
    /// Whether its expectation holds.
    Judged(bool),
    /// It stands for this many commands of external clients.
    Commands(u64),
    /// Its server is writing the snapshot.
    Saving,
    /// Its server has written the snapshot.
    Saved,
    /// Its server has stopped before the end of the snapshot.
    Interrupted,
    /// It has deleted these files.
    Purged(crate::List),
    /// It has copied a file or a directory on the host.
    Copied,
    /// It has moved one.
    Moved,
    /// It has removed one.
    Removed,
    /// It has made a directory.
    Made,
    /// It has restored a backup into a data directory.
    Restored,
}

impl From<StepResult> for StepOutcome {
    fn from(result: StepResult) -> StepOutcome {
        StepOutcome { result, servers: Vec::new(), digest: 0 }
    }
}

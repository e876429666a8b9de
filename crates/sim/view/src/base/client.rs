//! The terms for clients and their requests.

use serde::{Deserialize, Serialize};

/// Identifies a client. Simulated and external clients are numbered separately.
///
/// Fingerprints and saved clusters contain the ID as one number, in which external clients follow simulated clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "u32", into = "u32")]
pub enum ClientId {
    /// The console, which is 0, or a client of a workload or of a lease keep-alive.
    Simulated(u32),
    /// A connection or stream of an external client, with its number in the recording.
    External(u32),
}

impl ClientId {
    /// The console.
    pub const CONSOLE: ClientId = ClientId::Simulated(0);

    /// The exclusive upper bound for the numbers of each kind of client.
    pub const NUMBERS_MAX: u32 = 1 << 31;

    /// Returns the client's number, if it is an external client.
    pub fn external(self) -> Option<u32> {
        match self {
            ClientId::Simulated(_) => None,
            ClientId::External(number) => Some(number),
        }
    }

    /// Whether the simulator generates the client's requests.
    pub fn is_automatic(self) -> bool {
        matches!(self, ClientId::Simulated(1..))
    }
}

impl From<ClientId> for u32 {
    fn from(client: ClientId) -> u32 {
        match client {
            ClientId::Simulated(number) => number,
            ClientId::External(number) => ClientId::NUMBERS_MAX + number,
        }
    }
}

impl From<u32> for ClientId {
    fn from(number: u32) -> ClientId {
        number
            .checked_sub(ClientId::NUMBERS_MAX)
            .map_or(ClientId::Simulated(number), ClientId::External)
    }
}

/// The clients that a command selects.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClientSelector {
    /// All external clients and all named clients.
    All,
    /// One connection of an external client.
    Number(u32),
    /// The simulated or external client with this name.
    Name(String),
}

impl ClientSelector {
    /// Parses a client selector.
    pub fn of(word: &str) -> ClientSelector {
        match word.parse() {
            Ok(number) => ClientSelector::Number(number),
            Err(_) if word == "all" => ClientSelector::All,
            Err(_) => ClientSelector::Name(word.to_owned()),
        }
    }
}

/// The category of a request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum RequestKind {
    /// Becomes a log entry and changes what other clients can see.
    #[default]
    Write,
    /// Reads keys or their metadata.
    Read,
    /// Runs an action on one server, or queries that server.
    Act,
}

impl RequestKind {
    /// Classifies a request.
    pub fn of(is_act: bool, is_read: bool) -> RequestKind {
        match (is_act, is_read) {
            (true, _) => RequestKind::Act,
            (false, true) => RequestKind::Read,
            (false, false) => RequestKind::Write,
        }
    }
}

/// How an operation ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The client received a success response.
    Acknowledged,
    /// The operation definitely had no effect.
    Failed,
    /// The operation may or may not have taken effect.
    Unknown,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_client_id_is_serialized_and_ordered_as_its_number() {
        let ids = [
            (ClientId::CONSOLE, 0),
            (ClientId::Simulated(0x7fff_ffff), 0x7fff_ffff),
            (ClientId::External(0), 0x8000_0000),
            (ClientId::External(0x7fff_ffff), u32::MAX),
        ];
        assert!(ids.is_sorted());
        for (id, number) in ids {
            let bytes = postcard::to_vec(&number).expect("a number is plain data");
            assert_eq!(postcard::to_vec(&id).as_ref(), Ok(&bytes));
            assert_eq!(postcard::from_bytes(&bytes), Ok(id));
        }
    }
}

//! Why a request fails: the codes of `KeeperException`.

use std::fmt;

/// Declares the codes, each with its number and the words of the server.
macro_rules! codes {
    ($($(#[$doc:meta])* $code:ident = $number:literal $words:literal,)*) => {
        /// A code. A failed write is a transaction too, which records it.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
        pub enum Code {
            $($(#[$doc])* #[error($words)] $code,)*
        }

        impl Code {
            /// Its number.
            pub fn number(self) -> i32 {
                match self {
                    $(Code::$code => $number,)*
                }
            }

            /// The code of a number.
            pub fn from_number(number: i32) -> Option<Code> {
                match number {
                    $($number => Some(Code::$code),)*
                    _ => None,
                }
            }
        }
    };
}

codes! {
    /// What a `multi` says of the operations after the one that failed.
    RuntimeInconsistency = -2 "RuntimeInconsistency",
    /// A request that cannot be decoded, or contains what cannot be.
    MarshallingError = -5 "MarshallingError",
    /// A type of request that the server does not know.
    Unimplemented = -6 "Unimplemented",
    /// An argument that cannot be.
    BadArguments = -8 "BadArguments",
    /// No quorum of the new configuration follows the leader.
    NewConfigNoQuorum = -13 "NewConfigNoQuorum",
    /// Another reconfiguration is not committed yet.
    ReconfigInProgress = -14 "ReconfigInProgress",
    /// The node, or its parent, does not exist.
    NoNode = -101 "NoNode",
    /// The client lacks the permission.
    NoAuth = -102 "NoAuth",
    /// The node has another version.
    BadVersion = -103 "BadVersion",
    /// An ephemeral node cannot have children.
    NoChildrenForEphemerals = -108 "NoChildrenForEphemerals",
    /// The node exists.
    NodeExists = -110 "NodeExists",
    /// The node has children.
    NotEmpty = -111 "Directory not empty",
    /// The session has ended.
    SessionExpired = -112 "Session expired",
    /// The access list is not valid.
    InvalidAcl = -114 "InvalidACL",
    /// The client could not be authenticated.
    AuthFailed = -115 "AuthFailed",
    /// The session is at another server.
    SessionMoved = -118 "Session moved",
    /// The client does not watch this.
    NoWatcher = -121 "NoWatcher",
    /// The members cannot be changed.
    ReconfigDisabled = -123 "Reconfig is disabled",
    /// A node would be above its quota.
    QuotaExceeded = -125 "Quota has exceeded",
}

/// The number of a code with its name, as far as it has one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Number(pub i32);

impl fmt::Display for Number {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Number(number) = self;
        match Code::from_number(*number) {
            Some(code) => write!(f, "{number} ({code})"),
            None => write!(f, "{number}"),
        }
    }
}

//! The error codes of `KeeperException`.

use std::fmt;

/// Declares each error code with its number and ZooKeeper's message.
macro_rules! codes {
    ($($(#[$doc:meta])* $code:ident = $number:literal $message:literal,)*) => {
        /// An error code. A failed write is logged as a transaction that records its code.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
        pub enum Code {
            $($(#[$doc])* #[error($message)] $code,)*
        }

        impl Code {
            /// Returns the number used on the wire and in the log.
            pub fn number(self) -> i32 {
                match self {
                    $(Code::$code => $number,)*
                }
            }

            /// Returns `None` for an unknown number.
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
    /// The result of the operations that follow a failed operation in a `multi`.
    RuntimeInconsistency = -2 "RuntimeInconsistency",
    /// The request cannot be decoded, or refers to invalid data.
    MarshallingError = -5 "MarshallingError",
    /// The request type is unknown.
    Unimplemented = -6 "Unimplemented",
    /// An argument is invalid.
    BadArguments = -8 "BadArguments",
    /// No quorum of the new configuration follows the leader.
    NewConfigNoQuorum = -13 "NewConfigNoQuorum",
    /// Another reconfiguration is not committed yet.
    ReconfigInProgress = -14 "ReconfigInProgress",
    /// The node, or its parent, does not exist.
    NoNode = -101 "NoNode",
    /// The client lacks the permission.
    NoAuth = -102 "NoAuth",
    /// The node's version is not the expected version.
    BadVersion = -103 "BadVersion",
    /// An ephemeral node cannot have children.
    NoChildrenForEphemerals = -108 "NoChildrenForEphemerals",
    /// The node exists.
    NodeExists = -110 "NodeExists",
    /// The node has children.
    NotEmpty = -111 "Directory not empty",
    /// The session has ended.
    SessionExpired = -112 "Session expired",
    /// The ACL is invalid.
    InvalidAcl = -114 "InvalidACL",
    /// The client could not be authenticated.
    AuthFailed = -115 "AuthFailed",
    /// The session has moved to another server.
    SessionMoved = -118 "Session moved",
    /// The client has no such watch.
    NoWatcher = -121 "NoWatcher",
    /// Dynamic reconfiguration is disabled.
    ReconfigDisabled = -123 "Reconfig is disabled",
    /// The write would exceed a quota.
    QuotaExceeded = -125 "Quota has exceeded",
}

/// Displays an error number with its name, if it has a name.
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

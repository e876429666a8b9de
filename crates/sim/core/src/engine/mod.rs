//! The engines: the kinds of server that a simulated machine can run.
//!
//! In this crate, all engine-specific code is in the engine's folder. The only other references to an engine are its
//! rows in the tables below. `docs/internals/adding-an-engine.md` lists the folder's contents.
//!
//! The table generates an enum for each type that differs between engines, such as commands and messages. The rest of
//! the simulator uses these enums through the traits in `contract.rs` and `stream.rs`. An engine's own code unwraps
//! them, as in `command.etcd()`.

mod contract;
pub mod data;
pub mod etcd;
mod gauges;
mod layout;
mod operation;
mod row;
mod stream;
pub mod zookeeper;

use std::fmt;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use phrase::Phrase;
use serde::Serialize;

pub(crate) use self::contract::Flags;
pub use self::contract::{
    Autopurge, Ballot, Ending, Event, Flag, LogStep, Packet, Part, Request, Segment, SnapshotStep,
    Warning,
};
/// The state that a machine keeps about its servers outside the disk. Only etcd uses it.
pub(crate) use self::etcd::Memory;
/// What a compaction could remove. Only etcd compacts.
pub use self::etcd::Retained;
/// What an operator uses on the host. Only etcd has one.
pub use self::etcd::{Happening, Launch, ServerLogs, defragmented};
/// The engine-specific workloads, exported for the workload table.
pub use self::etcd::{Mix, Operator};
pub use self::etcd::{RestoreOptions, ServerFlags, ServerLog};
pub use self::gauges::{Gauges, Reading, Writes};
pub use self::layout::{DiskPoint, Fsync, Layout};
pub use self::operation::{Ended, Operation, PATIENCE_NS, Progress};
pub use self::row::Engine;
pub use self::row::{NoAnswer, StartContext};
pub use self::stream::{Change, SessionState, StreamResponse, Subscription, WatchSpec};
pub use self::stream::{compacted, digest, is_compacted};
pub use self::zookeeper::Sessions;
use crate::base::{Node, Outcome};
use crate::machine::Process;
use crate::view::Response;

/// Why a request or a stream failed. The messages are those that the real client libraries print.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ClientError {
    /// An error from an etcd server or from etcd's client.
    #[error(transparent)]
    Etcd(#[from] ::etcd::request::RequestError),
    /// The connection to an etcd server broke before the response.
    #[error("error reading from server: EOF")]
    Disconnected,
    /// A ZooKeeper client got no response.
    #[error("KeeperErrorCode = ConnectionLoss")]
    ConnectionLoss,
    /// The client abandoned the request.
    #[error("context canceled")]
    Canceled,
}

impl ClientError {
    fn response(&self, outcome: Outcome) -> Response {
        match outcome {
            _ if matches!(self, ClientError::Etcd(error) if error.is_timeout()) => {
                Response::TimedOut
            }
            Outcome::Unknown => Response::Lost,
            Outcome::Acknowledged | Outcome::Failed => Response::failed(&self.to_string()),
        }
    }
}

/// Forwards a contract trait to the engine's own type.
macro_rules! answers_to {
    ($contract:ident: $type:ident $($variant:ident)*) => {
        impl Deref for $type {
            type Target = dyn $contract;

            fn deref(&self) -> &(dyn $contract + 'static) {
                match *self { $($type::$variant(ref own) => own,)* }
            }
        }
    };
}

/// Adds a method that returns a value's engine.
macro_rules! known_by_engine {
    ($type:ident: $($variant:ident = $module:ident;)*) => {
        impl $type {
            /// The engine that this value belongs to.
            pub fn engine(&self) -> &'static Engine {
                match *self { $($type::$variant(_) => &$module::ENGINE,)* }
            }
        }
    };
}

/// Adds accessors such as `settings.etcd()` for an engine's own code, which never sees another engine's values.
macro_rules! of_one_engine {
    ($type:ident: $($variant:ident = $own:ty, $name:ident;)*) => {
        #[allow(
            unreachable_patterns,
            clippy::match_wildcard_for_single_variants,
            reason = "there may be one engine or several"
        )]
        impl $type {
            $(
                #[doc = concat!("As ", stringify!($name), " has it; of a world with that engine alone.")]
                pub fn $name(&self) -> &$own {
                    match self {
                        $type::$variant(own) => own,
                        _ => unreachable!(concat!("a world of ", stringify!($name), " has no other")),
                    }
                }
            )*
        }
    };
}

/// Generates the enum for a type that only some engines have.
macro_rules! optional {
    ($(#[doc = $doc:literal])* $type:ident: $contract:ident { $($variant:ident = $module:ident,)* }) => {
        $(#[doc = $doc])*
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum $type {
            $(#[doc = concat!("The type that `", stringify!($module), "` defines.")] $variant(Arc<$module::$type>),)*
        }

        known_by_engine!($type: $($variant = $module;)*);
        answers_to!($contract: $type $($variant)*);
        of_one_engine!($type: $($variant = Arc<$module::$type>, $module;)*);
    };
}

macro_rules! engines {
    ($($(#[doc = $doc:literal])* $variant:ident = $module:ident,)*) => {
        /// All engines.
        pub static ENGINES: &[&Engine] = &[$(&$module::ENGINE,)*];

        /// An engine and its own settings.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum Settings {
            $($(#[doc = $doc])* $variant($module::Settings),)*
        }

        impl Settings {
            /// Returns the settings as flags of the `cluster` line.
            pub fn flags(&self) -> &dyn Flags {
                match self { $(Settings::$variant(own) => own,)* }
            }

            /// The upstream release that the servers follow, if a scenario can choose one.
            pub fn version(&self) -> Option<String> {
                let mut printed = self.flags().printed().into_iter();
                printed.find_map(|(name, value)| (name == "version").then_some(value))
            }

            /// Returns the settings as flags, for changing them.
            pub fn flags_mut(&mut self) -> &mut dyn Flags {
                match self { $(Settings::$variant(own) => own,)* }
            }
        }

        /// The process on a machine.
        #[derive(Clone, Debug)]
        pub enum Server {
            $($(#[doc = $doc])* $variant(Box<$module::Server>),)*
        }

        impl Deref for Server {
            type Target = dyn Process;

            fn deref(&self) -> &(dyn Process + 'static) {
                match self { $(Server::$variant(own) => &**own,)* }
            }
        }

        impl DerefMut for Server {
            fn deref_mut(&mut self) -> &mut (dyn Process + 'static) {
                match self { $(Server::$variant(own) => &mut **own,)* }
            }
        }

        /// A client command in its engine's syntax. Traces and fingerprints contain only the inner command.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize)]
        #[serde(untagged)]
        pub enum Command {
            $($(#[doc = $doc])* $variant($module::Command),)*
        }

        /// A server's response on a watch stream.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize)]
        pub enum WatchAnswer {
            $($(#[doc = $doc])* $variant($module::WatchAnswer),)*
        }

        /// A change that a watch reports.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum WatchEvent {
            $($(#[doc = $doc])* $variant($module::WatchEvent),)*
        }

        /// A message between servers. Traces and fingerprints contain only the inner message.
        #[derive(Clone, Debug, PartialEq, Serialize)]
        #[serde(untagged)]
        pub enum Message {
            $($(#[doc = $doc])* $variant($module::Message),)*
        }

        /// An event that a server reports.
        #[derive(Clone, Debug, PartialEq, Serialize)]
        pub enum ServerEvent {
            $($(#[doc = $doc])* $variant($module::Event),)*
        }

        known_by_engine!(Settings: $($variant = $module;)*);
        known_by_engine!(Command: $($variant = $module;)*);

        answers_to!(Request: Command $($variant)*);
        answers_to!(StreamResponse: WatchAnswer $($variant)*);
        answers_to!(Change: WatchEvent $($variant)*);
        answers_to!(Packet: Message $($variant)*);
        answers_to!(Event: ServerEvent $($variant)*);

        impl fmt::Display for Command {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                (**self).fmt(f)
            }
        }

        /// A server's engine-specific response, or an error.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum AnswerBody {
            $($(#[doc = $doc])* $variant($module::Reply),)*
            /// An error that every server would return.
            Error(ClientError),
            /// An error that another server might not return, because this server is down or cannot serve the request.
            Unavailable(ClientError),
        }

        impl AnswerBody {
            /// What the engine's own client prints: standard output, or its error line.
            pub fn print(&self, command: &Command, node: Node) -> Result<Phrase, String> {
                match self {
                    $(AnswerBody::$variant(reply) => $module::print(command.$module(), node, reply),)*
                    AnswerBody::Error(message) | AnswerBody::Unavailable(message) => {
                        Err(format!("Error: {message}"))
                    }
                }
            }
        }

        impl AnswerBody {
            fn response(&self, command: &Command, revision: i64, outcome: Outcome) -> Response {
                match self {
                    $(AnswerBody::$variant(reply) => $module::response(command.$module(), reply, revision),)*
                    AnswerBody::Error(error) | AnswerBody::Unavailable(error) => error.response(outcome),
                }
            }

            /// Returns the remaining seconds of the object that the response renews, or 0 if it is gone.
            pub fn renewed_s(&self) -> Option<u64> {
                match self {
                    $(AnswerBody::$variant(reply) => $module::renewed_s(reply),)*
                    AnswerBody::Error(_) | AnswerBody::Unavailable(_) => None,
                }
            }
        }

        of_one_engine!(WatchAnswer: $($variant = $module::WatchAnswer, $module;)*);
        of_one_engine!(WatchEvent: $($variant = $module::WatchEvent, $module;)*);
        of_one_engine!(Message: $($variant = $module::Message, $module;)*);
        of_one_engine!(ServerEvent: $($variant = $module::Event, $module;)*);
        of_one_engine!(Command: $($variant = $module::Command, $module;)*);
        of_one_engine!(Settings: $($variant = $module::Settings, $module;)*);
        of_one_engine!(Server: $($variant = $module::Server, $module;)*);
    };
}

engines! {
    /// etcd 3.4.
    Etcd = etcd,
    /// ZooKeeper 3.8.
    Zookeeper = zookeeper,
}

optional! {
    /// A client's watch.
    Watch: WatchSpec { Etcd = etcd, }
}

optional! {
    /// A client's session.
    Session: SessionState { Zookeeper = zookeeper, }
}

impl AnswerBody {
    /// Returns a line that explains the real client's output, if it needs one.
    pub fn footnote(&self) -> Option<String> {
        if let AnswerBody::Etcd(reply) = self { etcd::footnote(reply) } else { None }
    }

    /// Makes each value fit on one line, if the engine's values can be binary.
    pub fn shorten_values(&mut self) {
        if let AnswerBody::Etcd(reply) = self {
            etcd::in_words::shorten_values(reply);
        }
    }
}

impl WatchAnswer {
    /// See [`AnswerBody::shorten_values`].
    pub fn shorten_values(&mut self) {
        if let WatchAnswer::Etcd(response) = self {
            etcd::in_words::shorten_events(response);
        }
    }
}

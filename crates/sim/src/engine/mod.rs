//! Engines: the servers that the machines of a world can run, one folder each.
//!
//! Everything that only one of them has is in its folder. The table below is the only other place that
//! knows of it: a new engine is one folder and one row. `docs/internals/adding-an-engine.md` says what is in the folder.
//!
//! The table makes an enum of each kind of thing that every engine has in its own way, such as commands or
//! messages. The rest of the world asks such a thing what its contract has (`contract.rs`); an engine's own
//! code takes it out again, as in `command.etcd()`.

mod contract;
mod layout;
mod row;

use std::fmt;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use phrase::Phrase;
use serde::Serialize;

pub(crate) use self::contract::Flags;
pub use self::contract::{
    Change, Ending, Event, Flag, Heard, LogStep, Packet, Part, RecordPlace, Request, RequestKind,
    Segment, Subscription, Telling, Tone, Warning,
};
/// What a machine remembers of its servers beside the disk. Only those of etcd leave something.
pub(crate) use self::etcd::Memory;
/// Loads that speak one engine's language, for the table of loads.
pub use self::etcd::{Mix, Operator};
pub use self::layout::{DiskPoint, Layout};
pub use self::row::Engine;
pub(crate) use self::row::{NoAnswer, Site};
#[cfg(feature = "zookeeper")]
pub use self::zookeeper::Sessions;
use crate::check::Judge;
use crate::machine::Process;
use crate::scenario::Node;

/// What the world asks goes to the engine's own type.
macro_rules! answers_to {
    ($contract:ident: $type:ident $($variant:ident)*) => {
        impl Deref for $type {
            type Target = dyn $contract;

            fn deref(&self) -> &(dyn $contract + 'static) {
                match self { $($type::$variant(own) => &*own,)* }
            }
        }
    };
}

/// Which engine something is of.
macro_rules! known_by_engine {
    ($type:ident: $($variant:ident = $module:ident;)*) => {
        impl $type {
            /// Whose it is.
            pub fn engine(&self) -> &'static Engine {
                match self { $($type::$variant(_) => &$module::ENGINE,)* }
            }
        }
    };
}

/// For an engine's own code, which meets nothing of another one: `settings.etcd()`.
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

macro_rules! engines {
    ($($(#[doc = $doc:literal])* $variant:ident = $module:ident,)*) => {
        $(pub mod $module;)*

        /// All engines.
        pub static ENGINES: &[&Engine] = &[$(&$module::ENGINE,)*];

        /// An engine and its own settings.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum Settings {
            $($(#[doc = $doc])* $variant($module::Settings),)*
        }

        impl Settings {
            pub(crate) fn flags(&self) -> &dyn Flags {
                match self { $(Settings::$variant(own) => own,)* }
            }

            /// The release whose rules the servers follow, where a scenario can choose one.
            pub fn version(&self) -> Option<String> {
                let mut printed = self.flags().printed().into_iter();
                printed.find_map(|(name, value)| (name == "version").then_some(value))
            }

            pub(crate) fn flags_mut(&mut self) -> &mut dyn Flags {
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

        /// What makers of pictures keep from one picture to the next.
        #[derive(Clone, Debug, Default)]
        pub(crate) struct Caches {
            $(pub(crate) $module: $module::Cache,)*
        }

        /// What looks whether a cluster keeps its promises.
        #[derive(Clone)]
        pub enum Checks {
            $($(#[doc = $doc])* $variant(Box<$module::Checks>),)*
        }

        impl Deref for Checks {
            type Target = dyn Judge;

            fn deref(&self) -> &(dyn Judge + 'static) {
                match self { $(Checks::$variant(own) => &**own,)* }
            }
        }

        impl DerefMut for Checks {
            fn deref_mut(&mut self) -> &mut (dyn Judge + 'static) {
                match self { $(Checks::$variant(own) => &mut **own,)* }
            }
        }

        /// What a client asks, in its engine's own language. Traces and fingerprints have the command
        /// alone.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize)]
        #[serde(untagged)]
        pub enum Command {
            $($(#[doc = $doc])* $variant($module::Command),)*
        }

        /// What a client wants to hear of.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum Watch {
            $($(#[doc = $doc])* $variant(Arc<$module::Watch>),)*
        }

        /// What a server says on a watch stream.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize)]
        pub enum WatchAnswer {
            $($(#[doc = $doc])* $variant($module::WatchAnswer),)*
        }

        /// A change that a watch tells of.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum WatchEvent {
            $($(#[doc = $doc])* $variant($module::WatchEvent),)*
        }

        /// A message between servers. Traces and fingerprints have the engine's own alone.
        #[derive(Clone, Debug, PartialEq, Serialize)]
        #[serde(untagged)]
        pub enum Message {
            $($(#[doc = $doc])* $variant($module::Message),)*
        }

        /// Something that a server tells about itself.
        #[derive(Clone, Debug, PartialEq, Serialize)]
        pub enum ServerEvent {
            $($(#[doc = $doc])* $variant($module::Event),)*
        }

        known_by_engine!(Settings: $($variant = $module;)*);
        known_by_engine!(Command: $($variant = $module;)*);
        known_by_engine!(Watch: $($variant = $module;)*);

        answers_to!(Request: Command $($variant)*);
        answers_to!(Subscription: Watch $($variant)*);
        answers_to!(Telling: WatchAnswer $($variant)*);
        answers_to!(Change: WatchEvent $($variant)*);
        answers_to!(Packet: Message $($variant)*);
        answers_to!(Event: ServerEvent $($variant)*);

        impl fmt::Display for Command {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                (**self).fmt(f)
            }
        }

        impl fmt::Display for Watch {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                (**self).fmt(f)
            }
        }

        /// A server's answer in its engine's own words, or why there is none.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum AnswerBody {
            $($(#[doc = $doc])* $variant($module::Reply),)*
            /// An error, as the client prints it.
            Error(String),
            /// The same of an error that another server might not give: this one is gone, or not able to.
            Unavailable(String),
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
            /// Gives the seconds that are left of what the answer renews, 0 when it is gone.
            pub(crate) fn renewed_s(&self) -> Option<u64> {
                match self {
                    $(AnswerBody::$variant(reply) => $module::renewed_s(reply),)*
                    AnswerBody::Error(_) | AnswerBody::Unavailable(_) => None,
                }
            }
        }

        of_one_engine!(Watch: $($variant = Arc<$module::Watch>, $module;)*);
        of_one_engine!(WatchAnswer: $($variant = $module::WatchAnswer, $module;)*);
        of_one_engine!(WatchEvent: $($variant = $module::WatchEvent, $module;)*);
        of_one_engine!(Message: $($variant = $module::Message, $module;)*);
        of_one_engine!(ServerEvent: $($variant = $module::Event, $module;)*);
        of_one_engine!(Command: $($variant = $module::Command, $module;)*);
        of_one_engine!(Checks: $($variant = $module::Checks, $module;)*);
        of_one_engine!(Settings: $($variant = $module::Settings, $module;)*);
        of_one_engine!(Server: $($variant = $module::Server, $module;)*);
    };
}

#[cfg(feature = "zookeeper")]
engines! {
    /// etcd 3.4.
    Etcd = etcd,
    /// ZooKeeper 3.8.
    Zookeeper = zookeeper,
}

#[cfg(not(feature = "zookeeper"))]
engines! {
    /// etcd 3.4.
    Etcd = etcd,
}

/// Whether an engine of this program has ensembles. Without one, the compiler drops all that only they need.
pub(crate) const HAS_ENSEMBLES: bool = cfg!(feature = "zookeeper");

/// Engines and settings that this program was built without: another one has them.
const LEFT_OUT: &[&str] =
    if cfg!(feature = "zookeeper") { &[] } else { &["zookeeper", "auth-token=simple"] };

/// Whether a scenario begins with one of those.
pub fn is_left_out(scenario: &str) -> bool {
    let is_said = |line: &&str| !line.is_empty() && !line.starts_with('#');
    let first = scenario.lines().map(str::trim).find(is_said).unwrap_or_default();
    let mut words = first.split_whitespace();
    words.next() == Some("cluster") && words.any(|word| LEFT_OUT.contains(&word))
}

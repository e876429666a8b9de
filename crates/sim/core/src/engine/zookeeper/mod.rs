//! The ZooKeeper engine, which runs the reimplemented ZooKeeper server in the simulator, standalone or as an ensemble.

mod bugs;
pub mod client;
pub mod command;
mod data;
pub mod difference;
mod ensemble;
pub mod event;
mod exit;
mod gist;
pub mod layout;
mod load;
mod message;
pub mod print;
pub mod process;
pub mod quorum;
mod rot;
mod settings;
mod sign;
pub mod sizes;
mod sources;
mod upkeep;
pub mod wording;
mod words;

pub use ::zookeeper::server::WatchEvent;
pub use client::session::{Session, SessionMessage as WatchAnswer, Watched, WatchedKind};
pub use client::socket::Frame;
pub use command::{Ask, Command, Create, Limit, ReadArguments, Reconfig};
pub use event::{Event, EventDetail};
pub(crate) use gist::response;
pub use layout::{DATA_DIR, LOG_DIR};
pub use load::Sessions;
pub use message::Message;
pub use print::Reply;
pub(crate) use print::{print, renewed_s};
pub use process::Server;
pub use settings::Settings;
pub use words::{NOT_SERVING, dump, monitor, settings as print_settings, summary};

use phrase::text;

use super::{ClientError, Engine, NoAnswer};
use crate::base::SECOND_NS;

/// ZooKeeper's row in the engine table.
pub(super) static ENGINE: Engine = Engine {
    name: "zookeeper",
    usage: settings::USAGE,
    keys: settings::KEYS,
    usual: || super::Settings::Zookeeper(Settings::default()),
    nodes_max: settings::NODES_MAX,
    nodes_usual: 1,
    has_connections: true,
    has_host: false,
    tick_ns: 2 * SECOND_NS,
    tick_key: Some("tickTime"),
    verbs: command::FAMILIES,
    pasted: |_| None,
    write: command::write,
    renewal: None,
    close: Some(|| Command { client: None, ask: Ask::Close }.into()),
    stream: text!("what a client listens on" => "connection"),
    no_answer: NoAnswer {
        refused: ClientError::ConnectionLoss,
        broken: ClientError::ConnectionLoss,
        late: ClientError::ConnectionLoss,
    },
    loads: &["sessions"],
    bugs: bugs::BUGS,
    layout: layout::LAYOUT,
    member_id: |_, node, _, _| node.0.into(),
    may_start: |_, _| Ok(()),
    start: process::start,
    write_past: None,
    rot: rot::choose,
    newest_bit: rot::newest,
    old_files: upkeep::old_files,
    find: Some(ensemble::find),
    stored_index: None,
    data: data::data,
    memory_sizes: sizes::memory_sizes,
    gauges: sizes::GAUGES,
    database_bytes: |_| 0,
};

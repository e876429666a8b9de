//! The etcd engine, which runs the reimplemented etcd server in the simulator.

mod bugs;
mod command;
mod config;
mod data;
mod describe;
mod disarm;
mod event;
mod flags;
mod gist;
mod identity;
pub(super) mod in_words;
mod launch;
pub mod layout;
mod load;
mod message;
mod past;
mod print;
pub mod process;
mod release_bugs;
pub mod request;
mod responses;
mod restore;
mod retained;
mod rot;
mod server_log;
mod settings;
pub mod sizes;
mod source;
mod stored;
mod upstream_names;
mod watch;
pub mod wording;

pub use ::etcd::request::{Event as WatchEvent, Reply, WatchResponse as WatchAnswer};
pub use ::etcd::server::ServerEvent as Event;
pub use command::{
    Command, Compare, CompareResult, CompareTarget, Delete, Get, Keys, LeaseCommand, Maintenance,
    MemberCommand, MemberName, Order, Print, Put, SortBy, Txn, TxnRequest, Until, Watch,
};
pub use describe::logged;
pub use flags::{is_applied, unsimulated, with_flags};
pub(crate) use gist::response;
pub(crate) use identity::Memory;
pub use launch::Launch;
pub use launch::{ServerFlags, node_of_address};
pub use layout::SNAP_DIR;
pub use layout::{DATA_DIR, LOG_DIR};
pub use load::{CLIENTS_MAX, Distribution, Mix, Operator, Pace, Weights, ZIPF_KEYS_MAX};
pub use message::{Dial, Message};
pub(super) use print::footnote;
pub(crate) use print::print;
pub use process::Server;
pub use request::call;
pub use request::watched;
pub(crate) use responses::{renewed_s, seen};
pub use restore::RestoreOptions;
pub use restore::defragmented;
pub use retained::Retained;
pub use server_log::{Happening, ServerLogs};
pub use server_log::{Histogram, Metrics, ServerLog, exit_status};
pub use settings::{PreVote, Settings};
pub use upstream_names::CompactionMode;

use phrase::text;

use ::etcd::request::RequestError;

use super::{ClientError, Engine, NoAnswer};
use crate::base::MILLISECOND_NS;
use crate::scenario::NODES_MAX;

/// etcd's row in the engine table.
pub(super) static ENGINE: Engine = Engine {
    name: "etcd",
    usage: settings::USAGE,
    nodes_max: NODES_MAX,
    nodes_usual: 3,
    has_connections: false,
    has_host: true,
    tick_ns: 100 * MILLISECOND_NS,
    tick_key: None,
    keys: settings::KEYS,
    usual: || super::Settings::Etcd(Settings::default()),
    verbs: command::FAMILIES,
    pasted: command::etcdctl::pasted,
    write: |key, value, _| Command::Put(Put { key, value, ..Put::default() }).into(),
    renewal: Some(|id| Command::Lease(LeaseCommand::KeepAlive { id, once: false }).into()),
    close: None,
    stream: text!("what a client listens on" => "watch"),
    no_answer: NoAnswer {
        refused: ClientError::Etcd(RequestError::ConnectionRefused),
        broken: ClientError::Disconnected,
        late: ClientError::Etcd(RequestError::DeadlineExceeded),
    },
    loads: &["mix", "operator"],
    bugs: bugs::BUGS,
    layout: layout::LAYOUT,
    member_id: identity::member_id,
    may_start: identity::may_start,
    start: process::start,
    write_past: Some(past::write),
    rot: rot::choose,
    newest_bit: rot::newest,
    old_files: |_, _| Vec::new(),
    find: None,
    stored_index: Some(stored::index),
    data: data::data,
    memory_sizes: sizes::memory_sizes,
    database_bytes: sizes::database_bytes,
    gauges: sizes::GAUGES,
};

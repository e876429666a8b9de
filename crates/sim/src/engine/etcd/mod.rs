//! The etcd engine, which runs the reimplemented etcd server in the simulator.

mod bugs;
mod checks;
mod command;
mod config;
mod describe;
mod disarm;
mod durability;
mod event;
mod flags;
mod identity;
pub(super) mod in_words;
mod launch;
mod layout;
mod load;
mod message;
mod narrator;
mod past;
mod print;
mod process;
mod repair;
mod request;
mod responses;
mod restore;
mod retained;
mod rot;
mod server_log;
mod settings;
mod source;
mod view;
mod watch;
mod wording;

pub use ::etcd::request::{Event as WatchEvent, Reply, WatchResponse as WatchAnswer};
pub use ::etcd::server::ServerEvent as Event;
pub use checks::Checks;
pub use command::{
    Command, Compare, CompareResult, CompareTarget, Delete, Get, Keys, LeaseCommand, Maintenance,
    MemberCommand, MemberName, Order, Print, Put, SortBy, Txn, TxnRequest, Until, Watch,
};
pub(crate) use describe::logged;
pub use flags::{is_applied, unsimulated, with_flags};
pub(crate) use identity::Memory;
pub(crate) use launch::Launch;
pub use launch::{ServerFlags, node_of_address};
pub(crate) use layout::SNAP_DIR;
pub use layout::{DATA_DIR, LOG_DIR};
pub use load::{CLIENTS_MAX, Distribution, Mix, Operator, Pace, Weights, ZIPF_KEYS_MAX};
pub use message::{Dial, Message};
pub(crate) use print::print;
pub use process::Server;
pub use request::call;
pub(crate) use request::watched;
pub(crate) use responses::{renewed_s, reply, seen};
pub use restore::RestoreOptions;
pub(crate) use restore::defragmented;
pub(crate) use retained::Retained;
pub(crate) use server_log::{Happening, ServerLogs};
pub use server_log::{Histogram, Metrics, ServerLog, exit_status};
pub use settings::{PreVote, Settings};

pub(crate) use view::Cache;
pub use view::{
    history_view, key_with_values, named_snapshot, store_view, tick_kind, ticks,
    wal_row_without_fields,
};

use phrase::text;

use ::etcd::request::RequestError;

use super::{ClientError, Engine, NoAnswer};
use crate::base::MILLISECOND_NS;
use crate::scenario::NODES_MAX;
use crate::view::Stage;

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
    narrator: &narrator::Narrator,
    durability: durability::DURABILITY,
    layout: layout::LAYOUT,
    member_id: identity::member_id,
    may_start: identity::may_start,
    start: process::start,
    write_past: Some(past::write),
    rot: rot::choose,
    newest_bit: rot::newest,
    repair: repair::repair,
    old_files: |_| Vec::new(),
    find: None,
    refine_summary: |_, _, _, _| {},
    inside: |caches, _, machine, query| view::inside(caches, machine, query),
    storage: view::READERS,
    stages: &[Stage::Load, Stage::Replay, Stage::Rebuild, Stage::Apply],
    log: Some(view::outline),
    checks: |machines| super::Checks::Etcd(Box::new(Checks::new(machines))),
    invariants: || vec![crate::check::Checker::invariants(&Checks::new(&[]))],
};

//! An etcd server without an operating system: its log, its files, its store and its API.
//!
//! Everything here is a function of its input. There are no threads, clocks or sockets, and the disk is a
//! [`disk::Disk`] in memory. Files have etcd's exact bytes: a real server boots from what this crate writes, and the
//! crate reads what a real server has written. Readers return an error that names the place for any bytes; they
//! never panic. Rules that differ between releases are listed in `docs/reference/compatibility.md`.
//!
//! There are two ways in: [`server::Server`], which takes inputs and leaves effects, and [`datadir::DataDir`], which
//! inspects, verifies, repairs and exports a data directory. The modules in reading order:
//!
//! | module | contents |
//! |---|---|
//! | [`proto`] | etcd's protobuf messages, as the log and the database contain them |
//! | [`wal`], [`snap`] | the write-ahead log and `.snap` files: reading, writing, repairing |
//! | [`v2store`], [`membership`] | the tree in a `.snap` file, and the members that it contains |
//! | [`bolt`] | bbolt files: reading, checking, transactions, compaction |
//! | [`mvcc`] | keys with their history: index, revisions, compactions, hashes |
//! | [`lease`], [`watch`] | what depends on keys: leases and their expiry, watches and their events |
//! | [`apply`] | committed entries applied to store and members |
//! | `auth` | users, roles, permissions and tokens |
//! | [`request`] | the v3 API as plain data, with etcd's checks and errors |
//! | [`server`] | the process: boot, raft's loop, requests, snapshots, corruption checks |
//! | [`datadir`] | data directories from any source: what is in them, damaged or lost, and new ones |
//! | [`bugs`] | known mistakes, which the simulator can switch on |
//!
//! A server alone on its disk, whose syncs take no time, answers a put:
//!
//! ```
//! use etcd::request::{Put, Reply, Request, RequestId};
//! use etcd::server::{Effects, Input, Server, ServerConfig};
//!
//! let mut disk = disk::Disk::new(1 << 34);
//! let mut server = Server::new(ServerConfig::for_cluster(&["n1"], "example").remove(0), 1);
//! let put = Put { key: "greeting".into(), value: "hello".into(), ..Put::default() };
//! let mut replies = Vec::new();
//! for tick in 0..300_u64 {
//!     let mut inputs = vec![match tick {
//!         0 => Input::Boot,
//!         200 => Input::Request { id: RequestId(7), request: Request::Put(put.clone()) },
//!         _ => Input::Tick,
//!     }];
//!     while !inputs.is_empty() {
//!         let mut effects = Effects::default();
//!         server.step(tick * 100_000_000, inputs.remove(0), &mut disk, &mut effects)?;
//!         for ticket in disk.take_issued() {
//!             disk.complete(ticket);
//!             inputs.push(Input::Synced(ticket));
//!         }
//!         replies.extend(effects.replies);
//!     }
//! }
//! assert!(matches!(replies.as_slice(), [(RequestId(7), Ok(Reply::Put(_)))]));
//! # Ok::<(), etcd::server::Fatal>(())
//! ```

pub mod apply;
mod auth;
pub mod bolt;
pub mod bugs;
pub mod datadir;
mod hex;
pub mod lease;
pub mod membership;
pub mod mvcc;
pub mod proto;
pub mod request;
pub mod server;
pub mod snap;
pub mod v2store;
pub mod wal;
pub mod watch;

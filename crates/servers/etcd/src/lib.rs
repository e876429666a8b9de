//! A deterministic reimplementation of the etcd server: its log, files, store and API.
//!
//! All behavior is a function of the input. There are no threads, clocks or sockets, and the disk is an in-memory
//! [`disk::Disk`]. The file formats match etcd's byte for byte: real etcd starts from the files that this crate writes,
//! and this crate reads the files that real etcd writes. Readers never panic on invalid input. They return an error
//! with the location of the problem. `docs/reference/compatibility.md` lists the behavior that differs between
//! releases. The API may change in any release.
//!
//! The WAL, the snapshot files and the MVCC store come from `quorarium-core`.
//!
//! The entry point is [`server::Server`], which takes inputs and produces effects. The crate [`bolt`] has the format of
//! the database file, and `etcd_datadir` verifies and repairs data directories. The modules, in reading order:
//!
//! | module | contents |
//! |---|---|
//! | [`proto`] | etcd's protobuf messages, as stored in the log and the database |
//! | [`wal`], [`snap`] | reading, writing and repairing the write-ahead log and `.snap` files |
//! | [`v2store`], [`membership`] | the v2 store in a `.snap` file, and the cluster membership |
//! | [`mvcc`] | the multi-version store: index, revisions, compaction, hashes |
//! | [`lease`], [`watch`] | leases and their expiry, watches and their events |
//! | [`apply`] | applying committed entries to the store and the membership |
//! | [`auth`] | users, roles, permissions and tokens |
//! | [`request`] | the v3 API as plain data, with etcd's validation and errors |
//! | [`flags`], [`restore`] | etcd's command line, and new data directories such as a restored snapshot |
//! | [`server`] | the server process: startup, the raft loop, requests, snapshots, corruption checks |
//! | [`release`] | the releases, and the table of rules in which they differ |
//! | [`bugs`] | injected bugs that the simulator can switch on |
//!
//! In this example, a single-member cluster serves a put. Its fsyncs complete immediately.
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
pub mod auth;
pub mod flags;
pub mod lease;
pub mod membership;
pub mod proto;
pub mod release;
pub mod request;
pub mod restore;
pub mod server;
pub mod v2store;
pub mod wal;
pub mod watch;

#[doc(inline)]
pub use quorarium_core::{bugs, hex, mvcc, snap};

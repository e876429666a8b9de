//! A ZooKeeper server without an operating system.
//!
//! Everything here is a function of its input, without threads, clocks or sockets. Files have ZooKeeper's exact bytes,
//! as 3.8 and 3.9 write them. Readers return an error that names the place for any bytes; they never panic.
//!
//! | module | contents |
//! |---|---|
//! | [`jute`] | the encoding of all records |
//! | [`txn`] | transactions |
//! | [`txnlog`] | the transaction log |
//! | [`snapshot`] | snapshots, compressed ones too |
//! | [`tree`] | the nodes, and what transactions do to them |
//! | [`database`] | tree and sessions, restored from snapshot and log |
//! | [`datadir`] | data directories from any source: what is in them, damaged or lost, and new ones |
//! | [`request`] | what clients ask and are answered, and by whom they are known |
//! | [`session`] | sessions: their numbers, passwords and ends |
//! | [`server`] | the server that joins them: alone, or a member of an ensemble |
//! | [`wire`] | the client protocol as bytes |

mod acl;
mod code;
pub mod database;
pub mod datadir;
mod epoch_files;
mod file_name;
pub mod jute;
mod on_disk;
mod random;
pub mod request;
pub mod server;
pub mod session;
pub mod snapshot;
mod stat;
mod text;
pub mod tree;
pub mod txn;
pub mod txnlog;
pub mod wire;

pub use acl::Acl;
pub use code::{Code, Number};
pub use file_name::FileKind;
pub use files::report::Zxid;
pub use stat::{ClientStat, Owner, Stat};
pub use text::{Acls, Data, Date};

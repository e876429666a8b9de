//! A deterministic reimplementation of the ZooKeeper server.
//!
//! The crate uses no threads, clocks or sockets: all output is a function of the input. Files match ZooKeeper 3.8 and
//! 3.9 byte for byte. Readers never panic; on invalid input they return an error with the offset.
//!
//! | module | contents |
//! |---|---|
//! | [`jute`] | the encoding of all records |
//! | [`txn`] | transactions |
//! | [`txnlog`] | the transaction log |
//! | [`snapshot`] | snapshots, plain and compressed |
//! | [`tree`] | the data tree, and how transactions change it |
//! | [`database`] | tree and sessions, and their recovery from snapshot and log |
//! | [`masking`] | hides the password hashes in ACLs |
//! | [`request`] | client requests, responses and authentication |
//! | [`session`] | session IDs, passwords and expiry |
//! | [`server`] | the server, standalone or as an ensemble member |
//! | [`wire`] | the wire format of the client protocol |

mod acl;
mod code;
pub mod database;
pub mod epoch_files;
mod file_name;
pub mod jute;
pub mod masking;
pub mod on_disk;
mod purge;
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
pub use text::{Acls, Data};

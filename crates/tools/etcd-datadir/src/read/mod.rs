//! Reads the files of a directory: the WAL, the database and the `.snap` files. Nothing here applies an entry or judges
//! what it reads.

pub(crate) mod backend;
pub(crate) mod bump;
pub(crate) mod detached_log;
pub(crate) mod differences;
pub(crate) mod earlier_data;
pub(crate) mod error;
pub(crate) mod etcd_2;
pub(crate) mod gardener;
pub(crate) mod ignored;
pub(crate) mod key_writes;
pub(crate) mod kind;
pub(crate) mod leaves;
pub(crate) mod leftovers;
pub(crate) mod log;
pub(crate) mod members;
pub(crate) mod newest_rows;
pub(crate) mod release;
pub(crate) mod request;
pub(crate) mod resync;
pub(crate) mod rows;
pub(crate) mod snap;
pub(crate) mod unloaded;
pub(crate) mod v2_keys;
pub(crate) mod wal;
pub(crate) mod whole_history;
pub(crate) mod writes;

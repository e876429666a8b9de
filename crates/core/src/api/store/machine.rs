//! Makes [`Store`] a [`StateMachine`]. Its commands are stored in logs, so their format must stay readable.

use bytes::Bytes;
use prost::Message;

use crate::{Change, Disk, Error, StateMachine, Store};

#[derive(Message)]
struct Command {
    #[prost(message, repeated, tag = "1")]
    changes: Vec<EncodedChange>,
    #[prost(int64, optional, tag = "2")]
    compaction: Option<i64>,
}

#[derive(Message)]
struct EncodedChange {
    #[prost(bytes = "bytes", tag = "1")]
    key: Bytes,
    #[prost(bytes = "bytes", optional, tag = "2")]
    value: Option<Bytes>,
}

impl Store {
    /// Encodes a [`Store::write`] for [`Replica::propose`](crate::Replica::propose).
    ///
    /// ```
    /// use quorarium_core::{Change, Disk, Event, Replica, ReplicaConfig, Store};
    ///
    /// let disk = &mut Disk::new();
    /// let store = Store::open(disk, "/db")?;
    /// let mut replica = Replica::open(disk, "/log", &ReplicaConfig::new(1, &[1]), store)?;
    /// let write = replica.propose(Store::write_command(&[Change::put("a", "1")]))?;
    /// let compaction = replica.propose(Store::compact_command(2))?;
    /// let events = replica.work(disk)?.events;
    /// assert_eq!(events, [Event::Applied(write, Ok(2)), Event::Applied(compaction, Ok(2))]);
    /// assert_eq!(replica.machine().get("a").unwrap().value, "1");
    /// # Ok::<(), quorarium_core::Error>(())
    /// ```
    pub fn write_command(changes: &[Change]) -> Vec<u8> {
        let encoded = |Change { key, value }| EncodedChange { key, value };
        let changes = changes.iter().cloned().map(encoded).collect();
        Command { changes, compaction: None }.encode_to_vec()
    }

    /// Encodes a [`Store::compact`] for [`Replica::propose`](crate::Replica::propose).
    pub fn compact_command(revision: i64) -> Vec<u8> {
        Command { changes: Vec::new(), compaction: Some(revision) }.encode_to_vec()
    }

    fn run(&mut self, disk: &mut Disk, index: u64, command: &[u8]) -> Result<i64, Error> {
        let Command { changes, compaction } = Command::decode(command)
            .map_err(|error| Error::Invalid(format!("not a command of a store: {error}")))?;
        if let Some(revision) = compaction {
            // A replay repeats this call on the same revisions, so it needs no applied index.
            return self.compact(disk, revision).map(|()| self.revision);
        }
        let decoded = |EncodedChange { key, value }| Change { key, value };
        self.apply(disk, index, &changes.into_iter().map(decoded).collect::<Vec<_>>())
    }
}

/// The commands come from [`Store::write_command`] and [`Store::compact_command`].
impl StateMachine for Store {
    /// The store's revision, or why all replicas have rejected the command.
    type Response = Result<i64, Error>;

    fn apply(
        &mut self,
        disk: &mut Disk,
        index: u64,
        command: &[u8],
    ) -> Result<Self::Response, Error> {
        let response = self.run(disk, index, command);
        // These errors depend only on the command and the keys. Any other error is this replica's own.
        match response {
            Ok(_) | Err(Error::Invalid(_) | Error::Compacted | Error::FutureRevision) => {
                Ok(response)
            }
            Err(error) => Err(error),
        }
    }

    fn snapshot(&self) -> Vec<u8> {
        Store::snapshot(self)
    }

    fn restore(&mut self, disk: &mut Disk, snapshot: &[u8]) -> Result<(), Error> {
        *self = Store::install(disk, self.writer.path(), snapshot)?;
        Ok(())
    }

    fn applied_index(&self) -> u64 {
        self.applied_index
    }
}

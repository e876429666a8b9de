//! Makes [`Store`] a [`StateMachine`]. Its commands are stored in logs, so their format must stay readable.

use bytes::Bytes;
use prost::Message;

use super::batch::Batch;
use super::condition::Expected;
use crate::{Change, Condition, Disk, Error, StateMachine, Store};

#[derive(Message)]
struct EncodedCommand {
    #[prost(message, repeated, tag = "1")]
    changes: Vec<EncodedChange>,
    #[prost(int64, optional, tag = "2")]
    compaction: Option<i64>,
    #[prost(message, repeated, tag = "3")]
    conditions: Vec<EncodedCondition>,
    /// Gives a write without changes some bytes, because only Raft's own entries are empty.
    #[prost(bool, tag = "4")]
    is_empty: bool,
}

#[derive(Message)]
struct EncodedChange {
    #[prost(bytes = "bytes", tag = "1")]
    key: Bytes,
    #[prost(bytes = "bytes", optional, tag = "2")]
    value: Option<Bytes>,
}

#[derive(Message)]
struct EncodedCondition {
    #[prost(bytes = "bytes", tag = "1")]
    key: Bytes,
    #[prost(oneof = "Expected", tags = "2, 3, 4")]
    expected: Option<Expected>,
}

/// A command whose changes are within their limits.
enum Command {
    Write(Vec<Condition>, Vec<Change>),
    Compact(i64),
    Rejected(Error),
}

type Response = Result<i64, Error>;

impl Store {
    /// Encodes a [`Store::write`] for [`Replica::propose`](crate::Replica::propose).
    ///
    /// ```
    /// use quorarium_core::{Change, Disk, Event, Replica, ReplicaConfig, Store};
    ///
    /// let disk = &mut Disk::new();
    /// let store = Store::open(disk, "/db")?;
    /// let config = ReplicaConfig::new(1, &[1]);
    /// Replica::found(disk, "/log", &config, &store)?;
    /// let mut replica = Replica::open(disk, "/log", &config, store)?;
    /// let write = replica.propose(Store::write_command(&[Change::put("a", "1")]))?;
    /// let compaction = replica.propose(Store::compact_command(2))?;
    /// let events = replica.work(disk)?.events;
    /// assert_eq!(events, [Event::Applied(write, Ok(2)), Event::Applied(compaction, Ok(2))]);
    /// assert_eq!(replica.machine().get("a").unwrap().value, "1");
    /// # Ok::<(), quorarium_core::Error>(())
    /// ```
    pub fn write_command(changes: &[Change]) -> Vec<u8> {
        Store::write_if_command(&[], changes)
    }

    /// Encodes a [`Store::write_if`] for [`Replica::propose`](crate::Replica::propose). Each replica checks the conditions
    /// when it applies the command. The [crate's front page](crate#build-on-a-replicated-store) has a lock.
    ///
    /// A client that retries can have its command applied twice. A condition makes the second time fail:
    ///
    /// ```
    /// use quorarium_core::{Change, Condition, Error, Store, cluster_test};
    ///
    /// cluster_test(0..20, |disk| Store::open(disk, "/db"), |cluster| {
    ///     for order in ["order/1", "order/2", "order/3"] {
    ///         let once = Store::write_if_command(&[Condition::absent(order)], &[Change::put(order, "paid")]);
    ///         let response = cluster.propose(once)?;
    ///         // After a failed condition, an earlier try has made the write.
    ///         assert!(matches!(response, Ok(_) | Err(Error::ConditionFailed { .. })));
    ///     }
    ///     assert_eq!(cluster.read()?.changes_since(1)?.count(), 3);
    ///     Ok(())
    /// })?;
    /// # Ok::<(), quorarium_core::ClusterFailure>(())
    /// ```
    pub fn write_if_command(conditions: &[Condition], changes: &[Change]) -> Vec<u8> {
        let change = |Change { key, value }| EncodedChange { key, value };
        let condition =
            |Condition { key, expected }| EncodedCondition { key, expected: Some(expected) };
        let is_empty = changes.is_empty() && conditions.is_empty();
        let changes = changes.iter().cloned().map(change).collect();
        let conditions = conditions.iter().cloned().map(condition).collect();
        EncodedCommand { changes, compaction: None, conditions, is_empty }.encode_to_vec()
    }

    /// Encodes a [`Store::compact`] for [`Replica::propose`](crate::Replica::propose).
    pub fn compact_command(revision: i64) -> Vec<u8> {
        EncodedCommand { compaction: Some(revision), ..EncodedCommand::default() }.encode_to_vec()
    }

    /// Runs a command that cannot join a batch. Only an error that is this replica's own stops it.
    fn run_alone(
        &mut self,
        disk: &mut Disk,
        index: u64,
        command: Command,
    ) -> Result<Response, Error> {
        let response = match command {
            // The entry is already applied, so this only checks the replay.
            Command::Write(_, changes) => self.apply(disk, index, &changes),
            // A replay repeats this call on the same revisions, so it needs no applied index.
            Command::Compact(revision) => self.compact(disk, revision).map(|()| self.revision()),
            Command::Rejected(error) => Err(error),
        };
        // These errors depend only on the command and the keys.
        match response {
            Ok(_) | Err(Error::Invalid(_) | Error::Compacted | Error::FutureRevision) => {
                Ok(response)
            }
            Err(error) => Err(error),
        }
    }
}

impl Command {
    fn decode(bytes: Bytes) -> Result<Command, Error> {
        let invalid = |detail| Error::Invalid(format!("not a command of a store: {detail}"));
        let EncodedCommand { changes, compaction, conditions, .. } =
            EncodedCommand::decode(bytes).map_err(|error| invalid(error.to_string()))?;
        if let Some(revision) = compaction {
            return Ok(Command::Compact(revision));
        }
        let change = |EncodedChange { key, value }| Change { key, value };
        let changes: Vec<Change> = changes.into_iter().map(change).collect();
        changes.iter().try_for_each(Change::check)?;
        let condition =
            |EncodedCondition { key, expected }| Some(Condition { key, expected: expected? });
        let conditions = conditions.into_iter().map(condition).collect::<Option<_>>();
        let conditions = conditions.ok_or_else(|| invalid("unknown condition".to_owned()))?;
        Ok(Command::Write(conditions, changes))
    }

    /// Adds the command to a batch. Returns `None` for a compaction, and for an entry that is already applied.
    fn join(&self, batch: &mut Batch<'_>, index: u64) -> Option<Response> {
        match self {
            Command::Write(conditions, changes) if index > batch.applied_index => {
                batch.applied_index = index;
                Some(batch.write(conditions, changes))
            }
            Command::Rejected(error) => Some(Err(error.clone())),
            Command::Write(..) | Command::Compact(_) => None,
        }
    }
}

/// The commands come from [`Store::write_command`], [`Store::write_if_command`] and [`Store::compact_command`]. All writes
/// between two compactions of a batch have one commit.
///
/// A state machine that wraps a store passes the trait's calls on by their full names, because `Store` has its own `apply` and
/// `restore`. This one turns each of its commands into one write:
///
/// ```
/// use quorarium_core::{Bytes, Change, Disk, Error, StateMachine, Store, cluster_test};
///
/// struct Tags(Store);
///
/// impl StateMachine for Tags {
///     type Response = Result<i64, Error>;
///
///     fn apply(&mut self, disk: &mut Disk, index: u64, tag: &[u8]) -> Result<Self::Response, Error> {
///         Ok(self.apply_batch(disk, &[(index, Bytes::copy_from_slice(tag))])?.remove(0))
///     }
///     fn apply_batch(&mut self, disk: &mut Disk, tags: &[(u64, Bytes)]) -> Result<Vec<Self::Response>, Error> {
///         let write = |(index, tag): &(u64, Bytes)| (*index, Store::write_command(&[Change::put(tag, "")]).into());
///         self.0.apply_batch(disk, &tags.iter().map(write).collect::<Vec<_>>())
///     }
///     fn snapshot(&self) -> Vec<u8> {
///         self.0.snapshot()
///     }
///     fn restore(&mut self, disk: &mut Disk, snapshot: &[u8]) -> Result<(), Error> {
///         StateMachine::restore(&mut self.0, disk, snapshot)
///     }
///     // Omit this if any part of the state is only in memory.
///     fn applied_index(&self) -> u64 {
///         self.0.applied_index()
///     }
/// }
///
/// cluster_test(0..10, |disk| Store::open(disk, "/db").map(Tags), |cluster| Ok(cluster.propose("red")?.map(drop)?))?;
/// # Ok::<(), quorarium_core::ClusterFailure>(())
/// ```
impl StateMachine for Store {
    /// The store's revision, or why all replicas have rejected the command.
    type Response = Result<i64, Error>;

    fn apply(
        &mut self,
        disk: &mut Disk,
        index: u64,
        command: &[u8],
    ) -> Result<Self::Response, Error> {
        self.apply_batch(disk, &[(index, Bytes::copy_from_slice(command))])
            .map(|mut it| it.remove(0))
    }

    fn apply_batch(
        &mut self,
        disk: &mut Disk,
        commands: &[(u64, Bytes)],
    ) -> Result<Vec<Response>, Error> {
        let mut responses = Vec::with_capacity(commands.len());
        let mut rest = commands.iter().map(|(index, bytes)| {
            (*index, Command::decode(bytes.clone()).unwrap_or_else(Command::Rejected))
        });
        while rest.len() > 0 {
            let alone = self.commit(disk, |batch| {
                for (index, command) in rest.by_ref() {
                    match command.join(batch, index) {
                        Some(response) => responses.push(response),
                        None => return Some((index, command)),
                    }
                }
                None
            })?;
            if let Some((index, command)) = alone {
                responses.push(self.run_alone(disk, index, command)?);
            }
        }
        Ok(responses)
    }

    fn snapshot(&self) -> Vec<u8> {
        Store::snapshot(self)
    }

    fn restore(&mut self, disk: &mut Disk, snapshot: &[u8]) -> Result<(), Error> {
        *self = Store::install(disk, self.writer.path(), snapshot)?;
        Ok(())
    }

    fn applied_index(&self) -> u64 {
        Store::applied_index(self)
    }
}

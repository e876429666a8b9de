//! The contract between a replica and the user's state.

use bytes::Bytes;

use crate::{Disk, Error};

/// The state that a [`Replica`](crate::Replica) replicates. Equal commands must give equal states on all replicas.
///
/// The state can live in memory alone: a replica restores it from its last snapshot, and applies the later commands
/// again. An `Err` stops the replica, so return the rejection of a command in its [`Response`](StateMachine::Response).
///
/// ```
/// use quorarium_core::{Disk, Error, StateMachine};
///
/// /// Joins all commands, and responds with the length.
/// struct Text(Vec<u8>);
///
/// impl StateMachine for Text {
///     type Response = usize;
///
///     fn apply(&mut self, _: &mut Disk, _: u64, command: &[u8]) -> Result<usize, Error> {
///         self.0.extend(command);
///         Ok(self.0.len())
///     }
///
///     fn snapshot(&self) -> Vec<u8> {
///         self.0.clone()
///     }
///
///     fn restore(&mut self, _: &mut Disk, snapshot: &[u8]) -> Result<(), Error> {
///         Ok(self.0 = snapshot.to_vec())
///     }
/// }
/// assert_eq!(Text(b"ab".to_vec()).apply(&mut Disk::new(), 2, b"c"), Ok(3));
/// ```
pub trait StateMachine {
    /// What the proposer of a command gets in [`Event::Applied`](crate::Event::Applied).
    type Response;

    /// Applies the committed command at a log index. Indexes ascend, with gaps.
    fn apply(
        &mut self,
        disk: &mut Disk,
        index: u64,
        command: &[u8],
    ) -> Result<Self::Response, Error>;

    /// Applies consecutive commands, each with its index, and returns a response for each. The replica calls this with
    /// what one [`work`](crate::Replica::work) has committed, up to about 1 MiB at a time.
    ///
    /// The default calls [`apply`](StateMachine::apply) for each command. A state on the disk can save them all at once
    /// instead, as [`Store`](crate::Store#impl-StateMachine-for-Store) does. Its example shows how to wrap it.
    ///
    /// ```
    /// use quorarium_core::{Change, Disk, StateMachine, Store};
    ///
    /// let disk = &mut Disk::new();
    /// let mut store = Store::open(disk, "/db")?;
    /// let put = |key| Store::write_command(&[Change::put(key, "")]).into();
    /// assert_eq!(store.apply_batch(disk, &[(7, put("a")), (8, put("b"))])?, [Ok(2), Ok(3)]);
    /// # Ok::<(), quorarium_core::Error>(())
    /// ```
    fn apply_batch(
        &mut self,
        disk: &mut Disk,
        commands: &[(u64, Bytes)],
    ) -> Result<Vec<Self::Response>, Error> {
        commands.iter().map(|(index, command)| self.apply(disk, *index, command)).collect()
    }

    /// Returns the whole state.
    fn snapshot(&self) -> Vec<u8>;

    /// Replaces the whole state by a snapshot, which can come from another replica.
    fn restore(&mut self, disk: &mut Disk, snapshot: &[u8]) -> Result<(), Error>;

    /// A state that is stored on the disk returns the index of its last command, and the replica skips the commands up
    /// to it. Save that index atomically with each command, and include it in the snapshot. If any part of the state
    /// is only in memory, return 0.
    fn applied_index(&self) -> u64 {
        0
    }
}

//! The saved metadata of a world (its "head"): everything except the disks that must survive a page reload.
//!
//! A head is taken when no event is left at the current nanosecond, which [`World::settle`] ensures. [`World::resume`]
//! turns it into a world whose machines are off. The `reload` action at the next nanosecond depends only on the head
//! and the disks, so it has exactly the same effect as in a world that never stopped.
//!
//! Every format starts with the same [`Outline`]. A head in an older format is migrated from its outline: the cluster
//! and the time are kept, and the servers boot from their disks. Faults, workloads, watches, clock changes and
//! scheduled commands are dropped.
//!
//! [`World::settle`]: crate::world::World::settle
//! [`World::resume`]: crate::world::World::resume

use std::cmp::Ordering;

use ordered::Set;
use phrase::{Say, Text, text};
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::base::Node;
use crate::bugs::BugId;
use crate::client::{Clients, ClientsHead};
use crate::judge::Judgement;
use crate::machine::{Machine, MachineHead};
use crate::network::{Network, NetworkHead};
use crate::queue::Scheduled;
use crate::scenario::{ClusterSpec, FaultNames};
use crate::series::Series;

/// The format version. Increase it whenever the encoding of a head changes, except by an optional trailer.
pub const FORMAT: u32 = 8;
/// The maximum size of an encoded head.
pub const BYTES_MAX: usize = 4 << 20;

/// The prefix shared by all formats. Its encoding must never change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outline {
    pub(crate) format: u32,
    /// The cluster, serialized as its `cluster` line.
    pub spec: ClusterSpec,
    /// The number of the last event.
    pub event: u64,
    /// The virtual time of the last event.
    pub now_ns: u64,
    /// The fingerprint up to the last event.
    pub fingerprint: u64,
    /// The number of actions that have run.
    pub recorded: u64,
    pub(crate) next_action: u64,
}

/// The saved metadata of a world. Together with the disks, it is enough to resume the world.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Head {
    /// The same in every format.
    pub outline: Outline,
    pub(crate) network: NetworkHead,
    pub(crate) clients: ClientsHead,
    pub(crate) machines: Vec<MachineHead>,
    pub(crate) judgements: Vec<Judgement>,
    /// The faults that were injected.
    pub(crate) drawn: FaultNames,
    /// The faults that took effect, except those tracked by the network and the machines.
    pub(crate) fired: FaultNames,
    /// Scheduled actions that have not run yet.
    pub(crate) waiting: Vec<(u64, Scheduled)>,
    /// The enabled injected bugs.
    pub(crate) bugs: Set<BugId>,
    /// The fsyncs that are switched off. This is the first optional trailer.
    #[serde(skip)]
    pub(crate) skipped_syncs: Vec<String>,
    /// The servers' sizes so far, if they are measured. This is the second.
    #[serde(skip)]
    pub(crate) series: Option<Series>,
}

/// Why saved metadata cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, Error, Say)]
pub enum HeadError {
    /// The data exceeds the size limit.
    #[say("the saved metadata has {0} bytes; the limit is {BYTES_MAX}")]
    TooLong(usize),
    /// The data cannot be decoded or is invalid.
    #[say("the saved metadata is corrupt")]
    Malformed,
    /// A newer release wrote the data.
    #[say("saved by a newer version of Quorarium (format {0}; this version reads {FORMAT})")]
    Newer(u32),
    /// The number of machines, links or disks does not match the cluster.
    #[say("the saved metadata lists {told} servers but {found} {what}")]
    Nodes {
        /// The number of servers in the cluster.
        told: u32,
        /// The number actually found.
        found: usize,
        /// What was counted.
        what: Text,
    },
}

/// Creates a head for a world of which only the `cluster` line and the disks are known.
///
/// The result is a bare outline, so it can be created without the simulator.
pub fn head_of_disks(cluster: &str) -> Vec<u8> {
    let (format, event, now_ns, fingerprint) = (0_u32, 0_u64, 0_u64, 0_u64);
    let (recorded, next_action) = (1_u64, 1_u64);
    let outline = (format, cluster, event, now_ns, fingerprint, recorded, next_action);
    postcard::to_vec(&outline).expect("a head is plain data")
}

impl Head {
    /// Serializes the head for storage.
    pub fn encode(&self) -> Vec<u8> {
        let bytes = if let Some(series) = &self.series {
            postcard::to_vec(&(self, &self.skipped_syncs, series))
        } else if self.skipped_syncs.is_empty() {
            postcard::to_vec(self)
        } else {
            postcard::to_vec(&(self, &self.skipped_syncs))
        };
        bytes.expect("a head is plain data")
    }

    /// Deserializes the output of [`Head::encode`].
    pub fn decode(bytes: &[u8]) -> Result<Head, HeadError> {
        if bytes.len() > BYTES_MAX {
            return Err(HeadError::TooLong(bytes.len()));
        }
        let (format, _) =
            postcard::take_from_bytes::<u32>(bytes).map_err(|_| HeadError::Malformed)?;
        let head = match format.cmp(&FORMAT) {
            Ordering::Greater => return Err(HeadError::Newer(format)),
            Ordering::Equal => Head::of_this_format(bytes),
            Ordering::Less => postcard::from_bytes(bytes).ok().map(Head::taken_over),
        };
        let head = head.ok_or(HeadError::Malformed)?;
        head.check()?;
        Ok(head)
    }

    fn of_this_format(bytes: &[u8]) -> Option<Head> {
        let (head, rest) = postcard::take_from_bytes(bytes).ok()?;
        let (skipped_syncs, rest) = if rest.is_empty() {
            (Vec::new(), rest)
        } else {
            postcard::take_from_bytes(rest).ok()?
        };
        let series = if rest.is_empty() { None } else { Some(postcard::from_bytes(rest).ok()?) };
        Some(Head { skipped_syncs, series, ..head })
    }

    /// Whether the head was migrated from an older format, which loses more state than a power cut.
    pub fn is_taken_over(&self) -> bool {
        self.outline.format != FORMAT
    }

    /// Returns the number of machines, including those that the run has gained. The outline has only the initial number.
    pub fn nodes(&self) -> u32 {
        let context = self.outline.spec.context();
        let most = context.next_machine().map_or(context.nodes, |_| context.engine.nodes_max);
        u32::try_from(self.machines.len()).unwrap_or(most).clamp(context.nodes, most)
    }

    fn taken_over(mut outline: Outline) -> Head {
        // Replaying the recorded actions would give a different world, even if there were none.
        outline.recorded = outline.recorded.max(1);
        let spec = &outline.spec;
        Head {
            network: Network::new(spec).head(),
            clients: Clients::new(spec).head(),
            machines: (0..spec.nodes as usize)
                .map(|index| Machine::new(spec, Node::at(index)).head())
                .collect(),
            judgements: Vec::new(),
            // Any fault may have been injected.
            drawn: FaultNames::all(),
            fired: FaultNames::default(),
            waiting: Vec::new(),
            bugs: Set::new(),
            skipped_syncs: Vec::new(),
            series: None,
            outline,
        }
    }

    /// Checks that the head is consistent, so that resuming from it cannot fail.
    fn check(&self) -> Result<(), HeadError> {
        let told = self.nodes();
        let fits = |found: usize, what| {
            if found == told as usize {
                Ok(())
            } else {
                Err(HeadError::Nodes { told, found, what })
            }
        };
        fits(self.machines.len(), text!("counted in a head" => "machines"))?;
        if !self.machines.iter().all(MachineHead::is_sound) {
            return Err(HeadError::Malformed);
        }
        fits(
            self.network.nodes().ok_or(HeadError::Malformed)?,
            text!("counted in a head" => "links"),
        )
    }

    pub(crate) fn fits_disks(&self, disks: usize) -> Result<(), HeadError> {
        self.check()?;
        let told = self.nodes();
        if disks == told as usize {
            return Ok(());
        }
        Err(HeadError::Nodes { told, found: disks, what: text!("counted in a head" => "disks") })
    }
}

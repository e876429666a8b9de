//! What of a world must survive a reload of the page, beside the disks.
//!
//! A head is taken at rest: no event is left at the current nanosecond ([`World::settle`] gets
//! there). [`World::resume`] makes a world without power of it; the `reload` action that follows
//! at the next nanosecond then does exactly what it does in a world that never stopped, because
//! everything that it does depends on nothing but the head and the disks.
//!
//! Every format begins with the same [`Outline`]. A head of an earlier release whose format is not
//! this one is taken over by that: cluster and time go on, the servers boot from their disks, and
//! everything else (faults, loads, watches, clocks, lines that waited for their time) ends.
//!
//! [`World::settle`]: crate::world::World::settle
//! [`World::resume`]: crate::world::World::resume

use std::cmp::Ordering;

use ordered::Set;
use phrase::{Say, Text, text};
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::bugs::Toggle;
use crate::client::{Clients, ClientsHead};
use crate::engine::is_left_out;
use crate::judge::Judgement;
use crate::machine::{Machine, MachineHead};
use crate::network::{Network, NetworkHead};
use crate::queue::Scheduled;
use crate::scenario::{ClusterSpec, FaultNames, Node};

/// Format of the head. Whatever changes the encoding of anything in it raises this number.
pub const FORMAT: u32 = 8;
/// Largest head that is read.
pub const BYTES_MAX: usize = 4 << 20;

/// What the heads of all formats begin with: this never changes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outline {
    pub(crate) format: u32,
    /// The cluster, as its line of the scenario language.
    pub spec: ClusterSpec,
    /// The last event.
    pub event: u64,
    /// Its virtual time.
    pub now_ns: u64,
    /// The fingerprint up to it.
    pub fingerprint: u64,
    /// Actions that have run.
    pub recorded: u64,
    pub(crate) next_action: u64,
}

/// See the module's head.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Head {
    /// The same in every format.
    pub outline: Outline,
    pub(crate) network: NetworkHead,
    pub(crate) clients: ClientsHead,
    pub(crate) machines: Vec<MachineHead>,
    pub(crate) judgements: Vec<Judgement>,
    /// Faults that came into play …
    pub(crate) drawn: FaultNames,
    /// … and those of them that did something, outside network and machines.
    pub(crate) fired: FaultNames,
    /// Actions that wait for their time.
    pub(crate) waiting: Vec<(u64, Scheduled)>,
    /// Known bugs that are switched on.
    pub(crate) bugs: Set<Toggle>,
}

/// Why a stored head is of no use.
#[derive(Clone, Debug, PartialEq, Eq, Error, Say)]
pub enum HeadError {
    /// It is larger than any head.
    #[say("the head has {0} bytes, at most {BYTES_MAX} are read")]
    TooLong(usize),
    /// It does not decode.
    #[say("the head does not decode")]
    Malformed,
    /// A later release wrote it.
    #[say("a newer version of Quorarium stored it (format {0}, this version reads {FORMAT})")]
    Newer(u32),
    /// Its servers run an engine that this program was built without.
    #[say("the servers of the head are not part of this program")]
    LeftOut,
    /// It does not fit itself, or the disks do not fit it.
    #[say("the head tells of {told} servers, there are {found} {what}")]
    Nodes {
        /// In the cluster.
        told: u32,
        /// Counted.
        found: usize,
        /// What was counted.
        what: Text,
    },
}

/// The head of a world of which only the disks are known, for a cluster of this line: an outline of no format. It
/// can be made without the simulator.
pub fn head_of_disks(cluster: &str) -> Vec<u8> {
    let (format, event, now_ns, fingerprint) = (0_u32, 0_u64, 0_u64, 0_u64);
    let (recorded, next_action) = (1_u64, 1_u64);
    let outline = (format, cluster, event, now_ns, fingerprint, recorded, next_action);
    postcard::to_allocvec(&outline).expect("a head is plain data")
}

impl Head {
    /// The bytes to keep.
    pub fn encode(&self) -> Vec<u8> {
        postcard::to_allocvec(self).expect("a head is plain data")
    }

    /// Reads what [`Head::encode`] gave.
    pub fn decode(bytes: &[u8]) -> Result<Head, HeadError> {
        if bytes.len() > BYTES_MAX {
            return Err(HeadError::TooLong(bytes.len()));
        }
        let (format, rest) =
            postcard::take_from_bytes::<u32>(bytes).map_err(|_| HeadError::Malformed)?;
        // Every outline goes on with the cluster's line.
        let cluster = postcard::take_from_bytes::<String>(rest);
        if format <= FORMAT && cluster.is_ok_and(|(line, _)| is_left_out(&line)) {
            return Err(HeadError::LeftOut);
        }
        let head = match format.cmp(&FORMAT) {
            Ordering::Greater => return Err(HeadError::Newer(format)),
            Ordering::Equal => postcard::from_bytes(bytes),
            Ordering::Less => postcard::take_from_bytes(bytes).map(|(it, _)| Head::taken_over(it)),
        };
        let head = head.map_err(|_| HeadError::Malformed)?;
        head.check()?;
        Ok(head)
    }

    /// Whether more than the servers' power was lost, since another format stored it.
    pub fn is_taken_over(&self) -> bool {
        self.outline.format != FORMAT
    }

    fn taken_over(mut outline: Outline) -> Head {
        // Its actions lead to another world than this one, also when there were none.
        outline.recorded = outline.recorded.max(1);
        let spec = &outline.spec;
        Head {
            network: Network::new(spec).head(),
            clients: Clients::new(spec).head(),
            machines: (0..spec.nodes as usize)
                .map(|index| Machine::new(spec, Node::at(index)).head())
                .collect(),
            judgements: Vec::new(),
            // Any of them may have struck.
            drawn: FaultNames::all(),
            fired: FaultNames::default(),
            waiting: Vec::new(),
            bugs: Set::new(),
            outline,
        }
    }

    /// The head fits itself, so that resuming from it cannot go wrong.
    fn check(&self) -> Result<(), HeadError> {
        let told = self.outline.spec.nodes;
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
        let told = self.outline.spec.nodes;
        if disks == told as usize {
            return Ok(());
        }
        Err(HeadError::Nodes { told, found: disks, what: text!("counted in a head" => "disks") })
    }
}

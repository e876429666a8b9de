//! Saves a world, and resumes it from its metadata and disks.

use std::sync::Arc;

use disk::Disk;

use super::narration::Narration;
use super::{World, checks_of};
use crate::base::Node;
use crate::client::Clients;
use crate::fault::Reload;
use crate::head::{FORMAT, Head, HeadError, Outline};
use crate::host::Host;
use crate::machine::{Effects, Machine};
use crate::network::Network;
use crate::queue::{Due, Queue, Scheduled};
use crate::scenario::{Action, Fault};
use crate::series::Meter;
use crate::trace::Trace;
use crate::trails::Trails;

impl World {
    /// Returns the metadata to save along with the disks. The world must be at rest.
    pub fn head(&self) -> Head {
        assert!(self.is_at_rest(), "a head is taken at rest: call settle first");
        Head {
            outline: Outline {
                format: FORMAT,
                spec: self.spec.initial(),
                event: self.event,
                now_ns: self.now_ns,
                fingerprint: self.fingerprint(),
                recorded: self.recorded_count(),
                next_action: self.next_action,
            },
            network: self.network.head(),
            clients: self.clients.head(),
            machines: self.machines.iter().map(Machine::head).collect(),
            judgements: self.judgements.clone(),
            drawn: self.drawn.clone(),
            fired: self.fired.clone(),
            bugs: self.bugs.clone(),
            skipped_syncs: self.skipped_syncs.clone(),
            series: self.series().cloned(),
            waiting: self
                .queue
                .actions()
                .map(|(at_ns, scheduled)| (at_ns, scheduled.clone()))
                .collect(),
        }
    }

    /// Returns the disks to save: that of each server, and then the host's if an action has used it.
    pub fn disks(&self) -> impl Iterator<Item = &Disk> {
        self.machines.iter().map(|machine| &machine.disk).chain(&self.host.disk)
    }

    /// Returns the space that the files on all disks use.
    pub fn file_bytes(&self) -> u64 {
        self.disks().map(Disk::used_bytes).sum()
    }

    /// Returns the disks, so that the store can collect their changes.
    pub fn disks_mut(&mut self) -> impl Iterator<Item = &mut Disk> {
        self.machines.iter_mut().map(|machine| &mut machine.disk).chain(&mut self.host.disk)
    }

    /// Restores a world from its metadata and its disks, in the order of [`World::disks`]. All machines are off,
    /// until [`World::reload_resumed`].
    pub fn resume(head: Head, mut disks: Vec<Disk>) -> Result<World, HeadError> {
        let has_host = disks.len() == head.machines.len() + 1;
        let host = Host::new(disks.pop_if(|_| has_host)).ok_or(HeadError::Malformed)?;
        head.fits_disks(disks.len())?;
        let nodes = head.nodes();
        let mut queue = Queue::default();
        for (at_ns, scheduled) in head.waiting {
            queue.push(at_ns, Due::Action(Arc::new(scheduled)));
        }
        let Outline { mut spec, event, now_ns, fingerprint, recorded, next_action, .. } =
            head.outline;
        spec.add_machines(nodes - spec.nodes);
        let machines = head.machines.iter().zip(disks).enumerate();
        let mut machines: Vec<Machine> = machines
            .map(|(index, (machine, disk))| Machine::resume(&spec, Node::at(index), machine, disk))
            .collect();
        let known: Vec<(u64, Node)> =
            machines.iter().map(|machine| (machine.member_id(), machine.node())).collect();
        for machine in &mut machines {
            machine.meet(&known);
        }
        let mut checks = checks_of(&spec, &machines);
        checks.resumed(&head.drawn);
        let open = (0..head.judgements.len())
            .filter(|place| head.judgements[*place].ok.is_none())
            .collect();
        Ok(World {
            founders: spec.founders(),
            now_ns,
            event,
            queue,
            checks,
            effects: Effects::default(),
            bugs: head.bugs,
            skipped_syncs: head.skipped_syncs,
            machines,
            host,
            logs: None,
            network: Network::resume(&spec, head.network),
            clients: Clients::resume(&spec, head.clients),
            judgements: head.judgements,
            drawn: head.drawn,
            fired: head.fired,
            open,
            trace: Trace::new(fingerprint),
            trails: Trails::default(),
            activity: None,
            meter: head.series.map(|series| Box::new(Meter::resumed(series, nodes as usize))),
            next_action,
            deliveries: Vec::new(),
            keeps_deliveries: false,
            given: None,
            recorded: Vec::new(),
            forgotten: recorded,
            heading: [].into(),
            narration: Narration::default(),
            tail: [].into(),
            spec: Arc::new(spec),
        })
    }

    /// Runs the `reload` action in a resumed world. Another action of the same nanosecond comes after it, because that
    /// action would find the machines off, and a replay would not.
    pub fn reload_resumed(&mut self) {
        let at_ns = if self.event == 0 { 0 } else { self.now_ns + 1 };
        let action = Action::Fault(Fault::Reload(Reload));
        self.queue.push_first(at_ns, Scheduled { id: self.next_action, line: 0, action });
        self.next_action += 1;
        self.step();
    }
}

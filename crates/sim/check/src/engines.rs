//! Selects the checks for a cluster's engine.

use std::ops::{Deref, DerefMut};

use sim_core::engine::Settings;
use sim_core::invariant::Invariant;
use sim_core::machine::Machine;

use crate::{Checker, Unchecked, etcd, zookeeper};

/// An engine's invariant checks.
#[derive(Clone)]
pub enum Checks {
    /// etcd's checks.
    Etcd(Box<etcd::Checks>),
    /// ZooKeeper's checks.
    Zookeeper(Box<zookeeper::Checks>),
    /// No checks, for a run that is judged in another way and is not displayed.
    Off(Box<Unchecked>),
}

impl Checks {
    /// Creates the checks for a cluster of these machines.
    pub fn new(engine: &Settings, machines: &[Machine]) -> Checks {
        match engine {
            Settings::Etcd(_) => Checks::Etcd(Box::new(etcd::Checks::new(machines))),
            Settings::Zookeeper(_) => Checks::Zookeeper(Box::new(zookeeper::Checks::new(machines))),
        }
    }

    /// Returns etcd's checks. Panics in a world that has others.
    pub fn etcd(&self) -> &etcd::Checks {
        let Checks::Etcd(own) = self else { unreachable!("a world of etcd has no other") };
        own
    }

    /// Returns ZooKeeper's checks. Panics in a world that has others.
    pub fn zookeeper(&self) -> &zookeeper::Checks {
        let Checks::Zookeeper(own) = self else {
            unreachable!("a world of zookeeper has no other")
        };
        own
    }
}

/// Returns the invariants for each kind of cluster that the engines support, in table order.
pub fn invariants_by_cluster_kind() -> Vec<Vec<Invariant>> {
    let etcd = etcd::Checks::new(&[]).invariants();
    [etcd].into_iter().chain(zookeeper::INVARIANTS.map(<[_]>::to_vec)).collect()
}

impl Deref for Checks {
    type Target = dyn Checker;

    fn deref(&self) -> &(dyn Checker + 'static) {
        match self {
            Checks::Etcd(own) => &**own,
            Checks::Zookeeper(own) => &**own,
            Checks::Off(own) => &**own,
        }
    }
}

impl DerefMut for Checks {
    fn deref_mut(&mut self) -> &mut (dyn Checker + 'static) {
        match self {
            Checks::Etcd(own) => &mut **own,
            Checks::Zookeeper(own) => &mut **own,
            Checks::Off(own) => &mut **own,
        }
    }
}

//! A set of fault names, used to track which faults were injected and which took effect.

use ordered::Set;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize};

/// A set of names of [`faults`](crate::fault::names).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct FaultNames(Set<&'static str>);

impl FaultNames {
    /// Returns the set of all faults.
    pub fn all() -> FaultNames {
        FaultNames(crate::fault::names().collect())
    }

    /// Adds a fault.
    pub fn insert(&mut self, name: &'static str) {
        self.0.insert(name);
    }

    /// Adds all faults of another set.
    pub fn extend(&mut self, other: &FaultNames) {
        self.0.extend(&other.0);
    }

    /// Whether the set contains a fault.
    pub fn contain(&self, name: &str) -> bool {
        self.0.contains(name)
    }

    /// Iterates over the names in sorted order.
    pub fn iter(&self) -> impl Iterator<Item = &'static str> {
        self.0.iter().copied()
    }

    /// Returns the set difference.
    #[must_use]
    pub fn without(&self, other: &FaultNames) -> FaultNames {
        FaultNames(self.0.difference(&other.0).copied().collect())
    }

    /// Whether the set is empty.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl<'de> Deserialize<'de> for FaultNames {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<FaultNames, D::Error> {
        let names = Vec::<String>::deserialize(deserializer)?;
        let known = |name: String| {
            crate::fault::names()
                .find(|known| *known == name)
                .ok_or_else(|| D::Error::custom(format!("there is no fault {name:?}")))
        };
        names.into_iter().map(known).collect::<Result<_, _>>().map(FaultNames)
    }
}

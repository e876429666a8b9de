//! Reads flags as one release does. etcd 3.6 has feature gates beside its experimental switches, and 3.7 has only the
//! gates.

use super::{FlagError, Flags, switch};
use crate::release::{Rule, Version};

const FLAG: &str = "feature-gates";

/// Each gate with its default and the switch that it sets. A gate without a switch changes nothing that a client sees.
const GATES: [(&str, bool, Option<&str>); 8] = [
    ("CompactHashCheck", false, Some("compact-hash-check-enabled")),
    ("InitialCorruptCheck", false, Some("initial-corrupt-check")),
    ("LeaseCheckpoint", false, Some("enable-lease-checkpoint")),
    ("LeaseCheckpointPersist", false, Some("enable-lease-checkpoint-persist")),
    ("StopGRPCServiceOnDefrag", false, Some("stop-grpc-service-on-defrag")),
    ("TxnModeWriteWithSharedBuffer", true, Some("txn-mode-write-with-shared-buffer")),
    ("SetMemberLocalAddr", false, None),
    ("AllBeta", false, None),
];

/// The gates that 3.7 added, with their defaults. They affect only the order of work within a server.
const GATES_OF_3_7: [&str; 2] = ["FastLeaseKeepAlive", "PriorityRequest"];

/// Whether etcd 3.7 has dropped a flag, or this spelling of it.
pub(super) fn is_outdated(name: &str) -> bool {
    name.starts_with("experimental-") || matches!(name, "discovery" | "discovery-proxy")
}

impl Flags {
    /// Returns the flags that a release reads, with each feature gate replaced by its switch.
    pub fn for_release(mut self, version: Version) -> Result<Flags, FlagError> {
        let unknown =
            |name: &str| FlagError::Usage(format!("flag provided but not defined: -{name}"));
        for (flag, spelling) in std::mem::take(&mut self.outdated) {
            if !version.has(Rule::DROPS_OLD_FLAGS) {
                break;
            }
            if !spelling.starts_with("ETCD_") {
                return Err(unknown(&spelling));
            }
            self.values.remove(flag);
            self.unknown_variables.push(spelling);
        }
        let gates = self.list(FLAG);
        if self.values.remove(FLAG).is_some() && !version.has(Rule::HAS_FEATURE_GATES) {
            return Err(unknown(FLAG));
        }
        for gate in &gates {
            self.set_gate(gate, version).map_err(|reason| {
                FlagError::Usage(format!(
                    "invalid value {:?} for flag -{FLAG}: {reason}",
                    gates.join(",")
                ))
            })?;
        }
        Ok(self)
    }

    fn set_gate(&mut self, setting: &str, version: Version) -> Result<(), String> {
        let (name, value) =
            setting.split_once('=').ok_or_else(|| format!("missing bool value for {setting}"))?;
        let (name, value) = (name.trim(), value.trim());
        let is_on = switch(value).ok_or_else(|| format!("invalid value of {name}={value}"))?;
        if name == "AllAlpha" {
            // A gate that is set by name takes precedence.
            for (_, _, flag) in GATES.iter().filter(|(_, is_default, _)| !is_default) {
                flag.map(|flag| self.values.get_or_insert_with(flag, || is_on.to_string()));
            }
            return Ok(());
        }
        match GATES.iter().find(|gate| gate.0 == name) {
            Some((.., Some(flag))) => _ = self.values.insert(flag, is_on.to_string()),
            Some(_) => {}
            None if GATES_OF_3_7.contains(&name)
                && version.has(Rule::GATES_LEASES_AND_PRIORITY) => {}
            None => return Err(format!("unrecognized feature gate: {name}")),
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(version: &str, argument: &str) -> Result<Flags, FlagError> {
        let flags = match argument.split_once('=').filter(|_| argument.starts_with("ETCD_")) {
            Some((name, value)) => Flags::parse(&[], &[(name.to_owned(), value.to_owned())]),
            None => Flags::parse(&[argument.to_owned()], &[]),
        };
        flags?.for_release(version.parse().unwrap())
    }

    #[test]
    fn gates_set_their_switches_from_3_6_on() {
        let argument = "--feature-gates=LeaseCheckpoint=false, AllAlpha=true,InitialCorruptCheck=1";
        let flags = read("3.6.14", argument).unwrap();
        let switches =
            ["enable-lease-checkpoint", "initial-corrupt-check", "compact-hash-check-enabled"];
        assert_eq!(switches.map(|name| flags.is_true(name)), [false, true, true]);
        let unknown = FlagError::Usage("flag provided but not defined: -feature-gates".to_owned());
        assert_eq!(read("3.5.33", argument), Err(unknown));
        for invalid in ["Nothing=true", "LeaseCheckpoint", "LeaseCheckpoint=yes"] {
            let read = read("3.7.1", &format!("--feature-gates={invalid}"));
            assert!(matches!(read, Err(FlagError::Usage(_))), "{invalid}");
        }
    }

    #[test]
    fn flags_of_3_7_ignore_an_experimental_variable() {
        let variable = "ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=true";
        assert!(read("3.6.14", variable).unwrap().is_true("initial-corrupt-check"));
        let flags = read("3.7.1", variable).unwrap();
        assert!(!flags.is_true("initial-corrupt-check"));
        assert_eq!(flags.unknown_variables(), ["ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK"]);
    }

    #[reference::test]
    fn flags_are_known_to_the_releases_that_real_servers_showed() {
        let Some(path) = reference::data("corpus/current/flags.tsv") else { return };
        let table = std::fs::read_to_string(path).unwrap();
        let rows: Vec<Vec<&str>> = table.lines().map(|line| line.split('\t').collect()).collect();
        assert!(rows.len() > 20);
        for row in &rows[1..] {
            let argument = if row[0].contains(' ') {
                row[0].replace(' ', "=") + "=true"
            } else {
                format!("{}=0", row[0])
            };
            for (version, real) in rows[0].iter().zip(row).skip(1) {
                assert_eq!(
                    read(version, &argument).is_err(),
                    real.starts_with("unknown"),
                    "{version} {argument}"
                );
            }
        }
    }
}

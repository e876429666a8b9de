//! Repairs an ensemble member's `currentEpoch` and `acceptedEpoch` files.

use files::DataFile;
use phrase::say;
use zookeeper::Zxid;

use super::super::DataDir;
use super::super::verify::{self, ACCEPTED, CURRENT};
use super::attempt::Attempt;

impl Attempt {
    /// Writes epoch files that let a member start at zxid `last`. A standalone server has no epoch files.
    pub(super) fn write_epochs(&mut self, damaged: &DataDir, last: Zxid) {
        if !damaged.is_member() {
            return;
        }
        let mut at_least = last.epoch();
        for name in [CURRENT, ACCEPTED] {
            let path = format!("version-2/{name}");
            let written = damaged.number_in(&path);
            let written_next =
                damaged.number_in(&format!("{path}.tmp")).filter(|_| written < Some(at_least));
            let epoch = written.max(written_next).unwrap_or(at_least).max(at_least);
            at_least = epoch;
            // ZooKeeper parses numbers more strictly than `number_in` does.
            if verify::epoch(damaged, name) != Ok(Some(epoch)) {
                let path = damaged.path_of(&path);
                let text = epoch.to_string();
                let len = text.len() as u64;
                self.keep(DataFile::new(path, text, len));
                self.done.push(match written {
                    Some(before) if before == epoch => {
                        say!("rewrote {name} as {epoch}, without whitespace")
                    }
                    Some(before) => say!("changed {name} from {before} to {epoch}"),
                    None => say!("set {name} to {epoch} (it had no valid value)"),
                });
            }
        }
    }
}

//! The two epochs of a member of an ensemble, in a repaired directory.

use files::DataFile;
use phrase::say;

use super::super::DataDir;
use super::super::verify::{self, ACCEPTED, CURRENT};
use super::attempt::Attempt;
use crate::Zxid;

impl Attempt {
    /// Writes epochs that allow a member to start with the last transaction. A server that stands alone has none.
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
            // A server is stricter about what is a number.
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

//! Lists the files that servers have purged, up to a limit.

use sim::base::Node;
use sim::trace::{Record, TraceEvent};

/// Later purges are only counted.
const LISTED_MAX: usize = 1_000;

/// The purges of a run that have deleted something.
#[derive(Debug, Default)]
pub struct Purges {
    /// The first ones, in time order.
    pub listed: Vec<Purge>,
    /// The number of the others.
    pub more: u64,
}

/// What one server has deleted at one time. etcd deletes its files one by one.
#[derive(Debug)]
pub struct Purge {
    /// Virtual time.
    pub at_ns: u64,
    /// The server.
    pub node: Node,
    /// The names of the files.
    pub files: Vec<String>,
}

impl Purges {
    #[expect(clippy::wildcard_enum_match_arm, reason = "the other events delete no old files")]
    pub(super) fn take(&mut self, record: &Record) {
        let (node, files) = match &record.what {
            TraceEvent::Purged { node, files, .. } if !files.is_empty() => (*node, files.clone()),
            TraceEvent::Reported(node, event) if let Some(file) = event.purged_file() => {
                (*node, vec![file.to_owned()])
            }
            _ => return,
        };
        if self.listed.len() < LISTED_MAX {
            self.listed.push(Purge { at_ns: record.at_ns, node, files });
        } else {
            self.more += 1;
        }
    }
}

//! Opens a terminal session on a healthy cluster, with or without a backup of the user.

use etcd::release::Version;
use phrase::{Phrase, say};
use sim::Scenario;

use super::Attempt;

const TERMINAL: &str = include_str!("../../../../www/scenarios/exercise/terminal.scn");
const OF_SNAPSHOT: &str = include_str!("../../../../www/scenarios/exercise/own-snapshot.scn");
const OF_DIRECTORY: &str = include_str!("../../../../www/scenarios/exercise/own-directory.scn");

impl Attempt {
    /// Starts a session with copies of the user's files: each path with its length and its data. With
    /// `is_newer`, the servers run the newest simulated release instead of 3.5.
    pub fn rehearsal(
        files: Vec<(String, u64, Vec<u8>)>,
        is_newer: bool,
    ) -> Result<Attempt, Phrase> {
        let text = match files.first() {
            None => TERMINAL,
            Some((path, ..)) if path.contains('/') => OF_DIRECTORY,
            Some(_) => OF_SNAPSHOT,
        };
        let mut scenario = Scenario::parse(text).expect("a test has parsed it");
        if is_newer {
            scenario.cluster = scenario.cluster.with(&format!("version={}", Version::NEWEST))?;
        }
        let mut attempt = Attempt::new(&scenario)?;
        for (path, len, data) in files {
            let added = attempt.states[0].world.add_file(&path, &data.into(), len);
            added.map_err(|why| say!("{path} does not fit on the simulated host: {why}"))?;
        }
        Ok(attempt)
    }
}

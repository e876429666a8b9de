//! Opens a terminal session on a healthy cluster, with or without a backup of the user.

use phrase::{Phrase, say};
use sim::Scenario;

use super::Attempt;

const TERMINAL: &str = include_str!("../../../../www/scenarios/exercise/terminal.scn");
const OF_SNAPSHOT: &str = include_str!("../../../../www/scenarios/exercise/own-snapshot.scn");
const OF_DIRECTORY: &str = include_str!("../../../../www/scenarios/exercise/own-directory.scn");

impl Attempt {
    /// Starts a session with copies of the user's files: each path with its length and its data.
    pub fn rehearsal(files: Vec<(String, u64, Vec<u8>)>) -> Result<Attempt, Phrase> {
        let text = match files.first() {
            None => TERMINAL,
            Some((path, ..)) if path.contains('/') => OF_DIRECTORY,
            Some(_) => OF_SNAPSHOT,
        };
        let scenario = Scenario::parse(text).expect("a test has parsed it");
        let mut attempt = Attempt::new(&scenario)?;
        for (path, len, data) in files {
            let added = attempt.states[0].world.add_file(&path, &data.into(), len);
            added.map_err(|why| say!("{path} does not fit on the simulated host: {why}"))?;
        }
        Ok(attempt)
    }
}

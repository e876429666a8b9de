//! Opens a terminal session on a healthy cluster, with or without a backup of the user.

use etcd::release::Version;
use phrase::{Phrase, say};
use sim::Scenario;

use super::Attempt;

const TERMINAL: &str = include_str!("../../../../www/scenarios/exercise/terminal.scn");
const OF_SNAPSHOT: &str = include_str!("../../../../www/scenarios/exercise/own-snapshot.scn");
const OF_DIRECTORY: &str = include_str!("../../../../www/scenarios/exercise/own-directory.scn");

impl Attempt {
    /// Starts a session with copies of the user's files: each path with its length and its data. The servers run
    /// 3.5, unless the files have a later `minor_version`.
    pub fn rehearsal(
        files: Vec<(String, u64, Vec<u8>)>,
        minor_version: Option<u16>,
    ) -> Result<Attempt, Phrase> {
        let text = match files.first() {
            None => TERMINAL,
            Some((path, ..)) if path.contains('/') => OF_DIRECTORY,
            Some(_) => OF_SNAPSHOT,
        };
        let mut scenario = Scenario::parse(text).expect("a test has parsed it");
        if let Some(minor) = minor_version.filter(|minor| *minor > 5) {
            let version = Version::last_of(minor).unwrap_or(Version::NEWEST);
            scenario.cluster = scenario.cluster.with(&format!("version={version}"))?;
        }
        let mut attempt = Attempt::new(&scenario)?;
        for (path, len, data) in files {
            let added = attempt.states[0].world.add_file(&path, &data.into(), len);
            added.map_err(|why| say!("{path} does not fit on the simulated host: {why}"))?;
        }
        Ok(attempt)
    }
}

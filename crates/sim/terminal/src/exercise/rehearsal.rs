//! Opens a terminal session on a healthy cluster, with or without a backup of the user.

use etcd::release::Version;
use phrase::{Phrase, say};
use sim::Scenario;

use super::Attempt;
use super::backup::Backup;

const TERMINAL: &str = include_str!("../../../../../www/scenarios/exercise/terminal.scn");
const OF_SNAPSHOT: &str = include_str!("../../../../../www/scenarios/exercise/own-snapshot.scn");
const OF_DIRECTORY: &str = include_str!("../../../../../www/scenarios/exercise/own-directory.scn");

impl Attempt {
    /// Starts a session with copies of the user's files: each path with its length and its data. The servers run
    /// 3.5, unless the files have a later `minor_version`.
    pub fn rehearsal(
        files: Vec<(String, u64, Vec<u8>)>,
        minor_version: Option<u16>,
    ) -> Result<Attempt, Phrase> {
        let (text, database) = match files.first() {
            None => (TERMINAL, None),
            Some((path, ..)) if path.contains('/') => {
                (OF_DIRECTORY, Some("backup.etcd/member/snap/db"))
            }
            Some(_) => (OF_SNAPSHOT, Some("backup.db")),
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
        if let Some(database) = database {
            let mut backup = Backup::read(attempt.world(), database);
            if text == OF_DIRECTORY {
                backup.replay(attempt.solved().as_ref().map(Attempt::world));
            }
            attempt.states[0].backup = Some(backup.judge(attempt.world()));
            attempt.backup = Some(backup.into());
        }
        Ok(attempt)
    }
}

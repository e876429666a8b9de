//! The results of scenes, as data, as text and as JSON.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::hits::Hits;

/// The number of requests that the text of a report lists.
const REQUESTS_SHOWN: usize = 10;

/// How the client reacted to a scene. Verdicts are ordered from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    /// The fault reached the client, and the servers saw it react correctly.
    Handled,
    /// The fault did not occur or did not reach the client, or the servers saw no reaction to judge.
    NeverExercised,
    /// The servers saw the mistake that the scene looks for.
    NotHandled,
}

/// The result of one scene.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SceneResult {
    /// The scene's name.
    pub name: String,
    /// The key prefix that the scene was aimed at.
    pub key: Option<String>,
    /// How the client reacted.
    pub verdict: Verdict,
    /// How often the scene injected its fault.
    pub faults: u64,
    /// What the servers observed. Each finding continues the sentence "the client …".
    pub findings: Vec<String>,
    /// Why there are no findings.
    pub reason: Option<String>,
    /// The times of the faults, and the requests that they hit.
    #[serde(flatten)]
    pub hits: Hits,
}

/// The results of all scenes of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SceneReport {
    /// The worst verdict of any scene.
    pub verdict: Verdict,
    /// The scenes, in the order in which they were started.
    pub scenes: Vec<SceneResult>,
}

impl SceneReport {
    /// Combines the results. Without any, nothing was exercised.
    pub fn of(scenes: Vec<SceneResult>) -> SceneReport {
        let worst = scenes.iter().map(|scene| scene.verdict).max();
        SceneReport { verdict: worst.unwrap_or(Verdict::NeverExercised), scenes }
    }

    /// Returns the report as one line of JSON.
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("a report has no maps, so it cannot fail")
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Verdict::Handled => "handled",
            Verdict::NeverExercised => "never exercised",
            Verdict::NotHandled => "not handled",
        })
    }
}

impl fmt::Display for SceneResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.reason {
            Some(reason) => write!(f, "{} {reason}", self.name)?,
            None => write!(f, "{}: the client\n  {}", self.name, self.findings.join("\n  "))?,
        }
        if !self.hits.requests.is_empty() {
            let lines = self.hits.request_lines(REQUESTS_SHOWN);
            write!(f, "\nrequests that were hit:\n  {}", lines.join("\n  "))?;
        }
        write!(f, "\nverdict: {}", self.verdict)
    }
}

impl fmt::Display for SceneReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let [scene] = &self.scenes[..] {
            return scene.fmt(f);
        }
        for scene in &self.scenes {
            writeln!(f, "{scene}")?;
        }
        write!(f, "overall verdict: {}", self.verdict)
    }
}

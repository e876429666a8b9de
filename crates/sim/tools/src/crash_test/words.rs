//! Puts the results of a crash test into words.

use bytes::Bytes;
use files::report::excerpt;
use phrase::{Phrase, Text, say, text};
use sim::base::Node;
use sim::engine::Engine;
use sim::scenario::ClusterSpec;
use sim::view::{CrashCell, CrashVerdict, Label};

use super::control::Control;
use super::durability::Durability;
use super::trial::{Failure, Finding, Progress};
use super::truth::Flaw;

/// A longer exit message or line is cut off. The run shows all of it.
const CHARS_MAX: usize = 90;

const FROM_PEER: Text = text!("from a peer");
const DISCARDED: Text = text!("crash test" => "discarded");
const EXPIRED: Text = text!("crash test" => "expired");

/// What the words depend on.
pub(super) struct Words<'a> {
    pub(super) spec: &'a ClusterSpec,
    pub(super) control: &'a Control,
    pub(super) skipped: &'a [String],
}

impl Words<'_> {
    fn engine(&self) -> &'static Engine {
        self.spec.engine.engine()
    }

    /// Describes the runs of a cell. `shown` is the run that the cell stands for.
    pub(super) fn cell(&self, runs: &[&Finding], shown: &Finding, is_sampled: bool) -> CrashCell {
        let (count, sentence) = (runs.len(), self.sentence(shown));
        let differs = runs.iter().any(|run| run.difference.is_some());
        if let Some(failure) = &shown.failure {
            let (read, detail) = self.failure(failure, shown);
            let detail = match runs.iter().filter(|run| run.failure.is_some()).count() {
                failed if failed == count => detail.into(),
                failed if matches!(failure, Failure::Data(..)) => {
                    say!("crash test" => "in {failed} of {count}")
                }
                failed => say!("crash test" => "{detail} in {failed} of {count}"),
            };
            return CrashCell { verdict: CrashVerdict::Failed, read, detail, sentence, differs };
        }
        let (read, sentence) = match &self.reads(runs)[..] {
            [first, .., last] => {
                (say!("crash test" => "{first} or {last}"), say!("One of {count} runs: {sentence}"))
            }
            _ => (self.read(shown), sentence),
        };
        let detail = match count {
            _ if is_sampled => say!("{count} samples"),
            _ if count > 1 => say!("all {count} subsets"),
            _ => self.source(shown).into(),
        };
        let is_done =
            runs.iter().all(|run| run.progress == Progress::Done) || !self.control.changes_data();
        let verdict = if is_done { CrashVerdict::Done } else { CrashVerdict::NotDone };
        CrashCell { verdict, read, detail, sentence, differs }
    }

    /// Lists what a client reads after some runs, from the oldest state to the newest.
    fn reads(&self, runs: &[&Finding]) -> Vec<Phrase> {
        let mut runs = runs.to_vec();
        ordered::sort_by_key(&mut runs, |run| run.progress);
        let mut reads: Vec<Phrase> = runs.into_iter().map(|run| self.read(run)).collect();
        reads.dedup();
        reads
    }

    fn read(&self, run: &Finding) -> Phrase {
        let shows_value = self.control.key.is_some() && !self.control.has_steps();
        match (&run.value, run.progress) {
            (Some(value), _) if shows_value && value.is_empty() => say!("crash test" => "empty"),
            (Some(value), _) if shows_value => Label::value(value).into(),
            (None, _) if shows_value => say!("crash test" => "absent"),
            _ if !self.control.changes_data() => say!("crash test" => "intact"),
            (_, Progress::Done) => say!("crash test" => "done"),
            (_, Progress::Partial) => say!("crash test" => "partly done"),
            (_, Progress::NotBegun) => say!("crash test" => "not done"),
        }
    }

    /// Says where the data comes from.
    fn source(&self, run: &Finding) -> Text {
        let (durability, changed_at) = (Durability::of(self.spec), self.control.changed_at);
        let is_exact = !self.control.truth.states.is_empty();
        match run.progress {
            _ if !self.control.changes_data() => text!("no data lost"),
            Progress::NotBegun if run.is_acknowledged => EXPIRED,
            Progress::NotBegun if is_exact && run.log_end >= changed_at => DISCARDED,
            Progress::NotBegun => text!("not on disk"),
            Progress::Done if run.is_late => text!("sent after the restart"),
            Progress::Done if is_exact && run.recovered.state >= changed_at => {
                durability.from_state
            }
            Progress::Done if is_exact && run.recovered.log >= changed_at => durability.from_log,
            Progress::Done if is_exact && self.spec.nodes > 1 => FROM_PEER,
            Progress::Partial | Progress::Done => text!("no write lost"),
        }
    }

    fn failure(&self, failure: &Failure, run: &Finding) -> (Phrase, Text) {
        let read = |key: &Option<Bytes>| match key {
            _ if *key == self.control.key && self.control.changes_data() => self.read(run),
            None if self.control.changes_data() => self.read(run),
            Some(key) => excerpt(key).into(),
            None => say!("crash test" => "other data"),
        };
        match failure {
            Failure::Exits(node, _) => (node.to_string().into(), text!("does not start")),
            Failure::Stuck(node) => (node.to_string().into(), text!("does not serve")),
            Failure::Data(_, Flaw::Lost(key)) => (read(key), text!("write lost")),
            Failure::Data(_, Flaw::Wrong(key)) => (read(key), text!("wrong data")),
            Failure::Data(_, Flaw::Revision { found, .. }) => {
                (say!("revision {found}"), text!("went back"))
            }
            Failure::Disagrees(_, node) => (node.to_string().into(), text!("has other data")),
            Failure::Refuses(_) => (say!("the next write"), text!("crash test" => "fails")),
            Failure::Ignores(_) => (say!("the next write"), text!("crash test" => "is lost")),
        }
    }

    /// Says what happened in a run.
    pub(super) fn sentence(&self, run: &Finding) -> Phrase {
        let Some(failure) = &run.failure else { return self.success(run) };
        let what = self.what_fails(failure, run);
        match self.without().filter(|_| run.known_exit.is_none()) {
            Some(fsyncs) => say!("Without {fsyncs}, {what}."),
            None => say!("After this power cut, {what}."),
        }
    }

    fn success(&self, run: &Finding) -> Phrase {
        let source = self.source(run);
        let what = match run.progress {
            _ if !self.control.changes_data() => {
                say!("The servers start, and have all their data.")
            }
            _ if source == EXPIRED => say!("The client has OK, and the key has expired since."),
            _ if source == DISCARDED => say!(
                "The write is in one log, but not in the new leader's. The client has no OK, so it may be lost."
            ),
            _ if self.control.has_steps() => {
                say!("The servers start, and have every write that was acknowledged.")
            }
            _ if run.is_acknowledged => {
                say!("The client has OK, and the change is there after the restart.")
            }
            Progress::Done => {
                say!("The client has no OK, but the change is there after the restart.")
            }
            Progress::NotBegun | Progress::Partial => {
                say!("The client has no OK, so the change may be missing after the restart.")
            }
        };
        match run.server.filter(|_| source == FROM_PEER) {
            Some(node) => say!("{what} {node} gets it from a peer."),
            None => what,
        }
    }

    fn without(&self) -> Option<Phrase> {
        let mut fsyncs = self.engine().layout.fsyncs_named(self.skipped);
        let first = fsyncs.next()?;
        Some(if fsyncs.next().is_some() { say!("these fsyncs") } else { first.noun.into() })
    }

    fn what_fails(&self, failure: &Failure, run: &Finding) -> Phrase {
        match failure {
            Failure::Exits(node, reason) => {
                say!("{node} does not start: {}", shortened(reason.trim_end_matches(['.', '!'])))
            }
            Failure::Stuck(node) => say!("{node} runs, but never serves clients again"),
            Failure::Data(node, flaw) => self.flaw(*node, flaw, run),
            Failure::Disagrees(one, other) => say!("{one} and {other} serve different data"),
            Failure::Refuses(error) => {
                say!("the next write fails: {}", shortened(error.trim_end_matches(['.', '!'])))
            }
            Failure::Ignores(node) => say!("the next write gets OK, but {node} does not have it"),
        }
    }

    fn flaw(&self, node: Node, flaw: &Flaw, run: &Finding) -> Phrase {
        let is_own = |key| run.is_acknowledged && self.control.key.as_ref() == Some(key);
        let undone = || say!("the client has OK, and the change is undone after the restart");
        match flaw {
            Flaw::Lost(Some(key)) => match self.control.truth.after.item(key) {
                Some(item) if is_own(key) && run.value.as_ref() == Some(&item.value) => undone(),
                Some(item) if is_own(key) => {
                    say!(
                        "the client has OK, and {} is gone after the restart",
                        Label::put(key, &item.value).to_string()
                    )
                }
                Some(_) => say!("{node} lacks an acknowledged write of {}", excerpt(key)),
                None => say!("{} is back on {node}, although it was deleted", excerpt(key)),
            },
            Flaw::Lost(None) => undone(),
            Flaw::Wrong(Some(key)) => {
                say!("{node} has a state of {} that it should not have", excerpt(key))
            }
            Flaw::Wrong(None) => say!("{node} has the wrong members or the wrong compact revision"),
            Flaw::Revision { found, seen } => {
                say!("{node} is at revision {found}, although clients have seen {seen}")
            }
        }
    }

    /// Sums up a finished test. `used` lists the fsyncs that the action makes.
    pub(super) fn conclusion(&self, runs: u32, failed: u32, used: &[&str]) -> Phrase {
        match self
            .engine()
            .layout
            .fsyncs_named(self.skipped)
            .find(|fsync| used.contains(&fsync.name))
        {
            _ if failed > 0 => say!("{failed} of {runs} runs fail."),
            Some(fsync) => {
                say!("No run fails without {}. {}", self.without().unwrap_or_default(), fsync.need)
            }
            None => say!("Wherever the power fails, no acknowledged write is lost."),
        }
    }
}

/// Returns the beginning of a text, if possible up to the end of a clause.
pub(super) fn shortened(text: &str) -> String {
    let line = text.lines().next().unwrap_or_default();
    let Some((limit, _)) = line.char_indices().nth(CHARS_MAX) else { return line.to_owned() };
    let last = |mark| line[..limit].rfind(mark).filter(|at| *at > limit / 2);
    let end = last(": ").max(last(", ")).or_else(|| last(" ")).unwrap_or(limit);
    format!("{} […]", &line[..end])
}

//! `quorarium reports`: summarizes the scene reports of a test job, and fails if its faults proved nothing.
//!
//! Each stand-in process leaves `NAME.json` with its report, or `NAME.error` with the error that ended it.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use ::serve::{FaultTime, SceneReport, SceneResult, Verdict};
use serde::Serialize;

use crate::failure::Failure;
use crate::output::Output;

/// A report lists a limited number of faults and requests, so a larger file is something else.
const BYTES_MAX: u64 = 16 << 20;
/// The number of faults and of requests that are printed for each scene.
const SHOWN: usize = 20;

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// The directory that `QUORARIUM_RECORD` named.
    #[arg(value_name = "DIR")]
    directory: PathBuf,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

#[derive(Default, Serialize)]
struct Job {
    passed: bool,
    reports: Vec<ReportRow>,
    errors: Vec<ErrorRow>,
}

#[derive(Serialize)]
struct ReportRow {
    file: String,
    #[serde(flatten)]
    report: SceneReport,
}

#[derive(Serialize)]
struct ErrorRow {
    file: String,
    error: String,
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let mut job = Job::read(&arguments.directory)?;
    let problem = job.problem();
    job.passed = problem.is_none();
    let mut output = Output::new();
    if arguments.json {
        output.json(&job)?;
    } else {
        job.lines().iter().try_for_each(|line| output.line(line))?;
        output.line(&problem.map_or_else(
            || {
                "passed: the servers saw no wrong reaction; your tests may still have failed"
                    .to_owned()
            },
            |why| format!("failed: {why}"),
        ))?;
    }
    output.finish()?;
    Ok(if job.passed { ExitCode::SUCCESS } else { ExitCode::from(1) })
}

impl Job {
    fn read(directory: &Path) -> Result<Job, Failure> {
        let paths = fs::read_dir(directory)
            .and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
        let mut paths: Vec<PathBuf> =
            paths.map_err(|error| Failure::Read { path: directory.to_owned(), error })?;
        paths.sort();
        let mut job = Job::default();
        for path in paths.into_iter().filter(|path| path.is_file()) {
            job.add(&path).map_err(|error| Failure::Read { path, error })?;
        }
        Ok(job)
    }

    fn add(&mut self, path: &Path) -> io::Result<()> {
        let file = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if path.extension().is_some_and(|extension| extension == "error") {
            self.errors.push(ErrorRow { file, error: read(path)?.trim_end().to_owned() });
        } else if path.extension().is_some_and(|extension| extension == "json") {
            // The parser's message could quote the file.
            let report = serde_json::from_str(&read(path)?);
            let report = report.map_err(|_| io::Error::other("not the report of a scene"))?;
            self.reports.push(ReportRow { file, report });
        }
        Ok(())
    }

    fn scenes(&self) -> impl Iterator<Item = &SceneResult> {
        self.reports.iter().flat_map(|row| &row.report.scenes)
    }

    fn count(&self, verdict: Verdict) -> usize {
        self.scenes().filter(|scene| scene.verdict == verdict).count()
    }

    /// Why the job fails. A suite that ends before its first fault is no failure while another suite meets one.
    fn problem(&self) -> Option<&'static str> {
        if !self.errors.is_empty() {
            Some("a process exited with an error")
        } else if self.reports.is_empty() {
            Some(
                "there is no report; check that QUORARIUM_SCENE is set and that the tests start the stand-in",
            )
        } else if self.count(Verdict::NotHandled) > 0 {
            Some("a fault was not handled")
        } else if self.count(Verdict::Handled) > 0 {
            None
        } else if self.scenes().any(|scene| !scene.hits.requests.is_empty()) {
            Some("a fault hit a request, but no client was seen working afterwards")
        } else {
            Some("no fault was exercised; aim the scene at the keys of your tests with key=")
        }
    }

    fn lines(&self) -> Vec<String> {
        let mut lines: Vec<String> =
            self.errors.iter().map(|row| format!("{}: {}", row.file, row.error)).collect();
        for ReportRow { file, report } in &self.reports {
            for scene in &report.scenes {
                let key = scene.key.as_ref().map_or_else(String::new, |key| format!(" key={key}"));
                lines.push(format!("{file}: {}{key}: {}", scene.name, scene.verdict));
                lines.extend(details(scene).map(|line| format!("  {line}")));
            }
        }
        let verdicts = [Verdict::Handled, Verdict::NotHandled, Verdict::NeverExercised];
        lines.push(verdicts.map(|one| format!("{one}: {}", self.count(one))).join(", "));
        lines
    }
}

fn details(scene: &SceneResult) -> impl Iterator<Item = String> {
    let reason = scene.reason.iter().flat_map(|reason| reason.lines());
    let findings = scene.findings.iter().map(|finding| format!("the client {finding}"));
    let times = &scene.hits.fault_times;
    let faults = times.iter().take(SHOWN).map(|FaultTime { start, end }| {
        format!("fault from {start} to {}", end.as_deref().unwrap_or("the end of the run"))
    });
    let more = scene.faults.saturating_sub(SHOWN as u64);
    let more = (more > 0 && !times.is_empty()).then(|| format!("and {more} more faults"));
    let reason = reason.map(|line| line.trim().to_owned());
    reason.chain(findings).chain(faults).chain(more).chain(scene.hits.request_lines(SHOWN))
}

fn read(path: &Path) -> io::Result<String> {
    let mut text = String::new();
    if File::open(path)?.take(BYTES_MAX + 1).read_to_string(&mut text)? as u64 > BYTES_MAX {
        return Err(io::Error::other("too large for a report"));
    }
    Ok(text)
}

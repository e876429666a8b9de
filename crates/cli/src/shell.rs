//! `quorarium shell [PATH]`: runs the lines of standard input in the terminal of a simulated etcd cluster.

mod input;

use std::io::{self, IsTerminal};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use terminal::exercise::Attempt;
use terminal::{Ending, Stream};

use self::input::Input;
use crate::course::EXERCISES;
use crate::failure::Failure;
use crate::output::{self, Output};
use crate::run::debrief;
use crate::scenario_file::read_scenario_or_challenge;
use crate::source;

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// etcd data directory, archive or snapshot file to copy to the simulated host, or an exercise's FILE.scn.
    path: Option<PathBuf>,
    /// Start with the outage of an exercise of the course.
    #[arg(long, value_name = "NAME", conflicts_with = "path")]
    #[arg(value_parser = clap::builder::PossibleValuesParser::new(EXERCISES.iter().map(|(name, _)| name)))]
    exercise: Option<String>,
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let (mut attempt, is_interactive) = (open(arguments)?, io::stdin().is_terminal());
    let view = attempt.view();
    if is_interactive {
        let end = match (&view.backup, view.goals.is_empty()) {
            (Some(_), _) => "Ctrl+D says whether the backup's data is served, and exits.",
            (None, true) => "Ctrl+D exits.",
            (None, false) => "Ctrl+D checks your repair.",
        };
        for line in [&view.alert, &view.position, &format!("Type `help` for the commands. {end}")] {
            output::log(line);
        }
    }
    let (mut input, mut status) = (Input::new(is_interactive)?, 0);
    while let Some(line) = input.next_line()? {
        let result = attempt.enter(&line).map_err(|why| Failure::Usage(why.into_english()))?;
        print(&result)?;
        status = result.status;
        match result.ending {
            Some(Ending::Refused) if is_interactive => input.discard(),
            Some(Ending::Refused | Ending::Exit) => break,
            None => {}
        }
    }
    if let Some(verdict) = attempt.view().backup {
        output::log(format!("{} {}", verdict.headline, verdict.detail));
    }
    if view.goals.is_empty() {
        return Ok(ExitCode::from(u8::from(status != 0)));
    }
    let is_passed = attempt.check().is_passed();
    let mut output = Output::new();
    debrief::lines(&attempt.view()).iter().try_for_each(|line| output.line(line))?;
    output.finish()?;
    Ok(ExitCode::from(u8::from(!is_passed)))
}

fn open(arguments: &Arguments) -> Result<Attempt, Failure> {
    let named = EXERCISES.iter().find(|(name, _)| Some(*name) == arguments.exercise.as_deref());
    let opened = match (&arguments.path, named) {
        (_, Some((_, text))) => {
            Attempt::new(&sim::Scenario::parse(text).expect("a test has parsed it"))
        }
        (None, None) => Attempt::rehearsal(Vec::new(), None),
        (Some(path), None) if path == Path::new("-") => {
            return Err(Failure::Usage(
                "PATH cannot be `-`, because standard input has the commands".into(),
            ));
        }
        (Some(path), None)
            if path.extension().is_some_and(|end| end.eq_ignore_ascii_case("scn")) =>
        {
            Attempt::new(&read_scenario_or_challenge(path)?)
        }
        (Some(path), None) => {
            let directory = source::open_etcd(path, "the shell simulates only etcd")?;
            directory
                .backup_files()
                .and_then(|files| Attempt::rehearsal(files, directory.minor_version()))
        }
    };
    let name = || arguments.path.clone().unwrap_or_default().display().to_string();
    opened.map_err(|why| Failure::state(name(), &why))
}

fn print(result: &terminal::Output) -> Result<(), Failure> {
    for (stream, text) in &result.chunks {
        match stream {
            Stream::Out => output::print_raw(text.as_bytes())?,
            Stream::Error => text.lines().for_each(|line| output::log(line.replace('\t', "  "))),
        }
    }
    Ok(())
}

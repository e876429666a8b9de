//! The options for scenes: parses `--scene`, and turns the verdicts into a JSON file and an exit code.

use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::str::FromStr as _;

use ::serve::{SCENES, SceneReport, SceneSpec, Verdict};
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};

use crate::failure::Failure;
use crate::output::warn;

/// Parses a [`SceneSpec`], and offers the names of the scenes for help and completions.
#[derive(Clone)]
pub(crate) struct SceneParser;

impl TypedValueParser for SceneParser {
    type Value = SceneSpec;

    fn parse_ref(
        &self,
        command: &clap::Command,
        argument: Option<&clap::Arg>,
        value: &OsStr,
    ) -> Result<SceneSpec, clap::Error> {
        if !value.to_string_lossy().contains(char::is_whitespace) {
            // For a mistyped name, clap suggests a similar name.
            let names = PossibleValuesParser::new(SCENES.iter().map(|scene| scene.name));
            names.parse_ref(command, argument, value)?;
        }
        SceneSpec::from_str.parse_ref(command, argument, value)
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        Some(Box::new(SCENES.iter().map(|scene| scene.name.into())))
    }
}

/// What to do with the verdicts at exit.
pub(crate) struct Verdicts {
    file: Option<(PathBuf, File)>,
    sets_exit_code: bool,
}

impl Verdicts {
    /// Opens the file now, so that a bad path does not cost a whole run.
    pub(crate) fn new(path: Option<&Path>, sets_exit_code: bool) -> Result<Verdicts, Failure> {
        let open = |path: &Path| match open_empty(path) {
            Ok(file) => Ok((path.to_owned(), file)),
            Err(error) => Err(Failure::Write { path: path.to_owned(), error }),
        };
        Ok(Verdicts { file: path.map(open).transpose()?, sets_exit_code })
    }

    /// Writes the file, and returns the exit code.
    pub(crate) fn finish(self, report: Option<&SceneReport>) -> Result<ExitCode, Failure> {
        let report = report.cloned().unwrap_or_else(|| SceneReport::of(Vec::new()));
        if let Some((path, mut file)) = self.file {
            writeln!(file, "{}", report.to_json())
                .map_err(|error| Failure::Write { path, error })?;
        }
        if !self.sets_exit_code || report.verdict == Verdict::Handled {
            return Ok(ExitCode::SUCCESS);
        }
        if report.scenes.is_empty() {
            warn("the check of the scenes failed: no scene was started");
        } else {
            warn(format_args!("the check of the scenes failed: {}", report.verdict));
        }
        Ok(ExitCode::FAILURE)
    }
}

fn open_empty(path: &Path) -> io::Result<File> {
    let file = ::serve::private_file::options().append(true).create(true).open(path)?;
    let metadata = file.metadata()?;
    if metadata.is_file() && metadata.len() > 0 {
        return Err(io::Error::other("the file is not empty; delete it or choose another path"));
    }
    ::serve::private_file::restrict(&file, path);
    Ok(file)
}

//! Reads scenario files, and prevents commands from overwriting them.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

use sim::link::{Link, LinkError};
use sim::scenario::{LINES_MAX, Scenario, TEXT_BYTES_MAX, decode_text};

use crate::failure::Failure;
use crate::output::warn;

/// Reads a scenario file that is not a challenge.
pub(crate) fn read_scenario(path: &Path) -> Result<Scenario, Failure> {
    let scenario = read_scenario_or_challenge(path)?;
    if scenario.challenge.is_some() {
        let error =
            io::Error::other("it is a challenge, which only `run`, `link` and `lab` accept");
        return Err(Failure::Read { path: path.to_owned(), error });
    }
    Ok(scenario)
}

/// Reads and parses a scenario file. Stops reading at the scenario size limit.
pub(crate) fn read_scenario_or_challenge(path: &Path) -> Result<Scenario, Failure> {
    // UTF-16 needs two bytes per ASCII character, plus two for the byte order mark.
    let limit = 2 * TEXT_BYTES_MAX + 2;
    let read = || {
        let mut bytes = Vec::new();
        File::open(path)
            .map_err(|error| with_remedy(path, error))?
            .take(limit as u64 + 1)
            .read_to_end(&mut bytes)?;
        if bytes.len() > limit {
            return Err(io::Error::other(format!(
                "a scenario is limited to {TEXT_BYTES_MAX} bytes; only `run` and `lab` read a longer recording, from a \
                 regular UTF-8 file"
            )));
        }
        decode_text(&bytes).map_err(|why| io::Error::other(why.into_english()))
    };
    let text = read().map_err(|error| Failure::Read { path: path.to_owned(), error })?;
    let shortened = without_excess_action(&text);
    let scenario = Scenario::read(shortened.as_ref().unwrap_or(&text));
    let scenario = scenario.map_err(|error| Failure::Scenario { path: path.to_owned(), error })?;
    if shortened.is_some() {
        warn(format_args!(
            "{}: skipped the last action before `end`, because a scenario is limited to {LINES_MAX} lines and \
             {TEXT_BYTES_MAX} bytes",
            path.display()
        ));
    }
    warn_of_notice(path, &scenario);
    Ok(scenario)
}

/// Prints the notice of a file's scenario, if it has one.
pub(crate) fn warn_of_notice(path: &Path, scenario: &Scenario) {
    if let Some(notice) = scenario.notice() {
        warn(format_args!("{}: {}", path.display(), notice.english()));
    }
}

/// Returns a link's scenario, and prints the link's notice if it has one.
pub(crate) fn scenario_of_link(link: Link) -> Scenario {
    if let Some(notice) = link.notice() {
        warn(format_args!("{}", notice.english()));
    }
    link.scenario
}

/// Says what to do if a missing file is really a link, or a name from the web app's address.
fn with_remedy(path: &Path, error: io::Error) -> io::Error {
    let text = path.to_string_lossy();
    let is_name = path.extension().is_none() && !text.starts_with(['/', '.']);
    let remedy = if !matches!(Link::decode(&text), Err(LinkError::NotALink)) {
        "this is a link, which only `run` accepts; save its scenario with `quorarium open LINK > FILE.scn`"
    } else if is_name && error.kind() == io::ErrorKind::NotFound {
        "no such file; for a scenario of the web app, pass its file in www/scenarios, or its link from Share"
    } else {
        return error;
    };
    io::Error::new(error.kind(), remedy)
}

/// Release 0.4.0 also recorded the action that exceeded a limit, followed by `end`. Returns such a recording without
/// that action.
fn without_excess_action(text: &str) -> Option<String> {
    let fits = |text: &str| text.len() <= TEXT_BYTES_MAX && text.lines().count() <= LINES_MAX;
    if fits(text) {
        return None;
    }
    let (actions, end) = text.strip_suffix('\n')?.rsplit_once('\n')?;
    let (kept, excess) = actions.rsplit_once('\n')?;
    let is_verb = |line: &str, verb| line.split_whitespace().take(2).any(|word| word == verb);
    // Never drop an expectation, or a run that should fail might pass.
    let is_recording = is_verb(end, "end") && !is_verb(excess, "expect");
    is_recording.then(|| format!("{kept}\n{end}\n")).filter(|text| fits(text))
}

/// Rejects an output path that leads to the scenario file, also through a link.
pub(crate) fn check_not_input(out: Option<&Path>, input: &Path) -> Result<(), Failure> {
    out.filter(|out| is_same_file(out, input)).map_or(Ok(()), |out| {
        let error = io::Error::other("cannot overwrite the input scenario; choose another file");
        Err(Failure::Write { path: out.to_owned(), error })
    })
}

/// Whether two paths lead to one existing file.
pub(crate) fn is_same_file(one: &Path, other: &Path) -> bool {
    identity(one).is_some_and(|one| Some(one) == identity(other))
}

#[cfg(unix)]
fn identity(path: &Path) -> Option<(u64, u64)> {
    use std::os::unix::fs::MetadataExt as _;
    let metadata = path.metadata().ok().filter(std::fs::Metadata::is_file)?;
    Some((metadata.dev(), metadata.ino()))
}

#[cfg(not(unix))]
fn identity(path: &Path) -> Option<std::path::PathBuf> {
    path.canonicalize().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_one_action_over_a_limit_is_left_out() {
        let full = format!("cluster etcd\n{}", "#\n".repeat(LINES_MAX - 2));
        let shortened = |rest: &str| without_excess_action(&format!("{full}{rest}"));
        assert_eq!(shortened("1s put a 1\n1s end\n"), Some(format!("{full}1s end\n")));
        assert_eq!(shortened("1s end\n"), None, "it fits");
        assert_eq!(shortened("1s put a 1\n1s put b 2\n1s end\n"), None);
        assert_eq!(shortened("1s put a 1\n1s put b 2\n"), None);
        assert_eq!(shortened("1s expect leader\n1s end\n"), None);
        let large = format!("cluster etcd\n1s put a {}\n1s end\n", "v".repeat(TEXT_BYTES_MAX));
        assert_eq!(without_excess_action(&large).unwrap(), "cluster etcd\n1s end\n");
    }
}

//! Reads the scenario that `lab FILE.scn` opens. The web app has the limits of a [`Scenario`], so it gets only the first
//! part of a longer recording.

use std::path::Path;

use sim::scenario::{END_BYTES, LINES_MAX, Line, Scenario, Statement, TEXT_BYTES_MAX};

use crate::failure::Failure;
use crate::long_file::LongFile;
use crate::output::warn;
use crate::scenario_file::read_scenario_or_challenge;

pub(super) fn read(path: &Path) -> Result<Scenario, Failure> {
    let part = if let Some(long) = LongFile::open(path)? {
        first_part(&long.outline, long.actions()?)?
    } else {
        let whole = read_scenario_or_challenge(path)?;
        // The web app gets the printed text, which pads the times.
        if whole.to_string().len() <= TEXT_BYTES_MAX {
            return Ok(whole);
        }
        first_part(&whole, whole.lines.iter().cloned().map(Ok))?
    };
    warn(format_args!(
        "{}: opening only the first {} commands, because the web app is limited to {LINES_MAX} lines and \
         {TEXT_BYTES_MAX} bytes; `quorarium run` replays the whole file",
        path.display(),
        part.lines.len() - 1
    ));
    Ok(part)
}

/// Returns as many actions as fit, and an `end` line just before the next action.
fn first_part(
    outline: &Scenario,
    lines: impl Iterator<Item = Result<Line, Failure>>,
) -> Result<Scenario, Failure> {
    let mut part = Scenario::new(outline.cluster.clone());
    let head = part.to_string();
    let (actions_max, mut bytes) = (LINES_MAX - head.lines().count() - 1, head.len() + END_BYTES);
    let (mut last_ns, mut end_ns) = (0, outline.ends_ns());
    for line in lines {
        let line = line?;
        let Statement::At(at_ns, _) = line.statement else { continue };
        bytes += line.to_string().len() + 1;
        if bytes > TEXT_BYTES_MAX || part.lines.len() == actions_max {
            end_ns = at_ns.saturating_sub(1).max(last_ns);
            break;
        }
        last_ns = at_ns;
        part.lines.push(line);
    }
    part.lines.push(Line { number: 0, statement: Statement::End(end_ns) });
    Ok(part)
}

#[cfg(test)]
mod tests {
    use sim::scenario::SECOND_NS;

    use super::*;

    /// Returns the first part of an endless scenario that repeats a command once a second.
    fn part_of(command: &str) -> Scenario {
        let outline = Scenario::parse(&format!("cluster etcd\n0s {command}\n720h end")).unwrap();
        let Statement::At(_, action) = &outline.lines[0].statement else { panic!("an action") };
        let line = |second| Line {
            number: 0,
            statement: Statement::At(second * SECOND_NS, action.clone()),
        };
        first_part(&outline, (0..).map(line).map(Ok)).unwrap()
    }

    #[test]
    fn the_first_part_fills_the_limits_and_ends_before_the_next_action() {
        let part = part_of("heal");
        assert_eq!(part.to_string().lines().count(), LINES_MAX);
        assert_eq!(part.ends_ns(), (LINES_MAX as u64 - 2) * SECOND_NS - 1);

        let part = part_of(&format!("put a {}", "v".repeat(1 << 20)));
        assert_eq!((part.lines.len(), part.ends_ns()), (16, 15 * SECOND_NS - 1));
    }
}

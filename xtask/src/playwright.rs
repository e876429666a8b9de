//! Starts Playwright Test, which runs the browser tests. Its settings are in `tests/playwright.config.js`.

use std::process::Command;

use crate::Failure;
use crate::tools::Browser;

/// Returns the command that runs the tests of a part on the build in the folder `built`.
pub(crate) fn command(part: &str, built: &str) -> Result<Command, Failure> {
    let mut node = Command::new("node");
    node.args(["tests/node_modules/@playwright/test/cli.js", "test", "--config=tests"]);
    node.env("QUORARIUM_PART", part).env("QUORARIUM_BUILT", built);
    node.env("CHROMIUM", Browser::installed()?.program);
    Ok(node)
}

/// Converts `WORD… OPTION…` into Playwright's arguments. A word selects the tests whose name contains it.
///
/// Words, `--grep` and `--last-failed` select from both tiers.
pub(crate) fn selection(is_long: bool, arguments: &[String]) -> Vec<String> {
    let word_count = arguments.iter().take_while(|word| !word.starts_with('-')).count();
    let (words, options) = arguments.split_at(word_count);
    let selects = |option: &String| {
        matches!(option.split('=').next(), Some("-g" | "--grep" | "--last-failed"))
    };
    let filter = if words.is_empty() {
        (!is_long && !options.iter().any(selects)).then(|| "--grep=@journey".to_owned())
    } else {
        // Playwright searches `PROJECT FILE NAME @TAG…`. The slashes make the search case-sensitive.
        let words: Vec<String> = words.iter().map(|word| escape(word)).collect();
        Some(format!(r"--grep=/\.mjs [^@]*({})/", words.join("|")))
    };
    filter.into_iter().chain(options.iter().cloned()).collect()
}

/// Returns a regular expression that matches `word` literally.
fn escape(word: &str) -> String {
    word.chars()
        .flat_map(|c| c.is_ascii_punctuation().then_some('\\').into_iter().chain([c]))
        .collect()
}

/// Returns a passed test's seconds and name from a line such as `✓ 1 [PROJECT] › FILE › NAME @TAG (1.2s)`.
pub(crate) fn duration(line: &str) -> Option<(f64, String)> {
    let (title, time) = line.strip_prefix('✓')?.strip_suffix(')')?.rsplit_once(" (")?;
    let name = title.splitn(3, " › ").nth(2)?.split(" @").next()?;
    let seconds = [("ms", 0.001), ("s", 1.0), ("m", 60.0), ("h", 3600.0)]
        .into_iter()
        .find_map(|(unit, factor)| Some(time.strip_suffix(unit)?.parse::<f64>().ok()? * factor))?;
    Some((seconds, name.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_tier_selects_the_tests_unless_the_arguments_do() {
        for (is_long, arguments, expected) in [
            (false, "", "--grep=@journey"),
            (true, "", ""),
            (false, "--shard 1/2", "--grep=@journey --shard 1/2"),
            (false, "--last-failed", "--last-failed"),
            (false, "--grep=@editor", "--grep=@editor"),
            (false, "(etcd a.b -x", r"--grep=/\.mjs [^@]*(\(etcd|a\.b)/ -x"),
        ] {
            let arguments: Vec<String> = arguments.split_whitespace().map(str::to_owned).collect();
            assert_eq!(selection(is_long, &arguments).join(" "), expected);
        }
    }

    #[test]
    fn durations_are_converted_to_seconds() {
        for (time, seconds) in [("500ms", 0.5), ("7.5s", 7.5), ("1.5m", 90.0)] {
            let line = format!("✓  1 [chromium] › page.spec.mjs:24:3 › it opens @tabs ({time})");
            assert_eq!(duration(&line), Some((seconds, "it opens".to_owned())));
        }
    }
}

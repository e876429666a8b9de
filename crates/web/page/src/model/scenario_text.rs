//! Finds commands, times and words in the text of a scenario while it is typed.

use std::ops::Range;

/// Converts an offset in UTF-16 code units, as the browser counts, to bytes.
pub(crate) fn byte_at(text: &str, unit: u32) -> usize {
    let mut units = 0;
    let found = text.char_indices().find(|(_, one)| {
        let is_there = units >= unit as usize;
        units += one.len_utf16();
        is_there
    });
    found.map_or(text.len(), |(byte, _)| byte)
}

/// Returns the command typed before the caret, without its timestamp.
pub(crate) fn command(before: &str) -> &str {
    let line = before.rsplit('\n').next().unwrap_or_default().trim_start();
    match line.split_once(char::is_whitespace) {
        Some((time, rest)) if is_time(time) => rest.trim_start(),
        _ => line,
    }
}

/// The time of the line with the caret, or of the last line before it that has one.
pub(crate) fn time(text: &str, before: &str) -> Option<String> {
    let lines = text.lines().take(before.matches('\n').count() + 1);
    let times = lines.filter_map(|line| line.split_whitespace().next());
    times.filter(|word| is_time(word)).last().map(str::to_owned)
}

fn is_time(word: &str) -> bool {
    sim_view::base::parse_time(word).is_some()
}

/// The word at a line and column, both from 1.
pub(crate) fn word_at(text: &str, line: u32, column: u32) -> Range<usize> {
    let before: usize =
        text.split_inclusive('\n').take(line.saturating_sub(1) as usize).map(str::len).sum();
    let rest = &text[before..];
    let skipped =
        rest.chars().take_while(|one| *one != '\n').take(column.saturating_sub(1) as usize);
    let from = before + skipped.map(char::len_utf8).sum::<usize>();
    let length = text[from..].find(char::is_whitespace).unwrap_or(text.len() - from);
    from..from + length
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "# 𝄞\ncluster etcd nodes=3\n1s crsh n1\nput a 1\n";

    #[test]
    fn the_word_that_is_wrong_is_found_in_what_was_typed() {
        assert_eq!(&TEXT[word_at(TEXT, 3, 4)], "crsh");
        assert_eq!(word_at(TEXT, 99, 1), TEXT.len()..TEXT.len(), "past the end");
        assert_eq!(byte_at(TEXT, 4), 6, "a character of two units and four bytes");
        assert_eq!(byte_at(TEXT, 1_000), TEXT.len());
    }

    #[test]
    fn a_line_is_a_time_and_a_command() {
        assert_eq!(command("cluster etcd\n1s cra"), "cra");
        assert_eq!(command("cluster etcd\nexpect val"), "expect val");
        assert_eq!(command("1s "), "");
        assert_eq!(time(TEXT, TEXT).as_deref(), Some("1s"), "it has that of the line before");
        assert_eq!(time(TEXT, "# 𝄞\nclus"), None);
    }
}

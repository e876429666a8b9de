//! Splits a pasted text or a script into command lines.

use crate::parse::first_line;

/// Replaces what comes along from a web page or another system: no-break spaces, byte order marks and carriage returns.
pub fn normalized(text: &str) -> String {
    text.replace("\r\n", "\n").replace('\r', "\n").replace('\u{a0}', " ").replace('\u{feff}', "")
}

/// Removes blank lines, and the `$ ` that comes along from a web page.
pub fn without_prompt(text: &str) -> &str {
    let text = text.trim_start();
    text.strip_prefix("$ ").unwrap_or(text).trim_start()
}

/// Splits a [`normalized`] text into its first command line and the rest. Returns `None` if there is no such line, or if
/// it is incomplete, such as after a `\`.
pub fn split_line(text: &str) -> Option<(&str, &str)> {
    let text = without_prompt(text);
    let (line, rest) = text.split_at(first_line(text).filter(|length| *length > 0)?);
    let line = line.strip_suffix('\n').unwrap_or(line);
    // The parser takes the end of a text for the end of a continued line.
    let backslashes = line.len() - line.trim_end_matches('\\').len();
    (!rest.is_empty() || backslashes % 2 == 0 || line.starts_with('#')).then_some((line, rest))
}

/// Splits a whole text into command lines. The last one may be incomplete.
pub fn lines(text: &str) -> Vec<String> {
    let text = normalized(text);
    let (mut lines, mut rest) = (Vec::new(), text.as_str());
    while let Some((line, after)) = split_line(rest) {
        lines.push(line.to_owned());
        rest = after;
    }
    lines.extend(Some(without_prompt(rest).trim_end().to_owned()).filter(|line| !line.is_empty()));
    lines
}

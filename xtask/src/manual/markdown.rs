//! Finds the parts of a Markdown page that the manual rewrites. Joined again, the parts are the page.
//!
//! This is not a Markdown parser. It knows backtick fences, code spans and the link forms that our pages use.
//! `tests/e2e/manual.mjs` checks the links of the rendered pages, so a link that is missed here fails that test.

/// A piece of a page.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Part<'a> {
    /// Anything that stays as it is.
    Text(&'a str),
    /// The destination of a link or an image.
    Target(&'a str),
    /// A URL with its angle brackets.
    Autolink(&'a str),
    /// A code span with its backticks, outside headings and link texts.
    Code(&'a str),
    /// A code block with its fences.
    Block(&'a str),
}

/// Splits a page into its parts.
pub(super) fn parts(page: &str) -> Vec<Part<'_>> {
    let (mut parts, mut line_start, mut at, mut is_in_brackets) = (Vec::new(), 0, 0, false);
    while at < page.len() {
        let part = next_part(&page[line_start..at], &page[at..], is_in_brackets);
        let (Part::Text(text)
        | Part::Target(text)
        | Part::Autolink(text)
        | Part::Code(text)
        | Part::Block(text)) = part;
        is_in_brackets = text == "[" || is_in_brackets && text != "]";
        at += text.len();
        if text.ends_with('\n') {
            line_start = at;
        }
        parts.push(part);
    }
    parts
}

/// Returns the part that starts `rest`. `line` is the text before it on the same line.
fn next_part<'a>(line: &str, rest: &'a str, is_in_brackets: bool) -> Part<'a> {
    if line.is_empty() && rest.trim_start_matches(' ').starts_with("```") {
        Part::Block(block(rest))
    } else if precedes_target(line) && !rest.starts_with([')', '"', ' ', '\n']) {
        Part::Target(rest.split([')', '"', ' ', '\n']).next().unwrap_or(rest))
    } else if rest.starts_with('`') {
        let span = code_span(rest);
        if is_in_brackets || line.starts_with('#') { Part::Text(span) } else { Part::Code(span) }
    } else if rest.starts_with("<http") {
        Part::Autolink(rest.split_inclusive('>').next().unwrap_or(rest))
    } else if rest.starts_with(": ") {
        Part::Text(": ")
    } else {
        let is_mark = |byte| matches!(byte, b'[' | b']' | b'(' | b'<' | b'`' | b'"' | b'\n');
        Part::Text(&rest[..rest.bytes().position(is_mark).unwrap_or(rest.len()).max(1)])
    }
}

/// Returns whether a line so far ends in `[text](`, `<img src="` or the definition `[label]: `.
fn precedes_target(line: &str) -> bool {
    let label = line.strip_prefix('[').and_then(|rest| rest.strip_suffix("]: "));
    line.ends_with("](") || line.ends_with(" src=\"") || label.is_some_and(|it| !it.contains(']'))
}

fn backticks(text: &str) -> &str {
    &text[..text.len() - text.trim_start_matches('`').len()]
}

/// Returns the code span that starts `text`, or only its backticks if the paragraph does not close it.
fn code_span(text: &str) -> &str {
    let marks = backticks(text);
    let end = text[marks.len()..].find(marks).map(|length| &text[..length + 2 * marks.len()]);
    end.filter(|span| !span.contains("\n\n")).unwrap_or(marks)
}

/// Returns the code block that starts `text`.
fn block(text: &str) -> &str {
    let (fence, mut length) = (backticks(text.trim_start()), 0);
    for (number, line) in text.split_inclusive('\n').enumerate() {
        length += line.len();
        if number > 0 && line.trim() == fence {
            break;
        }
    }
    &text[..length]
}

/// Returns the indentation of a code block, and its code without that indentation.
pub(super) fn code_of(block: &str) -> (&str, String) {
    let indentation = &block[..block.len() - block.trim_start().len()];
    let mut lines = block.lines().skip(1).collect::<Vec<_>>();
    lines.pop();
    let lines = lines.iter().map(|line| line.strip_prefix(indentation).unwrap_or(line));
    (indentation, lines.flat_map(|line| [line, "\n"]).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(page: &str) -> Vec<Part<'_>> {
        parts(page).into_iter().filter(|part| !matches!(part, Part::Text(_))).collect()
    }

    #[test]
    fn markdown_links_are_found_in_every_form() {
        let page = "[a](a.md#x), ![é](b.png \"B\"), <img src=\"c.gif\"> <http://d/>\n\n[e]: e.md\n";
        let [a, b, c, e] = ["a.md#x", "b.png", "c.gif", "e.md"].map(Part::Target);
        assert_eq!(found(page), [a, b, c, Part::Autolink("<http://d/>"), e]);
    }

    #[test]
    fn markdown_code_has_no_links() {
        let block = "   ```text\n   [a](b)\n\n    c\n   ```\n";
        let page = format!("# `#a`\n\n`[a](b)` [`#b`]()\n\n1. Type:\n\n{block}\n`#c`");
        assert_eq!(found(&page), [Part::Code("`[a](b)`"), Part::Block(block), Part::Code("`#c`")]);
        assert_eq!(code_of(block), ("   ", "[a](b)\n\n c\n".to_owned()));
    }
}

//! Finds the parts of a Markdown page that the manual rewrites, with their positions. The rest of the page is kept.

use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, LinkType, Options, Parser, Tag};

/// A piece of a page.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Part {
    /// The destination of a link or an image.
    Target,
    /// A URL with its angle brackets.
    Autolink,
    /// A code span with its backticks, outside headings and link texts.
    Code,
    /// A code block with its fences. `indentation` is the column of the first fence.
    Block { indentation: usize, code: String },
}

type Found = (Range<usize>, Part);

/// Returns the parts of a page in order. They do not overlap.
pub(super) fn parts(page: &str) -> Result<Vec<Found>, String> {
    let mut events = Parser::new_ext(page, Options::ENABLE_TABLES).into_offset_iter();
    let definitions = events.reference_definitions().iter();
    let mut parts = definitions
        .map(|(_, link)| target(page, link.span.clone(), "]:", &link.dest))
        .collect::<Result<Vec<_>, _>>()?;
    // The end of the enclosing heading or link, in which a code span cannot become a link.
    let mut label_end = 0;
    while let Some((event, range)) = events.next() {
        #[expect(clippy::wildcard_enum_match_arm, reason = "other Markdown is kept")]
        match event {
            Event::Start(
                Tag::Link { link_type, dest_url, .. } | Tag::Image { link_type, dest_url, .. },
            ) => {
                label_end = label_end.max(range.end);
                if link_type == LinkType::Autolink {
                    parts.push((range, Part::Autolink));
                } else if link_type == LinkType::Inline && !dest_url.is_empty() {
                    parts.push(target(page, range, "](", &dest_url)?);
                }
            }
            Event::Start(Tag::Heading { .. }) => label_end = range.end,
            Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(_))) => {
                let indentation = page[..range.start].rsplit('\n').next().map_or(0, str::len);
                let mut code = String::new();
                while let Some((Event::Text(text), _)) = events.next() {
                    code.push_str(&text);
                }
                parts.push((range, Part::Block { indentation, code }));
            }
            Event::Code(_) if range.start >= label_end => parts.push((range, Part::Code)),
            Event::Html(html) | Event::InlineHtml(html) if html.contains("<img") => {
                return Err(format!("write {} as a Markdown image", html.trim()));
            }
            _ => {}
        }
    }
    parts.sort_by_key(|(range, _)| range.start);
    Ok(parts)
}

/// Finds a destination after the `mark` that ends a link's text. The parser reports only the range of the whole link.
fn target(page: &str, link: Range<usize>, mark: &str, url: &str) -> Result<Found, String> {
    let source = &page[link.clone()];
    let offset = source.rfind(mark).and_then(|mark| Some(mark + source[mark..].find(url)?));
    let start = link.start + offset.ok_or_else(|| format!("write {source} without escapes"))?;
    Ok((start..start + url.len(), Part::Target))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(page: &str) -> Vec<(&str, Part)> {
        parts(page).unwrap().into_iter().map(|(range, part)| (&page[range], part)).collect()
    }

    #[test]
    fn markdown_links_are_found_in_every_form() {
        let page = "[a](a.md#x), [![é](b.png \"B\")](c(1).md) <http://d/> [e]\n\n[e]: e.md\n";
        let [a, b, c, e] = ["a.md#x", "b.png", "c(1).md", "e.md"].map(|url| (url, Part::Target));
        assert_eq!(found(page), [a, b, c, ("<http://d/>", Part::Autolink), e]);
        assert_eq!(parts("[a](a \"a\")").unwrap(), [(4..5, Part::Target)]);
    }

    #[test]
    fn markdown_code_has_no_links() {
        let block = "```text\n   [a](b)\n\n    c\n   ```";
        let page =
            format!("# `#a`\n\n`[a](b)` [`#b`]()\n\n1. Type:\n\n   {block}\n\n`#c`\n\n    [d](e)");
        let code = Part::Block { indentation: 3, code: "[a](b)\n\n c\n".to_owned() };
        assert_eq!(found(&page), [("`[a](b)`", Part::Code), (block, code), ("`#c`", Part::Code)]);
    }

    #[test]
    fn markdown_links_that_cannot_be_rewritten_are_errors() {
        assert_eq!(parts(r"[a](a\_b.md)").unwrap_err(), r"write [a](a\_b.md) without escapes");
        assert_eq!(
            parts("<img src=c.gif>").unwrap_err(),
            "write <img src=c.gif> as a Markdown image"
        );
    }
}

//! Parses the site's scenarios.
//!
//! All scenarios are in one file, which is downloaded on demand. It has the lines of www/gallery.txt, whose header describes
//! them: a heading after `== `, and a scenario's line after `=== `, followed by its text.

/// The featured stories in their order: on each line a name and, after a space, the picture of its run as SVG.
/// `crates/sim/world/tests/it/story_pictures.rs` draws them.
const PICTURES: &str = include_str!("../../../../../www/story-pictures.txt");

/// The name suffix that runs a story without its injected bug.
pub(crate) const WITHOUT_BUG: &str = "-fixed";

/// The name of the editor's text in an address.
pub(crate) const DRAFT: &str = "draft";

/// Returns the names and pictures of the featured stories.
pub(crate) fn featured() -> impl Iterator<Item = (&'static str, &'static str)> {
    PICTURES.lines().filter_map(|line| line.split_once(' '))
}

/// Finds the scenario of a name in an address, and whether the name asks for it without its bug.
pub(crate) fn named<'a>(all: &'a [Scenario], name: &str) -> Option<(&'a Scenario, bool)> {
    let base = name.strip_suffix(WITHOUT_BUG);
    let has_fix = |one: &Scenario| one.has_bug && !one.is_challenge();
    let found =
        all.iter().find(|one| one.name == name || has_fix(one) && Some(&*one.name) == base)?;
    Some((found, found.name != name))
}

/// Where the site lists a scenario.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Listing {
    #[default]
    Library,
    /// In a chapter of the course, and in the library.
    Course,
    /// Nowhere: it is a template, or a part of another story.
    Unlisted,
}

/// A scenario as the gallery shows it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Scenario {
    /// The file name without its extension.
    pub(crate) name: String,
    /// The gallery heading.
    pub(crate) group: String,
    pub(crate) listing: Listing,
    /// More terms by which a search finds it.
    pub(crate) keywords: String,
    /// The first comment.
    pub(crate) title: String,
    /// The description: the comments after the title.
    pub(crate) says: String,
    /// Reading time, or 0 for a scenario without narration.
    pub(crate) minutes: u32,
    /// Whether the scenario injects a bug.
    pub(crate) has_bug: bool,
    /// The full source.
    pub(crate) text: String,
}

impl Scenario {
    /// Reads a scenario with its heading and its line in the gallery.
    pub(crate) fn of(heading: &str, line: &str, text: &str) -> Scenario {
        let (sign, group) = heading.split_once(' ').unwrap_or_default();
        let (name, rest) = line.split_once(' ').unwrap_or((line, ""));
        let (minutes, keywords) = rest.split_once(' ').unwrap_or((rest, ""));
        let comments = text.lines().map_while(|line| line.strip_prefix('#'));
        let mut comments = comments.map(str::trim);
        Scenario {
            name: name.to_owned(),
            group: group.to_owned(),
            listing: match sign {
                "+" => Listing::Course,
                "-" => Listing::Unlisted,
                _ => Listing::Library,
            },
            keywords: keywords.to_owned(),
            title: comments.next().unwrap_or_default().to_owned(),
            says: comments.collect::<Vec<_>>().join(" "),
            minutes: minutes.trim().parse().unwrap_or(0),
            has_bug: text.lines().any(|line| verb(line) == Some("bug")),
            text: text.to_owned(),
        }
    }

    /// Whether the user plays it, with moves or in the terminal.
    pub(crate) fn is_challenge(&self) -> bool {
        self.name.starts_with("challenge/") || self.is_exercise()
    }

    pub(crate) fn is_exercise(&self) -> bool {
        self.name.starts_with("exercise/")
    }

    /// Whether it is a listed scenario with steps.
    pub(crate) fn is_story(&self) -> bool {
        self.minutes > 0 && self.listing != Listing::Unlisted && !self.is_challenge()
    }

    /// Returns the texts between single quotes, which include its sentences.
    pub(crate) fn sentences(&self) -> impl Iterator<Item = &str> {
        self.text.lines().flat_map(|line| line.split('\'').skip(1).step_by(2))
    }

    /// Returns the name of the engine that its servers run.
    pub(crate) fn engine(&self) -> &str {
        self.text
            .lines()
            .find(|line| line.starts_with("cluster "))
            .and_then(verb)
            .unwrap_or_default()
    }

    /// Returns the lines after the heading that do not concern the bug.
    pub(crate) fn without_bug(&self) -> impl Iterator<Item = &str> {
        let is_of_bug =
            |line: &str| line.starts_with("expect violation") || verb(line) == Some("bug");
        let lines = self.text.lines().skip_while(|line| line.starts_with('#'));
        lines.filter(move |line| !is_of_bug(line))
    }
}

/// Returns the first word after the time of a line.
fn verb(line: &str) -> Option<&str> {
    if line.starts_with('#') { None } else { line.split_whitespace().nth(1) }
}

/// Reads the site's file of all scenarios.
pub(crate) fn parse(file: &str) -> Vec<Scenario> {
    let mut scenarios = Vec::new();
    for group in format!("\n{file}").split("\n== ").skip(1) {
        let mut parts = group.split("\n=== ");
        let title = parts.next().unwrap_or_default().trim();
        let parts = parts.filter_map(|part| part.split_once('\n'));
        scenarios.extend(parts.map(|(name, text)| Scenario::of(title, name, text)));
    }
    scenarios
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_file_of_the_site_is_taken_apart() {
        let scenarios = parse(
            "== + First\n=== b 3 x y\n# B\n# says\ncluster etcd nodes=1\n1.5s put a 1\n== = Second\n=== a\n# A\ncluster zookeeper nodes=1\n",
        );
        let [b, a] = &scenarios[..] else { panic!("two") };
        assert_eq!((b.name.as_str(), b.says.as_str(), b.minutes), ("b", "says", 3));
        assert_eq!((a.group.as_str(), a.minutes), ("Second", 0));
        assert_eq!(
            (b.listing, b.keywords.as_str(), a.listing),
            (Listing::Course, "x y", Listing::Library)
        );
        assert!(a.text.ends_with("nodes=1\n"));
    }
}

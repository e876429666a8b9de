//! UI text for the Share dialog, and its output formats: Markdown, issue text, an iframe and a picture's name.

use phrase::{Text, text};
use sim_view::{Condition, escape_bidi, one_line};

use crate::model::card::SharedRun;
use crate::model::invariants::firsts;
use crate::model::page::Theme;

use super::quantity::{count, time};
use super::{EngineText, NAME, sentences};

pub(crate) const SAVE: Text = text!("Save to a file");
pub(crate) const SAVE_TEXT: Text = text!(
    "A file holds the whole cluster with its disks. Drop it on this page to open it on any machine."
);
pub(crate) const SHARE_TITLE: Text = text!("Share this run");
pub(crate) const SHARE_TEXT: Text = text!(
    "The link contains every action of the run. It opens paused at this time, with the same server and picture. Nothing is uploaded."
);
pub(crate) const REAL_TRAFFIC: Text = text!(
    "Real clients have used this cluster. Its link contains all their requests, with any passwords, tokens and Secrets."
);
pub(crate) const LINK_ANYWAY: Text = text!("Copy the link anyway");
pub(crate) const SHARE_WAIT: Text = text!("Making the link…");
pub(crate) const SHARE_REFUSED: Text = text!("This run cannot be shared as a link:");
pub(crate) const SHARE_BY_HAND: Text =
    text!("This browser did not let the page copy. Select the link and copy it by hand.");
pub(crate) const INCLUDE_ORIGINAL: Text = text!("Include the original");
pub(crate) const ORIGINAL_TEXT: Text =
    text!("The original has the steps that are left out, and the commands that are commented out.");
pub(crate) const CAPTION_TITLE: Text = text!("Title");
pub(crate) const CAPTION_SENTENCE: Text = text!("What to look at");
pub(crate) const FROM_BEGINNING: Text = text!("Play from the beginning");
pub(crate) const FROM_FIRST_NOTE: Text = text!("Start at the first note");
pub(crate) const SENDER_SAYS: Text = text!("From the sender: ");
pub(crate) const LINK: Text = text!("Link");
pub(crate) const MARKDOWN: Text = text!("Markdown");
pub(crate) const ISSUE: Text = text!("Text for an issue");
pub(crate) const FRAME: Text = text!("For a web page");
pub(crate) const MARKDOWN_TEXT: Text =
    text!("This shows the picture as a link. Save the picture next to your Markdown file.");
pub(crate) const PICTURE_TEXT: Text =
    text!("A picture shows the open view with its sentence, and no controls.");
pub(crate) const PICTURE_LIGHT: Text = text!("picture" => "Light");
pub(crate) const PICTURE_DARK: Text = text!("picture" => "Dark");
pub(crate) const PICTURE_WIDE: Text = text!("picture" => "Wide");
pub(crate) const PICTURE_PHONE: Text = text!("picture" => "For a phone");
pub(crate) const SAVE_PICTURE: Text = text!("Save picture");
pub(crate) const COPY_PICTURE: Text = text!("Copy picture");
pub(crate) const PICTURE_WAIT: Text = text!("Drawing the picture…");
pub(crate) const PICTURE_SAVED: Text = text!("The picture is saved.");
pub(crate) const PICTURE_COPIED: Text = text!("The picture is in the clipboard.");
pub(crate) const PICTURE_NOT_COPIED: Text =
    text!("This browser did not let the page copy. Save the picture instead.");
pub(crate) const PICTURE_FAILED: Text =
    text!("The picture could not be drawn. The browser's console has the error.");
pub(crate) const SEEN: Text = text!("What happened");
pub(crate) const SEEN_HERE: Text = text!("(Say here what you saw, and what you expected.)");
pub(crate) const STEPS_TO_IT: Text = text!("How to see it");
pub(crate) const STEPS_AS_TEXT: Text = text!("The same as a file for `quorarium run FILE.scn`:");

/// The length of the longest message in Discord.
pub(crate) const CHAT_LINK_MAX: usize = 2_000;
/// With four bytes for each character, a file name stays below the usual limit of 255 bytes.
const FILE_TITLE_MAX: usize = 45;

pub(crate) fn link_length(characters: usize) -> String {
    said!("The link has {} characters.", count(characters as u64))
}

pub(crate) fn long_link() -> String {
    said!(
        "Some chat apps reject more than {} characters. Send the file there: see below.",
        count(CHAT_LINK_MAX as u64)
    )
}

/// Names a run without a title. Some languages have another word for the servers of each engine.
pub(super) fn cluster(engine: &str, servers: usize, is_raft: bool) -> String {
    match (servers, is_raft) {
        (1, true) => said!("with raft" => "{engine}, 1 server"),
        (_, true) => said!("with raft" => "{engine}, {servers} servers"),
        (1, false) => said!("{engine}, 1 server"),
        (_, false) => said!("{engine}, {servers} servers"),
    }
}

/// An expectation that was not met.
pub(crate) fn unmet(expected: &str, found: &str) -> String {
    said!("Expected: {expected}. Found: {found}")
}

/// Describes a server that exited with an error.
pub(crate) fn exited(name: &str, reason: &str) -> String {
    said!("{name} exited: {reason}")
}

pub(crate) const FULL_PAGE: Text =
    text!("Open this run in Quorarium, with every server's log, disk and keys");

/// A description of the run at the time its link was created.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct RunReport {
    /// Title of the scenario, or the cluster.
    pub(crate) title: String,
    /// The point in time.
    pub(crate) at: String,
    /// The stage, the server and the panel, by their names in a scenario.
    pub(crate) shown: String,
    /// The failures so far.
    pub(crate) wrong: Vec<String>,
}

impl RunReport {
    /// Describes a run.
    pub(crate) fn of(SharedRun { engine, version, scene, look }: &SharedRun) -> RunReport {
        let Some(scene) = scene else { return RunReport::default() };
        let title = match scene.title() {
            Some(title) => super::story_title(title),
            None => EngineText::of(engine).cluster(version.as_deref(), scene.nodes.len()),
        };
        let broken = firsts(&scene.violations).map(|(one, _)| {
            let said = sentences(&[one.invariant.info().says.to_string(), one.detail.to_string()]);
            said!("{}: {said}", one.invariant.id())
        });
        let missed = scene.expectations.iter().filter(|one| one.ok == Some(false));
        let missed = missed.map(|one| unmet(&one.text, &one.detail.spoken()));
        let exits = scene.nodes.iter().filter_map(|node| match &node.condition {
            Condition::Failed { reason } => Some(exited(&node.name, reason)),
            Condition::Up | Condition::Booting | Condition::Down => None,
        });
        let stage = scene.action.stage.as_ref().map(|(_, stage)| stage.name.word());
        RunReport {
            title,
            at: time(scene.now_ns),
            shown: format!("{} {} {}", stage.unwrap_or_default(), look.node, look.panel),
            wrong: broken.chain(missed).chain(exits).collect(),
        }
    }
}

/// Names the file of a picture: `lost-leader-2-3-s-synced-n1-wal.png`. The figures of an article often share a time.
pub(crate) fn picture_file(RunReport { title, at, shown, .. }: &RunReport) -> String {
    format!("{}.png", file_stem(&format!("{} {at} {shown}", one_line(title, FILE_TITLE_MAX))))
}

/// Names the file of a cluster. Opening it does not depend on that name.
pub(crate) fn cluster_file(name: &str) -> String {
    let stem = file_stem(&one_line(name, FILE_TITLE_MAX));
    format!("{}.quorarium", if stem.is_empty() { "session" } else { &stem })
}

/// Keeps only letters and digits, with hyphens between words, so a name needs no escaping in a path, a shell or Markdown.
fn file_stem(text: &str) -> String {
    let text = text.to_ascii_lowercase();
    let words = text.split(|one: char| !one.is_alphanumeric()).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join("-")
}

/// Writes the picture and its link in Markdown: `[![Lost leader, 2.3 s](lost-leader-….png)](https://…)`.
pub(crate) fn linked_picture(run: &RunReport, address: &str) -> String {
    format!("[![{}]({})]({})", label(run), picture_file(run), in_brackets(address))
}

/// Writes the link in Markdown: `[Lost leader, 2.3 s](https://…)`.
fn markdown(run: &RunReport, address: &str) -> String {
    format!("[{}]({})", label(run), in_brackets(address))
}

fn label(RunReport { title, at, .. }: &RunReport) -> String {
    format!("{}, {at}", escaped(title, "\\[]`*_<>&~|$", |sign| format!("\\{sign}")))
}

/// Escapes a URL for use inside Markdown parentheses.
fn in_brackets(address: &str) -> String {
    address.replace('(', "%28").replace(')', "%29")
}

/// Formats the run as an `<iframe>`. Without `allow`, Chromium blocks the copy buttons in a frame of another origin.
pub(crate) fn frame(
    RunReport { title, .. }: &RunReport,
    address: &str,
    language: &str,
    theme: Theme,
) -> String {
    let code = |sign| format!("&#{};", u32::from(sign));
    let html = |text: &str| escaped(text, "&<>\"'", code);
    format!(
        r#"<iframe src="{}" title="{}" width="100%" height="680" loading="lazy" allow="clipboard-write"></iframe>"#,
        html(&embedded(address, language, theme)),
        html(title)
    )
}

/// Adds a frame's parameters to a run's URL. An article has one language, whatever its reader's browser prefers.
fn embedded(address: &str, language: &str, theme: Theme) -> String {
    let (page, hash) = address.split_once('#').unwrap_or((address, ""));
    let sign = if page.contains('?') { '&' } else { '?' };
    let theme =
        if theme == Theme::Auto { String::new() } else { format!("&theme={}", theme.name()) };
    format!("{page}{sign}embed=1&lang={language}{theme}#{hash}")
}

fn escaped(text: &str, signs: &str, code: impl Fn(char) -> String) -> String {
    let text = escape_bidi(text);
    text.chars().map(|one| if signs.contains(one) { code(one) } else { one.to_string() }).collect()
}

/// Writes the text of an issue: what was seen, the steps, and the version.
pub(crate) fn issue(seen: &RunReport, address: &str, scenario: &str) -> String {
    let wrong = &seen.wrong;
    let wrong =
        if wrong.is_empty() { SEEN_HERE.to_string() } else { format!("- {}", wrong.join("\n- ")) };
    // The scenario may itself contain a code fence.
    let longest =
        scenario.lines().map(|line| line.len() - line.trim_start_matches('`').len()).max();
    let fence = "`".repeat(longest.unwrap_or(0).max(2) + 1);
    format!(
        "### {}\n\n{wrong}\n\n### {}\n\n{}\n\n{}\n\n{fence}text\n{}\n{fence}\n\n{} {}\n",
        SEEN,
        STEPS_TO_IT,
        markdown(seen, address),
        STEPS_AS_TEXT,
        scenario.trim_end(),
        NAME,
        env!("CARGO_PKG_VERSION"),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seen(title: &str) -> RunReport {
        RunReport { title: title.to_owned(), at: "2.3 s".to_owned(), ..RunReport::default() }
    }

    #[test]
    fn a_title_stays_text_wherever_it_is_pasted() {
        let odd = seen("a](b) <i>\"c\"");
        let address = "https://lab.example/a(1)/?x=1#s1=abc";
        assert_eq!(
            markdown(&odd, address),
            "[a\\](b) \\<i\\>\"c\", 2.3 s](https://lab.example/a%281%29/?x=1#s1=abc)"
        );
        assert_eq!(
            frame(&odd, address, "en", Theme::Dark),
            "<iframe src=\"https://lab.example/a(1)/?x=1&#38;embed=1&#38;lang=en&#38;theme=dark#s1=abc\" \
             title=\"a](b) &#60;i&#62;&#34;c&#34;\" width=\"100%\" height=\"680\" loading=\"lazy\" \
             allow=\"clipboard-write\"></iframe>"
        );
    }

    #[test]
    fn a_title_cannot_reverse_the_words_after_it() {
        let odd = seen("a\u{2069}\u{202e}b");
        let address = "https://lab.example/";
        assert_eq!(markdown(&odd, address), r"[a\\u{2069}\\u{202e}b, 2.3 s](https://lab.example/)");
        assert!(frame(&odd, address, "en", Theme::Auto).contains(r#"title="a\u{2069}\u{202e}b""#));
        assert_eq!(crate::words::story_title("a\u{202e}b"), r"a\u{202e}b");
        assert_eq!(crate::words::story("שלום \u{2067}a"), r"שלום \u{2067}a");
    }

    #[test]
    fn markdown_wraps_the_saved_picture_in_its_link() {
        assert_eq!(
            linked_picture(&seen("![a](b) &lt;"), "https://lab.example/#s1=abc"),
            "[![!\\[a\\](b) \\&lt;, 2.3 s](a-b-lt-2-3-s.png)](https://lab.example/#s1=abc)"
        );
    }

    #[test]
    fn a_file_name_keeps_only_the_letters_and_digits_of_a_title() {
        for (title, file) in [
            ("Lost leader", "lost-leader-2-3-s.png"),
            ("../../.ssh/a\u{202e}gnp.exe\n", "ssh-a-gnp-exe-2-3-s.png"),
            ("压缩：key", "压缩-key-2-3-s.png"),
            ("-*?", "2-3-s.png"),
        ] {
            assert_eq!(picture_file(&seen(title)), file);
        }
        assert_eq!(
            ["", "?", "My first/集群"].map(cluster_file),
            ["session", "session", "my-first-集群"].map(|it| format!("{it}.quorarium"))
        );
        let shown = "index-compacted n1 over-time".to_owned();
        let name = picture_file(&RunReport { shown, ..seen(&"𠀀".repeat(200)) });
        assert!(name.len() < 255 && name.ends_with("-2-3-s-index-compacted-n1-over-time.png"));
    }

    #[test]
    fn an_issue_has_what_was_seen_and_a_scenario_that_cannot_end_its_block() {
        let wrong = vec!["R10: lost".to_owned(), "n2 exited".to_owned()];
        let text = issue(
            &RunReport { wrong, ..seen("Run") },
            "https://lab.example/#s1=a",
            "# x\n```\n1s end\n",
        );
        assert!(text.contains("- R10: lost\n- n2 exited\n"), "{text}");
        assert!(text.contains("\n````text\n# x\n```\n1s end\n````\n"), "{text}");
        assert!(issue(&seen("Run"), "", "1s end").contains(SEEN_HERE.english()));
    }
}

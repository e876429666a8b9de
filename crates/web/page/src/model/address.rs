//! The part of the URL after `#`. Each layout has an address, so a reload and the browser's Back button return to it.

use std::fmt;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use super::directory::Look;

/// The characters of a key that an address escapes.
const ESCAPED: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'.').remove(b':').remove(b'_');

/// The scenario of the terminal on a healthy cluster.
pub(crate) const TERMINAL: &str = "exercise/terminal";

/// After a link, this opens its run in the workbench instead of the reader.
pub(crate) const IN_WORKBENCH: &str = "&workbench";

/// The fragment of a history entry whose link is not in its URL. A copy of that URL opens the workbench.
pub(crate) const HIDDEN_LINK: &str = "#workbench/recording";

/// A tab of a directory.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Place {
    pub(crate) tab: Look,
    /// In the Objects tab, the key of the selected object with its leading slash, or nothing.
    pub(crate) object: String,
}

impl Place {
    /// Reads `TAB` or `objects/KEY`.
    fn parse(path: &str) -> Option<Place> {
        let (tab, key) = path.split_at(path.find('/').unwrap_or(path.len()));
        let tab = Look::named(tab)?;
        let object = if tab == Look::Objects {
            percent_decode_str(key).decode_utf8_lossy().into()
        } else {
            String::new()
        };
        Some(Place { tab, object })
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let key = Some(self.object.as_str()).filter(|key| key.starts_with('/')).unwrap_or_default();
        write!(f, "{}{}", self.tab.name(), utf8_percent_encode(key, ESCAPED))
    }
}

/// The destination of a URL.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Address {
    /// No fragment: Welcome on a first visit, otherwise the workbench.
    Bare,
    Welcome,
    Workbench,
    /// The map of the course.
    Course,
    /// The featured stories, or all of them.
    Gallery {
        shows_all: bool,
    },
    /// A scenario of the gallery or the editor's draft, at a note counted from 1. Without a note it plays from its beginning.
    Story {
        name: String,
        note: Option<u32>,
    },
    /// A tab of the open data directory, or the screen that opens one.
    Directory(Option<Place>),
    /// A tab of a sample directory, by the name of its folder.
    Sample(String, Place),
    /// The scenario file that `quorarium lab FILE.scn` serves.
    File,
    /// A shared run, with its `#`. The worker reports a link that it cannot decode.
    Link(String),
}

impl Address {
    /// Reads `location.hash`.
    pub(crate) fn parse(hash: &str) -> Address {
        let path = &*as_written(hash.trim_start_matches('#'));
        let is_name = |name: &str| {
            name.len() <= 64
                && name.bytes().all(|one| matches!(one, b'a'..=b'z' | b'0'..=b'9' | b'-'))
        };
        match path.split_once('/').unwrap_or((path, "")) {
            ("", "") => Address::Bare,
            ("welcome", "") => Address::Welcome,
            ("workbench", "") => Address::Workbench,
            _ if HIDDEN_LINK.strip_prefix('#') == Some(path) => Address::Workbench,
            ("directory", place) if place.split('/').take(1).all(is_name) => {
                Address::Directory(Place::parse(place))
            }
            ("file", "") => Address::File,
            ("course" | "challenges", _) | ("challenge" | "exercise", "") => Address::Course,
            ("challenge" | "exercise", name) if is_name(name) => Address::story(path),
            ("terminal", "") => Address::story(TERMINAL),
            ("stories", rest) => Address::Gallery { shows_all: rest == "all" },
            ("sample", rest) if rest.split('/').take(2).all(is_name) => {
                let (folder, place) = rest.split_once('/').unwrap_or((rest, ""));
                Address::Sample(folder.to_owned(), Place::parse(place).unwrap_or_default())
            }
            (name, note) if is_name(name) && is_name(note) => {
                Address::Story { name: name.to_owned(), note: note.parse().ok() }
            }
            _ => Address::Link(hash.to_owned()),
        }
    }

    /// Returns the address of a story's beginning.
    pub(crate) fn story(name: &str) -> Address {
        Address::Story { name: name.to_owned(), note: None }
    }

    /// Whether it is a link that opens in the reader.
    pub(crate) fn is_read(&self) -> bool {
        matches!(self, Address::Link(hash) if !hash.ends_with(IN_WORKBENCH))
    }

    /// Returns whether going to `next` is a new entry in the browser's history. Notes of a story and objects are not.
    pub(crate) fn is_left_for(&self, next: &Address) -> bool {
        match (self, next) {
            (Address::Story { name, .. }, Address::Story { name: other, .. }) => name != other,
            (Address::Directory(Some(place)), Address::Directory(Some(other))) => {
                place.tab != other.tab
            }
            (Address::Sample(folder, place), Address::Sample(next, other)) => {
                (folder, place.tab) != (next, other.tab)
            }
            (
                Address::File | Address::Link(_) | Address::Workbench,
                Address::Bare | Address::Workbench,
            )
            | (Address::Welcome, Address::Bare)
            | (Address::Directory(None), Address::Directory(_)) => false,
            _ => self != next,
        }
    }
}

/// Undoes what mail and chat programs do to an address: escapes, spaces, capitals and the punctuation after it. An
/// object's key can contain any of these, so it stays as it is.
fn as_written(path: &str) -> String {
    if path.contains("/objects/") {
        return path.trim_end_matches('/').to_owned();
    }
    let path = percent_decode_str(path).decode_utf8_lossy().to_ascii_lowercase();
    let path: String = path.split_whitespace().collect();
    // Chinese text follows its punctuation without a space.
    let path = path.split(['。', '，', '）', '？', '?', '&']).next().unwrap_or_default();
    path.trim_end_matches(|one: char| !one.is_alphanumeric() && one != '=').to_owned()
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Address::Bare => Ok(()),
            Address::Welcome => f.write_str("#welcome"),
            Address::Workbench => f.write_str("#workbench"),
            Address::Course => f.write_str("#course"),
            Address::Gallery { shows_all: false } => f.write_str("#stories"),
            Address::Gallery { shows_all: true } => f.write_str("#stories/all"),
            Address::Story { name, note: None } => write!(f, "#{name}"),
            Address::Story { name, note: Some(note) } => write!(f, "#{name}/{note}"),
            Address::Directory(None) => f.write_str("#directory"),
            Address::Directory(Some(place)) => write!(f, "#directory/{place}"),
            Address::Sample(folder, Place { tab: Look::Overview, .. }) => {
                write!(f, "#sample/{folder}")
            }
            Address::Sample(folder, place) => write!(f, "#sample/{folder}/{place}"),
            Address::File => f.write_str("#file"),
            Address::Link(hash) => f.write_str(hash),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_address_is_written_as_it_is_read() {
        for hash in [
            "",
            "#welcome",
            "#workbench",
            "#course",
            "#challenge/figure-8",
            "#stories",
            "#stories/all",
            "#figure-8",
            "#figure-8/3",
            "#directory",
            "#directory/keys",
            "#sample/x-y",
            "#sample/x-y/objects",
            "#sample/x-y/objects/registry/roles/shop/system:web",
            "#directory/objects/registry/a%20b/%25%23%C3%A9",
            "#file",
            "#s1=A/b_c",
        ] {
            assert_eq!(Address::parse(hash).to_string(), hash);
        }
    }

    #[test]
    fn a_mistyped_note_opens_the_story_and_other_text_is_a_link() {
        let story = Address::Story { name: "split".into(), note: None };
        for hash in ["#split/", "#split/x", "#split/-1", "#split/99999999999"] {
            assert_eq!(Address::parse(hash), story, "{hash}");
        }
        for hash in ["#s1=", "#s2=abc", "#<b>", "#a/b/c", "#sample/../x"] {
            assert_eq!(Address::parse(hash), Address::Link(hash.into()));
        }
    }

    #[test]
    fn address_opens_as_mail_and_chat_programs_deliver_it() {
        for hash in
            ["#course", "#figure-8", "#figure-8/3", "#challenge/take-the-lead", "#sample/x/keys"]
        {
            let endings = [".", ",", ")", ").", "/", "%E3%80%82", "。你看", "%20", "_", "?utm=x"];
            let changed =
                [hash.to_uppercase(), hash.replace('/', "%2F"), hash.replace('e', "e%20")];
            for form in endings.iter().map(|end| format!("{hash}{end}")).chain(changed) {
                assert_eq!(Address::parse(&form).to_string(), hash, "{form}");
            }
        }
        for hash in ["#s1%3DAb", "#s1=Ab.", "#sample/x/objects/registry/A.b."] {
            assert_eq!(Address::parse(hash).to_string(), hash);
        }
    }

    #[test]
    fn the_notes_of_a_story_are_one_entry_of_the_history() {
        let is_left = |from, to| Address::parse(from).is_left_for(&Address::parse(to));
        assert!(!is_left("#split", "#split/1") && !is_left("#s1=x", ""));
        assert!(
            is_left("#split/2", "#figure-8")
                && is_left("#split/2", "")
                && is_left("", "#workbench")
        );
    }
}

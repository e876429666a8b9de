//! The state of the open data directory, and the pure function that updates it.

use std::rc::Rc;

use files::report::Piece;
use ordered::{Map, Set};
use phrase::{Phrase, say};
use sim_view::{KeyView, WalRow};

use web_protocol::decoder::{Overview, Reply, Tab};
use web_protocol::directory::{
    Description, Diagnosis, DirectoryReply, Keys, Nodes, Pieces, Question, Records, Repaired,
    Rewrite, Server, Written,
};
use web_protocol::element::{Element, OBJECT};

/// Rows per list window.
pub(crate) const ROWS: u32 = 200;

/// Whether a directory is open.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) enum Reading {
    /// No directory is open, and the cluster is shown.
    #[default]
    Closed,
    /// The user is choosing files.
    Choosing,
    /// The named directory is being read.
    Opening(String),
    /// The named directory could not be opened, for this reason.
    Refused(String, Phrase),
    /// The named selection contains several data directories, in these folders. The comparison of the members
    /// follows later.
    Several(String, Vec<String>, Option<Result<Vec<Element>, Phrase>>),
    Open(Box<Directory>),
}

/// A tab of the Directory layout.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Look {
    /// The verdict, the damage, and a summary of the contents.
    #[default]
    Overview,
    /// The Kubernetes objects.
    Objects,
    /// The Kubernetes objects that differ from a second file.
    Compare,
    Records,
    Keys,
    /// Export of the state to new files.
    Export,
    /// The bytes of other files.
    Pages,
}

impl Look {
    /// The names of the tabs in an address.
    const NAMES: [(Look, &str); 7] = [
        (Look::Overview, "overview"),
        (Look::Objects, "objects"),
        (Look::Compare, "compare"),
        (Look::Records, "records"),
        (Look::Keys, "keys"),
        (Look::Export, "export"),
        (Look::Pages, "pages"),
    ];

    pub(crate) fn named(name: &str) -> Option<Look> {
        Look::NAMES.iter().find(|(_, known)| *known == name).map(|(look, _)| *look)
    }

    pub(crate) fn name(self) -> &'static str {
        Look::NAMES.iter().find(|(look, _)| *look == self).map_or("", |(_, name)| name)
    }
}

/// The progress of a repair or an export.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) enum RewriteProgress {
    /// Not requested.
    #[default]
    Not,
    Working,
    /// Failed, for this reason.
    Refused(Phrase),
    /// Finished. The directory viewer holds the resulting file.
    Made(Rc<Written>),
}

/// What the decoder has sent about a directory with Kubernetes data.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Kubernetes {
    /// The percentage of a file that has been read, while the decoder reads one.
    pub(crate) progress: Option<u32>,
    pub(crate) overview: Option<Rc<Overview>>,
    /// The content of the selected tab, if that is Objects or Compare.
    pub(crate) screen: Option<Rc<Element>>,
    /// Why the decoder stopped.
    pub(crate) failure: Option<Phrase>,
    /// The confirmation of the last action, if it copied text.
    pub(crate) copied: Phrase,
}

/// The directory that is open.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Directory {
    /// Has only the name while the directory viewer is still inspecting files whose Kubernetes objects are already
    /// shown.
    pub(crate) description: Rc<Description>,
    pub(crate) kubernetes: Option<Rc<Kubernetes>>,
    /// The selected tab.
    pub(crate) look: Look,
    /// The key of the object that the address names, or nothing.
    pub(crate) object: String,
    /// The loaded window of log records.
    pub(crate) records: Rc<Records>,
    /// The record whose bytes are shown.
    pub(crate) record: Option<Rc<(u64, WalRow)>>,
    /// The loaded window of pieces (such as pages) of a non-log file.
    pub(crate) pieces: Option<Rc<Pieces>>,
    /// The piece whose bytes are shown.
    pub(crate) piece: Option<Rc<(u64, Piece)>>,
    /// The loaded window of keys.
    pub(crate) keys: Option<Rc<Keys>>,
    /// A window of ZooKeeper's nodes, once read.
    pub(crate) nodes: Option<Rc<Nodes>>,
    /// The error from the last key or node query.
    pub(crate) keys_refused: Option<Phrase>,
    /// The key that was expanded or collapsed last. Its revisions are drawn.
    pub(crate) last_key: Option<String>,
    /// The expanded keys and nodes.
    pub(crate) open_keys: Set<String>,
    /// The full values of expanded keys, as they arrive from the directory viewer.
    pub(crate) whole_keys: Map<String, KeyView>,
    /// The verdict, once the directory viewer has sent it.
    pub(crate) diagnosis: Option<Rc<Diagnosis>>,
    /// The diagram of the finding that the user selected, replacing the verdict's diagram.
    pub(crate) picture: Option<Rc<Vec<Element>>>,
    /// The state of a repair. One that succeeds replaces this directory with the copy.
    pub(crate) repaired: RewriteProgress,
    /// The file to download, if this directory is a repaired copy.
    pub(crate) copy: Option<Rc<Written>>,
    /// Whether the Records, Keys and Pages tabs show Secrets, passwords and hashes.
    pub(crate) is_revealed: bool,
    /// The keys that the Export tab proposes to leave out, one per line.
    pub(crate) without: String,
    /// The state of an export.
    pub(crate) exported: RewriteProgress,
    /// The error from the last query of any other kind.
    pub(crate) refused: Option<Phrase>,
}

/// An event that changes the directory state.
#[derive(Debug)]
pub(crate) enum ReadingEvent {
    /// The user opened the file chooser.
    Choose,
    /// The named directory started loading.
    Opening(String),
    /// Opening failed, or the directory viewer crashed.
    Failed(Phrase),
    /// The directory viewer answered a question or, with `None`, finished opening.
    Reply(Option<Question>, DirectoryReply),
    /// The decoder sent a message.
    Decoded(Reply),
    /// Text from the decoder was copied.
    Copied(Phrase),
    /// The user selected a tab.
    Look(Look),
    /// The address names the Kubernetes object with this key.
    Object(String),
    /// The user expanded or collapsed a key.
    ToggleKey(String),
    /// The user requested a repair or an export.
    Make(Rewrite),
    /// The user returned to the cluster.
    Close,
}

impl Reading {
    /// Whether the Directory layout is shown.
    pub(crate) fn covers(&self) -> bool {
        *self != Reading::Closed
    }

    pub(crate) fn directory(&self) -> Option<&Directory> {
        if let Reading::Open(directory) = self { Some(directory) } else { None }
    }

    /// Applies an event. Late messages from a closed directory's directory viewer are ignored.
    #[must_use]
    pub(crate) fn after(self, event: ReadingEvent) -> Reading {
        match (self, event) {
            (_, ReadingEvent::Choose) => Reading::Choosing,
            (_, ReadingEvent::Close) => Reading::Closed,
            (_, ReadingEvent::Opening(name)) => Reading::Opening(name),
            (Reading::Open(directory), ReadingEvent::Failed(why)) => {
                Reading::Refused(directory.description.name.clone(), why)
            }
            (
                Reading::Opening(_),
                ReadingEvent::Reply(None, DirectoryReply::Opened(description)),
            ) => Reading::Open(Box::new(Directory::new(*description))),
            (
                Reading::Opening(name),
                ReadingEvent::Failed(why)
                | ReadingEvent::Reply(None | Some(Question::Boot), DirectoryReply::Refused(why)),
            ) => Reading::Refused(name, why),
            (
                Reading::Opening(name),
                ReadingEvent::Reply(None, DirectoryReply::Several { folders, .. }),
            ) => Reading::Several(name, folders, None),
            (
                Reading::Several(name, folders, _),
                ReadingEvent::Reply(_, DirectoryReply::Diagram(members)),
            ) => Reading::Several(name, folders, Some(Ok(members))),
            (
                Reading::Several(name, folders, _),
                ReadingEvent::Failed(why) | ReadingEvent::Reply(_, DirectoryReply::Refused(why)),
            ) => Reading::Several(name, folders, Some(Err(why))),
            (Reading::Opening(name), event @ ReadingEvent::Decoded(_)) => {
                let directory = Directory::new(Description { name, ..Description::default() });
                Reading::Open(Box::new(directory)).after(event)
            }
            (Reading::Open(mut directory), event) => {
                directory.change(event);
                Reading::Open(directory)
            }
            (reading, _) => reading,
        }
    }
}

impl Directory {
    fn new(description: Description) -> Directory {
        Directory { description: Rc::new(description), ..Directory::default() }
    }

    /// Whether the directory viewer has opened the files.
    pub(crate) fn is_inspected(&self) -> bool {
        !self.description.overview.kind.is_empty()
    }

    /// Returns the tabs. ZooKeeper has no files of pages.
    pub(crate) fn looks(&self) -> &'static [Look] {
        use Look::{Compare, Export, Keys, Objects, Overview, Pages, Records};
        match self.description.server {
            Server::Etcd if self.kubernetes.is_some() => {
                let all = &[Overview, Objects, Compare, Records, Keys, Pages, Export];
                if self.is_inspected() { all } else { &all[..3] }
            }
            Server::Etcd => &[Overview, Records, Keys, Pages, Export],
            Server::Zookeeper => &[Overview, Records, Keys, Export],
        }
    }

    /// Returns the overview of the Kubernetes objects, once they are read.
    pub(crate) fn objects(&self) -> Option<&Overview> {
        self.kubernetes.as_ref()?.overview.as_deref()
    }

    /// Returns that overview if it leads the Overview tab. Damage or a repair comes first.
    pub(crate) fn leading_objects(&self) -> Option<&Overview> {
        let is_intact = self.diagnosis.as_ref().is_none_or(|diagnosis| !diagnosis.needs_repair);
        self.objects().filter(|_| is_intact && self.copy.is_none())
    }

    /// Returns the questions that reveal or mask the Secrets, and then load the shown bytes and values again.
    pub(crate) fn toggle_secrets(&self) -> Vec<Question> {
        let rows = |loaded: usize| u32::try_from(loaded).unwrap_or(0).max(ROWS);
        let records =
            Question::Records { first: self.records.first, rows: rows(self.records.rows.len()) };
        let mut questions = vec![Question::Reveal(!self.is_revealed), records];
        if let Some(record) = &self.record {
            questions.push(Question::Record { number: record.0 });
        }
        if let (Some(pieces), Some(piece)) = (&self.pieces, &self.piece) {
            questions.push(Question::Piece { file: pieces.file.clone(), number: piece.0 });
        }
        if let Some(nodes) = &self.nodes {
            let Nodes { at, ref below, first, .. } = **nodes;
            let rows = rows(nodes.rows.len());
            questions.push(Question::Nodes { at, below: below.clone(), first, rows });
        }
        if let Some(keys) = &self.keys {
            let Keys { revision, ref prefix, first, past, ref store, .. } = **keys;
            let rows = rows(store.keys.len());
            questions.push(Question::Keys { revision, prefix: prefix.clone(), first, rows, past });
            for (key, number) in store.keys.iter().zip(first..) {
                if self.open_keys.contains(&key.key) {
                    questions.push(Question::Key { revision, prefix: prefix.clone(), number });
                }
            }
        }
        questions
    }

    fn show(&mut self, look: Look) {
        // The screen may contain a revealed Secret, so it does not outlive its tab.
        if let Some(kubernetes) = self.kubernetes.as_mut().filter(|_| look != self.look) {
            let kubernetes = Rc::make_mut(kubernetes);
            (kubernetes.screen, kubernetes.copied) = (None, Phrase::new());
        }
        (self.look, self.refused) = (look, None);
        if look != Look::Objects {
            self.object.clear();
        }
    }

    fn decoded(&mut self, reply: Reply) {
        let kubernetes = Rc::make_mut(self.kubernetes.get_or_insert_default());
        (kubernetes.progress, kubernetes.copied) = (None, Phrase::new());
        match reply {
            Reply::Progress(percent) => {
                (kubernetes.progress, kubernetes.screen) = (Some(percent), None);
            }
            Reply::NoObjects => (self.kubernetes, self.look) = (None, Look::Overview),
            Reply::Failed(why) => kubernetes.failure = Some(why),
            Reply::Overview(overview) => kubernetes.overview = Some(Rc::new(*overview)),
            Reply::Screen(tab, element) => {
                if matches!(
                    (tab, self.look),
                    (Tab::Objects, Look::Objects) | (Tab::Compare, Look::Compare)
                ) {
                    self.object = element.attribute(OBJECT).map_or("", Phrase::english).into();
                    (kubernetes.screen, self.refused) = (Some(Rc::new(*element)), None);
                }
            }
            Reply::Refused(why) => self.refused = Some(why),
            Reply::ShowObjects => self.show(Look::Objects),
            Reply::ExportWithout(keys) => {
                (self.without, self.exported) = (keys, RewriteProgress::Not);
                self.show(Look::Export);
            }
            // The decoder's handle passes these to the browser.
            Reply::Download { .. } | Reply::Copy { .. } => {}
        }
    }

    fn change(&mut self, event: ReadingEvent) {
        match event {
            ReadingEvent::Look(look) => self.show(look),
            ReadingEvent::Object(key) => self.object = key,
            ReadingEvent::Decoded(reply) => self.decoded(reply),
            ReadingEvent::Copied(done) => {
                if let Some(kubernetes) = &mut self.kubernetes {
                    Rc::make_mut(kubernetes).copied = done;
                }
            }
            ReadingEvent::ToggleKey(key) => {
                self.last_key = Some(key.clone());
                if !self.open_keys.remove(&key) {
                    self.open_keys.insert(key);
                }
            }
            ReadingEvent::Make(rewrite) => self.make(&rewrite, RewriteProgress::Working),
            ReadingEvent::Reply(question, told) => self.told(question.as_ref(), told),
            ReadingEvent::Choose
            | ReadingEvent::Opening(_)
            | ReadingEvent::Failed(_)
            | ReadingEvent::Close => {}
        }
    }

    fn make(&mut self, rewrite: &Rewrite, making: RewriteProgress) {
        match rewrite {
            Rewrite::Repair { .. } => self.repaired = making,
            Rewrite::Export(_) => self.exported = making,
        }
    }

    fn told(&mut self, question: Option<&Question>, told: DirectoryReply) {
        match (question, told) {
            (Some(Question::Reveal(is_revealed)), _) => {
                (self.is_revealed, self.whole_keys) = (*is_revealed, Map::new());
            }
            (_, DirectoryReply::Opened(description)) => self.description = Rc::new(*description),
            (_, DirectoryReply::Records(records)) => self.records = Rc::new(records),
            (_, DirectoryReply::Record { number, row }) => {
                (self.record, self.refused) = (Some(Rc::new((number, *row))), None);
            }
            (_, DirectoryReply::Pieces(pieces)) => {
                if self.pieces.as_ref().is_none_or(|known| known.file != pieces.file) {
                    self.piece = None;
                }
                (self.pieces, self.refused) = (Some(Rc::new(pieces)), None);
            }
            (_, DirectoryReply::Piece { number, piece }) => {
                (self.piece, self.refused) = (Some(Rc::new((number, *piece))), None);
            }
            (_, DirectoryReply::Diagram(picture)) => self.picture = Some(Rc::new(picture)),
            (_, DirectoryReply::Written(written, None)) => {
                self.exported = RewriteProgress::Made(Rc::new(*written));
            }
            (_, DirectoryReply::Written(written, Some(repaired))) => {
                let Repaired { description, diagnosis } = *repaired;
                *self = Directory::new(description);
                (self.diagnosis, self.copy) = (Some(Rc::new(diagnosis)), Some(Rc::new(*written)));
            }
            (_, DirectoryReply::Keys(keys)) => {
                let shown = self.keys.as_ref().map(|keys| (keys.revision, keys.prefix.clone()));
                if shown != Some((keys.revision, keys.prefix.clone())) {
                    (self.open_keys, self.whole_keys) = (Set::new(), Map::new());
                }
                (self.keys, self.keys_refused) = (Some(Rc::new(keys)), None);
            }
            (_, DirectoryReply::Nodes(nodes)) => {
                (self.nodes, self.keys_refused) = (Some(Rc::new(nodes)), None);
            }
            (_, DirectoryReply::Key(key)) => _ = self.whole_keys.insert(key.key.clone(), *key),
            (_, DirectoryReply::Verified(diagnosis)) => {
                // A repair is specific to one release.
                (self.repaired, self.picture) = (RewriteProgress::Not, None);
                (self.diagnosis, self.refused) = (Some(Rc::new(*diagnosis)), None);
            }
            (Some(Question::Make(rewrite)), DirectoryReply::Refused(why)) => {
                self.make(rewrite, RewriteProgress::Refused(why));
            }
            (
                Some(Question::Keys { .. } | Question::Nodes { .. }),
                DirectoryReply::Refused(why),
            ) => {
                self.keys_refused = Some(why);
            }
            (_, DirectoryReply::Refused(why)) => self.refused = Some(why),
            (Some(Question::Index { index }), DirectoryReply::Found(None)) => {
                self.refused = Some(say!("no entry has index {index} or a higher one"));
            }
            // The directory viewer handle responds to `Found` itself, by requesting the record.
            (
                _,
                DirectoryReply::Done
                | DirectoryReply::Found(_)
                | DirectoryReply::Several { .. }
                | DirectoryReply::Backup(_)
                | DirectoryReply::Bootable(_),
            ) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use web_protocol::directory::Past;

    use super::*;

    fn open() -> Reading {
        let description = Description { name: "a.tar.gz".into(), ..Description::default() };
        Reading::Closed
            .after(ReadingEvent::Opening("a.tar.gz".into()))
            .after(ReadingEvent::Reply(None, DirectoryReply::Opened(Box::new(description))))
    }

    #[test]
    fn a_file_that_cannot_be_opened_is_refused_in_words_and_closing_returns_to_the_cluster() {
        let refused = Reading::Closed.after(ReadingEvent::Opening("x".into())).after(
            ReadingEvent::Reply(None, DirectoryReply::Refused("no data directory found".into())),
        );
        assert_eq!(refused, Reading::Refused("x".into(), "no data directory found".into()));
        assert!(refused.covers(), "the error is shown in the layout");
        assert_eq!(refused.after(ReadingEvent::Close), Reading::Closed);
    }

    #[test]
    fn several_directories_are_a_choice() {
        let told = DirectoryReply::Several {
            why: Phrase::new(),
            folders: vec!["n1/".into(), "n2/".into()],
        };
        let reading = Reading::Opening("x".into()).after(ReadingEvent::Reply(None, told));
        assert_eq!(reading, Reading::Several("x".into(), vec!["n1/".into(), "n2/".into()], None));
    }

    #[test]
    fn a_refused_revision_leaves_the_keys_that_are_shown() {
        let asked = Question::Keys {
            revision: 99,
            prefix: String::new(),
            first: 0,
            rows: ROWS,
            past: Past::default(),
        };
        let reading = open()
            .after(ReadingEvent::Reply(Some(asked.clone()), DirectoryReply::Keys(Keys::default())))
            .after(ReadingEvent::Reply(
                Some(asked),
                DirectoryReply::Refused("revision 99 is not there".into()),
            ));
        let Reading::Open(directory) = reading else { panic!("it is open") };
        assert!(directory.keys.is_some() && directory.refused.is_none(), "{directory:?}");
        assert_eq!(directory.keys_refused.as_deref(), Some("revision 99 is not there"));
    }

    #[test]
    fn a_repair_that_is_refused_says_why_and_another_release_asks_anew() {
        let asked = Rewrite::Repair { release: "3.4.34".into() };
        let repaired = |reading: &Reading| {
            let Reading::Open(directory) = reading else { panic!("{reading:?}") };
            directory.repaired.clone()
        };
        let working = open().after(ReadingEvent::Make(asked.clone()));
        assert_eq!(repaired(&working), RewriteProgress::Working);
        let refused = working.after(ReadingEvent::Reply(
            Some(Question::Make(asked)),
            DirectoryReply::Refused("no tree is left".into()),
        ));
        assert_eq!(repaired(&refused), RewriteProgress::Refused("no tree is left".into()));
        let verified =
            refused.after(ReadingEvent::Reply(None, DirectoryReply::Verified(Box::default())));
        assert_eq!(repaired(&verified), RewriteProgress::Not);
    }

    #[test]
    fn a_repaired_copy_replaces_the_directory_and_stays_a_copy_under_another_release() {
        let description = Description { name: "a-repaired".into(), ..Description::default() };
        let repaired = Repaired { description, diagnosis: Diagnosis::default() };
        let written = Written { name: "a-repaired.tar.gz".into(), bytes: 1, notes: Vec::new() };
        let told = |told| ReadingEvent::Reply(None, told);
        let reading = open()
            .after(told(DirectoryReply::Keys(Keys::default())))
            .after(told(DirectoryReply::Written(
                Box::new(written.clone()),
                Some(Box::new(repaired)),
            )))
            .after(told(DirectoryReply::Verified(Box::default())));
        let Reading::Open(copy) = reading else { panic!("it is open") };
        assert_eq!((&*copy.description.name, copy.copy.as_deref()), ("a-repaired", Some(&written)));
        assert!(copy.keys.is_none(), "the keys of the original are gone");
    }

    #[test]
    fn another_file_takes_the_piece_that_was_shown_away() {
        let window =
            |file: &str| DirectoryReply::Pieces(Pieces { file: file.into(), ..Pieces::default() });
        let asked = Question::Piece { file: "db".into(), number: 3 };
        let piece = DirectoryReply::Piece { number: 3, piece: Box::default() };
        let reading = open()
            .after(ReadingEvent::Reply(None, window("db")))
            .after(ReadingEvent::Reply(Some(asked), piece));
        let shown = |reading: &Reading| match reading {
            Reading::Open(directory) => directory.piece.is_some(),
            Reading::Closed
            | Reading::Choosing
            | Reading::Opening(_)
            | Reading::Refused(..)
            | Reading::Several(..) => false,
        };
        let same = reading.after(ReadingEvent::Reply(None, window("db")));
        assert!(shown(&same), "another window of the file leaves it");
        assert!(
            !shown(&same.after(ReadingEvent::Reply(None, window("x.snap")))),
            "another file does not"
        );
    }

    #[test]
    fn objects_appear_before_the_viewer_has_finished_and_a_screen_ends_with_its_tab() {
        let screen = |tab| ReadingEvent::Decoded(Reply::Screen(tab, Box::default()));
        let has_screen = |reading: &Reading| {
            let Reading::Open(directory) = reading else { panic!("{reading:?}") };
            directory.kubernetes.as_ref().expect("the decoder has replied").screen.is_some()
        };
        let objects = Reading::Opening("a.db".into())
            .after(ReadingEvent::Decoded(Reply::Overview(Box::default())))
            .after(ReadingEvent::Decoded(Reply::ShowObjects))
            .after(screen(Tab::Objects))
            .after(ReadingEvent::Reply(None, DirectoryReply::Opened(Box::default())));
        assert!(has_screen(&objects));
        let left = objects.after(ReadingEvent::Look(Look::Compare));
        assert!(!has_screen(&left.after(screen(Tab::Objects))), "a late screen is dropped too");
    }

    #[test]
    fn files_without_objects_lose_the_tabs_of_the_decoder() {
        let reading = open()
            .after(ReadingEvent::Decoded(Reply::Progress(0)))
            .after(ReadingEvent::Look(Look::Objects))
            .after(ReadingEvent::Decoded(Reply::NoObjects));
        assert_eq!(reading, open());
    }

    #[test]
    fn what_a_closed_viewer_still_says_is_not_heard() {
        let asked = Question::Verify { release: String::new() };
        let late = ReadingEvent::Reply(Some(asked), DirectoryReply::Verified(Box::default()));
        assert_eq!(open().after(ReadingEvent::Close).after(late), Reading::Closed);
    }
}

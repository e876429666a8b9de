//! The decoder's state: the open file, and the state of the Objects and Compare tabs.

use files::DataFile;
use kubernetes::Keyring;
use phrase::{Phrase, Say as _, say};
use serde::{Deserialize, Serialize};
use sim_view::Window;

use super::changes::Which;
use super::compare::{self, Comparison};
use super::findings::undecodable_keys;
use super::markup::shortened;
use super::objects::Objects;
use super::overview::overview;
use super::snapshot::{Role, Snapshot};
use web_protocol::decoder::{OPEN, Reply, SCROLL, Tab};

/// What a button or an input does. `None` stands for all clusters, kinds or namespaces.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Action {
    /// The tab was opened.
    Show,
    /// The first row and the number of rows that the list needs.
    Scroll(u32, u32),
    /// The input's value is the action.
    InValue,
    /// A link to a list in the Objects tab.
    Browse {
        kind: Option<String>,
        namespace: Option<String>,
    },
    /// A link to an object in the Objects tab, by its row in the open file.
    Open(usize),
    /// A link to *Recover this namespace*.
    Recover {
        cluster: String,
        namespace: String,
    },
    /// Whether the recovery takes the deleted objects, or those that exist.
    TakeDeleted(bool),
    /// The input's value is the revision after which a recovery's objects were deleted.
    Since,
    /// The input's file is an `EncryptionConfiguration`.
    LoadKeys,
    /// The input's value is a label selector.
    Labels,
    Cluster(Option<String>),
    Namespace(Option<String>),
    Kind(Option<String>),
    /// The input's value is the search text.
    Search,
    ShowDeleted(bool),
    /// Selects a row of the tab's list.
    Select(usize),
    /// Selects a version of the selected object, counted from its oldest.
    Version(usize),
    Reveal(bool),
    MoreLines,
    MoreVersions,
    /// Shows the unchanged lines of a difference.
    Unfold,
    Back,
    CopyManifest,
    CopyDeleteCommand,
    Download,
    /// A link to the Export tab, without the objects that cannot be decoded.
    ExportWithout,
    /// Compares the oldest revision of the open file with its last revision.
    CompareRevisions,
    /// Chooses the file for a side of the comparison. Side 0 is "before".
    File(usize, Which),
    /// The input's value is the revision for a side.
    Revision(usize),
    Swap,
}

impl Action {
    pub(super) fn encoded(&self) -> String {
        serde_json::to_string(self).expect("plain data")
    }

    fn parse(action: &str, value: &str) -> Option<Action> {
        match action {
            "" => Some(Action::Show),
            SCROLL => {
                let (first, rows) = value.split_once(' ')?;
                Some(Action::Scroll(first.parse().ok()?, rows.parse().ok()?))
            }
            _ if action == Action::InValue.encoded() => serde_json::from_str(value).ok(),
            _ => serde_json::from_str(action).ok(),
        }
    }

    /// Returns the window that a scroll requests.
    pub(super) fn window(&self) -> Option<Window> {
        let Action::Scroll(first, rows) = *self else { return None };
        Some(Window { first, rows })
    }
}

/// A decoder with an open file.
pub struct Session {
    snapshot: Snapshot,
    objects: Objects,
    /// The comparison, or why its second file could not be opened.
    comparison: Option<Result<Comparison, Phrase>>,
}

impl Session {
    /// Opens the files, and returns the first reply. There is a session if that reply is the overview.
    pub fn open(
        name: &str,
        files: Vec<DataFile>,
        progress: &dyn Fn(u32),
    ) -> (Option<Session>, Reply) {
        let snapshot = match Snapshot::open(name, files, Role::Open, progress) {
            Ok(snapshot) => snapshot,
            Err(why) => return (None, Reply::Failed(why)),
        };
        let Some(summary) = snapshot.catalog.summary() else { return (None, Reply::NoObjects) };
        match overview(&snapshot, &summary) {
            Ok(overview) => {
                let objects = Objects::new(&snapshot);
                let session = Session { snapshot, objects, comparison: None };
                (Some(session), Reply::Overview(Box::new(overview)))
            }
            Err(why) => (None, Reply::Failed(why)),
        }
    }

    /// Compares the open file with a second file, and returns the Compare tab.
    pub fn compare(
        &mut self,
        name: &str,
        files: Result<Vec<DataFile>, Phrase>,
        progress: &dyn Fn(u32),
    ) -> Reply {
        // Free the previous file before the next is read.
        self.comparison = None;
        let other = files.and_then(|files| Snapshot::open(name, files, Role::Second, progress));
        let compared = other.and_then(|other| Comparison::of_files(&self.snapshot, other));
        self.comparison = Some(compared.map_err(|why| say!("{name}: {why}")));
        self.act_on_comparison(&Action::Show, "")
    }

    /// Performs an action in a tab. Returns `None` if the page needs no reply.
    pub fn act(&mut self, tab: Tab, action: &str, value: &str) -> Option<Reply> {
        if action == OPEN {
            return Some(self.open_key(value));
        }
        let action = Action::parse(action, value)?;
        let is_link =
            matches!(action, Action::Browse { .. } | Action::Open(_) | Action::Recover { .. });
        if is_link && tab != Tab::Objects {
            self.objects.change(&self.snapshot, &action, value);
            return Some(Reply::ShowObjects);
        }
        if action == Action::ExportWithout {
            return Some(Reply::ExportWithout(undecodable_keys(&self.snapshot).join("\n")));
        }
        if action == Action::CompareRevisions {
            self.comparison = Some(Ok(Comparison::of_revisions(&self.snapshot)));
        }
        match tab {
            Tab::Overview => None,
            Tab::Objects => Some(self.objects.act(&self.snapshot, &action, value)),
            Tab::Compare => Some(self.act_on_comparison(&action, value)),
        }
    }

    fn open_key(&mut self, key: &str) -> Reply {
        match self.snapshot.row_of(key) {
            Some(at) => self.objects.act(&self.snapshot, &Action::Open(at), ""),
            None => Reply::Refused(say!("No object has the key {}.", shortened(key, 200))),
        }
    }

    /// Reads the keys of an `EncryptionConfiguration`, and returns the tab. An invalid file leaves the earlier keys.
    pub fn load_keys(&mut self, tab: Tab, name: &str, file: &[u8]) -> Reply {
        let keyring = Keyring::parse(file).map_err(|error| error.say());
        if let Err(why) =
            keyring.and_then(|it| self.snapshot.set_keyring(it).map_err(|error| error.say()))
        {
            return Reply::Refused(say!("{name}: {why}"));
        }
        let objects = self.objects.act(&self.snapshot, &Action::LoadKeys, "");
        if tab == Tab::Compare { self.act_on_comparison(&Action::LoadKeys, "") } else { objects }
    }

    fn act_on_comparison(&mut self, action: &Action, value: &str) -> Reply {
        match &mut self.comparison {
            Some(Ok(comparison)) => comparison.act(&self.snapshot, action, value),
            Some(Err(why)) => compare::invitation(&self.snapshot, Some(why)),
            None => compare::invitation(&self.snapshot, None),
        }
    }
}

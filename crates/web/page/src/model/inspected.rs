//! The state of the server panel: the selected tab, the list window and the selected row.

use ordered::Set;
use sim_view::{Opened, PagePick, Query, Stage, StateView, Window};

use super::engine::Engine;
use super::engine::files::segment;
use super::view_model::Depth;

/// Rows to request before the UI has measured how many fit on the screen.
pub(crate) const ROWS: u32 = 64;
const FIRST_KEYS: Window = Window { first: 0, rows: ROWS / 4 };

/// What the server panel shows: the picture of its storage, one opened box of that picture, or one of the internals.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Panel {
    /// Where the server keeps its data.
    Storage,
    /// The protocol of an ensemble.
    Ensemble,
    /// The learners and proposals of an ensemble's leader, and the configuration.
    Leader,
    /// The selected server's raft log.
    Raft,
    /// The `Ready` loop.
    Loop,
    /// The write-ahead log.
    Wal,
    /// The keys, or the node tree.
    Keys,
    /// The database, or the snapshot files of a tree.
    Database,
    /// The snapshot files beside a database.
    Snapshots,
    /// The client sessions, if the engine has sessions.
    Sessions,
}

impl Panel {
    /// The boxes of the storage picture, row by row.
    pub(crate) const BOXES: [Panel; 4] = [Panel::Raft, Panel::Keys, Panel::Wal, Panel::Database];

    /// Whether it is the storage picture at any depth.
    pub(crate) fn is_storage(self) -> bool {
        self == Panel::Storage || self.is_box()
    }

    /// Whether it is one opened box of that picture.
    pub(crate) fn is_box(self) -> bool {
        self == Panel::Snapshots || Panel::BOXES.contains(&self)
    }

    /// Returns the panel's key in the source link table.
    pub(crate) fn source(self) -> &'static str {
        match self {
            Panel::Storage => "@tab-storage",
            Panel::Ensemble => "@tab-ensemble",
            Panel::Leader => "@tab-leader",
            Panel::Raft => "@tab-entries",
            Panel::Loop => "@tab-loop",
            Panel::Wal | Panel::Database | Panel::Snapshots => "@tab-files",
            Panel::Keys => "@tab-keys",
            Panel::Sessions => "@tab-sessions",
        }
    }

    /// Returns its name in the page's markup.
    pub(crate) fn id(self) -> &'static str {
        match self {
            Panel::Storage => "storage",
            Panel::Ensemble => "ensemble",
            Panel::Leader => "leader",
            Panel::Raft => "raft",
            Panel::Loop => "loop",
            Panel::Wal => "wal",
            Panel::Keys => "keys",
            Panel::Database => "database",
            Panel::Snapshots => "snapshots",
            Panel::Sessions => "sessions",
        }
    }
}

/// Identifies a WAL record by the offset of any of its bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct RecordPick {
    /// Sequence number of the segment.
    pub(crate) segment: u64,
    /// Byte offset in the segment.
    pub(crate) offset: u64,
}

impl RecordPick {
    /// Identifies the record at a file offset. Returns `None` if the file is not a log segment.
    pub(crate) fn in_file(file: &str, offset: u64) -> Option<RecordPick> {
        segment(file).map(|segment| RecordPick { segment, offset })
    }
}

/// A row of a detailed panel.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Detail {
    pub(crate) panel: Panel,
    /// The index of a log entry.
    pub(crate) entry: Option<u64>,
    /// The position of a key, and its name if that is known.
    pub(crate) key: Option<(u64, Option<String>)>,
    pub(crate) record: Option<RecordPick>,
    /// A page of the database, or a revision.
    pub(crate) page: Option<PagePick>,
    /// The index or zxid of a snapshot file, and perhaps one of its bytes.
    pub(crate) snapshot: Option<(u64, Option<u64>)>,
}

impl Detail {
    /// Selects nothing in a panel.
    pub(crate) fn of(panel: Panel) -> Detail {
        Detail { panel, entry: None, key: None, record: None, page: None, snapshot: None }
    }
}

/// How a record or a page is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Form {
    Fields,
    Bytes,
}

impl Form {
    /// Names the form for a link, unless it is the default.
    pub(crate) fn id(self) -> Option<&'static str> {
        match self {
            Form::Fields => None,
            Form::Bytes => Some("bytes"),
        }
    }
}

/// The user's selection in the server panel.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Inspected {
    pub(crate) tab: Panel,
    /// The loaded part of the list of keys.
    pub(crate) window: Window,
    /// The record whose bytes are shown. `None` selects the newest.
    pub(crate) record: Option<RecordPick>,
    /// The log entry whose details are shown. `None` selects the newest.
    pub(crate) entry: Option<u64>,
    /// The selected page or revision.
    pub(crate) page: Option<PagePick>,
    /// The index or zxid of the selected snapshot file. `None` selects the one that a startup would load.
    pub(crate) snapshot: Option<u64>,
    pub(crate) form: Form,
    /// Whether the records and pages of real data show their Secrets, passwords and hashes.
    pub(crate) is_revealed: bool,
    /// The offset of the selected byte in the file of that record, page or snapshot.
    pub(crate) byte: Option<u64>,
    /// The highlighted key.
    pub(crate) key: Option<String>,
    /// The row of keys to scroll to.
    pub(crate) key_row: Option<u64>,
    /// The stage of the last startup at which the storage is shown. `None` selects the current state.
    pub(crate) stage: Option<Stage>,
    /// Keys whose history is open.
    pub(crate) open_keys: Set<String>,
    /// The revision of the compaction being previewed.
    pub(crate) cut: Option<i64>,
    /// The newest revision when that preview began. Later revisions would move the line under the pointer.
    frozen: Option<i64>,
    /// The last revision shown in the key history. `None` selects the newest.
    pub(crate) until: Option<i64>,
}

impl Inspected {
    /// Opens a tab with nothing selected.
    pub(crate) fn new(tab: Panel) -> Inspected {
        Inspected {
            tab,
            window: FIRST_KEYS,
            record: None,
            entry: None,
            page: None,
            snapshot: None,
            form: Form::Fields,
            is_revealed: false,
            byte: None,
            key: None,
            key_row: None,
            stage: None,
            open_keys: Set::new(),
            cut: None,
            frozen: None,
            until: None,
        }
    }

    /// Shows another tab.
    pub(crate) fn show(&mut self, tab: Panel) {
        if self.tab != tab {
            self.tab = tab;
            self.window = FIRST_KEYS;
            self.stage = None;
        }
    }

    /// Shows a detailed panel at one of its rows.
    pub(crate) fn open(&mut self, Detail { panel, entry, key, record, page, snapshot }: Detail) {
        self.show(panel);
        self.release();
        (self.entry, self.record, self.page) = (entry, record, page);
        if let Some((position, byte)) = snapshot {
            (self.snapshot, self.byte) = (Some(position), byte);
        }
        self.cut = self.cut.filter(|_| page.is_none());
        if let Some((row, key)) = key {
            (self.key_row, self.key) = (Some(row), key);
        }
    }

    /// Whether a record or a page is selected, which is the picture's third depth.
    pub(crate) fn has_detail(&self) -> bool {
        self.tab == Panel::Wal && (self.record.is_some() || self.entry.is_some())
            || self.tab == Panel::Database && self.page.is_some()
    }

    /// Returns the depth above, unless this is the whole server.
    pub(crate) fn parent(&self) -> Option<Detail> {
        (self.tab != Panel::Storage)
            .then(|| Detail::of(if self.has_detail() { self.tab } else { Panel::Storage }))
    }

    /// Describes the selected record or page for a link.
    pub(crate) fn detail_id(&self) -> Option<String> {
        if let Some(position) = self.snapshot {
            let byte = self.byte.map_or_default(|byte| format!(":{byte}"));
            return Some(format!("snapshot:{position}{byte}"));
        }
        match (self.record, self.entry, self.page) {
            _ if !self.has_detail() => None,
            (_, _, Some(PagePick::Id(id))) => Some(format!("page:{id}")),
            (_, _, Some(PagePick::Revision(revision, 0))) => Some(format!("revision:{revision}")),
            (_, _, Some(PagePick::Revision(revision, sub))) => {
                Some(format!("revision:{revision}:{sub}"))
            }
            (Some(RecordPick { segment, offset }), ..) => {
                Some(format!("record:{segment}:{offset}"))
            }
            (None, entry, None) => entry.map(|index| format!("entry:{index}")),
        }
    }

    /// Restores what [`Inspected::detail_id`] or [`Form::id`] wrote.
    pub(crate) fn restore_detail(&mut self, id: &str) {
        let (kind, numbers) = id.split_once(':').unwrap_or((id, ""));
        let numbers: Vec<u64> =
            numbers.split(':').map_while(|number| number.parse().ok()).collect();
        match (kind, &numbers[..]) {
            ("bytes", []) => self.form = Form::Bytes,
            ("snapshot", &[position, ref byte @ ..]) => {
                (self.snapshot, self.byte) = (Some(position), byte.first().copied());
            }
            ("page", &[id]) => self.page = Some(PagePick::Id(id)),
            ("revision", &[revision, ref sub @ ..]) => {
                self.page = Some(PagePick::Revision(revision, sub.first().copied().unwrap_or(0)));
            }
            ("record", &[segment, offset]) => self.record = Some(RecordPick { segment, offset }),
            ("entry", &[index]) => self.entry = Some(index),
            _ => {}
        }
    }

    /// Clears the selection, after the server or the point in time has changed.
    pub(crate) fn release(&mut self) {
        self.record = None;
        self.entry = None;
        self.page = None;
        (self.key, self.key_row, self.stage, self.byte) = (None, None, None, None);
        self.snapshot = None;
        self.window = FIRST_KEYS;
    }

    /// Previews a compaction, and freezes the visible revisions meanwhile.
    pub(crate) fn cut_at(&mut self, cut: Option<i64>, depth: Option<&Depth>) {
        let newest = depth.and_then(|depth| {
            let StateView::Revisions(state) = &depth.storage.as_ref()?.state else { return None };
            Some(state.opened_index.as_ref()?.revision)
        });
        self.frozen = self.cut.and(self.frozen).or(newest);
        self.until = cut.and(self.until);
        (self.cut, self.page) = (cut, None);
    }

    /// Ends the preview once the compaction has happened.
    pub(crate) fn compacted(&mut self, depth: Option<&Depth>) {
        let floor = depth.map_or(0, |depth| depth.inside.compact_revision());
        if self.cut.is_some_and(|cut| cut <= floor) {
            (self.cut, self.until) = (None, None);
        }
    }

    /// Returns the data to request from the worker, which is only the visible list.
    pub(crate) fn query(&self, node: Option<sim_view::Node>, engine: &Engine) -> Query {
        let hidden = Window { first: 0, rows: 0 };
        let opened = [
            (Panel::Raft, Opened::MemoryLog),
            (Panel::Keys, Opened::KeyIndex(self.key_row)),
            (Panel::Wal, Opened::Log),
            (engine.snapshots(), Opened::Snapshot(self.snapshot, self.snapshot.and(self.byte))),
            (Panel::Database, Opened::Database(self.page)),
        ];
        Query {
            node,
            has_logs: false,
            has_sheets: matches!(self.tab, Panel::Ensemble | Panel::Leader),
            has_diagram: false,
            message: None,
            has_loop: self.tab == Panel::Loop,
            has_storage: self.tab.is_storage(),
            opened: opened
                .into_iter()
                .find(|(panel, _)| *panel == self.tab)
                .map(|(_, opened)| opened),
            masks_secrets: !self.is_revealed,
            stage: self.stage,
            record: self.record.map(|record| (record.segment, record.offset)),
            entry: self.entry,
            keys: if self.tab == Panel::Keys { self.window } else { hidden },
            cut: self.cut,
            until: self.until.or(self.cut.and(self.frozen)),
        }
    }
}

//! The selected object of the Compare tab: its two versions side by side.

use etcd_datadir::{LiveKey, StateError};
use kubernetes::store::{Listed, Source};
use phrase::{Phrase, say};

use super::changes::State;
use super::detail::{Decoded, copy_button, heading, read_error, secret_note};
use super::lines::{Document, LINES_STEP, Pair, align, more_lines};
use super::markup::{button, count, group, shortened, text};
use super::session::Action;
use super::snapshot::{Row, Snapshot};
use super::versions::time_label;
use web_protocol::decoder::Reply;
use web_protocol::element::Element;

/// The number of unchanged lines that are shown on each side of a change.
const CONTEXT_LINES: usize = 12;

/// The selected row of the list, and how much of its object is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct View {
    pub(super) item: usize,
    pub(super) is_revealed: bool,
    pub(super) is_unfolded: bool,
    pub(super) lines: usize,
}

impl View {
    pub(super) fn of(item: usize) -> View {
        View { item, is_revealed: false, is_unfolded: false, lines: LINES_STEP }
    }
}

/// One object on both sides. Arrays are in the order before, after.
pub(super) struct Difference<'a> {
    pub(super) listed: &'a Listed,
    pub(super) versions: [Option<LiveKey>; 2],
    pub(super) labels: [Phrase; 2],
    /// The file that the Objects tab shows.
    pub(super) open: &'a Snapshot,
    /// The file of the "after" side.
    pub(super) later: &'a Snapshot,
    pub(super) states: [&'a State; 2],
    pub(super) view: View,
}

type Versions = [Option<Decoded>; 2];

impl Difference<'_> {
    fn read(&self) -> Result<Versions, StateError> {
        let read = |side: usize| {
            let read = |key: LiveKey| {
                Decoded::read(
                    &self.states[side].history,
                    &self.open.keyring,
                    &Source::Stored(key.at),
                )
            };
            self.versions[side].map(read).transpose()
        };
        Ok([read(0)?, read(1)?])
    }

    /// Returns the "before" version for `kubectl apply`, or the "after" version of an added object.
    pub(super) fn manifest(&self) -> Option<Reply> {
        let [before, after] = self.read().ok()?;
        before.or(after)?.manifest(&self.listed.id, self.view.is_revealed)
    }

    pub(super) fn draw(&self) -> Element {
        let parts = match self.read() {
            Ok(versions) => [self.head(&versions), self.body(&versions)],
            Err(error) => [heading(&self.listed.id, text("span", "", "")), read_error(&error)],
        };
        group("div", "object", parts).keyed(self.view.item.to_string())
    }

    fn head(&self, versions: &Versions) -> Element {
        let history = self.open.row_of(&self.listed.key);
        let history = history.map(|row| button("", say!("History"), &Action::Open(row)));
        let label = if versions[0].is_some() {
            say!("Copy “before” for kubectl apply")
        } else {
            say!("Copy “after” for kubectl apply")
        };
        let copied = versions.iter().flatten().next();
        let is_enabled = copied.is_some_and(|copied| copied.can_be_copied(self.view.is_revealed));
        heading(&self.listed.id, text("span", "", self.last_change(versions)))
            .with(history)
            .with([copy_button(label, is_enabled)])
    }

    fn last_change(&self, [before, after]: &Versions) -> Phrase {
        let Some(after) = after else {
            let row = self.later.row_of(&self.listed.key).map(|at| &self.later.rows[at]);
            let revision = row.and_then(Row::deleted_at);
            // The row has only the last deletion, which may be outside the comparison.
            let [from, to] = self.states.map(|state| state.keys.revision());
            return match revision.filter(|revision| from < *revision && *revision <= to) {
                Some(revision) => say!("removed at revision {revision}"),
                None => say!("objects" => "removed"),
            };
        };
        let previous = before.as_ref().and_then(Decoded::object);
        match after
            .object()
            .and_then(|object| object.writer(previous))
            .filter(|it| !it.time.is_empty())
        {
            Some(writer) => {
                let (manager, time) = (shortened(&writer.manager, 128), time_label(&writer.time));
                say!("last changed by {manager} at {time} UTC")
            }
            None if before.is_some() => say!("objects" => "changed"),
            None => say!("objects" => "added"),
        }
    }

    fn body(&self, versions: &Versions) -> Element {
        let is_revealed = self.view.is_revealed;
        let [old, new] = versions.each_ref().map(|it| it.as_ref().and_then(Decoded::object));
        let before = old.map_or_default(|old| Document::new(old, None, is_revealed));
        let after = new.map_or_default(|new| Document::new(new, old, is_revealed));
        let titles = [self.title(versions, 0, "earlier"), self.title(versions, 1, "later")];
        group("div", "yaml diff", secret_note(versions.iter().flatten(), is_revealed))
            .with(titles)
            .with(self.lines(&before, &after))
            .scrolling("YAML".into())
    }

    fn title(&self, versions: &Versions, side: usize, class: &str) -> Element {
        let decoded = versions[side].as_ref();
        let state = match decoded.and_then(|decoded| decoded.version.revision) {
            Some(revision) => say!("written at revision {revision}"),
            None => say!("not present"),
        };
        let words = [text("b", "", &self.labels[side]), text("span", "quiet", state)];
        group("div", class, [group("h3", "", words)]).with(decoded.and_then(Decoded::error_note))
    }

    fn lines(&self, before: &Document, after: &Document) -> Vec<Element> {
        let pairs = align(&before.lines, &after.lines);
        let is_shown = |at: usize| {
            let near =
                &pairs[at.saturating_sub(CONTEXT_LINES)..pairs.len().min(at + CONTEXT_LINES + 1)];
            self.view.is_unfolded || near.iter().any(|pair| !pair.is_same)
        };
        let marked: Vec<(Pair, bool)> =
            (0..pairs.len()).map(|at| (pairs[at], is_shown(at))).collect();
        let (mut elements, mut total) = (Vec::new(), 0);
        for run in marked.chunk_by(|one, other| one.1 == other.1) {
            if run[0].1 || run.len() == 1 {
                let room = self.view.lines.saturating_sub(total);
                elements
                    .extend(run.iter().take(room).flat_map(|(pair, _)| row(*pair, before, after)));
                total += run.len();
            } else if total <= self.view.lines {
                let label = say!("Show {} unchanged lines", count(run.len()));
                elements.push(button("fold", label, &Action::Unfold));
            }
        }
        elements.extend(more_lines(total, self.view.lines));
        elements
    }
}

fn row(pair: Pair, before: &Document, after: &Document) -> [Element; 2] {
    let (left, right) = if pair.is_same { ("", "later twin") } else { ("minus", "later plus") };
    [before.line(pair.before, left), after.line(pair.after, right)]
}

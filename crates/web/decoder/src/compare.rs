//! The Compare tab: the objects that differ between two files, or between two revisions of one file.
//!
//! Arrays are in the order before, after. At first, the side with the lower revision is "before".

use phrase::{Phrase, say};
use sim_view::Window;

use super::changes::{Changes, Item, Side, State, Which, totals};
use super::difference::{Difference, View};
use super::lines::LINES_STEP;
use super::markup::{
    FIRST_WINDOW, button, choice, count, element, file_button, group, long_list, select, text,
};
use super::session::Action;
use super::snapshot::Snapshot;
use web_protocol::SLOT;
use web_protocol::decoder::{Reply, Tab};
use web_protocol::element::Element;

/// The most objects that are named as created and deleted between the two sides.
const TRANSIENT_MAX: usize = 5;
/// The colors of added, removed and changed objects.
const COLORS: [&str; 3] = ["agreed", "broken", "undecided"];

/// The state of the tab.
pub(super) struct Comparison {
    second: Option<Snapshot>,
    sides: [Side; 2],
    /// How often the inputs for the revisions were replaced. A browser ignores `value` once the user has typed.
    resets: usize,
    /// Empty while a side cannot be read.
    changes: Changes,
    window: Window,
    view: View,
    /// Whether a phone shows the selected object instead of the list.
    is_open: bool,
    /// The last difference that was drawn. Scrolling does not compute it again.
    drawn: Option<(View, Element)>,
}

impl Comparison {
    pub(super) fn of_files(open: &Snapshot, second: Snapshot) -> Result<Comparison, Phrase> {
        if second.rows.is_empty() {
            return Err(say!("the file contains no Kubernetes objects"));
        }
        let mut sides = [Side::last(Which::Second, &second), Side::last(Which::Open, open)];
        if open.history.revision() < second.history.revision() {
            sides.reverse();
        }
        Ok(Comparison::new(open, Some(second), sides))
    }

    /// Compares the oldest revision that the database has with the last revision.
    pub(super) fn of_revisions(open: &Snapshot) -> Comparison {
        let oldest = open.history.compact_revision().max(1).to_string();
        Comparison::new(
            open,
            None,
            [Side::read(Which::Open, open, &oldest), Side::last(Which::Open, open)],
        )
    }

    fn new(open: &Snapshot, second: Option<Snapshot>, sides: [Side; 2]) -> Comparison {
        let (changes, window, view) = (Changes::default(), FIRST_WINDOW, View::of(1));
        let mut comparison = Comparison {
            second,
            sides,
            resets: 0,
            changes,
            window,
            view,
            is_open: false,
            drawn: None,
        };
        comparison.find_changes(open);
        comparison
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the other actions belong to the Objects tab"
    )]
    pub(super) fn act(&mut self, open: &Snapshot, action: &Action, value: &str) -> Reply {
        self.window = action.window().unwrap_or(self.window);
        match *action {
            Action::Show => self.view.is_revealed = false,
            Action::Back => (self.is_open, self.view.is_revealed) = (false, false),
            Action::Select(item) => (self.view, self.is_open) = (View::of(item), true),
            Action::Reveal(is_revealed) => self.view.is_revealed = is_revealed,
            Action::Unfold => self.view.is_unfolded = true,
            Action::MoreLines => self.view.lines += LINES_STEP,
            Action::File(side @ 0..2, file) => {
                self.sides[side] = Side::last(file, self.file(open, file));
            }
            Action::Revision(side @ 0..2) => {
                let file = self.sides[side].file;
                self.sides[side] = Side::read(file, self.file(open, file), value);
            }
            Action::LoadKeys => self.drawn = None,
            Action::Swap => self.sides.reverse(),
            _ => {}
        }
        if matches!(action, Action::File(..) | Action::Revision(_) | Action::Swap) {
            self.resets += usize::from(!matches!(action, Action::Revision(_)));
            self.find_changes(open);
        }
        let difference = self.difference(open).filter(|_| *action == Action::CopyManifest);
        let copied = difference.and_then(|difference| difference.manifest());
        copied.unwrap_or_else(|| Reply::Screen(Tab::Compare, Box::new(self.draw(open))))
    }

    fn find_changes(&mut self, open: &Snapshot) {
        let changes =
            |states: [&State; 2]| Changes::between(self.files(open), states.map(|it| &it.keys));
        self.changes = self.states().map_or_default(changes);
        let view = View::of(self.changes.first_item());
        (self.window, self.view, self.drawn) = (FIRST_WINDOW, view, None);
    }

    fn file<'a>(&'a self, open: &'a Snapshot, file: Which) -> &'a Snapshot {
        self.second.as_ref().filter(|_| file == Which::Second).unwrap_or(open)
    }

    fn files<'a>(&'a self, open: &'a Snapshot) -> [&'a Snapshot; 2] {
        self.sides.each_ref().map(|side| self.file(open, side.file))
    }

    fn states(&self) -> Result<[&State; 2], &Phrase> {
        Ok([self.sides[0].state.as_ref()?, self.sides[1].state.as_ref()?])
    }

    fn is_one_file(&self) -> bool {
        self.sides[0].file == self.sides[1].file
    }

    /// Names a side by what tells it from the other side.
    fn label(&self, file: &Snapshot, state: &State) -> Phrase {
        match state.keys.revision() {
            revision if self.is_one_file() => say!("revision {revision}"),
            revision if revision == file.history.revision() => Phrase::from(&file.name),
            revision => say!("{} at revision {revision}", file.name),
        }
    }

    fn difference<'a>(&'a self, open: &'a Snapshot) -> Option<Difference<'a>> {
        let Item::Object(at) = self.changes.items.get(self.view.item)? else { return None };
        let (changed, files, states) =
            (&self.changes.changed[*at], self.files(open), self.states().ok()?);
        Some(Difference {
            listed: &changed.row(files).listed,
            versions: changed.versions,
            labels: [0, 1].map(|side| self.label(files[side], states[side])),
            open,
            later: files[1],
            states,
            view: self.view,
        })
    }

    fn draw(&mut self, open: &Snapshot) -> Element {
        let drawn = self.drawn.take().filter(|(view, _)| *view == self.view);
        self.drawn = drawn.or_else(|| Some((self.view, self.difference(open)?.draw())));
        let totals = totals(&self.changes.changed);
        let (words, panes) = match self.states() {
            Ok(states) => (self.verdict(open, states, totals), self.panes(open, totals)),
            Err(why) => {
                (group("div", "", [text("h1", "", why).set("role", "alert")]), element("div", ""))
            }
        };
        let class = if self.is_open { "comparison opened" } else { "comparison" };
        group("div", class, [group("div", "verdict", [words, self.pickers(open)]), panes])
    }

    fn panes(&self, open: &Snapshot, totals: [usize; 3]) -> Element {
        let labels = [
            say!("objects" => "added"),
            say!("objects" => "removed"),
            say!("objects" => "changed"),
        ];
        let sums = labels.into_iter().zip(totals).zip(COLORS).map(|((label, total), color)| {
            let color = if total == 0 { "quiet" } else { color };
            group("span", color, [text("b", "", count(total)), text("span", "", label)])
        });
        let head = group("p", "tally totals", [text("span", "cap", say!("By kind"))]).with(sums);
        let (files, total) = (self.files(open), self.changes.items.len());
        let selected = Some(self.view.item).filter(|item| *item < total);
        let list = long_list(total, self.window, selected, |at, stop| self.item(files, at, stop));
        let sides = self.sides.each_ref().map(|side| (side.file, &side.typed));
        let listing = group("div", "listing", [head, list.keyed(format!("{sides:?}"))])
            .with(self.transient_note(files[1]));
        group("div", "panes", [listing]).with(self.drawn.as_ref().map(|it| it.1.clone()))
    }

    fn item(&self, files: [&Snapshot; 2], at: usize, is_stop: bool) -> Element {
        let Changes { changed, items, .. } = &self.changes;
        match &items[at] {
            Item::Kind(range) => {
                let cell = |(total, color): (usize, &str)| match total {
                    0 => text("span", "quiet", "·"),
                    total => text("span", color, count(total)),
                };
                let totals = totals(&changed[range.clone()]).into_iter().zip(COLORS);
                let kind = text("b", "quiet", &changed[range.start].row(files).kind);
                group("p", "tally", [kind]).with(totals.map(cell))
            }
            Item::Object(object) => {
                let (id, column) =
                    (&changed[*object].row(files).listed.id, changed[*object].column());
                let sign = text("b", COLORS[column], ["+", "−", "~"][column]);
                // The tab stop may have fallen on the heading before this row.
                let is_stop = is_stop || matches!(items[at - 1], Item::Kind(_));
                choice(&Action::Select(at), at == self.view.item, is_stop)
                    .set("title", id.to_string())
                    .with([sign, text("span", "", id.path())])
            }
        }
    }

    fn verdict(&self, open: &Snapshot, states: [&State; 2], totals: [usize; 3]) -> Element {
        let (files, changes) = (self.files(open), &self.changes);
        let [before, after] = [0, 1].map(|side| self.label(files[side], states[side]));
        let is_until_now = states[1].keys.revision() == files[1].history.revision();
        let headline = match (changes.changed.is_empty(), is_until_now) {
            (true, true) => say!("No object has changed since {}.", before),
            (true, false) => say!("No object changed from {before} to {after}."),
            (false, true) => say!("Since {}, {SLOT}.", before),
            (false, false) => say!("From {before} to {after}, {SLOT}."),
        };
        let mut sentences = vec![say!("Unchanged keys: {}.", count(changes.unchanged_keys))];
        if changes.other_keys > 0 {
            sentences
                .push(say!("Keys that differ and are not objects: {}.", count(changes.other_keys)));
        }
        if let Some(second) = self.second.as_ref().filter(|second| second.without_log.is_some()) {
            sentences.push(say!(
                "The log of {} cannot be read, so only its database is compared.",
                second.name
            ));
        }
        let headline = text("h1", "", headline).with(clauses(totals));
        group("div", "", [headline, text("p", "", Phrase::sentences(sentences))])
    }

    fn pickers(&self, open: &Snapshot) -> Element {
        let swap = say!("Swap before and after");
        let second = if self.second.is_some() {
            say!("Change the second file…")
        } else {
            say!("Add a second file…")
        };
        let pickers = [
            self.picker(open, 0, &say!("side" => "Before")),
            button("", "↔", &Action::Swap).set("title", &swap).set("aria-label", swap),
            self.picker(open, 1, &say!("side" => "After")),
            file_button("choice", second, None),
        ];
        group("div", "pickers", pickers)
    }

    /// Returns the controls for the file and the revision of a side.
    fn picker(&self, open: &Snapshot, at: usize, title: &Phrase) -> Element {
        let side = &self.sides[at];
        let option = |file: Which| {
            (Phrase::from(&self.file(open, file).name), Action::File(at, file), file == side.file)
        };
        let file = self.second.is_some().then(|| {
            text("label", "", title).with([select([Which::Open, Which::Second].map(option))])
        });
        let label = if file.is_some() { say!("Revision") } else { say!("{title}: revision") };
        let input = element("input", "").set("type", "text").set("value", &side.typed);
        let input = input.acting(Action::Revision(at).encoded()).keyed(self.resets.to_string());
        group("div", "", file)
            .with([text("label", "", label).with([input])])
            .set("role", "group")
            .set("aria-label", title)
    }

    fn transient_note(&self, after: &Snapshot) -> Option<Element> {
        let transient = &self.changes.transient;
        // The Objects tab shows only the open file.
        let name = |at: &usize| match after.rows[*at].listed.id.path() {
            path if self.sides[1].file == Which::Open => button("link", path, &Action::Open(*at)),
            path => text("span", "", path),
        };
        let more = transient.len().checked_sub(TRANSIENT_MAX).filter(|more| *more > 0);
        let more = more.map(|more| text("span", "", say!("{} more", count(more))));
        let names =
            group("span", "commas", transient.iter().take(TRANSIENT_MAX).map(name).chain(more));
        let sentence =
            text("span", "", say!("Created and deleted in between: {SLOT}")).with([names]);
        (!transient.is_empty()).then(|| group("p", "remark", [sentence]))
    }
}

/// Returns the tab before the user has chosen what to compare.
pub(super) fn invitation(open: &Snapshot, error: Option<&Phrase>) -> Reply {
    let title = text("h1", "", say!("See which objects were added, removed or changed"));
    let what = say!(
        "Compare {} with a second snapshot file or archive of a data directory, or compare two of its own revisions.",
        open.name
    );
    let error = error.map(|why| text("p", "fatal", why).set("role", "alert"));
    let choices = [
        file_button("choice strong", say!("Choose a second file"), None),
        button("choice", say!("Compare two revisions"), &Action::CompareRevisions),
    ];
    let card = group("div", "reading-card", [title, text("p", "", what)]).with(error);
    Reply::Screen(Tab::Compare, Box::new(card.with([group("div", "choices", choices)])))
}

/// Returns the parts of "5 objects were removed and 4 changed".
fn clauses(totals: [usize; 3]) -> Vec<Element> {
    let columns: Vec<usize> = (0..3).filter(|column| totals[*column] > 0).collect();
    let mut parts = Vec::new();
    for (position, &column) in columns.iter().enumerate() {
        let total = count(totals[column]);
        let clause = match (position, column, totals[column]) {
            (0, 0, 1) => say!("1 object was added"),
            (0, 0, _) => say!("{total} objects were added"),
            (0, 1, 1) => say!("1 object was removed"),
            (0, 1, _) => say!("{total} objects were removed"),
            (0, _, 1) => say!("1 object changed"),
            (0, ..) => say!("{total} objects changed"),
            (_, 1, _) => say!("objects" => "{total} removed"),
            _ => say!("objects" => "{total} changed"),
        };
        let is_last = position + 1 == columns.len();
        let separator =
            if is_last { say!("last clause" => " and ") } else { say!("clause" => ", ") };
        parts.extend((position > 0).then(|| text("span", "", separator)));
        parts.push(text("span", COLORS[column], clause));
    }
    parts
}

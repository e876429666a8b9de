//! The complete UI state and its reducer.
//!
//! [`Page`] holds the worker's latest reports (frame, storage status, how the session opened) and the user's choices
//! (server, tab, theme). [`Page::after`] is pure: components dispatch a [`PageEvent`], and tests do so without a DOM.
//! Side effects belong in `actions`.

mod event;
mod reports;
mod theme;

use std::rc::Rc;

use ordered::Set;
use phrase::Phrase;
use sim_view::{MessageCard, MessageView, Node, NodeView, Query, Window};
use web_protocol::{
    MemoryReason, Opening, RunKind, Selection, StorageStatus, Timeline, Unsaved, Usage,
};

pub(crate) use self::event::PageEvent;
pub(crate) use self::theme::Theme;
use super::address::Address;
use super::card::{Card, Share};
use super::console::Transcript;
use super::course::Finished;
use super::directory::Reading;
use super::draft::Draft;
use super::engine::{Consensus, ENGINES, Engine};
use super::following::{Chosen, View};
use super::inspected::{Inspected, Panel};
use super::layout::{Drawer, Layout, LinkState, Navigation, Origin};
use super::over_time::Choices;
use super::scenarios::Scenario;
use super::search::RunSearch;
use super::sessions::Sessions;
use super::sources::Source;
use super::story::Story;
use super::unsaved::{Copies, Reminder};
use super::view_model::{Depth, ViewModel};

/// The status of the simulation worker.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Worker {
    /// The worker has not sent a message yet.
    Starting,
    Running,
    /// The worker could not be downloaded, for this reason.
    Missing(Phrase),
    /// The worker panicked and will not recover.
    Stopped {
        /// The panic message.
        message: String,
        /// A link that reproduces the panic.
        link: Option<String>,
    },
    /// The browser has refused the worker more memory. It will not recover.
    OutOfMemory,
}

/// The complete UI state.
#[derive(Debug, Clone)]
pub(crate) struct Page {
    pub(crate) worker: Worker,
    /// What the current run is.
    pub(crate) kind: RunKind,
    /// The current run's engine.
    pub(crate) engine: &'static Engine,
    /// The simulated release, if the engine has several.
    pub(crate) version: Option<Rc<str>>,
    /// The newest frame.
    pub(crate) scene: Option<ViewModel>,
    /// The run and its branches.
    pub(crate) timeline: Rc<Timeline>,
    /// The running or finished search.
    pub(crate) search: Option<Rc<RunSearch>>,
    /// Where the session is kept.
    pub(crate) storage: Option<StorageStatus>,
    /// The user's work that only this tab has.
    pub(crate) unsaved: Rc<Unsaved>,
    pub(crate) dismissed: Set<Reminder>,
    /// The list entry of the saved cluster that was opened last.
    pub(crate) entry: Option<web_protocol::Entry>,
    /// How the session opened. Cleared when the user dismisses the notice, or acts again.
    pub(crate) opening: Option<Opening>,
    /// The worker's warning about the open run, until the user dismisses it.
    pub(crate) notice: Option<Phrase>,
    /// Why the last action was rejected. Cleared when the user dismisses the notice.
    pub(crate) refusal: Option<Phrase>,
    /// Why a file that the layout needs could not be downloaded.
    pub(super) missing: Option<Phrase>,
    /// The server that the panels show, once chosen.
    pub(crate) selected: Option<Node>,
    pub(super) chosen: Chosen,
    pub(crate) over_time: Choices,
    pub(crate) copies: Copies,
    /// The server to select when the saved cluster has opened.
    pub(crate) selected_before_reload: Option<Node>,
    /// The tab to open then.
    pub(crate) view_before_reload: Option<View>,
    /// The server to select when the crash test closes.
    selected_before_test: Option<Node>,
    /// Servers that the next partition cuts off from the others.
    pub(crate) marked: Set<Node>,
    /// Messages in flight.
    messages: Vec<MessageView>,
    /// The selected message.
    pub(crate) picked: Option<u64>,
    /// The layout, and what decides it.
    pub(crate) navigation: Navigation,
    /// Whether the page is a frame in another page, which has one fixed layout.
    pub(crate) is_embedded: bool,
    /// That frame's link to what it shows now.
    pub(crate) frame_link: Option<String>,
    /// The open drawer of the workbench.
    pub(crate) drawer: Option<Drawer>,
    /// The user's place in the story.
    pub(crate) story: Story,
    /// The lessons and challenges that the user has finished.
    pub(crate) finished: Rc<Finished>,
    /// The selection in the server panel.
    pub(crate) inspected: Inspected,
    /// All servers, by number.
    pub(crate) servers: Rc<Vec<Node>>,
    /// The syntax of the available commands.
    pub(crate) verbs: Rc<Vec<Usage>>,
    /// The same for the programs of the terminal.
    pub(crate) programs: Rc<Vec<Usage>>,
    /// Keys that were on the screen, for completion.
    pub(crate) keys: Rc<Vec<String>>,
    pub(crate) console: Rc<Transcript>,
    /// The open dialog.
    pub(crate) card: Option<Card>,
    /// The site's scenarios, once loaded.
    pub(crate) scenarios: Option<Rc<Vec<Scenario>>>,
    /// The upstream source links, while enabled.
    pub(crate) sources: Option<Rc<Vec<Source>>>,
    /// The text in the editor.
    pub(crate) draft: Option<Draft>,
    /// Whether to warn that this browser deletes saved clusters.
    pub(crate) warns_of_deletion: bool,
    /// The open data directory, which covers the layout.
    pub(crate) reading: Rc<Reading>,
    pub(crate) theme: Theme,
    /// The last important event, announced to screen readers.
    pub(crate) said: String,
    /// The event number of the last announced log line.
    said_event: u64,
}

impl Default for Page {
    fn default() -> Self {
        Self {
            worker: Worker::Starting,
            kind: RunKind::default(),
            engine: &ENGINES[0],
            version: None,
            scene: None,
            timeline: Rc::default(),
            search: None,
            storage: None,
            unsaved: Rc::default(),
            dismissed: Set::new(),
            entry: None,
            opening: None,
            notice: None,
            refusal: None,
            missing: None,
            selected: None,
            chosen: Chosen::in_view(None),
            over_time: Choices::default(),
            copies: Copies::default(),
            selected_before_reload: None,
            view_before_reload: None,
            selected_before_test: None,
            marked: Set::new(),
            messages: Vec::new(),
            picked: None,
            navigation: Navigation::default(),
            is_embedded: false,
            frame_link: None,
            drawer: None,
            story: Story::default(),
            finished: Rc::default(),
            inspected: Inspected::new(Panel::Storage),
            servers: Rc::default(),
            verbs: Rc::default(),
            programs: Rc::default(),
            keys: Rc::default(),
            console: Rc::default(),
            card: None,
            scenarios: None,
            sources: None,
            draft: None,
            warns_of_deletion: false,
            reading: Rc::default(),
            theme: Theme::Auto,
            said: String::new(),
            said_event: 0,
        }
    }
}

impl Page {
    /// Returns the initial state, with the theme and draft saved in this browser.
    pub(crate) fn first(
        address: &Address,
        is_embedded: bool,
        theme: Theme,
        draft: Option<Draft>,
    ) -> Page {
        // The workbench's prompt must not appear first, or it could take what the user pastes for an exercise.
        let (layout, origin) = match (address, is_embedded) {
            (Address::Story { .. }, _) => (Layout::Story, Origin::User),
            (Address::Welcome, false) => (Layout::Welcome, Origin::User),
            (Address::Course, false) => (Layout::Course, Origin::User),
            (&Address::Gallery { shows_all }, false) => {
                (Layout::Gallery { shows_all }, Origin::User)
            }
            _ if address.is_read() => (Layout::Story, Origin::Link),
            (Address::Link(_), _) => (Layout::Workbench, Origin::Link),
            (Address::File, _) => (Layout::Workbench, Origin::File),
            _ => (Layout::Workbench, Origin::User),
        };
        let is_directory = matches!(address, Address::Directory(_) | Address::Sample(..));
        let reading =
            if is_directory && !is_embedded { Reading::Choosing } else { Reading::Closed };
        let navigation = Navigation {
            layout,
            origin,
            bare: (*address != Address::Bare || is_embedded).then_some(Layout::Workbench),
            link: if address.is_read() { LinkState::Awaited } else { LinkState::Shown },
            ..Navigation::default()
        };
        Page { navigation, reading: Rc::new(reading), is_embedded, draft, theme, ..Page::default() }
    }

    /// Returns the page after an event.
    #[must_use]
    pub(crate) fn after(mut self, event: PageEvent) -> Page {
        self.note_choice(&event);
        match event {
            PageEvent::Worker(event) => self.hear(event),
            PageEvent::Frame(picture) => self.drawn(*picture),
            PageEvent::Failed(message) => self.worker = Worker::Stopped { message, link: None },
            PageEvent::WorkerMissing(why) => self.worker = Worker::Missing(why),
            PageEvent::Missing(why) => self.missing = Some(why),
            PageEvent::Select(node) | PageEvent::Follow(node) => self.select(node),
            PageEvent::Pick(message) => self.picked = message,
            PageEvent::Mark(node) => toggle(&mut self.marked, node),
            PageEvent::Show(panel) if self.engine.inside.contains(&panel) => {
                self.inspected.show(panel);
            }
            PageEvent::Show(_) | PageEvent::View(_) | PageEvent::Unfold(_) => {}
            PageEvent::OverTime(choice) => self.over_time.choose(choice),
            PageEvent::OpenDetail(detail) => self.inspected.open(detail),
            PageEvent::ShowAs(form) => self.inspected.form = form,
            PageEvent::Reveal(is_revealed) => self.inspected.is_revealed = is_revealed,
            PageEvent::PickByte(offset) => self.inspected.byte = Some(offset),
            PageEvent::PickEntry(index) => self.inspected.entry = Some(index),
            PageEvent::Acted => {
                // An opened log follows the task's records.
                (self.inspected.record, self.inspected.entry) = (None, None);
                self.inspected.snapshot = None;
                // A button's outcome is in the list of steps.
                self.console_mut().has_asked = false;
                self.acted();
            }
            PageEvent::Sources(sources) => self.sources = sources.map(Rc::new),
            PageEvent::ToggleKey(key) => toggle(&mut self.inspected.open_keys, key),
            PageEvent::Cut(cut) => self.inspect(|it, depth| it.cut_at(cut, depth)),
            PageEvent::Until(until) => self.inspected.until = until,
            PageEvent::Scroll(window) => self.inspected.window = window,
            PageEvent::Type(draft) => self.console_mut().type_in(draft),
            PageEvent::Prompt(at) => self.console_mut().at = at,
            PageEvent::Asked(line) => self.asked(&line),
            PageEvent::Remember(line) => self.remember(&line),
            PageEvent::Older => self.console_mut().older(),
            PageEvent::Newer => self.console_mut().newer(),
            PageEvent::Open(card) => self.card = Some(card),
            PageEvent::Close => self.card = None,
            PageEvent::Done(is_it) => {
                if self.card.as_ref().is_some_and(is_it) {
                    self.card = None;
                }
            }
            PageEvent::AgreeToLink => self.agree_to_link(),
            PageEvent::Copied(done) => self.copied(done),
            PageEvent::Deleting(session) => {
                self.copies.own_cluster.take_if(|own| *own == session);
            }
            PageEvent::Sessions(list) => self.show_sessions(list),
            PageEvent::Doom(session) => self.doom(session),
            PageEvent::Scenarios(scenarios) => self.scenarios = Some(scenarios),
            PageEvent::Draft(draft) => self.set_draft(draft),
            PageEvent::DraftInWorkbench => self.show_draft_in_workbench(),
            PageEvent::Search(search) => self.searched(search),
            PageEvent::Found(finding) => {
                let with =
                    |before: Rc<RunSearch>| Rc::new(Rc::unwrap_or_clone(before).after(finding));
                self.search = self.search.take().map(with);
            }
            PageEvent::DeletionWarned(is_shown) => self.warns_of_deletion = is_shown,
            PageEvent::Reading(event) => {
                self.reading = Rc::new(Rc::unwrap_or_clone(self.reading).after(event));
            }
            PageEvent::Language => self.said.clear(),
            PageEvent::Theme(theme) => self.theme = theme,
            PageEvent::OpeningRead => self.opening = None,
            PageEvent::Refused(why) => {
                // A card would cover the notice.
                self.card = None;
                self.refusal = Some(why);
            }
            PageEvent::Dismiss(reminder) => _ = self.dismissed.insert(reminder),
            PageEvent::NoticeRead => self.notice = None,
            PageEvent::RefusalRead => self.refusal = None,
            PageEvent::Go(layout) => {
                // The workbench needs none of the files that another layout has failed to download.
                self.missing = None;
                self.go(layout);
            }
            PageEvent::Loading(origin, step) => self.load(origin, step),
            PageEvent::Left(layout) => self.leave(layout),
            PageEvent::Loaded => self.navigation.is_loading = false,
            PageEvent::Watching => self.watch_recovery(),
            PageEvent::Scripted => self.scripted(),
            PageEvent::Drawer(drawer) => self.drawer = drawer,
            PageEvent::Story(event) => self.story.follow(event),
            PageEvent::Look(look) => self.show_note(&look.clone().into(), &look.staging()),
            PageEvent::Visiting(is_read) => self.visit(is_read),
            PageEvent::FrameLink(link) => self.frame_link = Some(link),
            // A lesson's violations have opened a drawer, which the task does not need.
            PageEvent::Try(trial) => (self.story.trial, self.drawer) = (trial, None),
            PageEvent::Finished(names) => {
                Rc::make_mut(&mut self.finished).extend(names.iter().cloned());
            }
        }
        // A frame has no workbench.
        if self.is_embedded && self.scene.is_some() {
            self.navigation.layout = Layout::Story;
        }
        self
    }

    /// Returns the selected server, or the first server if none is selected.
    pub(crate) fn looked_at(&self) -> Option<&NodeView> {
        let scene = self.scene.as_ref()?;
        self.selected.and_then(|chosen| scene.node(chosen)).or(scene.nodes.first())
    }

    /// Returns the server that the user has pointed the client at, if this cluster has it.
    pub(crate) fn client_server(&self) -> Option<Node> {
        self.console.at.filter(|node| self.servers.contains(node))
    }

    /// Returns the server that the panel shows. Stages select servers often, so *Storage* keeps the previous one until a
    /// frame has the next.
    pub(crate) fn in_panel(&self) -> Option<&NodeView> {
        let scene = self.scene.as_ref()?;
        let shows_storage = match self.navigation.layout {
            Layout::Welcome => true,
            Layout::Workbench => self.inspected.tab.is_storage(),
            Layout::Story => self.reads_run() && self.inspected.tab.is_storage(),
            Layout::Gallery { .. } | Layout::Course => false,
        };
        let depth = scene.server.as_ref().filter(|depth| shows_storage && depth.storage.is_some());
        depth.and_then(|depth| scene.node(depth.node)).or_else(|| self.looked_at())
    }

    /// Returns that server's details, if the newest frame has them.
    pub(crate) fn depth(&self) -> Option<&Depth> {
        let shown = self.in_panel()?.node;
        self.scene.as_ref()?.server.as_ref().filter(|depth| depth.node == shown)
    }

    /// Updates the server panel's selection, using the server's details from the newest frame.
    fn inspect(&mut self, change: impl FnOnce(&mut Inspected, Option<&Depth>)) {
        let mut inspected = self.inspected.clone();
        change(&mut inspected, self.depth());
        self.inspected = inspected;
    }

    /// Finds the last marker before the current event.
    pub(crate) fn mark_before(&self) -> Option<u64> {
        let event = self.scene.as_ref()?.event;
        self.timeline.mark_before(event).map(|mark| mark.event)
    }

    /// Returns why the layout cannot be shown.
    pub(crate) fn why_missing(&self) -> Option<&Phrase> {
        if let Worker::Missing(why) = &self.worker { Some(why) } else { self.missing.as_ref() }
    }

    /// Returns whether a run is opening, and has no frame yet.
    pub(crate) fn is_starting(&self) -> bool {
        self.scene.is_none() && self.opening != Some(Opening::Waiting)
    }

    /// Returns whether a dialog lies over the screen.
    pub(crate) fn has_dialog(&self) -> bool {
        self.card.is_some() || matches!(self.worker, Worker::Stopped { .. } | Worker::OutOfMemory)
    }

    /// Returns whether something covers the run.
    pub(crate) fn covered(&self) -> bool {
        self.has_dialog() || self.reading.covers()
    }

    /// Returns the data that the worker should include in its frames.
    pub(crate) fn selection(&self) -> Selection {
        let node = self.looked_at().map(|view| view.node);
        if self.navigation.layout == Layout::Welcome {
            let query = Inspected::new(Panel::Storage).query(node, self.engine);
            return Selection { query, has_stages: true, is_by_hand: true, ..Selection::default() };
        }
        let has_stages = self.navigation.layout == Layout::Workbench || self.reads_run();
        let picture = self.picture();
        let mut query = self.inspected.query(node, self.engine);
        if picture.is_some_and(|view| view != View::Inside) {
            let keys = Window { first: 0, rows: 0 };
            query = Query {
                has_storage: false,
                has_sheets: false,
                has_loop: false,
                opened: None,
                keys,
                ..query
            };
        }
        query.message = self.shown_message();
        query.has_storage &= self.challenge().is_none() && self.exercise().is_none();
        query.has_diagram = picture == Some(View::Messages);
        // A challenge on ZooKeeper is about sessions.
        query.has_logs = picture == Some(View::Cluster)
            || self.challenge().is_some() && self.engine.consensus == Consensus::Raft;
        Selection {
            query,
            over_time: self.shows_over_time().then_some(self.over_time.dashed),
            has_stages,
            stops_at_messages: self.navigation.layout == Layout::Workbench,
            hides_future: self.navigation.layout == Layout::Story,
            is_by_hand: has_stages && !self.navigation.is_scripted,
        }
    }

    /// Returns whether the current run was opened from a link or a scenario and has not been saved.
    pub(crate) fn visiting(&self) -> bool {
        matches!(self.storage, Some(StorageStatus::InMemory { why: MemoryReason::Visiting }))
    }

    /// Returns whether the current run is a link's, and has not been saved.
    pub(crate) fn is_shared(&self) -> bool {
        self.visiting() && self.navigation.origin == Origin::Link && !self.navigation.is_recovery()
    }

    /// Returns whether the current run is unsaved, and so is lost when the tab closes.
    pub(crate) fn in_memory(&self) -> bool {
        matches!(self.storage, Some(StorageStatus::InMemory { .. }))
    }

    /// Returns the scenario line that cuts off what is marked, or the selected server. The groups of a partition stay.
    pub(crate) fn partition_line(&self) -> Option<String> {
        let looked_at = self.looked_at()?.node;
        let scene = self.scene.as_ref().filter(|scene| scene.nodes.len() > 1)?;
        if self.marked.is_empty() {
            return Some(format!("isolate {looked_at}"));
        }
        let unmarked = |group: &Vec<Node>| -> Vec<Node> {
            group.iter().copied().filter(|node| !self.marked.contains(node)).collect()
        };
        let rest = scene.groups.iter().map(unmarked).filter(|group| !group.is_empty());
        let marked: Vec<Node> = self.marked.iter().copied().collect();
        let groups: Vec<String> = [marked].into_iter().chain(rest).map(|it| words(&it)).collect();
        (groups.len() > 1).then(|| format!("partition {}", groups.join(" | ")))
    }

    /// Returns the selected message while it is in flight.
    pub(crate) fn picked_message(&self) -> Option<&MessageView> {
        self.messages.iter().find(|message| Some(message.id) == self.picked)
    }

    /// Returns the selected message in words, also after it has arrived.
    pub(crate) fn picked_card(&self) -> Option<&Rc<MessageCard>> {
        self.scene.as_ref()?.card.as_ref().filter(|card| Some(card.hop.id) == self.shown_message())
    }

    /// Returns the message after the selected message.
    pub(crate) fn next_message(&self) -> Option<u64> {
        let after = self.messages.iter().find(|message| Some(message.id) > self.picked);
        after.or(self.messages.first()).map(|message| message.id)
    }

    fn select(&mut self, node: Node) {
        if self.selected != Some(node) {
            self.inspected.release();
        }
        self.selected = Some(node);
    }

    /// A search reports in the drawer of the invariants.
    fn searched(&mut self, search: Option<RunSearch>) {
        self.drawer = search.as_ref().map(|_| Drawer::Invariants).or(self.drawer);
        self.search = search.map(Rc::new);
    }

    /// Scripts written for the workbench must not meet the automatic write of Welcome.
    fn scripted(&mut self) {
        self.navigation.is_scripted = true;
        self.navigation.bare.get_or_insert(Layout::Workbench);
        if self.navigation.layout == Layout::Welcome {
            self.go(Layout::Workbench);
        }
    }

    /// Dismisses the last error, and the notice that the session was restored.
    fn acted(&mut self) {
        self.refusal = None;
        self.opening.take_if(|opening| {
            matches!(opening, Opening::Recovered(recovery) if recovery.damaged.is_empty())
        });
    }

    fn asked(&mut self, line: &str) {
        self.acted();
        self.console_mut().asked(line);
    }

    fn remember(&mut self, line: &str) {
        let draft = self.console.draft.clone();
        self.asked(line);
        self.console_mut().type_in(draft);
    }

    fn console_mut(&mut self) -> &mut Transcript {
        Rc::make_mut(&mut self.console)
    }

    /// Returns the shared link if it has not been copied yet.
    pub(crate) fn new_link(&self) -> Option<&str> {
        match &self.card {
            Some(Card::Share(Share::Made { hash, needs_consent: false, copied: None, .. })) => {
                Some(hash)
            }
            _ => None,
        }
    }

    fn show_sessions(&mut self, list: Vec<web_protocol::StoredSession>) {
        let sessions = match &self.card {
            Some(Card::Sessions(shown)) => shown.refreshed(list),
            _ => Sessions { list, doomed: None },
        };
        self.card = Some(Card::Sessions(Rc::new(sessions)));
    }

    fn doom(&mut self, doomed: Option<web_protocol::SessionId>) {
        if let Some(Card::Sessions(shown)) = &mut self.card {
            let list = shown.list.clone();
            *shown = Rc::new(Sessions { list, doomed });
        }
    }

    fn agree_to_link(&mut self) {
        if let Some(Card::Share(Share::Made { needs_consent, .. })) = &mut self.card {
            *needs_consent = false;
        }
    }

    fn copied(&mut self, done: bool) {
        if let Some(Card::Share(Share::Made { copied, .. })) = &mut self.card {
            *copied = Some(done);
        }
    }
}

fn toggle<T: Ord>(set: &mut Set<T>, member: T) {
    if !set.remove(&member) {
        set.insert(member);
    }
}

fn words(nodes: &[Node]) -> String {
    nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
#[path = "page_tests.rs"]
pub(super) mod tests;

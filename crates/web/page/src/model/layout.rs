//! Chooses the layout, and updates it when another run opens.
//!
//! The layout determines the [`Address`]. `actions::navigation` maps an address back to a run and a layout. An open
//! data directory covers any layout.

use std::rc::Rc;

use phrase::Phrase;
use sim_view::{CrashTestView, Node};

use web_protocol::{Opening, RunKind};

use super::address::{Address, Place};
use super::directory::Directory;
use super::following::{Chosen, View};
use super::inspected::Panel;
use super::over_time::Choice;
use super::page::Page;
use super::scenarios::DRAFT;
use super::story::Story;

/// The first word of a [screen](Page::screen) that has a server and a panel.
const WORKBENCH: &str = "workbench";

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Layout {
    Welcome,
    #[default]
    Workbench,
    Gallery {
        shows_all: bool,
    },
    Course,
    /// The reader of a story or a shared run, or else a challenge or an exercise.
    Story,
}

impl Layout {
    /// Whether it lists stories and shows no run.
    pub(crate) fn is_list(self) -> bool {
        matches!(self, Layout::Gallery { .. } | Layout::Course)
    }
}

/// A panel below the workbench. At most one is open.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Drawer {
    Console,
    Events,
    Invariants,
}

impl Drawer {
    pub(crate) const ALL: [Drawer; 3] = [Drawer::Console, Drawer::Events, Drawer::Invariants];

    /// Returns its name in the markup and in links.
    pub(crate) fn id(self) -> &'static str {
        ["console", "events", "invariants"][self as usize]
    }
}

/// What the address names. What the run is, is its [`RunKind`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) enum Origin {
    /// The user opened it, or has taken it to the workbench.
    #[default]
    User,
    /// The link in the address.
    Link,
    /// The scenario file that `quorarium lab` serves.
    File,
    /// The text in the editor.
    Draft,
    /// A story of the gallery, by its name.
    Story(String),
}

impl Origin {
    pub(crate) fn of_story(name: &str) -> Origin {
        if name == DRAFT { Origin::Draft } else { Origin::Story(name.to_owned()) }
    }

    /// Returns its name in an [`Address::Story`].
    pub(crate) fn story_name(&self) -> Option<&str> {
        match self {
            Origin::Draft => Some(DRAFT),
            Origin::Story(name) => Some(name),
            Origin::User | Origin::Link | Origin::File => None,
        }
    }
}

/// Whether the open run is a recovery that the user has opened from a crash test.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Recovery {
    #[default]
    No,
    Opening,
    Open,
}

/// How far a link has opened.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum LinkState {
    #[default]
    Shown,
    /// The address has a link for the reader, which the worker has yet to open.
    Awaited,
    /// Its sender's screen is restored. A note in its first frame must not replace that.
    Restored,
}

/// What decides the layout.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Navigation {
    pub(crate) layout: Layout,
    /// The layout of the address without a fragment; unknown until the worker has looked for a saved cluster.
    pub(crate) bare: Option<Layout>,
    pub(crate) origin: Origin,
    pub(crate) recovery: Recovery,
    /// What the crash test says about that recovery.
    pub(crate) verdict: Phrase,
    /// The story's crash test that the user has left for that recovery. It opens again on the way back.
    pub(crate) left_test: Option<Rc<CrashTestView>>,
    /// Whether the worker is still opening the story or the file of `origin`.
    pub(crate) is_loading: bool,
    /// Whether a script drives the page. Then the page neither writes nor pauses automatically.
    pub(crate) is_scripted: bool,
    /// Whether the run gets the story layout if it turns out to have narration.
    pub(super) may_be_story: bool,
    pub(super) link: LinkState,
    /// What the workbench showed of the user's saved cluster, as [`Page::screen`] describes it.
    pub(super) own_screen: String,
}

impl Navigation {
    pub(crate) fn is_recovery(&self) -> bool {
        self.recovery != Recovery::No
    }

    /// Notes that another run has opened.
    pub(super) fn follow_recovery(&mut self) {
        self.left_test.take_if(|_| self.recovery == Recovery::No);
        self.recovery =
            if self.recovery == Recovery::Opening { Recovery::Open } else { Recovery::No };
    }
}

impl Page {
    /// Notes that the worker is asked to open a recovery from the crash test.
    pub(super) fn watch_recovery(&mut self) {
        let test = self.scene.as_ref().and_then(|scene| scene.crash_test.clone());
        let cell = test.as_ref().and_then(|test| test.grid.cell(test.selected?));
        self.navigation.verdict = cell.map_or_default(|cell| cell.sentence.clone());
        self.navigation.left_test = test.filter(|_| self.navigation.layout == Layout::Story);
        self.navigation.recovery = Recovery::Opening;
        // The crash test is about one server's files.
        self.chosen.view = Some(View::Inside);
    }

    /// Returns the address of what is shown; none while the link in the address is that address.
    pub(crate) fn address(&self) -> Option<Address> {
        let Navigation { layout, bare, origin, .. } = &self.navigation;
        Some(match (layout, origin) {
            _ if self.reading.covers() => {
                let place = |it: &Directory| Place { tab: it.look, object: it.object.clone() };
                Address::Directory(self.reading.directory().map(place))
            }
            (&Layout::Gallery { shows_all }, _) => Address::Gallery { shows_all },
            (Layout::Course, _) => Address::Course,
            (_, Origin::Link) => return None,
            (Layout::Workbench, _) if self.has_refused_link() => return None,
            (_, Origin::File) => Address::File,
            (Layout::Story, Origin::Draft | Origin::Story(_)) => Address::Story {
                name: origin.story_name()?.to_owned(),
                note: Some(self.story.note).filter(|note| {
                    *note > 0
                        && !origin.story_name().is_some_and(|name| name.contains('/'))
                        && self.challenge().is_none()
                        && self.exercise().is_none()
                }),
            },
            (Layout::Workbench, Origin::Draft) => Address::story(DRAFT),
            _ if bare.is_none_or(|bare| bare == *layout) => Address::Bare,
            (Layout::Welcome, _) => Address::Welcome,
            _ if *bare == Some(Layout::Welcome) => Address::Workbench,
            _ => Address::Bare,
        })
    }

    /// Shows a layout with the run that is open.
    pub(super) fn go(&mut self, layout: Layout) {
        let navigation = &mut self.navigation;
        let keeps_address =
            matches!(navigation.origin, Origin::Link | Origin::File | Origin::Draft)
                && navigation.layout == Layout::Story;
        if layout == Layout::Workbench && !keeps_address {
            navigation.origin = Origin::User;
        }
        (navigation.layout, navigation.is_loading, navigation.may_be_story) =
            (layout, false, false);
        navigation.bare.get_or_insert(Layout::Workbench);
    }

    /// Forgets the open run, and shows a layout without one.
    pub(super) fn leave(&mut self, layout: Layout) {
        self.note_own_screen();
        (self.scene, self.storage, self.opening, self.refusal) = (None, None, None, None);
        self.chosen = Chosen::in_view(None);
        self.missing = None;
        self.navigation.link = LinkState::Shown;
        if self.navigation.origin == Origin::Draft {
            self.navigation.origin = Origin::User;
        }
        self.go(layout);
    }

    /// Shows the layout of a run that the worker is asked to open.
    pub(super) fn load(&mut self, origin: Origin, note: u32) {
        let is_story = origin.story_name().is_some();
        self.leave(if is_story { Layout::Story } else { Layout::Workbench });
        self.navigation.may_be_story = origin == Origin::File;
        self.navigation.is_loading = origin != Origin::Link;
        self.navigation.origin = origin;
        self.story = Story { note, ..Story::default() };
    }

    /// Shows the layout of the link in the address.
    pub(super) fn visit(&mut self, is_read: bool) {
        self.load(Origin::Link, 0);
        if is_read {
            self.navigation.link = LinkState::Awaited;
            self.navigation.layout = Layout::Story;
        }
    }

    /// Remembers the view of the user's cluster before another run opens.
    pub(super) fn note_own_screen(&mut self) {
        if self.scene.is_some() && self.navigation.layout == Layout::Workbench && !self.visiting() {
            self.navigation.own_screen = self.screen();
        }
    }

    /// Returns whether the workbench is on the screen without a run, and no address is opening one.
    pub(crate) fn lacks_run(&self) -> bool {
        let Navigation { layout, origin, bare, .. } = &self.navigation;
        (*layout, origin) == (Layout::Workbench, &Origin::User)
            && bare.is_some()
            && self.scene.is_none()
            && !self.reading.covers()
    }

    /// Returns whether the worker may hold the lock of a saved cluster.
    pub(crate) fn may_hold_lock(&self) -> bool {
        !self.in_memory() && (self.storage.is_some() || self.navigation.layout == Layout::Workbench)
    }

    /// The address keeps a refused link as long as its notice is shown.
    pub(super) fn has_refused_link(&self) -> bool {
        matches!(self.opening, Some(Opening::LinkRefused { .. }))
    }

    /// Chooses the layout for a run that was opened.
    pub(super) fn navigate_to(&mut self, opening: &Opening) {
        let navigation = &mut self.navigation;
        if navigation.is_loading {
            return self.inspected.show(self.engine.inside[0]);
        }
        self.story = Story::default();
        let is_read = std::mem::take(&mut navigation.link) == LinkState::Awaited;
        (navigation.layout, navigation.origin) = match (opening, navigation.layout) {
            // A script has asked for the cluster.
            (_, list) if opening.is_own(self.kind) && list.is_list() => (list, Origin::User),
            (Opening::New, layout) if self.kind == RunKind::Welcome => {
                (if navigation.bare.is_some() { layout } else { Layout::Welcome }, Origin::User)
            }
            (Opening::Link { .. }, _) if is_read => (Layout::Story, Origin::Link),
            (Opening::Link { .. } | Opening::Changed { is_linked: true }, _) => {
                (Layout::Workbench, Origin::Link)
            }
            _ => (Layout::Workbench, Origin::User),
        };
        navigation.bare.get_or_insert(navigation.layout);
        navigation.may_be_story = matches!(opening, Opening::New | Opening::Link { .. })
            && !matches!(self.kind, RunKind::Own | RunKind::Welcome | RunKind::Live(()));
        if let Opening::Link { caption, .. } = opening {
            self.restore(&caption.screen);
            // Unless the sender has seen it in *Share*, the summary is just a comment of the scenario.
            self.story.shows_summary = !caption.screen.is_empty()
                && caption.heading.as_ref().is_none_or(|sent| !sent.summary.is_empty());
            if caption.screen.starts_with(WORKBENCH) && !caption.plays {
                self.navigation.link = LinkState::Restored;
            }
        } else if *opening == Opening::Resumed {
            self.restore(&self.navigation.own_screen.clone());
        }
    }

    /// Describes the screen for a link: `workbench n2 wal console inside` or `story 3`.
    pub(crate) fn screen(&self) -> String {
        if self.navigation.layout == Layout::Story && !self.reads_run() {
            return format!("story {}", self.story.note);
        }
        let view = self.view().map(|view| format!(" {}", view.id()));
        self.workbench_screen(self.drawer) + &view.unwrap_or_default()
    }

    /// Describes the selected server, its panel and a drawer.
    pub(crate) fn workbench_screen(&self, drawer: Option<Drawer>) -> String {
        let server = self.looked_at().map_or("", |server| &server.name);
        let zoom = self.zoom().map(|(from_ns, to_ns)| format!("zoom:{from_ns}:{to_ns}"));
        let words = [self.inspected.detail_id(), self.inspected.form.id().map(str::to_owned), zoom];
        let detail = words.iter().flatten().flat_map(|word| [" ", word]).collect::<String>();
        format!(
            "{WORKBENCH} {server} {} {}{detail}",
            self.inspected.tab.id(),
            drawer.map_or("", Drawer::id)
        )
    }

    /// Restores what [`Page::screen`] wrote, as far as this run has it.
    fn restore(&mut self, screen: &str) {
        let mut words = screen.split(' ');
        if words.next() != Some(WORKBENCH) {
            return;
        }
        let mut word = || words.next().unwrap_or_default();
        let (server, tab, drawer) = (word(), word(), word());
        self.navigation.may_be_story = false;
        self.over_time.choose(Choice::Zoom(screen.split(' ').find_map(|word| {
            let (from_ns, to_ns) = word.strip_prefix("zoom:")?.split_once(':')?;
            Some(from_ns.parse().ok()?..to_ns.parse().ok()?)
        })));
        // Links of earlier releases name a view in the place of the panel, or leave it to their stage.
        let named = screen.rsplit(' ').next().and_then(View::named);
        let of_panel = (tab != Panel::Storage.id()).then_some(View::Inside);
        let view = named.filter(|view| *view != View::Inside).or(View::named(tab));
        self.chosen.view = view.or(named).or(of_panel);
        self.chosen.has_server = self.chosen.view == Some(View::OverTime);
        self.selected = server.strip_prefix('n').and_then(|number| number.parse().ok()).map(Node);
        if let Some(tab) = self.engine.panel_named(tab) {
            self.inspected.show(tab);
            words.for_each(|word| self.inspected.restore_detail(word));
        }
        self.drawer = Drawer::ALL.into_iter().find(|one| one.id() == drawer);
    }
}

#[cfg(test)]
#[path = "layout_tests.rs"]
mod tests;

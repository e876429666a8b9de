//! The table of user actions that have a keyboard shortcut or a fixed button.
//!
//! Buttons, shortcuts, `aria-keyshortcuts` and the help's key list are all generated from this table. To add an action,
//! add a variant to [`Action`], a row here, and its text in `words`.

use gloo_timers::callback::Timeout;
use phrase::Text;
use sim_view::StepsView;

use crate::model::card::Card;
use crate::model::layout::Layout;
use crate::model::page::{Page, PageEvent};
use crate::model::speed::rung;
use crate::model::story::StoryEvent;
use crate::model::view_model::Part;
use crate::words;
use web_protocol::{Command, Move, Playback, Request, Speed};

use super::browser::{PROMPT, close_menu, focus_element, take_focus_along};
use super::time::{play_or_pause, step};
use super::{Actions, site, story};

/// An action. Its discriminant is its index in [`TABLE`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Action {
    Play,
    Undo,
    Back,
    Step,
    MarkBefore,
    MarkAfter,
    Newest,
    Message,
    Faster,
    Slower,
    Select,
    Previous,
    Next,
    PreviousStage,
    NextStage,
    Crash,
    Restart,
    Partition,
    Mark,
    Heal,
    Console,
    StoryBack,
    StoryNext,
    Source,
    Help,
    Close,
    Home,
    Share,
}

/// The definition of an action.
pub(crate) struct Row {
    pub(crate) action: Action,
    /// Shortcut keys, as `KeyboardEvent.key` values.
    pub(crate) keys: &'static [&'static str],
    /// When the shortcuts are active.
    pub(super) free: Free,
    /// The keys as displayed.
    pub(crate) caps: &'static str,
    /// The description in the help. Rows with equal descriptions share a line.
    pub(crate) help: Text,
    /// The button's label, or its accessible name if it has only an icon.
    pub(crate) word: Text,
    /// The button's tooltip.
    pub(crate) title: Option<Text>,
    /// Whether the action is enabled.
    is_possible: fn(&Page) -> bool,
    run: fn(&Now),
}

/// When a shortcut takes precedence over the focused element.
#[derive(Clone, Copy)]
pub(super) enum Free {
    Always,
    /// Except in text fields.
    NoText,
    /// Like `NoText`, and only while nothing covers the page.
    Uncovered,
    /// Like `Uncovered`, but ignores key repeat, so that holding a key injects only one fault.
    Once,
    /// Like `Uncovered`, except inside elements that match this selector.
    Outside(&'static str),
}

/// The context in which an action runs.
struct Now<'a> {
    actions: &'a Actions,
    page: &'a Page,
    /// The key that was pressed; empty for a button.
    key: &'a str,
}

/// Default values for rows: no key and no button.
const NOTHING: Row = Row {
    action: Action::Close,
    keys: &[],
    free: Free::Uncovered,
    caps: "",
    help: Text::of(""),
    word: Text::of(""),
    title: None,
    is_possible: |page| page.scene.is_some(),
    run: |_| {},
};

/// Elements that use the arrow keys for scrolling or navigation. The workbench's panel leaves them to the run.
const SCROLLS: &str =
    "[role=tablist], [role=region], [role=log], [role=tabpanel]:not(.server *), ol, input";
/// Those of them that use the left and right arrows.
const MOVES_SIDEWAYS: &str =
    "[role=tablist], [role=region], [role=log], [role=tabpanel]:not(.server *), .menu, input";

/// All actions, in the order in which the help lists their keys.
pub(crate) static TABLE: [Row; 28] = [
    Row {
        action: Action::Play,
        keys: &[" "],
        free: Free::Outside("button, a"),
        caps: "space",
        help: words::PLAY_HELP,
        run: |now| play_or_pause(now.actions, now.playback().playing),
        ..NOTHING
    },
    Row {
        action: Action::Undo,
        keys: &["u"],
        free: Free::Once,
        caps: "u",
        help: words::play::UNDO_HELP,
        word: words::play::UNDO,
        title: Some(words::play::UNDO_HELP),
        is_possible: |page| page.scene.as_ref().is_some_and(|scene| scene.playback.can_undo),
        run: |now| {
            now.actions.dispatch(PageEvent::Acted);
            now.actions.send(Command::Undo);
        },
    },
    Row {
        action: Action::Back,
        keys: &[","],
        caps: ",",
        help: words::STEP_HELP,
        word: words::BACK,
        is_possible: |page| {
            page.scene.as_ref().is_some_and(|scene| scene.now_ns > scene.playback.span.first_ns)
        },
        run: |now| now.go_to(now.event().checked_sub(1)),
        ..NOTHING
    },
    Row {
        action: Action::Step,
        keys: &["."],
        caps: ".",
        help: words::STEP_HELP,
        word: words::STEP,
        run: |now| step(now.actions),
        ..NOTHING
    },
    Row {
        action: Action::MarkBefore,
        keys: &["["],
        caps: "[",
        help: words::MARKS_HELP,
        word: words::MARK_BEFORE,
        is_possible: |page| page.mark_before().is_some(),
        run: |now| now.go_to(now.page.mark_before()),
        ..NOTHING
    },
    Row {
        action: Action::MarkAfter,
        keys: &["]"],
        caps: "]",
        help: words::MARKS_HELP,
        word: words::MARK_AFTER,
        run: |now| now.actions.send(Command::NextMark),
        ..NOTHING
    },
    Row {
        action: Action::Newest,
        keys: &["n"],
        caps: "n",
        help: words::NEWEST_HELP,
        word: words::NEWEST,
        title: Some(words::NEWEST_TITLE),
        run: |now| now.actions.send(Command::Newest),
        ..NOTHING
    },
    Row {
        action: Action::Message,
        keys: &["m"],
        caps: "m",
        help: words::MESSAGE_HELP,
        run: |now| {
            now.actions.send(Command::Pause);
            now.actions.dispatch(PageEvent::Pick(now.page.next_message()));
        },
        ..NOTHING
    },
    Row {
        action: Action::Faster,
        keys: &["+", "="],
        caps: "+",
        help: words::SPEED_HELP,
        run: |now| now.speed(true),
        ..NOTHING
    },
    Row {
        action: Action::Slower,
        keys: &["-"],
        caps: "−",
        help: words::SPEED_HELP,
        run: |now| now.speed(false),
        ..NOTHING
    },
    Row {
        action: Action::Select,
        keys: &["1", "2", "3", "4", "5", "6", "7", "8", "9"],
        caps: "1…9",
        help: words::SELECT_HELP,
        run: |now| now.select(now.key.parse().map_or(0, |number: usize| number - 1)),
        ..NOTHING
    },
    Row {
        action: Action::Previous,
        keys: &["ArrowUp"],
        free: Free::Outside(SCROLLS),
        caps: "↑",
        help: words::SELECT_HELP,
        run: |now| now.select_beside(now.page.servers.len().wrapping_sub(1)),
        ..NOTHING
    },
    Row {
        action: Action::Next,
        keys: &["ArrowDown"],
        free: Free::Outside(SCROLLS),
        caps: "↓",
        help: words::SELECT_HELP,
        run: |now| now.select_beside(1),
        ..NOTHING
    },
    Row {
        action: Action::PreviousStage,
        keys: &["ArrowLeft"],
        free: Free::Outside(MOVES_SIDEWAYS),
        caps: "←",
        help: words::steps::MOVE_HELP,
        is_possible: |page| moved(page, Move::Previous).is_some(),
        run: |now| moved(now.page, Move::Previous).into_iter().for_each(|it| now.actions.send(it)),
        ..NOTHING
    },
    Row {
        action: Action::NextStage,
        keys: &["ArrowRight"],
        free: Free::Outside(MOVES_SIDEWAYS),
        caps: "→",
        help: words::steps::MOVE_HELP,
        is_possible: |page| moved(page, Move::Next).is_some(),
        run: |now| moved(now.page, Move::Next).into_iter().for_each(|it| now.actions.send(it)),
        ..NOTHING
    },
    Row {
        action: Action::Crash,
        keys: &["c"],
        free: Free::Once,
        caps: "c",
        help: words::CRASH_HELP,
        word: words::CRASH,
        title: Some(words::CRASH_TITLE),
        is_possible: is_up,
        run: |now| now.on_server("crash").into_iter().for_each(|line| now.actions.perform(line)),
    },
    Row {
        action: Action::Restart,
        keys: &["r"],
        free: Free::Once,
        caps: "r",
        help: words::RESTART_HELP,
        word: words::RESTART,
        title: Some(words::RESTART_TITLE),
        is_possible: |page| page.looked_at().is_some() && !is_up(page),
        run: |now| {
            now.on_server("restart").into_iter().for_each(|line| now.actions.play_line(line));
        },
    },
    Row {
        action: Action::Partition,
        keys: &["p"],
        free: Free::Once,
        caps: "p",
        help: words::PARTITION_HELP,
        word: words::ISOLATE,
        is_possible: |page| page.partition_line().is_some(),
        run: |now| {
            // A paused run stays paused, so that the user can write to an isolated leader before the election.
            now.page.partition_line().into_iter().for_each(|line| now.actions.perform(line));
        },
        ..NOTHING
    },
    Row {
        action: Action::Mark,
        keys: &["x"],
        free: Free::Once,
        caps: "x",
        help: words::MARKED_HELP,
        word: words::MARK,
        title: Some(words::MARK_TITLE),
        run: |now| {
            if let Some(node) = now.page.looked_at() {
                now.actions.dispatch(PageEvent::Mark(node.node));
            }
        },
        ..NOTHING
    },
    Row {
        action: Action::Heal,
        keys: &["h"],
        free: Free::Once,
        caps: "h",
        help: words::HEAL_HELP,
        word: words::HEAL,
        title: Some(words::HEAL_TITLE),
        is_possible: |page| page.scene.as_ref().is_some_and(|scene| !scene.is_whole()),
        run: |now| now.actions.play_line("heal".to_owned()),
    },
    Row {
        action: Action::Console,
        keys: &["/", ":"],
        caps: "/",
        help: words::CONSOLE_HELP,
        is_possible: |_| true,
        // The prompt may have to be drawn first.
        run: |_| drop(Timeout::new(0, || focus_element(PROMPT)).forget()),
        ..NOTHING
    },
    Row {
        action: Action::StoryBack,
        keys: &["ArrowLeft", "PageUp"],
        caps: "← PageUp",
        help: words::STORY_BACK_HELP,
        word: words::STORY_BACK,
        run: |now| story::back(now.actions),
        ..NOTHING
    },
    Row {
        action: Action::StoryNext,
        keys: &["ArrowRight", "PageDown"],
        caps: "→ PageDown",
        help: words::STORY_NEXT_HELP,
        word: words::NEXT,
        run: |now| story::next(now.actions),
        ..NOTHING
    },
    Row {
        action: Action::Source,
        keys: &["s"],
        free: Free::Once,
        caps: "s",
        help: words::SOURCE_HELP,
        title: Some(words::SOURCE_TITLE),
        run: |now| match now.page.sources {
            Some(_) => now.actions.dispatch(PageEvent::Sources(None)),
            None => site::show_sources(now.actions),
        },
        ..NOTHING
    },
    Row {
        action: Action::Help,
        keys: &["?"],
        free: Free::NoText,
        word: words::HELP,
        title: Some(words::HELP),
        is_possible: |_| true,
        run: |now| {
            let is_open = matches!(now.page.card, Some(Card::Help));
            let event = if is_open { PageEvent::Close } else { PageEvent::Open(Card::Help) };
            now.actions.dispatch(event);
        },
        ..NOTHING
    },
    Row {
        action: Action::Close,
        keys: &["Escape"],
        free: Free::Always,
        is_possible: |_| true,
        run: close,
        ..NOTHING
    },
    Row {
        action: Action::Home,
        word: words::BACK_TO_MINE,
        is_possible: |page| page.visiting() || page.copies.own_cluster.is_some(),
        run: |now| match now.page.copies.own_cluster {
            Some(own) => super::sessions::do_with(now.actions, own, web_protocol::SessionAct::Open),
            None => _ = now.actions.ask(Request::Return),
        },
        ..NOTHING
    },
    Row {
        action: Action::Share,
        word: words::SHARE,
        is_possible: |_| true,
        run: |now| now.actions.share(),
        ..NOTHING
    },
];

const _: () = {
    let mut place = 0;
    while place < TABLE.len() {
        assert!(TABLE[place].action as usize == place, "the rows are in the order of `Action`");
        place += 1;
    }
};

impl Action {
    /// Finds the action of a key in a layout.
    pub(crate) fn of_key(key: &str, layout: Layout) -> Option<Action> {
        let rows = TABLE.iter().filter(|row| row.keys.contains(&key));
        rows.map(|row| row.action).find(|action| action.has_key_in(layout))
    }

    /// A stray key must not inject a fault into a story during a lecture.
    fn has_key_in(self, layout: Layout) -> bool {
        let is_of_story = matches!(self, Action::StoryBack | Action::StoryNext);
        let is_arrow = matches!(
            self,
            Action::Previous | Action::Next | Action::PreviousStage | Action::NextStage
        );
        matches!(self, Action::Help | Action::Close)
            || match layout {
                Layout::Gallery { .. } | Layout::Course => false,
                Layout::Story => {
                    is_of_story || matches!(self, Action::Console | Action::Source | Action::Select)
                }
                Layout::Welcome => !is_of_story && !is_arrow,
                Layout::Workbench => !is_of_story,
            }
    }

    /// Returns whether its key leaves a layout for the workbench.
    pub(super) fn needs_workbench(self, layout: Layout) -> bool {
        let stays = matches!(self, Action::Help | Action::Close | Action::Play);
        layout == Layout::Welcome && !stays || layout == Layout::Story && self == Action::Console
    }

    pub(crate) fn row(self) -> &'static Row {
        &TABLE[self as usize]
    }

    /// Runs the action if it is enabled. The key is empty for a button click.
    pub(super) fn run(self, actions: &Actions, page: &Page, key: &str) {
        if (self.row().is_possible)(page) {
            (self.row().run)(&Now { actions, page, key });
        }
    }
}

impl Row {
    /// Returns the `aria-keyshortcuts` value.
    pub(crate) fn shortcut(&self) -> Option<&'static str> {
        self.keys.first().map(|key| if *key == " " { "Space" } else { key })
    }
}

/// Returns the keys and the description for each line of the help.
pub(crate) fn keys() -> impl Iterator<Item = (Vec<&'static str>, Text)> {
    let lines = TABLE.chunk_by(|row, next| row.help == next.help);
    let lines = lines.map(|rows| (rows.iter().map(|row| row.caps).collect(), rows[0].help));
    lines.filter(|(_, help)| *help != NOTHING.help)
}

/// The set of enabled actions, for panels without access to the page state.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Possible(u32);

impl Possible {
    /// Evaluates every row.
    pub(crate) fn on(page: &Page) -> Possible {
        let bit = |row: &Row| u32::from((row.is_possible)(page)) << row.action as u32;
        Possible(TABLE.iter().map(bit).sum())
    }

    pub(crate) fn has(self, action: Action) -> bool {
        self.0 & 1 << action as u32 != 0
    }
}

impl Now<'_> {
    fn playback(&self) -> Playback {
        self.page.scene.as_ref().map_or_default(|scene| scene.playback)
    }

    fn event(&self) -> u64 {
        self.page.scene.as_ref().map_or(0, |scene| scene.event)
    }

    fn go_to(&self, event: Option<u64>) {
        if let Some(event) = event {
            self.actions.go_to(event);
        }
    }

    fn speed(&self, up: bool) {
        let Playback { speed, is_auto, .. } = self.playback();
        let speed = if is_auto { Speed::DEFAULT } else { speed };
        self.actions.send(Command::FixedSpeed(rung(speed, up)));
    }

    /// Returns the line of a command for the selected server.
    fn on_server(&self, verb: &str) -> Option<String> {
        self.page.looked_at().map(|view| format!("{verb} {}", view.node))
    }

    /// Selects a server by index.
    fn select(&self, place: usize) {
        if let Some(node) = self.page.servers.get(place) {
            self.actions.dispatch(PageEvent::Select(*node));
            take_focus_along(&format!("server-{node}"));
        }
    }

    /// Moves the selection around the ring by an offset.
    fn select_beside(&self, places: usize) {
        let at = self.page.looked_at().map_or(0, |node| node.node.index());
        if let Some(place) = (at + places).checked_rem(self.page.servers.len()) {
            self.select(place);
        }
    }
}

/// Returns the command that goes to the previous or next stage. In the view *Over time*, it goes to a mark.
pub(super) fn moved(page: &Page, to: Move) -> Option<Command> {
    let is_next = to == Move::Next;
    if let Some(chart) = page.chart() {
        let at_ns = if is_next { chart.next_ns() } else { chart.previous_ns() };
        return at_ns.map(|at_ns| Command::SeekTime { at_ns });
    }
    let steps = steps(page)?;
    (if is_next { steps.has_next } else { steps.has_previous }).then_some(Command::Go(to))
}

fn steps(page: &Page) -> Option<&StepsView> {
    page.scene.as_ref().filter(|scene| scene.crash_test.is_none())?.steps.as_deref()
}

fn is_up(page: &Page) -> bool {
    page.looked_at().is_some_and(|node| Part::of(node).is_up())
}

/// Closes the topmost menu, dialog or drawer.
fn close(Now { actions, page, .. }: &Now) {
    match page {
        _ if close_menu() => {}
        Page { card: Some(_), .. } => actions.dispatch(PageEvent::Close),
        Page { reading, .. } if reading.covers() => actions.directory_viewer().close(),
        _ if page.reads_run() && page.story.lists_steps => {
            actions.dispatch(PageEvent::Story(StoryEvent::ListSteps(false)));
        }
        Page { refusal: Some(_), .. } => actions.dispatch(PageEvent::RefusalRead),
        _ if let Some(&StepsView { form: Some(_), branch, .. }) = steps(page) => {
            actions.try_to(Request::EditSteps(branch, web_protocol::StepsAct::Close));
        }
        Page { picked: Some(_), .. } => actions.dispatch(PageEvent::Pick(None)),
        Page { marked, drawer, inspected, navigation, .. } if marked.is_empty() => {
            let parent = inspected
                .parent()
                .filter(|_| drawer.is_none() && navigation.layout == Layout::Workbench);
            actions.dispatch(parent.map_or(PageEvent::Drawer(None), PageEvent::OpenDetail));
        }
        Page { marked, .. } => {
            marked.iter().for_each(|node| actions.dispatch(PageEvent::Mark(*node)));
        }
    }
}

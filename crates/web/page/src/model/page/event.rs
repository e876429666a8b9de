//! The events that [`Page::after`](super::Page::after) applies.

use std::rc::Rc;

use phrase::Phrase;
use sim_view::{Look, Node, Window};
use web_protocol::Event;
use web_protocol::search::Finding;

use super::Theme;
use crate::model::card::Card;
use crate::model::course::Finished;
use crate::model::directory::ReadingEvent;
use crate::model::draft::Draft;
use crate::model::following::View;
use crate::model::inspected::{Detail, Form, Panel};
use crate::model::layout::{Drawer, Layout, Origin};
use crate::model::over_time::Choice;
use crate::model::scenarios::Scenario;
use crate::model::search::RunSearch;
use crate::model::sources::Source;
use crate::model::story::StoryEvent;
use crate::model::unsaved::Reminder;
use crate::model::view_model::ViewFrame;

/// An event that changes the UI state.
#[derive(Debug)]
pub(crate) enum PageEvent {
    /// The worker sent an event.
    Worker(Event),
    /// The worker sent a frame.
    Frame(Box<ViewFrame>),
    /// The worker failed to start, for this reason.
    Failed(String),
    /// The worker could not be downloaded, for this reason.
    WorkerMissing(Phrase),
    /// A file that the layout needs could not be downloaded, for this reason.
    Missing(Phrase),
    /// A server was chosen, and stays selected.
    Select(Node),
    /// A server is selected until a stage is about another one.
    Follow(Node),
    /// The list of steps was unfolded, or folded again.
    Unfold(bool),
    /// A view was chosen.
    View(View),
    /// Something was done in the reader, a challenge or an exercise.
    Story(StoryEvent),
    /// The user goes to a note with this picture.
    Look(Look),
    /// The worker is asked to open the link in the address, for the reader or else for the workbench.
    Visiting(bool),
    /// A frame has a link to what it shows.
    FrameLink(String),
    /// Something was chosen in the view *Over time*.
    OverTime(Choice),
    /// A server was marked or unmarked for the next partition.
    Mark(Node),
    /// The server shows another panel, in whichever tab is open.
    Show(Panel),
    /// A row of a detailed panel was chosen in a picture.
    OpenDetail(Detail),
    /// Another form was chosen for the selected record or page.
    ShowAs(Form),
    /// The Secrets and passwords in records and pages were revealed, or masked again.
    Reveal(bool),
    /// A byte of the selected record or page was chosen.
    PickByte(u64),
    /// An entry of the raft log was chosen.
    PickEntry(u64),
    /// The user started a task.
    Acted,
    /// Source links were enabled or disabled.
    Sources(Option<Vec<Source>>),
    /// The history of a key was opened or closed.
    ToggleKey(String),
    /// A compaction preview started or ended.
    Cut(Option<i64>),
    /// The key history was scrolled to end at this revision. `None` selects the newest.
    Until(Option<i64>),
    /// The list was scrolled.
    Scroll(Window),
    /// The prompt's text changed.
    Type(String),
    /// The prompt's target server changed. `None` picks any available server.
    Prompt(Option<Node>),
    /// A line was sent.
    Asked(String),
    /// A pasted line has run. The user may be typing the next one already.
    Remember(String),
    /// Recall the previous history entry.
    Older,
    /// Recall the next history entry.
    Newer,
    /// A card was opened in place of the one that was open.
    Open(Card),
    /// The card was closed.
    Close,
    /// A dialog's task finished. The dialog closes unless another dialog has replaced it.
    Done(fn(&Card) -> bool),
    /// Copying the link succeeded or failed.
    Copied(bool),
    /// The user wants the link, although it has the requests of real clients.
    AgreeToLink,
    /// A session deletion awaits confirmation, or was canceled.
    Doom(Option<web_protocol::SessionId>),
    /// A session's deletion was confirmed.
    Deleting(web_protocol::SessionId),
    /// The user has asked for these sessions, or has changed one.
    Sessions(Vec<web_protocol::StoredSession>),
    /// The scenarios were loaded.
    Scenarios(Rc<Vec<Scenario>>),
    /// The editor's text changed. `None` resets it to the current run.
    Draft(Option<Draft>),
    /// The open run is the draft, which has no steps.
    DraftInWorkbench,
    /// The warning that this browser deletes saved clusters is shown, or was read.
    DeletionWarned(bool),
    /// An event for the open data directory.
    Reading(ReadingEvent),
    /// The language changed, so everything must render again.
    Language,
    /// A theme was chosen.
    Theme(Theme),
    /// A search started, or its result was dismissed.
    Search(Option<RunSearch>),
    /// The search reported a result.
    Found(Finding),
    /// A message was selected or deselected.
    Pick(Option<u64>),
    /// The user dismissed the notice about how the session opened.
    OpeningRead,
    /// The user dismissed the worker's warning about the open run.
    NoticeRead,
    /// A request was rejected, for this reason.
    Refused(Phrase),
    /// The user dismissed the notice about a rejected request.
    RefusalRead,
    /// The user dismissed a notice about unsaved changes or a branch.
    Dismiss(Reminder),
    /// Another layout shows the open run.
    Go(Layout),
    /// The user has left the open run for this layout.
    Left(Layout),
    /// The user has left the open run for a link, the file of `lab`, or a story at a note.
    Loading(Origin, u32),
    /// That file or story has opened.
    Loaded,
    /// The worker is asked to open a recovery from the crash test.
    Watching,
    /// A script has called the page's API.
    Scripted,
    /// A drawer was opened, or the open one was closed.
    Drawer(Option<Drawer>),
    /// The user starts or closes a lesson's task.
    Try(Option<crate::model::story::Trial>),
    /// These lessons and challenges are finished too.
    Finished(Finished),
}

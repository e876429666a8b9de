//! The stages of a step: the moments at which playback holds, and what it says there.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

use crate::base::Node;
use crate::{Claim, Label, Stage, StageName, Task};

/// One moment of an action.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StageView {
    /// Its kind.
    pub name: StageName,
    /// What has happened and why, in at most 20 words.
    pub sentence: Phrase,
    /// What the sentence claims.
    pub claims: Vec<Claim>,
    /// The write that the sentence names.
    pub label: Option<Label>,
    /// The upstream call that does this.
    pub call: Option<Call>,
    /// The server that acts.
    pub node: Option<Node>,
    /// What the pictures show.
    pub picture: Picture,
    /// The boxes of its server in which it happens.
    pub places: Vec<Place>,
    /// Where the stage is told.
    pub scope: Scope,
}

/// A box in the picture of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Place {
    /// The log in memory.
    Log,
    /// The buffer of ZooKeeper's log file.
    Buffer,
    /// The key index with its batch, or the data tree.
    State,
    /// The log files.
    Wal,
    /// The snapshot files.
    Snapshots,
    /// The database.
    Database,
}

/// Where a stage is told. The opened database has finer stages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Scope {
    /// In every picture.
    Everywhere,
    /// Unless the database is open.
    #[default]
    Overview,
    /// Only while the database is open.
    Database,
}

/// A call of an upstream function.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Call {
    /// The function, as `www/sources.txt` names it.
    pub function: String,
    /// Its arguments in this run.
    pub arguments: String,
    /// The branch that it takes, or its result.
    pub branch: Phrase,
}

/// What the pictures show at a stage. One event can have several stages, and an earlier one must not show a later one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Picture {
    /// The cluster after the event. Storage stays with the selected server.
    Cluster,
    /// The stage's server after the event.
    Server,
    /// That server, with its log files as they were before the event.
    BeforeWrite,
    /// The same, with the event's new records still in the log's buffer.
    Buffered,
    /// That server, with its keys as they were before the event.
    BeforeApply,
    /// That server, with its meta pages as they were before the event.
    BeforeMeta,
    /// That server at a stage of its startup.
    Startup(Stage),
}

impl StageView {
    /// Creates a stage that happens inside a server.
    #[must_use]
    pub fn inside(node: Node, name: StageName, sentence: Phrase) -> StageView {
        StageView { picture: Picture::Server, ..StageView::of_cluster(Some(node), name, sentence) }
    }

    /// Creates a stage that the cluster picture shows.
    #[must_use]
    pub fn of_cluster(node: Option<Node>, name: StageName, sentence: Phrase) -> StageView {
        StageView {
            name,
            sentence,
            claims: Vec::new(),
            label: None,
            call: None,
            node,
            picture: Picture::Cluster,
            places: Vec::new(),
            scope: Scope::Everywhere,
        }
    }

    /// Adds the upstream call.
    #[must_use]
    pub fn calling(
        self,
        function: &str,
        arguments: impl Into<String>,
        branch: Phrase,
    ) -> StageView {
        let call = Call { function: function.to_owned(), arguments: arguments.into(), branch };
        StageView { call: Some(call), ..self }
    }

    /// Adds claims of the sentence.
    #[must_use]
    pub fn claiming(mut self, claims: impl IntoIterator<Item = Claim>) -> StageView {
        self.claims.extend(claims);
        self
    }

    /// Tells the stage only in one scope.
    #[must_use]
    pub fn only_in(self, scope: Scope) -> StageView {
        StageView { scope, ..self }
    }

    /// Names the boxes in which the stage happens.
    #[must_use]
    pub fn at(self, places: &[Place]) -> StageView {
        StageView { places: places.to_vec(), ..self }
    }

    /// Chooses another picture.
    #[must_use]
    pub fn showing(self, picture: Picture) -> StageView {
        StageView { picture, ..self }
    }
}

/// The step at the displayed time, as far as it has played.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "each is shown independently")]
pub struct ActionView {
    /// Tells one action from the next.
    pub number: u32,
    /// Whether the step comes from the scenario, and not from what the user has just done.
    pub is_replayed: bool,
    /// Whether its purpose is a power cut.
    pub is_crash: bool,
    /// Counts the times that the user has gone to a stage.
    pub visits: u32,
    /// The scenario line that ran last.
    pub line: String,
    /// The names of all stages.
    pub names: Vec<Phrase>,
    /// The last stage that was reached, and its position from 0.
    pub stage: Option<(usize, StageView)>,
    /// The message that arrives at the displayed moment, in the views that show messages.
    pub arrival: Option<Box<ArrivalView>>,
    /// Whether the action has played to its end.
    pub is_over: bool,
    /// Whether to offer a crash test of the action.
    pub can_test: bool,
    /// Why the last task was not possible.
    pub refusal: Option<Phrase>,
    /// The last task, if it waits for the user's consent.
    pub offer: Option<Offer>,
    /// The lines of the previous task that have not run, because this action has interrupted it.
    pub dropped: Vec<String>,
    /// The line that *Undo* has just taken back, and the server that it names.
    pub undone: Option<(String, Option<Node>)>,
    /// For a read in the past: the nanoseconds that its copy of the world ran through, and its last sentence.
    pub past_read: Option<(std::ops::Range<u64>, Phrase)>,
    /// The servers that are not running, each with what would bring it back.
    pub remedies: Vec<(Node, Remedy)>,
}

impl ActionView {
    /// Returns what the sentence is about: an arrival, or else the last stage.
    pub fn told(&self) -> Option<&StageView> {
        let effect = self.arrival.as_ref().and_then(|arrival| arrival.effect.as_ref());
        effect.or(self.stage.as_ref().map(|(_, stage)| stage))
    }
}

/// A message at its end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArrivalView {
    /// The message.
    pub card: crate::MessageCard,
    /// The same, as the picture of the logs draws it.
    pub transit: crate::Transit,
    /// What its receiver does, and why. `None` if a stage of the same event says that.
    pub effect: Option<StageView>,
}

/// A task that would change the user's data in a way that its button does not say.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offer {
    /// The task.
    pub task: Task,
    /// What it would change, and why.
    pub sentence: Phrase,
    /// The label of the button that accepts.
    pub button: Phrase,
}

/// What brings back a server that is not running.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Remedy {
    /// A restart.
    Restart,
    /// A repair or a replacement, because the server refuses its files.
    Repair,
}

//! A step in a form that can be changed, and the changes.

use phrase::{Phrase, say};
use serde::{Deserialize, Serialize};
use sim::scenario::{Action, ClusterSpec, Context, Fault, Scenario, parse_command, read_command};
use sim::view::{Anchor, StepChange, StepOutcome};

use crate::steps::notes::Notes;
use crate::steps::{Commentary, Group, StepKey, Steps};

/// One step of an edited run. It is stored in a [`Commentary`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::steps) struct Template {
    /// The step in the edited run. A step that is left out has the key of the last step before it.
    pub(in crate::steps) key: Option<StepKey>,
    pub(super) now: Version,
    /// An added step has none.
    pub(super) original: Option<Version>,
    /// The original time since the first line of the step before it.
    pub(super) gap_ns: u64,
    /// The original group.
    pub(super) group: Option<Group>,
    pub(super) was: Was,
    /// Whether the last replay did not have the stage of its anchor.
    pub(super) is_stage_gone: bool,
    /// The notes, while the step is not part of a run.
    pub(super) notes: Option<Notes>,
}

/// A step's outcome in the original run. The first two variants have the encoding of 0.9.0's `Option<Phrase>`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Was {
    /// The step is added, or its outcome was still open.
    #[default]
    Open,
    /// Words do not show every difference, so a [`Migration`](super::Migration) replaces them.
    Words(Phrase),
    Outcome(StepOutcome),
    /// The original was too large for that migration.
    Lost,
}

impl Was {
    pub(super) fn of(outcome: Option<StepOutcome>) -> Was {
        outcome.map_or(Was::Open, Was::Outcome)
    }

    pub(super) fn outcome(&self) -> Option<&StepOutcome> {
        if let Was::Outcome(outcome) = self { Some(outcome) } else { None }
    }
}

/// What a change can affect.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Version {
    /// At least one command, each with its time since the start of the step.
    pub(super) commands: Vec<(u64, String)>,
    pub(super) anchor: Option<Anchor>,
    pub(super) is_left_out: bool,
}

impl Template {
    pub(in crate::steps) fn runs(&self) -> bool {
        !self.now.is_left_out
    }

    /// Lists the times of its lines in the edited run.
    pub(in crate::steps) fn times(&self) -> impl Iterator<Item = u64> {
        let key = self.key.filter(|_| self.runs());
        self.now.commands.iter().filter_map(move |(after_ns, _)| key?.at_ns.checked_add(*after_ns))
    }

    /// Returns the anchor of a step of the run, if the last replay has missed its stage or has not, as asked.
    pub(in crate::steps) fn anchor(&self, is_gone: bool) -> Option<(StepKey, &Anchor)> {
        let key = self.key.filter(|_| self.runs() && self.is_stage_gone == is_gone);
        key.zip(self.now.anchor.as_ref())
    }

    pub(super) fn is_changed(&self) -> bool {
        self.original.as_ref().map_or(self.runs(), |original| *original != self.now)
    }

    pub(in crate::steps) fn has_other_commands(&self) -> bool {
        self.original.as_ref().is_some_and(|original| original.commands != self.now.commands)
    }

    /// Takes the timing of another template, because an action has put a new step before this step.
    pub(super) fn timed_like(mut self, other: &Template) -> Template {
        if let Some(original) =
            self.original.as_mut().filter(|original| original.anchor == self.now.anchor)
        {
            original.anchor.clone_from(&other.now.anchor);
        }
        self.now.anchor.clone_from(&other.now.anchor);
        Template { gap_ns: other.gap_ns, ..self }
    }

    /// Returns a step that is left out, without anything that the app would present as its own words.
    pub(in crate::steps) fn for_link(&self) -> Option<Template> {
        (!self.runs() && !self.now.commands.is_empty()).then(|| {
            let now = self.now.clone();
            let original = self.original.as_ref().map(|_| now.clone());
            let notes = self.notes.as_ref().and_then(Notes::written);
            Template { now, original, notes, was: Was::Open, is_stage_gone: false, ..self.clone() }
        })
    }

    /// Parses the commands. A command that adds a machine lets the later ones name it.
    pub(super) fn actions(&self, context: &mut Context) -> Result<Vec<Action>, Phrase> {
        let mut actions = Vec::new();
        for (_, command) in &self.now.commands {
            let action = parse_command(command, *context).map_err(|error| error.message())?;
            // Its faults would become steps that no template describes.
            if matches!(&action, Action::Fault(Fault::Chaos(plan)) if !plan.is_drawn) {
                return Err(say!("`chaos` makes many steps; enter it at the prompt"));
            }
            context.nodes = context.nodes.max(action.machines_needed());
            actions.push(action);
        }
        Ok(actions)
    }
}

impl Steps {
    /// Returns the template of a step, unless the step is newer than the last edit or has lost lines since.
    pub(super) fn template<'a>(
        &self,
        commentary: &'a Commentary,
        index: usize,
    ) -> Option<&'a Template> {
        let (lines, key) = (&self.get(index)?.lines, self.key(index));
        let template = commentary
            .templates
            .get(commentary.templates.partition_point(|template| template.key < key))?;
        let is_whole = template.now.commands.len() as u64 == lines.end - lines.start;
        (template.key == key && template.runs() && is_whole).then_some(template)
    }

    /// Lists the steps that are left out just before a step, or after the last one.
    pub(super) fn left_out_before<'a>(
        &self,
        commentary: &'a Commentary,
        index: usize,
    ) -> impl Iterator<Item = &'a Template> + use<'a> {
        let (previous, own) =
            (index.checked_sub(1).and_then(|index| self.key(index)), self.key(index));
        let later = &commentary.templates
            [commentary.templates.partition_point(|template| template.key < previous)..];
        later
            .iter()
            .take_while(move |template| own.is_none() || template.key < own)
            .filter(|template| !template.runs())
    }
}

pub(super) fn no_such_step() -> Phrase {
    say!("The run no longer has this step.")
}

/// Applies a change, and returns the position of its template.
pub(super) fn apply(
    templates: &mut Vec<Template>,
    frame: &mut Scenario,
    change: &StepChange,
    target: Option<StepKey>,
) -> Result<Option<usize>, Phrase> {
    let found = match change {
        StepChange::Setting(setting) => return set(frame, setting).map(|()| None),
        StepChange::PutBack(nth) => {
            (0..templates.len()).filter(|at| !templates[*at].runs()).nth(*nth)
        }
        StepChange::Commands(..)
        | StepChange::Stage(..)
        | StepChange::LeaveOut(_)
        | StepChange::Insert(..) => {
            templates.iter().position(|template| template.runs() && template.key == target)
        }
    };
    let (mut at, context) = (found.ok_or_else(no_such_step)?, frame.cluster.context());
    let now = &mut templates[at].now;
    match change {
        StepChange::Commands(_, texts) => {
            let times = now.commands.iter().map(|(after_ns, _)| *after_ns);
            now.commands = commands(times.zip(texts), context)?;
        }
        StepChange::Stage(_, anchor) => now.anchor.clone_from(anchor),
        StepChange::LeaveOut(_) | StepChange::PutBack(_) => now.is_left_out = !now.is_left_out,
        StepChange::Insert(_, text) => {
            let now = Version { commands: commands([(0, text)], context)?, ..Version::default() };
            let interrupts =
                |template: &&Template| template.now.anchor.is_some() || !template.runs();
            at += 1 + templates[at + 1..].iter().take_while(interrupts).count();
            templates.insert(at, Template { now, ..Template::default() });
        }
        StepChange::Setting(_) => unreachable!("a setting has no template"),
    }
    Ok(Some(at))
}

/// Brings typed commands into the form that a run records. The replay reports those that do not parse.
fn commands<'a>(
    typed: impl IntoIterator<Item = (u64, &'a String)>,
    context: Context,
) -> Result<Vec<(u64, String)>, Phrase> {
    let recorded = |text: &str| {
        read_command(text, context).map_or_else(|_| text.to_owned(), |it| it.to_string())
    };
    let typed = typed.into_iter().filter(|(_, text)| !text.trim().is_empty());
    let all: Vec<_> = typed.map(|(after_ns, text)| (after_ns, recorded(text.trim()))).collect();
    if all.is_empty() { Err(say!("A step needs a command.")) } else { Ok(all) }
}

fn set(frame: &mut Scenario, setting: &str) -> Result<(), Phrase> {
    let was_ensemble = frame.cluster.context().has_connections();
    frame.cluster = match setting.split_once('=') {
        Some((key, "")) => without(&frame.cluster, key)?,
        _ => frame.cluster.with(setting)?,
    };
    // An initial log may belong to a server that is gone.
    Scenario::parse(&frame.cluster.to_string()).map_err(|error| error.message())?;
    if frame.cluster.context().has_connections() == was_ensemble {
        Ok(())
    } else {
        Err(say!(
            "A run cannot change between one ZooKeeper server and an ensemble. Create a new cluster."
        ))
    }
}

/// Returns a cluster with the default of a setting.
fn without(cluster: &ClusterSpec, key: &str) -> Result<ClusterSpec, Phrase> {
    let parsed = Scenario::parse(&cluster.line_without(key)).map_err(|error| error.message())?;
    Ok(ClusterSpec { logs: cluster.logs.clone(), ..parsed.cluster })
}

//! Makes links to the displayed point in time. A link has the run's scenario with its notes, its groups, and what the
//! sender saw. It has nothing that the sender has taken out of the run, unless the sender asks for the original.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use phrase::{Phrase, Say as _, say};
use sim::link::Link;
use sim::scenario::{Action, Line, Scenario, Statement};
use sim::view::Heading;
use sim_tools::steps::{Commentary, FaultStages, Group, Groups, NoteLine};
use web_protocol::{Answer, Caption, Refusal};

use super::Run;
use crate::position::EventId;

/// Later events cannot be linked, because replaying to them would take minutes.
pub const MOMENT_MAX: u64 = 20_000_000;

/// What a link has of the steps that are left out, and of the commands that are commented out.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Original {
    Omitted,
    Included,
}

impl Run {
    /// Opens a link's run, which then seeks to the link's point in time. Also returns what the sender has added.
    pub fn of_link(link: &Link) -> Result<(Run, Caption), Phrase> {
        let mut caption = Caption::decode(&link.view);
        // If the groups cannot be read, each line is a step.
        let bytes = STANDARD_NO_PAD.decode(std::mem::take(&mut caption.groups)).unwrap_or_default();
        let (groups, rest) = postcard::take_from_bytes::<Vec<Group>>(&bytes).unwrap_or_default();
        let (left_out, rest) = postcard::take_from_bytes::<Commentary>(rest).unwrap_or_default();
        let stages =
            postcard::from_bytes(rest).unwrap_or_else(|_| FaultStages::of_released(&groups));
        let mut run = Run::with_groups(&link.scenario, Groups::from(groups))?;
        let commentary = run.journal.commentary_mut(run.branch());
        commentary.add_linked(&left_out);
        commentary.stages.add_linked(stages);
        let Heading { title, summary } = caption.heading.clone().unwrap_or_default();
        for (own, sent) in
            [(&mut commentary.heading.title, title), (&mut commentary.heading.summary, summary)]
        {
            if !sent.is_empty() {
                *own = sent;
            }
        }
        // The moves of a challenge say where its link opens.
        if !run.is_attempt() {
            run.player.look_for(None, EventId(link.moment));
        }
        Ok((run, caption))
    }

    /// Shows what a link's sender saw, once the run has reached the link's point in time.
    pub fn show_linked(&mut self, caption: &Caption) {
        self.update_steps();
        if caption.plays {
            if self.is_narrated() || self.commentary().has_notes() {
                self.go_to_note(1, false);
            } else if !self.is_attempt() {
                self.player.look_for(None, EventId(0));
                self.play(None);
            }
            return;
        }
        if !self.is_narrated() {
            if let Some(time) = self.list.open_linked(&self.player, caption.stage) {
                self.player.set_clock(time);
            }
            if let Some(test) = &caption.crash_test {
                self.open_linked_crash_test(test);
            }
        }
        if let Some(number) = caption.note {
            self.choose_note(number);
        }
        // Several notes can share an event.
        if let Some(note) = caption.note() {
            self.player.go_to_note(note, false);
        }
    }

    fn encode_groups(&self, original: Original) -> String {
        let groups = self.commentary().groups_for_link(self.journal.groups(self.branch()));
        let commentary = match original {
            Original::Omitted => Commentary::default(),
            Original::Included => self.commentary().left_out_for_link(),
        };
        let has_left_out = commentary != Commentary::default();
        if groups.is_empty() && !has_left_out {
            return String::new();
        }
        let stages = self.commentary().stages_for_link(has_left_out);
        let bytes = postcard::to_vec(&(groups, commentary, stages));
        STANDARD_NO_PAD.encode(bytes.expect("plain data encodes"))
    }

    /// Returns the scenario with the lines that a task has yet to enter, so that a link has the whole step.
    pub(super) fn whole_scenario(&self) -> Scenario {
        let mut scenario = self.scenario();
        for planned in self.list.planned() {
            insert_line(&mut scenario, planned.at_ns, &planned.action);
        }
        scenario
    }

    /// Returns a link to the displayed point in time.
    pub fn link(&self) -> Result<String, Refusal> {
        self.link_with(
            Caption::of_groups(&self.encode_groups(Original::Omitted)),
            Original::Omitted,
        )
    }

    /// Returns the link for a report of a bug in the engine, which is shown without a question.
    pub fn link_for_report(&self) -> Option<String> {
        (!self.has_real_traffic()).then(|| self.link().ok())?
    }

    /// Returns the links that also restore the sender's layout and selection.
    pub fn share(&self, screen: &str) -> Result<Answer, Refusal> {
        let needs_consent = self.has_real_traffic();
        if let Some(link) = self.share_crash_test(screen) {
            return Ok(Answer::Shared { link: link?, with_original: None, needs_consent });
        }
        let link = self.share_run(screen, Original::Omitted)?;
        // The original can make a link too long. The choice is not offered then.
        let with_original = self.share_run(screen, Original::Included).ok();
        let with_original = with_original.filter(|other| *other != link);
        Ok(Answer::Shared { link, with_original, needs_consent })
    }

    fn share_run(&self, screen: &str, original: Original) -> Result<String, Refusal> {
        let notes = self.list.narration(&self.player, self.commentary());
        let mut caption = Caption {
            screen: screen.to_owned(),
            stage: self.list.shown_place(&self.player),
            note: notes.filter(|it| !it.is_between).map(|it| it.number as usize),
            groups: self.encode_groups(original),
            ..Caption::default()
        };
        if self.is_narrated() || self.is_attempt() {
            let own = &self.commentary().heading;
            caption.heading = (*own != self.scenario().title_and_summary()).then(|| own.clone());
        }
        self.link_with(caption.encode(), original)
    }

    fn link_with(&self, view: String, original: Original) -> Result<String, Refusal> {
        let event = self.shown().event();
        if event > MOMENT_MAX {
            let message = say!("it has {event} events, and a link replays at most {MOMENT_MAX}");
            return Err(Refusal::NotPossible { message });
        }
        if !self.kind.rules().is_shareable {
            return Err(not_replayable());
        }
        let fingerprint = (!self.is_attempt()).then(|| self.shown().fingerprint());
        let event = if self.is_attempt() { 0 } else { event };
        let scenario = self.with_notes(self.whole_scenario());
        let link = match original {
            Original::Omitted => Link::new(scenario, event, fingerprint, view),
            Original::Included => Link::verbatim(scenario, event, fingerprint, view),
        };
        link.encode().map_err(|error| Refusal::Link { message: error.say() })
    }
}

/// Adds an action to a scenario, after the lines up to its time.
pub(super) fn insert_line(scenario: &mut Scenario, at_ns: u64, action: &Action) {
    let is_earlier = |line: &Line| match line.statement {
        Statement::At(own_ns, _) | Statement::Say(own_ns, ..) => own_ns <= at_ns,
        Statement::Comment(_) | Statement::AtEnd(_) | Statement::End(_) => false,
    };
    let place = scenario.lines.iter().rposition(is_earlier).map_or(0, |last| last + 1);
    scenario
        .lines
        .insert(place, Line { number: 0, statement: Statement::At(at_ns, action.clone()) });
}

pub(super) fn not_replayable() -> Refusal {
    let message = say!("it cannot be replayed from its actions alone, and a link carries no disks");
    Refusal::NotPossible { message }
}

/// Gives a link the sender's words, and says whether it plays.
pub fn captioned(link: &str, Caption { heading, plays, .. }: Caption) -> Result<Answer, Refusal> {
    let link = Link::decode(link).and_then(|mut link| {
        let mut caption = Caption { plays, ..Caption::decode(&link.view) };
        if NoteLine::is_story(&link.scenario) || link.scenario.challenge.is_some() {
            caption.heading = heading.filter(|own| *own != link.scenario.title_and_summary());
        } else if let Some(heading) = heading {
            link.scenario.set_title_and_summary(&Heading::new(&heading.title, &heading.summary));
        }
        Link { view: caption.encode(), ..link }.encode()
    });
    link.map(Answer::Link).map_err(|error| Refusal::Link { message: error.say() })
}

/// Returns the scenario that a link carries.
pub fn link_text(link: &str) -> Result<Answer, Refusal> {
    let link = Link::decode(link).map_err(|error| Refusal::Link { message: error.say() })?;
    Ok(Answer::Text(link.scenario.to_string()))
}

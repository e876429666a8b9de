//! Makes links to the displayed point in time. A link has the run's scenario, its groups and notes, and what the
//! sender saw. It has nothing that the sender has taken out of the run, unless the sender asks for the original.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use phrase::{Phrase, Say as _, say};
use sim::link::Link;
use sim::scenario::{Line, Scenario, Statement};
use sim_tools::steps::{Commentary, Group, Groups};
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
        let mut run = Run::open(&link.scenario)?;
        let mut caption = Caption::decode(&link.view);
        if !Caption::is_in(&link.view) && !run.is_narrated() {
            // `quorarium link` adds no caption. A story shows its title anyway.
            caption.title = Caption::titled(link.scenario.title().unwrap_or_default()).title;
        }
        run.restore_caption(&caption);
        caption.groups.clear();
        // The moves of a challenge say where its link opens.
        if !run.is_attempt() {
            run.player.look_for(None, EventId(link.moment));
        }
        Ok((run, caption))
    }

    /// Shows what a link's sender saw, once the run has reached the link's point in time.
    pub fn show_linked(&mut self, caption: &Caption) {
        if caption.plays {
            if !self.is_attempt() {
                self.player.look_for(None, EventId(0));
                self.play(None);
            }
            return;
        }
        if !self.is_narrated() {
            self.update_steps();
            if let Some(time) = self.list.open_linked(&self.player, caption.stage) {
                self.player.set_clock(time);
            }
            if let Some(test) = &caption.crash_test {
                self.open_linked_crash_test(test);
            }
        }
        // Several stops can share an event.
        if let Some(stop) = caption.step() {
            self.player.go_to_stop(stop, false);
        }
    }

    /// Takes the groups and the commentary of a link. If they cannot be read, each line is a step.
    pub fn restore_caption(&mut self, caption: &Caption) {
        let bytes = STANDARD_NO_PAD.decode(&caption.groups).unwrap_or_default();
        let branch = self.branch();
        let (groups, rest) = postcard::take_from_bytes::<Vec<Group>>(&bytes).unwrap_or_default();
        *self.journal.groups_mut(branch) = Groups::from(groups);
        let commentary = self.journal.commentary_mut(branch);
        *commentary = postcard::from_bytes::<Commentary>(rest).unwrap_or_default().for_link();
        commentary.title.clone_from(&caption.title);
        commentary.summary.clone_from(&caption.sentence);
    }

    fn encode_groups(&self, original: Original) -> String {
        let groups = self.commentary().groups_for_link(self.journal.groups(self.branch()));
        let groups = groups.as_slice();
        let commentary = match original {
            Original::Omitted => self.commentary().for_link().without_left_out(),
            Original::Included => self.commentary().for_link(),
        };
        let bytes = match groups {
            _ if commentary != Commentary::default() => {
                postcard::to_allocvec(&(groups, commentary))
            }
            [] => return String::new(),
            _ => postcard::to_allocvec(groups),
        };
        STANDARD_NO_PAD.encode(bytes.expect("plain data encodes"))
    }

    /// Returns the scenario with the lines that a task has yet to enter, so that a link has the whole step.
    pub(super) fn whole_scenario(&self) -> Scenario {
        let mut scenario = self.scenario();
        for planned in self.list.planned() {
            let is_earlier = |line: &Line| match line.statement {
                Statement::At(at_ns, _) | Statement::Say(at_ns, ..) => at_ns <= planned.at_ns,
                Statement::Comment(_) | Statement::AtEnd(_) | Statement::End(_) => false,
            };
            let place = scenario.lines.iter().rposition(is_earlier).map_or(0, |last| last + 1);
            let statement = Statement::At(planned.at_ns, planned.action.clone());
            scenario.lines.insert(place, Line { number: 0, statement });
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

    /// Returns the links that also restore the sender's layout and selection.
    pub fn share(&self, screen: &str) -> Result<Answer, Refusal> {
        if let Some(link) = self.share_crash_test(screen) {
            return Ok(Answer::Shared { link: link?, with_original: None });
        }
        let link = self.share_run(screen, Original::Omitted)?;
        // The original can make a link too long. The choice is not offered then.
        let with_original = self.share_run(screen, Original::Included).ok();
        Ok(Answer::Shared { with_original: with_original.filter(|other| *other != link), link })
    }

    fn share_run(&self, screen: &str, original: Original) -> Result<String, Refusal> {
        let mut caption = Caption {
            screen: screen.to_owned(),
            stage: self.list.shown_place(&self.player),
            groups: self.encode_groups(original),
            ..Caption::default()
        };
        // The page shows these words only above the list.
        if self.has_list() {
            caption.title.clone_from(&self.commentary().title);
            caption.sentence.clone_from(&self.commentary().summary);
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
        let link = match original {
            Original::Omitted => Link::new(self.whole_scenario(), event, fingerprint, view),
            Original::Included => Link::verbatim(self.whole_scenario(), event, fingerprint, view),
        };
        link.encode().map_err(|error| Refusal::Link { message: error.say() })
    }
}

pub(super) fn not_replayable() -> Refusal {
    let message = say!("it cannot be replayed from its actions alone, and a link carries no disks");
    Refusal::NotPossible { message }
}

/// Adds a caption to a link.
pub fn captioned(link: &str, caption: Caption) -> Result<Answer, Refusal> {
    let link = Link::decode(link).and_then(|link| {
        let Caption { screen, crash_test, stage, groups, .. } = Caption::decode(&link.view);
        Link { view: Caption { screen, crash_test, stage, groups, ..caption }.encode(), ..link }
            .encode()
    });
    link.map(Answer::Link).map_err(|error| Refusal::Link { message: error.say() })
}

/// Returns the scenario that a link carries.
pub fn link_text(link: &str) -> Result<Answer, Refusal> {
    let link = Link::decode(link).map_err(|error| Refusal::Link { message: error.say() })?;
    Ok(Answer::Text(link.scenario.to_string()))
}

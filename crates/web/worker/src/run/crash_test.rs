//! Runs a [crash test](sim_tools::crash_test) of the user's last action, a few runs in each turn.
//!
//! The test works on copies. The user's run only pauses, and a frame shows the selected cell's disk in place of its own.

use phrase::{Phrase, Say as _, say};
use sim::link::Link;
use sim::scenario::Scenario;
use sim::view::{CellId, CrashMode, CrashOptions, CrashTestView, View};
use sim::world::World;
use sim_tools::crash_test;
use sim_tools::crash_test::{CrashTest, Subject};
use sim_tools::viewer::Viewer;
use web_protocol::{Answer, Caption, CrashTestAct, CrashTestLink, Refusal};

use super::Run;

/// A crash test that the user looks at.
pub(super) struct OpenTest {
    test: CrashTest,
    /// The cell that the user has clicked.
    chosen: Option<CellId>,
    /// The run of the selected cell. Each has its own viewer, because a viewer caches what it has read from a disk.
    shown: Option<(crash_test::Run, Viewer)>,
    /// Whether the user's run played before the test.
    resumes: bool,
}

impl OpenTest {
    /// Returns the user's choice, or else the first failure, or else the first crash point that loses something.
    fn selected(&self) -> Option<CellId> {
        let grid = self.test.grid();
        let usual = (self.test.main_row(), CrashMode::Lost);
        let chosen = self.chosen.filter(|(row, _)| *row < grid.rows.len());
        chosen
            .or_else(|| grid.first_failure())
            .or(Some(usual))
            .filter(|cell| grid.cell(*cell).is_some())
    }

    fn follow_selection(&mut self) {
        let selected = self.selected();
        if self.shown.as_ref().map(|(run, _)| run.cell) != selected {
            self.shown =
                selected.and_then(|cell| self.test.repeat(cell)).map(|run| (run, Viewer::new()));
        }
    }
}

impl Run {
    /// Opens, changes or closes the crash test.
    pub fn change_crash_test(&mut self, act: CrashTestAct) {
        match act {
            CrashTestAct::Open(options) => {
                let subject = match (&self.crash_test, self.list.preview(&self.player)) {
                    (Some(open), _) => Ok(open.test.subject().clone()),
                    (None, Some(preview)) if self.has_list() || !self.is_narrated() => {
                        Subject::of_preview(preview)
                    }
                    (None, _) => Subject::of_timeline(self.timeline(), 1),
                };
                self.open_crash_test(subject, &options, None);
            }
            CrashTestAct::Select(cell) => {
                if let Some(open) = &mut self.crash_test {
                    open.chosen = Some(cell);
                    open.follow_selection();
                }
            }
            CrashTestAct::Close => {
                if let Some(open) = self.crash_test.take() {
                    self.player.set_playing(open.resumes);
                }
            }
        }
    }

    /// Opens the crash test of a link, whose run is at its last line.
    pub(super) fn open_linked_crash_test(&mut self, link: &CrashTestLink) {
        self.open_crash_test(
            Subject::of_timeline(self.timeline(), link.lines),
            &link.options,
            link.cell,
        );
    }

    fn open_crash_test(
        &mut self,
        subject: Result<Subject, Phrase>,
        options: &CrashOptions,
        chosen: Option<CellId>,
    ) {
        let resumes = self.crash_test.take().map_or(self.player.is_playing(), |open| open.resumes);
        match subject.and_then(|subject| CrashTest::new(subject, options)) {
            Ok(test) => {
                self.crash_test = Some(Box::new(OpenTest { test, chosen, shown: None, resumes }));
                self.remarks.refusal = None;
                self.player.pause();
            }
            Err(why) => {
                self.remarks.refusal = Some(why);
                self.player.set_playing(resumes);
            }
        }
    }

    /// Drops the crash test, because the user does something with the run.
    pub fn leave_crash_test(&mut self) {
        self.change_crash_test(CrashTestAct::Close);
    }

    pub(crate) fn is_crash_testing(&self) -> bool {
        self.crash_test.as_ref().is_some_and(|open| open.test.grid().conclusion.is_none())
    }

    pub(super) fn advance_crash_test(&mut self, out_of_time: &mut dyn FnMut() -> bool) {
        if let Some(open) = &mut self.crash_test {
            while open.test.advance().is_some() && !out_of_time() {}
            open.follow_selection();
        }
    }

    /// Returns the world of the selected cell, just after its power cut.
    pub(super) fn crashed(&self) -> Option<&World> {
        Some(&self.crash_test.as_ref()?.shown.as_ref()?.0.crashed)
    }

    /// Replaces the servers in a view with the selected cell's servers, just after its power cut.
    pub(super) fn show_crashed(&mut self, view: &mut View) {
        let query = self.query();
        let Some((run, viewer)) = self.crash_test.as_mut().and_then(|open| open.shown.as_mut())
        else {
            return;
        };
        let crashed = viewer.view(&run.crashed, &query);
        (view.server, view.storage, view.logs) = (crashed.server, crashed.storage, crashed.logs);
        (view.cluster.nodes, view.writes, view.trail) =
            (crashed.cluster.nodes, crashed.writes, crashed.trail);
        view.annotations = crashed.annotations;
    }

    pub(super) fn crash_test_view(&self) -> Option<Box<CrashTestView>> {
        let OpenTest { test, chosen, shown, .. } = self.crash_test.as_deref()?;
        let run = shown.as_ref().map(|(run, _)| run);
        Some(Box::new(CrashTestView {
            grid: test.grid().clone(),
            selected: run.map(|run| run.cell),
            is_chosen: chosen.is_some(),
            server: run.and_then(|run| run.server),
            faults: run.map_or_default(|run| test.faults_of(run)),
        }))
    }

    /// Returns a link to the open crash test, if there is one.
    pub(super) fn share_crash_test(&self, screen: &str) -> Option<Result<String, Refusal>> {
        let OpenTest { test, chosen, .. } = self.crash_test.as_deref()?;
        let (grid, subject) = (test.grid(), test.subject());
        let options = CrashOptions { only: grid.only, skipped: Some(grid.skipped.clone()) };
        let crash_test =
            Some(CrashTestLink { lines: subject.line_count(), options, cell: *chosen });
        let (scenario, event) = subject.recorded();
        Some(link(
            scenario,
            event,
            &Caption { screen: screen.to_owned(), crash_test, ..Caption::default() },
        ))
    }

    /// Returns a link to the selected cell's run, at its restart.
    pub fn link_to_recovery(&self, screen: String) -> Result<Answer, Refusal> {
        let shown = self.crash_test.as_ref().and_then(|open| open.shown.as_ref());
        let (run, _) =
            shown.ok_or_else(|| Refusal::NotPossible { message: say!("no cell is selected") })?;
        let caption = Caption { screen, ..Caption::default() };
        let link = link(run.recorded(), run.restart_event(), &caption)?;
        Ok(Answer::Shared { link, with_original: None, needs_consent: self.has_real_traffic() })
    }
}

fn link(scenario: Option<Scenario>, event: u64, caption: &Caption) -> Result<String, Refusal> {
    let scenario = scenario.ok_or_else(super::link::not_replayable)?;
    Link::new(scenario, event, None, caption.encode())
        .encode()
        .map_err(|error| Refusal::Link { message: error.say() })
}

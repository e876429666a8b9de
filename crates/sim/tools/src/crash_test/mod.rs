//! Cuts the power at every disk operation of one action, and judges each recovery as a user would.
//!
//! ```text
//! subject    the action, and the cluster just before it
//! survey     runs the action once, and lists its crash points
//! control    is the result of that run, which the others are compared with
//! row        plans the runs of a point
//! cut        cuts the power at a point: unsynced data is lost, torn or kept
//! recovery   restarts the servers
//! trial      reads, writes, and reads again
//! truth      decides whether the data is right
//! words      describes the results
//! run        turns a run into a scenario
//! ```
//!
//! A run fails if a server does not start, an acknowledged write is gone, or the data is wrong. The invariants play no
//! part in that. Every run consists of ordinary scenario lines, so it can be watched, shared and replayed.
//!
//! [`CrashTest::advance`] makes one run, so the caller can show progress and stop at any time. A run starts from a copy
//! of the world just before its crash point. The subject's own world never changes.
//!
//! The invariants would report a skipped fsync at once, but a user notices only its effects. Their checks are off after
//! the cut, which also makes the runs faster.

mod cluster;
mod control;
mod cut;
mod differences;
mod durability;
mod etcd;
mod recovery;
mod row;
mod run;
mod subject;
mod survey;
mod trial;
mod truth;
mod words;
mod zookeeper;

use disk::{Purpose, Recorded};
use phrase::{Phrase, say};
use sim::base::Node;
use sim::scenario::{Action, Fault, Statement};
use sim::view::{CellId, Claim, CrashGrid, CrashMode, CrashOptions, CrashRow};
use sim::world::World;

use self::control::Control;
use self::cut::Unsynced;
pub use self::differences::{Calls, DIFFERENCES, Difference};
use self::row::Row;
pub use self::run::Run;
pub use self::subject::{Subject, is_offered, purpose_of};
use self::survey::{Point, Survey};
use self::trial::{Failure, Finding};
use self::words::Words;
// Public for the tests in `sim/world/tests`.
#[doc(hidden)]
pub use self::{cut::Cut, durability::shortened as short_file_name};

/// The most crash points that are tested. An action with more gets an evenly spaced sample.
pub const POINTS_MAX: usize = 500;

/// A crash test, as far as it has run.
pub struct CrashTest {
    subject: Subject,
    script: Vec<(u64, Action)>,
    control: Control,
    points: Vec<Point>,
    grid: CrashGrid,
    /// For each finished row, the run that each cell shows.
    shown: Vec<[Cut; 3]>,
    /// The world just before the current row's crash point.
    checkpoint: World,
    row: Row,
}

impl CrashTest {
    /// Finds the crash points. The error says why the action cannot be tested.
    pub fn new(subject: Subject, options: &CrashOptions) -> Result<CrashTest, Phrase> {
        let mut checkpoint = subject.start.for_trials();
        let wanted = options.skipped.as_deref().unwrap_or(checkpoint.skipped_syncs());
        let known = checkpoint.spec().engine.engine().layout.fsyncs_named(wanted);
        let skipped: Vec<String> = known.map(|fsync| fsync.name.to_owned()).collect();
        let script = subject.script(&skipped);
        let mut survey = Survey::of(&checkpoint, &script);
        if let Some(only) =
            options.only.filter(|only| only.index() >= survey.world.machines().len())
        {
            return Err(say!("This cluster has no server {only}. Choose another server."));
        }
        let control = Control::of(&subject, &survey)?;
        let mut points = std::mem::take(&mut survey.points);
        points.retain(|point| options.only.is_none() || point.node == options.only);
        let notices = notices(&subject, &survey, &control, points.len());
        let points = with_end(sampled(points), survey.end_ns);
        let before_reply = |reply_ns| {
            points.partition_point(|point| point.at_ns <= reply_ns && point.node.is_some())
        };
        let grid = CrashGrid {
            action: words::shortened(&subject.line()),
            write: control.write(),
            only: options.only,
            skipped,
            rows: points.iter().map(row).collect(),
            rows_before_reply: survey.reply.map(|reply| before_reply(reply.at_ns)),
            runs: 0,
            failed_runs: 0,
            conclusion: None,
            notices,
            difference: None,
        };
        advance_to(&mut checkpoint, &script, 0, points[0].at_ns);
        let (shown, row) = (Vec::new(), Row::default());
        Ok(CrashTest { subject, script, control, points, grid, shown, checkpoint, row })
    }

    /// Returns the results so far.
    pub fn grid(&self) -> &CrashGrid {
        &self.grid
    }

    /// Returns what the conclusion of a finished test claims, if it is about the whole cluster.
    pub fn claim(&self) -> Option<Claim> {
        let grid = &self.grid;
        (grid.conclusion.is_some() && grid.failed_runs == 0 && grid.only.is_none())
            .then_some(Claim::NoWriteLost)
    }

    /// Returns the rows that have a disk operation, each with its first operation.
    pub fn operations(&self) -> impl Iterator<Item = (&CrashRow, &Recorded)> {
        self.grid
            .rows
            .iter()
            .zip(&self.points)
            .filter_map(|(row, point)| Some((row, point.recorded.as_ref()?)))
    }

    /// Returns what is tested.
    pub fn subject(&self) -> &Subject {
        &self.subject
    }

    /// Makes the next run. Returns `None` once the grid is complete.
    pub fn advance(&mut self) -> Option<Run> {
        let place = Some(self.shown.len()).filter(|place| *place < self.points.len())?;
        let (mode, cut) = self.row.take_next();
        let (run, finding, unsynced) = match self.row.known(&cut) {
            Some((run, finding)) => (Run { cell: (place, mode), ..run }, finding, Vec::new()),
            None => self.run(self.checkpoint.clone(), (place, mode), &cut),
        };
        self.count(&finding);
        self.row.add(cut, &run, finding, unsynced);
        // A skipped fsync may do harm in only a few of the subsets. One round of samples could miss them.
        if self.grid.failed_runs == 0
            && self.grid.rows[..place].iter().any(|row| self.grid.skips(row))
        {
            self.row.sample_more();
        }
        if self.row.is_complete() {
            self.finish_row();
        }
        Some(run)
    }

    fn count(&mut self, finding: &Finding) {
        let grid = &mut self.grid;
        grid.runs += 1;
        grid.failed_runs += u32::from(finding.failure.is_some());
        grid.difference = grid.difference.take().or(finding.difference.map(Phrase::from));
        let known =
            finding.known_exit.map(Phrase::from).filter(|known| !grid.notices.contains(known));
        grid.notices.extend(known);
    }

    /// Repeats the run that a finished cell shows, on the subject's own kind of world.
    pub fn repeat(&self, (place, mode): CellId) -> Option<Run> {
        let cut = &self.shown.get(place)?[mode as usize];
        let mut world = self.subject.start.clone();
        world.keep_records();
        advance_to(&mut world, &self.script, 0, self.points[place].at_ns);
        Some(self.run(world, (place, mode), cut).0)
    }

    fn run(&self, mut world: World, cell: CellId, cut: &Cut) -> (Run, Finding, Unsynced) {
        let point = &self.points[cell.0];
        let rest = &self.script[self.script.partition_point(|(at_ns, _)| *at_ns < point.at_ns)..];
        let unsynced = cut.apply(&mut world, rest, point, self.grid.only);
        let crashed = world.clone();
        let finding = self.control.judge(&mut world, self.server_of(cell.0));
        let failure = finding.failure.is_some().then(|| self.words().sentence(&finding));
        let server = finding.failure.as_ref().and_then(Failure::server).or(self.server_of(cell.0));
        (
            Run { cell, server, failure, difference: finding.difference, crashed, world },
            finding,
            unsynced,
        )
    }

    /// Returns the row to show first: the log's fsync of a write, or else the first fsync.
    pub fn main_row(&self) -> usize {
        let log = self.checkpoint.spec().engine.engine().layout.fsync_for(Purpose::Log);
        let of_write =
            self.points.iter().position(|point| self.control.changes_data() && point.fsync == log);
        of_write.or_else(|| self.points.iter().position(|point| point.fsync.is_some())).unwrap_or(0)
    }

    /// Returns the server that a row is about. For the last row, it is the server of the first.
    fn server_of(&self, row: usize) -> Option<Node> {
        let own = |row: &CrashRow| row.node;
        self.grid
            .rows
            .get(row)
            .and_then(own)
            .or(self.grid.only)
            .or_else(|| self.grid.rows.first().and_then(own))
    }

    /// Lists the lines with which a run skips fsyncs and cuts the power.
    pub fn faults_of(&self, run: &Run) -> Vec<String> {
        let fault = |statement: &Statement| {
            let Statement::At(_, Action::Fault(fault @ (Fault::Crash(_) | Fault::SkipSync(_)))) =
                statement
            else {
                return None;
            };
            Some(fault.to_string())
        };
        let own = &run.crashed.recorded_lines()[self.subject.start.recorded_lines().len()..];
        own.iter().filter_map(|line| fault(&line.statement)).collect()
    }

    fn words(&self) -> Words<'_> {
        Words { spec: self.checkpoint.spec(), control: &self.control, skipped: &self.grid.skipped }
    }

    fn finish_row(&mut self) {
        let (row, place) = (std::mem::take(&mut self.row), self.shown.len());
        let cells = CrashMode::ALL.map(|mode| row.cell(mode, &self.words()));
        self.shown.push(cells.each_ref().map(|(cut, _)| cut.clone()));
        self.grid.rows[place].cells = cells.into_iter().map(|(_, cell)| cell).collect();
        if let Some(next) = self.points.get(place + 1) {
            advance_to(&mut self.checkpoint, &self.script, self.points[place].at_ns, next.at_ns);
        } else {
            let used: Vec<&str> = self.points.iter().filter_map(|point| point.fsync).collect();
            self.grid.conclusion =
                Some(self.words().conclusion(self.grid.runs, self.grid.failed_runs, &used));
        }
    }
}

/// Runs a world through the lines of a script from one time until just before another.
fn advance_to(world: &mut World, script: &[(u64, Action)], from_ns: u64, until_ns: u64) {
    for (at_ns, action) in script.iter().filter(|(at_ns, _)| (from_ns..until_ns).contains(at_ns)) {
        world.schedule(*at_ns, action.clone(), 0);
    }
    if let Some(before_ns) = until_ns.checked_sub(1) {
        world.run_until(before_ns);
    }
}

fn notices(subject: &Subject, survey: &Survey, control: &Control, points: usize) -> Vec<Phrase> {
    let ignored = Phrase::list(control.ignored.iter().map(Node::to_string));
    let all = [
        (points == 0, say!("No server that loses power writes to its disk in this action.")),
        (
            points > POINTS_MAX,
            say!(
                "The action has {points} disk operations. The test takes a sample of {POINTS_MAX}."
            ),
        ),
        (
            survey.is_cut_short,
            say!("The action does not come to an end, so the test covers only its beginning."),
        ),
        (survey.is_unanswered(), say!("Even without a power cut, the client gets no OK.")),
        (
            subject.is_early(),
            say!("The servers are still starting, so the rows include their startup."),
        ),
        (subject.is_loaded(), say!("The test stops the running load just before the action.")),
        (
            !control.ignored.is_empty(),
            say!("Not judged, because they fail without a power cut too: {ignored}."),
        ),
        (
            !control.is_writable,
            say!("The cluster refuses the test's own write, so each run only reads."),
        ),
    ];
    all.into_iter().filter_map(|(applies, notice)| applies.then_some(notice)).collect()
}

fn sampled(points: Vec<Point>) -> Vec<Point> {
    let count = points.len();
    let is_taken = |at: usize| at * POINTS_MAX % count < POINTS_MAX;
    points.into_iter().enumerate().filter_map(|(at, point)| is_taken(at).then_some(point)).collect()
}

fn with_end(mut points: Vec<Point>, end_ns: u64) -> Vec<Point> {
    let words = say!("do anything else");
    points.push(Point {
        at_ns: end_ns + 1,
        node: None,
        number: None,
        words,
        fsync: None,
        is_extra: false,
        recorded: None,
    });
    points
}

fn row(point: &Point) -> CrashRow {
    CrashRow {
        node: point.node,
        operation: point.words.clone(),
        fsync: point.fsync.map(str::to_owned),
        is_extra: point.is_extra,
        cells: Vec::new(),
    }
}

//! UI text for the view *Over time*. A sentence has its finding between asterisks.

use phrase::{Text, text};
use sim_view::base::{SECOND_NS, parse_time, print_duration};
use sim_view::{Cause, CauseKind, CurvesView, Effect, Metric, Node, Sizes};

use super::quantity::{count, size, span};
use super::{list, sentences};
use crate::model::over_time::lanes::{AUTO_COMPACTION, Lane, MAX_WALS, PURGE_INTERVAL, sizes_at};
use crate::model::over_time::{Chart, Growth};

pub(crate) const TITLE: Text = text!("Over time");
pub(crate) const STEADY_LOAD: Text = text!("Steady load…");
pub(crate) const CSV: Text = Text::of("CSV");
pub(crate) const CSV_TITLE: Text = text!("Download the sizes of all servers");
pub(crate) const WHOLE_RUN: Text = text!("Whole run");
pub(crate) const TO_END: Text = text!("Run to the end");
pub(crate) const RUNNING: Text = text!("Running the load…");
pub(crate) const INSIDE: Text = text!("Look inside");
pub(crate) const SETTINGS: Text = text!("Settings");
pub(crate) const SERVERS: Text = text!("of a chart" => "Server");
pub(crate) const DASHED: Text = text!("Dashed run");
pub(crate) const NOT_DASHED: Text = text!("No dashed run");
pub(crate) const COMPARE: Text = text!("Compare over time");
pub(crate) const PREVIOUS_MARK: Text = text!("go to the previous mark");
pub(crate) const NEXT_MARK: Text = text!("go to the next mark");
pub(crate) const KEYS: Text = text!(
    "Sizes over time. Shift and an arrow key move in time, + and − zoom, and 0 shows the whole run."
);
pub(crate) const IN_USE: Text = text!("database" => "in use");
pub(crate) const DOWN: Text = text!("value of a server" => "down");

pub(crate) const FORM: Text = text!("Watch it grow");
/// The labels of the form's fields. Each follows its number.
pub(crate) const RATE: Text = text!("writes a second");
pub(crate) const KEY_COUNT: Text = text!("of a load" => "keys");
pub(crate) const VALUE_BYTES: Text = text!("bytes in a value");
pub(crate) const DURATION: Text = text!("of a load" => "Duration");
pub(crate) const UNIT: Text = text!("of a duration" => "Unit");
pub(crate) const UNITS: [(u32, Text); 3] = [
    (1, text!("unit" => "seconds")),
    (60, text!("unit" => "minutes")),
    (3_600, text!("unit" => "hours")),
];
pub(crate) const RUN: Text = text!("Run the load");
pub(crate) const OR_OPEN: Text = text!("Or open a finished run:");

pub(crate) fn title(node: Node) -> String {
    said!("{node} over time")
}

/// Returns a lane's name, and where or when it is measured.
pub(crate) fn lane(lane: Lane) -> (Text, Option<Text>) {
    let in_memory = Some(text!("lane" => "in memory"));
    let on_disk = Some(text!("lane" => "on disk"));
    let if_restarted = Some(text!("if it restarted now"));
    match lane {
        Lane::RaftLog => (text!("lane" => "Raft log"), in_memory),
        Lane::Database => (text!("lane" => "Database"), Some(text!("file, and the part in use"))),
        Lane::Wal => (text!("lane" => "Write-ahead log"), on_disk),
        Lane::Replay | Lane::TransactionReplay => (text!("lane" => "To replay"), if_restarted),
        Lane::Tree => (text!("lane" => "Data tree"), in_memory),
        Lane::TransactionLogs => {
            (text!("lane" => "Transaction logs"), Some(text!("with preallocated space")))
        }
        Lane::Snapshots => (text!("lane" => "Snapshots"), on_disk),
        Lane::Writes => (text!("lane" => "Slowest write"), None),
        Lane::Lag => (text!("lane" => "Behind the leader"), None),
    }
}

/// Says what a real server calls a lane's curves, if its files show another size.
pub(crate) fn lane_hint(lane: Lane) -> Option<Text> {
    (lane == Lane::Database).then_some(super::engine::DATABASE_SIZE)
}

/// Formats a time on the axis: `2.35 s`, `4:10`, `2:04:10`.
pub(crate) fn clock(at_ns: u64) -> String {
    let seconds = at_ns / SECOND_NS;
    match seconds {
        0..60 => format!("{seconds}.{:02} s", at_ns % SECOND_NS / 10_000_000),
        60..3_600 => format!("{}:{:02}", seconds / 60, seconds % 60),
        _ => format!("{}:{:02}:{:02}", seconds / 3_600, seconds / 60 % 60, seconds % 60),
    }
}

fn entries(number: u64, is_raft: bool) -> String {
    match (number, count(number), is_raft) {
        (1, _, true) => said!("amount" => "1 entry"),
        (_, number, true) => said!("amount" => "{number} entries"),
        (1, _, false) => said!("amount" => "1 transaction"),
        (_, number, false) => said!("amount" => "{number} transactions"),
    }
}

fn files(number: u64) -> String {
    if number == 1 {
        said!("amount" => "1 file")
    } else {
        said!("amount" => "{} files", count(number))
    }
}

/// Formats a value with its unit.
pub(crate) fn amount(metric: Metric, value: u64, is_raft: bool) -> String {
    match metric {
        Metric::WalFiles | Metric::SnapshotFiles => files(value),
        Metric::Znodes if value == 1 => said!("amount" => "1 znode"),
        Metric::Znodes => said!("amount" => "{} znodes", count(value)),
        Metric::ReplayEntries | Metric::RaftLogEntries | Metric::LagEntries => {
            entries(value, is_raft)
        }
        Metric::WalBytes
        | Metric::SnapshotBytes
        | Metric::ReplayBytes
        | Metric::RaftLogBytes
        | Metric::DbBytes
        | Metric::DbInUseBytes
        | Metric::DataBytes => size(value),
    }
}

/// Returns a lane's large value, and the small text beside it.
pub(crate) fn value(lane: Lane, sizes: &Sizes, is_raft: bool) -> (String, String) {
    let Some((metric, detail)) = lane.metrics() else { return Default::default() };
    let large = if metric.is_bytes() { size(sizes[metric]) } else { count(sizes[metric]) };
    let small = match detail {
        Some(Metric::DbInUseBytes) => said!("{} in use", size(sizes[Metric::DbInUseBytes])),
        Some(Metric::ReplayBytes) => {
            let bytes = size(sizes[Metric::ReplayBytes]);
            match (is_raft, sizes[metric] == 1) {
                (true, true) => said!("after a number" => "entry, {bytes}"),
                (true, false) => said!("after a number" => "entries, {bytes}"),
                (false, true) => said!("after a number" => "record, {bytes}"),
                (false, false) => said!("after a number" => "records, {bytes}"),
            }
        }
        Some(detail) => amount(detail, sizes[detail], is_raft),
        None => String::new(),
    };
    (large, small)
}

/// Labels a curve's highest value, which it has at a time.
pub(crate) fn highest(
    lane: Lane,
    curves: &CurvesView,
    (at_ns, value): (u64, u64),
    is_raft: bool,
) -> String {
    let Some((metric, detail)) = lane.metrics() else { return span(value) };
    let amount = amount(metric, value, is_raft);
    match detail.zip(sizes_at(curves, at_ns)) {
        Some((detail @ (Metric::WalFiles | Metric::SnapshotFiles), sizes)) => {
            said!("size and number of files" => "{amount}, {}", files(sizes[detail]))
        }
        _ => amount,
    }
}

pub(crate) fn of_file(value: &str) -> String {
    said!("label of a curve" => "file: {value}")
}

pub(crate) fn of_dashed(is_original: bool, value: &str) -> String {
    if is_original {
        said!("label of a curve" => "original: {value}")
    } else {
        said!("label of a curve" => "dashed: {value}")
    }
}

/// Labels the line of a limit.
pub(crate) fn limit(lane: Lane, value: u64) -> String {
    let name = lane.settings().last().map_or("", |(name, _)| name);
    format!("{name} {}", if lane == Lane::Database { size(value) } else { count(value) })
}

pub(crate) fn mark(kind: CauseKind) -> Text {
    match kind {
        CauseKind::Snapshot => text!("mark" => "snapshot"),
        CauseKind::LogCompaction => text!("mark" => "log compaction"),
        CauseKind::Compaction => text!("mark" => "compaction"),
        CauseKind::Defragmentation => text!("mark" => "defragmentation"),
        CauseKind::Purge => text!("mark" => "purge"),
        CauseKind::Install => text!("mark" => "leader’s snapshot"),
        CauseKind::Truncation => text!("mark" => "truncation"),
        CauseKind::Deletion => text!("mark" => "deletion"),
        CauseKind::Crash => text!("mark" => "down"),
        CauseKind::Restart => text!("mark" => "restart"),
        CauseKind::Quota => text!("mark" => "writes refused"),
    }
}

/// Names a setting's value.
pub(crate) fn choice(key: &str, value: &str) -> String {
    let duration = parse_time(value).map(print_duration);
    match (key, duration, value.parse().map(count)) {
        _ if value.is_empty() => said!("setting" => "off"),
        (AUTO_COMPACTION, Some(duration), _) => said!("setting" => "keep {duration}"),
        (AUTO_COMPACTION, _, Ok(number)) => said!("setting" => "keep {number} revisions"),
        (PURGE_INTERVAL, Some(duration), _) => said!("setting" => "every {duration}"),
        (MAX_WALS, ..) if value == "0" => said!("setting" => "no limit"),
        (.., Ok(number)) => number,
        _ => {
            let unit = value.trim_start_matches(|letter: char| letter.is_ascii_digit());
            format!("{} {unit}", &value[..value.len() - unit.len()]).trim().to_owned()
        }
    }
}

pub(crate) fn behind(node: Node, lag: u64, is_raft: bool) -> String {
    said!("{node} is {} behind", entries(lag, is_raft))
}

/// Describes a lane's whole curve, for a screen reader.
pub(crate) fn outline(chart: &Chart, own: Lane, highest: &str, dashed: Option<&str>) -> String {
    let mut parts = vec![said!("{}, {}: at most {highest}.", lane(own).0, chart.view.node)];
    parts.extend(dashed.map(|dashed| said!("The dashed run has at most {dashed}.")));
    let causes = chart.view.curves.causes.iter().filter(|cause| own.has_mark(cause));
    let mut firsts: Vec<&Cause> = Vec::new();
    for cause in causes {
        if firsts.iter().all(|first| first.kind != cause.kind) {
            firsts.push(cause);
        }
    }
    let first = |cause: &&Cause| said!("{}, first at {}", mark(cause.kind), clock(cause.at_ns));
    let marks: Vec<String> = firsts.iter().map(first).collect();
    parts.extend((!marks.is_empty()).then(|| said!("Marks: {}.", list(&marks))));
    sentences(&parts)
}

/// Says what the chart shows at the displayed time.
pub(crate) fn sentence(chart: &Chart) -> String {
    let view = &chart.view;
    let node = view.node;
    if view.is_growing {
        return said!("The curves grow as the run goes on.");
    }
    if let Some(cause) = chart.selected() {
        return explanation(cause, node, chart.is_raft);
    }
    if view.is_young {
        return said!(
            "This run has hardly written. Run a steady load to see what grows, and what brings it back down."
        );
    }
    if view.dashed.is_some() {
        return comparison(chart);
    }
    let hint = || said!("Click a mark to see what has brought a curve down. Drag to zoom.");
    match chart.growth() {
        Some(Growth::Database { bytes, left_ns }) => {
            let grown =
                said!("Nothing has compacted the database, so it has grown to *{}*.", size(bytes));
            let quota = left_ns.map(|left_ns| {
                said!("Without compaction, it would reach its quota in about *{}*.", rough(left_ns))
            });
            sentences(&[grown].into_iter().chain(quota).collect::<Vec<_>>())
        }
        Some(Growth::Full { bytes, at_ns }) => said!(
            "Nothing has compacted the database, so it has grown to {}. It *reached its quota at {}*.",
            size(bytes),
            clock(at_ns)
        ),
        Some(Growth::Files { files: number, bytes }) => said!(
            "Nothing has purged the old logs and snapshots, so {node} has *{} with {}*.",
            files(number),
            size(bytes)
        ),
        None if chart.marks().is_empty() => said!("No curve falls in this part of the run."),
        None => hint(),
    }
}

/// Rounds a duration to a whole unit.
fn rough(time_ns: u64) -> String {
    let units = [3_600 * SECOND_NS, 60 * SECOND_NS].into_iter();
    let unit_ns = units.clone().find(|unit_ns| time_ns >= 2 * unit_ns).unwrap_or(SECOND_NS);
    print_duration(((time_ns + unit_ns / 2) / unit_ns).max(1) * unit_ns)
}

fn explanation(cause: &Cause, node: Node, is_raft: bool) -> String {
    let time = clock(cause.at_ns);
    let before = |metric| amount(metric, cause.before[metric], is_raft);
    let after = |metric| amount(metric, cause.after[metric], is_raft);
    let on_disk = |sizes: &Sizes| size(sizes[Metric::WalBytes] + sizes[Metric::SnapshotBytes]);
    match cause.kind {
        CauseKind::Snapshot => {
            let saves = said!(
                "At {time}, {node} saves a snapshot. A restart now replays *{} instead of {}*.",
                after(Metric::ReplayEntries),
                count(cause.before[Metric::ReplayEntries])
            );
            let drops = (cause.fall(Metric::RaftLogEntries) > 0)
                .then(|| said!("It keeps {} in memory.", after(Metric::RaftLogEntries)));
            sentences(&[saves].into_iter().chain(drops).collect::<Vec<_>>())
        }
        CauseKind::LogCompaction => said!(
            "At {time}, {node} compacts its Raft log in memory *from {} to {}*. That changes no file.",
            count(cause.before[Metric::RaftLogEntries]),
            after(Metric::RaftLogEntries)
        ),
        CauseKind::Compaction if cause.fall(Metric::DbInUseBytes) == 0 => {
            said!("At {time}, {node} compacts its keys. The part in use *does not fall*.")
        }
        CauseKind::Compaction => said!(
            "At {time}, {node} compacts its keys. The part in use falls *from {} to {}*. The file keeps its free pages until a defragmentation.",
            before(Metric::DbInUseBytes),
            after(Metric::DbInUseBytes)
        ),
        CauseKind::Defragmentation => said!(
            "At {time}, {node} defragments its database. Without its free pages, the file shrinks *from {} to {}*.",
            before(Metric::DbBytes),
            after(Metric::DbBytes)
        ),
        CauseKind::Purge if is_raft => said!(
            "At {time}, {node} purges old files that a snapshot covers. Its WAL falls *from {} to {}*.",
            count(cause.before[Metric::WalFiles]),
            after(Metric::WalFiles)
        ),
        CauseKind::Purge => said!(
            "At {time}, {node} loses {} to a purge. Its logs and snapshots fall *from {} to {}*.",
            files(cause.fall(Metric::WalFiles) + cause.fall(Metric::SnapshotFiles)),
            on_disk(&cause.before),
            on_disk(&cause.after)
        ),
        CauseKind::Install => said!(
            "At {time}, the leader’s snapshot replaces the state of {node}, which was *{} behind*.",
            before(Metric::LagEntries)
        ),
        CauseKind::Truncation => {
            said!("At {time}, {node} *removes the end of its log*, which the leader does not have.")
        }
        CauseKind::Deletion => said!(
            "At {time}, the tree of {node} falls *from {} to {}*.",
            count(cause.before[Metric::Znodes]),
            after(Metric::Znodes)
        ),
        CauseKind::Crash => said!(
            "At {time}, {node} *goes down*. Its log has {} after its last snapshot.",
            before(Metric::ReplayEntries)
        ),
        CauseKind::Restart => said!(
            "At {time}, {node} starts again. It replays *{}, {}*.",
            before(Metric::ReplayEntries),
            before(Metric::ReplayBytes)
        ),
        CauseKind::Quota => said!(
            "At {time}, a database *reaches its quota*. The NOSPACE alarm now blocks puts. The database of {node} has {}.",
            after(Metric::DbBytes)
        ),
    }
}

/// Names the change, and its largest effect.
fn comparison(chart: &Chart) -> String {
    let view = &chart.view;
    let Some(dashed) = &view.dashed else { return String::new() };
    let changed =
        chart.changed_settings().map(|(key, value)| format!("{key}: {}", choice(key, value)));
    let changed: Vec<String> = changed.collect();
    let cause = (!changed.is_empty()).then(|| said!("This run has *{}*.", list(&changed)));
    let finding = match dashed.effect {
        Some(own) => effect(own, chart.is_raft),
        None => said!("No size of {} differs by a tenth from the dashed run.", view.node),
    };
    let alarm = |curves: &CurvesView| {
        curves.causes.iter().find(|cause| cause.kind == CauseKind::Quota).map(|it| clock(it.at_ns))
    };
    let quota = match (alarm(&view.curves), alarm(&dashed.curves)) {
        (None, None) => None,
        (None, Some(_)) => Some(said!("It *never reaches its quota*.")),
        (Some(time), _) => Some(said!("It *reaches its quota at {time}*.")),
    };
    sentences(&cause.into_iter().chain([finding]).chain(quota).collect::<Vec<_>>())
}

/// Says how a size differs from another run.
pub(crate) fn effect(Effect { metric, is_last, was, now }: Effect, is_raft: bool) -> String {
    let subject = match metric {
        Metric::DbBytes => text!("subject" => "The database file"),
        Metric::DbInUseBytes => text!("subject" => "The database’s part in use"),
        Metric::WalBytes | Metric::WalFiles if is_raft => text!("subject" => "The WAL"),
        Metric::WalBytes | Metric::WalFiles => text!("subject" => "The transaction log"),
        Metric::SnapshotBytes | Metric::SnapshotFiles => {
            text!("subject" => "The size of all snapshots")
        }
        Metric::DataBytes | Metric::Znodes => text!("subject" => "The data tree"),
        Metric::RaftLogBytes | Metric::RaftLogEntries => {
            text!("subject" => "The Raft log in memory")
        }
        Metric::ReplayBytes | Metric::ReplayEntries | Metric::LagEntries => {
            text!("subject" => "The replay at a restart")
        }
    };
    let [was, now] = [was, now].map(size);
    if is_last {
        said!("{subject} ends at *{now} instead of {was}*.")
    } else {
        said!("{subject} peaks at *{now} instead of {was}*.")
    }
}

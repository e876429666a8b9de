//! Lists the ZooKeeper nodes that differ.

use std::path::Path;

use zookeeper::Zxid;
use zookeeper::database::Restored;
use zookeeper::tree::Tree;
use zookeeper_datadir::{DataDir, Difference, Differs, diff};

use super::Arguments;
use crate::failure::Failure;
use crate::output::{Output, warn};

/// Returns whether the trees are equal.
pub(super) fn print(
    first: DataDir,
    second: DataDir,
    arguments: &Arguments,
) -> Result<bool, Failure> {
    let first = Side::read(&arguments.path, first, arguments.at)?;
    let second = Side::read(arguments.other_path(), second, arguments.other_at)?;
    let mut output = Output::new();
    let is_of_now = arguments.at.or(arguments.other_at).is_none();
    if is_of_now && !arguments.json && first.last() != second.last() {
        progress(&first, &second).iter().try_for_each(|line| output.line(line))?;
    }
    let mut is_equal = true;
    for difference in diff(first.tree(), second.tree()) {
        is_equal = false;
        if arguments.json {
            output.json(&difference)?;
        } else {
            output.line(&describe(&difference))?;
        }
    }
    if is_equal && !arguments.json {
        let (first, second) = (first.last(), second.last());
        output.line(&format!("the trees are equal at transactions {first} and {second}"))?;
    }
    output.finish()?;
    Ok(is_equal)
}

/// One side of the comparison.
struct Side<'a> {
    path: &'a Path,
    directory: DataDir,
    restored: Restored,
}

impl<'a> Side<'a> {
    fn read(path: &'a Path, directory: DataDir, at: Option<Zxid>) -> Result<Side<'a>, Failure> {
        let fails = |error| Failure::state(path.display().to_string(), &error);
        let restored = directory.state_after(at).map_err(fails)?;
        for caveat in directory.caveats(&restored) {
            warn(format_args!("{}: {caveat}", path.display()));
        }
        Ok(Side { path, directory, restored })
    }

    fn last(&self) -> Zxid {
        self.restored.database.last_processed
    }

    fn tree(&self) -> &Tree {
        &self.restored.database.tree
    }
}

/// Describes each side's last transaction, and whether the trees already differ at the earlier of the two.
fn progress(first: &Side<'_>, second: &Side<'_>) -> [String; 2] {
    let (ahead, behind) =
        if first.last() > second.last() { (first, second) } else { (second, first) };
    let (end, path) = (behind.last(), ahead.path.display());
    let before = match ahead.directory.state_at(end) {
        Ok(older) => match diff(&older.database.tree, behind.tree()).count() {
            0 => format!("the trees are equal at {end}; only {path} has later transactions"),
            nodes => format!("the trees already differ at {end} (differing nodes: {nodes})"),
        },
        Err(error) => format!("cannot read the tree of {path} at {end}: {error}"),
    };
    let ends = format!(
        "{} ends at transaction {}, {} ends at transaction {}",
        first.path.display(),
        first.last(),
        second.path.display(),
        second.last()
    );
    [ends, before]
}

/// Formats a difference: `-` for only in PATH, `+` for only in OTHER, `~` for changed.
fn describe(Difference { path, what }: &Difference) -> String {
    let path = files::report::escaped(path);
    match what {
        Differs::First => format!("- {path}"),
        Differs::Second => format!("+ {path}"),
        Differs::Both { fields } => format!("~ {path}  {}", fields.join(", ")),
    }
}

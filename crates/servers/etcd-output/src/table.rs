//! Lays out rows as `--write-out=simple` and `--write-out=table` do.

use etcd::release::{Rule, Version};

/// The width beyond which a plain table wraps a cell.
const CELL_MAX: usize = 30;

/// The cells of one row, each with the title of its column.
pub type Row = Vec<(&'static str, String)>;

/// Returns a row as one line, without a line break.
pub fn line(row: &Row) -> String {
    row.iter().map(|(_, cell)| cell.as_str()).collect::<Vec<_>>().join(", ")
}

/// Returns the titles of a row's columns.
pub fn titles(row: &Row) -> Vec<&'static str> {
    row.iter().map(|(title, _)| *title).collect()
}

/// Returns a table. Each row has one cell for each title.
pub fn table(version: Version, titles: &[&str], rows: &[Row]) -> String {
    let has_boxes = version.has(Rule::DRAWS_BOXES);
    let lines: Vec<Vec<&str>> = rows.iter().flat_map(|row| lines_of(row, has_boxes)).collect();
    let width = |column: usize| {
        let cells = rows.iter().map(|row| row[column].1.as_str());
        let is_wrapped = !has_boxes && cells.map(length).any(|len| len > CELL_MAX);
        let longest = lines.iter().map(|line| length(line[column])).max().unwrap_or(0);
        longest.max(titles[column].len()).max(if is_wrapped { CELL_MAX } else { 0 })
    };
    let widths: Vec<usize> = (0..titles.len()).map(width).collect();
    let draw = |[left, middle, right]: [&str; 3], cell: &dyn Fn(usize, usize) -> String| {
        let cells: Vec<String> =
            widths.iter().enumerate().map(|(column, width)| cell(column, *width)).collect();
        format!("{left}{}{right}\n", cells.join(middle))
    };
    let (bars, dash) = if has_boxes { (["│"; 3], "─") } else { (["|"; 3], "-") };
    let rule = |corners| {
        draw(if has_boxes { corners } else { ["+"; 3] }, &|_, width| dash.repeat(width + 2))
    };
    let mut table = rule(["┌", "┬", "┐"])
        + &draw(bars, &|column, width| format!(" {:^width$} ", titles[column]));
    if !rows.is_empty() || !has_boxes {
        table += &rule(["├", "┼", "┤"]);
    }
    for line in &lines {
        table += &draw(bars, &|column, width| format!(" {:>width$} ", line[column]));
    }
    table + &rule(["└", "┴", "┘"])
}

fn length(text: &str) -> usize {
    text.chars().count()
}

fn lines_of(row: &Row, has_boxes: bool) -> Vec<Vec<&str>> {
    let cells: Vec<Vec<&str>> = row
        .iter()
        .map(|(_, cell)| if has_boxes { vec![cell.trim()] } else { wrapped(cell) })
        .collect();
    let line = |at: usize| cells.iter().map(|cell| cell.get(at).copied().unwrap_or("")).collect();
    (0..cells.iter().map(Vec::len).max().unwrap_or(0)).map(line).collect()
}

/// Breaks a cell at the last space that fits.
fn wrapped(mut cell: &str) -> Vec<&str> {
    let mut lines = Vec::new();
    while length(cell) > CELL_MAX {
        let fitting = &cell[..cell.floor_char_boundary(CELL_MAX + 1)];
        let Some(space) = fitting.rfind(' ').or_else(|| cell.find(' ')) else { break };
        lines.push(&cell[..space]);
        cell = &cell[space + 1..];
    }
    lines.push(cell);
    lines
}

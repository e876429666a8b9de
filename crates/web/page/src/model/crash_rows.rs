//! Folds the rows of a crash test: an operation that several servers make, with the same results, is one line.
//!
//! A line has the position of its first row. Rows on different sides of the client's OK are never folded together.

use sim_view::{CrashCell, CrashRow};

/// Returns the numbers of the rows in each line. The first `before_reply` rows precede the OK.
pub(crate) fn fold(rows: &[CrashRow], before_reply: Option<usize>) -> Vec<Vec<usize>> {
    let is_early = |at: usize| Some(at) < before_reply;
    let mut lines: Vec<Vec<usize>> = Vec::new();
    for (at, row) in rows.iter().enumerate() {
        // Each server's own operations stay in their order.
        let own =
            lines.iter().rposition(|line| line.iter().any(|other| rows[*other].node == row.node));
        let mut later = lines.iter_mut().skip(own.map_or(0, |own| own + 1));
        match later.find(|line| is_early(line[0]) == is_early(at) && is_same(&rows[line[0]], row)) {
            Some(line) => line.push(at),
            None => lines.push(vec![at]),
        }
    }
    lines
}

fn is_same(one: &CrashRow, other: &CrashRow) -> bool {
    let result = |cell: &CrashCell| (cell.verdict, cell.read.clone(), cell.differs);
    (&one.operation, &one.fsync, one.is_extra) == (&other.operation, &other.fsync, other.is_extra)
        && one.cells.iter().map(result).eq(other.cells.iter().map(result))
}

#[cfg(test)]
mod tests {
    use phrase::Phrase;
    use sim_view::CrashVerdict::{self, Done, Failed};
    use sim_view::Node;

    use super::*;

    fn row((node, operation, verdict): (u32, &str, CrashVerdict)) -> CrashRow {
        let cell = CrashCell {
            verdict,
            read: Phrase::new(),
            detail: Phrase::new(),
            sentence: Phrase::new(),
            differs: false,
        };
        CrashRow {
            node: Some(Node(node)),
            operation: operation.to_owned().into(),
            fsync: None,
            is_extra: false,
            cells: vec![cell],
        }
    }

    #[test]
    fn crash_rows_fold_only_equal_results_on_one_side_of_the_reply() {
        let rows = [
            (1, "write", Done),
            (2, "write", Done),
            (1, "fsync", Done),
            (3, "write", Failed),
            (2, "fsync", Done),
            (3, "fsync", Done),
        ]
        .map(row);
        assert_eq!(fold(&rows, None), [vec![0, 1], vec![2, 4], vec![3], vec![5]]);
        assert_eq!(fold(&rows, Some(4)), [vec![0, 1], vec![2], vec![3], vec![4, 5]]);
    }
}

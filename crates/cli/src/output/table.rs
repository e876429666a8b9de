//! Prints rows in aligned columns, as `kubectl get` does.

use ::serve::terminal::escape;

use super::Output;
use crate::failure::Failure;

/// A longer cell does not widen its column.
const WIDTH_MAX: usize = 80;

impl Output {
    /// Writes a header and rows. A column whose cells are all empty is left out.
    pub(crate) fn table<const N: usize>(
        &mut self,
        header: [&str; N],
        rows: &[[String; N]],
    ) -> Result<(), Failure> {
        let is_used = |column: &usize| rows.iter().any(|row| !row[*column].is_empty());
        let width = |column: usize| {
            let widths = rows.iter().map(|row| escape(&row[column]).chars().count());
            widths.filter(|width| *width <= WIDTH_MAX).fold(header[column].len(), usize::max)
        };
        let columns: Vec<(usize, usize)> =
            (0..N).filter(is_used).map(|column| (column, width(column))).collect();
        for row in std::iter::once(&header.map(String::from)).chain(rows) {
            let cells: Vec<String> =
                columns.iter().map(|&(at, width)| format!("{:width$}", escape(&row[at]))).collect();
            self.line(cells.join("   ").trim_end())?;
        }
        Ok(())
    }
}

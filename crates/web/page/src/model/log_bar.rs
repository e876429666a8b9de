//! Places records and offsets on the bar that stands for a log file.

use sim_view::{LogFile, RecordSlice};

/// The width of the longest bar in SVG units.
pub(crate) const WIDTH: u64 = 1_000;

/// Places the records that stand out, each as its left edge and its width. A small one is widened, and pushes its
/// neighbor to the right.
pub(crate) fn widened(file: &LogFile, scale: u64) -> Vec<(u64, u64)> {
    const LEAST: u64 = 5;
    let mut end = 0;
    let place = |record: &RecordSlice| {
        let width = (record.length * WIDTH / scale).max(LEAST);
        let x = (record.offset * WIDTH / scale).max(end).min(WIDTH.saturating_sub(width));
        end = x + width;
        (x, width)
    };
    file.slices.iter().map(place).collect()
}

/// Returns where an offset is in a bar. It is after all earlier records, however far they were pushed.
pub(crate) fn position(file: &LogFile, places: &[(u64, u64)], scale: u64, offset: u64) -> u64 {
    let earlier = file.slices.iter().zip(places).take_while(|(record, _)| record.offset < offset);
    earlier.map(|(_, (x, width))| x + width).fold(offset * WIDTH / scale, u64::max)
}

#[cfg(test)]
mod tests {
    use sim_view::TileState;

    use super::*;

    #[test]
    fn the_line_of_a_snapshot_is_between_the_widened_records() {
        let slice = |number: u64| RecordSlice {
            offset: 800 + number * 88,
            length: 88,
            kind: String::new(),
            index: Some(9 + number),
            label: None,
            state: TileState::Plain,
            chained: None,
        };
        let file = LogFile {
            name: String::new(),
            seq: 0,
            bytes: 32_768,
            used_bytes: 1_504,
            synced_bytes: 1_504,
            records: 20,
            entries: Vec::new(),
            is_deletable: false,
            starts: Vec::new(),
            slices: (0..8).map(slice).collect(),
            replay_from: None,
        };
        let places = widened(&file, file.bytes);
        let line = position(&file, &places, file.bytes, file.slices[6].offset);
        assert_eq!([places[5].0 + places[5].1, places[6].0], [line; 2]);
    }
}

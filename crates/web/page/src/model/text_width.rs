//! The width of a text in the app's font, so that a picture can choose its labels before they are drawn.
//!
//! The widths are for the weight 600, and ignore kerning. A regular text is a little narrower.

/// The widths of the ASCII characters from the space on, in hundredths of an em. All digits are equally wide.
const ASCII: [u8; 95] = [
    26, 33, 53, 65, 66, 101, 67, 33, 38, 38, 54, 68, 32, 47, 32, 38, 65, 65, 65, 65, 65, 65, 65,
    65, 65, 65, 32, 33, 68, 68, 68, 55, 100, 73, 66, 74, 73, 61, 59, 75, 75, 28, 59, 71, 57, 93,
    76, 77, 65, 78, 66, 66, 67, 74, 73, 103, 72, 72, 66, 38, 38, 38, 49, 47, 36, 58, 63, 59, 63,
    60, 39, 63, 62, 27, 27, 57, 27, 91, 62, 61, 63, 63, 40, 55, 36, 62, 59, 84, 57, 59, 57, 46, 36,
    46, 68,
];

/// Returns the most that a text needs, in ems.
pub(crate) fn ems(text: &str) -> f64 {
    let width = |character: char| match character {
        ' '..='~' => ASCII[character as usize - ' ' as usize],
        '\u{202f}' | '·' => 32,
        '–' => 50,
        // Most accented, Greek and Cyrillic letters are narrower.
        ..'\u{2000}' => 75,
        _ => 100,
    };
    text.chars().map(|character| f64::from(width(character))).sum::<f64>() / 100.0
}

//! Parses gettext files regardless of which editor saved them.
//!
//! polib reads only the layout that it writes, and panics on some others, such as a bare `#` in the first line. This
//! module normalizes the text first.

use polib::catalog::Catalog;
use polib::po_file;

/// Parses a `.po` file. An error includes the line number if it is known.
pub(super) fn parse(text: &str) -> Result<Catalog, String> {
    po_file::parse_from_reader(normalised(text)?.as_bytes()).map_err(|error| error.to_string())
}

fn normalised(text: &str) -> Result<String, String> {
    // `field` is the current keyword, which a line with only a string continues.
    let (mut lines, mut field) = (Vec::new(), "");
    for (number, line) in (1..).zip(text.trim_start_matches('\u{feff}').lines().map(str::trim)) {
        if line.is_empty() {
            continue;
        }
        // An entry ends after its translation, with or without an empty line.
        if field.starts_with("msgstr") && !line.starts_with('"') && !line.starts_with("msgstr") {
            lines.push(String::new());
        }
        if line.starts_with('#') {
            field = "";
            lines.push(if line == "#" { "# " } else { line }.to_owned());
            continue;
        }
        let (keyword, string) = line.split_at(line.find('"').unwrap_or(line.len()));
        let keyword = keyword.trim_end();
        field = if keyword.is_empty() { field } else { keyword };
        if !is_keyword(field) || string.len() < 2 || !string.ends_with('"') {
            return Err(format!(
                "line {number}: expected a keyword such as msgstr and a quoted text"
            ));
        }
        lines.push(format!("{keyword} {string}").trim_start().to_owned());
    }
    Ok(lines.join("\n"))
}

fn is_keyword(word: &str) -> bool {
    ["msgctxt", "msgid", "msgid_plural", "msgstr"].contains(&word) || word.starts_with("msgstr[")
}

#[cfg(test)]
mod tests {
    use super::parse;

    const FILE: &str = "msgid \"\"\nmsgstr \"\"\n\"Language: de_DE\\n\"\n\n\
                        #: a.rs\nmsgid \"yes\"\nmsgstr \"ja\"\n\n\
                        #, fuzzy\nmsgid \"no\"\nmsgstr \"\"\n\"nein\"\n";

    #[test]
    fn a_file_reads_the_same_however_an_editor_saved_it() {
        for text in [
            FILE.to_owned(),
            format!("#\n{FILE}"),
            format!("\u{feff}# Translators:\n#\n#, fuzzy\n{FILE}"),
            FILE.replace("#: a.rs", "#\n#: a.rs\n#| msgid \"Yes\""),
            FILE.replace('\n', " \r\n"),
            FILE.replace("\n\n", "\n"),
            FILE.replace("msgid ", "msgid   ").replace("\n\"", "\n        \""),
            format!("{FILE}\n#~ msgid \"gone\"\n#~ msgstr \"weg\"\n"),
        ] {
            let file = parse(&text).unwrap();
            let rows: Vec<_> = file
                .messages()
                .map(|one| (one.msgid(), one.msgstr().unwrap(), one.is_fuzzy()))
                .collect();
            assert_eq!(rows, [("yes", "ja", false), ("no", "nein", true)], "{text}");
            assert_eq!(file.metadata.language, "de_DE", "{text}");
        }
    }

    #[test]
    fn a_damaged_line_is_named() {
        for (text, line) in [
            (format!("\"stray\"\n{FILE}"), 1),
            (FILE.replace("\"ja\"", "\"ja"), 7),
            (FILE.replace("\"ja\"", ""), 7),
            (FILE.replace("#, fuzzy", "<<<<<<< HEAD"), 9),
        ] {
            let error = parse(&text).err().unwrap();
            assert!(error.starts_with(&format!("line {line}: ")), "{error}");
        }
    }
}

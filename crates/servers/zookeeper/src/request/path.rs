//! Validates node paths.

/// Whether `path` is a valid node path.
///
/// Source: release-3.8, `PathUtils.validatePath`. Java checks UTF-16 units and rejects surrogates, so characters above
/// U+FFFF are invalid.
pub fn is_valid(path: &str) -> bool {
    let Some(names) = path.strip_prefix('/') else { return false };
    let is_name = |name: &str| !matches!(name, "" | "." | "..") && name.chars().all(is_allowed);
    names.is_empty() || names.split('/').all(is_name)
}

fn is_allowed(char: char) -> bool {
    !matches!(char, '\0'..='\u{1f}' | '\u{7f}'..='\u{9f}' | '\u{e000}'..='\u{f8ff}' | '\u{fff0}'..)
}

#[cfg(test)]
mod tests {
    use super::is_valid;

    #[test]
    fn a_path_consists_of_plain_names() {
        for path in ["/", "/a", "/a/b.c", "/...", "/.a", "/ä b", "/zookeeper"] {
            assert!(is_valid(path), "{path}");
        }
        for path in
            ["", "a", "//", "/a/", "/a//b", "/.", "/a/..", "/a/./b", "/\0", "/\u{85}", "/\u{1f600}"]
        {
            assert!(!is_valid(path), "{path:?}");
        }
    }
}

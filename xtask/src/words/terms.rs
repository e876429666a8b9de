//! Tests that Chinese has one term for each thing, by the table in docs/internals/translating.md.

use super::{languages, read};

/// Returns each word that the table rules out, with the term to use.
fn rejected(page: &str) -> Vec<(&str, &str)> {
    let rows = page.lines().skip_while(|line| !line.starts_with("| English |")).skip(2);
    let mut all = Vec::new();
    for row in rows.take_while(|line| line.starts_with('|')) {
        let cells: Vec<&str> = row.split('|').map(str::trim).collect();
        all.extend(cells[3].split_terminator(", ").map(|word| (word, cells[2])));
    }
    all
}

#[test]
fn chinese_uses_the_terms_of_the_table() {
    let [page, readme] =
        ["docs/internals/translating.md", "README.zh-CN.md"].map(|path| read(path).unwrap());
    let (rejected, mut wrong) = (rejected(&page), Vec::new());
    assert!(rejected.contains(&("重放", "回放")), "{rejected:?}");
    let chinese = languages().unwrap().into_iter().find(|it| it.tag == "zh-CN").unwrap();
    let messages = chinese.file.messages().map(|one| (one.msgid(), one.msgstr().unwrap()));
    let stories = chinese.stories.iter().map(|(english, text)| (&**english, &**text));
    for (english, text) in messages.chain(stories).chain(readme.lines().map(|line| ("", line))) {
        let found = rejected.iter().filter(|(word, _)| text.contains(word));
        wrong.extend(found.map(|(word, term)| format!("write {term}, not {word}: {text}")));
        // 版本 is right for a version, so only the English text tells.
        let has = |word| english.to_lowercase().contains(word);
        if text.contains("版本") && has("revision") && !has("version") && !has("release") {
            wrong.push(format!("write revision, not 版本: {text}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

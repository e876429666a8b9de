//! Tests that a phrase prints as English by default, keeps its arguments when serialized, and can then be translated.

use phrase::{Catalog, Phrase, Say, Text, looked_up, say, speak, text};
use proptest::prelude::*;

#[derive(Say)]
enum Cause {
    #[say("entry {0} is missing")]
    Gap(u64),
    #[say("checksum {stored:08x} in {}", file.to_uppercase())]
    Checksum { stored: u32, file: String },
    #[say("the disk is full")]
    Full,
}

/// Speaks a language with these rows, in which `%` is a hole and `|` ends a context.
fn speak_rows(rows: &[(&str, &str)]) {
    let mut rows: Vec<String> = rows.iter().map(|(from, to)| format!("{from}\0{to}\0")).collect();
    for row in &mut rows {
        *row = row.replace('%', "\u{1a}").replace('|', "\u{4}");
    }
    rows.sort();
    speak(Catalog::of(rows.concat()).expect("a catalog"));
}

#[test]
fn nested_phrase_is_translated_behind_a_mutable_reference() {
    let inner = &mut say!("the disk is full");
    let outer = sent(&say!("failed: {inner}"));
    speak_rows(&[("the disk is full", "磁盘已满"), ("failed: %", "失败：%a")]);
    assert_eq!(outer.to_string(), "失败：磁盘已满");
}

fn sent(phrase: &impl serde::Serialize) -> Phrase {
    postcard::from_bytes(&postcard::to_vec(phrase).expect("bytes")).expect("a phrase")
}

#[test]
fn in_english_it_is_what_format_writes() {
    let (node, width, zxid) = ("n2", 6, 31);
    assert_eq!(
        say!("{node:>width$} {{{}}} {zxid:#x} {0} {more:?}", 1 + 1, more = "a"),
        format!("{node:>width$} {{{}}} {zxid:#x} {0} {more:?}", 1 + 1, more = "a"),
    );
    assert_eq!(
        Cause::Checksum { stored: 255, file: "db".into() }.to_string(),
        "checksum 000000ff in DB"
    );
    assert_eq!(say!("a button" => "Open"), "Open");
}

#[test]
fn a_language_orders_the_facts_and_translates_the_sentences_among_them() {
    let phrase = sent(&say!("{} stops: {}", "n2", Cause::Gap(7)));
    speak_rows(&[("% stops: %", "%b，%a 停止"), ("entry % is missing", "缺少条目 %a")]);
    assert_eq!(phrase.to_string(), "缺少条目 7，n2 停止");
    assert_eq!(phrase.english(), "n2 stops: entry 7 is missing");
    assert_eq!(serde_json::to_string(&phrase).unwrap(), "\"n2 stops: entry 7 is missing\"");
    speak(Catalog::default());
    assert_eq!(phrase.to_string(), phrase.english());
}

#[test]
fn a_name_is_never_translated_even_if_a_text_has_the_same_spelling() {
    speak_rows(&[("Next", "继续"), ("column %", "列 %a")]);
    let (name, button) = (Text::of("Next"), text!("Next"));
    assert_eq!([name.spoken(), button.spoken()], ["Next", "继续"]);
    assert_eq!([name.english(), button.english()], ["Next", "Next"]);
    assert_eq!([sent(&name).spoken(), sent(&button).spoken()], ["Next", "继续"]);
    assert_eq!(say!("column {name}").spoken(), "列 Next");
    assert_eq!(say!("column {button}").spoken(), "列 继续");
}

#[test]
fn a_context_tells_two_meanings_apart() {
    speak_rows(&[("Keys", "key"), ("keyboard|Keys", "快捷键"), ("story|yes", "是")]);
    assert_eq!([text!("Keys").spoken(), text!("keyboard" => "Keys").spoken()], ["key", "快捷键"]);
    assert_eq!([looked_up("story", "yes"), looked_up("story", "Keys")], ["是", "Keys"]);
}

#[test]
fn a_list_has_the_separator_of_its_language() {
    speak_rows(&[("list|, ", "、"), ("the disk is full", "磁盘已满")]);
    let list = Phrase::list(["the disk is full".say(), Cause::Full.say()]);
    assert_eq!(sent(&list).to_string(), "the disk is full、磁盘已满");
}

#[test]
fn a_string_that_was_stored_opens_as_a_phrase() {
    assert_eq!(sent(&"OK\n\u{1}"), "OK\n\u{1}");
}

#[test]
fn a_file_that_is_no_language_is_refused() {
    for file in ["", "<!doctype html>", "one\0two\0cut"] {
        assert!(Catalog::of(file.to_owned()).is_none(), "{file:?}");
    }
}

#[test]
fn sentences_within_sentences_have_a_limit() {
    let deep = format!("\u{fdd0}{}", "\u{1}\u{1a}\u{2}".repeat(1_000_000));
    assert!(sent(&deep).len() < deep.len());
}

proptest! {
    #[test]
    fn text_of_users_stays_text(text in "[\u{0}-\u{4}\u{10}\u{1a}\u{fdd0}ab]{0,12}") {
        speak_rows(&[("key %", "键 %a"), ("a", "translated")]);
        prop_assert_eq!(sent(&say!("key {text}")).to_string(), format!("键 {text}"));
        prop_assert_eq!(sent(&text.say()).to_string(), text);
    }

    #[test]
    fn a_damaged_form_is_never_longer_when_it_is_written(form in "[\u{1}-\u{4}\u{10}\u{1a}a]{0,40}") {
        let stored = format!("\u{fdd0}{form}");
        prop_assert!(sent(&stored).len() <= form.len());
    }
}

#[test]
fn what_is_cut_keeps_its_sentences_whole_and_fits() {
    let mut whole = say!("{} leads", "n\u{1}é");
    whole.push(&"é\u{3}");
    whole.push(&say!("{} follows", "n2"));
    let beginnings =
        ["", "n\u{1}é leads", "n\u{1}é leadsé", "n\u{1}é leadsé\u{3}", whole.english()];
    for bytes_max in 0..=whole.stored_bytes() {
        let mut cut = whole.clone();
        cut.truncate(bytes_max);
        assert!(beginnings.contains(&cut.english()), "{cut:?}");
        assert!(cut.stored_bytes() <= bytes_max, "{cut:?} in {bytes_max} bytes");
        assert_eq!(postcard::to_vec(&cut).unwrap().len(), 1 + cut.stored_bytes());
    }
}

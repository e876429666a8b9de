//! Tests the one-sentence verdict on the samples, on flipped bits throughout a record, and on real directories.

use std::fs;
use std::path::{Path, PathBuf};

use files::DataFile;
use files::report::{NoteKind, Verdict};

use super::directory::Directory;
use super::dropped::Dropped;
use super::sample_tests::sample;
use super::session::Session;
use web_protocol::directory::{Diagnosis, DirectoryReply, Past, Question, Rewrite};
use web_protocol::element::Element;

fn session(files: &[DataFile]) -> Session {
    let mut session = Session::default();
    session.open("n1", files.to_vec()).expect("it is a directory");
    session
}

fn ask(session: &mut Session, question: &Question) -> DirectoryReply {
    session.answer(question, &mut |_| Ok(0))
}

fn diagnosis(session: &mut Session) -> Diagnosis {
    let told = ask(session, &Question::Verify { release: String::new() });
    let DirectoryReply::Verified(diagnosis) = told else { panic!("{told:?}") };
    *diagnosis
}

/// Returns the verdict on the copy, and whether the repair lists a loss; `None` if it is refused.
fn repair(session: &mut Session) -> Option<(Diagnosis, bool)> {
    let told = ask(session, &Question::Make(Rewrite::Repair { release: String::new() }));
    let DirectoryReply::Written(written, repaired) = told else { return None };
    let has_losses = written.notes.iter().any(|note| note.kind == NoteKind::NotKept);
    Some((repaired.expect("the copy is open").diagnosis, has_losses))
}

/// Returns the text of every cell of a class.
fn texts(cells: &[Element], class: &str) -> Vec<String> {
    fn text(cell: &Element) -> String {
        let parts = [cell.text.to_string()].into_iter().chain(cell.children.iter().map(text));
        parts.filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" ")
    }
    let own = |cell: &Element| {
        if cell.attribute("class").is_some_and(|own| own == class) {
            vec![text(cell)]
        } else {
            texts(&cell.children, class)
        }
    };
    cells.iter().flat_map(own).collect()
}

/// Returns the files of a healthy sample with one bit of its log flipped, `after` bytes behind the start of a text.
fn flipped(engine: &str, text: &str, after: isize, bit: u8) -> Vec<DataFile> {
    let mut files = sample(engine, "healthy").files().to_vec();
    let is_log = |file: &&mut DataFile| file.path.contains("0.wal") || file.path.contains("log.");
    let log = files.iter_mut().find(is_log).expect("a log");
    let mut bytes = log.kept().expect("it is small").to_vec();
    let at = bytes.windows(text.len()).position(|it| it == text.as_bytes()).expect(text);
    bytes[at.strict_add_signed(after)] ^= 1 << bit;
    *log = DataFile::new(&*log.path, bytes, log.len());
    files
}

#[test]
fn each_sample_starts_with_its_verdict() {
    let cases = [
        ("etcd", "healthy", "No damage was found, and etcd starts."),
        (
            "etcd",
            "torn",
            "The last write to the log is incomplete, but etcd truncates the log and starts.",
        ),
        (
            "etcd",
            "flipped",
            "One flipped bit turned `hello` into `jello`, and etcd refuses to start.",
        ),
        ("zookeeper", "healthy", "No damage was found, and ZooKeeper starts."),
        ("zookeeper", "torn", "The last write to the log is incomplete, but ZooKeeper starts."),
        (
            "zookeeper",
            "flipped",
            "One flipped bit turned `hello` into `jello`, and ZooKeeper refuses to start.",
        ),
    ];
    for (engine, state, headline) in cases {
        let found = diagnosis(&mut session(sample(engine, state).files()));
        assert_eq!(found.headline, headline);
        assert!(!texts(&found.picture, "tile").is_empty(), "{engine} {state}");
        for class in ["tile hit", "dump"] {
            assert_eq!(texts(&found.picture, class).len(), usize::from(state != "healthy"));
        }
        let list = texts(found.findings.as_slice(), "findings").concat();
        assert!(!list.contains("What to do"), "the Repair button replaces it: {list}");
    }
}

#[test]
fn the_picture_shows_the_flipped_bit_before_and_after_the_repair() {
    let mut session = session(sample("etcd", "flipped").files());
    let before = diagnosis(&mut session).picture;
    assert_eq!(texts(&before, "tile hit"), ["Entry 5 greeting = jello"]);
    assert_eq!((texts(&before, "tile").len(), texts(&before, "tile unread").len()), (4, 16));
    let captions = "etcd reads entries 1 to 4 and stops. Entries 6 to 21 are intact, but etcd never reaches them.";
    assert_eq!(texts(&before, "captions"), [captions]);
    assert_eq!(texts(&before, "hit"), ["6a", "j"]);
    assert_eq!(texts(&before, "names hit"), ["Value `jello`"]);
    let sums = ["b63433f9", "a8e637af", "b63433f9"];
    assert_eq!(texts(&before, "mono"), sums, "as `quorarium verify` prints them");

    let (after, _) = repair(&mut session).expect("one bit");
    assert_eq!(after.headline, "Proved: `jello` is `hello` again, and etcd starts.");
    assert_eq!(
        after.explanation,
        "Reason: the complete WAL confirms all data through entry 21. The repaired copy serves revision 18 with 7 keys."
    );
    assert_eq!(after.command.as_deref(), Some("get greeting"));
    assert_eq!(texts(&after.picture, "hit"), ["68", "h"]);
    assert_eq!(texts(&after.picture, "tile").len(), 20);
}

#[test]
fn a_repair_that_drops_a_torn_record_does_not_claim_that_nothing_was_lost() {
    for (engine, end) in [("etcd", "through entry 21."), ("zookeeper", "through transaction 0x")] {
        let mut session = session(sample(engine, "torn").files());
        diagnosis(&mut session);
        let (copy, _) = repair(&mut session).expect("the tail is cut off");
        assert!(copy.explanation.contains(end), "{}", copy.explanation);
    }
}

#[test]
fn repair_with_a_warning_does_not_claim_that_nothing_was_lost() {
    let mut files = sample("etcd", "healthy").files().to_vec();
    let log = files.iter_mut().find(|file| file.path.contains("0.wal")).expect("a log");
    let mut bytes = log.kept().expect("it is small").to_vec();
    bytes.resize(bytes.len().next_multiple_of(512) + 100, 0);
    bytes.extend(b"the rest of a record");
    *log = DataFile::new(&*log.path, bytes, log.len());
    let mut session = session(&files);
    diagnosis(&mut session);
    let (copy, has_losses) = repair(&mut session).expect("the bytes are cut off");
    assert!(!has_losses);
    assert!(
        copy.explanation.contains("may have had later writes. Read the warnings below"),
        "{}",
        copy.explanation
    );
}

#[test]
fn the_sentence_follows_the_place_of_the_bit() {
    let cases = [
        ("etcd", "greeting", 0, 2, "One flipped bit turned `greeting` into `creeting`,"),
        ("etcd", "green", 4, 0, "One flipped bit turned `green` into `greeo`,"),
        ("etcd", "hello", -1, 0, "Entry 5 has one flipped bit,"),
        // The entry's index.
        ("etcd", "greeting", -7, 1, "Entry 5 has one flipped bit,"),
        ("zookeeper", "/greeting", 1, 2, "One flipped bit turned `/greeting` into `/creeting`,"),
        ("zookeeper", "hello", -1, 0, "Transaction 0x2 has one flipped bit,"),
    ];
    for (engine, text, after, bit, start) in cases {
        let headline = diagnosis(&mut session(&flipped(engine, text, after, bit))).headline;
        assert!(headline.starts_with(start), "{text} {after}: {headline}");
    }
}

#[test]
fn the_log_identifies_a_flipped_bit_in_the_database() {
    let mut files = sample("etcd", "healthy").files().to_vec();
    let database = files.iter_mut().find(|file| file.path == "member/snap/db").expect("a database");
    let mut bytes = database.head(1 << 16).expect("it is longer").to_vec();
    // Free pages have the value too.
    while let Some(at) = bytes.windows(5).position(|it| it == b"hello") {
        bytes[at] ^= 2;
    }
    *database = DataFile::new(&*database.path, bytes, database.len());
    let found = diagnosis(&mut session(&files));
    assert_eq!(found.headline, "One flipped bit turned `hello` into `jello`, but etcd starts.");
    assert_eq!(texts(&found.picture, "hit"), ["6a", "j"]);
}

#[test]
fn a_second_flipped_bit_is_counted_and_has_a_picture_of_its_own() {
    let mut files = flipped("etcd", "hello", 0, 1);
    let log = files.iter_mut().find(|file| file.path.contains("0.wal")).expect("a log");
    let mut bytes = log.kept().expect("it is small").to_vec();
    let at = bytes.windows(4).position(|it| it == b"blue").expect("it was written");
    bytes[at] ^= 1;
    *log = DataFile::new(&*log.path, bytes, log.len());
    let mut session = session(&files);
    let found = diagnosis(&mut session);
    assert!(found.headline.contains("`jello` (1 of 2 findings),"), "{}", found.headline);
    assert!(!found.explanation.contains("loses nothing"), "{}", found.explanation);
    let DirectoryReply::Diagram(second) = ask(&mut session, &Question::Diagram { finding: 1 })
    else {
        panic!("there are two findings")
    };
    assert_eq!(texts(&second, "tile hit"), ["Entry 8 config/colour = clue"]);
    assert_eq!(texts(&second, "tile bad").len(), 1);
}

/// Checks the sentences against the findings, and against what a repair then does.
fn check(name: &str, files: &[DataFile]) {
    let mut session = session(files);
    let Diagnosis { headline, explanation, picture, .. } = diagnosis(&mut session);
    let findings = session.findings.clone();
    let says = |words: &[&str]| words.iter().any(|words| headline.contains(words));
    let context = format!("{name}: {headline} {explanation}");
    println!("{context}");
    let refuses = findings.verdict == Verdict::Refuses;
    assert_eq!(says(&["refuses to start", "rejects it"]), refuses, "{context}");
    assert_eq!(says(&["silently loses"]), !refuses && findings.lost_total > 0, "{context}");
    assert_eq!(says(&[" findings)"]), findings.damage_total > 1, "{context}");
    let is_undamaged =
        ["No damage", "etcd ", "ZooKeeper "].iter().any(|it| headline.starts_with(it));
    assert_eq!(is_undamaged, findings.damage_total == 0, "{context}");
    assert!(!refuses || explanation.contains(&*findings.reason), "{context}");
    assert_eq!(context.matches('`').count() % 2, 0, "{context}");
    if says(&["flipped bit"]) {
        let mut damage = findings.damage.iter().filter_map(|it| it.damage.as_ref());
        assert!(damage.any(|it| it.bit.is_some()), "{context}");
        assert_eq!(texts(&picture, "hit").len(), 2, "{context}");
    }
    if findings.is_clean() {
        return;
    }
    let is_promised = explanation.contains("loses nothing");
    let Some((copy, has_losses)) = repair(&mut session) else {
        return assert!(!is_promised, "{context}");
    };
    println!("    {} {}", copy.headline, copy.explanation);
    assert!(!(is_promised && has_losses), "{context}");
    // A copy with a very large node starts only with a flag, which a warning of the repair names.
    let starts = session.findings.verdict != Verdict::Refuses;
    let verdicts = ["Proved: ", "Repaired: ", "Lost: ", "Not proved: "];
    assert_eq!(verdicts.iter().any(|it| copy.headline.starts_with(it)), starts, "{context}");
    assert_eq!(copy.needs_repair, !starts, "{context}");
    assert_eq!(copy.explanation.contains("findings remain"), starts && copy.count > 0, "{context}");
    let is_proved = copy.headline.starts_with("Proved");
    let is_intact = copy.headline.starts_with("Repaired");
    assert!(is_proved || is_intact || !copy.is_fine, "{context}");
    assert_eq!(copy.explanation.starts_with("Intact since it was saved."), is_intact, "{context}");
    assert!(!(is_intact && has_losses), "{context}");
    // Only a record at the end of the log can go from a proved copy, and then the verdict says so.
    assert!(
        !(is_proved && has_losses) || copy.explanation.contains("may have had later writes"),
        "{context}"
    );
}

#[test]
#[ignore = "long tier: repairs hundreds of directories"]
fn the_sentence_is_true_of_the_bits_around_a_value() {
    for engine in ["etcd", "zookeeper"] {
        for at in (-61 * 8..24 * 8_isize).step_by(5) {
            let bit = u8::try_from(at.rem_euclid(8)).expect("below 8");
            check(&format!("{engine} {at}"), &flipped(engine, "hello", at.div_euclid(8), bit));
        }
    }
}

fn paths_in(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).expect("a folder");
    let mut paths: Vec<_> = entries.map(|entry| entry.expect("an entry").path()).collect();
    paths.sort();
    paths
}

fn dropped(path: &Path, name: &str) -> Vec<Dropped> {
    if path.is_file() {
        return vec![Dropped::new(name, fs::read(path).expect("a file"))];
    }
    let inner = |path: &PathBuf| dropped(path, &format!("{name}/{}", file_name(path)));
    paths_in(path).iter().flat_map(inner).collect()
}

fn file_name(path: &Path) -> &str {
    path.file_name().and_then(|name| name.to_str()).expect("a plain name")
}

/// Checks the data directories at or below a path, and counts them. Notes, scenarios and archives of whole clusters are
/// not data directories.
fn check_all(path: &Path) -> usize {
    let name = file_name(path);
    match Directory::open(name, dropped(path, name), "") {
        Ok(directory) => {
            check(name, directory.files());
            1
        }
        Err(_) if path.is_dir() => paths_in(path).iter().map(|path| check_all(path)).sum(),
        Err(_) => 0,
    }
}

#[test]
#[ignore = "long tier: reads every recorded directory"]
fn the_sentence_is_true_of_the_directories_of_real_servers() {
    let folders = [
        "corpus/etcd",
        "corpus/zookeeper",
        "reports",
        "reports2",
        "reports3",
        "reports5",
        "reports-zookeeper",
        "reports3-zookeeper",
    ];
    for folder in folders {
        let Some(folder) = reference::data(folder) else { return };
        let checked: usize = paths_in(&folder).iter().map(|path| check_all(path)).sum();
        assert!(checked > 0, "{}", folder.display());
    }
}

#[reference::test]
fn advice_that_asks_for_more_than_a_repair_is_listed() {
    let Some(path) = reference::data("reports3/replaced-keys-lost-by-export.tar.gz") else {
        return;
    };
    let archive = DataFile::new("n1.tar.gz", std::fs::read(path).unwrap(), 0);
    let found = diagnosis(&mut session(&archive::unpack(&archive).unwrap()));
    let list = texts(found.findings.as_slice(), "findings").concat();
    assert!(list.contains("Repair every member"), "{list}");
}

#[reference::test]
fn an_intact_copy_without_a_complete_log_is_fine_and_not_proved() {
    let Some(path) = reference::data("reports-zookeeper/damaged-record-tree-names-no-file.tar.gz")
    else {
        return;
    };
    let archive = DataFile::new("n1.tar.gz", fs::read(path).unwrap(), 0);
    let mut files = archive::unpack(&archive).unwrap();
    // As a purge does.
    files.retain(|file| !file.path.ends_with("/log.1") && !file.path.ends_with("/snapshot.0"));
    let mut session = session(&files);
    diagnosis(&mut session);
    let (copy, _) = repair(&mut session).expect("one bit");
    assert!(copy.headline.starts_with("Repaired: ") && copy.is_fine, "{copy:?}");
    let verdict = "Intact since it was saved. Not proved: that takes a complete log.";
    assert!(copy.explanation.starts_with(verdict), "{}", copy.explanation);
}

#[reference::test]
fn the_row_of_a_revision_bump_is_not_listed_as_a_key() {
    let Some(path) = reference::data("reports8/bumped.tar.gz") else { return };
    let archive = DataFile::new("n1.tar.gz", fs::read(path).unwrap(), 0);
    let mut files = archive::unpack(&archive).unwrap();
    files.retain(|file| file.path.contains("/dir/"));
    let all = Question::Keys {
        revision: 0,
        prefix: String::new(),
        first: 0,
        rows: 0,
        past: Past::default(),
    };
    let DirectoryReply::Keys(keys) = ask(&mut session(&files), &all) else { panic!("no keys") };
    assert_eq!(keys.store.total, 12);
}
